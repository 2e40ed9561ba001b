//! The latest operations of clients with their linearization points, for the playground. The points
//! come from the witness order, the linearization that the checker has found so far.

use super::call::{Call, EventTime};
use flotilla_sim::Answered;
use flotilla_types::NumberMap;
use std::sync::Arc;

/// The most operations that are kept. To see older ones, go back in time: the record is part of the
/// checker's state at each step.
const MAX_KEPT: usize = 1_024;

/// The latest operations. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub struct Record {
    calls: NumberMap<Arc<Recorded>>,
    dropped: u64,
}

/// An operation with its answer and linearization point.
#[derive(Clone, Debug)]
pub struct Recorded {
    /// The operation and its invocation.
    pub call: Arc<Call>,
    /// The answer, and when it arrived.
    pub answer: Option<(EventTime, Arc<Answered>)>,
    /// The step in which a server sent the answer; `None` if no message carried it.
    pub sent_step: Option<u64>,
    pub status: OperationStatus,
    /// The linearization point in the witness order; `None` if the operation has not taken effect
    /// there.
    pub point: Option<LinearizationPoint>,
}

/// What the checker knows about an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperationStatus {
    Open,
    /// The witness order explains its answer.
    Explained,
    /// The client does not know whether it took effect; it still may.
    OutcomeUnknown,
    NotApplied,
    /// A read that may be stale, so it is not checked.
    MaybeStale,
    /// It has ended, but the search has no model of such an operation, as of `LPUSH`, or no longer
    /// judges its keys.
    Unmodeled,
    /// The search was given up.
    Undecided,
    Contradicted,
}

/// The point at which an operation takes effect in the witness order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LinearizationPoint {
    /// The time of the answer immediately before which the operation takes effect.
    pub before: EventTime,
    /// Its position among the operations that take effect there, from 0.
    pub place: u32,
}

impl Record {
    /// Returns the operations in order of their invocations.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Recorded> {
        self.calls.values().map(|call| &**call)
    }

    /// The number of older operations that were dropped.
    #[must_use]
    pub fn dropped(&self) -> u64 {
        self.dropped
    }

    pub(super) fn begin(&mut self, call: Arc<Call>) {
        let recorded = Recorded {
            answer: None,
            sent_step: None,
            status: OperationStatus::Open,
            point: None,
            call,
        };
        self.calls
            .insert(recorded.call.number(), Arc::new(recorded));
        if self.calls.len() > MAX_KEPT {
            self.dropped += u64::from(self.calls.pop_first().is_some());
        }
    }

    fn change(&mut self, number: u64, change: impl FnOnce(&mut Recorded)) {
        if let Some(recorded) = self.calls.get_mut(number) {
            change(Arc::make_mut(recorded));
        }
    }

    pub(super) fn end(
        &mut self,
        number: u64,
        answer: (EventTime, Arc<Answered>),
        status: OperationStatus,
    ) {
        self.change(number, |recorded| {
            (recorded.answer, recorded.status) = (Some(answer), status);
            if status == OperationStatus::NotApplied {
                recorded.point = None;
            }
        });
    }

    pub(super) fn set_sent_step(&mut self, number: u64, step: Option<u64>) {
        self.change(number, |recorded| recorded.sent_step = step);
    }

    pub(super) fn set_status(&mut self, number: u64, status: OperationStatus) {
        self.change(number, |recorded| {
            recorded.status = status;
            recorded.point = None;
        });
    }

    /// Removes the point of a call that the new witness order does not contain.
    pub(super) fn remove_point(&mut self, number: u64) {
        if self
            .calls
            .get(number)
            .is_some_and(|recorded| recorded.point.is_some())
        {
            self.change(number, |recorded| recorded.point = None);
        }
    }

    /// Takes the linearization points from a witness order.
    pub(super) fn set_points(&mut self, order: &WitnessOrder) {
        for effect in order.iter() {
            self.change(effect.call, |recorded| recorded.point = Some(effect.point));
        }
    }
}

/// The calls in a linearization with their points, the last one first. Any two such lists compare
/// as equal, so that the search treats linearizations that lead to the same state as one. Cloning
/// is cheap.
#[derive(Clone, Debug, Default)]
pub(super) struct WitnessOrder(Option<Arc<Effect>>);

#[derive(Clone, Debug)]
pub(super) struct Effect {
    call: u64,
    point: LinearizationPoint,
    earlier: WitnessOrder,
}

impl WitnessOrder {
    /// Appends a call, immediately before the answer at this time.
    pub(super) fn then(&self, call: u64, before: EventTime) -> WitnessOrder {
        let last = self.0.as_ref().map(|last| last.point);
        let last = last.filter(|last| last.before == before);
        let place = last.map_or(0, |last| last.place + 1);
        WitnessOrder(Some(Arc::new(Effect {
            call,
            point: LinearizationPoint { before, place },
            earlier: self.clone(),
        })))
    }

    /// Appends the calls of `other`, which must use different keys.
    pub(super) fn union(&self, other: &WitnessOrder) -> WitnessOrder {
        let mut others: Vec<&Effect> = other.iter().collect();
        others.reverse();
        others.into_iter().fold(self.clone(), |order, effect| {
            WitnessOrder(Some(Arc::new(Effect {
                earlier: order,
                ..effect.clone()
            })))
        })
    }

    fn iter(&self) -> impl Iterator<Item = &Effect> {
        core::iter::successors(self.0.as_deref(), |effect| effect.earlier.0.as_deref())
    }
}

/// Iterative, because recursion on a long list would overflow the stack.
impl Drop for WitnessOrder {
    fn drop(&mut self) {
        let mut next = self.0.take();
        while let Some(effect) = next {
            next = Arc::into_inner(effect).and_then(|mut effect| effect.earlier.0.take());
        }
    }
}

impl PartialEq for WitnessOrder {
    fn eq(&self, _: &WitnessOrder) -> bool {
        true
    }
}

impl Eq for WitnessOrder {}

impl PartialOrd for WitnessOrder {
    fn partial_cmp(&self, other: &WitnessOrder) -> Option<core::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for WitnessOrder {
    fn cmp(&self, _: &WitnessOrder) -> core::cmp::Ordering {
        core::cmp::Ordering::Equal
    }
}

#[cfg(test)]
mod tests {
    use super::{Call, EventTime, LinearizationPoint, MAX_KEPT, Record, WitnessOrder};
    use crate::Outcome;
    use flotilla_replica::ClientId;
    use flotilla_sim::Operation;
    use flotilla_types::Instant;
    use std::sync::Arc;

    fn at(number: u64) -> EventTime {
        let time = Instant(number);
        EventTime { number, time }
    }

    fn call(number: u64) -> Arc<Call> {
        Arc::new(Call {
            client: ClientId(1),
            operation: Arc::new(Operation::Delete { key: "k".into() }),
            began: at(number),
            outcome: Outcome::Open,
        })
    }

    #[test]
    fn older_operations_are_dropped_and_counted() {
        let mut record = Record::default();
        let kept = MAX_KEPT as u64;
        for number in 1..=kept {
            record.begin(call(number));
        }
        assert_eq!((record.iter().count(), record.dropped()), (MAX_KEPT, 0));
        for number in kept + 1..=kept + 3 {
            record.begin(call(number));
        }
        assert_eq!((record.iter().count(), record.dropped()), (MAX_KEPT, 3));
        let first = record.iter().next().expect("they are kept");
        assert_eq!(first.call.began, at(4));
    }

    /// The linearization point of each call, as the playground shows it.
    fn shown(order: &WitnessOrder) -> Vec<Option<(u64, u32)>> {
        let mut record = Record::default();
        for number in 1..=4 {
            record.begin(call(number));
        }
        record.set_points(order);
        let point = |point: LinearizationPoint| (point.before.number, point.place);
        let all = record.iter().map(|recorded| recorded.point.map(point));
        all.collect()
    }

    #[test]
    fn an_order_sets_the_point_of_each_call() {
        let order = WitnessOrder::default().then(2, at(5)).then(1, at(5));
        let order = order.then(4, at(7));
        let places = [Some((5, 1)), Some((5, 0)), None, Some((7, 0))];
        assert_eq!(shown(&order), places);
    }

    #[test]
    fn a_union_sets_the_points_of_both_orders() {
        let recorded = WitnessOrder::default().then(1, at(5)).then(2, at(6));
        let other = WitnessOrder::default().then(4, at(7)).then(3, at(8));
        let places = [Some((5, 0)), Some((6, 0)), Some((8, 0)), Some((7, 0))];
        assert_eq!(shown(&recorded.union(&other)), places);
        assert_eq!(shown(&other.union(&recorded)), places);
    }

    /// Otherwise the search would repeat its work for each order that leads to a state.
    #[test]
    fn all_witness_orders_are_equal() {
        let order = WitnessOrder::default().then(1, at(5));
        assert_eq!(order, WitnessOrder::default());
        assert_eq!(
            order.partial_cmp(&WitnessOrder::default()),
            Some(order.cmp(&order))
        );
    }

    #[test]
    fn a_long_order_does_not_overflow_the_stack() {
        let mut order = WitnessOrder::default();
        for number in 0..200_000 {
            order = order.then(number, at(1));
        }
        drop(order);
    }
}
