//! The table of all commands. A row has the name, the arity (-n means at least n words), the
//! positions of the keys, the flags, the level and the function, and in its second line the syntax
//! and a summary. The level is the first version of a cluster's behavior that has the command.
//! After the level, a command that blocks on a list or a sorted set says how it `waits`.
//!
//! A released level never changes. A new command names the next level in its row. A row that
//! changes leaves a copy in `table/legacy.rs`, and a function that changes asks
//! [`Keyspace::follows`](flotilla_cache::Keyspace::follows). A summary that is reworded leaves only
//! its former text, in `command_info/legacy.rs`.

use crate::blocking::{timeout_first, timeout_last};
use crate::command::Run::{Alone, Read, Script, Sentinel, Server, Write};
use crate::command::ServerCommand::{
    Auth, Client, Config, Discard, Exec, Flotilla, Hello, Info, Monitor, Multi, Quit, Reset,
    Select, Slowlog, Subscribe, Unsubscribe, Unwatch, Wait, WaitAof, Watch,
};
use crate::command::{AwaitedKeys, Command, Family, Flag, Keys, TimeoutPlace};
use crate::expiry::{EX, EXAT, PX, PXAT};
use crate::listing::Part;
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
use legacy::{ALL_COMMANDS, LACKING, LACKING_NEWER};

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
        $name:literal $arity:literal $keys:ident [$($flag:ident)*] $level:literal $(waits($awaited:ident, $timeout:ident))? => $run:expr,
            $syntax:literal, $summary:literal;
    )*})*) => {
        &[$($(Command {
            name: $name,
            arity: $arity,
            keys: $keys,
            flags: &[$(Flag::$flag),*],
            waits: [$((AwaitedKeys::$awaited, TimeoutPlace::$timeout))?].first().copied(),
            level: Level::new($level).expect("a row names a level that exists"),
            family: Family::$family,
            syntax: $syntax,
            summary: $summary,
            run: $run,
        },)*)*]
    };
}

// This comes after the macro, which it uses.
pub(crate) mod legacy;

pub static COMMANDS: &[Command] = table! {
    String {
        "append"       3 ONE         [Fast DenyOom] 1 => Write(strings::append),
            "key value", "Appends to a value, and returns its length";
        "decr"         2 ONE         [Fast DenyOom Plain] 1 => Write(|keyspace, args| numbers::add(keyspace, &args[0], -1)),
            "key", "Decrements an integer by 1";
        "decrby"       3 ONE         [Fast DenyOom Plain] 1 => Write(numbers::decrby),
            "key decrement", "Decrements an integer by the given amount";
        "get"          2 ONE         [Fast]        1 => Read(strings::get),
            "key", "Returns a value";
        "getdel"       2 ONE         [Fast]        1 => Write(strings::getdel),
            "key", "Returns a value, and deletes its key";
        "getex"       -2 ONE         [Fast]        1 => Write(strings::getex),
            "key [EX seconds|PX milliseconds|EXAT unix-seconds|PXAT unix-milliseconds|PERSIST]", "Returns a value, and optionally changes its expiry";
        "getrange"     4 ONE         []            2 => Read(strings::getrange),
            "key start end", "Returns a substring of a value";
        "getset"       3 ONE         [Fast DenyOom] 1 => Write(strings::getset),
            "key value", "Sets a value, and returns the previous one";
        "incr"         2 ONE         [Fast DenyOom Plain] 1 => Write(|keyspace, args| numbers::add(keyspace, &args[0], 1)),
            "key", "Increments an integer by 1";
        "incrby"       3 ONE         [Fast DenyOom Plain] 1 => Write(numbers::incrby),
            "key increment", "Increments an integer by the given amount";
        "incrbyfloat"  3 ONE         [Fast DenyOom] 2 => Write(numbers::incrbyfloat),
            "key fraction", "Increments a floating-point number";
        "lcs"         -3 TWO         []            2 => Read(lcs::lcs),
            "key key [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]", "Finds the longest common subsequence of two values";
        "mget"        -2 ALL         [Fast]        1 => Read(strings::mget),
            "key ...", "Returns several values";
        "mset"        -3 PAIRS       [DenyOom Plain] 1 => Write(strings::mset),
            "<key value> ...", "Sets several values";
        "msetnx"      -3 PAIRS       [DenyOom]     1 => Write(strings::msetnx),
            "<key value> ...", "Sets several values if none of their keys exists";
        "psetex"       4 ONE         [DenyOom Plain] 1 => Write(|keyspace, args| strings::setex(keyspace, args, PX, "psetex")),
            "key milliseconds value", "Sets a value with an expiry in milliseconds";
        "set"         -3 ONE         [DenyOom]     1 => Write(strings::set),
            "key value [NX|XX] [GET] [EX seconds|PX milliseconds|EXAT unix-seconds|PXAT unix-milliseconds|KEEPTTL]", "Sets a value";
        "setex"        4 ONE         [DenyOom Plain] 1 => Write(|keyspace, args| strings::setex(keyspace, args, EX, "setex")),
            "key seconds value", "Sets a value with an expiry in seconds";
        "setnx"        3 ONE         [Fast DenyOom Plain] 1 => Write(strings::msetnx),
            "key value", "Sets a value if its key does not exist";
        "setrange"     4 ONE         [DenyOom]     2 => Write(strings::setrange),
            "key offset value", "Overwrites a value from the given offset";
        "strlen"       2 ONE         [Fast]        1 => Read(strings::strlen),
            "key", "Returns the length of a value";
        "substr"       4 ONE         []            2 => Read(strings::getrange),
            "key start end", "A deprecated alias for GETRANGE";
    }
    Bitmap {
        "bitcount"    -2 ONE         []            2 => Read(bits::bitcount),
            "key [start end [BYTE|BIT]]", "Counts the bits that are set";
        "bitfield"    -2 ONE         [DenyOom]     2 => Write(bitfield::bitfield),
            "key [GET encoding offset|SET encoding offset integer|INCRBY encoding offset increment|OVERFLOW <WRAP|SAT|FAIL>] ...", "Reads and writes integer fields within a value";
        "bitfield_ro" -2 ONE         [Fast]        2 => Read(bitfield::bitfield_ro),
            "key [GET encoding offset] ...", "Reads integer fields within a value";
        "bitop"       -4 FROM_SECOND [DenyOom]     2 => Write(bits::bitop),
            "<AND|OR|XOR|NOT> destination key ...", "Stores the result of a bitwise operation on values";
        "bitpos"      -3 ONE         []            2 => Read(bits::bitpos),
            "key bit [start [end [BYTE|BIT]]]", "Returns the position of the first 1 or 0 bit";
        "getbit"       3 ONE         [Fast]        2 => Read(bits::getbit),
            "key offset", "Returns one bit";
        "setbit"       4 ONE         [DenyOom]     2 => Write(bits::setbit),
            "key offset bit", "Sets one bit, and returns its previous value";
    }
    Hash {
        "hdel"        -3 ONE         [Fast Plain]  2 => Write(|keyspace, args| collections::remove(keyspace, args, Hash, "hdel")),
            "key field ...", "Deletes fields";
        "hexists"      3 ONE         [Fast]        2 => Read(hashes::hexists),
            "key field", "Checks whether a field exists";
        "hget"         3 ONE         [Fast]        2 => Read(hashes::hget),
            "key field", "Returns the value of a field";
        "hgetall"      2 ONE         [Unordered]   2 => Read(hashes::hgetall),
            "key", "Returns all fields with their values";
        "hincrby"      4 ONE         [Fast DenyOom Plain] 2 => Write(hashes::hincrby),
            "key field increment", "Increments the integer in a field";
        "hincrbyfloat" 4 ONE         [Fast DenyOom] 2 => Write(hashes::hincrbyfloat),
            "key field fraction", "Increments the floating-point number in a field";
        "hkeys"        2 ONE         [Unordered]   2 => Read(|keyspace, args| hashes::all(keyspace, args, Part::Name)),
            "key", "Returns all fields";
        "hlen"         2 ONE         [Fast]        2 => Read(|keyspace, args| collections::len(keyspace, args, Hash)),
            "key", "Counts the fields";
        "hmget"       -3 ONE         [Fast]        2 => Read(|keyspace, args| collections::find_all(keyspace, args, Hash, |field| field.map_or(Value::Nil, collections::value))),
            "key field ...", "Returns the values of several fields";
        "hmset"       -4 ONE         [Fast DenyOom Plain] 2 => Write(|keyspace, args| hashes::hset(keyspace, args, "hmset").and(Ok(Value::OK))),
            "key <field value> ...", "A deprecated form of HSET that returns OK";
        "hrandfield"  -2 ONE         [Varies]      2 => Read(|keyspace, args| collections::random(keyspace, args, Hash)),
            "key [number [WITHVALUES]]", "Returns random fields";
        "hscan"       -3 ONE         [Varies]      2 => Read(|keyspace, args| collections::scan(keyspace, args, Hash)),
            "key cursor [MATCH pattern] [COUNT count] [NOVALUES]", "Scans fields and values with a cursor";
        "hset"        -4 ONE         [Fast DenyOom Plain] 2 => Write(|keyspace, args| hashes::hset(keyspace, args, "hset")),
            "key <field value> ...", "Sets fields, and counts the new ones";
        "hsetnx"       4 ONE         [Fast DenyOom] 2 => Write(hashes::hsetnx),
            "key field value", "Sets a field if it does not exist";
        "hstrlen"      3 ONE         [Fast]        2 => Read(hashes::hstrlen),
            "key field", "Returns the length of a field's value";
        "hvals"        2 ONE         [Unordered]   2 => Read(|keyspace, args| hashes::all(keyspace, args, Part::Value)),
            "key", "Returns the values of all fields";
    }
    List {
        "blmove"       6 TWO         [Blocking DenyOom Takes] 2 waits(SourceKey, TimeoutLast) => Write(|keyspace, args| timeout_last(args, |args| lists::lmove(keyspace, args))),
            "key destination <LEFT|RIGHT> <LEFT|RIGHT> timeout", "The blocking form of LMOVE";
        "blmpop"      -5 COUNTED     [Blocking Takes] 2 waits(AnyKey, TimeoutFirst) => Write(|keyspace, args| timeout_first(args, |args| lists::lmpop(keyspace, args))),
            "timeout numkeys key ... <LEFT|RIGHT> [COUNT count]", "The blocking form of LMPOP";
        "blpop"       -3 BUT_LAST    [Blocking Takes] 2 waits(AnyKey, TimeoutLast) => Write(|keyspace, args| timeout_last(args, |args| lists::pop_first(keyspace, args, Left))),
            "key ... timeout", "Pops the first element, blocking until one is available";
        "brpop"       -3 BUT_LAST    [Blocking Takes] 2 waits(AnyKey, TimeoutLast) => Write(|keyspace, args| timeout_last(args, |args| lists::pop_first(keyspace, args, Right))),
            "key ... timeout", "Pops the last element, blocking until one is available";
        "brpoplpush"   4 TWO         [Blocking DenyOom Takes] 2 waits(SourceKey, TimeoutLast) => Write(|keyspace, args| timeout_last(args, |args| lists::lmove(keyspace, args))),
            "key destination timeout", "The blocking form of RPOPLPUSH";
        "lindex"       3 ONE         []            2 => Read(lists::lindex),
            "key index", "Returns the element at an index";
        "linsert"      5 ONE         [DenyOom]     2 => Write(lists::linsert),
            "key <BEFORE|AFTER> pivot element", "Inserts an element before or after the pivot";
        "llen"         2 ONE         [Fast]        2 => Read(|keyspace, args| collections::len(keyspace, args, List)),
            "key", "Counts the elements";
        "lmove"        5 TWO         [DenyOom Takes] 2 => Write(lists::lmove),
            "key destination <LEFT|RIGHT> <LEFT|RIGHT>", "Moves an element from one list to another";
        "lmpop"       -4 COUNT_FIRST [Takes]       2 => Write(lists::lmpop),
            "numkeys key ... <LEFT|RIGHT> [COUNT count]", "Pops elements from the first non-empty list";
        "lpop"        -2 ONE         [Fast Takes]  2 => Write(|keyspace, args| lists::pop(keyspace, args, Left)),
            "key [count]", "Pops elements from the head of a list";
        "lpos"        -3 ONE         []            2 => Read(lists::lpos),
            "key element [RANK rank] [COUNT count] [MAXLEN length]", "Finds the indexes of an element";
        "lpush"       -3 ONE         [Fast DenyOom Plain] 2 => Write(|keyspace, args| lists::push(keyspace, args, Left)),
            "key element ...", "Pushes elements onto the head of a list";
        "lpushx"      -3 ONE         [Fast DenyOom] 2 => Write(|keyspace, args| lists::pushx(keyspace, args, Left)),
            "key element ...", "Like LPUSH, but only if the list exists";
        "lrange"       4 ONE         []            2 => Read(lists::lrange),
            "key start stop", "Returns the elements between two indexes";
        "lrem"         4 ONE         []            2 => Write(lists::lrem),
            "key number element", "Removes occurrences of an element";
        "lset"         4 ONE         [DenyOom]     2 => Write(lists::lset),
            "key index element", "Replaces the element at an index";
        "ltrim"        4 ONE         []            2 => Write(lists::ltrim),
            "key start stop", "Keeps only the elements between two indexes";
        "rpop"        -2 ONE         [Fast Takes]  2 => Write(|keyspace, args| lists::pop(keyspace, args, Right)),
            "key [count]", "Pops elements from the tail of a list";
        "rpoplpush"    3 TWO         [DenyOom Takes] 2 => Write(lists::lmove),
            "key destination", "Moves the last element to the head of the destination list";
        "rpush"       -3 ONE         [Fast DenyOom Plain] 2 => Write(|keyspace, args| lists::push(keyspace, args, Right)),
            "key element ...", "Pushes elements onto the tail of a list";
        "rpushx"      -3 ONE         [Fast DenyOom] 2 => Write(|keyspace, args| lists::pushx(keyspace, args, Right)),
            "key element ...", "Like RPUSH, but only if the list exists";
    }
    Set {
        "sadd"        -3 ONE         [Fast DenyOom Plain] 2 => Write(sets::sadd),
            "key member ...", "Adds members, and counts the new ones";
        "scard"        2 ONE         [Fast]        2 => Read(|keyspace, args| collections::len(keyspace, args, Set)),
            "key", "Counts the members";
        "sdiff"       -2 ALL         [Unordered]   2 => Read(|keyspace, args| set_operations::sets(keyspace, args, Difference)),
            "key ...", "Returns the first set minus the others";
        "sdiffstore"  -3 ALL         [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sets(keyspace, args, Difference)),
            "destination key ...", "Stores the result of SDIFF";
        "sinter"      -2 ALL         [Unordered]   2 => Read(|keyspace, args| set_operations::sets(keyspace, args, Intersection)),
            "key ...", "Returns the intersection of sets";
        "sintercard"  -3 COUNT_FIRST []            2 => Read(|keyspace, args| set_operations::count_common(keyspace, args, Set)),
            "numkeys key ... [LIMIT count]", "Returns the size of the intersection";
        "sinterstore" -3 ALL         [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sets(keyspace, args, Intersection)),
            "destination key ...", "Stores the result of SINTER";
        "sismember"    3 ONE         [Fast]        2 => Read(sets::sismember),
            "key member", "Checks whether a set contains a member";
        "smembers"     2 ONE         [Unordered]   2 => Read(|keyspace, args| sets::members(keyspace, keyspace.collection(&args[0], Set)?)),
            "key", "Returns all members";
        "smismember"  -3 ONE         [Fast]        2 => Read(|keyspace, args| collections::find_all(keyspace, args, Set, |member| member.is_some().into())),
            "key member ...", "Checks whether a set contains each of several members";
        "smove"        4 TWO         [Fast]        2 => Write(sets::smove),
            "key destination member", "Moves a member from one set to another";
        "spop"        -2 ONE         [Fast Varies Takes] 2 => Write(sets::spop),
            "key [count]", "Pops random members";
        "srandmember" -2 ONE         [Varies]      2 => Read(|keyspace, args| collections::random(keyspace, args, Set)),
            "key [number]", "Returns random members";
        "srem"        -3 ONE         [Fast Plain]  2 => Write(|keyspace, args| collections::remove(keyspace, args, Set, "srem")),
            "key member ...", "Removes members";
        "sscan"       -3 ONE         [Varies]      2 => Read(|keyspace, args| collections::scan(keyspace, args, Set)),
            "key cursor [MATCH pattern] [COUNT count]", "Scans members with a cursor";
        "sunion"      -2 ALL         [Unordered]   2 => Read(|keyspace, args| set_operations::sets(keyspace, args, Union)),
            "key ...", "Returns the union of sets";
        "sunionstore" -3 ALL         [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sets(keyspace, args, Union)),
            "destination key ...", "Stores the result of SUNION";
    }
    SortedSet {
        "bzmpop"      -5 COUNTED     [Blocking Takes] 2 waits(AnyKey, TimeoutFirst) => Write(|keyspace, args| timeout_first(args, |args| sorted_sets::zmpop(keyspace, args))),
            "timeout numkeys key ... <MIN|MAX> [COUNT count]", "The blocking form of ZMPOP";
        "bzpopmax"    -3 BUT_LAST    [Fast Blocking Takes] 2 waits(AnyKey, TimeoutLast) => Write(|keyspace, args| timeout_last(args, |args| sorted_sets::pop_first(keyspace, args, Right))),
            "key ... timeout", "Pops the highest-scoring member, blocking until one is available";
        "bzpopmin"    -3 BUT_LAST    [Fast Blocking Takes] 2 waits(AnyKey, TimeoutLast) => Write(|keyspace, args| timeout_last(args, |args| sorted_sets::pop_first(keyspace, args, Left))),
            "key ... timeout", "Pops the lowest-scoring member, blocking until one is available";
        "zadd"        -4 ONE         [Fast DenyOom Plain] 2 => Write(sorted_sets::zadd),
            "key [NX|XX] [GT|LT] [CH] [INCR] <score member> ...", "Adds members, or changes their scores";
        "zcard"        2 ONE         [Fast]        2 => Read(|keyspace, args| collections::len(keyspace, args, SortedSet)),
            "key", "Counts the members";
        "zcount"       4 ONE         [Fast]        2 => Read(|keyspace, args| ranges::count(keyspace, args, By::Score)),
            "key min max", "Counts the members between two scores";
        "zdiff"       -3 COUNT_FIRST []            2 => Read(|keyspace, args| set_operations::sorted(keyspace, args, Difference)),
            "numkeys key ... [WITHSCORES]", "Returns the first sorted set minus the others";
        "zdiffstore"  -4 STORED      [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sorted(keyspace, args, Difference)),
            "destination numkeys key ...", "Stores the result of ZDIFF";
        "zincrby"      4 ONE         [Fast DenyOom] 2 => Write(sorted_sets::zincrby),
            "key score member", "Increments a member's score";
        "zinter"      -3 COUNT_FIRST []            2 => Read(|keyspace, args| set_operations::sorted(keyspace, args, Intersection)),
            "numkeys key ... [WEIGHTS weight ...] [AGGREGATE <SUM|MIN|MAX>] [WITHSCORES]", "Returns the intersection of sorted sets";
        "zintercard"  -3 COUNT_FIRST []            2 => Read(|keyspace, args| set_operations::count_common(keyspace, args, SortedSet)),
            "numkeys key ... [LIMIT count]", "Returns the size of the intersection";
        "zinterstore" -4 STORED      [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sorted(keyspace, args, Intersection)),
            "destination numkeys key ... [WEIGHTS weight ...] [AGGREGATE <SUM|MIN|MAX>]", "Stores the result of ZINTER";
        "zlexcount"    4 ONE         [Fast]        2 => Read(|keyspace, args| ranges::count(keyspace, args, By::Name)),
            "key min-name max-name", "Counts the members in a lexicographic range. All scores must be equal";
        "zmpop"       -4 COUNT_FIRST [Takes]       2 => Write(sorted_sets::zmpop),
            "numkeys key ... <MIN|MAX> [COUNT count]", "Pops members from the first non-empty sorted set";
        "zmscore"     -3 ONE         [Fast]        2 => Read(|keyspace, args| collections::find_all(keyspace, args, SortedSet, |member| member.map_or(Value::Nil, collections::score(keyspace)))),
            "key member ...", "Returns the scores of several members";
        "zpopmax"     -2 ONE         [Fast Takes]  2 => Write(|keyspace, args| sorted_sets::pop(keyspace, args, Right)),
            "key [count]", "Pops the highest-scoring members";
        "zpopmin"     -2 ONE         [Fast Takes]  2 => Write(|keyspace, args| sorted_sets::pop(keyspace, args, Left)),
            "key [count]", "Pops the lowest-scoring members";
        "zrandmember" -2 ONE         [Varies]      2 => Read(|keyspace, args| collections::random(keyspace, args, SortedSet)),
            "key [number [WITHSCORES]]", "Returns random members";
        "zrange"      -4 ONE         []            2 => Read(|keyspace, args| ranges::range(keyspace, args, None)),
            "key <start stop|min max BYSCORE|min-name max-name BYLEX> [REV] [LIMIT offset number] [WITHSCORES]", "Returns a range of members by rank, score or lexicographic order";
        "zrangebylex" -4 ONE         []            2 => Read(|keyspace, args| ranges::range(keyspace, args, Some((By::Name, Left)))),
            "key min-name max-name [LIMIT offset number]", "The same as ZRANGE with BYLEX";
        "zrangebyscore" -4 ONE         []            2 => Read(|keyspace, args| ranges::range(keyspace, args, Some((By::Score, Left)))),
            "key min max [WITHSCORES] [LIMIT offset number]", "The same as ZRANGE with BYSCORE";
        "zrangestore" -5 TWO         [DenyOom]     2 => Write(ranges::zrangestore),
            "destination key <start stop|min max BYSCORE|min-name max-name BYLEX> [REV] [LIMIT offset number]", "Stores the result of ZRANGE";
        "zrank"       -3 ONE         [Fast]        2 => Read(|keyspace, args| sorted_sets::rank(keyspace, args, Left)),
            "key member [WITHSCORE]", "Returns a member's rank, in ascending score order";
        "zrem"        -3 ONE         [Fast Plain]  2 => Write(|keyspace, args| collections::remove(keyspace, args, SortedSet, "zrem")),
            "key member ...", "Removes members";
        "zremrangebylex" 4 ONE         []            2 => Write(|keyspace, args| ranges::remove(keyspace, args, By::Name)),
            "key min-name max-name", "Removes the members in a lexicographic range. All scores must be equal";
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
            "key member [WITHSCORE]", "Returns a member's rank, in descending score order";
        "zscan"       -3 ONE         [Varies]      2 => Read(|keyspace, args| collections::scan(keyspace, args, SortedSet)),
            "key cursor [MATCH pattern] [COUNT count]", "Scans members and scores with a cursor";
        "zscore"       3 ONE         [Fast]        2 => Read(sorted_sets::zscore),
            "key member", "Returns the score of a member";
        "zunion"      -3 COUNT_FIRST []            2 => Read(|keyspace, args| set_operations::sorted(keyspace, args, Union)),
            "numkeys key ... [WEIGHTS weight ...] [AGGREGATE <SUM|MIN|MAX>] [WITHSCORES]", "Returns the union of sorted sets";
        "zunionstore" -4 STORED      [DenyOom]     2 => Write(|keyspace, args| set_operations::store_sorted(keyspace, args, Union)),
            "destination numkeys key ... [WEIGHTS weight ...] [AGGREGATE <SUM|MIN|MAX>]", "Stores the result of ZUNION";
    }
    Stream {
        "xack"        -4 ONE         [Fast Plain]  3 => Write(consumer_groups::xack),
            "key group entry-id ...", "Acknowledges pending entries";
        "xadd"        -5 ONE         [Fast Varies DenyOom Plain] 2 => Write(streams::xadd),
            "key [NOMKSTREAM] [<MAXLEN [=|~] count|MINID [=|~] entry-id> [LIMIT count]] new-id <field value> ...", "Appends an entry. `*` generates its ID from the current time";
        "xautoclaim"  -6 ONE         [Fast Varies Takes] 3 => Write(consumer_groups::claims::xautoclaim),
            "key group consumer idle-milliseconds min-id [COUNT count] [JUSTID]", "Scans for entries that have been idle for at least the given time, and claims them";
        "xclaim"      -6 ONE         [Fast Varies Takes] 3 => Write(consumer_groups::claims::xclaim),
            "key group consumer idle-milliseconds entry-id ... [IDLE milliseconds] [TIME unix-milliseconds] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID entry-id]", "Claims the listed entries if they have been idle for at least the given time";
        "xdel"        -3 ONE         [Fast]        2 => Write(streams::xdel),
            "key entry-id ...", "Removes entries";
        "xgroup"      -2 SECOND      [DenyOom]     3 => Write(consumer_groups::xgroup),
            "<CREATE key group after-id [MKSTREAM] [ENTRIESREAD count]|SETID key group after-id [ENTRIESREAD count]|DESTROY key group|CREATECONSUMER key group consumer|DELCONSUMER key group consumer>", "Manages consumer groups and their consumers";
        "xinfo"       -2 SECOND      [Varies]      3 => Read(consumer_groups::info::xinfo),
            "<STREAM key [FULL [COUNT count]]|GROUPS key|CONSUMERS key group>", "Describes a stream, its groups or their consumers";
        "xlen"         2 ONE         [Fast]        2 => Read(|keyspace, args| collections::len(keyspace, args, Stream)),
            "key", "Counts the entries";
        "xpending"    -3 ONE         [Varies]      3 => Read(consumer_groups::info::xpending),
            "key group [[IDLE idle-milliseconds] min-id max-id count [consumer]]", "Counts or lists delivered but unacknowledged entries";
        "xrange"      -4 ONE         []            2 => Read(|keyspace, args| streams::range(keyspace, args, Left)),
            "key min-id max-id [COUNT count]", "Returns the entries between two IDs";
        "xread"       -4 STREAMS     [Blocking]    2 => Read(streams::xread),
            "[COUNT count] [BLOCK wait-milliseconds] STREAMS key ... after-id ...", "Returns the entries after an ID, optionally blocking until there are any";
        "xreadgroup"  -7 GROUPED     [Blocking Takes] 3 => Write(consumer_groups::delivery::xreadgroup),
            "GROUP group consumer [COUNT count] [BLOCK wait-milliseconds] [NOACK] STREAMS key ... pending-id ...", "Delivers new entries to a consumer if the ID is `>`, optionally blocking. Otherwise returns its pending entries after the ID";
        "xrevrange"   -4 ONE         []            2 => Read(|keyspace, args| streams::range(keyspace, args, Right)),
            "key max-id min-id [COUNT count]", "Returns a range of entries in reverse order";
        "xsetid"      -3 ONE         [Fast DenyOom] 3 => Write(streams::xsetid),
            "key entry-id [ENTRIESADDED count] [MAXDELETEDID entry-id]", "Sets a stream's last ID and counters";
        "xtrim"       -4 ONE         []            2 => Write(streams::xtrim),
            "key <MAXLEN [=|~] count|MINID [=|~] entry-id> [LIMIT count]", "Removes the oldest entries";
    }
    HyperLogLog {
        "pfadd"       -2 ONE         [Fast DenyOom] 3 => Write(hyperloglog::pfadd),
            "key [element] ...", "Adds elements, and returns 1 if the HyperLogLog changed";
        "pfcount"     -2 ALL         []            3 => Read(hyperloglog::pfcount),
            "key ...", "Estimates the number of distinct elements across the keys";
        "pfmerge"     -2 ALL         [DenyOom]     3 => Write(hyperloglog::pfmerge),
            "destination [key] ...", "Merges HyperLogLogs into the destination";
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
            "key unix-seconds [NX|XX|GT|LT]", "Sets an expiry as a Unix time in seconds";
        "expiretime"   2 ONE         [Fast Varies] 1 => Read(|keyspace, args| expiry::ttl(keyspace, args, EXAT)),
            "key", "Returns the expiry as a Unix time in seconds";
        "keys"         2 NONE        [Unordered]   2 => Read(keys::keys),
            "pattern", "Lists all keys that match a pattern";
        "move"         3 ONE         [Fast]        2 => Write(keys::move_key),
            "key database", "Moves a key to another database";
        "object"      -2 SECOND      [Varies]      6 => Read(keys::object),
            "<ENCODING|REFCOUNT|FREQ|IDLETIME> key", "Returns a value's encoding or reference count. FREQ and IDLETIME aren't tracked, and return errors";
        "persist"      2 ONE         [Fast]        1 => Write(expiry::persist),
            "key", "Removes an expiry";
        "pexpire"     -3 ONE         [Fast Plain]  1 => Write(|keyspace, args| expiry::expire(keyspace, args, PX, "pexpire")),
            "key milliseconds [NX|XX|GT|LT]", "Sets an expiry in milliseconds";
        "pexpireat"   -3 ONE         [Fast]        1 => Write(|keyspace, args| expiry::expire(keyspace, args, PXAT, "pexpireat")),
            "key unix-milliseconds [NX|XX|GT|LT]", "Sets an expiry as a Unix time in milliseconds";
        "pexpiretime"  2 ONE         [Fast Varies] 1 => Read(|keyspace, args| expiry::ttl(keyspace, args, PXAT)),
            "key", "Returns the expiry as a Unix time in milliseconds";
        "pttl"         2 ONE         [Fast Varies] 1 => Read(|keyspace, args| expiry::ttl(keyspace, args, PX)),
            "key", "Returns the time to live in milliseconds";
        "randomkey"    1 NONE        [Varies]      2 => Read(keys::randomkey),
            "", "Returns a random key";
        "rename"       3 TWO         []            2 => Write(keys::rename),
            "key destination", "Renames a key";
        "renamenx"     3 TWO         [Fast]        2 => Write(keys::renamenx),
            "key destination", "Renames a key unless the destination exists";
        "scan"        -2 NONE        [Varies]      1 => Read(keys::scan),
            "cursor [MATCH pattern] [COUNT count] [TYPE type]", "Scans keys with a cursor";
        "sort"        -2 SORTED      [DenyOom]     3 => Write(sort::sort),
            "key [BY key-pattern] [LIMIT offset number] [GET key-pattern] ... [ASC|DESC] [ALPHA] [STORE destination]", "Sorts the members of a list, a set or a sorted set";
        "sort_ro"     -2 SORTED      []            3 => Read(sort::sort_ro),
            "key [BY key-pattern] [LIMIT offset number] [GET key-pattern] ... [ASC|DESC] [ALPHA]", "The read-only form of SORT, which needs no log entry";
        "touch"       -2 ALL         [Fast]        1 => Read(keys::touch),
            "key ...", "Marks keys as recently used";
        "ttl"          2 ONE         [Fast Varies] 1 => Read(|keyspace, args| expiry::ttl(keyspace, args, EX)),
            "key", "Returns the time to live in seconds";
        "type"         2 ONE         [Fast]        1 => Read(keys::type_of),
            "key", "Returns the type of a key";
        "unlink"      -2 ALL         [Fast Plain]  1 => Write(keys::del),
            "key ...", "An alias for DEL";
        "wait"         3 NONE        []            2 => Server(Wait),
            "replicas timeout", "Waits until `replicas` + 1 servers have persisted the connection's writes";
        "waitaof"      4 NONE        []            2 => Server(WaitAof),
            "local replicas timeout", "Waits until `replicas` + 1 servers have persisted the connection's writes, and reports one of them as the local copy";
    }
    PubSub {
        "psubscribe"  -2 NONE        []            2 => Server(Subscribe(Pattern)),
            "pattern ...", "Subscribes to the channels that match patterns";
        "publish"      3 NONE        [Fast Plain]  2 => Write(|keyspace, args| pubsub::publish(keyspace, args, Channel)),
            "channel value", "Sends a message to the subscribers on all servers, and counts them";
        "pubsub"      -2 NONE        [Unordered]   2 => Read(pubsub::pubsub),
            "<CHANNELS [pattern]|NUMSUB [channel] ...|NUMPAT|SHARDCHANNELS [pattern]|SHARDNUMSUB [channel] ...>", "Lists and counts the subscriptions on all servers";
        "punsubscribe" -1 NONE       []            2 => Server(Unsubscribe(Pattern)),
            "[pattern] ...", "Unsubscribes from the given patterns, or from all";
        "spublish"     3 NONE        [Fast]        2 => Write(|keyspace, args| pubsub::publish(keyspace, args, Shard)),
            "channel value", "Publishes a message to a shard channel";
        "ssubscribe"  -2 NONE        []            2 => Server(Subscribe(Shard)),
            "channel ...", "Subscribes to shard channels";
        "subscribe"   -2 NONE        []            2 => Server(Subscribe(Channel)),
            "channel ...", "Subscribes to channels";
        "sunsubscribe" -1 NONE       []            2 => Server(Unsubscribe(Shard)),
            "[channel] ...", "Unsubscribes from the given shard channels, or from all";
        "unsubscribe" -1 NONE        []            2 => Server(Unsubscribe(Channel)),
            "[channel] ...", "Unsubscribes from the given channels, or from all";
    }
    Scripting {
        "eval"        -3 COUNTED     []            2 => Script(|keyspace, args, engine| scripts::eval(keyspace, args, engine, MayWrite)),
            "script numkeys [key] ... [argument] ...", "Runs a Lua script";
        "eval_ro"     -3 COUNTED     []            2 => Script(|keyspace, args, engine| scripts::eval(keyspace, args, engine, OnlyReads)),
            "script numkeys [key] ... [argument] ...", "Runs a read-only Lua script";
        "evalsha"     -3 COUNTED     []            2 => Script(|keyspace, args, engine| scripts::evalsha(keyspace, args, engine, MayWrite)),
            "sha1 numkeys [key] ... [argument] ...", "Runs a cached script";
        "evalsha_ro"  -3 COUNTED     []            2 => Script(|keyspace, args, engine| scripts::evalsha(keyspace, args, engine, OnlyReads)),
            "sha1 numkeys [key] ... [argument] ...", "Runs a cached read-only script";
        "script"      -2 NONE        []            2 => Script(scripts::script),
            "<LOAD script|EXISTS sha1 ...|FLUSH [ASYNC|SYNC]|KILL>", "Loads, checks or flushes cached scripts";
    }
    Transactions {
        "discard"      1 NONE        [Fast]        1 => Server(Discard),
            "", "Cancels a transaction";
        "exec"         1 NONE        []            1 => Server(Exec),
            "", "Runs a transaction";
        "multi"        1 NONE        [Fast]        1 => Server(Multi),
            "", "Begins a transaction";
        "unwatch"      1 NONE        [Fast]        1 => Server(Unwatch),
            "", "Stops watching all keys";
        "watch"       -2 ALL         [Fast]        1 => Server(Watch),
            "key ...", "Aborts the next transaction if any of these keys changes";
    }
    Connection {
        "auth"        -2 NONE        [Fast]        1 => Server(Auth),
            "[username] password", "Authenticates the connection";
        "client"      -2 NONE        []            1 => Server(Client),
            "<ID|INFO|GETNAME|SETNAME name|SETINFO attribute value|LIST [TYPE type|ID id ...]|KILL filter ...|UNBLOCK id [TIMEOUT|ERROR]|REPLY <ON|OFF|SKIP>|NO-EVICT <ON|OFF>|NO-TOUCH <ON|OFF>|TRACKING <ON|OFF> [REDIRECT id] [PREFIX prefix] ... [BCAST] [OPTIN] [OPTOUT] [NOLOOP]|CACHING <YES|NO>|GETREDIR|TRACKINGINFO>", "Manages the connections of this server, and client-side caching";
        "echo"         2 NONE        [Fast]        1 => Alone(server::echo),
            "value", "Returns its argument";
        "hello"       -1 NONE        [Fast]        1 => Server(Hello),
            "[protocol [AUTH username password] [SETNAME name]]", "Selects RESP2 or RESP3, and optionally authenticates";
        "ping"        -1 NONE        [Fast]        1 => Alone(server::ping),
            "[value]", "Returns PONG, or its argument";
        "quit"        -1 NONE        [Fast]        1 => Server(Quit),
            "", "Closes the connection";
        "readonly"     1 NONE        [Fast]        1 => Alone(|_| Ok(Value::OK)),
            "", "Has no effect, because every server accepts reads";
        "readwrite"    1 NONE        [Fast]        1 => Alone(|_| Ok(Value::OK)),
            "", "Has no effect, because every server accepts writes";
        "reset"        1 NONE        [Fast]        1 => Server(Reset),
            "", "Restores the connection's initial state";
        "select"       2 NONE        [Fast]        1 => Server(Select),
            "database", "Switches to a database, from 0 to 15";
    }
    Server {
        "command"     -1 NONE        []            1 => Alone(|args| command_info::command(ALL_COMMANDS, args)),
            "[COUNT|LIST|INFO [name] ...|DOCS [name] ...|GETKEYS name [argument] ...]", "Describes commands";
        "config"      -2 NONE        []            1 => Server(Config),
            "<GET pattern ...|SET <name value> ...|RESETSTAT>", "Reads and changes settings";
        "dbsize"       1 NONE        [Fast]        1 => Read(keys::dbsize),
            "", "Counts the keys in the current database";
        "flotilla"    -2 NONE        []            1 => Server(Flotilla),
            "<STATUS|CHANGE <ADD node|REMOVE node> ...|TRANSFER [node]|BACKUP [NEXT]>", "Administers the cluster. Used by the `flotilla` command-line tool";
        "flushall"    -1 NONE        []            2 => Write(keys::flushall),
            "[ASYNC|SYNC]", "Deletes the keys of all databases";
        "flushdb"     -1 NONE        []            2 => Write(keys::flushdb),
            "[ASYNC|SYNC]", "Deletes all keys in the current database";
        "info"        -1 NONE        [Varies]      1 => Server(Info),
            "[section] ...", "Returns this server's status and statistics";
        "memory"      -2 SECOND      [Varies]      2 => Read(keys::memory),
            "USAGE key [SAMPLES count]", "Returns the bytes that a key counts toward `maxmemory`";
        "monitor"      1 NONE        []            1 => Server(Monitor),
            "", "Streams the commands that this server's clients send";
        "role"         1 NONE        [Fast]        1 => Alone(server::role),
            "", "Always reports `master`, because every server accepts writes";
        "sentinel"    -2 NONE        [Varies]      3 => Sentinel,
            "<MASTERS|MASTER name|GET-MASTER-ADDR-BY-NAME name|SENTINELS name|REPLICAS name|SLAVES name>", "Reports the leader as the master, for Sentinel clients";
        "slowlog"     -2 NONE        []            1 => Server(Slowlog),
            "<GET [count]|LEN|RESET>", "Reads or resets the log of slow commands";
        "swapdb"       3 NONE        []            3 => Write(keys::swapdb),
            "database database", "Exchanges the keys of two databases";
        "time"         1 NONE        [Fast Varies] 2 => Read(server::time),
            "", "Returns the cluster time, which drives key expiry";
    }
};

/// Lists the names of the commands that Redis has and no level of Flotilla has.
pub fn lacking_commands() -> impl Iterator<Item = &'static str> {
    let names = LACKING.split(' ').chain(LACKING_NEWER.split(' '));
    names.filter(|name| COMMANDS.iter().all(|row| row.name != *name))
}
