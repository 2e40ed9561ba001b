//! The string commands, such as GET, SET and APPEND.

use crate::arguments::{Error, Options, Outcome, index_range, integer};
use crate::expiry::{self, Scale};
use crate::resp::Value;
use bytes::Bytes;
use flotilla_cache::{CachedKey, Condition, KeyEvent, Keyspace, Refusal};

/// Returns a key's string. A long one is shared with the cache, and not copied.
fn value(keyspace: &Keyspace<'_>, key: &[u8]) -> Result<Option<Bytes>, Refusal> {
    Ok(keyspace.string(key)?.map(|cached| cached.versioned().value))
}

/// Borrows a key's string, which is empty if the key is absent.
pub(crate) fn bytes<'a>(keyspace: &'a Keyspace<'_>, key: &[u8]) -> Result<&'a [u8], Refusal> {
    Ok(keyspace.string(key)?.map_or(&[], CachedKey::value))
}

/// Returns the length of the value after a write that ends at `end`.
pub(crate) fn padded_len(
    keyspace: &Keyspace<'_>,
    before: &[u8],
    end: u64,
) -> Result<usize, Refusal> {
    keyspace.check_value(end)?;
    let len = before.len().max(end as usize);
    // Only `OldRule::PartsCountAsWhole` charges for the whole value here.
    keyspace.count_part(0, len);
    Ok(len)
}

pub(crate) fn get(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    Ok(value(keyspace, &args[0])?.into())
}

pub(crate) fn mget(keyspace: &Keyspace<'_>, keys: &[Bytes]) -> Outcome {
    Ok(keys
        .iter()
        .map(|key| value(keyspace, key).unwrap_or(None).into())
        .collect())
}

pub(crate) fn strlen(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    Ok(bytes(keyspace, &args[0])?.len().into())
}

pub(crate) fn getrange(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let start = integer(&args[1])?;
    let end = integer(&args[2])?;
    let value = match value(keyspace, &args[0])? {
        Some(value) if start >= 0 || start <= end => value,
        _ => Bytes::new(),
    };
    let range = index_range(start, end, value.len());
    // Copy a small part instead of sharing it. A reply that shares the value keeps all of it in
    // memory, and makes the next partial write copy it.
    Ok(Value::Bulk(if range.len() < value.len() / 2 {
        Bytes::copy_from_slice(&value[range])
    } else {
        value.slice(range)
    }))
}

/// The options of SET and GETEX that name an expiry.
#[derive(Clone, Copy)]
enum Lifetime<'a> {
    Unnamed,
    /// KEEPTTL or PERSIST.
    Keyword,
    Time(Scale, &'a [u8]),
}

impl<'a> Lifetime<'a> {
    /// Adds the option `name`. An option may be repeated, and excludes the others.
    fn with(
        self,
        name: &[u8],
        keyword: &[u8],
        options: &mut Options<'a>,
    ) -> Result<Lifetime<'a>, Error> {
        match (self, Scale::of_option(name)) {
            (Lifetime::Unnamed | Lifetime::Keyword, None) if name == keyword => {
                Ok(Lifetime::Keyword)
            }
            (Lifetime::Unnamed, Some(scale)) => Ok(Lifetime::Time(scale, options.value()?)),
            (Lifetime::Time(before, _), Some(scale)) if before == scale => {
                Ok(Lifetime::Time(scale, options.value()?))
            }
            _ => Err(Error::syntax()),
        }
    }
}

pub(crate) fn set(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let key = &args[0];
    let new = &args[1];
    let mut options = Options(&args[2..]);
    let mut condition = Condition::Always;
    let mut returns_previous = false;
    let mut lifetime = Lifetime::Unnamed;
    while let Some(name) = options.name() {
        match &name[..] {
            b"NX" if condition != Condition::IfPresent => condition = Condition::IfAbsent,
            b"XX" if condition != Condition::IfAbsent => condition = Condition::IfPresent,
            b"GET" => returns_previous = true,
            name => lifetime = lifetime.with(name, b"KEEPTTL", &mut options)?,
        }
    }

    let expires = match lifetime {
        Lifetime::Time(scale, time) => Some(scale.positive_time(keyspace, time, "set")?),
        Lifetime::Unnamed | Lifetime::Keyword => None,
    };

    let before = if returns_previous {
        keyspace.count_lookup(key);
        Some(Value::from(value(keyspace, key)?))
    } else {
        None
    };
    let holds = match condition {
        Condition::Always => true,
        Condition::IfAbsent => keyspace.before_write(key).is_none(),
        Condition::IfPresent => keyspace.before_write(key).is_some(),
    };
    if !holds {
        return Ok(before.unwrap_or(Value::Nil));
    }

    match lifetime {
        Lifetime::Keyword => {
            keyspace.set_value(key, new)?;
            keyspace.notify(KeyEvent::SET, key);
        }
        Lifetime::Unnamed | Lifetime::Time(..) => keyspace.set_and_notify(key, new, expires)?,
    }
    Ok(before.unwrap_or(Value::OK))
}

pub(crate) fn getex(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let key = &args[0];
    let mut options = Options(&args[1..]);
    let mut lifetime = Lifetime::Unnamed;
    while let Some(name) = options.name() {
        lifetime = lifetime.with(&name, b"PERSIST", &mut options)?;
    }
    let Some(value) = value(keyspace, key)? else {
        return Ok(Value::Nil);
    };
    match lifetime {
        Lifetime::Unnamed => {}
        Lifetime::Keyword => drop(expiry::persist(keyspace, args)?),
        Lifetime::Time(scale, time) => {
            keyspace.set_expiry(key, Some(scale.positive_time(keyspace, time, "getex")?))
        }
    }
    Ok(Value::Bulk(value))
}

pub(crate) fn setex(
    keyspace: &mut Keyspace<'_>,
    args: &[Bytes],
    scale: Scale,
    command: &str,
) -> Outcome {
    let expires = scale.positive_time(keyspace, &args[1], command)?;
    keyspace.set_and_notify(&args[0], &args[2], Some(expires))?;
    Ok(Value::OK)
}

pub(crate) fn getset(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let before = value(keyspace, &args[0])?;
    keyspace.set_and_notify(&args[0], &args[1], None)?;
    Ok(before.into())
}

pub(crate) fn getdel(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let before = value(keyspace, &args[0])?;
    keyspace.delete_and_notify(&args[0]);
    Ok(before.into())
}

pub(crate) fn pairs<'a>(args: &'a [Bytes], command: &str) -> Result<&'a [[Bytes; 2]], Error> {
    match args.as_chunks() {
        (pairs, []) => Ok(pairs),
        _ => Err(Error::arity(command)),
    }
}

pub(crate) fn mset(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    keyspace.set_all(pairs(args, "mset")?)?;
    Ok(Value::OK)
}

pub(crate) fn msetnx(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let pairs = pairs(args, "msetnx")?;
    let are_new = pairs
        .iter()
        .all(|[key, _]| keyspace.before_write(key).is_none());
    if are_new {
        keyspace.set_all(pairs)?;
    }
    Ok(are_new.into())
}

pub(crate) fn append(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let offset = bytes(keyspace, &args[0])?.len();
    let len = offset + args[1].len();
    keyspace.set_parts(&args[0], len, &[(offset, &args[1])])?;
    keyspace.notify(KeyEvent::APPEND, &args[0]);
    Ok(len.into())
}

pub(crate) fn setrange(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let key = &args[0];
    let part = &args[2];
    let offset =
        u64::try_from(integer(&args[1])?).map_err(|_| Error::new("offset is out of range"))?;
    let before = bytes(keyspace, key)?;
    if part.is_empty() {
        return Ok(before.len().into());
    }
    let len = padded_len(keyspace, before, offset + part.len() as u64)?;
    keyspace.set_parts(key, len, &[(offset as usize, part)])?;
    keyspace.notify(KeyEvent::string("setrange"), key);
    Ok(len.into())
}

#[cfg(test)]
mod tests {
    use crate::testing::{Tester, check};
    use flotilla_cache::{Config, PolicyKind};

    #[test]
    fn set_follows_its_options() {
        check(
            r#"
            SET k 1 XX => nil
            SET k 1 NX EX 9 => OK
            SET k 2 NX GET => "1"
            SET k 3 KEEPTTL GET => "1"
            SET k 4 KEEPTTL EX 1 => ERR syntax error
            TTL k => 9
            GETSET k 5 => "3"
            TTL k => -1
            SET '' empty => OK
            GETDEL '' => "empty"
            MGET k '' => ["5" nil]
        "#,
        );
    }

    #[test]
    fn parts_of_a_value_are_read_and_written() {
        check(
            r#"
            APPEND k hello => 5
            SETRANGE k 4 -you => 8
            GETRANGE k -3 100 => "you"
            GETRANGE k -1 -3 => ""
            SETRANGE k 9223372036854775807 x => ERR the value has 9223372036854775808 bytes…
            SETRANGE absent 5 '' => 0
            EXISTS absent => 0
        "#,
        );
    }

    #[test]
    fn mset_writes_all_keys_or_none() {
        let config = Config {
            capacity_bytes: 1_024,
            policy: PolicyKind::NoEviction,
            ..Config::default()
        };
        let half = "x".repeat(600);
        let long = "k".repeat(257);
        Tester::new(config).check(&format!(
            "
            MSET a {half} b {half} => OOM…
            MSET a 1 {long} 2 => ERR the key has 257 bytes…
            DBSIZE => 0
            MSETNX a 1 b 2 => 1
            MSETNX c 1 b 2 => 0
            DBSIZE => 2
        "
        ));
    }
}
