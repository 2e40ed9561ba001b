//! What a summary says about majorities, elections and clocks.

use super::{cards, played_by, told};
use crate::{SentQuery, Session};
use expect_test::expect;
use flotilla_sim::Recording;
use flotilla_types::Instant;

#[test]
fn a_removed_server_is_not_missed_from_the_majority() {
    let actions = [
        (500, "'change_membership', voters = [1, 2, 3]"),
        (1_000, "'crash', node = 4"),
        (1_500, "'crash', node = 3"),
        (3_500, "'restart', node = 3"),
    ];
    expect![[r#"
        2 incidents in these 4 seconds
        n4 crashed (1x)
          n4 did not start again.
          No command waited more than 50 ms for it.
        n3 crashed (1x)
          n3 started again after 2 s.
          No command waited more than 50 ms for it.
    "#]]
    .assert_eq(&cards(&played_by("nodes = 4", &actions, "").summary()));
}

#[test]
fn a_late_request_to_take_over_causes_no_election() {
    let actions = [
        (1_000, "'pause', node = 3"),
        (1_100, "'transfer_leadership', to = 3"),
        (1_200, "'put', client = 1, key = 'a', value = '2'"),
        (3_000, "'resume', node = 3"),
    ];
    expect![[r#"
        Clients waited once in these 4 seconds
        n3 was paused (1x)
          For 2 s, it handled no message.
          1 command waited for 562 ms.
    "#]]
    .assert_eq(&cards(&played_by("nodes = 3", &actions, "").summary()));
}

#[test]
fn wrong_clocks_are_told_and_a_restart_of_all_servers_has_one_election() {
    let steps = [
        (500, "'set_calendar', ahead = '86400s'"),
        (1_500, "'set_calendar'"),
        (2_000, "'crash'"),
        (3_000, "'restart'"),
    ];
    let actions =
        steps.map(|(ms, what)| [1, 2, 3].map(|node| (ms, format!("{what}, node = {node}"))));
    let actions = Vec::from_iter(actions.iter().flatten().map(|(ms, what)| (*ms, &**what)));
    expect![[r#"
        4 incidents in these 4 seconds
        n3 crashed (1x)
          No majority was left. n2 was elected after 1.2 s. n3 started again after 1 s.
          No command waited more than 50 ms for it.
        The leader n1 crashed (1x)
          n1 started again after 1 s.
          No command waited more than 50 ms for it.
        n2 crashed (1x)
          No majority was left. n2 started again after 1 s.
          No command waited more than 50 ms for it.
        The calendar clocks of n1, n2 and n3 were wrong (1x)
          For 1 s, they were 86400 s ahead. Keys expire by the time that a majority's clocks have reached, and that time never goes back.
          No command waited more than 50 ms for it.
    "#]].assert_eq(&told(&actions, ""));
}

#[test]
fn the_summary_and_the_alert_say_why_no_server_can_win() {
    let actions = [
        (800, "'isolate', node = 5"),
        (900, "'redis', client = 1, command = 'SET color red'"),
        (1_200, "'crash', node = 1"),
        (1_200, "'heal'"),
        (1_200, "'partition', groups = [[2], [3], [4]]"),
    ];
    let mut session = played_by("nodes = 5", &actions, "");
    let alert = session.frame().nodes[4].alerts[0].reason.clone();
    expect![[r#"
        4 incidents in these 4 seconds
        No server could win an election (1x)
          Until the end, none could get enough votes. Only a server that reaches a majority (n5) can win, but a voter with a newer log (n2, n3 and n4) refuses its vote.
          No command waited more than 150 ms for it.
        n5 was cut off (1x)
          For 400 ms, it had no contact with the others.
          No command waited more than 150 ms for it.
        The leader n1 crashed (1x)
          No other server was elected. n1 did not start again.
          No command waited more than 150 ms for it.
        The network was cut (1x)
          Until the end, some servers could not reach each other.
          No command waited more than 150 ms for it.
        Only a server that reaches a majority (n5) can win, but a voter with a newer log (n2, n3 and n4) refuses its vote. Writes sent to n5 wait until it has a leader."#]].assert_eq(&(cards(&session.summary()) + &alert));
}

#[test]
fn each_fault_of_a_running_server_is_told_until_its_own_end() {
    let actions = [
        (500, "'drift_clock', node = 2, ppm = -20000"),
        (600, "'limit_messages', node = 3, to = 2, bytes = 1000"),
        (700, "'limit_messages', node = 3, to = 1"),
        (
            1_000,
            "'throttle', node = 2, runs = '50ms', stands = '20ms'",
        ),
        (1_500, "'drift_clock', node = 2, ppm = 0"),
        (3_000, "'stop_throttling', node = 2"),
        (3_500, "'jump_clock', node = 3, back = '30ms'"),
    ];
    expect![[r#"
        4 incidents in these 4 seconds
        The clock of n2 ran slow (1x)
          For 1 s, it lost 20 ms in each second.
          No command waited more than 50 ms for it.
        Large messages stalled between n3 and n2 (1x)
          Until the end, no message above 1,000 bytes got through.
          No command waited more than 50 ms for it.
        n2 was throttled (1x)
          For 2 s, it stood still again and again, for 20 ms each time.
          No command waited more than 50 ms for it.
        The clock of n3 jumped (1x)
          The jump was 30 ms back.
          No command waited more than 50 ms for it.
    "#]]
    .assert_eq(&told(&actions, ""));
}

#[test]
fn a_throttled_leader_explains_its_election_and_the_waits() {
    let actions = [
        (
            1_000,
            "'throttle', node = 1, runs = '50ms', stands = '600ms'",
        ),
        (1_100, "'put', client = 1, key = 'a', value = '2'"),
    ];
    expect![[r#"
        Clients waited once in these 4 seconds
        n1 was throttled (1x)
          Until the end, it stood still again and again, for 600 ms each time. n3 was elected after 250 ms.
          1 command waited for 537 ms.
    "#]].assert_eq(&told(&actions, ""));
}

/// Plays a recording of an earlier release, whose servers can only be observed.
fn observed(file: &'static [u8]) -> Session {
    let mut session = Session::recorded(Recording::open(&file.into()).expect("a recording"));
    session.seek(Instant(u64::MAX), u64::MAX);
    session
}

#[test]
fn an_observed_transfer_is_no_timeout() {
    let file = include_bytes!("../../../../../../tests/released/0.9.0/cluster.flotilla");
    let cards = cards(&observed(file).summary());
    assert!(cards.contains("The leader n2 handed over"), "{cards}");
}

#[test]
fn an_observed_cluster_lacks_a_leader_since_that_fell_silent() {
    let file = include_bytes!("../../../../../../tests/released/0.10.0/isolated-leader.flotilla");
    let mut session = observed(file);
    let cards = cards(&session.summary());
    let cause = "Another server did not hear from n2 in time. There was no leader for 862 ms";
    assert!(cards.contains(cause), "{cards}");

    // The first SET on n2 has no note, but its request is recorded.
    let query = SentQuery {
        limit: usize::MAX,
        ..SentQuery::default()
    };
    let rows = session.sent(&query).rows;
    let commands = Vec::from_iter(rows.iter().take(3).map(|row| &*row.command));
    assert_eq!(
        commands,
        ["INFO raft", "SET one:color blue", "INCR one:visits"]
    );
}

#[test]
fn an_unknown_cause_of_an_election_is_called_unknown() {
    let file = include_bytes!("../../../../../../tests/released/0.11.0/start-check.flotilla");
    let cards = cards(&observed(file).summary());
    assert!(
        cards.contains("The cause is unknown. n2 was elected."),
        "{cards}"
    );
}
