//! Compares what commands do, and what clients are told, with a naive cache that applies the same
//! log.

mod commands;

use super::scan_pages;
use crate::invariants::sent_answer;
use bytes::Bytes;
use commands::Commands;
use flotilla_cache::naive::{Incomparable, NaiveCache, Reported};
use flotilla_cache::{Answer, Cache, Command, Found, Query, Removed, StampedCommand};
use flotilla_raft::Payload;
use flotilla_replica::{ClientId, Event, Outcome, Request, RequestBody, Response};
use flotilla_sim::{Address, Payload as Sent, Place, Scenario, SimEventKind, Step, World};
use flotilla_types::{Index, Instant, LogTime, NodeId, NumberMap, SmallMap};

#[derive(Clone, Debug)]
pub(crate) struct ReferenceModel {
    naive: NaiveCache,
    commands: Commands,
    /// How many entries and typed reads were compared.
    compared: u64,
    /// The last command that the naive cache applied.
    applied: Index,
    /// The keys that it has changed since the caches were last compared.
    changed: Vec<Bytes>,
    /// How many commands it has applied since all keys were compared.
    since_full_comparison: usize,
    /// Its newest answers, by their index.
    answers: NumberMap<Answer>,
    /// Becomes false at the first entry that the naive cache can't follow. Nothing is compared
    /// after that.
    is_comparable: bool,
    /// The newest reads, by their client and number.
    reads: SmallMap<(ClientId, u64), Query>,
    /// The log time at which each server last answered a read. If it has also run a long command,
    /// the answer leaves only after that.
    read_times: SmallMap<NodeId, LogTime>,
}

/// How many answers and reads are remembered. A server answers soon after it has applied a command.
const MAX_REMEMBERED: usize = 1_000;

/// Each entry pays for comparing so many keys beside those that it has changed.
const KEYS_PER_ENTRY: usize = 4;

impl ReferenceModel {
    pub(crate) fn of(scenario: &Scenario) -> ReferenceModel {
        ReferenceModel {
            naive: NaiveCache::new(scenario.server.cache.clone()),
            commands: Commands::default(),
            compared: 0,
            applied: Index::ZERO,
            changed: Vec::new(),
            since_full_comparison: 0,
            answers: NumberMap::new(),
            is_comparable: true,
            reads: SmallMap::new(),
            read_times: SmallMap::new(),
        }
    }

    /// Counts the entries, the reads and the replies to Redis commands that were compared.
    pub(crate) fn comparisons(&self) -> u64 {
        self.compared + self.commands.compared
    }

    /// Checks a step, and describes the first difference from the naive cache.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let mut changed = None;
        for (position, event) in step.events.iter().enumerate() {
            match (event.place, &event.kind) {
                (_, SimEventKind::ClusterRecreated { .. }) => {
                    *self = ReferenceModel {
                        compared: self.comparisons(),
                        ..ReferenceModel::of(world.scenario())
                    };
                }
                (Place::Node(node), SimEventKind::Replica(Event::Applied { index, .. }))
                    if self.is_comparable && *index > self.applied =>
                {
                    let next = step.events.get(position + 1).map(|event| &event.kind);
                    let removed: &[Removed] = match next {
                        Some(SimEventKind::Replica(Event::KeysRemoved { removed, .. })) => removed,
                        _ => &[],
                    };
                    if let Some(wrong) = self.apply(world, step, node, *index, removed) {
                        return Some(wrong);
                    }
                    changed = Some(node);
                }
                _ => {}
            }
        }

        let differs = changed.and_then(|node| self.compare(world, node));
        let differs = differs.or_else(|| self.compare_answers(world, step));
        differs.or_else(|| self.compare_reads(world, step))
    }

    /// Compares what a server finds outside the log, if it has applied as much as the naive cache.
    fn compare_reads(&mut self, world: &World, step: &Step) -> Option<String> {
        step.events.iter().find_map(|event| {
            if let (Place::Node(node), SimEventKind::Replica(Event::ReadServed { .. })) =
                (event.place, &event.kind)
            {
                let server = world.node(node);
                let now = server.replica()?.log_time(server.clock().at(step.time));
                self.read_times.insert(node, now);
            }

            let SimEventKind::Sent { message, .. } = &event.kind else {
                return None;
            };
            match (&world.network().get(*message)?.payload, event.place) {
                (
                    Sent::Request(Request {
                        client,
                        id,
                        body: RequestBody::Read { query, .. },
                    }),
                    _,
                ) => {
                    self.reads.insert((*client, *id), query.clone());
                    if self.reads.len() > MAX_REMEMBERED {
                        self.reads.pop_first();
                    }
                    None
                }
                (
                    Sent::Response(Response {
                        client,
                        id,
                        outcome:
                            Outcome::Read {
                                index,
                                found,
                                staleness: None,
                            },
                    }),
                    Place::Node(node),
                ) => {
                    let query = self.reads.remove(&(*client, *id))?;
                    let replica = world.node(node).replica()?;
                    let now = *self.read_times.get(&node)?;
                    let is_comparable = self.is_comparable && *index == self.applied;
                    let is_current = *index == replica.applied().index;
                    let is_right = (!is_comparable || self.may_find(&query, now, found))
                        && (!is_current || scan_pages::is_right(replica.cache(), &query, found));
                    if is_right {
                        return None;
                    }
                    Some(format!(
                        "{node} answers \"{query}\" wrongly after entry {index}"
                    ))
                }
                _ => None,
            }
        })
    }

    /// Tells whether a read outside the log may have this result at log time `now`.
    fn may_find(&mut self, query: &Query, now: LogTime, found: &Found) -> bool {
        let (Query::Redis(commands), Found::Replies(replies)) = (query, found) else {
            let is_right = self.naive.may_find(query, now, found);
            self.compared += u64::from(is_right.is_some());
            return is_right != Some(false);
        };
        commands.iter().zip(replies).all(|(command, pieces)| {
            let reply = || match &pieces[..] {
                [whole] => Some(whole.clone()),
                _ => Some(pieces.concat().into()),
            };
            self.commands.read(&self.naive, command, now, reply).is_ok()
        })
    }

    fn apply(
        &mut self,
        world: &World,
        step: &Step,
        node: NodeId,
        index: Index,
        removed: &[Removed],
    ) -> Option<String> {
        let replica = world.node(node).replica()?;
        let entry = replica.raft().log().get(index);
        let Some(Payload::Command(bytes)) = entry.map(|entry| &entry.payload) else {
            self.is_comparable = false;
            return None;
        };
        let stamped = StampedCommand::decode(bytes).ok()?;
        self.applied = index;

        let remembered = || match &stamped.command {
            Command::Apply(apply) => {
                (replica.cache().session(apply.session))?.answer(apply.sequence)
            }
            _ => None,
        };
        let answer = sent_answer(world, step, index).or_else(remembered);
        let reported = Reported { removed, answer };
        let commands = &mut self.commands;
        let applied = self
            .naive
            .apply(index.0, &stamped, reported, &mut |keys, command, reply| {
                commands.apply(keys, command, reply)
            });

        match applied {
            Ok(answer) => {
                self.compared += 1;
                self.since_full_comparison += 1;
                self.changed.extend_from_slice(self.naive.changed_keys());
                self.changed
                    .extend(removed.iter().map(|removal| removal.key.clone()));
                self.answers.insert(index.0, answer);
                if self.answers.len() > MAX_REMEMBERED {
                    self.answers.pop_first();
                }
                None
            }
            Err(Incomparable::Unknown) => {
                self.is_comparable = false;
                None
            }
            Err(Incomparable::Wrong(why)) => Some(format!("{node} applies entry {index}: {why}")),
        }
    }

    /// Compares a server's keys with the naive cache's: always those that have changed, and all of
    /// them as often as their number allows.
    fn compare(&mut self, world: &World, node: NodeId) -> Option<String> {
        let replica = world.node(node).replica()?;
        let applied = self.applied;
        if !self.is_comparable || replica.applied().index < applied {
            return None;
        }

        let cache = replica.cache();
        let time = self.naive.time();
        if cache.time() != time {
            let [found, expected] = [cache.time(), time].map(|time| Instant(time.0));
            return Some(format!(
                "after entry {applied}, {node} is at log time {found}, not {expected}"
            ));
        }

        let changed = std::mem::take(&mut self.changed);
        let mut keys = Vec::from_iter(changed.iter().map(|key| &key[..]));
        if self.since_full_comparison * KEYS_PER_ENTRY >= cache.len() {
            self.since_full_comparison = 0;
            keys.extend(cache.iter().map(|(_, cached)| cached.key()));
            keys.extend(self.naive.keys().keys().map(|key| &key[..]));
        }
        let difference = keys
            .into_iter()
            .find_map(|key| self.difference(cache, key))?;
        Some(format!("after entry {applied}, {node} has {difference}"))
    }

    /// Describes how a key differs from the naive cache's, if that knows it.
    fn difference(&self, cache: &Cache, key: &[u8]) -> Option<String> {
        let expected = self.naive.known(key)?;
        let found = cache.get(key);
        if found.map(|found| (found.value(), found.version, found.expires))
            == expected.map(|known| (&known.value[..], known.version, known.expires))
        {
            return None;
        }
        let key = Bytes::copy_from_slice(key);
        let found = found.map(|found| found.versioned());
        Some(format!("{key:?} as {found:?}, not {expected:?}"))
    }

    fn compare_answers(&self, world: &World, step: &Step) -> Option<String> {
        step.events.iter().find_map(|event| {
            let SimEventKind::Sent {
                message,
                to: Address::Client(client),
                ..
            } = &event.kind
            else {
                return None;
            };
            let Sent::Response(response) = &world.network().get(*message)?.payload else {
                return None;
            };
            let Outcome::Applied { index, answer } = &response.outcome else {
                return None;
            };
            if self.answers.get(index.0)? != answer {
                return Some(format!("{client} is told a wrong answer for entry {index}"));
            }
            None
        })
    }
}

#[cfg(test)]
mod tests {
    use super::ReferenceModel;
    use flotilla_cache::{Answer, Command, NamedSettings, Restarted};
    use flotilla_sim::{Scenario, World};
    use flotilla_types::{Instant, with_header};
    use std::sync::Arc;

    const APPENDS: &str = with_header!(
        "name = \"appends\"
        end = \"4s\"
        nodes = 3
        actions = [
            { at = \"1s\", do = \"put\", client = 1, key = \"a\", value = \"123456789012345\" },
            { at = \"2s\", do = \"append\", client = 1, key = \"a\", value = \"6789012345\" },
        ]"
    );

    /// Returns what differs first if only the naive cache gets these settings, after the founding.
    fn difference(settings: NamedSettings) -> Option<String> {
        let scenario = Scenario::parse(APPENDS).expect("well-formed");
        let mut reference = ReferenceModel::of(&scenario);
        let end = Instant(4_000_000);
        let mut world = World::new(Arc::new(scenario));
        let change = Command::Restarted(Box::new(Restarted {
            servers: Vec::new(),
            agreed: settings,
        }));
        let mut change = Some(super::StampedCommand::without_stamp(change));

        while let Some(step) = world.step().filter(|step| step.time < end) {
            if let Some(change) = change.take_if(|_| reference.applied.0 > 0) {
                let index = reference.applied.0;
                let answer =
                    (reference.naive)
                        .apply(index, &change, Default::default(), &mut |_, _, _| Ok(()));
                assert_eq!(answer, Ok(Answer::Configured));
            }
            if let Some(differs) = reference.observe(&world, &step) {
                return Some(differs);
            }
        }
        assert!(reference.is_comparable && reference.naive.keys().len() == 1);
        None
    }

    #[test]
    fn equal_caches_pass_and_different_ones_fail() {
        assert_eq!(difference(Vec::new()), None);
        let differs = difference(vec![("value_bytes".into(), "20".into())]);
        let differs = differs.expect("the naive cache refuses to append");
        assert!(differs.contains("longer than its limit"), "{differs}");
    }
}
