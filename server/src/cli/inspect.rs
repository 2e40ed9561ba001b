//! `inspect`: checks a server's directory or a backup, or compares several directories. It changes
//! nothing.

mod comparison;
mod differences;

pub use comparison::CannotTell;

use super::args::print;
use super::progress::Progress;
use super::stopped_server::StoppedServer;
use crate::backup;
use crate::system::clock::calendar;
use anyhow::{Result, ensure};
use clap::Args;
use flotilla_replica::NotReady;
use flotilla_storage::inspection::{DirectoryInspection, is_damage};
use flotilla_storage::{DirectoryReader, Finding};
use flotilla_types::words::count_in_digits;
use serde_json::json;
use std::path::{Path, PathBuf};

/// Precedes the reason for which a directory's server would withhold its vote.
const NOT_READY_AT_START: &str = "After a start, not ready";

#[derive(Debug, Args)]
pub struct Inspect {
    /// A data directory or a backup file, or several data directories to compare.
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// Print JSON.
    #[arg(long)]
    json: bool,
    /// Also list the verification result of each file.
    #[arg(long)]
    verify: bool,
}

pub fn inspect(args: &Inspect) -> Result<()> {
    let [path] = &args.paths[..] else {
        ensure!(
            !args.verify,
            "--verify takes one directory: inspect each by itself"
        );
        return comparison::compare(&args.paths, args.json);
    };
    if path.is_file() {
        return file(path, args);
    }

    let found = DirectoryInspection::of(path, args.verify)?;
    let withheld = withheld_vote(path);
    print(&if args.json {
        let mut json = serde_json::to_value(&found)?;
        if let Some(why) = withheld {
            json["notReady"] = why.to_string().into();
        }
        format!("{json:#}\n")
    } else {
        let line = withheld.map(|why| format!("{NOT_READY_AT_START}: {why}\n"));
        found.text() + &line.unwrap_or_default()
    });
    ensure!(found.sound, "the data directory failed verification");
    Ok(())
}

/// Returns why the directory's server would withhold its vote. There is no such reason if the
/// directory is in use, or no server starts from it, both of which the inspection itself reports.
fn withheld_vote(path: &Path) -> Option<NotReady> {
    let server = StoppedServer::of(path, DirectoryReader::open(path).ok()?).ok()??;
    server.history(&[]).ok()?.withheld_vote()
}

fn file(path: &Path, args: &Inspect) -> Result<()> {
    let mut progress = Progress::new();
    let total = path.metadata()?.len();
    let saved = backup::read(path, flotilla_cache::Config::default(), |read| {
        progress.show_bytes("reading", read, total)
    })?;
    drop(progress);

    let cache = &saved.cache;
    let minutes = calendar().since(saved.time).0 / 60_000_000;
    if args.json {
        let whole = json!({
            "backup": path.display().to_string(),
            "cluster": saved.cluster.to_string(),
            "entry": saved.entry,
            "level": cache.level().number(),
            "ageMinutes": minutes,
            "keys": cache.len(),
            "bytes": cache.bytes(),
            "scripts": cache.scripts().count(),
            "sound": true,
        });
        print(&format!("{whole:#}\n"));
        return Ok(());
    }

    print(&format!(
        "A backup of cluster {} after entry {}, at level {}, {} h {} min old.\n{} in {} bytes, and {}.\nSound: its checksum is correct.\n",
        saved.cluster,
        saved.entry,
        cache.level(),
        minutes / 60,
        minutes % 60,
        count_in_digits(cache.len() as u64, "key"),
        cache.bytes(),
        count_in_digits(cache.scripts().count() as u64, "script")
    ));
    Ok(())
}

/// Describes a finding of recovery if it means that data is corrupted or may be missing.
pub fn damage(finding: &Finding) -> Option<String> {
    let row = finding.case().row();
    is_damage(finding).then(|| format!("{} ({})", row.situation.trim_end_matches('.'), row.id))
}
