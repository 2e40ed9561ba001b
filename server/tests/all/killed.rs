//! A real server on a real disk, killed again and again over one directory: whatever it had
//! promised is there when it starts again.
//!
//! A kill ends the process between two system calls, so it shows that every order of operations
//! leaves a directory that recovery can use. What the kernel had not written to the device yet
//! survives it; what a machine without power loses is for the simulated disk.

use anyhow::{Context, Result, ensure};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, PATIENCE};
use flotilla_types::Rng;
use std::collections::{BTreeSet, VecDeque};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Sender};
use std::time::{Duration, Instant};
use std::{fs, thread};

const PROGRAM: &str = env!("CARGO_BIN_EXE_flotilla");
/// Small files and short timeouts, so that everything happens often.
const SETTINGS: [&str; 8] = [
    "raft.heartbeat_interval=2ms",
    "raft.clock_jump_bound=2ms",
    "raft.election_timeout_min=4ms",
    "raft.election_timeout_max=8ms",
    "raft.trailing_entries=4",
    "storage.segment_bytes=1024",
    "snapshot.entries=25",
    "cache.sessions=20",
];

/// The number of kills. After `MAX_TIME` on a slow disk, the test ends as soon as a file has been
/// set aside.
const KILLS: u64 = 300;
const MAX_TIME: Duration = Duration::from_secs(20);
/// Fewer kills would show nothing.
const MIN_KILLS: u64 = 30;

/// Few keys, so that most writes overwrite and the state stays small.
const KEYS: u64 = 16;
/// The longest value: some writes fill a segment by themselves.
const VALUE_BYTES: u64 = 300;
/// Writes without an answer at the same time.
const WINDOW: usize = 8;

/// The writes of one key are numbered.
#[derive(Clone, Copy, Debug, Default)]
struct Key {
    /// The newest write that was acknowledged or read.
    kept: u64,
    sent: u64,
}

/// Counts what happened, so that the test can't pass because nothing did.
#[derive(Debug, Default)]
struct Seen {
    kills: u64,
    killed_before_ready: u64,
    acknowledged: usize,
    files: BTreeSet<String>,
}

impl Seen {
    fn count(&self, part: &str) -> usize {
        self.files.iter().filter(|file| file.contains(part)).count()
    }
}

/// Tells `acknowledged` about each answer.
fn write(
    client: &mut Client,
    rng: &mut Rng,
    keys: &mut [Key],
    writes: u64,
    acknowledged: Sender<()>,
) {
    let mut waiting = VecDeque::new();
    for number in 0..writes {
        let place = rng.below(KEYS) as usize;
        keys[place].sent += 1;
        let padding = "x".repeat(rng.below(VALUE_BYTES) as usize);
        let value = format!("{}:{padding}", keys[place].sent);
        if client
            .send(&["SET", &format!("key-{place}"), &value])
            .is_err()
        {
            return;
        }
        waiting.push_back((place, keys[place].sent));
        while waiting.len() >= WINDOW || (number + 1 == writes && !waiting.is_empty()) {
            let Ok(Reply::Status(_)) = client.receive() else {
                return;
            };
            let (place, sent) = waiting.pop_front().expect("it waits");
            keys[place].kept = sent;
            let _ = acknowledged.send(());
        }
    }
}

/// Every key has the newest write that was acknowledged, or a later one.
fn check(client: &mut Client, keys: &mut [Key]) -> Result<()> {
    for (place, key) in keys.iter_mut().enumerate() {
        let found = match client.ask(&["GET", &format!("key-{place}")])? {
            Reply::Nil => 0,
            Reply::Bulk(value) => {
                let text = String::from_utf8_lossy(&value).into_owned();
                let (number, _) = text.split_once(':').context("it has a number")?;
                number.parse()?
            }
            other => anyhow::bail!("{other:?}"),
        };
        let Key { kept, sent } = *key;
        ensure!(
            (kept..=sent).contains(&found),
            "key-{place} has write {found}, but {kept} was acknowledged and {sent} sent"
        );
        key.kept = found;
    }
    Ok(())
}

/// Adds the beginning of a record to the log, as if the kill had come in the middle of a write. The
/// server writes each record at once, so a kill alone never does that.
fn tear(folder: &Path) -> Result<()> {
    let files = fs::read_dir(folder)?.map(|file| Ok(file?.path()));
    let mut segments: Vec<PathBuf> = files.collect::<Result<_>>()?;
    segments.retain(|path| path.extension().is_some_and(|end| end == "log"));
    let newest = segments.iter().max().context("there is a log")?;
    let begin = fs::read(newest)?;
    let mut file = fs::File::options().append(true).open(newest)?;
    Ok(file.write_all(&begin[..begin.len().min(9)])?)
}

/// Connects as soon as the server listens.
fn connect(port: u16) -> Result<Client> {
    let begin = Instant::now();
    while begin.elapsed() < PATIENCE {
        if let Ok(client) = Client::connect(port, PATIENCE) {
            return Ok(client);
        }
        thread::sleep(Duration::from_millis(1));
    }
    anyhow::bail!("the server does not listen")
}

#[test]
fn every_acknowledged_write_survives_every_kill() -> Result<()> {
    let place = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR"))?;
    let mut cluster = Cluster::new(Path::new(PROGRAM), place.path(), 1, &SETTINGS)?;
    let mut rng = Rng::new(1);
    let begin = Instant::now();
    let mut keys = [Key::default(); KEYS as usize];
    let mut seen = Seen::default();
    let mut term = 0;

    // That is the rarest: a kill must come while a file is written.
    let count_quarantined = |seen: &Seen, cluster: &Cluster| {
        let log = cluster.log(1).unwrap_or_default();
        log.matches("moved_to=").count() + seen.count(".quarantine")
    };

    while seen.kills < MIN_KILLS
        || (seen.kills < KILLS
            && (begin.elapsed() < MAX_TIME || count_quarantined(&seen, &cluster) == 0))
    {
        cluster.start_with(1, &["--verbose"])?;
        if rng.chance(300_000) {
            // Maybe during recovery.
            thread::sleep(Duration::from_micros(rng.below(15_000)));
            seen.killed_before_ready += 1;
        } else {
            let mut client = connect(cluster.port(1))?;
            check(&mut client, &mut keys).with_context(|| format!("after kill {}", seen.kills))?;
            // A killed process loses nothing, so it keeps its incarnation and its term.
            ensure!(client.info("raft_incarnation")? == "1", "a new incarnation");
            let now: u64 = client.info("raft_term")?.parse()?;
            ensure!(now > term, "it led term {term}, and now term {now}");
            term = now;

            let writes = rng.between(1, 150);
            let until_kill = rng.below(writes) as usize;
            let (sender, acknowledged) = mpsc::channel();
            // The kill comes while some are under way.
            let before_kill = thread::scope(|scope| -> Result<usize> {
                scope.spawn(|| write(&mut client, &mut rng, &mut keys, writes, sender));
                let answers = acknowledged.iter().take(until_kill).count();
                cluster.kill(1)?;
                Ok(answers)
            })?;
            seen.acknowledged += before_kill + acknowledged.iter().count();
        }

        if cluster.process(1).is_ok() {
            cluster.kill(1)?;
        }
        seen.kills += 1;
        if seen.kills.is_multiple_of(3) {
            tear(&cluster.folder(1))?;
        }
        for file in fs::read_dir(cluster.folder(1))? {
            seen.files
                .insert(file?.file_name().to_string_lossy().into());
        }
    }

    let segments = seen.count("wal-");
    let snapshots = seen.count(".snap");
    let torn = cluster.log(1)?.matches("case=torn-tail").count();
    let quarantined = count_quarantined(&seen, &cluster);
    println!(
        "{} kills in {} ms, {} before the server was ready; {} writes acknowledged; {segments} \
         segments, {snapshots} snapshots, {torn} torn tails, {quarantined} files set aside",
        seen.kills,
        begin.elapsed().as_millis(),
        seen.killed_before_ready,
        seen.acknowledged,
    );
    let counts = [segments, snapshots, torn, quarantined, seen.acknowledged];
    ensure!(
        counts.iter().all(|count| *count > 0),
        "something never happened"
    );
    Ok(())
}

#[test]
fn a_second_process_cannot_open_the_directory() -> Result<()> {
    let place = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR"))?;
    let program = Path::new(PROGRAM);
    let mut first = Cluster::new(program, place.path(), 1, &[])?;
    first.start(1)?;
    connect(first.port(1))?;
    let mut second = first.command("serve", 1);
    let error = String::from_utf8(second.output()?.stderr)?;
    let holder = format!("is in use by process {}. ", first.process(1)?.id());
    ensure!(error.contains(&holder), "{error}");
    ensure!(error.contains("stop the other server"), "{error}");

    first.kill(1)?;
    first.start(1)?;
    connect(first.port(1))?;
    Ok(())
}
