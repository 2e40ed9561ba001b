//! Says in words whether Raft can produce the logs that a person has typed (a [`LogTable`]), who
//! can win an election, and which entries are safe. The playground and `flotilla-tools logs` show
//! it.

#[cfg(test)]
mod tests;

use crate::cluster::connectivity::Candidacy;
use crate::model::{LargerTable, LogAnswerRow, LogAnswers, LogClaim, LogLoss};
use flotilla_sim::log_table::{
    Assumption, Fate, Leadership, LogTable, TableEntry, TableRow, TypedTable, Unplayable,
};
use flotilla_types::words::{self, list, number, sentence};
use flotilla_types::{Index, Mutants, NodeId, Position, RuleKind, Term};
use std::fmt;

/// Reads a table and answers for the playground, where the servers are n1, n2 and so on.
#[must_use]
pub fn log_answers(text: &str) -> LogAnswers {
    match text.parse() {
        Ok(typed) => table_answers(&typed, &|node| node.to_string()),
        Err(error) => LogAnswers {
            error: Some(sentence(error)),
            ..LogAnswers::default()
        },
    }
}

/// Answers the questions about a table, in sentences in which `name` names the servers.
#[must_use]
pub fn table_answers(typed: &TypedTable, name: &dyn Fn(NodeId) -> String) -> LogAnswers {
    let table = &typed.table;
    let words = Words { table, name };
    let history = table.history();
    let (possible, claim, reason) = match history {
        Ok(_) => (Some(true), "Raft can produce these logs.", String::new()),
        Err(why @ Unplayable::Undecided) => (None, why.verdict(), why.reason(name)),
        Err(why) => (Some(false), why.verdict(), why.reason(name)),
    };
    let loss = table.loss();
    let lost = loss
        .as_ref()
        .map(|loss| Position::new(loss.term, loss.index));
    let playable_loss = if history.is_ok() { loss } else { None };

    let mut answers = LogAnswers {
        error: None,
        text: table.to_string(),
        warnings: typed.assumptions.iter().map(warning).collect(),
        term: table.term.0,
        possible,
        verdict: LogClaim {
            claim: claim.into(),
            reason,
        },
        larger: None,
        how: history
            .iter()
            .flatten()
            .map(|term| words.leadership(term))
            .collect(),
        rows: table
            .servers()
            .map(|(node, row)| words.row(node, row))
            .collect(),
        safe_through: table.safe_entries().len() as u64,
        entries: words.fates(lost),
        loss: playable_loss.map(|loss| LogLoss {
            index: loss.index.0,
            term: loss.term.0,
            winner: loss.winner.0,
        }),
    };

    if let Err(Unplayable::NoWinner { possible_from, .. }) = history
        && let Some(larger) = table.with_enough_voters()
    {
        offer_servers(&mut answers, &larger, possible_from);
    }
    answers
}

/// Says for each server whether it can win in a run with these rules and injected bugs.
pub(crate) fn elections(table: &LogTable, mutants: &Mutants) -> Vec<String> {
    let name = &|node: NodeId| node.to_string();
    let words = Words { table, name };
    let servers = table.servers();
    Vec::from_iter(servers.map(|(node, _)| words.election(node, mutants)))
}

/// Adds to the verdict that Raft can produce the `larger` table. `possible_from` is the present
/// term that would make the logs possible without more servers.
fn offer_servers(answers: &mut LogAnswers, larger: &LogTable, possible_from: Option<Term>) {
    let given = answers.rows.len();
    let (servers, logs) = match larger.rows.len() - given {
        1 if given == 2 => ("a third server".into(), "log is"),
        1 => ("one more server".into(), "log is"),
        added => (format!("{} more servers", number(added as u64)), "logs are"),
    };

    let verdict = &mut answers.verdict;
    if possible_from.is_some() {
        verdict.reason += &format!(" Or add {servers}, whose {logs} empty.");
    } else {
        let given = number(given as u64);
        verdict.claim = format!("Raft can't produce these logs with only these {given} servers.");
        verdict.reason += &format!(" It could have won with {servers}, whose {logs} empty.");
    }
    answers.larger = Some(LargerTable {
        label: format!("Add {servers}"),
        text: larger.to_string(),
    });
}

fn warning(assumption: &Assumption) -> String {
    match assumption {
        Assumption::EarlierEntries { last, term } => format!(
            "The header begins at index {}. So every log was filled in with {} of term {term}.",
            last.next(),
            words::entries(Index(1), *last)
        ),
        Assumption::VariableIsServer { line, name } => format!(
            "Line {line} was read as a server named \"{name}\". A table has only logs and the \
             present term. If this is no server, remove the line."
        ),
    }
}

/// Writes the answers as plain text, with a paragraph for each question.
impl fmt::Display for LogAnswers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let whole = |claim: &LogClaim| format!("{} {}", claim.claim, claim.reason);
        for warning in &self.warnings {
            writeln!(f, "{warning}\n")?;
        }

        writeln!(f, "{}", whole(&self.verdict).trim_end())?;
        for line in &self.how {
            writeln!(f, "  {line}")?;
        }

        writeln!(f)?;
        let names = self.rows.iter().map(|row| row.name.chars().count());
        let width = names.max().unwrap_or(0);
        for row in &self.rows {
            writeln!(f, "{:width$}  {}", row.name, row.election)?;
        }

        if !self.entries.is_empty() {
            writeln!(f)?;
        }
        self.entries
            .iter()
            .try_for_each(|claim| writeln!(f, "{}", whole(claim)))
    }
}

/// Makes the sentences about one table.
struct Words<'a> {
    table: &'a LogTable,
    name: &'a dyn Fn(NodeId) -> String,
}

impl Words<'_> {
    /// Says who won a term, and what that leader did.
    fn leadership(&self, term: &Leadership) -> String {
        let added = match term.added {
            Some((first, last)) => words::entries(first, last),
            None => "no entry".into(),
        };
        let mut line = format!(
            "Term {}: {} wins {}, and adds {added}.",
            term.term,
            (self.name)(term.leader),
            self.votes(term.leader, &term.voters)
        );

        for (&last, followers) in term.copies.iter().rev() {
            let entries = words::entries(Index(1), last);
            line += &format!(" It gives {} {entries}.", self.names(followers));
        }
        line
    }

    fn row(&self, node: NodeId, row: &TableRow) -> LogAnswerRow {
        LogAnswerRow {
            id: node.0,
            name: row.name.clone(),
            terms: row.terms.iter().map(|term| term.0).collect(),
            is_down: row.is_down,
            can_win: self.table.can_win(node),
            election: self.election(node, &Mutants::default()),
        }
    }

    /// Says with whose votes a server can win, or why it can't.
    fn election(&self, node: NodeId, mutants: &Mutants) -> String {
        let table = self.table;
        let candidacy = Candidacy {
            candidate: node,
            term: table.term.next(),
            last: last_entry(table.row(node)),
        };
        let servers = table.servers().map(|(other, _)| other);
        let (voters, refusing): (Vec<NodeId>, Vec<NodeId>) = servers
            .partition(|&other| candidacy.convinces(other, last_entry(table.row(other)), mutants));
        if !table.is_majority(&voters) {
            let refusing = self.names(&refusing);
            return match (mutants.rules().get(RuleKind::Vote), voters.len()) {
                (Some(_), _) => format!("can't win: your rule says no at {refusing}"),
                (None, 1) => "can't win: every other log is newer".into(),
                (None, _) => format!("can't win: {refusing} have newer logs"),
            };
        }

        let is_down = |voter: &NodeId| table.row(*voter).is_down;
        let mut running = voters.clone();
        running.retain(|voter| *voter == node || !is_down(voter));
        if !table.is_majority(&running) {
            let down = Vec::from_iter(voters.into_iter().filter(is_down));
            let are = if down.len() == 1 { "is" } else { "are" };
            return format!("can't win while {} {are} down", self.names(&down));
        }

        let when = if table.row(node).is_down {
            "after a restart, "
        } else {
            ""
        };
        format!("{when}can win, {}", self.votes(node, &running))
    }

    /// Names the voters of `winner`: `with n3 and n4`.
    fn votes(&self, winner: NodeId, voters: &[NodeId]) -> String {
        let others = Vec::from_iter(voters.iter().copied().filter(|&voter| voter != winner));
        match voters.len() {
            1 => "with its own vote".into(),
            count @ 3.. if count == self.table.rows.len() => {
                format!("with all {} votes", number(count as u64))
            }
            _ => format!("with {}", self.names(&others)),
        }
    }

    /// Says what can become of each entry. `lost` is the entry chosen as the example of a loss. If
    /// a majority stores it, its loss is surprising, so it gets a sentence of its own.
    fn fates(&self, lost: Option<Position>) -> Vec<LogClaim> {
        let entries = self.table.entries();
        if entries.is_empty() {
            return Vec::new();
        }
        let surprise = entries
            .iter()
            .find(|entry| Some(entry.position) == lost && self.table.is_majority(&entry.holders));
        let with_fate = |fate| {
            let others = entries.iter().filter(|&entry| Some(entry) != surprise);
            Vec::from_iter(others.filter(|entry| entry.fate == fate))
        };

        let mut claims = vec![self.safe(&with_fate(Fate::Safe))];
        if let Some(entry) = surprise
            && let Fate::CanBeLost { winner } = entry.fate
        {
            claims.extend(self.can_be_lost(&[entry], winner));
        }
        for (winner, _) in self.table.servers() {
            claims.extend(self.can_be_lost(&with_fate(Fate::CanBeLost { winner }), winner));
        }
        claims.extend(self.undecided(&with_fate(Fate::Undecided)));
        claims
    }

    fn safe(&self, entries: &[&TableEntry]) -> LogClaim {
        let Some(last) = entries.last() else {
            return LogClaim {
                claim: "No entry is known to be safe.".into(),
                reason: "That needs an entry on a majority, with every other log older.".into(),
            };
        };
        let (are, them) = verb_and_pronoun(entries);
        let mut subject = words::entries(Index(1), last.position.index);
        // If another log has different entries at these indexes, say whose entries are meant.
        let differs = |terms: &[Term]| {
            terms
                .iter()
                .zip(entries)
                .any(|(term, safe)| *term != safe.position.term)
        };
        if self.table.rows.iter().any(|row| differs(&row.terms)) {
            subject += &format!(" of {}", (self.name)(last.holders[0]));
        }

        let why = if last.holders.len() == self.table.rows.len() {
            "every server does".into()
        } else {
            format!(
                "{} do, and every other log is older",
                self.names(&last.holders)
            )
        };
        LogClaim {
            claim: sentence(format!("{subject} {are} safe")),
            reason: format!("Every future leader has {them}, because {why}."),
        }
    }

    fn can_be_lost(&self, entries: &[&TableEntry], winner: NodeId) -> Option<LogClaim> {
        let (_, them) = verb_and_pronoun(entries);
        let restarts = match &self.table.restarts(winner)[..] {
            [] => String::new(),
            down => format!(", after a restart of {}", self.names(down)),
        };
        let claim = sentence(format!("{} can still be lost", subject(entries)));
        let reason = format!("{} can win without {them}{restarts}.", (self.name)(winner));

        match entries {
            [] => None,
            [entry] if self.table.is_majority(&entry.holders) => Some(LogClaim {
                // The reason continues the claim's sentence.
                claim: claim.replace('.', ","),
                reason: format!(
                    "although {} of {} servers have it: {reason}",
                    number(entry.holders.len() as u64),
                    number(self.table.rows.len() as u64)
                ),
            }),
            _ => Some(LogClaim { claim, reason }),
        }
    }

    fn undecided(&self, entries: &[&TableEntry]) -> Option<LogClaim> {
        let (are, them) = verb_and_pronoun(entries);
        let doubt = if self.table.is_majority(&entries.first()?.holders) {
            format!("a log without {them} ends in a later term, and might win a later election")
        } else {
            "no majority does".into()
        };
        Some(LogClaim {
            claim: sentence(format!("{} {are} undecided", subject(entries))),
            reason: format!("Every server that can win has {them}. But {doubt}."),
        })
    }

    fn names(&self, nodes: &[NodeId]) -> String {
        list(nodes.iter().copied().map(self.name))
    }
}

fn last_entry(row: &TableRow) -> Position {
    let term = row.terms.last().copied().unwrap_or(Term::ZERO);
    Position::new(term, Index(row.terms.len() as u64))
}

/// Names entries that are sorted by position: `entries 4 to 6 of term 2 and entry 7 of term 3`.
fn subject(entries: &[&TableEntry]) -> String {
    let positions = Vec::from_iter(entries.iter().map(|entry| entry.position));
    let runs = positions.chunk_by(|a, b| a.term == b.term && a.index.next() == b.index);
    list(runs.map(|run| {
        let indexes = words::entries(run[0].index, run[run.len() - 1].index);
        format!("{indexes} of term {}", run[0].term)
    }))
}

fn verb_and_pronoun(entries: &[&TableEntry]) -> (&'static str, &'static str) {
    match entries {
        [_] => ("is", "it"),
        _ => ("are", "them"),
    }
}
