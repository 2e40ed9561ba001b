//! A server wakes, and finds commands whose clients may have given up.

use super::{Run, run, send};
use flotilla_core::sim::Traffic;
use flotilla_core::types::Duration;

fn pause(node: u32, from_ms: u64, until_ms: u64) -> String {
    format!(
        "{{ at = '{from_ms}ms', do = 'pause', node = {node} }}, {{ at = '{until_ms}ms', do = 'resume', node = {node} }},"
    )
}

fn end_input(at_ms: u64, client: u32) -> String {
    format!("{{ at = '{at_ms}ms', do = 'close', client = {client}, only_sending = true }},")
}

/// Joins a client's replies, with errors shortened to their code.
fn replies(run: &Run, client: u32) -> String {
    let short = |reply: &String| {
        if reply.starts_with('-') {
            reply.split(' ').take(1).collect()
        } else {
            reply.clone()
        }
    };
    Vec::from_iter(run.replies(client).iter().map(short)).join(", ")
}

#[test]
fn a_write_that_was_given_up_does_not_undo_a_newer_one() {
    // The leader, and a follower that would pass it on.
    for paused in [1, 2] {
        let actions = [
            pause(paused, 1_000, 7_000),
            send(1_100, (paused, 1), &["GET other", "SET order paid", "PING"]),
            end_input(2_000, paused),
            send(2_100, (3, 1), &["SET order paid", "SET order shipped"]),
            send(8_000, (3, 1), &["GET order"]),
        ];
        let run = run(&actions);
        assert_eq!(replies(&run, 3), "+OK, +OK, $7 shipped");
        assert_eq!(replies(&run, paused), "$-1, -CLUSTERDOWN, -CLUSTERDOWN");
        let stood = Duration::secs(6);
        let is_refusal = |event: &&(_, _, Traffic)| event.2 == Traffic::LateWriteRefused { stood };
        assert_eq!(run.traffic.iter().filter(is_refusal).count(), 1);
    }
}

#[test]
fn transactions_pops_and_changes_of_settings_are_writes_too() {
    for (lines, expected) in [
        (
            &["MULTI", "DEL jobs", "EXEC"][..],
            "+OK, +QUEUED, -CLUSTERDOWN",
        ),
        (&["BLPOP jobs 0", "PING"], "-CLUSTERDOWN, -CLUSTERDOWN"),
        (&["CONFIG SET cache.sessions 99"], "-CLUSTERDOWN"),
        (&["FLOTILLA TRANSFER 2"], "-CLUSTERDOWN"),
    ] {
        let run = run(&[
            send(900, (3, 1), &["RPUSH jobs a"]),
            pause(2, 1_000, 2_000),
            send(1_100, (2, 1), lines),
            end_input(1_200, 2),
            send(3_000, (3, 1), &["LLEN jobs"]),
        ]);
        assert_eq!(replies(&run, 2), expected);
        assert_eq!(replies(&run, 3), ":1, :1");
    }
}

#[test]
fn a_write_that_waited_behind_an_earlier_one_is_refused() {
    let run = run(&[
        send(900, (2, 1), &["SET order new"]),
        send(1_000, (2, 1), &["SET order placed"]),
        send(1_001, (2, 1), &["SET order paid"]),
        end_input(1_001, 2),
        pause(2, 1_002, 3_000),
        send(4_000, (3, 1), &["GET order"]),
    ]);
    assert_eq!(replies(&run, 2), "+OK, +OK, -CLUSTERDOWN");
    assert_eq!(replies(&run, 3), "$6 placed");
}

#[test]
fn a_write_is_applied_after_a_short_pause_or_if_its_client_still_waits() {
    for (resumes, ends) in [(1_999, 1_200), (5_000, 5_001)] {
        let run = run(&[
            pause(2, 1_000, resumes),
            send(1_100, (2, 1), &["GET order", "SET order paid"]),
            end_input(ends, 2),
        ]);
        assert_eq!(replies(&run, 2), "$-1, +OK");
    }
}

#[test]
fn a_write_in_flight_is_not_repeated_after_its_deadline() {
    // n2 misses that n3 leads, and asks n1. The answer, which names n3, waits during the pause.
    let actions = [
        send(900, (2, 1), &["SET order new"]),
        "{ at = '1s', do = 'cut', from = 3, to = 2 }, { at = '2s', do = 'heal' },".into(),
        "{ at = '1s', do = 'transfer_leadership', to = 3 },".into(),
        send(1_030, (2, 1), &["SET order paid"]),
        pause(2, 1_031, 7_000),
        send(3_000, (3, 1), &["SET order shipped"]),
        send(8_000, (3, 1), &["GET order"]),
    ];
    let run = run(&actions);
    assert_eq!(replies(&run, 2), "+OK, -CLUSTERDOWN");
    assert_eq!(replies(&run, 3), "+OK, $7 shipped");
}
