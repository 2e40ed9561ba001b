//! Types that all crates share: ids, log positions, time, settings, seeded randomness, digests, and
//! collections with cheap clones.
//!
//! Start with `ids.rs` and `time.rs`. Read the other parts as you need them:
//!
//! - Determinism: `rng.rs` draws seeded numbers, and `fingerprint.rs` hashes alike on every target.
//! - Data: `collections/` has ordered maps and lists, and `rope.rs` bytes that arrive in pieces.
//! - Settings: `settings.rs` declares them, `units.rs` parses values such as `64mb`, and `error.rs`
//!   and `toml_hints.rs` explain bad input.
//! - Compatibility: `level.rs` says which features a cluster may use, and `header.rs` has the first
//!   line of a scenario at the newest level.
//! - Teaching: `injected_bugs.rs` switches injected bugs on, and `custom_rules.rs` replaces Raft's
//!   rules.
//! - Files: `file_kinds.rs` recognizes the kinds of files that commands read and write.
//! - Output: `words.rs` formats parts of sentences, and `terminal.rs` escapes untrusted text.
//!   `compact_text.rs` formats values for the transcripts of tests.

mod collections;
pub mod compact_text;
pub mod crc32c;
mod custom_rules;
mod error;
pub mod file_kinds;
mod fingerprint;
mod header;
mod ids;
mod injected_bugs;
mod level;
mod rng;
mod rope;
mod settings;
pub mod terminal;
mod time;
mod toml_hints;
pub mod units;
#[doc(alias = "formatting")]
pub mod words;

pub use collections::{List, Map, NumberMap, Set, SmallMap, SmallSet, prefetch, remove_and_shrink};
pub use custom_rules::{Expression, ExpressionError, RuleKind, Rules};
pub use error::{ConfigError, check_range, did_you_mean, misplaced, nearest, similar};
pub use fingerprint::{Fingerprint, StableHash};
pub use header::HEADER;
pub use ids::{Address, ClusterId, Incarnation, Index, NodeId, Position, Term};
pub use injected_bugs::{InjectedBug, Mutants, Subject};
pub use level::Level;
pub use rng::Rng;
pub use rope::Rope;
pub use settings::{Setting, SettingKind, SettingValue, Settings, prose};
pub use time::{CalendarTime, Duration, DurationError, Instant, LogTime, earlier};
pub use toml_hints::cause_of_syntax_error;

// Cargo doesn't notice that a clone was moved or copied, so tests would keep using the original's
// files and programs. This variable has the clone's path. When it changes, Cargo rebuilds this
// crate, and with it all that depend on it.
const _: Option<&str> = option_env!("FLOTILLA_CLONE");
