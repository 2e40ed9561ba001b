//! Pipelines whose links are slow or long.

use super::{Run, run, send};

/// Gives these limits to the leader's links.
fn links(limits: &str) -> Vec<String> {
    let set = |to| format!("{{ at = '1s', do = 'set_link', from = 1, to = {to}, {limits} }},");
    [2, 3].map(set).into()
}

/// Runs pipelines that together write 200 values of 1 kB at the leader, from 1.5 s on.
fn load(connections: u32, link: &str) -> Run {
    let set = format!("SET key {}", "x".repeat(1_000));
    let lines = vec![&set[..]; 200 / connections as usize];
    let pipelines = (1..=connections).map(|connection| send(1_500, (1, connection), &lines));
    run(&Vec::from_iter(links(link).into_iter().chain(pipelines)))
}

/// The links need more than 5 s for these writes.
#[test]
fn pipelines_that_write_more_than_the_links_carry_wait_and_do_not_fail() {
    for connections in [1, 20] {
        let run = load(connections, "bandwidth = '300 kbit/s'");
        assert_eq!(run.replies(1), ["+OK"; 200], "{connections}");
    }
}

#[test]
fn a_long_link_carries_ever_more_of_a_pipeline_in_each_round_trip() {
    let mut replies = load(1, "latency = '40ms'").timed_replies(1);
    assert_eq!(replies.len(), 200);
    replies.dedup();
    assert_eq!(replies.len(), 3, "{replies:?}");
}

/// A connection asks for at most 100 commands at once. The first three pops show that they are
/// cheap.
#[test]
fn on_a_long_link_only_pipelines_of_unknown_cost_start_slowly() {
    let round_trips = ["INCR n", "LPOP list"].map(|line| {
        let mut actions = links("latency = '40ms'");
        actions.push(send(1_500, (1, 1), &[line; 300]));
        let replies = run(&actions).timed_replies(1);
        Vec::from_iter(
            replies
                .chunk_by(|one, next| one.0 == next.0)
                .map(<[_]>::len),
        )
    });
    assert_eq!(
        round_trips,
        [&[100, 100, 100][..], &[1, 2, 4, 16, 64, 100, 100, 13]]
    );
}
