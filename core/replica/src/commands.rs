//! Redis commands: the replica runs them against its cache, with the host's script engine.

use super::io::Effects;
use super::server::Replica;
use bytes::Bytes;
use flotilla_cache::internal::{Applier, StampedCommand};
use flotilla_cache::{Applied, Found, Keyspace, Operation, Query, RedisCommand, RemovalReason};
use flotilla_redis::keys_of;
use flotilla_types::{Fingerprint, Index, Instant, Level, LogTime};
use serde::{Deserialize, Serialize};

/// What has happened to keys since this server started. It never changes what the server does.
// Checkpoints store its fields by position.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeyStats {
    /// Of the Redis commands that this server has answered outside the log.
    pub hits: u64,
    pub misses: u64,
    pub expired: u64,
    pub evicted: u64,
}

/// The keys that an operation names.
pub(super) fn requested_keys(operation: &Operation) -> Vec<Bytes> {
    match operation {
        Operation::Batch(all) | Operation::Series(all) => {
            all.iter().flat_map(requested_keys).collect()
        }
        Operation::Redis(command) => keys_of(command).cloned().collect(),
        other => other.keys(),
    }
}

impl Replica {
    #[must_use]
    pub fn key_stats(&self) -> KeyStats {
        self.key_stats
    }

    /// Also returns the work of the entry's Redis commands.
    pub(super) fn apply_to_cache(
        &mut self,
        index: Index,
        stamped: &StampedCommand,
        out: &mut Effects,
    ) -> (Applied, u64) {
        let engine = self.scripts.as_deref();
        let interpreter = |keyspace: &mut Keyspace<'_>, command: &RedisCommand| {
            flotilla_redis::execute(keyspace, command, engine)
        };
        let mut applier = Applier {
            mutants: self.shared.member.mutants,
            ..Applier::new(Some(&interpreter), &mut self.notices.all)
        };
        let applied = self
            .shared
            .cache
            .apply_entry_with(index, stamped, &mut applier);
        out.events
            .extend(applier.bug.map(|bug| super::mutants::of_cache(bug, index)));
        let work = applier.work;
        for removed in &applied.removed {
            match removed.why {
                RemovalReason::Expired => self.key_stats.expired += 1,
                RemovalReason::Evicted(_) | RemovalReason::EvictedByModel => {
                    self.key_stats.evicted += 1
                }
            }
        }
        (applied, work)
    }

    /// Keys that expire by `expired_by` are absent. The next entry reports the keys that were found to all servers.
    pub(super) fn read_commands(
        &mut self,
        now: Instant,
        commands: &[RedisCommand],
        expired_by: LogTime,
    ) -> Found {
        let engine = self.scripts.as_deref();
        // A recording tells the runs of a script apart by their seeds.
        let seed = match self.level() >= Level::THREE {
            true => Fingerprint::of(&(now, self.shared.applied.index, self.shared.member.node)),
            false => now.0,
        };
        let replied = self.shared.cache.read_with_scripts(
            commands,
            self.log_time(now),
            expired_by,
            seed,
            |keyspace, command| flotilla_redis::read_with_scripts(keyspace, command, engine),
        );
        self.key_stats.hits += replied.used.len() as u64;
        self.key_stats.misses += replied.misses;
        for entry in replied.used {
            self.record_use(entry);
        }
        if self.shared.leads_in().is_some() && self.learns() {
            let answered = commands[..replied.replies.len()]
                .iter()
                .filter(|it| it.touches());
            self.record_requested_keys(&Vec::from_iter(answered.flat_map(keys_of).cloned()));
        }
        Found::Replies(replied.replies)
    }

    /// Whether a key that the read may find now will have expired at `until`.
    pub(super) fn expires_by(&self, query: &Query, until: LogTime) -> bool {
        match query {
            Query::Redis(commands) => {
                let expires =
                    |command| flotilla_redis::expires_by(&self.shared.cache, command, until);
                self.shared.cache.any_expires_by(until) && commands.iter().any(expires)
            }
            other => self.shared.cache.expires_by(other, until),
        }
    }
}
