//! The rows that later levels have replaced, and the names that earlier levels refuse.

use super::{NONE, ONE};
use crate::command::Run::{Alone, Read, Server};
use crate::command::ServerCommand::{Client, Config};
use crate::command::{Command, Family, Flag};
use crate::lists::End::{Left, Right};
use crate::{collections, command_info, sorted_sets};
use flotilla_cache::Kind::Hash;
use flotilla_types::Level;

/// The lowest feature level that has every command in its newest form.
pub const ALL_COMMANDS: Level = Level::NINE;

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
            "key cursor [MATCH pattern] [COUNT count]", "Scans fields and values with a cursor";
    }
    SortedSet {
        "zrank"        3 ONE         [Fast]        2 => Read(|keyspace, args| sorted_sets::rank(keyspace, args, Left)),
            "key member", "Returns a member's rank, in ascending score order";
        "zrevrank"     3 ONE         [Fast]        2 => Read(|keyspace, args| sorted_sets::rank(keyspace, args, Right)),
            "key member", "Returns a member's rank, in descending score order";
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
