//! The table of all commands. A row has the name, the arity (-n means at least n words), the
//! positions of the keys, the flags, the level and the function, and in its second line the syntax
//! and a summary. The level is the first version of a cluster's behavior that has the command.
//!
//! A released level never changes. A new command names the next level in its row. A row that
//! changes leaves a copy in [`REPLACED`], and a function that changes asks
//! [`Keyspace::level`](flotilla_cache::Keyspace::level).

use crate::blocking::{timeout_first, timeout_last};
use crate::command::Run::{Alone, Read, Script, Sentinel, Server, Write};
use crate::command::ServerCommand::{
    Auth, Client, Config, Discard, Exec, Flotilla, Hello, Info, Monitor, Multi, Quit, Reset,
    Select, Slowlog, Subscribe, Unsubscribe, Unwatch, Wait, WaitAof, Watch,
};
use crate::command::{Command, Family, Flag, Keys};
use crate::expiry::{EX, EXAT, PX, PXAT};
use crate::lists::End::{Left, Right};
use crate::ranges::By;
use crate::resp::Value;
use crate::scripts::Access::{MayWrite, OnlyReads};
use crate::set_operations::Combination::{Difference, Intersection, Union};
use crate::streams::Reader;
use crate::{
    bitfield, bits, collections, command_info, consumer_groups, expiry, hashes, hyperloglog, keys,
    lcs, lists, numbers, pubsub, ranges, scripts, server, set_operations, sets, sort, sorted_sets,
    streams, strings,
};
use flotilla_cache::Kind::{Hash, List, Set, SortedSet, Stream};
use flotilla_cache::Scope::{Channel, Pattern, Shard};
use flotilla_types::Level;

const fn range(first: usize, last: i64, step: usize) -> Keys {
    Keys::Range { first, last, step }
}

// Which words of a command are keys. The command's name is word 0.
const NONE: Keys = Keys::None;
const ONE: Keys = range(1, 1, 1);
const TWO: Keys = range(1, 2, 1);
const ALL: Keys = range(1, -1, 1);
const PAIRS: Keys = range(1, -1, 2);
const SECOND: Keys = range(2, 2, 1);
const FROM_SECOND: Keys = range(2, -1, 1);
const BUT_LAST: Keys = range(1, -2, 1);
const COUNT_FIRST: Keys = Keys::Counted { at: 1 };
const COUNTED: Keys = Keys::Counted { at: 2 };
const STORED: Keys = Keys::Stored;
const SORTED: Keys = Keys::Sorted;
const STREAMS: Keys = Keys::Streams(Reader::Alone);
const GROUPED: Keys = Keys::Streams(Reader::Consumer);

macro_rules! table {
    ($($family:ident {$(
        $name:literal $arity:literal $keys:ident [$($flag:ident)*] $level:literal => $run:expr, $syntax:literal, $summary:literal;
    )*})*) => {
        &[$($(Command {
            name: $name,
            arity: $arity,
            keys: $keys,
            flags: &[$(Flag::$flag),*],
            level: Level::new($level).expect("a row names a level that exists"),
            family: Family::$family,
            syntax: $syntax,
            summary: $summary,
            run: $run,
        },)*)*]
    };
}

pub static COMMANDS: &[Command] = table! {
    String {
        "append"       3 ONE         [Fast DenyOom] 1 => Write(strings::append),
            "key value", "Appends to a value, and returns its length";
        "decr"         2 ONE         [Fast DenyOom Plain] 1 => Write(|keyspace, args| numbers::add(keyspace, &args[0], -1)),
            "key", "Subtracts 1 from a number";
        "decrby"       3 ONE         [Fast DenyOom Plain] 1 => Write(numbers::decrby),
            "key decrement", "Subtracts from a number";
        "get"          2 ONE         [Fast]        1 => Read(strings::get),
            "key", "Returns a value";
        "getdel"       2 ONE         [Fast]        1 => Write(strings::getdel),
            "key", "Returns a value, and deletes its key";
        "getex"       -2 ONE         [Fast]        1 => Write(strings::getex),
            "key [EX seconds|PX milliseconds|EXAT unix-seconds|PXAT unix-milliseconds|PERSIST]", "Returns a value, and changes its expiry";
        "getrange"     4 ONE         []            2 => Read(strings::getrange),
            "key start end", "Returns a part of a value";
        "getset"       3 ONE         [Fast DenyOom] 1 => Write(strings::getset),
            "key value", "Sets a value, and returns the former one";
        "incr"         2 ONE         [Fast DenyOom Plain] 1 => Write(|keyspace, args| numbers::add(keyspace, &args[0], 1)),
            "key", "Adds 1 to a number";
        "incrby"       3 ONE         [Fast DenyOom Plain] 1 => Write(numbers::incrby),
            "key increment", "Adds to a number";
        "incrbyfloat"  3 ONE         [Fast DenyOom] 2 => Write(numbers::incrbyfloat),
            "key fraction", "Adds to a number that may have a fraction";
        "lcs"         -3 TWO         []            2 => Read(lcs::lcs),
            "key key [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]", "Finds the longest common subsequence of two values";
        "mget"        -2 ALL         [Fast]        1 => Read(strings::mget),
            "key ...", "Returns several values";
        "mset"        -3 PAIRS       [DenyOom Plain] 1 => Write(strings::mset),
            "<key value> ...", "Sets several values";
        "msetnx"      -3 PAIRS       [DenyOom]     1 => Write(strings::msetnx),
            "<key value> ...", "Sets several values if none of their keys exists";
        "psetex"       4 ONE         [DenyOom Plain] 1 => Write(|keyspace, args| strings::setex(keyspace, args, PX, "psetex")),
            "key milliseconds value", "Sets a value with an expiry";
        "set"         -3 ONE         [DenyOom]     1 => Write(strings::set),
            "key value [NX|XX] [GET] [EX seconds|PX milliseconds|EXAT unix-seconds|PXAT unix-milliseconds|KEEPTTL]", "Sets a value";
        "setex"        4 ONE         [DenyOom Plain] 1 => Write(|keyspace, args| strings::setex(keyspace, args, EX, "setex")),
            "key seconds value", "Sets a value with an expiry in seconds";
        "setnx"        3 ONE         [Fast DenyOom Plain] 1 => Write(strings::msetnx),
            "key value", "Sets a value if its key does not exist";
        "setrange"     4 ONE         [DenyOom]     2 => Write(strings::setrange),
            "key offset value", "Overwrites a part of a value";
        "strlen"       2 ONE         [Fast]        1 => Read(strings::strlen),
            "key", "Returns the length of a value";
        "substr"       4 ONE         []            2 => Read(strings::getrange),
            "key start end", "The former name of GETRANGE";
    }
    Bitmap {
        "bitcount"    -2 ONE         []            2 => Read(bits::bitcount),
            "key [start end [BYTE|BIT]]", "Counts the bits that are set";
        "bitfield"    -2 ONE         [DenyOom]     2 => Write(bitfield::bitfield),
            "key [GET encoding offset|SET encoding offset integer|INCRBY encoding offset increment|OVERFLOW <WRAP|SAT|FAIL>] ...", "Reads and changes numbers within a value";
        "bitfield_ro" -2 ONE         [Fast]        2 => Read(bitfield::bitfield_ro),
            "key [GET encoding offset] ...", "Reads numbers within a value";
        "bitop"       -4 FROM_SECOND [DenyOom]     2 => Write(bits::bitop),
            "<AND|OR|XOR|NOT> destination key ...", "Combines values bit by bit";
        "bitpos"      -3 ONE         []            2 => Read(bits::bitpos),
            "key bit [start [end [BYTE|BIT]]]", "Finds the first bit that is set, or clear";
        "getbit"       3 ONE         [Fast]        2 => Read(bits::getbit),
            "key offset", "Returns one bit";
        "setbit"       4 ONE         [DenyOom]     2 => Write(bits::setbit),
            "key offset bit", "Sets one bit, and returns the former one";
    }
    Hash {
        "hdel"        -3 ONE         [Fast Plain]  2 => Write(|keyspace, args| collections::remove(keyspace, args, Hash, "hdel")),
            "key field ...", "Deletes fields";
        "hexists"      3 ONE         [Fast]        2 => Read(hashes::hexists),
            "key field", "Says whether a field exists";
        "hget"         3 ONE         [Fast]        2 => Read(hashes::hget),
            "key field", "Returns the value of a field";
        "hgetall"      2 ONE         [Unordered]   2 => Read(hashes::hgetall),
            "key", "Returns all fields with their values";
        "hincrby"      4 ONE         [Fast DenyOom Plain] 2 => Write(hashes::hincrby),
            "key field increment", "Adds to the number in a field";
        "hincrbyfloat" 4 ONE         [Fast DenyOom] 2 => Write(hashes::hincrbyfloat),
            "key field fraction", "Adds to a field's number, which may have a fraction";
        "hkeys"        2 ONE         [Unordered]   2 => Read(|keyspace, args| hashes::all(keyspace, args, collections::name)),
            "key", "Returns all fields";
        "hlen"         2 ONE         [Fast]        2 => Read(|keyspace, args| collections::len(keyspace, args, Hash)),
            "key", "Counts the fields";
        "hmget"       -3 ONE         [Fast]        2 => Read(|keyspace, args| collections::find_all(keyspace, args, Hash, |field| field.map_or(Value::Nil, collections::value))),
            "key field ...", "Returns the values of several fields";
        "hmset"       -4 ONE         [Fast DenyOom Plain] 2 => Write(|keyspace, args| hashes::hset(keyspace, args, "hmset").and(Ok(Value::OK))),
            "key <field value> ...", "The former name of HSET";
        "hrandfield"  -2 ONE         [Varies]      2 => Read(|keyspace, args| collections::random(keyspace, args, Hash)),
            "key [number [WITHVALUES]]", "Returns random fields";
        "hscan"       -3 ONE         [Varies]      2 => Read(|keyspace, args| collections::scan(keyspace, args, Hash)),
            "key cursor [MATCH pattern] [COUNT count] [NOVALUES]", "Lists fields and values page by page";
        "hset"        -4 ONE         [Fast DenyOom Plain] 2 => Write(|keyspace, args| hashes::hset(keyspace, args, "hset")),
            "key <field value> ...", "Sets fields, and counts the new ones";
        "hsetnx"       4 ONE         [Fast DenyOom] 2 => Write(hashes::hsetnx),
            "key field value", "Sets a field if it does not exist";
        "hstrlen"      3 ONE         [Fast]        2 => Read(hashes::hstrlen),
            "key field", "Returns the length of a field's value";
        "hvals"        2 ONE         [Unordered]   2 => Read(|keyspace, args| hashes::all(keyspace, args, collections::value)),
            "key", "Returns the values of all fields";
    }
    List {
        "blmove"       6 TWO         [Blocking DenyOom Takes] 2 => Write(|keyspace, args| timeout_last(args, |args| lists::lmove(keyspace, args))),
            "key destination <LEFT|RIGHT> <LEFT|RIGHT> timeout", "LMOVE that waits for an element";
        "blmpop"      -5 COUNTED     [Blocking Takes] 2 => Write(|keyspace, args| timeout_first(args, |args| lists::lmpop(keyspace, args))),
            "timeout numkeys key ... <LEFT|RIGHT> [COUNT count]", "LMPOP that waits for an element";
        "blpop"       -3 BUT_LAST    [Blocking Takes] 2 => Write(|keyspace, args| timeout_last(args, |args| lists::pop_first(keyspace, args, Left))),
            "key ... timeout", "Takes the first element, or waits for one";
        "brpop"       -3 BUT_LAST    [Blocking Takes] 2 => Write(|keyspace, args| timeout_last(args, |args| lists::pop_first(keyspace, args, Right))),
            "key ... timeout", "Takes the last element, or waits for one";
        "brpoplpush"   4 TWO         [Blocking DenyOom Takes] 2 => Write(|keyspace, args| timeout_last(args, |args| lists::lmove(keyspace, args))),
            "key destination timeout", "RPOPLPUSH that waits for an element";
        "lindex"       3 ONE         []            2 => Read(lists::lindex),
            "key index", "Returns the element at an index";
        "linsert"      5 ONE         [DenyOom]     2 => Write(lists::linsert),
            "key <BEFORE|AFTER> pivot element", "Adds an element beside another one";
        "llen"         2 ONE         [Fast]        2 => Read(|keyspace, args| collections::len(keyspace, args, List)),
            "key", "Counts the elements";
        "lmove"        5 TWO         [DenyOom Takes] 2 => Write(lists::lmove),
            "key destination <LEFT|RIGHT> <LEFT|RIGHT>", "Moves an element from one list to another";
        "lmpop"       -4 COUNT_FIRST [Takes]       2 => Write(lists::lmpop),
            "numkeys key ... <LEFT|RIGHT> [COUNT count]", "Takes elements from the first list that has any";
        "lpop"        -2 ONE         [Fast Takes]  2 => Write(|keyspace, args| lists::pop(keyspace, args, Left)),
            "key [count]", "Takes the first elements";
        "lpos"        -3 ONE         []            2 => Read(lists::lpos),
            "key element [RANK rank] [COUNT count] [MAXLEN length]", "Finds the indexes of an element";
        "lpush"       -3 ONE         [Fast DenyOom Plain] 2 => Write(|keyspace, args| lists::push(keyspace, args, Left)),
            "key element ...", "Adds elements at the beginning";
        "lpushx"      -3 ONE         [Fast DenyOom] 2 => Write(|keyspace, args| lists::pushx(keyspace, args, Left)),
            "key element ...", "LPUSH if the list exists";
        "lrange"       4 ONE         []            2 => Read(lists::lrange),
            "key start stop", "Returns the elements between two indexes";
        "lrem"         4 ONE         []            2 => Write(lists::lrem),
            "key number element", "Removes equal elements";
        "lset"         4 ONE         [DenyOom]     2 => Write(lists::lset),
            "key index element", "Replaces the element at an index";
        "ltrim"        4 ONE         []            2 => Write(lists::ltrim),
            "key start stop", "Keeps only the elements between two indexes";
        "rpop"        -2 ONE         [Fast Takes]  2 => Write(|keyspace, args| lists::pop(keyspace, args, Right)),
            "key [count]", "Takes the last elements";
        "rpoplpush"    3 TWO         [DenyOom Takes] 2 => Write(lists::lmove),
            "key destination", "Moves the last element to the beginning of a list";
        "rpush"       -3 ONE         [Fast DenyOom Plain] 2 => Write(|keyspace, args| lists::push(keyspace, args, Right)),
            "key element ...", "Adds elements at the end";
        "rpushx"      -3 ONE         [Fast DenyOom] 2 => Write(|keyspace, args| lists::pushx(keyspace, args, Right)),
            "key element ...", "RPUSH if the list exists";
    }
    Set {
        "sadd"        -3 ONE         [Fast DenyOom Plain] 2 => Write(sets::sadd),
            "key member ...", "Adds members, and counts the new ones";
        "scard"        2 ONE         [Fast]        2 => Read(|keyspace, args| collections::len(keyspace, args, Set)),
            "key", "Counts the members";
        "sdiff"       -2 ALL         [Unordered]   2 => Read(|keyspace, args| set_operations::sets(keyspace, args, Difference)),
            "key ...", "Returns the members that only the first set has";
        "sdiffstore"  -3 ALL         [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sets(keyspace, args, Difference)),
            "destination key ...", "Stores the result of SDIFF";
        "sinter"      -2 ALL         [Unordered]   2 => Read(|keyspace, args| set_operations::sets(keyspace, args, Intersection)),
            "key ...", "Returns the members that all sets have";
        "sintercard"  -3 COUNT_FIRST []            2 => Read(|keyspace, args| set_operations::count_common(keyspace, args, Set)),
            "numkeys key ... [LIMIT count]", "Counts the members that all sets have";
        "sinterstore" -3 ALL         [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sets(keyspace, args, Intersection)),
            "destination key ...", "Stores the result of SINTER";
        "sismember"    3 ONE         [Fast]        2 => Read(sets::sismember),
            "key member", "Says whether a set has a member";
        "smembers"     2 ONE         [Unordered]   2 => Read(|keyspace, args| sets::members(keyspace, keyspace.collection(&args[0], Set)?)),
            "key", "Returns all members";
        "smismember"  -3 ONE         [Fast]        2 => Read(|keyspace, args| collections::find_all(keyspace, args, Set, |member| member.is_some().into())),
            "key member ...", "SISMEMBER for several members";
        "smove"        4 TWO         [Fast]        2 => Write(sets::smove),
            "key destination member", "Moves a member from one set to another";
        "spop"        -2 ONE         [Fast Varies Takes] 2 => Write(sets::spop),
            "key [count]", "Takes random members";
        "srandmember" -2 ONE         [Varies]      2 => Read(|keyspace, args| collections::random(keyspace, args, Set)),
            "key [number]", "Returns random members";
        "srem"        -3 ONE         [Fast Plain]  2 => Write(|keyspace, args| collections::remove(keyspace, args, Set, "srem")),
            "key member ...", "Removes members";
        "sscan"       -3 ONE         [Varies]      2 => Read(|keyspace, args| collections::scan(keyspace, args, Set)),
            "key cursor [MATCH pattern] [COUNT count]", "Lists members page by page";
        "sunion"      -2 ALL         [Unordered]   2 => Read(|keyspace, args| set_operations::sets(keyspace, args, Union)),
            "key ...", "Returns the members that any set has";
        "sunionstore" -3 ALL         [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sets(keyspace, args, Union)),
            "destination key ...", "Stores the result of SUNION";
    }
    SortedSet {
        "bzmpop"      -5 COUNTED     [Blocking Takes] 2 => Write(|keyspace, args| timeout_first(args, |args| sorted_sets::zmpop(keyspace, args))),
            "timeout numkeys key ... <MIN|MAX> [COUNT count]", "ZMPOP that waits for a member";
        "bzpopmax"    -3 BUT_LAST    [Fast Blocking Takes] 2 => Write(|keyspace, args| timeout_last(args, |args| sorted_sets::pop_first(keyspace, args, Right))),
            "key ... timeout", "Takes the member with the highest score, or waits for one";
        "bzpopmin"    -3 BUT_LAST    [Fast Blocking Takes] 2 => Write(|keyspace, args| timeout_last(args, |args| sorted_sets::pop_first(keyspace, args, Left))),
            "key ... timeout", "Takes the member with the lowest score, or waits for one";
        "zadd"        -4 ONE         [Fast DenyOom Plain] 2 => Write(sorted_sets::zadd),
            "key [NX|XX] [GT|LT] [CH] [INCR] <score member> ...", "Adds members, or changes their scores";
        "zcard"        2 ONE         [Fast]        2 => Read(|keyspace, args| collections::len(keyspace, args, SortedSet)),
            "key", "Counts the members";
        "zcount"       4 ONE         [Fast]        2 => Read(|keyspace, args| ranges::count(keyspace, args, By::Score)),
            "key min max", "Counts the members between two scores";
        "zdiff"       -3 COUNT_FIRST []            2 => Read(|keyspace, args| set_operations::sorted(keyspace, args, Difference)),
            "numkeys key ... [WITHSCORES]", "Returns the members that only the first set has";
        "zdiffstore"  -4 STORED      [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sorted(keyspace, args, Difference)),
            "destination numkeys key ...", "Stores the result of ZDIFF";
        "zincrby"      4 ONE         [Fast DenyOom] 2 => Write(sorted_sets::zincrby),
            "key score member", "Adds to the score of a member";
        "zinter"      -3 COUNT_FIRST []            2 => Read(|keyspace, args| set_operations::sorted(keyspace, args, Intersection)),
            "numkeys key ... [WEIGHTS weight ...] [AGGREGATE <SUM|MIN|MAX>] [WITHSCORES]", "Returns the members that all sets have";
        "zintercard"  -3 COUNT_FIRST []            2 => Read(|keyspace, args| set_operations::count_common(keyspace, args, SortedSet)),
            "numkeys key ... [LIMIT count]", "Counts the members that all sets have";
        "zinterstore" -4 STORED      [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sorted(keyspace, args, Intersection)),
            "destination numkeys key ... [WEIGHTS weight ...] [AGGREGATE <SUM|MIN|MAX>]", "Stores the result of ZINTER";
        "zlexcount"    4 ONE         [Fast]        2 => Read(|keyspace, args| ranges::count(keyspace, args, By::Name)),
            "key min-name max-name", "Counts the members between two names, if all scores are equal";
        "zmpop"       -4 COUNT_FIRST [Takes]       2 => Write(sorted_sets::zmpop),
            "numkeys key ... <MIN|MAX> [COUNT count]", "Takes members from the first set that has any";
        "zmscore"     -3 ONE         [Fast]        2 => Read(|keyspace, args| collections::find_all(keyspace, args, SortedSet, |member| member.map_or(Value::Nil, collections::score(keyspace)))),
            "key member ...", "Returns the scores of several members";
        "zpopmax"     -2 ONE         [Fast Takes]  2 => Write(|keyspace, args| sorted_sets::pop(keyspace, args, Right)),
            "key [count]", "Takes the members with the highest scores";
        "zpopmin"     -2 ONE         [Fast Takes]  2 => Write(|keyspace, args| sorted_sets::pop(keyspace, args, Left)),
            "key [count]", "Takes the members with the lowest scores";
        "zrandmember" -2 ONE         [Varies]      2 => Read(|keyspace, args| collections::random(keyspace, args, SortedSet)),
            "key [number [WITHSCORES]]", "Returns random members";
        "zrange"      -4 ONE         []            2 => Read(|keyspace, args| ranges::range(keyspace, args, None)),
            "key <start stop|min max BYSCORE|min-name max-name BYLEX> [REV] [LIMIT offset number] [WITHSCORES]", "Returns the members between two ranks, scores or names";
        "zrangebylex" -4 ONE         []            2 => Read(|keyspace, args| ranges::range(keyspace, args, Some((By::Name, Left)))),
            "key min-name max-name [LIMIT offset number]", "The same as ZRANGE with BYLEX";
        "zrangebyscore" -4 ONE         []            2 => Read(|keyspace, args| ranges::range(keyspace, args, Some((By::Score, Left)))),
            "key min max [WITHSCORES] [LIMIT offset number]", "The same as ZRANGE with BYSCORE";
        "zrangestore" -5 TWO         [DenyOom]     2 => Write(ranges::zrangestore),
            "destination key <start stop|min max BYSCORE|min-name max-name BYLEX> [REV] [LIMIT offset number]", "Stores the result of ZRANGE";
        "zrank"       -3 ONE         [Fast]        2 => Read(|keyspace, args| sorted_sets::rank(keyspace, args, Left)),
            "key member [WITHSCORE]", "Returns the rank of a member, from the lowest score";
        "zrem"        -3 ONE         [Fast Plain]  2 => Write(|keyspace, args| collections::remove(keyspace, args, SortedSet, "zrem")),
            "key member ...", "Removes members";
        "zremrangebylex" 4 ONE         []            2 => Write(|keyspace, args| ranges::remove(keyspace, args, By::Name)),
            "key min-name max-name", "Removes the members between two names, if all scores are equal";
        "zremrangebyrank" 4 ONE         []            2 => Write(|keyspace, args| ranges::remove(keyspace, args, By::Rank)),
            "key start stop", "Removes the members between two ranks";
        "zremrangebyscore" 4 ONE         []            2 => Write(|keyspace, args| ranges::remove(keyspace, args, By::Score)),
            "key min max", "Removes the members between two scores";
        "zrevrange"   -4 ONE         []            2 => Read(|keyspace, args| ranges::range(keyspace, args, Some((By::Rank, Right)))),
            "key start stop [WITHSCORES]", "The same as ZRANGE with REV";
        "zrevrangebylex" -4 ONE         []            2 => Read(|keyspace, args| ranges::range(keyspace, args, Some((By::Name, Right)))),
            "key max-name min-name [LIMIT offset number]", "The same as ZRANGE with BYLEX and REV";
        "zrevrangebyscore" -4 ONE         []            2 => Read(|keyspace, args| ranges::range(keyspace, args, Some((By::Score, Right)))),
            "key max min [WITHSCORES] [LIMIT offset number]", "The same as ZRANGE with BYSCORE and REV";
        "zrevrank"    -3 ONE         [Fast]        2 => Read(|keyspace, args| sorted_sets::rank(keyspace, args, Right)),
            "key member [WITHSCORE]", "Returns the rank of a member, from the highest score";
        "zscan"       -3 ONE         [Varies]      2 => Read(|keyspace, args| collections::scan(keyspace, args, SortedSet)),
            "key cursor [MATCH pattern] [COUNT count]", "Lists members and scores page by page";
        "zscore"       3 ONE         [Fast]        2 => Read(sorted_sets::zscore),
            "key member", "Returns the score of a member";
        "zunion"      -3 COUNT_FIRST []            2 => Read(|keyspace, args| set_operations::sorted(keyspace, args, Union)),
            "numkeys key ... [WEIGHTS weight ...] [AGGREGATE <SUM|MIN|MAX>] [WITHSCORES]", "Returns the members that any set has";
        "zunionstore" -4 STORED      [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sorted(keyspace, args, Union)),
            "destination numkeys key ... [WEIGHTS weight ...] [AGGREGATE <SUM|MIN|MAX>]", "Stores the result of ZUNION";
    }
    Stream {
        "xack"        -4 ONE         [Fast Plain]  3 => Write(consumer_groups::xack),
            "key group entry-id ...", "Acknowledges pending entries";
        "xadd"        -5 ONE         [Fast Varies DenyOom Plain] 2 => Write(streams::xadd),
            "key [NOMKSTREAM] [<MAXLEN [=|~] count|MINID [=|~] entry-id> [LIMIT count]] new-id <field value> ...", "Adds an entry. With `*`, its id is the time";
        "xautoclaim"  -6 ONE         [Fast Varies Takes] 3 => Write(consumer_groups::claims::xautoclaim),
            "key group consumer idle-milliseconds min-id [COUNT count] [JUSTID]", "Takes over the entries that have been pending for so long, page by page";
        "xclaim"      -6 ONE         [Fast Varies Takes] 3 => Write(consumer_groups::claims::xclaim),
            "key group consumer idle-milliseconds entry-id ... [IDLE milliseconds] [TIME unix-milliseconds] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID entry-id]", "Takes over these entries if they have been pending for so long";
        "xdel"        -3 ONE         [Fast]        2 => Write(streams::xdel),
            "key entry-id ...", "Removes entries";
        "xgroup"      -2 SECOND      [DenyOom]     3 => Write(consumer_groups::xgroup),
            "<CREATE key group after-id [MKSTREAM] [ENTRIESREAD count]|SETID key group after-id [ENTRIESREAD count]|DESTROY key group|CREATECONSUMER key group consumer|DELCONSUMER key group consumer>", "Creates, moves and removes consumer groups and their consumers";
        "xinfo"       -2 SECOND      [Varies]      3 => Read(consumer_groups::info::xinfo),
            "<STREAM key [FULL [COUNT count]]|GROUPS key|CONSUMERS key group>", "Describes a stream, its groups or their consumers";
        "xlen"         2 ONE         [Fast]        2 => Read(|keyspace, args| collections::len(keyspace, args, Stream)),
            "key", "Counts the entries";
        "xpending"    -3 ONE         [Varies]      3 => Read(consumer_groups::info::xpending),
            "key group [[IDLE idle-milliseconds] min-id max-id count [consumer]]", "Counts or lists the entries that were delivered and are not acknowledged";
        "xrange"      -4 ONE         []            2 => Read(|keyspace, args| streams::range(keyspace, args, Left)),
            "key min-id max-id [COUNT count]", "Returns the entries between two ids";
        "xread"       -4 STREAMS     [Blocking]    2 => Read(streams::xread),
            "[COUNT count] [BLOCK wait-milliseconds] STREAMS key ... after-id ...", "Returns the entries after an id, or waits for one";
        "xreadgroup"  -7 GROUPED     [Blocking Takes] 3 => Write(consumer_groups::delivery::xreadgroup),
            "GROUP group consumer [COUNT count] [BLOCK wait-milliseconds] [NOACK] STREAMS key ... pending-id ...", "With the id `>`, delivers new entries or waits for one. Otherwise repeats the consumer's pending entries after the id";
        "xrevrange"   -4 ONE         []            2 => Read(|keyspace, args| streams::range(keyspace, args, Right)),
            "key max-id min-id [COUNT count]", "XRANGE, the youngest entry first";
        "xsetid"      -3 ONE         [Fast DenyOom] 3 => Write(streams::xsetid),
            "key entry-id [ENTRIESADDED count] [MAXDELETEDID entry-id]", "Sets the last id and the counters of a stream";
        "xtrim"       -4 ONE         []            2 => Write(streams::xtrim),
            "key <MAXLEN [=|~] count|MINID [=|~] entry-id> [LIMIT count]", "Removes the oldest entries";
    }
    HyperLogLog {
        "pfadd"       -2 ONE         [Fast DenyOom] 3 => Write(hyperloglog::pfadd),
            "key [element] ...", "Adds elements, and says whether that has changed the value";
        "pfcount"     -2 ALL         []            3 => Read(hyperloglog::pfcount),
            "key ...", "Estimates how many different elements were added to the keys";
        "pfmerge"     -2 ALL         [DenyOom]     3 => Write(hyperloglog::pfmerge),
            "destination [key] ...", "Adds the elements of other keys";
    }
    Generic {
        "copy"        -3 TWO         [DenyOom]     2 => Write(keys::copy),
            "key destination [DB database] [REPLACE]", "Copies a key with its expiry";
        "del"         -2 ALL         [Plain]       1 => Write(keys::del),
            "key ...", "Deletes keys";
        "exists"      -2 ALL         [Fast]        1 => Read(keys::exists),
            "key ...", "Counts the keys that exist";
        "expire"      -3 ONE         [Fast Plain]  1 => Write(|keyspace, args| expiry::expire(keyspace, args, EX, "expire")),
            "key seconds [NX|XX|GT|LT]", "Sets an expiry in seconds";
        "expireat"    -3 ONE         [Fast]        1 => Write(|keyspace, args| expiry::expire(keyspace, args, EXAT, "expireat")),
            "key unix-seconds [NX|XX|GT|LT]", "Sets an expiry in seconds since 1970";
        "expiretime"   2 ONE         [Fast Varies] 1 => Read(|keyspace, args| expiry::ttl(keyspace, args, EXAT)),
            "key", "Returns the expiry in seconds since 1970";
        "keys"         2 NONE        [Unordered]   2 => Read(keys::keys),
            "pattern", "Lists all keys that match a pattern";
        "move"         3 ONE         [Fast]        2 => Write(keys::move_key),
            "key database", "Moves a key to another database";
        "object"      -2 SECOND      [Varies]      6 => Read(keys::object),
            "<ENCODING|REFCOUNT|FREQ|IDLETIME> key", "Describes a value. FREQ and IDLETIME give Redis's errors, because these figures are not kept";
        "persist"      2 ONE         [Fast]        1 => Write(expiry::persist),
            "key", "Removes an expiry";
        "pexpire"     -3 ONE         [Fast Plain]  1 => Write(|keyspace, args| expiry::expire(keyspace, args, PX, "pexpire")),
            "key milliseconds [NX|XX|GT|LT]", "Sets an expiry in milliseconds";
        "pexpireat"   -3 ONE         [Fast]        1 => Write(|keyspace, args| expiry::expire(keyspace, args, PXAT, "pexpireat")),
            "key unix-milliseconds [NX|XX|GT|LT]", "Sets an expiry in milliseconds since 1970";
        "pexpiretime"  2 ONE         [Fast Varies] 1 => Read(|keyspace, args| expiry::ttl(keyspace, args, PXAT)),
            "key", "Returns the expiry in milliseconds since 1970";
        "pttl"         2 ONE         [Fast Varies] 1 => Read(|keyspace, args| expiry::ttl(keyspace, args, PX)),
            "key", "Returns the time to live in milliseconds";
        "randomkey"    1 NONE        [Varies]      2 => Read(keys::randomkey),
            "", "Returns any key";
        "rename"       3 TWO         []            2 => Write(keys::rename),
            "key destination", "Renames a key";
        "renamenx"     3 TWO         [Fast]        2 => Write(keys::renamenx),
            "key destination", "Renames a key if the new one does not exist";
        "scan"        -2 NONE        [Varies]      1 => Read(keys::scan),
            "cursor [MATCH pattern] [COUNT count] [TYPE type]", "Lists keys page by page";
        "sort"        -2 SORTED      [DenyOom]     3 => Write(sort::sort),
            "key [BY key-pattern] [LIMIT offset number] [GET key-pattern] ... [ASC|DESC] [ALPHA] [STORE destination]", "Sorts the members of a list, a set or a sorted set";
        "sort_ro"     -2 SORTED      []            3 => Read(sort::sort_ro),
            "key [BY key-pattern] [LIMIT offset number] [GET key-pattern] ... [ASC|DESC] [ALPHA]", "SORT as a read, which needs no entry in the log";
        "touch"       -2 ALL         [Fast]        1 => Read(keys::touch),
            "key ...", "Counts as a use of keys";
        "ttl"          2 ONE         [Fast Varies] 1 => Read(|keyspace, args| expiry::ttl(keyspace, args, EX)),
            "key", "Returns the time to live in seconds";
        "type"         2 ONE         [Fast]        1 => Read(keys::type_of),
            "key", "Returns the type of a key";
        "unlink"      -2 ALL         [Fast Plain]  1 => Write(keys::del),
            "key ...", "The same as DEL";
        "wait"         3 NONE        []            2 => Server(Wait),
            "replicas timeout", "Waits until the connection's writes are on the disks of this many servers besides one";
        "waitaof"      4 NONE        []            2 => Server(WaitAof),
            "local replicas timeout", "Like WAIT; the one other server counts as the local one";
    }
    PubSub {
        "psubscribe"  -2 NONE        []            2 => Server(Subscribe(Pattern)),
            "pattern ...", "Subscribes to the channels that match patterns";
        "publish"      3 NONE        [Fast Plain]  2 => Write(|keyspace, args| pubsub::publish(keyspace, args, Channel)),
            "channel value", "Sends a message to the subscribers on all servers, and counts them";
        "pubsub"      -2 NONE        [Unordered]   2 => Read(pubsub::pubsub),
            "<CHANNELS [pattern]|NUMSUB [channel] ...|NUMPAT|SHARDCHANNELS [pattern]|SHARDNUMSUB [channel] ...>", "Lists and counts the subscriptions on all servers";
        "punsubscribe" -1 NONE       []            2 => Server(Unsubscribe(Pattern)),
            "[pattern] ...", "Ends subscriptions to patterns, or all of them";
        "spublish"     3 NONE        [Fast]        2 => Write(|keyspace, args| pubsub::publish(keyspace, args, Shard)),
            "channel value", "Like PUBLISH, for the subscribers of SSUBSCRIBE";
        "ssubscribe"  -2 NONE        []            2 => Server(Subscribe(Shard)),
            "channel ...", "Subscribes to channels of SPUBLISH";
        "subscribe"   -2 NONE        []            2 => Server(Subscribe(Channel)),
            "channel ...", "Subscribes to channels";
        "sunsubscribe" -1 NONE       []            2 => Server(Unsubscribe(Shard)),
            "[channel] ...", "Ends subscriptions of SSUBSCRIBE, or all of them";
        "unsubscribe" -1 NONE        []            2 => Server(Unsubscribe(Channel)),
            "[channel] ...", "Ends subscriptions to channels, or all of them";
    }
    Scripting {
        "eval"        -3 COUNTED     []            2 => Script(|keyspace, args, engine| scripts::eval(keyspace, args, engine, MayWrite)),
            "script numkeys [key] ... [argument] ...", "Runs a Lua script";
        "eval_ro"     -3 COUNTED     []            2 => Script(|keyspace, args, engine| scripts::eval(keyspace, args, engine, OnlyReads)),
            "script numkeys [key] ... [argument] ...", "Runs a Lua script that only reads";
        "evalsha"     -3 COUNTED     []            2 => Script(|keyspace, args, engine| scripts::evalsha(keyspace, args, engine, MayWrite)),
            "sha1 numkeys [key] ... [argument] ...", "Runs a script that the cluster has kept";
        "evalsha_ro"  -3 COUNTED     []            2 => Script(|keyspace, args, engine| scripts::evalsha(keyspace, args, engine, OnlyReads)),
            "sha1 numkeys [key] ... [argument] ...", "Runs a kept script that only reads";
        "script"      -2 NONE        []            2 => Script(scripts::script),
            "<LOAD script|EXISTS sha1 ...|FLUSH [ASYNC|SYNC]|KILL>", "Keeps, finds and forgets scripts";
    }
    Transactions {
        "discard"      1 NONE        [Fast]        1 => Server(Discard),
            "", "Ends a transaction without running it";
        "exec"         1 NONE        []            1 => Server(Exec),
            "", "Runs a transaction";
        "multi"        1 NONE        [Fast]        1 => Server(Multi),
            "", "Begins a transaction";
        "unwatch"      1 NONE        [Fast]        1 => Server(Unwatch),
            "", "Forgets the watched keys";
        "watch"       -2 ALL         [Fast]        1 => Server(Watch),
            "key ...", "Lets the next transaction fail if one of these keys changes";
    }
    Connection {
        "auth"        -2 NONE        [Fast]        1 => Server(Auth),
            "[username] password", "Gives the connection the rights of a password";
        "client"      -2 NONE        []            1 => Server(Client),
            "<ID|INFO|GETNAME|SETNAME name|SETINFO attribute value|LIST [TYPE type|ID id ...]|KILL filter ...|UNBLOCK id [TIMEOUT|ERROR]|REPLY <ON|OFF|SKIP>|NO-EVICT <ON|OFF>|NO-TOUCH <ON|OFF>|TRACKING <ON|OFF> [REDIRECT id] [PREFIX prefix] ... [BCAST] [OPTIN] [OPTOUT] [NOLOOP]|CACHING <YES|NO>|GETREDIR|TRACKINGINFO>", "Manages the connections of this server, and client-side caching";
        "echo"         2 NONE        [Fast]        1 => Alone(server::echo),
            "value", "Returns its argument";
        "hello"       -1 NONE        [Fast]        1 => Server(Hello),
            "[protocol [AUTH username password] [SETNAME name]]", "Chooses RESP2 or RESP3";
        "ping"        -1 NONE        [Fast]        1 => Alone(server::ping),
            "[value]", "Returns PONG, or its argument";
        "quit"        -1 NONE        [Fast]        1 => Server(Quit),
            "", "Closes the connection";
        "readonly"     1 NONE        [Fast]        1 => Alone(|_| Ok(Value::OK)),
            "", "Does nothing: every server answers reads";
        "readwrite"    1 NONE        [Fast]        1 => Alone(|_| Ok(Value::OK)),
            "", "Does nothing: every server takes writes";
        "reset"        1 NONE        [Fast]        1 => Server(Reset),
            "", "Makes the connection like a new one";
        "select"       2 NONE        [Fast]        1 => Server(Select),
            "database", "Chooses one of the databases 0 to 15";
    }
    Server {
        "command"     -1 NONE        []            1 => Alone(|args| command_info::command(Level::NINE, args)),
            "[COUNT|LIST|INFO [name] ...|DOCS [name] ...|GETKEYS name [argument] ...]", "Describes commands";
        "config"      -2 NONE        []            1 => Server(Config),
            "<GET pattern ...|SET <name value> ...|RESETSTAT>", "Reads and changes settings";
        "dbsize"       1 NONE        [Fast]        1 => Read(keys::dbsize),
            "", "Counts the keys of the database";
        "flotilla"    -2 NONE        []            1 => Server(Flotilla),
            "<STATUS|CHANGE <ADD node|REMOVE node> ...|TRANSFER [node]|BACKUP [NEXT]>", "What the program `flotilla` sends for an operator";
        "flushall"    -1 NONE        []            2 => Write(keys::flushall),
            "[ASYNC|SYNC]", "Deletes the keys of all databases";
        "flushdb"     -1 NONE        []            2 => Write(keys::flushdb),
            "[ASYNC|SYNC]", "Deletes the keys of the database";
        "info"        -1 NONE        [Varies]      1 => Server(Info),
            "[section] ...", "Describes this server";
        "memory"      -2 SECOND      [Varies]      2 => Read(keys::memory),
            "USAGE key [SAMPLES count]", "Returns what a key counts towards `maxmemory`";
        "monitor"      1 NONE        []            1 => Server(Monitor),
            "", "Shows the commands that this server's clients send";
        "role"         1 NONE        [Fast]        1 => Alone(server::role),
            "", "Says `master`: every server takes writes";
        "sentinel"    -2 NONE        [Varies]      3 => Sentinel,
            "<MASTERS|MASTER name|GET-MASTER-ADDR-BY-NAME name|SENTINELS name|REPLICAS name|SLAVES name>", "Names the leader, as a Sentinel names the master. It also works at lower levels";
        "slowlog"     -2 NONE        []            1 => Server(Slowlog),
            "<GET [count]|LEN|RESET>", "Lists the commands whose clients waited long";
        "swapdb"       3 NONE        []            3 => Write(keys::swapdb),
            "database database", "Exchanges the keys of two databases";
        "time"         1 NONE        [Fast Varies] 2 => Read(server::time),
            "", "Returns the time by which keys expire";
    }
};

/// Rows as they are below the level that replaced them, by rising level. A level that changes any
/// row also replaces `command`, which lists that level's rows.
pub(crate) static REPLACED: &[(Level, &[Command])] = &[
    (Level::THREE, BELOW_THREE),
    (Level::SIX, BELOW_SIX),
    (Level::NINE, BELOW_NINE),
];

const BELOW_THREE: &[Command] = table! {
    Hash {
        "hscan"       -3 ONE         [Varies]      2 => Read(|keyspace, args| collections::scan(keyspace, args, Hash)),
            "key cursor [MATCH pattern] [COUNT count]", "Lists fields and values page by page";
    }
    SortedSet {
        "zrank"        3 ONE         [Fast]        2 => Read(|keyspace, args| sorted_sets::rank(keyspace, args, Left)),
            "key member", "Returns the rank of a member, from the lowest score";
        "zrevrank"     3 ONE         [Fast]        2 => Read(|keyspace, args| sorted_sets::rank(keyspace, args, Right)),
            "key member", "Returns the rank of a member, from the highest score";
    }
    Connection {
        "client"      -2 NONE        []            1 => Server(Client),
            "<ID|INFO|GETNAME|SETNAME name|SETINFO attribute value|LIST [TYPE type|ID id ...]|KILL filter ...|UNBLOCK id [TIMEOUT|ERROR]>", "Names, lists and closes the connections of this server";
    }
    Server {
        "config"      -2 NONE        []            1 => Server(Config),
            "<GET pattern ...|SET <name value> ...>", "Reads and changes settings";
        "command"     -1 NONE        []            1 => Alone(|args| command_info::command(Level::TWO, args)),
            "[COUNT|LIST|INFO [name] ...|DOCS [name] ...|GETKEYS name [argument] ...]", "Describes commands";
    }
};

const BELOW_SIX: &[Command] = table! {
    Server {
        "command"     -1 NONE        []            1 => Alone(|args| command_info::command(Level::THREE, args)),
            "[COUNT|LIST|INFO [name] ...|DOCS [name] ...|GETKEYS name [argument] ...]", "Describes commands";
    }
};

const BELOW_NINE: &[Command] = table! {
    Connection {
        "client"      -2 NONE        []            1 => Server(Client),
            "<ID|INFO|GETNAME|SETNAME name|SETINFO attribute value|LIST [TYPE type|ID id ...]|KILL filter ...|UNBLOCK id [TIMEOUT|ERROR]|REPLY <ON|OFF|SKIP>|NO-EVICT <ON|OFF>|NO-TOUCH <ON|OFF>>", "Names, lists and closes the connections of this server";
    }
    Server {
        "command"     -1 NONE        []            1 => Alone(|args| command_info::command(Level::SIX, args)),
            "[COUNT|LIST|INFO [name] ...|DOCS [name] ...|GETKEYS name [argument] ...]", "Describes commands";
    }
};

/// The commands of Redis 7.2 that level 2 lacks. Their error is part of that level, so a name stays
/// here when it gets a row.
pub(crate) const LACKING: &str = "\
    acl asking bgrewriteaof bgsave cluster debug dump failover fcall fcall_ro function geoadd geodist geohash geopos \
    georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore lastsave latency lolwut \
    migrate module object pfadd pfcount pfdebug pfmerge pfselftest psync replconf replicaof restore restore-asking \
    save shutdown slaveof sort sort_ro swapdb sync xack xautoclaim xclaim xgroup xinfo xpending xreadgroup xsetid";

/// The commands that Redis has added after 7.2, up to 8.8. Their error is part of level 6.
pub(crate) const LACKING_NEWER: &str = "\
    arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget \
    armset arnext arop arring arscan arseek arset delex digest hexpire hexpireat hexpiretime \
    hgetdel hgetex hotkeys hpersist hpexpire hpexpireat hpexpiretime hpttl hsetex httl increx \
    msetex trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem \
    vsetattr vsim xackdel xcfgset xdelex xidmprecord xnack";

/// Lists the names of the commands that Redis has and no level of Flotilla has.
pub fn lacking_commands() -> impl Iterator<Item = &'static str> {
    let names = LACKING.split(' ').chain(LACKING_NEWER.split(' '));
    names.filter(|name| COMMANDS.iter().all(|row| row.name != *name))
}
