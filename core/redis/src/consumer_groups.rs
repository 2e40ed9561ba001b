//! Consumer groups: a group hands each entry of a stream to one of its consumers, and keeps
//! it *pending* until that is acknowledged. This file manages groups, `delivery.rs` hands entries
//! out, and `info.rs` describes both.

pub(crate) mod claims;
pub(crate) mod delivery;
pub(crate) mod info;
mod lag;
#[cfg(test)]
mod tests;

use crate::arguments::{Error, Options, Outcome, integer, quoted};
use crate::collections::FIND_WORK;
use crate::resp::Value;
use crate::streams::id;
use bytes::Bytes;
use flotilla_cache::{
    Collection, Consumer, Group, GroupMut, Keyspace, Kind::Stream, Refusal, StreamId,
};

/// The work charged for a group, a consumer or a pending entry that is added, changed or removed.
const RECORD_WORK: u64 = 100;

/// The keyspace event of any command that creates a consumer.
const CONSUMER_CREATED: &str = "xgroup-createconsumer";

fn now_ms(keyspace: &Keyspace<'_>) -> u64 {
    keyspace.now().0 / 1_000
}

fn find_group<'a>(
    keyspace: &'a Keyspace<'_>,
    key: &[u8],
    name: &[u8],
) -> Result<(&'a Collection, Group<'a>), Error> {
    let stream = keyspace.collection(key, Stream)?;
    keyspace.count_bytes(name.len());
    keyspace.charge(FIND_WORK)?;
    let group = stream.group(name).ok_or_else(|| {
        let key = quoted(key);
        let name = quoted(name);
        Error(format!(
            "NOGROUP No such key '{key}' or consumer group '{name}'"
        ))
    })?;
    Ok((stream, group))
}

/// Finds a group for XGROUP and XINFO, which have another error for a missing key.
fn group_in<'a>(stream: &'a Collection, key: &[u8], name: &[u8]) -> Result<Group<'a>, Error> {
    stream.group(name).ok_or_else(|| {
        let key = quoted(key);
        let name = quoted(name);
        Error(format!(
            "NOGROUP No such consumer group '{name}' for key name '{key}'"
        ))
    })
}

/// Applies `change` to a group, which may grow by `growth` bytes, and emits `event`. Does nothing
/// if the group is absent.
fn change_group(
    keyspace: &mut Keyspace<'_>,
    key: &[u8],
    name: &[u8],
    growth: u64,
    event: Option<&'static str>,
    change: &mut dyn FnMut(GroupMut<'_>),
) -> Result<(), Refusal> {
    keyspace.count_bytes(name.len());
    keyspace.change_with_events(key, Stream, growth, &mut |stream| {
        let Some(group) = stream.group_mut(name) else {
            return &[];
        };
        change(group);
        event.as_slice()
    })
}

/// Checks the length of the name of a new group or consumer.
fn check_name(keyspace: &Keyspace<'_>, name: &[u8]) -> Result<(), Error> {
    let given = name.len() as u64;
    let limit = keyspace.limits().key_bytes;
    if given > limit {
        Err(Error::new(format_args!(
            "the name of the group or consumer has {given} bytes, and at most {limit} are accepted (cache.key_bytes)"
        )))
    } else {
        Ok(())
    }
}

fn existing<'a>(keyspace: &'a Keyspace<'_>, key: &[u8]) -> Result<&'a Collection, Error> {
    let stream = keyspace.collection(key, Stream)?;
    stream.exists().then_some(stream).ok_or_else(|| {
        Error::new(
            "The XGROUP subcommand requires the key to exist. \
             Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.",
        )
    })
}

pub(crate) fn xgroup(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    keyspace.charge(RECORD_WORK)?;
    match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
        (b"CREATE", [key, name, last, options @ ..]) => create(keyspace, key, name, last, options),
        (b"SETID", [key, name, last]) => set_id(keyspace, key, name, last, None),
        (b"SETID", [key, name, last, option, read])
            if option.eq_ignore_ascii_case(b"ENTRIESREAD") =>
        {
            set_id(keyspace, key, name, last, entries_read(read)?)
        }
        (b"DESTROY", [key, name]) => destroy(keyspace, key, name),
        (b"CREATECONSUMER", [key, name, consumer]) => {
            create_consumer(keyspace, key, name, consumer)
        }
        (b"DELCONSUMER", [key, name, consumer]) => delete_consumer(keyspace, key, name, consumer),
        _ => Err(Error::subcommand("xgroup", &args[0])),
    }
}

fn entries_read(word: &[u8]) -> Result<Option<u64>, Error> {
    match integer(word)? {
        ..-1 => Err(Error::new("value for ENTRIESREAD must be positive or -1")),
        given => Ok(given.try_into().ok()),
    }
}

fn create(
    keyspace: &mut Keyspace<'_>,
    key: &[u8],
    name: &[u8],
    last: &[u8],
    options: &[Bytes],
) -> Outcome {
    let mut options = Options(options);
    let mut makes_stream = false;
    let mut read = None;
    while let Some(option) = options.name() {
        match &option[..] {
            b"MKSTREAM" => makes_stream = true,
            b"ENTRIESREAD" => read = entries_read(options.value()?)?,
            _ => return Err(Error::subcommand("xgroup", b"CREATE")),
        }
    }

    let stream = if makes_stream {
        keyspace.collection(key, Stream)?
    } else {
        existing(keyspace, key)?
    };
    let last = match last {
        b"$" => stream.last_id(),
        _ => id(last, 0)?,
    };
    if stream.group(name).is_some() {
        return Err(Error("BUSYGROUP Consumer Group name already exists".into()));
    }

    check_name(keyspace, name)?;
    keyspace.change_with_events(key, Stream, Group::size(name), &mut |stream| {
        stream.put_group(name, last, read);
        &["xgroup-create"]
    })?;
    Ok(Value::OK)
}

fn set_id(
    keyspace: &mut Keyspace<'_>,
    key: &[u8],
    name: &[u8],
    last: &[u8],
    read: Option<u64>,
) -> Outcome {
    let stream = existing(keyspace, key)?;
    group_in(stream, key, name)?;
    let last = match last {
        b"$" => stream.last_id(),
        b"-" => StreamId::MIN,
        b"+" => StreamId::MAX,
        _ => id(last, 0)?,
    };

    change_group(
        keyspace,
        key,
        name,
        0,
        Some("xgroup-setid"),
        &mut |mut group| group.set_position(last, read),
    )?;
    Ok(Value::OK)
}

/// Counts a group's consumers and pending entries.
fn record_count(group: Group<'_>) -> u64 {
    (group.consumers().len() + group.pending(StreamId::ALL).len()) as u64
}

fn destroy(keyspace: &mut Keyspace<'_>, key: &[u8], name: &[u8]) -> Outcome {
    let Some(group) = existing(keyspace, key)?.group(name) else {
        return Ok(false.into());
    };
    keyspace.charge(2 * FIND_WORK * record_count(group))?;
    change_group(
        keyspace,
        key,
        name,
        0,
        Some("xgroup-destroy"),
        &mut |group| group.remove(),
    )?;
    Ok(true.into())
}

fn create_consumer(
    keyspace: &mut Keyspace<'_>,
    key: &[u8],
    name: &[u8],
    consumer: &[u8],
) -> Outcome {
    let group = group_in(existing(keyspace, key)?, key, name)?;
    let now = now_ms(keyspace);
    if group.consumer(consumer).is_some() {
        return Ok(false.into());
    }

    check_name(keyspace, consumer)?;
    change_group(
        keyspace,
        key,
        name,
        Consumer::size(consumer),
        Some(CONSUMER_CREATED),
        &mut |mut group| {
            group.put_consumer(consumer, now, None);
        },
    )?;
    Ok(true.into())
}

fn delete_consumer(
    keyspace: &mut Keyspace<'_>,
    key: &[u8],
    name: &[u8],
    consumer: &[u8],
) -> Outcome {
    let found = group_in(existing(keyspace, key)?, key, name)?.consumer(consumer);
    let event = found.and(Some("xgroup-delconsumer"));
    let pending = found.map_or(0, |found| found.pending(StreamId::ALL).len());
    keyspace.charge(2 * FIND_WORK * pending as u64)?;
    change_group(keyspace, key, name, 0, event, &mut |mut group| {
        group.remove_consumer(consumer)
    })?;
    Ok(pending.into())
}

pub(crate) fn xack(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let key = &args[0];
    let name = &args[1];
    let mut count = 0_usize;
    if keyspace.collection(key, Stream)?.group(name).is_some() {
        let ids: Vec<StreamId> = args[2..]
            .iter()
            .map(|word| id(word, 0))
            .collect::<Result<_, _>>()?;
        keyspace.charge(RECORD_WORK * ids.len() as u64)?;
        change_group(keyspace, key, name, 0, None, &mut |mut group| {
            count = ids.iter().filter(|id| group.remove_pending(**id)).count();
        })?;
    }
    Ok(count.into())
}
