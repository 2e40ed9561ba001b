//! Says at the end of a walkthrough what has become of the Redis clients' commands and
//! subscriptions, and offers to retry them. It only reads [`LatestCommands`].

use super::Followed;
use super::fact::{Asked, Fact, Fate, Interest, KeyChange, Repetition};
use super::keys::NAMED_KEYS;
use super::narration::shortened;
use bytes::Bytes;
use flotilla_cache::Scope;
use flotilla_frame::cluster::key::Key;
use flotilla_frame::commands::{Effect, Seen};
use flotilla_frame::frame::stage::caches::newest;
use flotilla_frame::model::{Pitfall, RetryView};
use flotilla_frame::observer::latest_commands::{
    ClientCommands, LatestCommands, SentCommand, Subscriber, value_of,
};
use flotilla_redis::join_line;
use flotilla_replica::ClientId;
use flotilla_sim::{Action, ServerChoice, World};
use flotilla_types::{Index, Instant, NodeId};

/// How many clients an ending tells of.
const MAX_CLIENTS: usize = 3;

#[derive(Clone, Debug, Default)]
pub(super) struct Fates {
    /// What an application would not expect. The first of these gives the last step its title.
    pub surprises: Vec<Fact>,
    /// The commands that have their result, or wait for an element.
    pub usual: Vec<Fact>,
    /// The clients whose command one of these facts tells of.
    pub clients: Vec<ClientId>,
    pub retry: Option<RetryView>,
    pub pitfall: Option<Pitfall>,
}

/// A command during which the reader has crashed a server.
#[derive(Clone, Debug)]
pub struct Interrupted {
    pub request: Asked,
    pub server: NodeId,
    /// The numbers of the command's action and of the crash, in the scenario.
    pub send: usize,
    pub crash: usize,
}

/// The moment that an ending describes.
pub(super) struct Outlook<'a> {
    pub world: &'a World,
    pub followed: &'a Followed,
    /// When the walkthrough began.
    pub since: Instant,
}

fn line(words: &[Bytes]) -> String {
    join_line(words.iter().map(|word| &word[..]))
}

fn label(client: ClientId, command: &SentCommand, followed: &Followed) -> Asked {
    let is_own = followed.are_own && followed.actions.contains(&command.action);
    let keys = command.keys.iter().take(NAMED_KEYS);
    Asked {
        client,
        command: shortened(
            &command
                .lines
                .last()
                .map_or(String::new(), |last| line(last)),
        ),
        keys: keys.map(Key::name).collect(),
        interest: if is_own {
            Interest::Own
        } else {
            Interest::Example
        },
    }
}

/// Finds the command that was open, or was one of the followed actions, when this moment's action
/// crashed a server. It prefers a write, and then the latest.
pub(super) fn interrupted(
    world: &World,
    latest: &LatestCommands,
    followed: &Followed,
) -> Option<Interrupted> {
    let crash = world.actions_done();
    let (Action::Crash { node, .. } | Action::Kill { node }) =
        world.scenario().actions.get(crash.checked_sub(1)?)?.action
    else {
        return None;
    };

    let all = latest
        .all()
        .flat_map(|own| own.sent.iter().map(|command| (own.client, command)));
    let concerned = all.filter(|(_, command)| {
        command.seen == Seen::Nothing
            || command.changed_at == world.now()
            || followed.actions.contains(&command.action)
    });
    let (client, command) = concerned.max_by_key(|(_, command)| {
        let was_open = !matches!(command.seen, Seen::Result(_) | Seen::Refusal(_));
        (was_open, command.writes, command.action)
    })?;
    Some(Interrupted {
        request: label(client, command, followed),
        server: node,
        send: command.action,
        crash,
    })
}

impl Fates {
    pub fn of(latest: &LatestCommands, at: &Outlook<'_>) -> Fates {
        let mut fates = Fates::default();
        for own in latest.all() {
            let subscriber = own.subscriber.as_ref();
            if let Some(subscriber) = subscriber.filter(|found| found.changed_at >= at.since) {
                fates.add_subscriber(own.client, subscriber, at.world);
            }
            if fates.clients.len() < MAX_CLIENTS
                && let Some(command) = at.subject(own)
            {
                fates.add_command(own, command, at);
            }
        }
        fates
    }

    fn add_subscriber(&mut self, client: ClientId, subscriber: &Subscriber, world: &World) {
        if subscriber.is_cut_off || subscriber.missed > 0 {
            self.surprises.push(Fact::MissesMessages {
                client,
                count: subscriber.missed,
                first: subscriber.first_missed.clone(),
                is_subscribed: !subscriber.is_cut_off,
            });
            self.pitfall.get_or_insert(Pitfall::MissedMessage);
        }

        let is_dialing = world.held_lines(client, subscriber.connection).is_some();
        if subscriber.is_cut_off && !is_dialing && self.retry.is_none() {
            let lines = subscriber.names.iter().map(|(scope, name)| {
                let verb = match scope {
                    Scope::Channel => "SUBSCRIBE",
                    Scope::Pattern => "PSUBSCRIBE",
                    Scope::Shard => "SSUBSCRIBE",
                };
                line(&[verb.into(), name.clone()])
            });
            self.retry = Some(RetryView {
                introduction: "Many libraries now subscribe again.".into(),
                actions: resend(world, client, subscriber.connection, lines.collect()),
            });
        }
    }

    fn add_command(&mut self, own: &ClientCommands, command: &SentCommand, at: &Outlook<'_>) {
        let client = own.client;
        let request = label(client, command, at.followed);
        let attempts = own.attempts(command);
        let repetition = repetition(&request, &attempts, at.world);
        let fate = Fate {
            request,
            sent: command.sent,
            writes: command.writes,
            seen: command.seen.clone(),
            effect: command.effect,
            is_blocked: at.is_blocked(client, command),
            lost_reply: lost_reply(command),
            pops: command.pops,
        };

        let mut facts = Vec::from_iter(repetition.map(|found| Fact::WasRepeated(found.into())));
        if let Some(why) = command.abort.clone()
            && command.effect == Effect::Never
        {
            facts.push(Fact::IsAborted { client, why });
        }
        facts.push(Fact::HasFate(fate.into()));

        let is_latest_write = own
            .sent
            .iter()
            .all(|later| !later.writes || later.sent <= command.sent);
        if command.seen.invites_retry() && command.is_watched {
            facts.push(Fact::IsNotRetried(client));
        } else if command.seen.invites_retry() && is_latest_write && self.retry.is_none() {
            self.retry = retry(at.world, client, command);
        }

        self.clients.push(client);
        self.pitfall = self.pitfall.or(pitfall(&attempts));
        if at.is_surprising(own, command) {
            self.surprises.extend(facts);
        } else {
            self.usual.extend(facts);
        }
    }
}

impl Outlook<'_> {
    /// Chooses the one command of a client that the ending tells of: the latest write with a
    /// surprise, or else the latest command.
    fn subject<'c>(&self, own: &'c ClientCommands) -> Option<&'c SentCommand> {
        let is_concerned = |command: &&SentCommand| {
            let has_changed = command.changed_at >= self.since;
            if self.followed.actions.contains(&command.action) {
                true
            } else if self.is_surprising(own, command) {
                has_changed || command.is_unresolved()
            } else {
                has_changed && command.sent < self.since
            }
        };
        let concerned = own.sent.iter().filter(is_concerned);
        concerned.max_by_key(|command| command.writes && self.is_surprising(own, command))
    }

    fn is_surprising(&self, own: &ClientCommands, command: &SentCommand) -> bool {
        let has_failed = match command.seen {
            Seen::Nothing => !self.is_blocked(own.client, command),
            Seen::Result(_) => command.abort.is_some(),
            Seen::Refusal(_) | Seen::Uncertain | Seen::Closed => true,
        };
        has_failed || own.attempts(command).len() > 1
    }

    /// Tells whether a blocking command has found no element, and nothing else holds it up.
    fn is_blocked(&self, client: ClientId, command: &SentCommand) -> bool {
        let state = self.world.connection(client, command.connection);
        command.seen == Seen::Nothing
            && !matches!(command.effect, Effect::Applied(_))
            && state.is_some_and(|state| state.is_blocked)
            && !self.world.has_forwarded_requests(client)
    }
}

/// Returns the result of a command's entry, if its client will never get it.
fn lost_reply(command: &SentCommand) -> Option<Bytes> {
    let is_lost = command.seen.is_unknown() && matches!(command.effect, Effect::Applied(_));
    command.undelivered.clone().filter(|_| is_lost)
}

/// Sums up the attempts of a write that was sent again, once any of them has been applied.
fn repetition(request: &Asked, attempts: &[&SentCommand], world: &World) -> Option<Repetition> {
    let [first, .., last] = attempts else {
        return None;
    };
    let entries = attempts.iter().filter_map(|attempt| match attempt.effect {
        Effect::Applied(index) => Some(index),
        Effect::Never | Effect::Undecided => None,
    });
    let mut entries = Vec::from_iter(entries);
    entries.sort_unstable();
    entries.first()?;

    let change = first.keys.first().and_then(|key| {
        Some(KeyChange {
            key: key.name(),
            before: first.value_before.clone()?,
            now: value_of(world, key)?,
        })
    });
    let written = first.keys.first().zip(newest(world));
    let written = written.and_then(|(key, replica)| key.get(replica.cache()));
    let is_first_write = written.is_some_and(|cached| {
        first.effect == Effect::Applied(Index(cached.version)) && first.value_before == Some(None)
    });
    let has_failed = matches!(&last.seen, Seen::Result(reply) if reply[..] == *b"$-1\r\n" || reply[..] == *b":0\r\n");

    let mut earlier = attempts.iter().filter(|attempt| attempt.sent < last.sent);
    Some(Repetition {
        request: request.clone(),
        sent: attempts.iter().map(|attempt| attempt.sent).collect(),
        entries,
        is_final: attempts.iter().all(|own| own.effect != Effect::Undecided),
        lost_reply: earlier.find_map(|attempt| lost_reply(attempt)),
        pops: last.pops,
        finds_own_key: is_first_write && has_failed && creates_only(last),
        change,
    })
}

/// Tells whether a command writes only if its key doesn't exist, as the taking of a lock does.
fn creates_only(command: &SentCommand) -> bool {
    let is = |word: &Bytes, name: &str| word.eq_ignore_ascii_case(name.as_bytes());
    command.lines.iter().any(|words| {
        is(&words[0], "SETNX")
            || is(&words[0], "SET") && words.iter().skip(3).any(|word| is(word, "NX"))
    })
}

/// Names the story that shows a cure for what these attempts of a write have run into.
fn pitfall(attempts: &[&SentCommand]) -> Option<Pitfall> {
    let is_applied = |attempt: &&&SentCommand| matches!(attempt.effect, Effect::Applied(_));
    let last = attempts.last()?;
    if last.pops && attempts.iter().any(|own| lost_reply(own).is_some()) {
        Some(Pitfall::LostJob)
    } else if attempts.iter().filter(is_applied).count() < 2 {
        None
    } else if creates_only(last) {
        Some(Pitfall::OwnLock)
    } else {
        Some(Pitfall::CountedTwice)
    }
}

/// Offers to send a command again, unless its client holds another one back.
fn retry(world: &World, client: ClientId, command: &SentCommand) -> Option<RetryView> {
    if world.held_lines(client, command.connection).is_some() {
        return None;
    }

    // A library restores the database of a connection that it opens again.
    let state = world.connection(client, command.connection);
    let database = command.database;
    let needs_select = state.map_or(0, |state| state.database) != database;
    let select = needs_select.then(|| format!("SELECT {database}"));
    let lines = command.lines.iter().map(|words| line(words));
    let lines = select.into_iter().chain(lines).collect();
    Some(RetryView {
        introduction: "Many libraries now send it again.".into(),
        actions: resend(world, client, command.connection, lines),
    })
}

/// Returns the actions that send lines. A client whose chosen server is down looks for the leader.
fn resend(world: &World, client: ClientId, connection: u32, lines: Vec<String>) -> Vec<Action> {
    let mut actions = Vec::new();
    if let Some(ServerChoice::Server(server)) = world.server_choice(client)
        && world.node(server).replica().is_none()
    {
        actions.push(Action::Connect { client, node: None });
    }
    actions.push(Action::Send {
        client,
        lines,
        connection,
        node: None,
    });
    actions
}
