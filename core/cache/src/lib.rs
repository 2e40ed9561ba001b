//! The replicated state machine: keys with their values, and the client sessions that make repeated
//! requests harmless.
//!
//! [`Cache::apply`] applies the commands of the log in order. Log indexes are its version numbers
//! and log time is its clock. It does not know terms, servers or wall-clock time.
//!
//! Start with `log_command.rs`, `command.rs` and `query.rs`, then `state.rs`, `session.rs` and
//! `snapshot.rs`. Redis commands get their meaning from an [`Interpreter`], and see a [`Keyspace`].

mod candidate;
mod cluster_settings;
mod codec;
mod collection;
mod command;
mod config;
pub mod eviction;
mod frozen;
mod key_index;
mod level;
mod log_command;
pub mod model;
mod mutants;
pub mod naive;
mod nesting;
mod notice;
mod policy;
mod query;
mod redis_command;
mod refusal;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod scripts;
mod session;
mod snapshot;
mod state;
mod store;
mod subscriptions;
mod text;

pub use candidate::Candidate;
pub use cluster_settings::{AUTO_CAPACITY, ClusterSettings};
pub use codec::{Command, DecodeError};
pub use collection::{
    Collection, Consumer, ConsumerId, Group, GroupMut, Item, ItemRef, Kind, Pending, StreamId,
};
pub use command::{
    Answer, Apply, Condition, Configure, EntryId, Expiry, Operation, ReadCount, RedisCommand,
    Sequence, SessionId, TimeToLive, Victim,
};
pub use config::{AddedConfig, Config};
pub use frozen::FrozenContents;
pub use key_index::HashSecret;
pub use level::{Calendar, Founding, NamedSettings, Restarted};
pub use notice::Notice;
pub use policy::PolicyKind;
pub use query::{Description, Found, Query, VersionedValue};
pub use refusal::Refusal;
#[allow(deprecated)]
pub use released::{Applied, RemovalReason, Removed, StampedCommand};
pub use scripts::Scripts;
pub use session::Session;
pub use snapshot::{RestoreError, SnapshotReader, SnapshotWriter};
pub use state::{Cache, Execution, Interpreter, Keyspace, MAX_WORK, MIN_EXCESS, Replied, Seen};
pub use store::{DATABASES, Entry, KeyCount, key_hash};
pub use subscriptions::{Scope, SubscriptionChange, Subscriptions};
pub use text::text;

/// For the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::cluster_settings::{known_at, later_policy, level_of_list, with_policy_of};
    pub use crate::config::HIGHEST_TTL_MAX;
    pub use crate::log_command::{LogCommand, Raise, StampedCommand};
    pub use crate::policy::EvictionPolicy;
    pub use crate::state::{Applied, Applier, RemovalReason, Removed};
}
