//! Checks that a server sends no pop for a client that has disconnected. Clients can't tell such a
//! pop from one that the network has delayed, so this check reads the requests. It follows the keys
//! `own:…`, each of which is popped only once.

use bytes::Bytes;
use flotilla_cache::{Command, Operation};
use flotilla_replica::{ClientId, RequestBody};
use flotilla_sim::{Action, ClosedBy, IDLE_WITHIN, Payload, SimEventKind, Step, Traffic, World};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub(crate) struct DisconnectedClients {
    /// By connection, the key of its latest pop.
    popped: BTreeMap<(ClientId, u32), Bytes>,
    /// The keys whose client has disconnected.
    abandoned: BTreeSet<Bytes>,
    /// The number of requests that were searched for those keys.
    pub(crate) compared: u64,
}

fn own_key(words: &[Bytes]) -> Option<&Bytes> {
    words
        .get(1)
        .filter(|key| words[0] == "BLPOP" && key.starts_with(b"own:"))
}

/// Reports a server that still has subscriptions after the applications have ended. Skips runs in
/// which they may rightly stay until a session expires: those with short sessions, changing members
/// or lost data.
pub(crate) fn left_subscriptions(world: &World) -> Option<String> {
    let scenario = world.scenario();
    let cache = world.node(world.leader()?).replica()?.cache();
    let mut actions = scenario.actions.iter();
    if cache.config().session_timeout < IDLE_WITHIN
        || scenario.voters.is_some()
        || actions.any(|timed| {
            matches!(
                timed.action,
                Action::ChangeMembership { .. }
                    | Action::WipeDisk { .. }
                    | Action::Corrupt { .. }
                    | Action::Tear { .. }
                    | Action::RestoreImage { .. }
                    | Action::Init { .. }
                    | Action::RemoveFile { .. }
            )
        })
    {
        return None;
    }

    let serves = |server| {
        world
            .clients()
            .iter()
            .any(|client| world.server_of(client.id()) == Some(server))
    };
    let (_, server) = cache
        .subscriptions()
        .sessions()
        .into_iter()
        .find(|(_, server)| serves(*server))?;
    Some(format!("{server} has subscriptions"))
}

impl DisconnectedClients {
    /// Returns which pop should not have been sent.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        for event in &step.events {
            if !self.abandoned.is_empty()
                && let SimEventKind::Sent { message, .. } = &event.kind
                && let Some(Payload::Request(request)) =
                    world.network().get(*message).map(|sent| &sent.payload)
                && let RequestBody::Command(Command::Apply(apply)) = &request.body
            {
                self.compared += 1;
                if let Some(pop) = self.late_pop(&apply.operation) {
                    return Some(format!(
                        "the server of {} sends \"{pop}\" after its client has left",
                        request.client
                    ));
                }
            }
        }

        for event in step.traffic() {
            let connection = (event.client, event.connection);
            match &event.traffic {
                Traffic::Sent(words) => self
                    .popped
                    .extend(own_key(words).map(|key| (connection, key.clone()))),
                Traffic::Closed(ClosedBy::Client) => {
                    let server = world.server_of(event.client).map(|id| world.node(id));
                    // A server that stands still doesn't notice the disconnect yet, and so may
                    // still send the pop.
                    let is_seen = server.is_some_and(|node| !node.input_queue().stands_still());
                    if let Some(key) = self.popped.remove(&connection)
                        && is_seen
                    {
                        self.abandoned.insert(key);
                    }
                }
                _ => {}
            }
        }
        None
    }

    fn late_pop<'a>(&self, operation: &'a Operation) -> Option<&'a Operation> {
        match operation {
            Operation::Series(parts) => parts.iter().find_map(|part| self.late_pop(part)),
            Operation::Redis(command) => {
                let key = own_key(&command.words)?;
                self.abandoned.contains(key).then_some(operation)
            }
            _ => None,
        }
    }
}
