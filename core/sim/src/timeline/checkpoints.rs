//! Checkpoints: saved states of a run, from which any other moment is a short replay away.
//!
//! Checkpoints share unchanged data, so they need memory for their number, and for the data that
//! later ones have deleted, such as old snapshots. They are dense near the moment shown and near
//! the latest one, where users look around, and sparser further away. Distances are replay costs,
//! measured in ordinary steps.

use flotilla_types::SmallMap;

#[derive(Clone, Debug)]
pub struct Checkpoints<T> {
    /// The checkpoints by step. The beginning is always kept.
    kept: SmallMap<u64, Checkpoint<T>>,
    /// The greatest distance between checkpoints. It grows by a quarter whenever memory must be
    /// saved.
    max_distance: u64,
}

#[derive(Clone, Debug)]
struct Checkpoint<T> {
    /// The cost of a replay from the start to here.
    cost: u64,
    moment: T,
}

/// The smallest distance between checkpoints, in ordinary steps. Replaying it takes about 30 ms in
/// a browser.
pub(super) const SPACING: u64 = 2_400;
/// Checkpoints at distance `d` from the shown or latest moment may be `d / NEAR` apart.
const NEAR: u64 = 4;
/// The distance from which a replay counts as slow. It takes about half a second in a browser.
const SLOW_REPLAY: u64 = 32_000;
/// The most bytes of deleted data that distant checkpoints keep in memory. It is half of what the
/// core should use in a browser.
const MAX_DELETED_BYTES: u64 = 100 << 20;

impl<T> Checkpoints<T> {
    /// Starts with one checkpoint. `max_distance` is the greatest distance between two, in ordinary
    /// steps.
    #[must_use]
    pub fn new(beginning: T, max_distance: u64) -> Checkpoints<T> {
        let first = Checkpoint {
            cost: 0,
            moment: beginning,
        };
        Checkpoints {
            kept: SmallMap::from_iter([(0, first)]),
            max_distance,
        }
    }

    /// Returns the latest checkpoint that is not after step `number`, and its step.
    #[must_use]
    pub fn before(&self, number: u64) -> (u64, &T) {
        let before = self.kept.range(..=number).next_back();
        let (step, checkpoint) = before.expect("the beginning is a checkpoint");
        (*step, &checkpoint.moment)
    }

    /// Tells whether the checkpoint before a step is far enough away for another. `cost` is that of
    /// a replay from the start to that step.
    pub(super) fn is_due(&self, step: u64, cost: u64) -> bool {
        let before = self.kept.range(..=step).next_back();
        before.is_none_or(|(_, before)| cost - before.cost >= SPACING)
    }

    /// Keeps a moment, if the checkpoint before it is far enough away. `cost` is that of a replay
    /// from the start to it.
    pub fn add(&mut self, step: u64, cost: u64, moment: impl FnOnce() -> T) {
        if self.is_due(step, cost) {
            let moment = moment();
            self.kept.insert(step, Checkpoint { cost, moment });
            self.thin_out(cost);
        }
    }

    /// Removes checkpoints that are closer together than they need to be. `shown` is the replay
    /// cost of the moment shown.
    fn thin_out(&mut self, shown: u64) {
        let costs: Vec<u64> = self.kept.values().map(|kept| kept.cost).collect();
        let head = costs.last().copied().unwrap_or(0);
        let mut next_costs = costs.into_iter().skip(1);
        let mut last_kept = None;
        self.kept.retain(|_, checkpoint| {
            let here = checkpoint.cost;
            let away = shown.abs_diff(here).min(head - here);
            let distance = (away / NEAR).min(self.max_distance);
            let needed = match (last_kept, next_costs.next()) {
                (Some(kept), Some(next)) => next - kept > distance.max(SPACING),
                _ => true,
            };
            if needed {
                last_kept = Some(here);
            }
            needed
        });
    }

    /// Removes checkpoints until the distant ones keep at most `MAX_DELETED_BYTES` alive. `shown`
    /// is the step shown, and `deleted` counts the bytes of one checkpoint that a later one lacks.
    pub(super) fn limit_memory(&mut self, shown: u64, deleted: impl Fn(&T, &T) -> u64) {
        let (head, _) = self.kept.last().expect("the beginning is a checkpoint");
        let head = *head;
        loop {
            let mut total = 0;
            let mut least_needed: Option<(u64, u64)> = None;
            let all = Vec::from_iter(self.kept.iter());
            for &[(before, _), (step, checkpoint), (after, next)] in all.array_windows() {
                // The steps just before the shown one and the latest one are replayed often.
                let is_near = |focus: u64| *step <= focus && focus < after + SPACING;
                let bytes = deleted(&checkpoint.moment, &next.moment);
                if bytes == 0 || is_near(shown) || is_near(head) {
                    continue;
                }

                // A gap matters least if it is short, compared with how far away it is.
                total += bytes;
                let away = shown.abs_diff(*step).min(head - step);
                least_needed = least_needed.max(Some((away / (after - before), *step)));
            }

            match least_needed {
                Some((_, step)) if total > MAX_DELETED_BYTES => self.kept.remove(&step),
                _ => return,
            };
        }
    }

    /// Makes the distances greater. Returns false if they were the greatest already.
    pub fn spread(&mut self, shown: u64) -> bool {
        let (_, head) = self.kept.last().expect("the beginning is a checkpoint");
        let grows = self.max_distance < head.cost / NEAR;
        if grows {
            self.max_distance += self.max_distance / 4;
            self.thin_out(shown);
        }
        grows
    }

    /// Returns the step before which replays take long.
    pub fn thinned_before(&self) -> Option<u64> {
        let mut newer: Option<(u64, u64)> = None;
        for (step, Checkpoint { cost, .. }) in self.kept.iter().rev() {
            if let Some((newer_step, newer_cost)) = newer
                && newer_cost - *cost > SLOW_REPLAY
            {
                return Some(newer_step);
            }
            newer = Some((*step, *cost));
        }
        None
    }

    pub fn forget_after(&mut self, step: u64) {
        self.kept.split_off(&(step + 1));
    }

    #[cfg(test)]
    pub fn steps(&self) -> Vec<u64> {
        self.kept.keys().copied().collect()
    }
}
