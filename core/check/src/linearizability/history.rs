//! Follows requests and answers, and finds the first answer without a linearization. Once no open
//! call began before an answer, its call is folded: dropped, and only the states that it may have
//! left are kept.

mod logged;

use super::call::{self, AnswerKind, Call, EventTime, Footprint, LogPlace, Outcome, Sent};
use super::contradiction::{self, Contradiction};
use super::foreign_keys::ForeignKeys;
use super::model::{Environment, State};
use super::record::{OperationStatus, Record, WitnessOrder};
use super::search::{Budget, BudgetSpent, Calls, Linearization, Search, SearchResult};
use flotilla_replica::ClientId;
use flotilla_sim::{Answered, Operation, OperationResult, ReadPath};
use flotilla_types::{Instant, Map, NumberMap, SmallMap, SmallSet};
use logged::{WriteFate, Writes, is_logged};
use std::sync::Arc;

/// The maximum number of search steps for one answer.
const MAX_STEPS: u32 = 120_000;
/// The maximum number of linearizations that are remembered.
const MAX_ORDERS: usize = 64;

/// The history of requests and answers. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// The number of invocations and answers so far.
    events: u64,
    /// Open calls of each client, in order of invocation.
    open: SmallMap<(ClientId, u64), Arc<Call>>,
    /// Groups of keys that some call uses together. The name of a group is the number of the first
    /// call that needed it.
    groups: NumberMap<Arc<Group>>,
    group_by_key: Map<Arc<str>, u64>,
    group_by_prefix: Map<Arc<str>, u64>,
    undecided: u64,
    undecided_answers: u64,
    checked: u64,
    record: Record,
    /// What became of each write at the servers. `None` unless `follow_servers` was called.
    writes: Option<Writes>,
    foreign: ForeignKeys,
}

/// Keys that are checked together.
#[derive(Clone, Debug)]
struct Group {
    /// All possible linearizations of the folded calls.
    orders: Vec<Linearization>,
    /// Calls that are not folded yet: open ones, those of unknown outcome, and those that were
    /// answered while an earlier call was open.
    calls: Calls,
    /// The witness order: a linearization that explains all answers so far; `None` if a new one
    /// must be found.
    witness: Option<Linearization>,
    /// Folded calls that wrote the present values.
    writers: Calls,
}

impl History {
    /// Counts the searches that were given up.
    #[must_use]
    pub fn undecided(&self) -> u64 {
        self.undecided
    }

    /// Answers for which the search was given up, and those of calls that were open then.
    #[must_use]
    pub fn undecided_answers(&self) -> u64 {
        self.undecided_answers
    }

    /// The number of answers that were checked.
    #[must_use]
    pub fn checked(&self) -> u64 {
        self.checked
    }

    #[must_use]
    pub fn record(&self) -> &Record {
        &self.record
    }

    /// Marks a call whose answer another check has found wrong.
    pub(crate) fn set_contradicted(&mut self, call: &Call) {
        self.record
            .set_status(call.number(), OperationStatus::Contradicted);
    }

    fn next_event(&mut self, time: Instant) -> EventTime {
        self.events += 1;
        EventTime {
            number: self.events,
            time,
        }
    }

    /// Starts with an empty cache: another cluster answers from here on.
    #[must_use]
    pub fn restart(mut self) -> History {
        self.writes = None;
        let ids: Vec<u64> = self.groups.iter().map(|(id, _)| id).collect();
        for id in ids {
            if let Some(group) = self.groups.get_mut(id) {
                Arc::make_mut(group).restart(State::empty(), None);
            }
        }
        self
    }

    /// Stops judging, because the keys have a past that this history has not seen.
    pub(crate) fn judge_no_key(&mut self) {
        self.foreign.add_all();
    }

    /// Records an invocation. The operation is as it was [sent](Operation::sent).
    pub fn begin(&mut self, time: Instant, client: ClientId, operation: Arc<Operation>) {
        let began = self.next_event(time);
        self.foreign.add(&operation);
        let call = Arc::new(Call {
            client,
            operation,
            began,
            outcome: Outcome::Open,
        });
        self.record.begin(Arc::clone(&call));
        self.open.insert((client, began.number), Arc::clone(&call));

        let footprint = Footprint::of(&call.operation);
        if may_be_stale(&call.operation) || self.foreign.cover(&footprint) {
            return;
        }
        if let Some(writes) = &mut self.writes {
            writes.begin(&call);
        }
        let Some(id) = self.group_for(&footprint, began.number) else {
            return;
        };
        if let Some(group) = self.groups.get_mut(id) {
            let group = Arc::make_mut(group);
            group.calls.insert(began.number, Arc::clone(&call));
        }
    }

    /// Puts all keys of the footprint into one group; `None` if it has no keys.
    fn group_for(&mut self, footprint: &Footprint<'_>, number: u64) -> Option<u64> {
        let mut ids = SmallSet::new();
        for key in footprint.keys.iter() {
            ids.extend(self.group_of(key));
        }
        for prefix in footprint.prefixes.iter() {
            let is_known = self.group_by_prefix.contains_key(*prefix);
            if is_known {
                ids.extend(self.group_by_prefix.get(*prefix).copied());
                continue;
            }
            let keys = self
                .group_by_key
                .iter()
                .filter(|(key, _)| key.starts_with(*prefix));
            ids.extend(keys.map(|(_, id)| *id));
            let nested = |known: &str| known.starts_with(*prefix) || prefix.starts_with(known);
            let prefixes = self
                .group_by_prefix
                .iter()
                .filter(|(known, _)| nested(known));
            ids.extend(prefixes.map(|(_, id)| *id));
        }
        if footprint.keys.is_empty() && footprint.prefixes.is_empty() {
            return None;
        }

        let id = ids.first().copied().unwrap_or(number);
        for other in ids.into_iter().filter(|other| *other != id) {
            self.merge(id, other);
        }
        let new = || Arc::new(Group::new());
        self.groups.get_or_insert_with(id, new);

        for key in footprint.keys.iter() {
            if self.group_by_key.get(*key) != Some(&id) {
                self.group_by_key.insert((*key).into(), id);
            }
        }
        for prefix in footprint.prefixes.iter() {
            self.group_by_prefix.insert((*prefix).into(), id);
        }
        Some(id)
    }

    fn group_of(&self, key: &str) -> Option<u64> {
        let known = self.group_by_key.get(key).copied();
        known.or_else(|| {
            let mut prefixes = self.group_by_prefix.iter();
            let covers = prefixes.find(|(prefix, _)| key.starts_with(&***prefix));
            covers.map(|(_, id)| *id)
        })
    }

    fn merge(&mut self, id: u64, other: u64) {
        let Some(absorbed) = self.groups.remove(other) else {
            return;
        };
        if let Some(group) = self.groups.get_mut(id) {
            Arc::make_mut(group).absorb(&absorbed);
        }
        for map in [&mut self.group_by_key, &mut self.group_by_prefix] {
            let moved: Vec<Arc<str>> = map
                .iter()
                .filter(|(_, group)| **group == other)
                .map(|(name, _)| Arc::clone(name))
                .collect();
            for name in moved {
                map.insert(name, id);
            }
        }
    }

    /// Records an answer, and returns a contradiction if the history no longer has a linearization.
    pub fn end(
        &mut self,
        time: Instant,
        (client, answered, sent): (ClientId, &Arc<Answered>, Sent),
        environment: Environment,
    ) -> Option<Contradiction> {
        let ended = self.next_event(time);
        let of_client = (client, 0)..=(client, u64::MAX);
        let open = || {
            let all = self.open.range(of_client.clone());
            all.filter(|(_, call)| call.began.time == answered.invoked_at)
        };
        // Equal operations may have begun together, so look for the very same one first.
        let same = open().find(|(_, call)| Arc::ptr_eq(&call.operation, &answered.operation));
        let equal = || open().find(|(_, call)| call.operation == answered.operation);
        let (key, call) = same.or_else(equal)?;
        let key = *key;
        let mut call = Call::clone(call);
        self.open.remove(&key);

        let number = call.number();
        let answer = (ended, Arc::clone(answered));
        self.record.set_sent_step(number, sent.step);
        let kind = call::classify(&answered.operation, &answered.result);
        let is_given_up = matches!(kind, AnswerKind::OutcomeUnknown);
        let place = self.log_place(&call, &answered.result);
        let fate = self
            .writes
            .as_mut()
            .map_or(WriteFate::Unknown, |writes| writes.end(&call, is_given_up));

        if may_be_stale(&answered.operation) {
            self.record.end(number, answer, OperationStatus::MaybeStale);
            return None;
        }
        let Some(id) = self.checking_group(&answered.operation) else {
            self.record.end(number, answer, OperationStatus::Unmodeled);
            return None;
        };
        let group = Arc::make_mut(self.groups.get_mut(id)?);
        if self.foreign.cover(&Footprint::of(&answered.operation)) {
            self.record.end(number, answer, OperationStatus::Unmodeled);
            group.remove_call(number);
            return None;
        }
        let outcome = match kind {
            AnswerKind::Conclusive => Outcome::Answered {
                ended,
                answered: Arc::clone(answered),
                led_since: sent.led_since,
                place,
            },
            AnswerKind::OutcomeUnknown => match fate {
                WriteFate::Unknown => Outcome::Unknown,
                WriteFate::NotApplied => {
                    self.record
                        .end(number, answer, OperationStatus::OutcomeUnknown);
                    group.remove_call(number);
                    return self.finish_answer(id, number, Ok(None), environment);
                }
                WriteFate::Answer(result) => {
                    self.record
                        .end(number, answer, OperationStatus::OutcomeUnknown);
                    return self.add_unheard_answer(time, environment, id, &call, (result, place));
                }
            },
            AnswerKind::NotApplied => {
                self.record.end(number, answer, OperationStatus::NotApplied);
                group.remove_call(number);
                return self.finish_answer(id, number, Ok(None), environment);
            }
        };

        let status = match (&outcome, group.awaits_answer(number)) {
            (Outcome::Unknown, _) => OperationStatus::OutcomeUnknown,
            (_, true) => OperationStatus::Explained,
            (_, false) => OperationStatus::Undecided,
        };
        self.checked += u64::from(status == OperationStatus::Explained);
        self.undecided_answers += u64::from(status == OperationStatus::Undecided);
        self.record.end(number, answer, status);
        call.outcome = outcome;
        let search_result = group.add_outcome(Arc::new(call), environment, &self.foreign);
        self.finish_answer(id, number, search_result, environment)
    }

    /// Returns where an open call has taken effect, if that is known.
    fn log_place(&self, call: &Call, result: &OperationResult) -> Option<LogPlace> {
        let index = match result {
            OperationResult::Applied { index, .. } | OperationResult::Listed { index, .. } => {
                Some(*index)
            }
            OperationResult::Refused(_) | OperationResult::GivenUp { .. } => None,
        };
        match &self.writes {
            _ if !is_logged(&call.operation) => index.map(LogPlace::after_entry),
            // The answer to a repeated request names the index of the repetition.
            Some(writes) => writes.place_of(call),
            // A history of real servers has index 0, because Redis replies name none.
            None => index
                .filter(|index| *index > 0 && call.writes())
                .map(|index| LogPlace::in_entry(index, 0)),
        }
    }

    /// The group that checks an operation; `None` if the search has no model of it.
    fn checking_group(&self, operation: &Operation) -> Option<u64> {
        let footprint = Footprint::of(operation);
        let first = footprint.keys.first().and_then(|key| self.group_of(key));
        first.or_else(|| {
            self.group_by_prefix
                .get(*footprint.prefixes.first()?)
                .copied()
        })
    }

    /// Updates the record after a search, and folds calls if it succeeded.
    fn finish_answer(
        &mut self,
        id: u64,
        number: u64,
        search_result: Result<Option<Contradiction>, BudgetSpent>,
        environment: Environment,
    ) -> Option<Contradiction> {
        let group = Arc::make_mut(self.groups.get_mut(id)?);
        let search_result = match search_result {
            Ok(None) => group.fold_answers(environment, &self.foreign),
            search_result => search_result,
        };

        match search_result {
            Ok(None) => {
                if let Some(witness) = &mut group.witness {
                    self.record.set_points(&std::mem::take(&mut witness.points));
                    let open = group.calls.values().filter(|call| call.ended().is_none());
                    for call in open.filter(|call| !witness.done.contains(&call.number())) {
                        self.record.remove_point(call.number());
                    }
                }
                // A single linearization's points are final and already in the record, so free
                // them.
                if let [order] = &mut group.orders[..] {
                    order.points = WitnessOrder::default();
                }
                None
            }
            Ok(Some(contradiction)) => {
                let last = contradiction.calls.iter().max_by_key(|call| call.ended());
                if let Some(last) = last {
                    self.record
                        .set_status(last.number(), OperationStatus::Contradicted);
                }
                group.restart(State::unknown(), self.writes.as_ref());
                Some(contradiction)
            }
            Err(BudgetSpent) => {
                self.record.set_status(number, OperationStatus::Undecided);
                group.restart(State::unknown(), self.writes.as_ref());
                self.undecided += 1;
                self.undecided_answers += 1;
                None
            }
        }
    }
}

/// Tells whether the operation is a stale read. Those are not checked.
fn may_be_stale(operation: &Operation) -> bool {
    operation
        .read()
        .is_some_and(|(_, path)| path == ReadPath::Stale)
}

impl Group {
    fn new() -> Group {
        Group {
            orders: vec![Linearization::new(State::empty())],
            calls: Calls::new(),
            witness: None,
            writers: Calls::new(),
        }
    }

    /// Forgets all answers, and continues from `state`. An open call that may already have taken
    /// effect counts as one of unknown outcome, so its answer won't be checked.
    fn restart(&mut self, state: State, writes: Option<&Writes>) {
        self.orders = vec![Linearization::new(state)];
        let calls = std::mem::take(&mut self.calls).into_iter();
        let open = calls.filter(|(_, call)| call.ended().is_none());
        let carry_over = |call: &Arc<Call>| match writes {
            Some(writes) => writes.after_restart(call),
            None => Some(Arc::new(call.without_answer())),
        };
        self.calls = open
            .filter_map(|(number, call)| Some((number, carry_over(&call)?)))
            .collect();
        self.witness = None;
        self.writers = Calls::new();
    }

    /// Whether the answer to a call says anything: the group has not restarted since the call
    /// began.
    fn awaits_answer(&self, number: u64) -> bool {
        let call = self.calls.get(&number);
        call.is_some_and(|call| !call.is_outcome_unknown())
    }

    /// Merges another group into this one.
    fn absorb(&mut self, other: &Group) {
        let both = |order: &Linearization| {
            other
                .orders
                .iter()
                .map(|other| order.union(other))
                .collect::<Vec<_>>()
        };
        self.orders = self.orders.iter().flat_map(both).collect();
        self.calls.extend(other.calls.clone());
        self.writers.extend(other.writers.clone());
        self.witness = None;
    }

    fn remove_call(&mut self, number: u64) {
        self.calls.remove(&number);
        self.drop_witness_with(number);
    }

    /// Drops the witness order if it contains a call about which more is known now.
    fn drop_witness_with(&mut self, number: u64) {
        let witness = self.witness.take();
        self.witness = witness.filter(|order| !order.done.contains(&number));
    }

    /// Adds the outcome of a call, and searches for a witness order.
    fn add_outcome(
        &mut self,
        call: Arc<Call>,
        environment: Environment,
        foreign: &ForeignKeys,
    ) -> Result<Option<Contradiction>, BudgetSpent> {
        if !self.awaits_answer(call.number()) {
            return Ok(None);
        }
        self.calls.insert(call.number(), Arc::clone(&call));
        if call.is_outcome_unknown() {
            return Ok(None);
        }
        self.drop_witness_with(call.number());

        let mut budget = Budget(MAX_STEPS);
        let search = Search {
            calls: &self.calls,
            environment,
            foreign,
        };
        // Mostly no other call uses these keys meanwhile. Then it takes effect now or never, and no
        // search is needed.
        if let ([order], 1) = (&self.orders[..], self.calls.len()) {
            let orders = search.apply_alone(order, &call, &mut budget)?;
            let mut orders: Vec<Linearization> = SmallSet::from_iter(orders).into_iter().collect();
            // Save memory: each key keeps such a vector, and `collect` leaves room for four orders.
            orders.shrink_to_fit();
            if let Some(witness) = orders.first().cloned() {
                (self.orders, self.witness) = (orders, Some(witness));
                self.calls.remove(&call.number());
                if call.operation.writes() {
                    self.writers.insert(call.number(), call);
                }
                return Ok(None);
            }
        }

        if let Some(order) = &self.witness {
            self.witness = search.extend_witness(order, &call, &mut budget)?;
        }
        if self.witness.is_none() {
            self.witness = match search.find_witness(&self.orders, &mut budget) {
                SearchResult::Witness(order) => Some(order),
                SearchResult::Undecided => return Err(BudgetSpent),
                SearchResult::NoOrder => {
                    let smallest =
                        contradiction::smallest(&search, &self.orders, &call, &self.writers);
                    return Ok(Some(smallest));
                }
            };
        }
        Ok(None)
    }

    /// Folds answers into the linearizations if no open call was invoked before them: their effect
    /// is final.
    fn fold_answers(
        &mut self,
        environment: Environment,
        foreign: &ForeignKeys,
    ) -> Result<Option<Contradiction>, BudgetSpent> {
        let mut budget = Budget(MAX_STEPS);
        let open = |call: &&Arc<Call>| call.outcome == Outcome::Open;
        let first = self.calls.values().find(open);
        let until = first.map_or(u64::MAX, |call| call.number());
        let search = Search {
            calls: &self.calls,
            environment,
            foreign,
        };
        let answered: Vec<Arc<Call>> = search.answered().into_iter().cloned().collect();

        let mut folded = false;
        for call in answered {
            if call.ended().is_none_or(|ended| ended.number > until) {
                break;
            }
            let search = Search {
                calls: &self.calls,
                environment,
                foreign,
            };
            let mut after = SmallSet::new();
            for order in &self.orders {
                after.extend(search.extensions(order, &call, &mut budget)?);
            }
            if after.is_empty() {
                let smallest = contradiction::smallest(&search, &self.orders, &call, &self.writers);
                return Ok(Some(smallest));
            }
            self.orders = self.without_redundant(after);
            folded = true;
            if self.orders.len() > MAX_ORDERS {
                return Err(BudgetSpent);
            }
            self.calls.remove(&call.number());
            if call.operation.writes() {
                self.writers.insert(call.number(), call);
            }
        }

        // The witness order may continue a linearization that was dropped. The playground must show
        // one that continues a remaining one.
        if folded
            && let SearchResult::Witness(order) = (Search {
                calls: &self.calls,
                environment,
                foreign,
            })
            .find_witness(&self.orders, &mut budget)
        {
            self.witness = Some(order);
        }
        self.drop_irrelevant_calls();
        Ok(None)
    }

    /// Drops linearizations that differ from another one only in additional calls of unknown
    /// outcome without a visible effect.
    fn without_redundant(&self, orders: SmallSet<Linearization>) -> Vec<Linearization> {
        let is_outcome_unknown = |number: u64| {
            self.calls
                .get(&number)
                .is_some_and(|call| call.is_outcome_unknown())
        };
        let all: Vec<Linearization> = orders.into_iter().collect();
        let covers = |one: &Linearization, other: &Linearization| {
            one.done.len() < other.done.len()
                && (&one.state, one.newest) == (&other.state, other.newest)
                && one.done.iter().all(|call| other.done.contains(call))
                && other
                    .done
                    .iter()
                    .all(|call| one.done.contains(call) || is_outcome_unknown(*call))
        };
        let needed = |order: &&Linearization| !all.iter().any(|other| covers(other, order));
        all.iter().filter(needed).cloned().collect()
    }

    /// Drops calls that no longer make a difference.
    fn drop_irrelevant_calls(&mut self) {
        let unanswered: Vec<u64> = self
            .calls
            .values()
            .filter(|call| call.is_outcome_unknown())
            .map(|call| call.number())
            .collect();
        for number in unanswered {
            let witness = self.witness.iter();
            if self
                .orders
                .iter()
                .chain(witness)
                .all(|order| order.done.contains(&number))
            {
                for order in self.orders.iter_mut().chain(self.witness.as_mut()) {
                    order.done.remove(&number);
                }
                if let Some(call) = self.calls.remove(&number) {
                    self.writers.insert(number, call);
                }
            }
        }

        let orders = self.orders.iter();
        let needed: SmallSet<u64> = orders.flat_map(|order| order.state.writers(None)).collect();
        let overwritten = self
            .writers
            .keys()
            .copied()
            .filter(|call| !needed.contains(call));
        for number in overwritten.collect::<Vec<u64>>() {
            self.writers.remove(&number);
        }
    }
}
