//! Checks that a leader sends each byte of an entry or a snapshot less than 1.5 times on average,
//! losses apart.

use flotilla_raft::Message;
use flotilla_sim::{Address, LossReason, Payload, Place, SimEventKind, Step, World};
use flotilla_types::{Index, NodeId, Position, SmallMap, Term};
use std::collections::BTreeSet;
use std::ops::Range;

#[derive(Clone, Debug, Default)]
pub(super) struct RetransmissionChecker {
    accounts: SmallMap<(NodeId, NodeId), Account>,
    /// The number of messages that have added bytes to an account.
    pub(super) compared: u64,
}

/// What one leader has sent to one run of a follower, in bytes.
#[derive(Clone, Debug, Default)]
struct Account {
    term: Term,
    sent: u64,
    /// The bytes sent, not counting repetitions.
    needed: u64,
    /// The bytes that may be sent again: a window for each message that was lost.
    excused: u64,
    /// The size of the largest message. Two such are excused, because a new leader knows neither
    /// where the follower's log ends nor how long an answer takes.
    largest: u64,
    entries: BTreeSet<Index>,
    /// What it has sent of each snapshot.
    snapshots: SmallMap<Position, Range<u64>>,
}

impl RetransmissionChecker {
    /// Returns who has sent too much.
    pub(super) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        step.events.iter().find_map(|event| {
            match (event.place, &event.kind) {
                (Place::Node(from), SimEventKind::Sent { message, to: Address::Node(to), .. }) => {
                    let Payload::Peer(envelope) = &world.network().get(*message)?.payload else {
                        return None;
                    };
                    let account = self.accounts.get_or_default((from, *to));
                    let sent_before = account.sent;
                    account.add(&envelope.message);
                    self.compared += u64::from(account.sent > sent_before);
                    let Account { sent, needed, excused, largest, .. } = *account;
                    if sent > needed * 3 / 2 + excused + 2 * largest {
                        return Some(format!("{from} has sent {sent} bytes of entries and snapshots to {to}, which needs {needed}"));
                    }
                }
                (_, SimEventKind::MessageLost { from: Address::Node(from), to: Address::Node(to), why, .. }) => {
                    for link in [(*from, *to), (*to, *from)] {
                        self.excuse(world, link, *why);
                    }
                }
                (Place::Node(node), SimEventKind::Started { .. }) => self.on_start(world, node),
                _ => {}
            }
            None
        })
    }

    /// Resets the accounts of a restarted follower. Appends to its earlier run count as lost,
    /// because it rejects them.
    fn on_start(&mut self, world: &World, follower: NodeId) {
        self.accounts.retain(|(_, to), _| *to != follower);
        for message in world.network().in_flight() {
            if let Payload::Peer(envelope) = &message.payload
                && let Message::AppendRequest(append) = &envelope.message
                && message.to == Address::Node(follower)
                && !append.entries.is_empty()
            {
                let link = (envelope.from, follower);
                self.accounts.get_or_default(link).term = append.term;
                self.excuse(world, link, LossReason::Network);
            }
        }
    }

    fn excuse(&mut self, world: &World, link: (NodeId, NodeId), why: LossReason) {
        let raft = &world.scenario().server.raft;
        let account = self.accounts.get_or_default(link);
        match why {
            LossReason::Network | LossReason::ByHand => {
                account.excused += raft
                    .inflight_bytes
                    .max(raft.snapshot_inflight * raft.snapshot_chunk_bytes);
            }
            // Any number of messages may be lost this way, so start counting again.
            _ => *account = Account::default(),
        }
    }
}

impl Account {
    fn add(&mut self, message: &Message) {
        if message.term() > self.term {
            *self = Account {
                term: message.term(),
                ..Account::default()
            };
        }

        let before = self.sent;
        if let Message::AppendRequest(append) = message {
            for entry in &append.entries {
                self.sent += entry.payload.len();
                if self.entries.insert(entry.position.index) {
                    self.needed += entry.payload.len();
                }
            }
        }
        if let Message::SnapshotRequest(piece) = message {
            let bytes = piece.data.len() as u64;
            let none = piece.offset..piece.offset;
            let sent = self
                .snapshots
                .get_or_insert_with(piece.covers, || none.clone());
            // A lower offset means that the follower has restarted during the transfer, so it needs
            // these bytes again.
            if piece.offset < sent.start {
                *sent = none;
            }
            let end = (piece.offset + bytes).max(sent.end);
            self.sent += bytes;
            self.needed += bytes.min(end - sent.end);
            sent.end = end;
        }
        self.largest = self.largest.max(self.sent - before);
    }
}
