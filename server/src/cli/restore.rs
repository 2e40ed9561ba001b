//! `restore` and `rescue`: a new cluster with the data of a former one.

use super::args::print;
use super::inspect::damage;
use super::progress::Progress;
use super::stopped_server::StoppedServer;
use crate::backup::{self, Backup};
use crate::host::{data_dir, serve};
use crate::legacy;
use crate::settings::limits::Limits;
use crate::settings::{ServerSettings, no_limit};
use crate::system::clock::{Clock, calendar};
use crate::system::files::{Unfinished, check_output, has_data};
use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use flotilla_cache::{
    Cache, Command, EvictionPolicy, NamedSettings, RemovalReason, Restarted, StampedCommand,
    UNFOUNDED, known_at,
};
use flotilla_replica::{Effects, Event, restore_disk};
use flotilla_storage::DirectoryReader;
use flotilla_types::file_kinds::{Existing, FileKind};
use flotilla_types::terminal::one_line;
use flotilla_types::words::sentence;
use flotilla_types::{CalendarTime, ClusterId, Index, Level};
use std::io::Write as _;
use std::path::{Path, PathBuf};

const COUNTERS_GO_BACK: &str = "Counters go back to their values in this state, so fencing tokens \
    and ids that were issued later would be issued again. Before clients connect, raise each such \
    counter past them with INCRBY.\n";

/// What the operator allows a restore to give up.
#[derive(Args, Clone, Copy)]
pub struct Consent {
    /// Use a data directory that has data, and move that into a subdirectory. With `rescue`, also
    /// overwrite an existing backup file.
    #[arg(long)]
    replace: bool,
    /// Continue even if the configured memory limit evicts restored keys. Also keep the policy
    /// s3-fifo of a backup below feature level 11, where it was the default.
    #[arg(long)]
    allow_eviction: bool,
}

fn check_new(former: ClusterId, settings: &ServerSettings, consent: Consent) -> Result<()> {
    ensure!(
        former != settings.cluster,
        "`cluster` is the id of the former cluster, whose servers could then connect. Give all \
         new servers a new id, like {}",
        ClusterId(crate::random())
    );
    ensure!(
        consent.replace || !has_data(&settings.dir),
        "{} already contains data: choose a new `dir`, or pass --replace to move that data into a \
         subdirectory",
        settings.dir.display()
    );
    Ok(())
}

pub fn restore(file: &Path, settings: &ServerSettings, consent: Consent) -> Result<()> {
    let mut progress = Progress::new();
    let total = file.metadata().map_or(0, |found| found.len());
    let mut saved = backup::read(file, settings.core.cache.clone(), |read| {
        progress.show_bytes("reading", read, total)
    })?;
    drop(progress);
    check_new(saved.cluster, settings, consent)?;
    apply_chosen_settings(&mut saved.cache, saved.entry, saved.time, settings, consent)?;

    if has_data(&settings.dir) {
        let kept = data_dir::move_data_aside(&settings.dir)?;
        print(&format!(
            "The earlier data is now in {}.\n",
            one_line(&kept.to_string_lossy())
        ));
    }
    bootstrap(&saved.cache, saved.entry, settings)
}

/// Gives `cache` the settings that the operator has chosen. It keeps all others, except a policy
/// that evicts only because that was the default. The state is that after `entry`, at `time`.
fn apply_chosen_settings(
    cache: &mut Cache,
    entry: Index,
    time: CalendarTime,
    settings: &ServerSettings,
    consent: Consent,
) -> Result<()> {
    let evicts_by_default = Limits::of(cache, settings.policy_name.as_deref()).evicts_by_default;
    let policy = if evicts_by_default && !consent.allow_eviction {
        EvictionPolicy::NoEviction
    } else {
        cache.policy()
    };
    if cache.level() == UNFOUNDED {
        legacy::apply_founding(cache, entry, time);
    }

    // A policy that the configuration names comes later in the list, and so replaces this one.
    let before = cache.settings();
    let mut changes = NamedSettings::new();
    if policy != before.policy() {
        changes.push(("policy".into(), policy.to_string()));
    }
    changes.extend(known_at(cache.level(), settings.chosen_cache_settings()));
    if !no_limit::has_chosen_capacity(&before) {
        changes.extend(no_limit::capacity_for(&changes));
    }
    let after = before.with(cache.level(), &changes).with_context(|| {
        format!(
            "the backup has feature level {}, which refuses a setting",
            cache.level()
        )
    })?;
    if after == before {
        return Ok(());
    }

    let command = Command::Restarted(Box::new(Restarted {
        servers: Vec::new(),
        agreed: changes,
    }));
    let applied = cache.apply(entry, &StampedCommand::without_stamp(command));
    let removed = applied.removed.iter();
    let evicted = removed
        .filter(|key| key.why != RemovalReason::Expired)
        .count();
    ensure!(
        evicted == 0 || consent.allow_eviction,
        "the configured limit would evict {evicted} keys, so nothing was written. Raise \
         `maxmemory` or `cache.capacity_bytes`, or pass --allow-eviction"
    );
    Ok(())
}

/// Writes the directory of a founding server of the new cluster, with `cache` as its state.
fn bootstrap(cache: &Cache, entry: Index, settings: &ServerSettings) -> Result<()> {
    let mut disk = data_dir::open_empty(settings)?;
    let count = settings.servers.len() as u32;
    let mut progress = Progress::new();
    let start = serve::start(settings, count, Clock::start());
    let dir = one_line(&settings.dir.to_string_lossy());

    let context =
        || format!("can't write {dir}. Don't start a server there, and try again with a new `dir`");
    data_dir::set_founders(&mut disk, count).with_context(context)?;
    restore_disk(
        cache,
        entry,
        &start.setup(&settings.cache),
        &mut disk,
        |bytes| progress.show_bytes("writing", bytes, cache.bytes()),
    )
    .with_context(context)?;
    drop(progress);

    let voters = settings
        .nodes()
        .map(|node| format!("  {node} at {}\n", one_line(&settings.address_of(node))));
    print(&format!(
        "{dir} has {} keys, and is ready for its first start. The new cluster's voters are:\n{}",
        cache.len(),
        String::from_iter(voters)
    ));
    if count > 1 {
        print(
            "If one of them will not run, remove it from `servers`, and restore into an empty `dir` again.\n\
             Restore the other servers from the same file, then start all.\n",
        );
    }

    print(&format!("\n{}", outlook(cache, settings)));
    print(COUNTERS_GO_BACK);
    Ok(())
}

/// Describes the restored cluster's limits, or the raise that comes first and may change them.
fn outlook(cache: &Cache, settings: &ServerSettings) -> String {
    if cache.level() < Level::OLDEST {
        return format!(
            "The data is from an older release. At its first start, the cluster raises itself to \
             level {}, and logs its limits.\n",
            Level::OLDEST
        );
    }

    let limits = Limits::of(cache, settings.policy_name.as_deref());
    let mut text = format!("{}\n", sentence(&limits));
    for warning in limits.warnings() {
        text += &format!("Warning: {warning}.\n");
    }
    text
}

/// Saves the state in `dir` as the backup `file`, and restores a new server from it. Without
/// `file`, it only says what may be lost.
pub fn rescue(
    dir: &Path,
    file: Option<&PathBuf>,
    settings: &ServerSettings,
    consent: Consent,
) -> Result<()> {
    let server = StoppedServer::of(dir, DirectoryReader::open(dir)?)?;
    let server =
        server.with_context(|| format!("{} contains no log or snapshot", dir.display()))?;
    let former = server.identity;
    check_new(former.cluster, settings, consent)?;

    let _ = writeln!(std::io::stderr(), "reading {}", dir.display());
    let mut effects = Effects::default();
    let replica = server.replica(&settings.core, &mut effects)?;
    let commit = replica.raft().commit();
    let is_on_hold = replica.raft().is_vote_on_hold();
    let term = replica.raft().log().last().term;
    let founding = replica.founding();
    let (cache, last) = replica.into_whole_state()?;
    ensure!(
        last > Index::ZERO,
        "{} contains no readable log entry",
        dir.display()
    );

    let mut text = format!(
        "{} is the data directory of {} of cluster {}. It has {} keys after entry {last} of term \
         {term}.\n\nWhat may be lost: every write after that entry. The other servers may have \
         acknowledged some without this one.\n",
        dir.display(),
        former.node,
        former.cluster,
        cache.len()
    );
    if last > commit {
        text += &format!(
            "Possibly uncommitted: entries {} to {last}. This server does not know whether they \
             were committed. They are kept.\n",
            commit.next()
        );
    }
    if is_on_hold {
        text += "This server has lost data before, and had not caught up.\n";
    }
    for event in &effects.events {
        if let Event::Recovery(finding) = event
            && let Some(damage) = damage(finding)
        {
            text += &format!("Corruption: {damage}\n");
        }
    }
    print(&(text + "\n"));

    let Some(file) = file else {
        print(&format!("{COUNTERS_GO_BACK}\n"));
        bail!(
            "dry run: nothing was written. Stop all servers, and pass all their data directories \
             to `flotilla inspect`. It says whether the cluster can restart without a rescue, and \
             which directory is the most complete. To rescue this one, run this again with --yes"
        );
    };
    // Don't even replace a backup, because it may have writes that this directory lacks.
    check_output(file, FileKind::Backup, Existing::of_flag(consent.replace))?;
    // Find out now whether the restore would be refused, before anything is written.
    apply_chosen_settings(&mut cache.clone(), last, calendar(), settings, consent)?;

    let mut new = Unfinished::create(file)?;
    Backup::new(former.cluster, founding, last, &cache)
        .try_for_each(|piece| new.file.write_all(&piece))
        .with_context(|| format!("can't write {}", file.display()))?;
    new.finish()?;
    print(&format!("{} is a backup of that state.\n", file.display()));
    drop((cache, server));
    restore(file, settings, consent)
}
