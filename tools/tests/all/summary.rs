//! `summary` names the faults of simulated runs, and an estimate follows a recording's settings.

use expect_test::expect;
use flotilla_core::replica::internal::recording::{Record, Timed};
use flotilla_core::replica::recording::{decode, encode, frame, frame_at, header};
use flotilla_core::sim::internal::SimEventKind;
use flotilla_core::sim::{ClientEvent, Recording, World};
use flotilla_core::types::Instant;
use flotilla_core::view::{Session, SettingChange};
use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

const EXAMPLE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../www/src/recordings/leader-killed.flotilla"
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

/// n3 leads, and gets a write at 2 s. The runs of level 2 never change.
fn simulated(actions: &[(&str, &str)]) -> String {
    let send = r#""send", client = 1, node = 3, lines = ["INCR count"]"#;
    let mut all = vec![("1500", send), ("2000", send)];
    all.extend(actions);
    all.sort_by_key(|it| it.0);
    let rows = all
        .iter()
        .map(|(at, action)| format!("{{ at = \"{at}ms\", do = {action} }},\n"));
    let text = format!(
        "flotilla = 2\nname = \"a\"\nseed = 1\nnodes = 3\nend = \"9s\"\nactions = [\n{}]\n",
        String::from_iter(rows)
    );
    let folder = tempfile::tempdir().expect("a temporary folder");
    let file = folder.path().join("run.toml");
    fs::write(&file, text).expect("writable");
    summary(&file, &[])
}

#[test]
fn each_fault_of_a_simulation_is_named_with_what_it_did_to_clients() {
    let keys = r#""write", client = 1, keys = 120, prefix = "a-long-key""#;
    let runs: [&[(&str, &str)]; 8] = [
        &[],
        &[("2012", r#""kill", node = 3"#)],
        &[
            ("1999", r#""isolate", node = 3"#),
            ("2050", r#""kill", node = 3"#),
        ],
        &[
            ("2001", r#""pause", node = 3"#),
            ("3000", r#""resume", node = 3"#),
        ],
        &[("1999", r#""isolate", node = 3"#), ("3000", r#""heal""#)],
        &[
            ("1800", r#""kill", node = 2"#),
            ("1900", r#""slow_disk", node = 1, factor = 80"#),
        ],
        &[
            ("1800", r#""kill", node = 1"#),
            ("2100", keys),
            ("8000", r#""restart", node = 1"#),
        ],
        &[
            ("1800", r#""configure_cache", capacity_bytes = 1024"#),
            ("2100", keys),
        ],
    ];
    expect![[r#"
        All was quiet in these 9 seconds
        2 commands from 1 connection. Half took at most 16 ms.
        ----
        1 incident in these 9 seconds
        2 commands from 1 connection. Half took at most 12 ms.

        1. The leader n3 stopped, at 2.012 s
           There was no leader for 257 ms, and then n2 was elected. n3 did not start again.
           No command waited more than 60 ms for it. 1 connection ended with n3. 1 write was applied without a reply.
           2.000 s  c1 #1  INCR count -> lost: 2  entry 4: applied, reply lost
        ----
        2 incidents in these 9 seconds
        2 commands from 1 connection. Half took at most 39 ms.

        1. The leader n3 stopped, at 2.050 s
           There was no leader for 158 ms, and then n2 was elected. n3 did not start again.
           No command waited more than 150 ms for it. 1 connection ended with n3. 1 write was never applied.

        2. The leader n3 was cut off, at 1.999 s
           Until the end, it had no contact with the others.
           No command waited more than 150 ms for it.
        ----
        Clients waited once in these 9 seconds
        2 commands from 1 connection. Half took at most 39 ms.

        1. The leader n3 was paused, at 2.001 s
           For 999 ms, it handled no message. There was no leader for 208 ms, and then n2 was elected.
           1 command waited for 1 s.
        ----
        Clients waited once in these 9 seconds
        2 commands from 1 connection. Half took at most 39 ms.

        1. The leader n3 was cut off, at 1.999 s
           For 1 s, it had no contact with the others. There was no leader for 209 ms, and then n2 was elected.
           1 command waited for 1 s.
        ----
        Clients waited once in these 9 seconds
        2 commands from 1 connection. Half took at most 39 ms.

        1. The disk of n1 was slow, at 2.006 s
           One sync took 312 ms. Without n2, every write needed n1.
           1 command waited for 325 ms.

        2. n2 stopped, at 1.800 s
           n2 did not start again.
           No command waited more than 150 ms for it.
        ----
        Clients waited once in these 9 seconds
        122 commands from 1 connection. Half took at most 18 ms.

        1. n1 stopped, at 1.800 s
           n1 started again after 6.2 s.
           1 command waited for 541 ms.

        2. n1 had to catch up, at 8.000 s
           It had to fetch 122 entries. That took 24 ms.
           No command waited more than 88 ms for it.
        ----
        1 incident in these 9 seconds
        122 commands from 1 connection. Half took at most 16 ms.

        1. The cache was full, at 3.227 s
           From then on, it evicted 54 keys.
           No command waited more than 78 ms for it.
    "#]].assert_eq(&runs.map(simulated).join("----\n"));
}

#[test]
fn a_recording_of_an_earlier_release_has_a_summary_that_says_what_it_lacks() {
    expect![[r#"
        Clients waited once in these 2 seconds
        36 commands. Half took at most 1.5 ms.
        This recording lacks connections and the calls of scripts, which servers record from level 3 on. It lists what servers asked of each other, so clients may have waited longer.

        1. The leader n3 stopped, at 13:07:44.502 UTC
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
        Clients waited once in 442 ms
        72 commands. Half took at most 2.7 ms.
        This recording lacks connections and the calls of scripts, which servers record from level 3 on. It lists what servers asked of each other, so clients may have waited longer.

        1. The leader n3 stopped, at 19:33:05.349 UTC
           There was no leader for 331 ms, and then n1 was elected. n3 started again after 376 ms.
           6 commands waited, the longest for 338 ms. 1 write was applied without a reply.
           19:33:05.340 UTC  all clients  BLPOP jobs 1 -> lost: "jobs", "j"  entry 1189: applied, reply lost
    "#]].assert_eq(&summary(&file, &[]));
}

#[test]
fn an_estimate_keeps_the_kill_and_the_load_and_follows_the_election_timeout() {
    let file = fs::read(LEVEL_2).expect("it is there");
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
            .map(|it| session.estimate(0, it, seed).expect("it runs"));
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

/// docs/contributing.md says how to record it again.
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
    assert!(file.windows(6).any(|it| it == b"EXISTS"));
    let recording = Recording::open(&file.into()).expect("it opens");
    let mut world = World::of_recording(Arc::new(recording.to_scenario()), Arc::new(recording));
    let mut asked = String::new();
    while let Some(step) = world.take_step() {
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
    (last.record, last.time) = (Record::End, Instant(last.time.0 + 2_000_000));
    last.delays.clear();
    let mut file = whole[..at].to_vec();
    frame(&mut file, |out| encode(&last, out));
    let saved = tempfile::NamedTempFile::new().expect("a temporary file");
    fs::write(&saved, file).expect("writable");
    let text = summary(saved.path(), &[]);
    assert!(
        text.contains("A script may still be running")
            && text.contains("have EVAL \"if redis.call"),
        "{text}"
    );
}

#[test]
fn a_closed_pipe_does_not_change_the_exit_code() {
    let scenario = tempfile::NamedTempFile::new().expect("a temporary file");
    fs::write(
        &scenario,
        "flotilla = 2\nname = \"a\"\nseed = 1\nnodes = 3\nend = \"1s\"\n",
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
