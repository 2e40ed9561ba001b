//! Streams: entries in the order of their ids. `consumer_groups.rs` has their consumer groups.

use crate::arguments::{Error, Options, Outcome, at_least, integer};
use crate::blocking::milliseconds;
use crate::collections::{FIND_WORK, bulk, growth};
use crate::interpreter::check_reply_size;
use crate::listing::Listing;
use crate::lists::End;
use crate::resp::{Shape, Value};
use bytes::Bytes;
use core::ops::Range;
use flotilla_cache::{Collection, ItemRef, Keyspace, Kind::Stream, OldRule, StreamId};
use flotilla_types::{Duration, Level};

/// The number of entries in a block. Trimming with `~` removes whole blocks, as in Redis, and by
/// default at most a hundred blocks.
pub(crate) const BLOCK: usize = 100;

/// An upper bound on the overhead of a word in an entry. It also covers the id and the word count.
const WORD_BYTES: u64 = 24;

fn invalid_id() -> Error {
    Error::new("Invalid stream ID specified as stream command argument")
}

fn part(digits: &[u8]) -> Result<u64, Error> {
    let text = core::str::from_utf8(digits.trim_ascii_start()).ok();
    text.and_then(|text| text.parse().ok())
        .ok_or_else(invalid_id)
}

/// Parses a stream id. `sequence` is the default for an id that has only milliseconds.
pub fn id(word: &[u8], sequence: u64) -> Result<StreamId, Error> {
    let mut parts = word.splitn(2, |byte| *byte == b'-').map(part);
    Ok(StreamId {
        milliseconds: parts.next().ok_or_else(invalid_id)??,
        sequence: parts.next().unwrap_or(Ok(sequence))?,
    })
}

/// Parses one end of a range of ids into an inclusive bound.
pub(crate) fn bound(word: &[u8], end: End) -> Result<StreamId, Error> {
    let empty = || Error::new("invalid ID for the interval");
    match (word, end) {
        (b"-", _) => Ok(StreamId::MIN),
        (b"+", _) => Ok(StreamId::MAX),
        ([b'(', open @ ..], End::Left) => id(open, 0)?.next().ok_or_else(empty),
        ([b'(', open @ ..], End::Right) => id(open, u64::MAX)?.previous().ok_or_else(empty),
        (_, End::Left) => id(word, 0),
        (_, End::Right) => id(word, u64::MAX),
    }
}

pub(crate) fn id_text(id: StreamId) -> Value {
    let mut text = Vec::new();
    set_id_text(&mut text, id);
    bulk(&text)
}

/// Replaces `text` with an id. It is several times as fast as `Display`.
fn set_id_text(text: &mut Vec<u8>, id: StreamId) {
    text.clear();
    text.extend_from_slice(itoa::Buffer::new().format(id.milliseconds).as_bytes());
    text.push(b'-');
    text.extend_from_slice(itoa::Buffer::new().format(id.sequence).as_bytes());
}

pub(crate) fn existing<'a>(
    keyspace: &'a Keyspace<'_>,
    key: &[u8],
) -> Result<&'a Collection, Error> {
    let stream = keyspace.collection(key, Stream)?;
    if !stream.exists() {
        return Err(Error::new("no such key"));
    }
    Ok(stream)
}

pub(crate) fn entry(item: ItemRef<'_>) -> Value {
    let fields = item.fields().into_iter().map(Value::Bulk).collect();
    Value::Array(vec![id_text(item.id()), fields])
}

/// Builds a reply with at most `count` entries of these ranks, beginning at one end.
fn entries(
    keyspace: &Keyspace<'_>,
    stream: &Collection,
    ranks: Range<usize>,
    from: End,
    count: u64,
) -> Outcome {
    let items = from.first(stream.items(ranks));
    let items = items.take(count.min(stream.len() as u64) as usize);

    let mut listing = Listing::new(keyspace, Shape::Array, items.len());
    let mut id = Vec::new();
    for item in items {
        let fields = item.borrowed_fields();
        set_id_text(&mut id, item.id());
        listing.array(2);
        listing.string(&id);
        listing.array(fields.len());
        fields.iter().for_each(|field| listing.string(field));
        listing.charge()?;
    }
    Ok(listing.finish())
}

pub(crate) fn range(keyspace: &Keyspace<'_>, args: &[Bytes], from: End) -> Outcome {
    // XREVRANGE has its upper bound as the first argument after the key.
    let (min, max) = if from == End::Left { (1, 2) } else { (2, 1) };
    let min = bound(&args[min], End::Left)?;
    let max = bound(&args[max], End::Right)?;

    let mut options = Options(&args[3..]);
    let mut count = u64::MAX;
    while let Some(name) = options.name() {
        match &name[..] {
            b"COUNT" => count = integer(options.value()?)?.max(0) as u64,
            _ => return Err(Error::syntax()),
        }
    }

    let stream = keyspace.collection(&args[0], Stream)?;
    if count == 0 && stream.exists() {
        return Ok(Value::NilArray);
    }
    entries(
        keyspace,
        stream,
        stream.below_id(min)..stream.up_to_id(max),
        from,
        count,
    )
}

#[derive(Clone, Copy)]
enum Threshold {
    MaxLen(u64),
    MinId(StreamId),
}

/// The options of XADD and XTRIM.
#[derive(Default)]
struct TrimOptions {
    threshold: Option<Threshold>,
    /// Whether the threshold has `~`, so that only whole blocks are removed.
    is_approximate: bool,
    limit: Option<u64>,
    only_existing: bool,
}

impl TrimOptions {
    /// Parses the options, and also returns the words after them.
    fn read(mut args: &[Bytes]) -> Result<(TrimOptions, &[Bytes]), Error> {
        let mut options = Options(args);
        let mut read = TrimOptions::default();
        while let Some(name) = options.name() {
            match &name[..] {
                b"MAXLEN" | b"MINID" if read.threshold.is_none() => {
                    let mut given = options.value()?;
                    read.is_approximate = given == "~";
                    if read.is_approximate || given == "=" {
                        given = options.value()?;
                    }
                    read.threshold = Some(match &name[..] {
                        b"MAXLEN" => Threshold::MaxLen(at_least(0, given)?),
                        _ => Threshold::MinId(id(given, 0)?),
                    });
                }
                b"LIMIT" => read.limit = Some(at_least(0, options.value()?)?),
                b"NOMKSTREAM" => read.only_existing = true,
                _ => break,
            }
            args = options.0;
        }

        if read.limit.is_some() && !read.is_approximate {
            return Err(Error::new("syntax error, LIMIT needs MAXLEN ~ or MINID ~"));
        }
        Ok((read, args))
    }

    /// Returns how many of the oldest entries to remove.
    fn count(&self, stream: &Collection) -> usize {
        let exact = match self.threshold {
            None => 0,
            Some(Threshold::MaxLen(len)) => (stream.len() as u64).saturating_sub(len) as usize,
            Some(Threshold::MinId(id)) => stream.below_id(id),
        };
        let allowed = match self.limit.unwrap_or((BLOCK * BLOCK) as u64) {
            // LIMIT 0 means no limit.
            0 => exact,
            limit => limit.min(exact as u64) as usize,
        };
        if !self.is_approximate {
            exact
        } else if allowed == stream.len() {
            allowed
        } else {
            allowed / BLOCK * BLOCK
        }
    }
}

/// Removes the oldest entries. The stream remembers that it had them.
fn trim(stream: &mut Collection, count: usize, level: Level) {
    let keeps_history = count > 0 && !OldRule::NoStreamRecords.holds_at(level);
    let added = keeps_history.then(|| stream.entries_added());
    (0..count).for_each(|_| stream.remove_at(0));
    if let Some(added) = added {
        stream.set_history(added, stream.max_deleted_id());
    }
}

pub(crate) fn xtrim(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    match TrimOptions::read(&args[1..])? {
        (trimming, []) if trimming.threshold.is_some() && !trimming.only_existing => {
            let count = trimming.count(keyspace.collection(&args[0], Stream)?);
            let level = keyspace.level();
            keyspace.charge(FIND_WORK * count as u64)?;
            keyspace.change_and_notify(&args[0], Stream, 0, "xtrim", &mut |stream| {
                trim(stream, count, level)
            })?;
            Ok(count.into())
        }
        _ => Err(Error::syntax()),
    }
}

/// Returns the lowest and the highest id that `*`, `milliseconds-*` or an id allows.
fn allowed_ids(keyspace: &Keyspace<'_>, word: &[u8]) -> Result<(StreamId, StreamId), Error> {
    let at = |milliseconds, sequence| StreamId {
        milliseconds,
        sequence,
    };
    match word {
        b"*" => Ok((at(keyspace.now().0 / 1_000, 0), StreamId::MAX)),
        [time @ .., b'-', b'*'] => Ok((at(part(time)?, 0), at(part(time)?, u64::MAX))),
        _ => match id(word, 0)? {
            StreamId::MIN => Err(Error::new(
                "The ID specified in XADD must be greater than 0-0",
            )),
            id => Ok((id, id)),
        },
    }
}

pub(crate) fn xadd(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let (trimming, rest) = TrimOptions::read(&args[1..])?;
    let has_field_pairs =
        |(_, fields): &(_, &[Bytes])| !fields.is_empty() && fields.len().is_multiple_of(2);
    let (word, fields) = rest
        .split_first()
        .filter(has_field_pairs)
        .ok_or_else(|| Error::arity("xadd"))?;
    let (lowest, highest) = allowed_ids(keyspace, word)?;

    let stream = keyspace.collection(&args[0], Stream)?;
    if trimming.only_existing && !stream.exists() {
        return Ok(Value::Nil);
    }
    let id = stream.last_id().next().map(|next| next.max(lowest));
    let id = id.filter(|id| *id <= highest).ok_or_else(|| {
        Error::new("The ID specified in XADD is equal or smaller than the target stream top item")
    })?;

    keyspace.charge(FIND_WORK * trimming.count(stream) as u64)?;
    let level = keyspace.level();
    let growth = growth(Stream, 1, fields) + WORD_BYTES * fields.len() as u64;
    keyspace.change_with_events(&args[0], Stream, growth, &mut |stream| {
        stream.put_entry(id, fields);
        let trimmed = trimming.count(stream);
        trim(stream, trimmed, level);
        if trimmed > 0 {
            &["xadd", "xtrim"]
        } else {
            &["xadd"]
        }
    })?;
    Ok(id_text(id))
}

pub(crate) fn xdel(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let mut ids = Vec::new();
    let level = keyspace.level();
    if keyspace.collection(&args[0], Stream)?.exists() {
        for word in &args[1..] {
            ids.push(id(word, 0)?);
        }
    }

    keyspace.charge(FIND_WORK * ids.len() as u64)?;
    keyspace.change_and_notify(&args[0], Stream, 0, "xdel", &mut |stream| {
        let added = stream.entries_added();
        ids.retain(|id| stream.remove(&id.name()));
        if !OldRule::NoStreamRecords.holds_at(level)
            && let Some(highest) = ids.iter().max()
        {
            stream.set_history(added, stream.max_deleted_id().max(*highest));
        }
    })?;
    Ok(ids.len().into())
}

pub(crate) fn xsetid(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let last = id(&args[1], 0)?;
    let mut options = Options(&args[2..]);
    let mut added = None;
    let mut deleted = None;
    while let Some(name) = options.name() {
        match &name[..] {
            b"ENTRIESADDED" => added = Some(at_least(0, options.value()?)?),
            b"MAXDELETEDID" => {
                deleted = Some(id(options.value()?, 0)?).filter(|id| *id > StreamId::MIN)
            }
            _ => return Err(Error::syntax()),
        }
    }

    let not_below = |other: Option<StreamId>, what: &str| {
        if other > Some(last) {
            Err(Error::new(format_args!(
                "The ID specified in XSETID is smaller than {what}"
            )))
        } else {
            Ok(())
        }
    };
    not_below(deleted, "the provided max_deleted_entry_id")?;
    let stream = existing(keyspace, &args[0])?;
    not_below(
        Some(stream.max_deleted_id()),
        "current max_deleted_entry_id",
    )?;
    not_below(
        stream.iter().next_back().map(ItemRef::id),
        "the target stream top item",
    )?;
    let added = added.unwrap_or(stream.entries_added());
    if added < stream.len() as u64 {
        return Err(Error::new(
            "The entries_added specified in XSETID is smaller than the target stream length",
        ));
    }

    keyspace.change_with_events(&args[0], Stream, 0, &mut |stream| {
        stream.set_last_id(last);
        stream.set_history(added, deleted.unwrap_or(stream.max_deleted_id()));
        &["xsetid"]
    })?;
    Ok(Value::OK)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reader {
    /// XREAD
    Alone,
    /// XREADGROUP
    Consumer,
}

/// The arguments of XREAD and XREADGROUP.
pub(crate) struct Reading<'a> {
    pub(crate) count: u64,
    /// The timeout of BLOCK, or `None` if the command does not wait.
    pub(crate) timeout: Option<Duration>,
    /// The names of the group and the consumer.
    pub(crate) consumer: Option<(&'a Bytes, &'a Bytes)>,
    pub(crate) keeps_pending: bool,
    pub(crate) keys: &'a [Bytes],
    pub(crate) ids: &'a [Bytes],
}

impl Reading<'_> {
    pub(crate) fn of(reader: Reader, args: &[Bytes]) -> Result<Reading<'_>, Error> {
        let mut options = Options(args);
        let mut count = 0;
        let mut timeout = None;
        let mut consumer = None;
        let mut keeps_pending = true;
        loop {
            match (options.name().as_deref(), reader) {
                (Some(b"COUNT"), _) => count = integer(options.value()?)?,
                (Some(b"BLOCK"), _) => timeout = Some(milliseconds(integer(options.value()?)?)?),
                (Some(b"GROUP"), Reader::Consumer) => {
                    consumer = Some((options.value()?, options.value()?))
                }
                (Some(b"NOACK"), Reader::Consumer) => keeps_pending = false,
                (Some(b"STREAMS"), _) if !options.0.is_empty() => break,
                _ => return Err(Error::syntax()),
            }
        }

        let (keys, ids) = options.0.split_at(options.0.len() / 2);
        if keys.len() != ids.len() {
            let (name, newest) = match reader {
                Reader::Alone => ("xread", '$'),
                Reader::Consumer => ("xreadgroup", '>'),
            };
            return Err(Error::new(format_args!(
                "Unbalanced '{name}' list of streams: for each stream key an ID or '{newest}' must be specified."
            )));
        }

        let count = if count > 0 { count as u64 } else { u64::MAX };
        Ok(Reading {
            count,
            timeout,
            consumer,
            keeps_pending,
            keys,
            ids,
        })
    }
}

pub(crate) fn xread(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let reading = Reading::of(Reader::Alone, args)?;
    let mut found = Vec::new();
    let mut bytes = 0;
    for (key, after) in reading.keys.iter().zip(reading.ids) {
        let stream = keyspace.collection(key, Stream)?;
        let after = if after == "$" {
            stream.last_id()
        } else {
            id(after, 0)?
        };
        let ranks = stream.up_to_id(after)..stream.len();
        if !ranks.is_empty() {
            let entries = entries(keyspace, stream, ranks, End::Left, reading.count)?;
            bytes += entries.size();
            check_reply_size(keyspace, bytes)?;
            found.push((bulk(key), entries));
        }
    }

    Ok(if found.is_empty() {
        Value::NilArray
    } else {
        Value::NestedMap(found)
    })
}

#[cfg(test)]
mod tests {
    use crate::testing::{Tester, check};

    #[test]
    fn ids_follow_log_time_and_never_go_back() {
        check(
            r#"
            XADD s NOMKSTREAM * a 1 => nil
            XADD s * a 1 => "1000000-0"
            XADD s * a 2 => "1000000-1"
            XADD s 1000000-1 a 3 => ERR The ID specified in XADD is equal or smaller…
            XADD s 2000000-* a 3 b 4 => "2000000-0"
            XREVRANGE s + (1000000-0 COUNT 1 => [["2000000-0" ["a" "3" "b" "4"]]]
            XREAD COUNT 1 STREAMS absent s 0 1000000-0 => [["s" [["1000000-1" ["a" "2"]]]]]
            XREAD BLOCK 0 STREAMS s $ => nil
            XDEL s 2000000-0 5 => 1
            XTRIM s MINID 1000001 => 2
            XLEN s => 0
            XADD s MAXLEN 0 * a 5 => "2000000-1"
            TYPE s => stream
        "#,
        );
    }

    #[test]
    fn rough_trimming_removes_whole_blocks() {
        let mut tester = Tester::new(Default::default());
        (0..350).for_each(|_| drop(tester.ask("XADD s * a 1")));
        tester.check(
            "
            XTRIM s MAXLEN ~ 10 LIMIT 150 => 100
            XTRIM s MAXLEN ~ 10 => 200
            XTRIM s MAXLEN 10 => 40
        ",
        );
    }
}
