//! Checks job queues: at most one worker takes each job. A job whose push was acknowledged is lost
//! only by a pop without a reply, and never by BLMOVE. Without faults, no worker stays blocked
//! while a job is available.

use super::history::{Call, History, Op, Outcome, Topic};
use super::{CALM_DEADLINE, CheckResult};
use flotilla_types::Instant;
use std::collections::{BTreeMap, BTreeSet};

const POPS: [&str; 6] = ["BLPOP", "BRPOP", "BLMPOP", "BZPOPMIN", "BLMOVE", "LPOP"];
/// The queue from which BLMOVE moves jobs to the list `TAKEN`.
const MOVED: &str = "queue:moved";
const TAKEN: &str = "queue:taken";

#[derive(Clone, Debug, Default)]
pub(super) struct Jobs {
    all: BTreeMap<String, Job>,
}

/// One job. `push` and `taker` are the ids of operations in the history.
#[derive(Clone, Debug)]
struct Job {
    queue: String,
    push: usize,
    taker: Option<usize>,
    /// A client has taken or listed it.
    was_seen: bool,
}

fn pops(call: &Call) -> bool {
    POPS.contains(&call.name())
}

/// The pops of this queue that have no reply.
fn unanswered<'a>(history: &'a History, queue: &'a str) -> impl Iterator<Item = &'a Op> + Clone {
    let of_queue = move |call: &Call| pops(call) && call.words.iter().any(|word| word == queue);
    history.of(Topic::Jobs).filter(move |op| {
        matches!(op.outcome, Outcome::Open | Outcome::Unknown) && op.calls.iter().any(of_queue)
    })
}

/// Tells whether an unanswered `pop` may have taken the job of `push`. Without faults, a worker
/// that has left takes no job that is pushed much later.
fn may_take(pop: &Op, push: &Op, is_calm: bool) -> bool {
    !is_calm
        || pop
            .ended_at()
            .is_none_or(|ended| push.sent.time < ended + CALM_DEADLINE)
}

impl Jobs {
    pub(super) fn on_sent(&mut self, op: &Op) {
        for call in op.calls_of("RPUSH").chain(op.calls_of("ZADD")) {
            let job = Job {
                queue: call.key().into(),
                push: op.id,
                taker: None,
                was_seen: false,
            };
            self.all.insert(call.last_word().into(), job);
        }
    }

    pub(super) fn judge(&mut self, history: &History, op: &Op, is_calm: bool) -> CheckResult {
        let mut listed = BTreeSet::new();
        for call in &op.calls {
            for name in call.reply.texts() {
                let Some(job) = self.all.get_mut(name) else {
                    continue;
                };
                job.was_seen = true;
                let taker = job.taker.map(|taker| &history[taker]);
                if pops(call) {
                    job.taker = Some(op.id);
                } else if !listed.insert(name) {
                    return Err(format!("{op} lists the job {name} twice"));
                }
                let is_gone = |taker: &&Op| pops(call) || taker.precedes(op) && call.key() != TAKEN;
                if let Some(taker) = taker.filter(is_gone) {
                    return Err(format!("{op} gets the job {name}, which {taker} has taken"));
                }
            }
        }

        let is_refused = |job: &Job| job.was_seen && history[job.push].outcome == Outcome::Refused;
        if let Some((name, job)) = self.all.iter().find(|(_, job)| is_refused(job)) {
            return Err(format!(
                "the job {name} exists, but {} was refused",
                history[job.push]
            ));
        }
        if op.is_done() && op.calls_of("LRANGE").any(|call| call.key() == TAKEN) {
            self.judge_listing(history, op, &listed, is_calm)
        } else {
            Ok(())
        }
    }

    /// Checks that no job is lost, given that `op` has listed all queues at one moment.
    fn judge_listing(
        &self,
        history: &History,
        op: &Op,
        listed: &BTreeSet<&str>,
        is_calm: bool,
    ) -> CheckResult {
        let mut lost: BTreeMap<&str, usize> = BTreeMap::new();
        for (name, job) in &self.all {
            let push = &history[job.push];
            let is_moved = job.queue == MOVED;
            if listed.contains(&name[..]) || !push.precedes(op) || job.taker.is_some() && !is_moved
            {
                continue;
            }

            let takers = unanswered(history, &job.queue);
            // Each unanswered pop excuses one missing job, and a BLMPOP two.
            let max_jobs = |pop: &Op| 1 + pop.calls_of("BLMPOP").count();
            let lost = lost.entry(&job.queue).or_default();
            *lost += 1;
            if is_moved
                || !takers.clone().any(|pop| may_take(pop, push, is_calm))
                || *lost > takers.map(max_jobs).sum()
            {
                return Err(format!(
                    "{op} lacks the job {name}, which was acknowledged and not taken"
                ));
            }
        }
        Ok(())
    }

    /// Fails if a worker stays blocked although its queue has a job.
    pub(super) fn look(&self, history: &History, now: Instant) -> CheckResult {
        let is_old = |at: Instant| at + CALM_DEADLINE < now;
        let waiting = self.all.iter().filter(|(_, job)| job.taker.is_none());
        for (name, job) in waiting {
            let push = &history[job.push];
            if !push.is_done() || !push.ended_at().is_some_and(is_old) {
                continue;
            }
            let (abandoned, open): (Vec<_>, Vec<_>) =
                unanswered(history, &job.queue).partition(|pop| pop.ended.is_some());
            if let Some(pop) = open.iter().find(|pop| is_old(pop.sent.time))
                && open.iter().all(|pop| pop.calls[0].name() != "LPOP")
                && !abandoned.iter().any(|pop| may_take(pop, push, true))
            {
                return Err(format!(
                    "{pop} still waits, although the job {name} has been there for {CALM_DEADLINE}"
                ));
            }
        }
        Ok(())
    }
}
