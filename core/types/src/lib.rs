//! Types that all crates share: ids, log positions, time, settings, seeded randomness, digests, and
//! collections with cheap clones.
//!
//! Start with `ids.rs` and `time.rs`. Read the other parts as you need them:
//!
//! - Determinism: `rng.rs` draws seeded numbers, and `fingerprint.rs` hashes alike on every target.
//! - Data: `collections/` has ordered maps and lists, and `rope.rs` bytes that arrive in pieces.
//! - Settings: `settings.rs` declares them, `units.rs` parses values such as `64mb`, and `error.rs`
//!   and `toml_hints.rs` explain bad input.
//! - Compatibility: `level.rs` says which features a cluster may use, `release.rs` keeps the
//!   behavior of old scenarios, and `extensible.rs` lets released types grow.
//! - Teaching: `mutants.rs` switches injected bugs on, and `custom_rules.rs` replaces Raft's rules.
//! - Files: `file_kinds.rs` recognizes the kinds of files that commands read and write.
//! - Output: `words.rs` formats parts of sentences, and `terminal.rs` escapes untrusted text.
//!   `compact_text.rs` formats values for the transcripts of tests.

mod collections;
mod compact_text;
pub mod crc32c;
mod custom_rules;
mod error;
mod extensible;
mod file_kinds;
mod fingerprint;
mod ids;
mod level;
mod mutants;
mod release;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod rng;
mod rope;
mod settings;
#[doc(hidden)]
pub mod terminal;
mod time;
mod toml_hints;
mod units;
#[doc(hidden)]
#[doc(alias = "formatting")]
pub mod words;

pub use collections::{List, Map, NumberMap, Set, SmallMap, SmallSet, prefetch};
pub use custom_rules::{Expression, ExpressionError, RuleKind, Rules};
pub use error::{ConfigError, check_range, nearest};
pub use fingerprint::Fingerprint;
pub use ids::{Address, ClusterId, Incarnation, Index, NodeId, Position, Term};
pub use level::Level;
pub use mutants::{KnownBug, Mutants, Subject};
#[allow(deprecated)]
pub use released::{Mutant, sort_by_key};
pub use rng::Rng;
pub use rope::Rope;
pub use settings::prose;
pub use settings::{Setting, SettingKind, SettingValue, Settings};
pub use time::{CalendarTime, Duration, DurationError, Instant, LogTime, earlier};

// Cargo doesn't notice that a clone was moved or copied, so tests would keep using the original's
// files and programs. This variable has the clone's path. When it changes, Cargo rebuilds this
// crate, and with it all that depend on it.
const _: Option<&str> = option_env!("FLOTILLA_CLONE");

/// For the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::collections::remove_and_shrink;
    pub use crate::error::{did_you_mean, misplaced, similar};
    pub use crate::extensible::{Convert, Convertible, convert_all, field};
    pub use crate::fingerprint::StableHash;
    pub use crate::release::{FormerBehavior, HEADER, Release};
    pub use crate::settings::ValueKind;
    pub use crate::toml_hints::cause_of_syntax_error;
    pub use crate::with_header;

    pub mod compact_text {
        pub use crate::compact_text::{fields, text};
    }

    pub mod files {
        pub use crate::file_kinds::*;
    }

    pub mod units {
        pub use crate::units::*;
    }
}
