//! Builds a whole set or sorted set, by sorting its members once instead of inserting each.

use super::encoding::{fits, integer};
use super::item::score_order;
use super::packed::{Limits, Packed};
use super::trees::Trees;
use super::{Collection, Encoding, Form, ItemRef, Kind};

/// Combines a member's score so far with another.
pub type Aggregate = fn(f64, f64) -> f64;

/// Repeated members are first merged when this many have been collected.
const FIRST_MERGE: usize = 1 << 14;

/// Collects members. The result has the contents, the order, the encoding and the count of changes
/// that [`Collection::put`] would give it, one member after another.
pub struct SetBuilder<'a> {
    kind: Kind,
    encoding: Encoding,
    /// Decides the score of a repeated member. By default, the last one wins.
    pub aggregate: Aggregate,
    members: Vec<Member<'a>>,
    /// How often `put` was called.
    puts: u64,
    /// The length at which repeated members are merged again, which bounds their memory.
    next_merge: usize,
}

struct Member<'a> {
    name: &'a [u8],
    /// The hash of the name.
    order: u64,
    score: [u8; 8],
    /// How many members were put before this one first was.
    arrival: u64,
}

impl<'a> SetBuilder<'a> {
    /// Begins a collection with the kind and the encoding of `empty`.
    #[must_use]
    pub fn like(empty: &Collection) -> SetBuilder<'a> {
        SetBuilder {
            kind: empty.kind,
            encoding: empty.encoding,
            aggregate: |_, last| last,
            members: Vec::new(),
            puts: 0,
            next_merge: FIRST_MERGE,
        }
    }

    /// Adds a member. A set ignores the score, which must not be NaN.
    #[inline]
    pub fn put(&mut self, name: &'a [u8], score: f64) {
        self.members.push(Member {
            name,
            order: self.kind.order(name),
            score: score.to_le_bytes(),
            arrival: self.puts,
        });
        self.puts += 1;
        if self.members.len() == self.next_merge {
            self.merge();
            self.next_merge = FIRST_MERGE.max(2 * self.members.len());
        }
    }

    /// Sorts the members into the general order, and merges those with the same name. The sort is
    /// stable, so their scores are combined in the order of arrival.
    fn merge(&mut self) {
        self.members.sort_by(|one, other| {
            one.order
                .cmp(&other.order)
                .then_with(|| one.name.cmp(other.name))
        });
        self.members.dedup_by(|later, first| {
            let is_repeated = later.order == first.order && later.name == first.name;
            if is_repeated {
                let [so_far, next] = [first.score, later.score].map(f64::from_le_bytes);
                first.score = (self.aggregate)(so_far, next).to_le_bytes();
            }
            is_repeated
        });
    }

    /// Moves on to the first encoding that holds all members, and gives a compact set its order.
    fn choose_encoding(&mut self) {
        let members = &mut self.members;
        let is_integer = |member: &&Member<'_>| integer(member.name).is_some();
        let began_as_intset = self.encoding == Encoding::Intset;
        if began_as_intset && !members.iter().all(|member| is_integer(&member)) {
            self.encoding = Encoding::Listpack;
        }
        let has_room =
            |member: &Member<'_>| fits(self.encoding, self.kind, members.len(), member.name, &[]);
        if !members.iter().all(has_room) {
            self.encoding = Encoding::General;
        }

        if self.kind == Kind::Set && self.encoding.is_compact() {
            members.sort_unstable_by_key(|member| member.arrival);
            if began_as_intset {
                let integers = members.iter().take_while(is_integer).count();
                members[..integers].sort_by_cached_key(|member| integer(member.name));
            }
        }
    }

    #[must_use]
    pub fn finish(mut self) -> Collection {
        self.merge();
        self.choose_encoding();

        let kind = self.kind;
        let is_sorted_set = kind == Kind::SortedSet;
        let mut items = Vec::from_iter(self.members.iter().map(|member| ItemRef {
            name: member.name,
            value: if is_sorted_set { &member.score } else { &[] },
            order: member.order,
        }));
        let form = if Packed::holds(items.iter().copied(), kind, Limits::NARROW) {
            if is_sorted_set {
                items.sort_unstable_by_key(|item| (score_order(item.score()), item.name));
            }
            let packed = Packed::of(items.iter().copied(), kind, Limits::NARROW);
            Form::Packed(packed.expect("it holds them in any order"))
        } else {
            Form::Trees(Trees::of(kind, items.iter().copied()).into())
        };

        Collection {
            form,
            // Only in a sorted set does putting a member again count as a change.
            changes: if is_sorted_set {
                self.puts
            } else {
                items.len() as u64
            },
            ..Collection::with_encoding(kind, self.encoding)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Collection, Encoding, FIRST_MERGE, ItemRef, Kind, SetBuilder};
    use flotilla_types::Rng;

    #[test]
    fn the_result_equals_putting_each_member_in_turn() {
        let starts = [
            (Kind::Set, Encoding::Intset),
            (Kind::Set, Encoding::Listpack),
            (Kind::Set, Encoding::General),
            (Kind::SortedSet, Encoding::Listpack),
            (Kind::SortedSet, Encoding::General),
        ];
        let mut rng = Rng::new(1);
        for (kind, encoding) in starts {
            for distinct in [1, 20, 128, 129, 512, 513, FIRST_MERGE as u64 / 2] {
                for odd_name in ["0".into(), "text".into(), "x".repeat(65), "x".repeat(300)] {
                    let mut names = Vec::from_iter((0..distinct).rev().map(|at| at.to_string()));
                    names[rng.below(distinct) as usize] = odd_name;
                    let mut expected = Collection::with_encoding(kind, encoding);
                    let mut builder = SetBuilder::like(&expected);
                    builder.aggregate = |so_far, next| 2.0 * so_far - next;

                    for name in names.iter().cycle().take(5 * names.len() / 2) {
                        let name = name.as_bytes();
                        let score = rng.below(5) as f64;
                        builder.put(name, score);
                        let so_far = expected.find(name).map(ItemRef::score);
                        let score = so_far.map_or(score, |so_far| 2.0 * so_far - score);
                        match kind {
                            Kind::Set => expected.put(name, &[]),
                            _ => expected.put_score(name, score),
                        };
                    }

                    let built = builder.finish();
                    assert!(built == expected, "{kind:?} {encoding:?} {distinct}");
                    assert_eq!(built.changes, expected.changes);
                    assert_eq!(built.size(), expected.size());
                    assert!(
                        expected
                            .iter()
                            .all(|item| built.find(item.name) == Some(item))
                    );
                    built.trees().items.shape();
                    built.trees().second.shape();
                }
            }
        }
    }
}
