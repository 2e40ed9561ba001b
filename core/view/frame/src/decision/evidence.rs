//! What a server compared when it decided, for the card that the playground draws beside it.
//!
//! The texts are in the first person, like the comments of the rules.

use crate::cluster::replay_to_before;
use crate::events::split_event_id;
use crate::explain::entries;
use crate::model::{
    ComparedEntries, ComparedEntry, EventView, Evidence, EvidenceCell, EvidenceLook, EvidenceRow,
    Tone,
};
use flotilla_raft::{
    AppendRefusal, BugEffect, CommitReason, Event, FollowReason, Log, Message, Raft, ReportedEntry,
    Role, VoteRefusal,
};
use flotilla_replica::{Consistency, Event as ReplicaEvent, RequestBody};
use flotilla_sim::{Node, Payload, Place, SimEventKind, Step, World};
use flotilla_types::{Index, NodeId, Position, Term};

/// How many entries of each log are drawn.
const COLUMNS: u64 = 3;

/// Replays `world` up to an event, and returns what its server compared. That needs the world from
/// before the event's step, and a second run is cheaper than copying the world at every step while
/// searching for the event.
pub fn evidence_at(world: World, event: &EventView) -> Option<Evidence> {
    let (number, event_index) = split_event_id(event.id)?;
    let mut world = replay_to_before(world, number)?;
    let before = world.clone();
    let step = world.step()?;
    of(&before, &world, &step, event_index)
}

/// Builds the card for event `at` of a step, from the states around that step. `None` if nothing
/// was compared.
pub fn of(before: &World, after: &World, step: &Step, at: usize) -> Option<Evidence> {
    if let Some(compared) = super::recovery_rules::of_event(after, step, at) {
        return Some(compared.card);
    }

    let event = step.events.get(at)?;
    let Place::Node(id) = event.place else {
        return None;
    };
    if let SimEventKind::Replica(ReplicaEvent::CommittedConflict { error }) = &event.kind {
        return Some(super::lost_commits::compared(id, error).card);
    }

    let decider = Decider {
        id,
        before,
        step,
        old: before
            .nodes()
            .iter()
            .find(|node| node.id() == id)?
            .replica()?
            .raft(),
        new: after.node(id).replica()?.raft(),
    };

    match &event.kind {
        SimEventKind::Delivered { .. } => decider.waiting_read(),
        SimEventKind::Replica(ReplicaEvent::Raft(event)) => {
            let decision = super::of(after, step, at)?;
            if decision.is_by_raft() {
                return decider.by_rule(event);
            }
            let ignored = decider.events().find_map(|event| match event {
                Event::InjectedBug { bug, effect }
                    if decision.bug.as_deref() == Some(bug.name()) =>
                {
                    Some(effect)
                }
                _ => None,
            });
            decider.despite_rule(ignored?)
        }
        _ => None,
    }
}

/// The server that has decided in a step.
struct Decider<'a> {
    id: NodeId,
    before: &'a World,
    step: &'a Step,
    /// The server before and after the step.
    old: &'a Raft,
    new: &'a Raft,
}

impl Decider<'_> {
    /// Builds the card for an event that a rule of Raft has decided.
    fn by_rule(&self, event: &Event) -> Option<Evidence> {
        Some(match event {
            Event::VoteGranted {
                candidate,
                candidate_last,
                ..
            } => self.vote(*candidate, *candidate_last, "vote"),
            Event::VoteRefused {
                candidate,
                why: VoteRefusal::LogBehind { candidate_last, .. },
            } => self.vote(*candidate, *candidate_last, "vote"),
            Event::PreVoteRefused {
                candidate,
                why: VoteRefusal::LogBehind { candidate_last, .. },
            } => self.vote(*candidate, *candidate_last, "pre-vote"),
            Event::VoteRefused {
                candidate,
                why:
                    VoteRefusal::BehindReport {
                        candidate_last,
                        reported,
                    },
            } => self
                .report(*candidate, *candidate_last, *reported)
                .with_verdict(Tone::Bad, format!("No. So {candidate} gets no vote.")),
            Event::PreVoteRefused {
                candidate,
                why:
                    VoteRefusal::BehindReport {
                        candidate_last,
                        reported,
                    },
            } => self
                .report(*candidate, *candidate_last, *reported)
                .with_verdict(Tone::Bad, format!("No. So {candidate} gets no pre-vote.")),
            Event::CampaignWithheld { last, reported } => self
                .report(self.id, *last, *reported)
                .with_verdict(Tone::Warn, "No. So I start no election."),
            Event::PreVoteGranted { candidate, .. } => {
                self.vote(*candidate, self.last_of_pre_candidate()?, "pre-vote")
            }
            Event::BecameLeader { term, votes, .. } => {
                self.voters("Who has voted for me?", votes).with_verdict(
                    Tone::Plain,
                    format!("{}. So I lead term {term}.", self.share(votes)),
                )
            }
            Event::BecameFollower {
                term,
                why: FollowReason::HigherTerm { from, .. },
            } => self.terms(*from, *term).with_verdict(
                Tone::Plain,
                format!("{from}'s. So I am a follower in term {term}."),
            ),
            Event::StaleTermRefused { from, term } => self
                .terms(*from, *term)
                .with_verdict(Tone::Bad, "Mine is. So I reject the message."),
            Event::AppendRejected {
                leader,
                why: AppendRefusal::TermConflict { previous, held },
            } if *held == previous.term => {
                self.append(*leader, *previous, "rejected").with_verdict(
                    Tone::Bad,
                    "Mine has another nonce. So I reject the message.",
                )
            }
            Event::AppendRejected { leader, why } => self
                .append(*leader, previous_entry(why), "rejected")
                .with_verdict(Tone::Bad, "No. So I reject the message."),
            Event::EntriesAppended {
                leader: Some(leader),
                first,
                last,
            } => {
                let previous = first.index.prev().filter(|index| *index > Index::ZERO)?;
                let verdict = format!("Yes. So I add {}.", entries(first.index, last.index));
                self.append(*leader, position(self.old.log(), previous)?, "accepted")
                    .with_verdict(Tone::Plain, verdict)
            }
            Event::LogTruncated { first, last, term } if first.term != *term => {
                self.removal(*first, last.index, *term)?
            }
            Event::CommitAdvanced {
                to,
                why: CommitReason::Quorum { matched, .. },
                ..
            } => self.copies(position(self.new.log(), *to)?, matched),
            Event::CommitWithheld { entry, term } => {
                let rows = [
                    (format!("entry {}", entry.index), entry.term),
                    ("mine".into(), *term),
                ];
                self.card(
                    "Is this entry from my term?",
                    rows.map(|(name, term)| term_row(name, term)),
                )
                .with_entries(
                    [held(self.id, *entry)],
                    format!("term {} is not term {term}", entry.term),
                    "not committed",
                )
                .with_verdict(Tone::Warn, "No. So its copies don't commit it.")
            }
            Event::ReadsConfirmed { by, .. } => self
                .read(by)
                .with_verdict(Tone::Plain, format!("{}. So I may answer.", self.share(by))),
            _ => return None,
        })
    }

    /// Builds the card for a comparison whose result an injected bug has ignored.
    fn despite_rule(&self, effect: &BugEffect) -> Option<Evidence> {
        let (mut card, verdict) = match effect {
            BugEffect::Voted {
                candidate,
                despite: VoteRefusal::LogBehind { candidate_last, .. },
            }
            | BugEffect::PreVoted {
                candidate,
                despite: VoteRefusal::LogBehind { candidate_last, .. },
            } => (
                self.vote(*candidate, *candidate_last, "vote"),
                "Mine is. But I say yes.",
            ),
            BugEffect::Appended { leader, despite } => (
                self.append(*leader, previous_entry(despite), "accepted"),
                "No. But I accept the message.",
            ),
            _ => return None,
        };
        card.compared.as_mut()?.outcome = "ignored".into();
        Some(card.with_verdict(Tone::Bad, verdict))
    }

    fn vote(&self, candidate: NodeId, theirs: Position, vote: &str) -> Evidence {
        let own = self.old.log().last();
        let newest = theirs.max(own);
        let oldest = theirs.min(own);
        let finding = if theirs == own {
            "the same last entry".into()
        } else if oldest.index == Index::ZERO {
            "any log is newer than an empty one".into()
        } else if theirs.term == own.term {
            format!("entry {} is after entry {}", newest.index, oldest.index)
        } else {
            format!("term {} is later than term {}", newest.term, oldest.term)
        };
        let outcome = if theirs < own { "refused" } else { "granted" };

        let logs = self
            .logs("Whose log is newer?", candidate, theirs, own)
            .with_entries(
                [held(candidate, theirs), held(self.id, own)],
                finding,
                &format!("{vote} {outcome}"),
            );
        if theirs < own {
            return logs.with_verdict(
                Tone::Bad,
                format!("Mine is. So {candidate} gets no {vote}."),
            );
        }
        let newer = if theirs == own {
            "Neither".into()
        } else {
            format!("{candidate}'s is")
        };
        logs.with_verdict(
            Tone::Plain,
            format!("{newer}. So {candidate} gets my {vote}."),
        )
    }

    /// Builds the card for a candidate's `last` entry, beside one that a voter has reported.
    fn report(&self, candidate: NodeId, last: Position, reported: ReportedEntry) -> Evidence {
        let row = |server: NodeId, verb: &str, end: Position| EvidenceRow {
            name: if server == self.id {
                "mine".into()
            } else {
                server.to_string()
            },
            cells: Vec::new(),
            note: match end.index {
                Index::ZERO => "empty".into(),
                index => format!("{verb} {index} of term {}", end.term),
            },
        };
        let rows = [
            row(reported.by, "reported", reported.entry),
            row(candidate, "ends at", last),
        ];
        let subject = if candidate == self.id {
            "Do I".into()
        } else {
            format!("Does {candidate}")
        };
        self.card(&format!("{subject} have what was reported?"), rows)
    }

    fn append(&self, leader: NodeId, previous: Position, outcome: &str) -> Evidence {
        let log = self.old.log();
        let own = position(log, previous.index).unwrap_or(log.last());
        let question = format!(
            "Do I have entry {} of term {}?",
            previous.index, previous.term
        );
        let card = self.logs(&question, leader, previous, own);
        self.with_terms_at(card, leader, previous, outcome)
    }

    /// Adds the leader's entry `theirs` to a card, and this server's entry with the same index.
    fn with_terms_at(
        &self,
        card: Evidence,
        leader: NodeId,
        theirs: Position,
        outcome: &str,
    ) -> Evidence {
        let term = self.old.log().term_at(theirs.index);
        let finding = match term {
            None => format!("no entry {}", theirs.index),
            Some(term) if term == theirs.term => format!("both have term {term}"),
            Some(term) => format!("term {term} is not term {}", theirs.term),
        };
        let own = ComparedEntry {
            term: term.map(|term| term.0),
            ..held(self.id, theirs)
        };
        card.with_entries([held(leader, theirs), own], finding, outcome)
    }

    /// Builds the card for entries that a follower removes. `term` is that of the leader's entry in
    /// the place of `first`.
    fn removal(&self, first: Position, last: Index, term: Term) -> Option<Evidence> {
        let question = format!("Is my entry {} the leader's?", first.index);
        let theirs = Position::new(term, first.index);
        let leader = self.new.leader()?;
        let logs = self.logs(&question, leader, theirs, first);
        let mut logs = self.with_terms_at(logs, leader, theirs, "removed");
        logs.rows.last_mut()?.cells.last_mut()?.look = EvidenceLook::Removed;
        Some(logs.with_verdict(
            Tone::Warn,
            format!("No. So I remove my {}.", entries(first.index, last)),
        ))
    }

    /// Builds a card with two logs, each up to the entry that was compared.
    fn logs(&self, question: &str, other: NodeId, theirs: Position, own: Position) -> Evidence {
        let low = theirs.index.min(own.index).0;
        let high = theirs.index.max(own.index).0;
        // Draw the last indexes up to the higher entry. If the lower entry is not among them, it
        // takes the first column.
        let mut columns = Vec::from_iter(high.saturating_sub(COLUMNS) + 1..=high);
        if let Some(first) = columns.first_mut()
            && low > 0
        {
            *first = low.min(*first);
        }

        // `dropped` is the last entry that the row's server has replaced by a snapshot.
        let row = |name: String, log: Option<&Log>, dropped: Index, end: Position| {
            let cell_at = |index: &u64| {
                let unknown = Position::new(Term(0), Index(*index));
                match log.and_then(|log| position(log, unknown.index)) {
                    _ if unknown.index <= dropped.min(end.index) => {
                        cell(unknown, EvidenceLook::InSnapshot)
                    }
                    _ if unknown.index == end.index => cell(end, EvidenceLook::Compared),
                    Some(earlier) if earlier.index < end.index => {
                        cell(earlier, EvidenceLook::Earlier)
                    }
                    _ => cell(unknown, EvidenceLook::Absent),
                }
            };
            EvidenceRow {
                name,
                cells: columns.iter().map(cell_at).collect(),
                note: match end.index {
                    Index::ZERO => "empty".into(),
                    index if index <= dropped => format!("snapshot, term {}", end.term),
                    _ => format!("term {}", end.term),
                },
            }
        };

        // The sender's log may have changed since it sent the message. So draw any log with the
        // compared entry, which by Log Matching has the same entries before it.
        let running = || self.before.nodes().iter().filter_map(Node::replica);
        let matching_log = running()
            .map(|replica| replica.raft().log())
            .find(|log| position(log, theirs.index) == Some(theirs));
        let sender = running().find(|replica| replica.id() == other);
        let sender_dropped = sender.map_or(Index::ZERO, |sender| sender.raft().log().base().index);
        let own_log = self.old.log();
        let rows = [
            row(other.to_string(), matching_log, sender_dropped, theirs),
            row("mine".into(), Some(own_log), own_log.base().index, own),
        ];
        self.card(question, rows)
    }

    fn terms(&self, sender: NodeId, theirs: Term) -> Evidence {
        let rows = [
            (sender.to_string(), theirs),
            ("mine".into(), self.old.term()),
        ];
        self.card(
            "Whose term is higher?",
            rows.map(|(name, term)| term_row(name, term)),
        )
    }

    fn copies(&self, entry: Position, matched: &[(NodeId, Index)]) -> Evidence {
        let stored = Vec::from_iter(
            matched
                .iter()
                .filter(|(_, index)| *index >= entry.index)
                .map(|(voter, _)| *voter),
        );
        let row = |(voter, _): &(NodeId, Index)| {
            let (look, note) = if stored.contains(voter) {
                (EvidenceLook::Compared, "stored")
            } else if *voter == self.id {
                (EvidenceLook::Awaited, "not stored")
            } else {
                (EvidenceLook::Awaited, "no answer")
            };
            EvidenceRow {
                name: self.name(*voter),
                cells: vec![cell(entry, look)],
                note: note.into(),
            }
        };
        self.card(
            &format!("Who has stored entry {}?", entry.index),
            matched.iter().map(row),
        )
        .with_entries(
            stored.iter().map(|voter| held(*voter, entry)),
            format!("stored by {}", self.share(&stored)),
            "committed",
        )
        .with_verdict(
            Tone::Plain,
            format!("{}. So it is committed.", self.share(&stored)),
        )
    }

    /// Builds the card for a read that waits for a majority. Such a read has no event but its
    /// arrival.
    fn waiting_read(&self) -> Option<Evidence> {
        let Payload::Request(request) = self.message()? else {
            return None;
        };
        let Role::Leader(leader) = self.new.role() else {
            return None;
        };

        let asks_majority = matches!(
            request.body,
            RequestBody::Read {
                consistency: Consistency::Quorum,
                ..
            }
        );
        let has_begun = matches!(self.old.role(), Role::Leader(old) if old.reads != leader.reads);
        if !asks_majority || !has_begun || self.new.commit() < leader.first_of_term {
            return None;
        }

        let verdict = format!("{}. So the read waits.", self.share(&[self.id]));
        Some(self.read(&[self.id]).with_verdict(Tone::Warn, verdict))
    }

    fn read(&self, answered: &[NodeId]) -> Evidence {
        self.voters("Who confirms that I still lead?", answered)
    }

    fn voters(&self, question: &str, agreeing: &[NodeId]) -> Evidence {
        let members = self.old.membership();
        let mut voters = Vec::from_iter(members.voters.iter().chain(members.outgoing.iter()));
        voters.sort();
        voters.dedup();
        let row = |voter: &NodeId| EvidenceRow {
            name: self.name(*voter),
            cells: Vec::new(),
            note: match self.old.role() {
                _ if agreeing.contains(voter) => "yes".into(),
                Role::Candidate(candidate)
                    if candidate.votes.iter().any(|(from, _)| from == voter) =>
                {
                    "no".into()
                }
                _ => "no answer".into(),
            },
        };
        self.card(question, voters.into_iter().map(row))
    }

    /// Says how many voters agree: `2 of 3`, and during a change of members
    /// `2 of 3 new, 2 of 3 old`.
    fn share(&self, agreeing: &[NodeId]) -> String {
        let members = self.old.membership();
        let new = super::share(agreeing, &members.voters);
        if members.is_joint() {
            format!(
                "{new} new, {} old",
                super::share(agreeing, &members.outgoing)
            )
        } else {
            new
        }
    }

    fn name(&self, server: NodeId) -> String {
        if server == self.id {
            "me".into()
        } else {
            server.to_string()
        }
    }

    fn card(&self, question: &str, rows: impl IntoIterator<Item = EvidenceRow>) -> Evidence {
        Evidence::asking(self.id, question.into(), rows)
    }

    fn events(&self) -> impl Iterator<Item = &Event> {
        self.step
            .events
            .iter()
            .filter_map(|sim_event| match &sim_event.kind {
                SimEventKind::Replica(ReplicaEvent::Raft(event)) => Some(event),
                _ => None,
            })
    }

    /// Returns the message that has arrived in this step.
    fn message(&self) -> Option<&Payload> {
        self.step.events.iter().find_map(|event| match event.kind {
            SimEventKind::Delivered { message, .. } => {
                Some(&self.before.network().get(message)?.payload)
            }
            _ => None,
        })
    }

    fn last_of_pre_candidate(&self) -> Option<Position> {
        if let Payload::Peer(envelope) = self.message()?
            && let Message::PreVoteRequest(request) = &envelope.message
        {
            return Some(request.last);
        }
        None
    }
}

impl Evidence {
    /// Returns a card that has no verdict yet.
    pub(super) fn asking(
        server: NodeId,
        question: String,
        rows: impl IntoIterator<Item = EvidenceRow>,
    ) -> Evidence {
        Evidence {
            server: server.0,
            question,
            rows: rows.into_iter().collect(),
            verdict: String::new(),
            tone: Tone::Plain,
            compared: None,
        }
    }

    /// Adds the entries that decided. Index 0, which stands for an empty log, is left out.
    fn with_entries(
        self,
        entries: impl IntoIterator<Item = ComparedEntry>,
        finding: String,
        outcome: &str,
    ) -> Evidence {
        let entries = entries.into_iter().filter(|entry| entry.index > 0);
        Evidence {
            compared: Some(ComparedEntries {
                entries: entries.collect(),
                finding,
                outcome: outcome.into(),
            }),
            ..self
        }
    }

    /// Adds the verdict.
    pub(super) fn with_verdict(self, tone: Tone, verdict: impl Into<String>) -> Evidence {
        Evidence {
            tone,
            verdict: verdict.into(),
            ..self
        }
    }
}

fn previous_entry(why: &AppendRefusal) -> Position {
    let (AppendRefusal::Missing { previous, .. }
    | AppendRefusal::TermConflict { previous, .. }
    | AppendRefusal::Uncompared { previous }) = why;
    *previous
}

fn position(log: &Log, index: Index) -> Option<Position> {
    Some(Position::new(log.term_at(index)?, index))
}

fn held(server: NodeId, entry: Position) -> ComparedEntry {
    ComparedEntry {
        server: server.0,
        index: entry.index.0,
        term: Some(entry.term.0),
    }
}

fn cell(entry: Position, look: EvidenceLook) -> EvidenceCell {
    EvidenceCell {
        index: entry.index.0,
        term: entry.term.0,
        look,
    }
}

fn term_row(name: String, term: Term) -> EvidenceRow {
    EvidenceRow {
        name,
        cells: Vec::new(),
        note: format!("term {term}"),
    }
}
