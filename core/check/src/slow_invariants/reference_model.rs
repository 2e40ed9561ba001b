//! Compares what commands do, and what clients are told, with a naive cache that applies the same
//! log.

use super::scan_pages;
use bytes::Bytes;
use flotilla_cache::naive::{Incomparable, NaiveCache};
use flotilla_cache::{Answer, Query, Removed, StampedCommand};
use flotilla_raft::Payload;
use flotilla_replica::{ClientId, Event, Outcome, Request, RequestBody, Response};
use flotilla_sim::{Address, Payload as Sent, Place, Scenario, SimEventKind, Step, World};
use flotilla_types::{Index, NodeId, SmallMap};

#[derive(Clone, Debug)]
pub(crate) struct ReferenceModel {
    naive: NaiveCache,
    /// The last command that the naive cache applied.
    applied: Index,
    /// Its newest answers.
    answers: SmallMap<Index, Answer>,
    /// Becomes false at the first entry that the naive cache can't follow. Nothing is compared
    /// after that.
    is_comparable: bool,
    /// The newest reads, by their client and number.
    reads: SmallMap<(ClientId, u64), Query>,
    /// The number of entries that the naive cache has followed, and of reads that it has computed.
    pub(crate) compared: u64,
}

/// How many answers and reads are remembered. A server answers soon after it has applied a command.
const MAX_REMEMBERED: usize = 1_000;

impl ReferenceModel {
    pub(crate) fn of(scenario: &Scenario) -> ReferenceModel {
        ReferenceModel {
            naive: NaiveCache::new(scenario.server.cache.clone()),
            applied: Index::ZERO,
            answers: SmallMap::new(),
            is_comparable: true,
            reads: SmallMap::new(),
            compared: 0,
        }
    }

    /// Checks a step, and describes the first difference from the naive cache.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let mut changed = None;
        for (position, event) in step.events.iter().enumerate() {
            match (event.place, &event.kind) {
                (_, SimEventKind::ClusterRecreated { .. }) => {
                    *self = ReferenceModel::of(world.scenario());
                }
                (Place::Node(node), SimEventKind::Replica(Event::Applied { index, .. }))
                    if self.is_comparable && *index > self.applied =>
                {
                    let next = step.events.get(position + 1).map(|event| &event.kind);
                    let removed: &[Removed] = match next {
                        Some(SimEventKind::Replica(Event::KeysRemoved { removed, .. })) => removed,
                        _ => &[],
                    };
                    if let Some(wrong) = self.apply(world, node, *index, removed) {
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
                    let now = replica.log_time(world.node(node).clock().at(step.time));
                    let is_comparable = self.is_comparable && *index == self.applied;
                    let is_unknown = matches!(
                        query,
                        Query::Redis(_) | Query::Copies(_) | Query::Watch { .. }
                    );
                    self.compared += u64::from(is_comparable && !is_unknown);
                    let is_current = *index == replica.applied().index;
                    let is_right = (!is_comparable || self.naive.may_find(&query, now, found))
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

    fn apply(
        &mut self,
        world: &World,
        node: NodeId,
        index: Index,
        removed: &[Removed],
    ) -> Option<String> {
        let log = world.node(node).replica()?.raft().log();
        let Some(Payload::Command(bytes)) = log.get(index).map(|entry| &entry.payload) else {
            self.is_comparable = false;
            return None;
        };

        let stamped = StampedCommand::decode(bytes).ok()?;
        self.applied = index;
        match self.naive.apply(index.0, &stamped, removed) {
            Ok(answer) => {
                self.compared += 1;
                self.answers.insert(index, answer);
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

    fn compare(&self, world: &World, node: NodeId) -> Option<String> {
        let replica = world.node(node).replica()?;
        if !self.is_comparable || replica.applied().index < self.applied {
            return None;
        }

        let cache = replica.cache();
        let time = self.naive.time();
        let live = cache.iter().filter(|(_, cached)| !cached.is_expired(time));
        let entries =
            live.map(|(_, cached)| (Bytes::copy_from_slice(cached.key()), cached.versioned()));
        let applied = self.applied;
        if cache.time() != time {
            let shown = cache.time();
            return Some(format!(
                "after entry {applied}, {node} is at log time {shown:?}, not {time:?}"
            ));
        }

        let keys: SmallMap<_, _> = entries.collect();
        let all_keys = keys.keys().chain(self.naive.keys().keys());
        let differing_key = all_keys
            .into_iter()
            .find(|key| keys.get(*key) != self.naive.keys().get(*key))?;
        let found = keys.get(differing_key);
        let expected = self.naive.keys().get(differing_key);
        Some(format!(
            "after entry {applied}, {node} has {differing_key:?} as {found:?}, not {expected:?}"
        ))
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
            if self.answers.get(index)? != answer {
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
                let answer = reference.naive.apply(reference.applied.0, &change, &[]);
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
        assert!(differs.contains("has b\"a\" as Some"), "{differs}");
    }
}
