//! Partial writes and moves of strings, as for SETRANGE and RENAME, which avoid copying a long
//! value.

use super::{Keyspace, WRITE_WORK};
use crate::state::keys::NewValue;
use crate::store::Patch;
use crate::{CachedKey, OldRule, Refusal};
use flotilla_types::CalendarTime;

impl Keyspace<'_> {
    /// Counts the bytes that a command has `touched`. Only [`OldRule::PartsCountAsWhole`] counts
    /// the `whole` instead.
    pub fn count_part(&self, touched: usize, whole: usize) {
        self.count_bytes(if self.follows(OldRule::PartsCountAsWhole) {
            whole
        } else {
            touched
        });
    }

    /// Pads a string or an absent key with zeros to `len`, which is at least its length, and writes
    /// each part at its offset. Otherwise it is like [`Keyspace::set_value`].
    pub fn set_parts(
        &mut self,
        key: &[u8],
        len: usize,
        parts: &[(usize, &[u8])],
    ) -> Result<(), Refusal> {
        self.check_sizes(key, len)?;
        let patch = Patch { len, parts };
        let when_full = self.when_full;
        let (target, before) = self.state().find_for_write(self.database, key);
        let expires = before.and_then(|cached| cached.expires);
        let long = before.filter(|cached| cached.long_string().is_some());
        let touched = long.map_or(len, |cached| patch.bytes(cached.value().len()));
        self.count(WRITE_WORK);
        self.count_part(key.len() + touched, key.len() + len);
        let value = NewValue::patched(before, patch);
        let (state, out, index) = self.writable();
        let written = state.write_value(target, value, index.0, expires, when_full, out);
        written.map_err(|refusal| self.refuse(refusal))
    }

    /// Like [`Keyspace::set`], with the string of a key that was just deleted.
    pub fn set_moved(
        &mut self,
        key: &[u8],
        from: &CachedKey,
        expires: Option<CalendarTime>,
    ) -> Result<(), Refusal> {
        let at = self.log_time(expires);
        let when_full = self.when_full;
        let has_expired = at.is_some_and(|at| at <= self.now);
        let long = match from.long_string() {
            Some(long) if !has_expired => long,
            _ => return self.set(key, from.value(), expires),
        };

        self.check_sizes(key, from.value().len())?;
        self.count(WRITE_WORK);
        self.count_part(key.len(), key.len() + from.value().len());

        let (target, _) = self.state().find_for_write(self.database, key);
        let (state, out, index) = self.writable();
        let written = state.write_value(
            target,
            NewValue::Separate(long.clone()),
            index.0,
            at,
            when_full,
            out,
        );
        written.map_err(|refusal| self.refuse(refusal))
    }
}
