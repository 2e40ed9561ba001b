//! `export`: writes the keys of a cluster or a backup as an RDB file. To export a cluster, it first
//! fetches a backup.

mod listpack;
mod rdb;

pub use listpack::Trailers;
pub use rdb::Version;

use super::admin::fetch_backup;
use super::args::print;
use super::import::{Key, now_ms};
use super::progress::Progress;
use super::redis_client::Target;
use crate::backup::{self, Saved};
use crate::system::files::{Unfinished, check_output, kind_of};
use anyhow::{Context, Result, anyhow};
use bytes::Bytes;
use clap::Args;
use flotilla_cache::Config;
use flotilla_types::file_kinds::{Existing, FileKind};
use flotilla_types::{Duration, LogTime};
use std::io::Write;
use std::path::PathBuf;

#[derive(Args)]
pub struct Export {
    /// The RDB file to write, such as dump.rdb.
    file: PathBuf,
    /// Export this backup file instead of a running cluster.
    #[arg(long, value_name = "FILE")]
    backup: Option<PathBuf>,
    /// Overwrite an existing RDB file.
    #[arg(long)]
    replace: bool,
    /// The listpack encoding, which depends on the Redis release that will load the file. Needed
    /// only if the export asks for it.
    #[arg(long)]
    trailers: Option<Trailers>,
    /// The RDB format version. Defaults to the lowest that preserves the order of small sets.
    #[arg(long, value_name = "VERSION")]
    rdb_version: Option<Version>,
    #[command(flatten)]
    target: Target,
}

impl Export {
    pub fn run(&self) -> Result<()> {
        let name = self.file.display();
        let checked = check_output(&self.file, FileKind::Rdb, Existing::of_flag(self.replace));
        checked.map_err(|error| match kind_of(&self.file) {
            Some(FileKind::Backup) => {
                anyhow!("{error:#}. To export a backup, pass it with --backup")
            }
            _ => error,
        })?;
        let saved = match &self.backup {
            Some(path) => {
                let mut progress = Progress::new();
                let total = path.metadata().map_or(0, |found| found.len());
                backup::read(path, Config::default(), |read| {
                    progress.show_bytes("reading", read, total)
                })?
            }
            None => fetch_backup(&self.target, &self.file)?.1,
        };

        let version = self
            .rdb_version
            .unwrap_or_else(|| Version::needed_for(&saved.cache));
        let mut new = Unfinished::create(&self.file)?;
        let keys = write(&saved, now_ms(), self.trailers, version, &mut new.file)
            .with_context(|| format!("can't write {name}"))?;
        new.finish()?;
        print(&format!(
            "{name} has {keys} keys: cluster {} after entry {}. {} had expired.\n",
            saved.cluster,
            saved.entry,
            saved.cache.len() - keys
        ));
        if version == Version::Eleven && self.rdb_version.is_none() {
            print(
                "To keep the order of its sets, it needs Redis 7.2 or later. For Redis 7.0, pass --rdb-version 10.\n",
            );
        }
        Ok(())
    }
}

/// Writes the keys that have not expired by `now_ms` as an RDB file, and returns their number.
pub fn write(
    saved: &Saved,
    now_ms: i64,
    trailers: Option<Trailers>,
    version: Version,
    file: &mut dyn Write,
) -> Result<usize> {
    let cache = &saved.cache;
    let mut writer = rdb::Writer::new(file, trailers, version)?;
    let mut progress = Progress::new();
    let mut keys = 0_usize;

    for (_, cached) in cache.iter() {
        let key = Key {
            database: cached.database().into(),
            name: Bytes::copy_from_slice(cached.key()),
            expires: cached.expires.map(|time| calendar_ms(saved, time)),
        };
        if !cached.is_expired(cache.time()) && key.expires.is_none_or(|at| at > now_ms) {
            writer.key(&key, cached).with_context(|| key.to_string())?;
            keys += 1;
            progress.show(|| format!("writing: {keys} of {} keys", cache.len()));
        }
    }
    writer.finish().map(|()| keys)
}

fn calendar_ms(saved: &Saved, time: LogTime) -> i64 {
    let time = match saved.cache.calendar() {
        Some(calendar) => calendar.time(time),
        // Without a calendar, a key has only the time that was left at the backup.
        None => saved.time + Duration(time.0.saturating_sub(saved.cache.time().0)),
    };
    (time.0 / 1_000) as i64
}
