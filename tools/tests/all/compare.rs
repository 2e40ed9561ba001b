//! `compare` prints a comparison of a scenario, or of a recording's incident.

use expect_test::expect;
use flotilla_core::types::with_header;
use std::path::Path;
use std::process::Command;

/// Runs `compare`, and returns its output and exit code.
fn compare(file: &str, options: &[&str]) -> (String, Option<i32>) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../tests")
        .join(file);
    let mut program = Command::new(env!("CARGO_BIN_EXE_flotilla-tools"));
    let output = program.arg("compare").arg(file).args(options).output();
    let output = output.expect("the program is built");
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (text.expect("UTF-8"), output.status.code())
}

#[test]
fn a_scenario_has_the_same_result_with_any_number_of_threads_and_a_link() {
    let with = |jobs| {
        let options = ["--set", "raft.election_timeout=1s", "--jobs", jobs];
        compare("released/0.4.0/scenarios/story-crash.toml", &options)
    };
    let (text, code) = with("1");
    assert_eq!(with("3"), (text.clone(), Some(0)), "{code:?}");
    let (result, link) = text.split_once("http://").expect("it has a link");
    assert!(link.contains("/#s1=") && link.contains("&c="), "{link}");
    expect![[r#"
        With election timeout 1s to 2s, the longest wait is 1.2 s instead of 519 ms
        A and B differ only as shown, and run with 20 seeds each.

        A  As it is: election timeout 150ms to 300ms
        B  Election timeout 1s to 2s

        Longest wait of a client. B is longer for 20 of 20 seeds
           A      519 ms  from 512 ms (seed 13) to 528 ms (seed 20)
           B       1.2 s  from 670 ms (seed 11) to 2.9 s (seed 19)

        Usual time of a read. B is longer for 20 of 20 seeds
           A      519 ms  from 512 ms (seed 13) to 528 ms (seed 20)
           B       1.2 s  from 670 ms (seed 11) to 2.9 s (seed 19)

        Answers per second. B has fewer for 20 of 20 seeds
           A         1.9  from 1.8 (seed 20) to 1.9 (seed 13)
           B         1.3  from 0.8 (seed 19) to 1.7 (seed 11)

        Messages per second. B has fewer for 20 of 20 seeds
           A          83  from 82 (seed 19) to 85 (seed 14)
           B          67  from 41 (seed 19) to 70 (seed 18)

        Time without a leader. B is longer for 20 of 20 seeds
           A      219 ms  from 170 ms (seed 6) to 478 ms (seed 19)
           B       1.4 s  from 1.1 s (seed 18) to 2.9 s (seed 19)

        Usual time to answer: A 37 ms, B 36 ms. No clear difference
        Elections: A 1, B 1. The same
        Commands that failed: A 0, B 0. The same
        Time to catch up: A 38 ms, B 25 ms. No clear difference
        Usual time of a write: A 37 ms, B 36 ms. No clear difference
        Hit rate: A 100%, B 100%. The same
        Outdated reads: A 0, B 0. The same
        Failed checks: A 0, B 0. The same
        Data in the cache: A 9 bytes, B 9 bytes. The same
        99th percentile: A 519 ms, B 1.2 s. B is longer for 20 of 20 seeds

        In 20 runs of A and 20 runs of B, a client waited for its timeout of 500 ms before it asked again.

    "#]]
    .assert_eq(result);
}

#[test]
fn an_incident_stands_beside_its_simulation() {
    let options = ["--set", "raft.election_timeout=2s"];
    expect![[r#"
        With election timeout 2s to 4s, the longest wait is 2.6 s instead of 116 ms
        The leader n1 was killed. Its commands and faults are simulated with 20 seeds each, so this is an estimate.

        A  As it is: election timeout 100ms to 200ms
        B  Election timeout 2s to 4s

        Longest wait of a client. B is longer for 20 of 20 seeds
           Real   106 ms
           A      116 ms  from 86 ms (seed 2) to 173 ms (seed 10)
           B       2.6 s  from 2 s (seed 2) to 4 s (seed 15)

        Commands that failed. No clear difference. Runs with any: 20 of A, 20 of B
           Real        1
           A           1
           B         1.4  from 1 (seed 1) to 5 (seed 15)

        Time to catch up. B is shorter for 20 of 20 seeds
           A       13 ms  from 7.5 ms (seed 3) to 26 ms (seed 6)
           B           0

        Usual time of a write. B is longer for 19 of 20 seeds
           Real   2.7 ms
           A      1.9 ms  from 1.8 ms (seed 16) to 1.9 ms (seed 20)
           B      2.3 ms  from 1.9 ms (seed 15) to 2.6 ms (seed 19)

        Answers per second. B has fewer for 20 of 20 seeds
           Real       42
           A          42  from 42 (seed 8) to 42 (seed 4)
           B          27  from 17 (seed 15) to 33 (seed 2)

        Messages per second. B has fewer for 20 of 20 seeds
           A         380  from 378 (seed 18) to 384 (seed 2)
           B         204  from 173 (seed 19) to 228 (seed 2)

        Time without a leader. B is longer for 20 of 20 seeds
           A      134 ms  from 106 ms (seed 2) to 192 ms (seed 10)
           B       2.6 s  from 2.1 s (seed 2) to 3.8 s (seed 10)

        Usual time to answer: Real 2.6 ms, A 1.8 ms, B 2.1 ms. B is longer for 20 of 20 seeds
        Elections: Real 1, A 1, B 1. The same
        Usual time of a read: Real 2.1 ms, A 1.5 ms, B 1.5 ms. No clear difference
        Hit rate: A 92%, B 92%. The same
        Outdated reads: A 0, B 0. The same
        Data in the cache: A 104 bytes, B 118 bytes. B has more for 18 of 20 seeds
        99th percentile: Real 106 ms, A 116 ms, B 2.6 s. B is longer for 20 of 20 seeds

        All rows count the 110 commands of 2 s around the incident.
        Election timers are random: the real n2 timed out after 107 ms, and each run draws its own time. So a run's longest wait can be shorter or longer than the real one.
        The simulation begins with an empty cache, and has syncs of about 955 µs and the network of a quiet data center.
        The real syncs took from 343 µs to 10 ms, and the real network may differ too, so the usual times are rough.
        Commands take no time, but a long one delays all servers as it did.
        Scripts don't run: the recorded calls of each are sent as one transaction.
    "#]].assert_eq(&compare("../www/src/state/share/examples/leader-killed.flotilla", &options).0);
}

#[test]
fn another_file_can_be_b_and_an_idle_change_is_named() {
    let other = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../tests/released/0.4.0/scenarios/story-crash.toml"
    );
    let options = [
        "--with",
        other,
        "--both",
        "nodes=5",
        "--set",
        "raft.pre_vote=true",
    ];
    let (text, code) = compare("released/0.4.0/scenarios/story-write.toml", &options);
    for says in [
        "B  \"The leader crashes\"",
        "both have 5 servers",
        "Elections. B has more",
        "warning: raft.pre_vote=true changes nothing",
    ] {
        assert!(code == Some(0) && text.contains(says), "{text}");
    }
}

#[test]
fn what_never_happens_in_the_file_of_b_is_named() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let [a, b] = ["a.toml", "b.toml"].map(|name| folder.path().join(name).display().to_string());
    let head = with_header!("name = 'x'\nend = '1ms'\nnodes = 1\n");
    let actions =
        "actions = [{ at = '2ms', do = 'heal' }, { at = '500us', do = 'restart', node = 1 }]";
    std::fs::write(&a, head).expect("writable");
    std::fs::write(&b, [head, actions].concat()).expect("writable");
    let (text, code) = compare(&a, &["--with", &b]);
    for says in [
        "b.toml: line 5: `heal` at 2ms comes after the run's `end`",
        "b.toml: line 5: `restart` at 500us is refused",
    ] {
        assert!(code == Some(0) && text.contains(says), "{text}");
    }
}

#[test]
fn a_wrong_setting_or_incident_is_refused() {
    for (options, says) in [
        (&["--set", "500ms"][..], "expected PATH=VALUE"),
        (&["--set", "cache.maxmemory=much"], "such as 64mb"),
        (&["--set", "link.n1-n2.loss=1"], "fixed by the recording"),
        (&["--set", "a=1", "--incident", "2"], "has 1"),
    ] {
        let (text, code) = compare(
            "../www/src/state/share/examples/leader-killed.flotilla",
            options,
        );
        assert!(code == Some(2) && text.contains(says), "{text}");
    }
}
