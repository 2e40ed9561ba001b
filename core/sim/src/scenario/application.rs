//! The applications that simulated Redis clients can run. `connections/applications.rs` has their
//! code.

use serde::Serialize;
use strum::{IntoStaticStr, VariantArray, VariantNames};

/// What the connections of a simulated client are used for. Each has keys of its own.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, IntoStaticStr, VariantArray, VariantNames,
)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[strum(serialize_all = "snake_case")]
#[serde(rename_all = "snake_case")]
pub enum Application {
    /// Appends unique values to lists, alone, in transactions and in scripts, and reads the lists.
    Lists,
    /// Moves amounts between keys of all types under WATCH, and watches keys that come, go and
    /// expire.
    Transfers,
    /// Pushes unique jobs, and takes them with blocking commands.
    Jobs,
    /// Adds unique jobs to a stream, and reads, claims and acknowledges them in a consumer group.
    Groups,
    /// Waits for jobs with its first connection. Its other ones push jobs one after the other.
    Workers,
    /// Writes one element to each of six keys with its first connection. Its other ones wait for
    /// those of another client.
    Wakeups,
    /// Sends commands whose replies are known, because no other connection uses their keys.
    Dialogues,
    /// Publishes numbered messages, and subscribes to them.
    Messages,
    /// Asks its server for the master, as a client of Sentinel does, and listens for a new one.
    Discovery,
    /// Takes locks that expire, and looks at them.
    Locks,
    /// Adds keys and members, some of them for good, and scans them.
    Scans,
    /// Pipelines writes without a pause, and fills the cache with large values for a while.
    Load,
    /// Sends random commands from the table, in databases 1 and 2.
    Commands,
    /// Reads keys with small and large values, and writes those that are absent.
    CacheAside,
    /// Writes small values with its first connection. Its other ones write values of 20 kB, and
    /// wait for each reply.
    Bulk,
    /// Like `bulk`, but its other connections take jobs of up to 60 kB from a list, a set, a sorted
    /// set or a stream.
    LargeReplies,
    /// Like `bulk`, but its other connections run scripts that take each server 25 ms.
    CostlyScripts,
    /// Writes keys that expire, and subscribes to their keyspace notifications.
    Notifications,
    /// Keeps the values that it has read until its server invalidates them, and writes some.
    LocalCache,
    /// Now and then runs scripts that take each server up to 2 s.
    LongScripts,
}

impl Application {
    pub const ALL: &[Application] = <Application as VariantArray>::VARIANTS;

    pub const BULK_BYTES: u64 = 20_000;

    /// Returns the name that scenario files use.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.into()
    }
}
