//! What a server did can be repeated from its recording.

use anyhow::{Context, Result, ensure};
use flotilla::record::{ReplayError, replay};
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_storage::{Directory, Disk};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

const PROGRAM: &str = env!("CARGO_BIN_EXE_flotilla");
/// Small files, so that there are many, and a small cache, so that it evicts.
const SETTINGS: [&str; 3] = [
    "cache.capacity_bytes=4096",
    "storage.segment_bytes=4096",
    "snapshot.entries=100",
];
const WRITES: usize = 500;

/// Without the zeros of unused space.
fn files(folder: &Path) -> Result<BTreeMap<String, bytes::Bytes>> {
    let disk = Directory::open(folder)?;
    let files = disk.list().into_iter();
    files
        .map(|file| {
            let content = disk.read(&file.name)?;
            // The server fills segments with zeros before it needs them.
            let used = content.iter().rposition(|byte| *byte != 0);
            Ok((file.name, content.slice(..used.map_or(0, |last| last + 1))))
        })
        .collect()
}

/// Records n1 while clients read and write, with elections in the middle until it leads.
fn record(cluster: &mut Cluster, file: &Path) -> Result<()> {
    cluster.start_with(1, &["--record", &file.display().to_string()])?;
    cluster.start(2)?;
    cluster.start(3)?;
    cluster.wait_until_whole()?;
    for number in 0..WRITES {
        let mut leads = number != WRITES / 2;
        while !leads {
            let paused = cluster.wait_for_leader()?;
            cluster.signal(paused, "STOP")?;
            let next = wait_for("another leader", || {
                cluster.leader().filter(|leader| *leader != paused)
            })?;
            cluster.signal(paused, "CONT")?;
            leads = next == 1;
        }
        let (key, older) = (number % 300, number / 2);
        let value = "x".repeat(number % 40);
        let other = match number % 5 {
            0 => format!("DEL key-{older}"),
            1 => format!("APPEND key-{older} y"),
            2 => format!("PEXPIRE key-{older} 50"),
            3 => format!("MSET key-{older} a key-{key} b"),
            _ => "INCR counter".into(),
        };
        let mut client = cluster.client(number % 3 + 1)?;
        client.send(&["SET", &format!("key-{key}"), &value])?;
        client.send(&other.split(' ').collect::<Vec<_>>())?;
        assert_eq!(client.receive()?, Reply::Status("OK".into()));
        client.receive()?;
        client.ask(&["GET", &format!("key-{older}")])?;
    }
    cluster.stop(1)
}

/// A change that only makes the server faster changes none of its outputs.
#[test]
fn the_recording_of_an_earlier_version_repeats_every_output() -> Result<()> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/earlier.recording");
    if std::env::var_os("UPDATE_EXPECT").is_some() && replay(&fs::read(&file)?, |_| {}).is_err() {
        fs::remove_file(&file)?;
        let place = tempfile::tempdir()?;
        record(
            &mut Cluster::new(Path::new(PROGRAM), place.path(), 3, &SETTINGS)?,
            &file,
        )?;
    }
    let mut answers = 0;
    let (replica, steps) = replay(&fs::read(&file)?, |effects| {
        answers += effects.answers.len()
    })
    .context("if the outputs are meant to change, run `cargo xtask bless`")?;
    println!(
        "{steps} steps, {answers} answers, {} bytes in the cache",
        replica.cache().bytes()
    );
    ensure!(steps > 2_000 && answers > 100 && replica.has_shut_down());
    ensure!(replica.term().0 > 1 && replica.raft().snapshot().is_some());
    ensure!(replica.cache().bytes() > replica.cache().capacity() * 9 / 10);
    Ok(())
}

#[test]
fn an_earlier_recording_is_kept() -> Result<()> {
    let place = tempfile::tempdir()?;
    let cluster = Cluster::new(Path::new(PROGRAM), place.path(), 1, &[])?;
    let file = place.path().join("n1.recording");
    fs::write(&file, "kept")?;
    let mut serve = cluster.command("serve", 1);
    serve.arg("--until-input-closes").arg("--record").arg(&file);
    let refused = serve.output()?;
    let error = String::from_utf8(refused.stderr)?;
    ensure!(error.contains("exists already: remove it"), "{error}");
    assert_eq!(fs::read(&file)?, b"kept");
    Ok(())
}

/// The effects of each input have the same digest, and the writes among them give the same files.
#[test]
fn a_recording_repeats_every_output() -> Result<()> {
    let place = tempfile::tempdir()?;
    let mut cluster = Cluster::new(Path::new(PROGRAM), place.path(), 3, &SETTINGS)?;
    let again = place.path().join("again");
    fs::create_dir(&again)?;
    for (name, content) in files(&cluster.folder(1))? {
        fs::write(again.join(name), content)?;
    }

    let file = place.path().join("n1.recording");
    record(&mut cluster, &file)?;

    let recording = fs::read(&file)?;
    let mut disk = Directory::open(&again)?;
    let (mut messages, mut answers) = (0, 0);
    let (replica, steps) = replay(&recording, |effects| {
        let mut ops = effects.writes.iter().flat_map(|write| &write.ops);
        let written = ops.try_for_each(|op| op.execute(&mut disk));
        written.expect("the server could write this");
        messages += effects.messages.len();
        answers += effects.answers.len();
    })?;
    drop(disk);
    let (first, second) = (files(&cluster.folder(1))?, files(&again)?);
    println!(
        "{steps} steps, {messages} messages, {answers} answers, {} files",
        first.len()
    );
    ensure!(replica.has_shut_down() && messages > 100 && answers > 100);
    ensure!(first.keys().any(|name| name.ends_with(".snap")));
    ensure!(first == second, "{:?} {:?}", first.keys(), second.keys());

    let program = Command::new(PROGRAM).arg("replay").arg(&file).output()?;
    let said = String::from_utf8(program.stdout)?;
    ensure!(said.starts_with(&format!("{steps} steps had the same effects")));

    // The digest of the last effects is at the end.
    let mut changed = recording.clone();
    *changed.last_mut().expect("it has bytes") ^= 1;
    let found = replay(&changed, |_| {}).err();
    ensure!(matches!(found, Some(ReplayError::Different { number, .. }) if number == steps));
    // A server that was killed leaves an unfinished step.
    let (_, left) = replay(&recording[..recording.len() - 1], |_| {})?;
    assert_eq!(left, steps - 1);
    Ok(())
}
