//! What a script needs in order to be one step: undo, and no eviction in between.

use super::{Access, Keyspace};
use flotilla_types::{Fingerprint, Level};

/// Of the sources that count as compiled within one entry. An engine can keep that much.
const COMPILED_BYTES: usize = 256 << 10;

/// The scripts that the present entry has compiled.
#[derive(Debug, Default)]
pub(in crate::state) struct Compiled {
    names: std::collections::BTreeSet<u64>,
    bytes: usize,
}

impl Keyspace<'_> {
    /// Undoes all changes if `change` fails.
    pub fn all_or_nothing<T, E>(
        &mut self,
        change: impl FnOnce(&mut Keyspace<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let Access::Write(state, out, _) = &self.access else {
            return change(self);
        };
        let (before, removed) = ((*state).clone(), out.removed.len());
        let (used, notices) = (self.used.get_mut().len(), self.notices.len());
        change(self).inspect_err(|_| {
            self.notices.truncate(notices);
            self.used.get_mut().truncate(used);
            let (state, out, _) = self.writable();
            *state = before;
            out.removed.truncate(removed);
        })
    }

    /// Whether the cache is above a limit, its policy can't bring it back, and no excess is allowed.
    #[must_use]
    pub fn is_over_limit(&self) -> bool {
        !self.when_full.exceeds && self.state().is_over_limit()
    }

    /// From here on, no write is refused for lack of room under a policy that refuses. The caller keeps the cache
    /// within a bound, by [`Keyspace::beyond_excess`].
    pub fn allow_excess(&mut self) {
        self.when_full.exceeds = true;
    }

    /// Nothing is evicted until the command has ended. The caller keeps the same bound.
    pub fn defer_eviction(&mut self) {
        self.when_full.defers = true;
    }

    /// By how many bytes the cache is above a limit plus the [excess](crate::MIN_EXCESS) that it allows.
    #[must_use]
    pub fn beyond_excess(&self) -> u64 {
        self.state().beyond_excess()
    }

    /// Whether this entry has paid for compiling the script. What a server has cached does not count.
    #[must_use]
    pub fn has_compiled(&self, name: &str) -> bool {
        self.compiled.names.contains(&Fingerprint::of(name))
    }

    pub fn note_compiled(&mut self, name: &str, source_bytes: usize) {
        let bytes = self.compiled.bytes + source_bytes;
        if self.level() >= Level::THREE
            && bytes <= COMPILED_BYTES
            && self.compiled.names.insert(Fingerprint::of(name))
        {
            self.compiled.bytes = bytes;
        }
    }
}
