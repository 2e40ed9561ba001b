//! A scenario reads back as it was written, and everything else is refused with a reason.

use super::{
    Action, Expect, Keep, Operation, ReadPath, Scenario, ScenarioError, TimedAction, bounds,
};
use crate::{Address, Capacity, Latency, MessageId, MessageKind, MessageName};
use expect_test::{Expect as Golden, expect};
use flotilla_replica::ClientId;
use flotilla_types::{
    ConfigError, Duration, Instant, NodeId, Setting, SettingKind, SmallMap, with_header,
};
use proptest::prelude::*;

mod requests;

const MINIMAL: &str = with_header!(
    "name = \"Minimal\"
seed = 7
end = \"20s\"
nodes = 3
"
);

/// Lists each case with its error.
fn check(cases: &[(&str, String)], golden: &Golden) {
    let mut refusals = String::new();
    for (case, text) in cases {
        let error = Scenario::parse(text).expect_err(case).to_string();
        refusals += &format!("{case}\n    {}\n", error.replace('\n', "\n    "));
    }
    golden.assert_eq(&refusals);
}

/// The minimal scenario with one line replaced.
fn with(line: &str, replacement: &str) -> String {
    assert!(MINIMAL.contains(line), "{line}");
    MINIMAL.replace(line, replacement)
}

/// The minimal scenario with these actions.
fn acting(rows: &str) -> String {
    format!("{MINIMAL}actions = [ {rows} ]\n")
}

fn minimal() -> Scenario {
    Scenario::parse(MINIMAL).expect("is a scenario")
}

#[test]
fn s3_fifo_replaces_removed_policies() {
    let row =
        |policy| format!("{{ at = \"2s\", do = \"configure_cache\", policy = \"{policy}\" }}");
    let text = |cache, rows: [&'static str; 2]| {
        let rows = acting(&rows.map(row).join(", "));
        format!("{rows}[cache]\npolicy = \"{cache}\"\n")
    };

    let today = text("s3-fifo", ["s3-fifo", "lru"]);
    let today = Scenario::parse(&today).expect("is a scenario");
    assert_eq!(today.notice, "");

    let of_sieve = "Flotilla no longer has the eviction policy sieve: this scenario uses s3-fifo.";
    let of_both = format!("{of_sieve} {}", of_sieve.replace("sieve", "w-tiny-lfu"));
    for (cache, first, notice) in [
        ("sieve", "s3-fifo", of_sieve),
        ("s3-fifo", "sieve", of_sieve),
        ("sieve", "sieve", of_sieve),
        ("w-tiny-lfu", "sieve", &of_both),
    ] {
        let mut former = Scenario::parse(&text(cache, [first, "lru"])).expect("is a scenario");
        assert_eq!(std::mem::take(&mut former.notice), notice);
        assert_eq!(former, today);
    }
}

#[test]
fn a_scenario_is_written_in_a_readable_form() {
    let at = |secs: u64, action| TimedAction {
        at: Instant(secs * 1_000_000),
        action,
    };
    let client = ClientId(1);
    let prefix = "a-".to_owned();
    let groups = vec![vec![NodeId(1)], vec![NodeId(2), NodeId(3)]];
    let mut scenario = Scenario {
        name: "Follower \"recovery\"".into(),
        about: "A follower crashes.\nIt restarts.".into(),
        expect: Expect {
            leader: true,
            keys: Some(30),
            ..Expect::default()
        },
        ..minimal()
    };
    #[rustfmt::skip]
    scenario.actions.extend([
        at(1, Action::Write { client, keys: 30, prefix, first: 1 }),
        at(2, Action::crash(NodeId(2))),
        at(3, Action::Partition { groups }),
        at(4, Action::Delay { message: MessageId(9).into(), by: Duration::millis(50) }),
        at(4, Action::DriftClock { node: NodeId(2), ppm: -20_000 }),
        at(4, Action::JumpClock { node: NodeId(3), forward: None, back: Some(Duration::millis(400)) }),
        at(4, Action::Mend { from: NodeId(1), to: NodeId(2) }),
        at(4, Action::Duplicate { message: MessageId(17).into() }),
        at(5, Operation::Get {  key: "a-1".into(), node: Some(NodeId(2)), path: ReadPath::Lease }.asked_by(client)),
        at(6, Action::TransferLeadership { to: None }),
        at(7, Action::ChangeMembership { voters: vec![NodeId(1), NodeId(2)], learners: vec![] }),
        at(8, Action::ShutDown { node: NodeId(1) }),
        at(9, Action::Crash { node: NodeId(1), keep: Keep::Everything }),
        at(9, Action::Crash { node: NodeId(1), keep: Keep::First { bytes: 7, names: 0 } }),
        at(9, Action::Crash { node: NodeId(1), keep: Keep::Only { appends: vec![2], names: vec![1] } }),
        at(9, Action::Corrupt { node: NodeId(1), file: "wal-00000001.log".into(), offset: 40, bit: 0 }),
        at(9, Action::ResizeDisk { node: NodeId(1), bytes: None }),
        at(9, Action::RecreateCluster { except: vec![NodeId(3)] }),
    ]);
    scenario.network.latency = Latency::Uniform(Duration::millis(1), Duration::millis(5));
    scenario.network.loss_ppm = 1_000;
    scenario.server.raft.append_entries = 8;
    expect![[r#"
        flotilla = 11
        release = "0.12.0"
        name = 'Follower "recovery"'
        about = """
        A follower crashes.
        It restarts."""
        seed = 7
        end = "20s"
        nodes = 3
        actions = [
          { at = "1s", do = "write", client = 1, keys = 30, prefix = "a-" },
          { at = "2s", do = "crash", node = 2 },
          { at = "3s", do = "partition", groups = [[1], [2, 3]] },
          { at = "4s", do = "delay", message = 9, by = "50ms" },
          { at = "4s", do = "drift_clock", node = 2, ppm = -20000 },
          { at = "4s", do = "jump_clock", node = 3, back = "400ms" },
          { at = "4s", do = "mend", from = 1, to = 2 },
          { at = "4s", do = "duplicate", message = 17 },
          { at = "5s", do = "get", client = 1, key = "a-1", node = 2, path = "lease" },
          { at = "6s", do = "transfer_leadership" },
          { at = "7s", do = "change_membership", voters = [1, 2] },
          { at = "8s", do = "shut_down", node = 1 },
          { at = "9s", do = "crash", node = 1, keep = "everything" },
          { at = "9s", do = "crash", node = 1, keep = { first = { bytes = 7, names = 0 } } },
          { at = "9s", do = "crash", node = 1, keep = { only = { appends = [2], names = [1] } } },
          { at = "9s", do = "corrupt", node = 1, file = "wal-00000001.log", offset = 40 },
          { at = "9s", do = "resize_disk", node = 1 },
          { at = "9s", do = "recreate_cluster", except = [3] },
        ]

        [raft]
        append_entries = 8

        [network]
        latency = "1ms to 5ms"
        loss_ppm = 1000

        [expect]
        keys = 30
        leader = true
    "#]]
    .assert_eq(&scenario.to_toml());
}

#[test]
fn syntax_errors_show_their_place() {
    check(
        &[
            ("nothing", String::new()),
            ("a cut file", with_header!("name = \"cut off").into()),
            ("deep nesting", format!("x = {}", "[".repeat(100_000))),
            ("a seed given twice", with("seed = 7", "seed = 7\nseed = 8")),
            ("a long line", format!("{MINIMAL}{}=1", "x".repeat(100_000))),
        ],
        &expect![[r#"
            nothing
                the scenario has no version, so add the line `flotilla = 11`
            a cut file
                can't read the scenario: line 2, column 16: invalid basic string, expected `"`
                  | name = "cut off
                  |                ^
            deep nesting
                can't read the scenario: line 1, column 85: cannot recurse further; max recursion depth met
                  | [[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[
                  |                                                   ^
            a seed given twice
                can't read the scenario: line 4, column 1: duplicate key
                  | seed = 8
                  | ^
            a long line
                can't read the scenario: line 6, column 1: there is no field `xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx`. There are `flotilla`, `release`, `name`, `about`, `seed`, `end`, `nodes`, `voters`, `bootstrap`, `as_on_real_server`, `logs` and more
                  | xxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
                  | ^
        "#]],
    );
}

#[test]
fn a_pasted_scenario_gets_the_cause_of_its_error() {
    let text = minimal().to_toml();
    for (pasted, cause) in [
        (text.replacen(" =", "\u{a0}=", 1), "a no-break space"),
        (format!("```toml\n{text}```\n"), "a Markdown fence"),
    ] {
        let error = Scenario::parse(&pasted).expect_err("it is no TOML");
        assert!(error.to_string().contains(cause), "{error}");
    }
}

#[test]
fn other_versions_are_refused() {
    check(
        &[
            ("no version", "name = \"no version\"".into()),
            ("a later one", "flotilla = 99\nunknown = true".into()),
            ("a text", "flotilla = \"one\"".into()),
        ],
        &expect![[r#"
            no version
                the scenario has no version, so add the line `flotilla = 11`
            a later one
                the scenario has version 99, but this build reads versions 1 to 11: use a newer Flotilla
            a text
                can't read the scenario: line 1, column 1: `flotilla` is "one", but must be a whole number
                  | flotilla = "one"
                  | ^
        "#]],
    );
}

#[test]
fn long_scenarios_are_refused() {
    let heal = "{at=\"1s\",do=\"heal\"},".repeat(10_001);
    let write = "{at=\"1s\",do=\"write\",client=1,keys=100000,prefix=\"a\"},".repeat(11);
    check(
        &[
            ("bytes", " ".repeat(bounds::TEXT + 1)),
            ("actions", acting(&heal)),
            ("operations", acting(&write)),
        ],
        &expect![[r#"
            bytes
                the scenario has 262145 bytes, but at most 262144 are accepted
            actions
                the number of actions is 10001, but must be at most 10000
            operations
                the number of operations of all clients is 1100000, but must be between 0 and 1000000
        "#]],
    );
}

#[test]
fn missing_fields_are_named() {
    check(
        &[
            ("name", with("name = \"Minimal\"", "")),
            ("end", with("end = \"20s\"", "")),
            ("nodes", with("nodes = 3", "")),
        ],
        &expect![[r#"
            name
                can't read the scenario: line 1, column 1: `name` is missing: a string, such as "blue"
                  | flotilla = 11
                  | ^
            end
                can't read the scenario: line 1, column 1: `end` is missing: a duration, such as "50ms"
                  | flotilla = 11
                  | ^
            nodes
                can't read the scenario: line 1, column 1: `nodes` is missing: a whole number from 0
                  | flotilla = 11
                  | ^
        "#]],
    );
}

#[test]
fn impossible_settings_are_refused() {
    let changed = [
        ("nodes = 3", "nodes = 0"),
        ("nodes = 3", "nodes = 10"),
        ("nodes = 3", "nodes = 3\nvoters = 4"),
        ("nodes = 3", "nodes = 3\nvoters = 0"),
        ("nodes = 3", "nodes = -1"),
        ("nodes = 3", "nodez = 3"),
        ("seed = 7", "seed = 9007199254740992"),
        ("seed = 7", "seed = 0.5"),
        ("end = \"20s\"", "end = \"0s\""),
        ("end = \"20s\"", "end = 20"),
        ("name = \"Minimal\"", "name = \"\""),
    ]
    .map(|(line, replacement)| (replacement, with(line, replacement)));
    let added = [
        "[raft]\nelection_timeout_min = \"60ms\"",
        "[raft]\nelection_timeout_max = \"100ms\"",
        "[raft]\nheartbeat_interval = \"-5ms\"",
        "[snapshot]\nentries = 0",
        "[storage]\nsegment_bytes = 1",
        "[network]\nlatency = { uniform = [\"2ms\"] }",
        "[network]\nlatency = { uniform = [\"-2ms\", \"8ms\"] }",
        "[network]\nlatency = { uniform = [\"9ms\", \"8ms\"] }",
        "[network]\nlatency = { constant = \"61min\" }",
        "[network]\nlatency = { normal = \"5ms\" }",
        "[network]\nloss_ppm = 0.1",
        "[network]\nloss_ppm = 1000001",
        "[network]\nduplication_ppm = 1000001",
        "[disk]\ncapacity_bytes = 65535",
        "[disk]\ncapacity_bytes = -1",
        "[disk]\ncapacity_bytes = \"lots\"",
        "[clients]\ncount = 65",
        "[clients]\nbackoff_max = \"1ms\"",
        "[expect]\nsnapshot_installed = [4]",
    ]
    .map(|table| (table, format!("{MINIMAL}{table}")));

    check(
        &[&changed[..], &added[..]].concat(),
        &expect![[r#"
            nodes = 0
                nodes is 0, but must be between 1 and 9
            nodes = 10
                nodes is 10, but must be between 1 and 9
            nodes = 3
            voters = 4
                voters is 4, but must be between 1 and 3
            nodes = 3
            voters = 0
                voters is 0, but must be between 1 and 3
            nodes = -1
                can't read the scenario: line 5, column 1: `nodes` is -1, but must be a whole number from 0
                  | nodes = -1
                  | ^
            nodez = 3
                can't read the scenario: line 5, column 1: there is no field `nodez`. Did you mean `nodes`?
                  | nodez = 3
                  | ^
            seed = 9007199254740992
                seed is 9007199254740992, but must be below 2^53 (9007199254740992)
            seed = 0.5
                can't read the scenario: line 3, column 1: `seed` is 0.5, but must be a whole number from 0
                  | seed = 0.5
                  | ^
            end = "0s"
                end is 0ms, but must be between 1ms and 604800s
            end = 20
                can't read the scenario: line 4, column 1: `end` is 20, but must be a duration, such as "50ms"
                  | end = 20
                  | ^
            name = ""
                name is 0 bytes long, but must be 1 to 1024 bytes long
            [raft]
            election_timeout_min = "60ms"
                raft.election_timeout_min is 60ms, but must be at least twice heartbeat_interval (50ms), or followers start elections against a working leader
            [raft]
            election_timeout_max = "100ms"
                raft.election_timeout_max is 100ms, but must be above election_timeout_min (150ms), or votes may split again and again
            [raft]
            heartbeat_interval = "-5ms"
                can't read the scenario: line 7, column 1: heartbeat_interval is "-5ms", but must be a number and its unit, one of us, ms, s, min: 150ms, 1.5s
                  | heartbeat_interval = "-5ms"
                  | ^
            [snapshot]
            entries = 0
                snapshot.entries is 0, but must be between 1 and 100000000
            [storage]
            segment_bytes = 1
                storage.segment_bytes is 1, but must be between 256 and 1073741824
            [network]
            latency = { uniform = ["2ms"] }
                can't read the scenario: line 7, column 1: latency is "2ms to ?", but must be a delay with its unit (5ms), a range (2ms to 8ms) or a long tail (1ms, median 4ms, 99th percentile 60ms)
                  | latency = { uniform = ["2ms"]
                  | ^
            [network]
            latency = { uniform = ["-2ms", "8ms"] }
                can't read the scenario: line 7, column 1: latency is "-2ms to 8ms", but must be a delay with its unit (5ms), a range (2ms to 8ms) or a long tail (1ms, median 4ms, 99th percentile 60ms)
                  | latency = { uniform = ["-2ms",
                  | ^
            [network]
            latency = { uniform = ["9ms", "8ms"] }
                network.latency is 9ms to 8ms, but must be ordered from the shortest to the longest
            [network]
            latency = { constant = "61min" }
                network.latency is 3660s, but must be at most 3600s
            [network]
            latency = { normal = "5ms" }
                can't read the scenario: line 7, column 1: latency is "{ normal = \"5ms\" }", but must be a delay with its unit (5ms), a range (2ms to 8ms) or a long tail (1ms, median 4ms, 99th percentile 60ms)
                  | latency = { normal = "5ms" }
                  | ^
            [network]
            loss_ppm = 0.1
                can't read the scenario: line 7, column 1: loss_ppm is "0.1", but must be millionths, or a percentage such as 5%
                  | loss_ppm = 0.1
                  | ^
            [network]
            loss_ppm = 1000001
                network.loss_ppm is 1000001, but must be between 0 and 1000000
            [network]
            duplication_ppm = 1000001
                network.duplication_ppm is 1000001, but must be between 0 and 1000000
            [disk]
            capacity_bytes = 65535
                disk.capacity_bytes is 65535, but must be between 65536 and 1099511627776
            [disk]
            capacity_bytes = -1
                can't read the scenario: line 7, column 1: capacity_bytes is "-1", but must be bytes, or a size with kb, mb or gb, such as 64mb
                  | capacity_bytes = -1
                  | ^
            [disk]
            capacity_bytes = "lots"
                can't read the scenario: line 7, column 1: capacity_bytes is "lots", but must be bytes, or a size with kb, mb or gb, such as 64mb
                  | capacity_bytes = "lots"
                  | ^
            [clients]
            count = 65
                clients.count is 65, but must be between 1 and 64
            [clients]
            backoff_max = "1ms"
                clients.backoff_max is 1ms, but must be at least backoff_min (20ms)
            [expect]
            snapshot_installed = [4]
                expect.snapshot_installed is 4, but must be a server, 1 to 3
        "#]],
    );
}

#[test]
fn impossible_actions_are_refused_at_their_place() {
    let rows = [
        "{ at = \"2s\", do = \"crash\", node = 7 }",
        "{ at = \"2s\", do = \"heal\" }, { at = \"3s\", do = \"crash\" }",
        "{ at = \"2s\", do = \"crash\", node = 1, key = \"a\" }",
        "{ at = \"2s\", do = \"heal\", node = 1 }",
        "{ at = \"2s\", do = \"explode\" }",
        "{ at = \"2s\" }",
        "{ do = \"heal\" }",
        "{ at = \"800h\", do = \"heal\" }",
        "{ at = \"18446744073709551615us\", do = \"heal\" }",
        "{ at = \"2s\", do = \"crash\", node = \"two\" }",
        "{ at = \"2s\", do = \"cut\", from = 1, to = 1 }",
        "{ at = \"2s\", do = \"partition\", groups = [[1], [1, 2]] }",
        "{ at = \"2s\", do = \"drop\", message = 0 }",
        "{ at = \"2s\", do = \"drop\", message = 9223372036854775807 }",
        "{ at = \"2s\", do = \"delay\", message = 1, by = \"0ms\" }",
        "{ at = \"2s\", do = \"mend\", from = 2 }",
        "{ at = \"2s\", do = \"mend\", from = 2, to = 2 }",
        "{ at = \"2s\", do = \"mend\", from = 2, to = 9 }",
        "{ at = \"2s\", do = \"duplicate\" }",
        "{ at = \"2s\", do = \"duplicate\", message = 0 }",
        "{ at = \"2s\", do = \"drift_clock\", node = 4, ppm = 1 }",
        "{ at = \"2s\", do = \"drift_clock\", node = 1 }",
        "{ at = \"2s\", do = \"drift_clock\", node = 1, ppm = -500001 }",
        "{ at = \"2s\", do = \"drift_clock\", node = 1, ppm = 0.5 }",
        "{ at = \"2s\", do = \"jump_clock\", node = 1 }",
        "{ at = \"2s\", do = \"jump_clock\", node = 1, by = \"1s\" }",
        "{ at = \"2s\", do = \"jump_clock\", node = 1, forward = \"1s\", back = \"2s\" }",
        "{ at = \"2s\", do = \"jump_clock\", node = 1, forward = \"61min\" }",
        "{ at = \"2s\", do = \"jump_clock\", node = 1, back = \"0ms\" }",
        "{ at = \"2s\", do = \"put\", client = 2, key = \"a\", value = \"1\" }",
        "{ at = \"2s\", do = \"put\", client = 1, key = \"\", value = \"1\" }",
        "{ at = \"2s\", do = \"put\", client = 1, key = \"a\" }",
        "{ at = \"2s\", do = \"write\", client = 1, keys = 100001, prefix = \"a\" }",
    ];

    check(
        &rows.map(|row| (row, acting(row))),
        &expect![[r#"
            { at = "2s", do = "crash", node = 7 }
                action 1: line 6, column 40: `node` of `crash` is 7, but must be a server, 1 to 3
                  | actions = [ { at = "2s", do = "crash", node = 7 } ]
                  |                                        ^
            { at = "2s", do = "heal" }, { at = "3s", do = "crash" }
                action 2: line 6, column 60: `crash` needs `node`: a server, such as 2
                  |  [ { at = "2s", do = "heal" }, { at = "3s", do = "crash" } ]
                  |                                                   ^
            { at = "2s", do = "crash", node = 1, key = "a" }
                action 1: line 6, column 50: `crash` has no field `key`. Use one of `node`, `keep`
                  | actions = [ { at = "2s", do = "crash", node = 1, key = "a" } ]
                  |                                                  ^
            { at = "2s", do = "heal", node = 1 }
                action 1: line 6, column 39: `heal` has no fields
                  | actions = [ { at = "2s", do = "heal", node = 1 } ]
                  |                                       ^
            { at = "2s", do = "explode" }
                action 1: line 6, column 32: `do` can't be `explode`. There are `crash`, `kill`, `restart`, `shut_down`, `pause`, `resume`, `slow_server`, `align_timers`, `spread_timers`, `isolate`, `partition` and more
                  | actions = [ { at = "2s", do = "explode" } ]
                  |                                ^
            { at = "2s" }
                action 1: line 6, column 13: `do` is missing: the action, such as "crash"
                  | actions = [ { at = "2s" } ]
                  |             ^
            { do = "heal" }
                action 1: line 6, column 13: `at` is missing: a duration, such as "50ms"
                  | actions = [ { do = "heal" } ]
                  |             ^
            { at = "800h", do = "heal" }
                action 1: line 6, column 15: `at` of `heal` is 2880000s, but must be between 0ms and 604800s
                  | actions = [ { at = "800h", do = "heal" } ]
                  |               ^
            { at = "18446744073709551615us", do = "heal" }
                action 1: line 6, column 15: `at` of `heal` is 18446744073709551615us, but must be between 0ms and 604800s
                  | actions = [ { at = "18446744073709551615us",
                  |               ^
            { at = "2s", do = "crash", node = "two" }
                action 1: line 6, column 40: `node` of `crash` is "two", but must be a server, such as 2
                  | actions = [ { at = "2s", do = "crash", node = "two" } ]
                  |                                        ^
            { at = "2s", do = "cut", from = 1, to = 1 }
                action 1: line 6, column 48: `to` of `cut` is 1, but must be another server than `from`
                  | actions = [ { at = "2s", do = "cut", from = 1, to = 1 } ]
                  |                                                ^
            { at = "2s", do = "partition", groups = [[1], [1, 2]] }
                action 1: line 6, column 44: `groups` of `partition` is 1, but must be a server that is in no other group
                  | actions = [ { at = "2s", do = "partition", groups = [[1], [1, 2]] } ]
                  |                                            ^
            { at = "2s", do = "drop", message = 0 }
                action 1: line 6, column 39: `message` of `drop` is 0, but must be between 1 and 9007199254740991
                  | actions = [ { at = "2s", do = "drop", message = 0 } ]
                  |                                       ^
            { at = "2s", do = "drop", message = 9223372036854775807 }
                action 1: line 6, column 39: `message` of `drop` is 9223372036854775807, but must be between 1 and 9007199254740991
                  | actions = [ { at = "2s", do = "drop", message = 9223372036854775807
                  |                                       ^
            { at = "2s", do = "delay", message = 1, by = "0ms" }
                action 1: line 6, column 53: `by` of `delay` is 0ms, but must be between 1us and 3600s
                  | tions = [ { at = "2s", do = "delay", message = 1, by = "0ms" } ]
                  |                                                   ^
            { at = "2s", do = "mend", from = 2 }
                action 1: line 6, column 32: `mend` needs `to`: a server, such as 2
                  | actions = [ { at = "2s", do = "mend", from = 2 } ]
                  |                                ^
            { at = "2s", do = "mend", from = 2, to = 2 }
                action 1: line 6, column 49: `to` of `mend` is 2, but must be another server than `from`
                  | actions = [ { at = "2s", do = "mend", from = 2, to = 2 } ]
                  |                                                 ^
            { at = "2s", do = "mend", from = 2, to = 9 }
                action 1: line 6, column 49: `to` of `mend` is 9, but must be a server, 1 to 3
                  | actions = [ { at = "2s", do = "mend", from = 2, to = 9 } ]
                  |                                                 ^
            { at = "2s", do = "duplicate" }
                action 1: line 6, column 32: `duplicate` needs `message`: a message, such as { from = "n1", to = "n2", kind = "append", number = 3 }
                  | actions = [ { at = "2s", do = "duplicate" } ]
                  |                                ^
            { at = "2s", do = "duplicate", message = 0 }
                action 1: line 6, column 44: `message` of `duplicate` is 0, but must be between 1 and 9007199254740991
                  | actions = [ { at = "2s", do = "duplicate", message = 0 } ]
                  |                                            ^
            { at = "2s", do = "drift_clock", node = 4, ppm = 1 }
                action 1: line 6, column 46: `node` of `drift_clock` is 4, but must be a server, 1 to 3
                  | actions = [ { at = "2s", do = "drift_clock", node = 4, ppm = 1 } ]
                  |                                              ^
            { at = "2s", do = "drift_clock", node = 1 }
                action 1: line 6, column 32: `drift_clock` needs `ppm`: a whole number
                  | actions = [ { at = "2s", do = "drift_clock", node = 1 } ]
                  |                                ^
            { at = "2s", do = "drift_clock", node = 1, ppm = -500001 }
                action 1: line 6, column 56: `ppm` of `drift_clock` is -500001, but must be between -500000 and 500000
                  | ns = [ { at = "2s", do = "drift_clock", node = 1, ppm = -500001 } ]
                  |                                                   ^
            { at = "2s", do = "drift_clock", node = 1, ppm = 0.5 }
                action 1: line 6, column 56: `ppm` of `drift_clock` is 0.5, but must be millionths, or a percentage such as 5%
                  | ns = [ { at = "2s", do = "drift_clock", node = 1, ppm = 0.5 } ]
                  |                                                   ^
            { at = "2s", do = "jump_clock", node = 1 }
                action 1: line 6, column 13: `forward` of `jump_clock` is not given, but must be a duration, unless `back` is given
                  | actions = [ { at = "2s", do = "jump_clock"
                  |             ^
            { at = "2s", do = "jump_clock", node = 1, by = "1s" }
                action 1: line 6, column 55: `jump_clock` has no field `by`. Use one of `node`, `forward`, `back`
                  | ons = [ { at = "2s", do = "jump_clock", node = 1, by = "1s" } ]
                  |                                                   ^
            { at = "2s", do = "jump_clock", node = 1, forward = "1s", back = "2s" }
                action 1: line 6, column 71: `back` of `jump_clock` is 2s, but must be left out if `forward` is given
                  | 2s", do = "jump_clock", node = 1, forward = "1s", back = "2s" } ]
                  |                                                   ^
            { at = "2s", do = "jump_clock", node = 1, forward = "61min" }
                action 1: line 6, column 55: `forward` of `jump_clock` is 3660s, but must be between 1us and 3600s
                  | ons = [ { at = "2s", do = "jump_clock", node = 1, forward = "61min" } ]
                  |                                                   ^
            { at = "2s", do = "jump_clock", node = 1, back = "0ms" }
                action 1: line 6, column 55: `back` of `jump_clock` is 0ms, but must be between 1us and 3600s
                  | ons = [ { at = "2s", do = "jump_clock", node = 1, back = "0ms" } ]
                  |                                                   ^
            { at = "2s", do = "put", client = 2, key = "a", value = "1" }
                action 1: line 6, column 38: `client` of `put` is 2, but must be a client, 1 to 1 (set by `[clients] count`)
                  | actions = [ { at = "2s", do = "put", client = 2, key = "a", value =
                  |                                      ^
            { at = "2s", do = "put", client = 1, key = "", value = "1" }
                action 1: line 6, column 50: `key` of `put` is 0 bytes long, but must be 1 to 1024 bytes long
                  | actions = [ { at = "2s", do = "put", client = 1, key = "", value = "1" } ]
                  |                                                  ^
            { at = "2s", do = "put", client = 1, key = "a" }
                action 1: line 6, column 32: `put` needs `value`: a string, such as "blue"
                  | actions = [ { at = "2s", do = "put", client = 1, key = "a" }
                  |                                ^
            { at = "2s", do = "write", client = 1, keys = 100001, prefix = "a" }
                action 1: line 6, column 52: `keys` of `write` is 100001, but must be between 1 and 100000
                  | ctions = [ { at = "2s", do = "write", client = 1, keys = 100001, prefix = "a" }
                  |                                                   ^
        "#]],
    );
}

fn names() -> impl Strategy<Value = String> {
    let quoted = Just("\"quoted\\ \n'lines'\"".to_owned());
    prop_oneof!["[a-z\\-]{1,12}", "\\PC{1,20}", quoted]
}

fn node() -> impl Strategy<Value = NodeId> {
    (1u32..=5).prop_map(NodeId)
}

#[rustfmt::skip]
fn action() -> impl Strategy<Value = Action> {
    let client = || (1u32..=4).prop_map(ClientId);
    let maybe = || proptest::option::of(node());
    let message = || {
        let id = (1u64..1 << 53).prop_map(|id| MessageId(id).into());
        let address = || prop_oneof![
            (1u32..=3).prop_map(|id| Address::Node(NodeId(id))),
            Just(Address::Client(ClientId(1))),
            Just(Address::Model),
        ];
        let mut kinds = MessageKind::ALL.to_vec();
        kinds.retain(|kind| *kind != MessageKind::HeartbeatResponse);
        let on_link = (address(), address(), prop::sample::select(kinds), 1u32..)
            .prop_map(|(from, to, kind, number)| MessageName::OnLink { from, to, kind, number });
        prop_oneof![id, on_link]
    };
    let first = || 0u64..1 << 53;
    let keys = || 1..=200u64;

    prop_oneof![
        node().prop_map(Action::crash),
        node().prop_map(|node| Action::Restart { node }),
        node().prop_map(|node| Action::Isolate { node }),
        node().prop_map(|node| Action::TakeSnapshot { node }),
        Just(Action::Heal {}),
        (node(), -500_000i64..=500_000)
            .prop_map(|(node, ppm)| Action::DriftClock { node, ppm }),
        (node(), 1u64..=3_600_000_000, any::<bool>()).prop_map(|(node, by, ahead)| {
            let by = Duration(by);
            let (forward, back) = (ahead.then_some(by), (!ahead).then_some(by));
            Action::JumpClock { node, forward, back }
        }),
        (1u32..=4).prop_map(|from| Action::Cut { from: NodeId(from), to: NodeId(from + 1) }),
        (1u32..=4).prop_map(|split| Action::Partition {
            groups: vec![(1..=split).map(NodeId).collect(), (split + 1..=5).map(NodeId).collect()],
        }),
        (1u32..=4).prop_map(|from| Action::Mend { from: NodeId(from), to: NodeId(from + 1) }),
        message().prop_map(|message| Action::Duplicate { message }),
        fault(),
        message().prop_map(|message| Action::Drop { message }),
        (message(), 1u64..600_000_000)
            .prop_map(|(message, by)| Action::Delay { message, by: Duration(by) }),
        requests::request(),
        (client(), names(), maybe(), path())
            .prop_map(|(client, key, node, path)| Operation::Get {  key, node, path }.asked_by(client)),
        maybe().prop_map(|to| Action::TransferLeadership { to }),
        node().prop_map(|node| Action::ShutDown { node }),
        (1u32..=5, 1u32..=5).prop_map(|(voters, learner)| Action::ChangeMembership {
            voters: (1..=voters).map(NodeId).collect(),
            learners: vec![NodeId(learner)],
        }),
        (client(), names()).prop_map(|(client, key)| Operation::Delete {  key }.asked_by(client)),
        (client(), keys(), names(), first())
            .prop_map(|(client, keys, prefix, first)| Action::Write { client, keys, prefix, first }),
        (client(), keys(), names(), first(), maybe(), path()).prop_map(
            |(client, keys, prefix, first, node, path)| {
                Action::Read { client, keys, prefix, first, node, path }
            }
        ),
    ]
}

fn keep() -> impl Strategy<Value = Keep> {
    let list = || proptest::collection::vec(1u64..1 << 53, 0..4);
    prop_oneof![
        Just(Keep::Drawn),
        Just(Keep::Nothing),
        Just(Keep::Everything),
        (0u64..1 << 40, 0u64..9).prop_map(|(bytes, names)| Keep::First { bytes, names }),
        (list(), list()).prop_map(|(appends, names)| Keep::Only { appends, names }),
    ]
}

#[rustfmt::skip]
fn fault() -> impl Strategy<Value = Action> {
    let bytes = || 1u64..1 << 40;
    prop_oneof![
        (node(), keep()).prop_map(|(node, keep)| Action::Crash { node, keep }),
        node().prop_map(|node| Action::Kill { node }),
        node().prop_map(|node| Action::WipeDisk { node }),
        (node(), names(), bytes(), 0u8..8)
            .prop_map(|(node, file, offset, bit)| Action::Corrupt { node, file, offset, bit }),
        (node(), names(), bytes()).prop_map(|(node, file, bytes)| Action::Tear { node, file, bytes }),
        (node(), names()).prop_map(|(node, file)| Action::RemoveFile { node, file }),
        (node(), proptest::option::of(bytes()))
            .prop_map(|(node, bytes)| Action::ResizeDisk { node, bytes }),
        (node(), 1u32..=10_000).prop_map(|(node, factor)| Action::SlowDisk { node, factor }),
        (node(), 1u32..=10_000).prop_map(|(node, factor)| Action::SlowServer { node, factor }),
        node().prop_map(|node| Action::Pause { node }),
        node().prop_map(|node| Action::Resume { node }),
        node().prop_map(|node| Action::HangDisk { node }),
        (node(), proptest::sample::select(<super::DiskPart as strum::VariantArray>::VARIANTS))
            .prop_map(|(node, part)| Action::HangDiskPart { node, part }),
        (node(), proptest::option::of(node()), proptest::option::of(200u64..=1 << 20))
            .prop_map(|(node, to, bytes)| Action::LimitMessages { node, to: to.filter(|to| *to != node), bytes }),
        node().prop_map(|node| Action::ResumeDisk { node }),
        (node(), 1u64..=3_600_000, 1u64..=3_600_000).prop_map(|(node, runs, stands)| {
            Action::Throttle { node, runs: Duration::millis(runs), stands: Duration::millis(stands) }
        }),
        node().prop_map(|node| Action::StopThrottling { node }),
        node().prop_map(|node| Action::BlockDialing { node }),
        node().prop_map(|node| Action::AllowDialing { node }),
        (proptest::option::of(names()), proptest::option::of(node()))
            .prop_map(|(site, replaces)| Action::AddServer { site, replaces }),
        (names(), proptest::collection::vec(node(), 0..5)).prop_map(|(name, nodes)| Action::SetSite { name, nodes }),
        Just(Action::AlignTimers {}),
        Just(Action::HoldTimers {}),
        Just(Action::ReleaseTimers {}),
        node().prop_map(|node| Action::TimeOut { node }),
        Just(Action::SpreadTimers {}),
        (1u64..1 << 53).prop_map(|id| Action::Deliver { message: MessageId(id).into() }),
        (node(), 0u64..=1_000_000).prop_map(|(node, count)| Action::FailSyncs { node, count }),
        (node(), names()).prop_map(|(node, image)| Action::KeepImage { node, image }),
        (node(), names()).prop_map(|(node, image)| Action::RestoreImage { node, image }),
        proptest::collection::vec(node(), 0..5).prop_map(|except| Action::RecreateCluster { except }),
    ]
}

fn path() -> impl Strategy<Value = ReadPath> {
    proptest::sample::select(ReadPath::ALL.to_vec())
}

#[rustfmt::skip]
fn latency() -> impl Strategy<Value = Latency> {
    let us = || 0u64..15_000_000;
    prop_oneof![
        us().prop_map(|a| Latency::Constant(Duration(a))),
        (us(), us()).prop_map(|(a, b)| Latency::Uniform(Duration(a), Duration(a + b))),
        (us(), us(), us()).prop_map(|(a, b, c)| Latency::LongTail {
            min: Duration(a), median: Duration(a + b), p99: Duration(a + b + c),
        }),
    ]
}

fn expectations() -> impl Strategy<Value = Expect> {
    let list = proptest::collection::vec(node(), 0..4);
    let count = || proptest::option::of(0u64..1000);
    let voters = proptest::collection::vec(node(), 0..4);
    let counts = (count(), count());
    let values = proptest::collection::btree_map(names(), names(), 0..3);

    (
        any::<[bool; 3]>(),
        count(),
        count(),
        count(),
        (list, voters),
        (counts, values),
    )
        .prop_map(
            |(
                flags,
                keys,
                elections,
                reads_found,
                (snapshot_installed, voters),
                (counts, values),
            )| Expect {
                leader: flags[0],
                answered: flags[1],
                equal: flags[2],
                keys,
                elections,
                reads_found,
                snapshot_installed,
                elections_at_most: counts.0,
                lease_reads: counts.1,
                voters,
                hit_percent_at_least: counts.1.map(|percent| percent % 101),
                values: SmallMap::from_iter(values),
                repeated_at_least: counts.0,
                ..Expect::default()
            },
        )
}

fn scenario() -> impl Strategy<Value = Scenario> {
    let actions = proptest::collection::vec((0u64..100_000_000, action()), 0..20);
    let links = (latency(), latency(), latency(), 0u32..=1_000_000);
    let texts = (names(), names());

    (texts, 0u64..1 << 53, actions, links, expectations()).prop_map(
        |((name, about), seed, mut actions, links, expect)| {
            actions.sort_by_key(|(at, _)| *at);
            let about = about.trim().to_owned();
            let mut scenario = Scenario {
                name,
                about,
                seed,
                nodes: 5,
                voters: (seed % 2 == 0).then_some(3),
                expect,
                ..minimal()
            };

            let (latency, client_latency, sync_latency, loss_ppm) = links;
            scenario.network.latency = latency;
            scenario.network.client_latency = client_latency;
            scenario.network.loss_ppm = loss_ppm;
            scenario.network.duplication_ppm = 1_000_000 - loss_ppm;
            scenario.disk.sync_latency = sync_latency;
            scenario.disk.capacity_bytes = match seed % 3 {
                0 => Capacity::Unlimited,
                _ => Capacity::Bytes((64 << 10) + seed % (1 << 30)),
            };

            scenario.clients.count = 4;
            let timed = |(at, action)| TimedAction {
                at: Instant(at),
                action,
            };
            scenario.actions = actions.into_iter().map(timed).collect();
            scenario
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_scenario_reads_back_as_it_was_written(scenario in scenario()) {
        let text = scenario.to_toml();
        let back = Scenario::parse(&text);
        prop_assert_eq!(back.as_ref(), Ok(&scenario), "{}", text);
        prop_assert_eq!(back.expect("just compared").to_toml(), text);
    }

    /// Any text gives a scenario or an error of bounded length.
    #[test]
    fn damaged_files_are_refused_with_a_short_message(
        scenario in scenario(),
        cut in any::<prop::sample::Index>(),
        put in any::<char>(),
    ) {
        let mut text: Vec<char> = scenario.to_toml().chars().collect();
        let at = cut.index(text.len());
        text[at] = put;
        let damaged: String = text.iter().collect();
        let truncated: String = text[..at].iter().collect();
        for text in [damaged, truncated] {
            if let Err(error) = Scenario::parse(&text) {
                prop_assert!(error.to_string().len() < 4_000, "{}", error);
            }
        }
    }
}

/// The minimal scenario with other settings.
fn changed(changes: &[(&str, &str)]) -> Result<Scenario, ConfigError> {
    minimal().with_settings(changes.iter().copied())
}

/// A value that differs from the default and fits the other settings of its table.
fn another(setting: &Setting) -> String {
    let halfway = |text: &str| Duration(text.parse::<Duration>().expect("a duration").0 * 9 / 10);
    match setting.kind {
        SettingKind::Switch => (setting.given == "false").to_string(),
        SettingKind::Latency => "3ms to 9ms".into(),
        SettingKind::Choice | SettingKind::String => {
            let other = setting
                .choices
                .iter()
                .find(|choice| **choice != setting.given);
            (*other.expect("a choice offers two")).into()
        }
        SettingKind::Duration if setting.default == setting.low => setting.high.clone(),
        SettingKind::Duration => halfway(&setting.default).to_string(),
        SettingKind::Bytes | SettingKind::Ppm | SettingKind::Count => {
            let given = setting.default.parse::<u64>();
            given.map_or(setting.low.clone(), |given| (given + 1).to_string())
        }
    }
}

#[test]
fn each_setting_can_be_changed_alone() {
    let before = minimal().to_toml();
    let mut met = 0;
    for (table, settings) in minimal().tables() {
        for setting in settings.settings() {
            let path = format!("{table}.{}", setting.name);
            let wanted = another(&setting);
            let scenario = changed(&[(&path, &wanted)]).expect(&path);
            let text = scenario.to_toml();
            let added = text.strip_prefix(&before).expect("nothing else is changed");
            let lines: Vec<&str> = added.trim().lines().collect();
            assert_eq!(lines.len(), 2, "{added}");
            assert_eq!(lines[0], format!("[{table}]"));
            assert!(
                lines[1].starts_with(&format!("{} = ", setting.name)),
                "{added}"
            );
            assert_eq!(Scenario::parse(&text).as_ref(), Ok(&scenario));
            let back = scenario.with_settings([(path.as_str(), setting.default.as_str())]);
            assert_eq!(back, Ok(minimal()));
            met += 1;
        }
    }
    assert!(met >= 20, "only {met} settings");
}

#[test]
fn every_setting_has_a_description() {
    for (table, settings) in minimal().tables() {
        assert!(settings.about().ends_with('.'), "{table}");
        for setting in settings.settings() {
            let path = format!("{table}.{}", setting.name);
            assert!(
                setting.about.ends_with('.') && !setting.about.contains("[`"),
                "{path}"
            );
            let number = matches!(
                setting.kind,
                SettingKind::Bytes | SettingKind::Ppm | SettingKind::Count
            );
            assert_eq!(number, !setting.unit.is_empty(), "the unit of {path}");
        }
    }
}

#[test]
fn settings_are_changed_together_or_not_at_all() {
    let slow = [
        ("raft.heartbeat_interval", "200ms"),
        ("raft.election_timeout_min", "600ms"),
        ("raft.election_timeout_max", "1.2s"),
    ];
    let scenario = changed(&slow).expect("they suit one another");
    assert_eq!(
        scenario.server.raft.heartbeat_interval,
        Duration::millis(200)
    );
    for part in 1..3 {
        let error = changed(&slow[..part]).expect_err("half of it cannot work");
        assert_eq!(error.field, slow[part].0);
    }
}

#[test]
fn impossible_changes_of_settings_name_their_path() {
    let mut text = String::new();
    for (path, value) in [
        ("raft.heartbeat_interval", "100ms"),
        ("raft.heartbeat_interval", "soon"),
        ("raft.heartbeat_interval", "1h"),
        ("storage.segment_bytes", "1"),
        ("network.latency", "8ms to 2ms"),
        ("network.loss_ppm", "half"),
        ("snapshot.every", "3"),
        ("rafts.heartbeat_interval", "1ms"),
        ("nodes", "3"),
    ] {
        text += &format!("{}\n", changed(&[(path, value)]).expect_err(path));
    }
    expect![[r#"
        raft.election_timeout_min is 150ms, but must be at least twice heartbeat_interval (100ms), or followers start elections against a working leader
        raft.heartbeat_interval is "soon", but must be a number and its unit, one of us, ms, s, min: 150ms, 1.5s
        raft.heartbeat_interval is 3600s, but must be between 1ms and 30s
        storage.segment_bytes is 1, but must be between 256 and 1073741824
        network.latency is 8ms to 2ms, but must be ordered from the shortest to the longest
        network.loss_ppm is "half", but must be millionths, or a percentage such as 5%
        snapshot.every is not a setting. Use one of `entries`, `log_bytes`, `piece_bytes`, `sync_bytes`
        rafts.heartbeat_interval is not a setting. Did you mean `raft.heartbeat_interval`?
        nodes is not a setting. Use one of `raft`, `storage`, `cache`, `snapshot`, `log_time`, `digest`, `model`, `alerts`, `network`, `disk`, `clients`, `model_service`
    "#]].assert_eq(&text);
}

#[test]
fn clients_with_actions_cannot_be_removed() {
    let text = acting("{ at = \"1s\", do = \"delete\", client = 3, key = \"a\" }");
    let scenario = Scenario::parse(&format!("{text}[clients]\ncount = 4\n")).expect("four");
    let fewer = |count| scenario.with_settings([("clients.count", count)]);
    assert_eq!(fewer("3").map(|fewer| fewer.clients.count), Ok(3));
    assert_eq!(
        fewer("2")
            .expect_err("an action asks the third")
            .to_string(),
        "clients.count is 2, but must be at least 3: action 1 (at 1s) uses that client"
    );
}

#[test]
fn an_error_has_its_line_and_column() {
    let Err(ScenarioError::Syntax(error)) = Scenario::parse(with_header!("name = 5\n")) else {
        panic!("a name is a text")
    };
    assert_eq!((error.line, error.column), (2, 1));
}

#[test]
fn an_added_action_follows_those_of_the_same_time() {
    let text = acting("{ at = \"1s\", do = \"heal\" }, { at = \"2s\", do = \"crash\", node = 1 }");
    let scenario = Scenario::parse(&text).expect("is a scenario");

    let at = Instant(1_000_000);
    let more = scenario.with_action(at, Action::crash(NodeId(2)));
    let more = more.expect("there is such a server");

    let actions: Vec<_> = more
        .actions
        .iter()
        .map(|timed| (timed.at.0, timed.action.verb()))
        .collect();
    assert_eq!(
        actions,
        [
            (1_000_000, "heal"),
            (1_000_000, "crash"),
            (2_000_000, "crash")
        ]
    );
    assert_eq!(Scenario::parse(&more.to_toml()).as_ref(), Ok(&more));

    let refused = scenario.with_action(at, Action::crash(NodeId(99)));
    assert_eq!(refused.expect_err("there is none").field, "node");
}

#[test]
fn an_override_in_the_table_of_the_cache_reaches_the_cluster() {
    let text = with_header!(
        "name = 'x'\nend = '1s'\nnodes = 1\n[cache]\npolicy = 'learned'\nmodel_scores = false"
    );
    let scenario = Scenario::parse(text).expect("it is right");
    assert_eq!(Scenario::parse(&scenario.to_toml()).as_ref(), Ok(&scenario));
    let mut world = crate::World::new(scenario.into());
    while world.step().is_some_and(|step| step.time.0 < 1_000_000) {}
    let replica = world.nodes()[0].replica().expect("it runs");
    assert!(replica.cache().parameters().is_some());
    let error = Scenario::parse(&text.replace("false", "7")).expect_err("it is no switch");
    assert!(error.to_string().contains("line 7"), "{error}");
}

#[test]
fn a_redis_command_that_looks_like_an_action_stays_a_command() {
    let text = with_header!("name = 'x'\nend = '1s'\nnodes = 1
        actions = [{ at = '0s', do = 'redis', client = 1, command = '{ do = \"close\", client = 1 }' }]");
    let verb = Scenario::parse(text).map(|scenario| scenario.actions[0].action.verb());
    assert_ne!(verb, Ok("close"));
}

#[test]
fn the_error_for_a_missing_client_names_the_setting_that_adds_it() {
    let step = |fields| format!("{MINIMAL}[[steps]]\ntitle = 'a'\ntext = 'b'\n{fields}");
    let texts = [
        acting("{ at = '1s', do = 'get', client = 2, key = 'a' }"),
        acting("{ at = '1s', do = 'send', client = 'c2', lines = ['PING'] }"),
        step("event = 'answered'\non = 'c2'"),
        step("at = '1s'\nmark = ['c2']"),
    ];
    let parse = |text: &str| super::Story::parse(text, &Scenario::parse(text)?);

    for text in texts {
        let error = parse(&text).expect_err("there is one client").to_string();
        assert!(error.contains("`[clients] count`"), "{error}");

        parse(&format!("{text}\n[clients]\ncount = 2")).expect("there are two clients");
    }
}
