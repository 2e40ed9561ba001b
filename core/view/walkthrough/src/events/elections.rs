//! Makes the drafts for an election, and for other changes of a server's role.

use crate::Moment;
use crate::fact::{ElectionCause, Fact, StepDownCause};
use crate::moment::running;
use crate::step_draft::{Rank, StepDraft};
use flotilla_frame::cluster::connectivity::working;
use flotilla_raft::{CampaignReason, CommitReason, Event, FollowReason, Role};
use flotilla_replica::Replica;
use flotilla_replica::monitoring::RoleKind;
use flotilla_sim::SimEvent;
use flotilla_types::{Index, NodeId, Term};

pub(super) fn election(
    moment: &Moment,
    server: NodeId,
    raft: &Event,
    event: &SimEvent,
) -> Option<StepDraft> {
    // A vote or refusal gets no step if its candidate has already changed its role, because it then
    // decides nothing.
    let has_role = |candidate: &NodeId, role| moment.role(*candidate).is_none_or(|now| now == role);

    Some(match raft {
        Event::BecamePreCandidate { why, .. } => timeout(moment, server, why, true),
        Event::BecameCandidate { term, why } => candidate(moment, server, *term, why),
        Event::VoteGranted {
            candidate, term, ..
        } if has_role(candidate, RoleKind::Candidate) => {
            // A server that stops because it can't store its vote never sends it.
            moment.replica(server)?;
            if working(moment.node(server)?).is_none() {
                return Some(StepDraft::new(Fact::CannotStoreVote {
                    voter: server,
                    candidate: *candidate,
                }));
            }
            // The same message may also make a leader step down, which must not hide its vote.
            let fact = Fact::Votes {
                voter: server,
                candidate: *candidate,
                term: *term,
            };
            StepDraft::new(fact).alone()
        }
        Event::VoteRefused { candidate, .. } if has_role(candidate, RoleKind::Candidate) => {
            StepDraft::of_event(event)
        }
        Event::PreVoteRefused { candidate, .. } if has_role(candidate, RoleKind::PreCandidate) => {
            StepDraft::of_event(event)
        }
        Event::BecameLeader { term, votes, .. } => {
            // The winner may stop at once, because its disk refuses its first entry.
            let Some(is_majority) = moment.is_majority(server, votes) else {
                return Some(StepDraft::of_event(event).ranked(Rank::Major));
            };
            let fact = Fact::Wins {
                server,
                term: *term,
                votes: in_order(votes),
                is_majority,
            };
            StepDraft::new(fact).ranked(Rank::Major)
        }
        Event::CommitAdvanced {
            from,
            to,
            why: CommitReason::Quorum { matched, .. },
        } => {
            let index =
                first_of_term(moment, server).filter(|first| from < first && first <= to)?;
            StepDraft::new(Fact::CommitsFirst {
                leader: server,
                index,
                count: moment.count(server, index, matched)?,
            })
        }
        _ => return None,
    })
}

fn in_order(servers: &[NodeId]) -> Vec<NodeId> {
    let mut servers = servers.to_vec();
    servers.sort();
    servers
}

fn timeout(moment: &Moment, server: NodeId, why: &CampaignReason, is_pre_vote: bool) -> StepDraft {
    let silence = match why {
        CampaignReason::NoLeader { waited } => Some(*waited),
        _ => None,
    };
    let fact = Fact::TimesOut {
        server,
        silence,
        cause: moment.cause_of_silence().map(Box::new),
        is_pre_vote,
    };
    StepDraft::new(fact).about(format!("{server} times out"))
}

fn candidate(moment: &Moment, server: NodeId, term: Term, why: &CampaignReason) -> StepDraft {
    let why = match why {
        CampaignReason::PreVoteWon { votes } => ElectionCause::PreVotes(in_order(votes)),
        CampaignReason::AskedByLeader { leader } => ElectionCause::AskedBy(*leader),
        CampaignReason::NoLeader { .. } | CampaignReason::NoMajority { .. } => {
            return timeout(moment, server, why, false);
        }
    };

    let is_rival = |other: &&Replica| {
        other.id() != server
            && other.term() == term
            && matches!(other.raft().role(), Role::Candidate(_))
    };
    let rival = running(moment.world).find(is_rival).map(Replica::id);
    StepDraft::new(Fact::StartsElection { server, term, why })
        .and_all(rival.map(|rival| Fact::Competes { server, rival }))
}

/// Returns the first entry of the current leader's term, if `server` is that leader. A replaced one
/// may still commit on late responses, which tells the reader nothing.
fn first_of_term(moment: &Moment, server: NodeId) -> Option<Index> {
    match moment.replica(server)?.raft().role() {
        Role::Leader(leader) if moment.world.leader() == Some(server) => Some(leader.first_of_term),
        _ => None,
    }
}

/// Describes how a leader or a candidate becomes a follower.
pub(super) fn role(moment: &Moment, server: NodeId, raft: &Event) -> Option<StepDraft> {
    let Event::BecameFollower { term, why } = raft else {
        return None;
    };
    let before = moment.before(server)?;

    let why = match (why, before.role) {
        (FollowReason::HigherTerm { from, .. }, RoleKind::Leader) => StepDownCause::HigherTerm {
            from: *from,
            term: *term,
        },
        (FollowReason::QuorumLost { waited, .. }, _) => {
            StepDownCause::NoMajority { waited: *waited }
        }
        (FollowReason::Removed, _) => StepDownCause::Removed,
        (FollowReason::LeaderOfTerm { leader }, RoleKind::PreCandidate | RoleKind::Candidate) => {
            let fact = Fact::Follows {
                server,
                leader: *leader,
                term: *term,
            };
            return Some(StepDraft::new(fact).ranked(Rank::Minor));
        }
        _ => return None,
    };
    let fact = Fact::StepsDown {
        server,
        term: before.term,
        why,
    };
    Some(StepDraft::new(fact).ranked(Rank::Major))
}
