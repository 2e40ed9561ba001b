//! What a server did can be repeated from its recording.

use crate::released::released;
use anyhow::{Context, Result, ensure};
use flotilla::record::{ReadError, Recording, ReplayError};
use flotilla_replica::Input;
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_storage::{Directory, Disk};
use flotilla_types::Instant;
use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::Path;
use std::process::Command;

const PROGRAM: &str = env!("CARGO_BIN_EXE_flotilla");
/// Small files, so that there are many, and a small cache, so that it evicts.
const SETTINGS: [&str; 4] = [
    "cache.capacity_bytes=4096",
    "cache.policy=s3-fifo",
    "storage.segment_bytes=4096",
    "snapshot.entries=100",
];
const WRITES: usize = 500;
/// Where a recording has the version of its format.
const FORMAT: usize = 8;

/// Reads a directory's files, without the zeros of unused space.
fn files(folder: &Path) -> Result<BTreeMap<String, bytes::Bytes>> {
    let disk = Directory::open(folder)?;
    // The host writes this file, and the replica does not.
    let files = (disk.list().into_iter()).filter(|file| file.name != "members.json");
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

        let key = number % 300;
        let older = number / 2;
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

#[test]
fn an_earlier_recording_is_kept() -> Result<()> {
    let place = tempfile::tempdir()?;
    let cluster = Cluster::new(Path::new(PROGRAM), place.path(), 1, &[])?;
    let file = place.path().join("n1.recording");
    fs::write(&file, "FLOTREC kept")?;
    let mut serve = cluster.command("serve", 1);
    serve.arg("--until-input-closes").arg("--record").arg(&file);
    let refused = serve.output()?;
    let error = String::from_utf8(refused.stderr)?;
    ensure!(error.contains("already exists: remove it"), "{error}");
    assert_eq!(fs::read(&file)?, b"FLOTREC kept");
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
    let mut messages = 0;
    let mut answers = 0;
    let read = Recording::read(&recording)?;
    let steps = read.steps();
    let replica = read.replay(|effects| {
        let mut ops = effects.writes.iter().flat_map(|write| &write.ops);
        let written = ops.try_for_each(|op| op.execute(&mut disk));
        written.expect("the server could write this");
        messages += effects.messages.len();
        answers += effects.answers.len();
    })?;
    drop(disk);
    let first = files(&cluster.folder(1))?;
    let second = files(&again)?;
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

    // Without a replay, the changes of the steps lead to the same state.
    let observed = read.observe(|_, _| {}).context("its files are whole")?;
    let states = [observed.state(), replica.state()];
    // The observed log also has what arrived at the end of the shutdown, which the server ignored.
    let last = replica.state().log.last().index;
    let [observed, replayed] = states.map(|state| {
        (
            state.term,
            state.applied,
            state.log.term_at(last),
            state.cache.digest(),
        )
    });
    assert_eq!(observed, replayed);

    // A step begins with its time, its inputs and the digest of its effects.
    let last = frames(&recording).pop().context("it has steps")?;
    let (_, digest) = postcard::take_from_bytes::<(Instant, Vec<Input>)>(&recording[last.clone()])?;
    let mut changed = recording.clone();
    changed[last.end - digest.len()] ^= 1;
    let file = place.path().join("changed.recording");
    fs::write(&file, &changed)?;
    let program = Command::new(PROGRAM).arg("replay").arg(&file).output()?;
    let said = String::from_utf8(program.stdout)?;
    ensure!(
        !program.status.success() && said.contains(&format!("step {steps} at")),
        "{said}"
    );
    let found = Recording::read(&changed)?.replay(|_| {}).err();
    ensure!(matches!(found, Some(ReplayError::Different { number, .. }) if number == steps));
    // A server that was killed leaves an unfinished step.
    let cut = Recording::read(&recording[..recording.len() - 1])?;
    cut.replay(|_| {})?;
    assert_eq!(cut.steps(), steps - 1);
    Ok(())
}

/// Returns where each frame of a recording has its content.
fn frames(recording: &[u8]) -> Vec<Range<usize>> {
    let mut frames = Vec::new();
    let mut at = FORMAT + 1;
    while let Some(len) = recording[at..].first_chunk() {
        let begin = at + len.len();
        at = begin + u64::from_le_bytes(*len) as usize;
        frames.push(begin..at);
    }
    frames
}

#[test]
fn a_recording_of_another_release_is_observed_and_names_what_it_lacks() -> Result<()> {
    let mut replay = Command::new(PROGRAM);
    let output = replay
        .arg("replay")
        .arg(released("n1.recording"))
        .output()?;
    let said = String::from_utf8(output.stdout)?;
    let parts = [
        "Release 0.1.0 recorded this",
        "n2 led term 2",
        "not recorded",
    ];
    ensure!(output.status.success(), "{said}");
    ensure!(parts.iter().all(|part| said.contains(part)), "{said}");
    Ok(())
}

#[test]
fn a_recording_that_cannot_be_read_whole_is_refused() -> Result<()> {
    let whole = fs::read(released("n1.recording"))?;
    let frames = frames(&whole);
    let changed = |place: Range<usize>, byte| {
        let mut changed = whole.clone();
        changed[place].fill(byte);
        changed
    };

    let cases = [
        (Vec::new(), ReadError::NoRecording),
        (changed(0..1, 0), ReadError::NoRecording),
        (changed(FORMAT..FORMAT + 1, 1), ReadError::NoRecording),
        (changed(FORMAT..FORMAT + 1, 255), ReadError::Newer),
        (whole[..frames[0].end - 1].to_vec(), ReadError::DamagedStart),
        (changed(frames[0].clone(), 255), ReadError::DamagedStart),
        (
            changed(frames[900].clone(), 255),
            ReadError::DamagedStep { number: 900 },
        ),
        // Zeros are a step without inputs, with bytes left over.
        (
            changed(frames[900].clone(), 0),
            ReadError::DamagedStep { number: 900 },
        ),
    ];

    for (file, error) in cases {
        assert_eq!(Recording::read(&file).err(), Some(error));
    }
    Ok(())
}
