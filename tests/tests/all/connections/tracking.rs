//! Client-side caching. The options are compared with Redis in `server/tests/external`.

use super::{Run, run, run_with, send};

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
        ("SWAPDB 0 1", &[ALL]),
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
        vec![send(2_000, (2, 1), &["PEXPIRE k 1000"])],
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
            1
        );
    }
}

#[test]
fn a_client_sees_its_own_write_at_once_and_may_cache_the_new_value() {
    let own = [
        send(2_000, (2, 1), &["SET k 2", "GET j"]),
        send(3_000, (2, 1), &["SET k 3", "GET k"]),
        send(4_000, (1, 1), &["SET k 4"]),
    ];
    let run = run(&[&cached("")[..], &own].concat());
    assert_eq!(run.replies(2)[2..], ["+OK", "$-1", KEY, "+OK", "$1 3", KEY]);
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
        let later = [
            at(2_000, fault),
            send(2_100, (1, 1), &["SET k 2"]),
            send(5_000, (2, 1), &["GET other"]),
        ];
        let run = run(&[&cached("")[..], &later].concat());
        let first = [times(&run, ALL), times(&run, KEY)]
            .concat()
            .into_iter()
            .min();
        assert!(matches!(first, Some(2_100..=7_100)), "{fault}: {first:?}");
    }
}

#[test]
fn an_installed_snapshot_invalidates_everything() {
    let absence = [
        at(2_000, "do = 'isolate', node = 2"),
        send(2_100, (1, 1), &["SET k 2"]),
        at(2_500, "do = 'take_snapshot', node = 1"),
        at(3_500, "do = 'heal'"),
    ];
    let actions = [&cached("")[..], &absence].concat();
    let run = run_with(&actions, |server| server.raft.trailing_entries = 0);
    assert!(matches!(times(&run, ALL)[..], [3_500..5_000]));
}
