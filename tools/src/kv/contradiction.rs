//! Finds the fewest answers about one key that contradict each other, which means that no order of
//! the calls explains them all.

use super::search::{Event, Search, TooManyOrders};
use super::values::Values;
use super::{Answer, Call, Operation};
use std::collections::BTreeMap;

/// All calls on one key.
pub(super) struct Timeline<'a> {
    /// The index of each call in the whole history.
    history_indexes: Vec<usize>,
    calls: Vec<&'a Call>,
    /// The calls' beginnings and answers, in order of time.
    events: Vec<Event>,
    /// The answered calls, in order of their answers. The functions below name an answer by its
    /// position here.
    answered: Vec<u32>,
    /// How many steps the search for an order has taken.
    steps_taken: usize,
    /// How many more steps the search for a smaller contradiction may take.
    steps_left: usize,
}

/// The most steps of a search. They take some seconds, and at most a gigabyte.
const MAX_STEPS: usize = 1_000_000_000;
/// The least budget for making a contradiction smaller: some hundredths of a second.
const MIN_STEPS_TO_EXPLAIN: usize = 5_000_000;
/// What each call adds to that budget, so that a long history can be halved often enough.
const STEPS_TO_EXPLAIN_CALL: usize = 10_000;
/// Preparing a search takes as long as this many steps for each call.
const STEPS_TO_PREPARE_CALL: usize = 40;

impl<'a> Timeline<'a> {
    pub(super) fn new(history: &'a [Call], history_indexes: Vec<usize>) -> Timeline<'a> {
        let calls: Vec<&Call> = history_indexes
            .iter()
            .map(|index| &history[*index])
            .collect();
        let mut events = Vec::new();
        for (call, one) in (0..).zip(&calls) {
            let event = |is_answer| Event { call, is_answer };
            events.push((one.began, event(false)));
            events.extend(one.ended.as_ref().map(|(ended, _)| (*ended, event(true))));
        }
        events.sort_by_key(|(time, event)| (*time, event.is_answer));
        let events: Vec<Event> = events.into_iter().map(|(_, event)| event).collect();
        let answers = events.iter().filter(|event| event.is_answer);
        Timeline {
            history_indexes,
            calls,
            answered: answers.map(|event| event.call).collect(),
            events,
            steps_taken: 0,
            steps_left: 0,
        }
    }

    /// Returns the call of the answer at this position.
    fn call(&self, position: usize) -> &'a Call {
        self.calls[self.answered[position] as usize]
    }

    /// The first answer that contradicts earlier ones, and its time; `None` if an order explains
    /// all answers.
    pub(super) fn first_contradiction(&mut self) -> Result<Option<(i128, usize)>, TooManyOrders> {
        let all: Vec<usize> = (0..self.answered.len()).collect();
        let mut steps_left = MAX_STEPS;
        let found = self.first_wrong(&all, &mut steps_left)?;
        self.steps_taken = MAX_STEPS - steps_left;
        let Some(mut last) = found else {
            return Ok(None);
        };
        // The answers to calls that are open here may be needed, too. All answers together have no
        // order.
        loop {
            let mut budget = MAX_STEPS;
            if self.first_wrong(&all[..=last], &mut budget)?.is_some() {
                break;
            }
            last += 1;
        }
        let ended = &self.call(last).ended;
        Ok(ended.as_ref().map(|(time, _)| (*time, last)))
    }

    /// The fewest answers that contradict each other, up to this last one: their calls' indexes in
    /// the history.
    pub(super) fn explain(&mut self, last: usize) -> Vec<usize> {
        let budget = (MIN_STEPS_TO_EXPLAIN + 16 * self.steps_taken).min(MAX_STEPS / 10);
        self.steps_left = budget + STEPS_TO_EXPLAIN_CALL * self.calls.len();
        let mut kept: Vec<usize> = (0..=last).collect();
        // Reads go first: a write without an answer may take effect at any later time, which makes
        // the search longer.
        let (reads, writes): (_, Vec<_>) =
            (0..last).partition(|position| self.call(*position).operation == Operation::Get);
        self.leave_out(reads, &mut kept);

        // Writes of a value that was read wrongly go last. All of them may be needed, and to find
        // that out can take the whole budget.
        let (sources, others) = writes
            .into_iter()
            .partition(|position| writes_value_read(self.call(*position), self.call(last)));
        self.leave_out(others, &mut kept);
        self.leave_out(sources, &mut kept);

        self.steps_left = self.steps_left.min(budget);
        let fewest = self.fewest(kept).into_iter();
        fewest
            .map(|position| self.history_indexes[self.answered[position] as usize])
            .collect()
    }

    /// Leaves out all of these answers that the contradiction can do without, until the budget is
    /// spent. Both lists are sorted.
    fn leave_out(&mut self, mut candidates: Vec<usize>, kept: &mut Vec<usize>) {
        // Try to drop all candidates at once, then in chunks of half the size, down to single ones.
        let mut size = candidates.len();
        while size > 0 {
            let mut needed = Vec::new();
            for chunk in candidates.chunks(size) {
                if self.steps_left == 0 {
                    return;
                }
                let mut fewer = kept.clone();
                fewer.retain(|position| chunk.binary_search(position).is_err());
                if self.contradict(&fewer) {
                    *kept = fewer;
                } else {
                    needed.extend(chunk)
                }
            }
            size = size.min(needed.len()) / 2;
            candidates = needed;
        }
    }

    /// The smallest contradiction with the same last answer, or this one. Each set of answers that
    /// has an order leaves out a part of every contradiction. So a contradiction is a choice that
    /// has one of each part that was left out, and the smallest choice without an order is the
    /// smallest contradiction (Ignatiev et al., "Smallest MUS extraction with minimal hitting set
    /// dualization", 2015).
    fn fewest(&mut self, smallest_so_far: Vec<usize>) -> Vec<usize> {
        let Some((last, _)) = smallest_so_far.split_last() else {
            return smallest_so_far;
        };
        let mut left_out: Vec<Vec<usize>> = Vec::new();
        let mut size = 1;
        while size < smallest_so_far.len() && self.steps_left > 0 {
            let mut chosen = vec![*last];
            if !choose(&left_out, size - 1, &mut chosen) {
                size += 1;
                continue;
            }
            chosen.sort_by_key(|position| *position);
            if self.contradict(&chosen) {
                return chosen;
            }
            left_out.push(self.left_out(&chosen, *last));
        }
        smallest_so_far
    }

    /// Returns a minimal set of answers up to `last` without which all others have an order. It
    /// contains none of `kept`.
    fn left_out(&mut self, kept: &[usize], last: usize) -> Vec<usize> {
        let mut all: Vec<usize> = (0..=last).collect();
        let mut left_out = Vec::new();
        while let Some(first) = self.first_wrong_within_budget(&all) {
            let latest = all[..=first]
                .iter()
                .rposition(|position| kept.binary_search(position).is_err());
            let Some(latest) = latest else { break };
            left_out.push(all.remove(latest));
        }
        // Put back each answer with which the others still have an order.
        left_out.retain(|position| {
            let at = all.partition_point(|other| other < position);
            all.insert(at, *position);
            let is_needed = self.contradict(&all);
            if is_needed {
                all.remove(at);
            }
            is_needed
        });
        left_out
    }

    fn contradict(&mut self, positions: &[usize]) -> bool {
        self.first_wrong_within_budget(positions).is_some()
    }

    /// Runs `first_wrong` on the budget for explanations. Returns `None` also if the search takes
    /// too long.
    fn first_wrong_within_budget(&mut self, positions: &[usize]) -> Option<usize> {
        // Spend only an eighth, so that one long search leaves enough for the others.
        let limit = (self.steps_left / 8).min(MAX_STEPS);
        let mut steps_left = limit;
        let found = self.first_wrong(positions, &mut steps_left);
        let spent = limit - steps_left + STEPS_TO_PREPARE_CALL * self.calls.len();
        self.steps_left = self.steps_left.saturating_sub(spent);
        found.unwrap_or(None)
    }

    /// Returns the index in `positions` of the first answer that no order explains, taking all
    /// other calls as unanswered. The search subtracts its steps from `steps_left`.
    fn first_wrong(
        &self,
        positions: &[usize],
        steps_left: &mut usize,
    ) -> Result<Option<usize>, TooManyOrders> {
        let Some(last) = positions.last().map(|last| self.answered[*last]) else {
            return Ok(None);
        };
        let mut is_answered = vec![false; self.calls.len()];
        for position in positions {
            is_answered[self.answered[*position] as usize] = true;
        }
        let (mut values, steps) = Values::new(&self.calls, &is_answered);
        let is_last = |event: &Event| event.is_answer && event.call == last;
        let end = self.events.iter().position(is_last).map_or(0, |at| at + 1);
        let mut events = self.events[..end].to_vec();

        // A call without an answer stays open, and slows every later step. So keep only those that
        // an order can use. Each answer that depends on the value needs at most one overwrite.
        let answered_steps = positions
            .iter()
            .map(|position| steps[self.answered[*position] as usize]);
        let dependent_answers = answered_steps.filter(|step| !step.overwrites()).count();
        let mut copies = BTreeMap::new();
        events.retain(|event| match steps[event.call as usize] {
            _ if is_answered[event.call as usize] => true,
            step if event.is_answer || !values.may_ever_matter(step) => false,
            step if step.overwrites() => {
                let count = copies.entry(step).or_insert(0);
                *count += 1;
                *count <= dependent_answers
            }
            _ => true,
        });
        Search::new(&mut values, &steps, &events, steps_left).run()
    }
}

/// Tells whether `write` stores the value that `read` has found.
fn writes_value_read(write: &Call, read: &Call) -> bool {
    let Some((_, Answer::Found(found))) = &read.ended else {
        return false;
    };
    match &write.operation {
        Operation::Put(to) | Operation::CompareAndSet { to, .. } => found.as_ref() == Some(to),
        Operation::Delete => found.is_none(),
        Operation::Get | Operation::Append(_) | Operation::Add(_) => false,
    }
}

/// Chooses up to `count` more items, so that each set has a chosen one.
fn choose(sets: &[Vec<usize>], count: usize, chosen: &mut Vec<usize>) -> bool {
    let is_missed = |set: &&Vec<usize>| !set.iter().any(|item| chosen.contains(item));
    let Some(missed) = sets.iter().find(is_missed) else {
        return true;
    };
    count > 0
        && missed.iter().any(|item| {
            chosen.push(*item);
            let found = choose(sets, count - 1, chosen);
            if !found {
                chosen.pop();
            }
            found
        })
}
