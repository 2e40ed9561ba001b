//! The simulation takes over from a recording: timers, disks and messages continue where they are.

use super::State;
use crate::network::Address;
use crate::node::Status;
use crate::world::step::{Place, SimEventKind};
use crate::world::{Due, World};
use flotilla_redis::ScriptEngine;
use flotilla_replica::DiskQueue;
use flotilla_types::NodeId;
use std::sync::Arc;

impl World {
    /// Ends the replay. Servers get the settings and injected bugs of the scenario, and a changed
    /// election timeout also moves running timers.
    pub(crate) fn take_over(&mut self) {
        let now = self.now();
        self.record(Place::World, SimEventKind::SimulationBegins);
        self.give_up_requests(None);
        self.playback().state = State::SimulatedSince(now);

        let config = Arc::clone(&self.config);
        let mutants = self.scenario().mutants;
        let playback = self.playback();
        let scripts = playback.scripts.clone();
        let began = playback.recording.header().began;
        for node in &mut self.nodes {
            node.is_unrecorded = false;
            node.setup.calendar_offset = began.0 as i64;
            if let Status::Up(replica) = &mut node.status {
                let replica = Arc::make_mut(replica);
                let former = replica.config().raft.election_timeout_min;
                let shortest = config.raft.election_timeout_min;
                if let Some(timer) = replica.raft().election_timer()
                    && former != shortest
                {
                    replica.set_election_timer(timer.fires_at + shortest - former);
                }
                replica.configure(Arc::clone(&config), mutants);
                replica.set_script_engine(scripts.engine());
                if let Some(calendar) = replica.own_calendar(node.clock.at(now)) {
                    node.setup.calendar_offset = calendar.0 as i64 - now.0 as i64;
                }
            }
            node.note_change();
        }

        // Messages and disk writes were waiting for records, and now need scheduling.
        let awaited = self
            .network
            .in_flight()
            .filter(|message| !message.will_be_lost && matches!(message.to, Address::Node(_)));
        for (at, id) in Vec::from_iter(awaited.map(|message| (message.arrives_at, message.id))) {
            self.schedule(at, Due::Arrival(id));
        }
        for id in (1..=self.nodes.len() as u32).map(NodeId) {
            for lane in [DiskQueue::Log, DiskQueue::Snapshot] {
                if self.node(id).replica().is_some() && !self.node_mut(id).device.is_idle(lane) {
                    self.drive(id, lane);
                }
            }
        }
    }

    /// Returns the script engine for a starting server. With a recording, it replays the recorded
    /// scripts in the server's log.
    #[must_use]
    pub fn scripts(&self) -> Option<Arc<dyn ScriptEngine>> {
        match &self.playback {
            Some(playback) => playback.scripts.engine(),
            None => Some(Arc::new(crate::connections::CallList)),
        }
    }
}
