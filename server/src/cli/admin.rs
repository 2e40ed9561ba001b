//! `status`, `member`, `transfer` and `backup`: what an operator asks of a running cluster.

use super::args::print;
use super::progress::Progress;
use super::redis_client::{RedisClient, Target};
use crate::backup;
use crate::cluster::report::Report;
use crate::observability::advice::NO_QUORUM;
use crate::observability::alerts;
use crate::observability::status::Status;
use crate::system::files::{Unfinished, check_output, kind_of};
use anyhow::{Context, Result, anyhow, bail, ensure};
use flotilla_cache::Config;
use flotilla_redis::Value;
use flotilla_replica::monitoring::Monitor;
use flotilla_types::file_kinds::{Existing, FileKind};
use flotilla_types::{CalendarTime, ClusterId, Index, NodeId};
use std::collections::BTreeSet;
use std::io::Write as _;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long a cluster may take to show what it was told, or to have a leader.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn fetch(client: &mut RedisClient) -> Result<Status> {
    let Value::Bulk(json) = client.ask(&["FLOTILLA", "STATUS"])? else {
        bail!("this is not a Flotilla server")
    };
    Ok(serde_json::from_slice(&json)?)
}

pub fn status(target: &Target, json: bool) -> Result<Status> {
    let status = fetch(&mut target.connect()?)?;
    print(&if json {
        serde_json::to_string_pretty(&status)? + "\n"
    } else {
        status.to_string()
    });
    Ok(status)
}

/// Names each member whose settings don't fit the members that the cluster is about to have.
fn warn_of_short_lists(status: &Status, add: &[u32], remove: &[u32]) {
    let voters = status
        .leader()
        .into_iter()
        .flat_map(|leader| &leader.voters);
    let members = voters.chain(add).filter(|node| !remove.contains(node));
    let members = Vec::from_iter(BTreeSet::from_iter(members.copied().map(NodeId)));
    for server in status
        .servers
        .iter()
        .filter(|server| members.contains(&NodeId(server.node)))
    {
        let node = NodeId(server.node);
        if let Some(alert) = server
            .bootstraps_with
            .and_then(|listed| Monitor::unsafe_list_alert(node, listed, &members))
        {
            print(&format!("Warning: {}.\n", alerts::text(&alert)));
        // The server is down.
        } else if server.data_bytes.is_none() && !add.is_empty() {
            print(&format!(
                "Warning: the settings of {node} are not known. If it has --bootstrap, its `servers` must list all members.\n"
            ));
        }
    }
}

/// Adds and removes members, and waits as long as the change lasts: a new server may need hours to
/// catch up.
pub fn change(target: &Target, add: &[u32], remove: &[u32]) -> Result<()> {
    let mut client = target.connect()?;
    let changes = [("ADD", add), ("REMOVE", remove)]
        .into_iter()
        .flat_map(|(verb, nodes)| {
            nodes
                .iter()
                .flat_map(move |node| [verb.into(), node.to_string()])
        });
    let changes = Vec::from_iter(changes);
    let before = fetch(&mut client)?;
    client.ask(&Vec::from_iter(
        ["FLOTILLA", "CHANGE"]
            .into_iter()
            .chain(changes.iter().map(String::as_str)),
    ))?;
    warn_of_short_lists(&before, add, remove);

    let is_done = |leader: &&Report| {
        !leader.is_changing
            && add.iter().all(|node| leader.voters.contains(node))
            && !remove
                .iter()
                .any(|node| leader.voters.contains(node) || leader.learners.contains(node))
    };
    let mut progress = Progress::new();
    let mut moved_at = Instant::now();
    loop {
        let status = fetch(&mut client).context(
            "the change has begun, and may be complete: ask another server for `flotilla status`",
        )?;
        if let Some(leader) = status.leader().filter(is_done) {
            let voters = Vec::from_iter(leader.voters.iter().map(|node| format!("n{node}")));
            let stop = if remove.is_empty() {
                ""
            } else {
                " You can stop each removed server."
            };
            drop(progress);
            print(&format!("The members are {}.{stop}\n", voters.join(", ")));
            return Ok(());
        }
        if let Some(leader) = status.leader().filter(|leader| leader.is_changing) {
            moved_at = Instant::now();
            progress.show(|| waiting(leader, add));
        }
        ensure!(
            moved_at.elapsed() < CHANGE_TIMEOUT,
            "the membership change was not applied, perhaps because the leader changed: try \
             again\n\n{status}"
        );
        sleep(POLL_INTERVAL);
    }
}

/// Describes what a change of the members waits for. That may be the new servers of an earlier
/// change.
fn waiting(leader: &Report, add: &[u32]) -> String {
    let lag = |node: &u32| match (leader.unreachable.get(node), leader.lags.get(node)) {
        (Some(why), _) => why.clone(),
        (None, _) if leader.catching_up.contains_key(node) => {
            leader.catching_up[node].text(NodeId(*node))
        }
        (None, Some(lag)) => format!("n{node} is {lag} entries behind"),
        (None, None) => format!("n{node} has not responded"),
    };
    let new = BTreeSet::from_iter(add.iter().chain(&leader.learners));
    let why = if new.is_empty() {
        "waiting for a quorum to commit it".into()
    } else {
        Vec::from_iter(new.into_iter().map(lag)).join(", ")
    };
    format!("membership change in progress: {why}. Ctrl-C does not cancel it")
}

pub fn transfer(target: &Target, to: Option<u32>) -> Result<()> {
    let mut client = target.connect()?;
    let node = to.map(|node| node.to_string());
    let before = fetch(&mut client)?.leader().map(|leader| leader.node);
    let begin = Instant::now();
    if to.is_none() || before != to {
        client.ask(&Vec::from_iter(
            ["FLOTILLA", "TRANSFER"].into_iter().chain(node.as_deref()),
        ))?;
    }

    loop {
        let status = fetch(&mut client)?;
        if let Some(leader) = status
            .leader()
            .filter(|leader| to.map_or(Some(leader.node) != before, |to| to == leader.node))
        {
            print(&format!("n{} leads.\n", leader.node));
            return Ok(());
        }
        ensure!(
            begin.elapsed() < CHANGE_TIMEOUT / 2,
            "leadership transfer failed: the target must be running and caught up, which a heavy \
             write load can prevent\n\n{status}"
        );
        sleep(POLL_INTERVAL);
    }
}

/// Fetches a backup into a temporary file and verifies it. Returns the file, its contents and its
/// size in bytes.
pub(super) fn fetch_backup(
    target: &Target,
    path: &Path,
) -> Result<(Unfinished, backup::Saved, u64)> {
    let mut client = target.connect()?;
    let mut new = Unfinished::create(path)?;

    // A transaction goes through the log, so the backup has every write that was acknowledged
    // before it.
    for command in ["MULTI", "DBSIZE", "EXEC"] {
        client
            .ask(&[command])
            .map_err(|error| match error.to_string().split(' ').next() {
                Some("CLUSTERDOWN" | "UNCERTAIN") => {
                    anyhow!("a backup needs a quorum, but none responded in time. {NO_QUORUM}")
                }
                _ => error,
            })?;
    }

    let Value::Integer(total) = client.ask(&["FLOTILLA", "BACKUP"])? else {
        bail!("this is not a Flotilla server")
    };
    let mut progress = Progress::new();
    let mut bytes = 0;
    while let Value::Bulk(piece) = client.ask(&["FLOTILLA", "BACKUP", "NEXT"])? {
        new.file
            .write_all(&piece)
            .with_context(|| format!("can't write {}", path.display()))?;
        bytes += piece.len() as u64;
        progress.show_bytes("fetching", bytes, total as u64);
    }

    let saved = backup::read(&new.path, Config::default(), |read| {
        progress.show_bytes("verifying", read, bytes)
    })?;
    Ok((new, saved, bytes))
}

/// Where the data of a backup comes from.
struct Origin {
    cluster: ClusterId,
    founding: Option<ClusterId>,
    time: CalendarTime,
    entry: Index,
    keys: usize,
}

impl Origin {
    fn of(saved: &backup::Saved) -> Origin {
        Origin {
            cluster: saved.cluster,
            founding: saved.founding,
            time: saved.time,
            entry: saved.entry,
            keys: saved.cache.len(),
        }
    }

    /// Explains why this backup may have data that `new` lacks. `None` if `new` continues it.
    /// `status` is that of the cluster from which `new` comes.
    fn why_needed_beside(&self, new: &Origin, status: &Status) -> Option<String> {
        // A backup without a bootstrap ID is from another bootstrap if it is older than the
        // cluster.
        let founded_at = status
            .servers
            .iter()
            .filter_map(|server| server.founded_at)
            .min();
        let has_other_founding = match self.founding {
            Some(_) => self.founding != new.founding,
            None => founded_at > Some(self.time.0 / 1_000_000),
        };

        let why = if self.cluster != new.cluster {
            format!("is from cluster {}, not {}", self.cluster, new.cluster)
        } else if has_other_founding {
            "is from another bootstrap of this cluster, which may have lost its data since".into()
        } else if self.entry > new.entry {
            format!(
                "ends at entry {}, but the cluster is back at {}",
                self.entry, new.entry
            )
        } else {
            return None;
        };
        Some(format!(
            "{why}. It has {} keys, and the cluster has {}",
            self.keys, new.keys
        ))
    }
}

/// Writes a backup to `path`. Without `replace`, it overwrites only an earlier backup of the same
/// history.
pub fn backup(target: &Target, path: &Path, replace: bool) -> Result<()> {
    const ADVICE: &str = "Choose another file, or pass --replace to overwrite it";
    // Whether a backup may be replaced depends on its history, which is compared below.
    check_output(path, FileKind::Backup, Existing::Replace)?;

    // Read the existing backup first, so that only one dataset is in memory at a time.
    let existing = if !replace && kind_of(path) == Some(FileKind::Backup) {
        let saved = backup::read(path, Config::default(), |_| {});
        Some(Origin::of(
            &saved.map_err(|error| anyhow!("{error:#}. {ADVICE}"))?,
        ))
    } else {
        None
    };
    let (new, saved, bytes) = fetch_backup(target, path)?;
    if let Some(existing) = existing {
        let status = fetch(&mut target.connect()?)?;
        if let Some(why) = existing.why_needed_beside(&Origin::of(&saved), &status) {
            bail!("{} {why}. {ADVICE}", path.display());
        }
    }

    new.finish()?;
    print(&format!(
        "{} has {} keys in {bytes} bytes: cluster {} after entry {}. It was read back and verified.\n",
        path.display(),
        saved.cache.len(),
        saved.cluster,
        saved.entry
    ));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{Report, waiting};

    #[test]
    fn a_removal_says_what_it_waits_for() {
        let mut leader = Report::default();
        assert!(waiting(&leader, &[]).contains("progress: waiting for a quorum"));
        leader.learners.push(4);
        assert!(waiting(&leader, &[]).contains("progress: n4 has not responded. Ctrl-C"));
    }
}
