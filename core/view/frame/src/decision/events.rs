//! The reason and the numbers behind each event of Raft that a rule decides.

use super::Reason;
use crate::explain::{self, ends, ends_at, entries, entry, list, ms};
use crate::model::DecisionView;
use flotilla_raft::rules::{Election, election};
use flotilla_raft::{
    AppendRefusal, BugEffect, CampaignReason, ChangeRefusal, CommitReason, Event, FollowReason,
    InstalledLog, LeaseRefusal, Membership, Raft, ReportedEntry, Role, RuleDecision, RuleQuestion,
    VoteRefusal,
};
use flotilla_types::{Index, InjectedBug, Instant, Mutants, NodeId, Position, Term};

const PRE_VOTE: &str = "This is about a pre-vote: a trial election by the same rules, which changes no term and binds nobody.";
pub(super) const FOREIGN: &str = "The terms are equal, but the entries are from two histories: servers that lost their data have used that term again. Each leader marks its entries with a random number, its nonce, and the comparison includes it.";
const OWN_ELECTION: &str = "A server asks the same of itself before it starts an election.";
const LONG_LEASE: &str = "An injected bug gives this rule a later end of the lease than is safe.";

/// The server that has decided, after its step. It has the numbers that an event lacks.
pub(super) struct Server<'a> {
    pub id: NodeId,
    pub raft: &'a Raft,
    /// The time on its own clock.
    pub now: Instant,
    pub mutants: &'a Mutants,
    /// The event that follows the one in question.
    pub next: Option<&'a Event>,
}

impl Server<'_> {
    pub(super) fn decision(&self, event: &Event) -> Option<DecisionView> {
        match event {
            Event::InjectedBug { bug, effect } => self.injected_bug(*bug, effect),
            Event::RuleDiffers(decision) => Some(self.custom_rule(decision)),
            Event::MembershipAdopted { index, membership } => self.change_begun(*index, membership),
            _ => self
                .of_election(event)
                .or_else(|| self.of_log(event))
                .or_else(|| self.of_read(event)),
        }
    }

    fn of_election(&self, event: &Event) -> Option<DecisionView> {
        let is_pre_vote = matches!(
            event,
            Event::PreVoteGranted { .. }
                | Event::PreVoteRefused { .. }
                | Event::PreVoteCounted { .. }
                | Event::BecameCandidate { .. }
        );

        let decision = match event {
            Event::BecameFollower { term, why } => match why {
                FollowReason::HigherTerm { from, previous } => {
                    Reason::NewerTerm.with(self.terms(*from, *term, *previous))
                }
                FollowReason::LeaderOfTerm { leader } => {
                    Reason::SameTerm.with(self.terms(*leader, *term, *term))
                }
                FollowReason::QuorumLost { .. } | FollowReason::Removed => return None,
            },
            Event::StaleTermRefused { from, term } => self.stale(*from, *term),
            Event::VoteGranted {
                candidate,
                candidate_last,
                own_last,
                ..
            } => Reason::Granted.with(self.logs(*candidate, *candidate_last, *own_last)),
            Event::PreVoteGranted { candidate, .. } => {
                let own = ends(self.raft.log().last());
                Reason::Granted.with(format!(
                    "{}'s log {own}, and {candidate}'s is not behind",
                    self.id
                ))
            }
            // The event names the term after the candidate's.
            Event::PreVoteRefused {
                candidate,
                why:
                    VoteRefusal::StaleTerm {
                        candidate: next,
                        own,
                    },
            } => Reason::StaleCandidate.with(self.terms(*candidate, Term(next.0 - 1), *own)),
            Event::VoteRefused { candidate, why } | Event::PreVoteRefused { candidate, why } => {
                self.vote_refused(*candidate, why)
            }
            Event::CampaignWithheld { last, reported } => self
                .behind_report(self.id, *last, *reported)
                .remark_if(true, OWN_ELECTION),
            Event::VoteCounted { votes, needed, .. }
            | Event::PreVoteCounted { votes, needed, .. } => self.counted(*votes, *needed),
            Event::BecameLeader { votes, .. }
            | Event::BecameCandidate {
                why: CampaignReason::PreVoteWon { votes },
                ..
            } => Reason::Won.with(self.among_voters(votes)),
            _ => return None,
        };
        Some(decision.remark_if(is_pre_vote, PRE_VOTE))
    }

    fn vote_refused(&self, candidate: NodeId, why: &VoteRefusal) -> DecisionView {
        let id = self.id;
        match *why {
            VoteRefusal::StaleTerm {
                candidate: term,
                own,
            } => Reason::StaleCandidate.with(self.terms(candidate, term, own)),
            VoteRefusal::AlreadyVoted { term, voted_for } => {
                Reason::AlreadyVoted.with(format!("{id} voted for {voted_for} in term {term}"))
            }
            VoteRefusal::LogBehind {
                candidate_last,
                own_last,
            } => Reason::LogBehind.with(self.logs(candidate, candidate_last, own_last)),
            VoteRefusal::Leads { term } => Reason::Leads.with(format!("{id} leads term {term}")),
            VoteRefusal::SticksToLeader { left, .. } => {
                Reason::SticksToLeader.with(format!("{id} waits {} longer", ms(left.0)))
            }
            VoteRefusal::VoteOnHold { incarnation } => {
                Reason::VoteOnHold.with(format!("{id} is in incarnation {}", incarnation.0))
            }
            VoteRefusal::WinsTie => Reason::WinsTie.with(format!("{id} comes before {candidate}")),
            VoteRefusal::MayHaveVoted { term } => {
                Reason::MayHaveVoted.with(format!("term {term} began before {id}'s start"))
            }
            VoteRefusal::BehindReport {
                candidate_last,
                reported,
            } => self.behind_report(candidate, candidate_last, reported),
        }
    }

    fn behind_report(
        &self,
        candidate: NodeId,
        last: Position,
        reported: ReportedEntry,
    ) -> DecisionView {
        Reason::BehindReport.with(format!(
            "{candidate}'s log {}, {} reported {}",
            ends(last),
            reported.by,
            entry(reported.entry)
        ))
    }

    /// Explains a counted vote. If it has decided the election, the next event says so.
    fn counted(&self, votes: u64, needed: u64) -> DecisionView {
        let outcome = self.next.filter(|next| {
            matches!(
                next,
                Event::BecameLeader { .. }
                    | Event::BecameCandidate { .. }
                    | Event::InjectedBug {
                        bug: InjectedBug::RemovedServersVote,
                        ..
                    }
            )
        });
        if let Some(decision) = outcome.and_then(|next| self.decision(next)) {
            return decision;
        }

        let answers = match self.raft.role() {
            Role::PreCandidate(candidate) => &candidate.votes,
            Role::Candidate(candidate) => &candidate.votes,
            Role::Follower(_) | Role::Leader(_) => {
                return Reason::TooFewVotes.with(format!("it has {votes}, and needs {needed}"));
            }
        };
        let granted = answers.iter().filter(|(_, granted)| *granted);
        self.too_few(&Vec::from_iter(
            granted.map(|(voter, _)| *voter).take(votes as usize),
        ))
    }

    fn too_few(&self, votes: &[NodeId]) -> DecisionView {
        let reason = match election(self.raft.membership(), votes) {
            Election::TooFewOldVotes => Reason::TooFewOldVotes,
            Election::TooFewVotes | Election::Won => Reason::TooFewVotes,
        };
        reason.with(self.among_voters(votes))
    }

    fn of_log(&self, event: &Event) -> Option<DecisionView> {
        let id = self.id;
        Some(match event {
            Event::AppendRejected { leader, why } => self.append_refused(*leader, why)?,
            Event::EntriesAppended {
                leader: Some(leader),
                first,
                ..
            } => Reason::Accepted.with(match first.index.prev()? {
                Index::ZERO => "nothing comes before entry 1".into(),
                before => format!("{id} and {leader} agree up to entry {before}"),
            }),
            Event::LogTruncated { first, term, .. } => {
                let numbers = format!(
                    "entry {}: term {} on {id}, term {term} on the leader",
                    first.index, first.term
                );
                Reason::ReplaceFrom
                    .with(numbers)
                    .remark_if(first.term == *term, FOREIGN)
            }
            Event::CommitAdvanced { from, to, why } => match why {
                CommitReason::Quorum { matched, .. } => {
                    let stored = matched
                        .iter()
                        .map(|(node, upto)| format!("{node} to {upto}"));
                    let stored = list(stored);
                    Reason::Committed.with(format!(
                        "stored, as far as {id} knows: {stored}; so index is {to}"
                    ))
                }
                CommitReason::LeaderCommit { leader, commit } if to < commit => Reason::UpToMatch
                    .with(format!(
                        "{leader} has committed {commit}, the logs match to {to}"
                    )),
                CommitReason::LeaderCommit { leader, commit } => Reason::UpToLeader
                    .with(format!("{leader} has committed {commit}, {id} only {from}")),
                CommitReason::Snapshot { .. } => return None,
            },
            Event::CommitWithheld { entry, .. } => self.older_term(*entry),
            Event::SnapshotIgnored { covers, commit } => {
                let numbers = format!("it covers {}, {id} has committed {commit}", covers.index);
                Reason::SnapshotIgnored.with(numbers)
            }
            Event::SnapshotInstalled { covers, log } => {
                let (reason, last) = match log {
                    InstalledLog::SuffixKept { last } => (Reason::KeepSuffix, last),
                    InstalledLog::Replaced { last } => (Reason::ReplaceLog, last),
                };
                reason.with(format!(
                    "it covers {}, {id}'s log {}",
                    entry(*covers),
                    ends_at(*last)
                ))
            }
            _ => return None,
        })
    }

    /// Returns `None` for an entry that can't be compared, which a step after the rule refuses.
    fn append_refused(&self, leader: NodeId, why: &AppendRefusal) -> Option<DecisionView> {
        let id = self.id;
        Some(match *why {
            AppendRefusal::Uncompared { .. } => return None,
            AppendRefusal::Missing { previous, last } => Reason::Missing.with(format!(
                "{id}'s log {}, previous is {}",
                ends_at(last),
                previous.index
            )),
            AppendRefusal::TermConflict { previous, held } => {
                let numbers = format!(
                    "entry {}: term {} on {leader}, term {held} on {id}",
                    previous.index, previous.term
                );
                Reason::TermConflict
                    .with(numbers)
                    .remark_if(held == previous.term, FOREIGN)
            }
        })
    }

    fn of_read(&self, event: &Event) -> Option<DecisionView> {
        let id = self.id;
        Some(match event {
            Event::ReadsDelayed { .. } => self.too_early(Reason::ReadTooEarly),
            Event::ReadsConfirmed { by, .. } => Reason::Confirmed.with(self.among_voters(by)),
            Event::LeaseRead { left, .. } => {
                let bugs = [InjectedBug::LeaseFromReceipt, InjectedBug::DriftIgnored];
                let is_too_long = bugs.iter().any(|bug| self.mutants.is_on(*bug));
                let numbers = format!("{} are left", ms(left.0));
                Reason::LeaseHolds
                    .with(numbers)
                    .remark_if(is_too_long, LONG_LEASE)
            }
            Event::LeaseReadRefused { why } => match why {
                LeaseRefusal::SwitchedOff => Reason::LeaseOff.with("the setting is off"),
                LeaseRefusal::NothingCommittedInTerm { .. } => {
                    self.too_early(Reason::LeaseTooEarly)
                }
                LeaseRefusal::GivenUp => {
                    Reason::LeaseGivenUp.with(format!("for the rest of term {}", self.raft.term()))
                }
                LeaseRefusal::NotHeld => {
                    Reason::LeaseNotHeld.with(format!("{id} has no lease yet"))
                }
                LeaseRefusal::Expired { since } => Reason::LeaseExpired
                    .with(format!("it ended {} ago", ms(self.now.since(*since).0))),
            },
            _ => return None,
        })
    }

    /// Explains the beginning of a change of members. Returns `None` for a follower, and for the
    /// stages that a leader takes by itself.
    fn change_begun(&self, index: Index, next: &Membership) -> Option<DecisionView> {
        let before = self.raft.membership_at(index.prev()?);
        let is_new_request =
            before.wanted != next.wanted || (!next.is_joint() && before.learners != next.learners);
        if self.raft.leader() != Some(self.id) || before.is_joint() || !is_new_request {
            return None;
        }
        Some(if next.is_joint() {
            Reason::Joint.with(format!(
                "old: {}; new: {}",
                list(&next.outgoing),
                list(&next.voters)
            ))
        } else {
            Reason::Learners.with(format!("learners: {}", list(&next.learners)))
        })
    }

    pub(super) fn change_refused(&self, why: &ChangeRefusal) -> Option<DecisionView> {
        Some(match why {
            ChangeRefusal::NotLeader => return None,
            ChangeRefusal::HandingOver => {
                Reason::HandingOver.with(format!("to {}", list(self.raft.handing_over_to())))
            }
            ChangeRefusal::NothingCommittedInTerm => self.too_early(Reason::ChangeTooEarly),
            ChangeRefusal::InProgress => Reason::ChangeInProgress.with(format!(
                "it is entry {}, the commit index is {}",
                self.raft.membership_index(),
                self.raft.commit()
            )),
            ChangeRefusal::NoVoters
            | ChangeRefusal::NamedTwice { .. }
            | ChangeRefusal::Retired { .. }
            | ChangeRefusal::Unchanged => Reason::ImpossibleChange.with(why.to_string()),
        })
    }

    /// Returns the rule's answer that an injected bug has ignored. `None` for a bug that is about
    /// no rule.
    fn injected_bug(&self, bug: InjectedBug, effect: &BugEffect) -> Option<DecisionView> {
        let correct = match effect {
            BugEffect::PreVoted { candidate, despite } => self
                .vote_refused(*candidate, despite)
                .remark_if(true, PRE_VOTE),
            BugEffect::Voted { candidate, despite } => self.vote_refused(*candidate, despite),
            BugEffect::RemovedVotersCounted { votes } => self.too_few(votes),
            BugEffect::OlderLeaderFollowed { leader, term } => self.stale(*leader, *term),
            BugEffect::Appended { leader, despite } => self.append_refused(*leader, despite)?,
            BugEffect::MatchingEntriesRemoved { first, .. } => Reason::KeepAll.with(format!(
                "{} has the leader's entry {first} already",
                self.id
            )),
            BugEffect::CommittedUnstored { index } => {
                Reason::NoMajority.with(format!("no majority has stored entry {index}"))
            }
            BugEffect::CommittedOlderTerm { entry } => self.older_term(*entry),
            BugEffect::CommittedUncompared { index, matched }
                if bug != InjectedBug::ReadIndexCommitsByTerm =>
            {
                Reason::UpToMatch.with(format!("the logs match to {matched}, not to {index}"))
            }
            BugEffect::ReadsUnconfirmed { .. } | BugEffect::ReadJoinedEarlierRound => {
                Reason::Unconfirmed.with("no majority has answered since the read")
            }
            BugEffect::ReadBeforeOwnTerm { .. } => self.too_early(match self.next {
                Some(Event::LeaseRead { .. }) => Reason::LeaseTooEarly,
                _ => Reason::ReadTooEarly,
            }),
            BugEffect::LeaseTooLong => {
                Reason::LeaseExpired.with("the lease ends later than is safe")
            }
            BugEffect::LeaseKept { successor } => {
                Reason::LeaseGivenUp.with(format!("{} has asked {successor}", self.id))
            }
            BugEffect::MembersChangedAtOnce => {
                Reason::Joint.with(format!("at once: {}", list(&self.raft.membership().voters)))
            }
            BugEffect::CommittedReplaced { first, .. } => {
                Reason::OtherTerm.with(format!("{} has committed its entry {first}", self.id))
            }
            BugEffect::CampaignedBehind { reported } => self
                .behind_report(self.id, self.raft.log().last(), *reported)
                .remark_if(true, OWN_ELECTION),
            BugEffect::SuffixKept { first, last } => {
                Reason::ReplaceLog.with(format!("{} must go", entries(*first, *last)))
            }
            _ => return None,
        };
        Some(correct.ignored_by(bug))
    }

    fn custom_rule(&self, decision: &RuleDecision) -> DecisionView {
        let of_rule = match decision.question {
            RuleQuestion::PreVote { .. } | RuleQuestion::Vote { .. } => Reason::Granted,
            RuleQuestion::Append { .. } => Reason::Accepted,
            RuleQuestion::Commit { .. } => Reason::Committed,
        };
        let values = explain::custom_rules::decision(self.id, decision)
            .reason
            .unwrap_or_default();
        DecisionView {
            reason: String::new(),
            bug: None,
            remark: Some(format!(
                "Your own rule decided in place of this one. {values}"
            )),
            ..of_rule.with("")
        }
    }

    fn stale(&self, sender: NodeId, term: Term) -> DecisionView {
        Reason::StaleMessage.with(self.terms(sender, term, self.raft.term()))
    }

    fn older_term(&self, held: Position) -> DecisionView {
        Reason::OlderTerm.with(format!(
            "{}, but {} leads term {}",
            entry(held),
            self.id,
            self.raft.term()
        ))
    }

    fn too_early(&self, reason: Reason) -> DecisionView {
        let commit = self.raft.commit();
        reason.with(match self.raft.role() {
            Role::Leader(leader) if commit < leader.first_of_term => format!(
                "committed to {commit}, the term began at {}",
                leader.first_of_term
            ),
            _ => "no entry of its term was committed".into(),
        })
    }

    fn terms(&self, sender: NodeId, theirs: Term, own: Term) -> String {
        format!("{sender} sent term {theirs}, {} had term {own}", self.id)
    }

    fn logs(&self, candidate: NodeId, theirs: Position, own: Position) -> String {
        format!(
            "{candidate}'s log {}, {}'s {}",
            ends(theirs),
            self.id,
            ends(own)
        )
    }

    /// Lists servers with their share of the voters: `n1 and n2: 2 of 3 voters`.
    fn among_voters(&self, servers: &[NodeId]) -> String {
        let share = |voters: &[NodeId]| super::share(servers, voters);
        let members = self.raft.membership();
        let text = format!("{}: {} voters", list(servers), share(&members.voters));
        if members.is_joint() {
            format!("{text}, {} old ones", share(&members.outgoing))
        } else {
            text
        }
    }
}
