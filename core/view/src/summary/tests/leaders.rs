//! What a summary says about majorities, elections and clocks.

use super::{cards, played_by, told};
use expect_test::expect;

#[test]
fn a_removed_server_is_not_missed_from_the_majority() {
    let actions = [
        (500, "'change_membership', voters = [1, 2, 3]"),
        (1_000, "'crash', node = 4"),
        (1_500, "'crash', node = 3"),
        (3_500, "'restart', node = 3"),
    ];
    expect![[""]].assert_eq(&cards(
        &played_by("release = '0.5.0'\nnodes = 4", &actions, "").summary(),
    ));
}

#[test]
fn a_late_request_to_take_over_is_named_as_the_cause_of_its_election() {
    let actions = [
        (1_000, "'pause', node = 3"),
        (1_100, "'transfer_leadership', to = 3"),
        (1_200, "'put', client = 1, key = 'a', value = '2'"),
        (3_000, "'resume', node = 3"),
    ];
    expect![[""]].assert_eq(&cards(
        &played_by("release = '0.4.0'\nnodes = 3", &actions, "").summary(),
    ));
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
    expect![[""]].assert_eq(&told(&actions, ""));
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
    let mut session = played_by("release = '0.5.0'\nnodes = 5", &actions, "");
    let alert = session.frame().nodes[4].alerts[0].reason.clone();
    expect![[""]].assert_eq(&(cards(&session.summary()) + &alert));
}
