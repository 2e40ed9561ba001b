//! The scripts that the cluster keeps for EVALSHA.

use bytes::Bytes;
use flotilla_types::Map;

/// The limits of the script cache. Beyond them, the oldest scripts are dropped: first those of
/// EVAL, then those of SCRIPT LOAD. The limits change only with the cluster's level.
const MAX_SCRIPTS: usize = 10_000;
const MAX_BYTES: u64 = 32 << 20;

/// The order in which scripts are dropped: whether SCRIPT LOAD added one, then its serial number.
pub(crate) type Rank = (bool, u64);

/// The replicated script cache. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Scripts {
    /// Each script's rank and source, by name.
    sources: Map<Bytes, (Rank, Bytes)>,
    names: Map<Rank, Bytes>,
    bytes: u64,
    /// How many were ever kept.
    pub(crate) kept: u64,
}

impl Scripts {
    #[must_use]
    pub fn get(&self, name: &[u8]) -> Option<&Bytes> {
        self.sources.get(name).map(|(_, source)| source)
    }

    #[must_use]
    pub fn count(&self) -> usize {
        self.sources.len()
    }

    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Adds a script, and drops old ones to make room. `is_loaded` says that it comes from SCRIPT
    /// LOAD.
    pub(crate) fn keep(&mut self, name: &[u8], source: &[u8], is_loaded: bool) {
        match self.sources.get(name) {
            Some(((was_loaded, _), _)) if *was_loaded || !is_loaded => return,
            _ => self.remove(name),
        }
        while (self.count() >= MAX_SCRIPTS || self.bytes + source.len() as u64 > MAX_BYTES)
            && let Some((_, oldest)) = self.names.first()
        {
            self.remove(&oldest.clone());
        }
        self.kept += 1;
        self.restore(name, source, (is_loaded, self.kept));
    }

    /// Inserts a script with a given rank. Returns whether name and rank are new.
    pub(crate) fn restore(&mut self, name: &[u8], source: &[u8], rank: Rank) -> bool {
        let name = Bytes::copy_from_slice(name);
        self.bytes += source.len() as u64;
        self.names.insert(rank, name.clone()).is_none()
            && self
                .sources
                .insert(name, (rank, Bytes::copy_from_slice(source)))
                .is_none()
    }

    fn remove(&mut self, name: &[u8]) {
        if let Some((rank, source)) = self.sources.remove(name) {
            self.names.remove(&rank);
            self.bytes -= source.len() as u64;
        }
    }

    /// Returns the first script from this rank on, with its name and its source.
    pub(crate) fn first_from(&self, from: Rank) -> Option<(Rank, &[u8], &[u8])> {
        let (rank, name) = self.names.range(from..).next()?;
        Some((*rank, name, self.get(name)?))
    }
}
