//! Compares the answers with all runs of a small cluster. The model here goes forward, term by
//! term, and shares no code with the answers.

use super::super::{Fate, LogTable, TableRow};
use flotilla_types::{NodeId, Term};
use std::collections::{BTreeMap, BTreeSet};

type Log = Vec<u64>;
/// The logs are sorted, because the order of the servers makes no difference.
type Logs = Vec<Log>;

fn wins(logs: &Logs, own: &Log) -> bool {
    let votes = logs
        .iter()
        .filter(|log| (log.last(), log.len()) <= (own.last(), own.len()));
    2 * votes.count() > logs.len()
}

/// Lists all ways to give each server one of its choices.
fn combinations(choices: impl Iterator<Item = Vec<Log>>) -> BTreeSet<Logs> {
    choices.fold(BTreeSet::from([Logs::new()]), |all, choices| {
        let mut longer = BTreeSet::new();
        for logs in all {
            for choice in &choices {
                let mut logs = logs.clone();
                logs.insert(logs.partition_point(|log| log < choice), choice.clone());
                longer.insert(logs);
            }
        }
        longer
    })
}

/// Lists all that `term` can make of `logs`: a server may win, add entries, and send each follower
/// any prefix of its log.
fn after_term(logs: &Logs, term: u64, max_length: usize) -> BTreeSet<Logs> {
    let mut all = BTreeSet::from([logs.clone()]);
    for leader in (0..logs.len())
        .filter(|&server| wins(logs, &logs[server]) && !logs[..server].contains(&logs[server]))
    {
        for length in logs[leader].len()..=max_length {
            let mut own = logs[leader].clone();
            own.resize(length, term);
            all.extend(combinations(logs.iter().enumerate().map(
                |(server, log)| {
                    if server == leader {
                        return vec![own.clone()];
                    }
                    let sent = (1..=length).map(|end| own[..end].to_vec());
                    sent.filter(|sent| !log.starts_with(sent))
                        .chain([log.clone()])
                        .collect()
                },
            )));
        }
    }
    all
}

/// Renumbers the terms as 1, 2, 3 and so on. Only their order matters, so the futures are finite.
fn renumbered(logs: &Logs) -> Logs {
    let terms: BTreeSet<u64> = logs.iter().flatten().copied().collect();
    let rank = |term: &u64| terms.range(..=term).count() as u64;
    logs.iter()
        .map(|log| log.iter().map(rank).collect())
        .collect()
}

fn shared_length(a: &Log, b: &Log) -> usize {
    a.iter().zip(b).take_while(|(a, b)| a == b).count()
}

/// For each state that any number of terms can reach, counts its entries that all future leaders
/// have.
fn kept_forever(servers: usize, max_length: usize) -> BTreeMap<Logs, usize> {
    let mut successors: BTreeMap<Logs, BTreeSet<Logs>> = BTreeMap::new();
    let mut kept = BTreeMap::new();
    let mut open = BTreeSet::from([vec![Log::new(); servers]]);
    while let Some(logs) = open.pop_first() {
        let next = after_term(&logs, u64::MAX, max_length);

        // These entries are common to all who can win now or after one more term.
        let first = logs
            .iter()
            .find(|log| wins(&logs, log))
            .expect("the newest log wins");
        let winners = next
            .iter()
            .flat_map(|logs| logs.iter().filter(|log| wins(logs, log)));
        let common = winners.map(|log| shared_length(first, log)).min();
        kept.insert(logs.clone(), common.expect("the newest log wins"));

        let next: BTreeSet<Logs> = next.iter().map(renumbered).collect();
        open.extend(
            next.iter()
                .filter(|logs| !kept.contains_key(*logs))
                .cloned(),
        );
        successors.insert(logs, next);
    }

    loop {
        let before = kept.clone();
        for (logs, count) in &mut kept {
            *count = successors[logs]
                .iter()
                .map(|next| before[next])
                .fold(*count, usize::min);
        }
        if kept == before {
            return kept;
        }
    }
}

fn table(logs: &Logs, term: u64) -> LogTable {
    let row = |log: &Log| TableRow {
        name: String::new(),
        terms: log.iter().copied().map(Term).collect(),
        is_down: false,
    };
    LogTable {
        term: Term(term),
        rows: logs.iter().map(row).collect(),
    }
}

/// Plays the history that was found for a table, if there is one, and returns the logs at its end.
fn replay(table: &LogTable) -> Option<Logs> {
    let mut logs = vec![Log::new(); table.rows.len()];
    for step in table.history().ok()? {
        let leader = step.leader.0 as usize - 1;
        assert!(wins(&logs, &logs[leader]), "{table}");
        if let Some((first, last)) = step.added {
            logs[leader].extend((first.0..=last.0).map(|_| step.term.0));
        }
        for (index, followers) in step.copies {
            for follower in followers {
                logs[follower.0 as usize - 1] = logs[leader][..index.0 as usize].to_vec();
            }
        }
    }
    Some(logs)
}

#[test]
fn a_small_table_is_possible_exactly_if_a_run_produces_it() {
    for (servers, max_length, terms) in [(1, 3, 3), (2, 3, 3), (3, 3, 4), (4, 2, 4), (5, 2, 4)] {
        let mut reached = BTreeSet::from([vec![Log::new(); servers]]);
        let mut rising = vec![Log::new()];
        for term in 1..=terms {
            reached = reached
                .iter()
                .flat_map(|logs| after_term(logs, term, max_length))
                .collect();
            let extended = |log: Log| {
                (0..=max_length - log.len())
                    .map(move |added| [log.clone(), vec![term; added]].concat())
            };
            rising = rising.into_iter().flat_map(extended).collect();

            for logs in combinations(std::iter::repeat_n(rising.clone(), servers)) {
                let table = table(&logs, term);
                assert_eq!(replay(&table).as_ref(), reached.get(&logs), "{table}");
            }
        }
    }
}

#[test]
fn winners_and_fates_agree_with_all_futures_of_every_small_table() {
    for (servers, max_length) in [(1, 3), (2, 3), (3, 3), (4, 2), (5, 2)] {
        let mut entries = 0;
        let mut undecided = 0;
        for (logs, kept) in kept_forever(servers, max_length) {
            let table = table(&logs, 100);
            for (node, log) in (1..).map(NodeId).zip(&logs) {
                assert_eq!(table.can_win(node), wins(&logs, log), "{table}");
            }

            for entry in table.entries() {
                let at = entry.position.index.0 as usize - 1;
                let loses_it =
                    |log: &Log| wins(&logs, log) && log.get(at) != Some(&entry.position.term.0);
                let is_right = match entry.fate {
                    Fate::CanBeLost { winner } => loses_it(&logs[winner.0 as usize - 1]),
                    Fate::Safe => !logs.iter().any(loses_it) && at < kept,
                    Fate::Undecided => !logs.iter().any(loses_it),
                };
                assert!(is_right, "{entry:?} in\n{table}");
                entries += 1;
                undecided += usize::from(entry.fate == Fate::Undecided);
            }
        }

        // An entry on exactly half of the servers is often undecided.
        assert!(
            servers % 2 == 0 || undecided * 100 < entries,
            "{undecided} of {entries}"
        );
    }
}
