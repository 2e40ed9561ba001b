//! Lists: elements in the order that clients gave them.

use crate::arguments::{Error, Options, Outcome, at_least, integer};
use crate::blocking::{first_with_items, multiple_pop};
use crate::collections::{VISIT_WORK, bulk, growth, name, ranks, remove_ranks, reply};
use crate::resp::Value;
use bytes::Bytes;
use core::ops::Range;
use flotilla_cache::{Collection, Keyspace, Kind::List, Refusal};

/// One end of a list or sorted set. In a sorted set, `Left` has the lowest score.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum End {
    Left,
    Right,
}

impl End {
    /// Parses the name of an end. `words` are the names of the left and the right one.
    pub(crate) fn named(word: &[u8], words: [&str; 2]) -> Result<End, Error> {
        match words.map(|known| word.eq_ignore_ascii_case(known.as_bytes())) {
            [true, _] => Ok(End::Left),
            [_, true] => Ok(End::Right),
            _ => Err(Error::syntax()),
        }
    }

    /// Returns the ranks of at most `count` items at this end.
    pub(crate) fn ranks(self, count: u64, len: usize) -> Range<usize> {
        let count = count.min(len as u64) as usize;
        match self {
            End::Left => 0..count,
            End::Right => len - count..len,
        }
    }

    /// Iterates over `items`, beginning at this end.
    pub(crate) fn first<'a, T>(
        self,
        mut items: impl DoubleEndedIterator<Item = T> + ExactSizeIterator + 'a,
    ) -> impl ExactSizeIterator<Item = T> + 'a {
        (0..items.len()).map(move |_| {
            let item = match self {
                End::Left => items.next(),
                End::Right => items.next_back(),
            };
            item.expect("the length is exact")
        })
    }

    fn push_event(self) -> &'static str {
        match self {
            End::Left => "lpush",
            End::Right => "rpush",
        }
    }

    fn pop_event(self) -> &'static str {
        match self {
            End::Left => "lpop",
            End::Right => "rpop",
        }
    }

    fn push(self, list: &mut Collection, element: &[u8]) {
        // The empty range at this end starts at 0 or at the length, which is where to insert.
        list.insert(self.ranks(0, list.len()).start, element);
    }
}

pub(crate) const ENDS: [&str; 2] = ["LEFT", "RIGHT"];

pub(crate) fn push(keyspace: &mut Keyspace<'_>, args: &[Bytes], end: End) -> Outcome {
    let elements = &args[1..];
    let mut len = 0;
    let growth = growth(List, elements.len(), elements);
    keyspace.change_and_notify(&args[0], List, growth, end.push_event(), &mut |list| {
        elements.iter().for_each(|element| end.push(list, element));
        len = list.len();
    })?;
    Ok(len.into())
}

pub(crate) fn pushx(keyspace: &mut Keyspace<'_>, args: &[Bytes], end: End) -> Outcome {
    match keyspace.peek(&args[0]) {
        Some(_) => push(keyspace, args, end),
        None => Ok(Value::Integer(0)),
    }
}

/// Pops one element, or returns `None` if the key is absent.
fn take(keyspace: &mut Keyspace<'_>, key: &[u8], end: End) -> Result<Option<Value>, Refusal> {
    let mut element = None;
    keyspace.change_and_notify(key, List, 0, end.pop_event(), &mut |list| {
        let rank = end.ranks(1, list.len()).start;
        element = list.get(rank).map(name);
        list.remove_at(rank);
    })?;
    Ok(element)
}

fn take_many(keyspace: &mut Keyspace<'_>, key: &[u8], end: End, count: u64) -> Outcome {
    let list = keyspace.collection(key, List)?;
    if list.is_empty() {
        return Ok(Value::NilArray);
    }
    let mut ranks = end.ranks(count, list.len());
    let elements = reply(keyspace, end.first(list.items(ranks.clone())), None)?;
    remove_ranks(keyspace, key, List, end.pop_event(), &mut ranks).and(Ok(elements))
}

pub(crate) fn pop(keyspace: &mut Keyspace<'_>, args: &[Bytes], end: End) -> Outcome {
    match args {
        [key] => Ok(take(keyspace, key, end)?.unwrap_or(Value::Nil)),
        [key, count] => take_many(keyspace, key, end, at_least(0, count)?),
        _ => Err(Error::arity(if end == End::Left { "lpop" } else { "rpop" })),
    }
}

/// Makes one attempt of BLPOP or BRPOP, without the timeout.
pub(crate) fn pop_first(keyspace: &mut Keyspace<'_>, keys: &[Bytes], end: End) -> Outcome {
    let Some(key) = first_with_items(keyspace, keys, List)? else {
        return Ok(Value::NilArray);
    };
    let element = take(keyspace, key, end)?;
    Ok([bulk(key)].into_iter().chain(element).collect())
}

pub(crate) fn lmpop(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let (keys, end, count) = multiple_pop(args, ENDS)?;
    let Some(key) = first_with_items(keyspace, keys, List)? else {
        return Ok(Value::NilArray);
    };
    let elements = take_many(keyspace, key, end, count)?;
    Ok(Value::Array(vec![bulk(key), elements]))
}

/// Parses the two ends of LMOVE. Without words, it returns those of RPOPLPUSH.
pub(crate) fn ends(words: &[Bytes]) -> Result<(End, End), Error> {
    match words {
        [from, to] => Ok((End::named(from, ENDS)?, End::named(to, ENDS)?)),
        _ => Ok((End::Right, End::Left)),
    }
}

pub(crate) fn lmove(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let source = &args[0];
    let destination = &args[1];
    let (from, to) = ends(&args[2..])?;
    let list = keyspace.collection(source, List)?;
    let Some(element) = list.get(from.ranks(1, list.len()).start) else {
        return Ok(Value::Nil);
    };
    let element = Bytes::copy_from_slice(element.name());

    if source == destination {
        let events = [to.push_event(), from.pop_event()];
        keyspace.change_with_events(source, List, 0, &mut |list| {
            list.remove_at(from.ranks(1, list.len()).start);
            to.push(list, &element);
            &events
        })?;
    } else {
        // Push before popping, because only the push can be refused.
        let growth = List.size(1, element.len() as u64);
        keyspace.change_and_notify(destination, List, growth, to.push_event(), &mut |list| {
            to.push(list, &element)
        })?;
        take(keyspace, source, from)?;
    }
    Ok(Value::Bulk(element))
}

pub(crate) fn lrange(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let start = integer(&args[1])?;
    let stop = integer(&args[2])?;
    let list = keyspace.collection(&args[0], List)?;
    reply(keyspace, list.items(ranks(start, stop, list.len())), None)
}

pub(crate) fn ltrim(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let start = integer(&args[1])?;
    let stop = integer(&args[2])?;
    let len = keyspace.collection(&args[0], List)?.len();
    let kept = ranks(start, stop, len);
    if kept.len() == len {
        // Nothing is removed, but WATCH must still see a write, as in Redis.
        keyspace.change_and_notify(&args[0], List, 0, "ltrim", &mut Collection::touch)?;
    } else {
        let mut others = (0..kept.start).chain(kept.end..len);
        remove_ranks(keyspace, &args[0], List, "ltrim", &mut others)?;
    }
    Ok(Value::OK)
}

fn rank(list: &Collection, index: &[u8]) -> Result<Option<usize>, Error> {
    let index = integer(index)?;
    Ok(ranks(index, index, list.len()).next())
}

pub(crate) fn lindex(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let list = keyspace.collection(&args[0], List)?;
    if list.is_empty() {
        return Ok(Value::Nil);
    }
    let element = rank(list, &args[1])?.and_then(|rank| list.get(rank));
    Ok(element.map_or(Value::Nil, name))
}

pub(crate) fn lset(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let list = keyspace.collection(&args[0], List)?;
    if list.is_empty() {
        return Err(Error::new("no such key"));
    }
    let rank = rank(list, &args[1])?.ok_or_else(|| Error::new("index out of range"))?;
    keyspace.change_and_notify(&args[0], List, args[2].len() as u64, "lset", &mut |list| {
        list.remove_at(rank);
        list.insert(rank, &args[2]);
    })?;
    Ok(Value::OK)
}

/// Returns the ranks of the first `count` equal elements, among the first `within` from an end.
fn search(
    keyspace: &Keyspace<'_>,
    list: &Collection,
    element: &[u8],
    end: End,
    count: u64,
    within: u64,
) -> Result<Vec<usize>, Refusal> {
    let ranks = end.ranks(within, list.len());
    let mut found = Vec::new();
    for (item, rank) in end.first(list.items(ranks.clone())).zip(end.first(ranks)) {
        keyspace.count_bytes(element.len().min(item.name().len()));
        keyspace.charge(VISIT_WORK)?;
        if item.name() == element {
            found.push(rank);
        }
        if found.len() as u64 == count {
            break;
        }
    }
    Ok(found)
}

/// Converts a limit in which 0 means none.
fn limit(given: u64) -> u64 {
    if given == 0 { u64::MAX } else { given }
}

/// Splits a signed count into an end and a distance. A negative one counts from the right.
fn from_end(number: i64) -> (End, u64) {
    let end = if number < 0 { End::Right } else { End::Left };
    (end, number.unsigned_abs())
}

pub(crate) fn linsert(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let is_after = End::named(&args[1], ["BEFORE", "AFTER"])? == End::Right;
    let list = keyspace.collection(&args[0], List)?;
    let len = list.len();
    let pivot = search(keyspace, list, &args[2], End::Left, 1, u64::MAX)?;
    let Some(pivot) = pivot.first() else {
        return Ok(Value::Integer(if len == 0 { 0 } else { -1 }));
    };
    keyspace.change_and_notify(
        &args[0],
        List,
        growth(List, 1, &args[3..]),
        "linsert",
        &mut |list| list.insert(pivot + usize::from(is_after), &args[3]),
    )?;
    Ok((len + 1).into())
}

pub(crate) fn lrem(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let (end, count) = from_end(integer(&args[1])?);
    let list = keyspace.collection(&args[0], List)?;
    let found = search(keyspace, list, &args[2], end, limit(count), u64::MAX)?;
    let mut ascending = found.into_iter();
    match end {
        End::Left => remove_ranks(keyspace, &args[0], List, "lrem", &mut ascending),
        End::Right => remove_ranks(keyspace, &args[0], List, "lrem", &mut ascending.rev()),
    }
}

pub(crate) fn lpos(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let mut options = Options(&args[2..]);
    let mut rank = 1;
    let mut count = None;
    let mut within = u64::MAX;
    while let Some(name) = options.name() {
        match (&name[..], options.value()?) {
            (b"RANK", given) if integer(given)? == 0 => {
                return Err(Error::new(
                    "RANK can't be zero: 1 is the first match, and -1 the last one",
                ));
            }
            (b"RANK", given) => rank = integer(given)?,
            (b"COUNT", given) => count = Some(limit(at_least(0, given)?)),
            (b"MAXLEN", given) => within = limit(at_least(0, given)?),
            _ => return Err(Error::syntax()),
        }
    }

    let (end, rank) = from_end(rank);
    let list = keyspace.collection(&args[0], List)?;
    let wanted = (rank - 1).saturating_add(count.unwrap_or(1));
    let found = search(keyspace, list, &args[1], end, wanted, within)?;

    let skipped = (rank - 1).min(found.len() as u64) as usize;
    let mut found = found[skipped..].iter().map(|rank| Value::from(*rank));
    Ok(match count {
        Some(_) => found.collect(),
        None => found.next().unwrap_or(Value::Nil),
    })
}

#[cfg(test)]
mod tests {
    use crate::testing::check;

    #[test]
    fn elements_come_and_go_at_both_ends() {
        check(
            r#"
            LPUSHX l a => 0
            LPUSH l b a => 2
            RPUSH l c d e => 5
            RPOP l 2 => ["e" "d"]
            LMOVE l l LEFT RIGHT => "a"
            SET s 1 => OK
            RPOPLPUSH l s => WRONGTYPE…
            BLMOVE l other RIGHT LEFT 0 => "a"
            BLPOP absent l 0 => ["l" "b"]
            BLPOP l -1 => ERR timeout is negative
            LMPOP 2 absent l RIGHT COUNT 5 => ["l" ["c"]]
            BRPOP l 0 => nil
        "#,
        );
    }

    #[test]
    fn elements_are_found_and_changed_in_the_middle() {
        check(
            r#"
            RPUSH l a b a c a => 5
            LPOS l a RANK -2 COUNT 0 => [2 0]
            LPOS l c MAXLEN 3 => nil
            LREM l -2 a => 2
            LINSERT l AFTER b x => 4
            LSET l -1 y => OK
            LSET l -5 y => ERR index out of range
            LTRIM l 1 -1 => OK
            LRANGE l -100 100 => ["b" "x" "y"]
            LRANGE l 0 -4 => []
        "#,
        );
    }
}
