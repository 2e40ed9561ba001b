//! The summaries that `COMMAND DOCS` returns at released levels.
//!
//! A script can store that reply in a key, so its text is part of a level. Everything else, such as
//! the manual and the playground, shows the current summaries of `table.rs`.

use crate::command::Command;
use flotilla_cache::OldRule;
use flotilla_types::Level;

/// Returns the summary of a row as `COMMAND DOCS` words it at `level`.
pub(crate) fn summary(level: Level, row: &Command) -> &'static str {
    if !OldRule::FormerSummaries.holds_at(level) {
        return row.summary;
    }
    let former = SUMMARIES_BELOW_NINE
        .iter()
        .find(|(name, _)| *name == row.name);
    former.map_or(row.summary, |(_, summary)| summary)
}

/// The commands whose summaries level 9 has reworded, each with its former summary.
#[rustfmt::skip]
const SUMMARIES_BELOW_NINE: &[(&str, &str)] = &[
    ("decr", "Subtracts 1 from a number"),
    ("decrby", "Subtracts from a number"),
    ("getex", "Returns a value, and changes its expiry"),
    ("getrange", "Returns a part of a value"),
    ("getset", "Sets a value, and returns the former one"),
    ("incr", "Adds 1 to a number"),
    ("incrby", "Adds to a number"),
    ("incrbyfloat", "Adds to a number that may have a fraction"),
    ("psetex", "Sets a value with an expiry"),
    ("setrange", "Overwrites a part of a value"),
    ("substr", "The former name of GETRANGE"),
    ("bitfield", "Reads and changes numbers within a value"),
    ("bitfield_ro", "Reads numbers within a value"),
    ("bitop", "Combines values bit by bit"),
    ("bitpos", "Finds the first bit that is set, or clear"),
    ("setbit", "Sets one bit, and returns the former one"),
    ("hexists", "Says whether a field exists"),
    ("hincrby", "Adds to the number in a field"),
    ("hincrbyfloat", "Adds to a field's number, which may have a fraction"),
    ("hmset", "The former name of HSET"),
    ("hscan", "Lists fields and values page by page"),
    ("blmove", "LMOVE that waits for an element"),
    ("blmpop", "LMPOP that waits for an element"),
    ("blpop", "Takes the first element, or waits for one"),
    ("brpop", "Takes the last element, or waits for one"),
    ("brpoplpush", "RPOPLPUSH that waits for an element"),
    ("linsert", "Adds an element beside another one"),
    ("lmpop", "Takes elements from the first list that has any"),
    ("lpop", "Takes the first elements"),
    ("lpush", "Adds elements at the beginning"),
    ("lpushx", "LPUSH if the list exists"),
    ("lrem", "Removes equal elements"),
    ("rpop", "Takes the last elements"),
    ("rpoplpush", "Moves the last element to the beginning of a list"),
    ("rpush", "Adds elements at the end"),
    ("rpushx", "RPUSH if the list exists"),
    ("sdiff", "Returns the members that only the first set has"),
    ("sinter", "Returns the members that all sets have"),
    ("sintercard", "Counts the members that all sets have"),
    ("sismember", "Says whether a set has a member"),
    ("smismember", "SISMEMBER for several members"),
    ("spop", "Takes random members"),
    ("sscan", "Lists members page by page"),
    ("sunion", "Returns the members that any set has"),
    ("bzmpop", "ZMPOP that waits for a member"),
    ("bzpopmax", "Takes the member with the highest score, or waits for one"),
    ("bzpopmin", "Takes the member with the lowest score, or waits for one"),
    ("zdiff", "Returns the members that only the first set has"),
    ("zincrby", "Adds to the score of a member"),
    ("zinter", "Returns the members that all sets have"),
    ("zintercard", "Counts the members that all sets have"),
    ("zlexcount", "Counts the members between two names, if all scores are equal"),
    ("zmpop", "Takes members from the first set that has any"),
    ("zpopmax", "Takes the members with the highest scores"),
    ("zpopmin", "Takes the members with the lowest scores"),
    ("zrange", "Returns the members between two ranks, scores or names"),
    ("zrank", "Returns the rank of a member, from the lowest score"),
    ("zremrangebylex", "Removes the members between two names, if all scores are equal"),
    ("zrevrank", "Returns the rank of a member, from the highest score"),
    ("zscan", "Lists members and scores page by page"),
    ("zunion", "Returns the members that any set has"),
    ("xadd", "Adds an entry. With `*`, its id is the time"),
    ("xautoclaim", "Takes over the entries that have been pending for so long, page by page"),
    ("xclaim", "Takes over these entries if they have been pending for so long"),
    ("xgroup", "Creates, moves and removes consumer groups and their consumers"),
    ("xpending", "Counts or lists the entries that were delivered and are not acknowledged"),
    ("xrange", "Returns the entries between two ids"),
    ("xread", "Returns the entries after an id, or waits for one"),
    ("xreadgroup", "With the id `>`, delivers new entries or waits for one. Otherwise repeats the consumer's pending entries after the id"),
    ("xrevrange", "XRANGE, the youngest entry first"),
    ("xsetid", "Sets the last id and the counters of a stream"),
    ("pfadd", "Adds elements, and says whether that has changed the value"),
    ("pfcount", "Estimates how many different elements were added to the keys"),
    ("pfmerge", "Adds the elements of other keys"),
    ("expireat", "Sets an expiry in seconds since 1970"),
    ("expiretime", "Returns the expiry in seconds since 1970"),
    ("object", "Describes a value. FREQ and IDLETIME give Redis's errors, because these figures are not kept"),
    ("pexpireat", "Sets an expiry in milliseconds since 1970"),
    ("pexpiretime", "Returns the expiry in milliseconds since 1970"),
    ("randomkey", "Returns any key"),
    ("renamenx", "Renames a key if the new one does not exist"),
    ("scan", "Lists keys page by page"),
    ("sort_ro", "SORT as a read, which needs no entry in the log"),
    ("touch", "Counts as a use of keys"),
    ("unlink", "The same as DEL"),
    ("wait", "Waits until the connection's writes are on the disks of this many servers besides one"),
    ("waitaof", "Like WAIT; the one other server counts as the local one"),
    ("punsubscribe", "Ends subscriptions to patterns, or all of them"),
    ("spublish", "Like PUBLISH, for the subscribers of SSUBSCRIBE"),
    ("ssubscribe", "Subscribes to channels of SPUBLISH"),
    ("sunsubscribe", "Ends subscriptions of SSUBSCRIBE, or all of them"),
    ("unsubscribe", "Ends subscriptions to channels, or all of them"),
    ("eval_ro", "Runs a Lua script that only reads"),
    ("evalsha", "Runs a script that the cluster has kept"),
    ("evalsha_ro", "Runs a kept script that only reads"),
    ("script", "Keeps, finds and forgets scripts"),
    ("discard", "Ends a transaction without running it"),
    ("unwatch", "Forgets the watched keys"),
    ("watch", "Lets the next transaction fail if one of these keys changes"),
    ("auth", "Gives the connection the rights of a password"),
    ("hello", "Chooses RESP2 or RESP3"),
    ("readonly", "Does nothing: every server answers reads"),
    ("readwrite", "Does nothing: every server takes writes"),
    ("reset", "Makes the connection like a new one"),
    ("select", "Chooses one of the databases 0 to 15"),
    ("dbsize", "Counts the keys of the database"),
    ("flotilla", "What the program `flotilla` sends for an operator"),
    ("flushdb", "Deletes the keys of the database"),
    ("info", "Describes this server"),
    ("memory", "Returns what a key counts towards `maxmemory`"),
    ("monitor", "Shows the commands that this server's clients send"),
    ("role", "Says `master`: every server takes writes"),
    ("sentinel", "Names the leader, as a Sentinel names the master. It also works at lower levels"),
    ("slowlog", "Lists the commands whose clients waited long"),
    ("time", "Returns the time by which keys expire"),
];

#[cfg(test)]
mod tests {
    use crate::testing::Tester;
    use flotilla_cache::Config;
    use flotilla_types::Level;

    #[test]
    fn a_released_level_keeps_its_summaries() {
        for (level, summary) in [
            (Level::TWO, "Ends a transaction without running it"),
            (Level::EIGHT, "Ends a transaction without running it"),
            (Level::NINE, "Cancels a transaction"),
        ] {
            Tester::at(level, Config::default()).check(&format!(
                r#"COMMAND DOCS discard => ["discard" ["summary" "{summary}" "group" "transactions"]]"#
            ));
        }
    }
}
