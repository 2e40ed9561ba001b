//! The reference for the replies to Redis commands: one cache that applies each entry as soon as
//! any server has. It has no injected bugs, except those inside the functions of commands.

use super::contradiction::Wrong;
use flotilla_cache::{
    Answer, Applier, Cache, Command, Keyspace, Operation, RedisCommand, StampedCommand,
};
use flotilla_raft::Payload;
use flotilla_redis::{Flag, Run, execute, read};
use flotilla_sim::{Node, Operation as Request, ReadPath, World, shown_operation};
use flotilla_types::{Index, SmallMap};
use std::sync::Arc;

/// The most past states that are kept. A reply that comes more entries late is not compared.
const MAX_STATES: usize = 300;

#[derive(Clone, Debug, Default)]
pub(super) struct SingleCache {
    /// The states after the newest entry, and after those that an open command may be answered
    /// from.
    states: SmallMap<Index, Arc<State>>,
}

#[derive(Debug)]
struct State {
    cache: Cache,
    /// The operations of the entry, with their answers. `None` if the cache is a copy of a
    /// server's.
    answers: Option<Vec<(Operation, Answer)>>,
}

/// Tells whether a request and a logged operation may be a pop and its withdrawal. When a client
/// leaves, its server repeats the request with PING in the place of that client's pop. Either copy
/// may be the one that is applied.
fn may_be_withdrawn(requested: &Operation, logged: &Operation) -> bool {
    let is_ping = |operation: &Operation| match operation {
        Operation::Redis(command) => *command.words == ["PING"],
        _ => false,
    };
    let logged_row = shown_operation(logged).redis_command();
    let is_pop_logged = logged_row.is_some_and(|row| row.flags.contains(&Flag::Blocking));
    is_ping(logged) || (is_ping(requested) && is_pop_logged)
}

impl SingleCache {
    pub(super) fn of(world: &World) -> SingleCache {
        let mut single = SingleCache::default();
        single.follow(world, || None);
        single
    }

    pub(super) fn applied(&self) -> Index {
        self.states.last().map_or(Index::ZERO, |(last, _)| *last)
    }

    #[cfg(test)]
    pub(super) fn states(&self) -> usize {
        self.states.len()
    }

    /// Catches up with the server that has applied most. Copies that server's cache at first, and
    /// whenever its log lacks the next entry. `oldest_needed` says from which entry on it keeps
    /// states.
    pub(super) fn follow(&mut self, world: &World, oldest_needed: impl Fn() -> Option<Index>) {
        let replicas = world.nodes().iter().filter_map(Node::replica);
        let Some(furthest) = replicas.max_by_key(|replica| replica.applied().index) else {
            return;
        };

        let applied = furthest.applied().index;
        while self.states.is_empty() || self.applied() < applied {
            let next = self.states.last().and_then(|(last, before)| {
                let entry = furthest.raft().log().get(last.next())?;
                Some((last.next(), before.cache.clone(), entry))
            });

            // Drop old states first, so that a cache that no state shares changes in place.
            let oldest = oldest_needed();
            while self.states.first().is_some_and(|(first, _)| {
                oldest.is_none_or(|oldest| *first < oldest) || self.states.len() >= MAX_STATES
            }) {
                self.states.pop_first();
            }

            let (index, state) = match next {
                Some((index, cache, entry)) => {
                    (index, State::after(cache, index, &entry.payload, world))
                }
                None => {
                    let cache = furthest.cache().clone();
                    let answers = None;
                    (applied, State { cache, answers })
                }
            };
            self.states.insert(index, Arc::new(state));
        }
    }

    /// Checks a reply from the entry at `index`. `sent_after` is the index that was applied when
    /// the request was sent. Returns `None` if the right reply is not known.
    pub(super) fn judge(
        &self,
        request: &Request,
        sent_after: Index,
        index: Index,
        answer: &Answer,
    ) -> Option<Result<(), Wrong>> {
        let state = self.states.get(&index)?;
        let operation = Operation::from(request);
        let in_entry = if index > sent_after {
            &state.answers.as_ref()?[..]
        } else {
            &[]
        };
        let is_same = |logged: &Operation| match (logged, &operation) {
            (Operation::Redis(logged), Operation::Redis(sent)) => {
                (logged.database, &logged.words) == (sent.database, &sent.words)
            }
            _ => *logged == operation || shown_operation(logged) == *request,
        };
        let mut with_this_answer = in_entry.iter().filter(|(_, given)| given == answer);
        if with_this_answer
            .any(|(logged, _)| is_same(logged) || may_be_withdrawn(&operation, logged))
        {
            return Some(Ok(()));
        }

        let logged = in_entry
            .iter()
            .rfind(|(logged, _)| is_same(logged))
            .cloned();
        let row = request.redis_command();
        let found = match (&operation, request.read()) {
            (Operation::Redis(command), Some((_, path))) if path != ReadPath::Log => {
                if row?.flags.contains(&Flag::Varies) {
                    return None;
                }
                Some(state.read(command))
            }
            // Only the log has the time and the random numbers with which a script ran, so EVAL_RO
            // and EVALSHA_RO can't be repeated here.
            _ if row.is_some_and(|row| row.name.ends_with("_ro")) => return None,
            _ => None,
        };
        if found.as_ref() == Some(answer) {
            return Some(Ok(()));
        }

        let needs_entry = matches!(operation, Operation::Batch(_))
            || row.is_some_and(|row| matches!(row.run, Run::Write(_)));
        match logged.or(found.map(|right| (operation, right))) {
            Some((operation, right)) => Some(Err(Wrong::Differs {
                index,
                operation,
                right,
            })),
            None => needs_entry.then_some(Err(Wrong::NotInEntry { index })),
        }
    }
}

impl State {
    fn after(mut cache: Cache, index: Index, payload: &Payload, world: &World) -> State {
        let mut answers = Vec::new();
        if let Payload::Command(bytes) = payload
            && let Ok(stamped) = StampedCommand::decode(bytes)
        {
            let scripts = world.scripts();
            let interpreter = |keyspace: &mut Keyspace<'_>, command: &RedisCommand| {
                execute(keyspace, command, scripts.as_deref())
            };
            let mut notices = Vec::new();
            let mut applier = Applier::new(Some(&interpreter), &mut notices);
            applier.mutants = world.scenario().mutants.of_commands();
            let applied = cache.apply_with(index, &stamped, &mut applier);
            cache.free_garbage();
            if let Command::Apply(apply) = stamped.command {
                answers = match (apply.operation, applied.answer) {
                    (Operation::Series(all), Answer::Series(answers)) => {
                        all.into_iter().zip(answers).collect()
                    }
                    one => vec![one],
                };
            }
        }
        let answers = Some(answers);
        State { cache, answers }
    }

    fn read(&self, command: &RedisCommand) -> Answer {
        let commands = std::slice::from_ref(command);
        let now = self.cache.time();
        let replied = self.cache.read(commands, now, now, 0, read);
        Answer::Reply(replied.replies[0].concat().into())
    }
}
