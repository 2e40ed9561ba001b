//! Short random runs that test the expressions with which a user has replaced rules of Raft.
//!
//! Ordinary random runs find figure 8 of the Raft paper once in thousands of long runs. These runs
//! have only the faults that decide elections, appends and commits, and they react to the rule:
//! right after it decided otherwise than Raft, they often isolate that server, or leave only a bare
//! majority running.

use super::{in_flight, pick, restarts};
use crate::MessageKind;
use crate::network::Address;
use crate::scenario::{Action, Operation, Scenario, TimedAction};
use crate::world::World;
use crate::world::step::{Place, SimEventKind, Step};
use flotilla_raft::{Event as RaftEvent, RuleAnswer, RuleDecision, RuleQuestion};
use flotilla_replica::{ClientId, Event};
use flotilla_types::{Duration, Instant, Mutants, NodeId, Rng, StableHash};
use std::sync::Arc;

/// A world with random faults. They end with one last write, while a majority runs and no link is
/// cut.
#[derive(Clone, Debug)]
pub struct RuleRun {
    world: World,
    rng: Rng,
    /// When the faults end. `None` once the last action is added.
    ends: Option<Instant>,
    next_fault: Instant,
    next_write: Instant,
    /// The longest time between two faults, in milliseconds.
    fault_gap: u64,
    /// How many in a million new leaders are isolated at once.
    isolated_ppm: u32,
    /// The next fault isolates the leader.
    targets_leader: bool,
    writes: u32,
}

impl RuleRun {
    #[must_use]
    pub fn new(seed: u64, mutants: Mutants) -> RuleRun {
        let mut rng = Rng::new(StableHash::default().text("rules").number(seed).finish());
        // Small clusters fail sooner and are easier to read, but a rule can be wrong for large ones
        // alone.
        let sizes: &[u32] = if seed % 8 == 7 {
            &[6, 7, 7, 8, 9]
        } else {
            &[3, 3, 3, 3, 4, 5, 5]
        };

        let nodes = pick(&mut rng, sizes).unwrap_or(3);
        let mut scenario = Scenario::new(format!("rules {seed}"), seed, nodes);
        scenario.mutants = mutants;
        scenario.clients.window = 4;
        scenario.clients.timeout = Duration::millis(200);
        if rng.chance(600_000) {
            // Writes to an isolated leader are then not retried at the next one, so the older log
            // is the longer one.
            scenario.clients.deadline = Duration::millis(150);
        }
        let raft = &mut scenario.server.raft;
        raft.pre_vote = rng.chance(500_000);
        raft.check_quorum = rng.chance(500_000);
        if rng.chance(600_000) {
            // A new leader's first entry then travels apart from older ones.
            raft.append_entries = 1;
            raft.inflight_appends = 1;
        }

        RuleRun {
            world: World::new(Arc::new(scenario)),
            ends: Some(Instant::ZERO + Duration::millis(rng.between(1_000, 3_500))),
            next_fault: Instant::ZERO + Duration::millis(rng.between(1, 900)),
            next_write: Instant::ZERO + Duration::millis(rng.between(200, 900)),
            fault_gap: 300 << rng.below(4),
            isolated_ppm: pick(&mut rng, &[0, 300_000, 600_000, 600_000]).unwrap_or(0),
            targets_leader: false,
            writes: 0,
            rng,
        }
    }

    #[must_use]
    pub fn world(&self) -> &World {
        &self.world
    }

    /// Whether the scenario has all its actions.
    #[must_use]
    pub fn has_all_actions(&self) -> bool {
        self.ends.is_none()
    }

    /// Takes the next step, with the actions that are due before it. `None` if nothing is left to
    /// happen.
    pub fn step(&mut self) -> Option<Step> {
        loop {
            let due = self
                .ends
                .map(|ends| ends.min(self.next_fault).min(self.next_write));
            if let Some(step) = self.world.step_before(due) {
                self.react(&step);
                return Some(step);
            }
            let at = due?;
            let actions = if self.ends == Some(at) {
                self.last_actions(&[])
            } else if self.next_write == at {
                self.next_write = at + Duration::millis(self.rng.between(10, 500));
                vec![self.write()]
            } else {
                self.next_fault = at + Duration::millis(self.rng.between(20, self.fault_gap));
                self.fault()
            };
            self.add(at, actions);
        }
    }

    fn add(&mut self, at: Instant, actions: Vec<Action>) {
        for action in actions {
            self.world.add_action(TimedAction { at, action });
        }
    }

    fn react(&mut self, step: &Step) {
        for event in &step.events {
            let Place::Node(node) = event.place else {
                continue;
            };
            let SimEventKind::Replica(Event::Raft(event)) = &event.kind else {
                continue;
            };
            if self.ends.is_none() {
                continue;
            }

            let actions = match event {
                RaftEvent::BecameLeader { .. } => self.after_election(node, step.time),
                RaftEvent::CommitWithheld { .. } => self.stale_appends(node),
                RaftEvent::RuleDiffers(decision) => self.after_decision(node, decision),
                _ => continue,
            };
            self.add(step.time, actions);
        }
    }

    fn after_election(&mut self, leader: NodeId, now: Instant) -> Vec<Action> {
        if self.rng.chance(self.isolated_ppm) {
            return isolate_only(leader);
        }
        if self.rng.chance(150_000) {
            // Its first appends arrive when the next leader has been elected.
            let by = Duration::millis(self.rng.between(400, 800));
            let messages = self.world.network().in_flight();
            let from_leader = messages.filter(|message| message.from == Address::Node(leader));
            let delays = from_leader.map(|message| Action::Delay {
                message: message.name(),
                by,
            });
            return delays.chain([Action::crash(leader)]).collect();
        }
        if self.rng.chance(600_000) {
            self.targets_leader = true;
            self.next_fault = now + Duration::millis(self.rng.between(40, 400));
        }
        Vec::new()
    }

    /// Delivers the delayed appends of earlier leaders now. The followers have acknowledged entries
    /// of older terms, so their logs don't show that `leader` is newer.
    fn stale_appends(&self, leader: NodeId) -> Vec<Action> {
        let messages = self.world.network().in_flight();
        let stale = messages.filter(|message| {
            message.from != Address::Node(leader) && message.payload.kind() == MessageKind::Append
        });
        stale
            .map(|append| Action::Deliver {
                message: append.name(),
            })
            .collect()
    }

    /// Reacts to a decision that differs from Raft's. After a commit, it often isolates the leader.
    /// After a refusal, it sometimes ends the faults, with both servers left running.
    fn after_decision(&mut self, node: NodeId, decision: &RuleDecision) -> Vec<Action> {
        let other = match decision.question {
            RuleQuestion::PreVote { candidate } | RuleQuestion::Vote { candidate } => candidate,
            RuleQuestion::Append { leader } => leader,
            RuleQuestion::Commit { .. } => node,
        };
        match decision.answer {
            RuleAnswer::Yes if other == node && self.rng.chance(700_000) => isolate_only(node),
            RuleAnswer::No if self.rng.chance(100_000) => self.last_actions(&[node, other]),
            _ => Vec::new(),
        }
    }

    fn write(&mut self) -> Action {
        self.writes += 1;
        Action::Ask {
            client: ClientId(1),
            operation: Operation::Put {
                key: "x".into(),
                value: self.writes.to_string(),
                ttl: None,
            },
        }
    }

    fn any_server(&mut self) -> NodeId {
        NodeId(1 + self.rng.below(self.world.nodes().len() as u64) as u32)
    }

    fn fault(&mut self) -> Vec<Action> {
        let any = self.any_server();
        let other = self.any_server();
        let leader = self.world.leader().unwrap_or(any);
        let down: Vec<Action> = restarts(&self.world).collect();

        let mut case = self.rng.below(9);
        if self.targets_leader {
            self.targets_leader = false;
            // This case isolates the leader.
            case = 4;
        }
        match case {
            0..4 if !down.is_empty() => down,
            0 => vec![Action::crash(any)],
            1 => vec![Action::Heal {}],
            2 | 3 => isolate_only(any),
            4 | 5 => {
                // These writes stay in the log of the isolated leader.
                let writes = Action::Write {
                    client: ClientId(1),
                    keys: self.rng.between(1, 4),
                    prefix: "k".into(),
                    first: 1,
                };
                [isolate_only(leader), vec![writes]].concat()
            }
            6 => vec![Action::Isolate { node: leader }, Action::AlignTimers {}],
            7 if any != other => vec![Action::Cut {
                from: any,
                to: other,
            }],
            _ => {
                let by = Duration::millis(self.rng.between(20, 600));
                let message = in_flight(&mut self.rng, &self.world).map(|message| message.name());
                Vec::from_iter(message.map(|message| Action::Delay { message, by }))
            }
        }
    }

    /// Undoes all faults and writes once more. In most runs, the largest possible minority stays
    /// down, but none of `spared`.
    fn last_actions(&mut self, spared: &[NodeId]) -> Vec<Action> {
        self.ends = None;

        let nodes = self.world.nodes().len();
        let minority = if self.rng.chance(700_000) {
            (nodes - 1) / 2
        } else {
            0
        };
        let mut down = Vec::new();
        while down.len() < minority {
            let node = self.any_server();
            if !spared.contains(&node) && !down.contains(&node) {
                down.push(node);
            }
        }

        let mut actions = vec![Action::Heal {}];
        for node in self.world.nodes() {
            match (node.replica(), down.contains(&node.id())) {
                (Some(_), true) => actions.push(Action::crash(node.id())),
                (None, false) => actions.push(Action::Restart { node: node.id() }),
                (Some(_), false) | (None, true) => {}
            }
        }
        actions.push(self.write());
        actions
    }
}

fn isolate_only(node: NodeId) -> Vec<Action> {
    vec![Action::Heal {}, Action::Isolate { node }]
}
