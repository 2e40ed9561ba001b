//! What clients see if the calendar clocks of all servers are wrong.

use super::{run, send};

fn on_all(at_ms: u64, action: &str) -> String {
    [1, 2, 3]
        .map(|node| format!("{{ at = '{at_ms}ms', node = {node}, do = {action} }},"))
        .concat()
}

#[test]
fn a_write_is_applied_although_a_step_of_the_clocks_has_ended_its_session() {
    let writes = |at| {
        [1, 2, 3]
            .map(|client| send(at, (client, 1), &[&format!("INCR {client}")]))
            .concat()
    };
    let run = run(&[
        writes(1_000),
        on_all(2_000, "'set_calendar', ahead = '2min'"),
        writes(5_000),
    ]);
    assert_eq!(
        [1, 2, 3].map(|client| run.replies(client)),
        [[":1", ":2"]; 3]
    );
}

#[test]
fn downtime_counts_after_the_clocks_were_ahead() {
    for [stop, start] in [["'crash'", "'restart'"], ["'pause'", "'resume'"]] {
        let run = run(&[
            on_all(700, "'set_calendar', ahead = '86400s'"),
            on_all(2_000, "'set_calendar'"),
            send(3_500, (1, 1), &["SET short x EX 3", "SET long x EX 6"]),
            on_all(3_600, stop),
            on_all(8_000, start),
            send(8_600, (2, 1), &["EXISTS short", "EXISTS long"]),
        ]);
        assert_eq!(run.replies(2), [":0", ":1"], "{stop}");
    }
}

#[test]
fn no_key_expires_because_slow_clocks_are_corrected_during_a_stop() {
    let run = run(&[
        send(1_000, (1, 1), &["SET key x PX 9000"]),
        on_all(4_000, "'set_calendar', behind = '4s'"),
        on_all(6_500, "'crash'"),
        on_all(6_600, "'set_calendar'"),
        on_all(7_000, "'restart'"),
        send(8_600, (2, 1), &["EXISTS key"]),
    ]);
    assert_eq!(run.replies(2), [":1"]);
}
