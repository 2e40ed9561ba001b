//! How much a leader sends to each follower, and what it does about links that are slow.
//!
//! The settings are upper limits. Below them, each follower has a [`Window`]. No timer makes the
//! leader repeat anything, because a slow link looks like a lossy one to a timer. A link keeps its
//! order, so the answer to a later heartbeat shows what was lost.
//!
//! An entry is never split. While a large one is on its way, the host also sends heartbeats over a
//! second connection. These name only what the follower has acknowledged, so they may overtake
//! other messages.

use crate::extensions::window::{TimedHeartbeat, Window};
use crate::{AppendRequest, Event, Output, Progress, ProgressState, Raft, Snapshot};
use flotilla_types::{Duration, Index, Instant, NodeId, Position};
use serde::{Deserialize, Serialize};

/// The most that [`Raft::usual_append_bytes`] returns.
const USUAL_APPEND_BYTES: u64 = 512 << 10;

/// What a leader knows about sending to its followers, beyond their [`Progress`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct FlowControl {
    pub(crate) links: Links,
    /// The snapshot before the newest, while a follower still receives it.
    pub(crate) previous_snapshot: Option<Snapshot>,
    /// Whether the host calls [`Raft::read_ahead`].
    pub(crate) reads_ahead: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Links(Vec<Link>);

/// What the leader knows about the network path to one follower.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Link {
    node: NodeId,
    pub(crate) window: Window,
    /// The last entry that was sent although it is larger than a message should be.
    large: Index,
    /// The last entry that the host was told to read from its disk.
    pub(crate) read_last: Index,
    /// When such a read last began or was acknowledged.
    pub(crate) read_at: Instant,
    /// The entry up to which the reads will go on.
    pub(crate) read_until: Index,
}

/// What may be in flight to one follower.
#[derive(Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) messages: u64,
    pub(crate) bytes: u64,
    pub(crate) message_bytes: u64,
}

impl Limits {
    /// Lowers these limits to what the link's window allows.
    fn within(self, window: &Window) -> Limits {
        Limits {
            bytes: self.bytes.min(window.bytes()),
            message_bytes: self.message_bytes.min(window.message_bytes()),
            ..self
        }
    }
}

impl Links {
    pub(crate) fn get(&self, node: NodeId) -> Option<&Link> {
        self.0.iter().find(|link| link.node == node)
    }

    /// Returns the link to `node`, and creates it at the first call.
    pub(crate) fn of(&mut self, node: NodeId, raft: &Raft) -> &mut Link {
        let index = self.0.iter().position(|link| link.node == node);
        let index = index.unwrap_or_else(|| {
            self.0.push(Link {
                node,
                window: Window::new(raft.allowed_wait()),
                large: Index::ZERO,
                read_last: Index::ZERO,
                read_at: Instant::ZERO,
                read_until: Index::ZERO,
            });
            self.0.len() - 1
        });
        &mut self.0[index]
    }

    pub(crate) fn forget(&mut self, node: NodeId) {
        self.0.retain(|link| link.node != node);
    }

    /// Drops the unfinished measurements, after a jump of the clock.
    pub(crate) fn forget_times(&mut self, now: Instant) {
        for link in &mut self.0 {
            link.window.forget_heartbeat();
            link.read_at = now;
        }
    }
}

impl Link {
    /// Remembers an append up to entry `last` if it is large enough to delay heartbeats.
    pub(crate) fn note_append(&mut self, last: Index, bytes: u64) {
        if bytes > self.window.message_bytes() {
            self.large = last;
        }
    }
}

impl Raft {
    /// Returns how long messages may queue on a link: well below the election timeout.
    fn allowed_wait(&self) -> Duration {
        Duration(self.config.election_timeout_min.0 / 4)
    }

    /// Returns the size of an append on a link that isn't known to be fast. Only a window allows
    /// more, up to `append_bytes`. A write counts as large if it exceeds this size.
    #[must_use]
    pub fn usual_append_bytes(&self) -> u64 {
        self.config.append_bytes.min(USUAL_APPEND_BYTES)
    }

    /// Returns how many appends and bytes may be in flight on a link.
    pub(crate) fn append_limits(&self, link: &Link) -> Limits {
        let config = &self.config;
        let window = &link.window;
        let limits = Limits {
            messages: config.inflight_appends * window.messages(),
            bytes: config.inflight_bytes,
            message_bytes: config.append_bytes,
        };

        limits.within(window)
    }

    /// Returns how many pieces and bytes of a snapshot may be in flight on a link.
    pub(crate) fn snapshot_limits(&self, link: Option<&Link>) -> Limits {
        let messages = self.config.snapshot_inflight;
        let message_bytes = self.config.snapshot_chunk_bytes;
        let bytes = messages * message_bytes;
        let limits = Limits {
            messages,
            bytes,
            message_bytes,
        };
        link.map_or(limits, |link| limits.within(&link.window))
    }

    /// Starts to measure the round trip of the heartbeat that is about to leave.
    pub(crate) fn time_heartbeat(&self, now: Instant, follower: &Progress, link: &mut Link) {
        link.window.time(TimedHeartbeat {
            round: self.round(),
            sent_at: now,
            is_alone: follower.inflight() == 0,
            last: self.log.last().index,
            snapshot_bytes: self.bytes_on_link(now, follower),
        });
    }

    /// Adapts a follower's window after its answer to `round`. `matched_before` is how far the
    /// follower had stored the log until this answer.
    pub(crate) fn measure_link(
        &mut self,
        now: Instant,
        node: NodeId,
        round: u64,
        matched_before: Index,
        out: &mut Output,
    ) {
        let matched = self.stored_by(node);
        let Some(link) = self.flow.links.0.iter_mut().find(|link| link.node == node) else {
            return;
        };

        if matched > matched_before {
            link.read_at = now;
        }
        if link.window.on_answer(now, round, matched) {
            out.report(|| Event::WindowShrunk {
                follower: node,
                bytes: link.window.bytes(),
                round_trip: link.window.latest(),
                shortest: link.window.shortest(),
            });
        }
    }

    /// Tells whether the link to a follower is congested. It then gets only essential messages.
    pub(crate) fn is_late(&self, node: NodeId) -> bool {
        let link = self.flow.links.get(node);
        link.is_some_and(|link| link.window.is_late(self.latest))
    }

    /// Whether a heartbeat would wait too long behind entries. A host should then also send
    /// [`Raft::repeatable_heartbeat`] over another connection.
    #[must_use]
    pub fn is_heartbeat_delayed(&self, node: NodeId) -> bool {
        let (Some(follower), Some(link)) = (self.streaming(node), self.flow.links.get(node)) else {
            return false;
        };
        follower.inflight() > 0 && (follower.matched < link.large || self.is_late(node))
    }

    /// A heartbeat that may overtake all others, because it names only an entry and a round that
    /// the follower has acknowledged. It keeps the follower from starting an election, and extends
    /// no lease.
    #[must_use]
    pub fn repeatable_heartbeat(&self, node: NodeId) -> Option<AppendRequest> {
        let follower = self.streaming(node)?;
        Some(AppendRequest {
            term: self.term,
            previous: Position::new(self.log.term_at(follower.matched)?, follower.matched),
            nonce: self.log.nonce_at(follower.matched),
            entries: Vec::new(),
            to_read: 0,
            commit: self.commit,
            round: follower.round,
        })
    }

    /// Returns a follower's progress if it is in the state `Replicate`.
    fn streaming(&self, node: NodeId) -> Option<&Progress> {
        self.progress(node)
            .filter(|follower| matches!(follower.state, ProgressState::Replicate { .. }))
    }
}
