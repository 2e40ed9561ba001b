//! Puts the findings of recovery into words. The numbers come from the finding, and the general
//! reason from its row in `cases.rs`.

use super::cases::Outcome;
use super::record::Identity;
use super::report::{AsideReason, Finding};
use flotilla_types::words::{count, ends, entries, entry, sentence};
use flotilla_types::{Index, NodeId};
use serde::Serialize;

/// A [`Finding`] in words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Explanation {
    pub caption: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    pub rule: Rule,
}

/// The case of recovery, and the source of its outcome.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Rule {
    pub name: &'static str,
    pub source: &'static str,
}

impl Explanation {
    /// Caption and reason as one string.
    pub(super) fn text(&self) -> String {
        match &self.reason {
            Some(reason) => format!("{} {reason}", self.caption),
            None => self.caption.clone(),
        }
    }
}

impl Finding {
    /// Explains the finding. `node` is the server that recovers.
    #[must_use]
    pub fn in_words(&self, node: NodeId) -> Explanation {
        let row = self.case().row();
        let (caption, details) = describe(node, self);
        let general_reason = (row.outcome != Outcome::Used).then(|| row.explanation.to_string());
        let reason: Vec<String> = details.into_iter().chain(general_reason).collect();
        Explanation {
            caption,
            reason: (!reason.is_empty()).then(|| reason.join(" ")),
            rule: Rule {
                name: row.situation.trim_end_matches('.'),
                source: row.source,
            },
        }
    }
}

/// Returns the caption of a finding, and a sentence with its numbers if it has any.
fn describe(node: NodeId, finding: &Finding) -> (String, Option<String>) {
    match finding {
        Finding::NeverRan => (format!("{node} starts with an empty disk."), None),
        Finding::DataMissing { given } => (
            format!("{node}'s disk is empty, but {node} has run before."),
            Some(format!(
                "{node} renews its identity: it is now incarnation {given}."
            )),
        ),
        Finding::TakenBack { cluster, files } => (
            format!("{node} takes back its own files."),
            Some(format!(
                "A start as cluster {cluster} had set {} aside.",
                count(*files, "file", "files")
            )),
        ),
        Finding::Diverged => (
            format!("{node} finds a note: its data differs from a majority's."),
            None,
        ),
        Finding::Superseded { by } => (
            format!("{node} finds a note: the cluster no longer accepts this data."),
            Some(format!(
                "It accepts {node} only as incarnation {by} or later."
            )),
        ),
        Finding::OtherCluster { cluster } => (
            format!("{node} sets its data aside: it belongs to another cluster."),
            Some(format!("The other cluster is {cluster}.")),
        ),
        Finding::StraySegment { file, found } => (
            format!("{node} finds {file}, which is not part of its log."),
            Some(format!("The file belongs to {found}.")),
        ),
        Finding::SegmentRead {
            file,
            records,
            entries: held,
        } => (
            format!("{node} reads {file}."),
            Some(format!(
                "It has {} and {}.",
                count(*records, "record", "records"),
                held.map_or("no entries".into(), |(first, last)| entries(first, last))
            )),
        ),
        Finding::TornTail { file, valid, lost } => (
            format!("{node} ignores the last {lost} bytes of {file}."),
            Some(format!("The intact part ends at byte {valid}.")),
        ),
        Finding::SegmentUnfinished { file, bytes } => (
            format!("{node} ignores {file}: its header is incomplete."),
            Some(format!("The file has only {bytes} bytes.")),
        ),
        Finding::Damaged {
            file,
            offset,
            fault,
            ..
        } => (
            format!("{file} on {node}'s disk is damaged."),
            Some(format!(
                "{} The damage starts at byte {offset}.",
                sentence(fault)
            )),
        ),
        Finding::SegmentMissing { file, .. } => {
            (format!("{file} is missing on {node}'s disk."), None)
        }
        Finding::HardStateFound(state) => (
            format!("{node} is in term {}, as before.", state.term),
            Some(match state.vote {
                None => "It has not voted in this term.".into(),
                Some(vote) => format!("It has voted for {vote} in this term."),
            }),
        ),
        Finding::TermBehind { found, term } => (
            format!("{node}'s disk lacks its latest term."),
            Some(format!(
                "It has {}, but recorded only term {term}.",
                entry(*found)
            )),
        ),
        Finding::NewIncarnation { term, incarnation } => (
            format!("{node} continues in term {term} without a vote."),
            Some(format!("It is now incarnation {incarnation}.")),
        ),
        Finding::EntriesFound { first, last } => (
            format!("{node}'s log has {}.", entries(first.index, last.index)),
            Some(format!("It {}.", ends(*last))),
        ),
        Finding::CommitBeyondLog { commit, last } => (
            format!("{node} lacks committed entries."),
            Some(format!(
                "Entry {commit} is committed, but its log ends at entry {last}."
            )),
        ),
        Finding::CommitRaised { from, to } => (
            format!("{node} learns from its snapshot that entry {to} is committed."),
            Some(format!("Before, it knew that only up to entry {from}.")),
        ),
        Finding::Ready {
            snapshot,
            commit,
            last,
        } => (
            match last.0 {
                0 => format!("{node} has read its disk: its log is empty."),
                _ => format!("{node} has read its disk: its log ends at entry {last}."),
            },
            (last.0 > 0).then(|| snapshot_and_commit(*snapshot, *commit)),
        ),
        Finding::LogMissing { snapshots } => (
            format!(
                "{node} finds no log, only {}.",
                count(*snapshots, "snapshot", "snapshots")
            ),
            None,
        ),
        Finding::SnapshotUsed {
            covers,
            bytes,
            former,
        } => (
            format!(
                "{node} starts with its snapshot, which ends at entry {}.",
                covers.index
            ),
            Some({
                let wrote = former.map(|former| format!(" Incarnation {former} wrote it."));
                format!(
                    "The snapshot has {bytes} bytes, and its last entry is from term {}.{}",
                    covers.term,
                    wrote.unwrap_or_default()
                )
            }),
        ),
        Finding::SnapshotMissing { covers, file } => (
            format!("A snapshot is missing on {node}'s disk."),
            Some(format!(
                "It covered everything up to {}, and was called {file}.",
                entry(*covers)
            )),
        ),
        Finding::LogReplaced { covers, entries } => (
            format!(
                "{node} ignores {} that a snapshot has replaced.",
                count(*entries, "entry", "entries")
            ),
            Some(format!(
                "The snapshot covers everything up to {}.",
                entry(*covers)
            )),
        ),
        Finding::SnapshotAhead { covers, last } => (
            format!("{node}'s snapshot covers more than its log has."),
            Some(format!(
                "The snapshot covers everything up to {}, and the log {}.",
                entry(*covers),
                ends(*last)
            )),
        ),
        Finding::SnapshotTermBehind { covers, last } => (
            format!("{node}'s snapshot and log contradict each other."),
            Some(format!(
                "The snapshot covers everything up to {}, and the log {}.",
                entry(*covers),
                ends(*last)
            )),
        ),
        Finding::SnapshotConflict { covers, held } => (
            format!("{node}'s snapshot and log contradict each other."),
            Some(format!(
                "The snapshot covers everything up to {}, and the log has {}.",
                entry(*covers),
                entry(*held)
            )),
        ),
        Finding::Gap { covered, first } => (
            format!(
                "{node} lacks {} between its snapshot and its log.",
                entries(covered.plus(1), Index(first.0.saturating_sub(1)))
            ),
            None,
        ),
        Finding::IntactPartKept {
            covers,
            entries,
            file,
        } => {
            let snapshot = (covers.index.0 > 0)
                .then(|| format!("the snapshot that ends at {}", entry(*covers)));
            let entries = (*entries > 0).then(|| count(*entries, "entry", "entries"));
            let kept: Vec<String> = snapshot.into_iter().chain(entries).collect();
            if kept.is_empty() {
                (
                    format!("{node} starts an empty log."),
                    Some(format!("{file} is its first file.")),
                )
            } else {
                (
                    format!("{node} starts a new log with everything that is intact."),
                    Some(format!("{file} begins with {}.", kept.join(" and "))),
                )
            }
        }
        Finding::SetAside {
            file,
            quarantine,
            why,
        } => {
            let (what, because, more) = describe_quarantine(node, why);
            let renamed = format!("{file} is now called {quarantine}.");
            (
                format!("{node} sets {what} aside: {because}."),
                Some(match more {
                    None => renamed,
                    Some(more) => format!("{more} {renamed}"),
                }),
            )
        }
    }
}

/// Says how far the snapshot and the committed entries reach.
fn snapshot_and_commit(snapshot: Index, commit: Index) -> String {
    let snapshot = match snapshot.0 {
        0 => "It has no snapshot".into(),
        _ => format!("Its snapshot covers everything up to entry {snapshot}"),
    };
    match commit.0 {
        0 => format!("{snapshot}, and knows of no committed entry."),
        _ => format!("{snapshot}, and entry {commit} is committed."),
    }
}

/// Returns what is quarantined and why, and the numbers where there are any.
fn describe_quarantine(
    node: NodeId,
    why: &AsideReason,
) -> (&'static str, &'static str, Option<String>) {
    match why {
        AsideReason::ObsoleteNote => ("an old note", "it no longer matters", None),
        AsideReason::OtherCluster => ("a file", "it belongs to another cluster", None),
        AsideReason::Stray | AsideReason::BesideTakenBack => {
            ("a file", "it is not part of its log", None)
        }
        AsideReason::EarlierIncarnation => {
            ("an old log file", "its content is in the new log", None)
        }
        AsideReason::OldLog => ("its old log", "it starts a new one", None),
        AsideReason::DamageCovered => ("a damaged file", "its snapshot covers it", None),
        AsideReason::SnapshotUnnamed => ("a snapshot", "its log doesn't name it", None),
        AsideReason::SnapshotUnfinished => ("a snapshot", "it is not complete", None),
        AsideReason::SnapshotForeign { found } => (
            "its snapshot",
            match found {
                Identity { node: other, .. } if *other != node => "it belongs to another server",
                Identity { .. } => "it belongs to another cluster",
            },
            Some(format!("It belongs to {found}.")),
        ),
        AsideReason::SnapshotDamaged { error } => {
            ("its snapshot", "it is damaged", Some(sentence(error)))
        }
    }
}
