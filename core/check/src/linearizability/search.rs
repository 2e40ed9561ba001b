//! The search for a linearization: an order of the calls in which a single cache gives every
//! answer. One that explains all answers so far is a witness. Folded calls are those whose effects
//! are already part of the starting states.

use super::call::{Call, Footprint, LogPlace};
use super::foreign_keys::ForeignKeys;
use super::model::{Context, Environment, State};
use super::record::WitnessOrder;
use core::iter;
use flotilla_types::{SmallMap, SmallSet};
use std::sync::Arc;

pub(super) type Calls = SmallMap<u64, Arc<Call>>;

/// A linearization of the calls so far. Fields that compare fast come first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Linearization {
    /// The place in the log of the last effect for which that is known.
    pub(super) newest: LogPlace,
    /// Calls that took effect, but are still concurrent or have an unknown outcome.
    pub(super) done: SmallSet<u64>,
    pub(super) state: State,
    /// The linearization points of calls that are not folded yet.
    pub(super) points: WitnessOrder,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum SearchResult {
    Witness(Linearization),
    NoOrder,
    Undecided,
}

/// The number of search steps that are left.
#[derive(Clone, Copy, Debug)]
pub(super) struct Budget(pub(super) u32);

#[derive(Clone, Copy, Debug)]
pub(super) struct BudgetSpent;

impl Budget {
    fn spend(&mut self) -> Result<(), BudgetSpent> {
        self.0 = self.0.checked_sub(1).ok_or(BudgetSpent)?;
        Ok(())
    }
}

impl Linearization {
    pub(super) fn new(state: State) -> Linearization {
        Linearization {
            state,
            done: SmallSet::default(),
            newest: LogPlace::default(),
            points: WitnessOrder::default(),
        }
    }

    /// Joins linearizations of different keys.
    pub(super) fn union(&self, other: &Linearization) -> Linearization {
        Linearization {
            state: self.state.union(&other.state),
            done: self.done.clone().union(&other.done),
            newest: self.newest.min(other.newest),
            points: self.points.union(&other.points),
        }
    }
}

/// The input of a search.
#[derive(Clone, Copy)]
pub(super) struct Search<'a> {
    /// Calls that are not folded yet.
    pub(super) calls: &'a Calls,
    pub(super) environment: Environment,
    pub(super) foreign: &'a ForeignKeys,
}

/// The calls that are concurrent with one call.
struct Concurrent<'a> {
    calls: Vec<&'a Arc<Call>>,
    /// The known places of their effects and of its own, the earliest first, with the numbers of
    /// the calls.
    placed: Vec<(LogPlace, u64)>,
}

impl<'a> Concurrent<'a> {
    fn new(with: &Call, calls: Vec<&'a Arc<Call>>) -> Concurrent<'a> {
        let all = calls.iter().map(|call| &***call).chain([with]);
        let with_place = |call: &Call| Some((call.log_place()?, call.number()));
        let mut placed: Vec<(LogPlace, u64)> = all.filter_map(with_place).collect();
        placed.sort_unstable();
        Concurrent { calls, placed }
    }

    /// Whether another call, not in this order yet, should have taken effect before `newest`.
    fn skips_earlier_place(&self, order: &Linearization, call: &Call, newest: LogPlace) -> bool {
        let placed = self.placed.iter();
        let mut reached = placed.take_while(|(place, _)| place.is_late(newest));
        reached.any(|(_, number)| *number != call.number() && !order.done.contains(number))
    }
}

/// A search node: this linearization explains all answers before the one at this place.
type SearchNode = (usize, Linearization);

impl Search<'_> {
    /// Returns the answered calls, in order of their answers.
    pub(super) fn answered(&self) -> Vec<&Arc<Call>> {
        let mut answered: Vec<&Arc<Call>> = self.calls.values().collect();
        answered.retain(|call| call.ended().is_some());
        answered.sort_by_key(|call| call.ended());
        answered
    }

    /// Finds a linearization of all answers that continues one of these.
    pub(super) fn find_witness(&self, from: &[Linearization], budget: &mut Budget) -> SearchResult {
        let answered = self.answered();
        // The simple case comes first: a call takes effect immediately before its answer. Only if
        // that leads nowhere are other calls tried before it.
        let mut first: Vec<SearchNode> =
            from.iter().rev().map(|order| (0, order.clone())).collect();
        let mut later: Vec<SearchNode> = Vec::new();
        let mut seen = SmallSet::new();

        loop {
            let next = match first.pop() {
                Some((at, order)) if at == answered.len() => return SearchResult::Witness(order),
                Some((at, order)) => {
                    let is_new = seen.insert((at, order.clone()));
                    if !is_new {
                        continue;
                    }
                    let next = self.apply_alone(&order, answered[at], budget);
                    later.push((at, order));
                    next.map(|orders| (at, orders))
                }
                None => match later.pop() {
                    None => return SearchResult::NoOrder,
                    Some((at, order)) => self
                        .extensions(&order, answered[at], budget)
                        .map(|orders| (at, orders)),
                },
            };
            match next {
                Ok((at, orders)) => first.extend(orders.into_iter().map(|order| (at + 1, order))),
                Err(BudgetSpent) => return SearchResult::Undecided,
            }
        }
    }

    /// Finds a linearization that continues this one and explains this answer.
    pub(super) fn extend_witness(
        &self,
        order: &Linearization,
        call: &Call,
        budget: &mut Budget,
    ) -> Result<Option<Linearization>, BudgetSpent> {
        let apply_alone = self.apply_alone(order, call, budget)?;
        Ok(match apply_alone.into_iter().next() {
            Some(order) => Some(order),
            None => self.extensions(order, call, budget)?.into_iter().next(),
        })
    }

    /// Linearizations in which only this call takes effect before its answer.
    pub(super) fn apply_alone(
        &self,
        order: &Linearization,
        call: &Call,
        budget: &mut Budget,
    ) -> Result<Vec<Linearization>, BudgetSpent> {
        if order.done.contains(&call.number()) {
            return Ok(vec![order.clone().without_answered(call)]);
        }
        budget.spend()?;
        let concurrent = self.concurrent_with(order, call);
        let orders = self.apply_next(order, call, call, &concurrent);
        Ok(orders.map(|order| order.without_answered(call)).collect())
    }

    /// Returns the extensions of `order` in which `call` has taken effect, possibly after
    /// concurrent calls. It leaves out calls that can just as well take effect later.
    pub(super) fn extensions(
        &self,
        order: &Linearization,
        call: &Call,
        budget: &mut Budget,
    ) -> Result<Vec<Linearization>, BudgetSpent> {
        let concurrent = self.concurrent_with(order, call);
        let others = relevant(call, &concurrent.calls);
        let mut seen = SmallSet::from_iter([order.clone()]);
        let mut waiting = vec![order.clone()];
        let mut found = SmallSet::new();

        while let Some(order) = waiting.pop() {
            if order.done.contains(&call.number()) {
                found.insert(order.without_answered(call));
                continue;
            }
            budget.spend()?;
            let remaining = others.iter().map(|other| &***other);
            let remaining = remaining.filter(|other| !order.done.contains(&other.number()));
            let mut all = iter::once(call).chain(remaining.clone());
            if let Some(next) = all.find_map(|candidate| {
                self.apply_without_effect(&order, candidate, call, &concurrent)
            }) {
                if seen.insert(next.clone()) {
                    waiting.push(next);
                }
                continue;
            }
            found.extend(
                self.apply_next(&order, call, call, &concurrent)
                    .map(|order| order.without_answered(call)),
            );
            for other in remaining {
                budget.spend()?;
                for next in self.apply_next(&order, other, call, &concurrent) {
                    if seen.insert(next.clone()) {
                        waiting.push(next);
                    }
                }
            }
        }
        Ok(found.into_iter().collect())
    }

    /// The next linearization if this call takes effect now and changes nothing. Any other call
    /// that could precede it can follow it as well, so no other order needs to be tried. Otherwise
    /// the search would try concurrent reads of one key in every order. Writes are excluded,
    /// because one that changes nothing here may change something later, such as a touch that
    /// removes an expiry.
    fn apply_without_effect(
        &self,
        order: &Linearization,
        call: &Call,
        until: &Call,
        concurrent: &Concurrent<'_>,
    ) -> Option<Linearization> {
        let fits_current_index = call
            .log_place()
            .is_none_or(|place| place == LogPlace::after_entry(order.newest.index));
        if !fits_current_index || call.ended().is_none() || call.writes() {
            return None;
        }
        let mut orders = self.apply_next(order, call, until, concurrent);
        let next = orders.next()?;
        let other = orders.next();
        let touched = Footprint::of(&call.operation);
        let same = other.is_none() && next.state.agrees_on(&order.state, &touched);
        same.then_some(next)
    }

    /// This linearization, and all that extend it by other calls before this answer.
    pub(super) fn orders_before(
        &self,
        order: &Linearization,
        call: &Call,
        budget: &mut Budget,
    ) -> Result<SmallSet<Linearization>, BudgetSpent> {
        let concurrent = self.concurrent_with(order, call);
        let others = relevant(call, &concurrent.calls);
        let mut seen = SmallSet::from_iter([order.clone()]);
        let mut waiting = vec![order.clone()];

        while let Some(order) = waiting.pop() {
            for other in &others {
                if order.done.contains(&other.number()) {
                    continue;
                }
                budget.spend()?;
                for next in self.apply_next(&order, other, call, &concurrent) {
                    if seen.insert(next.clone()) {
                        waiting.push(next);
                    }
                }
            }
        }
        Ok(seen)
    }

    /// The calls that may take effect before this answer: invoked before it and not answered yet.
    fn concurrent_with(&self, order: &Linearization, call: &Call) -> Concurrent<'_> {
        let Some(ended) = call.ended() else {
            return Concurrent::new(call, Vec::new());
        };
        let earlier = self.calls.range(..ended.number).map(|(_, call)| call);
        let is_open = |other: &&Arc<Call>| {
            let is_unanswered = other.ended().is_none_or(|other| other > ended);
            is_unanswered && !order.done.contains(&other.number())
        };
        Concurrent::new(call, earlier.filter(is_open).collect())
    }

    /// The linearizations in which `call` takes effect next, before the answer to `until`.
    fn apply_next<'w>(
        &self,
        order: &'w Linearization,
        call: &Call,
        until: &Call,
        concurrent: &Concurrent<'_>,
    ) -> impl Iterator<Item = Linearization> + 'w {
        let context = Context {
            call,
            environment: self.environment,
            foreign: self.foreign,
            by: until.ended().map_or(call.began.time, |ended| ended.time),
        };
        let newest = match call.log_place() {
            None => Some(order.newest),
            Some(place) if place.is_late(order.newest) => None,
            Some(place) => Some(place),
        };
        // Don't pass over a call with an earlier place, because it could not take effect
        // afterwards.
        let newest = newest.filter(|newest| !concurrent.skips_earlier_place(order, call, *newest));

        let states = newest.map(|newest| {
            let mut done = order.done.clone();
            done.insert(call.number());
            let before = until.ended().unwrap_or(until.began);
            let points = order.points.then(call.number(), before);
            let states = order.state.after(&context).into_iter();
            states.map(move |state| Linearization {
                state,
                done: done.clone(),
                newest,
                points: points.clone(),
            })
        });
        states.into_iter().flatten()
    }
}

impl Linearization {
    /// Removes an answered call from `done`, which lists only calls that took effect ahead of their
    /// answer.
    fn without_answered(mut self, call: &Call) -> Linearization {
        self.done.remove(&call.number());
        self
    }
}

fn is_late(call: &Call, newest: LogPlace) -> bool {
    call.log_place().is_some_and(|place| place.is_late(newest))
}

/// The concurrent calls that can influence this one: those that use the same keys, or come earlier
/// in the log. A call without an answer matters only to calls that see its effect. But if it uses
/// several keys, one may be overwritten here, and its effect on another seen later.
fn relevant<'c>(call: &Call, concurrent: &[&'c Arc<Call>]) -> Vec<&'c Arc<Call>> {
    let mut touched = Footprint::of(&call.operation);
    let mut observed = Footprint::observed(&call.operation);
    let mut newest = call.log_place().unwrap_or_default();
    let mut rest: Vec<&Arc<Call>> = concurrent.to_vec();
    let mut relevant = Vec::new();

    loop {
        let matters = |other: &&Arc<Call>| match other.ended() {
            Some(_) => is_late(other, newest) || Footprint::of(&other.operation).meets(&touched),
            None => {
                let changed = Footprint::changed(&other.operation);
                let used = Footprint::of(&other.operation);
                let joins_keys =
                    !changed.keys.is_empty() && used.keys.len() + used.prefixes.len() > 1;
                changed.meets(&observed) || (joins_keys && used.meets(&touched))
            }
        };
        let (more, remaining): (Vec<_>, Vec<_>) = rest.into_iter().partition(matters);
        if more.is_empty() {
            return relevant;
        }

        for other in &more {
            touched.join(&Footprint::of(&other.operation));
            observed.join(&Footprint::observed(&other.operation));
            newest = newest.max(other.log_place().unwrap_or_default());
        }
        relevant.extend(more);
        rest = remaining;
    }
}
