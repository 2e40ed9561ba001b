//! Unions, intersections and differences of sets and sorted sets.
//!
//! The order of a compact set depends on how it was built: its members stay sorted until the first
//! one that is not an integer. So results are built in the same steps as in Redis.

use crate::arguments::{Error, Options, Outcome, at_least, counted_keys, float, number};
use crate::collections::{FIND_WORK, reply};
use crate::listing::Part;
use crate::sets;
use bytes::Bytes;
use flotilla_cache::{
    Aggregate, Collection, Encoding, ItemRef, Keyspace, Kind, OldRule, Refusal, SetBuilder,
};

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Combination {
    Union,
    Intersection,
    Difference,
}

/// Replaces NaN by 0, as Redis does.
fn or_zero(score: f64) -> f64 {
    if score.is_nan() { 0.0 } else { score }
}

const SUM: Aggregate = |one, other| or_zero(one + other);
// These avoid `f64::min` and `max`, whose choice between 0.0 and -0.0 differs between platforms.
const MIN: Aggregate = |one, other| if other < one { other } else { one };
const MAX: Aggregate = |one, other| if other > one { other } else { one };

/// The sources with their weights.
struct Sources<'a> {
    keyspace: &'a Keyspace<'a>,
    weighted_sets: Vec<(&'a Collection, f64)>,
    /// The type of the result. A sorted set may be made of sets, too.
    kind: Kind,
    aggregate: Aggregate,
}

impl<'a> Sources<'a> {
    fn new(keyspace: &'a Keyspace<'a>, keys: &[Bytes], kind: Kind) -> Result<Sources<'a>, Refusal> {
        let source = |key: &Bytes| {
            let sorted = keyspace.collection(key, kind);
            Ok((
                sorted.or_else(|_| keyspace.collection(key, Kind::Set))?,
                1.0,
            ))
        };
        Ok(Sources {
            keyspace,
            weighted_sets: keys.iter().map(source).collect::<Result<_, Refusal>>()?,
            kind,
            aggregate: SUM,
        })
    }

    /// Reads `numkeys key ... [options]`. Returns whether WITHSCORES is among them.
    fn sorted(
        keyspace: &'a Keyspace<'a>,
        args: &[Bytes],
        combination: Combination,
    ) -> Result<(Sources<'a>, bool), Error> {
        let (keys, rest) = counted_keys(args)?;
        let mut sources = Sources::new(keyspace, keys, Kind::SortedSet)?;

        let mut options = Options(rest);
        let mut with_scores = false;
        while let Some(name) = options.name() {
            match &name[..] {
                b"WITHSCORES" => with_scores = true,
                _ if combination == Combination::Difference => return Err(Error::syntax()),
                b"WEIGHTS" => {
                    for (_, weight) in &mut sources.weighted_sets {
                        *weight = float(options.value()?)?;
                    }
                }
                b"AGGREGATE" => {
                    sources.aggregate = match options.name().as_deref() {
                        Some(b"SUM") => SUM,
                        Some(b"MIN") => MIN,
                        Some(b"MAX") => MAX,
                        _ => return Err(Error::syntax()),
                    }
                }
                _ => return Err(Error::syntax()),
            }
        }
        Ok((sources, with_scores))
    }

    fn first(&self) -> &'a Collection {
        let (set, _) = self.weighted_sets[0];
        set
    }

    fn find(
        &self,
        set: &'a Collection,
        member: ItemRef<'_>,
    ) -> Result<Option<ItemRef<'a>>, Refusal> {
        self.charge(member)?;
        Ok(set.find(member.name()))
    }

    fn charge(&self, member: ItemRef<'_>) -> Result<(), Refusal> {
        self.keyspace.count_bytes(member.name().len());
        self.keyspace.charge(FIND_WORK)
    }

    fn put(
        &self,
        result: &mut SetBuilder<'a>,
        member: ItemRef<'a>,
        score: f64,
    ) -> Result<(), Refusal> {
        self.charge(member)?;
        result.put(member.name(), score);
        Ok(())
    }

    /// Returns the combined score of a member of the first source, if all others have it too.
    fn common(&self, member: ItemRef<'_>) -> Result<Option<f64>, Refusal> {
        let (_, first_weight) = self.weighted_sets[0];
        let mut score = or_zero(member.score() * first_weight);
        for (set, weight) in &self.weighted_sets[1..] {
            let Some(found) = self.find(set, member)? else {
                return Ok(None);
            };
            score = (self.aggregate)(score, found.score() * weight);
        }
        Ok(Some(score))
    }

    /// Sorts the sources, smallest first. Redis adds scores in this order, too.
    fn sort(&mut self) {
        self.weighted_sets.sort_by_key(|(set, _)| set.len());
    }

    /// Tells whether the result is a set whose order follows Redis.
    fn keeps_order(&self) -> bool {
        self.kind == Kind::Set && !self.keyspace.follows(OldRule::NoCompactCollections)
    }

    /// Creates an empty result that lists members of the first source in that source's order.
    fn empty_like_first(&self) -> Collection {
        match self.kind {
            Kind::Set => Collection::with_encoding(Kind::Set, self.first().encoding()),
            kind => Collection::new(kind),
        }
    }

    fn combine(self, combination: Combination) -> Result<Collection, Refusal> {
        match combination {
            Combination::Union => self.union(),
            Combination::Intersection => self.intersection(),
            Combination::Difference => self.difference(),
        }
    }

    fn union(mut self) -> Result<Collection, Refusal> {
        if !self.keeps_order() {
            self.sort();
        }

        let mut result = SetBuilder::like(&self.keyspace.new_collection(self.kind));
        result.aggregate = self.aggregate;
        for (set, weight) in &self.weighted_sets {
            for member in set.iter() {
                self.put(&mut result, member, or_zero(member.score() * weight))?;
            }
        }
        Ok(result.finish())
    }

    fn intersection(mut self) -> Result<Collection, Refusal> {
        self.sort();
        let mut result = SetBuilder::like(&self.empty_like_first());
        for member in self.first().iter() {
            if let Some(score) = self.common(member)? {
                self.put(&mut result, member, score)?;
            }
        }
        Ok(result.finish())
    }

    /// Tells whether Redis would build a difference from the remaining members alone. If the other
    /// sets are many and small, it copies the whole first set instead, and removes their members.
    fn redis_filters_first(&self) -> bool {
        let lengths = self.weighted_sets.iter().map(|(set, _)| set.len() as u64);
        let existing = lengths.clone().filter(|len| *len > 0).count() as u64;
        existing * self.first().len() as u64 / 2 <= lengths.sum()
    }

    fn difference(self) -> Result<Collection, Refusal> {
        let filters = self.keeps_order() && self.redis_filters_first();
        let mut copy = SetBuilder::like(&if filters {
            self.empty_like_first()
        } else {
            self.keyspace.new_collection(self.kind)
        });
        for member in self.first().iter() {
            self.put(&mut copy, member, member.score())?;
        }

        let mut result = copy.finish();
        for (set, _) in &self.weighted_sets[1..] {
            let smaller = if set.len() < result.len() {
                *set
            } else {
                &result
            };
            // The clone is cheap, and lets the loop remove from `result` while it iterates.
            for member in smaller.clone().iter() {
                if self.find(set, member)?.is_some() {
                    result.remove(member.name());
                }
            }
        }

        if filters {
            result = result.reencoded(Encoding::Intset);
        }
        Ok(result)
    }
}

/// Gives a result the most compact encoding that holds it, whatever its sources had.
fn compacted(result: &Collection) -> Collection {
    if result.kind() == Kind::Set && result.iter().all(|member| number(member.name()).is_some()) {
        result.reencoded(Encoding::Intset)
    } else {
        result.reencoded(Encoding::Listpack)
    }
}

fn store(
    keyspace: &mut Keyspace<'_>,
    key: &[u8],
    mut result: Collection,
    how: Combination,
) -> Outcome {
    let is_compacted = match result.kind() {
        Kind::Set => how == Combination::Intersection,
        _ => !result.encoding().is_compact(),
    };
    if is_compacted && !keyspace.follows(OldRule::NoCompactCollections) {
        result = compacted(&result);
    }

    let len = result.len();
    let event = match (result.kind(), how) {
        (Kind::Set, Combination::Union) => "sunionstore",
        (Kind::Set, Combination::Intersection) => "sinterstore",
        (Kind::Set, Combination::Difference) => "sdiffstore",
        (_, Combination::Union) => "zunionstore",
        (_, Combination::Intersection) => "zinterstore",
        (_, Combination::Difference) => "zdiffstore",
    };
    keyspace.store_and_notify(key, result, event)?;
    Ok(len.into())
}

pub(crate) fn sets(keyspace: &Keyspace<'_>, keys: &[Bytes], how: Combination) -> Outcome {
    sets::members(
        keyspace,
        &Sources::new(keyspace, keys, Kind::Set)?.combine(how)?,
    )
}

pub(crate) fn store_sets(keyspace: &mut Keyspace<'_>, keys: &[Bytes], how: Combination) -> Outcome {
    let result = Sources::new(keyspace, &keys[1..], Kind::Set)?.combine(how)?;
    store(keyspace, &keys[0], result, how)
}

pub(crate) fn sorted(keyspace: &Keyspace<'_>, args: &[Bytes], how: Combination) -> Outcome {
    let (sources, with_scores) = Sources::sorted(keyspace, args, how)?;
    let result = sources.combine(how)?;
    reply(keyspace, result.iter(), with_scores.then_some(Part::Score))
}

pub(crate) fn store_sorted(
    keyspace: &mut Keyspace<'_>,
    args: &[Bytes],
    how: Combination,
) -> Outcome {
    let (sources, false) = Sources::sorted(keyspace, &args[1..], how)? else {
        return Err(Error::syntax());
    };
    let result = sources.combine(how)?;
    store(keyspace, &args[0], result, how)
}

/// Runs SINTERCARD or ZINTERCARD.
pub(crate) fn count_common(keyspace: &Keyspace<'_>, args: &[Bytes], kind: Kind) -> Outcome {
    let (keys, rest) = counted_keys(args)?;
    let sources = Sources::new(keyspace, keys, kind);
    // In Redis, ZINTERCARD checks the keys' types before its options, and SINTERCARD after them.
    if let (Kind::SortedSet, Err(refusal)) = (kind, &sources) {
        return Err(refusal.clone().into());
    }

    let mut options = Options(rest);
    let mut limit = 0;
    while let Some(name) = options.name() {
        match &name[..] {
            b"LIMIT" => limit = at_least(0, options.value()?)?,
            _ => return Err(Error::syntax()),
        }
    }

    let mut sources = sources?;
    let mut count = 0;
    sources.sort();
    for member in sources.first().iter() {
        sources.charge(member)?;
        count += usize::from(sources.common(member)?.is_some());
        if limit > 0 && count as u64 == limit {
            break;
        }
    }
    Ok(count.into())
}

#[cfg(test)]
mod tests {
    #[test]
    fn sets_and_sorted_sets_are_combined() {
        crate::testing::check(
            r#"
            SADD s a b c => 3
            SADD t b c d => 3
            ZADD z 5 a inf b -2 e => 3
            SDIFF s t absent => ["a"]
            SINTERCARD 2 s t LIMIT 1 => 1
            SUNIONSTORE u s t => 4
            SINTERSTORE u s absent => 0
            EXISTS u => 0
            SUNION s z => WRONGTYPE…
            ZUNION 2 z s WEIGHTS 0 2 WITHSCORES => ["e" "-0" "a" "2" "b" "2" "c" "2"]
            ZINTERSTORE s 2 z s AGGREGATE MAX => 2
            ZRANGE s 0 -1 WITHSCORES => ["a" "5" "b" "inf"]
            ZDIFF 2 z t => ["e" "a"]
        "#,
        );
    }
}
