//! `inspect` with several directories: says whether they share one history, conflict, or are too
//! far apart to tell, and how to keep each history.

use super::NOT_READY_AT_START;
use super::differences::{Contents, Differences};
use crate::cli::args::print;
use crate::cli::stopped_server::StoppedServer;
use crate::format::{exact_date, shell_word};
use anyhow::{Context, Result, bail, ensure};
use flotilla_raft::ReportedEntry;
use flotilla_replica::{Comparison, DiskHistory, Doubt, Side, Verdict};
use flotilla_storage::DirectoryReader;
use flotilla_storage::inspection::InspectError;
use flotilla_types::terminal::one_line;
use flotilla_types::words::{count_in_digits, list};
use serde::Serialize;
use std::fmt;
use std::path::PathBuf;

/// The error for [`Verdict::CannotTell`], which has an exit code of its own.
#[derive(Debug, thiserror::Error)]
#[error("can't tell whether the directories share one history")]
pub struct CannotTell;

/// The result, as `--json` prints it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Report {
    verdict: Verdict,
    directories: Vec<Directory>,
    /// The lowest and the highest index at which the first difference may be.
    fork: Option<(u64, u64)>,
    sides: Vec<SideReport>,
    /// What the directories don't show.
    doubts: Vec<String>,
    /// Whether two of the sides may be one.
    #[serde(skip)]
    has_uncompared_sides: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Directory {
    path: String,
    /// `None` if it has no data.
    node: Option<u32>,
    commit: u64,
    last: u64,
    last_term: u64,
    /// Why its server would withhold its vote.
    #[serde(skip_serializing_if = "Option::is_none")]
    not_ready: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct SideReport {
    /// The servers that have this history or a prefix of it.
    servers: Vec<String>,
    most_complete: String,
    commit: u64,
    last_write: Option<String>,
    /// The time of the last entry, which stands in if the last write is only in a snapshot.
    last_entry: Option<String>,
    #[serde(flatten)]
    differences: Differences,
    #[serde(skip_serializing_if = "Option::is_none")]
    missing: Option<ReportedEntry>,
    steps: Vec<String>,
}

/// The directories that have data, and their histories in the same order.
struct Compared {
    servers: Vec<StoppedServer>,
    histories: Vec<DiskHistory>,
}

/// Compares the directories, and fails unless they are known to share one history.
pub(super) fn compare(paths: &[PathBuf], json: bool) -> Result<()> {
    let mut servers = Vec::new();
    for path in paths {
        let shown = path.display().to_string();
        ensure!(
            !path.is_file(),
            "{shown} is a file, but only data directories can be compared. Inspect a backup alone"
        );
        let disk = DirectoryReader::open(path).map_err(InspectError::Directory)?;
        servers.extend(StoppedServer::of(path, disk)?);
    }

    let read = |server: &StoppedServer| match server.history(&servers) {
        Err(error) if error.is::<InspectError>() => Err(error),
        history => history.with_context(|| format!("can't read {}", server.path.display())),
    };
    let histories = servers.iter().map(read).collect::<Result<Vec<_>>>()?;
    let directories = Vec::from_iter(paths.iter().map(|path| {
        let disk = servers.iter().position(|server| server.path == *path);
        Directory::of(
            path.display().to_string(),
            disk.map(|disk| &histories[disk]),
        )
    }));

    let comparison = Comparison::of(&histories);
    ensure!(
        !comparison.sides.is_empty(),
        "none of these directories has a log entry: name the servers' data directories"
    );
    let compared = Compared { servers, histories };
    let doubts = comparison.doubts.iter();
    let report = Report {
        verdict: comparison.verdict(),
        has_uncompared_sides: (doubts.clone())
            .any(|doubt| matches!(doubt, Doubt::TooFarApart { .. })),
        directories,
        fork: (comparison.fork.as_ref()).map(|fork| (fork.start().0, fork.end().0)),
        sides: compared.sides(&comparison.sides)?,
        doubts: doubts.map(|doubt| compared.doubt(*doubt)).collect(),
    };

    print(&if json {
        format!("{:#}\n", serde_json::to_value(&report)?)
    } else {
        report.to_string()
    });
    match report.verdict {
        Verdict::OneHistory => Ok(()),
        Verdict::Conflict => bail!("the histories conflict"),
        Verdict::CannotTell => bail!(CannotTell),
        Verdict::EntryMissing => bail!("a committed entry is missing"),
    }
}

impl Directory {
    fn of(path: String, history: Option<&DiskHistory>) -> Directory {
        let last = history.map(|history| history.last).unwrap_or_default();
        Directory {
            path,
            node: history.map(|history| history.identity.node.0),
            commit: history.map_or(0, |history| history.commit.0),
            last: last.index.0,
            last_term: last.term.0,
            not_ready: (history.and_then(DiskHistory::withheld_vote)).map(|why| why.to_string()),
        }
    }
}

impl Compared {
    fn sides(&self, sides: &[Side]) -> Result<Vec<SideReport>> {
        // Each cache is dropped before the next one is loaded.
        let load = |side: &Side| Ok(Contents::of(&self.servers[side.most_complete].cache()?));
        let contents = sides.iter().map(load).collect::<Result<Vec<_>>>()?;

        let report = |(side, own): (&Side, &Contents)| {
            let last_write = self.histories[side.most_complete].last_write;
            SideReport {
                servers: self.servers_of(side),
                most_complete: self.path(side.most_complete),
                commit: side.commit.0,
                last_write: last_write
                    .and_then(|time| own.calendar_time(time))
                    .map(exact_date),
                last_entry: own.calendar_time(own.time).map(exact_date),
                differences: own.differences(&contents),
                missing: side.missing,
                steps: self.steps(side, sides.len() > 1),
            }
        };
        Ok(sides.iter().zip(&contents).map(report).collect())
    }

    fn servers_of(&self, side: &Side) -> Vec<String> {
        let mut nodes = Vec::from_iter(
            side.disks
                .iter()
                .map(|disk| self.histories[*disk].identity.node),
        );
        nodes.sort();
        nodes.dedup();
        nodes.iter().map(ToString::to_string).collect()
    }

    fn path(&self, disk: usize) -> String {
        self.servers[disk].path.display().to_string()
    }

    /// Returns what an operator must do to keep a side.
    fn steps(&self, side: &Side, is_forked: bool) -> Vec<String> {
        let stop = "Stop all servers, and keep their supervisor from restarting them.".into();
        let servers = list(self.servers_of(side));
        if side.can_restart && !is_forked {
            return vec!["Start the servers with their data directories.".into()];
        }
        if side.can_restart {
            return vec![
                stop,
                format!("Start {servers} with their data directories."),
                "Start every other server with a new, empty `dir`, with all members in `servers`, \
                 and without `init`. Keep its old directory."
                    .into(),
            ];
        }

        let path = shell_word(&self.path(side.most_complete));
        vec![
            stop,
            "Give each server a configuration file, <NEW_CONFIG>, with an empty `dir`, and with one \
             new `cluster` id for all."
                .into(),
            format!("On one server: flotilla rescue {path} --config <NEW_CONFIG> --yes"),
            "Copy rescued.backup to each other server, and there: flotilla restore rescued.backup \
             --config <NEW_CONFIG>"
                .into(),
            "On every server: flotilla serve --config <NEW_CONFIG>".into(),
        ]
    }

    fn doubt(&self, doubt: Doubt) -> String {
        match doubt {
            Doubt::TooFarApart { disk, other } => format!(
                "{} and {} are too far apart to compare, so they may have different histories.",
                self.path(disk),
                self.path(other)
            ),
            Doubt::Replaced { disk, from } => format!(
                "From entry {from} on, {} has other entries, which it doesn't record as committed. \
                 Raft replaces them. They may have been acknowledged only if a majority has lost \
                 data.",
                self.path(disk)
            ),
            Doubt::Missing { voter } => {
                format!(
                    "No data of the voter {voter} was compared. It may have more, or another history."
                )
            }
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for directory in &self.directories {
            writeln!(f, "{directory}")?;
        }

        let count = self.sides.len();
        match self.fork {
            None if self.verdict != Verdict::CannotTell => {
                writeln!(f, "\nThese directories share one history.")?;
            }
            None => writeln!(
                f,
                "\nCan't tell whether these directories share one history, so each possible one \
                 is listed. If no server was ever started from an old copy, the shorter ones only \
                 lag, and history 1 has everything."
            )?,
            Some((first, last)) => {
                let up_to = if self.has_uncompared_sides {
                    "up to "
                } else {
                    ""
                };
                let or_before = if first < last { " or before" } else { "" };
                writeln!(
                    f,
                    "\nThere are {up_to}{count} histories, which fork at entry {last}{or_before}."
                )?;
            }
        }

        let named = |number: usize| match count {
            1 => "it".to_owned(),
            _ => format!("history {number}"),
        };
        for (side, number) in self.sides.iter().zip(1..) {
            writeln!(f, "\nHistory {number}, on {}:\n{side}", list(&side.servers))?;
            if count > 1 {
                writeln!(f, "  {}", side.differences)?;
            }
        }

        if !self.doubts.is_empty() {
            writeln!(f, "\nNot known:")?;
            for doubt in &self.doubts {
                writeln!(f, "  {}", one_line(doubt))?;
            }
        }

        for (side, number) in self.sides.iter().zip(1..) {
            writeln!(f, "\nTo keep {}:", named(number))?;
            for (step, number) in side.steps.iter().zip(1..) {
                writeln!(f, "  {number}. {}", one_line(step))?;
            }
        }
        Ok(())
    }
}

impl fmt::Display for Directory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Directory {
            commit,
            last,
            last_term,
            ..
        } = self;
        let path = one_line(&self.path);
        match self.node.filter(|_| *last > 0) {
            Some(node) => write!(
                f,
                "{path}: n{node} ends at entry {last} of term {last_term}, and has committed up to {commit}"
            ),
            None => write!(f, "{path}: no entries"),
        }?;
        match &self.not_ready {
            Some(why) => write!(f, "\n  {NOT_READY_AT_START}: {why}"),
            None => Ok(()),
        }
    }
}

impl fmt::Display for SideReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "  Committed up to entry {}. ", self.commit)?;
        match (&self.last_write, &self.last_entry) {
            (Some(time), _) => writeln!(f, "The last write was at {time}.")?,
            (None, Some(time)) => writeln!(f, "The last write was no later than {time}.")?,
            (None, None) => writeln!(f, "The time of the last write is not known.")?,
        }
        write!(
            f,
            "  The most complete directory is {}, with {}.",
            one_line(&self.most_complete),
            count_in_digits(self.differences.keys, "key")
        )?;

        let Some(ReportedEntry { by, entry, .. }) = self.missing else {
            return Ok(());
        };
        write!(
            f,
            "\n  None of these directories has entry {} of term {}, which {by} has reported as \
             committed. If another one has it, compare that too. Otherwise the steps below give up \
             the missing writes.",
            entry.index, entry.term
        )
    }
}
