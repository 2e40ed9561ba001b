//! A link from a step to an earlier one without which it would not have happened.

use crate::model::MessageKind;
use flotilla_replica::WriteId;
use flotilla_sim::{Address, MessageId, Place};
use flotilla_types::{Duration, Index, Instant, NodeId};

/// A message from when it was sent until it arrives or is lost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SentMessage {
    pub id: MessageId,
    pub from: Address,
    pub to: Address,
    pub kind: MessageKind,
    pub sent_at: Instant,
    pub sent_step: u64,
    pub arrives_at: Instant,
    /// The step in which it was last delayed by hand.
    pub delayed: Option<u64>,
    /// The step in which it was made to arrive at once.
    pub delivered_now: Option<u64>,
    /// If the message is a question to the model service: the run of the server that asked, and the
    /// question's number in that run.
    pub question: Option<(u64, u64)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// The earlier step.
    pub step: u64,
    /// The index, among the later step's events, of the event that the link explains; `None` if it
    /// explains the whole step.
    pub event: Option<usize>,
    pub reason: Reason,
}

/// What happened in the earlier step, and led to the later one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The message that now arrived, or was lost, was sent.
    Sent(SentMessage),
    Delayed(MessageId),
    DeliveredNow(MessageId),
    /// The write that is now durable was started.
    Written {
        node: NodeId,
        write: WriteId,
    },
    /// The election timer that ran out was set.
    ElectionTimer {
        node: NodeId,
        waited: Duration,
    },
    /// The server became leader, so it sends heartbeats.
    HeartbeatTimer {
        node: NodeId,
        every: Duration,
    },
    /// Another timer of the server was set.
    Timer {
        node: NodeId,
    },
    ClientTimer {
        client: Address,
    },
    /// The server learned that the cluster has replaced it, so it starts again.
    Superseded {
        node: NodeId,
    },
    /// The model service got the question.
    Asked {
        node: NodeId,
    },
    Vote {
        node: NodeId,
        voter: NodeId,
    },
    /// The leader learned that a server has stored an entry.
    Stored {
        leader: NodeId,
        holder: NodeId,
        upto: Index,
    },
    /// The leader added the entry to its log.
    Proposed {
        leader: NodeId,
        index: Index,
    },
    /// The server stopped, and has been down since.
    Down {
        node: NodeId,
    },
    /// The input that the server now handles arrived, and was queued.
    Queued {
        node: NodeId,
    },
    Resumed {
        node: NodeId,
    },
    /// The server was paused, and still is.
    Paused {
        node: NodeId,
    },
    /// The server got a fault that lets it run without progress, and still has it.
    Hindered {
        node: NodeId,
        by: Hindrance,
    },
    /// The link was cut, and still is.
    Cut {
        from: NodeId,
        to: NodeId,
    },
    /// An earlier message between the two was lost.
    Lost {
        from: Address,
        to: Address,
    },
    /// The server stepped down, and has not led since.
    SteppedDown {
        node: NodeId,
    },
    /// A message between the two was sent, and has not arrived.
    InFlight(SentMessage),
    /// The client sent the request.
    Invoked {
        client: Address,
        at: Instant,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Hindrance {
    HangingDisk,
    Throttle,
    StalledConnection,
}

impl Reason {
    /// Returns where the earlier and the later step happened. `effect` is the place of the later
    /// event.
    pub fn places(&self, effect: Place) -> (Place, Place) {
        match self {
            Reason::Sent(message) => (message.from.into(), message.to.into()),
            Reason::InFlight(message) => (message.from.into(), effect),
            Reason::Written { node, .. }
            | Reason::ElectionTimer { node, .. }
            | Reason::HeartbeatTimer { node, .. }
            | Reason::Timer { node }
            | Reason::Superseded { node }
            | Reason::Queued { node }
            | Reason::Resumed { node }
            | Reason::Vote { node, .. } => (Place::Node(*node), Place::Node(*node)),
            Reason::Stored { leader, .. } | Reason::Proposed { leader, .. } => {
                (Place::Node(*leader), Place::Node(*leader))
            }
            Reason::Down { node }
            | Reason::Paused { node }
            | Reason::Hindered { node, .. }
            | Reason::SteppedDown { node } => (Place::Node(*node), effect),
            Reason::ClientTimer { client } | Reason::Invoked { client, .. } => {
                ((*client).into(), effect)
            }
            Reason::Asked { .. } => (Place::Model, Place::Model),
            Reason::Delayed(_)
            | Reason::DeliveredNow(_)
            | Reason::Cut { .. }
            | Reason::Lost { .. } => (Place::World, effect),
        }
    }
}
