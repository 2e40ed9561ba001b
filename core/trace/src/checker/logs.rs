//! Checks logs, commit indexes and match indexes.
//!
//! By Log Matching, a log that has an entry has all before it. So most checks look only for the
//! last committed entry. A commit index that falls is no failure by itself: what was committed once
//! stays so.

use super::{Moment, Violation};
use crate::caption::command;
use crate::check_list::Check;
use crate::line::{Entry, Input};
use crate::rules::{self, Rule};
use crate::state::{Log, Server};
use flotilla_types::words::list;
use flotilla_types::{Index, Position, Term};
use std::collections::BTreeMap;

const MISCOUNTED: &str = "A leader counts an entry that is not stored";

/// An entry, and the step that first had it or committed it.
struct Seen {
    entry: Entry,
    node: usize,
    line: usize,
}

/// A step in which a server's log lost entries.
#[derive(Clone)]
struct Loss {
    /// The log before the step.
    log: Log,
    term: Term,
    /// The rule that the step broke, if the entries were needed.
    rule: Rule,
}

pub struct Logs {
    /// Every entry that any log has had, each with the term of the entry before it.
    entries: BTreeMap<(Index, Term), (Seen, Option<Term>)>,
    committed: BTreeMap<Index, Seen>,
    /// The last entry of each snapshot. One that is committed and replaced in one step is known
    /// only here.
    snapshots: BTreeMap<Index, Seen>,
    /// The last entry that was first committed in each term.
    committed_in: BTreeMap<Term, Index>,
    /// How far each server's log has been compared with `committed`.
    compared: Vec<Index>,
    /// Each server's latest loss of entries.
    losses: Vec<Option<Loss>>,
    has_stepped: Vec<bool>,
    /// The commit index with which the cluster began. Some Rafts begin with committed entries. A
    /// server has them before its first step too.
    initial: Index,
}

impl Logs {
    pub fn new(servers: usize) -> Logs {
        Logs {
            entries: BTreeMap::new(),
            committed: BTreeMap::new(),
            snapshots: BTreeMap::new(),
            committed_in: BTreeMap::new(),
            compared: vec![Index::ZERO; servers],
            losses: vec![None; servers],
            has_stepped: vec![false; servers],
            initial: Index::ZERO,
        }
    }

    pub(super) fn check(&mut self, now: &Moment) -> Result<(), Violation> {
        let removed = now.before.log.first_not_in(&now.after.log);
        if let Some(index) = removed {
            check_append_only(now, index)?;
            let compared = &mut self.compared[now.step.node];
            *compared = Index(index.0 - 1).min(*compared);
        }

        self.check_log_matching(now)?;
        self.check_snapshot(now)?;
        self.check_commit(now)?;
        self.check_leader_completeness(now)?;

        if removed.is_some() || now.after.log.base.index < now.before.log.base.index {
            let log = now.before.log.clone();
            let term = now.after.term;
            let rule = rule_of_loss(now);
            self.losses[now.step.node] = Some(Loss { log, term, rule });
        }

        let is_first_step = !self.has_stepped[now.step.node];
        self.has_stepped[now.step.node] = true;
        if is_first_step && now.is_start() {
            self.initial = self.initial.max(now.after.commit);
        }

        // A server's log is unknown until its first step, so it would seem to lack the initial
        // entries. Wait until all have stepped, or a later entry is committed.
        if self.last_committed() > self.initial || !self.has_stepped.contains(&false) {
            self.check_durable(now)?;
            self.check_safe(now)?;
        }
        self.check_match_indexes(now)
    }

    /// The rule that `node` broke, if it had this entry and lost it in the step's term. The leader
    /// may notice later, because the acknowledgement was in flight.
    fn lost_by(&self, now: &Moment, node: usize, position: Position) -> Option<Rule> {
        let loss = self.losses[node].as_ref()?;
        let is_lost = loss.log.has(position) && !now.servers[node].log.has(position);
        (is_lost && loss.term == now.after.term).then_some(loss.rule)
    }

    fn lost(&self, now: &Moment, position: Position) -> Option<Rule> {
        (0..now.servers.len()).find_map(|node| self.lost_by(now, node, position))
    }

    /// A follower that the step's server counts for this entry, although it neither has it nor has
    /// lost it.
    fn miscounted(&self, now: &Moment, position: Position) -> Option<usize> {
        let had = |node: usize| {
            let former = self.losses[node].iter().map(|loss| &loss.log);
            former
                .chain([&now.servers[node].log])
                .any(|log| log.has(position))
        };
        let counted = now
            .after
            .matched
            .iter()
            .filter(|(_, index)| *index >= position.index);
        counted.map(|(node, _)| *node).find(|node| !had(*node))
    }

    fn check_log_matching(&mut self, now: &Moment) -> Result<(), Violation> {
        let log = &now.after.log;
        let Some(first) = log.first_not_in(&now.before.log) else {
            return Ok(());
        };
        if !now.checks(Check::LogMatching) {
            return Ok(());
        }

        for (index, entry) in entries(log, first, log.last().index) {
            let previous = if index.0 > 1 {
                log.term_at(Index(index.0 - 1))
            } else {
                None
            };
            let slot = self.entries.entry((index, entry.term));
            let (seen, theirs) = slot.or_insert_with(|| (seen(now, entry), previous));
            let name = now.name();
            let other = &now.names[seen.node];
            let term = entry.term.0;
            let (sentence, about) = match (previous, *theirs) {
                _ if seen.entry != *entry => {
                    let ours = command(&entry.command);
                    let theirs = command(&seen.entry.command);
                    (
                        format!(
                            "entry {index} of term {term} is {theirs} on {other}, but {ours} on {name}."
                        ),
                        index,
                    )
                }
                (Some(ours), Some(theirs)) if ours != theirs => (
                    format!(
                        "entry {index} of term {term} follows an entry of term {} on {other}, but one of term {} on {name}.",
                        theirs.0, ours.0
                    ),
                    Index(index.0 - 1),
                ),
                _ => continue,
            };
            return Err(Violation {
                check: Check::LogMatching,
                title: "Two logs disagree",
                sentence,
                rule: if now.after.leads() {
                    rules::ONE_ENTRY
                } else {
                    rules::CONSISTENCY
                },
                entry: Some(about),
                earlier: Some(seen.line),
            });
        }
        Ok(())
    }

    fn check_snapshot(&mut self, now: &Moment) -> Result<(), Violation> {
        let Position { index, term } = now.after.log.base;
        let is_new = index > Index::ZERO && now.after.log.base != now.before.log.base;
        if !is_new || !now.checks(Check::StateMachineSafety) {
            return Ok(());
        }

        let command = None;
        let seen_now = || seen(now, &Entry { term, command });
        let first_snapshot = &*self.snapshots.entry(index).or_insert_with(seen_now);
        let first = self.committed.get(&index).unwrap_or(first_snapshot);
        if first.entry.term == term {
            return Ok(());
        }

        Err(Violation {
            check: Check::StateMachineSafety,
            title: "A snapshot has the wrong term",
            sentence: format!(
                "the snapshot of {} ends with entry {index} of term {}, but {} has committed it with term {}.",
                now.name(),
                term.0,
                now.names[first.node],
                first.entry.term.0
            ),
            rule: rules::SNAPSHOT_TERM,
            entry: Some(index),
            earlier: Some(first.line),
        })
    }

    fn check_commit(&mut self, now: &Moment) -> Result<(), Violation> {
        let log = &now.after.log;
        let compared = &mut self.compared[now.step.node];
        let last = now.after.commit.min(log.last().index);
        let first_new = compared.next();
        *compared = last.max(*compared);

        for (index, entry) in entries(log, first_new, last) {
            let first = self.committed.entry(index).or_insert_with(|| {
                self.committed_in.insert(now.after.term, index);
                seen(now, entry)
            });
            if first.entry != *entry && now.checks(Check::StateMachineSafety) {
                let words =
                    |entry: &Entry| format!("{} of term {}", command(&entry.command), entry.term.0);
                return Err(Violation {
                    check: Check::StateMachineSafety,
                    title: "Two entries are committed at one index",
                    sentence: format!(
                        "as entry {index}, {} has committed {}, but {} commits {}.",
                        now.names[first.node],
                        words(&first.entry),
                        now.name(),
                        words(entry)
                    ),
                    rule: rule_of_commit(now),
                    entry: Some(index),
                    earlier: Some(first.line),
                });
            }
        }
        Ok(())
    }

    /// The first committed entry that `is_bad`, provided that the one at `last` is.
    fn first_bad(
        &self,
        last: Index,
        is_bad: impl Fn(Position) -> bool,
    ) -> Option<(Position, &Seen)> {
        let position = |index: Index, seen: &Seen| Position {
            index,
            term: seen.entry.term,
        };
        if !is_bad(position(last, self.committed.get(&last)?)) {
            return None;
        }
        let mut committed = self
            .committed
            .iter()
            .map(|(index, seen)| (position(*index, seen), seen));
        committed.find(|(position, _)| is_bad(*position))
    }

    fn last_committed(&self) -> Index {
        self.committed
            .keys()
            .next_back()
            .copied()
            .unwrap_or_default()
    }

    fn check_leader_completeness(&self, now: &Moment) -> Result<(), Violation> {
        if !now.after.is_elected_since(now.before) || !now.checks(Check::LeaderCompleteness) {
            return Ok(());
        }

        let last = self.committed_in.range(..now.after.term).next_back();
        let lacks = |position| !now.after.log.has(position);
        let Some((position, seen)) = last.and_then(|(_, last)| self.first_bad(*last, lacks)) else {
            return Ok(());
        };

        Err(Violation {
            check: Check::LeaderCompleteness,
            title: "A leader lacks a committed entry",
            sentence: format!(
                "{} leads term {}, but lacks entry {}, which is committed.",
                now.name(),
                now.after.term.0,
                position.index
            ),
            rule: rules::UP_TO_DATE,
            entry: Some(position.index),
            earlier: Some(seen.line),
        })
    }

    /// Checks that a majority has every committed entry.
    fn check_durable(&self, now: &Moment) -> Result<(), Violation> {
        if !now.checks(Check::CommittedIsDurable) {
            return Ok(());
        }
        let lacking = |position| now.names_where(|server| !server.log.has(position));
        let lacks_majority =
            |position| now.servers.len() - lacking(position).len() < now.majority();
        let Some((position, seen)) = self.first_bad(self.last_committed(), lacks_majority) else {
            return Ok(());
        };

        let index = position.index;
        let lacking = lacking(position);
        let verb = if lacking.len() == 1 { "lacks" } else { "lack" };
        let mut sentence = format!(
            "entry {index} is committed, but {} {verb} it.",
            list(&lacking)
        );
        let (title, rule) = match (self.lost(now, position), self.miscounted(now, position)) {
            (Some(rule), _) => ("A committed entry is lost", rule),
            (None, Some(node)) => {
                sentence += &format!(
                    " {} counts it as stored on {}.",
                    now.name(),
                    now.names[node]
                );
                (MISCOUNTED, rules::MATCH)
            }
            (None, None) => ("An entry is committed too early", rule_of_commit(now)),
        };

        Err(Violation {
            check: Check::CommittedIsDurable,
            title,
            sentence,
            rule,
            entry: Some(index),
            earlier: Some(seen.line),
        })
    }

    /// Checks that no server that lacks a committed entry could win an election.
    fn check_safe(&self, now: &Moment) -> Result<(), Violation> {
        if !now.checks(Check::CommittedIsSafe) {
            return Ok(());
        }

        for (server, name) in now.servers.iter().zip(now.names) {
            let voters = voters(now, server);
            if voters.len() < now.majority() {
                continue;
            }
            let lacks = |position| !server.log.has(position);
            let Some((position, seen)) = self.first_bad(self.last_committed(), lacks) else {
                continue;
            };

            let others = Vec::from_iter(voters.into_iter().filter(|voter| voter != name));
            return Err(Violation {
                check: Check::CommittedIsSafe,
                title: "A committed entry could be lost",
                sentence: format!(
                    "entry {} of term {} is committed, but {name} lacks it. Its last entry has term {}, so {} could elect it.",
                    position.index,
                    position.term.0,
                    server.log.last().term.0,
                    list(&others)
                ),
                rule: self.lost(now, position).unwrap_or(rules::COMMIT_OWN_TERM),
                entry: Some(position.index),
                earlier: Some(seen.line),
            });
        }
        Ok(())
    }

    /// Checks that each follower has the entry at its leader's match index.
    fn check_match_indexes(&self, now: &Moment) -> Result<(), Violation> {
        if !now.checks(Check::MatchedIsStored) {
            return Ok(());
        }
        let leaders = now
            .servers
            .iter()
            .zip(now.names)
            .filter(|(server, _)| server.leads());

        for (leader, name) in leaders {
            for &(node, index) in &leader.matched {
                let follower = &now.servers[node];
                let position = leader
                    .log
                    .term_at(index)
                    .map(|term| Position { index, term });
                let is_stored = match position {
                    Some(position) => follower.log.has(position),
                    None => index <= leader.log.base.index.min(follower.log.last().index),
                };
                // Two cases are no failure: the leader of a later term may have replaced the entry,
                // and some leaders keep a match index for themselves.
                if is_stored || follower.term > leader.term || now.names[node] == *name {
                    continue;
                }
                return Err(Violation {
                    check: Check::MatchedIsStored,
                    title: MISCOUNTED,
                    sentence: format!(
                        "{name} counts entry {index} as stored on {0}, but {0} lacks it. So {name} could commit it without a majority.",
                        now.names[node]
                    ),
                    rule: position
                        .and_then(|position| self.lost_by(now, node, position))
                        .unwrap_or(rules::MATCH),
                    entry: Some(index),
                    earlier: None,
                });
            }
        }
        Ok(())
    }
}

fn seen(now: &Moment, entry: &Entry) -> Seen {
    Seen {
        entry: entry.clone(),
        node: now.step.node,
        line: now.line,
    }
}

fn entries(log: &Log, first: Index, last: Index) -> impl Iterator<Item = (Index, &Entry)> {
    let indexes = (first.max(log.base.index.next()).0..=last.0).map(Index);
    indexes.map_while(|index| Some((index, log.get(index)?)))
}

/// The servers whose logs are not more up to date than the candidate's (Raft paper, section 5.4.1).
fn voters<'a>(now: &Moment<'a>, candidate: &Server) -> Vec<&'a str> {
    let rank = |server: &Server| (server.log.last().term, server.log.last().index);
    now.names_where(|server| rank(server) <= rank(candidate))
}

fn rule_of_loss(now: &Moment) -> Rule {
    if now.is_start() {
        rules::STORE
    } else if now.before.log.base != now.after.log.base {
        rules::KEEP_AFTER_SNAPSHOT
    } else {
        rules::ONLY_CONFLICTS
    }
}

fn rule_of_commit(now: &Moment) -> Rule {
    match now.after.role {
        _ if now.is_start() => rules::STORE,
        Some(_) if !now.after.leads() => rules::FOLLOWER_COMMIT,
        _ if now.after.matched.is_empty() && matches!(now.step.input, Input::Receive(_)) => {
            rules::COMMIT_BY_MATCH
        }
        _ => rules::COMMIT_BY_MAJORITY,
    }
}

fn check_append_only(now: &Moment, removed: Index) -> Result<(), Violation> {
    let keeps_leading = now.after.leads() && !now.after.is_elected_since(now.before);
    if !keeps_leading || !now.checks(Check::LeaderAppendOnly) {
        return Ok(());
    }
    let hint = if removed == Index(1) && now.after.commit >= removed {
        " If it has taken a snapshot, report that as `base`."
    } else {
        ""
    };
    Err(Violation {
        check: Check::LeaderAppendOnly,
        title: "A leader removes an entry",
        sentence: format!(
            "{} removes entry {removed} while it leads term {}.{hint}",
            now.name(),
            now.after.term.0
        ),
        rule: rules::APPEND_ONLY,
        entry: Some(removed),
        earlier: None,
    })
}
