//! Finds the commands of an entry.

use super::{Commands, digest};
use crate::key::requests;
use bytes::Bytes;
use flotilla_cache::{Answer, Command as Entry};
use flotilla_redis::Flag;
use flotilla_replica::Replica;
use flotilla_types::{Index, Instant};
use std::mem::swap;

/// It bounds the work for one reply.
const MAX_EQUAL: usize = 256;

impl Commands {
    pub(super) fn on_entry(
        &mut self,
        time: Instant,
        replica: &Replica,
        index: Index,
        entry: &Entry,
    ) {
        let Entry::Apply(apply) = entry else { return };
        let session = replica
            .cache()
            .sessions()
            .find(|(id, _)| *id == apply.session);
        let answers = session
            .and_then(|(_, it)| it.answer(apply.sequence))
            .map(|answer| match answer {
                Answer::Series(all) => &all[..],
                one => core::slice::from_ref(one),
            });
        let sender = self.sessions.get(&apply.session.0);
        // Operations behind the last answer did not run.
        for (place, operation) in requests(entry)
            .iter()
            .enumerate()
            .take(answers.map_or(usize::MAX, <[Answer]>::len))
        {
            let digest = digest(operation);
            let equal = self
                .unapplied
                .range((digest, 0)..=(digest, usize::MAX))
                .map(|it| it.1);
            let mut own = equal.filter(|id| {
                sender.is_none_or(|it| *it == self.connections[self.all[*id].connection].sender)
            });
            let Some(id) = own
                .clone()
                .find(|id| self.all[*id].ended.is_none())
                .or_else(|| own.next_back())
            else {
                continue;
            };
            let command = &mut self.all[id];
            let may_block = command
                .row()
                .is_some_and(|row| row.flags.contains(&Flag::Blocking));
            command.result = match answers.map(|all| &all[place]) {
                Some(Answer::Refused(_) | Answer::BatchNotDone { .. }) => continue,
                // It has found nothing, and waits on.
                Some(Answer::Reply(reply))
                    if may_block && matches!(&reply[..], b"$-1\r\n" | b"*-1\r\n" | b"_\r\n") =>
                {
                    continue;
                }
                Some(Answer::Reply(reply)) if reply.starts_with(b"-NOSCRIPT") => continue,
                Some(Answer::Reply(reply)) => Some(reply.clone()),
                _ => None,
            };
            command.entry = Some((index, time));
            self.unapplied.remove(&(digest, id));
            if command.ended.is_none() {
                self.unconfirmed.insert((digest, id));
            }
            self.latest_write = Some((id, time));
            let scripts = self.all[id]
                .queued
                .iter()
                .chain([&id])
                .filter(|id| self.all[**id].is_script());
            self.scripts.extend(scripts.map(|id| (replica.id(), *id)));
        }
    }

    /// Equal pops don't always run in their order. The one that gets a result takes the entry that had it.
    pub(super) fn correct_entry(&mut self, id: usize, reply: &Bytes) {
        let has_it = |id: usize| {
            self.all[id]
                .result
                .as_ref()
                .is_some_and(|it| it.starts_with(reply))
        };
        if reply.is_empty() || has_it(id) {
            return;
        }
        let sender = |id: usize| self.connections[self.all[id].connection].sender;
        let digest = self.all[id].digest;
        let mut equal = self
            .unconfirmed
            .range((digest, 0)..=(digest, usize::MAX))
            .map(|it| it.1)
            .take(MAX_EQUAL);
        if let Some(holder) = equal.find(|it| has_it(*it) && sender(*it) == sender(id))
            && let Ok([own, other]) = self.all.get_disjoint_mut([id, holder])
        {
            swap(&mut own.entry, &mut other.entry);
            swap(&mut own.result, &mut other.result);
            swap(&mut own.script, &mut other.script);
            if other.entry.is_none() {
                self.unconfirmed.remove(&(digest, holder));
                self.unapplied.insert((digest, holder));
            }
        }
    }
}
