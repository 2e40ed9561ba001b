//! Types and functions that are kept only for callers of earlier releases. See `extensible.rs`.

use crate::internal::Convert;
use crate::mutants::{self, KnownBug, Mutants, Subject};
use serde::Serialize;

crate::released! {
    /// The injected bugs that release 0.2.0 has. [`KnownBug`] has all.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, strum::VariantArray)]
    #[serde(rename_all = "kebab-case")]
    pub enum Mutant from mutants::KnownBug;
}

impl Mutant {
    pub const ALL: &[Mutant] = <Mutant as strum::VariantArray>::VARIANTS;

    /// Returns the bug's name in scenario files.
    #[must_use]
    pub fn name(self) -> &'static str {
        KnownBug::from(self).name()
    }

    #[must_use]
    pub fn subject(self) -> Subject {
        KnownBug::from(self).subject()
    }

    #[must_use]
    pub fn description(self) -> &'static str {
        KnownBug::from(self).description()
    }

    /// Returns where the bug has happened, or who warns of it.
    #[must_use]
    pub fn source(self) -> &'static str {
        KnownBug::from(self).source()
    }
}

impl KnownBug {
    /// Tells whether released events can name this bug, which needs a [`Mutant`] for it.
    #[must_use]
    pub fn has_events(self) -> bool {
        Convert::<Mutant>::convert(self).is_some()
    }
}

impl Mutants {
    #[must_use]
    #[inline]
    pub fn has(self, mutant: Mutant) -> bool {
        self.is_on(mutant.into())
    }

    /// Returns the part of [`Mutants::bugs`] that release 0.2.0 has.
    pub fn iter(self) -> impl Iterator<Item = Mutant> {
        self.bugs().filter_map(Convert::convert)
    }
}

/// The same as [`slice::sort_by_key`]: items with equal keys keep their order.
pub fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    items.sort_by_key(key);
}
