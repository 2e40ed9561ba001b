//! Checks that each command has one deadline, whatever fails and whatever it waits behind. It
//! counts from when the command was sent, or from the reply before it, and long steps extend it.
//! Without faults, long steps make no command fail, and cause no election.

use super::history::{Call, History, Op};
use super::{CheckResult, MAX_DRIFT_PPM, timers_wrong_until};
use flotilla_sim::{Node, Step, World};
use flotilla_types::{Duration, Instant, NodeId};
use std::collections::{BTreeMap, BTreeSet};

/// The most by which long steps extend a deadline, and the wait of a write that is not sent yet.
const MAX_EXTENSION: Duration = Duration::secs(30);
const MAX_UNSENT_EXTENSION: Duration = Duration::secs(20);

/// A blocking command first asks whether its keys exist. It may then begin an attempt just before
/// its own timeout, and repeat that if its entry has ended early.
const BLOCKED_ATTEMPTS: u64 = 3;

/// Simulated time grows with every step, so a reply may be a little late.
const TOLERANCE: Duration = Duration::millis(5);

#[derive(Clone, Debug, Default)]
pub(super) struct Timeouts {
    /// The start and the end of each period in which some server was in a long step.
    busy: Vec<(Instant, Instant)>,
    is_busy: bool,
    /// Until when each server could not keep a deadline, because of a pause or a wrong clock.
    excused_until: BTreeMap<NodeId, Instant>,
    /// The servers that were paused after the previous step.
    paused: BTreeSet<NodeId>,
    /// How many terms had a leader when the first long step began.
    elections_before: Option<u64>,
}

impl Timeouts {
    pub(super) fn observe_servers(&mut self, world: &World, step: &Step) {
        let is_busy = |node: &Node| node.input_queue().is_in_long_step();
        let was_busy = std::mem::replace(&mut self.is_busy, world.nodes().iter().any(is_busy));
        match self.busy.last_mut() {
            Some((_, ended)) if was_busy => *ended = step.time,
            _ if self.is_busy => {
                self.busy.push((step.time, step.time));
                self.elections_before.get_or_insert(world.elections());
            }
            _ => {}
        }

        for node in world.nodes() {
            // A pause lasts until the step that ends it, however long before that the last one was.
            let was_paused = self.paused.remove(&node.id());
            let is_paused = node.input_queue().is_paused();
            if is_paused {
                self.paused.insert(node.id());
            }

            let paused = (was_paused || is_paused).then_some(step.time);
            let earlier = self.excused_until.get(&node.id()).copied();
            let wrong = timers_wrong_until(world, step, node.id(), MAX_DRIFT_PPM, earlier);
            if let Some(until) = paused.max(wrong) {
                let excused_until = self.excused_until.entry(node.id()).or_default();
                *excused_until = until.max(*excused_until);
            }
        }
    }

    pub(super) fn has_seen_long_step(&self) -> bool {
        !self.busy.is_empty()
    }

    fn busy_after(&self, since: Instant) -> Duration {
        let parts = (self.busy.iter()).map(|(began, ended)| ended.since(since.max(*began)).0);
        Duration(parts.sum())
    }

    /// Lists the commands that are judged now, each with the start of its wait.
    pub(super) fn waiting<'a>(
        &'a self,
        history: &'a History,
        world: &'a World,
    ) -> impl Iterator<Item = (&'a Op, Instant)> {
        history.open.values().filter_map(|connection| {
            let op = &history[(*connection.pending.front()?)?];
            let node = world.node(world.server_of(op.client)?);
            let blocks_for_ever = |call: &Call| call.blocks() && call.seconds_to_block() == 0.0;
            let has_no_deadline = op.is_random()
                || op.calls.iter().any(blocks_for_ever)
                || op.calls_of("WAIT").next().is_some();
            if has_no_deadline || node.input_queue().stands_still() {
                return None;
            }

            let excused_until = self.excused_until.get(&node.id()).copied();
            Some((op, connection.since.max(excused_until.unwrap_or_default())))
        })
    }

    /// Fails if a command has no reply after its deadline.
    pub(super) fn look(&self, history: &History, world: &World) -> CheckResult {
        for (op, since) in self.waiting(history, world) {
            let timeout = world.request_timeout_of(op.client).unwrap_or_default();
            let mut allowed = timeout + self.busy_after(since).min(MAX_EXTENSION);
            if let Some(call) = op.calls.iter().find(|call| call.blocks()) {
                let blocked = Duration((call.seconds_to_block() * 1e6) as u64);
                allowed = blocked + allowed.times(BLOCKED_ATTEMPTS);
            }

            // A server's clock may be slow.
            let drift = Duration(allowed.0 * 2 * MAX_DRIFT_PPM / 1_000_000);
            if world.now() > since + allowed + drift + TOLERANCE {
                return Err(format!("{op} has no reply {allowed} after {since}"));
            }
        }
        Ok(())
    }

    /// Fails if a run without faults has had an election since its first long step.
    pub(super) fn judge_elections(&self, world: &World) -> CheckResult {
        match self.elections_before {
            Some(before @ 1..) if world.elections() > before => {
                Err("a long step causes an election, and nothing has failed".into())
            }
            _ => Ok(()),
        }
    }

    /// Fails if a command of a run without faults has run out of time.
    pub(super) fn judge_reply(&self, op: &Op) -> CheckResult {
        let busy = self.busy_after(op.sent.time);
        let is_uncertain = op.error.starts_with("UNCERTAIN no answer");
        let is_refused = [
            "CLUSTERDOWN no answer",
            "CLUSTERDOWN the cluster is overloaded",
        ]
        .iter()
        .any(|start| op.error.starts_with(start));
        if is_uncertain && busy < MAX_EXTENSION || is_refused && busy < MAX_UNSENT_EXTENSION {
            return Err(format!("{op} gets {}, and nothing has failed", op.error));
        }
        Ok(())
    }
}
