//! Digests of what a server has applied. Servers and checks compare them.
//!
//! From the founding on, they cover the bytes that files and messages have, so that every release
//! and every target gets the same ones.

use crate::legacy::Rule;
use flotilla_cache::{Applied, Cache};
use flotilla_raft::{Entry, Nonce, Payload};
use flotilla_types::{Fingerprint, Level};
use serde::{Deserialize, Serialize};
use std::hash::Hasher;

/// Running hashes that are equal on servers that have applied the same entries, also through
/// snapshots.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct AppliedDigest {
    /// The hash of the entries themselves.
    pub entries: u64,
    /// The hash of their results: answers, removed keys and expired sessions.
    pub effects: u64,
}

impl AppliedDigest {
    /// Returns the digest at the founding. It covers the cache's contents, so servers that differed
    /// before still differ.
    pub(crate) fn of_founding(id: u64, cache: &Cache) -> AppliedDigest {
        let entries = id;
        let effects = cache.content_digest();
        AppliedDigest { entries, effects }
    }

    pub(crate) fn add_entry(&mut self, entry: &Entry, level: Level) {
        if !Rule::Founded.holds_at(level) {
            self.entries = Fingerprint::of(&(self.entries, entry));
            return;
        }

        let position = [entry.position.term.0, entry.position.index.0];
        let start = position.into_iter().fold(self.entries, |sum, number| {
            chain(sum, &number.to_le_bytes())
        });
        self.entries = match &entry.payload {
            Payload::Command(bytes) => chain(start, bytes),
            other => chain(start, &encoded(other)),
        };
        if let Nonce::Drawn(nonce) = entry.nonce {
            self.entries = chain(self.entries, &nonce);
        }
    }

    pub(crate) fn add_effects(&mut self, applied: &Applied, level: Level) {
        self.effects = if !Rule::Founded.holds_at(level) {
            Fingerprint::of(&(self.effects, applied))
        } else {
            let removed = (&applied.removed, &applied.sessions_expired);
            let results = (&applied.answer, applied.execution, removed);
            chain(self.effects, &encoded(&results))
        };
    }
}

fn encoded(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("entries and their results can be encoded")
}

/// Hashes `bytes` onto the digest so far.
fn chain(before: u64, bytes: &[u8]) -> u64 {
    let mut digest = Fingerprint::default();
    digest.write_u64(before);
    digest.write(bytes);
    digest.finish()
}

#[cfg(test)]
mod tests {
    use super::AppliedDigest;
    use crate::legacy::FOUNDED;
    use flotilla_cache::{Cache, Command, Config, StampedCommand};
    use flotilla_raft::{Entry, Payload};
    use flotilla_types::{Index, Position, Term};

    /// Servers of different releases compare them.
    #[test]
    fn the_digests_after_a_founding_never_change() {
        let mut cache = Cache::new(Config::default());
        let mut digest = AppliedDigest::of_founding(7, &cache);
        let command = StampedCommand::without_stamp(Command::OpenSession);

        for (payload, index) in [Payload::Noop, Payload::Command(command.encode())]
            .into_iter()
            .zip(2..)
        {
            let position = Position::new(Term(1), Index(index));
            digest.add_entry(&Entry::new(position, payload), FOUNDED);
        }
        digest.add_effects(&cache.apply(Index(3), &command), FOUNDED);

        assert_eq!(
            (digest.entries, digest.effects),
            (3_673_541_892_353_063_380, 2_524_399_548_461_080_931)
        );
    }
}
