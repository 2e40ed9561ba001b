//! Hashes: fields with values.

use crate::arguments::{Error, Outcome, integer, number};
use crate::collections::{bulk, growth};
use crate::listing::{Part, list};
use crate::numbers::{decimal, sum};
use crate::resp::{Shape, Value};
use crate::strings::pairs;
use bytes::Bytes;
use flotilla_cache::{ItemRef, Keyspace, Kind::Hash, Refusal};

fn field<'a>(keyspace: &'a Keyspace<'_>, args: &[Bytes]) -> Result<Option<&'a [u8]>, Refusal> {
    let hash = keyspace.collection(&args[0], Hash)?;
    Ok(hash.find(&args[1]).map(ItemRef::value))
}

fn set_field(
    keyspace: &mut Keyspace<'_>,
    args: &[Bytes],
    value: &[u8],
    event: &'static str,
) -> Result<(), Refusal> {
    let growth = Hash.size(1, (args[1].len() + value.len()) as u64);
    keyspace.change_and_notify(&args[0], Hash, growth, event, &mut |hash| {
        hash.put(&args[1], value);
    })
}

pub(crate) fn hset(keyspace: &mut Keyspace<'_>, args: &[Bytes], command: &str) -> Outcome {
    let pairs = pairs(&args[1..], command)?;
    let mut added = 0_usize;
    let growth = growth(Hash, pairs.len(), &args[1..]);
    keyspace.change_and_notify(&args[0], Hash, growth, "hset", &mut |hash| {
        let new = pairs.iter().filter(|[field, value]| hash.put(field, value));
        added = new.count();
    })?;
    Ok(added.into())
}

pub(crate) fn hsetnx(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let is_new = field(keyspace, args)?.is_none();
    if is_new {
        set_field(keyspace, args, &args[2], "hset")?;
    }
    Ok(is_new.into())
}

pub(crate) fn hget(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    Ok(field(keyspace, args)?.map_or(Value::Nil, bulk))
}

pub(crate) fn hexists(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    Ok(field(keyspace, args)?.is_some().into())
}

pub(crate) fn hstrlen(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    Ok(field(keyspace, args)?.map_or(0, <[u8]>::len).into())
}

/// Runs HKEYS or HVALS.
pub(crate) fn all(keyspace: &Keyspace<'_>, args: &[Bytes], part: Part) -> Outcome {
    let fields = keyspace.collection(&args[0], Hash)?.iter();
    Ok(list(keyspace, Shape::Array, fields, &[part])?)
}

pub(crate) fn hgetall(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let fields = keyspace.collection(&args[0], Hash)?.iter();
    Ok(list(
        keyspace,
        Shape::Map,
        fields,
        &[Part::Name, Part::Value],
    )?)
}

pub(crate) fn hincrby(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let by = integer(&args[2])?;
    let value = field(keyspace, args)?.map_or(Some(0), number);
    let value = value.ok_or_else(|| Error::new("hash value is not an integer"))?;
    let sum = value.checked_add(by);
    let sum = sum.ok_or(Refusal::Overflow { value, by })?;
    set_field(
        keyspace,
        args,
        itoa::Buffer::new().format(sum).as_bytes(),
        "hincrby",
    )?;
    Ok(sum.into())
}

pub(crate) fn hincrbyfloat(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let by = decimal(&args[2])?;
    let before = decimal(field(keyspace, args)?.unwrap_or(b"0"));
    let sum = sum(
        before.map_err(|_| Error::new("hash value is not a float"))?,
        by,
    )?;
    set_field(keyspace, args, sum.as_bytes(), "hincrbyfloat")?;
    Ok(Value::text(sum))
}

#[cfg(test)]
mod tests {
    #[test]
    fn fields_are_set_read_and_counted_up() {
        crate::testing::check(
            r#"
            HSET h a 1 b 2 a 3 => 2
            HSET h a 1 b => ERR wrong number of arguments for 'hset' command
            HSETNX h a 4 => 0
            HMGET h a c => ["3" nil]
            HINCRBY h a -5 => -2
            HINCRBYFLOAT h a 0.1 => "-1.9"
            HINCRBY h a 1 => ERR hash value is not an integer
            HSTRLEN h a => 4
            HDEL h a c => 1
            HGETALL h => ["b" "2"]
            HRANDFIELD h -2 WITHVALUES => ["b" "2" "b" "2"]
        "#,
        );
    }
}
