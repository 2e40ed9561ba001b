//! Sequences in which the check after a start only just protects a write. N2 is the server whose
//! disk is an old copy.

use super::{Cluster, N1, N2, N3, N4, N5, at, paper_config};
use crate::{Config, Fit, Membership, Message, Raft, ReportResponse, Restored, Role};
use flotilla_types::{Duration, Index, Instant, NodeId, Position, Term};
use std::sync::Arc;

const WAIT: Duration = Duration::secs(2);

fn config() -> Config {
    Config {
        start_check: true,
        ..paper_config()
    }
}

/// Returns what a server's disk has now.
fn disk(cluster: &mut Cluster, id: NodeId) -> Restored {
    let server = cluster.server(id);
    let log = server.log();
    Restored {
        bootstrap: Membership::clone(server.membership()),
        term: server.term(),
        vote: server.vote(),
        commit: server.commit(),
        entries: Vec::from_iter(log.range(Index::ZERO, log.last().index).cloned()),
        ..Restored::default()
    }
}

fn start(cluster: &mut Cluster, id: NodeId, disk: Restored) {
    let now = cluster.now;
    *cluster.server(id) = Raft::new(id, (Arc::new(config()), 100 + now.0), disk, now);
    begin_check(cluster, id);
}

/// Begins a server's check, and drops its first questions.
fn begin_check(cluster: &mut Cluster, id: NodeId) {
    cluster.with(id, |server, now, out| {
        server.begin_start_check(now, &[], None, out)
    });
    (cluster.messages).retain(|(.., message)| !message.is_report());
}

fn answer(cluster: &mut Cluster, from: NodeId, to: NodeId) {
    let response = Message::ReportResponse(ReportResponse {
        run: cluster.server(to).run(),
        report: cluster.server(from).log_report(),
    });
    cluster.with(to, |server, now, out| {
        server.on_message(now, from, response, out)
    });
}

/// Runs the timers of `ids` for `span`. Every server that is not isolated answers questions.
fn run(cluster: &mut Cluster, ids: &[NodeId], span: Duration) {
    let end = cluster.now + span;
    loop {
        let due = |id: &NodeId| Some((cluster.server(*id).deadline()?, *id));
        let Some((due, id)) = ids.iter().filter_map(due).min().filter(|it| it.0 <= end) else {
            break;
        };
        cluster.now = cluster.now.max(due);
        cluster.with(id, |server, now, out| server.on_deadline(now, out));
        cluster.deliver();
    }
    cluster.now = end;
}

#[track_caller]
fn assert_every_leader_has(cluster: &Cluster, entry: Position) {
    for server in &cluster.servers {
        let lacks = server.log().fit(entry) != Fit::Matches;
        let leads = matches!(server.role(), Role::Leader(_));
        assert!(!(leads && lacks), "{} leads without {entry}", server.id());
    }
}

/// Figure 8: N1 has committed entry 3 of term 2 by entry 4 of term 4, with N2. N3 has got the
/// entries up to 3, and knows that they are committed. N2's old copy ends with a later term.
#[test]
fn a_committed_entry_binds_a_log_that_ends_with_a_later_term() {
    let mut cluster = Cluster::configured(&[&[1, 2, 2, 4], &[1, 3], &[1, 2, 2]], config());
    cluster.server(N3).commit = Index(3);
    cluster.isolated = vec![N1];
    let mut old = disk(&mut cluster, N2);
    old.term = Term(3);
    start(&mut cluster, N2, old);
    run(&mut cluster, &[N2], WAIT.times(2));
    assert_every_leader_has(&cluster, at(2, 3));
}

/// N2 has led, and committed entry 3 with N1 and N3. All start, all answer, and N3 crashes.
#[test]
fn a_dead_reporter_does_not_use_up_the_wait_of_a_living_one() {
    let logs: [&[u64]; 5] = [&[1, 1, 1], &[1, 1], &[1, 1, 1, 1], &[1, 1], &[1, 1]];
    let mut cluster = Cluster::configured(&logs, config());
    let all = [N1, N2, N3, N4, N5];
    for id in all {
        begin_check(&mut cluster, id);
    }
    for (from, to) in all.iter().flat_map(|from| all.map(|to| (*from, to))) {
        if from != to {
            answer(&mut cluster, from, to);
        }
    }
    cluster.isolated = vec![N3];

    run(&mut cluster, &[N1, N2, N4, N5], Duration(WAIT.0 - 1));
    cluster.now = Instant::ZERO + WAIT;
    // N4's timer is the first to run out after the wait.
    cluster.wake(N4);
    cluster.deliver();
    assert_every_leader_has(&cluster, at(1, 3));
}

/// N2's acknowledgement of entry 2 is still on its way when N2 starts from an old copy.
#[test]
fn an_entry_that_a_reporter_commits_after_its_first_answer_binds_for_good() {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], config());
    cluster.elect(N1);
    let old = disk(&mut cluster, N2);
    cluster.propose(N1, "w");
    cluster.deliver_to(N2);
    cluster.messages.retain(|(_, to, _)| *to == N1);

    start(&mut cluster, N2, old);
    answer(&mut cluster, N1, N2);
    answer(&mut cluster, N3, N2);
    cluster.deliver_to(N1);
    assert_eq!(cluster.server(N1).commit(), Index(2));
    run(&mut cluster, &[N2], Duration::millis(60));

    cluster.isolated = vec![N1];
    run(&mut cluster, &[N2, N3], WAIT.times(4));
    assert_every_leader_has(&cluster, at(1, 2));
}
