//! XPENDING and XINFO.

use super::lag::History;
use super::{find_group, group_in, now_ms};
use crate::arguments::{Error, Outcome, integer};
use crate::collections::{FIND_WORK, VISIT_WORK, bulk};
use crate::interpreter::check_reply_size;
use crate::lists::End;
use crate::resp::Value;
use crate::streams::{BLOCK, bound, entry, existing, id_text};
use bytes::Bytes;
use flotilla_cache::{Collection, Consumer, Group, Keyspace, Pending, StreamId};

/// How many entries of each list XINFO STREAM FULL shows by default.
const FULL_COUNT: usize = 10;

type Field = (&'static str, Value);

fn unsigned(number: u64) -> Value {
    Value::Integer(number as i64)
}

/// Builds an array by describing each item, and charges a few searches for each. Stops as soon as
/// the reply is too large.
fn array_of<T>(
    keyspace: &Keyspace<'_>,
    items: impl Iterator<Item = T>,
    describe: impl Fn(T) -> Outcome,
) -> Outcome {
    let mut bytes = 0;
    items
        .map(|item| {
            keyspace.charge(2 * FIND_WORK)?;
            let value = describe(item)?;
            bytes += value.size();
            check_reply_size(keyspace, bytes)?;
            Ok(value)
        })
        .collect()
}

fn pending_row(pending: Pending<'_>, time_ms: u64) -> Value {
    Value::Array(vec![
        id_text(pending.id),
        bulk(pending.consumer()),
        unsigned(time_ms),
        unsigned(pending.deliveries),
    ])
}

pub(crate) fn xpending(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let (min_idle_ms, range) = match &args[2..] {
        [] => return summary(keyspace, find_group(keyspace, &args[0], &args[1])?.1),
        all if all.len() > 6 => return Err(Error::syntax()),
        [option, idle, range @ ..] if option.eq_ignore_ascii_case(b"IDLE") => {
            (integer(idle)?.max(0) as u64, range)
        }
        range => (0, range),
    };
    let [min, max, count, consumer @ ..] = range else {
        return Err(Error::syntax());
    };
    let count = usize::try_from(integer(count)?.max(0)).unwrap_or(usize::MAX);
    let ids = bound(min, End::Left)?..=bound(max, End::Right)?;

    let (_, group) = find_group(keyspace, &args[0], &args[1])?;
    let now = now_ms(keyspace);
    let (all, work): (&mut dyn Iterator<Item = Pending<'_>>, u64) =
        match consumer.first().map(|name| group.consumer(name)) {
            None => (&mut group.pending(ids), VISIT_WORK),
            Some(Some(consumer)) => (&mut consumer.pending(ids), FIND_WORK),
            Some(None) => return Ok(Value::Array(Vec::new())),
        };

    let idle_ms = |pending: &Pending<'_>| now.saturating_sub(pending.delivered_ms);
    // A filter can't return an error. So once the work is used up, it lets the entry pass, and the
    // next charge in `array_of` fails.
    let due =
        all.filter(|pending| keyspace.charge(work).is_err() || idle_ms(pending) >= min_idle_ms);
    array_of(keyspace, due.take(count), |pending| {
        Ok(pending_row(pending, idle_ms(&pending)))
    })
}

fn summary(keyspace: &Keyspace<'_>, group: Group<'_>) -> Outcome {
    let pending = || group.pending(StreamId::ALL);
    let Some((first, last)) = pending().next().zip(pending().next_back()) else {
        return Ok(Value::Array(vec![
            unsigned(0),
            Value::Nil,
            Value::Nil,
            Value::NilArray,
        ]));
    };

    keyspace.charge(2 * FIND_WORK * group.consumers().len() as u64)?;
    let counts = group
        .consumers()
        .map(|consumer| (consumer.name, consumer.pending(StreamId::ALL).len()));
    let counts = array_of(
        keyspace,
        counts.filter(|(_, count)| *count > 0),
        |(name, count)| {
            Ok(Value::Array(vec![
                bulk(name),
                Value::text(count.to_string()),
            ]))
        },
    )?;

    Ok(Value::Array(vec![
        pending().len().into(),
        id_text(first.id),
        id_text(last.id),
        counts,
    ]))
}

pub(crate) fn xinfo(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
        (b"STREAM", [key, options @ ..]) => {
            stream_info(keyspace, existing(keyspace, key)?, options)
        }
        (b"GROUPS", [key]) => {
            let stream = existing(keyspace, key)?;
            array_of(keyspace, stream.groups(), |group| {
                let counts = [
                    ("name", bulk(group.name)),
                    ("consumers", group.consumers().len().into()),
                    ("pending", group.pending(StreamId::ALL).len().into()),
                ];
                Ok(Value::fields(
                    counts.into_iter().chain(position(stream, group)),
                ))
            })
        }
        (b"CONSUMERS", [key, name]) => {
            let group = group_in(existing(keyspace, key)?, key, name)?;
            let since = |time_ms: u64| unsigned(now_ms(keyspace).saturating_sub(time_ms));
            array_of(keyspace, group.consumers(), |consumer| {
                Ok(Value::fields([
                    ("name", bulk(consumer.name)),
                    ("pending", consumer.pending(StreamId::ALL).len().into()),
                    ("idle", since(consumer.seen_ms)),
                    (
                        "inactive",
                        consumer.active_ms.map_or(Value::Integer(-1), since),
                    ),
                ]))
            })
        }
        _ => Err(Error::subcommand("xinfo", &args[0])),
    }
}

fn position(stream: &Collection, group: Group<'_>) -> [Field; 3] {
    [
        ("last-delivered-id", id_text(group.last_delivered)),
        (
            "entries-read",
            group.entries_read.map_or(Value::Nil, unsigned),
        ),
        (
            "lag",
            History::of(stream)
                .lag(group)
                .map_or(Value::Nil, Value::Integer),
        ),
    ]
}

/// Parses `FULL [COUNT count]` into the length of the lists. `None` without that option.
fn full_count(options: &[Bytes]) -> Result<Option<usize>, Error> {
    let is = |word: &Bytes, name: &str| word.eq_ignore_ascii_case(name.as_bytes());
    match options {
        [] => Ok(None),
        [full] if is(full, "FULL") => Ok(Some(FULL_COUNT)),
        [full, option, count] if is(full, "FULL") && is(option, "COUNT") => {
            Ok(Some(match integer(count)? {
                ..0 => FULL_COUNT,
                0 => usize::MAX,
                count => count.try_into().unwrap_or(usize::MAX),
            }))
        }
        _ => Err(Error::subcommand("xinfo", b"STREAM")),
    }
}

fn stream_info(keyspace: &Keyspace<'_>, stream: &Collection, options: &[Bytes]) -> Outcome {
    // Flotilla's streams have no radix tree, but clients expect its two fields, so they get
    // plausible numbers.
    let blocks = stream.len().div_ceil(BLOCK);
    let mut fields: Vec<Field> = vec![
        ("length", stream.len().into()),
        ("radix-tree-keys", blocks.into()),
        ("radix-tree-nodes", (blocks + 1).into()),
        ("last-generated-id", id_text(stream.last_id())),
        ("max-deleted-entry-id", id_text(stream.max_deleted_id())),
        ("entries-added", unsigned(stream.entries_added())),
        (
            "recorded-first-entry-id",
            id_text(History::of(stream).first),
        ),
    ];

    match full_count(options)? {
        None => fields.extend([
            ("groups", stream.groups().len().into()),
            ("first-entry", stream.get(0).map_or(Value::Nil, entry)),
            (
                "last-entry",
                stream.iter().next_back().map_or(Value::Nil, entry),
            ),
        ]),
        Some(count) => {
            let entries = array_of(keyspace, stream.iter().take(count), |item| Ok(entry(item)))?;
            let groups = array_of(keyspace, stream.groups(), |group| {
                full_group(keyspace, stream, group, count)
            })?;
            fields.extend([("entries", entries), ("groups", groups)]);
        }
    }
    Ok(Value::fields(fields))
}

fn full_group(
    keyspace: &Keyspace<'_>,
    stream: &Collection,
    group: Group<'_>,
    count: usize,
) -> Outcome {
    let mut fields = vec![("name", bulk(group.name))];
    let pending = group.pending(StreamId::ALL);
    let row = |pending: Pending<'_>| Ok(pending_row(pending, pending.delivered_ms));
    let consumer = |consumer: Consumer<'_>| full_consumer(keyspace, consumer, count);
    fields.extend(position(stream, group));
    fields.extend([
        ("pel-count", pending.len().into()),
        ("pending", array_of(keyspace, pending.take(count), row)?),
        (
            "consumers",
            array_of(keyspace, group.consumers(), consumer)?,
        ),
    ]);
    Ok(Value::fields(fields))
}

fn full_consumer(keyspace: &Keyspace<'_>, consumer: Consumer<'_>, count: usize) -> Outcome {
    let pending = consumer.pending(StreamId::ALL);
    let row = |pending: Pending<'_>| {
        Ok(Value::Array(vec![
            id_text(pending.id),
            unsigned(pending.delivered_ms),
            unsigned(pending.deliveries),
        ]))
    };
    Ok(Value::fields([
        ("name", bulk(consumer.name)),
        ("seen-time", unsigned(consumer.seen_ms)),
        (
            "active-time",
            consumer.active_ms.map_or(Value::Integer(-1), unsigned),
        ),
        ("pel-count", pending.len().into()),
        ("pending", array_of(keyspace, pending.take(count), row)?),
    ]))
}
