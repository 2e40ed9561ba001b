//! Snapshots of the cache, written and read piece by piece.
//!
//! A snapshot is a format number and rows: the head, the settings, the keys with their metadata
//! (the one that came first is first), the sessions in order, what eviction remembers of keys that
//! left (*remnants*), the scripts, the subscriptions, and the end. Each row is its length in four
//! bytes, little-endian, followed by its postcard encoding. Indexes that the rows determine, such
//! as the order of expiry, are not stored. Equal states give equal bytes, whatever the size of the
//! pieces.
//!
//! [`SnapshotWriter`] has a clone of all that it writes, which shares its structure with the cache,
//! and encodes only what the next piece needs. [`SnapshotReader`] buffers at most one incomplete
//! row.

mod collections;
mod legacy;

use super::collection::{Collection, Encoding, Kind, StreamId};
use super::command::{KeyId, SessionId};
use super::config::Config;
use super::eviction::{Cursor, Eviction, Kept, Remnant};
use super::key_index::HashSecret;
use super::level::{Calendar, NamedSettings};
use super::policy::EvictionPolicy;
use super::scripts::Rank;
use super::session::ClientSession;
use super::state::{Cache, State};
use super::state::{Limits, Removals};
use super::store::{CachedKey, DATABASES, SeparateValue, Store, key_hash, keys_after};
use crate::{OldRule, UNFOUNDED};
use bytes::Bytes;
use collections::{ItemWriter, OpenKey};
use flotilla_types::{Level, LogTime, NumberMap};
use serde::{Deserialize, Serialize, Serializer};
use std::sync::Arc;

/// Level n uses the format with this number plus n. So a snapshot's format stores the level, and a
/// release refuses the snapshots of a level that it lacks.
const FORMAT_BASE: u16 = 4;

fn format_of(level: Level) -> u16 {
    FORMAT_BASE + u16::from(level.number())
}

/// Returns the level of a format, or `None` if this version does not read the format.
fn level_of(format: u16) -> Option<Level> {
    match format {
        legacy::FORMAT | legacy::ORDERED_BY_KEY => Some(UNFOUNDED),
        _ => Level::new(u8::try_from(format.checked_sub(FORMAT_BASE)?).ok()?),
    }
}

/// How many restored keys are inserted together, so that their cache misses overlap. See
/// [`Store::prefetch`].
const KEYS_AT_ONCE: usize = 128;

/// One row of a snapshot. Format 3 has other types for `E`, `K` and `N`.
#[derive(Serialize, Deserialize)]
enum Row<'a, E = Box<Eviction>, K = Kept, N = u64> {
    Head {
        time: LogTime,
        capacity: u64,
        keys_created: u64,
        eviction: E,
    },
    Key {
        #[serde(borrow)]
        key: KeyRow<'a>,
        kept: K,
    },
    Session(SessionId, ClientSession),
    Remnant(Remnant),
    /// The last row, with the number of keys.
    End(N),
    /// The replicated settings. This row follows the head, once the cache has a founding.
    Settings(Calendar, NamedSettings),
    /// A key of another database than 0.
    KeyIn {
        database: u8,
        #[serde(borrow)]
        key: KeyRow<'a>,
        kept: K,
    },
    /// The removed keys that WATCH remembers. This row follows the settings once a Redis command
    /// was applied. `scripts` counts all that were ever kept.
    Commands {
        removed: Vec<(u64, u64)>,
        forgotten: u64,
        scripts: u64,
    },
    Script {
        rank: Rank,
        #[serde(serialize_with = "as_bytes")]
        name: &'a [u8],
        #[serde(serialize_with = "as_bytes")]
        source: &'a [u8],
    },
    /// A key without a value. Its `len` items and records follow.
    Collection {
        database: u8,
        #[serde(borrow)]
        key: KeyRow<'a>,
        kept: K,
        kind: Kind,
        last_id: StreamId,
        len: u64,
    },
    Item {
        #[serde(serialize_with = "as_bytes")]
        name: &'a [u8],
        #[serde(serialize_with = "as_bytes")]
        value: &'a [u8],
    },
    Subscription {
        #[serde(serialize_with = "as_bytes")]
        key: &'a [u8],
        server: u64,
    },
    /// A part of a stream's groups.
    Record {
        section: u64,
        #[serde(serialize_with = "as_bytes")]
        name: &'a [u8],
        #[serde(serialize_with = "as_bytes")]
        value: &'a [u8],
    },
    /// The encoding of a compact collection. It precedes the items.
    Encoding(Encoding),
    /// The mark of a dense collection. It precedes the items.
    Dense,
}

#[derive(Serialize, Deserialize)]
struct KeyRow<'a> {
    #[serde(serialize_with = "as_bytes")]
    key: &'a [u8],
    id: KeyId,
    #[serde(serialize_with = "as_bytes")]
    value: &'a [u8],
    version: u64,
    expires: Option<LogTime>,
}

/// Serializes a slice in one call. Serde would write its bytes one by one.
fn as_bytes<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
    to.serialize_bytes(bytes)
}

/// The next row to encode.
#[derive(Clone, Debug, PartialEq, Eq)]
enum NextRow {
    Head,
    /// The keys after this id.
    Keys(KeyId),
    /// The items of this key.
    Items(KeyId),
    Sessions(Option<SessionId>),
    Remnants(Cursor),
    /// The scripts from this rank on.
    Scripts(Rank),
    /// The subscriptions from this key on.
    Subscriptions(Vec<u8>),
    End,
    Nothing,
}

/// Writes a snapshot of the cache as it was at the call of [`SnapshotWriter::new`].
#[derive(Clone, Debug)]
pub struct SnapshotWriter {
    /// The state without its store. A snapshot needs no key index, and while it shared one, each
    /// new key would copy a shard of it.
    state: State,
    /// The keys. A collection moves from here to `items` when it is written.
    keys: NumberMap<CachedKey>,
    key_count: u64,
    /// The total size of keys and values.
    bytes: usize,
    items: ItemWriter,
    config: Config,
    next_row: NextRow,
    /// Rows that are being encoded.
    rest: Vec<u8>,
    /// Encoded bytes that no piece has contained yet. A long row is not copied for each piece.
    encoded: Bytes,
}

impl SnapshotWriter {
    /// Clones the state; encodes nothing yet.
    #[must_use]
    pub fn new(cache: &Cache) -> SnapshotWriter {
        let format = format_of(cache.level());
        SnapshotWriter {
            state: State {
                store: Store::default(),
                ..cache.state.clone()
            },
            keys: NumberMap::clone(&cache.state.store.keys),
            key_count: cache.len() as u64,
            bytes: cache.bytes() as usize,
            items: ItemWriter::default(),
            next_row: NextRow::Head,
            config: cache.config.clone(),
            rest: format.to_le_bytes().into(),
            encoded: Bytes::new(),
        }
    }

    /// Returns the next piece, of `max_bytes` unless it is the last one; `None` after that. Encodes
    /// at most one row or one small collection beyond its end.
    pub fn next_piece(&mut self, max_bytes: usize) -> Option<Bytes> {
        let max_bytes = max_bytes.max(1);
        if self.encoded.len() < max_bytes {
            // Reserve an eighth more for the row that ends beyond the piece, so that the buffer
            // seldom has to grow.
            self.rest.reserve(max_bytes.min(self.bytes) / 8 * 9);
            self.rest.extend_from_slice(&self.encoded);
            while self.rest.len() < max_bytes && self.next_row != NextRow::Nothing {
                self.encode_rows(max_bytes);
            }
            self.encoded = core::mem::take(&mut self.rest).into();
        }
        let piece = self.encoded.split_to(max_bytes.min(self.encoded.len()));
        (!piece.is_empty()).then_some(piece)
    }

    /// Tells whether the last piece was returned.
    #[must_use]
    pub fn is_done(&self) -> bool {
        self.next_row == NextRow::Nothing && self.encoded.is_empty()
    }

    /// Encodes rows of one kind until `rest` has `max_bytes` bytes.
    fn encode_rows(&mut self, max_bytes: usize) {
        let state = &self.state;
        match &self.next_row {
            NextRow::Head => {
                let head = Row::Head {
                    time: state.time,
                    capacity: state.capacity,
                    keys_created: state.keys_created,
                    eviction: Box::new(state.eviction.clone()),
                };
                encode(&head, &mut self.rest);

                if let Some(calendar) = state.calendar {
                    encode(
                        &Row::Settings(calendar, state.settings(&self.config).stored()),
                        &mut self.rest,
                    );
                }
                if let Some(Removals { keys, forgotten }) = &state.removals {
                    let row = Row::Commands {
                        removed: keys.iter().map(|(id, key)| (id, *key)).collect(),
                        forgotten: *forgotten,
                        scripts: state.scripts.kept,
                    };
                    encode(&row, &mut self.rest);
                }

                self.next_row = NextRow::Keys(KeyId(0));
            }
            NextRow::Keys(last) => {
                let mut next = NextRow::Sessions(None);
                for (id, cached) in keys_after(&self.keys, *last) {
                    let key = KeyRow {
                        key: cached.key(),
                        id,
                        value: cached.value(),
                        version: cached.version,
                        expires: cached.expires,
                    };
                    let kept = state.eviction.kept(id, cached.place);
                    let row = match (cached.database(), cached.collection()) {
                        (0, None) => Row::Key { key, kept },
                        (database, None) => Row::KeyIn {
                            database,
                            key,
                            kept,
                        },
                        (database, Some(collection)) => Row::Collection {
                            database,
                            key,
                            kept,
                            kind: collection.kind(),
                            last_id: collection.last_id(),
                            len: collection.rows() as u64,
                        },
                    };
                    encode(&row, &mut self.rest);

                    if let Some(collection) = cached.collection() {
                        self.items = ItemWriter::begin(collection, &mut self.rest);
                        next = NextRow::Items(id);
                        break;
                    }
                    if self.rest.len() >= max_bytes {
                        next = NextRow::Keys(id);
                        break;
                    }
                }

                if let NextRow::Items(id) = next {
                    self.keys.remove(id.0);
                }
                self.next_row = next;
            }
            NextRow::Items(id) => {
                let has_encoded = self.items.encode_item(&mut self.rest);
                if !has_encoded {
                    self.next_row = NextRow::Keys(*id);
                }
            }
            NextRow::Sessions(last) => {
                let mut next = NextRow::Remnants(Cursor::START);
                for (id, session) in state.sessions.after(*last) {
                    encode(&Row::Session(id, session.clone()), &mut self.rest);
                    if self.rest.len() >= max_bytes {
                        next = NextRow::Sessions(Some(id));
                        break;
                    }
                }
                self.next_row = next;
            }
            NextRow::Remnants(cursor) => match state.eviction.remnant(*cursor) {
                Some((next, remnant)) => {
                    encode(&Row::Remnant(remnant), &mut self.rest);
                    self.next_row = NextRow::Remnants(next);
                }
                None if state.scripts.count() > 0 => {
                    self.next_row = NextRow::Scripts(Rank::default())
                }
                None => self.next_row = NextRow::Subscriptions(Vec::new()),
            },
            NextRow::Scripts(from) => match state.scripts.first_from(*from) {
                Some((rank, name, source)) => {
                    encode(&Row::Script { rank, name, source }, &mut self.rest);
                    let (is_loaded, number) = rank;
                    self.next_row = NextRow::Scripts((is_loaded, number + 1));
                }
                None => self.next_row = NextRow::Subscriptions(Vec::new()),
            },
            NextRow::Subscriptions(from) => match state.subscriptions.first_from(from.clone()) {
                Some((key, server)) => {
                    encode(&Row::Subscription { key, server }, &mut self.rest);
                    // Appending a zero byte gives the smallest key after this one.
                    self.next_row = NextRow::Subscriptions([key, &[0]].concat());
                }
                None => self.next_row = NextRow::End,
            },
            NextRow::End => {
                encode(&Row::End(self.key_count), &mut self.rest);
                self.next_row = NextRow::Nothing;
            }
            NextRow::Nothing => {}
        }
    }
}

fn encode(row: &Row<'_>, out: &mut Vec<u8>) {
    let start = out.len() + size_of::<u32>();
    out.extend_from_slice(&[0; size_of::<u32>()]);
    postcard::serialize_with_flavor(row, &mut *out).expect("every row can be encoded");
    let len = u32::try_from(out.len() - start).expect("configured limits bound every row");
    out[start - size_of::<u32>()..start].copy_from_slice(&len.to_le_bytes());
}

/// Reads a snapshot piece by piece.
#[derive(Clone, Debug)]
pub struct SnapshotReader {
    cache: Cache,
    /// Keys that were read, and are not in the store yet.
    keys: Vec<(KeyId, CachedKey)>,
    /// The collection whose items are being read.
    open: Option<OpenKey>,
    /// The beginning of an incomplete row.
    rest: Vec<u8>,
    rows: u64,
    stage: Stage,
    format: u16,
}

/// The kind of the latest row. Rows must come in this order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Format,
    Nothing,
    Head,
    Settings,
    Commands,
    /// Keys may come in any order among themselves, as may remnants and scripts. Duplicates are
    /// refused when they are inserted.
    Key,
    Session(SessionId),
    Remnant,
    Script,
    Subscription,
    End,
}

impl SnapshotReader {
    #[must_use]
    pub fn new(config: Config) -> SnapshotReader {
        SnapshotReader::with_secret(config, HashSecret::default())
    }

    #[must_use]
    pub fn with_secret(config: Config, secret: HashSecret) -> SnapshotReader {
        SnapshotReader {
            cache: Cache::with_secret(config, secret),
            rest: Vec::new(),
            keys: Vec::new(),
            open: None,
            rows: 0,
            stage: Stage::Format,
            format: format_of(Level::NEWEST),
        }
    }

    /// Reads the next piece of the snapshot.
    ///
    /// # Errors
    /// The bytes are not what the writer wrote there. The reader is useless then.
    pub fn push(&mut self, piece: &[u8]) -> Result<(), RestoreError> {
        if self.rest.is_empty() {
            let read = self.read(piece)?;
            self.rest.extend_from_slice(&piece[read..]);
        } else {
            self.rest.extend_from_slice(piece);
            let pending = core::mem::take(&mut self.rest);
            let read = self.read(&pending)?;
            self.rest = pending;
            self.rest.drain(..read);
        }
        Ok(())
    }

    /// Returns the cache after the last piece.
    ///
    /// # Errors
    /// Rows are missing or contradict each other.
    pub fn finish(self) -> Result<Cache, RestoreError> {
        if self.stage != Stage::End || !self.rest.is_empty() {
            return Err(RestoreError::CutShort { rows: self.rows });
        }
        let fits =
            self.cache.bytes() <= self.cache.capacity() || self.cache.policy().nearest().refuses();
        let has_settings = self.cache.calendar().is_some();
        let needs_settings = !self.cache.follows(OldRule::LocalSettings);
        let is_policy_consistent = self.cache.state.eviction.is_consistent()
            && self.cache.parameters().is_some() == self.cache.wants_parameters()
            && self.cache.state.eviction.is_volatile_lru()
                == (self.cache.policy() == EvictionPolicy::VolatileLru);
        if !fits || has_settings != needs_settings || !is_policy_consistent {
            return Err(RestoreError::Contradiction);
        }
        Ok(self.cache)
    }

    /// Reads all complete rows and returns their length.
    fn read(&mut self, bytes: &[u8]) -> Result<usize, RestoreError> {
        let mut read = 0;
        if self.stage == Stage::Format {
            let Some(format) = bytes.first_chunk() else {
                return Ok(0);
            };
            let given = u16::from_le_bytes(*format);
            self.cache.state.level = level_of(given).ok_or(RestoreError::Format { given })?;
            self.format = given;
            self.stage = Stage::Nothing;
            read = format.len();
        }

        while let Some((len, behind)) = bytes[read..].split_first_chunk() {
            let len = u32::from_le_bytes(*len) as usize;
            let Some(row) = behind.get(..len) else {
                break;
            };
            self.rows += 1;
            self.read_row(row)
                .ok_or(RestoreError::Row { row: self.rows })?;
            read += size_of::<u32>() + len;
            if self.keys.len() == KEYS_AT_ONCE {
                self.store_keys()?;
            }
        }

        self.store_keys()?;
        Ok(read)
    }

    fn keys_read(&self) -> usize {
        self.cache.len() + self.keys.len()
    }

    fn store_keys(&mut self) -> Result<(), RestoreError> {
        let are_new = self.cache.state.store.insert_all(&mut self.keys);
        are_new.then_some(()).ok_or(RestoreError::Contradiction)
    }

    /// Reads a row; `None` if it cannot come here.
    fn read_row(&mut self, row: &[u8]) -> Option<()> {
        let (row, rest) = match self.format {
            legacy::FORMAT => legacy::read(row, self.keys_read())?,
            _ => postcard::take_from_bytes::<Row>(row).ok()?,
        };

        let stage = match &row {
            Row::Head { .. } => Stage::Head,
            Row::Key { .. }
            | Row::KeyIn { .. }
            | Row::Collection { .. }
            | Row::Encoding(_)
            | Row::Dense
            | Row::Item { .. }
            | Row::Record { .. } => Stage::Key,
            Row::Commands { .. } => Stage::Commands,
            Row::Script { .. } => Stage::Script,
            Row::Subscription { .. } => Stage::Subscription,
            Row::Session(id, _) => Stage::Session(*id),
            Row::Remnant(_) => Stage::Remnant,
            Row::End(_) => Stage::End,
            Row::Settings(..) => Stage::Settings,
        };

        // Rows come in the order of `Stage`, and items only within their collection.
        let is_valid_repeat = stage == self.stage
            && matches!(
                stage,
                Stage::Key | Stage::Remnant | Stage::Script | Stage::Subscription
            );
        let has_head = stage == Stage::Head || self.stage >= Stage::Head;
        let is_expected = self.open.is_some()
            == matches!(
                row,
                Row::Encoding(_) | Row::Dense | Row::Item { .. } | Row::Record { .. }
            );
        let is_in_order = stage > self.stage || is_valid_repeat;
        if !rest.is_empty() || !has_head || !is_expected || !is_in_order {
            return None;
        }

        self.stage = stage;
        self.restore(row).then_some(())
    }

    fn restore_key(&mut self, id: KeyId, cached: CachedKey, kept: Kept) -> bool {
        let state = &mut self.cache.state;
        let hash = key_hash(cached.key());
        let size = cached.size();
        let is_valid =
            (1..=state.keys_created).contains(&id.0) && cached.is_in_right_queue(&state.eviction);
        self.keys.push((id, cached));
        is_valid && state.eviction.restore(id, hash, size, kept)
    }

    /// Restores the open key if it has all its items.
    fn close_key(&mut self) -> bool {
        let is_complete = |open: &mut OpenKey| open.collection.rows() as u64 == open.len;
        let Some(mut open) = self.open.take_if(is_complete) else {
            return true;
        };

        let exists = open.collection.exists();
        open.cached.separate_value = Some(Arc::new(SeparateValue::Collection(open.collection)));
        exists && self.restore_key(open.id, open.cached, open.kept)
    }

    /// Adds the row to the cache; false if the row is impossible.
    fn restore(&mut self, row: Row<'_>) -> bool {
        let state = &mut self.cache.state;
        match row {
            Row::Head {
                time,
                capacity,
                keys_created,
                mut eviction,
            } => {
                // Keep the policy's stored capacity: `maxmemory` may have made it lower than the
                // cache's.
                if state.follows(OldRule::LocalSettings) {
                    eviction.set_capacity(capacity);
                }
                state.time = time;
                state.capacity = capacity;
                state.keys_created = keys_created;
                self.cache.config.capacity_bytes = capacity;
                self.cache.config.policy = eviction.kind();
                state.eviction = *eviction;
                true
            }
            Row::Key { key, kept } => self.restore_key(key.id, key.cached(0, &kept), kept),
            Row::KeyIn {
                database,
                key,
                kept,
            } => {
                (1..DATABASES).contains(&database)
                    && self.restore_key(key.id, key.cached(database, &kept), kept)
            }
            Row::Collection {
                database,
                key,
                kept,
                kind,
                last_id,
                len,
            } => {
                self.open = Collection::restored(kind, last_id).map(|collection| OpenKey {
                    id: key.id,
                    cached: key.cached(database, &kept),
                    kept,
                    collection,
                    len,
                });
                self.open.is_some()
                    && database < DATABASES
                    && key.value.is_empty()
                    && self.close_key()
            }
            Row::Encoding(encoding) => {
                let open = self.open.as_mut();
                !state.follows(OldRule::NoCompactCollections)
                    && open.is_some_and(|open| open.collection.restore_encoding(encoding))
            }
            Row::Dense => {
                let open = self.open.as_mut();
                open.is_some_and(|open| open.collection.restore_dense(state.level))
            }
            Row::Item { name, value } => {
                let open = self.open.as_mut();
                let restore = |collection: &mut Collection| collection.restore(name, value);
                open.is_some_and(|open| open.collection.change_at(state.level, restore))
                    && self.close_key()
            }
            Row::Record {
                section,
                name,
                value,
            } => {
                let open = self.open.as_mut();
                !state.follows(OldRule::NoStreamRecords)
                    && open.is_some_and(|open| open.collection.restore_record(section, name, value))
                    && self.close_key()
            }
            Row::Commands {
                removed,
                forgotten,
                scripts,
            } => {
                let removals = state.removals.insert(Removals {
                    forgotten,
                    ..Removals::default()
                });
                state.scripts.kept = scripts;
                // Refuse a counter so high that it could overflow later.
                scripts < u64::MAX / 2
                    && removed
                        .into_iter()
                        .all(|(id, key)| id > forgotten && removals.keys.insert(id, key).is_none())
            }
            Row::Script { rank, name, source } => {
                let (_, number) = rank;
                number <= state.scripts.kept
                    && state.removals.is_some()
                    && state.scripts.restore(name, source, rank)
            }
            Row::Subscription { key, server } => {
                let session = state.subscriptions.restore(key, server);
                session.is_some_and(|session| state.sessions.has(session))
            }
            Row::Session(id, session) => {
                let Some(session) = session.validated() else {
                    return false;
                };
                state.sessions.insert(id, session);
                true
            }
            Row::Remnant(remnant) => state.eviction.remember(&remnant),
            Row::End(keys) => keys == self.keys_read() as u64,
            Row::Settings(calendar, settings) => {
                state.calendar = Some(calendar);
                let current = state.settings(&self.cache.config);
                let Ok(settings) = current.with(state.level, &settings) else {
                    return false;
                };
                state.limits = Limits::of(&settings);
                self.cache.config = settings.config;
                true
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RestoreError {
    /// Another version wrote the snapshot, or it is something else.
    #[error(
        "it has format {given}, and this version reads {} to {}",
        legacy::FORMAT,
        format_of(Level::NEWEST)
    )]
    Format { given: u16 },
    /// The row is corrupt, out of order, or contradicts earlier rows.
    #[error("its row {row} is damaged or out of place")]
    Row {
        /// Counted from 1.
        row: u64,
    },
    /// The end is missing, or more bytes follow it.
    #[error("it does not end after its {rows} whole rows")]
    CutShort { rows: u64 },
    /// Each row is valid, but together they are not.
    #[error("its rows contradict each other")]
    Contradiction,
}

impl Cache {
    /// Returns the whole snapshot in one piece; equal states give equal bytes.
    #[must_use]
    pub fn snapshot(&self) -> Bytes {
        let mut writer = SnapshotWriter::new(self);
        writer.next_piece(usize::MAX).unwrap_or_default()
    }

    /// Reads what [`Cache::snapshot`] wrote.
    ///
    /// # Errors
    /// The bytes are corrupt or of another version.
    pub fn restore(config: Config, bytes: &[u8]) -> Result<Cache, RestoreError> {
        let mut reader = SnapshotReader::new(config);
        reader.push(bytes)?;
        reader.finish()
    }
}

#[cfg(test)]
mod tests;
