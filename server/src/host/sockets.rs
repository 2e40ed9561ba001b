//! Passes commands and replies between the sockets of Redis clients and the core's connections.

use super::Host;
use crate::inbox::{FromSocket, ToSocket};
use flotilla_client::{Closing, ConnectionId};
use flotilla_types::Instant;
use std::collections::BTreeMap;
use tracing::warn;

impl Host {
    pub(super) fn on_socket(&mut self, id: ConnectionId, event: FromSocket) {
        // The flight recorder, if it is on, notes what clients send.
        if let Some(notes) = self.core.client_notes() {
            match (&event, self.connections.host_mut(id)) {
                (FromSocket::Commands(commands), Some(connected)) => {
                    notes.on_commands(&connected.client, commands)
                }
                (FromSocket::Closed, _) => notes.on_closed(id),
                _ => {}
            }
        }
        match event {
            FromSocket::Opened(connected) => self.connections.open(id, *connected),
            FromSocket::Commands(commands) => self.connections.receive(id, commands),
            FromSocket::Invalid(error) => self.connections.receive_invalid(id, error),
            FromSocket::InputEnded => self.connections.end_input(id),
            FromSocket::Read => self.connections.on_socket_read(id),
            FromSocket::Closed => self.connections.remove(id),
        }
    }

    /// Checks whether the loop has stood still for so long that clients may have given up. The
    /// cause may be a paused process, a blocked system call or a long step.
    pub(super) fn detect_stall(&mut self, now: Instant) {
        let stalled_for = now.since(std::mem::replace(&mut self.ran_at, now));
        if self.connections.on_standstill(stalled_for) {
            warn!(
                duration_ms = stalled_for.0 / 1_000,
                event = "server-stalled",
                "server stalled: it was paused, blocked or running a long command"
            );
            // Ask the listener to accept all connections that arrived meanwhile.
            self.clients.backlogs.add_permits(1);
        }
        for id in self.connections.take_sockets_to_read() {
            if let Some(connected) = self.connections.host_mut(id) {
                // Sending fails only if the connection has ended already.
                let _ = connected.client.socket.send(ToSocket::ReadAhead);
            }
        }
    }

    /// Lets the replica report changed keys while any client tracks, and logs when cached keys are
    /// invalidated as a precaution.
    pub(super) fn follow_tracking(&mut self) {
        let tracking = self.connections.tracking_stats();
        let before = std::mem::replace(&mut self.core.stats.tracking, tracking);
        self.core.report_changed_keys(tracking.clients > 0);

        let reason = if tracking.overflows > before.overflows {
            "too many keys are tracked"
        } else if tracking.lag_resets > before.lag_resets {
            "this server is cut off or lagging"
        } else if tracking.gap_resets > before.gap_resets {
            "a snapshot or a very large write hides which keys have changed"
        } else {
            return;
        };
        warn!(
            clients = tracking.clients,
            reason,
            event = "client-caches-reset",
            "invalidated cached keys as a precaution"
        );
    }

    pub(super) fn forward_output(&mut self) {
        let mut cut_off = BTreeMap::new();
        let mut late_writes = 0;
        let outputs = self.connections.take_output();
        if let Some(notes) = self.core.client_notes() {
            for output in &outputs {
                if let Some(connected) = self.connections.host_mut(output.connection) {
                    notes.on_output(&connected.client, &output.sent);
                }
            }
        }
        self.core.write_steps();

        for output in outputs {
            let Some(connected) = self.connections.host_mut(output.connection) else {
                continue;
            };
            if let Some(Closing::CutOff(why)) = output.closing {
                *cut_off.entry(why).or_insert(0) += 1;
            }
            late_writes += usize::from(output.late_write.is_some());
            connected.publish(output.state);
            let needs_auth = connected.needs_auth();
            // Sending fails only if the connection has ended already.
            let _ = connected
                .client
                .socket
                .send(ToSocket::Output { output, needs_auth });
        }

        if late_writes > 0 {
            warn!(
                writes = late_writes,
                event = "late-writes-rejected",
                "rejected writes whose clients may have timed out during the stall"
            );
        }
        for (why, count) in cut_off {
            warn!(
                count,
                reason = why.to_string(),
                event = "clients-closed",
                "client connections closed"
            );
        }
    }
}
