//! Compares the packed form with the general one, across the limits of packing.

use super::packed::Limits;
use super::{Collection, Encoding, Form, ItemRef, Kind};
use crate::{Cache, Config, FrozenContents, Keyspace};
use flotilla_types::{Fingerprint, Level, Rng};

const SCORES: [f64; 6] = [f64::NEG_INFINITY, -2.5, -0.0, 0.0, 7.0, f64::MAX];

/// The limit that a run's items reach first.
#[derive(Clone, Copy, Debug)]
enum Limit {
    Items,
    DataBytes,
    ItemBytes,
}

/// Makes a random change, and returns the name that it drew. The collection tends to grow if
/// `adds_ppm` is high.
fn change(collection: &mut Collection, limit: Limit, adds_ppm: u32, mut rng: Rng) -> Vec<u8> {
    let number = rng.below(1_600) as usize;
    let name = match limit {
        Limit::Items => number.to_string(),
        Limit::DataBytes => format!("{number:0width$}", width = number % 240),
        Limit::ItemBytes if number < 80 => "x".repeat(245 + number % 20),
        Limit::ItemBytes => "1".repeat(number % 20),
    };
    let name = name.into_bytes();
    let rank = rng.below(collection.len() as u64 + 1) as usize;

    match (rng.chance(adds_ppm), collection.kind) {
        (true, Kind::List) => collection.insert(rank, &name),
        (true, Kind::Set) => _ = collection.put(&name, &[]),
        (true, Kind::SortedSet) => _ = collection.put_score(&name, SCORES[rng.below(6) as usize]),
        (true, _) => _ = collection.put(&name, &vec![rank as u8; rng.below(12) as usize]),
        (false, _) if collection.remove(&name) => {}
        (false, _) => collection.remove_at(rank),
    }
    name
}

fn is_small(collection: &Collection) -> bool {
    collection.len() <= 512
        && collection.bytes() <= 32_768
        && collection.iter().all(|item| item.len() <= 255)
}

fn assert_same_reads(one: &Collection, general: &Collection, name: &[u8]) {
    let cursor = one.kind.order(name);
    assert_eq!(one, general);
    assert_eq!(Fingerprint::of(one), Fingerprint::of(general));
    assert!(one.items(3..200).rev().eq(general.items(3..200).rev()));
    assert!(one.scan(cursor).eq(general.scan(cursor)));
    let cursors = one.scan(0).map(ItemRef::cursor);
    assert!(cursors.eq(general.scan(0).map(|item| item.cursor())));
    if one.kind == Kind::SortedSet {
        assert_eq!(one.rank(name), general.rank(name));
        for (score, or_equal) in SCORES.into_iter().zip([false, true].into_iter().cycle()) {
            assert_eq!(
                one.below_score(score, or_equal),
                general.below_score(score, or_equal)
            );
        }
    }
}

/// Lists an empty collection of each kind and initial encoding, with each limit.
fn cases() -> Vec<(Collection, Limit)> {
    let mut cases = Vec::new();
    for kind in [Kind::Hash, Kind::List, Kind::Set, Kind::SortedSet] {
        for encoding in [Encoding::General, Encoding::initial(kind)] {
            for limit in [Limit::Items, Limit::DataBytes, Limit::ItemBytes] {
                cases.push((Collection::with_encoding(kind, encoding), limit));
            }
        }
    }
    cases
}

fn cache_with(collection: &Collection) -> Cache {
    let mut cache = Cache::at_newest_level(Config::default());
    Keyspace::write_to(&mut cache, 1, |keyspace| {
        keyspace
            .set_collection(b"k", collection.clone(), None)
            .unwrap();
    });
    cache
}

fn stored(cache: &Cache) -> Option<&Collection> {
    cache.get_in(0, b"k")?.collection()
}

#[test]
fn a_packed_collection_behaves_like_the_general_form() {
    let mut rng = Rng::new(1);
    for (mut one, limit) in cases() {
        let mut general = one.clone();
        let mut forms = vec![true];
        // Without the mark, both count the same size.
        one.limits = Limits::WIDE;
        for step in 0..2_200 {
            let adds_ppm = if step < 1_000 { 900_000 } else { 100_000 };
            let draws = Rng::new(rng.below(u64::MAX));
            general.unpack();
            change(&mut general, limit, adds_ppm, draws.clone());
            general.unpack();
            let name = change(&mut one, limit, adds_ppm, draws);

            assert_eq!((one.size(), one.changes), (general.size(), general.changes));
            assert_eq!(one.find(&name), general.find(&name));
            if step % 70 == 0 {
                assert_same_reads(&one, &general, &name);
                let [one, general] = [&one, &general].map(cache_with);
                assert_eq!(one.snapshot(), general.snapshot());
            }
            forms.push(matches!(one.form, Form::Packed(_)));
        }

        forms.dedup();
        let expected: &[bool] = match limit {
            Limit::Items | Limit::DataBytes => &[true, false, true],
            Limit::ItemBytes => &[true, false],
        };
        assert!(forms.starts_with(expected), "{:?}, {limit:?}", one.kind);
    }
}

#[test]
fn the_dense_mark_follows_the_items_through_rollbacks_and_snapshots() {
    let mut rng = Rng::new(2);
    let mut marks_rolled_back = 0;
    for (mut general, limit) in cases() {
        let kind = general.kind;
        change(&mut general, Limit::Items, 1_000_000, rng.clone());
        let mut marked = general.clone();
        marked.mark_dense_if_small(Level::NEWEST);
        let mut cache = cache_with(&marked);
        let mut was_always_small = true;

        for index in 2..60 {
            let adds_ppm = if was_always_small { 950_000 } else { 100_000 };
            let draws = [(); 30].map(|()| Rng::new(rng.below(u64::MAX)));
            let fails = rng.chance(300_000);
            Keyspace::write_to(&mut cache, index, |keyspace| {
                let _ = keyspace.all_or_nothing(|keyspace| {
                    let mut change_all = |one: &mut Collection| {
                        for draws in &draws {
                            change(one, limit, adds_ppm, draws.clone());
                        }
                        marks_rolled_back += u32::from(fails && was_always_small && !one.is_dense);
                    };
                    keyspace
                        .change(b"k", kind, kind.size(30, 9_000), &mut change_all)
                        .unwrap();
                    if fails { Err(()) } else { Ok(()) }
                });
            });
            if !fails {
                for draws in draws {
                    general.unpack();
                    change(&mut general, limit, adds_ppm, draws);
                    was_always_small &= is_small(&general);
                }
            }

            let Some(one) = stored(&cache) else { break };
            assert!(one.iter().eq(general.iter()));
            let dense_size = 80 + general.bytes() + 8 * general.len() as u64;
            let size = if was_always_small {
                dense_size
            } else {
                general.size()
            };
            assert_eq!(one.size(), size, "{kind:?}, {limit:?}");

            if rng.chance(300_000) {
                let restored = Cache::restore(Config::default(), &cache.snapshot()).unwrap();
                assert_eq!(restored, cache);
                cache = restored;
            }
        }
        assert!(!was_always_small, "{kind:?}, {limit:?}");
    }
    assert!(marks_rolled_back > 0);
}

#[test]
fn digests_include_the_dense_mark_and_take_no_more_work_than_the_counted_memory() {
    let mut list = Collection::new(Kind::List);
    (0..512).for_each(|rank| list.insert(rank, b"x"));
    let unmarked = cache_with(&list);
    list.mark_dense_if_small(Level::NEWEST);
    let marked = cache_with(&list);

    let mut contents = FrozenContents::of(&marked);
    assert_ne!(
        contents.read(u64::MAX),
        FrozenContents::of(&unmarked).read(u64::MAX)
    );
    assert_ne!(marked.content_digest(), unmarked.content_digest());
    assert!(contents.work() <= marked.memory());
}
