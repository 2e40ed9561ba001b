//! Records an election for the summary of a run, with the reason why the former leader's term
//! ended.

use flotilla_raft::{CampaignReason, Event as RaftEvent, FollowReason};
use flotilla_replica::Event;
use flotilla_types::{Duration, Instant, NodeId, Term};

#[derive(Clone, Copy, Debug)]
pub(super) struct Election {
    pub time: Instant,
    pub leader: NodeId,
    pub term: Term,
    pub former: Option<NodeId>,
    /// The winner's campaign.
    pub campaign: Option<Campaign>,
    pub term_end: Option<TermEnd>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Campaign {
    pub began: Instant,
    /// How long the candidate's election timer had run. `None` in a leadership transfer.
    pub waited: Option<Duration>,
}

/// Why a term ended, if not because a follower's timer ran out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TermEnd {
    /// This server was asked to take over.
    Asked(NodeId),
    /// This server followed a request to take over after the leader had given up on it.
    AskedTooLate(NodeId),
    NoProgress,
    MajoritySilent,
    Removed,
}

/// Watches one leader's term to learn why it ends.
#[derive(Debug, Default)]
pub(super) struct Leadership {
    /// The server to which the leader tried to transfer leadership, until it gave up.
    aborted_transfer_to: Option<NodeId>,
    pub end: Option<TermEnd>,
}

impl Leadership {
    pub fn on_event(&mut self, node: NodeId, leads: bool, event: &Event) {
        match event {
            Event::Raft(RaftEvent::TransferAborted { to, .. }) => {
                self.aborted_transfer_to = Some(*to)
            }
            Event::Raft(RaftEvent::TransferStarted { to })
                if self.aborted_transfer_to == Some(*to) =>
            {
                self.aborted_transfer_to = None;
            }
            _ => {}
        }

        let end = match event {
            Event::MakesWay { .. } if leads => TermEnd::NoProgress,
            Event::Raft(event) => match event {
                RaftEvent::BecameCandidate {
                    why: CampaignReason::AskedByLeader { .. },
                    ..
                } => {
                    if self.aborted_transfer_to == Some(node) {
                        TermEnd::AskedTooLate(node)
                    } else {
                        TermEnd::Asked(node)
                    }
                }
                RaftEvent::BecameFollower { why, .. } if leads => match why {
                    FollowReason::QuorumLost { .. } => TermEnd::MajoritySilent,
                    FollowReason::Removed => TermEnd::Removed,
                    FollowReason::HigherTerm { .. } | FollowReason::LeaderOfTerm { .. } => return,
                },
                _ => return,
            },
            _ => return,
        };
        self.end.get_or_insert(end);
    }
}

impl Election {
    pub fn is_transfer(&self) -> bool {
        matches!(self.campaign, Some(Campaign { waited: None, .. }))
    }

    /// Says why the leader `former` was replaced. The text is empty for a transfer that went as
    /// ordered.
    pub fn reason(&self, former: &str) -> String {
        match self.term_end {
            None | Some(TermEnd::Asked(_)) if self.is_transfer() => String::new(),
            None if self.campaign.is_none() => "The cause is unknown.".into(),
            None => format!("Another server did not hear from {former} in time."),
            Some(TermEnd::Asked(to)) => {
                format!("{former} asked {to} to take over, but {to} did not win that election.")
            }
            Some(TermEnd::AskedTooLate(to)) => format!(
                "{former} had asked {to} to take over, and had given up waiting. Then {to} followed that old request, and began a new term."
            ),
            Some(TermEnd::NoProgress) => {
                format!("{former} made way, because its work made no progress.")
            }
            Some(TermEnd::MajoritySilent) => {
                format!("{former} stepped down, because no majority answered it.")
            }
            Some(TermEnd::Removed) => format!("{former} was removed from the cluster."),
        }
    }
}
