//! Leases, stickiness to a leader, and check-quorum.

use super::{Cluster, N1, N2, N3, N4, N5, default_config};
use crate::dissertation::lease::Lease;
use crate::{
    CampaignType, ClockJump, Config, Contact, Event, FollowReason, LeaseRefusal, Membership,
    Message, Raft, ReadId, ReadOutcome, ReadVia, Restored, Role, StickinessReason, VoteRefusal,
    VoteRequest,
};
use flotilla_types::{Duration, Index, Instant, NodeId, Position, Term};
use std::sync::Arc;

fn lease_read(cluster: &mut Cluster, read: u64) {
    cluster.with(N1, |server, now, out| {
        server.read(now, ReadId(read), ReadVia::Lease, out);
    });
}

/// Three servers, of which the first leads and has a lease.
fn leased() -> Cluster {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();
    cluster
}

/// A candidate of the next term asks for a vote.
fn asked_for_vote(cluster: &mut Cluster, voter: NodeId, campaign: CampaignType) {
    let term = cluster.server(voter).term().next();
    let last = Position::new(Term(9), Index(9));
    let request = Message::VoteRequest(VoteRequest {
        term,
        last,
        campaign,
    });
    cluster.with(voter, |server, now, out| {
        server.on_message(now, N3, request, out);
    });
}

#[test]
fn a_lease_counts_from_when_the_round_was_sent() {
    let mut cluster = leased();
    let sent = cluster.server(N1).deadline().expect("heartbeats");
    cluster.wake(N1);
    // The answers are slow, but the lease began when the round was sent.
    cluster.now = cluster.now + Duration::millis(40);
    cluster.deliver();
    let until = cluster.server(N1).lease_until();
    assert_eq!(until, Some(sent + default_config().lease()));
}

#[test]
fn a_round_renews_the_lease_once_a_majority_has_answered_it() {
    let mut cluster = Cluster::configured(&[&[], &[], &[], &[], &[]], default_config());
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();
    let before = cluster.server(N1).lease_until();

    cluster.isolated = vec![N3, N4, N5];
    cluster.wake(N1);
    cluster.deliver();
    assert_eq!(cluster.server(N1).lease_until(), before, "two of five");

    cluster.isolated = vec![N4, N5];
    cluster.wake(N1);
    let sent = cluster.now;
    cluster.deliver();
    let until = cluster.server(N1).lease_until();
    assert_eq!(
        until,
        Some(sent + default_config().lease()),
        "three of five"
    );
}

/// A server must send no clients to a former leader.
#[test]
fn a_follower_names_its_leader_only_while_it_hears_from_it() {
    let config = Config {
        clock_jump_bound: Duration::secs(3_600),
        ..default_config()
    };
    let mut cluster = Cluster::configured(&[&[], &[], &[]], config);
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();
    assert_eq!(cluster.server(N2).recent_leader(), Some(N1));

    cluster.now = cluster.now + default_config().election_timeout_max + Duration::micros(1);
    for (node, named) in [(N1, Some(N1)), (N2, None)] {
        cluster.with(node, |server, now, out| {
            server.read(now, ReadId(1), ReadVia::Lease, out);
        });
        assert_eq!(cluster.server(node).leader(), Some(N1));
        assert_eq!(cluster.server(node).recent_leader(), named, "{node}");
    }
}

/// Answers to older rounds renew no lease.
#[test]
fn the_latest_256_rounds_are_remembered() {
    let mut lease = Lease::default();
    for round in 1..=257 {
        lease.begin_round(Instant(round));
    }
    let began = [1, 2, 257, 258].map(|round| lease.began(round));
    assert_eq!(began, [None, Some(Instant(2)), Some(Instant(257)), None]);
}

#[test]
fn there_is_no_lease_without_check_quorum_or_after_a_transfer() {
    let mut cluster = leased();
    assert!(cluster.server(N1).lease_until().is_some());
    cluster.with(N1, |server, now, out| {
        let to = server.transfer_leadership(now, Some(N2), out);
        assert_eq!(to, Ok(N2));
    });
    assert_eq!(cluster.server(N1).lease_until(), None);
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    assert_eq!(cluster.server(N1).lease_until(), None);
}

#[test]
fn silence_counts_from_the_last_message_or_the_last_confirmed_round() {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    let later = |cluster: &Cluster| cluster.now + Duration::millis(30);
    let now = later(&cluster);
    assert_eq!(cluster.server(N2).silence(now), None, "there was no leader");

    cluster.elect(N1);
    cluster.wake(N1);
    let sent = cluster.now;
    cluster.now = cluster.now + Duration::millis(10);
    let received = cluster.now;
    cluster.deliver();

    let now = later(&cluster);
    for (node, heard) in [(N1, sent), (N2, received)] {
        assert_eq!(cluster.server(node).heard_at(), Some(heard), "{node}");
        let silence = now.since(heard);
        assert_eq!(cluster.server(node).silence(now), Some(silence), "{node}");
    }
}

#[test]
fn a_lease_read_needs_no_message() {
    let mut cluster = leased();
    lease_read(&mut cluster, 1);
    assert!(cluster.messages.is_empty());
    assert_eq!(
        cluster.output(N1).reads,
        [(ReadId(1), ReadOutcome::At(Index(1)))]
    );
}

#[test]
fn an_expired_lease_answers_no_read() {
    let mut cluster = leased();
    let until = cluster.server(N1).lease_until().expect("a lease");
    cluster.isolated = vec![N2, N3];
    while cluster.now < until {
        cluster.wake(N1);
        cluster.deliver();
    }

    lease_read(&mut cluster, 1);
    assert!(
        cluster.output(N1).reads.is_empty(),
        "a quorum is asked instead"
    );
    let why = LeaseRefusal::Expired { since: until };
    assert!(
        cluster
            .events(N1)
            .contains(&Event::LeaseReadRefused { why })
    );
}

/// etcd #7331: the new leader can't know what the old one committed.
#[test]
fn a_new_leader_has_no_lease_before_its_first_commit() {
    let mut cluster = Cluster::configured(&[&[1], &[1], &[1]], default_config());
    cluster.wake(N1);
    while !matches!(cluster.server(N1).role(), Role::Leader(_)) {
        let (from, to, message) = cluster.messages.pop_front().expect("an election");
        cluster.with(to, |server, now, out| {
            server.on_message(now, from, message, out)
        });
    }

    lease_read(&mut cluster, 1);
    let why = LeaseRefusal::NothingCommittedInTerm { term: Term(2) };
    assert!(
        cluster
            .events(N1)
            .contains(&Event::LeaseReadRefused { why })
    );
    assert!(cluster.output(N1).reads.is_empty());
}

/// jraft #34, tikv #964: the clocks differ as much as they may.
#[test]
fn a_lease_ends_before_any_follower_may_vote() {
    let config = Config {
        clock_jump_bound: Duration::ZERO,
        ..Config::default()
    };
    let slow = 1_000_000 - config.clock_drift_ppm;
    let fast = 1_000_000 + config.clock_drift_ppm;
    // In true time, if both begin at the same moment.
    let lease_over = config.lease().0 * 1_000_000 / slow;
    let wait_over = config.election_timeout_min.0 * 1_000_000 / fast;
    assert!(lease_over <= wait_over, "{lease_over} after {wait_over}");
}

#[test]
fn a_follower_that_hears_from_its_leader_ignores_candidates() {
    let mut cluster = leased();
    asked_for_vote(&mut cluster, N2, CampaignType::Election);
    assert_eq!(
        cluster.server(N2).term(),
        Term(1),
        "it ignores the higher term"
    );
    assert!(cluster.messages.is_empty(), "it does not answer");

    let heard = |event: &Event| {
        let why = StickinessReason::HeardFrom { leader: N1 };
        matches!(event, Event::VoteRefused { why: VoteRefusal::SticksToLeader { why: w, .. }, .. } if *w == why)
    };
    assert!(cluster.events(N2).iter().any(heard));

    // A successor that the leader chose need not wait.
    asked_for_vote(&mut cluster, N2, CampaignType::Transfer);
    assert_eq!(cluster.server(N2).vote(), Some(N3));
}

#[test]
fn a_restarted_voter_waits_before_it_votes() {
    let mut cluster = leased();
    let restored = Restored {
        bootstrap: Membership::of_voters(&[N1, N2, N3]),
        term: Term(1),
        ..Restored::default()
    };
    let now = cluster.now;
    *cluster.server(N2) = Raft::new(N2, (Arc::new(default_config()), 1), restored, now);
    asked_for_vote(&mut cluster, N2, CampaignType::Election);
    assert_eq!(cluster.server(N2).vote(), None);
    cluster.now = now + default_config().election_timeout_min;
    asked_for_vote(&mut cluster, N2, CampaignType::Election);
    assert_eq!(cluster.server(N2).vote(), Some(N3));
}

#[test]
fn a_clock_jump_ends_the_lease_but_not_the_stickiness() {
    let jumps = [(Duration::millis(400), true), (Duration::millis(40), false)];
    for (by, forward) in jumps {
        let mut cluster = leased();
        cluster.now = if forward {
            cluster.now + by
        } else {
            cluster.now - by
        };
        let now = cluster.now;

        lease_read(&mut cluster, 1);
        let jump = |event: &Event| match event {
            Event::ClockJumped {
                jump: ClockJump::Forward { .. },
            } => forward,
            Event::ClockJumped {
                jump: ClockJump::Back { by: seen },
            } => !forward && *seen == by,
            _ => false,
        };
        assert!(cluster.events(N1).iter().any(jump), "forward: {forward}");
        let why = LeaseRefusal::NotHeld;
        assert!(
            cluster
                .events(N1)
                .contains(&Event::LeaseReadRefused { why })
        );

        asked_for_vote(&mut cluster, N2, CampaignType::Election);
        assert_eq!(
            cluster.server(N2).term(),
            Term(1),
            "it may have just heard from a leader"
        );
        assert_eq!(
            cluster.server(N2).stickiness().why,
            StickinessReason::ClockJumped
        );
        assert_eq!(
            cluster.server(N2).stickiness().until,
            now + default_config().election_timeout_min
        );
    }
}

/// Each pause looks like a jump of the clock, which must not shorten the wait.
#[test]
fn a_throttled_follower_votes_once_it_has_run_for_the_shortest_timeout() {
    let mut cluster = leased();
    let timeout = default_config().election_timeout_min;
    let pause = Duration::secs(1);
    let mut ran = Duration::ZERO;

    loop {
        cluster.now = cluster.now + pause;
        asked_for_vote(&mut cluster, N2, CampaignType::Election);
        let has_voted = cluster.server(N2).vote() == Some(N3);
        assert_eq!(has_voted, ran >= timeout, "after {ran}");
        if has_voted {
            break;
        }

        let resumed = cluster.now;
        while cluster.now.since(resumed) < Duration::millis(15) {
            cluster.wake(N2);
        }
        ran = Duration(ran.0 + cluster.now.since(resumed).0);
    }
}

#[test]
fn short_timers_end_once_a_server_has_run_for_the_longest_timeout() {
    let mut cluster = leased();
    cluster.now = cluster.now + Duration::secs(1);
    let until = cluster.now + default_config().election_timeout_max;
    while cluster.now < until {
        cluster.wake(N1);
        cluster.deliver();
    }
    let next = cluster.now + default_config().heartbeat_interval;
    assert_eq!(cluster.server(N1).deadline(), Some(next));
}

/// It has heard from no other leader, but it knows when its own writes last were up to date.
#[test]
fn a_former_leader_knows_when_it_last_reached_a_majority() {
    let mut cluster = leased();
    let since_start = cluster.server(N3).last_contact(Instant::ZERO);
    assert!(matches!(since_start, Contact::Leader { leader: N1, .. }));
    let sent = cluster.server(N1).heard_at().expect("a lease");
    cluster.isolated = vec![N2, N3];
    while matches!(cluster.server(N1).role(), Role::Leader(_)) {
        cluster.wake(N1);
    }
    let now = cluster.now;
    assert_eq!(cluster.server(N1).heard_at(), None, "it never had a leader");
    let ago = now.since(sent);
    let contact = cluster.server(N1).last_contact(now);
    assert_eq!(contact, Contact::Majority { ago });
}

#[test]
fn a_leader_without_a_quorum_steps_down() {
    let mut cluster = leased();

    cluster.isolated = vec![N2, N3];
    while matches!(cluster.server(N1).role(), Role::Leader(_)) {
        cluster.wake(N1);
        cluster.deliver();
    }

    let why = FollowReason::QuorumLost {
        heard: vec![N1],
        waited: default_config().election_timeout_max,
    };
    let term = Term(1);
    assert!(
        cluster
            .events(N1)
            .contains(&Event::BecameFollower { term, why })
    );
}

/// A server that was isolated asks in vain, and no term changes.
#[test]
fn a_server_that_asks_for_pre_votes_does_not_disturb_the_leader() {
    let mut cluster = leased();

    cluster.isolated = vec![N3];
    let mut asked = 0;
    for _ in 0..30 {
        if cluster.server(N3).deadline() <= cluster.server(N1).deadline() {
            cluster.wake(N3);
            asked += cluster.messages.len();
        }
        cluster.wake(N1);
        cluster.deliver();
    }

    assert!(asked >= 4, "{asked} questions");
    assert_eq!(cluster.server(N3).term(), Term(1));

    cluster.isolated.clear();
    cluster.wake(N1);
    cluster.deliver();
    assert!(matches!(cluster.server(N1).role(), Role::Leader(_)));
    assert_eq!(cluster.server(N2).term(), Term(1));
}

#[test]
fn the_last_contact_is_with_the_later_of_a_leader_and_a_majority() {
    let mut cluster = leased();
    cluster.with(N1, |server, now, out| {
        server
            .transfer_leadership(now, Some(N2), out)
            .expect("it leads");
    });
    cluster.deliver();
    cluster.wake(N2);
    cluster.deliver();

    let now = cluster.now;
    let ago = Duration::ZERO;
    let contacts = [N1, N2].map(|id| cluster.server(id).last_contact(now));
    let expected = [
        Contact::Leader { leader: N2, ago },
        Contact::Majority { ago },
    ];
    assert_eq!(contacts, expected);
}
