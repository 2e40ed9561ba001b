//! Voters that return after they lost data.

use super::{Cluster, N1, N2, N3, N4, at, default_config};
use crate::{
    AppendOutcome, AppendResponse, CampaignType, Conflict, Event, MemberIncarnation, Membership,
    MembershipChange, Message, Nonce, Output, PreVoteRequest, PreVoteResponse, Progress, Raft,
    Restored, Role, Standing, VoteRefusal, VoteRequest, VoteResponse,
};
use flotilla_types::{Address, Incarnation, Index, Instant, NodeId, Term};
use std::sync::Arc;

const SECOND: Incarnation = Incarnation(2);

fn address(node: NodeId, incarnation: Incarnation) -> Address {
    Address { node, incarnation }
}

/// Three voters with one committed command. The first leads.
pub(super) fn leading() -> Cluster {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    cluster.elect(N1);
    cluster.propose(N1, "x");
    deliver(&mut cluster);
    heartbeat(&mut cluster, 1);
    cluster
}

/// Like `Cluster::deliver`, but each sender names its incarnation.
fn deliver(cluster: &mut Cluster) {
    while let Some((from, to, message)) = cluster.messages.pop_front() {
        if !cluster.isolated.contains(&from) && !cluster.isolated.contains(&to) {
            let sender = address(from, cluster.server(from).incarnation());
            cluster.with(to, |server, now, out| {
                server.on_message(now, sender, message, out);
            });
        }
    }
}

pub(super) fn heartbeat(cluster: &mut Cluster, times: u64) {
    for _ in 0..times {
        cluster.wake(N1);
        deliver(cluster);
    }
}

/// Restarts the server with an empty disk.
pub(super) fn start_empty(cluster: &mut Cluster, node: NodeId, incarnation: Incarnation) {
    let restored = Restored {
        bootstrap: Membership::of_voters(&[N1, N2, N3]),
        incarnation,
        ..Restored::default()
    };
    let setup = (Arc::new(default_config()), incarnation.0);
    *cluster.server(node) = Raft::new(node, setup, restored, cluster.now);
}

/// Delivers a message that only shows the incarnation of its sender.
fn hear(cluster: &mut Cluster, node: NodeId, from: Address) {
    let message = Message::PreVoteResponse(PreVoteResponse {
        term: Term::ZERO,
        asked: Term::ZERO,
        granted: false,
    });
    cluster.with(node, |server, now, out| {
        server.on_message(now, from, message, out);
    });
}

fn known(cluster: &mut Cluster, follower: NodeId) -> Progress {
    let Role::Leader(leader) = cluster.server(N1).role() else {
        panic!("N1 leads")
    };
    let mut all = leader.progress.iter();
    let known = all.find(|known| known.node == follower);
    known.expect("it sends to everyone").clone()
}

fn reports_of_lost_entries(cluster: &Cluster) -> usize {
    let told = cluster.events(N1).iter();
    told.filter(|event| matches!(event, Event::AcknowledgedEntriesLost { .. }))
        .count()
}

#[test]
fn a_server_that_lost_data_neither_votes_nor_starts_elections() {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    start_empty(&mut cluster, N3, SECOND);
    let server = cluster.server(N3);
    assert_eq!(server.incarnation(), SECOND);
    assert_eq!(server.standing(), Standing::VoteOnHold);
    assert_eq!(server.deadline(), None);

    let term = Term(1);
    let last = at(0, 0);
    let campaign = CampaignType::Transfer;
    let requests = [
        Message::PreVoteRequest(PreVoteRequest { term, last }),
        Message::VoteRequest(VoteRequest {
            term,
            last,
            campaign,
        }),
    ];

    cluster.now = cluster.now + default_config().election_timeout_min;
    for request in requests {
        cluster.with(N3, |server, now, out| {
            server.on_message(now, N2, request, out);
        });
    }

    let candidate = N2;
    let incarnation = SECOND;
    let why = VoteRefusal::VoteOnHold { incarnation };
    for refused in [
        Event::PreVoteRefused {
            candidate,
            why: why.clone(),
        },
        Event::VoteRefused { candidate, why },
    ] {
        assert!(cluster.events(N3).contains(&refused), "{refused:?}");
    }
    assert_eq!(cluster.server(N3).vote(), None);
}

#[test]
fn a_vote_is_on_hold_until_the_new_incarnation_has_caught_up() {
    let mut cluster = leading();
    start_empty(&mut cluster, N3, SECOND);
    cluster.isolated = vec![N2];
    heartbeat(&mut cluster, 1);

    let from = address(N3, SECOND);
    let former = Incarnation::FIRST;
    let heard = Event::IncarnationHeard { from, former };
    assert!(cluster.events(N1).contains(&heard));

    let committed = cluster.server(N1).commit();
    cluster.propose(N1, "y");
    deliver(&mut cluster);
    let last = cluster.server(N1).log().last().index;
    assert_eq!(known(&mut cluster, N3).matched, last);
    assert_eq!(
        cluster.server(N1).commit(),
        committed,
        "its vote is on hold"
    );

    cluster.isolated.clear();
    heartbeat(&mut cluster, 4);

    let address = from;
    let has_vote = true;
    for node in [N1, N2, N3] {
        let server = cluster.server(node);
        assert_eq!(
            server.membership().incarnations,
            [MemberIncarnation { address, has_vote }]
        );
        assert_eq!(server.votes_on_hold(), []);
        assert_eq!(server.standing(), Standing::Voter, "{node}");
    }
    assert_eq!(
        reports_of_lost_entries(&cluster),
        0,
        "it never acknowledged those entries"
    );
}

#[test]
fn a_vote_on_hold_goes_only_to_a_later_log_that_may_have_restored_it() {
    let mut cluster = leading();
    start_empty(&mut cluster, N3, SECOND);
    let server = cluster.server(N3);
    let mut withholds = |named, last| {
        server.set_addressed_as(Some(named));
        server.withholds_vote_from(last)
    };

    assert!(withholds(Incarnation::FIRST, at(1, 9)));
    assert!(withholds(SECOND, at(0, 0)));
    assert!(!withholds(SECOND, at(1, 9)));
}

#[test]
fn a_vote_stays_on_hold_when_another_server_has_caught_up() {
    let mut cluster = leading();
    start_empty(&mut cluster, N3, SECOND);
    hear(&mut cluster, N1, address(N3, SECOND));
    cluster.isolated = vec![N3];
    heartbeat(&mut cluster, 2);

    let address = address(N3, SECOND);
    let has_vote = false;
    for node in [N1, N2] {
        let server = cluster.server(node);
        assert_eq!(
            server.membership().incarnations,
            [MemberIncarnation { address, has_vote }]
        );
        assert_eq!(server.membership_index(), server.commit());
        assert_eq!(server.votes_on_hold(), [N3], "{node} knows it from the log");
    }

    cluster.isolated.clear();
    heartbeat(&mut cluster, 3);
    assert_eq!(cluster.server(N1).votes_on_hold(), []);
}

/// The old incarnation may have voted for another candidate in this term.
#[test]
fn a_vote_on_hold_elects_no_leader() {
    for (incarnation, elected) in [(Incarnation::FIRST, true), (SECOND, false)] {
        let mut cluster = Cluster::new(&[&[], &[], &[]]);
        cluster.wake(N1);
        let term = Term(1);
        let granted = true;
        let vote = Message::VoteResponse(VoteResponse { term, granted });
        let voter = address(N3, incarnation);
        cluster.with(N1, |server, now, out| {
            server.on_message(now, voter, vote, out);
        });
        let leads = matches!(cluster.server(N1).role(), Role::Leader(_));
        assert_eq!(leads, elected, "{voter}");
    }
}

#[test]
fn three_voters_bear_one_vote_on_hold_but_not_two() {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    assert!(!cluster.server(N1).too_many_votes_on_hold());

    hear(&mut cluster, N1, address(N2, SECOND));
    assert_eq!(cluster.server(N1).votes_on_hold(), [N2]);
    assert!(!cluster.server(N1).too_many_votes_on_hold());

    hear(&mut cluster, N1, address(N3, SECOND));
    assert_eq!(cluster.server(N1).votes_on_hold(), [N2, N3]);
    assert!(cluster.server(N1).too_many_votes_on_hold());
    let on_hold = vec![N2, N3];
    let needed = 2;
    let lost = Event::TooManyVotesOnHold { on_hold, needed };
    assert!(cluster.events(N1).contains(&lost));

    let joining = Raft::new(
        N4,
        (Arc::new(default_config()), 4),
        Restored::default(),
        cluster.now,
    );
    assert!(!joining.too_many_votes_on_hold(), "it knows no members yet");
}

/// Its own recovery did not notice the loss.
#[test]
fn a_follower_that_lost_acknowledged_entries_has_its_vote_on_hold() {
    let mut cluster = leading();
    let before = known(&mut cluster, N3);
    let last = Index::ZERO;
    let matched = known(&mut cluster, N2).matched;

    start_empty(&mut cluster, N2, Incarnation::FIRST);
    cluster.isolated = vec![N3];
    heartbeat(&mut cluster, 1);

    let follower = Address::from(N2);
    let denied = Event::AcknowledgedEntriesLost {
        follower,
        matched,
        last,
    };
    assert!(cluster.events(N1).contains(&denied));
    assert_eq!(known(&mut cluster, N2).matched, Index::ZERO);
    assert_eq!(known(&mut cluster, N3).matched, before.matched);
    assert_eq!(cluster.server(N1).votes_on_hold(), [N2]);

    // The leader ignores its old incarnation. The server learns that and restarts.
    let committed = cluster.server(N1).commit();
    heartbeat(&mut cluster, 1);
    assert_eq!(cluster.server(N1).commit(), committed);

    start_empty(&mut cluster, N2, SECOND);
    cluster.isolated.clear();
    heartbeat(&mut cluster, 4);

    let address = address(N2, SECOND);
    let has_vote = true;
    let membership = cluster.server(N1).membership();
    assert_eq!(
        membership.incarnations,
        [MemberIncarnation { address, has_vote }]
    );
    assert_eq!(cluster.terms(N2), cluster.terms(N1));
    assert_eq!(reports_of_lost_entries(&cluster), 1);
}

/// Only an answer to a later round shows which came first. The follower's clock may be set back.
#[test]
fn a_rejection_older_than_the_acknowledgement_shows_no_loss() {
    let mut cluster = leading();
    let acknowledged = known(&mut cluster, N2);
    let round = acknowledged.matched_round;
    let refuse = |cluster: &mut Cluster, round: u64, last: Index| {
        let conflict = Conflict {
            previous: at(1, 1),
            last,
            conflicting: None,
        };
        let response = AppendResponse {
            nonce: Nonce::Forgotten,
            term: Term(1),
            round,
            clock: Instant(1_000_000_000),
            outcome: AppendOutcome::Rejected(conflict),
        };
        let message = Message::AppendResponse(response);
        cluster.with(N1, |server, now, out| {
            server.on_message(now, N2, message, out);
        });
    };

    refuse(&mut cluster, round, Index::ZERO);
    refuse(&mut cluster, round + 1, acknowledged.matched);
    assert_eq!(reports_of_lost_entries(&cluster), 0);
    assert_eq!(cluster.server(N1).votes_on_hold(), []);

    refuse(&mut cluster, round + 1, Index::ZERO);
    assert_eq!(reports_of_lost_entries(&cluster), 1);
    assert_eq!(cluster.server(N1).votes_on_hold(), [N2]);
}

/// The log names one new incarnation at a time, so for a while only the leader knows of both.
#[test]
fn a_second_loss_does_not_make_a_leader_forget_the_first() {
    let mut cluster = leading();
    cluster.isolated = vec![N2, N3];
    // The third incarnation speaks before the entry that names the second is committed.
    hear(&mut cluster, N1, address(N3, SECOND));
    hear(&mut cluster, N1, address(N3, Incarnation(3)));
    start_empty(&mut cluster, N2, Incarnation::FIRST);
    cluster.isolated = vec![N3];
    heartbeat(&mut cluster, 1);
    assert_eq!(reports_of_lost_entries(&cluster), 1);
    let server = cluster.server(N1);
    assert_eq!(server.incarnation_of(N3), Incarnation(3));
    assert_eq!(server.incarnation_of(N2), SECOND);
    assert_eq!(server.votes_on_hold(), [N2, N3]);
}

#[test]
fn a_new_voter_gets_its_vote_under_its_present_incarnation() {
    let table = [
        (Incarnation::FIRST, vec![]),
        (
            Incarnation(3),
            vec![MemberIncarnation {
                address: address(N4, Incarnation(3)),
                has_vote: true,
            }],
        ),
    ];

    for (incarnation, incarnations) in table {
        let mut cluster = leading();
        let restored = Restored {
            incarnation,
            ..Restored::default()
        };
        let newcomer = Raft::new(N4, (Arc::new(default_config()), 4), restored, cluster.now);
        cluster.servers.push(newcomer);
        cluster.outputs.push(Output::default());

        cluster.with(N1, |server, now, out| {
            let change = MembershipChange {
                voters: vec![N1, N2, N3, N4],
                learners: vec![],
            };
            assert_eq!(server.change_membership(now, change, out), Ok(()));
        });
        heartbeat(&mut cluster, 4);

        let membership = cluster.server(N1).membership();
        assert_eq!(membership.voters, [N1, N2, N3, N4]);
        assert_eq!(membership.incarnations, incarnations);
        assert_eq!(cluster.server(N4).standing(), Standing::Voter);
        let earned = |event: &Event| matches!(event, Event::VoteRestored { .. });
        assert!(!cluster.events(N1).iter().any(earned), "it lost no data");
    }
}

#[test]
fn the_leader_forgets_a_removed_server_that_lost_its_data() {
    let mut cluster = leading();
    cluster.isolated = vec![N3];
    cluster.with(N1, |server, now, out| {
        let change = MembershipChange {
            voters: vec![N1, N2],
            learners: vec![],
        };
        assert_eq!(server.change_membership(now, change, out), Ok(()));
    });
    deliver(&mut cluster);

    start_empty(&mut cluster, N3, SECOND);
    cluster.isolated.clear();
    heartbeat(&mut cluster, 1);
    assert_eq!(cluster.server(N1).incarnation_of(N3), SECOND);

    heartbeat(&mut cluster, 1);
    let Role::Leader(leader) = cluster.server(N1).role() else {
        panic!("N1 leads")
    };
    let sent_to = leader.progress.iter().map(|known| known.node);
    assert_eq!(sent_to.collect::<Vec<_>>(), [N2]);
    assert_eq!(cluster.server(N3).standing(), Standing::NonMember);
}

/// A log that lags lacks the entries that have restored the votes of others.
#[test]
fn a_server_counts_the_votes_on_hold_of_others_only_if_it_can_know_them() {
    let with_two_on_hold = |mut cluster: Cluster, others: [NodeId; 2]| {
        for other in others {
            hear(&mut cluster, N2, address(other, SECOND));
        }
        cluster.server(N2).clone()
    };

    let leaderless = with_two_on_hold(Cluster::new(&[&[], &[], &[]]), [N1, N3]);
    assert!(leaderless.too_many_votes_on_hold_besides(&|node| node == N2));
    assert!(!leaderless.too_many_votes_on_hold_besides(&|node| node == N3));

    let follower = with_two_on_hold(leading(), [N1, N3]);
    assert_eq!(follower.votes_on_hold(), [N1, N3]);
    assert!(!follower.too_many_votes_on_hold());

    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    start_empty(&mut cluster, N2, SECOND);
    assert!(!with_two_on_hold(cluster, [N1, N3]).too_many_votes_on_hold());
}
