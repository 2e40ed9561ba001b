//! Decides which lookups count as `keyspace_hits` and `keyspace_misses`.
//!
//! Redis counts the keys that a command looks up for reading, including the sources of a write.
//! SET and BITFIELD count their key themselves, because that depends on their options.

use crate::command::{Command, Run};
use bytes::Bytes;
use flotilla_cache::{Keyspace, OldRule};

/// Begins to count the lookups of a command that is about to run.
pub(crate) fn begin(keyspace: &Keyspace<'_>, row: &Command, words: &[Bytes]) {
    let keys = || row.keys(words);
    let count = |key: &Bytes| keyspace.count_lookup(key);
    keyspace.set_counts_lookups(false);

    match row.name {
        // These don't make the same lookups as in Redis, so their keys are counted in advance.
        "copy" | "getex" | "xack" | "xautoclaim" | "xclaim" => keys().take(1).for_each(count),
        "zdiff" | "zinter" | "zintercard" | "zunion" => keys().for_each(count),
        "zdiffstore" | "zinterstore" | "zunionstore" => keys().skip(1).for_each(count),
        // Redis looks up each stream twice: to parse its ID, and to read it.
        "xread" | "xreadgroup" => keys().chain(keys()).for_each(count),

        "memory" => {}
        "exists" if keyspace.follows(OldRule::ExistsUncounted) => {}

        "bitop" | "getdel" | "getset" | "pfmerge" | "sdiffstore" | "sinterstore" | "sort"
        | "sunionstore" | "zrangestore" => keyspace.set_counts_lookups(true),
        _ => keyspace.set_counts_lookups(matches!(row.run, Run::Read(_))),
    }
}
