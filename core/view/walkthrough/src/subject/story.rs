//! Finds the subject of a story's step, which has an author's words in place of facts.

use super::{SubjectBuilder, snapshots};
use crate::moment::{compacted_next, running};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::frame::messages::heartbeat_news;
use flotilla_frame::model::{NeededEntry, StepSubject};
use flotilla_raft::{AppendOutcome, Message};
use flotilla_replica::{ClientId, Replica};
use flotilla_sim::{Address, InFlight, MessageKind, Payload, Step, StoryStep, World};
use flotilla_types::{Index, NodeId};

/// A text with one of these words speaks of more servers than it names.
const GROUPS: [&str; 6] = [
    "caches",
    "followers",
    "majority",
    "other",
    "others",
    "servers",
];

/// The run around a story's step.
pub struct Scene<'a> {
    /// The state at the step's moment.
    pub world: &'a World,
    /// The simulator's step that has the event, if the story's step waits for one.
    pub cause: Option<&'a Step>,
    /// The state at the moment of the step before.
    pub earlier: &'a World,
    /// The keys that the story lists for its caches.
    pub keys: &'a [String],
}

impl Scene<'_> {
    /// Returns what a story's step is about in this scene.
    #[must_use]
    pub fn subject(&self, step: &StoryStep) -> StepSubject {
        SubjectBuilder::of_written(step, self).view
    }

    fn has_caused(&self, sent: &InFlight) -> bool {
        self.cause.is_some_and(|step| step.number == sent.sent_step)
    }
}

impl SubjectBuilder {
    fn of_written(step: &StoryStep, scene: &Scene) -> SubjectBuilder {
        let text = format!("{}. {}. {}", step.mark.join(". "), step.title, step.text);
        let text = text.to_lowercase();
        let words = text.split(|letter: char| !letter.is_alphanumeric());
        let words = Vec::from_iter(words.filter(|word| !word.is_empty()));

        let mut subject = SubjectBuilder::default();
        subject.add_actors(&words, scene.world);
        subject.add_entries(&words);
        subject.add_keys(&step.text, scene);
        subject.add_removals(scene);
        if subject.view.removed.is_empty() {
            subject.add_traffic(scene);
        }
        if words.contains(&"snapshot") {
            subject.add_snapshot(scene);
        }
        if subject.view.servers.is_empty() || words.iter().any(|word| GROUPS.contains(word)) {
            for node in scene.world.nodes() {
                subject.server(node.id());
            }
        }
        subject
    }

    fn add_actors(&mut self, words: &[&str], world: &World) {
        for word in words {
            let number_after = |letter| word.strip_prefix(letter)?.parse().ok();
            if let Some(id) = number_after('n') {
                self.server(NodeId(id));
            } else if let Some(id) = number_after('c') {
                self.client(ClientId(id));
            } else if *word == "leader" {
                self.servers(world.leader().as_slice());
            }
        }
    }

    /// Adds the indexes in `entry 4`, `entries 4 and 5` and `entries 6 to 9`.
    fn add_entries(&mut self, words: &[&str]) {
        for start in 0..words.len() {
            let numbers = match words[start..] {
                ["entry", index, ..] => [index, index],
                ["entries", first, "and" | "to", last, ..] => [first, last],
                _ => continue,
            };
            for index in numbers.into_iter().flat_map(str::parse) {
                self.entry(Index(index));
            }
        }
    }

    /// Adds the keys that stand in backticks, alone or in a command.
    fn add_keys(&mut self, text: &str, scene: &Scene) {
        let quoted = text.split('`').skip(1).step_by(2);
        for name in quoted.flat_map(|code| [code].into_iter().chain(code.split(' '))) {
            let key = Key::plain(name);
            let is_listed = scene.keys.iter().any(|listed| listed == name);
            if is_listed || running(scene.world).any(|replica| key.get(replica.cache()).is_some()) {
                self.key(&key.name());
            }
        }
    }

    /// If the step's event removes entries, adds all that were removed since the step before. One
    /// step often tells of several followers.
    fn add_removals(&mut self, scene: &Scene) {
        let mut of_cause = SubjectBuilder::default();
        if let Some(cause) = scene.cause {
            of_cause.add_removed(scene.earlier, cause);
        }
        if of_cause.view.removed.is_empty() {
            return;
        }

        let mut world = scene.earlier.clone();
        while world.steps() < scene.world.steps()
            && let Some(step) = world.step()
        {
            self.add_removed(scene.earlier, &step);
        }
    }

    /// Adds the snapshot of a named server, unless a message carries it: the one of the latest
    /// event since the step before, or else the first that there is.
    fn add_snapshot(&mut self, scene: &Scene) {
        if self
            .view
            .messages
            .iter()
            .any(|sent| sent.snapshot.is_some())
        {
            return;
        }

        let mut latest = None;
        let mut world = scene.earlier.clone();
        while world.steps() < scene.world.steps()
            && let Some(step) = world.step()
        {
            let events = step.events.iter();
            let mut found = events.filter_map(|event| snapshots::of_event(&world, event));
            let of_named = found.find(|snapshot| self.view.servers.contains(&snapshot.server));
            latest = of_named.or(latest);
        }

        let mut named = self.view.servers.iter().map(|id| NodeId(*id));
        self.view.snapshot =
            latest.or_else(|| named.find_map(|id| snapshots::of_server(scene.world, id)));
    }

    /// Adds the messages in flight that the step is about: those that its event has sent, or else
    /// those from or to what it names. Heartbeats count only if there is nothing else.
    fn add_traffic(&mut self, scene: &Scene) {
        let world = scene.world;
        let in_flight = world.network().in_flight();
        let mut messages = Vec::from_iter(in_flight.filter(|sent| self.is_about(scene, sent)));
        prefer(&mut messages, |sent| scene.has_caused(sent));
        prefer(&mut messages, |sent| {
            sent.payload.kind() != MessageKind::Heartbeat
        });

        for sent in messages {
            self.add_sent(world, sent);
            if let Some(needed) = needed_by(world, sent) {
                self.need(needed);
            }
        }
    }

    fn is_about(&self, scene: &Scene, sent: &InFlight) -> bool {
        let is_named = |address: &Address| match address {
            Address::Node(server) => self.view.servers.contains(&server.0),
            Address::Client(client) => self.view.clients.contains(&client.0),
            Address::Model => true,
        };
        let ends = [sent.from, sent.to];
        let Payload::Peer(envelope) = &sent.payload else {
            let mut outside = ends.iter().filter(|end| !matches!(end, Address::Node(_)));
            return outside.any(is_named);
        };

        // Routine traffic is left out, and so are acknowledgements, unless the event sent them.
        let has_news = match &envelope.message {
            Message::StatusRequest(_) | Message::StatusResponse(_) => false,
            // A server that starts repeats its question until its wait is over.
            Message::ReportRequest(_) | Message::ReportResponse(_) => false,
            Message::AppendResponse(response) => {
                matches!(response.outcome, AppendOutcome::Rejected(_)) || scene.has_caused(sent)
            }
            Message::AppendRequest(append) if append.entries.is_empty() => {
                heartbeat_news(scene.world, sent.to, append).is_some()
            }
            _ => true,
        };
        has_news && ends.iter().any(is_named)
    }
}

/// Keeps only the preferred messages, if there are any.
fn prefer(messages: &mut Vec<&InFlight>, is_preferred: impl Fn(&&InFlight) -> bool) {
    if messages.iter().any(&is_preferred) {
        messages.retain(is_preferred);
    }
}

/// Returns the entry that a follower needs and its leader has compacted, if `sent` is a snapshot.
fn needed_by(world: &World, sent: &InFlight) -> Option<NeededEntry> {
    if sent.payload.kind() != MessageKind::Snapshot {
        return None;
    }

    let replica_at = |address| -> Option<&Replica> {
        running(world).find(|replica| Address::Node(replica.id()) == address)
    };
    let follower = replica_at(sent.to)?;
    let leader = replica_at(sent.from)?;
    let index = compacted_next(leader, follower.raft().log().last())?;
    Some(NeededEntry {
        server: follower.id().0,
        index: index.0,
    })
}
