//! What the command `inspect` says about a data directory, in the server and in the tools.

use super::{FileCheck, Inspection, Part, SegmentPart, SnapshotPart, inspect};
use crate::{DirectoryError, DirectoryReader, DiskError};
use flotilla_types::terminal::one_line;
use flotilla_types::words::count_in_digits;
use serde::Serialize;
use std::path::Path;

/// The inspection of a data directory. Its serialization is the output of `inspect --json`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DirectoryInspection {
    pub directory: String,
    /// The process of the server that runs in the directory.
    pub in_use_by: Option<String>,
    /// Whether there are no problems.
    pub sound: bool,
    #[serde(flatten)]
    pub inspection: Inspection,
}

#[derive(Debug, thiserror::Error)]
pub enum InspectError {
    #[error(transparent)]
    Directory(#[from] DirectoryError),
    #[error("can't read {path}: {error}")]
    Unreadable { path: String, error: DiskError },
    #[error(
        "can't read {path} ({holder} is using it and may have removed the file: try again): {error}"
    )]
    InUse {
        path: String,
        holder: String,
        error: DiskError,
    },
    #[error(
        "{path} is not a data directory of a Flotilla server: it contains no log \
         (wal-00000001.log, ...) and no snapshot"
    )]
    NoData { path: String },
}

impl DirectoryInspection {
    /// Checks every record and checksum, and changes nothing. A server may be running in the
    /// directory. `verify` only adds the result of each file's check; the verdict does not depend
    /// on it.
    ///
    /// # Errors
    /// The directory can't be read, or no server wrote to it.
    pub fn of(directory: &Path, verify: bool) -> Result<DirectoryInspection, InspectError> {
        let path = directory.display().to_string();
        let disk = DirectoryReader::open(directory)?;
        let in_use_by = disk.holder().map(ToString::to_string);

        match (inspect(&disk, true), in_use_by) {
            (Ok(inspection), in_use_by) if inspection.is_of_a_server() => Ok(DirectoryInspection {
                directory: path,
                in_use_by,
                sound: inspection.problems.is_empty(),
                inspection: Inspection {
                    checks: if verify { inspection.checks } else { None },
                    ..inspection
                },
            }),
            (Ok(_), _) => Err(InspectError::NoData { path }),
            (Err(error), Some(holder)) => Err(InspectError::InUse {
                path,
                holder,
                error,
            }),
            (Err(error), None) => Err(InspectError::Unreadable { path, error }),
        }
    }

    /// The output of `inspect`.
    #[must_use]
    pub fn text(&self) -> String {
        text(&self.directory, self.in_use_by.as_deref(), &self.inspection)
    }
}

fn text(path: &str, holder: Option<&str>, inspection: &Inspection) -> String {
    let mut lines = vec![one_line(path)];
    lines.push(match &inspection.owner {
        Some(owner) => format!(
            "  n{} of cluster {}, incarnation {}",
            owner.node, owner.cluster, owner.incarnation
        ),
        None => "  unknown server: no file contains its id".into(),
    });
    if let Some(holder) = holder.map(one_line) {
        lines.push(format!(
            "  in use by {holder}, so the files may change during inspection"
        ));
    }
    if let Some(state) = &inspection.recovery {
        let vote = state
            .vote
            .map_or("no vote".into(), |n| format!("vote for n{n}"));
        let snapshot = state.snapshot.map_or("none".into(), |at| at.to_string());
        lines.push(format!(
            "  term {}, {vote}; snapshot {snapshot}, committed {}, log up to {}",
            state.term, state.commit, state.last
        ));
    }

    let report = inspection.report.iter().map(|found| {
        let rule = &found.rule;
        format!("{} [{}: {}]", found.text(), rule.name, rule.source)
    });
    section(&mut lines, "Recovery", report);
    section(&mut lines, "Log", inspection.segments.iter().map(segment));
    section(
        &mut lines,
        "Snapshots",
        inspection.snapshots.iter().map(snapshot),
    );
    section(
        &mut lines,
        "Quarantined",
        inspection.quarantine.iter().map(part),
    );
    section(
        &mut lines,
        "Other files",
        inspection.others.iter().map(part),
    );
    let checks = inspection.checks.iter().flatten().map(FileCheck::text);
    section(&mut lines, "Checked", checks);
    section(&mut lines, "Problems", inspection.problems.iter().cloned());

    let verdict = if inspection.problems.is_empty() {
        "Sound: every record and checksum is correct."
    } else {
        "Not sound: see the problems above."
    };
    lines.push(format!("\n{verdict}\n"));
    lines.join("\n")
}

/// Appends a title and its indented items, or nothing if there are no items.
fn section(lines: &mut Vec<String>, title: &str, items: impl Iterator<Item = String>) {
    let before = lines.len();
    lines.extend(items.map(|item| format!("  {}", one_line(&item))));
    if lines.len() > before {
        lines.insert(before, format!("\n{title}"));
    }
}

fn segment(part: &SegmentPart) -> String {
    let entries = match (part.first, part.last) {
        (Some(first), Some(last)) => format!("entries {first} to {last}"),
        _ => "no entries".into(),
    };
    let rest = part.bytes - part.valid;
    let rest = if rest == 0 {
        String::new()
    } else {
        format!(", {rest} of them after the intact records")
    };
    format!(
        "{}: {entries}, {}, {}{rest}",
        part.file,
        count_in_digits(part.records, "record"),
        count_in_digits(part.bytes, "byte")
    )
}

fn snapshot(part: &SnapshotPart) -> String {
    let covers = part.covers.map_or("unreadable".into(), |(index, term)| {
        format!("up to entry {index} of term {term}")
    });
    let file = &part.file;
    let bytes = count_in_digits(part.bytes, "byte");
    let status = part.place;
    format!("{file}: {covers}, {bytes}, {status}")
}

fn part(found: &Part) -> String {
    format!("{}: {}", found.file, count_in_digits(found.bytes, "byte"))
}
