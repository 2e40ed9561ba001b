//! Looks back through a trace for the cause of a failure, where several rules have the same effect.
//! It only chooses what a report says, and never decides whether a run fails.

use crate::line::Role;
use crate::rules::{self, Rule};
use crate::state::Server;
use crate::trace::Trace;
use flotilla_types::Instant;

impl Trace {
    /// Returns the rule that best explains why the cluster has made no progress until `end`.
    pub(crate) fn rule_of_stall(&self, end: usize) -> Rule {
        let nodes = 0..self.header().nodes.len();
        let servers = nodes.clone().map(|node| self.before(node, end));
        let running = Vec::from_iter(servers.filter(|server| !server.is_down));
        let any_is = |role| running.iter().any(|server| server.role == Some(role));

        // Terms differ briefly in every election, so they count only if they have stopped changing.
        let middle = self.lines_until(Instant(self.lines()[end].at.0 / 2));
        let keeps_term = |node| self.before(node, middle).term == self.before(node, end).term;
        let terms_stay = nodes.into_iter().all(keeps_term);
        let asks_in_old_term = |server: &&Server| {
            matches!(server.role, Some(Role::Leader | Role::PreCandidate))
                && running.iter().any(|other| other.term > server.term)
        };

        if terms_stay && running.iter().any(asks_in_old_term) {
            rules::REJECT_WITH_TERM
        } else if any_is(Role::Leader) || running.iter().all(|server| server.role.is_none()) {
            rules::PROGRESS
        } else if terms_stay && any_is(Role::PreCandidate) {
            rules::PRE_VOTE
        } else {
            rules::ELECTION
        }
    }

    /// Finds the step in which a server's commit index fell below the entry that it applies at line
    /// `end`, which made that entry seem new. Returns the step's line, and its text for the report.
    pub(crate) fn fall_of_commit(&self, end: usize) -> Option<(usize, String)> {
        let step = self.lines()[end].step()?;
        let index = step.apply.first()?.index();
        let before = |line: usize| self.before(step.node, line);

        let own_steps = (0..=end).rev().filter_map(|line| {
            let other = self.lines()[line].step()?;
            (other.node == step.node).then_some((line, other))
        });
        let (line, _) = own_steps
            .take_while(|(line, step)| !before(*line).starts_with(step))
            .find(|(line, _)| before(*line).commit >= index)
            .filter(|(line, _)| *line < end)?;

        let text = format!(
            "{} lowers its commit index from {} to {}",
            self.header().nodes[step.node],
            before(line).commit,
            self.after(step.node, line).commit
        );
        Some((line, text))
    }

    /// Tells whether a leader, after the answer that it gets at line `end`, has the sender's last
    /// index as that server's match index.
    pub(crate) fn counts_whole_log(&self, end: usize) -> bool {
        self.received_in(end).is_some_and(|answer| {
            let last = self.after(answer.from, answer.sent).log.last();
            let leader = self.after(answer.to, end);
            self.before(answer.to, end).leads()
                && leader.matched.contains(&(answer.from, last.index))
        })
    }
}
