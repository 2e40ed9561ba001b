//! Compares the replies to Redis commands with the same functions on a single cache that applies the log. The log
//! is then the order that makes them linearizable, if no reply comes from before an earlier one.

use flotilla_cache::internal::{LogCommand, StampedCommand};
use flotilla_cache::{Answer, Cache, Operation};
use flotilla_raft::Payload;
use flotilla_redis::{Flag, execute, find, read};
use flotilla_replica::Replica;
use flotilla_sim::internal::{SimEventKind, Step};
use flotilla_sim::{Answered, ClientEvent, Node, OperationResult, ReadPath, World};
use flotilla_types::{Index, Instant, SmallMap};

/// A client gets its answer soon after the entry was applied.
const ENTRIES: usize = 300;

#[derive(Clone, Debug, Default)]
pub(super) struct Commands {
    /// The single cache after each of the newest entries. Empty until a client sends a command.
    caches: SmallMap<Index, Applied>,
    /// When clients were first told of a later entry.
    told: SmallMap<Instant, u64>,
}

#[derive(Clone, Debug)]
struct Applied {
    cache: Cache,
    /// The operations of the entry, with their answers.
    answers: Vec<(Operation, Answer)>,
}

fn is_redis(operation: &flotilla_sim::Operation) -> bool {
    match operation {
        flotilla_sim::Operation::Batch { operations } => operations.iter().any(is_redis),
        other => matches!(other, flotilla_sim::Operation::Redis { .. }),
    }
}

impl Commands {
    /// Returns what is wrong.
    pub(super) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let mut events = step.events.iter().map(|event| &event.kind);
        let begins = |event: &SimEventKind| matches!(event, SimEventKind::Client(ClientEvent::Invoked(operation)) if is_redis(operation));
        if self.caches.is_empty() && !events.clone().any(begins) {
            return None;
        }
        let replicas = world.nodes().iter().filter_map(Node::replica);
        if let Some(furthest) = replicas.max_by_key(|replica| replica.applied().index) {
            self.follow(furthest);
        }
        events.find_map(|event| match event {
            SimEventKind::Client(ClientEvent::Answered(answered))
                if is_redis(&answered.operation) =>
            {
                self.compare(answered, step.time)
            }
            _ => None,
        })
    }

    /// It begins with a copy of the replica's cache, and again if the log lacks an entry.
    fn follow(&mut self, replica: &Replica) {
        let applied = replica.applied().index;
        while self.caches.last().is_none_or(|(last, _)| *last < applied) {
            let next = self.caches.last().and_then(|(last, before)| {
                let entry = replica.raft().log().get(last.next())?;
                Some((last.next(), before.after(last.next(), &entry.payload)))
            });
            let copy = || {
                (
                    applied,
                    Applied {
                        cache: replica.cache().clone(),
                        answers: Vec::new(),
                    },
                )
            };
            let (index, after) = next.unwrap_or_else(copy);
            self.caches.insert(index, after);
            if self.caches.len() > ENTRIES {
                self.caches.pop_first();
            }
        }
    }

    fn compare(&mut self, answered: &Answered, now: Instant) -> Option<String> {
        let (operation, path) = (
            &*answered.operation,
            answered.operation.read().map(|(_, path)| path),
        );
        let OperationResult::Applied { index, answer } = &answered.result else {
            return None;
        };
        if path == Some(ReadPath::Stale) {
            return None;
        }
        let earlier = self
            .told
            .iter()
            .rev()
            .find(|(at, _)| **at < answered.invoked_at);
        if let Some((_, seen)) = earlier.filter(|(_, seen)| *seen > index) {
            return Some(format!(
                "\"{operation}\" is answered from entry {index}, after a client was told of entry {seen}"
            ));
        }
        if self.told.last().is_none_or(|(_, seen)| seen < index) {
            self.told.insert(now, *index);
        }
        let Applied { cache, answers } = self.caches.get(&Index(*index))?;
        let is_right = match (Operation::from(operation), path) {
            (Operation::Redis(command), Some(ReadPath::Quorum | ReadPath::Lease)) => {
                find(&command.words).is_ok_and(|row| row.flags.contains(&Flag::Varies))
                    || *answer
                        == Answer::Reply(
                            cache
                                .read(&[command], cache.time(), cache.time(), 0, read)
                                .replies[0]
                                .concat()
                                .into(),
                        )
            }
            (logged, _) => answers.is_empty() || answers.contains(&(logged, answer.clone())),
        };
        (!is_right).then(|| {
            format!("\"{operation}\" is answered at entry {index} unlike on a single cache")
        })
    }
}

impl Applied {
    fn after(&self, index: Index, payload: &Payload) -> Applied {
        let (mut cache, mut answers) = (self.cache.clone(), Vec::new());
        if let Payload::Command(bytes) = payload
            && let Ok(stamped) = StampedCommand::decode(bytes)
        {
            let applied = cache.apply_entry_with(
                index,
                &stamped,
                &mut flotilla_cache::internal::Applier::new(
                    Some(&|keyspace, command| execute(keyspace, command, None)),
                    &mut Vec::new(),
                ),
            );
            if let LogCommand::Apply(apply) = stamped.command {
                answers = match (apply.operation, applied.answer) {
                    (Operation::Series(all), Answer::Series(answers)) => {
                        all.into_iter().zip(answers).collect()
                    }
                    one => vec![one],
                };
            }
        }
        Applied { cache, answers }
    }
}

#[cfg(test)]
mod tests {
    use super::Commands;
    use flotilla_cache::Answer;
    use flotilla_sim::internal::{Scenario, SimEventKind};
    use flotilla_sim::{ClientEvent, OperationResult, World};
    use flotilla_types::Instant;
    use std::sync::Arc;

    const COUNTER: &str = "flotilla = 2
        name = 'counter'
        end = '4s'
        nodes = 3
        actions = [
            { at = '1s', do = 'redis', client = 1, command = 'INCRBY k 5', database = 3 },
            { at = '2s', do = 'redis', client = 1, command = 'GET k', database = 3 },
        ]";

    /// What is wrong, if the result of the command with this number is changed.
    fn wrong(number: usize, change: fn(&mut u64, &mut Answer)) -> Option<String> {
        let mut world = World::of(Arc::new(Scenario::parse(COUNTER).expect("well-formed")));
        let (mut commands, mut count) = (Commands::default(), 0);
        while let Some(mut step) = world
            .take_step()
            .filter(|step| step.time < Instant(4_000_000))
        {
            for event in &mut step.events {
                if let SimEventKind::Client(ClientEvent::Answered(answered)) = &mut event.kind
                    && let OperationResult::Applied { index, answer } =
                        &mut Arc::make_mut(answered).result
                {
                    count += 1;
                    if count == number {
                        change(index, answer);
                    }
                }
            }
            if let Some(wrong) = commands.observe(&world, &step) {
                return Some(wrong);
            }
        }
        assert_eq!(count, 2);
        None
    }

    #[test]
    fn a_wrong_reply_and_an_outdated_one_are_noticed() {
        assert_eq!(wrong(0, |_, _| {}), None);
        for number in [1, 2] {
            let differs = wrong(number, |_, answer| *answer = Answer::Reply(":6\r\n".into()));
            assert!(differs.is_some_and(|why| why.ends_with("unlike on a single cache")));
        }
        assert!(wrong(2, |index, _| *index -= 1).is_some_and(|why| why.contains("was told of")));
    }
}
