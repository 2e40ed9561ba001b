//! Describes the third phase of a recovery, after reading and comparing: which data the server
//! starts with, and which files it quarantines.

use crate::cluster::short_name;
use crate::explain::{entries as entries_text, list, size};
use crate::frame::logs::entries::{push, range_text, within};
use crate::frame::logs::files::Files;
use crate::model::{
    BarLook, BarView, EntriesLook, EntriesView, LogRow, LogRowKind, RecoveryPhase, Tone,
};
use flotilla_storage::cases::Case;
use flotilla_storage::{AsideReason, Completeness, Disk, Finding, Recovered, RecoveryError};
use flotilla_types::{ClusterId, Index, NodeId, Position};

fn phase(caption: String, text: Vec<String>, rows: Vec<LogRow>) -> RecoveryPhase {
    RecoveryPhase {
        title: "Decide what to use".into(),
        caption,
        table: Vec::new(),
        text,
        rows,
    }
}

/// Describes a refusal to start. `marked` are the rows of the comparison phase.
pub(super) fn refused(node: NodeId, error: &RecoveryError, marked: &[LogRow]) -> RecoveryPhase {
    let mut rows = marked.to_vec();
    for row in rows.iter_mut().filter(|row| row.tone != Tone::Plain) {
        row.note = "start refused; nothing changed".into();
        row.tone = Tone::Bad;
    }
    let text = vec![
        "It uses nothing, and changes nothing.".into(),
        error.case().row().explanation.into(),
    ];
    phase(
        format!("{node} refuses to start, and changes nothing."),
        text,
        rows,
    )
}

/// Describes a successful start. Also returns the rows of the files that are quarantined.
pub(super) fn started(
    disk: &dyn Disk,
    files: &Files,
    recovered: &Recovered,
    most_severe: Case,
) -> (RecoveryPhase, Vec<LogRow>) {
    let node = recovered.identity.node;
    let quarantined: Vec<(&str, &AsideReason)> = quarantined_files(recovered).collect();
    let is_quarantined = |name: &str| quarantined.iter().any(|(file, _)| *file == name);
    let sizes = disk
        .list()
        .into_iter()
        .filter(|info| is_quarantined(&info.name));
    let bytes = size(sizes.map(|info| info.len).sum());
    let amount = match quarantined.len() {
        1 => format!("1 file, {bytes}"),
        many => format!("{many} files, {bytes}"),
    };
    let mut quarantine_rows = quarantine_rows(&files.only(is_quarantined), &quarantined, recovered);
    if let Some(first) = quarantine_rows.first_mut() {
        first.note = format!("{amount}; nothing deleted");
    }

    let on_hold = recovered.completeness != Completeness::Complete;
    if !on_hold
        && let [(_, AsideReason::SnapshotUnnamed)] = &quarantined[..]
        && let [row] = &mut quarantine_rows[..]
        && let [bar] = &mut row.bars[..]
        && bar.last > covered(recovered).0
    {
        // Label the snapshot as interrupted, to tell it from the equal one that the server soon
        // takes.
        *bar = BarView::new(
            Index(bar.last),
            format!("interrupted snapshot to {}", bar.last),
            BarLook::Unusable,
        );
        row.note = "the crash came before the log named it".into();
    }

    let own = own_row(recovered);
    let kept = kept(recovered);
    let caption = match (&kept, quarantined.is_empty(), on_hold) {
        (None, false, _) => format!("{node} sets the data aside and deletes nothing."),
        (None, true, true) => format!("{node} starts empty, with its vote on hold."),
        (Some(_), _, true) => format!("{node} keeps what it can trust, and puts its vote on hold."),
        (Some(_), false, false) => {
            format!("{node} sets aside what it can't use, and keeps the rest.")
        }
        (_, true, false) => format!("{node} continues with what is intact. Its vote still counts."),
    };

    let mut decided = match kept {
        Some(kept) => format!("It keeps {kept}."),
        None => "It starts with an empty log.".into(),
    };
    if !quarantined.is_empty() {
        decided += &format!(" It sets aside {amount}.");
    }
    if on_hold {
        decided += " It may have lost data, so its vote is on hold.";
    }

    let mut text = vec![decided];
    // Add the explanation of the most severe case, except for another cluster's data, where it
    // would only repeat the text above.
    if most_severe != Case::OtherCluster {
        text.push(most_severe.row().explanation.into());
    }
    let rows = [vec![own], quarantine_rows.clone()].concat();
    (phase(caption, text, rows), quarantine_rows)
}

/// Describes a start in which an injected bug trusts a snapshot without checking it.
pub(super) fn trusted(
    recovered: &Recovered,
    covers: Position,
    cluster: ClusterId,
) -> RecoveryPhase {
    let node = recovered.identity.node;
    let last = covers.index;
    let mut rows = vec![own_row(recovered)];
    let consequence = if cluster == recovered.identity.cluster {
        rows[0].note = "may vote, as if nothing were missing".into();
        rows[0].tone = Tone::Bad;
        "It may vote at once, although it may have lost entries that it had acknowledged.".into()
    } else {
        skip_to(&mut rows[0], last.min(recovered.commit));
        let owner = format!("cluster {}", short_name(cluster));
        rows.push(LogRow {
            kind: LogRowKind::Cache,
            bars: vec![BarView::foreign(last, "snapshot", owner)],
            applied: Some(last.0),
            note: format!("takes every entry to {last} as applied"),
            tone: Tone::Bad,
            ..LogRow::default()
        });
        format!("It believes that it has applied every entry to {last}, so it will skip them all.")
    };

    let caption = format!("{node} trusts the snapshot. This is the injected bug.");
    let text = vec![
        format!("It fills its cache from the snapshot to entry {last}."),
        consequence,
    ];
    phase(caption, text, rows)
}

/// Shows that the entries of a row up to `last` are never applied.
fn skip_to(row: &mut LogRow, last: Index) {
    let mut skipped = within(&row.entries, 0, last.0);
    let Some(oldest) = skipped.first() else {
        return;
    };
    row.note = format!("skips {}", range_text(oldest.first, last.0));
    row.tone = Tone::Bad;
    for entries in &mut skipped {
        entries.look = EntriesLook::Skipped;
    }
    row.entries = [skipped, within(&row.entries, last.0 + 1, u64::MAX)].concat();
}

fn quarantined_files(recovered: &Recovered) -> impl Iterator<Item = (&str, &AsideReason)> {
    recovered
        .report
        .steps
        .iter()
        .filter_map(|finding| match finding {
            Finding::SetAside { file, why, .. } => Some((file.as_str(), why)),
            _ => None,
        })
}

fn covered(recovered: &Recovered) -> Index {
    let snapshot = recovered.snapshot.as_ref();
    snapshot.map_or(Index::ZERO, |file| file.mark.position.index)
}

/// Names the data that the server keeps: `the snapshot to 38 and entries 39 to 45`
fn kept(recovered: &Recovered) -> Option<String> {
    let covered = covered(recovered);
    let snapshot = (covered > Index::ZERO).then(|| format!("the snapshot to {covered}"));
    let last = recovered.entries.last();
    let entries = last.map(|last| entries_text(covered.next(), last.position.index));
    let both: Vec<String> = snapshot.into_iter().chain(entries).collect();
    (!both.is_empty()).then(|| list(both))
}

fn own_row(recovered: &Recovered) -> LogRow {
    let covered = covered(recovered);
    let commit = recovered.commit;
    let mut row = LogRow {
        bars: Vec::from_iter((covered > Index::ZERO).then(|| BarView::snapshot(covered))),
        commit: Some(commit.0),
        ..LogRow::default()
    };
    for entry in &recovered.entries {
        push(&mut row.entries, EntriesView::stored(entry.position));
    }
    let last = row.entries.last().map_or(covered.0, |last| last.last);
    row.note = match recovered.completeness {
        _ if last == 0 => "no entries yet".into(),
        Completeness::MayBeIncomplete(_) => format!("waits for entries from {}", last + 1),
        Completeness::Complete if commit > covered => {
            format!("applies {} again", range_text(covered.0 + 1, commit.0))
        }
        Completeness::Complete => format!("{commit} committed"),
    };
    row
}

/// Returns the rows for `files`, which are those that recovery quarantines.
fn quarantine_rows(
    files: &Files,
    quarantined: &[(&str, &AsideReason)],
    recovered: &Recovered,
) -> Vec<LogRow> {
    let log = files.log();
    // Show at most one of the server's own snapshots. If log entries are shown too, skip intact
    // snapshots that cover no more than the one in use.
    let mut snapshots = files
        .snapshots
        .iter()
        .filter(|snapshot| !files.is_foreign(snapshot));
    let snapshot = snapshots.find(|snapshot| {
        log.is_empty() || snapshot.content.is_err() || snapshot.covers.index > covered(recovered)
    });
    let bars = [
        files.foreign_bars(),
        Vec::from_iter(snapshot.map(|snapshot| files.bar(snapshot))),
    ];
    let parts = bars
        .map(|bars| (bars, Vec::new()))
        .into_iter()
        .chain([(Vec::new(), log)]);
    let mut parts: Vec<_> = parts
        .filter(|(bars, log)| bars.len() + log.len() > 0)
        .collect();
    if parts.is_empty()
        && let Some((file, _)) = quarantined.first()
    {
        parts.push((vec![BarView::file((*file).into())], Vec::new()));
    }

    let rows = parts.into_iter().map(|(bars, entries)| LogRow {
        kind: LogRowKind::SetAside,
        bars,
        entries,
        ..LogRow::default()
    });
    rows.collect()
}
