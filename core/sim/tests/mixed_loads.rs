//! Admission control under random mixed loads: it refuses nothing while the cluster has capacity,
//! and leaves nothing uncertain when it has none.
//!
//! `FLOTILLA_LOAD_SEEDS=100 cargo test --test mixed_loads` tries more seeds.

use flotilla_client::ConnectionsConfig;
use flotilla_replica::{ClientId, Config};
use flotilla_sim::{Action, Bandwidth, Scenario, TimedAction, Traffic, World};
use flotilla_types::{Duration, HEADER, Instant, Mutants, NodeId, Rng};
use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

const TIMEOUT: Duration = ConnectionsConfig::REQUEST_TIMEOUT;
const LOAD_MS: Range<u64> = 10_000..22_000;
const LEADER: NodeId = NodeId(1);
const FOLLOWER: NodeId = NodeId(2);
const CHEAP_SCRIPT: &str = "EVAL 'calls: INCR count' 0";
/// The connections up to this number send cheap commands, and the others costly ones.
const CHEAP_CONNECTIONS: u32 = 60;

/// Three servers, and what the connections to one of them send.
#[derive(Clone)]
struct Load {
    scenario: Scenario,
    server: NodeId,
}

#[derive(Debug, Default)]
struct Replies {
    successes: u64,
    refused: u64,
    uncertain: u64,
    slowest: Duration,
    /// How long the last reply took.
    last: Duration,
}

#[derive(Debug, Default)]
struct Outcome {
    cheap: Replies,
    costly: Replies,
}

impl Outcome {
    fn errors(&self) -> u64 {
        self.cheap.refused + self.cheap.uncertain + self.costly.refused + self.costly.uncertain
    }
}

impl Load {
    fn new(server: NodeId, latency_ms: u64, kbits_per_second: u64) -> Load {
        let links = [(1, 2), (1, 3), (2, 3)].map(|(from, to)| {
            let limits =
                format!("latency = '{latency_ms}ms', bandwidth = '{kbits_per_second} kbit/s'");
            format!("{{ at = '9s', do = 'set_link', from = {from}, to = {to}, {limits} }},")
        });
        let text = format!(
            "{HEADER}\nname = 'mixed'\nend = '40s'\nnodes = 3\ndisk.sync_latency = '2ms'
            network = {{ latency = '1ms', client_latency = '1ms' }}
            actions = [{{ at = '6s', do = 'transfer_leadership', to = 1 }}, {}]",
            links.concat()
        );
        let mut scenario = Scenario::parse(&text).expect("well-formed");
        scenario.server = Config::for_servers();

        // With these timeouts, no script of a load delays a heartbeat.
        let raft = &mut scenario.server.raft;
        raft.heartbeat_interval = Duration::millis(600);
        raft.clock_jump_bound = Duration::millis(1_200);
        raft.election_timeout_min = Duration::secs(3);
        raft.election_timeout_max = Duration::secs(4);
        raft.inflight_appends = 4;

        let mut load = Load { scenario, server };
        load.send(8_000, 1, "SETRANGE large 9999 x");
        load
    }

    fn act(&mut self, ms: u64, action: Action) {
        let at = Instant::ZERO + Duration::millis(ms);
        self.scenario.actions.push(TimedAction { at, action });
    }

    fn send(&mut self, ms: u64, connection: u32, line: &str) {
        let action = Action::Send {
            client: ClientId(1),
            lines: vec![line.into()],
            connection,
            node: Some(self.server),
        };
        self.act(ms, action);
    }

    /// Sends cheap commands at random intervals, from one connection after the other.
    fn send_cheap(&mut self, span_ms: Range<u64>, lines: &[&str], rng: &mut Rng) {
        let longest_gap = rng.between(8, 60);
        let mut ms = span_ms.start;
        let mut connection = 0;
        while ms < span_ms.end {
            connection = connection % CHEAP_CONNECTIONS + 1;
            self.send(ms, connection, pick(rng, lines));
            ms += rng.between(0, longest_gap);
        }
    }

    fn stall_disks(&mut self, span_ms: Range<u64>) {
        for node in (1..=3).map(NodeId) {
            self.act(span_ms.start, Action::HangDisk { node });
            self.act(span_ms.end, Action::ResumeDisk { node });
        }
    }

    /// Runs the load with the injected bug that turns admission control off.
    fn run_without_limit(&self) -> Outcome {
        let mut load = self.clone();
        load.scenario.mutants = Mutants::named(&["repeats-under-load".into()]).expect("it exists");
        load.run()
    }

    fn run(&self) -> Outcome {
        let mut scenario = self.scenario.clone();
        scenario.actions.sort_by_key(|timed| timed.at);
        let end = scenario.end;
        let mut world = World::new(scenario.into());

        let mut outcome = Outcome::default();
        let mut open = BTreeMap::<u32, VecDeque<Instant>>::new();
        while let Some(step) = world.step().filter(|step| step.time < end) {
            for event in step.traffic() {
                let sent = open.entry(event.connection).or_default();
                let replies = if event.connection <= CHEAP_CONNECTIONS {
                    &mut outcome.cheap
                } else {
                    &mut outcome.costly
                };
                match &event.traffic {
                    Traffic::Sent(_) => sent.push_back(step.time),
                    Traffic::Reply(reply) => {
                        let sent_at = sent.pop_front().expect("each reply has a command");
                        replies.add(reply, step.time.since(sent_at));
                    }
                    _ => {}
                }
            }
        }

        assert!(open.values().all(VecDeque::is_empty), "a reply is missing");
        outcome
    }
}

impl Replies {
    fn add(&mut self, reply: &[u8], delay: Duration) {
        self.slowest = self.slowest.max(delay);
        self.last = delay;
        if reply.starts_with(b"-CLUSTERDOWN") {
            self.refused += 1;
        } else if reply.starts_with(b"-UNCERTAIN") {
            self.uncertain += 1;
        } else {
            assert!(!reply.starts_with(b"-"), "{}", reply.escape_ascii());
            self.successes += 1;
        }
    }
}

fn pick<T: Copy>(rng: &mut Rng, all: &[T]) -> T {
    all[rng.below(all.len() as u64) as usize]
}

#[expect(clippy::disallowed_methods, reason = "a test takes no arguments")]
fn seeds() -> Range<u64> {
    let given = std::env::var("FLOTILLA_LOAD_SEEDS");
    0..given.map_or(12, |count| count.parse().expect("a number of seeds"))
}

/// Returns a script that keeps each server busy for `ms`, and then makes a call.
fn slow_script(ms: u64, call: &str) -> String {
    format!("EVAL 'calls: LOOP {}; {call}' 0", ms * 100_000)
}

/// Draws many cheap commands, with a disturbance every few seconds.
fn mixed_load(seed: u64) -> Load {
    let rng = &mut Rng::new(seed);
    let server = pick(rng, &[LEADER, FOLLOWER]);
    let mut load = Load::new(server, pick(rng, &[1, 1, 15, 40]), 2_000);
    let cheap = [
        CHEAP_SCRIPT,
        CHEAP_SCRIPT,
        "SET key value",
        "GETEX key",
        "LPOP empty",
    ];
    let cheap = &cheap[..rng.between(1, 5) as usize];
    let script = slow_script(rng.between(200, 600), pick(rng, &["GET large", "PING"]));
    let other = CHEAP_CONNECTIONS + 1;
    load.send(
        8_000,
        other,
        &format!("SETRANGE huge {} x", rng.between(50_000, 250_000)),
    );

    let mut ms = LOAD_MS.start;
    while ms < LOAD_MS.end {
        match rng.below(7) {
            0..=2 => load.stall_disks(ms..ms + rng.between(600, 1_250)),
            3 | 4 => load.send(ms, other, &script),
            5 => load.send(ms, other, "GETEX huge"),
            _ => {
                // A burst follows some idle seconds.
                ms += rng.between(2_000, 5_000);
                for connection in 1..=CHEAP_CONNECTIONS {
                    load.send(ms, connection, pick(rng, cheap));
                }
            }
        }
        let next = ms + rng.between(1_400, 2_600);
        load.send_cheap(ms..next, cheap, rng);
        ms = next;
    }
    load
}

/// Tells whether servers without admission control serve every request within a third of the
/// timeout.
fn is_within_capacity(load: &Load) -> bool {
    let outcome = load.run_without_limit();
    let slowest = outcome.cheap.slowest.max(outcome.costly.slowest);
    outcome.errors() == 0 && slowest.times(3) <= TIMEOUT
}

#[test]
fn a_load_within_capacity_gets_no_error() {
    let mut judged = 0;
    let mut failures = Vec::new();
    for seed in seeds() {
        let load = mixed_load(seed);
        if is_within_capacity(&load) {
            judged += 1;
            let outcome = load.run();
            if outcome.errors() > 0 {
                failures.push(format!("seed {seed}: {outcome:?}"));
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
    assert!(2 * judged >= seeds().end, "only {judged} loads are judged");
}

/// Draws several times as many large replies or slow scripts as the cluster can serve, beside cheap
/// scripts. Either of them may begin first.
fn overload(seed: u64) -> Load {
    let rng = &mut Rng::new(seed);
    let cost_ms = rng.between(100, 500);
    let mut load = Load::new(FOLLOWER, pick(rng, &[1, 15]), 1_600);
    let pop = format!(
        "EVAL 'calls: SETRANGE job {} x; GETDEL job' 0",
        cost_ms * 200
    );
    // A simulated script delays the leader and then the follower, so it counts twice.
    let script = slow_script(cost_ms / 2, "PING");
    let costly = pick(rng, &[&pop, &pop, &script]);

    let start = LOAD_MS.start + pick(rng, &[0, 3_000]);
    load.send_cheap(start..LOAD_MS.end, &[CHEAP_SCRIPT], rng);
    let start = LOAD_MS.start + pick(rng, &[0, 3_000]);
    let spread = pick(rng, &[1, 50, 1_000]);
    for ms in (start..LOAD_MS.end).step_by(1_500) {
        for worker in 1..=40 {
            load.send(ms + rng.below(spread), CHEAP_CONNECTIONS + worker, costly);
        }
    }
    load
}

#[test]
fn overload_beside_cheap_scripts_leaves_nothing_uncertain() {
    let mut failures = Vec::new();
    for seed in seeds() {
        let outcome = overload(seed).run();
        let Outcome { cheap, costly } = &outcome;
        let are_served = costly.successes >= 10 && cheap.successes > cheap.refused;
        if cheap.uncertain + costly.uncertain > 0 || !are_served {
            failures.push(format!("seed {seed}: {outcome:?}"));
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

#[test]
fn a_command_that_is_costly_for_one_connection_stays_cheap_for_the_others() {
    let mut load = Load::new(FOLLOWER, 15, 1_600);
    load.send(8_000, 1, "SETRANGE huge 100000 x");
    load.send_cheap(LOAD_MS, &["GETEX key"], &mut Rng::new(1));
    for ms in LOAD_MS.step_by(800) {
        load.send(ms, CHEAP_CONNECTIONS + 1, "GETEX huge");
    }

    let outcome = load.run();
    assert_eq!(outcome.errors(), 0, "{outcome:?}");
}

#[test]
fn a_command_that_has_become_costly_while_idle_leaves_nothing_uncertain() {
    // Each reply of the second burst fills the link for 600 ms.
    let mut load = Load::new(FOLLOWER, 15, 1_600);
    load.send(11_000, 1, "SETRANGE job 120000 x");
    for ms in [10_000, 17_000] {
        (1..=40).for_each(|connection| load.send(ms, connection, "GETEX job"));
    }

    let replies = load.run().cheap;

    assert!(replies.refused > 0, "{replies:?}");
    assert_eq!(replies.uncertain, 0, "{replies:?}");
}

#[test]
fn a_small_burst_of_a_known_script_after_idleness_is_as_fast_as_without_a_limit() {
    let mut load = Load::new(FOLLOWER, 40, 1_000_000);
    for (ms, connections) in [(10_000, 10), (15_000, 4)] {
        (1..=connections).for_each(|connection| load.send(ms, connection, CHEAP_SCRIPT));
    }
    let unlimited = load.run_without_limit().cheap.last;
    let now = load.run().cheap.last;
    assert!(now <= unlimited + Duration::millis(5), "{now}, {unlimited}");
}

#[test]
fn large_writes_wait_for_a_busy_disk() {
    // Each value takes a disk 200 ms, so the last of ten is stored after 2 s.
    let mut load = Load::new(LEADER, 1, 1_000_000);
    let bandwidth = Some(Bandwidth(4_000_000));
    for node in (1..=3).map(NodeId) {
        load.act(9_000, Action::LimitDisk { node, bandwidth });
    }
    let set = format!("SET key {}", "x".repeat(100_000));
    for ms in LOAD_MS.step_by(2_100) {
        (1..=10).for_each(|connection| load.send(ms, connection, &set));
    }
    let outcome = load.run();
    assert_eq!(outcome.errors(), 0, "{outcome:?}");
}
