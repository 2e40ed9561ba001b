//! N2 has just started, and its disk ends with entry 2 of term 1.

use super::{Cluster, N1, N2, N3, at, paper_config};
use crate::{CampaignType, Config, LogReport, Message, Role, TimeoutNow, VoteRequest};
use flotilla_types::{Duration, Instant, NodeId, Position, Term};

const WAIT: Duration = Duration::secs(2);

fn started() -> Cluster {
    let config = Config {
        start_check: true,
        ..paper_config()
    };
    let mut cluster = Cluster::configured(&[&[1, 1, 1, 1], &[1, 1], &[1, 1]], config);
    cluster.with(N2, |server, now, out| {
        server.begin_start_check(now, None, out)
    });
    cluster
}

fn report(term: u64, last: u64, committed: u64) -> LogReport {
    LogReport {
        term: Term(term),
        last: at(1, last),
        committed: at(1, committed),
        may_lead: true,
    }
}

fn answer(cluster: &mut Cluster, from: NodeId, report: LogReport) {
    cluster.with(N2, |server, now, out| {
        server.on_log_report(now, from, (report, true), out)
    });
}

/// N3 has reported the same log as N2's, and N1 this.
fn after(of_n1: LogReport) -> Cluster {
    let mut cluster = started();
    answer(&mut cluster, N3, report(1, 2, 2));
    answer(&mut cluster, N1, of_n1);
    cluster
}

fn wait_until(cluster: &mut Cluster, end: Instant) {
    while cluster.server(N2).deadline().is_some_and(|due| due <= end) {
        cluster.wake(N2);
    }
    cluster.now = end;
}

/// Returns N2's answer to a candidate, if any.
fn votes(cluster: &mut Cluster, term: u64, last: Position) -> Option<bool> {
    let request = Message::VoteRequest(VoteRequest {
        term: Term(term),
        last,
        campaign: CampaignType::Election,
    });
    cluster.messages.clear();
    cluster.with(N2, |server, now, out| {
        server.on_message(now, N3, request, out)
    });
    match cluster.messages.pop_front()? {
        (.., Message::VoteResponse(response)) => Some(response.granted),
        other => panic!("{other:?}"),
    }
}

#[test]
fn it_neither_votes_nor_acknowledges_nor_campaigns_until_the_wait_is_over() {
    let mut cluster = started();
    answer(&mut cluster, N3, report(1, 2, 2));
    // A question of N1 brings its report too, but is no answer.
    cluster.with(N2, |server, now, out| {
        server.on_log_report(now, N1, (report(1, 2, 2), false), out)
    });

    cluster.elect(N1);
    assert_eq!(cluster.server(N2).log().last(), at(1, 2));
    wait_until(&mut cluster, Instant::ZERO + Duration(WAIT.0 - 1));
    assert!(cluster.messages.is_empty());
    assert_eq!(votes(&mut cluster, 5, at(1, 2)), None);

    wait_until(&mut cluster, Instant::ZERO + WAIT);
    assert_eq!(votes(&mut cluster, 5, at(1, 2)), Some(true));
}

#[test]
fn it_adopts_the_highest_reported_term_and_casts_no_vote_in_it() {
    let mut cluster = after(report(4, 2, 2));
    assert!(!cluster.server(N2).is_checking_start());
    assert_eq!(cluster.server(N2).term(), Term(4));
    assert_eq!(votes(&mut cluster, 4, at(1, 2)), Some(false));
    assert_eq!(votes(&mut cluster, 5, at(1, 2)), Some(true));
}

#[test]
fn a_reported_committed_entry_binds_it_for_good() {
    let mut cluster = after(report(1, 4, 3));
    wait_until(&mut cluster, Instant::ZERO + WAIT.times(10));
    cluster.with(N2, |server, now, out| {
        let request = Message::TimeoutNow(TimeoutNow { term: Term(1) });
        server.on_message(now, N3, request, out)
    });
    assert!(matches!(cluster.server(N2).role(), Role::Follower(_)));
    assert_eq!(votes(&mut cluster, 2, at(1, 2)), Some(false));
    assert_eq!(votes(&mut cluster, 3, at(1, 3)), Some(true));
}

#[test]
fn a_reported_last_entry_binds_it_for_the_wait_unless_the_reporter_cannot_lead() {
    let mut cluster = after(report(1, 4, 2));
    wait_until(&mut cluster, Instant::ZERO + Duration(WAIT.0 - 1));
    assert_eq!(votes(&mut cluster, 2, at(1, 3)), Some(false));
    cluster.now = Instant::ZERO + WAIT;
    assert_eq!(votes(&mut cluster, 3, at(1, 3)), Some(true));

    let on_hold = LogReport {
        may_lead: false,
        ..report(1, 4, 2)
    };
    assert_eq!(votes(&mut after(on_hold), 2, at(1, 2)), Some(true));
}

#[test]
fn catching_up_with_a_leader_ends_the_check() {
    let mut cluster = after(report(1, 4, 4));
    assert!(cluster.server(N2).is_checking_start());
    cluster.elect(N1);
    assert!(!cluster.server(N2).is_checking_start());
}

#[test]
fn a_pause_does_not_count_toward_the_wait() {
    let mut cluster = started();
    let config = std::sync::Arc::make_mut(&mut cluster.server(N2).config);
    config.clock_jump_bound = Duration::millis(20);
    cluster.now = Instant::ZERO + WAIT.times(3);
    cluster.with(N2, |server, now, out| server.on_deadline(now, out));
    wait_until(
        &mut cluster,
        Instant::ZERO + WAIT.times(3) + Duration::secs(1),
    );
    assert!(cluster.server(N2).awaits_reports());
}
