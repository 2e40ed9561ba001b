//! Checks that each command gets one reply. Without faults, the reply comes soon, however many
//! other commands are sent meanwhile, and each idle worker gets a share of the jobs.

use super::history::{Call, History, HistoryEvent, Op, Reply, Topic};
use super::{CALM_DEADLINE, CheckResult};
use flotilla_sim::ClosedBy;
use flotilla_types::{Duration, Instant};
use std::collections::BTreeMap;

/// Once this many jobs were taken, each idle worker must have got at least a tenth of them.
const SHARED_JOBS: usize = 150;

/// Tells whether `op` may block. The keys `own:…` get their element from the command before, so
/// only a fault lets their pop wait.
fn may_block(history: &History, op: &Op, is_calm: bool) -> bool {
    let is_pushed = || history.before(op).next().is_some_and(Op::is_done);
    let blocks = op.calls.first().filter(|call| call.blocks());
    blocks.is_some_and(|call| !(is_calm && call.key().starts_with("own:") && is_pushed()))
}

/// Tells whether the error of `op` is one that an application must expect.
fn is_expected(op: &Op, is_calm: bool) -> bool {
    let has = |words: &[&str]| words.iter().any(|word| op.error.contains(word));
    if has(&["CLUSTERDOWN", "UNCERTAIN"]) {
        !is_calm
    } else if op.is_random() {
        !has(&["unexpected answer", "not RESP2"])
    } else if has(&["NOGROUP"]) {
        // Creating the group may have failed. A consumer waits only after it has found the group,
        // so a blocking call must not get this error.
        !op.calls.iter().any(Call::blocks)
    } else {
        has(&[
            "BUSYGROUP",
            "OOM",
            "EXECABORT",
            "units of work",
            "no such key",
        ])
    }
}

fn judge_reply(history: &History, op: &Op, is_calm: bool) -> CheckResult {
    if !op.error.is_empty() && !is_expected(op, is_calm) {
        return Err(format!("{op} gets {}", op.error));
    }

    let [call] = &op.calls[..] else {
        return Ok(());
    };
    if call.name() != "PING" && call.reply.texts() == ["PONG"] {
        return Err(format!("{op} gets the reply of another command"));
    }

    if op.is_done() && call.blocks() && call.reply == Reply::Nil && !op.is_random() {
        let seconds = call.seconds_to_block();

        // A server's clock may be fast, so demand only 98% of the timeout, in microseconds. A
        // timeout of 0 never ends.
        let earliest = op.sent.time + Duration((seconds * 980_000.0) as u64);
        let is_clock_right = history.clock_wrong_at.get(&op.client) < Some(&op.sent.time);
        if seconds == 0.0 || (is_clock_right && op.ended_at() < Some(earliest)) {
            return Err(format!("{op} gets nil before its timeout"));
        }
    }
    Ok(())
}

pub(super) fn judge(history: &History, history_event: &HistoryEvent, is_calm: bool) -> CheckResult {
    match *history_event {
        HistoryEvent::Unasked(ref reply) => {
            Err(format!("a client gets {reply:?}, and has asked nothing"))
        }
        HistoryEvent::Ended(op) => judge_reply(history, &history[op], is_calm),
        HistoryEvent::Closed {
            by: ClosedBy::Server,
            unanswered: Some(op),
            ..
        } if !may_block(history, &history[op], is_calm) => Err(format!(
            "the server closes the connection, and {} gets no reply",
            history[op]
        )),
        HistoryEvent::Closed {
            by: ClosedBy::CutOff(why),
            ..
        } if is_calm => Err(format!("a subscriber is closed: {why}")),
        _ => Ok(()),
    }
}

pub(super) fn look(history: &History, now: Instant) -> CheckResult {
    for connection in history
        .open
        .values()
        .filter(|connection| connection.since + CALM_DEADLINE < now)
    {
        let oldest = connection
            .pending
            .iter()
            .flatten()
            .next()
            .map(|op| &history[*op]);
        if let Some(op) = oldest.filter(|op| !may_block(history, op, true)) {
            return Err(format!(
                "{op} has no reply after {CALM_DEADLINE}, and nothing has failed"
            ));
        }
    }
    Ok(())
}

pub(super) fn judge_shares(history: &History) -> CheckResult {
    let mut shares = BTreeMap::new();
    for pop in history
        .of(Topic::Shares)
        .filter(|op| op.calls[0].name() == "BLPOP")
    {
        *shares.entry(pop.client).or_insert(0) += usize::from(pop.is_done());
    }
    let total: usize = shares.values().sum();
    match shares
        .iter()
        .find(|(_, share)| total >= SHARED_JOBS && **share * 10 < total)
    {
        Some((client, share)) => Err(format!(
            "the idle worker of {client} has got {share} of {total} jobs"
        )),
        None => Ok(()),
    }
}
