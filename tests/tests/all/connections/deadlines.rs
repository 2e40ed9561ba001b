//! From when a command's time counts, and what extends it.

use super::{Run, run, run_changed, send};
use flotilla_core::types::{Instant, NodeId};

/// Runs a script of 9 s at the leader from 2 s on. It pushes a job for each of two workers at the
/// leader and two at a follower, where another client pops and reads meanwhile.
fn jobs_beside_a_long_script(faults: &str) -> Run {
    let mut actions = Vec::new();
    for (client, connection) in [(1, 1), (1, 2), (2, 1), (2, 2)] {
        let pop = format!("BRPOP jobs:{client} 0");
        actions.push(send(1_000, (client, connection), &[&pop]));
    }
    let push = "RPUSH jobs:1 job job; RPUSH jobs:2 job job";
    let script = format!("EVAL 'calls: LOOP 900000000; {push}' 0");
    actions.push(send(
        1_500,
        (3, 1),
        &["CONFIG SET cache.work_units 1000000000"],
    ));
    actions.push(send(2_000, (3, 1), &[&script]));
    actions.push(send(2_500, (2, 3), &["RPOP absent", "GET absent"]));
    actions.push(faults.into());
    run_changed(&actions, |scenario| scenario.end = Instant(40_000_000))
}

/// The leader runs the script first, and then its followers do.
#[test]
fn pops_at_every_server_wait_for_a_long_script_which_deposes_no_leader() {
    let run = jobs_beside_a_long_script("");
    assert_eq!(run.replies(1), ["*2 $6 jobs:1 $3 job"; 2]);
    let mut of_follower = run.replies(2);
    of_follower.sort();
    let job = "*2 $6 jobs:2 $3 job";
    assert_eq!(of_follower, ["$-1", "$-1", job, job]);

    assert!(run.time_of(1, "job") > Some(20_000));
    assert_eq!(run.leader, Some(NodeId(1)));
}

#[test]
fn a_leader_that_is_killed_in_a_long_script_is_replaced_and_no_pop_fails() {
    let run = jobs_beside_a_long_script("{ at = '7s', do = 'kill', node = 1 },");
    let replies = run.replies(2);
    assert_eq!(replies.len(), 4);
    assert!(
        replies.iter().all(|reply| !reply.starts_with('-')),
        "{replies:?}"
    );
    // The next leader runs the script, and then its follower does.
    assert!(run.time_of(2, "job") < Some(26_000));
}

#[test]
fn the_wait_for_another_clients_subscription_counts() {
    let both = |action: &str, at: &str| {
        let of = |node| format!("{{ at = '{at}', do = '{action}', node = {node} }},");
        of(2) + &of(3)
    };
    let run = run(&[
        both("pause", "1s"),
        send(2_000, (1, 1), &["SUBSCRIBE news"]),
        send(2_100, (1, 2), &["GET a"]),
        send(2_100, (1, 3), &["SET a late"]),
        send(2_100, (1, 4), &["BLPOP jobs 0"]),
        both("resume", "7s"),
        send(8_500, (2, 1), &["GET a"]),
    ]);

    let replies = run.timed_replies(1);
    assert_eq!(replies.len(), 3);
    for (at, reply) in replies {
        assert!(
            reply.starts_with("-CLUSTERDOWN") && at.0 < 6_110_000,
            "{reply} at {at}"
        );
    }
    assert_eq!(run.replies(2), ["$-1"]);
}
