//! Matches log entries with the commands that clients sent, and decides when a command can no
//! longer get an entry.
//!
//! An entry names a session and a request, so it is known who sent it and when. It belongs to an
//! equal command of that sender: the request that was made at that time, or else the oldest open
//! command, or else the latest one that ended without a reply. The time can't identify a
//! connection's command, because its server may forward it later, or twice. A wrong match is
//! corrected when a reply reveals it.

use super::{Applied, AppliedEntry, Command, Commands, Connection, digest};
use crate::cluster::command_of;
use crate::cluster::key::requests;
use flotilla_redis::Flag;
use flotilla_replica::ClientId;
use flotilla_sim::{Payload, World};
use flotilla_types::Instant;
use std::collections::BTreeSet;
use std::mem::swap;

/// How many equal commands are examined at most. It bounds the work for one entry or reply.
const MAX_EQUAL: usize = 256;

impl Command {
    /// Tells whether the result of the command's entry begins with `reply`. A recording may have
    /// only the start of a reply.
    pub(super) fn has_result(&self, reply: &[u8]) -> bool {
        !reply.is_empty()
            && self
                .result
                .as_ref()
                .is_some_and(|result| result.starts_with(reply))
    }

    /// Tells whether the connection's server withholds this result and may retry the command, as
    /// after a blocking pop that found nothing.
    fn may_retry_after(&self, applied: &Applied) -> bool {
        let may_block = self
            .row()
            .is_some_and(|row| row.flags.contains(&Flag::Blocking));
        match applied.reply.as_deref() {
            Some(b"$-1\r\n" | b"*-1\r\n" | b"_\r\n") => may_block,
            Some(reply) => reply.starts_with(b"-NOSCRIPT"),
            None => applied.is_refused,
        }
    }
}

/// Returns the ids of the commands with this digest, oldest first.
fn with_digest(
    set: &BTreeSet<(u64, usize)>,
    digest: u64,
) -> impl DoubleEndedIterator<Item = usize> + Clone {
    set.range((digest, 0)..=(digest, usize::MAX))
        .map(|(_, id)| *id)
}

impl Commands {
    /// Returns a key that sorts commands in the order in which they took effect. One without an
    /// entry sorts by when it ended, or else by when it was sent.
    pub fn place_in_log(&self, id: usize) -> (Instant, usize, usize) {
        let command = &self.all[self.all[id].exec.unwrap_or(id)];
        match command.entry {
            Some((_, time)) => (time, command.order, id),
            None => (command.ended.unwrap_or(command.sent), usize::MAX, id),
        }
    }

    /// Assigns an applied entry to its command. Returns whether a command took it.
    pub fn apply(&mut self, entry: AppliedEntry, applied: &Applied) -> bool {
        let Some(id) = self.find_matching_command(applied) else {
            return false;
        };
        let command = &mut self.all[id];
        let is_direct_request = self.connections[command.connection].is_client;
        let may_be_retried = !is_direct_request && command.may_retry_after(applied);
        if may_be_retried {
            return false;
        }

        command.entry = Some(entry);
        command.result = applied.reply.clone();
        command.order = self.in_log_order.len();
        self.in_log_order.push(id);
        self.unapplied.remove(&(command.digest, id));

        // A later reply may show that the entry belongs to an equal command. For a direct request,
        // that holds even after its client has given up.
        let may_be_corrected = command.ended.is_none() || is_direct_request;
        if may_be_corrected {
            self.unconfirmed.insert((command.digest, id));
        }
        if command.writes {
            let (_, applied_at) = entry;
            self.latest_write = Some((id, applied_at));
        }

        self.take_sizes(id, &applied.operation);
        let scripts = self.all[id]
            .queued
            .iter()
            .chain([&id])
            .filter(|id| self.all[**id].is_script());
        self.scripts.extend(scripts.map(|id| (applied.server, *id)));
        true
    }

    /// Returns the id of the command that an entry belongs to, by the rules at the top of the file.
    fn find_matching_command(&self, applied: &Applied) -> Option<usize> {
        let connection = |id: &usize| &self.connections[self.all[*id].connection];
        let sender = applied
            .origin
            .map(|origin| self.sender(origin.client.0, origin.step));
        // A connection ends with its server's process. Direct requests outlive it, so for them only
        // the client must match. No request carries a command that was sent after it.
        let sent_at = applied.origin.map(|origin| origin.time);
        let mut candidates =
            with_digest(&self.unapplied, digest(&applied.operation)).filter(|id| {
                let candidate = connection(id);
                let is_of_sender = sender.is_none_or(|sender| {
                    sender == candidate.sender
                        || (candidate.is_client && sender.client == candidate.sender.client)
                });
                is_of_sender && sent_at.is_none_or(|sent_at| self.all[*id].sent <= sent_at)
            });

        let is_exact_match =
            |id: &usize| connection(id).is_client && Some(self.all[*id].sent) == sent_at;
        let mut open = candidates
            .clone()
            .filter(|id| self.all[*id].ended.is_none());
        candidates
            .clone()
            .take(MAX_EQUAL)
            .find(is_exact_match)
            .or_else(|| open.next())
            .or_else(|| candidates.next_back())
    }

    /// Swaps the entry of command `id` with that of an equal command for which `has_entry` holds.
    /// Equal commands don't always run in the order in which they were sent.
    pub(super) fn correct_entry(&mut self, id: usize, has_entry: impl Fn(&Command) -> bool) {
        if has_entry(&self.all[id]) {
            return;
        }
        let sender = |id: usize| self.connections[self.all[id].connection].sender;
        let digest = self.all[id].digest;
        let holder = with_digest(&self.unconfirmed, digest)
            .take(MAX_EQUAL)
            .find(|other| has_entry(&self.all[*other]) && sender(*other) == sender(id));

        if let Some(holder) = holder
            && let Ok([own, other]) = self.all.get_disjoint_mut([id, holder])
        {
            swap(&mut own.entry, &mut other.entry);
            swap(&mut own.result, &mut other.result);
            swap(&mut own.script, &mut other.script);
            swap(&mut own.order, &mut other.order);
            swap(&mut own.size, &mut other.size);
            swap(&mut own.lengths, &mut other.lengths);
            for (id, command) in [(id, &own), (holder, &other)] {
                if command.entry.is_some() {
                    self.in_log_order[command.order] = id;
                }
            }
            if other.entry.is_none() {
                self.unconfirmed.remove(&(digest, holder));
                self.unapplied.insert((digest, holder));
            }
        }
    }

    /// Marks the writes without a reply that can no longer get an entry. A recording doesn't show
    /// what is in the network, so there these are the writes that ended before `overtaken`.
    pub fn settle(&mut self, world: &World, overtaken: Instant) {
        if self.unsettled.is_empty() {
            return;
        }
        let limit = if world.is_replay() {
            Some((overtaken, Vec::new()))
        } else {
            still_possible(world)
        };
        let Some((since, in_log)) = limit else { return };
        for id in std::mem::take(&mut self.unsettled) {
            let command = &self.all[id];
            let ended_earlier = command.ended.is_none_or(|ended| ended < since);
            if ended_earlier && !in_log.contains(&command.digest) && !self.is_held(world, command) {
                self.all[id].is_settled = true;
            } else {
                self.unsettled.push(id);
            }
        }
    }

    /// Tells whether a server that still runs may yet send the command of a closed connection.
    fn is_held(&self, world: &World, command: &Command) -> bool {
        let Connection {
            sender, is_client, ..
        } = self.connections[command.connection];
        command.reply.is_none()
            && !is_client
            && sender == self.sender(sender.client, u64::MAX)
            && world.has_forwarded_requests(ClientId(sender.client))
    }
}

/// Returns when the oldest request in flight was sent, and the digests of the entries that the
/// leader has yet to apply. Once a leader has applied an entry of its term, no other earlier write
/// can take effect. Returns `None` before that, and while inputs are queued.
fn still_possible(world: &World) -> Option<(Instant, Vec<u64>)> {
    let leader = world.node(world.leader()?).replica()?;
    let log = leader.raft().log();
    let applied = leader.applied();
    let mut queues = world.nodes().iter().map(|node| node.input_queue());
    if applied.term != leader.term() || queues.any(|queue| queue.waiting() > 0) {
        return None;
    }

    let messages = world.network().in_flight();
    let sent = messages
        .filter(|message| matches!(message.payload, Payload::Request(_)))
        .map(|message| message.sent_at);
    let mut digests = Vec::new();
    for entry in log
        .range(applied.index, log.last().index)
        .filter_map(command_of)
    {
        digests.extend(requests(&entry).iter().map(digest));
    }
    Some((sent.min().unwrap_or(Instant(u64::MAX)), digests))
}
