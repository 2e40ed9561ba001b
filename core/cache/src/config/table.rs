//! The replicated settings, one row each, under the level that they need.
//!
//! The rows are those of [`settings!`]. Lists of settings are stored in this order, so a new row
//! goes last, under a level that no release has. Below that level, a setting has its default.
//! `as "name"` gives a setting's alias, which is its name in Redis.

use crate::{FOUNDED, MAX_WORK, NotifyFlags, PolicyKind};
use flotilla_types::{Duration, Level, settings};
use std::collections::BTreeMap;

/// The highest value of [`Config::ttl_max`], which is 100 years. It means no limit for Redis
/// commands.
pub const HIGHEST_TTL_MAX: Duration = Duration::secs(36_600 * 86_400);

/// Declares both structs of settings. [`Config`] is encoded by position and can't grow, so the rows
/// under a level become fields of [`AddedConfig`].
macro_rules! cache_settings {
    (
        {$(
            $(#[doc = $base_doc:literal])*
            $base:ident $(as $base_alias:literal)?: $base_type:ty = $base_default:expr,
                in $base_range:expr $(, $base_unit:literal)? $(=> $serde:ident)?;
        )*}
        $($level:path {$(
            $(#[doc = $doc:literal])*
            $field:ident $(as $alias:literal)?: $type:ty = $default:expr
                $(, in $range:expr)? $(, $unit:literal)?;
        )*})*
    ) => {
        settings! {
            /// Limits that affect command results. They are replicated.
            pub struct Config {$(
                $(#[doc = $base_doc])*
                $base: $base_type = $base_default, in $base_range $(, $base_unit)? $(=> $serde)?;
            )*}
        }

        settings! {
            /// The settings that a level has added. Lower levels have their defaults.
            pub struct AddedConfig {
                $($($(#[doc = $doc])* $field: $type = $default $(, in $range)? $(, $unit)?;)*)*
            }
        }

        /// The level that a setting of [`AddedConfig`] needs. `None` for any other name.
        #[must_use]
        pub fn level_needed(name: &str) -> Option<Level> {
            match name {
                $($(stringify!($field) => Some($level),)*)*
                _ => None,
            }
        }

        /// Returns the highest level up to `level` that added a setting, or else [`FOUNDED`].
        #[must_use]
        pub fn level_of_table(level: Level) -> Level {
            [$($level),*].into_iter().rfind(|added| *added <= level).unwrap_or(FOUNDED)
        }

        /// Maps each alias to the name of its setting.
        #[must_use]
        pub fn setting_aliases() -> BTreeMap<&'static str, &'static str> {
            BTreeMap::from([
                $($(($base_alias, stringify!($base)),)?)*
                $($($(($alias, stringify!($field)),)?)*)*
            ])
        }
    };
}

cache_settings! {
    // The settings that every level has.
    {
        /// The capacity in bytes of keys and values. When it is reached, the policy decides whether
        /// a write evicts other keys or fails.
        capacity_bytes: u64 = 64 << 20, in 1 << 10..=1 << 40, "bytes";
        /// The eviction policy, which decides which keys are evicted first.
        policy as "maxmemory-policy": PolicyKind = PolicyKind::S3Fifo, in 0..=4;
        /// The maximum length of a key.
        key_bytes: u64 = 256, in 1..=65_536, "bytes";
        /// The maximum length of a value. At least 20 bytes, so that an increment can write any
        /// integer.
        value_bytes: u64 = 64 << 10, in 20..=16 << 20, "bytes";
        /// The maximum number of operations in a batch, and of keys in one read.
        batch_operations: u64 = 128, in 1..=1_000_000, "operations";
        /// The maximum size of a batch: the bytes of its keys and values.
        batch_bytes: u64 = 256 << 10, in 1..=32 << 20, "bytes";
        /// The maximum number of keys returned per page of a key scan.
        page_keys: u64 = 1_000, in 1..=65_536, "keys";
        /// The maximum result size of a multi-key request. A key scan returns a shorter page to
        /// stay within the limit. A multi-key read or a batch whose reads exceed the limit is
        /// rejected.
        found_bytes: u64 = 1 << 20, in 65_536..=1 << 30, "bytes";
        /// The maximum time to live (TTL) of a key. If this is set to the top of its range, the
        /// limit does not apply to Redis commands.
        ttl_max: Duration = Duration::secs(366 * 86_400), in Duration::secs(1)..=HIGHEST_TTL_MAX;
        /// The maximum number of expired keys and sessions that are removed with each log entry, so
        /// that no step takes too long. Clients never see an expired key, removed or not.
        expired_per_entry: u64 = 64, in 1..=65_536, "keys";
        /// The maximum number of open client sessions. Opening another closes the session that has
        /// been idle longest.
        sessions: u64 = 1_000, in 1..=1_000_000, "sessions";
        /// The idle timeout of a client session, measured in log time.
        session_timeout: Duration = Duration::secs(60), in Duration::millis(10)..=Duration::secs(86_400);
        /// The number of replies that a session keeps, to deduplicate retries. It also limits how
        /// many requests a client can send, counting from the oldest request whose reply it has not
        /// acknowledged.
        answers: u64 = 64, in 1..=65_536, "answers";
        /// The maximum size of the replies that a session keeps. Below this limit, the session
        /// accepts another request, however large its reply. It always accepts the first
        /// unacknowledged request.
        answer_bytes: u64 = 1 << 20, in 1..=1 << 30, "bytes";
        /// The memory limit for keys and values, including their estimated overhead. 0 means no
        /// limit other than the capacity.
        maxmemory as "maxmemory": u64 = 0, in 0..=1 << 44, "bytes" => skip;
    }
    Level::THREE {
        /// The work limit for one command, transaction or script. A unit is about one Lua
        /// instruction.
        work_units: u64 = MAX_WORK, in 1_000_000..=1_000_000_000, "units";
        /// The maximum memory that a script may allocate per execution.
        script_bytes: u64 = 128 << 20, in 1 << 20..=512 << 20, "bytes";
        /// The maximum number of subscriptions across all servers.
        subscriptions: u64 = 100_000, in 1..=10_000_000, "subscriptions";
        /// Whether the learned policy lets a model score individual keys, as it does with
        /// `model.url`. Otherwise it tunes the parameters of S3-FIFO.
        model_scores: bool = true;
    }
    Level::SEVEN {
        /// Which keyspace notifications are published, using Redis's flags: `Ex` for expired keys,
        /// or `KEA` for all writes. Empty means none.
        notify_keyspace_events as "notify-keyspace-events": NotifyFlags = NotifyFlags::NONE,
            in NotifyFlags::NONE..=NotifyFlags::NONE, "letters of KEAg$lshzxetdn";
    }
}
