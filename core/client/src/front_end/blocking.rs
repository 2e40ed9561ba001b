//! The connections of one server that wait in a blocking command.
//!
//! Waiting is not in the log. The server looks at the state that it has applied, and sends a
//! command only when there is something to take. That *attempt* never waits, and finds nothing if
//! another client was faster. Until the server has applied it, it *claims* its elements, so that no
//! more clients try than can succeed.
//!
//! The server's state may be behind. So before it says that there was nothing, the cluster must
//! have confirmed that for some moment of the wait: by a read, or by an attempt.

mod fairness;
mod queues;
mod streams;
#[cfg(test)]
mod tests;

use crate::{Answers, Asked, CallError};
use bytes::Bytes;
use fairness::Fairness;
use flotilla_cache::{Answer, Cache, Notice, Operation, Query, RedisCommand, StreamId};
use flotilla_redis::{Blocking, Error, Value, Version};
use flotilla_types::{Index, Instant, earlier};
use queues::{Claim, Key, Queues};
use std::collections::{BTreeMap, BTreeSet};
use streams::GroupReview;

/// Passed as the entry that a read must see, to rule out a stale read: no server has applied this
/// index, so none can answer from its own state alone.
const NEVER_STALE: Index = Index(u64::MAX);

/// The length below which a reply is decoded. A nil, a count and a status are shorter.
const SHORT_REPLY: usize = 16;

/// The blocked commands of one server. `W` identifies who gets a reply. Call [`Waits::advance`]
/// after any other function.
#[derive(Clone, Debug)]
#[doc(alias = "blocked clients")]
pub struct Waits<W> {
    /// The waits by their numbers, which count up, so the oldest is first.
    all: BTreeMap<u64, Wait<W>>,
    last_number: u64,
    /// The number of each connection's wait.
    numbers: BTreeMap<i64, u64>,
    queues: Queues,
    fairness: Fairness,
    review: GroupReview,
    timeouts: BTreeSet<(Instant, u64)>,
    /// The actions that are deferred until this server has applied an index.
    due: BTreeMap<Index, Vec<Due>>,
    submissions: Vec<WaitSubmission>,
    ended: Vec<(W, Answers, Index)>,
}

#[derive(Clone, Debug)]
struct Wait<W> {
    waiter: W,
    connection: i64,
    command: RedisCommand,
    blocking: Blocking,
    /// The awaited keys. For XREAD, each has the id above which entries are wanted.
    keys: Vec<(Key, StreamId)>,
    until: Option<Instant>,
    /// The entry of the connection's latest write.
    after: Index,
    phase: Phase,
    key_status: KeyStatus,
    /// Its time is over, or its client has left.
    is_late: bool,
    has_left: bool,
    /// Its client has closed its sending side. If it finds nothing, it has no reply.
    is_last_try: bool,
    /// When a push has last led to an attempt.
    woken: Option<Instant>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// It waits for this server to apply an entry.
    Paused,
    /// It is in the queues of its keys.
    Queued,
    /// It waits for the answer to an attempt, or to a read of the id that `$` stands for.
    Trying,
}

/// What the cluster has said about the keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KeyStatus {
    NotAsked,
    Asked,
    /// One of them existed at this entry.
    Exists(Index),
    Empty,
}

#[derive(Clone, Debug)]
enum Due {
    /// Check the keys of the wait with this number.
    CheckKeys(u64),
    Release(Claim),
    /// A wait that was woken at this time has got its element.
    Served(Key, Instant),
}

/// A submission for [`Batcher::ask_for`](crate::Batcher::ask_for). The ticket comes back with the
/// answer.
#[derive(Clone, Debug)]
pub struct WaitSubmission {
    pub asked: Asked,
    pub after: Index,
    pub ticket: WaitTicket,
}

#[derive(Clone, Debug)]
pub struct WaitTicket {
    number: u64,
    purpose: Purpose,
}

#[derive(Clone, Debug)]
enum Purpose {
    Exists,
    /// Finds the ids that `$` stands for in XREAD.
    LastIds,
    Attempt(Option<Claim>),
}

impl WaitTicket {
    /// Tells whether the ticket belongs to the `wait` that [`Waits::leave`] has returned.
    #[must_use]
    pub fn is_of(&self, wait: u64) -> bool {
        self.number == wait
    }
}

impl<W> Default for Waits<W> {
    fn default() -> Waits<W> {
        Waits {
            all: BTreeMap::new(),
            last_number: 0,
            numbers: BTreeMap::new(),
            queues: Queues::default(),
            fairness: Fairness::default(),
            review: GroupReview::default(),
            timeouts: BTreeSet::new(),
            due: BTreeMap::new(),
            submissions: Vec::new(),
            ended: Vec::new(),
        }
    }
}

impl<W> Waits<W> {
    /// Begins to wait for a blocking command. The connection has no other open command, and `after`
    /// is the entry of its latest write.
    pub fn begin(
        &mut self,
        now: Instant,
        (connection, after): (i64, Index),
        (command, blocking): (RedisCommand, Blocking),
        waiter: W,
    ) {
        self.last_number += 1;
        let number = self.last_number;
        let until = blocking.timeout.map(|timeout| now + timeout);

        let group = blocking.group.as_deref();
        let key = |name: &Bytes| Key::new(command.database, blocking.kind, name, group);
        let keys = blocking
            .keys
            .iter()
            .map(|name| (key(name), StreamId::MIN))
            .collect();
        let pops = blocking.pops;
        let has_group = blocking.group.is_some();
        let wait = Wait {
            waiter,
            connection,
            command,
            blocking,
            keys,
            until,
            after,
            phase: Phase::Paused,
            key_status: KeyStatus::NotAsked,
            is_late: false,
            has_left: false,
            is_last_try: false,
            woken: None,
        };

        self.all.insert(number, wait);
        self.numbers.insert(connection, number);
        self.timeouts.extend(until.map(|until| (until, number)));

        if !pops {
            self.begin_reading(number);
        } else if has_group {
            // Even without an entry to take, XREADGROUP writes that its consumer was seen, so it
            // always makes a first attempt.
            self.attempt(number, None);
        } else {
            self.defer(Index::ZERO, Due::CheckKeys(number));
        }
    }

    /// Reports that the client has left. Returns the wait if it has an attempt, which the host
    /// [withdraws](crate::Batcher::withdraw). It ends without an answer, unless that attempt has
    /// taken something.
    pub fn leave(&mut self, connection: i64) -> Option<u64> {
        let number = *self.numbers.get(&connection)?;
        let wait = self.all.get_mut(&number)?;
        wait.has_left = true;
        if wait.phase == Phase::Trying {
            return Some(number);
        }
        self.end(number, Ok(Vec::new()), Index::ZERO);
        None
    }

    /// Reports that the client sends nothing more, and may be gone. As in Redis, a wait that has
    /// just begun still takes what is there. Returns false if the cluster has said that there was
    /// nothing: then the client [leaves](Waits::leave).
    pub(crate) fn try_once(&mut self, connection: i64) -> bool {
        let Some(&number) = self.numbers.get(&connection) else {
            return false;
        };
        let Some(wait) = self
            .all
            .get_mut(&number)
            .filter(|wait| wait.key_status != KeyStatus::Empty)
        else {
            return false;
        };
        wait.is_late = true;
        wait.is_last_try = true;
        self.defer(Index::ZERO, Due::CheckKeys(number));
        true
    }

    /// Ends a wait for CLIENT UNBLOCK, with `reply` or else as if it had timed out. Returns false
    /// if the connection does not wait, or may have taken something.
    pub fn unblock(&mut self, connection: i64, reply: Option<Value>) -> bool {
        let can_end = |number: &u64| self.all[number].phase != Phase::Trying;
        let Some(number) = self.numbers.get(&connection).copied().filter(can_end) else {
            return false;
        };
        self.end_with(number, reply);
        true
    }

    /// Fails the waits without an attempt: this server follows no log, so it would never see a
    /// push.
    pub fn cut_off(&mut self) {
        let idle = self
            .all
            .iter()
            .filter(|(_, wait)| wait.phase != Phase::Trying);
        for number in Vec::from_iter(idle.map(|(number, _)| *number)) {
            let error = CallError::DeadlineExceeded {
                may_have_been_applied: false,
            };
            self.end(number, Err(error), Index::ZERO);
        }
    }

    /// Marks the keys that an entry has changed. `cache` has applied the notice's entry, and maybe
    /// later ones.
    pub(crate) fn on_notice(&mut self, notice: &Notice, cache: &Cache) {
        match notice {
            Notice::Written { id, .. } => self.queues.written(*id, cache),
            Notice::Skipped | Notice::Swapped => self.queues.all_written(),
            _ => {}
        }
    }

    /// Handles the cluster's answer to a submission. `index` is that of
    /// [`Answered`](crate::Answered).
    pub fn on_answer(&mut self, ticket: WaitTicket, answers: Answers, index: Index) {
        let WaitTicket { number, purpose } = ticket;
        if let Purpose::Attempt(Some(claim)) = &purpose {
            self.defer(index, Due::Release(claim.clone()));
        }

        let Some(wait) = self.all.get_mut(&number) else {
            return;
        };

        // The cluster may answer only the first parts of a submission.
        let is_skipped = answers.as_ref().is_ok_and(Vec::is_empty);
        let reply = answers.as_ref().ok().and_then(|all| all.first());
        match (purpose, reply.and_then(short_reply)) {
            (Purpose::Exists, _) if wait.key_status != KeyStatus::Asked => {}
            (Purpose::Exists, _) if is_skipped => self.ask_exists(number),
            (Purpose::Exists, Some(Value::Integer(count))) => {
                wait.key_status = if count == 0 {
                    KeyStatus::Empty
                } else {
                    KeyStatus::Exists(index)
                };
                self.defer(Index::ZERO, Due::CheckKeys(number));
                if count > 0 {
                    // Look again once this server has caught up. The key may have the wrong type,
                    // and then no notice would wake the wait for its error.
                    self.defer(index, Due::CheckKeys(number));
                }
            }
            (Purpose::LastIds, _) if wait.has_left => self.end(number, Ok(Vec::new()), index),
            (Purpose::LastIds, _) => self.on_last_ids(number, answers),
            (Purpose::Attempt(_), Some(Value::Nil | Value::NilArray | Value::Status(_))) => {
                wait.phase = Phase::Paused;
                wait.key_status = KeyStatus::Empty;
                if wait.is_late || wait.has_left {
                    self.end_with(number, None);
                } else if wait.blocking.pops {
                    // Look again as soon as the pop's own entry is applied, because a push may
                    // follow the pop within that entry.
                    self.defer(index, Due::CheckKeys(number));
                } else {
                    // Wait for one more entry. The read may have skipped an expired key that this
                    // server's cache still has, so looking now would repeat the attempt in a loop.
                    self.defer(index.next(), Due::CheckKeys(number));
                }
            }
            (Purpose::Attempt(_), _) if is_skipped && !wait.has_left => {
                wait.phase = Phase::Paused;
                if wait.blocking.pops && wait.blocking.group.is_none() {
                    self.defer(index, Due::CheckKeys(number))
                } else {
                    self.attempt(number, None)
                }
            }
            (Purpose::Attempt(Some(claim)), _) if answers.is_ok() => {
                if let Some(woken) = wait.woken {
                    self.defer(index, Due::Served(claim.key, woken));
                }
                self.end(number, answers, index);
            }
            (Purpose::Exists | Purpose::Attempt(_), _) => self.end(number, answers, index),
        }
    }

    /// Returns who waits for the answer to a ticket, unless that wait has ended.
    pub(crate) fn waiter_of(&self, ticket: &WaitTicket) -> Option<&W> {
        Some(&self.all.get(&ticket.number)?.waiter)
    }

    /// Ends a wait with `error`, because this server has refused to send its attempt.
    pub(crate) fn on_refused(&mut self, ticket: WaitTicket, error: Error) {
        if let Purpose::Attempt(Some(claim)) = ticket.purpose {
            self.defer(Index::ZERO, Due::Release(claim));
        }
        // An error is the same in RESP2 and RESP3.
        let reply = Answer::Reply(Value::from(error).encoded(Version::Resp2));
        self.end(ticket.number, Ok(vec![reply]), Index::ZERO);
    }

    /// Runs deferred actions, wakes the waits that can succeed, and handles timeouts. `cache` has
    /// applied the entries up to `applied`.
    pub fn advance(&mut self, now: Instant, cache: &Cache, applied: Index) {
        let mut to_check = Vec::new();
        while let Some(due) = self.due.first_entry().filter(|due| *due.key() <= applied) {
            for action in due.remove() {
                match action {
                    Due::Release(claim) => self.queues.release(claim),
                    Due::Served(key, woken) => self.fairness.on_served(now, &key, now.since(woken)),
                    Due::CheckKeys(number) => to_check.push(number),
                }
            }
        }

        self.review_groups(now, applied);
        to_check
            .iter()
            .for_each(|number| self.check_keys(*number, cache));

        while let Some(key) = self.fairness.next_expired(now) {
            self.queues.mark_changed(key);
        }
        while let Some((number, key)) = self.queues.next_ready(cache) {
            self.wake(now, number, key, cache);
        }

        while let Some((_, number)) = self.timeouts.first().filter(|(at, _)| *at <= now) {
            to_check.push(*number);
            self.all
                .entry(*number)
                .and_modify(|wait| wait.is_late = true);
            self.timeouts.pop_first();
        }
        for number in to_check {
            self.confirm(number, cache, applied);
        }
    }

    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        earlier(
            self.timeouts.first().map(|(at, _)| *at),
            earlier(self.fairness.deadline(), self.review.due),
        )
    }

    /// Sets the number of servers. With more than one, the others get [their turns](fairness).
    pub(crate) fn set_servers(&mut self, count: usize) {
        self.fairness.other_servers = count.saturating_sub(1);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Tells whether elements are claimed that no wait and no entry will release.
    pub(crate) fn has_only_claims(&self) -> bool {
        self.all.is_empty() && self.due.is_empty() && !self.queues.is_empty()
    }

    pub(crate) fn take_submissions(&mut self) -> Vec<WaitSubmission> {
        std::mem::take(&mut self.submissions)
    }

    /// Takes the waits that have ended, as in [`Answered`](crate::Answered).
    pub fn take_ended(&mut self) -> Vec<(W, Answers, Index)> {
        std::mem::take(&mut self.ended)
    }
}

impl<W> Waits<W> {
    /// Schedules an action for when this server has applied `index`. With `Index::ZERO`, the next
    /// `advance` runs it.
    fn defer(&mut self, index: Index, due: Due) {
        self.due.entry(index).or_default().push(due);
    }

    fn ask(&mut self, number: u64, purpose: Purpose, asked: Asked, after: Index) {
        let ticket = WaitTicket { number, purpose };
        self.submissions.push(WaitSubmission {
            asked,
            after,
            ticket,
        });
    }

    /// Queues the wait. A key of another type is an error only before the keys were seen empty. In
    /// that case it makes an attempt instead, which gets the error.
    fn check_keys(&mut self, number: u64, cache: &Cache) {
        let Some(wait) = self.all.get_mut(&number) else {
            return;
        };

        let mut keys = wait.keys.iter();
        match wait.phase {
            Phase::Trying => {}
            _ if wait.key_status != KeyStatus::Empty
                && keys.any(|(key, _)| key.has_other_type(cache)) =>
            {
                self.attempt(number, None);
            }
            Phase::Queued => {}
            Phase::Paused => {
                wait.phase = Phase::Queued;
                self.queues.add(number, &wait.keys);
            }
        }
    }

    /// Makes an attempt for a wait that can succeed at `key`, unless it is another server's turn. A
    /// wait that has only just begun never yields its turn.
    fn wake(&mut self, now: Instant, number: u64, key: Key, cache: &Cache) {
        let wait = self
            .all
            .get_mut(&number)
            .expect("a queued wait has not ended");
        let has_slept =
            wait.blocking.pops && wait.key_status != KeyStatus::NotAsked && !wait.is_late;
        if let Some(elements) = self.queues.unclaimed(&key, cache)
            && has_slept
            && self.fairness.try_yield(now, &key, elements)
        {
            return self.queues.skip(&key);
        }

        wait.woken = has_slept.then_some(now);
        let claim = self.queues.claim(key, wait.blocking.count);
        self.attempt(number, Some(claim));
    }

    /// Asks the cluster about a new wait that has found nothing here, and ends one whose time is
    /// over.
    fn confirm(&mut self, number: u64, cache: &Cache, applied: Index) {
        let Some(wait) = self
            .all
            .get(&number)
            .filter(|wait| wait.phase != Phase::Trying)
        else {
            return;
        };
        let is_empty = || !wait.keys.iter().any(|(key, _)| key.exists(cache));
        match wait.key_status {
            KeyStatus::NotAsked => self.ask_exists(number),
            KeyStatus::Asked => {}
            _ if !wait.is_late => {}
            KeyStatus::Exists(index) if applied < index || !is_empty() => {
                self.attempt(number, None)
            }
            KeyStatus::Exists(_) | KeyStatus::Empty => self.end_with(number, None),
        }
    }

    fn ask_exists(&mut self, number: u64) {
        let Some(wait) = self.all.get_mut(&number) else {
            return;
        };
        wait.key_status = KeyStatus::Asked;
        let keys = wait.blocking.keys.iter().cloned();
        let exists = wait.probe(["EXISTS".into()].into_iter().chain(keys).collect());
        self.ask(
            number,
            Purpose::Exists,
            Asked::Read(vec![exists]),
            NEVER_STALE,
        );
    }

    fn attempt(&mut self, number: u64, claim: Option<Claim>) {
        let Some(wait) = self.all.get_mut(&number) else {
            return;
        };
        if wait.phase == Phase::Queued {
            self.queues.remove(number, &wait.keys);
        }
        wait.phase = Phase::Trying;

        // Ignore the outstanding EXISTS, because the attempt's answer says more.
        if wait.key_status == KeyStatus::Asked {
            wait.key_status = KeyStatus::NotAsked;
        }
        let command = wait.command.clone();
        let after = wait.after;
        let asked = if wait.blocking.pops {
            Asked::Write(vec![Operation::Redis(command)])
        } else {
            Asked::Read(vec![Query::Redis(vec![command])])
        };
        self.ask(number, Purpose::Attempt(claim), asked, after);
    }

    /// Ends a wait with `reply`, or else with the nil of a timeout.
    fn end_with(&mut self, number: u64, reply: Option<Value>) {
        let wait = &self.all[&number];
        let reply = reply.as_ref().unwrap_or(&Value::NilArray);
        let reply = Answer::Reply(reply.encoded(Version::of(&wait.command)));
        let answers = Vec::from_iter((!wait.has_left && !wait.is_last_try).then_some(reply));
        self.end(number, Ok(answers), Index::ZERO);
    }

    fn end(&mut self, number: u64, answers: Answers, index: Index) {
        let Some(wait) = self.all.remove(&number) else {
            return;
        };
        if wait.phase == Phase::Queued {
            self.queues.remove(number, &wait.keys);
        }
        if let Some(until) = wait.until {
            self.timeouts.remove(&(until, number));
        }
        self.numbers.remove(&wait.connection);

        let written = if wait.blocking.pops {
            index
        } else {
            Index::ZERO
        };
        self.ended.push((wait.waiter, answers, written));
    }
}

impl<W> Wait<W> {
    /// Builds a read that this server sends by itself to learn about the awaited keys.
    fn probe(&self, words: Vec<Bytes>) -> Query {
        let mut command = self.command.clone();
        command.words = words.into();
        command.is_probe = true;
        Query::Redis(vec![command])
    }
}

/// Decodes a reply if it is short. A reply with an element may be long, and is not decoded.
fn short_reply(answer: &Answer) -> Option<Value> {
    match answer {
        Answer::Reply(reply) if reply.len() < SHORT_REPLY => Value::decode(&mut &reply[..]),
        _ => None,
    }
}
