//! Finds, writes and removes keys, and keeps versions, sizes, expiry and eviction in step.

use super::capacity::{Size, WhenFull};
use super::{Output, RemovalReason, Removed, State};
use crate::notification::KeyEvent;
use crate::store::{CachedKey, Content, LONG_BYTES, Patch, SeparateValue, key_hash};
use crate::{Answer, Collection, Config, KeyId, Kind, OldRule, Query, Refusal, TimeToLive};
use bytes::Bytes;
use flotilla_types::{CalendarTime, Duration, LogTime};
use std::borrow::Cow;
use std::sync::Arc;

/// An estimate of the bytes that a change copies, if a snapshot shares the collection.
const COPIED_BYTES: u64 = 512;

/// A key that was looked up for a write.
pub(super) struct WriteTarget<'a> {
    database: u8,
    key: &'a [u8],
    former: Former,
}

enum Former {
    Absent,
    Expired(KeyId),
    Live { id: KeyId, size: u64 },
}

/// What a write stores.
pub(super) enum NewValue<'a> {
    String(Cow<'a, [u8]>),
    Separate(Arc<SeparateValue>),
    /// A partial write of a long string. It holds the string in case the key itself is evicted to
    /// make room for the write.
    Patched(Arc<SeparateValue>, Patch<'a>),
}

impl<'a> NewValue<'a> {
    pub(super) fn patched(before: Option<&CachedKey>, patch: Patch<'a>) -> NewValue<'a> {
        if let Some(long) = before.and_then(CachedKey::long_string) {
            return NewValue::Patched(Arc::clone(long), patch);
        }
        let string = patch.applied_to(before.map_or(&[], CachedKey::value));
        if string.len() < LONG_BYTES {
            NewValue::String(string.into())
        } else {
            NewValue::Separate(SeparateValue::String(string).into())
        }
    }

    fn size(&self) -> u64 {
        match self {
            NewValue::String(string) => string.len() as u64,
            NewValue::Separate(value) => value.size(),
            NewValue::Patched(_, patch) => patch.len as u64,
        }
    }

    /// Returns the complete value for a [`CachedKey`]: as a string, or as a separate allocation.
    fn whole(self) -> (Cow<'a, [u8]>, Option<Arc<SeparateValue>>) {
        match self {
            NewValue::String(string) => (string, None),
            NewValue::Separate(value) => (Cow::default(), Some(value)),
            NewValue::Patched(long, patch) => (
                patch.applied_to(long.string().unwrap_or_default()).into(),
                None,
            ),
        }
    }
}

impl State {
    pub(super) fn expiry(&self, ttl: Option<TimeToLive>) -> Option<LogTime> {
        ttl.map(|ttl| self.time + Duration::micros(ttl.0))
    }

    /// Converts an expiry to log time, and checks it against `ttl_max`. A time in the past is
    /// accepted, and the key is gone at once.
    pub(super) fn expiry_at(&self, at: CalendarTime, config: &Config) -> Result<LogTime, Refusal> {
        let expires = self.calendar.unwrap_or_default().log_time(at);
        let given = expires.since(self.time).0;
        let limit = config.ttl_max.0;
        if given > limit {
            Err(Refusal::TimeToLiveTooLong { given, limit })
        } else {
            Ok(expires)
        }
    }

    /// Looks up a key for a write. Also returns its [`CachedKey`], unless that has expired.
    pub(super) fn find_for_write<'a>(
        &self,
        database: u8,
        key: &'a [u8],
    ) -> (WriteTarget<'a>, Option<&CachedKey>) {
        let found = self.store.find(database, key);
        let live = found
            .map(|(_, cached)| cached)
            .filter(|cached| !cached.is_expired(self.time));
        let former = match (found, live) {
            (None, _) => Former::Absent,
            (Some((id, _)), None) => Former::Expired(id),
            (Some((id, _)), Some(cached)) => Former::Live {
                id,
                size: cached.size(),
            },
        };
        (
            WriteTarget {
                database,
                key,
                former,
            },
            live,
        )
    }

    /// Looks up a key in database 0. Returns `None` if the key is absent or has expired.
    pub(super) fn live(&self, key: &[u8]) -> Option<(KeyId, &CachedKey)> {
        let found = self.store.find(0, key);
        found.filter(|(_, cached)| !cached.is_expired(self.time))
    }

    /// Looks up a key by its id. Returns `None` if the key is absent or has expired.
    pub(super) fn live_at(&self, id: KeyId) -> Option<&CachedKey> {
        let cached = self.store.get(id);
        cached.filter(|cached| !cached.is_expired(self.time))
    }

    pub(super) fn write(
        &mut self,
        target: WriteTarget<'_>,
        string: &[u8],
        version: u64,
        expires: Option<LogTime>,
        out: &mut Output,
    ) -> Result<(), Refusal> {
        let value = NewValue::String(string.into());
        self.write_value(target, value, version, expires, WhenFull::default(), out)
    }

    /// Stores a value under a key, and evicts to make room unless `when_full` defers that.
    pub(super) fn write_value(
        &mut self,
        target: WriteTarget<'_>,
        value: NewValue<'_>,
        version: u64,
        expires: Option<LogTime>,
        when_full: WhenFull,
        out: &mut Output,
    ) -> Result<(), Refusal> {
        let total_bytes = target.key.len() as u64 + value.size();
        let (more, overwritten) = match target.former {
            Former::Live { id, size } => (
                Size {
                    keys: 0,
                    bytes: total_bytes.saturating_sub(size),
                },
                Some(id),
            ),
            Former::Absent | Former::Expired(_) => (Size::of_key(total_bytes), None),
        };
        self.check_room(total_bytes, more, overwritten, when_full)?;

        // `written` bounds the memory that a snapshot keeps alive. Only the first patch of a long
        // string copies it, so later patches count only their growth.
        let mut is_counted = false;
        if matches!(value, NewValue::Patched(..))
            && !self.follows(OldRule::PartsCountAsWhole)
            && let Some(id) = overwritten
        {
            let is_first_patch = self.store.patched.insert(id);
            is_counted = !is_first_patch;
        }
        self.store.written +=
            Size::of_key(if is_counted { more.bytes } else { total_bytes }).memory();

        // A new write to an expired key gets a new id.
        let existing = match target.former {
            Former::Expired(id) => {
                self.remove_and_report(id, RemovalReason::Expired, out);
                None
            }
            Former::Live { id, .. } => {
                let evicted = !when_full.defers && self.make_room(more, overwritten, out);
                // The key itself may have been evicted.
                let stays = !evicted || self.store.get(id).is_some();
                stays.then_some(id)
            }
            Former::Absent => None,
        };

        if let Some(id) = existing {
            self.replace_value(id, value, version, expires);
        } else {
            if !when_full.defers {
                self.make_room(Size::of_key(total_bytes), None, out);
            }
            self.keys_created += 1;
            let id = KeyId(self.keys_created);
            let place = self.eviction.insert_by_expiry(
                id,
                key_hash(target.key),
                total_bytes,
                expires.is_some(),
            );
            let (string, separate_value) = value.whole();
            let content = Content {
                value: &string,
                version,
                expires,
            };
            let mut cached = CachedKey::new(target.database, target.key, content, place);
            cached.separate_value = cached.separate_value.or(separate_value);
            let is_new = self.store.insert(id, cached);
            debug_assert!(is_new, "{id} or its key was there already");
            self.notify(KeyEvent::NEW, target.database, target.key, out);
        }
        Ok(())
    }

    fn replace_value(
        &mut self,
        id: KeyId,
        value: NewValue<'_>,
        version: u64,
        expires: Option<LogTime>,
    ) {
        let mut former = None;
        let (cached, before) = if let NewValue::Patched(long, patch) = value {
            // Drop this reference first, or patching would copy the string.
            drop(long);
            let before = self.store.keys[id.0].size();
            self.store.patch(id, patch);
            let (cached, _) = self.store.update(id, |cached| {
                cached.version = version;
                cached.expires = expires;
            });
            (cached, before)
        } else {
            let (string, separate_value) = value.whole();
            self.store.update(id, |cached| {
                former = cached.overwrite(Content {
                    value: &string,
                    version,
                    expires,
                });
                cached.separate_value = cached.separate_value.take().or(separate_value);
            })
        };

        self.eviction
            .resize(id, cached.place, (before, cached.size()));
        cached.count_write(id, &mut self.eviction);
        if let Some(former) = former.as_deref().and_then(SeparateValue::collection) {
            former.discard(&mut self.store.garbage);
        }
    }

    /// Changes a collection in place. See [`Keyspace::change`](super::Keyspace::change). Returns
    /// the number of changes. Room is made afterwards, because the policy may evict this very key.
    pub(super) fn change<'e>(
        &mut self,
        id: KeyId,
        version: u64,
        growth: u64,
        when_full: WhenFull,
        change: &mut dyn FnMut(&mut Collection) -> &'e [&'static str],
        out: &mut Output,
    ) -> Result<u64, Refusal> {
        let cached = &self.store.keys[id.0];
        let size = cached.size();
        let dense = cached
            .collection()
            .filter(|collection| collection.is_dense());
        let was_dense = dense.is_some();
        let max_growth = growth + dense.map_or(0, Collection::size_jump);

        // Only the change itself shows whether a dense collection outgrows its mark. So if room
        // might be short, make the change in a copy, and check the size of that.
        let more = |bytes| Size { keys: 0, bytes };
        let mut changed_copy = None;
        match dense {
            _ if growth == 0 => {}
            None => self.check_room(size + growth, more(growth), Some(id), when_full)?,
            Some(_) if self.surely_has_room(size + max_growth, more(max_growth)) => {}
            Some(collection) => {
                let mut copy = collection.clone();
                let names = change(&mut copy);
                // Ask for at least a byte, so that a full cache refuses as for other collections.
                let needed = copy.size().saturating_sub(collection.size()).max(1);
                self.check_room(size + needed, more(needed), Some(id), when_full)?;
                changed_copy = Some((copy, names));
            }
        }

        let mut changes = 0;
        let mut exists = true;
        let mut events = None;
        let (cached, before) = self.store.try_update(id, |cached| {
            let Some(SeparateValue::Collection(collection)) =
                cached.separate_value.as_mut().map(Arc::make_mut)
            else {
                unreachable!("{id} has a collection");
            };
            let kind = collection.kind();
            let names = match changed_copy {
                Some((copy, names)) => {
                    *collection = copy;
                    names
                }
                None => change(collection),
            };
            events = Some(names.iter().map(move |name| KeyEvent::of(kind, name)));
            changes = core::mem::take(&mut collection.changes);
            exists = collection.exists();
            if changes > 0 {
                cached.version = version;
            }
        });

        let after = cached.size();
        debug_assert!(
            after <= before + max_growth,
            "{before} + {max_growth} < {after}"
        );
        self.eviction.resize(id, cached.place, (before, after));
        cached.place = self.eviction.access(id, cached.size_and_place());

        // The first change after a snapshot copies a packed collection whole, like a long string.
        let is_large_copy = was_dense && before > COPIED_BYTES && self.store.patched.insert(id);
        let copied = if is_large_copy { before } else { COPIED_BYTES };
        self.store.written += growth.max(after.saturating_sub(before)) + copied;

        if changes > 0 {
            self.store.note_change(id);
        }
        for event in events.into_iter().flatten() {
            self.notify_by_id(event, id, out);
        }
        if !exists {
            self.notify_by_id(KeyEvent::DEL, id, out);
            self.remove(id);
        } else if after > before && !when_full.defers {
            self.make_room(Size::default(), Some(id), out);
        }
        Ok(changes)
    }

    /// Deletes a key. Returns whether the key existed.
    pub(super) fn delete(&mut self, database: u8, key: &[u8], out: &mut Output) -> bool {
        let Some((id, cached)) = self.store.find(database, key) else {
            return false;
        };
        let is_expired = cached.is_expired(self.time);
        if is_expired {
            self.remove_and_report(id, RemovalReason::Expired, out);
        } else {
            self.remove(id);
        }
        !is_expired
    }

    /// Removes a key and reports it in `out`.
    pub(super) fn remove_and_report(&mut self, id: KeyId, why: RemovalReason, out: &mut Output) {
        if let Some(removed) = self.remove(id) {
            let is_expiry = why == RemovalReason::Expired;
            self.store.note_unasked_removal(id, &removed, is_expiry);
            let size = removed.size();
            let key = Bytes::copy_from_slice(removed.key());
            out.removed.push(Removed { key, size, why });
            let event = match why {
                RemovalReason::Expired => KeyEvent::EXPIRED,
                RemovalReason::Evicted(_) | RemovalReason::EvictedByModel => KeyEvent::EVICTED,
            };
            self.notify(event, removed.database(), removed.key(), out);

            let kind = removed.collection().map(Collection::kind);
            let is_queue = matches!(kind, Some(Kind::List | Kind::Stream));
            self.store.evicted_queues += u64::from(is_queue && removed.expires.is_none());
        }
    }

    pub(super) fn remove(&mut self, id: KeyId) -> Option<CachedKey> {
        self.eviction.remove(id, &mut self.store.keys);
        let removed = self.store.remove(id)?;
        if let Some(removals) = &mut self.removals {
            removals.add(id, &removed);
        }
        Some(removed)
    }

    pub(super) fn touch(
        &mut self,
        key: &Bytes,
        expires: Option<LogTime>,
        out: &mut Output,
    ) -> Answer {
        let Some((id, before)) = self.live(key) else {
            return Answer::Touched { existed: false };
        };
        if expires.is_some() {
            self.notify(KeyEvent::EXPIRE, 0, key, out);
        } else if before.expires.is_some() {
            self.notify(KeyEvent::PERSIST, 0, key, out);
        }

        let (cached, _) = self.store.update(id, |cached| cached.expires = expires);
        cached.count_write(id, &mut self.eviction);
        Answer::Touched { existed: true }
    }

    pub(super) fn record_uses(&mut self, query: &Query) {
        for key in query.keys() {
            if let Some((id, _)) = self.live(key) {
                self.record_use(id);
            }
        }
    }

    /// Tells the eviction policy that a key was used, unless it has been removed.
    pub(crate) fn record_use(&mut self, id: KeyId) {
        let keys = &mut self.store.keys;
        let Some(cached) = keys.get(id.0) else {
            return;
        };
        let place = self.eviction.access(id, cached.size_and_place());
        // `get_mut` copies tree nodes that a clone of the cache shares, so call it only for a real
        // change.
        if place != cached.place {
            keys.get_mut(id.0).expect("it was just found").place = place;
        }
    }
}
