//! Parts of a sorted set: by rank, by score, or by name if all scores are equal.

use crate::arguments::{Error, Options, Outcome, integer, lenient_float};
use crate::collections::{FIND_WORK, ranks, remove_ranks, reply};
use crate::listing::Part;
use crate::lists::End;
use bytes::Bytes;
use core::ops::Range;
use flotilla_cache::{Collection, Keyspace, Kind::SortedSet, SetBuilder};

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum By {
    Rank,
    Score,
    Name,
}

/// A position between two members. With `is_behind`, it follows the members that equal it.
#[derive(Clone, Copy)]
enum Bound<'a> {
    Score { score: f64, is_behind: bool },
    Name { name: &'a [u8], is_behind: bool },
    First,
    Last,
}

impl Bound<'_> {
    /// Parses a lower bound if `end` is `Left`, and else an upper one.
    fn read(word: &[u8], by: By, end: End) -> Result<Bound<'_>, Error> {
        let (text, is_open) = word
            .strip_prefix(b"(")
            .map_or((word, false), |rest| (rest, true));
        let is_behind = is_open == (end == End::Left);
        match (by, word) {
            (By::Score, _) => lenient_float(text)
                .map(|score| Bound::Score { score, is_behind })
                .ok_or_else(|| Error::new("min or max is not a float")),
            (_, b"-") => Ok(Bound::First),
            (_, b"+") => Ok(Bound::Last),
            (_, [b'(' | b'[', name @ ..]) => Ok(Bound::Name { name, is_behind }),
            _ => Err(Error::new("min or max not valid string range item")),
        }
    }

    /// Counts the members before the bound.
    fn rank(self, set: &Collection) -> usize {
        match self {
            Bound::First => 0,
            Bound::Last => set.len(),
            Bound::Score { score, is_behind } => set.below_score(score, is_behind),
            Bound::Name { name, is_behind } => {
                let mut low = 0_usize;
                let mut high = set.len();
                while low < high
                    && let Some(middle) = set.get(low.midpoint(high))
                {
                    if middle.name() < name || (is_behind && middle.name() == name) {
                        low = low.midpoint(high) + 1;
                    } else {
                        high = low.midpoint(high);
                    }
                }
                low
            }
        }
    }
}

/// Returns the set of `key start stop`, and the ranks that those select. `from` is the end where
/// `start` is.
fn select<'a>(
    keyspace: &'a Keyspace<'_>,
    args: &[Bytes],
    by: By,
    from: End,
) -> Result<(&'a Collection, Range<usize>), Error> {
    let start = &args[1];
    let stop = &args[2];
    if by == By::Rank {
        let start = integer(start)?;
        let stop = integer(stop)?;
        let set = keyspace.collection(&args[0], SortedSet)?;
        return Ok((set, part(0..set.len(), ranks(start, stop, set.len()), from)));
    }

    let (min, max) = if from == End::Left {
        (start, stop)
    } else {
        (stop, start)
    };
    let min = Bound::read(min, by, End::Left)?;
    let max = Bound::read(max, by, End::Right)?;

    let set = keyspace.collection(&args[0], SortedSet)?;
    let end = max.rank(set);
    Ok((set, min.rank(set).min(end)..end))
}

/// Returns the ranks of `whole` that lie at `offsets`, counted from one end.
fn part(whole: Range<usize>, offsets: Range<usize>, from: End) -> Range<usize> {
    match from {
        End::Left => whole.start + offsets.start..whole.start + offsets.end,
        End::Right => whole.end - offsets.end..whole.end - offsets.start,
    }
}

/// The options of ZRANGE, or of an older command like ZREVRANGE, which fixes `by` and `from`.
struct Query {
    by: By,
    from: End,
    with_scores: bool,
    limit: Limit,
}

/// The arguments of LIMIT.
struct Limit {
    offset: i64,
    count: i64,
}

impl Limit {
    const ALL: Limit = Limit {
        offset: 0,
        count: -1,
    };
}

impl Query {
    fn read(args: &[Bytes], fixed: Option<(By, End)>) -> Result<Query, Error> {
        let (mut by, mut from) = fixed.unzip();
        let mut options = Options(&args[3..]);
        let mut with_scores = false;
        let mut limit = Limit::ALL;
        while let Some(name) = options.name() {
            match &name[..] {
                b"WITHSCORES" => with_scores = true,
                b"LIMIT" => {
                    limit.offset = integer(options.value()?)?;
                    limit.count = integer(options.value()?)?;
                }
                b"REV" if from.is_none() => from = Some(End::Right),
                b"BYSCORE" if by.is_none() => by = Some(By::Score),
                b"BYLEX" if by.is_none() => by = Some(By::Name),
                _ => return Err(Error::syntax()),
            }
        }

        match by.unwrap_or(By::Rank) {
            By::Rank if limit.count != -1 => {
                Err(Error::new("syntax error, LIMIT needs BYSCORE or BYLEX"))
            }
            By::Name if with_scores => Err(Error::new(
                "syntax error, WITHSCORES can't be used with BYLEX",
            )),
            by => Ok(Query {
                by,
                from: from.unwrap_or(End::Left),
                with_scores,
                limit: if by == By::Rank { Limit::ALL } else { limit },
            }),
        }
    }

    fn select<'a>(
        &self,
        keyspace: &'a Keyspace<'_>,
        args: &[Bytes],
    ) -> Result<(&'a Collection, Range<usize>), Error> {
        let (set, selected) = select(keyspace, args, self.by, self.from)?;
        // The cast makes a negative number huge. So, as in Redis, a negative offset selects
        // nothing, and a negative count all the rest.
        let at_most = |given: i64, most: usize| (given as u64).min(most as u64) as usize;
        let start = at_most(self.limit.offset, selected.len());
        let offsets = start..start + at_most(self.limit.count, selected.len() - start);
        Ok((set, part(selected, offsets, self.from)))
    }
}

pub(crate) fn range(keyspace: &Keyspace<'_>, args: &[Bytes], fixed: Option<(By, End)>) -> Outcome {
    let query = Query::read(args, fixed)?;
    let (set, ranks) = query.select(keyspace, args)?;
    let members = query.from.first(set.items(ranks));
    reply(keyspace, members, query.with_scores.then_some(Part::Score))
}

pub(crate) fn zrangestore(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let query = Query::read(&args[1..], None)?;
    if query.with_scores {
        return Err(Error::syntax());
    }
    let (set, ranks) = query.select(keyspace, &args[1..])?;
    let mut result = SetBuilder::like(&keyspace.new_collection(SortedSet));
    for member in set.items(ranks.clone()) {
        keyspace.count_bytes(member.name().len());
        keyspace.charge(FIND_WORK)?;
        result.put(member.name(), member.score());
    }
    let result = result.finish();
    keyspace.store_and_notify(&args[0], result, "zrangestore")?;
    Ok(ranks.len().into())
}

pub(crate) fn count(keyspace: &Keyspace<'_>, args: &[Bytes], by: By) -> Outcome {
    let (_, ranks) = select(keyspace, args, by, End::Left)?;
    Ok(ranks.len().into())
}

pub(crate) fn remove(keyspace: &mut Keyspace<'_>, args: &[Bytes], by: By) -> Outcome {
    let (_, mut ranks) = select(keyspace, args, by, End::Left)?;
    let event = match by {
        By::Rank => "zremrangebyrank",
        By::Score => "zremrangebyscore",
        By::Name => "zremrangebylex",
    };
    remove_ranks(keyspace, &args[0], SortedSet, event, &mut ranks)
}

#[cfg(test)]
mod tests {
    #[test]
    fn ranges_are_by_rank_score_or_name_from_either_end() {
        crate::testing::check(
            r#"
            ZADD z 1 a 2 b 2 c 3 d => 4
            ZRANGE z 0 1 REV WITHSCORES => ["d" "3" "c" "2"]
            ZRANGEBYSCORE z (1 +inf LIMIT 1 -1 => ["c" "d"]
            ZREVRANGEBYSCORE z 2 -inf LIMIT 1 1 => ["b"]
            ZRANGE z 0 9 BYSCORE LIMIT -1 1 => []
            ZCOUNT z 3 1 => 0
            ZRANGESTORE same z 2 2 BYSCORE => 2
            ZRANGEBYLEX same (b + => ["c"]
            ZLEXCOUNT same [b [c => 2
            ZLEXCOUNT same b c => ERR min or max not valid string range item
            ZREMRANGEBYRANK z 1 -2 => 2
            ZREMRANGEBYSCORE z -inf (3 => 1
            ZRANGE z 0 -1 => ["d"]
        "#,
        );
    }
}
