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

#[cfg(test)]
mod tests {
    use crate::{Action, Address, MessageId, MessageKind, Scenario, SimEventKind, World};
    use expect_test::expect;
    use flotilla_types::{HEADER, Instant, NodeId};

    fn text(actions: &str) -> String {
        format!(
            "{HEADER}\nname = 'x'\nend = '3s'\nnodes = 3\nactions = [
            {{ at = '1s', do = 'transfer_leadership', to = 1 }}, {actions}]"
        )
    }

    /// Runs until n1 has sent n2 the first append after 2 s. Returns that message's id.
    fn until_append(actions: &str) -> (World, MessageId) {
        let write = "{ at = '2s', do = 'put', client = 1, key = 'k', value = 'v' }";
        let scenario = Scenario::parse(&text(&format!("{write}, {actions}")));
        let mut world = World::new(scenario.expect("well-formed").into());
        loop {
            world.step();
            let append = world.network().in_flight().find(|message| {
                message.sent_at > Instant(2_000_000)
                    && message.to == Address::Node(NodeId(2))
                    && message.payload.kind() == MessageKind::Append
            });
            if let Some(id) = append.map(|message| message.id) {
                return (world, id);
            }
        }
    }

    #[test]
    fn a_name_survives_other_messages_although_the_id_shifts() {
        let (world, id) = until_append("");
        let drop = Action::Drop { message: id.into() };
        let drop = world.network().name_message(drop);

        let read = "{ at = '1500ms', do = 'get', client = 1, key = 'k', node = 3, path = 'stale' }";
        let (mut other, shifted) = until_append(read);
        let scenario = other.scenario().with_action(other.now(), drop);
        let saved = scenario.expect("it is valid").to_toml();
        other.set_scenario(Scenario::parse(&saved).expect("it was saved").into());
        let step = other.step().expect("the action is due");

        assert_ne!(shifted, id);
        let kind = &step.events[0].kind;
        assert!(
            matches!(kind, SimEventKind::MessageLost { message, .. } if *message == shifted),
            "{kind:?}"
        );
    }

    #[test]
    fn each_wrong_part_of_a_name_has_its_error() {
        let errors = [
            "from = 'n4', to = 'model', kind = 'question', number = 1",
            "from = 1, to = 'c2', kind = 'response', number = 1",
            "from = 1, to = 'x', kind = 'append', number = 1",
            "from = 1, to = 2, kind = 'heartbeat_response', number = 1",
            "from = 1, to = 2, kind = 'append', number = 0",
            "from = 1, to = 2, kind = 'append'",
        ]
        .map(|name| {
            let drop = format!("{{ at = '2s', do = 'drop', message = {{ {name} }} }}");
            match Scenario::parse(&text(&drop)) {
                Err(crate::ScenarioError::Action { error, .. }) => error.message,
                other => panic!("{other:?}"),
            }
        });
        expect![[r#"
            `message.from` of `drop` is 4, but must be between 1 and 3
            `message.to` of `drop` is 2, but must be between 1 and 1
            a message's sender or receiver is "x", but must be a server such as "n1", a client such as "c1", or "model"
            a message's `kind` is "heartbeat_response", but must be one of pre_vote_request, pre_vote_response, timeout_now, vote_request, vote_response, append, heartbeat, append_response, snapshot, snapshot_response, read_index, read_index_response, request, response, question, advice, status, status_response, report, report_response
            `message.number` of `drop` is 0, but must be between 1 and 4294967295
            `number` is missing: a whole number from 0"#]].assert_eq(&errors.join("\n"));
    }
}
