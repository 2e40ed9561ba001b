use super::{Collection, Kind, Leaves, StreamId};
use flotilla_types::Rng;
use std::collections::BTreeMap;

fn list(len: usize) -> Collection {
    let mut list = Collection::new(Kind::List);
    (0..len).for_each(|rank| list.insert(rank, &rank.to_le_bytes()));
    list
}

#[test]
fn a_list_agrees_with_a_vector_and_leaves_its_clones_alone() {
    let mut rng = Rng::new(1);
    let mut list = list(0);
    let mut naive = Vec::new();
    let mut clones = Vec::new();
    let mut deepest = 0;

    for step in 0..24_000_u32 {
        let len = naive.len();
        let rank = [0, len, rng.below(len as u64 + 1) as usize][rng.below(3) as usize];
        if rng.chance(if step < 10_000 { 750_000 } else { 200_000 }) {
            list.insert(rank, &step.to_le_bytes());
            naive.insert(rank, step.to_le_bytes());
        } else if let Some(last) = len.checked_sub(1) {
            list.remove_at(rank.min(last));
            naive.remove(rank.min(last));
        }
        if step % 500 == 0 {
            let (depth, leaves) = list.trees().items.shape();
            assert!(leaves <= 2 + len / 10, "{leaves} leaves for {len} items");
            deepest = deepest.max(depth);
            clones.push((list.clone(), naive.clone()));
        }
    }

    assert_eq!((deepest, list.trees().items.shape().0), (3, 1));
    for (list, naive) in clones {
        assert!(list.iter().map(|item| item.name()).eq(&naive));
        let backwards = list.iter().rev().map(|item| item.name());
        assert!(backwards.eq(naive.iter().rev()));
        assert!(list.iter().map(|item| item.name()).eq(&naive));
        assert_eq!(list.size(), 192 + 60 * naive.len() as u64);
    }
}

#[test]
fn a_sorted_set_agrees_with_a_sorted_vector() {
    let scores = [f64::NEG_INFINITY, -2.5, -0.0, 0.0, 1e-300, 7.0, f64::MAX];
    let mut rng = Rng::new(2);
    let mut set = Collection::new(Kind::SortedSet);
    let mut naive = BTreeMap::new();

    for _ in 0..20_000 {
        let name = rng.below(3_000).to_string();
        let score = scores[rng.below(7) as usize];
        match rng.below(3) {
            0 => assert_eq!(set.remove(name.as_bytes()), naive.remove(&name).is_some()),
            _ => assert_eq!(
                set.put_score(name.as_bytes(), score),
                naive.insert(name, score).is_none()
            ),
        }
    }

    let mut sorted = Vec::from_iter(naive);
    sorted.sort_by(|one, other| one.1.partial_cmp(&other.1).expect("numbers"));
    assert_eq!((set.trees().second.shape().0, set.len()), (3, sorted.len()));
    for (rank, (name, score)) in sorted.iter().enumerate() {
        assert_eq!(set.rank(name.as_bytes()), Some(rank));
        let found = set.get(rank).map(|item| item.score().to_bits());
        assert_eq!(found, Some(score.to_bits()));
    }

    for score in scores {
        let below = [false, true].map(|or_equal| set.below_score(score, or_equal));
        let lower = sorted.partition_point(|member| member.1 < score);
        assert_eq!(
            below,
            [lower, sorted.partition_point(|member| member.1 <= score)]
        );
    }
}

#[test]
fn a_list_that_grows_at_its_ends_has_full_leaves() {
    let mut list = list(30_000);
    (0..30_000).for_each(|_| list.insert(0, b"x"));
    assert_eq!(list.trees().items.shape().1, 2_000);
    assert_eq!(list.trees().items.packed_items(), 60_000 - 60);
}

#[test]
fn a_packed_stream_finds_and_removes_its_entries() {
    let id = |at: usize| StreamId {
        milliseconds: 1 + at as u64 / 70,
        sequence: 2 * at as u64,
    };
    let fields = |at: usize| {
        vec![
            "f".into(),
            "x".repeat(if at == 100 { 300 } else { at % 40 }).into(),
        ]
    };

    let mut stream = Collection::new(Kind::Stream);
    (0..3_000).for_each(|at| stream.put_entry(id(at), &fields(at)));
    assert_eq!(stream.trees().items.packed_items(), 3_000 - 60);

    for at in 0..3_000 {
        assert_eq!(stream.below_id(id(at)), at);
        assert_eq!(stream.read_entry(id(at)).unwrap().fields(), fields(at));
        assert_eq!(stream.read_entry(id(at).next().unwrap()), None);
    }

    assert!(
        (0..3_000)
            .step_by(50)
            .all(|at| stream.remove(&id(at).name()))
    );
    assert!(
        stream
            .iter()
            .map(|item| item.id())
            .eq((0..3_000).filter(|at| at % 50 > 0).map(id))
    );
}

#[test]
fn a_large_collection_is_freed_in_steps_unless_it_is_shared() {
    let steps = |kept: &mut Option<Collection>| {
        let mut garbage = Leaves::default();
        let list = list(100_000);
        list.discard(&mut garbage);
        *kept = kept.as_ref().map(|_| list.clone());
        drop(list);
        let step = |_: &u32| {
            garbage.free(1_000);
            !garbage.is_empty()
        };
        (0..).take_while(step).count()
    };
    assert_eq!(steps(&mut None), 104);
    assert_eq!(steps(&mut Some(list(0))), 0);
}
