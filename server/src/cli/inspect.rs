//! `inspect`: checks a server's folder or a backup, and changes nothing.

use super::program::print;
use super::progress::Progress;
use crate::host::timed::calendar;
use crate::operators::backup;
use anyhow::{Context, Result, ensure};
use flotilla_storage::cases::{Case, Outcome};
use flotilla_storage::{Config, DirectoryReader, Disk, Ending, Finding, Identity, recover, survey};
use flotilla_types::Incarnation;
use std::path::Path;

pub fn inspect(path: &Path) -> Result<()> {
    if path.is_file() {
        file(path)
    } else {
        folder(path)
    }
}

fn file(path: &Path) -> Result<()> {
    let (mut progress, total) = (Progress::new(), path.metadata()?.len());
    let saved = backup::read(path, flotilla_cache::Config::default(), |read| {
        progress.show_bytes("reading", read, total)
    })?;
    drop(progress);
    let (cache, minutes) = (&saved.cache, calendar().since(saved.time).0 / 60_000_000);
    print(&format!(
        "A backup of cluster {} after entry {}, at level {}, {} h {} min old.\n{} keys in {} bytes, and {} scripts.\nSound: its checksum is correct.\n",
        saved.cluster,
        saved.entry,
        cache.level(),
        minutes / 60,
        minutes % 60,
        cache.len(),
        cache.bytes(),
        cache.scripts().count()
    ));
    Ok(())
}

pub fn owner(disk: &dyn Disk) -> Option<Identity> {
    survey(disk).ok()?.owner()
}

/// If a start would find that data is damaged or may be missing.
pub fn damage(finding: &Finding) -> Option<String> {
    let row = finding.case().row();
    let is_damage = row.outcome == Outcome::VoteOnHold
        || matches!(row.case, Case::DamageCovered | Case::SnapshotDamaged);
    is_damage.then(|| format!("{} ({})", row.situation.trim_end_matches('.'), row.id))
}

fn folder(path: &Path) -> Result<()> {
    let (disk, name) = (DirectoryReader::open(path)?, path.display());
    let in_use = disk.holder().map_or(String::new(), |holder| {
        format!(", in use by {holder}, so it changes while it is read")
    });
    let survey = survey(&disk).with_context(|| format!("can't read {name}{in_use}"))?;
    let owner = survey
        .owner()
        .with_context(|| format!("{name} has no log and no snapshot that names a server"))?;
    let mut text = format!(
        "{name}: {} of cluster {}{in_use}\n",
        owner.node, owner.cluster
    );
    let next = Identity {
        incarnation: Incarnation(owner.incarnation.0.saturating_add(1)),
        ..owner
    };
    let recovered = recover(&disk, next, &Config::default())?;
    let covered = recovered
        .snapshot
        .as_ref()
        .map(|snapshot| snapshot.mark.position.index);
    let last = recovered
        .entries
        .last()
        .map(|entry| entry.position.index)
        .or(covered)
        .unwrap_or_default();
    text += &format!(
        "Term {}, committed up to entry {}, log up to entry {last}.\n\n",
        recovered.hard_state.term, recovered.commit
    );
    let mut problems = Vec::from_iter(recovered.report.steps.iter().filter_map(damage));
    for segment in &survey.segments {
        let entries = segment
            .entries
            .map_or("no entries".into(), |(first, last)| {
                format!("entries {first} to {last}")
            });
        text += &format!(
            "{}: {entries}, {} bytes\n",
            segment.info.name, segment.info.len
        );
        if let Ending::Damaged { offset, what } = segment.ending {
            problems.push(format!(
                "{}, from byte {offset} on: {what}",
                segment.info.name
            ));
        }
    }
    for snapshot in survey
        .snapshots
        .iter()
        .filter(|snapshot| !snapshot.info.name.ends_with(".tmp"))
    {
        match &snapshot.content {
            Ok(file) => {
                text += &format!(
                    "{}: up to entry {}, {} bytes\n",
                    snapshot.info.name, file.mark.position.index, snapshot.info.len
                )
            }
            Err(error) => problems.push(format!("{}: {error}", snapshot.info.name)),
        }
    }
    for file in &survey.quarantine {
        text += &format!("{}: set aside, {} bytes\n", file.name, file.len);
    }
    print(&(text + "\n"));
    ensure!(
        problems.is_empty(),
        "the folder is not sound:\n{}",
        problems.join("\n")
    );
    print("Sound: every record and checksum is correct.\n");
    Ok(())
}
