//! What the commands of all collections share: replies with many items, scans, and random members.

use crate::arguments::{Error, Options, Outcome, VALID_CURSORS, cursor, integer};
use crate::double::double_text;
use crate::interpreter::check_reply_size;
use crate::keys::{CURSOR_BASE, ScanOptions, is_match};
use crate::listing::{Part, charge_element, list, strings};
use crate::resp::{Shape, Value};
use bytes::Bytes;
use core::ops::Range;
use flotilla_cache::{Collection, ItemRef, Keyspace, Kind, MAX_PACKED_ITEMS, OldRule, Refusal};
use flotilla_types::NumberMap;
use std::borrow::Cow;

/// The work charged for finding an item by its name or its rank.
pub(crate) const FIND_WORK: u64 = 20;
/// The work charged for iterating over an item.
pub(crate) const VISIT_WORK: u64 = 2;

/// As in Redis, a scan returns a collection of this size in one page.
const SINGLE_PAGE_ITEMS: usize = 128;

pub(crate) fn bulk(bytes: &[u8]) -> Value {
    Value::Bulk(Bytes::copy_from_slice(bytes))
}

pub(crate) fn name(item: ItemRef<'_>) -> Value {
    bulk(item.name())
}

pub(crate) fn value(item: ItemRef<'_>) -> Value {
    bulk(item.value())
}

/// Returns a function that formats a member's score as the cluster's level does.
pub(crate) fn score(keyspace: &Keyspace<'_>) -> fn(ItemRef<'_>) -> Value {
    if keyspace.follows(OldRule::PrintfFloats) {
        |item| Value::double(item.score())
    } else {
        |item| Value::Double(double_text(item.score()))
    }
}

/// Collects the values of a reply, and fails as soon as that is too large.
pub(crate) fn listed(
    keyspace: &Keyspace<'_>,
    values: &mut dyn Iterator<Item = Value>,
) -> Result<Vec<Value>, Refusal> {
    let mut elements = Vec::new();
    let mut bytes = 0;
    for value in values {
        bytes += value.size();
        charge_element(keyspace, bytes)?;
        elements.push(value);
    }
    Ok(elements)
}

/// Builds a reply of the items' names. With `second`, each is paired with that part.
pub(crate) fn reply<'a>(
    keyspace: &Keyspace<'_>,
    items: impl ExactSizeIterator<Item = ItemRef<'a>>,
    second: Option<Part>,
) -> Outcome {
    let (shape, parts): (_, &[_]) = match second {
        Some(second) => (Shape::Pairs, &[Part::Name, second]),
        None => (Shape::Array, &[Part::Name]),
    };
    Ok(list(keyspace, shape, items, parts)?)
}

/// Returns how many bytes a collection may grow if `args` are added as this many items.
pub(crate) fn growth(kind: Kind, items: usize, args: &[Bytes]) -> u64 {
    kind.size(items, args.iter().map(|word| word.len() as u64).sum())
}

/// Returns the ranks from `start` to `stop`, both included. Negative ones count from the end.
pub(crate) fn ranks(start: i64, stop: i64, len: usize) -> Range<usize> {
    let len = len as i64;
    let rank = |given: i64| if given < 0 { given + len } else { given };
    let end = rank(stop).saturating_add(1).clamp(0, len);
    rank(start).clamp(0, end) as usize..end as usize
}

pub(crate) fn len(keyspace: &Keyspace<'_>, args: &[Bytes], kind: Kind) -> Outcome {
    Ok(keyspace.collection(&args[0], kind)?.len().into())
}

/// Looks up each name after the key, and replies with an array of the results.
pub(crate) fn find_all(
    keyspace: &Keyspace<'_>,
    args: &[Bytes],
    kind: Kind,
    reply: impl Fn(Option<ItemRef<'_>>) -> Value,
) -> Outcome {
    let collection = keyspace.collection(&args[0], kind)?;
    let names = &args[1..];
    keyspace.charge(FIND_WORK * names.len() as u64)?;
    let mut replies = names.iter().map(|name| reply(collection.find(name)));
    Ok(Value::Array(listed(keyspace, &mut replies)?))
}

/// Removes the items that are named after the key, and counts those that existed.
pub(crate) fn remove(
    keyspace: &mut Keyspace<'_>,
    args: &[Bytes],
    kind: Kind,
    event: &'static str,
) -> Outcome {
    let names = &args[1..];
    let mut removed = 0_usize;
    keyspace.charge(FIND_WORK * names.len() as u64)?;
    keyspace.change_and_notify(&args[0], kind, 0, event, &mut |collection| {
        removed = names.iter().filter(|name| collection.remove(name)).count();
    })?;
    Ok(removed.into())
}

/// Removes the items of these ranks, which ascend, and counts them.
pub(crate) fn remove_ranks(
    keyspace: &mut Keyspace<'_>,
    key: &[u8],
    kind: Kind,
    event: &'static str,
    ranks: &mut dyn Iterator<Item = usize>,
) -> Outcome {
    let (_, most) = ranks.size_hint();
    keyspace.charge(FIND_WORK * most.unwrap_or(0) as u64)?;
    let mut removed = 0;
    keyspace.change_and_notify(key, kind, 0, event, &mut |collection| {
        for rank in &mut *ranks {
            collection.remove_at(rank - removed);
            removed += 1;
        }
    })?;
    Ok(removed.into())
}

pub(crate) fn random_item<'a>(
    keyspace: &Keyspace<'_>,
    collection: &'a Collection,
) -> Option<ItemRef<'a>> {
    collection.get(keyspace.random().checked_rem(collection.len() as u64)? as usize)
}

/// Draws at most `count` different ranks, ascending. Each choice is as likely as any other (Floyd's
/// algorithm).
pub(crate) fn random_ranks(
    keyspace: &Keyspace<'_>,
    count: u64,
    len: usize,
) -> Result<Vec<usize>, Refusal> {
    // The map serves as a sorted set, and its values mean nothing.
    let len = len as u64;
    let mut chosen = NumberMap::<u64>::default();
    keyspace.charge(2 * FIND_WORK * count.min(len))?;
    for highest in len.saturating_sub(count)..len {
        let rank = keyspace.random() % (highest + 1);
        let was_chosen = chosen.insert(rank, 0).is_some();
        if was_chosen {
            chosen.insert(highest, 0);
        }
    }
    Ok(chosen.iter().map(|(rank, _)| rank as usize).collect())
}

/// Runs HRANDFIELD, SRANDMEMBER or ZRANDMEMBER. With a negative count, members may repeat.
pub(crate) fn random(keyspace: &Keyspace<'_>, args: &[Bytes], kind: Kind) -> Outcome {
    let Some(count) = args.get(1) else {
        let collection = keyspace.collection(&args[0], kind)?;
        return Ok(random_item(keyspace, collection).map_or(Value::Nil, name));
    };

    let count = integer(count)?;
    let mut options = Options(&args[2..]);
    let second = match (options.name().as_deref(), kind, options.0) {
        (None, ..) => None,
        (Some(b"WITHVALUES"), Kind::Hash, []) => Some(Part::Value),
        (Some(b"WITHSCORES"), Kind::SortedSet, []) => Some(Part::Score),
        _ => return Err(Error::syntax()),
    };
    // As in Redis, the reply's length must fit an `i64`, so pairs halve the highest count.
    if count.unsigned_abs() > i64::MAX as u64 >> u32::from(second.is_some()) {
        return Err(Error::new("value is out of range"));
    }

    let collection = keyspace.collection(&args[0], kind)?;
    if count < 0 {
        // The first draw is charged even if the collection is empty.
        let Some(first) = random_item(keyspace, collection) else {
            return reply(keyspace, core::iter::empty(), second);
        };
        // A count beyond `usize` exceeds the size limit of a reply long before it ends.
        let count = usize::try_from(count.unsigned_abs()).unwrap_or(usize::MAX);
        let items = (0..count).map(|at| match at {
            0 => first,
            _ => random_item(keyspace, collection).expect("it is not empty"),
        });
        return reply(keyspace, items, second);
    }

    let mut ranks = random_ranks(keyspace, count as u64, collection.len())?;
    // Redis lists a whole sorted set from its highest score down.
    if kind == Kind::SortedSet
        && collection.encoding().is_compact()
        && ranks.len() == collection.len()
    {
        ranks.reverse();
    }
    reply(keyspace, at_ranks(collection, &ranks), second)
}

/// Yields the items at these ranks, which must exist.
pub(crate) fn at_ranks<'a>(
    collection: &'a Collection,
    ranks: &[usize],
) -> impl ExactSizeIterator<Item = ItemRef<'a>> {
    let item = |rank: &usize| collection.get(*rank).expect("the rank is below the length");
    ranks.iter().map(item)
}

/// Returns what an item counts towards the size limit of a scan's page. It allows 64 bytes for
/// headers and a score, and doubles the sum, which leaves half of the limit for the cursor.
fn page_bytes(item: ItemRef<'_>) -> usize {
    2 * (item.name().len() + item.value().len() + 64)
}

/// Runs HSCAN, SSCAN or ZSCAN. A compact collection comes in one page and in its own order, as in
/// Redis. Other scans follow the hashes of the names, so no item is missed or repeated.
pub(crate) fn scan(keyspace: &Keyspace<'_>, args: &[Bytes], kind: Kind) -> Outcome {
    let from = cursor(keyspace.level(), &args[1])?;
    // A cursor below 2^32 would look truncated, so clients get it with `CURSOR_BASE` added.
    let offsets_low_cursors = !keyspace.follows(OldRule::UncheckedCursors);
    let from = if offsets_low_cursors {
        from % CURSOR_BASE
    } else {
        from
    };
    let collection = keyspace.collection(&args[0], kind)?;
    // Redis reads the options only if the key exists.
    let options = if collection.is_empty() {
        &[]
    } else {
        &args[2..]
    };
    let ScanOptions {
        pattern,
        count,
        with_values,
        ..
    } = ScanOptions::read(keyspace, options, Some(kind))?;

    let is_one_page = collection.encoding().is_compact()
        && collection.iter().map(page_bytes).sum::<usize>() as u64 <= keyspace.limits().found_bytes;
    let items: &mut dyn Iterator<Item = ItemRef<'_>> = if is_one_page {
        &mut collection.iter()
    } else {
        &mut collection.scan(from)
    };
    let obeys_count = !is_one_page && collection.len() > SINGLE_PAGE_ITEMS;
    // A packed sorted set is ordered by score, so each page hashes and sorts all its members.
    let may_be_packed =
        !keyspace.follows(OldRule::UnpackingIsFree) && collection.len() <= MAX_PACKED_ITEMS;
    if obeys_count && kind == Kind::SortedSet && may_be_packed {
        keyspace.charge(FIND_WORK * collection.len() as u64)?;
    }

    let mut found = Vec::new();
    let mut bytes = 0;
    let mut next = 0;
    let mut last = None;
    for (item, visited) in items.zip(0..) {
        bytes += page_bytes(item);
        let is_full =
            (obeys_count && visited >= count) || check_reply_size(keyspace, bytes).is_err();
        // Items with the same cursor must share a page, because no cursor points between them.
        if is_full && last.is_some_and(|last| last != item.cursor()) {
            next = item.cursor();
            if offsets_low_cursors && next < VALID_CURSORS.start {
                next += CURSOR_BASE;
            }
            break;
        }
        last = Some(item.cursor());
        keyspace.charge(VISIT_WORK)?;
        if is_match(keyspace, pattern, item.name())? {
            found.push(Cow::Borrowed(item.name()));
            match kind {
                Kind::Hash if with_values => found.push(item.value().into()),
                Kind::SortedSet => {
                    found.push(score(keyspace)(item).to_string().into_bytes().into())
                }
                _ => {}
            }
        }
    }
    let page = [Value::text(next.to_string()), strings(keyspace, &found)];
    Ok(page.into_iter().collect())
}

#[cfg(test)]
mod dense_tests;

#[cfg(test)]
mod tests {
    use crate::Value;
    use crate::testing::{Tester, check};
    use flotilla_cache::{
        Answer, Cache, Config, Operation, PolicyKind, SnapshotReader, SnapshotWriter,
    };
    use std::collections::BTreeSet;

    fn with_members(count: usize) -> Tester {
        let mut tester = Tester::new(Config::default());
        let members = Vec::from_iter((0..count).map(|member| member.to_string()));
        tester.check(&format!("SADD s {} => {count}", members.join(" ")));
        tester
    }

    #[test]
    fn a_scan_finds_each_member_once_while_others_come_and_go() {
        let mut tester = with_members(1_000);
        let mut cursor = "0".to_owned();
        let mut found = Vec::new();

        for page in 0.. {
            let Value::Array(reply) = tester.ask(&format!("SSCAN s {cursor} MATCH [0-9]*")) else {
                panic!("no page");
            };
            let [next, Value::Array(members)] = &reply[..] else {
                panic!("{reply:?}");
            };
            assert!(members.len() <= 10);
            found.extend(members.iter().map(Value::to_string));
            tester.ask(&format!("SADD s a{page} b{page}"));
            tester.ask(&format!("SREM s a{}", page / 2));
            cursor = next.to_string().replace('"', "");
            if cursor == "0" {
                break;
            }
        }

        assert_eq!(
            (found.len(), BTreeSet::from_iter(found).len()),
            (1_000, 1_000)
        );
    }

    #[test]
    fn a_scan_continues_at_a_member_whose_hash_fits_into_32_bits() {
        let low = ["329857", "4580934"];
        let mut tester = with_members(1_000);
        tester.check(&format!("SADD s {} => 2", low.join(" ")));

        let mut cursor = "0".to_owned();
        let found = low.map(|_| {
            let Value::Array(reply) = tester.ask(&format!("SSCAN s {cursor} COUNT 1")) else {
                panic!("no page at {cursor}");
            };
            cursor = reply[0].to_string().replace('"', "");
            reply[1].to_string()
        });

        assert_eq!(
            BTreeSet::from(found),
            low.map(|member| format!("[{member:?}]")).into()
        );
    }

    #[test]
    fn random_members_depend_on_the_log_alone_and_reach_all() {
        let pop = || with_members(100).ask("SPOP s 10");
        assert_eq!(pop(), pop());
        let mut tester = with_members(20);
        for line in ["SRANDMEMBER s", "SRANDMEMBER s 1", "SRANDMEMBER s -1"] {
            let seen = BTreeSet::from_iter((0..300).map(|_| tester.ask(line).to_string()));
            assert_eq!(seen.len(), 20, "{line}");
        }
        tester.check("SRANDMEMBER s -9000000000000 => ERR the result has…");
    }

    #[test]
    fn keys_keep_their_type_and_expiry_and_go_with_their_last_item() {
        check(
            r#"
            RPUSH k a b => 2
            EXPIRE k 9 => 1
            GET k => WRONGTYPE Operation against a key holding the wrong kind of value
            SADD k a => WRONGTYPE…
            MGET k => [nil]
            COPY k copy => 1
            LPOP k => "a"
            TTL k => 9
            LPOP k => "b"
            EXISTS k => 0
            RENAME copy k => OK
            SCAN 0 TYPE list => ["0" ["k"]]
            LRANGE k 0 -1 => ["a" "b"]
            MEMORY USAGE k => 311
            SET k string KEEPTTL => OK
            TYPE k => string
            HSET h a 1 => 1
            PEXPIRE h 5 => 1
            wait 5
            SADD h a => 1
            TTL h => -1
        "#,
        );
    }

    const ALL_TYPES: &str = r#"
        HSET h a 1 b 2 => 2
        RPUSH l a a b => 3
        ZUNIONSTORE z 1 s => …
        XADD x 1 a 1 => "1-0"
        XADD empty MAXLEN 0 7 a 1 => "7-0"
        XGROUP CREATE x g 0 => OK
    "#;

    #[test]
    fn a_snapshot_has_the_collections_of_its_beginning() {
        let mut tester = with_members(3_000);
        tester.check(ALL_TYPES);
        let before = tester.cache.snapshot();
        let mut writer = SnapshotWriter::new(&tester.cache);
        let mut reader = SnapshotReader::new(Config::default());
        while let Some(piece) = writer.next_piece(1_000) {
            reader.push(&piece).expect("it is whole");
            tester.ask("SPOP s 40");
            tester.ask("DEL z");
        }
        assert_eq!(tester.ask("EXISTS s z"), Value::Integer(0));
        assert_eq!(reader.finish().map(|cache| cache.snapshot()), Ok(before));
    }

    #[test]
    fn a_damaged_snapshot_is_refused_or_gives_a_cache_that_works() {
        let mut tester = with_members(2);
        tester.check(ALL_TYPES);
        let whole = tester.cache.snapshot();

        let mut refused = 0;
        for (at, flipped) in (0..whole.len()).flat_map(|at| [(at, 1), (at, 0x80)]) {
            let mut bytes = whole.to_vec();
            bytes[at] ^= flipped;
            match Cache::restore(Config::default(), &bytes) {
                Ok(cache) => assert_eq!(
                    Cache::restore(Config::default(), &cache.snapshot()),
                    Ok(cache)
                ),
                Err(_) => refused += 1,
            }
        }

        assert!(refused > whole.len(), "{refused}");
    }

    #[test]
    fn a_failed_transaction_undoes_changes_to_collections() {
        let mut tester = with_members(1_000);
        tester.check(ALL_TYPES);
        let before = tester.cache.content_digest();
        let lines = ["SPOP s 500", "DEL z", "LPOP l", "XADD x * a 2", "INCR h"];
        let answer = tester.apply(Operation::Batch(
            lines.map(|line| tester.command(line)).into(),
        ));
        assert!(matches!(answer, Answer::BatchNotDone { at: 4, .. }));
        assert_eq!(tester.cache.content_digest(), before);
        tester.check("HSET h a 3 => 0");
        assert_ne!(tester.cache.content_digest(), before);
    }

    #[test]
    fn a_collection_counts_towards_the_capacity() {
        let tester = |policy| {
            Tester::new(Config {
                capacity_bytes: 1_024,
                policy,
                ..Config::default()
            })
        };
        let part = "x".repeat(300);
        tester(PolicyKind::NoEviction).check(&format!(
            "
            SET other {part} => OK
            RPUSH k {part} => 1
            RPUSH k a {part} => OOM…
            LLEN k => 1
            LREM k 0 {part} => 1
        "
        ));
        tester(PolicyKind::Lru).check(&format!(
            "
            SET other {part}{part} => OK
            RPUSH k {part} => 1
            RPUSH k {part} => 2
            EXISTS other => 0
            RPUSH k {part} => ERR key and value have 1261 bytes…
        "
        ));
    }
}
