//! The commands that work on keys of any type, such as DEL, RENAME and SCAN.

use crate::arguments::{Error, Options, Outcome, cursor, database, integer, number};
use crate::interpreter::check_reply_size;
use crate::listing::strings;
use crate::pattern::matches_with_work;
use crate::resp::{HEADER_BYTES, Value};
use bytes::Bytes;
use flotilla_cache::{
    CachedKey, Collection, Encoding, KeyEvent, KeyId, Keyspace, Kind, MAX_WORK, OldRule, Refusal,
};

pub(crate) fn del(keyspace: &mut Keyspace<'_>, keys: &[Bytes]) -> Outcome {
    Ok(keys
        .iter()
        .filter(|key| keyspace.delete_and_notify(key))
        .count()
        .into())
}

pub(crate) fn exists(keyspace: &Keyspace<'_>, keys: &[Bytes]) -> Outcome {
    Ok(keys
        .iter()
        .filter_map(|key| keyspace.peek(key))
        .count()
        .into())
}

pub(crate) fn touch(keyspace: &Keyspace<'_>, keys: &[Bytes]) -> Outcome {
    Ok(keys
        .iter()
        .filter_map(|key| keyspace.get(key))
        .count()
        .into())
}

pub(crate) fn type_of(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    Ok(Value::status(
        keyspace.peek(&args[0]).map_or("none", CachedKey::type_name),
    ))
}

pub(crate) fn dbsize(keyspace: &Keyspace<'_>, _: &[Bytes]) -> Outcome {
    Ok(Value::Integer(keyspace.key_count() as i64))
}

fn name(cached: &CachedKey) -> Value {
    Value::Bulk(Bytes::copy_from_slice(cached.key()))
}

pub(crate) fn randomkey(keyspace: &Keyspace<'_>, _: &[Bytes]) -> Outcome {
    Ok(keyspace.random_key().map_or(Value::Nil, name))
}

pub(crate) fn memory(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let (key, mut options) = match args {
        [usage, key, options @ ..] if usage.eq_ignore_ascii_case(b"USAGE") => {
            (key, Options(options))
        }
        _ => return Err(Error::subcommand("memory", &args[0])),
    };
    while let Some(name) = options.name() {
        if name != b"SAMPLES" || integer(options.value()?)? < 0 {
            return Err(Error::syntax());
        }
    }
    Ok(keyspace.peek(key).map_or(Value::Nil, |cached| {
        Value::Integer(keyspace.memory(cached) as i64)
    }))
}

pub(crate) fn object(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let describe: fn(&CachedKey) -> Outcome = match (&args[0].to_ascii_uppercase()[..], args.len())
    {
        (b"ENCODING", 2) => |cached| Ok(Value::text(encoding(cached))),
        (b"REFCOUNT", 2) => |_| Ok(Value::Integer(1)),
        (b"FREQ", 2) => |_| Err(not_tracked("not selected, access frequency")),
        (b"IDLETIME", 2) => |_| Err(not_tracked("selected, idle time")),
        _ => return Err(Error::subcommand("object", &args[0])),
    };
    keyspace.peek(&args[1]).map_or(Ok(Value::Nil), describe)
}

/// Names a collection's compact encoding, or else the encoding of Redis that holds any value of
/// this type, whatever its size.
fn encoding(cached: &CachedKey) -> &'static str {
    match cached.collection().map(Collection::encoding) {
        Some(Encoding::Listpack) => return "listpack",
        Some(Encoding::Intset) => return "intset",
        Some(Encoding::General) | None => {}
    }
    match cached.type_name() {
        "string" => "raw",
        "hash" | "set" => "hashtable",
        "list" => "quicklist",
        "zset" => "skiplist",
        name => name,
    }
}

/// Returns Redis's error for a figure that it does not keep. Clients compare its words.
fn not_tracked(what: &str) -> Error {
    Error::new(format_args!(
        "An LFU maxmemory policy is {what} not tracked. Please note that when switching between \
         policies at runtime LRU and LFU data will take some time to adjust."
    ))
}

/// A key in a database.
#[derive(Clone, Copy, PartialEq)]
struct Location<'a> {
    database: u8,
    key: &'a [u8],
}

#[derive(Clone, Copy, PartialEq)]
enum Source {
    Stays,
    IsDeleted,
}

#[derive(Clone, Copy, PartialEq)]
enum Existing {
    Stays,
    IsReplaced,
}

/// Copies or moves a key to `to`, with its expiry. Returns whether it did.
fn transfer(
    keyspace: &mut Keyspace<'_>,
    key: &[u8],
    to: Location<'_>,
    source: Source,
    existing: Existing,
) -> Result<bool, Error> {
    let from = Location {
        database: keyspace.database(),
        key,
    };
    if from == to {
        return Err(Error::new("source and destination objects are the same"));
    }
    let Some(cached) = keyspace.get(key) else {
        return Ok(false);
    };

    let expires = keyspace.expiry(cached);
    let cached = cached.clone();
    keyspace.select(to.database);
    let is_free = existing == Existing::IsReplaced || keyspace.before_write(to.key).is_none();
    let replaced = keyspace.key_id(to.key);
    if !is_free {
        keyspace.select(from.database);
        return Ok(false);
    }

    // Delete the source first, so that its memory is free for the destination.
    let written = keyspace.all_or_nothing(|keyspace| {
        if source == Source::IsDeleted {
            keyspace.select(from.database);
            keyspace.delete(key);
            keyspace.select(to.database);
        }
        match cached.collection().cloned() {
            Some(collection) => keyspace.set_collection(to.key, collection, expires),
            None if source == Source::IsDeleted => keyspace.set_moved(to.key, &cached, expires),
            None => keyspace.set(to.key, cached.value(), expires),
        }
    });

    if written.is_ok() {
        // Redis deletes a destination first, so one that was overwritten here is new as well.
        if replaced.is_some() && replaced == keyspace.key_id(to.key) {
            keyspace.notify(KeyEvent::NEW, to.key);
        }
        notify_transfer(keyspace, from, to, source);
    }
    keyspace.select(from.database);
    written?;
    Ok(true)
}

/// Emits the events of COPY, RENAME or MOVE. It leaves the destination's database selected.
fn notify_transfer(
    keyspace: &mut Keyspace<'_>,
    from: Location<'_>,
    to: Location<'_>,
    source: Source,
) {
    let events: &[_] = match source {
        Source::Stays => &[("copy_to", to)],
        Source::IsDeleted if from.database == to.database => {
            &[("rename_from", from), ("rename_to", to)]
        }
        Source::IsDeleted => &[("move_from", from), ("move_to", to)],
    };
    for &(event, Location { database, key }) in events {
        keyspace.select(database);
        keyspace.notify(KeyEvent::generic(event), key);
    }
}

fn renamed(keyspace: &mut Keyspace<'_>, args: &[Bytes], existing: Existing) -> Result<bool, Error> {
    keyspace
        .peek(&args[0])
        .ok_or_else(|| Error::new("no such key"))?;
    let to = Location {
        database: keyspace.database(),
        key: &args[1],
    };
    Ok(args[0] != args[1] && transfer(keyspace, &args[0], to, Source::IsDeleted, existing)?)
}

pub(crate) fn rename(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    renamed(keyspace, args, Existing::IsReplaced).map(|_| Value::OK)
}

pub(crate) fn renamenx(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    renamed(keyspace, args, Existing::Stays).map(Value::from)
}

pub(crate) fn move_key(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let to = Location {
        database: database(&args[1])?,
        key: &args[0],
    };
    transfer(keyspace, &args[0], to, Source::IsDeleted, Existing::Stays).map(Value::from)
}

pub(crate) fn copy(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let mut options = Options(&args[2..]);
    let mut to = Location {
        database: keyspace.database(),
        key: &args[1],
    };
    let mut existing = Existing::Stays;
    while let Some(name) = options.name() {
        match &name[..] {
            b"DB" => to.database = database(options.value()?)?,
            b"REPLACE" => existing = Existing::IsReplaced,
            _ => return Err(Error::syntax()),
        }
    }
    transfer(keyspace, &args[0], to, Source::Stays, existing).map(Value::from)
}

/// Accepts `[ASYNC|SYNC]`, which makes no difference here.
pub(crate) fn flush_option(args: &[Bytes]) -> Result<(), Error> {
    match args {
        [] => Ok(()),
        [mode] if mode.eq_ignore_ascii_case(b"ASYNC") || mode.eq_ignore_ascii_case(b"SYNC") => {
            Ok(())
        }
        _ => Err(Error::syntax()),
    }
}

pub(crate) fn flushdb(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    flush_option(args)?;
    keyspace.flush(Some(keyspace.database()))?;
    Ok(Value::OK)
}

pub(crate) fn flushall(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    flush_option(args)?;
    keyspace.flush(None)?;
    Ok(Value::OK)
}

pub(crate) fn swapdb(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    for (word, which) in args.iter().zip(["first", "second"]) {
        let number = number(word).filter(|number| i32::try_from(*number).is_ok());
        number.ok_or_else(|| Error::new(format_args!("invalid {which} DB index")))?;
    }
    keyspace.swap([database(&args[0])?, database(&args[1])?])?;
    Ok(Value::OK)
}

pub(crate) fn is_match(
    keyspace: &Keyspace<'_>,
    pattern: &[u8],
    name: &[u8],
) -> Result<bool, Error> {
    let (is_match, work) = matches_with_work(pattern, name);
    // The matcher has given up, so the command must fail even if its own limit is higher.
    let is_undecided = work >= MAX_WORK && !keyspace.follows(OldRule::UndecidedPatternsPass);
    keyspace.charge(if is_undecided { u64::MAX } else { work })?;
    Ok(is_match)
}

/// The size limit of a reply to KEYS. It has room for a million keys, and fits into a message
/// between servers.
const MAX_LIST_BYTES: u64 = 64 << 20;

pub(crate) fn keys(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let limit = MAX_LIST_BYTES.min(4 * keyspace.limits().found_bytes);
    let mut found = Vec::new();
    let mut bytes = 0;

    for cached in keyspace
        .keys_up_to(KeyId(u64::MAX))
        .filter_map(|(_, cached)| cached)
    {
        if is_match(keyspace, &args[0], cached.key())? {
            bytes += (HEADER_BYTES + cached.key().len()) as u64;
            if bytes > limit {
                return Err(keyspace
                    .refuse(Refusal::FoundTooLarge {
                        found: bytes,
                        limit,
                    })
                    .into());
            }
            found.push(cached.key());
        }
    }
    Ok(strings(keyspace, &found))
}

/// A cursor is this plus the id of the key at which the next page begins. The offset tells it from
/// a cursor of `Query::Scan`, which goes in the other direction. The sum is still exact as a
/// JavaScript number.
pub(crate) const CURSOR_BASE: u64 = 1 << 52;

/// How many keys a page passes at most for each that it may return.
const MAX_VISITS_PER_KEY: u64 = 100;

/// Runs SCAN from the newest key to the oldest, so it ends however many keys are created meanwhile.
pub(crate) fn scan(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let from = cursor(keyspace.level(), &args[0])?.checked_sub(CURSOR_BASE);
    let ScanOptions {
        pattern,
        count,
        type_filter,
        ..
    } = ScanOptions::read(keyspace, &args[1..], None)?;

    let mut found = Vec::new();
    let mut next = 0;
    let mut visits_left = count * MAX_VISITS_PER_KEY;
    let mut bytes = 0;
    for (id, cached) in keyspace.keys_up_to(KeyId(from.unwrap_or(u64::MAX))) {
        bytes += cached.map_or(0, |cached| HEADER_BYTES + cached.key().len());
        // Keys may take only half of the size limit, which leaves room for the cursor.
        if visits_left == 0 || (!found.is_empty() && check_reply_size(keyspace, 2 * bytes).is_err())
        {
            next = CURSOR_BASE + id.0;
            break;
        }
        // A visible key uses up one of `count`. One that has expired or is in another database uses
        // only `1 / MAX_VISITS_PER_KEY` of that.
        visits_left = visits_left.saturating_sub(cached.map_or(1, |_| MAX_VISITS_PER_KEY));
        if let Some(cached) = cached
            && type_filter
                .is_none_or(|name| name.eq_ignore_ascii_case(cached.type_name().as_bytes()))
            && is_match(keyspace, pattern, cached.key())?
        {
            found.push(cached.key());
        }
    }

    Ok(Value::Array(vec![
        Value::text(next.to_string()),
        strings(keyspace, &found),
    ]))
}

pub(crate) struct ScanOptions<'a> {
    pub(crate) pattern: &'a [u8],
    pub(crate) count: u64,
    pub(crate) with_values: bool,
    /// The name of a type.
    type_filter: Option<&'a Bytes>,
}

impl<'a> ScanOptions<'a> {
    /// Parses the options of a scan. `kind` is that of the collection, or `None` for a scan of
    /// keys.
    pub(crate) fn read(
        keyspace: &Keyspace<'_>,
        options: &'a [Bytes],
        kind: Option<Kind>,
    ) -> Result<ScanOptions<'a>, Error> {
        let mut options = Options(options);
        let mut read = ScanOptions {
            pattern: b"*",
            count: 10,
            with_values: true,
            type_filter: None,
        };
        while let Some(name) = options.name() {
            match (&name[..], kind) {
                (b"MATCH", _) => read.pattern = options.value()?,
                (b"COUNT", _) => match integer(options.value()?)? {
                    given @ 1.. => read.count = keyspace.limits().page_keys.min(given as u64),
                    _ => return Err(Error::syntax()),
                },
                (b"TYPE", None) => read.type_filter = Some(options.value()?),
                (b"NOVALUES", Some(Kind::Hash))
                    if !keyspace.follows(OldRule::NoScanWithoutValues) =>
                {
                    read.with_values = false
                }
                _ => return Err(Error::syntax()),
            }
        }
        Ok(read)
    }
}

#[cfg(test)]
mod tests {
    use crate::Value;
    use crate::testing::{Tester, check};
    use flotilla_cache::{Answer, Config, Found, Operation, Query};

    #[test]
    fn databases_have_keys_of_their_own() {
        check(
            r#"
            SET k zero EX 9 => OK
            COPY k k DB 1 => 1
            COPY k k => ERR source and destination…
            MOVE k 1 => 0
            RENAME k renamed => OK
            RENAME k renamed => ERR no such key
            select 1
            SET other one => OK
            RENAMENX k other => 0
            KEYS * => ["other" "k"]
            TTL k => 9
            FLUSHDB => OK
            RANDOMKEY => nil
            select 0
            RANDOMKEY => "renamed"
            MOVE renamed 15 => 1
            select 15
            DBSIZE => 1
        "#,
        );
    }

    #[test]
    fn object_tells_only_what_is_kept() {
        check(
            r#"
            SET k 1 => OK
            ZADD z 1 ann => 1
            OBJECT ENCODING k => "raw"
            OBJECT encoding z => "listpack"
            OBJECT REFCOUNT z => 1
            OBJECT FREQ k => ERR An LFU maxmemory policy is not selected, access frequency not tracked.…
            OBJECT IDLETIME k => ERR An LFU maxmemory policy is selected, idle time not tracked.…
            OBJECT IDLETIME absent => nil
            OBJECT ENCODING => ERR unknown subcommand or wrong number of arguments…
        "#,
        );
    }

    #[test]
    fn two_databases_exchange_their_keys() {
        check(
            r#"
            SET k zero EX 9 => OK
            RPUSH list a => 1
            select 1
            SET k one => OK
            select 2
            SET k two => OK
            SWAPDB 1 0 => OK
            SWAPDB 2 2 => OK
            GET k => "two"
            select 1
            DBSIZE => 2
            GET k => "zero"
            TTL k => 9
            LPOP list => "a"
            select 0
            KEYS * => ["k"]
            GET k => "one"
            SWAPDB x 1 => ERR invalid first DB index
            SWAPDB 16 x => ERR invalid second DB index
            SWAPDB 0 16 => ERR DB index is out of range
        "#,
        );
    }

    #[test]
    fn a_scan_ends_although_keys_are_created_faster_than_it_reads_them() {
        let mut tester = Tester::new(Config::default());
        let mut cursor = "0".to_owned();
        let mut found = 0;
        (0..35).for_each(|key| drop(tester.ask(&format!("SET old{key} 1"))));
        for page in 0..4 {
            let Value::Array(reply) = tester.ask(&format!("SCAN {cursor}")) else {
                panic!("no page")
            };
            cursor = reply[0].to_string().replace('"', "");
            found += reply[1].to_string().matches("old").count();
            (0..20).for_each(|key| drop(tester.ask(&format!("SET new{page}-{key} 1"))));
        }
        assert_eq!((&*cursor, found), ("0", 35));
    }

    /// Whether a transaction that watches `k` succeeds after these lines.
    fn succeeds(before: &str, meanwhile: &str) -> bool {
        let mut tester = Tester::new(Config::default());
        tester.check(before);
        let watch = Query::Watch {
            database: 0,
            keys: vec!["k".into()],
        };
        let Ok(Found::Watched(seen)) = tester.cache.find(&watch, tester.cache.time()) else {
            panic!("not watched")
        };
        tester.check(meanwhile);
        tester.apply(Operation::Unchanged {
            database: 0,
            key: "k".into(),
            seen: seen[0],
        }) == Answer::AsExpected
    }

    #[test]
    fn watch_notices_every_change_of_its_key_and_no_other() {
        let many = |command: &str| {
            (0..5_000)
                .map(|key| command.replace('#', &key.to_string()))
                .collect::<String>()
        };
        let set = "SET k 1 EX 9 => OK";
        let created = many("SET old# 1 => OK\n");
        let in_other = "select 1\nSET k 1 => OK\nselect 0";

        for (before, meanwhile, expected) in [
            (set, "EXPIRE k 100 => 1", false),
            (set, "wait 9000", false),
            (set, "EXPIRE k 100 NX => 0\nSET other 1 => OK", true),
            ("", "SET k 1 => OK\nDEL k => 1", false),
            ("", "SET k 1 PX 1 => OK\nwait 1", false),
            ("", "select 1\nSET k 1 => OK\nFLUSHALL => OK", true),
            (set, "SWAPDB 0 1 => OK\nSWAPDB 0 1 => OK", false),
            (set, "SWAPDB 1 2 => OK", true),
            ("SET other 1 => OK", "SWAPDB 0 1 => OK", true),
            (in_other, "SWAPDB 0 1 => OK\nSWAPDB 0 1 => OK", false),
            (in_other, "SWAPDB 0 1 => OK\nDEL k => 1", false),
            (
                &format!("{created}{in_other}"),
                "SWAPDB 0 1 => OK\nDEL k => 1",
                false,
            ),
            (&created, &many("DEL old# => 1\n"), true),
            (
                &created,
                "SET k 1 => OK\nFLUSHALL => OK\nDBSIZE => 0",
                false,
            ),
            (
                "",
                &format!(
                    "SET k 1 => OK\nDEL k => 1\n{created}{}",
                    many("DEL old# => 1\n")
                ),
                false,
            ),
        ] {
            assert_eq!(succeeds(before, meanwhile), expected, "{:.40}", meanwhile);
        }
    }
}
