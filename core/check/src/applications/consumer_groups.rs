//! Checks that a stream's consumer group delivers each job once as a new one, and keeps it pending
//! until it is acknowledged. Without faults, no job is claimed early, and no consumer stays blocked
//! while a job is available.

use super::history::{Call, History, Op, Outcome, Reply, Topic};
use super::{CALM_DEADLINE, CheckResult};
use flotilla_types::{Duration, Instant};
use std::collections::{BTreeMap, BTreeSet};

/// This consumer reads only in transactions that fail.
const UNDONE: &str = "undone";

/// The ID of a stream entry: milliseconds and sequence.
type Id = (u64, u64);

#[derive(Clone, Debug, Default)]
pub(super) struct ConsumerGroups {
    jobs: BTreeMap<Id, Job>,
    ids: BTreeMap<String, Id>,
}

/// One entry of the stream. Its numbers are the ids of operations in the history.
#[derive(Clone, Debug, Default)]
struct Job {
    name: String,
    added: Option<usize>,
    /// The read that got the job as a new entry.
    delivered: Option<usize>,
    /// Each XACK that was sent, and the one that has counted it.
    acknowledgements: Vec<usize>,
    acknowledged: Option<usize>,
}

fn id(text: &str) -> Option<Id> {
    let (milliseconds, sequence) = text.split_once('-')?;
    Some((milliseconds.parse().ok()?, sequence.parse().ok()?))
}

fn ids(reply: &Reply) -> BTreeSet<Id> {
    reply.texts().into_iter().filter_map(id).collect()
}

fn reads_new(call: &Call) -> bool {
    call.name() == "XREADGROUP" && call.last_word() == ">"
}

impl Job {
    /// Tells whether an operation other than `except` has acknowledged the job, or may have.
    fn may_be_acknowledged(&self, history: &History, except: &Op) -> bool {
        let is_unanswered = |ack: &usize| {
            *ack != except.id && matches!(history[*ack].outcome, Outcome::Open | Outcome::Unknown)
        };
        self.acknowledged.is_some() || self.acknowledgements.iter().any(is_unanswered)
    }

    fn judge_delivery(
        &mut self,
        history: &History,
        op: &Op,
        call: &Call,
        is_calm: bool,
    ) -> CheckResult {
        let name = &self.name;
        let first = self.delivered.map(|first| &history[first]);
        if self
            .acknowledged
            .is_some_and(|ack| history[ack].precedes(op))
        {
            return Err(format!("{op} gets the job {name}, which was acknowledged"));
        }

        // Log time may advance in steps, so only half of the idle time is demanded. Word 4 of
        // XAUTOCLAIM is that time in milliseconds.
        let is_early = |first: &Op| {
            let idle = Duration::millis(call.word(4).parse().unwrap_or(0) / 2);
            is_calm && call.name() == "XAUTOCLAIM" && op.ended_at() < Some(first.sent.time + idle)
        };
        if let Some(first) = first.filter(|first| reads_new(call) || is_early(first)) {
            return Err(format!("{op} gets the job {name}, which {first} has got"));
        }

        if reads_new(call) {
            self.delivered = Some(op.id);
        }
        Ok(())
    }

    fn judge_acknowledgement(&mut self, history: &History, op: &Op, reply: &Reply) -> CheckResult {
        let is_right = match reply {
            Reply::Number(1) => self.acknowledged.replace(op.id).is_none(),
            _ => self.may_be_acknowledged(history, op),
        };
        is_right.then_some(()).ok_or_else(|| {
            format!(
                "{op} gets {reply:?}, but exactly one XACK counts the job {}",
                self.name
            )
        })
    }
}

impl ConsumerGroups {
    pub(super) fn on_sent(&mut self, op: &Op) {
        for id in op.calls_of("XACK").filter_map(|call| id(call.last_word())) {
            self.jobs
                .entry(id)
                .or_default()
                .acknowledgements
                .push(op.id);
        }
    }

    /// Returns the job with the ID `text`. Fails unless IDs and names correspond one to one.
    fn job(&mut self, op: &Op, text: &str, name: &str) -> Result<&mut Job, String> {
        let wrong = || format!("{op} sees the job {name} under the wrong id {text}");
        let id = id(text).ok_or_else(wrong)?;
        let job = self.jobs.entry(id).or_default();
        if job.name.is_empty() {
            job.name = name.into();
        }
        let is_same = *self.ids.entry(name.into()).or_insert(id) == id && job.name == name;
        is_same.then_some(job).ok_or_else(wrong)
    }

    pub(super) fn judge(&mut self, history: &History, op: &Op, is_calm: bool) -> CheckResult {
        if !op.is_done() {
            return Ok(());
        }
        for call in &op.calls {
            let texts = call.reply.texts();
            if texts.contains(&UNDONE) {
                return Err(format!("{op} shows a delivery that was undone"));
            }
            // In a reply, an entry is its ID, the field "job", and the job's name.
            for entry in texts.windows(3).filter(|words| words[1] == "job") {
                let job = self.job(op, entry[0], entry[2])?;
                if call.name() != "XRANGE" {
                    job.judge_delivery(history, op, call, is_calm)?;
                }
            }
            match (call.name(), id(call.last_word())) {
                ("XADD", _) => self.job(op, &texts.concat(), call.last_word())?.added = Some(op.id),
                ("XACK", Some(id)) => self.jobs.entry(id).or_default().judge_acknowledgement(
                    history,
                    op,
                    &call.reply,
                )?,
                _ => {}
            }
        }
        self.judge_listing(history, op)
    }

    /// Checks that every job is where it belongs, if `op` has listed the group's position, its
    /// pending entries and the stream at one moment.
    fn judge_listing(&self, history: &History, op: &Op) -> CheckResult {
        let listed = |name: &str| Some(ids(&op.calls_of(name).next()?.reply));
        let [Some(position), Some(pending), Some(stored)] =
            ["XINFO", "XPENDING", "XRANGE"].map(listed)
        else {
            return Ok(());
        };

        let is_before =
            |other: Option<usize>| other.is_some_and(|other| history[other].precedes(op));
        for (id, job) in &self.jobs {
            let is_new = Some(id) > position.first();
            let is_kept = stored.contains(id) && (is_new || pending.contains(id));
            let wrong = if is_new && is_before(job.delivered) {
                "as new, although it was delivered"
            } else if pending.contains(id) && is_before(job.acknowledged) {
                "as pending, although it was acknowledged"
            } else if !is_kept && is_before(job.added) && !job.may_be_acknowledged(history, op) {
                "neither as new nor as pending, and no worker has acknowledged it"
            } else {
                continue;
            };
            return Err(format!("{op} shows the job {} {wrong}", job.name));
        }
        Ok(())
    }

    /// Fails if a consumer stays blocked although a job is available.
    pub(super) fn look(&self, history: &History, now: Instant) -> CheckResult {
        let is_old = |at: Instant| at + CALM_DEADLINE < now;
        let reads = history
            .of(Topic::Groups)
            .filter(|op| op.calls.iter().any(reads_new));
        let Some(sleeper) = reads
            .clone()
            .find(|op| op.outcome == Outcome::Open && is_old(op.sent.time))
        else {
            return Ok(());
        };

        let last_left = reads
            .filter(|op| op.outcome == Outcome::Unknown)
            .filter_map(Op::ended_at)
            .max();
        let is_waiting = |job: &&Job| {
            if job.delivered.is_some() {
                return false;
            }
            let added = job.added.map(|added| &history[added]);
            // A consumer that left without a reply may have got the job, so count only jobs that
            // were added well after the last one left.
            added.is_some_and(|added| {
                added.ended_at().is_some_and(is_old)
                    && last_left.is_none_or(|left| left + CALM_DEADLINE < added.sent.time)
            })
        };
        match self.jobs.values().find(is_waiting) {
            Some(job) => Err(format!(
                "{sleeper} still waits, although the job {} has been there for {CALM_DEADLINE}",
                job.name
            )),
            None => Ok(()),
        }
    }
}
