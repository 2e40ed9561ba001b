//! Eviction oracles that know all future requests, as a yardstick for the real policies.

use super::simulate::Missed;
use super::trace::Trace;
use flotilla_core::types::Rng;
use std::collections::{BTreeSet, HashMap};

/// Stands for "never again": later than any request, yet small enough to be multiplied by a size.
const NEVER: u64 = 1 << 40;
/// How many objects `size_aware` compares for each eviction, as in libCacheSim.
const SAMPLE_SIZE: usize = 128;

#[derive(Clone, Copy)]
struct Cached {
    size: u64,
    /// When the object is requested next.
    next: u64,
}

/// Belady's MIN: evicts the object whose next request is furthest away. It misses least when all
/// objects have one size.
pub(super) fn belady(trace: &Trace, capacity: u64) -> Missed {
    let mut missed = Missed::default();
    let mut cached: HashMap<u64, Cached> = HashMap::new();
    let mut order: BTreeSet<(u64, u64)> = BTreeSet::new();
    let mut bytes = 0;

    for (request, next) in trace.requests.iter().zip(trace.next_requests()) {
        let next = next.unwrap_or(NEVER);
        let former = cached.get(&request.object).copied();
        missed.count(*request, former.is_some());

        let size = match former {
            Some(former) => {
                order.remove(&(former.next, request.object));
                former.size
            }
            None if request.size > capacity => continue,
            None => {
                while bytes + request.size > capacity {
                    let (_, victim) = order.pop_last().expect("bytes belong to objects");
                    let evicted = cached.remove(&victim);
                    bytes -= evicted.expect("what is in order is held").size;
                }
                bytes += request.size;
                request.size
            }
        };

        cached.insert(request.object, Cached { size, next });
        order.insert((next, request.object));
    }
    missed
}

/// Evicts, from a sample, the object with the largest product of size and time until its next
/// request. The true optimum for different sizes is too expensive to compute; this comes near.
pub(super) fn size_aware(trace: &Trace, capacity: u64) -> Missed {
    let mut missed = Missed::default();
    let mut cached: HashMap<u64, Cached> = HashMap::new();
    let mut objects: Vec<u64> = Vec::new();
    let mut rng = Rng::new(capacity);
    let mut bytes = 0;
    let requests = trace.requests.iter().zip(trace.next_requests());

    for (now, (request, next)) in (0_u64..).zip(requests) {
        let former = cached.get_mut(&request.object);
        missed.count(*request, former.is_some());
        if let Some(former) = former {
            former.next = next.unwrap_or(NEVER);
            continue;
        }
        let Some(next) = next else {
            continue;
        };
        if request.size > capacity {
            continue;
        }

        while bytes + request.size > capacity {
            let draw = |_| rng.below(objects.len() as u64) as usize;
            let cost = |slot: &usize| {
                let Cached { size, next } = cached[&objects[*slot]];
                size * (next - now)
            };
            let drawn: Vec<usize> = (0..SAMPLE_SIZE).map(draw).collect();
            let worst = drawn.into_iter().max_by_key(cost);
            let victim = objects.swap_remove(worst.expect("some were drawn"));
            bytes -= cached.remove(&victim).expect("what is listed is held").size;
        }

        bytes += request.size;
        objects.push(request.object);
        cached.insert(
            request.object,
            Cached {
                size: request.size,
                next,
            },
        );
    }
    missed
}
