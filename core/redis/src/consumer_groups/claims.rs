//! XCLAIM and XAUTOCLAIM: a consumer takes over entries that have been pending for long.

use super::delivery::{Delivery, Page};
use super::{find_group, now_ms};
use crate::arguments::{Error, Options, Outcome, number, quoted};
use crate::collections::FIND_WORK;
use crate::interpreter::check_reply_size;
use crate::lists::End;
use crate::resp::Value;
use crate::streams::{bound, entry, id, id_text};
use bytes::Bytes;
use flotilla_cache::{ItemRef, Keyspace, Pending, StreamId};

/// As in Redis, XAUTOCLAIM looks at so many pending entries for each that it may claim.
const SCANNED_PER_CLAIM: u64 = 10;

/// The arguments that both commands have.
struct Claim {
    now_ms: u64,
    min_idle_ms: u64,
    only_ids: bool,
}

fn argument(word: &[u8], what: &str, command: &str) -> Result<i64, Error> {
    number(word).ok_or_else(|| Error::new(format_args!("Invalid {what} argument for {command}")))
}

impl Claim {
    fn new(keyspace: &Keyspace<'_>, min_idle: &[u8], command: &str) -> Result<Claim, Error> {
        Ok(Claim {
            now_ms: now_ms(keyspace),
            min_idle_ms: argument(min_idle, "min-idle-time", command)?.max(0) as u64,
            only_ids: false,
        })
    }

    fn is_due(&self, delivered_ms: u64) -> bool {
        self.now_ms.saturating_sub(delivered_ms) >= self.min_idle_ms
    }

    fn reply(&self, item: ItemRef<'_>) -> Value {
        if self.only_ids {
            id_text(item.id())
        } else {
            entry(item)
        }
    }

    /// Returns an entry's delivery count after the claim. With JUSTID, it stays the same.
    fn deliveries(&self, before: u64) -> u64 {
        before.wrapping_add(u64::from(!self.only_ids))
    }
}

/// The options of XCLAIM that set the state of a pending entry or of its group directly.
#[derive(Default)]
struct Overrides {
    /// FORCE: whether an entry that is not pending becomes so.
    creates: bool,
    delivered_ms: Option<u64>,
    deliveries: Option<u64>,
    last_delivered: StreamId,
}

impl Overrides {
    fn read(words: &[Bytes], claim: &mut Claim) -> Result<Overrides, Error> {
        let mut options = Options(words);
        let mut read = Overrides::default();
        while let Some(name) = options.name() {
            let mut value = |what: &str| {
                argument(options.value()?, what, "XCLAIM").map(|given| u64::try_from(given).ok())
            };
            match &name[..] {
                b"FORCE" => read.creates = true,
                b"JUSTID" => claim.only_ids = true,
                b"IDLE" => {
                    read.delivered_ms =
                        value("IDLE option")?.and_then(|idle| claim.now_ms.checked_sub(idle))
                }
                b"TIME" => {
                    read.delivered_ms = value("TIME option")?.filter(|time| *time <= claim.now_ms)
                }
                b"RETRYCOUNT" => read.deliveries = value("RETRYCOUNT option")?,
                b"LASTID" => read.last_delivered = id(options.value()?, 0)?,
                _ => {
                    return Err(Error::new(format_args!(
                        "Unrecognized XCLAIM option '{}'",
                        quoted(&name)
                    )));
                }
            }
        }
        Ok(read)
    }
}

pub(crate) fn xclaim(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let (stream, group) = find_group(keyspace, &args[0], &args[1])?;
    let mut claim = Claim::new(keyspace, &args[3], "XCLAIM")?;
    let ids = Vec::from_iter(args[4..].iter().map_while(|word| id(word, 0).ok()));
    let overrides = Overrides::read(&args[4 + ids.len()..], &mut claim)?;

    let mut delivery = Delivery::new(keyspace, group, &args[2])?;
    delivery.last_delivered = group.last_delivered.max(overrides.last_delivered);
    delivery.delivered_ms = overrides.delivered_ms.unwrap_or(claim.now_ms);
    let mut claimed = Vec::new();
    let mut bytes = 0;
    for id in ids {
        keyspace.charge(2 * FIND_WORK)?;
        let Some(item) = stream.read_entry(id) else {
            delivery.dropped.push(id);
            continue;
        };
        // If the command names an id twice, the second claim sees the result of the first.
        let repeated = delivery
            .given
            .get(&id)
            .map(|count| (delivery.delivered_ms, *count));
        let stored = group
            .find_pending(id)
            .map(|pending| (pending.delivered_ms, pending.deliveries));
        let before = match repeated.or(stored) {
            Some((delivered_ms, deliveries)) if claim.is_due(delivered_ms) => deliveries,
            None if overrides.creates => {
                delivery.add_record(Pending::SIZE);
                1
            }
            _ => continue,
        };
        let reply = claim.reply(item);
        bytes += reply.size();
        check_reply_size(keyspace, bytes)?;
        claimed.push(reply);
        delivery
            .given
            .insert(id, overrides.deliveries.unwrap_or(claim.deliveries(before)));
        delivery.active_ms = Some(claim.now_ms);
    }

    keyspace.count_bytes(bytes);
    delivery.apply(keyspace, &args[0], &args[1])?;
    Ok(Value::Array(claimed))
}

/// Parses the options of XAUTOCLAIM, and returns its COUNT.
fn autoclaim_options(words: &[Bytes], claim: &mut Claim) -> Result<u64, Error> {
    let mut options = Options(words);
    let mut count = 100;
    while let Some(name) = options.name() {
        match &name[..] {
            b"JUSTID" => claim.only_ids = true,
            b"COUNT" => {
                // The upper bound is that of Redis, and keeps `SCANNED_PER_CLAIM * count` from
                // overflowing.
                let given =
                    number(options.value()?).filter(|given| (1..=i64::MAX / 16).contains(given));
                count = given.ok_or_else(|| Error::new("COUNT must be > 0"))? as u64;
            }
            _ => return Err(Error::syntax()),
        }
    }
    Ok(count)
}

pub(crate) fn xautoclaim(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let mut claim = Claim::new(keyspace, &args[3], "XAUTOCLAIM")?;
    let first = bound(&args[4], End::Left)?;
    let count = autoclaim_options(&args[5..], &mut claim)?;

    let (stream, group) = find_group(keyspace, &args[0], &args[1])?;
    let mut delivery = Delivery::new(keyspace, group, &args[2])?;
    let mut claimed = Vec::new();
    let mut dropped = Vec::new();
    let mut page = Page::default();
    let mut next = StreamId::MIN;
    for (pending, scanned) in group.pending(first..=StreamId::MAX).zip(0_u64..) {
        if scanned == SCANNED_PER_CLAIM * count || (claimed.len() + dropped.len()) as u64 == count {
            next = pending.id;
            break;
        }
        keyspace.charge(FIND_WORK)?;
        let item = stream.read_entry(pending.id);
        if item.is_some() && !claim.is_due(pending.delivered_ms) {
            continue;
        }
        let reply = item.map_or_else(|| id_text(pending.id), |item| claim.reply(item));
        if !page.admits(keyspace, &reply)? {
            next = pending.id;
            break;
        }
        if item.is_some() {
            claimed.push(reply);
            delivery
                .given
                .insert(pending.id, claim.deliveries(pending.deliveries));
            delivery.active_ms = Some(claim.now_ms);
        } else {
            dropped.push(reply);
            delivery.dropped.push(pending.id);
        }
    }

    delivery.apply(keyspace, &args[0], &args[1])?;
    Ok(Value::Array(vec![
        id_text(next),
        Value::Array(claimed),
        Value::Array(dropped),
    ]))
}
