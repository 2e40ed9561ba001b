//! Checks transactions: transfers keep the total of all accounts, and EXEC fails if a watched key
//! has changed.

use super::CheckResult;
use super::history::{Call, History, Op, Reply};

const ACCOUNTS: usize = 6;
const READS: [&str; 8] = [
    "GET", "HGET", "LINDEX", "SMEMBERS", "ZSCORE", "XRANGE", "PTTL", "WATCH",
];

fn reads(call: &Call) -> bool {
    READS.contains(&call.name())
}

/// Tells whether a call of a completed operation has changed `key`.
fn changes(call: &Call, key: &str) -> bool {
    let finds_nothing = call.name() == "DEL" && call.reply == Reply::Number(0);
    call.key() == key && !reads(call) && call.reply != Reply::Nil && !finds_nothing
}

/// Tells whether the operation has read all accounts.
pub(super) fn is_audit(op: &Op) -> bool {
    op.is_done() && op.calls.len() >= ACCOUNTS && op.calls.iter().all(reads)
}

/// Checks that an operation that reads all accounts finds a total of 0, with which they began.
pub(super) fn judge_total(op: &Op) -> CheckResult {
    if !is_audit(op) {
        return Ok(());
    }
    let amount = |call: &Call| call.reply.texts().pop().and_then(|text| text.parse().ok());
    let amounts = Vec::from_iter(op.calls.iter().map(|call| amount(call).unwrap_or(0_i64)));
    match amounts.iter().sum::<i64>() {
        0 => Ok(()),
        total => Err(format!(
            "{op} finds {amounts:?}, whose total is {total} and not 0"
        )),
    }
}

pub(super) fn judge_watch(history: &History, exec: &Op) -> CheckResult {
    if !exec.is_done() {
        return Ok(());
    }

    for watch in exec.watches.iter().map(|id| &history[*id]) {
        if !watch.is_done() {
            return Err(format!("{exec} is done, although its WATCH has failed"));
        }

        let keys = &watch.calls[0].words[1..];
        let is_between = |other: &&Op| watch.precedes(other) && other.precedes(exec);
        for other in history
            .of(watch.topic)
            .rev()
            .take_while(|op| op.id > watch.id)
            .filter(is_between)
        {
            let changed = |call: &Call| keys.iter().any(|key| changes(call, key));
            if other.calls.iter().any(changed) {
                return Err(format!(
                    "{exec} is done, although {other} has changed a watched key"
                ));
            }

            // The transaction must read the same values of watched keys as `other` did. This also
            // catches a key that has expired, which no write shows.
            let first_reads = exec.calls.iter().take_while(|call| reads(call));
            for read in first_reads.filter(|read| keys.iter().any(|key| key == read.key())) {
                let differs = |call: &&Call| call.words == read.words && call.reply != read.reply;
                if let Some(call) = other.calls.iter().find(differs)
                    && !other.may_be_stale
                {
                    return Err(format!(
                        "{exec} is done, although the watched {} has changed from {:?} to {:?}",
                        read.key(),
                        call.reply,
                        read.reply
                    ));
                }
            }
        }
    }
    Ok(())
}
