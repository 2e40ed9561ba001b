//! Applies an observed server's committed entries to its cache, up to the first that is unknown.

use super::{Evidence, Missing, ObservedServer};
use crate::{Effects, Event, Outcome, Response};
use flotilla_cache::{Applier, Command, Keyspace, RedisCommand, StampedCommand};
use flotilla_raft::Payload;
use flotilla_types::Index;

impl ObservedServer {
    pub(super) fn apply_committed(&mut self, evidence: &Evidence, out: &mut Effects) {
        let last = self.recorded_applied.unwrap_or(self.commit);
        if self.unknown.next_to_apply == Some(Missing::Script) {
            return;
        }

        self.unknown.next_to_apply = None;
        while self.applied.index < last && self.unknown.next_to_apply.is_none() {
            self.unknown.next_to_apply = self.apply_next(evidence, out).err();
        }
    }

    fn apply_next(&mut self, evidence: &Evidence, out: &mut Effects) -> Result<(), Missing> {
        let index = self.applied.index.next();
        let entry = self.log.get(index).ok_or(Missing::Entry)?.clone();
        if let Payload::Command(bytes) = &entry.payload {
            let stamped = StampedCommand::decode(bytes).map_err(|_| Missing::Entry)?;
            self.apply_command(index, stamped, evidence, out)?;
        }
        self.applied = entry.position;
        Ok(())
    }

    fn apply_command(
        &mut self,
        index: Index,
        stamped: StampedCommand,
        evidence: &Evidence,
        out: &mut Effects,
    ) -> Result<(), Missing> {
        // Apply it to a copy, because a script shows only while it runs that it is not recorded.
        let mut cache = self.cache.clone();
        let applied = evidence.with_scripts(|engine| {
            let interpreter = |keyspace: &mut Keyspace<'_>, command: &RedisCommand| {
                flotilla_redis::execute(keyspace, command, Some(engine))
            };
            let mut notices = Vec::new();
            let mut applier = Applier::new(Some(&interpreter), &mut notices);
            cache.apply_with(index, &stamped, &mut applier)
        });
        let applied = applied.ok_or(Missing::Script)?;
        cache.free_garbage();
        self.cache = cache;

        if let Command::Apply(apply) = &stamped.command
            && let Some((client, id)) = self.requests.remove(&(apply.session, apply.sequence))
        {
            let answer = applied.answer;
            let outcome = Outcome::Applied { index, answer };
            out.answers.push(Response {
                client,
                id,
                outcome,
            });
        }
        out.events.push(Event::Applied {
            index,
            command: stamped.command,
            taken: applied.execution,
        });
        if !applied.removed.is_empty() {
            let removed = applied.removed;
            out.events.push(Event::KeysRemoved { index, removed });
        }
        Ok(())
    }
}
