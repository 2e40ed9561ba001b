//! What the playground draws of the clients' connections.

use super::Session;
use flotilla_frame::frame::messages::forwarded;
use flotilla_frame::model::ConnectionsView;
use flotilla_sim::Action;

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
            has_redis_commands: self.has_redis_commands(),
            prompts: prompts
                .filter(|prompt| {
                    prompt.changed_at > 0 || prompt.server.is_some() || prompt.is_dialing
                })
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
        let mut actions = self.timeline.world().scenario().actions.iter();
        actions.any(|timed| matches!(timed.action, Action::RunApplication { .. }))
    }
}
