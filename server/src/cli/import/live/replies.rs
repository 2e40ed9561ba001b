//! Takes the replies of a source apart. Every error is [`Unexpected`].

use anyhow::Result;
use bytes::Bytes;
use flotilla_cache::StreamId;
use flotilla_redis::{Value, stream_id};

/// The connection works, but this key can't be read.
#[derive(Debug, thiserror::Error)]
#[error("the source replied {0}")]
pub struct Unexpected(String);

pub fn unexpected(reply: &Value) -> anyhow::Error {
    Unexpected(reply.to_string()).into()
}

pub fn items(reply: &Value) -> Result<&[Value]> {
    match reply {
        Value::Array(items) => Ok(items),
        _ => Err(unexpected(reply)),
    }
}

pub fn string(reply: &Value) -> Result<Bytes> {
    match reply {
        Value::Bulk(bytes) => Ok(bytes.clone()),
        _ => Err(unexpected(reply)),
    }
}

/// Parses a stream id. A missing sequence number counts as 0.
pub fn id(reply: &Value) -> Result<StreamId> {
    stream_id(&string(reply)?, 0).map_err(|_| unexpected(reply))
}

/// Looks up `name` in a reply of alternating names and values.
pub fn field<'a>(reply: &'a Value, name: &str) -> Result<&'a Value> {
    let mut pairs = items(reply)?.as_chunks().0.iter();
    let found = pairs.find(|[known, _]| matches!(known, Value::Bulk(known) if known == name));
    found
        .map(|[_, value]| value)
        .ok_or_else(|| unexpected(reply))
}

pub fn count(reply: &Value, name: &str) -> Option<u64> {
    match field(reply, name) {
        Ok(Value::Integer(count)) => u64::try_from(*count).ok(),
        _ => None,
    }
}

pub fn strings(reply: &Value) -> Result<Vec<Bytes>> {
    items(reply)?.iter().map(string).collect()
}

/// Parses a head followed by a list: a SCAN page with its cursor, or a stream entry with its id.
pub fn headed<T>(reply: &Value, head: fn(&Value) -> Result<T>) -> Result<(T, Vec<Bytes>)> {
    match items(reply)? {
        [first, rest] => Ok((head(first)?, strings(rest)?)),
        _ => Err(unexpected(reply)),
    }
}
