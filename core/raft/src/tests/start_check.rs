//! N2 has just started, and its disk ends with entry 2 of term 1.

use super::{Cluster, N1, N2, N3, N4, N5, at, paper_config};
use crate::{
    CampaignType, Config, Event, LogReport, Membership, Message, Raft, ReportRequest,
    ReportResponse, Restored, Role, Status, TimeoutNow, VoteRequest,
};
use flotilla_types::{Duration, Index, Instant, NodeId, Position, Term};
use std::sync::Arc;

const WAIT: Duration = Duration::secs(2);

fn started() -> Cluster {
    let config = Config {
        start_check: true,
        ..paper_config()
    };
    let mut cluster = Cluster::configured(&[&[1, 1, 1, 1], &[1, 1], &[1, 1]], config);
    cluster.with(N2, |server, now, out| {
        server.begin_start_check(now, &[], None, out)
    });
    cluster
}

fn report(term: u64, last: u64, committed: u64) -> LogReport {
    LogReport {
        term: Term(term),
        last: at(1, last),
        committed: at(1, committed),
        may_lead: true,
        wait: WAIT,
        is_disk_stalled: false,
    }
}

fn answer(cluster: &mut Cluster, from: NodeId, report: LogReport) {
    let run = cluster.server(N2).run();
    let response = Message::ReportResponse(ReportResponse { run, report });
    cluster.with(N2, |server, now, out| {
        server.on_message(now, from, response, out)
    });
}

fn question(report: LogReport) -> Message {
    Message::ReportRequest(ReportRequest {
        run: 9,
        is_waiting: true,
        report,
    })
}

/// Returns the entries that N2 has given up on.
fn expired(cluster: &Cluster) -> Vec<Position> {
    let entry = |event: &Event| match event {
        Event::ReportExpired { reported, .. } => Some(reported.entry),
        _ => None,
    };
    cluster.events(N2).iter().filter_map(entry).collect()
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
        server.on_message(now, N1, question(report(1, 2, 2)), out)
    });
    cluster.messages.clear();

    cluster.elect(N1);
    assert_eq!(cluster.server(N2).log().last(), at(1, 2));
    wait_until(&mut cluster, Instant::ZERO + Duration(WAIT.0 - 1));
    assert!((cluster.messages.iter()).all(|(.., message)| message.is_report()));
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
    let config = Arc::make_mut(&mut cluster.server(N2).config);
    config.clock_jump_bound = Duration::millis(20);
    cluster.now = Instant::ZERO + WAIT.times(3);
    cluster.with(N2, |server, now, out| server.on_deadline(now, out));
    wait_until(
        &mut cluster,
        Instant::ZERO + WAIT.times(3) + Duration::secs(1),
    );
    assert!(cluster.server(N2).awaits_reports());
}

#[test]
fn it_asks_learners_and_listed_servers_but_no_retired_one_even_as_the_only_voter() {
    let restored = Restored {
        bootstrap: Membership {
            learners: vec![N3],
            retired: vec![N1],
            ..Membership::of_voters(&[N2])
        },
        ..Restored::default()
    };
    let mut cluster = started();
    let config = Arc::clone(&cluster.server(N2).config);
    *cluster.server(N2) = Raft::new(N2, (config, 1), restored, cluster.now);
    cluster.with(N2, |server, now, out| {
        server.begin_start_check(now, &[N1, N2, N4, N5], None, out)
    });
    assert_eq!(cluster.server(N2).awaited_reporters(), [N3, N4, N5]);

    answer(&mut cluster, N1, report(1, 9, 9));
    answer(&mut cluster, N3, report(1, 3, 3));
    answer(&mut cluster, N4, report(1, 4, 4));
    cluster.with(N2, |server, _, out| {
        server.on_foreign_report(N5, &question(report(1, 9, 9)), out)
    });
    assert!(!cluster.server(N2).awaits_reports());
    let lacked = cluster.server(N2).lacked_commit();
    assert_eq!(lacked.map(|reported| reported.entry), Some(at(1, 4)));
}

#[test]
fn a_running_server_answers_a_question_of_any_term_and_keeps_its_own() {
    let mut cluster = after(report(1, 2, 2));
    cluster.messages.clear();
    cluster.with(N2, |server, now, out| {
        server.on_message(now, N1, question(report(7, 2, 2)), out)
    });

    assert_eq!(cluster.server(N2).term(), Term(1));
    let report = cluster.server(N2).log_report();
    let answer = Message::ReportResponse(ReportResponse { run: 9, report });
    assert_eq!(cluster.messages, [(N2, N1, answer)]);
}

#[test]
fn a_last_entry_that_is_committed_is_never_given_up() {
    let mut cluster = after(report(1, 4, 4));
    wait_until(&mut cluster, Instant::ZERO + WAIT.times(2));

    assert_eq!(votes(&mut cluster, 2, at(1, 3)), Some(false));
    assert_eq!(expired(&cluster), []);
}

#[test]
fn a_last_entry_binds_for_the_longer_wait_and_its_expiry_is_reported() {
    let wait = WAIT.times(25);
    let mut cluster = after(LogReport {
        wait,
        ..report(1, 4, 2)
    });
    wait_until(&mut cluster, Instant::ZERO + Duration(wait.0 - 1));
    assert_eq!(votes(&mut cluster, 2, at(1, 3)), Some(false));
    assert_eq!(expired(&cluster), []);

    wait_until(&mut cluster, Instant::ZERO + wait);
    assert_eq!(expired(&cluster), [at(1, 4)]);
    assert_eq!(votes(&mut cluster, 3, at(1, 3)), Some(true));
}

#[test]
fn a_report_renews_its_last_entry_unless_the_reporters_disk_is_stalled() {
    for is_disk_stalled in [false, true] {
        let of_n1 = LogReport {
            is_disk_stalled,
            ..report(1, 4, 2)
        };
        let mut cluster = after(of_n1);
        wait_until(&mut cluster, Instant::ZERO + Duration(WAIT.0 - 1));
        answer(&mut cluster, N1, of_n1);
        assert_eq!(votes(&mut cluster, 2, at(1, 2)), Some(false));

        wait_until(&mut cluster, Instant::ZERO + WAIT);
        answer(&mut cluster, N1, of_n1);
        assert_eq!(cluster.server(N2).is_checking_start(), !is_disk_stalled);
    }
}

#[test]
fn a_committed_entry_that_contradicts_its_own_is_reported_and_never_binds() {
    // Another entry at a committed index, and a later one with an older term.
    for committed in [at(5, 2), at(0, 3)] {
        let mut cluster = started();
        cluster.server(N2).commit = Index(2);
        answer(&mut cluster, N3, report(1, 2, 2));
        let of_other_history = LogReport {
            committed,
            last: at(5, 9),
            ..report(5, 0, 0)
        };
        answer(&mut cluster, N1, of_other_history);

        assert!(!cluster.server(N2).is_checking_start());
        let contradiction = Event::ReportContradicts {
            by: N1,
            entry: committed,
        };
        assert!(cluster.events(N2).contains(&contradiction));
    }
}

#[test]
fn a_report_begins_with_the_bytes_of_release_0_11_0() {
    let content = |message: &Message| {
        let bytes = postcard::to_vec(message).expect("it can be encoded");
        assert_eq!(postcard::from_bytes(&bytes).as_ref(), Ok(message));
        let (case, status): (u32, Status) = postcard::from_bytes(&bytes).expect("a status");
        assert_eq!((case, status.term), (12, Term(7)));
        status.content
    };

    let released = [3, 9, 0, 7, 1, 4, 1, 2, 1];
    let without_additions = Message::ReportRequest(ReportRequest {
        run: 9,
        is_waiting: false,
        report: LogReport {
            wait: Duration::ZERO,
            ..report(7, 4, 2)
        },
    });
    assert_eq!(content(&without_additions), released[..]);
    assert!(content(&question(report(7, 4, 2))).starts_with(&released));
}

#[test]
fn a_former_leader_that_asks_for_reports_postpones_no_election_while_it_is_busy() {
    let mut cluster = after(report(1, 2, 2));
    cluster.elect(N1);
    let timer_after_notice = |cluster: &mut Cluster| {
        cluster.now = cluster.now + Duration::millis(1);
        cluster.with(N2, |server, now, out| server.on_busy_peer(now, N1, out));
        cluster.server(N2).election_timer()
    };
    let postponed = timer_after_notice(&mut cluster);
    assert_eq!(postponed.map(|timer| timer.set_at), Some(cluster.now));

    cluster.with(N2, |server, now, out| {
        server.on_message(now, N1, question(report(1, 2, 2)), out)
    });
    assert_eq!(timer_after_notice(&mut cluster), postponed);
}
