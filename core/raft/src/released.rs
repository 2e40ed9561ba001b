//! The functions that a host calls, with the events and the output that they fill.
//!
//! These types stay as they were in release 0.3.0, so that programs keep compiling. The rest of the
//! crate uses the "open" types in `internal`, which may grow. Each function here calls the one that
//! does the work, and converts its output.

use crate::{
    AppendRefusal, CampaignReason, ChangeRefusal, ClockJump, CommitReason, CommittedConflict,
    EventLevel, FollowReason, InstalledLog, LeaseRefusal, Membership, MembershipChange, Message,
    Persist, ProposeRefusal, Raft, ReadId, ReadOutcome, ReadVia, ReceivedSnapshot, RuleDecision,
    Snapshot, TransferRefusal, VoteRefusal, internal as open,
};
use bytes::Bytes;
use flotilla_types::internal::{Convert, convert_all};
use flotilla_types::{
    Address, Duration, Incarnation, Index, Instant, Mutant as KnownBug, NodeId, Position, Term,
    released,
};
use serde::Serialize;
use std::mem::take;
use std::sync::Arc;

released! {
    /// What one server reports. Names in the past tense say what happened; `why` names the rule.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum Event from open::Event;

    /// What a server did wrong because of an injected bug, with the numbers.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum BugEffect from open::BugEffect;

    /// Everything that a host must do after one input.
    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
    pub struct Output from open::Output;
}

impl Output {
    /// Builds an event that comes with each entry or request, if the host wants it.
    pub fn report(&mut self, event: impl FnOnce() -> Event) {
        if self.level == EventLevel::All {
            self.events.push(event());
        }
    }

    /// Whether the host must carry out this output before it gives the next input.
    #[must_use]
    pub fn is_urgent(&self) -> bool {
        self.received.is_some() || self.installed.is_some() || self.conflict.is_some()
    }

    /// Lends this output to `call` as the open type. Only the events that `call` adds are
    /// converted.
    fn fill<T>(&mut self, call: impl FnOnce(&mut open::Output) -> T) -> T {
        let mut events = take(&mut self.events);
        let mut open = open::Output::from(take(self));
        let result = call(&mut open);
        events.extend(convert_all::<_, Event>(take(&mut open.events)));
        let output = open.convert().expect("only events are left out");
        *self = Output { events, ..output };
        result
    }
}

impl Raft {
    /// Tells the server the time, and returns whether its clock has jumped. Messages, deadlines,
    /// proposals and reads do this by themselves.
    pub fn observe_clock(&mut self, now: Instant, out: &mut Output) -> bool {
        out.fill(|out| self.check_clock(now, out))
    }

    /// Appends all commands to the log, or none. They are committed later, or replaced by another
    /// leader's entries. Returns the position of the last one.
    pub fn propose(
        &mut self,
        now: Instant,
        commands: &[Bytes],
        out: &mut Output,
    ) -> Result<Position, ProposeRefusal> {
        out.fill(|out| self.propose_commands(now, commands, out))
    }

    /// Tells followers the commit index before the next heartbeat, except those that `is_told`
    /// names. Does nothing unless this server leads.
    pub fn announce_commit(&self, is_told: &dyn Fn(NodeId) -> bool, out: &mut Output) {
        out.fill(|out| self.send_commit(is_told, out))
    }

    /// Starts a change of the membership. The leader takes the later stages by itself.
    pub fn change_membership(
        &mut self,
        now: Instant,
        change: MembershipChange,
        out: &mut Output,
    ) -> Result<(), ChangeRefusal> {
        out.fill(|out| self.begin_change(now, change, out))
    }

    /// Handles a message from another server.
    ///
    /// `from` should name the sender's [`Raft::incarnation`]. A bare `NodeId` stands for the first
    /// one, which is right only as long as that server has never lost data.
    ///
    /// The sender need not be a member. A new server knows no members yet, and a server that lags
    /// may not know the latest ones (dissertation, section 4.2.1).
    pub fn on_message(
        &mut self,
        now: Instant,
        from: impl Into<Address>,
        message: Message,
        out: &mut Output,
    ) {
        out.fill(|out| self.handle_message(now, from, message, out))
    }

    /// Ends a batch of inputs that began with [`Output::more_inputs`]. The leader now sends one
    /// message to each follower, instead of one for each input.
    pub fn complete(&mut self, now: Instant, out: &mut Output) {
        out.fill(|out| self.finish_inputs(now, out))
    }

    /// Does what is due: starts an election, sends heartbeats, or ends waits that took too long.
    /// Does nothing before [`Raft::deadline`].
    pub fn on_deadline(&mut self, now: Instant, out: &mut Output) {
        out.fill(|out| self.handle_deadline(now, out))
    }

    /// Reports that all records up to `record` are durable. [`Output::records`] says how to count
    /// them.
    pub fn on_durable(&mut self, now: Instant, record: u64, out: &mut Output) {
        out.fill(|out| self.handle_durable(now, record, out))
    }

    /// Finds the index that must be applied before this read is answered. [`Output::reads`] has the
    /// result, now or later.
    pub fn read(&mut self, now: Instant, read: ReadId, via: ReadVia, out: &mut Output) {
        out.fill(|out| self.begin_read(now, read, via, out))
    }

    /// Reports that the host has stored the snapshot of [`Output::received`]. It replaces the
    /// beginning of the log, unless all of that is committed here by now.
    pub fn on_snapshot_stored(&mut self, now: Instant, snapshot: Snapshot, out: &mut Output) {
        out.fill(|out| self.handle_snapshot_stored(now, snapshot, out))
    }

    /// Reports that the host has stored a snapshot of its own state, so the log may drop the
    /// entries that it covers. It keeps the last `trailing_entries`, so that a slow follower needs
    /// no snapshot.
    pub fn on_snapshot_taken(&mut self, snapshot: Snapshot, out: &mut Output) {
        out.fill(|out| self.handle_snapshot_taken(snapshot, out))
    }

    /// Drops the entries that the newest snapshot covers. A follower that lacks one gets the
    /// snapshot.
    pub fn drop_trailing_entries(&mut self, now: Instant, out: &mut Output) {
        out.fill(|out| self.drop_covered_entries(now, out))
    }

    /// Starts to transfer leadership to `to`, or to the voter with the most complete log.
    pub fn transfer_leadership(
        &mut self,
        now: Instant,
        to: Option<NodeId>,
        out: &mut Output,
    ) -> Result<NodeId, TransferRefusal> {
        out.fill(|out| self.begin_transfer(now, to, out))
    }
}
