//! Passes commands and replies between the sockets of Redis clients and the core's connections.

use super::Host;
use super::inbox::{FromSocket, ToSocket};
use flotilla_client::{Closing, ConnectionId};
use flotilla_types::Instant;
use std::collections::BTreeMap;
use tracing::warn;

impl Host {
    pub(super) fn on_socket(&mut self, id: ConnectionId, news: FromSocket) {
        // The flight recorder, if it is on, notes what clients send.
        if let Some(notes) = self.core.client_notes() {
            match (&news, self.connections.host_mut(id)) {
                (FromSocket::Commands(commands), Some(session)) => {
                    notes.on_commands(&session.client, commands)
                }
                (FromSocket::Closed, _) => notes.on_closed(id),
                _ => {}
            }
        }
        match news {
            FromSocket::Opened(session) => self.connections.open(id, *session),
            FromSocket::Commands(commands) => self.connections.receive(id, commands),
            FromSocket::Invalid(error) => self.connections.receive_invalid(id, error),
            FromSocket::InputEnded => self.connections.end_input(id),
            FromSocket::Read => self.connections.on_socket_read(id),
            FromSocket::Closed => self.connections.remove(id),
        }
    }

    /// Checks whether the loop has stood still for so long that clients may have given up. The
    /// cause may be a paused process, a blocked system call or a long step.
    pub(super) fn note_standstill(&mut self, now: Instant) {
        let stood = now.since(std::mem::replace(&mut self.ran_at, now));
        if self.connections.on_standstill(stood) {
            warn!(
                duration_ms = stood.0 / 1_000,
                "server stalled: it was paused, blocked or running a long command"
            );
            // Ask the listener to accept all connections that arrived meanwhile.
            self.clients.backlogs.add_permits(1);
        }
        for id in self.connections.take_sockets_to_read() {
            if let Some(session) = self.connections.host_mut(id) {
                // Sending fails only if the connection has ended already.
                let _ = session.client.socket.send(ToSocket::ReadAhead);
            }
        }
    }

    pub(super) fn pass_output(&mut self) {
        let mut cut_off = BTreeMap::new();
        let mut late_writes = 0;
        let all = self.connections.take_output();
        if let Some(notes) = self.core.client_notes() {
            for output in &all {
                if let Some(session) = self.connections.host_mut(output.connection) {
                    notes.on_output(&session.client, &output.sent);
                }
            }
        }
        self.core.write_steps();

        for output in all {
            let Some(session) = self.connections.host_mut(output.connection) else {
                continue;
            };
            if let Some(Closing::CutOff(why)) = output.closing {
                *cut_off.entry(why).or_insert(0) += 1;
            }
            late_writes += usize::from(output.late_write.is_some());
            session.publish(output.state);
            let is_stranger = session.is_stranger();
            // Sending fails only if the connection has ended already.
            let _ = session.client.socket.send(ToSocket::Output {
                output,
                is_stranger,
            });
        }

        if late_writes > 0 {
            warn!(
                writes = late_writes,
                "rejected writes whose clients may have timed out during the stall"
            );
        }
        for (why, count) in cut_off {
            warn!(count, reason = why.to_string(), "client connections closed");
        }
    }
}
