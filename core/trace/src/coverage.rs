//! Tracks which situations a trace never reached, because a check can't fail on what never
//! happened.

use crate::line::{Applied, Step};
use crate::state::Server;
use crate::trace::Trace;
use flotilla_types::words::{count, list};

/// The situations that have occurred in any step.
#[derive(Clone, Copy, Debug, Default)]
pub struct Coverage {
    elects: bool,
    pub commits: bool,
    restarts: bool,
    pub takes_snapshot: bool,
    installs_snapshot: bool,
}

impl Coverage {
    pub fn note(&mut self, step: &Step, before: &Server, after: &Server) {
        let starts = before.starts_with(step);
        let base = after.log.base;
        let is_new_snapshot = |applied: &Applied| matches!(applied, Applied::Snapshot(index) if *index > before.log.base.index);
        let has_new_base = base.index > before.log.base.index;
        let installs =
            step.apply.iter().any(is_new_snapshot) || (has_new_base && !before.log.has(base));
        self.elects |= after.leads();
        self.commits |= !step.apply.is_empty() || (!starts && after.commit > before.commit);
        self.restarts |= starts && *before != Server::default();
        self.takes_snapshot |= !starts && (has_new_base || installs);
        self.installs_snapshot |= !starts && installs;
    }

    pub fn add(&mut self, other: Coverage) {
        self.elects |= other.elects;
        self.commits |= other.commits;
        self.restarts |= other.restarts;
        self.takes_snapshot |= other.takes_snapshot;
        self.installs_snapshot |= other.installs_snapshot;
    }

    /// Returns a sentence for each situation that never occurred. The one about snapshots comes
    /// last, so that a caller can append advice to it.
    #[must_use]
    pub fn gaps(self) -> Vec<String> {
        let snapshots = if self.takes_snapshot {
            "installs another's snapshot"
        } else {
            "takes or installs a snapshot"
        };
        let situations = [
            (self.elects, "reports that it leads"),
            (self.commits, "reports a committed entry"),
            (self.restarts, "restarts"),
            (self.installs_snapshot, snapshots),
        ];
        let gaps = situations.into_iter().filter(|(happens, _)| !happens);
        gaps.map(|(_, what)| format!("No server {what}.")).collect()
    }
}

impl Trace {
    /// Returns a sentence for each gap in what the trace tests, apart from checks that are off.
    #[must_use]
    pub fn not_covered(&self) -> Vec<String> {
        let mut coverage = Coverage::default();
        let mut silent = Vec::from_iter(self.header().nodes.iter().map(Some));
        for (number, line) in self.lines().iter().enumerate() {
            if let Some(step @ Step { node, .. }) = line.step() {
                coverage.note(step, self.before(*node, number), self.after(*node, number));
                silent[*node] = None;
            }
        }

        let mut gaps = coverage.gaps();
        if silent.iter().any(Option::is_some) {
            gaps.push(format!(
                "There is no step of {}.",
                list(silent.iter().flatten())
            ));
        }
        if self.checks().iter().any(|check| check.needs_runner()) {
            gaps.push(
                "Only a running program shows whether it makes progress and keeps its leader."
                    .into(),
            );
        }
        if let Some(first) = self.source.first_skipped {
            gaps.push(match self.source.skipped {
                1 => format!("Line {first} is skipped as other output."),
                skipped => format!(
                    "Line {first} and {} are skipped as other output.",
                    count(skipped - 1, "later line", "later lines")
                ),
            });
        }
        gaps
    }
}
