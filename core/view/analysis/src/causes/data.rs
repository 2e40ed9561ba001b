//! Follows the data behind a reply, a key or a failed check.
//!
//! The rule: go from the read to the last entry that changed the key, and ask what became of that
//! entry on the server that answered. It was applied there, or else skipped, lost in an election or
//! not received yet. Each of these leads to a decision, such as a start or a vote, and on to the
//! faults before it. An injected bug is the cause if it acted in the step of such a decision.
//!
//! The checks alone say whether a reply is right. Nothing here models a cache, or knows a
//! particular bug.
//!
//! `entries.rs` finds the entry and its fate, `decisions.rs` goes back from there, and `chain.rs`
//! collects the links and finds the bug among them.

mod chain;
mod decisions;
mod entries;

use crate::command_log::CommandLog;
use crate::command_log::milestones::Standing;
use chain::Chain;
use entries::{Change, Fate, Server, command_text, key_text};
use flotilla_cache::Operation;
use flotilla_check::{Check, Contradiction, RightAnswer, Violation};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::events::{event_id, event_step};
use flotilla_frame::explain::cache::{reply_text, told, value_answer};
use flotilla_frame::explain::shorten::shorten;
use flotilla_frame::explain::user_text::code;
use flotilla_frame::explain::{list, sentence};
use flotilla_frame::frame::stage::caches::newest_state;
use flotilla_frame::model::{Diagnosis, Judgment};
use flotilla_frame::observer::RunObserver;
use flotilla_replica::{ClientId, Event as ReplicaEvent};
use flotilla_sim::{
    Address, Answered, OperationResult, Place, ReadPath, SimEventKind, Step, Timeline, World,
};
use flotilla_types::{Index, NodeId};

/// How many keys of one request are followed.
const MAX_KEYS: usize = 8;
const MAX_REPLY_CHARS: usize = 32;

/// The run in which causes are looked for.
#[derive(Clone, Copy)]
pub struct Run<'a> {
    pub timeline: &'a Timeline<RunObserver>,
    pub log: &'a CommandLog,
    /// Whether an exercise asks the student to find the bug or the rule.
    pub hides_deviations: bool,
}

pub struct Reply<'a> {
    pub event: u64,
    pub client: ClientId,
    pub answered: &'a Answered,
    pub verdict: Verdict<'a>,
}

/// What the checks say about a reply.
#[derive(Clone, Copy)]
pub enum Verdict<'a> {
    Confirmed,
    Unchecked,
    Contradicted(&'a Contradiction),
}

impl Reply<'_> {
    /// Names the reply: `c2 got nil for GET pet`. The reply and the command are marked as code.
    pub fn title(&self) -> String {
        let command = command_text(&self.operation());
        format!("{} got {} for {command}", self.client, code(&self.text()))
    }

    fn text(&self) -> String {
        shorten(&told(self.answered).0, MAX_REPLY_CHARS)
    }

    fn operation(&self) -> Operation {
        (&*self.answered.operation).into()
    }

    /// Returns the index of the state that the reply comes from, unless the request failed.
    fn index(&self) -> Option<Index> {
        match self.answered.result {
            OperationResult::Applied { index, .. } | OperationResult::Listed { index, .. } => {
                Some(Index(index))
            }
            OperationResult::Refused(_) | OperationResult::GivenUp { .. } => None,
        }
    }

    fn may_be_stale(&self) -> bool {
        matches!(self.answered.operation.read(), Some((_, ReadPath::Stale)))
    }

    /// Says what the checks have found.
    fn judge(&self, failed: &[&Violation]) -> (Judgment, String) {
        let contradiction = match self.verdict {
            Verdict::Contradicted(contradiction) => contradiction,
            _ if !failed.is_empty() => return (Judgment::Wrong, failure_text(failed)),
            Verdict::Confirmed => return (Judgment::Right, "The reply is right.".into()),
            Verdict::Unchecked if self.may_be_stale() => {
                let verdict = "The read allows a stale value, so it isn't checked.";
                return (Judgment::Unchecked, verdict.into());
            }
            Verdict::Unchecked => {
                return (Judgment::Unchecked, "No check confirms this reply.".into());
            }
        };

        let right = contradiction.right.as_ref().map(|right| match right {
            RightAnswer::Value(value) => value_answer(value.as_deref()),
            RightAnswer::Reply(reply) => reply_text(reply),
        });
        let right = right.map(|right| shorten(&right, MAX_REPLY_CHARS));
        let wrong = contradiction.wrong.as_ref().map(|call| call.began);
        let mut calls = contradiction.calls.iter();
        let write = calls.rfind(|call| call.writes() && Some(call.began) != wrong);
        let verdict = match (right.filter(|right| *right != self.text()), write) {
            (Some(right), _) if right.replace(' ', "") == self.text().replace(' ', "") => {
                format!(
                    "The right answer was {}, which differs only in its spaces.",
                    code(&right)
                )
            }
            (Some(right), _) => format!("The right answer was {}.", code(&right)),
            (None, Some(write)) => {
                let command = command_text(&(&*write.operation).into());
                format!("The reply contradicts {}'s {command}.", write.client)
            }
            (None, None) => "The reply contradicts earlier replies.".into(),
        };
        (Judgment::Wrong, verdict)
    }
}

impl Run<'_> {
    /// Explains a reply. `failed` are the checks that failed in its step. A request without a
    /// result has no data to follow, so only those are explained then.
    pub fn of_reply(self, reply: &Reply<'_>, failed: &[&Violation]) -> Option<Diagnosis> {
        let (Some(index), Some((node, step))) = (reply.index(), self.sender(reply)) else {
            return self.of_failure(failed);
        };
        let mut keys = Key::all_of(&reply.operation());
        keys.truncate(MAX_KEYS);
        let served = self.look(step, |world, step| {
            let server = Server::of(world, node, &keys)?;
            Some((server, read_event(step, node, reply.client)))
        });
        let Some((mut server, read)) = served else {
            return self.of_failure(failed);
        };

        let is_wrong = !failed.is_empty() || matches!(reply.verdict, Verdict::Contradicted(_));
        let mut chain = Chain::new(self, step);
        chain.key = keys.first().map(Key::name);
        let own = chain.own_entry(reply, index);

        // The reply to a write depends on its keys as they were before it.
        if let Some(own) = &own
            && let Some(before) = self.look(event_step(own.first.event) - 1, |world, _| {
                Server::of(world, node, &keys)
            })
        {
            (server.keys, server.keys_read_in) = (before.keys, before.keys_read_in);
        }
        let found = chain.subject(&server, reply, (index, own.as_ref()), is_wrong);
        // An ordinary write is explained by its own entry, and its messages tell the rest.
        let is_abnormal = found.as_ref().is_some_and(|(_, fate)| fate.is_abnormal());
        let is_plain_write = reply.answered.operation.writes() && reply.text() == "OK";
        let symptom = match (&own, found) {
            (Some(own), _) if is_plain_write && !is_abnormal => {
                let symptom = format!("{} applies the write as entry {index}", own.first_node);
                if is_wrong {
                    chain.add_first_application(own);
                }
                symptom
            }
            (_, found) => {
                let last_change = found.as_ref().map_or(0, |(change, _)| change.first.event);
                let mut symptom = match found {
                    Some((change, fate)) => chain.follow(&server, &change, fate),
                    None => chain.follow_unwritten(&server),
                };
                if !is_wrong
                    && !is_abnormal
                    && let [key] = &keys[..]
                {
                    let unapplied = chain.follow_unapplied(key, last_change, reply.answered);
                    symptom.extend(unapplied.map(|sentence| format!(". {sentence}")));
                }
                match &own {
                    Some(own) => chain.add_application(own, own.first_node, own.first),
                    None => chain.add_read(&server, read, reply),
                }
                symptom
            }
        };

        let asked = self.timeline.step_at(reply.answered.invoked_at);
        chain.suspect(node, asked..=step);
        let question = format!("Why did {} get {}?", reply.client, code(&reply.text()));
        Some(chain.finish(question, reply.judge(failed), symptom))
    }

    /// Explains the state of a key after `step`: on a server that has missed its last change for
    /// good, or else on the most up-to-date one.
    pub fn of_key(self, key: &Key, step: u64) -> Option<Diagnosis> {
        let keys = core::slice::from_ref(key);
        let (newest, mut servers) = self.look(step, |world, _| {
            let nodes = world.nodes().iter();
            let servers = nodes.filter_map(|node| Server::of(world, node.id(), keys));
            Some((newest_state(world)?.id, Vec::from_iter(servers)))
        })?;
        servers.sort_by_key(|server| server.id != newest);

        let mut chain = Chain::new(self, step);
        chain.key = Some(key.name());
        let fates = servers.iter().map(|server| {
            let change = chain.last_change(server, Some(key), |_| true);
            let found = change.map(|change| (chain.fate(server, &change), change));
            (server, found)
        });
        let (server, found) = fates.min_by_key(|(server, found)| match found {
            Some((fate, _)) => !fate.is_harm(),
            None => !chain.has_foreign_key(server),
        })?;

        let name = key_text(key);
        let question = match server.version_of(key) {
            Some(_) => format!("Why does {} have this value of {name}?", server.id),
            None => format!("Why doesn't {} have {name}?", server.id),
        };
        let symptom = match found {
            Some((fate, change)) => chain.follow(server, &change, fate),
            None => chain.follow_unwritten(server),
        };
        Some(chain.finish(question, (Judgment::Unchecked, String::new()), symptom))
    }

    /// Explains the checks that failed in one step, by the first of them.
    pub fn of_failure(self, failed: &[&Violation]) -> Option<Diagnosis> {
        let violation = failed.first()?;
        let mut chain = Chain::new(self, violation.step);
        chain.is_symptom_abnormal = true;
        let symptom = self.look(violation.step, |world, step| {
            let node = violation.nodes.last().copied();
            let state = node.and_then(|node| world.node(node).state());
            let standing = state.as_ref().map(Standing::of);

            let symptom = match (violation.check, node, standing) {
                (Check::ElectionSafety, ..) => chain.follow_rival_leaders(),
                (Check::LeaderCompleteness | Check::StateMachineSafety, _, Some(standing)) => {
                    let symptom = chain.follow_lost_commit(&standing);
                    if symptom.is_none() {
                        chain.follow_changed_disk();
                    }
                    symptom
                }
                (Check::OneVotePerTerm, Some(node), Some(standing)) => {
                    chain.follow_votes(node, standing.term);
                    None
                }
                (Check::LeaseExcludes, ..) => {
                    chain.follow_latest_election();
                    None
                }
                _ => None,
            };
            chain.add_failing_step(step, &violation.nodes);
            Some(symptom)
        })?;

        let seen = sentence(&violation.seen);
        let symptom = symptom.unwrap_or_else(|| seen.trim_end_matches('.').into());
        let question = format!("Why did the check \"{}\" fail?", violation.check.name());
        Some(chain.finish(question, (Judgment::Wrong, String::new()), symptom))
    }

    /// Finds the server that gave a reply, and the step in which it did.
    fn sender(self, reply: &Reply<'_>) -> Option<(NodeId, u64)> {
        let number = event_step(reply.event);
        let mut found = None;
        let after = number.checked_sub(1)?;
        self.timeline
            .replay_observed(after, number, &mut |_, observer, step| {
                let delivered = step.events.iter().find_map(|event| match event.kind {
                    SimEventKind::Delivered {
                        from: Address::Node(node),
                        sent_step,
                        ..
                    } if event.place == Place::Client(reply.client) => Some((node, sent_step)),
                    _ => None,
                });
                // Without a message, the client's own server has answered from its session table.
                let own_server = step.events.iter().find_map(|event| match event.place {
                    Place::Node(node) => Some(node),
                    _ => None,
                });
                let local = own_server.or(observer.open_causes.asked(reply.client));
                found = delivered.or(local.map(|node| (node, number)));
            });
        found
    }

    /// Replays one step, and passes it to `read` with the state after it.
    fn look<T>(self, step: u64, mut read: impl FnMut(&World, &Step) -> Option<T>) -> Option<T> {
        let mut found = None;
        self.timeline
            .replay(step.checked_sub(1)?, step, &mut |world, step| {
                found = read(world, step);
            });
        found
    }
}

impl Chain<'_> {
    /// Chooses the change that a reply is about. Of several keys, it prefers one whose last change
    /// the server lacks. `index` is that of the reply, and `own` its entry if it has one.
    fn subject(
        &self,
        server: &Server,
        reply: &Reply<'_>,
        (index, own): (Index, Option<&Change>),
        is_wrong: bool,
    ) -> Option<(Change, Fate)> {
        let is_earlier = |change: &Change| match own {
            Some(own) => {
                change.first.event < own.first.event
                    || (change.removal.is_some() && change.first.index == index)
            }
            // A linearizable read may miss a write that was not acknowledged when it began.
            None => {
                change.first.index <= index
                    || reply.may_be_stale()
                    || change.first.time < reply.answered.invoked_at
                        && !matches!(reply.verdict, Verdict::Confirmed)
            }
        };
        let with_fate = |change: Change| {
            let fate = self.fate(server, &change);
            (change, fate)
        };

        let mut candidates = Vec::new();
        for (key, _) in &server.keys {
            if let Verdict::Contradicted(contradiction) = reply.verdict {
                let is_named =
                    |change: &Change| is_earlier(change) && change.is_named_in(contradiction);
                candidates.extend(self.last_change(server, Some(key), is_named));
            }
            candidates.extend(self.last_change(server, Some(key), is_earlier));
        }
        let of_keys = candidates.into_iter().map(with_fate);
        let of_keys = of_keys.min_by_key(|(_, fate)| !fate.is_abnormal());
        if !is_wrong || of_keys.as_ref().is_some_and(|(_, fate)| fate.is_abnormal()) {
            return of_keys;
        }

        // A read can be too old although its own keys have not changed.
        let of_any_key = self.last_change(server, None, is_earlier).map(with_fate);
        let is_contradicted = matches!(reply.verdict, Verdict::Contradicted(_));
        let is_relevant = !is_contradicted || server.keys.is_empty();
        let missed = of_any_key.filter(|(_, fate)| is_relevant && fate.is_abnormal());
        missed.or(of_keys)
    }

    /// Returns the entry of a request that went through the log.
    fn own_entry(&self, reply: &Reply<'_>, index: Index) -> Option<Change> {
        let path = reply.answered.operation.read().map(|(_, path)| path);
        if path.is_some_and(|path| path != ReadPath::Log) {
            return None;
        }
        self.change_of_reply(reply.answered, index)
    }

    fn add_read(&mut self, server: &Server, event: u64, reply: &Reply<'_>) {
        let what = match &server.keys[..] {
            [(key, _)] => key_text(key),
            _ => "the answer".into(),
        };
        let title = format!("{} reads {what} from its own cache", server.id);
        self.add(event, title, format!("It answers {}.", code(&reply.text())));
    }
}

/// Returns the event in which a server serves a client's read, or else the first of the step.
fn read_event(step: &Step, node: NodeId, client: ClientId) -> u64 {
    let position = step.events.iter().position(|event| match event.kind {
        SimEventKind::Replica(ReplicaEvent::ReadServed { client: served, .. }) => {
            served == client && event.place == Place::Node(node)
        }
        _ => false,
    });
    event_id(step.number, position.unwrap_or(0))
}

/// Names the failed checks: `The check "Election Safety" fails.`
fn failure_text(failed: &[&Violation]) -> String {
    let mut checks = Vec::from_iter(failed.iter().map(|violation| violation.check));
    checks.sort_unstable();
    checks.dedup();
    let names = list(checks.iter().map(|check| format!("\"{}\"", check.name())));
    match checks.len() {
        1 => format!("The check {names} fails."),
        _ => format!("The checks {names} fail."),
    }
}
