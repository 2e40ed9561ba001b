//! The times of steps, in one or two bytes for each: a busy run has millions.

use flotilla_types::Instant;

/// Steps in a block. Finding a step or a time reads one block.
const BLOCK: u64 = 256;

#[derive(Clone, Debug, Default)]
pub struct StepTimes {
    /// The blocks, of which all but the last are full.
    blocks: Vec<Block>,
    len: u64,
    last: Instant,
}

#[derive(Clone, Debug)]
struct Block {
    /// The time of its first step.
    begins: Instant,
    /// The time from each step to the next in microseconds, with seven bits in a byte, lowest
    /// first. The highest bit says that another byte follows.
    gaps: Vec<u8>,
}

impl Block {
    fn times(&self) -> impl Iterator<Item = Instant> + '_ {
        let mut gaps = self.gaps.iter();
        let first = Some(self.begins);
        core::iter::successors(first, move |time| {
            Some(Instant(time.0 + next_gap(&mut gaps)?))
        })
    }
}

/// Decodes the next gap, a varint.
fn next_gap(gaps: &mut core::slice::Iter<'_, u8>) -> Option<u64> {
    let mut gap = 0;
    for index in 0.. {
        let byte = *gaps.next()?;
        gap |= u64::from(byte & 0x7f) << (7 * index);
        if byte < 0x80 {
            break;
        }
    }
    Some(gap)
}

impl StepTimes {
    pub fn count(&self) -> u64 {
        self.len
    }

    /// Adds the time of the next step, which is not before any other.
    pub fn push(&mut self, time: Instant) {
        match self.blocks.last_mut() {
            Some(block) if !self.len.is_multiple_of(BLOCK) => {
                let mut gap = time.0 - self.last.0;
                while gap >= 0x80 {
                    block.gaps.push(gap as u8 | 0x80);
                    gap >>= 7;
                }
                block.gaps.push(gap as u8);
            }
            full => {
                if let Some(full) = full {
                    full.gaps.shrink_to_fit();
                }
                self.blocks.push(Block {
                    begins: time,
                    gaps: Vec::new(),
                });
            }
        }
        self.len += 1;
        self.last = time;
    }

    /// Returns the time of a step, from 1. `None` if it is not explored.
    pub fn get(&self, step: u64) -> Option<Instant> {
        let index = step.checked_sub(1).filter(|index| *index < self.len)?;
        let block = self.blocks.get((index / BLOCK) as usize)?;
        block.times().nth((index % BLOCK) as usize)
    }

    /// Returns how many steps happened until `time`.
    pub fn count_until(&self, time: Instant) -> u64 {
        if time >= self.last {
            return self.len;
        }
        let blocks = self.blocks.partition_point(|block| block.begins <= time);
        let Some(last) = blocks.checked_sub(1) else {
            return 0;
        };
        let within = self.blocks[last].times().take_while(|at| *at <= time);
        last as u64 * BLOCK + within.count() as u64
    }

    /// Keeps only the first `len` steps.
    pub fn truncate(&mut self, len: u64) {
        if len >= self.len {
            return;
        }
        let kept = len - len % BLOCK;
        let rest = self.blocks.get((kept / BLOCK) as usize);
        let rest: Vec<Instant> = rest.map_or(Vec::new(), |block| {
            block.times().take((len % BLOCK) as usize).collect()
        });
        self.last = self.get(len).unwrap_or(Instant::ZERO);
        self.blocks.truncate((kept / BLOCK) as usize);
        self.len = kept;
        for time in rest {
            self.push(time);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{BLOCK, StepTimes};
    use flotilla_types::{Instant, Rng};

    /// Compares all answers with those of a plain list.
    fn check(times: &StepTimes, plain: &[Instant]) {
        assert_eq!(times.count(), plain.len() as u64);
        assert_eq!(times.get(0), None);
        assert_eq!(times.get(times.count() + 1), None);
        for (time, step) in plain.iter().zip(1..) {
            assert_eq!(times.get(step), Some(*time), "step {step}");
            assert_eq!(times.count_until(*time), step);
            assert_eq!(times.count_until(Instant(time.0 - 1)), {
                plain.partition_point(|at| at.0 < time.0) as u64
            });
        }
        assert_eq!(times.count_until(Instant(u64::MAX)), times.count());
    }

    #[test]
    fn times_are_those_of_a_plain_list() {
        let mut times = StepTimes::default();
        let mut plain = Vec::new();
        let mut rng = Rng::new(1);
        let mut now = 0;
        check(&times, &plain);

        for _ in 0..3 * BLOCK + 5 {
            let widest = 1 << rng.between(1, 40);
            now += rng.between(1, widest);
            times.push(Instant(now));
            plain.push(Instant(now));
        }
        check(&times, &plain);

        for len in [3 * BLOCK + 5, 3 * BLOCK + 1, 3 * BLOCK, 2 * BLOCK - 1, 1, 0] {
            times.truncate(len);
            plain.truncate(len as usize);
            check(&times, &plain);
            let next = Instant(plain.last().map_or(0, |last| last.0) + 300);
            times.push(next);
            plain.push(next);
            check(&times, &plain);
        }
    }
}
