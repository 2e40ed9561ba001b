//! Checks what servers apply to their state machines: the same commands, in order, without gaps.
//!
//! A server may leave out entries without a command, so a gap is wrong only if any server applies a
//! command within it. After a start, it may begin again or continue: its state machine may be on
//! disk.

use super::{Moment, Violation};
use crate::caption::command;
use crate::check_list::Check;
use crate::line::{Applied, Command, Input};
use crate::rules;
use flotilla_types::Index;
use std::collections::{BTreeMap, BTreeSet};

/// The step that first applied a command at an index.
struct FirstApplied {
    command: Command,
    node: usize,
    line: usize,
}

pub struct StateMachines {
    proposed: BTreeSet<Command>,
    commands: BTreeMap<Index, FirstApplied>,
    /// For each server, the ranges of indexes at which it applied no command. Each maps its first
    /// index to its last index and the trace line that skipped it.
    gaps: Vec<BTreeMap<Index, (Index, usize)>>,
    /// For each server, the highest index that it has applied in any of its starts.
    highest: Vec<Index>,
    /// For each server, the line in which it last applied something.
    lines: Vec<Option<usize>>,
}

impl StateMachines {
    pub fn new(servers: usize) -> StateMachines {
        StateMachines {
            proposed: BTreeSet::new(),
            commands: BTreeMap::new(),
            gaps: vec![BTreeMap::new(); servers],
            highest: vec![Index::ZERO; servers],
            lines: vec![None; servers],
        }
    }

    pub(super) fn check(&mut self, now: &Moment) -> Result<(), Violation> {
        let node = now.step.node;
        if let Input::Propose(command) = &now.step.input {
            self.proposed.insert(command.clone());
        }
        let mut last = now.before.applied;
        if now.is_start() {
            last = Index::ZERO;
            self.highest[node] = self.highest[node].max(now.after.log.base.index);
        }

        for applied in &now.step.apply {
            self.check_order(now, last, applied)?;
            if let Applied::Entry(index, command) = applied {
                // Find the indexes that this entry skips. After a start, a state machine on disk
                // may continue from the highest index of earlier runs.
                let after = if last == Index::ZERO {
                    self.highest[node]
                } else {
                    last
                };
                let end = if command.is_some() {
                    Index(index.0 - 1)
                } else {
                    *index
                };
                self.record_gap(now, after.next().min(*index), end)?;
                if let Some(command) = command {
                    self.command(now, *index, command)?;
                }
            }
            last = applied.index();
            self.highest[node] = self.highest[node].max(last);
            self.lines[node] = Some(now.line);
        }
        Ok(())
    }

    fn check_order(&self, now: &Moment, last: Index, applied: &Applied) -> Result<(), Violation> {
        let (what, rule) = match applied {
            Applied::Entry(index, _) if *index <= last => {
                (format!("entry {index}"), rules::APPLY_IN_ORDER)
            }
            Applied::Snapshot(index) if *index < last => (
                format!("a snapshot up to entry {index}"),
                rules::KEEP_AFTER_SNAPSHOT,
            ),
            Applied::Entry(..) | Applied::Snapshot(_) => return Ok(()),
        };
        if !now.checks(Check::AppliedInOrder) {
            return Ok(());
        }
        Err(Violation {
            check: Check::AppliedInOrder,
            title: "A state machine goes back",
            sentence: format!(
                "{} applies {what}, but has already applied entry {last}.",
                now.name()
            ),
            rule,
            entry: Some(applied.index()),
            earlier: self.lines[now.step.node],
        })
    }

    /// Records that the step's server applied no command from `first` to `last`. Fails if any
    /// server has.
    fn record_gap(&mut self, now: &Moment, first: Index, last: Index) -> Result<(), Violation> {
        if first > last || !now.checks(Check::AppliedInOrder) {
            return Ok(());
        }
        if let Some((index, applied)) = self.commands.range(first..=last).next() {
            return Err(skipped(now, now.step.node, *index, applied, applied.line));
        }
        self.gaps[now.step.node].insert(first, (last, now.line));
        Ok(())
    }

    fn command(&mut self, now: &Moment, index: Index, given: &Command) -> Result<(), Violation> {
        let describe_given = || command(&Some(given.clone()));
        if now.checks(Check::AppliedWasProposed) && !self.proposed.contains(given) {
            return Err(Violation {
                check: Check::AppliedWasProposed,
                title: "An unknown command is applied",
                sentence: format!(
                    "{} applies {} as entry {index}, which was never proposed.",
                    now.name(),
                    describe_given()
                ),
                rule: rules::APPLY_COMMANDS,
                entry: Some(index),
                earlier: None,
            });
        }

        let first = self.commands.entry(index).or_insert_with(|| FirstApplied {
            command: given.clone(),
            node: now.step.node,
            line: now.line,
        });
        if first.command != *given && now.checks(Check::StateMachineSafety) {
            return Err(Violation {
                check: Check::StateMachineSafety,
                title: "Two commands are applied at one index",
                sentence: format!(
                    "as entry {index}, {} has applied {}, but {} applies {}.",
                    now.names[first.node],
                    command(&Some(first.command.clone())),
                    now.name(),
                    describe_given()
                ),
                rule: rules::APPLY_COMMITTED,
                entry: Some(index),
                earlier: Some(first.line),
            });
        }

        for (node, gaps) in self.gaps.iter().enumerate() {
            if let Some((_, (last, line))) = gaps.range(..=index).next_back()
                && index <= *last
            {
                return Err(skipped(now, node, index, first, *line));
            }
        }
        Ok(())
    }
}

fn skipped(
    now: &Moment,
    node: usize,
    index: Index,
    first: &FirstApplied,
    earlier: usize,
) -> Violation {
    Violation {
        check: Check::AppliedInOrder,
        title: "A command is skipped",
        sentence: format!(
            "{} applies no command as entry {index}, but {} applies {}.",
            now.names[node],
            now.names[first.node],
            command(&Some(first.command.clone()))
        ),
        rule: rules::APPLY_IN_ORDER,
        entry: Some(index),
        earlier: Some(earlier),
    }
}
