//! Carries out the actions of a `test-raft` plan: injects faults and proposes commands.

use super::step::Request;
use super::{Event, Running, Stop};
use crate::test_raft::plan::{Action, Kind, Trigger};
use flotilla_core::trace::{self as trace, Fault, FaultKind, Server};
use flotilla_core::types::Duration;

impl Running<'_, '_> {
    /// Fires the actions that wait for what `node` has just done. It runs after a step, before the
    /// step's messages leave. A trigger releases one fault and one command, so that several faults
    /// with the same trigger follow each other.
    pub(super) fn trigger(&mut self, node: usize, before: &Server) -> Result<(), Stop> {
        let after = &self.checker.servers()[node];
        let commit = after.commit.max(after.applied);
        let is_new_vote = (after.term, after.vote) != (before.term, before.vote);
        let happened = [
            (Trigger::Candidacy, after.is_candidate_since(before, node)),
            (
                Trigger::Vote,
                is_new_vote && after.vote.is_some_and(|vote| vote != node),
            ),
            (Trigger::Election, after.is_elected_since(before)),
            (
                Trigger::Append,
                after.leads() && after.log.last().index > before.log.last().index,
            ),
            (Trigger::Commit, commit > self.highest_commit),
        ];
        let has_happened = |trigger| happened.contains(&(trigger, true));

        self.highest_commit = self.highest_commit.max(commit);
        if has_happened(Trigger::Election)
            || (has_happened(Trigger::Commit) && after.role.is_none())
        {
            self.leader = node;
        }
        if has_happened(Trigger::Election) && self.convergence.wants_commands(self.now) {
            self.schedule(self.now, Event::Command(vec![node]));
        }
        if has_happened(Trigger::Candidacy) || has_happened(Trigger::Election) {
            self.release_messages(node, has_happened);
        }

        for is_command in [true, false] {
            let is_due = |action: &Action| {
                (action.kind == Kind::Command) == is_command
                    && action.after.is_some_and(has_happened)
            };
            if let Some(index) = self.armed.iter().position(is_due) {
                let action = self.armed.remove(index);
                self.act(&action, node)?;
            }
        }
        Ok(())
    }

    fn release_messages(&mut self, to: usize, has_happened: impl Fn(Trigger) -> bool) {
        let is_released = |event: &Event| matches!(event, Event::Arrival(message, Some(trigger)) if message.to == to && has_happened(*trigger));
        let released = self.events.iter().filter(|(_, event)| is_released(event));
        for key in Vec::from_iter(released.map(|(key, _)| *key)) {
            let event = self.events.remove(&key).expect("it was just found");
            self.schedule(self.now + 1, event);
        }
    }

    /// Carries out an action, whose servers are offsets from the server `first`.
    pub(super) fn act(&mut self, action: &Action, first: usize) -> Result<(), Stop> {
        let servers = self.plan.servers;
        let time_left = self.plan.until.saturating_sub(self.now);
        if time_left == 0 {
            return Ok(());
        }

        let mut on = Vec::new();
        for node in action
            .on
            .iter()
            .map(|offset| (first + offset % servers) % servers)
        {
            if !on.contains(&node) {
                on.push(node);
            }
        }
        let Kind::Fault(kind) = action.kind else {
            self.schedule(self.now, Event::Command(on));
            return Ok(());
        };

        let span = action
            .span
            .map_or(time_left, |span| span.clamp(1, time_left));
        let end = self.now + span;
        match (kind, &on[..]) {
            (FaultKind::Crash, _) => return self.crash(on, action.span.map(|_| span)),
            (FaultKind::Delay | FaultKind::Copy, &[from, to]) => {
                // The fault is recorded later, when it hits a message.
                self.network.await_message((from, to), kind, span);
                return Ok(());
            }
            (FaultKind::Cut, &[from, to]) => self.network.cut((from, to), end),
            (FaultKind::Partition, [_, ..]) => {
                for outside in (0..servers).filter(|node| !on.contains(node)) {
                    for inside in &on {
                        self.network.cut((*inside, outside), end);
                        self.network.cut((outside, *inside), end);
                    }
                }
            }
            (FaultKind::Flaky, _) => self.network.make_flaky(end),
            (FaultKind::Clock, &[node]) => {
                let host = &mut self.hosts[node];
                host.clock_ahead += span;
                if host.has_timer {
                    host.wake = host
                        .wake
                        .map(|at| at.saturating_sub(span).max(self.now + 1));
                }
            }
            // Skip a fault that lacks its servers. After shrinking, both ends of a link may be the
            // same.
            _ => return Ok(()),
        }
        self.record_fault(kind, on, Some(span), None)
    }

    /// Crashes servers for `span`, or for good without one. Only a minority may stay down for good.
    fn crash(&mut self, mut on: Vec<usize>, span: Option<u64>) -> Result<(), Stop> {
        match span {
            Some(_) => {
                on.retain(|node| self.setup.restarts && !self.checker.servers()[*node].is_down)
            }
            None => {
                let down = self.hosts.iter().filter(|host| host.stays_down).count();
                on.retain(|node| !self.hosts[*node].stays_down);
                on.truncate((self.plan.servers - 1) / 2 - down);
            }
        }
        for node in &on {
            self.cluster.stop(*node);
            self.hosts[*node].wake = None;
            match span {
                Some(span) => self.schedule(self.now + span, Event::Start(*node)),
                None => self.hosts[*node].stays_down = true,
            }
        }
        if on.is_empty() {
            return Ok(());
        }
        self.record_fault(FaultKind::Crash, on, span, None)
    }

    pub(super) fn record_fault(
        &mut self,
        kind: FaultKind,
        mut on: Vec<usize>,
        span: Option<u64>,
        id: Option<u64>,
    ) -> Result<(), Stop> {
        if matches!(kind, FaultKind::Crash | FaultKind::Partition) {
            on.sort_unstable();
        }
        let span = span.map(Duration::millis);
        self.record(trace::Event::Fault(Fault { kind, on, span, id }))
    }

    /// Proposes a new command to each of `nodes`. Without `nodes`, each server that leads gets a
    /// command, and each whose role is unknown.
    pub(super) fn propose(&mut self, nodes: Vec<usize>) -> Result<(), Stop> {
        for node in 0..self.plan.servers {
            let server = &self.checker.servers()[node];
            let may_lead = server.leads() || server.role.is_none();
            if !server.is_down && (nodes.contains(&node) || (nodes.is_empty() && may_lead)) {
                self.commands += 1;
                let command = format!("x{}", self.commands);
                self.convergence.proposed(&command, self.now);
                self.step(node, Request::Propose(command))?;
            }
        }
        Ok(())
    }
}
