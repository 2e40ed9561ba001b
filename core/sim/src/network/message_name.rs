//! How an action names the message that it drops, delays, duplicates or delivers.

use super::message_kind::MessageKind;
use super::{Address, InFlight, MessageId, Network};
use crate::scenario::Action;
use core::fmt;
use flotilla_types::NodeId;
use serde::Serialize;

/// The message that an action applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(untagged)]
pub enum MessageName {
    /// The nth message of a kind on a link, counted from 1. Messages of other kinds or links don't
    /// change it.
    OnLink {
        #[cfg_attr(feature = "typescript", tsify(type = "string"))]
        from: Address,
        #[cfg_attr(feature = "typescript", tsify(type = "string"))]
        to: Address,
        #[cfg_attr(feature = "typescript", tsify(type = "string"))]
        kind: MessageKind,
        number: u32,
    },
    /// The nth message of the whole run. Any additional message before it changes its id.
    Id(MessageId),
}

impl MessageName {
    /// Returns the servers among the sender and the receiver.
    pub(crate) fn servers_mut(&mut self) -> Vec<&mut NodeId> {
        let MessageName::OnLink { from, to, .. } = self else {
            return Vec::new();
        };
        let servers = [from, to].into_iter().filter_map(|address| match address {
            Address::Node(node) => Some(node),
            Address::Client(_) | Address::Model => None,
        });
        servers.collect()
    }
}

impl From<MessageId> for MessageName {
    fn from(id: MessageId) -> MessageName {
        MessageName::Id(id)
    }
}

/// Follows the word "message": `#17`, or `3 of kind append from n1 to n2`.
impl fmt::Display for MessageName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MessageName::OnLink {
                from,
                to,
                kind,
                number,
            } => write!(f, "{number} of kind {} from {from} to {to}", kind.name()),
            MessageName::Id(id) => id.fmt(f),
        }
    }
}

impl InFlight {
    /// Names the message by its sender, receiver, kind and number.
    #[must_use]
    pub fn name(&self) -> MessageName {
        MessageName::OnLink {
            from: self.from,
            to: self.to,
            kind: self.payload.kind(),
            number: self.number,
        }
    }
}

impl Network {
    /// Returns the message with this name, if it is in flight.
    #[must_use]
    pub fn find(&self, name: MessageName) -> Option<&InFlight> {
        match name {
            MessageName::OnLink { .. } => self.in_flight().find(|message| message.name() == name),
            MessageName::Id(id) => self.get(id),
        }
    }

    /// Replaces the id in an action on a message in flight with [`InFlight::name`]. Returns any
    /// other action unchanged.
    #[must_use]
    pub fn name_message(&self, mut action: Action) -> Action {
        if let Action::Drop { message }
        | Action::Delay { message, .. }
        | Action::Deliver { message }
        | Action::Duplicate { message } = &mut action
            && let Some(found) = self.find(*message)
        {
            *message = found.name();
        }
        action
    }
}

impl Action {
    /// Returns the message that the action drops, delays, duplicates or delivers.
    #[must_use]
    pub fn message(&self) -> Option<MessageName> {
        match self {
            Action::Drop { message }
            | Action::Delay { message, .. }
            | Action::Deliver { message }
            | Action::Duplicate { message } => Some(*message),
            _ => None,
        }
    }
}
