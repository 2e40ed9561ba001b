mod reference_policies;

use super::*;
use flotilla_types::Rng;
use proptest::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

use reference_policies::NaivePolicy;

const CAPACITY: u64 = 1_000;

/// Something that happens to a cache; numbers stand for one of all possible keys, or of those that
/// live.
#[derive(Clone, Copy, Debug)]
enum Step {
    Insert { key: u64, size: u64 },
    Access(usize),
    Resize(usize, u64),
    Remove(usize),
    Evict,
    Capacity(u64),
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        6 => (0..40_u64, 1..200_u64).prop_map(|(key, size)| Step::Insert { key, size }),
        6 => any::<usize>().prop_map(Step::Access),
        1 => (any::<usize>(), 1..200_u64).prop_map(|(which, size)| Step::Resize(which, size)),
        1 => any::<usize>().prop_map(Step::Remove),
        3 => Just(Step::Evict),
        1 => (100..2_000_u64).prop_map(Step::Capacity),
    ]
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    proptest::collection::vec(step(), 1..150)
}

fn kind() -> impl Strategy<Value = PolicyKind> {
    proptest::sample::select(PolicyKind::ALL.to_vec())
}

fn naive(kind: PolicyKind) -> Box<dyn NaivePolicy> {
    match kind {
        PolicyKind::Lru => Box::new(reference_policies::Lru::default()),
        _ => Box::new(reference_policies::S3Fifo::new(CAPACITY)),
    }
}

#[derive(Clone, Copy)]
struct CachedKey {
    key: u64,
    size: u64,
    place: QueuePlace,
}

impl CachedKeys for BTreeMap<KeyId, CachedKey> {
    fn size_and_place(&self, id: KeyId) -> (u64, QueuePlace) {
        (self[&id].size, self[&id].place)
    }
    fn key_hash(&self, id: KeyId) -> u64 {
        self[&id].key
    }
    fn set_place(&mut self, id: KeyId, place: QueuePlace) {
        self.get_mut(&id).expect("it lives").place = place;
    }
}

/// A cache as the state machine runs it: it makes room before it inserts.
struct Cache {
    eviction: Eviction,
    naive: Option<Box<dyn NaivePolicy>>,
    live: BTreeMap<KeyId, CachedKey>,
    capacity: u64,
    inserted: u64,
    victims: Vec<KeyId>,
}

impl Cache {
    fn new(kind: PolicyKind) -> Cache {
        Cache {
            eviction: Eviction::new(kind, CAPACITY),
            naive: None,
            live: BTreeMap::new(),
            capacity: CAPACITY,
            inserted: 0,
            victims: Vec::new(),
        }
    }

    fn with_reference(kind: PolicyKind) -> Cache {
        Cache {
            naive: Some(naive(kind)),
            ..Cache::new(kind)
        }
    }

    fn run(&mut self, steps: &[Step]) {
        for step in steps {
            self.step(*step);
        }
    }

    fn step(&mut self, step: Step) {
        match step {
            Step::Insert { key, size } => {
                while !self.live.is_empty() && self.bytes() + size > self.capacity {
                    self.evict();
                }
                self.insert(key, size);
            }
            Step::Access(which) => {
                if let Some(id) = self.pick(which) {
                    self.access(id);
                    self.tell(|naive| naive.access(id));
                }
            }
            Step::Resize(which, size) => {
                if let Some(id) = self.pick(which) {
                    let known = self.live.get_mut(&id).expect("it lives");
                    let before = std::mem::replace(&mut known.size, size);
                    self.eviction.resize(id, known.place, (before, size));
                    self.tell(|naive| naive.resize(id, size));
                }
            }
            Step::Remove(which) => {
                if let Some(id) = self.pick(which) {
                    self.remove(id);
                }
            }
            Step::Evict => self.evict(),
            Step::Capacity(capacity) => {
                self.capacity = capacity;
                self.eviction.set_capacity(capacity);
                self.tell(|naive| naive.set_capacity(capacity));
            }
        }
    }

    fn insert(&mut self, key: u64, size: u64) {
        self.inserted += 1;
        let id = KeyId(self.inserted);
        let place = self.eviction.insert(id, key, size);
        let cached = CachedKey { key, size, place };
        self.live.insert(id, cached);
        self.tell(|naive| naive.insert(id, key, size));
    }

    fn access(&mut self, id: KeyId) {
        let place = self.eviction.access(id, self.live.size_and_place(id));
        self.live.set_place(id, place);
    }

    fn next_victims(&self, count: usize) -> Vec<KeyId> {
        self.eviction.next_victims(&self.live, count)
    }

    fn evict(&mut self) {
        let victim = self.eviction.victim(&mut self.live);
        if let Some(naive) = &mut self.naive {
            assert_eq!(victim, naive.victim(), "the naive decides otherwise");
        }
        assert_eq!(victim.is_none(), self.live.is_empty());
        if let Some(victim) = victim {
            let again = self.eviction.victim(&mut self.live);
            assert_eq!(again, Some(victim), "asked twice");
            self.victims.push(victim);
            self.remove(victim);
        }
    }

    fn remove(&mut self, id: KeyId) {
        self.eviction.remove(id, &mut self.live);
        self.live.remove(&id).expect("only live keys go");
        self.tell(|naive| naive.remove(id));
    }

    fn tell(&mut self, what: impl FnOnce(&mut dyn NaivePolicy)) {
        if let Some(naive) = &mut self.naive {
            what(naive.as_mut());
        }
    }

    fn pick(&self, which: usize) -> Option<KeyId> {
        let mut live = self.live.keys();
        live.nth(which % self.live.len().max(1)).copied()
    }

    fn bytes(&self) -> u64 {
        self.live.values().map(|cached| cached.size).sum()
    }
}

/// What comes back of a snapshot.
fn through_a_snapshot(cache: &Cache) -> Eviction {
    let original = &cache.eviction;
    let head = postcard::to_vec(original).expect("integers always have an encoding");
    assert!(head.len() < 120, "the head does not grow: {}", head.len());
    let mut copy: Eviction = postcard::from_bytes(&head).expect("it was just encoded");
    for (id, cached) in &cache.live {
        let kept = original.kept(*id, cached.place);
        assert!(copy.restore(*id, cached.key, cached.size, kept));
    }
    let mut cursor = Cursor::START;
    while let Some((next, remnant)) = original.remnant(cursor) {
        assert!(copy.remember(&remnant));
        cursor = next;
    }
    assert!(copy.is_consistent());
    copy
}

proptest! {
    #[test]
    fn each_policy_agrees_with_its_naive_version(kind in kind(), steps in steps()) {
        // The learned policy moves S3-FIFO on at each removal, which its reference does not.
        prop_assume!(kind != PolicyKind::Learned);
        Cache::with_reference(kind).run(&steps);
    }

    #[test]
    fn a_restored_policy_continues_as_before(kind in kind(), steps in steps(), at in any::<usize>()) {
        let (before, after) = steps.split_at(at % steps.len());
        let (mut kept, mut restored) = (Cache::new(kind), Cache::new(kind));
        kept.run(before);
        restored.run(before);
        prop_assert_eq!(&restored.eviction, &kept.eviction);
        restored.eviction = through_a_snapshot(&kept);
        prop_assert_eq!(&restored.eviction, &kept.eviction);
        kept.run(after);
        restored.run(after);
        prop_assert_eq!(&kept.victims, &restored.victims);
        prop_assert_eq!(&restored.eviction, &kept.eviction);
    }

    #[test]
    fn next_victims_are_evicted_in_order(kind in kind(), steps in steps()) {
        let mut cache = Cache::new(kind);
        cache.run(&steps);
        let before = cache.eviction.clone();
        let upcoming = cache.next_victims(cache.live.len() + 1);
        prop_assert_eq!(&before, &cache.eviction, "to look ahead changes nothing");
        cache.victims.clear();
        while !cache.live.is_empty() {
            cache.evict();
        }
        prop_assert_eq!(upcoming, cache.victims);
    }

    #[test]
    fn candidates_are_live_and_unique(steps in steps(), count in 1..80_usize) {
        let mut cache = Cache::new(PolicyKind::Learned);
        cache.run(&steps);
        let candidates = cache.eviction.candidates(&cache.live, count);
        let distinct: BTreeSet<KeyId> = candidates.iter().copied().collect();
        prop_assert_eq!(distinct.len(), candidates.len());
        prop_assert!(candidates.len() <= count);
        prop_assert!(candidates.iter().all(|id| cache.live.contains_key(id)));
        let next = cache.next_victims(1);
        prop_assert!(candidates.starts_with(&next));
        for id in candidates {
            let features = cache.eviction.features(id, None);
            prop_assert_eq!(features.map(|known| known.size), Some(cache.live[&id].size));
        }
    }

    #[test]
    fn a_new_policy_has_the_same_keys(
        (from, to) in (kind(), kind()),
        before in steps(),
        after in steps(),
    ) {
        let mut cache = Cache::new(from);
        cache.run(&before);
        cache.eviction.switch(to, &mut cache.live);
        prop_assert_eq!(cache.eviction.kind(), to);
        let mut upcoming = cache.next_victims(usize::MAX);
        upcoming.sort();
        let live: Vec<KeyId> = cache.live.keys().copied().collect();
        prop_assert_eq!(upcoming, live);
        cache.run(&after);
    }
}

#[test]
fn a_new_policy_keeps_the_order_of_eviction() {
    let mut cache = Cache::new(PolicyKind::Lru);
    (1..=9).for_each(|key| cache.insert(key, 100));
    cache.access(KeyId(1));
    cache.eviction.switch(PolicyKind::S3Fifo, &mut cache.live);
    let order: Vec<u64> = cache.next_victims(9).iter().map(|id| id.0).collect();
    assert_eq!(order, [2, 3, 4, 5, 6, 7, 8, 9, 1]);
}

#[test]
fn a_returning_key_continues_its_history() {
    let mut cache = Cache::new(PolicyKind::Learned);
    cache.insert(77, 10);
    cache.insert(78, 10);
    cache.access(KeyId(1));
    cache.remove(KeyId(1));
    cache.access(KeyId(2));
    cache.access(KeyId(2));
    cache.insert(77, 20);

    let known = cache.eviction.features(KeyId(3), Some(5));
    let expected = Features {
        recency: 0,
        age: 5,
        frequency: 3,
        returns: 2,
        size: 20,
        gaps: [Some(3), Some(2), None],
        time_to_expiry: Some(5),
    };
    assert_eq!(known, Some(expected));

    // A key that was never cached has no history.
    cache.insert(99, 20);
    let known = cache.eviction.features(KeyId(4), None);
    assert_eq!(known.map(|known| known.frequency), Some(1));
}

/// A key that is used every tenth tick looks the same whenever one looks, but for its first uses.
#[test]
fn counts_are_limited_and_the_rate_stays() {
    let mut cache = Cache::new(PolicyKind::Learned);
    (1..=10).for_each(|key| cache.insert(key, 10));
    for round in 1..1_000_u64 {
        (1..=10).for_each(|number| cache.access(KeyId(number)));
        let known = cache
            .eviction
            .features(KeyId(10), None)
            .expect("it is live");
        assert!(known.frequency < 64, "after {round} rounds: {known:?}");
        assert!(known.returns < known.frequency);
        if round > 10 {
            let gap = known.age as f64 / f64::from(known.frequency);
            assert!((9.0..=10.0).contains(&gap), "after {round} rounds: {gap}");
        }
    }
}

#[test]
fn ghosts_are_bounded() {
    let mut cache = Cache::new(PolicyKind::Learned);
    for key in 0..6_000 {
        cache.insert(key, 100);
        cache.remove(KeyId(cache.inserted));
    }
    let mut cursor = Cursor::START;
    let mut remembered = 0;
    while let Some((next, remnant)) = cache.eviction.remnant(cursor) {
        cursor = next;
        remembered += u32::from(matches!(remnant, Remnant::Ghost { .. }));
    }
    assert_eq!(remembered, 4_096);
}

#[test]
fn feedback_reports_each_outcome() {
    let mut eviction = Eviction::new(PolicyKind::Learned, CAPACITY);
    eviction.insert(KeyId(1), 77, 10);
    let features = eviction.features(KeyId(1), None).expect("it lives");
    let mut feedback = Feedback::default();
    feedback.observe(77, features, 100, 1);
    feedback.observe(78, features, 110, 1);

    assert_eq!(feedback.end_requested(79, 120), []);
    let outcome = Outcome::Requested { after: 30 };
    assert_eq!(
        feedback.end_requested(77, 130),
        [Sample { features, outcome }]
    );
    assert_eq!(feedback.end_requested(77, 140), []);

    assert_eq!(feedback.end_overdue(610), []);
    let outcome = Outcome::NotRequested { within: 500 };
    assert_eq!(feedback.end_overdue(611), [Sample { features, outcome }]);

    assert_eq!(feedback, {
        let mut other = Feedback::default();
        other.observe(1, features, 0, 1);
        other.observe(2, features, 0, 1);
        other.end_overdue(1_000);
        other
    });
}

#[test]
fn feedback_is_bounded() {
    let mut eviction = Eviction::new(PolicyKind::Learned, CAPACITY);
    eviction.insert(KeyId(1), 77, 10);
    let features = eviction.features(KeyId(1), None).expect("it lives");
    let mut feedback = Feedback::default();
    let mut rng = Rng::new(1);
    for _ in 0..50_000 {
        feedback.observe(rng.bits(), features, 0, 10_000);
    }
    assert_eq!(feedback.end_overdue(u64::MAX).len(), 40_000);
}
