//! Client-side caching. The options are compared with Redis in `server/tests/external`.

use super::{Run, run, run_with, send};
use flotilla_core::replica::Config;
use flotilla_core::sim::Traffic;
use flotilla_core::types::Duration;

const ON: &str = "CLIENT TRACKING ON";
const KEY: &str = "*2 $10 invalidate *1 $1 k";
const ALL: &str = "*2 $10 invalidate $-1";

fn at(ms: u64, action: &str) -> String {
    format!("{{ at = '{ms}ms', {action} }},")
}

/// Returns the times of this message for client 2, in milliseconds.
fn times(run: &Run, message: &str) -> Vec<u64> {
    let all = run.timed_replies(2).into_iter();
    let matching = all.filter(|(_, reply)| reply == message);
    matching.map(|(at, _)| at.0 / 1_000).collect()
}

/// Client 2 caches `k` at 1.5 s.
fn cached(options: &str) -> Vec<String> {
    vec![
        send(1_000, (1, 1), &["SET k 1"]),
        send(1_500, (2, 1), &[&format!("{ON} {options}"), "GET k"]),
    ]
}

#[test]
fn a_follower_invalidates_whatever_changes_a_key() {
    for (line, messages) in [
        ("APPEND k 2", &[KEY][..]),
        ("PEXPIRE k 9000", &[KEY]),
        ("RENAME k other", &[KEY]),
        ("EVAL 'calls: SET k 2; SET k 3' 0", &[KEY]),
        ("FLUSHDB", &[ALL]),
        ("SWAPDB 0 1", &[KEY]),
        ("EVAL 'calls: GET k; SET k 2 NX' 1 k", &[]),
        ("SET k 2 NX", &[]),
        ("SET other 1", &[]),
    ] {
        let actions = [cached(""), vec![send(2_000, (3, 1), &[line])]];
        assert_eq!(run(&actions.concat()).replies(2)[2..], *messages, "{line}");
    }
}

#[test]
fn noloop_hides_neither_an_expiry_nor_an_eviction() {
    let expiring = [
        cached("NOLOOP"),
        vec![send(2_000, (2, 1), &["PEXPIRE k 1000", "GET k"])],
    ];
    assert!(matches!(
        times(&run(&expiring.concat()), KEY)[..],
        [3_000..3_200]
    ));

    let fill = [
        "SETRANGE x 50000 x",
        "SETRANGE y 50000 x",
        "SETRANGE z 50000 x",
    ];
    let lru = send(900, (1, 1), &["CONFIG SET cache.policy lru"]);
    let evicting = [
        vec![lru],
        cached("NOLOOP"),
        vec![send(2_000, (2, 1), &fill)],
    ];
    let run = run_with(&evicting.concat(), |server| {
        server.cache.maxmemory = 150_000
    });
    assert_eq!(times(&run, KEY).len(), 1);
}

#[test]
fn noloop_tells_the_connections_in_one_entry_apart() {
    for server in [1, 2] {
        let invalidations = |writes: &[(u32, &str)]| {
            let mut actions = vec![send(
                1_500,
                (server, 1),
                &[&format!("{ON} NOLOOP"), "GET k"],
            )];
            for (connection, line) in writes {
                actions.push(send(2_000, (server, *connection), &[line]));
            }
            let replies = run(&actions).replies(server);
            replies.iter().filter(|reply| *reply == KEY).count()
        };
        assert_eq!(
            invalidations(&[(3, "SET a 1"), (2, "SET b 2"), (1, "SET k 1")]),
            0
        );
        assert_eq!(
            invalidations(&[(3, "SET a 1"), (2, "SET k 2"), (1, "SET k 1")]),
            1
        );
        assert_eq!(
            invalidations(&[(3, "SET a 1"), (1, "SET k 1"), (2, "SET k 2")]),
            0,
            "as in Redis, a client's own write ends the tracking of its key"
        );
    }
}

/// Each case has what the client sends, what it gets, and whether `k` is tracked afterwards.
#[test]
fn own_writes_and_reads_count_in_their_order_at_a_leader_and_a_follower() {
    #[rustfmt::skip]
    let cases = [
        (&["GET k", "SET k 2", "PING", "GET k"][..], &["$1 1", "+OK", KEY, "+PONG", "$1 2"][..], true),
        (&["GET k", "SET k 2", "GET k", "SET j 1"], &["$1 1", "+OK", KEY, "$1 2", "+OK"], true),
        (&["GET k", "SET k 2 NX"], &["$1 1", "$-1"], true),
        (&["GET k", "FLUSHDB", "GET j"], &["$1 1", "+OK", ALL, "$-1"], false),
        (&["EVAL 'calls: SET k 2; GET k' 0"], &["*2 +OK $1 2"], true),
        (&["EVAL 'calls: GET k; SET k 2' 0"], &["*2 $1 1 +OK", KEY], false),
        (&["EVAL 'calls: SET k 2' 1 k"], &["*1 +OK"], false),
        (&["GET k", "EVAL 'calls: SET k 2; GET k' 1 k"], &["$1 1", "*2 +OK $1 2", KEY], true),
        (&["GET k", "EVAL 'calls: SET k 2 NX' 1 k"], &["$1 1", "*1 $-1"], true),
        (&["MULTI", "SET k 2", "GET k", "EXEC"], &["+OK", "+QUEUED", "+QUEUED", "*2 +OK $1 2"], true),
        (&["DEL k", "RPUSH k a", "LLEN k", "BLPOP k 0", "PING"], &[":1", ":1", ":1", "*2 $1 k $1 a", KEY, "+PONG"], false),
    ];
    for (lines, expected, stays_tracked) in cases {
        for server in [1, 2] {
            let run = run(&[
                send(1_000, (3, 1), &["SET k 1"]),
                send(1_500, (server, 1), &[&[ON], lines].concat()),
                send(2_000, (3, 1), &["SET k 3"]),
            ]);
            let later = if stays_tracked { &[KEY][..] } else { &[] };
            let expected = [expected, later].concat();
            assert_eq!(run.replies(server)[1..], expected, "n{server}: {lines:?}");
        }
    }
}

#[test]
fn a_script_outside_the_log_tracks_the_keys_that_it_reads() {
    let script = "EVAL_RO 'calls: GET k' 1 j";
    for server in [1, 2] {
        let run = run(&[
            send(1_000, (3, 1), &[script]),
            send(1_500, (server, 2), &["MGET a b"]),
            send(1_500, (server, 1), &[ON, "GET other", script]),
            send(2_000, (3, 1), &["SET j 1", "SET k 1"]),
        ]);
        let mut messages = run.replies(server);
        messages.retain(|message| message.contains("invalidate"));
        assert_eq!(messages, [KEY], "n{server}");
    }
}

#[test]
fn a_rollback_invalidates_nothing() {
    let failing = ["MULTI", "SET k x", "FLUSHDB", "SET k x", "INCR k", "EXEC"];
    let later = [
        send(2_000, (3, 1), &failing),
        send(3_000, (3, 1), &["DEL k"]),
    ];
    let run = run(&[&cached("")[..], &later].concat());
    assert_eq!(run.replies(2)[2..], [KEY]);
    assert!(matches!(times(&run, KEY)[..], [3_000..3_100]));
}

/// The leader answers at once, but the follower can't apply the script. It never learns what else
/// the script has read, so it invalidates everything in the end.
#[test]
fn a_follower_without_the_entry_names_the_declared_keys_after_an_election_timeout() {
    let later = [
        at(1_900, "do = 'hang_disk', node = 2"),
        send(2_000, (2, 1), &["EVAL 'calls: GET k; SET k 2' 1 k", "PING"]),
    ];
    let run = run(&[&cached("")[..], &later].concat());
    assert_eq!(run.replies(2)[2..], ["*2 $1 1 +OK", KEY, "+PONG", ALL]);
    let due = 2_000 + Config::for_servers().raft.election_timeout_min.0 / 1_000;
    assert!((due..due + 50).contains(&times(&run, KEY)[0]));
}

#[test]
fn a_held_reply_does_not_wait_for_a_heartbeat() {
    let write = [send(2_000, (2, 1), &["SET k 2"])];
    let run = run_with(&[&cached("")[..], &write].concat(), |server| {
        server.raft.heartbeat_interval = Duration::millis(90)
    });
    assert!(matches!(times(&run, KEY)[..], [2_000..2_020]));
}

#[test]
fn a_key_is_invalidated_once_at_its_deadline_however_late_its_removal_is() {
    let crowd = Vec::from_iter((0..90).map(|key| format!("SET {key} x PX 2000")));
    let mut lines = Vec::from_iter(crowd.iter().map(String::as_str));
    lines.push("SET k 1 PX 2000");
    let far = "do = 'set_link', from = 1, to = 3, latency = '40ms'";
    for (options, fault) in [
        ("", "do = 'set_link', from = 1, to = 2, latency = '40ms'"),
        (
            "BCAST PREFIX k",
            "do = 'set_link', from = 1, to = 2, latency = '40ms'",
        ),
        ("", "do = 'isolate', node = 2"),
    ] {
        let actions = [
            send(1_000, (1, 1), &lines),
            send(1_500, (2, 1), &[&format!("{ON} {options}"), "GET k"]),
            at(2_000, fault),
            at(2_000, far),
        ];
        let run = run_with(&actions, |server| server.cache.expired_per_entry = 1);
        let times = times(&run, KEY);
        assert!(
            matches!(times[..], [3_000..3_300]),
            "{options} {fault}: {times:?}"
        );
    }
}

#[test]
fn a_blocked_connection_still_gets_invalidations() {
    let later = [
        send(2_000, (2, 1), &["BLPOP list 0"]),
        send(3_000, (1, 1), &["SET k 2"]),
    ];
    assert_eq!(
        run(&[&cached("")[..], &later].concat()).replies(2)[2..],
        [KEY]
    );
}

#[test]
fn a_change_of_leader_loses_no_invalidation_and_empties_no_cache() {
    let failover = [
        at(2_000, "do = 'crash', node = 1"),
        send(2_001, (3, 1), &["SET k 2"]),
    ];
    assert_eq!(
        run(&[&cached("")[..], &failover].concat()).replies(2)[2..],
        [KEY]
    );
}

#[test]
fn a_server_that_is_cut_off_or_lags_invalidates_everything_within_five_seconds() {
    for fault in [
        "do = 'isolate', node = 2",
        "do = 'hang_disk', node = 2",
        "do = 'set_link', from = 1, to = 2, latency = '6s'",
    ] {
        for (options, message) in [("", KEY), ("BCAST", ALL)] {
            let later = [
                at(2_000, fault),
                send(2_100, (1, 1), &["SET k 2"]),
                send(5_000, (2, 1), &["GET other"]),
            ];
            let run = run(&[&cached(options)[..], &later].concat());
            let first = [times(&run, message), times(&run, KEY)]
                .concat()
                .into_iter()
                .min();
            assert!(matches!(first, Some(2_100..=7_100)), "{fault}: {first:?}");
            assert!(message == ALL || times(&run, ALL).is_empty(), "{fault}");
        }
    }
}

#[test]
fn an_installed_snapshot_names_all_keys_and_closes_a_broadcast_client() {
    let absence = [
        at(2_000, "do = 'isolate', node = 2"),
        send(2_100, (1, 1), &["SET k 2"]),
        at(2_500, "do = 'take_snapshot', node = 1"),
        at(3_500, "do = 'heal'"),
    ];
    for (options, message) in [("", KEY), ("BCAST", ALL)] {
        let actions = [&cached(options)[..], &absence].concat();
        let run = run_with(&actions, |server| server.raft.trailing_entries = 0);
        assert!(matches!(times(&run, message)[..], [3_500..5_000]));
        let mut traffic = run.traffic.iter();
        let is_closed =
            traffic.any(|(_, of, event)| *of == 2 && matches!(event, Traffic::Closed(_)));
        assert_eq!(is_closed, options == "BCAST");
    }
}
