//! `compare` prints a comparison of a scenario, or of a recording's incident.

use expect_test::expect;
use std::path::Path;
use std::process::Command;

/// With the exit code.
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
        With election timeout 1s to 2s, clients wait 2.3 times as long
        The same load and faults, 20 seeds each.

        A  As it is: election timeout 150ms to 300ms
        B  Election timeout 1s to 2s

        Longest wait of a client. B is longer for 20 of 20 seeds
           A      519 ms  from 512 ms (seed 13) to 528 ms (seed 20)
           B       1.2 s  from 669 ms (seed 11) to 2.9 s (seed 19)

        Usual time to answer. No clear difference
           A       37 ms  from 30 ms (seed 7) to 48 ms (seed 2)
           B       37 ms  from 30 ms (seed 7) to 48 ms (seed 2)

        Elections. The same
           A           1
           B           1

        Commands that failed. The same
           A           0
           B           0

        Time to catch up. No clear difference
           A       38 ms  from 18 ms (seed 6) to 60 ms (seed 5)
           B       26 ms  from 0 (seed 1) to 59 ms (seed 11)

    "#]]
    .assert_eq(result);
}

#[test]
fn an_incident_stands_beside_its_simulation() {
    let options = ["--set", "raft.election_timeout=2s"];
    expect![[r#"
        With election timeout 2s to 4s, clients wait 22 times as long
        The leader n3 was killed. Its commands and faults are simulated with 20 seeds each, so this is an estimate.

        A  As it is: election timeout 100ms to 200ms
        B  Election timeout 2s to 4s

        Longest wait of a client. B is longer for 20 of 20 seeds
           Real   135 ms
           A      116 ms  from 74 ms (seed 3) to 159 ms (seed 2)
           B       2.5 s  from 2 s (seed 6) to 3.3 s (seed 11)

        Usual time to answer. B is longer for 20 of 20 seeds
           Real   1.5 ms
           A      1.7 ms  from 1.7 ms (seed 1) to 1.8 ms (seed 19)
           B       1.5 s  from 996 ms (seed 6) to 2.3 s (seed 11)

        Elections. The same
           Real        1
           A           1
           B           1

        Commands that failed. The same
           Real        0
           A           0
           B           0

        Time to catch up. No clear difference
           A       12 ms  from 5.3 ms (seed 19) to 13 ms (seed 9)
           B      0.3 ms  from 0 (seed 2) to 0.5 ms (seed 12)

        All rows count the 29 commands of 2 s around the incident.
        The simulation begins with an empty cache, and has syncs of about 951 µs and the network of a quiet data center.
        Commands take no time, but a long one delays all servers as it did.
    "#]].assert_eq(&compare("recordings/level-2.flotilla", &options).0);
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
fn a_wrong_setting_or_incident_is_refused() {
    for (options, says) in [
        (&["--set", "500ms"][..], "write PATH=VALUE"),
        (&["--set", "cache.maxmemory=much"], "such as 64mb"),
        (&["--set", "link.n1-n2.loss=1"], "fixed by the recording"),
        (&["--set", "a=1", "--incident", "2"], "has 1"),
    ] {
        let (text, code) = compare("recordings/level-2.flotilla", options);
        assert!(code == Some(2) && text.contains(says), "{text}");
    }
}
