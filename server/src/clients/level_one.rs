//! Translates the Redis commands of release 0.1.0 into that release's operations. A cluster at
//! level 1 may still have such servers, so its log can hold nothing newer. This module never grows.
//!
//! Each is translated into one question to the cache, and the cache's answer into a reply of Redis.

mod options;
mod replies;
pub(super) mod reply;
pub(super) mod requests;

use crate::clients::resp::{Reply, Version, number};
use bytes::Bytes;
use flotilla_cache::{
    Answer, Condition, EntryId, Expiry, Found, Operation, Query, TimeToLive, VersionedValue,
};
use options::{Clock, Unit, WriteOptions, scan_options, set_expiry, time_to_live};
pub use replies::{Part, Then, of_error};

/// What to do for a command.
#[derive(Debug)]
pub enum Task {
    Reply(Reply),
    Ask(Question),
    /// Answer from the state of this server.
    Info,
    /// Reply with the number of the connection.
    Id,
    /// Reply, and use this version from then on if there is one.
    Hello(Option<Version>),
    Multi,
    Exec,
    Discard,
    Watch(Vec<Bytes>),
    Unwatch,
    Quit,
}

/// What a command asks the cluster, and how the answer becomes a reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    pub ask: Ask,
    pub then: Then,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ask {
    Write(Operation),
    Read(Query),
}

impl Ask {
    /// Returns the same question as an operation in the log.
    #[must_use]
    pub(crate) fn into_operation(self) -> Operation {
        match self {
            Ask::Write(operation) => operation,
            Ask::Read(query) => Operation::Read(query),
        }
    }
}

/// A command as `COMMAND` describes it.
struct Command {
    name: &'static str,
    /// The number of words with the name, or at least as many if negative.
    arity: i64,
    writes: bool,
    /// The places of the first and the last key, and the step between keys.
    keys: (i64, i64, i64),
    run: fn(&[Bytes]) -> Result<Task, Reply>,
}

const NO_KEYS: (i64, i64, i64) = (0, 0, 0);
const ONE_KEY: (i64, i64, i64) = (1, 1, 1);
const ALL_KEYS: (i64, i64, i64) = (1, -1, 1);
const PAIRS: (i64, i64, i64) = (1, -1, 2);

macro_rules! commands {
    ($($name:literal $arity:literal $writes:ident $keys:expr => $run:expr;)*) => {
        &[$(Command {
            name: $name,
            arity: $arity,
            writes: commands!(@ $writes),
            keys: $keys,
            run: $run,
        }),*]
    };
    (@ read) => { false };
    (@ write) => { true };
}

const COMMANDS: &[Command] = commands! {
    "append"       3 write ONE_KEY => |words| write(Operation::Append { key: words[1].clone(), value: words[2].clone() }, Then::Plain);
    "auth"        -2 read  NO_KEYS => |_| Err(Reply::error("AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?"));
    "client"      -2 read  NO_KEYS => client;
    "command"     -1 read  NO_KEYS => command;
    "config"      -2 read  NO_KEYS => config;
    "dbsize"       1 read  NO_KEYS => |_| read(Query::Count, Then::Plain);
    "decr"         2 write ONE_KEY => |words| add(&words[1], Some(-1));
    "decrby"       3 write ONE_KEY => |words| add(&words[1], number(&words[2]).and_then(i64::checked_neg));
    "del"         -2 write ALL_KEYS => delete;
    "discard"      1 read  NO_KEYS => |_| Ok(Task::Discard);
    "echo"         2 read  NO_KEYS => |words| Ok(Task::Reply(Reply::Bulk(words[1].clone())));
    "exec"         1 read  NO_KEYS => |_| Ok(Task::Exec);
    "exists"      -2 read  ALL_KEYS => |words| describe(&words[1..], Then::Exists);
    "expire"       3 write ONE_KEY => |words| expire(words, Unit::Seconds, Clock::FromNow);
    "expireat"     3 write ONE_KEY => |words| expire(words, Unit::Seconds, Clock::Calendar);
    "expiretime"   2 read  ONE_KEY => |words| expiry(&words[1], Unit::Seconds);
    "get"          2 read  ONE_KEY => |words| read(get(&words[1]), Then::Plain);
    "getdel"       2 write ONE_KEY => |words| after_reading(&words[1], Operation::Delete { key: words[1].clone() });
    "getex"       -2 write ONE_KEY => get_with_expiry;
    "getset"       3 write ONE_KEY => |words| after_reading(&words[1], put(&words[1], &words[2], None));
    "hello"       -1 read  NO_KEYS => hello;
    "incr"         2 write ONE_KEY => |words| add(&words[1], Some(1));
    "incrby"       3 write ONE_KEY => |words| add(&words[1], number(&words[2]));
    "info"        -1 read  NO_KEYS => |_| Ok(Task::Info);
    "mget"        -2 read  ALL_KEYS => |words| read(Query::GetMany { keys: words[1..].to_vec() }, Then::Plain);
    "mset"        -3 write PAIRS => |words| set_many(words, "mset");
    "msetnx"      -3 write PAIRS => |words| set_many(words, "msetnx");
    "multi"        1 read  NO_KEYS => |_| Ok(Task::Multi);
    "persist"      2 write ONE_KEY => persist;
    "pexpire"      3 write ONE_KEY => |words| expire(words, Unit::Milliseconds, Clock::FromNow);
    "pexpireat"    3 write ONE_KEY => |words| expire(words, Unit::Milliseconds, Clock::Calendar);
    "pexpiretime"  2 read  ONE_KEY => |words| expiry(&words[1], Unit::Milliseconds);
    "ping"        -1 read  NO_KEYS => ping;
    "psetex"       4 write ONE_KEY => |words| set_with_expiry(words, Unit::Milliseconds);
    "pttl"         2 read  ONE_KEY => |words| describe(&words[1..], Then::Expires(Unit::Milliseconds, Clock::FromNow));
    "quit"        -1 read  NO_KEYS => |_| Ok(Task::Quit);
    "scan"        -2 read  NO_KEYS => scan;
    "select"       2 read  NO_KEYS => select;
    "set"         -3 write ONE_KEY => set;
    "setex"        4 write ONE_KEY => |words| set_with_expiry(words, Unit::Seconds);
    "setnx"        3 write ONE_KEY => |words| write(put_when(&words[1], &words[2], (Condition::IfAbsent, Expiry::Never)), Then::Written);
    "strlen"       2 read  ONE_KEY => |words| describe(&words[1..], Then::Length);
    "touch"       -2 read  ALL_KEYS => |words| describe(&words[1..], Then::Exists);
    "ttl"          2 read  ONE_KEY => |words| describe(&words[1..], Then::Expires(Unit::Seconds, Clock::FromNow));
    "type"         2 read  ONE_KEY => |words| describe(&words[1..], Then::Type);
    "unlink"      -2 write ALL_KEYS => delete;
    "unwatch"      1 read  NO_KEYS => |_| Ok(Task::Unwatch);
    "watch"       -2 read  ALL_KEYS => |words| Ok(Task::Watch(words[1..].to_vec()));
};

/// Translates a command, which has at least one word.
#[must_use]
pub fn translate(words: &[Bytes]) -> Task {
    let name = words[0].to_ascii_lowercase();
    let Some(command) = COMMANDS
        .iter()
        .find(|command| command.name.as_bytes() == name)
    else {
        return Task::Reply(unknown(words));
    };
    let given = words.len() as i64;
    let fits = match command.arity {
        exact @ 0.. => given == exact,
        least => given >= -least,
    };
    if !fits {
        return Task::Reply(wrong_count(command.name));
    }
    (command.run)(words).unwrap_or_else(Task::Reply)
}

/// Returns at most 128 bytes of a word, as Redis quotes it in errors.
fn quoted(word: &[u8]) -> String {
    String::from_utf8_lossy(&word[..word.len().min(128)]).into_owned()
}

fn unknown(words: &[Bytes]) -> Reply {
    let name = quoted(&words[0]);
    let mut arguments = String::new();
    for word in &words[1..] {
        if arguments.len() >= 128 {
            break;
        }
        arguments += &format!("'{}' ", quoted(word));
    }
    Reply::error(format_args!(
        "unknown command '{name}', with args beginning with: {arguments}"
    ))
}

fn wrong_count(name: &str) -> Reply {
    Reply::error(format_args!(
        "wrong number of arguments for '{name}' command"
    ))
}

fn unknown_subcommand(words: &[Bytes]) -> Reply {
    Reply::error(format_args!(
        "unknown subcommand '{}'. Try COMMAND.",
        quoted(&words[1])
    ))
}

fn syntax_error() -> Reply {
    Reply::error("syntax error")
}

fn not_a_number() -> Reply {
    Reply::error("value is not an integer or out of range")
}

fn read(query: Query, then: Then) -> Result<Task, Reply> {
    let ask = Ask::Read(query);
    Ok(Task::Ask(Question { ask, then }))
}

fn write(operation: Operation, then: Then) -> Result<Task, Reply> {
    let ask = Ask::Write(operation);
    Ok(Task::Ask(Question { ask, then }))
}

fn get(key: &Bytes) -> Query {
    let key = key.clone();
    Query::Get { key }
}

fn describe(keys: &[Bytes], then: Then) -> Result<Task, Reply> {
    let keys = keys.to_vec();
    read(Query::Describe { keys }, then)
}

fn put(key: &Bytes, value: &Bytes, ttl: Option<TimeToLive>) -> Operation {
    let key = key.clone();
    let value = value.clone();
    Operation::Put { key, value, ttl }
}

fn put_when(key: &Bytes, value: &Bytes, (when, expiry): (Condition, Expiry)) -> Operation {
    let key = key.clone();
    let value = value.clone();
    Operation::PutWhen {
        key,
        value,
        when,
        expiry,
    }
}

/// Replies with the value from before the operation.
fn after_reading(key: &Bytes, operation: Operation) -> Result<Task, Reply> {
    let batch = vec![Operation::Read(get(key)), operation];
    write(Operation::Batch(batch), Then::First)
}

fn add(key: &Bytes, by: Option<i64>) -> Result<Task, Reply> {
    let key = key.clone();
    let by = by.ok_or_else(not_a_number)?;
    write(Operation::Increment { key, by }, Then::Plain)
}

fn delete(words: &[Bytes]) -> Result<Task, Reply> {
    let delete = |key: &Bytes| Operation::Delete { key: key.clone() };
    let operation = match &words[1..] {
        [key] => delete(key),
        keys => Operation::Batch(keys.iter().map(delete).collect()),
    };
    write(operation, Then::Count)
}

fn set_many(words: &[Bytes], name: &str) -> Result<Task, Reply> {
    let (pairs, rest) = words[1..].as_chunks::<2>();
    if !rest.is_empty() {
        return Err(wrong_count(name));
    }
    let puts = pairs.iter().map(|[key, value]| put(key, value, None));
    if name == "mset" {
        return write(Operation::Batch(puts.collect()), Then::Plain);
    }
    let absent = pairs.iter().map(|[key, _]| Operation::Expect {
        key: key.clone(),
        version: None,
    });
    write(
        Operation::Batch(absent.chain(puts).collect()),
        Then::Written,
    )
}

fn set_with_expiry(words: &[Bytes], unit: Unit) -> Result<Task, Reply> {
    let ttl = time_to_live(&words[2], unit, &words[0])?;
    write(put(&words[1], &words[3], Some(ttl)), Then::Plain)
}

fn expire(words: &[Bytes], unit: Unit, clock: Clock) -> Result<Task, Reply> {
    let operation = set_expiry(&words[1], &words[2], (unit, clock), &words[0])?;
    write(operation, Then::Plain)
}

fn expiry(key: &Bytes, unit: Unit) -> Result<Task, Reply> {
    let key = key.clone();
    read(Query::Expiry { key }, Then::Expires(unit, Clock::Calendar))
}

/// Translates PERSIST. Only a read shows whether the key had an expiry. A batch does both at once.
fn persist(words: &[Bytes]) -> Result<Task, Reply> {
    let key = words[1].clone();
    let keys = vec![key.clone()];
    let batch = vec![
        Operation::Read(Query::Describe { keys }),
        Operation::Touch { key, ttl: None },
    ];
    write(Operation::Batch(batch), Then::Persisted)
}

fn set(words: &[Bytes]) -> Result<Task, Reply> {
    let key = &words[1];
    let value = &words[2];
    let WriteOptions { when, expiry, get } = WriteOptions::parse(&words[3..])?;
    let operation = match (when, expiry) {
        (Condition::Always, Expiry::Never) => put(key, value, None),
        (Condition::Always, Expiry::After(ttl)) => put(key, value, Some(ttl)),
        conditions => put_when(key, value, conditions),
    };
    if get {
        after_reading(key, operation)
    } else {
        write(operation, Then::Plain)
    }
}

fn get_with_expiry(words: &[Bytes]) -> Result<Task, Reply> {
    let key = words[1].clone();
    let operation = match &words[2..] {
        [] => return read(get(&key), Then::Plain),
        [option] if option.eq_ignore_ascii_case(b"PERSIST") => Operation::Touch { key, ttl: None },
        [option, time] => {
            let kind = Unit::of_option(option).ok_or_else(syntax_error)?;
            // Only validate the time: unlike EXPIRE, GETEX refuses one that is not positive.
            time_to_live(time, kind.0, b"getex")?;
            set_expiry(&key, time, kind, b"getex")?
        }
        _ => return Err(syntax_error()),
    };
    after_reading(&words[1], operation)
}

fn scan(words: &[Bytes]) -> Result<Task, Reply> {
    let after = number(&words[1]).and_then(|cursor| u64::try_from(cursor).ok());
    let after = EntryId(after.ok_or_else(|| Reply::error("invalid cursor"))?);
    let (filter, limit) = scan_options(&words[2..])?;
    read(Query::Scan { after, limit }, Then::Page(filter))
}

fn ping(words: &[Bytes]) -> Result<Task, Reply> {
    match words {
        [_] => Ok(Task::Reply(Reply::Status("PONG"))),
        [_, text] => Ok(Task::Reply(Reply::Bulk(text.clone()))),
        _ => Err(wrong_count("ping")),
    }
}

fn select(words: &[Bytes]) -> Result<Task, Reply> {
    match number(&words[1]) {
        Some(0) => Ok(Task::Reply(Reply::OK)),
        Some(_) => Err(Reply::error("DB index is out of range")),
        None => Err(not_a_number()),
    }
}

fn hello(words: &[Bytes]) -> Result<Task, Reply> {
    let mut options = words.iter().skip(1);
    let version = match options.next().map(|word| number(word)) {
        None => None,
        Some(Some(2)) => Some(Version::Resp2),
        Some(Some(3)) => Some(Version::Resp3),
        Some(Some(_)) => return Err(Reply::Error("NOPROTO unsupported protocol version".into())),
        Some(None) => {
            let message = "Protocol version is not an integer or out of range";
            return Err(Reply::error(message));
        }
    };

    // Names of connections are accepted and not used.
    while let Some(option) = options.next() {
        let is_name = option.eq_ignore_ascii_case(b"SETNAME") && options.next().is_some();
        if !is_name {
            let option = quoted(option);
            let message = format!("Syntax error in HELLO option '{option}'");
            return Err(Reply::error(message));
        }
    }
    Ok(Task::Hello(version))
}

/// Answers the CLIENT subcommands with which clients introduce themselves. The server keeps nothing
/// about them.
fn client(words: &[Bytes]) -> Result<Task, Reply> {
    match &words[1].to_ascii_uppercase()[..] {
        b"SETINFO" | b"SETNAME" => Ok(Task::Reply(Reply::OK)),
        b"GETNAME" => Ok(Task::Reply(Reply::Nil)),
        b"ID" => Ok(Task::Id),
        _ => Err(unknown_subcommand(words)),
    }
}

fn config(words: &[Bytes]) -> Result<Task, Reply> {
    if !words[1].eq_ignore_ascii_case(b"GET") {
        return Err(unknown_subcommand(words));
    }
    let known = [("save", ""), ("appendonly", "yes")];
    let asked = |name: &str| {
        words[2..]
            .iter()
            .any(|word| word.eq_ignore_ascii_case(name.as_bytes()))
    };
    let found = known.into_iter().filter(|(name, _)| asked(name));
    let found = found.map(|(name, value)| (name, Reply::text(value)));
    Ok(Task::Reply(Reply::Map(found.collect())))
}

fn command(words: &[Bytes]) -> Result<Task, Reply> {
    match words.get(1).map(|word| word.to_ascii_uppercase()) {
        None => {
            let all = COMMANDS.iter().map(Command::describe);
            Ok(Task::Reply(Reply::Array(all.collect())))
        }
        Some(name) if name == b"COUNT" => Ok(Task::Reply(Reply::Integer(COMMANDS.len() as i64))),
        // DOCS may fail too, because `redis-cli` then uses its own help.
        Some(_) => Err(unknown_subcommand(words)),
    }
}

impl Command {
    fn describe(&self) -> Reply {
        let (first, last, step) = self.keys;
        let flag = if self.writes { "write" } else { "readonly" };
        Reply::Array(vec![
            Reply::text(self.name),
            Reply::Integer(self.arity),
            Reply::Array(vec![Reply::Status(flag)]),
            Reply::Integer(first),
            Reply::Integer(last),
            Reply::Integer(step),
            // Categories for permissions, which redis-py expects.
            Reply::Array(Vec::new()),
        ])
    }
}

#[cfg(test)]
mod tests;
