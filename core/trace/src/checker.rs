//! Checks Raft's properties on a trace, one line at a time.
//!
//! A check must never fail for a correct Raft, so it demands only what safety needs. Several checks
//! fail before data is lost, and their message says what could follow.

mod applied;
mod elections;
mod logs;

use crate::check_list::Check;
use crate::line::{Event, FaultKind, Line, Step};
use crate::rules::Rule;
use crate::state::Server;
use flotilla_types::Index;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub check: Check,
    pub title: &'static str,
    /// What is wrong. It is printed after the check's name, so it begins in lower case.
    pub sentence: String,
    pub rule: Rule,
    /// The entry that it is about.
    pub entry: Option<Index>,
    /// An earlier line that the failing one contradicts.
    pub earlier: Option<usize>,
}

/// One step, and the cluster after it.
struct Moment<'a> {
    line: usize,
    step: &'a Step,
    before: &'a Server,
    after: &'a Server,
    servers: &'a [Server],
    names: &'a [String],
    checks: &'a [Check],
}

impl<'a> Moment<'a> {
    fn name(&self) -> &str {
        &self.names[self.step.node]
    }

    fn is_start(&self) -> bool {
        self.before.starts_with(self.step)
    }

    fn checks(&self, check: Check) -> bool {
        self.checks.contains(&check)
    }

    /// The names of the servers that pass a test.
    fn names_where(&self, test: impl Fn(&Server) -> bool) -> Vec<&'a str> {
        let all = self.servers.iter().zip(self.names);
        all.filter(|(server, _)| test(server))
            .map(|(_, name)| name.as_str())
            .collect()
    }

    fn majority(&self) -> usize {
        self.servers.len() / 2 + 1
    }
}

pub struct Checker {
    names: Vec<String>,
    checks: Vec<Check>,
    servers: Vec<Server>,
    lines: usize,
    elections: elections::Elections,
    logs: logs::Logs,
    applied: applied::StateMachines,
}

impl Checker {
    #[must_use]
    pub fn new(names: &[String], checks: &[Check]) -> Checker {
        Checker {
            names: names.to_vec(),
            checks: checks.to_vec(),
            servers: vec![Server::default(); names.len()],
            lines: 0,
            elections: elections::Elections::new(names.len()),
            logs: logs::Logs::new(names.len()),
            applied: applied::StateMachines::new(names.len()),
        }
    }

    /// Returns the state of each server after the latest line.
    #[must_use]
    pub fn servers(&self) -> &[Server] {
        &self.servers
    }

    /// Takes the next line. After a violation, further verdicts mean nothing.
    pub fn take(&mut self, line: &Line) -> Result<(), Violation> {
        self.lines += 1;
        match &line.event {
            Event::Step(step) => return self.step(step),
            Event::Fault(fault) if fault.kind == FaultKind::Crash => {
                for node in &fault.on {
                    self.servers[*node].is_down = true;
                }
            }
            Event::Fault(_) | Event::Failed(_) => {}
        }
        Ok(())
    }

    fn step(&mut self, step: &Step) -> Result<(), Violation> {
        let after = self.servers[step.node].after(step);
        let before = std::mem::replace(&mut self.servers[step.node], after);
        let moment = Moment {
            line: self.lines - 1,
            step,
            before: &before,
            after: &self.servers[step.node],
            servers: &self.servers,
            names: &self.names,
            checks: &self.checks,
        };
        // Check causes before their effects, so that the violation names the root of a failure.
        self.elections.check(&moment)?;
        self.logs.check(&moment)?;
        self.applied.check(&moment)
    }
}
