//! Reads the words of a string command. It accepts only arguments that need no error, so a command
//! with a mistake counts as any other command.

use super::{ExpireIf, Form, KeyCommand, Lifetime, Returns, StringCommand, integer};
use bytes::Bytes;
use flotilla_cache::RedisCommand;
use flotilla_sim::Operation;

const SECOND: u64 = 1_000_000;
const MILLISECOND: u64 = 1_000;

/// The latest time that is accepted, in microseconds. It lies in the year 5138.
const MAX_TIME: u64 = 100_000_000_000_000_000;
/// The highest position in a value that is accepted.
const MAX_POSITION: u64 = 1 << 24;

impl<'a> StringCommand<'a> {
    /// Reads a client's request. Returns `None` if it is no string command.
    pub fn of_request(request: &'a Operation) -> Option<StringCommand<'a>> {
        let Operation::Redis {
            command,
            database: 0,
            ..
        } = request
        else {
            return None;
        };
        StringCommand::parse(command.row()?.name, &command.words()[1..])
    }

    /// Reads a command that a server has received. Returns `None` if it is no string command.
    pub fn of(command: &'a RedisCommand) -> Option<StringCommand<'a>> {
        let (_, arguments) = command.words.split_first()?;
        let row = flotilla_redis::find(&command.words).ok()?;
        StringCommand::parse(row.name, arguments).filter(|_| command.database == 0)
    }

    fn parse(name: &str, arguments: &'a [Bytes]) -> Option<StringCommand<'a>> {
        let are_pairs = arguments.len().is_multiple_of(2);
        let form = match (name, arguments) {
            ("mget", _) => Form::List,
            ("mset", _) if are_pairs => Form::SetAll,
            ("msetnx", _) if are_pairs => Form::SetAllIfNew,
            ("del" | "unlink", [_, _, ..]) => Form::Sum(KeyCommand::Delete),
            ("exists" | "touch", [_, _, ..]) => Form::Sum(KeyCommand::Exists),
            _ => {
                let (keys, rest) = arguments.split_at_checked(1)?;
                let form = Form::One(key_command(name, rest)?);
                return Some(StringCommand { keys, form });
            }
        };
        let keys = arguments;
        Some(StringCommand { keys, form })
    }
}

/// Reads a command with one key. `arguments` are those after the key.
fn key_command<'a>(name: &str, arguments: &'a [Bytes]) -> Option<KeyCommand<'a>> {
    let set = |value, exists, returns| KeyCommand::Set {
        value,
        exists,
        lifetime: Lifetime::Forever,
        returns,
    };
    let expiry = |unit, from_now| KeyCommand::Expiry { unit, from_now };
    let position = |word| integer(word).filter(|given| given.unsigned_abs() <= MAX_POSITION);

    Some(match (name, arguments) {
        ("get" | "getex", []) => KeyCommand::Get(Lifetime::Kept),
        ("getex", [option]) if is(option, "PERSIST") => KeyCommand::Get(Lifetime::Forever),
        ("getex", [option, time]) => KeyCommand::Get(positive_lifetime(option, time)?),
        ("getdel", []) => KeyCommand::GetAndDelete,
        ("getrange" | "substr", [start, end]) => {
            KeyCommand::GetRange(position(start)?, position(end)?)
        }
        ("strlen", []) => KeyCommand::Length,
        ("exists" | "touch", []) => KeyCommand::Exists,
        ("del" | "unlink", []) => KeyCommand::Delete,

        ("set", [value, options @ ..]) => set_with_options(value, options)?,
        ("setnx", [value]) => set(value, Some(false), Returns::OneOrZero),
        ("getset", [value]) => set(value, None, Returns::FormerValue),
        ("setex", [time, value]) => KeyCommand::set(value, positive_lifetime(b"EX", time)?),
        ("psetex", [time, value]) => KeyCommand::set(value, positive_lifetime(b"PX", time)?),
        ("setrange", [offset, part]) => {
            KeyCommand::SetRange(position(offset)?.try_into().ok()?, part)
        }
        ("append", [part]) => KeyCommand::Append(part),

        ("incr", []) => KeyCommand::Add(1),
        ("decr", []) => KeyCommand::Add(-1),
        ("incrby", [amount]) => KeyCommand::Add(integer(amount)?),
        ("decrby", [amount]) => KeyCommand::Add(integer(amount)?.checked_neg()?),

        ("expire", _) => expire(b"EX", arguments)?,
        ("pexpire", _) => expire(b"PX", arguments)?,
        ("expireat", _) => expire(b"EXAT", arguments)?,
        ("pexpireat", _) => expire(b"PXAT", arguments)?,
        ("persist", []) => KeyCommand::Persist,
        ("ttl", []) => expiry(SECOND, true),
        ("pttl", []) => expiry(MILLISECOND, true),
        ("expiretime", []) => expiry(SECOND, false),
        ("pexpiretime", []) => expiry(MILLISECOND, false),
        _ => return None,
    })
}

fn set_with_options<'a>(value: &'a Bytes, options: &[Bytes]) -> Option<KeyCommand<'a>> {
    let mut exists = None;
    let mut lifetime = None;
    let mut returns = Returns::OkOrNil;

    let mut options = options.iter();
    while let Some(option) = options.next() {
        let is_repeated = if is(option, "NX") || is(option, "XX") {
            exists.replace(is(option, "XX")).is_some()
        } else if is(option, "GET") {
            returns = Returns::FormerValue;
            false
        } else if is(option, "KEEPTTL") {
            lifetime.replace(Lifetime::Kept).is_some()
        } else {
            let given = positive_lifetime(option, options.next()?)?;
            lifetime.replace(given).is_some()
        };
        if is_repeated {
            return None;
        }
    }

    Some(KeyCommand::Set {
        value,
        exists,
        lifetime: lifetime.unwrap_or(Lifetime::Forever),
        returns,
    })
}

/// Reads the time and the conditions of an `EXPIRE`. `scale` is the option of `SET` that counts
/// time in the same way.
fn expire<'a>(scale: &[u8], arguments: &[Bytes]) -> Option<KeyCommand<'a>> {
    let (time, options) = arguments.split_first()?;
    let mut condition = ExpireIf::default();
    for option in options {
        let is_repeated = if is(option, "NX") || is(option, "XX") {
            condition.has_expiry.replace(is(option, "XX")).is_some()
        } else if is(option, "GT") || is(option, "LT") {
            condition.is_later.replace(is(option, "GT")).is_some()
        } else {
            return None;
        };
        // NX excludes every other condition.
        if is_repeated || (options.len() > 1 && is(option, "NX")) {
            return None;
        }
    }
    Some(KeyCommand::Expire(lifetime(scale, time)?, condition))
}

fn positive_lifetime(scale: &[u8], time: &[u8]) -> Option<Lifetime> {
    lifetime(scale, time).filter(|given| matches!(given, Lifetime::For(1..) | Lifetime::Until(1..)))
}

fn lifetime(scale: &[u8], time: &[u8]) -> Option<Lifetime> {
    let micros = |unit: u64| {
        let micros = integer(time)?.checked_mul(unit.cast_signed())?;
        (micros.unsigned_abs() <= MAX_TIME).then_some(micros)
    };
    match &scale.to_ascii_uppercase()[..] {
        b"EX" => micros(SECOND).map(Lifetime::For),
        b"PX" => micros(MILLISECOND).map(Lifetime::For),
        b"EXAT" => micros(SECOND).map(Lifetime::Until),
        b"PXAT" => micros(MILLISECOND).map(Lifetime::Until),
        _ => None,
    }
}

fn is(word: &[u8], keyword: &str) -> bool {
    word.eq_ignore_ascii_case(keyword.as_bytes())
}
