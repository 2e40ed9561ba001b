//! A digest of what clients can learn from a cache, which is computed in parts while the cache goes
//! on changing.
//!
//! Servers of different releases compare it, so its order and its encoding never change within a
//! level. The order is that of the numbers and names which the log has given: neither a hash secret
//! nor the shape of a tree matters.
//!
//! It leaves out the settings, to which a release may add, and the state of eviction. A difference
//! in those matters to clients only once it changes the result of a log entry, and servers compare
//! a separate digest of those results.

use super::collection::DENSE_ITEM_BYTES;
use super::command::{KeyId, SessionId};
use super::scripts::{Rank, Scripts};
use super::session::SessionTable;
use super::state::Cache;
use super::store::{CachedKey, keys_after};
use super::subscriptions::Subscriptions;
use core::hash::Hasher;
use flotilla_types::{Fingerprint, NumberMap};

/// The fixed cost of reading a row (a key, an item, a session and so on), counted as bytes.
const ROW_WORK: u64 = 64;

/// The keys, sessions, scripts and subscriptions of a cache at one entry. It shares them with that
/// cache, so it costs memory only for what the cache has replaced since: see
/// [`Cache::memory_written`].
#[derive(Clone, Debug)]
#[doc(alias = "content digest")]
pub struct FrozenContents {
    keys: NumberMap<CachedKey>,
    sessions: SessionTable,
    scripts: Scripts,
    subscriptions: Subscriptions,
    next_row: Cursor,
    rows: Rows,
}

/// The next row to read.
#[derive(Clone, Debug)]
enum Cursor {
    /// The keys after this id.
    Keys(KeyId),
    /// The items and then the records of this key, from this rank on.
    Items(KeyId, usize),
    /// The sessions after this one, or all of them.
    Sessions(Option<SessionId>),
    Scripts(Rank),
    Subscriptions(Vec<u8>),
    End,
}

#[derive(Clone, Debug, Default)]
struct Rows {
    digest: Fingerprint,
    work: u64,
}

impl Rows {
    /// Adds a row to the digest. `kind` and the lengths keep different rows from having the same
    /// bytes.
    fn add(&mut self, kind: u8, numbers: &[u64], strings: &[&[u8]]) {
        self.digest.write_u8(kind);
        for number in numbers {
            self.digest.write_u64(*number);
        }
        for text in strings {
            self.digest.write_u64(text.len() as u64);
            self.digest.write(text);
            self.work += text.len() as u64;
        }
        self.work += ROW_WORK;
    }
}

impl CachedKey {
    /// Hashes the key's value, but not when or by which entry it was written. So it can be compared
    /// between caches that have applied different logs.
    #[must_use]
    pub fn value_digest(&self) -> u64 {
        let mut rows = Rows::default();
        rows.add(b'k', &[], &[self.value()]);
        if let Some(collection) = self.collection() {
            let kind = collection.kind().name();
            rows.add(b'c', &[], &[kind.as_bytes(), &collection.last_id().name()]);
            for item in collection.items(0..collection.len()) {
                rows.add(b'i', &[], &[item.name(), item.value()]);
            }
            for record in collection.records(0) {
                rows.add(b'r', &[], &[record.name(), record.value()]);
            }
        }
        rows.digest.finish()
    }
}

impl FrozenContents {
    /// Captures the cache's contents, without reading them yet.
    #[must_use]
    pub fn of(cache: &Cache) -> FrozenContents {
        let state = &cache.state;
        let mut rows = Rows::default();
        rows.add(b'h', &[state.time.0, state.keys_created], &[]);
        FrozenContents {
            keys: NumberMap::clone(&state.store.keys),
            sessions: state.sessions.clone(),
            scripts: state.scripts.clone(),
            subscriptions: state.subscriptions.clone(),
            next_row: Cursor::Keys(KeyId(0)),
            rows,
        }
    }

    /// Estimates the [work](FrozenContents::work) of reading all keys of this cache.
    #[must_use]
    pub fn work_for(cache: &Cache) -> u64 {
        cache.bytes() + ROW_WORK * cache.len() as u64
    }

    /// Returns the work done so far: the bytes read, plus up to 64 for each row.
    #[must_use]
    pub fn work(&self) -> u64 {
        self.rows.work
    }

    /// Reads on for this much [work](FrozenContents::work), and finishes the row that it is in.
    /// Returns the digest once it has read everything.
    pub fn read(&mut self, work: u64) -> Option<u64> {
        let until = self.rows.work.saturating_add(work);
        while self.rows.work < until {
            self.next_row = match std::mem::replace(&mut self.next_row, Cursor::End) {
                Cursor::Keys(last) => self.read_keys(last, until),
                Cursor::Items(id, rank) => self.read_items(id, rank, until),
                Cursor::Sessions(last) => self.read_session(last),
                Cursor::Scripts(from) => self.read_script(from),
                Cursor::Subscriptions(from) => self.read_subscription(from),
                Cursor::End => return Some(self.rows.digest.finish()),
            };
        }
        None
    }

    fn read_keys(&mut self, last: KeyId, until: u64) -> Cursor {
        for (id, cached) in keys_after(&self.keys, last) {
            let database = cached.database().into();
            let expires = cached.expires;
            let expiry = [expires.is_some().into(), expires.unwrap_or_default().0];
            let numbers = [id.0, database, cached.version, expiry[0], expiry[1]];
            self.rows
                .add(b'k', &numbers, &[cached.key(), cached.value()]);
            if let Some(collection) = cached.collection() {
                let kind = collection.kind().name();
                let last_id = collection.last_id().name();
                self.rows.add(b'c', &[], &[kind.as_bytes(), &last_id]);
                if collection.encoding().is_compact() {
                    self.rows.add(b'e', &[collection.encoding() as u64], &[]);
                }
                if collection.is_dense() {
                    self.rows.add(b'd', &[], &[]);
                }
                return Cursor::Items(id, 0);
            }
            if self.rows.work >= until {
                return Cursor::Keys(id);
            }
        }
        Cursor::Sessions(None)
    }

    fn read_items(&mut self, id: KeyId, first: usize, until: u64) -> Cursor {
        let collection = self.keys[id.0].collection();
        let collection = collection.expect("only a collection has items");
        for (item, rank) in collection.items(first..collection.len()).zip(first..) {
            if self.rows.work >= until {
                return Cursor::Items(id, rank);
            }
            self.rows.add(b'i', &[], &[item.name(), item.value()]);
            if collection.is_dense() {
                // A server paces its reading on the premise that the work doesn't exceed the
                // counted memory. Otherwise, heavy writes would make it give up every round.
                self.rows.work -= ROW_WORK - DENSE_ITEM_BYTES;
            }
        }
        let first = first.max(collection.len());
        for (record, rank) in collection.records(first - collection.len()).zip(first..) {
            if self.rows.work >= until {
                return Cursor::Items(id, rank);
            }
            self.rows
                .add(b'r', &[record.cursor()], &[record.name(), record.value()]);
        }
        Cursor::Keys(id)
    }

    fn read_session(&mut self, last: Option<SessionId>) -> Cursor {
        let Some((id, session)) = self.sessions.after(last).next() else {
            return Cursor::Scripts(Rank::default());
        };
        let encoded = postcard::to_vec(session).expect("every session can be encoded");
        self.rows.add(b's', &[id.0], &[&encoded]);
        Cursor::Sessions(Some(id))
    }

    fn read_script(&mut self, from: Rank) -> Cursor {
        let Some(((is_loaded, number), name, source)) = self.scripts.first_from(from) else {
            return Cursor::Subscriptions(Vec::new());
        };
        self.rows
            .add(b'l', &[is_loaded.into(), number], &[name, source]);
        Cursor::Scripts((is_loaded, number + 1))
    }

    fn read_subscription(&mut self, from: Vec<u8>) -> Cursor {
        let Some((key, server)) = self.subscriptions.first_from(from) else {
            return Cursor::End;
        };
        self.rows.add(b'u', &[server], &[key]);
        // Appending a zero byte gives the smallest key after this one.
        Cursor::Subscriptions([key, &[0]].concat())
    }
}

#[cfg(test)]
mod tests {
    use super::{FrozenContents, ROW_WORK};
    use crate::store::{Content, SeparateValue};
    use crate::{
        Apply, Cache, Collection, Command, Config, HashSecret, KeyId, Kind, Operation, Scope,
        Sequence, SessionId, StampedCommand, SubscriptionChange,
    };
    use flotilla_types::{Index, LogTime, NodeId};

    const SESSION: SessionId = SessionId(1);

    fn put(cache: &mut Cache, number: u64, key: &'static str, value: &'static str) {
        let key = key.into();
        let value = value.into();
        let apply = Command::Apply(Apply {
            session: SESSION,
            sequence: Sequence(number),
            acknowledged: Sequence(number),
            operation: Operation::Put {
                key,
                value,
                ttl: None,
            },
        });
        cache.apply(Index(number + 1), &StampedCommand::without_stamp(apply));
    }

    fn subscribe(cache: &mut Cache, name: &'static str) {
        let change = SubscriptionChange::Add {
            server: NodeId(1),
            subscriber: 1,
            scope: Scope::Channel,
            names: vec![name.into()],
        };
        cache
            .state
            .subscriptions
            .change(SESSION, &change, 10)
            .unwrap();
    }

    /// Lets the key with id 2 have a hash with these fields.
    fn set_hash(cache: &mut Cache, fields: impl Iterator<Item = u32>, value: &str) {
        let mut hash = Collection::new(Kind::Hash);
        for field in fields {
            hash.put(&field.to_le_bytes(), value.as_bytes());
        }
        let store = &mut cache.state.store;
        store.update(KeyId(2), |cached| {
            cached.separate_value = Some(SeparateValue::Collection(hash).into())
        });
    }

    fn filled(secret: HashSecret) -> Cache {
        let mut cache = Cache::with_secret(Config::default(), secret);
        let open = StampedCommand::without_stamp(Command::OpenSession);
        cache.apply(Index(1), &open);
        put(&mut cache, 1, "a", "1");
        put(&mut cache, 2, "hash", "");
        put(&mut cache, 3, "b", "2");
        set_hash(&mut cache, 0..1_000, "v");
        cache.state.scripts.keep(b"name", b"return 1", true);
        subscribe(&mut cache, "news");
        cache
    }

    fn digest(cache: &Cache) -> u64 {
        FrozenContents::of(cache).read(u64::MAX).unwrap()
    }

    /// Servers of different releases compare this digest.
    #[test]
    fn the_digest_of_level_3_never_changes() {
        assert_eq!(
            digest(&filled(HashSecret::default())),
            15_400_214_977_549_915_736
        );
    }

    #[test]
    fn it_depends_neither_on_the_secret_nor_on_the_shape_of_a_tree() {
        let mut other = filled(HashSecret([1, 2]));
        set_hash(&mut other, (0..1_000).rev(), "v");
        assert_eq!(digest(&other), digest(&filled(HashSecret::default())));
    }

    #[test]
    fn each_part_is_bounded_and_later_writes_do_not_count() {
        let mut cache = filled(HashSecret::default());
        let whole = digest(&cache);
        let mut frozen = FrozenContents::of(&cache);
        put(&mut cache, 4, "b", "3");
        set_hash(&mut cache, 0..1, "w");

        let mut parts = 0;
        let found = loop {
            let before = frozen.work();
            let found = frozen.read(500);
            assert!(frozen.work() - before < 500 + 3 * ROW_WORK);
            parts += 1;
            if let Some(found) = found {
                break found;
            }
        };

        assert!(found == whole && parts > 100, "{parts}");
    }

    #[test]
    fn each_kind_of_content_counts() {
        let changes: [fn(&mut Cache); 9] = [
            |_| {},
            |cache| {
                let store = &mut cache.state.store;
                store.update(KeyId(3), |cached| {
                    cached.overwrite(Content {
                        value: b"3",
                        version: cached.version,
                        expires: None,
                    });
                });
            },
            |cache| {
                cache
                    .state
                    .store
                    .update(KeyId(1), |cached| cached.version += 1);
            },
            |cache| {
                let store = &mut cache.state.store;
                store.update(KeyId(1), |cached| cached.expires = Some(LogTime(0)));
            },
            |cache| set_hash(cache, 0..1_000, "w"),
            |cache| set_hash(cache, 1..1_001, "v"),
            |cache| assert!(cache.forget_answer(SESSION, Sequence(3))),
            |cache| cache.state.scripts.keep(b"other", b"return 1", false),
            |cache| subscribe(cache, "other"),
        ];

        let digests = changes.map(|change| {
            let mut cache = filled(HashSecret::default());
            change(&mut cache);
            digest(&cache)
        });

        for (place, digest) in digests.iter().enumerate() {
            assert!(!digests[..place].contains(digest), "change {place}");
        }
    }
}
