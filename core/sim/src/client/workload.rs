//! A running workload: the next request, and when it is sent.

use crate::scenario::{Distribution, Gaps, Operation, Workload};
use flotilla_types::{Duration, Instant, Rng, StableHash};
use std::sync::Arc;

/// The generator of one client's requests. Cloning is cheap.
#[derive(Clone, Debug)]
pub(super) struct RunningWorkload {
    workload: Arc<Workload>,
    /// For each key, most popular first, the sum of the weights up to it.
    popularity: Arc<[u64]>,
    rng: Rng,
    /// The seed from which each key's value size is drawn.
    size_seed: u64,
    began: Instant,
    ends_at: Option<Instant>,
    next: Instant,
    drawn: u64,
}

impl RunningWorkload {
    pub(super) fn new(workload: &Workload, now: Instant, seed: u64) -> RunningWorkload {
        let mut running = RunningWorkload {
            workload: Arc::new(workload.clone()),
            popularity: popularity(workload).into(),
            rng: Rng::new(seed),
            size_seed: seed,
            began: now,
            ends_at: workload.duration.map(|duration| now + duration),
            next: now,
            drawn: 0,
        };
        running.next = now + running.gap();
        running
    }

    /// Returns when it sends the next request, or ends.
    pub(super) fn wakes_at(&self) -> Instant {
        self.ends_at.map_or(self.next, |end| self.next.min(end))
    }

    /// Leaves out the requests that were due before `now`.
    pub(super) fn skip_to(&mut self, now: Instant) {
        self.next = now + self.gap();
    }

    pub(super) fn is_over(&self) -> bool {
        self.ends_at.is_some_and(|end| self.next >= end)
    }

    /// Returns the next operation, and the write that follows if it is a read that finds nothing.
    pub(super) fn draw(&mut self) -> (Operation, Option<Operation>) {
        let at = self.next;
        self.next = at + self.gap();
        self.drawn += 1;
        let number = self.draw_key_index(at) + 1;
        let key = format!("{}{number}", self.workload.prefix);
        if self.rng.below(100) >= self.workload.reads_percent {
            return (self.put(&key), None);
        }
        let on_miss = self.workload.read_through.then(|| self.put(&key));
        let path = self.workload.path;
        let get = Operation::Get {
            key,
            node: None,
            path,
        };
        (get, on_miss)
    }

    /// Draws the time until the next request.
    fn gap(&mut self) -> Duration {
        let rate = self.workload.rate;
        Duration::micros(match self.workload.gaps {
            Gaps::Constant => (1_000_000 / rate).max(1),
            Gaps::Exponential => exponential(&mut self.rng, rate).max(1),
        })
    }

    /// Draws the index of the next key, from 0.
    fn draw_key_index(&mut self, at: Instant) -> u64 {
        let keys = self.workload.keys;
        match self.workload.distribution {
            Distribution::Uniform => self.rng.below(keys),
            Distribution::Scan => (self.drawn - 1) % keys,
            Distribution::Zipf => self.draw_popular_index(),
            Distribution::Shifting => {
                let passed = at.since(self.began).as_micros();
                let shifts = passed / self.workload.shift_every.as_micros();
                let by = shifts % keys * (keys / 10).max(1);
                (self.draw_popular_index() + by) % keys
            }
        }
    }

    /// Draws the index of a key, weighted by popularity.
    fn draw_popular_index(&mut self) -> u64 {
        let total_weight = self.popularity.last().copied().unwrap_or(1);
        let drawn = self.rng.below(total_weight);
        self.popularity
            .partition_point(|cumulative| *cumulative <= drawn) as u64
    }

    /// Creates a write. The value begins with the request's number, and its size is fixed for each
    /// key.
    fn put(&self, key: &str) -> Operation {
        let Workload {
            value_least: min,
            value_most: max,
            long_tail,
            ttl,
            ..
        } = *self.workload;

        let mut rng = Rng::new(StableHash::of(self.size_seed).text(key).finish());
        let size = if long_tail {
            // Pick one of 11 equally likely ranges: from half to all of the span, from a quarter to
            // a half, and so on.
            let octave = rng.below(11);
            let span = max - min;
            min + rng.between(span >> (octave + 1), span >> octave)
        } else {
            rng.between(min, max)
        };
        let size = size as usize;

        let mut value = format!("v{}", self.drawn);
        value.truncate(size);
        value += &".".repeat(size - value.len());
        Operation::Put {
            key: key.into(),
            value,
            ttl,
        }
    }
}

/// Returns the running sum of the weights of all keys. Empty if the distribution has no weights.
fn popularity(workload: &Workload) -> Vec<u64> {
    if !matches!(
        workload.distribution,
        Distribution::Zipf | Distribution::Shifting
    ) {
        return Vec::new();
    }
    let roots = roots();
    let mut cumulative = 0;
    let weights = (1..=workload.keys).map(|rank| {
        let exponent = u128::from(log2(rank)) * u128::from(workload.skew) / 100;
        cumulative += power(exponent, &roots);
        cumulative
    });
    weights.collect()
}

/// Draws the microseconds until the next event of a process that has `rate` events per second.
fn exponential(rng: &mut Rng, rate: u64) -> u64 {
    /// The natural logarithm of 2, in units of 2^-32.
    const LN_2: u128 = 2_977_044_471;
    // The result is -ln(u) / rate for a uniform u in (0, 1]. `halvings` is -log2(u), in units of
    // 2^-32.
    let uniform = rng.between(1, 1 << 32);
    let halvings = (32 << 32) - log2(uniform);
    let micros = (u128::from(halvings) * LN_2 * 1_000_000) >> 64;
    micros as u64 / rate
}

/// Returns the binary logarithm in units of 2^-32. It uses integers only, because targets differ in
/// the last digit of floats and one digit changes the run.
fn log2(number: u64) -> u64 {
    let whole = u64::from(number.ilog2());
    // The mantissa, between 1 and 2, in units of 2^-63. Each squaring yields one bit of the result.
    let mut mantissa = u128::from(number << (63 - whole));
    let mut log = whole;
    for _ in 0..32 {
        mantissa = (mantissa * mantissa) >> 63;
        log <<= 1;
        if mantissa >= 1 << 64 {
            mantissa >>= 1;
            log |= 1;
        }
    }
    log
}

/// Returns 2 to the power of -1/2, -1/4, -1/8 and so on, in units of 2^-63.
fn roots() -> [u128; 32] {
    let mut root: u128 = 1 << 62;
    std::array::from_fn(|_| {
        root = (root << 63).isqrt();
        root
    })
}

/// Returns 2 to the power of minus `exponent` (in units of 2^-32), in units of 2^-40. At least one
/// unit, so that every key has a chance.
fn power(exponent: u128, roots: &[u128; 32]) -> u64 {
    let mut power: u128 = 1 << 63;
    for (bit, root) in roots.iter().enumerate() {
        if (exponent >> (31 - bit)) & 1 == 1 {
            power = (power * root) >> 63;
        }
    }
    let halvings = (exponent >> 32).min(127) as u32;
    let power = power >> 23;
    (power.checked_shr(halvings).unwrap_or(0) as u64).max(1)
}

#[cfg(test)]
mod tests;
