//! The replicated state machine: keys with their values, and the client sessions that make repeated
//! requests harmless.
//!
//! [`Cache::apply`] applies the commands of the log in order. Log indexes are its version numbers
//! and log time is its clock. It does not know terms, servers or wall-clock time.
//!
//! # Where to start
//!
//! `log_command.rs` says what a log entry contains, and `command.rs` and `query.rs` what clients
//! can ask. Then follow a write from `Cache::apply_with` in `state.rs`:
//!
//! 1. Log time advances to the entry's stamp, and some expired keys and sessions are removed.
//! 2. `session.rs` looks up the request's number. A duplicate gets its first answer again.
//! 3. `config.rs` checks the limits, and `state/operations.rs` executes the operation.
//! 4. A Redis command runs in an [`Interpreter`], which `flotilla-redis` supplies. It reads and
//!    writes through a [`Keyspace`] (`state/keyspace.rs`).
//! 5. `state/capacity.rs` evicts keys if needed, and `state/keys.rs` writes the value.
//!
//! Most reads bypass the log, through `Cache::find` or `Cache::read`.
//!
//! # Terms
//!
//! - A [`CachedKey`] is a key with its value, version and expiry. Its [`KeyId`] lasts until it is
//!   removed.
//! - An *entry* is an entry of the log, except in the code of streams, where it is Redis's term.
//! - *Log time* is the latest time that a leader has stamped on an applied log entry. Keys expire
//!   by it, and so at the same point of the log on every server.
//! - A *batch* is atomic, like MULTI and EXEC. A *series* only packs independent operations into
//!   one log entry.
//! - The cluster's *level* selects the features and rules in force. Anything that changes a result
//!   needs a new level, so that servers of different releases agree.
//! - *Work* is a deterministic measure of a command's cost, used in place of elapsed time.
//!
//! # The other parts
//!
//! | subject | files |
//! |---|---|
//! | Keys and their indexes | `store.rs`, `key_index.rs` |
//! | Hashes, lists, sets, sorted sets, streams | `collection.rs` |
//! | Rollback and WATCH | `state/undo.rs`, `store/undo.rs`, `state/watch.rs` |
//! | Scripts, Pub/Sub, waking blocked clients | `scripts.rs`, `subscriptions.rs`, `wakeups.rs` |
//! | Keyspace notifications | `notification.rs`, `state/output.rs` |
//! | Eviction, and the model that scores keys | `policy.rs`, `eviction/`, `model/` |
//! | Replicated settings and levels | `config/table.rs`, `cluster_settings.rs`, `level.rs` |
//! | Snapshots, and the digest that servers compare | `snapshot.rs`, `content_digest.rs` |
//! | Encoding of commands | `codec.rs`, `nesting_limit.rs`, `redis_command.rs` |
//! | A reference implementation, and injected bugs | `naive.rs`, `injected_bugs.rs` |
//! | Rules, settings and commands of earlier levels | `legacy/` |
//! | Formats of earlier releases | `legacy.rs`, `snapshot/legacy.rs`, `eviction/legacy.rs` |

mod candidate;
mod cluster_settings;
mod codec;
mod collection;
mod command;
mod config;
mod content_digest;
pub mod eviction;
mod injected_bugs;
mod key_index;
mod legacy;
mod level;
mod log_command;
#[doc(alias = "eviction model")]
pub mod model;
#[doc(alias = "reference model")]
pub mod naive;
mod nesting_limit;
mod notification;
mod policy;
mod query;
mod redis_command;
mod refusal;
mod scripts;
mod session;
mod snapshot;
mod state;
mod store;
mod subscriptions;
mod text;
mod wakeups;

pub use candidate::Candidate;
pub use cluster_settings::{AUTO_CAPACITY, ClusterSettings, MAX_CAPACITY, known_at, level_of_list};
pub use codec::DecodeError;
pub use collection::{
    Aggregate, Collection, Consumer, ConsumerId, Encoding, Group, GroupMut, Item, ItemRef, Kind,
    MAX_LISTPACK_MEMBERS, MAX_PACKED_ITEMS, Pending, SetBuilder, StreamId,
};
pub use command::{
    Answer, Apply, Condition, Configure, Expiry, KeyId, Operation, ReadCount, RedisCommand,
    Sequence, SessionId, TimeToLive, Victim,
};
pub use config::{
    AddedConfig, Config, HIGHEST_TTL_MAX, level_needed, level_of_table, setting_aliases,
};
pub use content_digest::FrozenContents;
pub use key_index::HashSecret;
pub use legacy::{FOUNDED, OldRule, PolicyKind, UNFOUNDED, later_policy, with_policy_of};
pub use level::{Calendar, Founding, NamedSettings, ReportedSettings, Restarted};
pub use log_command::{Command, StampedCommand};
pub use notification::{KeyEvent, Notification, NotifyFlags};
pub use policy::EvictionPolicy;
pub use query::{Description, Found, Query, VersionedValue};
pub use refusal::Refusal;
pub use scripts::Scripts;
pub use session::ClientSession;
pub use snapshot::{RestoreError, SnapshotReader, SnapshotWriter};
pub use state::{
    Applied, Applier, Cache, Execution, Interpreter, Keyspace, Lookups, MAX_WORK, MIN_EXCESS,
    RemovalReason, Removed, Replied, Seen,
};
pub use store::{
    AccessKind, CachedKey, ChangedKeys, DATABASES, Deadline, KeyAccess, KeyCount, ScriptReads,
    key_hash,
};
pub use subscriptions::{Scope, SubscriptionChange, Subscriptions};
pub use text::text;
pub use wakeups::Notice;
