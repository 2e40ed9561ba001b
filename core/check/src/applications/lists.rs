//! Checks lists to which clients append unique values. Each list has one order, which agrees with
//! real time. No value appears twice, no refused value appears, and a transaction or a script
//! appears whole or not at all.

use super::CheckResult;
use super::history::{Call, History, Moment, Op, Outcome, Reply};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(super) struct Lists {
    /// By value, the operation that appends it and its list.
    sent: BTreeMap<String, (usize, String)>,
    /// The values that clients have seen, by list and position, from 1.
    values: BTreeMap<(String, usize), String>,
    positions: BTreeMap<String, usize>,
    /// By list: the operations that have seen it, with its length after them.
    lengths: BTreeMap<String, Vec<(usize, usize)>>,
    /// When a client first saw a value of each operation that appends several.
    seen: BTreeMap<usize, Moment>,
}

impl Lists {
    pub(super) fn on_sent(&mut self, op: &Op) {
        for call in op.calls_of("RPUSH") {
            self.sent
                .insert(call.last_word().into(), (op.id, call.key().into()));
        }
    }

    pub(super) fn judge(&mut self, history: &History, op: &Op) -> CheckResult {
        if op.outcome == Outcome::Refused
            && let Some(call) = op
                .calls_of("RPUSH")
                .find(|push| self.positions.contains_key(push.last_word()))
        {
            return Err(format!(
                "{op} is refused, but {} has {}",
                call.key(),
                call.last_word()
            ));
        }

        for call in op
            .calls
            .iter()
            .filter(|call| op.is_done() && call.key().starts_with("list:"))
        {
            // Find the list's length before and after the call. Only database 0 has these lists.
            let (before, after) = match (call.name(), &call.reply) {
                (_, Reply::List(items)) if op.database != "0" && items.is_empty() => continue,
                _ if op.database != "0" => return Err(format!("{op} sees database 0")),
                ("RPUSH", &Reply::Number(length @ 1..)) => {
                    self.record_position(history, op, call, length as usize, call.last_word())?;
                    (length as usize - 1, length as usize)
                }
                ("LLEN", &Reply::Number(length)) => (length as usize, length as usize),
                ("LRANGE", Reply::List(items)) => {
                    for (value, position) in call.reply.texts().into_iter().zip(1..) {
                        self.record_position(history, op, call, position, value)?;
                    }
                    self.judge_order(history, op, call)?;
                    (items.len(), items.len())
                }
                (_, reply) => return Err(format!("{op} gets {reply:?}")),
            };
            self.judge_length(history, op, call, before)?;
            self.lengths
                .entry(call.key().into())
                .or_default()
                .push((op.id, after));
        }
        self.judge_atomicity(history, op)
    }

    /// Records that `value` is at `position` in the call's list, and checks that against what is
    /// known.
    fn record_position(
        &mut self,
        history: &History,
        op: &Op,
        call: &Call,
        position: usize,
        value: &str,
    ) -> CheckResult {
        let list = call.key();
        let seen = || format!("{op} finds {value} at place {position} of {list}");
        let Some((writer_id, _)) = self.sent.get(value).filter(|(_, to)| to == list) else {
            return Err(format!("{}, and no client has sent that", seen()));
        };
        let writer = &history[*writer_id];
        if writer.outcome == Outcome::Refused {
            return Err(format!("{}, but {writer} was refused", seen()));
        }
        if writer.connection == op.connection && writer.id > op.id {
            return Err(format!("{}, which its connection has sent later", seen()));
        }

        match self.positions.get(value) {
            Some(earlier) if *earlier == position => return Ok(()),
            Some(earlier) => return Err(format!("{}, which is also at place {earlier}", seen())),
            None => self.positions.insert(value.into(), position),
        };
        if writer.calls_of("RPUSH").count() > 1 {
            self.seen
                .entry(writer.id)
                .or_insert(op.ended.unwrap_or_default());
        }
        match self.values.insert((list.into(), position), value.into()) {
            Some(other) => Err(format!("{}, where {other} was", seen())),
            None => Ok(()),
        }
    }

    /// Checks that a connection's writes take effect in their order, also those whose outcome it
    /// has not learned.
    fn judge_order(&self, history: &History, op: &Op, read: &Call) -> CheckResult {
        let mut latest = BTreeMap::new();
        for value in read.reply.texts() {
            let (writer_id, _) = &self.sent[value];
            let writer = &history[*writer_id];
            if let Some(later) = latest.insert(writer.connection, writer.id)
                && later > writer.id
            {
                return Err(format!("{op} finds {writer} after {}", history[later]));
            }
        }
        Ok(())
    }

    /// Checks that a list of length `found` is no shorter than an earlier operation has left it.
    /// Within one operation, the length must be exactly what the previous call left.
    fn judge_length(&self, history: &History, op: &Op, call: &Call, found: usize) -> CheckResult {
        let observed = self
            .lengths
            .get(call.key())
            .map_or(&[][..], |observed| observed);
        let is_stale = op.may_be_stale && call.name() != "RPUSH";
        let contradicts = |(earlier, length): &&(usize, usize)| {
            let earlier = &history[*earlier];
            let wrote = || earlier.calls_of("RPUSH").next().is_some() && earlier.shows_in(op);
            found < *length
                && if is_stale {
                    wrote()
                } else {
                    earlier.precedes(op)
                }
        };

        let mismatch_within_op = observed
            .last()
            .filter(|(id, length)| *id == op.id && *length != found);
        match mismatch_within_op.or_else(|| observed.iter().find(contradicts)) {
            None => Ok(()),
            Some((earlier, length)) => Err(format!(
                "{op} finds {found} values in {}, after {} has left {length}",
                call.key(),
                history[*earlier]
            )),
        }
    }

    /// Checks atomicity: once a value of a transaction or script was seen, the other ones are there
    /// too.
    fn judge_atomicity(&self, history: &History, op: &Op) -> CheckResult {
        if !op.is_done() || op.database != "0" || op.may_be_stale {
            return Ok(());
        }
        let reads = op.calls_of("LRANGE");
        let reads = Vec::from_iter(reads.map(|call| (call.key(), call.reply.texts())));
        if reads.is_empty() {
            return Ok(());
        }

        for (writer, seen) in self.seen.iter().filter(|(writer, _)| **writer != op.id) {
            let has = |push: &Call| {
                let read = reads.iter().find(|(list, _)| *list == push.key());
                read.map(|(_, values)| values.contains(&push.last_word()))
            };
            let found = Vec::from_iter(history[*writer].calls_of("RPUSH").filter_map(has));
            if found.contains(&false) && (*seen < op.sent || found.contains(&true)) {
                return Err(format!("{op} sees only a part of {}", history[*writer]));
            }
        }
        Ok(())
    }
}
