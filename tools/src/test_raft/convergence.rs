//! The convergence phase of a `test-raft` run, after all faults have ended. It decides the two
//! checks that a trace alone can't: that the cluster makes progress, and that its leader stays.
//!
//! Commands are proposed until every running server has applied a new one. In a run without faults,
//! the cluster is then left alone, and must keep its leader. Times are simulated milliseconds, and
//! a unit is the time that the program needs to apply its first command without faults.

use super::plan::{MAX_UNIT, Plan};
use flotilla_core::trace::{Applied, Check, Role, Server, Step, Verdict};
use flotilla_core::types::{Index, Term};
use std::collections::BTreeSet;

/// How many units a cluster gets to apply a new command.
const PROGRESS_UNITS: u64 = 20;
const MIN_PROGRESS_TIME: u64 = 10_000;
/// How many units the phase lasts if progress is not checked, so that the other checks see the
/// program recover.
const RECOVERY_UNITS: u64 = 4;
/// For how many units an undisturbed leader must stay.
const WATCHED_UNITS: u64 = 10;
/// How many messages each follower must get from a leader before the leader counts as undisturbed.
/// The first message may be a late answer, which restarts no timer.
const SETTLING_MESSAGES: u32 = 2;

/// How a run ends.
pub enum End {
    Passed,
    Failed(Verdict),
}

struct Leader {
    node: usize,
    term: Term,
    since: u64,
    /// For each server, the messages that it got from this leader.
    heard: Vec<u32>,
}

pub struct Convergence {
    began: u64,
    unit: Option<u64>,
    awaits_commands: bool,
    checks_progress: bool,
    checks_leader: bool,
    new_commands: BTreeSet<String>,
    /// The lowest index at which one of `new_commands` was applied. Every running server must reach
    /// it.
    goal: Option<Index>,
    first_applied: Option<u64>,
    first_elected: Option<u64>,
    leader: Option<Leader>,
    /// The time until which the leader must stay. It is set once all servers follow that leader.
    watched_until: Option<u64>,
}

impl Convergence {
    /// Prepares the convergence phase of `plan`. `checks` is `None` in the first run, which finds
    /// out which fields the program reports, and therefore waits for `apply`.
    pub fn new(plan: &Plan, checks: Option<&[Check]>) -> Convergence {
        let has = |check| checks.is_some_and(|checks| checks.contains(&check));
        Convergence {
            began: plan.until,
            unit: plan.unit,
            awaits_commands: checks.is_none() || has(Check::Progress),
            checks_progress: has(Check::Progress),
            checks_leader: has(Check::LeaderStays) && plan.unit.is_none(),
            new_commands: BTreeSet::new(),
            goal: None,
            first_applied: None,
            first_elected: None,
            leader: None,
            watched_until: None,
        }
    }

    /// When a command was first applied.
    pub fn first_applied(&self) -> Option<u64> {
        self.first_applied
    }

    pub fn first_elected(&self) -> Option<u64> {
        self.first_elected
    }

    pub fn wants_commands(&self, now: u64) -> bool {
        now >= self.began && self.watched_until.is_none()
    }

    /// Returns when to propose the next command. The pauses grow, so that a cluster without
    /// progress gets few commands.
    pub fn next_command(&self, now: u64) -> u64 {
        now + self
            .unit
            .map_or(20, |unit| unit / 2)
            .max((now - self.began) / 4)
            .max(1)
    }

    pub fn proposed(&mut self, command: &str, now: u64) {
        if now >= self.began {
            self.new_commands.insert(command.into());
        }
    }

    /// The last moment of the run, as far as it is known.
    pub fn deadline(&self) -> u64 {
        let unit = self.unit.or(self.first_applied).or(self.first_elected);
        self.watched_until.unwrap_or(match (unit, self.unit) {
            (_, Some(unit)) if !self.awaits_commands => self.began + RECOVERY_UNITS * unit,
            (Some(unit), _) => self.began + (PROGRESS_UNITS * unit).max(MIN_PROGRESS_TIME),
            (None, _) => MAX_UNIT,
        })
    }

    /// Observes a step, and returns the run's end if the step decides it. `origin` has the sender
    /// of the step's message, and the time of sending.
    pub fn step(
        &mut self,
        now: u64,
        step: &Step,
        origin: Option<(usize, u64)>,
        servers: &[Server],
        names: &[String],
    ) -> Option<End> {
        if now < self.began {
            return None;
        }

        for applied in &step.apply {
            if let Applied::Entry(index, Some(command)) = applied
                && self.new_commands.contains(&**command)
            {
                self.goal = Some(self.goal.map_or(*index, |goal| goal.min(*index)));
                self.first_applied.get_or_insert(now);
            }
        }
        let server = &servers[step.node];
        if let (Some(leader), Some(_)) = (&self.leader, self.watched_until) {
            let is_deposed = step.node == leader.node && !server.leads();
            if is_deposed || server.term > leader.term {
                return Some(deposed(leader, step.node, server, names));
            }
            return None;
        }

        let is_new_leader = server.leads()
            && self
                .leader
                .as_ref()
                .is_none_or(|leader| leader.term < server.term);
        if is_new_leader {
            self.first_elected.get_or_insert(now);
            let heard = vec![0; servers.len()];
            self.leader = Some(Leader {
                node: step.node,
                term: server.term,
                since: now,
                heard,
            });
        }
        if let (Some(leader), Some((from, sent))) = (&mut self.leader, origin) {
            leader.heard[step.node] += u32::from(from == leader.node && sent >= leader.since);
        }

        let has_progressed = self.lagging(servers).next().is_none();
        if !self.checks_leader {
            return has_progressed.then_some(End::Passed);
        }
        if (has_progressed || !self.awaits_commands) && self.is_settled(servers) {
            // This run has no unit yet, so the time that it took to settle stands in for one.
            self.watched_until = Some(now + WATCHED_UNITS * now.max(200));
        }
        None
    }

    fn lagging(&self, servers: &[Server]) -> impl Iterator<Item = usize> {
        let lags =
            |server: &Server| !server.is_down && self.goal.is_none_or(|goal| server.applied < goal);
        (0..servers.len()).filter(move |node| lags(&servers[*node]))
    }

    fn is_settled(&self, servers: &[Server]) -> bool {
        self.leader.as_ref().is_some_and(|leader| {
            servers.iter().enumerate().all(|(node, server)| {
                let follows =
                    server.role == Some(Role::Follower) && leader.heard[node] >= SETTLING_MESSAGES;
                server.term == leader.term
                    && if node == leader.node {
                        server.leads()
                    } else {
                        follows
                    }
            })
        })
    }

    pub fn at_deadline(&self, servers: &[Server], names: &[String]) -> End {
        if !self.checks_progress {
            return End::Passed;
        }
        let Some(node) = self.lagging(servers).next() else {
            return End::Passed;
        };

        let seconds = (self.deadline() - self.began) / 1_000;
        let when = match self.began {
            0 => format!("in {seconds} s without faults"),
            began => format!("in {seconds} s after the faults end at {began} ms"),
        };
        let leader = (0..servers.len())
            .filter(|node| servers[*node].leads())
            .max_by_key(|node| servers[*node].term);
        let (node, says) = match (self.goal, &self.leader) {
            (Some(goal), _) => (
                node,
                format!("{when}, {} does not apply entry {goal}.", names[node]),
            ),
            (None, None) if servers[node].role.is_some() => {
                (node, format!("{when}, no leader is elected."))
            }
            (None, _) => (
                leader.unwrap_or(node),
                format!("{when}, no server applies a new command."),
            ),
        };
        End::Failed(Verdict {
            failed: Check::Progress.id().into(),
            node: Some(node),
            says: Some(says),
        })
    }
}

fn deposed(leader: &Leader, node: usize, server: &Server, names: &[String]) -> End {
    let what = if server.term > leader.term {
        format!("{} moves to term {}", names[node], server.term.0)
    } else {
        "it steps down".into()
    };
    End::Failed(Verdict {
        failed: Check::LeaderStays.id().into(),
        node: Some(node),
        says: Some(format!(
            "{} leads term {} and no message is lost, but {what}.",
            names[leader.node], leader.term.0
        )),
    })
}
