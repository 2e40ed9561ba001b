//! Replays a trace of requests through one cache with Flotilla's eviction policies, and counts the
//! misses.

use super::trace::{Request, Trace};
use flotilla_core::cache::eviction::{CachedKeys, Eviction, Feedback, QueuePlace};
use flotilla_core::cache::model::Model;
use flotilla_core::cache::{KeyId, PolicyKind};
use flotilla_core::types::{Map, Rng};
use std::collections::HashMap;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Missed {
    requests: u64,
    bytes: u64,
    all_requests: u64,
    all_bytes: u64,
}

impl Missed {
    pub(super) fn count(&mut self, request: Request, hit: bool) {
        self.all_requests += 1;
        self.all_bytes += request.size;
        if !hit {
            self.requests += 1;
            self.bytes += request.size;
        }
    }

    pub(super) fn request_ratio(&self) -> f64 {
        self.requests as f64 / self.all_requests.max(1) as f64
    }

    pub(super) fn byte_ratio(&self) -> f64 {
        self.bytes as f64 / self.all_bytes.max(1) as f64
    }
}

/// How the model service answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Service {
    /// It answers this many requests after the question.
    After(u64),
    /// It never answers.
    Down,
}

/// The leader's half of the learned policy.
struct Advice {
    model: Model,
    feedback: Feedback,
    delay: u64,
    pending: Option<PendingScores>,
}

struct PendingScores {
    /// The number of the request at which the answer arrives.
    due: u64,
    /// The tick of the question.
    tick: u64,
    /// The candidates with their scores, best victim first.
    scored: Vec<(u32, KeyId)>,
}

/// Keys in one question.
const CANDIDATES: usize = 64;
/// The leader evicts at most an eighth of the candidates, because the others are probably worth
/// keeping. S3-FIFO evicts the rest.
const MAX_EVICTED: usize = CANDIDATES / 8;
/// S3-FIFO decides alone for this many uses, until the model has learned enough.
const WARM_UP: u64 = 4_000;
/// The part of the capacity to keep free, so that writes find room.
const RESERVE_PERCENT: u64 = 2;

#[derive(Clone, Copy)]
struct Cached {
    object: u64,
    size: u64,
    place: QueuePlace,
}

/// The cached objects. Cloning is cheap: the policy looks ahead in a copy.
#[derive(Clone, Default)]
struct Objects(Map<KeyId, Cached>);

impl CachedKeys for Objects {
    fn size_and_place(&self, id: KeyId) -> (u64, QueuePlace) {
        let cached = &self.0[&id];
        (cached.size, cached.place)
    }

    fn key_hash(&self, id: KeyId) -> u64 {
        hash(self.0[&id].object)
    }

    fn set_place(&mut self, id: KeyId, place: QueuePlace) {
        self.0.get_mut(&id).expect("it is held").place = place;
    }
}

/// A cache with Flotilla's own policies.
pub(super) struct Cache {
    capacity: u64,
    bytes: u64,
    eviction: Eviction,
    cached: HashMap<u64, KeyId>,
    objects: Objects,
    inserted: u64,
    advice: Option<Advice>,
    requests: u64,
    rng: Rng,
}

impl Cache {
    pub(super) fn new(kind: PolicyKind, capacity: u64, service: Service) -> Cache {
        let advice = match (kind, service) {
            (PolicyKind::Learned, Service::After(delay)) => Some(Advice {
                model: Model::new(),
                feedback: Feedback::default(),
                delay,
                pending: None,
            }),
            _ => None,
        };
        Cache {
            capacity,
            bytes: 0,
            eviction: Eviction::new(kind, capacity),
            cached: HashMap::new(),
            objects: Objects::default(),
            inserted: 0,
            advice,
            requests: 0,
            rng: Rng::new(capacity),
        }
    }

    /// Replays the trace and counts the misses. The policy learns of one in `reported` hits, or of
    /// none if it is 0.
    pub(super) fn run(mut self, trace: &Trace, reported: u64) -> Missed {
        let mut missed = Missed::default();
        for request in &trace.requests {
            let hit = self.request(*request, reported);
            missed.count(*request, hit);
        }
        missed
    }

    fn request(&mut self, request: Request, reported: u64) -> bool {
        self.requests += 1;
        self.learn(request.object);
        let id = self.cached.get(&request.object).copied();
        match id {
            Some(id) => {
                if reported > 0 && self.rng.below(reported) == 0 {
                    let size_and_place = self.objects.size_and_place(id);
                    let place = self.eviction.access(id, size_and_place);
                    self.objects.set_place(id, place);
                }
            }
            None => self.insert(request),
        }
        self.observe();
        self.take_advice();
        id.is_some()
    }

    fn insert(&mut self, request: Request) {
        if request.size > self.capacity {
            return;
        }
        while self.bytes + request.size > self.capacity {
            let victim = self.eviction.victim(&mut self.objects);
            self.remove(victim.expect("bytes belong to entries"));
        }
        self.inserted += 1;
        let id = KeyId(self.inserted);
        self.bytes += request.size;
        self.cached.insert(request.object, id);
        let Request { object, size } = request;
        let place = self.eviction.insert(id, hash(object), size);
        let cached = Cached {
            object,
            size,
            place,
        };
        self.objects.0.insert(id, cached);
    }

    fn remove(&mut self, id: KeyId) {
        self.eviction.remove(id, &mut self.objects);
        let cached = self.objects.0.remove(&id).expect("a victim is held");
        self.cached.remove(&cached.object);
        self.bytes -= cached.size;
    }

    fn learn(&mut self, object: u64) {
        let tick = self.eviction.tick();
        if let Some(advice) = &mut self.advice {
            let mut samples = advice.feedback.end_requested(hash(object), tick);
            samples.extend(advice.feedback.end_overdue(tick));
            for sample in &samples {
                advice.model.learn(sample);
            }
        }
    }

    fn observe(&mut self) {
        let Some(advice) = &mut self.advice else {
            return;
        };
        let tick = self.eviction.tick();
        let live = self.cached.len() as u64;
        for id in self.eviction.random_ids(1) {
            if let Some(features) = self.eviction.features(id, None) {
                advice
                    .feedback
                    .observe(self.objects.key_hash(id), features, tick, live);
            }
        }
    }

    fn take_advice(&mut self) {
        let Some(advice) = &mut self.advice else {
            return;
        };
        let reserve = self.capacity * RESERVE_PERCENT / 100;
        let warm = self.eviction.tick() >= WARM_UP;
        if warm && advice.pending.is_none() && self.bytes + reserve > self.capacity {
            let candidates = self.eviction.candidates(&self.objects, CANDIDATES);
            let scored = candidates.into_iter().filter_map(|id| {
                let features = self.eviction.features(id, None)?;
                Some((advice.model.score(&features), id))
            });
            let mut scored: Vec<_> = scored.collect();
            scored.sort_by_key(|(score, id)| (std::cmp::Reverse(*score), *id));
            advice.pending = Some(PendingScores {
                due: self.requests + advice.delay,
                tick: self.eviction.tick(),
                scored,
            });
        }

        let answer = advice
            .pending
            .take_if(|pending| pending.due <= self.requests);
        let Some(PendingScores { tick, scored, .. }) = answer else {
            return;
        };
        for (_, id) in scored.into_iter().take(MAX_EVICTED) {
            if self.bytes + reserve <= self.capacity {
                break;
            }
            let unused = self.eviction.last_used(id).is_some_and(|last| last <= tick);
            if unused {
                self.remove(id);
            }
        }
    }
}

/// Hashes an object's number in place of a key. Any good hash will do.
fn hash(object: u64) -> u64 {
    Rng::new(object).bits()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hit_ratio::{belady, synthetic};

    /// The first requests of a made-up trace, a cache of a tenth of their objects, and what it
    /// misses.
    fn missed(trace: &Trace, kind: PolicyKind, service: Service, reported: u64) -> f64 {
        let capacity = trace.footprint() / 10;
        let missed = Cache::new(kind, capacity, service).run(trace, reported);
        missed.request_ratio()
    }

    fn short(mut trace: Trace) -> Trace {
        trace.requests.truncate(15_000);
        trace
    }

    #[test]
    fn the_model_learns_within_thousands_of_requests() {
        let learned = PolicyKind::Learned;
        for trace in synthetic::all().into_iter().map(short) {
            let down = missed(&trace, learned, Service::Down, 1);
            assert_eq!(down, missed(&trace, PolicyKind::S3Fifo, Service::Down, 1));
            let up = missed(&trace, learned, Service::After(0), 1);
            let late = missed(&trace, learned, Service::After(50), 1);
            assert!(
                up < down - 0.02,
                "{}: {up} with the model, {down} without",
                trace.name
            );
            assert!(late < down, "{}: {late} late, {down} without", trace.name);
        }
    }

    #[test]
    fn nobody_beats_who_knows_the_future() {
        let mut trace = short(synthetic::all().remove(0));
        for request in &mut trace.requests {
            request.size = 1;
        }
        let best = belady::belady(&trace, trace.footprint() / 10).request_ratio();
        for kind in PolicyKind::ALL.iter().copied() {
            let ratio = missed(&trace, kind, Service::After(0), 1);
            assert!(best < ratio, "{kind}: {ratio}, Belady {best}");
        }
    }
}
