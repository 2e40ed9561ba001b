//! All commands. A row has the name, the arity, the keys, the flags, the level and the function, and in its
//! second line the syntax and a summary.

use crate::command::Run::{Alone, Read, Script, Server, Write};
use crate::command::ServerCommand::{
    Auth, Client, Config, Discard, Exec, Flotilla, Hello, Info, Monitor, Multi, Quit, Reset,
    Select, Slowlog, Unwatch, Wait, WaitAof, Watch,
};
use crate::command::{Command, Family, Flag, Keys};
use crate::expiry::{EX, EXAT, PX, PXAT};
use crate::scripts::Access::{MayWrite, OnlyReads};
use crate::value::Value;
use crate::{bitfield, bits, describe, expiry, keys, lcs, numbers, scripts, server, strings};
use flotilla_types::Level;

const fn range(first: usize, last: i64, step: usize) -> Keys {
    Keys::Range { first, last, step }
}

const NONE: Keys = Keys::None;
const ONE: Keys = range(1, 1, 1);
const TWO: Keys = range(1, 2, 1);
const ALL: Keys = range(1, -1, 1);
const PAIRS: Keys = range(1, -1, 2);
const SECOND: Keys = range(2, 2, 1);
const FROM_SECOND: Keys = range(2, -1, 1);
const COUNTED: Keys = Keys::Counted;

macro_rules! table {
    ($($family:ident {$(
        $name:literal $arity:literal $keys:ident [$($flag:ident)*] $level:literal => $run:expr, $syntax:literal, $summary:literal;
    )*})*) => {
        &[$($(Command {
            name: $name,
            arity: $arity,
            keys: $keys,
            flags: &[$(Flag::$flag),*],
            level: if $level == 1 { Level::ONE } else { Level::TWO },
            family: Family::$family,
            syntax: $syntax,
            summary: $summary,
            run: $run,
        },)*)*]
    };
}

pub static COMMANDS: &[Command] = table! {
    String {
        "append"       3 ONE         [Fast]        1 => Write(strings::append),
            "key value", "Appends to a value, and returns its length";
        "decr"         2 ONE         [Fast]        1 => Write(|keyspace, args| numbers::add(keyspace, &args[0], -1)),
            "key", "Subtracts 1 from a number";
        "decrby"       3 ONE         [Fast]        1 => Write(numbers::decrby),
            "key decrement", "Subtracts from a number";
        "get"          2 ONE         [Fast]        1 => Read(strings::get),
            "key", "Returns a value";
        "getdel"       2 ONE         [Fast]        1 => Write(strings::getdel),
            "key", "Returns a value, and deletes its key";
        "getex"       -2 ONE         [Fast]        1 => Write(strings::getex),
            "key [EX seconds|PX milliseconds|EXAT unix-seconds|PXAT unix-milliseconds|PERSIST]", "Returns a value, and changes its expiry";
        "getrange"     4 ONE         []            2 => Read(strings::getrange),
            "key start end", "Returns a part of a value";
        "getset"       3 ONE         [Fast]        1 => Write(strings::getset),
            "key value", "Sets a value, and returns the former one";
        "incr"         2 ONE         [Fast]        1 => Write(|keyspace, args| numbers::add(keyspace, &args[0], 1)),
            "key", "Adds 1 to a number";
        "incrby"       3 ONE         [Fast]        1 => Write(numbers::incrby),
            "key increment", "Adds to a number";
        "incrbyfloat"  3 ONE         [Fast]        2 => Write(numbers::incrbyfloat),
            "key fraction", "Adds to a number that may have a fraction";
        "lcs"         -3 TWO         []            2 => Read(lcs::lcs),
            "key key [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]", "Finds the longest common subsequence of two values";
        "mget"        -2 ALL         [Fast]        1 => Read(strings::mget),
            "key ...", "Returns several values";
        "mset"        -3 PAIRS       []            1 => Write(strings::mset),
            "<key value> ...", "Sets several values";
        "msetnx"      -3 PAIRS       []            1 => Write(strings::msetnx),
            "<key value> ...", "Sets several values if none of their keys exists";
        "psetex"       4 ONE         []            1 => Write(|keyspace, args| strings::setex(keyspace, args, PX, "psetex")),
            "key milliseconds value", "Sets a value with an expiry";
        "set"         -3 ONE         []            1 => Write(strings::set),
            "key value [NX|XX] [GET] [EX seconds|PX milliseconds|EXAT unix-seconds|PXAT unix-milliseconds|KEEPTTL]", "Sets a value";
        "setex"        4 ONE         []            1 => Write(|keyspace, args| strings::setex(keyspace, args, EX, "setex")),
            "key seconds value", "Sets a value with an expiry in seconds";
        "setnx"        3 ONE         [Fast]        1 => Write(strings::msetnx),
            "key value", "Sets a value if its key does not exist";
        "setrange"     4 ONE         []            2 => Write(strings::setrange),
            "key offset value", "Overwrites a part of a value";
        "strlen"       2 ONE         [Fast]        1 => Read(strings::strlen),
            "key", "Returns the length of a value";
        "substr"       4 ONE         []            2 => Read(strings::getrange),
            "key start end", "The former name of GETRANGE";
    }
    Bitmap {
        "bitcount"    -2 ONE         []            2 => Read(bits::bitcount),
            "key [start end [BYTE|BIT]]", "Counts the bits that are set";
        "bitfield"    -2 ONE         []            2 => Write(bitfield::bitfield),
            "key [GET encoding offset|SET encoding offset integer|INCRBY encoding offset increment|OVERFLOW <WRAP|SAT|FAIL>] ...", "Reads and changes numbers within a value";
        "bitfield_ro" -2 ONE         [Fast]        2 => Read(bitfield::bitfield_ro),
            "key [GET encoding offset] ...", "Reads numbers within a value";
        "bitop"       -4 FROM_SECOND []            2 => Write(bits::bitop),
            "<AND|OR|XOR|NOT> destination key ...", "Combines values bit by bit";
        "bitpos"      -3 ONE         []            2 => Read(bits::bitpos),
            "key bit [start [end [BYTE|BIT]]]", "Finds the first bit that is set, or clear";
        "getbit"       3 ONE         [Fast]        2 => Read(bits::getbit),
            "key offset", "Returns one bit";
        "setbit"       4 ONE         []            2 => Write(bits::setbit),
            "key offset bit", "Sets one bit, and returns the former one";
    }
    Generic {
        "copy"        -3 TWO         []            2 => Write(keys::copy),
            "key destination [DB database] [REPLACE]", "Copies a key with its expiry";
        "del"         -2 ALL         []            1 => Write(keys::del),
            "key ...", "Deletes keys";
        "exists"      -2 ALL         [Fast]        1 => Read(keys::exists),
            "key ...", "Counts the keys that exist";
        "expire"      -3 ONE         [Fast]        1 => Write(|keyspace, args| expiry::expire(keyspace, args, EX, "expire")),
            "key seconds [NX|XX|GT|LT]", "Sets an expiry in seconds";
        "expireat"    -3 ONE         [Fast]        1 => Write(|keyspace, args| expiry::expire(keyspace, args, EXAT, "expireat")),
            "key unix-seconds [NX|XX|GT|LT]", "Sets an expiry in seconds since 1970";
        "expiretime"   2 ONE         [Fast Varies] 1 => Read(|keyspace, args| expiry::ttl(keyspace, args, EXAT)),
            "key", "Returns the expiry in seconds since 1970";
        "keys"         2 NONE        [Unordered]   2 => Read(keys::keys),
            "pattern", "Lists all keys that match a pattern";
        "move"         3 ONE         [Fast]        2 => Write(keys::move_key),
            "key database", "Moves a key to another database";
        "persist"      2 ONE         [Fast]        1 => Write(expiry::persist),
            "key", "Removes an expiry";
        "pexpire"     -3 ONE         [Fast]        1 => Write(|keyspace, args| expiry::expire(keyspace, args, PX, "pexpire")),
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
        "touch"       -2 ALL         [Fast]        1 => Read(keys::touch),
            "key ...", "Counts as a use of keys";
        "ttl"          2 ONE         [Fast Varies] 1 => Read(|keyspace, args| expiry::ttl(keyspace, args, EX)),
            "key", "Returns the time to live in seconds";
        "type"         2 ONE         [Fast]        1 => Read(keys::type_of),
            "key", "Returns the type of a key";
        "unlink"      -2 ALL         [Fast]        1 => Write(keys::del),
            "key ...", "The same as DEL";
        "wait"         3 NONE        []            2 => Server(Wait),
            "replicas timeout", "Waits until the connection's writes are on the disks of this many servers besides one";
        "waitaof"      4 NONE        []            2 => Server(WaitAof),
            "local replicas timeout", "Like WAIT; the one other server counts as the local one";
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
            "<ID|INFO|GETNAME|SETNAME name|SETINFO attribute value|LIST [TYPE type|ID id ...]|KILL filter ...>", "Names, lists and closes the connections of this server";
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
        "command"     -1 NONE        []            1 => Alone(describe::command),
            "[COUNT|LIST|INFO [name] ...|DOCS [name] ...|GETKEYS name [argument] ...]", "Describes commands";
        "config"      -2 NONE        []            1 => Server(Config),
            "<GET pattern ...|SET <name value> ...>", "Reads and changes settings";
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
        "slowlog"     -2 NONE        []            1 => Server(Slowlog),
            "<GET [count]|LEN|RESET>", "Lists the commands whose clients waited long";
        "time"         1 NONE        [Fast Varies] 2 => Read(server::time),
            "", "Returns the time by which keys expire";
    }
};

/// The other commands of Redis 7.2.
pub(crate) const LACKING: &str = "\
    acl asking bgrewriteaof bgsave blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin cluster debug dump \
    failover fcall fcall_ro function geoadd geodist geohash geopos georadius georadius_ro georadiusbymember \
    georadiusbymember_ro geosearch geosearchstore hdel hexists hget hgetall hincrby hincrbyfloat hkeys hlen \
    hmget hmset hrandfield hscan hset hsetnx hstrlen hvals lastsave latency lindex linsert llen lmove lmpop lolwut \
    lpop lpos lpush lpushx lrange lrem lset ltrim migrate module object pfadd pfcount pfdebug pfmerge pfselftest \
    psubscribe psync publish pubsub punsubscribe replconf replicaof restore restore-asking rpop rpoplpush rpush \
    rpushx sadd save scard sdiff sdiffstore shutdown sinter sintercard sinterstore sismember slaveof smembers \
    smismember smove sort sort_ro spop spublish srandmember srem sscan ssubscribe subscribe sunion sunionstore \
    sunsubscribe swapdb sync unsubscribe xack xadd xautoclaim xclaim xdel xgroup xinfo xlen xpending xrange xread \
    xreadgroup xrevrange xsetid xtrim zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore \
    zlexcount zmpop zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem \
    zremrangebylex zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore \
    zunion zunionstore";
