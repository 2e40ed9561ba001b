//! Votes and pre-votes: which ones a server gives, and which ones count.

use super::{Cluster, N1, N2, N3, at, default_config, paper_config};
use crate::{
    CampaignReason, CampaignType, Config, Event, Membership, Message, Output, Persist,
    PreVoteRequest, PreVoteResponse, Raft, ReadId, ReadOutcome, ReadVia, Restored, Role,
    TimeoutNow, VoteRefusal, VoteRequest, VoteResponse,
};
use flotilla_types::{Duration, Index, Instant, NodeId, Position, Term};
use std::sync::Arc;

fn vote_request(term: u64) -> Message {
    Message::VoteRequest(VoteRequest {
        term: Term(term),
        last: at(9, 9),
        campaign: CampaignType::Election,
    })
}

fn receive(cluster: &mut Cluster, to: NodeId, from: NodeId, message: Message) {
    cluster.with(to, |server, now, out| {
        server.on_message(now, from, message, out);
    });
}

fn refusals(cluster: &Cluster, voter: NodeId) -> Vec<VoteRefusal> {
    let events = cluster.events(voter).iter();
    let refused = events.filter_map(|event| match event {
        Event::VoteRefused { why, .. } | Event::PreVoteRefused { why, .. } => Some(why.clone()),
        _ => None,
    });
    refused.collect()
}

/// With and without stickiness to a leader.
#[test]
fn a_candidate_of_an_older_term_gets_the_present_term_and_no_vote() {
    for config in [paper_config(), default_config()] {
        let mut cluster = Cluster::configured(&[&[5], &[5], &[5]], config);
        receive(&mut cluster, N1, N2, vote_request(3));
        let candidate = Term(3);
        let own = Term(5);
        assert_eq!(
            refusals(&cluster, N1),
            [VoteRefusal::StaleTerm { candidate, own }]
        );
        let no = VoteResponse {
            term: Term(5),
            granted: false,
        };
        assert_eq!(cluster.messages, [(N1, N2, Message::VoteResponse(no))]);
        assert_eq!(cluster.server(N1).vote(), None);
    }
}

#[test]
fn a_server_sticks_to_its_leader_against_a_candidate_of_its_own_term() {
    let mut cluster = Cluster::configured(&[&[5], &[5], &[5]], default_config());
    receive(&mut cluster, N1, N2, vote_request(5));
    assert!(
        matches!(
            refusals(&cluster, N1)[..],
            [VoteRefusal::SticksToLeader { .. }]
        ),
        "{:?}",
        refusals(&cluster, N1)
    );
    assert_eq!(cluster.server(N1).vote(), None);
    assert!(cluster.messages.is_empty(), "it is ignored");
}

/// Dissertation, section 9.6.
#[test]
fn a_pre_vote_follows_the_rules_for_votes() {
    let own_last = at(5, 1);
    let behind = VoteRefusal::LogBehind {
        candidate_last: at(4, 9),
        own_last,
    };
    let stale = VoteRefusal::StaleTerm {
        candidate: Term(5),
        own: Term(5),
    };
    let table: [(u64, Position, Option<VoteRefusal>); 4] = [
        (4, at(5, 1), Some(stale)),
        (5, at(5, 1), None),
        (6, at(5, 1), None),
        (5, at(4, 9), Some(behind)),
    ];

    for (term, last, refusal) in table {
        let mut cluster = Cluster::new(&[&[5], &[5], &[5]]);
        // It no longer sticks to a leader that it may have had before it started.
        cluster.now = cluster.now + paper_config().election_timeout_min;
        let term = Term(term);
        let request = PreVoteRequest { term, last };
        receive(&mut cluster, N1, N2, Message::PreVoteRequest(request));

        let expected: Vec<_> = refusal.clone().into_iter().collect();
        assert_eq!(refusals(&cluster, N1), expected, "{term}, last {last}");
        let Some((_, _, Message::PreVoteResponse(answer))) = cluster.messages.pop_front() else {
            panic!("an answer")
        };
        assert_eq!((answer.asked, answer.granted), (term, refusal.is_none()));
    }
}

#[test]
fn a_pre_vote_of_an_earlier_term_does_not_count() {
    let config = Config {
        pre_vote: true,
        ..paper_config()
    };
    let mut cluster = Cluster::configured(&[&[], &[], &[]], config);
    cluster.wake(N1);
    cluster.deliver_to(N2);
    cluster.messages.retain(|(_, to, _)| *to == N1);
    let (from, _, late) = cluster.messages.pop_front().expect("an answer");

    // Meanwhile the server votes in a later term, and then asks for pre-votes again.
    receive(&mut cluster, N1, N3, vote_request(5));
    cluster.wake(N1);
    receive(&mut cluster, N1, from, late);

    let server = cluster.server(N1);
    assert!(matches!(server.role(), Role::PreCandidate(_)));
    assert_eq!(server.term(), Term(5));
}

#[test]
fn a_single_server_leads_once_its_vote_is_durable_however_long_that_takes() {
    let mut cluster = Cluster::new(&[&[]]);
    cluster.fast_disks = false;
    cluster.wake(N1);
    for _ in 0..1_000 {
        cluster.now = cluster.now + Duration::millis(1);
        cluster.with(N1, |server, now, out| server.on_deadline(now, out));
    }
    assert!(matches!(cluster.server(N1).role(), Role::Candidate(_)));
    assert_eq!(cluster.server(N1).election_timer(), None);
    assert_eq!(cluster.server(N1).deadline(), None);
    cluster.with(N1, |server, now, out| server.on_durable(now, 1, out));
    assert!(matches!(cluster.server(N1).role(), Role::Leader(_)));
    assert_eq!(cluster.server(N1).term(), Term(1));
}

#[test]
fn a_durable_vote_of_an_earlier_term_is_not_the_vote_of_the_candidate() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.fast_disks = false;
    cluster.wake(N1);
    // No timer ends while the vote is being stored, but a leader can ask for the next election.
    let request = Message::TimeoutNow(TimeoutNow { term: Term(2) });
    receive(&mut cluster, N1, N2, request);
    assert_eq!(cluster.server(N1).term(), Term(3));
    let own = |event: &Event| matches!(event, Event::VoteCounted { from: N1, .. });
    for (record, counts) in [(1, false), (2, false), (3, true)] {
        cluster.with(N1, |server, now, out| server.on_durable(now, record, out));
        assert_eq!(cluster.events(N1).iter().any(own), counts, "{record}");
    }
}

#[test]
fn a_candidate_counts_its_own_vote_once() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.wake(N1);
    let newest = cluster.server(N1).records_issued();
    cluster.with(N1, |server, now, out| server.on_durable(now, newest, out));
    let own = |event: &&Event| matches!(event, Event::VoteCounted { from: N1, .. });
    assert_eq!(cluster.events(N1).iter().filter(own).count(), 1);
}

/// Raft paper, section 6.
#[test]
fn joint_consensus_elects_a_leader_only_with_both_majorities() {
    let [n4, n5, stranger] = [4, 5, 9].map(NodeId);
    let members = Membership {
        outgoing: vec![N1, n4, n5],
        ..Membership::of_voters(&[N1, N2, N3])
    };
    let restored = Restored {
        bootstrap: members,
        ..Restored::default()
    };
    let mut cluster = Cluster::new(&[&[]]);
    *cluster.server(N1) = Raft::new(N1, (Arc::new(paper_config()), 7), restored, Instant::ZERO);

    cluster.wake(N1);
    for (voter, leads) in [(stranger, false), (N2, false), (N3, false), (n4, true)] {
        let yes = VoteResponse {
            term: Term(1),
            granted: true,
        };
        receive(&mut cluster, N1, voter, Message::VoteResponse(yes));
        let elected = matches!(cluster.server(N1).role(), Role::Leader(_));
        assert_eq!(elected, leads, "with the vote of {voter}");
    }
}

#[test]
fn a_majority_elects_a_leader_which_commits_an_entry_of_its_term() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.isolated = vec![N3];
    cluster.elect(N1);
    assert_eq!(cluster.server(N1).commit(), Index(1));
    cluster.wake(N1);
    cluster.deliver();
    assert_eq!(
        (cluster.server(N2).commit(), cluster.terms(N2)),
        (Index(1), vec![1])
    );
}

#[test]
fn a_minority_elects_no_leader() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.isolated = vec![N2, N3];

    for term in 1..4 {
        cluster.wake(N1);
        cluster.deliver();
        assert!(matches!(cluster.server(N1).role(), Role::Candidate(_)));
        assert_eq!(cluster.server(N1).term(), Term(term));
    }

    let split = |event: &Event| {
        matches!(
            event,
            Event::BecameCandidate {
                why: CampaignReason::NoMajority { votes: 1, .. },
                ..
            }
        )
    };
    assert_eq!(
        cluster
            .events(N1)
            .iter()
            .filter(|event| split(event))
            .count(),
        2
    );
}

/// n3 is away, and the others have asked for pre-votes at the same moment.
fn both_asking(logs: &[&[u64]], break_ties: bool) -> Cluster {
    let config = Config {
        break_ties,
        pre_vote: true,
        ..paper_config()
    };
    let mut cluster = Cluster::configured(logs, config);
    cluster.isolated = vec![N3];
    for node in [N1, N2] {
        cluster.wake(node);
    }
    cluster
}

fn leader(cluster: &mut Cluster) -> Option<NodeId> {
    let leads = |node: &NodeId| matches!(cluster.server(*node).role(), Role::Leader(_));
    [N1, N2].into_iter().find(leads)
}

#[test]
fn servers_that_ask_at_the_same_time_split_the_vote_unless_ties_are_broken() {
    let table: [(&[u64], bool, Option<NodeId>); 3] = [
        (&[1], true, Some(N1)),
        (&[1, 1], true, Some(N2)),
        (&[1], false, None),
    ];
    for (log_of_n2, break_ties, expected) in table {
        let mut cluster = both_asking(&[&[1], log_of_n2, &[1]], break_ties);
        cluster.deliver();
        assert_eq!(
            (leader(&mut cluster), cluster.server(N1).term()),
            (expected, Term(2)),
            "{log_of_n2:?} {break_ties}"
        );
    }
}

#[test]
fn a_tie_is_only_with_a_voter_whose_answer_is_missing() {
    let mut cluster = both_asking(&[&[1u64] as &[u64]; 5], true);
    let answer = PreVoteResponse {
        term: Term(1),
        asked: Term(1),
        granted: true,
    };
    cluster.with(N1, |server, now, out| {
        server.on_message(now, N2, Message::PreVoteResponse(answer), out);
    });

    let now = cluster.now;
    let refusal = |other| {
        let server = cluster.server(N1);
        let request = crate::PreVoteRequest {
            term: Term(1),
            last: at(1, 1),
        };
        let mut out = Output::default();
        server.decide_pre_vote(now, other, &request, &mut out);
        match out.events.pop() {
            Some(Event::PreVoteRefused { why, .. }) => Some(why),
            _ => None,
        }
    };

    assert_eq!(
        [N2, N3, NodeId(6)].map(refusal),
        [None, Some(VoteRefusal::WinsTie), None]
    );
}

/// Raft paper, section 5.4.1: by the term of the last entry first, then by its index.
#[test]
fn a_vote_goes_only_to_a_log_that_is_at_least_as_up_to_date() {
    let table: [(&[u64], Position, bool); 6] = [
        (&[], at(0, 0), true),
        (&[1, 1], at(1, 2), true),
        (&[1, 1], at(1, 1), false),
        (&[1, 1], at(2, 1), true),
        (&[1, 2], at(1, 9), false),
        (&[1, 2], at(2, 3), true),
    ];
    for (own, last, granted) in table {
        let mut cluster = Cluster::new(&[own, &[], &[]]);
        let request = VoteRequest {
            term: Term(5),
            last,
            campaign: CampaignType::Election,
        };
        let message = Message::VoteRequest(request);
        cluster.with(N1, |server, now, out| {
            server.on_message(now, N2, message, out)
        });
        let (_, _, answer) = cluster.messages.pop_front().expect("an answer");
        let Message::VoteResponse(answer) = answer else {
            panic!("a vote")
        };
        assert_eq!(answer.granted, granted, "own {own:?}, candidate {last}");
    }
}

#[test]
fn a_server_votes_once_per_term() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    for (from, granted) in [(N2, true), (N3, false), (N2, true)] {
        let message = Message::VoteRequest(VoteRequest {
            term: Term(1),
            last: at(0, 0),
            campaign: CampaignType::Election,
        });
        cluster.with(N1, |server, now, out| {
            server.on_message(now, from, message, out)
        });
        let Some((_, _, Message::VoteResponse(answer))) = cluster.messages.pop_front() else {
            panic!("an answer");
        };
        assert_eq!(answer.granted, granted, "{from}");
    }
    let why = VoteRefusal::AlreadyVoted {
        term: Term(1),
        voted_for: N2,
    };
    assert!(
        cluster
            .events(N1)
            .contains(&Event::VoteRefused { candidate: N3, why })
    );
}

#[test]
fn a_vote_leaves_only_when_it_is_durable() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.fast_disks = false;
    let message = Message::VoteRequest(VoteRequest {
        term: Term(1),
        last: at(0, 0),
        campaign: CampaignType::Election,
    });

    cluster.with(N1, |server, now, out| {
        server.on_message(now, N2, message, out)
    });
    assert!(cluster.messages.is_empty());
    let vote = Persist::HardState {
        term: Term(1),
        vote: Some(N2),
    };
    assert!(cluster.output(N1).records.contains(&vote));

    let newest = cluster.server(N1).records_issued();
    cluster.with(N1, |server, now, out| {
        server.on_durable(now, newest - 1, out)
    });
    assert!(
        cluster.messages.is_empty(),
        "the new term alone is not the vote"
    );

    cluster.with(N1, |server, now, out| server.on_durable(now, newest, out));
    assert_eq!(cluster.messages.len(), 1);
}

#[test]
fn a_candidate_asks_for_votes_only_when_its_own_is_durable() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.fast_disks = false;
    cluster.wake(N1);
    assert!(cluster.messages.is_empty());
    cluster.with(N1, |server, now, out| server.on_durable(now, 1, out));
    assert_eq!(cluster.messages.len(), 2);
}

#[test]
fn a_single_server_elects_itself_and_commits_alone() {
    let mut cluster = Cluster::new(&[&[]]);
    cluster.elect(N1);
    cluster.propose(N1, "alone");
    assert_eq!(cluster.server(N1).commit(), Index(2));
    cluster.with(N1, |server, now, out| {
        server.read(now, ReadId(1), ReadVia::Quorum, out)
    });
    assert_eq!(
        cluster.output(N1).reads,
        [(ReadId(1), ReadOutcome::At(Index(2)))]
    );
}
