//! Queues the writes of a server's connections in their lanes, and hands out the answers.
//!
//! A *submission* is what one connection, its *waiter*, asks for at once. Queued submissions are
//! combined into a *series*: one entry of the log, whose operations run one after the other. A
//! waiter asks again for the operations that got no answer.

use super::cost::{Costs, Flow};
use super::lane::SMALL_BYTES;
use super::{
    ACKNOWLEDGE_AFTER, Answered, Batcher, InFlight, LARGE_ANSWER_BYTES, Lane, MAX_COMBINED,
    NOT_SENT, Submission, Writers, answers,
};
use crate::{Answers, Asked, Call, CallError, CallResult, Event, Reply};
use flotilla_cache::{Answer, Found, Operation, Query, RedisCommand, Refusal, Sequence, SessionId};
use flotilla_replica::Consistency;
use flotilla_types::{Duration, Index, Instant};
use std::collections::VecDeque;
use std::ops::Range;

pub(super) fn ping() -> Operation {
    Operation::Redis(RedisCommand::new(vec!["PING".into()]))
}

pub(super) fn bytes_of(operations: &[Operation]) -> u64 {
    operations.iter().map(Operation::size).sum()
}

/// Tells whether these are the operations of a subscriber's submission.
pub(super) fn are_subscriptions(operations: &[Operation]) -> bool {
    matches!(operations, [Operation::Subscriptions(_), ..])
}

impl<W> Submission<Operation, W> {
    /// Returns the flow of each operation, or `None` for a plain one.
    pub(super) fn flows(&self, costs: &Costs) -> impl Iterator<Item = Option<Flow>> {
        self.parts
            .iter()
            .map(|operation| costs.flow(operation, self.connection))
    }
}

impl<W> Batcher<W> {
    /// Queues a submission's first writes, up to one that exceeds a limit of the cache. The cache
    /// checks its limits again, but only once the request is in the log of every server.
    pub(super) fn ask_writes(&mut self, mut submission: Submission<Operation, W>) {
        let parts = &mut submission.parts;
        // Changes of subscriptions stay together, and the cluster judges each. Other commands wait
        // for them, so a refused one must not cost a round trip of its own.
        if are_subscriptions(parts)
            && let fitting @ 1.. = self.fitting(parts, 0, 0)
        {
            parts.truncate(fitting);
            return self.queue_write(submission);
        }

        // The cluster may have higher limits than this server knows. So a write that seems to
        // exceed them waits in `too_large` until they were read anew.
        let is_rejected = |operation| self.limits.rejection(operation).is_some();
        let first_rejected = parts.iter().position(is_rejected);
        if first_rejected == Some(0) {
            parts.truncate(1);
            return submission.join(&mut self.too_large);
        }

        parts.truncate(first_rejected.unwrap_or(parts.len()));
        parts.truncate(self.fitting(parts, 0, 0).max(1));
        if submission.parts.len() > self.series_length {
            let length = self.series_length_in(self.lane_of(&submission));
            submission.parts.truncate(length);
        }
        self.queue_write(submission);
    }

    /// The most operations in a series. Costly operations don't shorten the series of cheap ones.
    pub(super) fn series_length_in(&self, lane: Lane) -> usize {
        match (&self.window, lane) {
            (Some(_), Lane::Small | Lane::Cheap) => MAX_COMBINED,
            _ => self.series_length,
        }
    }

    /// Tells whether the operation counts for the window's limit on operations.
    pub(super) fn is_counted(&self, operation: &Operation) -> bool {
        self.window
            .as_ref()
            .is_some_and(|window| window.costs.flow(operation, None).is_some())
    }

    /// Returns the lane for the size of a submission and its most costly operation.
    fn lane_of(&self, submission: &Submission<Operation, W>) -> Lane {
        let Some(window) = &self.window else {
            return Lane::Small;
        };
        if bytes_of(&submission.parts) > SMALL_BYTES {
            return Lane::Large;
        }

        let lanes = submission
            .flows(&window.costs)
            .flatten()
            .map(|flow| window.costs.lane(flow));
        lanes.max().unwrap_or(Lane::Small)
    }

    fn queue_write(&mut self, submission: Submission<Operation, W>) {
        let lane = self.lane_of(&submission);
        submission.join(&mut self.writes[lane as usize]);
    }

    /// Moves the queued submissions to their lanes, if a reply has changed an expected cost.
    pub(super) fn change_lanes(&mut self) {
        let window = self.window.as_mut();
        let have_costs_changed = window.is_some_and(|window| window.costs.take_change());
        if !have_costs_changed {
            return;
        }

        let mut queued = Vec::new();
        for lane in Lane::BY_COST {
            queued.extend(self.writes[lane as usize].drain(..));
        }
        queued.sort_by_key(|submission| submission.since);
        for submission in queued {
            self.queue_write(submission);
        }
    }

    /// The oldest write for which the window has room: since when it waits, and in which queue.
    pub(super) fn next_write(&self) -> Option<(Instant, Lane)> {
        let open = Lane::ALL.into_iter().filter(|lane| self.may_send(*lane));
        let firsts = open.map(|lane| (self.writes[lane as usize][0].since, lane));
        firsts.min_by_key(|(since, _)| *since)
    }

    /// Tells whether the lane has a queued submission, and the window has room for it.
    fn may_send(&self, lane: Lane) -> bool {
        let queue = &self.writes[lane as usize];
        let Some(first) = queue.front() else {
            return false;
        };
        let Some(window) = &self.window else {
            return true;
        };
        if !window.has_room(lane) || self.client.has_waiting() {
            return false;
        }
        let is_plain = !first
            .parts
            .iter()
            .any(|operation| self.is_counted(operation));
        is_plain || window.operation_room(lane).free > 0
    }

    /// How many waiters have asked for writes, sent or not.
    pub(super) fn writers(&self) -> usize {
        let sent = self.in_flight.values().map(|call| match call {
            InFlight::Writes(writers) => writers.waiters.len(),
            InFlight::Reads(_) | InFlight::Limits(_) => 0,
        });
        sent.chain(self.writes.iter().map(VecDeque::len)).sum()
    }

    /// Returns when a write in this lane's queue is refused.
    pub(super) fn send_by(&self, lane: Lane, since: Instant) -> Instant {
        let window = self.window.as_ref();
        let reserve = window.map_or(Duration::ZERO, |window| window.reserve(lane));
        self.client.deadlines.send_by(since, reserve)
    }

    /// Fails `count` writes that have run out of time without being applied. They count as shed if
    /// load, and not a fault, has delayed them.
    fn refuse(&mut self, now: Instant, waiter: W, count: usize) {
        let window = self.window.as_ref();
        let is_overloaded = window.is_some_and(|window| window.is_load_to_blame(now));
        if is_overloaded {
            self.shed_writes += count as u64;
        }
        self.answers.push(Answered {
            waiter,
            answers: Err(NOT_SENT),
            index: Index::ZERO,
            is_overloaded,
            position: 0,
        });
    }

    pub(super) fn refuse_late_writes(&mut self, now: Instant) {
        self.change_lanes();
        for lane in Lane::ALL {
            let late = self.writes[lane as usize]
                .partition_point(|submission| self.send_by(lane, submission.since) <= now);
            for submission in Vec::from_iter(self.writes[lane as usize].drain(..late)) {
                self.refuse(now, submission.waiter, submission.parts.len());
            }
        }

        if let Some(window) = &mut self.window {
            window.forget_unanswered(now);
        }
    }

    /// Tells these waiters to ask again for their writes that are not sent yet.
    pub(crate) fn hand_back_writes(&mut self, is_selected: impl Fn(&W) -> bool) {
        self.end_unsent_writes(&Ok(Vec::new()), is_selected);
    }

    /// Fails these waiters' writes that are not sent yet.
    pub(crate) fn refuse_unsent_writes(&mut self, is_selected: impl Fn(&W) -> bool) {
        self.end_unsent_writes(&Err(NOT_SENT), is_selected);
    }

    fn end_unsent_writes(&mut self, answers: &Answers, is_selected: impl Fn(&W) -> bool) {
        for held in std::mem::take(&mut self.held) {
            if matches!(held.asked, Asked::Write(_)) && is_selected(&held.origin.waiter) {
                self.answer(held.origin.waiter, answers.clone(), Index::ZERO)
            } else {
                self.held.push_back(held)
            }
        }
        for queue in Lane::ALL.map(|lane| lane as usize) {
            for submission in std::mem::take(&mut self.writes[queue]) {
                if is_selected(&submission.waiter) {
                    self.answer(submission.waiter, answers.clone(), Index::ZERO)
                } else {
                    self.writes[queue].push_back(submission)
                }
            }
        }
    }

    /// Drops the requests that were given up before the host took them. No answer will free their
    /// room in the window.
    pub(crate) fn drop_expired_requests(&mut self) {
        self.output.requests.retain(|(_, request)| {
            if let Some(window) = &mut self.window
                && let Some(call) = window.abandoned(request.id)
            {
                window.on_failed(call);
            }
            self.client.awaits(request.id)
        });
    }

    pub(super) fn update_window(&mut self, now: Instant, event: &Event) {
        let Some(window) = &mut self.window else {
            return;
        };
        match *event {
            Event::Answered { call, ref result } => {
                match (self.client.take_abandoned(call), result) {
                    (Some(request), _) => window.on_abandoned(call, request, result.is_ok()),
                    (None, Ok(Reply::Applied { answer, .. })) => {
                        window.on_applied(now, call, answer)
                    }
                    (None, _) => window.on_failed(call),
                }
            }
            Event::Retried { .. } | Event::SessionOpened(_) => window.on_held_up(now, event),
            Event::SessionExpired(_) => {}
        }
    }

    /// Refuses a submission's only write if it exceeds the limits, and otherwise queues it.
    fn refuse_or_write(&mut self, submission: Submission<Operation, W>) {
        match self.limits.rejection(&submission.parts[0]) {
            Some(answer) => self.answer(submission.waiter, Ok(vec![answer]), Index::ZERO),
            None => self.queue_write(submission),
        }
    }

    /// Sends a write that only acknowledges the answers so far.
    pub(super) fn send_acknowledgment(&mut self, now: Instant) {
        let id = self.client.call(now, Call::Write(ping()), &mut self.output);
        let no_writers = Writers {
            waiters: Vec::new(),
            is_series: false,
        };
        self.in_flight.insert(id, InFlight::Writes(no_writers));
    }

    /// Adapts the length of a series to how many of `sent` operations were answered. After large
    /// answers, it plans a write that acknowledges them.
    fn adapt(&mut self, now: Instant, sent: usize, answers: &[Answer]) {
        if (1..sent).contains(&answers.len()) {
            self.series_length = answers.len();
        } else if answers.len() >= self.series_length {
            self.series_length = MAX_COMBINED.min(2 * self.series_length);
        }
        if answers.iter().map(Answer::found_bytes).sum::<u64>() >= LARGE_ANSWER_BYTES {
            self.acknowledge_at = Some(now + ACKNOWLEDGE_AFTER);
        }
    }

    /// Gives each waiter the answers to its operations.
    pub(super) fn on_write_result(
        &mut self,
        now: Instant,
        writers: Writers<W>,
        result: CallResult,
    ) {
        let Writers { waiters, is_series } = writers;
        if result == Err(NOT_SENT) {
            for (count, waiter) in waiters {
                self.refuse(now, waiter, count);
            }
            return;
        }

        let sent = waiters.iter().map(|(count, _)| count).sum::<usize>();
        let is_applied = result.is_ok();
        if result.as_ref().is_err_and(CallError::is_uncertain) {
            self.uncertain_writes += sent as u64;
        }

        let (answers, index) = match result {
            Err(CallError::Refused(refusal)) if is_series && self.lower_limit(&refusal) => {
                (Ok(Vec::new()), Index::ZERO)
            }
            result => answers(result),
        };
        if let Ok(answers) = &answers
            && is_applied
        {
            self.adapt(now, sent, answers);
        }

        let mut answers = answers.map(Vec::into_iter);
        let mut position = 0;
        for (count, waiter) in waiters {
            // A series may end early. Then the rest was not executed.
            let share = match &mut answers {
                Ok(answers) => Ok(answers.by_ref().take(count).collect()),
                Err(error) => Err(error.clone()),
            };
            self.answer_at(position, waiter, share, index);
            position += count;
        }
    }

    /// Lists who waits for a request in flight, each with the positions of its operations.
    pub(crate) fn writers_of(
        &self,
        request: (SessionId, Sequence),
    ) -> impl Iterator<Item = (Range<usize>, &W)> {
        let call = self.client.call_of(request);
        let waiters = match call.and_then(|call| self.in_flight.get(&call)) {
            Some(InFlight::Writes(writers)) => &writers.waiters[..],
            _ => &[],
        };
        waiters.iter().scan(0, |end, (count, waiter)| {
            *end += count;
            Some((*end - count..*end, waiter))
        })
    }

    /// Replaces the writes of these waiters by PING, in all that is sent from now on. A copy that
    /// was sent before may still be applied instead, and then they get its answers.
    pub(crate) fn withdraw(&mut self, is_withdrawn: impl Fn(&W) -> bool) {
        let ping = ping();
        for held in &mut self.held {
            if let Asked::Write(parts) = &mut held.asked
                && is_withdrawn(&held.origin.waiter)
            {
                parts.fill(ping.clone());
            }
        }
        for submission in self.writes.iter_mut().flatten().chain(&mut self.too_large) {
            if is_withdrawn(&submission.waiter) {
                submission.parts.fill(ping.clone());
            }
        }
        for (call, in_flight) in self.in_flight.iter() {
            let InFlight::Writes(Writers { waiters, .. }) = in_flight else {
                continue;
            };
            let mut first = 0;
            for (count, waiter) in waiters {
                if is_withdrawn(waiter) {
                    match self.client.operation_mut(*call) {
                        Some(Operation::Series(all)) => all[first..][..*count].fill(ping.clone()),
                        Some(only) => *only = ping.clone(),
                        None => {}
                    }
                }
                first += count;
            }
        }
    }

    /// Adopts the limit that a refusal of a series names. Returns false if the refusal has another
    /// reason.
    fn lower_limit(&mut self, refusal: &Refusal) -> bool {
        match *refusal {
            Refusal::TooMany { limit, .. } => self.limits.batch_operations = limit,
            Refusal::BatchTooLarge { limit, .. } => self.limits.batch_bytes = limit,
            _ => return false,
        }
        true
    }

    /// Asks for the present limits. Returns false if no write needs them.
    pub(super) fn send_limits(&mut self, now: Instant) -> bool {
        let Some(oldest) = self.too_large.front().map(|submission| submission.since) else {
            return false;
        };
        let call = Call::Read {
            query: Query::Settings,
            consistency: Consistency::Quorum,
            server: None,
        };
        let id = self
            .client
            .call_since((now, oldest), call, &mut self.output);
        self.in_flight
            .insert(id, InFlight::Limits(self.too_large.drain(..).collect()));
        true
    }

    /// Adopts the cluster's limits, and refuses or queues the writes that have waited for them.
    pub(super) fn on_limits_result(
        &mut self,
        submissions: Vec<Submission<Operation, W>>,
        result: CallResult,
    ) {
        if let Ok(Reply::Found {
            found: Found::Settings(_, settings),
            ..
        }) = &result
            && let Ok(limits) = self.limits.with(settings)
        {
            self.limits = limits;
        }
        for submission in submissions {
            match &result {
                Err(error @ CallError::DeadlineExceeded { .. }) => {
                    self.answer(submission.waiter, Err(error.clone()), Index::ZERO);
                }
                _ => self.refuse_or_write(submission),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::batcher;
    use crate::{Asked, Batcher};
    use flotilla_cache::{Answer, Command, Operation, SessionId};
    use flotilla_replica::{Outcome, RequestBody, Response};
    use flotilla_types::{Index, Instant, NodeId};

    fn put(bytes: usize) -> Operation {
        Operation::Put {
            key: "k".into(),
            value: vec![0; bytes].into(),
            ttl: None,
        }
    }

    fn ask(batcher: &mut Batcher<u32>, now: Instant, writes: Vec<Operation>) {
        batcher.ask(now, Asked::Write(writes), 0);
    }

    /// Sends what was asked at first, and answers the request for a session at `now`.
    fn open_session(batcher: &mut Batcher<u32>, now: Instant) {
        batcher.send(Instant::ZERO);
        let (to, opening) = batcher.take_requests().remove(0);
        let outcome = Outcome::Applied {
            index: Index(1),
            answer: Answer::SessionOpened(SessionId(1)),
        };
        let response = Response {
            client: opening.client,
            id: opening.id,
            outcome,
        };
        batcher.on_response(now, to, response);
    }

    /// How many operations each request has.
    fn take_counts(batcher: &mut Batcher<u32>) -> Vec<usize> {
        let requests = batcher.take_requests().into_iter();
        let counts = requests.map(|(_, request)| match request.body {
            RequestBody::Command(Command::Apply(apply)) => apply.operation.count(),
            other => panic!("{other:?}"),
        });
        counts.collect()
    }

    /// How many operations each entry gets, if each of `waiters` asks for a batch.
    fn entries(waiters: u32, keys: usize, bytes: usize) -> Vec<usize> {
        let mut batcher = batcher();
        for _ in 0..waiters {
            let batch = Operation::Batch(vec![put(bytes); keys]);
            ask(&mut batcher, Instant::ZERO, vec![batch]);
        }
        open_session(&mut batcher, Instant::ZERO);
        take_counts(&mut batcher)
    }

    #[test]
    fn writes_share_an_entry_up_to_its_bounds() {
        assert_eq!(entries(51, 50, 1), [vec![100; 25], vec![50]].concat());
        assert_eq!(entries(5, 1, 200_000), [2, 2, 1]);
    }

    /// The window has 32,768 bytes, and a series ends at 4,096.
    #[test]
    fn pipelines_get_shares_until_the_rest_fits_into_the_window() {
        let mut batcher = batcher().as_in_server(true);
        let hundred_bytes = put(100 - put(0).size() as usize);
        for length in [vec![10; 6], vec![1; 280]].concat() {
            ask(
                &mut batcher,
                Instant::ZERO,
                vec![hundred_bytes.clone(); length],
            );
        }
        open_session(&mut batcher, Instant::ZERO);
        assert_eq!(take_counts(&mut batcher), [1 + 1 + 4 * 10]);
    }

    #[test]
    fn a_request_that_expired_before_it_left_frees_its_room() {
        let mut batcher = batcher().as_in_server(true);
        batcher.client.set_leader(Some(NodeId(1)));
        ask(&mut batcher, Instant::ZERO, vec![put(100_000)]);
        let late = Instant(1_000_000);
        open_session(&mut batcher, Instant(late.0 / 2));
        batcher.on_deadline(late);
        batcher.drop_expired_requests();
        // Only a keep-alive is left.
        for (_, request) in batcher.take_requests() {
            assert!(batcher.client().awaits(request.id), "{request:?}");
        }
        ask(&mut batcher, late, vec![put(100_000)]);
        batcher.send(late);
        assert_eq!(take_counts(&mut batcher), [1]);
    }
}
