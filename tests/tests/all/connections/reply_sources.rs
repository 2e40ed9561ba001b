//! Workers at the follower n2 take jobs of random sizes over a slow link. Each command must get
//! exactly one reply, whether the leader's comes first or n2 finds it in its own session table.

use super::{scenario, send};
use flotilla_core::check::Checker;
use flotilla_core::redis::Value;
use flotilla_core::replica::Event;
use flotilla_core::sim::{MessageKind, Observer, SimEventKind, Step, Traffic, World};
use flotilla_core::types::{Duration, Instant, Rng};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

const WORKERS: u32 = 60;
const AUDIT_MS: u64 = 8_900;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    HangingDisk,
    LeaderCrash,
    LeaderTransfer,
    /// n2 hears nothing until the leader has compacted the entries of its writes.
    SkippedEntries,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Source {
    Leader,
    Entry,
    Snapshot,
}

#[derive(Debug, Default)]
struct Outcome {
    /// The numbers of the jobs that have reached a worker.
    received: BTreeSet<i64>,
    /// How many jobs the cluster has handed out.
    taken: usize,
    uncertain: usize,
    sources: BTreeSet<Source>,
}

impl Fault {
    fn actions(self, rng: &mut Rng) -> Vec<String> {
        let start = rng.between(1_200, 1_800);
        let end = start + rng.between(300, 1_500);
        let at = |ms: u64, action: &str| format!("{{ at = '{ms}ms', do = {action} }},");
        match self {
            Fault::HangingDisk => vec![
                at(start, "'hang_disk', node = 2"),
                at(end, "'resume_disk', node = 2"),
            ],
            Fault::LeaderCrash => vec![at(start, "'crash', node = 1")],
            Fault::LeaderTransfer => {
                let to = rng.between(2, 3);
                vec![at(start, &format!("'transfer_leadership', to = {to}"))]
            }
            Fault::SkippedEntries => vec![
                at(start, "'cut', from = 1, to = 2"),
                at(end - 100, "'take_snapshot', node = 1"),
                at(end, "'heal'"),
            ],
        }
    }
}

impl Source {
    /// Tells where the successful replies of a step come from.
    fn of(step: &Step) -> Source {
        let source = step.events.iter().find_map(|event| match event.kind {
            SimEventKind::Delivered {
                kind: MessageKind::Response,
                ..
            } => Some(Source::Leader),
            SimEventKind::Replica(Event::Applied { .. }) => Some(Source::Entry),
            _ => None,
        });
        source.unwrap_or(Source::Snapshot)
    }
}

impl Outcome {
    /// Checks and counts the reply to a command that takes a job of `size` bytes.
    fn add(&mut self, reply: Value, size: usize, source: Source) {
        match reply {
            Value::Error(error) if error.starts_with("CLUSTERDOWN") => {}
            Value::Error(error) if error.starts_with("UNCERTAIN") => self.uncertain += 1,
            Value::Array(results) => {
                let [_, Value::Bulk(job), Value::Integer(number)] = &results[..] else {
                    panic!("{results:?}");
                };
                assert_eq!(job.len(), size, "the reply is another command's");
                assert!(self.received.insert(*number), "job {number} came twice");
                self.sources.insert(source);
            }
            other => panic!("{other:?}"),
        }
    }
}

/// Draws the workers' commands, and returns them with the job sizes of each connection. A fifth of
/// the jobs fill the link for 200 ms, except in the first round, which opens the write window.
fn draw_jobs(rng: &mut Rng) -> (Vec<String>, BTreeMap<u32, VecDeque<usize>>) {
    let mut actions = Vec::new();
    let mut sizes = BTreeMap::<u32, VecDeque<usize>>::new();
    for round in 0..4 {
        for worker in 1..=WORKERS {
            let is_large = round > 0 && rng.below(5) == 0;
            let size = rng.between(1, 200) + if is_large { 20_000 } else { 0 };
            let create = format!("SETRANGE job {} x", size - 1);
            let lines = ["MULTI", &create, "GETDEL job", "INCR taken", "EXEC"];
            actions.push(send(
                1_000 + 300 * round + rng.below(300),
                (2, worker),
                &lines,
            ));
            sizes.entry(worker).or_default().push_back(size as usize);
        }
    }
    (actions, sizes)
}

fn run(seed: u64, fault: Option<Fault>) -> Outcome {
    println!("seed {seed}, {fault:?}");
    let rng = &mut Rng::new(seed);
    let (mut actions, mut sizes) = draw_jobs(rng);
    actions
        .push("{ at = '1s', do = 'set_link', from = 1, to = 2, bandwidth = '800 kbit/s' },".into());
    actions.extend(fault.into_iter().flat_map(|fault| fault.actions(rng)));
    actions.push(send(AUDIT_MS, (3, 1), &["INCRBY taken 0"]));

    let mut scenario = scenario(&actions);
    scenario.server.raft.trailing_entries = 0;
    let mut world = World::new(scenario.into());
    let mut checker = Checker::default();

    let mut outcome = Outcome::default();
    while world.now() < Instant::ZERO + Duration::millis(AUDIT_MS + 100) {
        let step = world.step().expect("heartbeats go on");
        checker.observe(&world, &step);
        for event in step.traffic() {
            let Traffic::Reply(reply) = &event.traffic else {
                continue;
            };
            match Value::decode(&mut &reply[..]).expect("RESP") {
                Value::Status(_) => {}
                Value::Integer(taken) => outcome.taken = taken as usize,
                reply => {
                    let size = sizes.entry(event.connection).or_default().pop_front();
                    outcome.add(
                        reply,
                        size.expect("each reply has a command"),
                        Source::of(&step),
                    );
                }
            }
        }
    }

    assert!(
        checker.violations().is_empty(),
        "{:?}",
        checker.violations()
    );
    assert!(sizes.values().all(VecDeque::is_empty), "a reply is missing");
    let received = outcome.received.len();
    assert!(
        (received..=received + outcome.uncertain).contains(&outcome.taken),
        "{outcome:?}"
    );
    outcome
}

#[test]
fn without_a_fault_every_job_reaches_its_worker() {
    for seed in 0..4 {
        let outcome = run(seed, None);
        assert_eq!(outcome.uncertain, 0);
        assert_eq!(outcome.sources, [Source::Leader, Source::Entry].into());
    }
}

#[test]
fn with_a_fault_each_command_gets_one_reply_from_either_source() {
    for (fault, local_source) in [
        (Fault::HangingDisk, Source::Entry),
        (Fault::LeaderCrash, Source::Entry),
        (Fault::LeaderTransfer, Source::Entry),
        (Fault::SkippedEntries, Source::Snapshot),
    ] {
        let runs = (0..5).map(|seed| run(seed, Some(fault)));
        let sources = BTreeSet::from_iter(runs.flat_map(|outcome| outcome.sources));
        assert!(
            sources.is_superset(&[Source::Leader, local_source].into()),
            "{fault:?}: {sources:?}"
        );
    }
}
