//! What connections do after their server has stood still: it was paused, blocked or in a long
//! step.
//!
//! Meanwhile a client may have given up a write, repeated it at another server, and written
//! something newer. The first copy still waits in a socket here, and would undo that. Such a client
//! has closed the connection, so the end of the input follows that copy. So the host reads each
//! socket before its commands begin, and a connection whose input has ended begins no further
//! write.
//!
//! A client that has only closed its sending side looks the same. It gets an error, which says that
//! nothing was done.

use super::connection::Connection;
use super::host::{ConnectionHost, ConnectionId};
use super::{Connections, Shared, Waiter};
use bytes::Bytes;
use flotilla_cache::Answer;
use flotilla_redis::{Error, Value};
use flotilla_types::Duration;
use std::collections::BTreeSet;

/// The shortest process pause that counts. Few clients give up sooner.
const LONG_PAUSE: Duration = Duration::secs(1);

/// What the host still has to read. The host confirms each request to read once, even if the
/// process stands still again before that.
#[derive(Clone, Debug, Default)]
pub(super) struct Unread {
    /// How long the process has stood still the last time.
    stood: Duration,
    /// How many reports of [`Connections::on_backlog_accepted`] are missing.
    backlogs: u32,
    /// The sockets to read that the host has not been told of yet.
    requests: Vec<ConnectionId>,
    /// Unread connections with a blocking command. While there is one, no wait takes an element.
    blocked: BTreeSet<ConnectionId>,
    /// Set from a process pause until the host next takes the requests for the cluster.
    pub may_have_expired_requests: bool,
}

impl Unread {
    pub fn holds_waits(&self) -> bool {
        !self.blocked.is_empty()
    }

    pub fn forget(&mut self, id: ConnectionId) {
        self.blocked.remove(&id);
    }
}

/// What the latest process pause means for one connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lateness {
    None,
    /// Nothing begins until the host has answered so many requests to read.
    Unread(u32),
    /// Its input had ended. Its commands run up to the first write.
    Ended,
    /// That write was refused, and so is each later command.
    Refusing,
}

/// Returns the error for a refused command. CLUSTERDOWN says that the command had no effect, and
/// never will.
pub(super) fn too_late() -> Error {
    let why = "this server stood still, and the client may have given up meanwhile";
    Error(format!("CLUSTERDOWN {why}: the command had no effect"))
}

/// Tells whether the arguments of FLOTILLA change the members or the leader. A late order could
/// undo a newer one, as a write could.
pub(super) fn is_cluster_change(args: &[Bytes]) -> bool {
    let is = |verb: &[u8]| {
        args.first()
            .is_some_and(|word| word.eq_ignore_ascii_case(verb))
    };
    is(b"CHANGE") || is(b"TRANSFER")
}

/// A host that calls none of these begins all commands, however long they have waited.
impl<H: ConnectionHost> Connections<H> {
    /// Reports that the host's loop has not run for the time `stood`. The host says so before the
    /// next [`Connections::advance`].
    ///
    /// Returns whether that was long. Then the host accepts the connections that wait at its port,
    /// and reads [these sockets](Connections::take_sockets_to_read).
    pub fn on_standstill(&mut self, stood: Duration) -> bool {
        if stood < LONG_PAUSE {
            return false;
        }
        let unread = &mut self.shared.unread;
        unread.stood = stood;
        unread.may_have_expired_requests = true;
        unread.backlogs += 1;
        // Writes that are queued but not sent yet may be outdated too. Return them to their
        // connections, so that they get the same check.
        let is_connection = |waiter: &Waiter| matches!(waiter, Waiter::Connection(_));
        self.shared.batcher.hand_back_writes(is_connection);
        for id in Vec::from_iter(self.by_id.keys().copied()) {
            self.change(id, Connection::hold);
        }
        true
    }

    /// Reports that the host has opened all connections that came during the process pause.
    pub fn on_backlog_accepted(&mut self) {
        self.shared.unread.backlogs = self.shared.unread.backlogs.saturating_sub(1);
    }

    /// Takes the connections whose sockets must be read. The host reads each until it is empty or
    /// has [ended](Connections::end_input), and then calls [`Connections::on_socket_read`].
    pub fn take_sockets_to_read(&mut self) -> Vec<ConnectionId> {
        std::mem::take(&mut self.shared.unread.requests)
    }

    pub fn on_socket_read(&mut self, id: ConnectionId) {
        self.change(id, |connection, shared| match connection.lateness {
            Lateness::Unread(1) => {
                connection.lateness = Lateness::None;
                shared.unread.forget(id);
            }
            Lateness::Unread(reads) => connection.lateness = Lateness::Unread(reads - 1),
            Lateness::None | Lateness::Ended | Lateness::Refusing => {}
        });
    }

    pub(super) fn hold_if_from_backlog(&mut self, id: ConnectionId) {
        if self.shared.unread.backlogs > 0 {
            self.change(id, Connection::hold);
        }
    }
}

impl<H: ConnectionHost> Connection<H> {
    /// Holds back the connection's commands until the host has read its socket.
    fn hold(&mut self, shared: &mut Shared) {
        self.lateness = match self.lateness {
            Lateness::None => Lateness::Unread(1),
            Lateness::Unread(reads) => Lateness::Unread(reads + 1),
            Lateness::Ended | Lateness::Refusing => return,
        };
        if self.has_input_ended {
            return self.end_input(shared);
        }
        shared.unread.requests.push(self.id);
        if self.state().is_blocked {
            shared.unread.blocked.insert(self.id);
        }
    }

    pub(super) fn is_unread(&self) -> bool {
        matches!(self.lateness, Lateness::Unread(_))
    }

    /// Refuses a write if the client may have given it up during a process pause.
    pub(super) fn check_in_time(&mut self, shared: &Shared) -> Result<(), Error> {
        if self.lateness == Lateness::Ended {
            self.lateness = Lateness::Refusing;
            self.late_write = Some(shared.unread.stood);
        }
        match self.lateness {
            Lateness::Refusing => Err(too_late()),
            Lateness::None | Lateness::Unread(_) | Lateness::Ended => Ok(()),
        }
    }

    /// Refuses the unsent writes of a client that has hung up, if only long steps have kept them
    /// from timing out. That client may have repeated them elsewhere, too.
    pub(super) fn refuse_overdue_writes(&self, shared: &mut Shared) {
        let deadlines = &shared.batcher.client().deadlines;
        if self.in_flight > 0 && deadlines.is_extended(self.waits_since, shared.now) {
            let is_own = |waiter: &_| matches!(waiter, Waiter::Connection(id) if *id == self.id);
            shared.batcher.refuse_unsent_writes(is_own);
        }
    }

    /// Refuses the commands that the cluster has not got, from the first write on.
    pub(super) fn refuse_late_commands(&mut self, shared: &mut Shared) {
        if !matches!(self.lateness, Lateness::Ended | Lateness::Refusing) {
            return;
        }
        let mut unasked = self.pending.iter().skip(self.in_flight);
        if let Some(reads) = unasked.position(|command| command.writes)
            && let Err(error) = self.check_in_time(shared)
        {
            let error = Value::from(error);
            for command in self.pending.split_off(self.in_flight + reads) {
                let reply = error.encoded(self.slot(command.number).version);
                self.answered(command, Answer::Reply(reply), shared);
            }
        }
    }
}
