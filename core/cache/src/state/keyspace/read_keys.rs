//! Collects the keys that read-only commands name, for client-side caching.

use super::{Access, Keyspace};
use crate::store::ReadKeys;
use bytes::Bytes;

impl Keyspace<'_> {
    /// Notes the keys of a read-only command, which its client may cache.
    pub fn note_reads<'k>(&mut self, keys: impl Iterator<Item = &'k Bytes>) {
        match (&mut self.access, &mut self.read_keys) {
            (Access::Write(state, ..), _) => state.store.note_reads(keys),
            (Access::Read(_), Some(read)) => keys.for_each(|key| read.add(key)),
            (Access::Read(_), None) => {}
        }
    }

    /// Runs a script outside the log. Also returns the keys that it has read, unless they are too
    /// many.
    pub fn with_read_keys<T>(
        &mut self,
        run: impl FnOnce(&mut Self) -> T,
    ) -> (T, Option<Vec<Bytes>>) {
        self.read_keys = Some(ReadKeys::default());
        let result = run(self);
        (result, self.read_keys.take().and_then(ReadKeys::finish))
    }
}
