//! The search for an order of all calls on one key.
//!
//! It goes through the answers in order of time. Each call takes effect as late as possible: just
//! before an answer that needs it (Lowe, "Testing for linearizability", 2017). A partial order
//! remembers only the key's value and which of the open calls have taken effect. It is dropped if
//! another one with the same value allows all its continuations.

use super::values::{ABSENT, State, Step, Values};
use smallvec::SmallVec;
use std::collections::BTreeMap;

/// The beginning of a call, or its answer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Event {
    pub(super) call: u32,
    pub(super) is_answer: bool,
}

/// What became of an open call in a partial order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Effect {
    /// It must still take effect before its answer.
    Awaited = 0,
    /// It may still take effect. If it does not, it was overwritten before any other call saw it,
    /// or it gets no answer.
    Possible = 1,
    Done = 2,
}

/// The effects of all open calls, two bits for each.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Effects(SmallVec<u64, 2>);

const PER_WORD: usize = 32;
/// The low bit of each effect in a word. Only `Possible` has it set.
const LOW_BITS: u64 = 0x5555_5555_5555_5555;

impl Effects {
    fn get(&self, slot: usize) -> Effect {
        match self.0[slot / PER_WORD] >> (slot % PER_WORD * 2) & 3 {
            0 => Effect::Awaited,
            1 => Effect::Possible,
            _ => Effect::Done,
        }
    }

    fn set(&mut self, slot: usize, effect: Effect) {
        let shift = slot % PER_WORD * 2;
        let word = &mut self.0[slot / PER_WORD];
        *word = *word & !(3 << shift) | (effect as u64) << shift;
    }

    /// Whether everything that can follow the other effects can follow these: a possible effect
    /// includes both other cases.
    fn cover(&self, other: &Effects) -> bool {
        self.0.iter().zip(&other.0).all(|(one, other)| {
            // Mark each slot that differs in its low bit. In all of them, `one` must be `Possible`.
            let differs = one ^ other;
            let differs = (differs | differs >> 1) & LOW_BITS;
            differs & !one == 0
        })
    }
}

/// A partial order of the calls, reduced to the value that it leaves and the open calls' effects.
#[derive(Clone, Debug)]
struct Order {
    state: State,
    effects: Effects,
}

/// Remembering an order costs as much time as this many comparisons.
const STEPS_PER_ORDER: usize = 100;

/// The search was given up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooManyOrders;

pub(super) struct Search<'a, 'v> {
    values: &'a mut Values<'v>,
    /// What each call does to the key, by the call's number.
    steps: &'a [Step],
    events: &'a [Event],
    /// The positions of all answers in `events`.
    answers: Vec<usize>,
    /// Each call's slot in `Effects`. Calls share slots if they are never open together.
    slot_of: Vec<u32>,
    has_answer: Vec<bool>,
    /// An equal call without an answer that began earlier. It takes effect first, because nothing
    /// could tell them apart.
    twin: Vec<Option<u32>>,
    /// The open calls after `events[..at]`, by slot.
    open: Vec<Option<u32>>,
    at: usize,
    /// The orders that were already reached, by position of the answer and state.
    seen: BTreeMap<(u32, State), Vec<Effects>>,
    /// Orders to extend by the call that is answered next.
    next: Vec<(usize, Order)>,
    /// By position of the answer: orders to extend by other calls first.
    later: Vec<Vec<Order>>,
    /// The position of the furthest answer that any order has reached.
    deepest: usize,
    /// The remaining budget of work, in comparisons.
    budget: &'a mut usize,
}

impl<'a, 'v> Search<'a, 'v> {
    pub(super) fn new(
        values: &'a mut Values<'v>,
        steps: &'a [Step],
        events: &'a [Event],
        budget: &'a mut usize,
    ) -> Search<'a, 'v> {
        let mut has_answer = vec![false; steps.len()];
        let mut answers = Vec::new();
        for (position, event) in events.iter().enumerate() {
            if event.is_answer {
                has_answer[event.call as usize] = true;
                answers.push(position);
            }
        }

        let mut slot_of = vec![0; steps.len()];
        let mut free = Vec::new();
        let mut slots = 0;
        let mut twin = vec![None; steps.len()];
        let mut latest = BTreeMap::new();
        for event in events {
            let call = event.call as usize;
            if event.is_answer {
                free.push(slot_of[call]);
                continue;
            }
            slot_of[call] = free.pop().unwrap_or_else(|| {
                slots += 1;
                slots - 1
            });
            if !has_answer[call] {
                twin[call] = latest.insert(steps[call], event.call);
            }
        }
        let later = vec![Vec::new(); answers.len()];

        Search {
            values,
            steps,
            events,
            answers,
            slot_of,
            has_answer,
            twin,
            open: vec![None; slots as usize],
            at: 0,
            seen: BTreeMap::new(),
            next: Vec::new(),
            later,
            deepest: 0,
            budget,
        }
    }

    /// The position of the first answer that no order explains; `None` if one explains all.
    pub(super) fn run(&mut self) -> Result<Option<usize>, TooManyOrders> {
        let words = self.open.len().div_ceil(PER_WORD);
        let begin = Order {
            state: ABSENT,
            effects: Effects(std::iter::repeat_n(0, words).collect()),
        };
        self.reach(0, begin)?;

        let mut last = 0;
        loop {
            if let Some((position, order)) = self.next.pop() {
                if position == self.answers.len() {
                    return Ok(None);
                }
                last = last.max(position);
                self.answer(position, order)?;
            } else {
                while self.later[last].is_empty() {
                    if last == 0 {
                        return Ok(Some(self.deepest));
                    }
                    last -= 1;
                }
                let order = self.later[last].pop().expect("it has one");
                self.extend(last, &order)?;
            }
        }
    }

    /// Brings `open` to the moment before this answer.
    fn move_to(&mut self, position: usize) {
        let to = self.answers[position];
        while self.at != to {
            let is_forward = self.at < to;
            self.at -= usize::from(!is_forward);
            let Event { call, is_answer } = self.events[self.at];
            // Going forward, a call's beginning opens it. Going back, its answer does.
            let is_open = is_answer != is_forward;
            self.open[self.slot_of[call as usize] as usize] = is_open.then_some(call);
            self.at += usize::from(is_forward);
        }
    }

    fn spend(&mut self, steps: usize) -> Result<(), TooManyOrders> {
        *self.budget = self.budget.checked_sub(steps).ok_or(TooManyOrders)?;
        Ok(())
    }

    /// Adds an order that explains all answers before the one at `position`.
    fn reach(&mut self, position: usize, mut order: Order) -> Result<(), TooManyOrders> {
        if position == self.answers.len() {
            self.next.push((position, order));
            return Ok(());
        }
        let before = position
            .checked_sub(1)
            .map_or(0, |before| self.answers[before] + 1);
        for event in &self.events[before..self.answers[position]] {
            if !self.has_answer[event.call as usize] {
                let slot = self.slot_of[event.call as usize] as usize;
                order.effects.set(slot, Effect::Possible);
            }
        }
        self.deepest = self.deepest.max(position);
        self.add(position, order)
    }

    /// Remembers an order, unless another one covers it.
    fn add(&mut self, position: usize, mut order: Order) -> Result<(), TooManyOrders> {
        self.move_to(position);
        // A call that fits this state and leaves it unchanged can take effect at once, so it is no
        // longer awaited.
        for (slot, call) in self.open.iter().enumerate() {
            if let Some(call) = call
                && order.effects.get(slot) == Effect::Awaited
                && self.values.after(order.state, self.steps[*call as usize]) == Some(order.state)
            {
                order.effects.set(slot, Effect::Possible);
            }
        }

        let words = self.open.len().div_ceil(PER_WORD);
        let seen = self.seen.entry((position as u32, order.state)).or_default();
        let steps = STEPS_PER_ORDER + self.open.len() + seen.len() * words;
        *self.budget = self.budget.checked_sub(steps).ok_or(TooManyOrders)?;
        if seen.iter().any(|seen| seen.cover(&order.effects)) {
            return Ok(());
        }

        seen.retain(|seen| !order.effects.cover(seen));
        seen.push(order.effects.clone());
        self.next.push((position, order));
        Ok(())
    }

    /// Continues behind an answer, if its call can take effect now or has already.
    fn answer(&mut self, position: usize, order: Order) -> Result<(), TooManyOrders> {
        self.move_to(position);
        let call = self.events[self.answers[position]].call;
        let step = self.steps[call as usize];
        let effect = order.effects.get(self.slot_of[call as usize] as usize);
        let after = match effect {
            Effect::Awaited => {
                let state = self.values.after(order.state, step);
                state.map(|state| self.apply(&order, call, state))
            }
            Effect::Possible | Effect::Done => Some(order.clone()),
        };
        if effect == Effect::Awaited || effect == Effect::Possible && !step.only_reads() {
            self.later[position].push(order);
        }
        match after {
            Some(after) => self.pass(position, after),
            None => Ok(()),
        }
    }

    /// Lets each other open call take effect before this answer. Then the answered call, if it may
    /// have been overwritten already.
    fn extend(&mut self, position: usize, order: &Order) -> Result<(), TooManyOrders> {
        self.move_to(position);
        self.spend(self.open.len())?;
        let answered = self.events[self.answers[position]].call;
        for slot in 0..self.open.len() {
            if let Some(call) = self.open[slot]
                && call != answered
                && order.effects.get(slot) != Effect::Done
                && self.twin[call as usize].is_none_or(|twin| self.is_done(order, twin))
                && let Some(state) = self.values.after(order.state, self.steps[call as usize])
                && state != order.state
                && (self.has_answer[call as usize] || self.values.may_matter(order.state, state))
            {
                let after = self.apply(order, call, state);
                self.add(position, after)?;
            }
        }

        let slot = self.slot_of[answered as usize] as usize;
        if order.effects.get(slot) == Effect::Possible
            && let Some(state) = self
                .values
                .after(order.state, self.steps[answered as usize])
        {
            let after = self.apply(order, answered, state);
            self.pass(position, after)?;
        }
        Ok(())
    }

    fn is_done(&self, order: &Order, call: u32) -> bool {
        order.effects.get(self.slot_of[call as usize] as usize) == Effect::Done
    }

    /// The order in which this call takes effect next, and leads to this state.
    fn apply(&self, order: &Order, call: u32, state: State) -> Order {
        let mut effects = order.effects.clone();
        if self.steps[call as usize].overwrites() {
            // Other writes may have taken effect just before, unseen.
            for (slot, other) in self.open.iter().enumerate() {
                if let Some(other) = other
                    && effects.get(slot) == Effect::Awaited
                    && self.steps[*other as usize].fits_always()
                {
                    effects.set(slot, Effect::Possible);
                }
            }
        }
        effects.set(self.slot_of[call as usize] as usize, Effect::Done);
        Order { state, effects }
    }

    /// Goes on to the next answer. The slot of the answered call is free.
    fn pass(&mut self, position: usize, mut after: Order) -> Result<(), TooManyOrders> {
        let answered = self.events[self.answers[position]].call;
        let slot = self.slot_of[answered as usize] as usize;
        after.effects.set(slot, Effect::Awaited);
        self.reach(position + 1, after)
    }
}
