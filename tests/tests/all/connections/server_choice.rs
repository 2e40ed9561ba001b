//! Where a client connects after the action `connect`.

use super::{ClosedBy, Run, Traffic, run};

fn act(at_ms: u64, action: &str) -> String {
    format!("{{ at = '{at_ms}ms', do = {action} }},")
}

fn send(at_ms: u64, line: &str) -> String {
    act(at_ms, &format!("'send', client = 2, lines = ['{line}']"))
}

/// Returns the server of each connection that client 2 has opened, and when, in milliseconds.
fn openings(run: &Run) -> Vec<(u32, u64)> {
    let own = run.traffic.iter().filter(|(_, client, _)| *client == 2);
    let opened = own.filter_map(|(at, _, traffic)| match traffic {
        Traffic::Opened { server, .. } => Some((server.0, at.0 / 1_000)),
        _ => None,
    });
    opened.collect()
}

#[test]
fn a_client_of_the_leader_stays_until_its_connection_closes() {
    let run = run(&[
        act(1_000, "'connect', client = 2"),
        act(2_000, "'transfer_leadership', to = 3"),
        send(3_000, "INCR a"),
        act(4_000, "'close', client = 2"),
        send(5_000, "INCR a"),
    ]);

    assert_eq!(openings(&run), [(1, 1_000), (3, 5_000)]);
    assert_eq!(run.replies(2), [":1", ":2"]);
}

#[test]
fn commands_wait_in_order_until_sentinel_names_a_running_server() {
    let run = run(&[
        act(1_000, "'connect', client = 2"),
        act(2_000, "'kill', node = 1"),
        send(2_001, "SET a 5"),
        send(2_002, "INCR a"),
    ]);

    let (server, at) = openings(&run)[1];
    assert!(Some(server) == run.leader.map(|leader| leader.0) && at > 2_050);
    assert_eq!(run.replies(2), ["+OK", ":6"]);
}

#[test]
fn without_a_leader_sentinel_names_another_member_after_a_second() {
    let run = run(&[
        act(1_000, "'connect', client = 2"),
        act(2_000, "'kill', node = 1"),
        act(2_000, "'kill', node = 2"),
        send(2_100, "PING"),
    ]);

    assert_eq!(openings(&run), [(1, 1_000), (3, 3_100)]);
}

#[test]
fn closing_drops_the_commands_that_wait_for_a_server() {
    let run = run(&[
        act(1_000, "'connect', client = 2"),
        act(2_000, "'kill', node = 1"),
        send(2_001, "INCR a"),
        act(2_002, "'close', client = 2"),
        send(3_000, "GET a"),
    ]);

    assert_eq!(run.replies(2), ["$-1"]);
}

#[test]
fn a_client_of_one_server_takes_no_other_while_that_is_down() {
    let run = run(&[
        act(1_000, "'connect', client = 2, node = 3"),
        act(2_000, "'kill', node = 3"),
        send(3_000, "INCR a"),
        act(4_000, "'restart', node = 3"),
        send(5_000, "INCR a"),
    ]);

    assert_eq!(openings(&run), [(3, 1_000), (3, 5_000)]);
    assert_eq!(run.replies(2), [":1"]);
}

#[test]
fn a_subscriber_that_moves_leaves_no_subscription_behind() {
    let run = run(&[
        act(1_000, "'connect', client = 2, node = 3"),
        send(1_100, "SUBSCRIBE news"),
        act(2_000, "'connect', client = 2, node = 2"),
        send(2_001, "PUBLISH news hello"),
    ]);

    assert_eq!(run.closings(2), [ClosedBy::Client]);
    assert_eq!(run.replies(2)[1..], [":0"]);
}
