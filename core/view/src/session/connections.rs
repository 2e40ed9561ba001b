//! What the playground draws of the clients' connections.

use super::Session;
use crate::model::{ConnectionsView, ForwardedMessage};
use flotilla_sim::internal::Action;
use flotilla_sim::{Address, InFlight, Payload, World};

impl Session {
    /// Describes the clients' connections at the moment shown.
    #[must_use]
    pub fn connections(&self) -> ConnectionsView {
        let world = self.timeline.world();
        let prompts = world
            .clients()
            .iter()
            .map(|client| self.prompt_state(client.id()));
        let messages = world.network().in_flight();
        ConnectionsView {
            level: self
                .level()
                .max(world.current_scenario().server.level.number()),
            has_redis_commands: self.has_redis_commands(),
            prompts: prompts
                .filter(|prompt| prompt.changed_at > 0 || prompt.server.is_some())
                .collect(),
            forwarded: messages
                .filter_map(|message| forwarded(world, message))
                .collect(),
        }
    }

    /// Tells whether the scenario starts a simulated application at any time. Only the failure
    /// search judges how long applications wait.
    #[must_use]
    pub fn has_applications(&self) -> bool {
        let mut actions = self.timeline.world().current_scenario().actions.iter();
        actions.any(|timed| matches!(timed.action, Action::RunApplication { .. }))
    }
}

/// Returns the two servers between which a message travels, if a client's server has forwarded it
/// or receives it. The simulator addresses such a message as the client's own.
fn forwarded(world: &World, message: &InFlight) -> Option<ForwardedMessage> {
    let server = |client, id| world.server_of_request(client, id).map(Address::Node);
    let (from, to) = match &message.payload {
        Payload::Request(request) => (server(request.client, request.id)?, message.to),
        Payload::Response(response) => (message.from, server(response.client, response.id)?),
        _ => return None,
    };
    if from == to {
        return None;
    }
    Some(ForwardedMessage {
        id: message.id.0,
        from: from.to_string(),
        to: to.to_string(),
    })
}
