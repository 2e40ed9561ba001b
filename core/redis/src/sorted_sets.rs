//! Sorted sets: members in the order of their scores. `ranges.rs` selects parts of them.

use crate::arguments::{Error, Options, Outcome, at_least, float};
use crate::blocking::{first_with_items, multiple_pop};
use crate::collections::{FIND_WORK, bulk, listed, name, remove_ranks, score};
use crate::lists::End;
use crate::resp::Value;
use bytes::Bytes;
use flotilla_cache::{ItemRef, Keyspace, Kind::SortedSet};

pub(crate) const EXTREMES: [&str; 2] = ["MIN", "MAX"];

/// The options of ZADD.
#[derive(Default)]
struct ZaddOptions {
    only_new: bool,
    only_existing: bool,
    only_greater: bool,
    only_less: bool,
    counts_changed: bool,
    increments: bool,
}

impl ZaddOptions {
    /// Parses the options into `self`, and returns the scores and members after them.
    fn read<'a>(&mut self, mut args: &'a [Bytes]) -> Result<Vec<(f64, &'a Bytes)>, Error> {
        let mut options = Options(args);
        while let Some(name) = options.name() {
            let flag = match &name[..] {
                b"NX" => &mut self.only_new,
                b"XX" => &mut self.only_existing,
                b"GT" => &mut self.only_greater,
                b"LT" => &mut self.only_less,
                b"CH" => &mut self.counts_changed,
                b"INCR" => &mut self.increments,
                _ => break,
            };
            *flag = true;
            args = options.0;
        }

        let (pairs @ [_, ..], []) = args.as_chunks() else {
            return Err(Error::syntax());
        };
        let compares = self.only_greater || self.only_less;
        if self.only_new && self.only_existing {
            return Err(Error::new(
                "XX and NX options at the same time are not compatible",
            ));
        }
        if (self.only_new && compares) || (self.only_greater && self.only_less) {
            return Err(Error::new(
                "GT, LT, and/or NX options at the same time are not compatible",
            ));
        }
        if self.increments && pairs.len() > 1 {
            return Err(Error::new(
                "INCR option supports a single increment-element pair",
            ));
        }

        pairs
            .iter()
            .map(|[score, member]| Ok((float(score)?, member)))
            .collect()
    }

    /// Returns the score that a member gets, unless an option forbids it. It may be NaN.
    fn score(&self, before: Option<f64>, given: f64) -> Option<f64> {
        let Some(before) = before else {
            return (!self.only_existing).then_some(given);
        };
        let score = if self.increments {
            before + given
        } else {
            given
        };
        let stays = self.only_new
            || (self.only_greater && score <= before)
            || (self.only_less && score >= before);
        (!stays).then_some(score)
    }

    fn run(mut self, keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
        let pairs = self.read(&args[1..])?;
        keyspace.charge(FIND_WORK * pairs.len() as u64)?;
        // A score takes 8 bytes.
        let bytes = pairs.iter().map(|(_, member)| member.len() as u64 + 8);
        let growth = SortedSet.size(pairs.len(), bytes.sum());
        let mut counted = 0_usize;
        let mut last = None;
        let event = if self.increments { "zincr" } else { "zadd" };

        keyspace.change_and_notify(&args[0], SortedSet, growth, event, &mut |set| {
            for (given, member) in &pairs {
                let before = set.find(member).map(ItemRef::score);
                last = self.score(before, *given);
                if let Some(score) = last.filter(|score| !score.is_nan() && Some(*score) != before)
                {
                    let is_new = set.put_score(member, score);
                    counted += usize::from(is_new || self.counts_changed);
                }
            }
        })?;
        match last {
            _ if !self.increments => Ok(counted.into()),
            Some(score) if score.is_nan() => {
                Err(Error::new("resulting score is not a number (NaN)"))
            }
            last => Ok(last.map_or(Value::Nil, |score| {
                Value::double_at(keyspace.level(), score)
            })),
        }
    }
}

pub(crate) fn zadd(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    ZaddOptions::default().run(keyspace, args)
}

pub(crate) fn zincrby(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let adding = ZaddOptions {
        increments: true,
        ..ZaddOptions::default()
    };
    adding.run(keyspace, args)
}

pub(crate) fn zscore(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let set = keyspace.collection(&args[0], SortedSet)?;
    Ok(set.find(&args[1]).map_or(Value::Nil, score(keyspace)))
}

pub(crate) fn rank(keyspace: &Keyspace<'_>, args: &[Bytes], from: End) -> Outcome {
    let with_score = match &args[2..] {
        [] => false,
        [option] if option.eq_ignore_ascii_case(b"WITHSCORE") => true,
        [_] => return Err(Error::syntax()),
        _ if matches!(from, End::Left) => return Err(Error::arity("zrank")),
        _ => return Err(Error::arity("zrevrank")),
    };
    let set = keyspace.collection(&args[0], SortedSet)?;
    let rank = set.rank(&args[1]).map(|rank| match from {
        End::Left => Value::from(rank),
        End::Right => (set.len() - 1 - rank).into(),
    });
    if !with_score {
        return Ok(rank.unwrap_or(Value::Nil));
    }
    let pair = |(rank, member)| Value::Array(vec![rank, score(keyspace)(member)]);
    Ok(rank.zip(set.find(&args[1])).map_or(Value::NilArray, pair))
}

/// Pops up to `count` members, and returns each followed by its score.
fn take(
    keyspace: &mut Keyspace<'_>,
    key: &[u8],
    end: End,
    count: u64,
) -> Result<Vec<Value>, Error> {
    let set = keyspace.collection(key, SortedSet)?;
    let mut ranks = end.ranks(count, set.len());
    let members = end.first(set.items(ranks.clone()));
    let score = score(keyspace);
    let taken = listed(
        keyspace,
        &mut members.flat_map(|member| [name(member), score(member)]),
    )?;
    let event = match end {
        End::Left => "zpopmin",
        End::Right => "zpopmax",
    };
    remove_ranks(keyspace, key, SortedSet, event, &mut ranks).and(Ok(taken))
}

pub(crate) fn pop(keyspace: &mut Keyspace<'_>, args: &[Bytes], end: End) -> Outcome {
    match args {
        [key] => take(keyspace, key, end, 1).map(Value::Array),
        [key, count] => take(keyspace, key, end, at_least(0, count)?).map(Value::Pairs),
        _ => Err(Error::syntax()),
    }
}

/// Makes one attempt of BZPOPMIN or BZPOPMAX, without the timeout.
pub(crate) fn pop_first(keyspace: &mut Keyspace<'_>, keys: &[Bytes], end: End) -> Outcome {
    let Some(key) = first_with_items(keyspace, keys, SortedSet)? else {
        return Ok(Value::NilArray);
    };
    let taken = take(keyspace, key, end, 1)?;
    Ok([bulk(key)].into_iter().chain(taken).collect())
}

pub(crate) fn zmpop(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let (keys, end, count) = multiple_pop(args, EXTREMES)?;
    let Some(key) = first_with_items(keyspace, keys, SortedSet)? else {
        return Ok(Value::NilArray);
    };
    let taken = take(keyspace, key, end, count)?;
    let pairs = taken.chunks(2).map(|pair| Value::Array(pair.into()));
    Ok(Value::Array(vec![bulk(key), pairs.collect()]))
}

#[cfg(test)]
mod tests {
    use crate::testing::check;

    #[test]
    fn a_rank_comes_with_its_score() {
        crate::testing::check(
            r#"
            ZADD z 1.5 ann 4 bob => 2
            ZRANK z bob WITHSCORE => [1 "4"]
            ZREVRANK z ann withscore => [1 "1.5"]
            ZRANK z ann WITHSCORES => ERR syntax error
            ZREVRANK z ann WITHSCORE more => ERR wrong number of arguments for 'zrevrank' command
        "#,
        );
        let absent = crate::testing::Tester::new(Default::default()).ask("ZRANK z eve WITHSCORE");
        assert_eq!(absent, crate::Value::NilArray);
    }

    #[test]
    fn zadd_follows_its_options() {
        check(
            r#"
            ZADD z XX 1 a => 0
            EXISTS z => 0
            ZADD z 1 a 0x10 b => 2
            ZADD z GT CH 2 a 2 b 3 c => 2
            ZADD z LT INCR 1 a => nil
            ZADD z 5 a nan b => ERR value is not a valid float
            ZADD z 1e400 b => ERR value is not a valid float
            ZADD z NX GT 1 a => ERR GT, LT, and/or NX…
            ZINCRBY z +inf c => "inf"
            ZINCRBY z -inf c => ERR resulting score is not a number (NaN)
            ZINCRBY z 0.1 d => "0.1"
            ZINCRBY z 0.2 d => "0.30000000000000004"
            ZMSCORE z a b e => ["2" "16" nil]
        "#,
        );
    }

    #[test]
    fn members_are_ranked_and_popped_by_score_and_then_by_name() {
        check(
            r#"
            ZADD z 1 b 1 a 1e17 c -3 d => 4
            ZREVRANK z a => 2
            ZPOPMAX z => ["c" "100000000000000000"]
            BZPOPMIN absent z 0 => ["z" "d" "-3"]
            ZMPOP 1 z MAX COUNT 9 => ["z" [["b" "1"] ["a" "1"]]]
            ZPOPMIN z => []
        "#,
        );
    }
}
