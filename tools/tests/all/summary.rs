//! `summary` prints incidents with their commands, and an estimate follows a recording's settings.

use expect_test::expect;
use flotilla_core::replica::recording::{Record, Timed, decode, encode, frame, frame_at, header};
use flotilla_core::sim::{ClientEvent, Recording, SimEventKind, World};
use flotilla_core::types::{Instant, with_header};
use flotilla_core::view::{Session, SettingChange};
use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

const EXAMPLE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../www/src/state/share/examples/leader-killed.flotilla"
);

const LEVEL_2: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../tests/recordings/level-2.flotilla"
);

fn summary(file: &Path, options: &[&str]) -> String {
    let mut program = Command::new(env!("CARGO_BIN_EXE_flotilla-tools"));
    let output = program
        .arg("summary")
        .arg(file)
        .args(options)
        .output()
        .expect("the program is built");
    String::from_utf8([output.stdout, output.stderr].concat()).expect("UTF-8")
}

#[test]
fn errors_are_printed_with_their_first_commands_and_a_value_with_its_place() {
    let scenario = tempfile::NamedTempFile::new().expect("a temporary file");
    let text = with_header!(
        r#"name = "a"
        seed = 1
        nodes = 3
        end = "2s"
        actions = [{ at = "1s", do = "send", client = 1, lines = ["RPUSH mail job:1", "INCR mail"] }]
    "#
    );
    fs::write(&scenario, text).expect("writable");
    expect![[r#"
        1 command failed in these 2 seconds
        2 commands from 1 connection. Half took at most 40 ms.

        1. INCR got the error WRONGTYPE, at 1.040 s
           The first was `INCR mail` from `c1 #1`: `WRONGTYPE Operation against a key holding the wrong kind of value`
           1 command failed with `WRONGTYPE`.
           1.000 s  c1 #1  INCR mail -> WRONGTYPE Operation against a key holding the wrong kind of value  entry 3

        Commands with job:1:
           1.000 s  c1 #1  RPUSH mail job:1 -> 1  entry 3
           At the end, `job:1` is in the list `mail`.
    "#]].assert_eq(&summary(scenario.path(), &["--find", "job:1"]));
}

#[test]
fn a_recording_of_an_earlier_release_has_a_summary_that_says_what_it_lacks() {
    expect![[r#"
        Clients waited once in these 2 seconds
        36 commands. Half took at most 1.3 ms.
        Release 0.1.0 made this recording, and this one can't replay it. So it shows what the servers were observed to do, without their timers, disks and reasons, and without messages that never arrived.
        This recording lacks connections and the calls of scripts, which servers record since release 0.3.0. It lists what servers asked of each other, so clients may have waited longer.
        This recording may lack the last steps before a kill, so a reply that it shows as lost may have arrived.

        1. The leader n3 was killed, at 13:07:44.502 UTC
           There was no leader for 148 ms, and then n1 was elected. n3 started again after 1 s.
           1 command waited for 135 ms.

        Commands with order:1:
           13:07:43.935 UTC  all clients  SET order:1 paid -> OK  entry 6
    "#]].assert_eq(&summary(Path::new(LEVEL_2), &["--find", "order:1"]));
}

#[test]
fn the_last_message_of_a_killed_leader_does_not_make_its_receiver_cut_off() {
    let file =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/released/0.2.0/cluster.flotilla");
    expect![[r#"
        2 writes lost their replies in 442 ms
        71 commands. Half took at most 2.6 ms.
        Release 0.1.0 made this recording, and this one can't replay it. So it shows what the servers were observed to do, without their timers, disks and reasons, and without messages that never arrived.
        This recording lacks connections and the calls of scripts, which servers record since release 0.3.0. It lists what servers asked of each other, so clients may have waited longer.
        This recording may lack the last steps before a kill, so a reply that it shows as lost may have arrived.

        1. The leader n3 was killed, at 19:33:05.349 UTC
           There was no leader for 331 ms, and then n1 was elected. n3 started again after 376 ms.
           2 writes were applied without a reply. 5 commands waited, the longest for 342 ms.
           19:33:05.339 UTC  all clients  PUBLISH news hello -> lost: 6  entry 1188: applied, reply lost
           19:33:05.340 UTC  all clients  BLPOP jobs 1 -> lost: "jobs", "j"  entry 1189: applied, reply lost
    "#]].assert_eq(&summary(&file, &[]));
}

#[test]
fn an_estimate_keeps_the_kill_and_the_load_and_follows_the_election_timeout() {
    let file = fs::read(EXAMPLE).expect("it is there");
    let mut session = Session::recorded(Recording::open(&file.into()).expect("it opens"));
    session.seek(Instant(u64::MAX), u64::MAX);
    session.summary();
    let timeouts = |min: &str, max: &str| {
        [("min", min), ("max", max)].map(|(name, value)| SettingChange {
            path: format!("raft.election_timeout_{name}"),
            value: value.into(),
        })
    };

    for seed in 1..=3 {
        let [recorded, changed] = [&[][..], &timeouts("2s", "3s")]
            .map(|changes| session.estimate(0, changes, seed).expect("it runs"));
        assert_eq!((recorded.elections, changed.elections), (1, 1));
        assert!(
            recorded.longest < 500_000 && changed.longest > 1_500_000,
            "{recorded:?} {changed:?}"
        );
    }

    let refusal = session
        .estimate(0, &timeouts("3s", "2s"), 1)
        .expect_err("they contradict each other");
    assert!(refusal.field.contains("election_timeout"), "{refusal}");
}

/// docs/contribute/changes.md says how to record it again.
#[test]
fn the_example_of_home_replays_whole_and_has_a_pop_that_lost_its_reply() {
    let text = summary(Path::new(EXAMPLE), &[]);
    assert!(
        text.contains("1. The leader n")
            && text.contains(r#"billing  LPOP invoices -> lost: "invoice:7""#),
        "{text}"
    );
    assert!(
        !text.contains("lacks") && !text.contains("differs"),
        "{text}"
    );
}

#[test]
fn the_reads_of_a_server_for_blocking_commands_are_not_shown_as_those_of_a_client() {
    let file = fs::read(EXAMPLE).expect("it is there");
    assert!(file.windows(6).any(|window| window == b"EXISTS"));
    let recording = Recording::open(&file.into()).expect("it opens");
    let mut world = World::recorded(Arc::new(recording.scenario()), Arc::new(recording));

    let mut asked = String::new();
    while let Some(step) = world.step() {
        for event in &step.events {
            if let SimEventKind::Client(ClientEvent::Invoked(operation)) = &event.kind {
                asked += &operation.to_string();
            }
        }
    }

    assert!(
        asked.contains("GET sent") && !asked.contains("EXISTS"),
        "{asked}"
    );
}

#[test]
fn a_recording_that_ends_during_a_script_names_it() {
    let whole = fs::read(EXAMPLE).expect("it is there");
    let (_, mut at) = header(&whole).expect("it opens");
    let mut last = loop {
        let (bytes, next) = frame_at(&whole, at).expect("a script runs");
        let timed: Timed = decode(bytes).expect("it is a record");
        if matches!(&timed.record, Record::Step(step) if !step.scripts.is_empty()) {
            break timed;
        }
        at = next;
    };

    last.record = Record::End;
    last.time = Instant(last.time.0 + 2_000_000);
    last.delays.clear();
    let mut file = whole[..at].to_vec();
    frame(&mut file, |out| encode(&last, out));
    let saved = tempfile::NamedTempFile::new().expect("a temporary file");
    fs::write(&saved, file).expect("writable");

    let text = summary(saved.path(), &[]);

    assert!(
        text.contains("A script may still be running")
            && text.contains("have `EVAL \"if redis.call"),
        "{text}"
    );
}

#[test]
fn a_closed_pipe_does_not_change_the_exit_code() {
    let scenario = tempfile::NamedTempFile::new().expect("a temporary file");
    fs::write(
        &scenario,
        with_header!("name = \"a\"\nseed = 1\nnodes = 3\nend = \"1s\"\n"),
    )
    .expect("writable");
    for (command, file, code) in [
        ("run", scenario.path(), 0),
        ("summary", scenario.path(), 0),
        ("run", Path::new("missing.toml"), 2),
    ] {
        let (_, closed) = std::io::pipe().expect("a pipe");
        let status = Command::new(env!("CARGO_BIN_EXE_flotilla-tools"))
            .arg(command)
            .arg(file)
            .stderr(closed.try_clone().expect("a copy"))
            .stdout(closed)
            .status();
        assert_eq!(
            status.expect("the program is built").code(),
            Some(code),
            "{command}"
        );
    }
}
