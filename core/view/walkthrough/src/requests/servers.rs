//! The stages of a followed request at the servers: a write in the logs, and a read at the leader.

use super::{Answer, Request};
use crate::Moment;
use crate::caches::has_result;
use crate::ending::served;
use crate::fact::{CommitCause, Entries, Fact, ReadBasis};
use crate::moment::running;
use crate::step_draft::{Rank, StepDraft};
use flotilla_cache::{Command, Execution};
use flotilla_frame::cluster::command_of;
use flotilla_frame::cluster::key::Key;
use flotilla_frame::frame::node_views::stored_last;
use flotilla_raft::{CommitReason, Entry, Event as RaftEvent};
use flotilla_replica::monitoring::RoleKind;
use flotilla_replica::{Event, Replica};
use flotilla_sim::{Address, MessageKind, Payload, ServerFault, SimEvent, SimEventKind, World};
use flotilla_types::{Index, NodeId, Position};

/// How many of each log's newest entries are searched for a write that is adopted.
const SEARCHED_ENTRIES: u64 = 256;

/// Tells whether a server's log has this entry, or a snapshot that covers its index.
fn holds(replica: &Replica, entry: Position) -> bool {
    let log = replica.raft().log();
    log.term_at(entry.index) == Some(entry.term) || entry.index < log.base().index
}

impl Request {
    fn is_in_entry(&self, entry: &Entry) -> bool {
        let Some((number, command)) = self.number.zip(command_of(entry)) else {
            return false;
        };
        let has_number = matches!(&command, Command::Apply(apply)
            if apply.session == number.session && apply.sequence == number.sequence);

        // If a bug has elected two leaders, they can give two clients the same session.
        has_number && self.has_first_key_in(&command)
    }

    /// Tells whether a server's log has this entry of the request. If a bug has elected two leaders
    /// in one term, the same position can hold another command.
    pub(super) fn is_held(&self, replica: &Replica, entry: Position) -> bool {
        let log = replica.raft().log();
        let is_other = |held: &Entry| self.number.is_some() && !self.is_in_entry(held);
        log.term_at(entry.index) == Some(entry.term) && !log.get(entry.index).is_some_and(is_other)
    }

    fn add_entry(&mut self, entry: Position) {
        if !self.log_progress.entries.contains(&entry) {
            self.log_progress.entries.push(entry);
            self.log_progress.pending.push(entry);
        }
    }

    /// Adds the request's entries in a part of a server's log.
    fn add_entries_in(&mut self, replica: &Replica, after: Index, last: Index) {
        for entry in replica.raft().log().range(after, last) {
            if self.is_in_entry(entry) {
                self.add_entry(entry.position);
            }
        }
    }

    /// Looks for the entries that an adopted write has got so far.
    pub(super) fn find_entries(&mut self, world: &World) {
        for replica in running(world) {
            let last = replica.raft().log().last().index;
            let after = Index(last.0.saturating_sub(SEARCHED_ENTRIES));
            self.add_entries_in(replica, after, last);
        }

        let is_committed = |entry: &mut Position| {
            running(world).any(|replica| {
                replica.raft().commit() >= entry.index
                    && replica.raft().log().term_at(entry.index) == Some(entry.term)
            })
        };
        let Some(entry) = self.log_progress.pending.extract_if(.., is_committed).min() else {
            return;
        };
        let appliers = running(world)
            .filter(|replica| holds(replica, entry) && replica.applied().index >= entry.index);
        self.log_progress.appliers = appliers.map(Replica::id).collect();
        self.log_progress.committed = Some(entry);
        self.log_progress.executions.push(entry.index);
    }

    /// Returns a draft if a leader has just appended the request to its log. No event reports that.
    pub(super) fn appended(&mut self, moment: &Moment) -> Option<StepDraft> {
        // A recording may lack the message that had the request's number. Then match the entry by
        // its keys.
        let matches_by_keys = moment.world.is_replay()
            && self.number.is_none()
            && self.log_progress.entries.is_empty();
        let carries_request = |entry: &&Entry| {
            self.is_in_entry(entry)
                || (matches_by_keys
                    && command_of(entry).is_some_and(|other| self.has_keys_of(&other)))
        };
        let mut leaders = running(moment.world)
            .filter(|replica| moment.role(replica.id()) == Some(RoleKind::Leader));
        let (leader, entry) = leaders.find_map(|leader| {
            let log = leader.raft().log();
            let mut new = log.range(moment.before(leader.id())?.last.index, log.last().index);
            Some((leader, new.find(carries_request)?.position))
        })?;

        let is_repeated = !self.log_progress.entries.is_empty();
        let is_in_same_term = self
            .log_progress
            .pending
            .iter()
            .any(|old| old.term == entry.term);
        self.add_entry(entry);
        if self.is_adopted() {
            return None;
        }

        let from = leader.id();
        let mut unreached = leader.raft().membership().members();
        unreached.retain(|to| moment.world.blocking_fault(from, *to).is_some());
        let mut draft = StepDraft::new(Fact::Appends {
            leader: from,
            request: self.label.clone(),
            entry,
            is_repeated,
        });
        if !unreached.is_empty() {
            draft = draft.and(Fact::CannotReach {
                from,
                to: unreached,
            });
        }

        // Retries at a leader that can't commit would add a step each.
        Some(if is_in_same_term {
            draft
        } else {
            draft.ranked(Rank::Followed)
        })
    }

    /// Finds the request's first pending entry among these in a server's log.
    fn entry_in(&self, replica: &Replica, entries: Entries) -> Option<Position> {
        let pending = self.log_progress.pending.iter().copied();
        let held = pending.filter(|entry| {
            (entries.first..=entries.last).contains(&entry.index) && self.is_held(replica, *entry)
        });
        held.min()
    }

    /// Describes what a server does with the request's entries.
    pub(super) fn log_stage(
        &mut self,
        moment: &Moment,
        server: NodeId,
        event: &SimEvent,
    ) -> Option<StepDraft> {
        let SimEventKind::Replica(event) = &event.kind else {
            return None;
        };
        let replica = moment.replica(server)?;

        let draft = match event {
            Event::Raft(RaftEvent::EntriesAppended {
                leader: Some(leader),
                first,
                last,
            }) if self.log_progress.committed.is_none() && !self.is_adopted() => {
                // A leader that stops in the moment of its append is never seen with the entry.
                let first = first.index;
                let last = last.index;
                self.add_entries_in(replica, first.prev()?, last);
                let index = self.entry_in(replica, Entries { first, last })?.index;
                StepDraft::new(Fact::Accepts {
                    follower: server,
                    leader: *leader,
                    entries: Entries {
                        first: index,
                        last: index,
                    },
                })
            }
            Event::Raft(RaftEvent::CommitAdvanced {
                from,
                to,
                why: CommitReason::Quorum { matched, .. },
            }) => {
                let entries = Entries {
                    first: from.next(),
                    last: *to,
                };
                self.on_commit(moment, replica, entries, matched)?
            }
            Event::Applied { index, taken, .. } => self.on_applied(replica, *index, *taken)?,
            Event::Raft(RaftEvent::SnapshotInstalled { covers, .. }) => {
                if self
                    .log_progress
                    .committed
                    .is_some_and(|entry| entry.index <= covers.index)
                {
                    self.log_progress.appliers.push(server);
                }
                return None;
            }
            _ => return None,
        };
        Some(draft.ranked(Rank::Followed))
    }

    /// Describes whether the entries that a leader commits include the request, or rule it out.
    fn on_commit(
        &mut self,
        moment: &Moment,
        leader: &Replica,
        entries: Entries,
        matched: &[(NodeId, Index)],
    ) -> Option<StepDraft> {
        // The entry may be from a server that was down when the write was adopted.
        let log = leader.raft().log();
        if self.is_adopted() {
            self.add_entries_in(leader, entries.first.prev()?, entries.last);
        }

        // Once an entry of this term is committed, no earlier one that this log lacks can be.
        let is_of_own_term = log.term_at(entries.last) == Some(leader.term());
        let is_lost = |entry: &mut Position| {
            is_of_own_term && entry.term < leader.term() && !holds(leader, *entry)
        };
        let lost = self.log_progress.pending.extract_if(.., is_lost).last();
        let lost = self.log_progress.committed.take_if(is_lost).or(lost);

        let request = self.label.clone();
        if self.log_progress.committed.is_some() {
            return None;
        }
        let Some(entry) = self.entry_in(leader, entries) else {
            self.log_progress.executions.clear();
            return Some(StepDraft::new(Fact::CommitsWithout {
                leader: leader.id(),
                request,
                entry: lost?,
                was_confirmed: self.answer == Some(Answer::Success),
            }));
        };

        self.log_progress.committed = Some(entry);
        let why = if entry.term < leader.term() && is_of_own_term {
            CommitCause::LaterEntry(entries.last)
        } else {
            CommitCause::Counted(moment.count(leader.id(), entry.index, matched)?)
        };
        Some(StepDraft::new(Fact::Commits {
            leader: leader.id(),
            request,
            entry,
            why,
        }))
    }

    /// Notes that a server applies an entry. Returns a draft if a leader finds it to be a copy of
    /// the request, which has run before.
    fn on_applied(
        &mut self,
        replica: &Replica,
        index: Index,
        execution: Execution,
    ) -> Option<StepDraft> {
        let entry = Position::new(replica.raft().log().term_at(index)?, index);
        let pending_index = self
            .log_progress
            .pending
            .iter()
            .position(|pending| *pending == entry);
        let is_tracked = pending_index.is_some() || self.log_progress.committed == Some(entry);
        if !is_tracked || !self.is_held(replica, entry) {
            return None;
        }
        if execution == Execution::Done || self.log_progress.committed == Some(entry) {
            self.log_progress.appliers.push(replica.id());
        }

        // With a bug, a server may apply an entry that is not committed, and can still be lost.
        if replica.raft().commit() < index {
            return None;
        }
        self.log_progress.pending.remove(pending_index?);
        match execution {
            Execution::Done => {
                self.log_progress.executions.push(index);
                None
            }
            // A refusal of the first entry reaches the client as its answer.
            Execution::Refused if self.log_progress.committed == Some(entry) => None,
            Execution::Duplicate | Execution::Refused => Some(StepDraft::new(Fact::Deduplicates {
                leader: replica.id(),
                request: self.label.clone(),
                index,
            })),
        }
    }

    /// Says that the committed entry outlasts a crash, if the running servers' disks show it.
    pub(super) fn durability(&self, moment: &Moment) -> Option<Fact> {
        let entry = self.log_progress.committed?;
        let holders = running(moment.world)
            .filter(|replica| holds(replica, entry) && stored_last(replica.raft()) >= entry.index);
        let mut holders = Vec::from_iter(holders.map(Replica::id));
        // Recovery discards everything behind a corrupt record, even if it was written later.
        holders.retain(|id| {
            let mut faults = moment.world.node(*id).faults();
            !faults.any(|fault| fault == ServerFault::CorruptFile)
        });

        // Raft's own record of what is stored can't be trusted with an injected bug.
        let is_sound = !moment.world.scenario().mutants.any();
        let is_durable = is_sound && moment.is_majority(*holders.first()?, &holders)?;
        is_durable.then_some(Fact::IsDurable(entry))
    }

    /// Returns a draft when every server that the leader reaches has got past the committed entry.
    pub(super) fn applied_everywhere(&mut self, moment: &Moment) -> Option<StepDraft> {
        let index = self.log_progress.committed?.index;
        let leader = moment.replica(moment.world.leader()?)?;
        // A cache that is ahead of its log passes the entry only when it hears of the commit.
        let is_past =
            |replica: &Replica| replica.applied().index.min(replica.raft().commit()) >= index;
        if self.log_progress.is_applied_everywhere || self.is_adopted() {
            return None;
        }
        if !served(moment.world, leader).all(is_past) {
            return None;
        }
        self.log_progress.is_applied_everywhere = true;

        // An applied index is only a claim. A cache counts if it has run the entry, with the same
        // result as the leader's.
        let keys = Vec::from_iter(self.label.keys.iter().map(Key::named));
        let members = leader.raft().membership().members();
        let mut servers = Vec::new();
        let mut skips = Vec::new();
        for replica in members.iter().filter_map(|id| moment.replica(*id)) {
            let server = replica.id();
            let claims = replica.applied().index;
            if !is_past(replica) {
                continue;
            } else if !self.log_progress.appliers.contains(&server) {
                skips.push(Fact::Skips {
                    server,
                    index,
                    claims,
                });
            } else if keys.iter().all(|key| has_result(replica, leader, key)) {
                servers.push(server);
            }
        }

        if servers.len() < 2 {
            return None;
        }
        let have = Fact::CachesHave {
            request: self.label.clone(),
            index,
            servers,
            members: members.len(),
        };
        // A skipped write matters most, so it gives the step its title.
        let mut facts = skips.into_iter().chain([have]);
        let mut draft = StepDraft::new(facts.next()?);
        draft.mentions.extend(facts);
        Some(draft.ranked(Rank::Completion).may_end())
    }

    /// Describes what a server does with the request, if it is a read.
    pub(super) fn read_stage(
        &self,
        moment: &Moment,
        server: NodeId,
        event: &SimEvent,
    ) -> Option<StepDraft> {
        if !self.is_read() {
            return None;
        }

        match event.kind {
            SimEventKind::Delivered { kind, from, .. } => {
                let client = self.label.client;
                let target = moment.observer.open_causes.asked(client);
                let asked_by = match (kind, from) {
                    (MessageKind::Request, Address::Client(sender)) if sender == client => None,
                    (MessageKind::ReadIndex, Address::Node(follower))
                        if target == Some(follower) =>
                    {
                        target
                    }
                    _ => return None,
                };
                if !begins_round(moment, server) {
                    return None;
                }
                let draft = StepDraft::new(Fact::ConfirmsRead {
                    leader: server,
                    asked_by,
                });
                Some(draft.about(format!("{server} confirms the read of {}", self.sent_at)))
            }
            SimEventKind::Replica(Event::ReadServed {
                client,
                index,
                staleness,
            }) if client == self.label.client && self.is_answered_now(moment) => {
                let (basis, event_index) = match read_basis(moment) {
                    _ if staleness.is_some() => (Some(ReadBasis::Stale), None),
                    Some((basis, event_index)) => (Some(basis), Some(event_index)),
                    None if moment.role(server) == Some(RoleKind::Leader) => (None, None),
                    None if moment.world.scenario().mutants.any() => (None, None),
                    None => (Some(ReadBasis::ReadIndex), None),
                };
                let draft = StepDraft::new(Fact::ReadsCache {
                    server,
                    applied: index,
                    basis,
                });
                Some(draft.at(event_index).ranked(Rank::Followed))
            }
            _ => None,
        }
    }

    /// Tells whether a server sends the response to this request at this moment. A recording may
    /// lack the request's id, and then any response to its client counts.
    fn is_answered_now(&self, moment: &Moment) -> bool {
        let Some(id) = self.attempts.request() else {
            return moment.world.is_replay();
        };
        moment.step.events.iter().any(|event| {
            let SimEventKind::Sent { message, .. } = event.kind else {
                return false;
            };
            let sent = moment
                .world
                .network()
                .get(message)
                .map(|sent| &sent.payload);
            matches!(sent, Some(Payload::Response(response)) if response.id == id)
        })
    }
}

/// Tells whether a leader sends heartbeats at this moment.
fn begins_round(moment: &Moment, leader: NodeId) -> bool {
    let sends_heartbeat = moment.step.events.iter().any(|event| {
        matches!(
            event.kind,
            SimEventKind::Sent {
                kind: MessageKind::Heartbeat,
                ..
            }
        )
    });
    sends_heartbeat && moment.role(leader) == Some(RoleKind::Leader)
}

/// Finds the event of this moment that allows a leader to answer reads, and its index.
fn read_basis(moment: &Moment) -> Option<(ReadBasis, usize)> {
    let mut events = moment.step.events.iter().enumerate();
    events.find_map(|(event_index, event)| match event.kind {
        SimEventKind::Replica(Event::Raft(RaftEvent::LeaseRead { .. })) => {
            Some((ReadBasis::Lease, event_index))
        }
        SimEventKind::Replica(Event::Raft(RaftEvent::ReadsConfirmed { .. })) => {
            Some((ReadBasis::Majority, event_index))
        }
        _ => None,
    })
}
