//! The history of one key around the moment shown: each request with its reply and its entry.
//!
//! An entry doesn't name its client. It belongs to the request whose answer names it, or else to the latest equal
//! request that may have been applied.

mod recorded;
#[cfg(test)]
mod tests;

use super::Session;
use crate::explain::cache::{removal_text, told};
use crate::explain::span;
use crate::journal::{Record, What};
use crate::key::{Key, requests};
use crate::model::{AppliedBy, KeyHistory, KeyHistoryRow, KeyName, Tone};
use crate::stage::{caches::newest, command_of};
use flotilla_cache::Operation;
use flotilla_sim::{Answered, Node, OperationResult, Payload};
use flotilla_types::{Index, Instant};

/// Before the moment shown, and again after it.
const ROWS: usize = 12;
/// The same for the records from which they are made. Many requests can be open at once.
const RECORDS: usize = 600;

struct Row<'a> {
    first: &'a Record,
    command: String,
    answer: Option<&'a Answered>,
    entry: Option<&'a Record>,
}

impl Row<'_> {
    /// How likely this request has led to an entry with the same command. None if it can't have.
    fn fit(&self, index: Index, applied: Instant) -> Option<u8> {
        if self.entry.is_some() || self.first.time > applied {
            return None;
        }
        match self.answer.map(|it| &it.result) {
            Some(
                OperationResult::Applied { index: told, .. }
                | OperationResult::Found { index: told, .. },
            ) => {
                // A request that was sent twice is answered by its later entry.
                (*told >= index.0).then_some(if *told == index.0 { 2 } else { 0 })
            }
            Some(OperationResult::GivenUp {
                may_have_been_applied,
            }) => may_have_been_applied.then_some(1),
            _ => self
                .answer
                .is_none_or(|it| it.answered_at >= applied)
                .then_some(0),
        }
    }
}

fn rows<'a>(records: &[&'a Record]) -> Vec<Row<'a>> {
    let mut rows: Vec<Row<'a>> = Vec::new();
    let row = |first, command, entry| Row {
        first,
        command,
        answer: None,
        entry,
    };
    for &record in records {
        match &record.what {
            What::Asked(_, request) => {
                rows.push(row(record, Operation::from(&**request).to_string(), None))
            }
            What::Answered(answer) => {
                let asked = |it: &&mut Row<'_>| {
                    matches!(&it.first.what, What::Asked(_, it) if *it == answer.operation)
                        && it.first.time == answer.invoked_at
                        && it.answer.is_none()
                };
                if let Some(row) = rows.iter_mut().find(asked) {
                    row.answer = Some(answer);
                }
            }
            What::Removed(_, removed) => {
                rows.push(row(record, removal_text(removed.why).into(), Some(record)))
            }
            What::Applied(..) => {}
        }
    }
    for &record in records {
        if let What::Applied(index, operation) = &record.what {
            let command = operation.to_string();
            let equal = rows.iter_mut().filter(|it| it.command == command);
            let fits = equal.filter_map(|it| Some((it.fit(*index, record.time)?, it)));
            match fits.max_by_key(|it| it.0) {
                Some((_, request)) => request.entry = Some(record),
                None => rows.push(row(record, command, Some(record))),
            }
        }
    }
    rows.sort_by_key(|it| it.first.event);
    rows
}

impl Session {
    #[must_use]
    pub fn key_history(&self, key: &KeyName) -> KeyHistory {
        let (key, now) = (Key::named(key), self.timeline.cursor());
        if let Some(history) = self.recorded_key_history(&key) {
            return history;
        }
        let all = &self.log.journal.records;
        let (past, future) = all.split_at(all.partition_point(|it| it.time <= now));
        let mut records = Vec::from_iter(
            past.iter()
                .rev()
                .filter(|it| it.is_about(&key))
                .take(RECORDS),
        );
        records.reverse();
        records.extend(future.iter().filter(|it| it.is_about(&key)).take(RECORDS));
        let rows = rows(&records);
        let begun = rows.partition_point(|it| it.first.time <= now);
        let shown = &rows[begun.saturating_sub(ROWS)..rows.len().min(begun + ROWS)];
        KeyHistory {
            about: self.about(&key),
            rows: shown.iter().map(|row| self.row_view(row)).collect(),
            has_earlier: begun > ROWS,
            has_later: begun + ROWS < rows.len(),
        }
    }

    fn about(&self, key: &Key) -> String {
        let world = self.timeline.world();
        let Some(replica) = newest(world) else {
            return "No server is running".into();
        };
        let Some(entry) = key.get(replica.cache()) else {
            return "It doesn't exist at this moment".into();
        };
        let clock = world.node(replica.raft().id()).clock();
        let now = replica.log_time(clock.at(self.timeline.cursor()));
        match (entry.type_name(), entry.expires) {
            (kind, Some(end)) => format!("A {kind} that expires in {}", span(end.since(now))),
            (kind, None) => format!("A {kind}, without an expiry"),
        }
    }

    fn row_view(&self, row: &Row<'_>) -> KeyHistoryRow {
        let (now, first) = (self.timeline.cursor(), row.first);
        let mut view = KeyHistoryRow {
            time: first.time.0,
            event: first.event,
            command: row.command.clone(),
            ..KeyHistoryRow::default()
        };
        let entry = row.entry.filter(|it| it.time <= now);
        if let Some((entry, index)) = entry.zip(entry.and_then(Record::index)) {
            let nodes = self.timeline.world().nodes().iter();
            view.servers = nodes
                .map(|node| self.applied_by(node, entry, first.time))
                .collect();
            view.outcome = format!("entry {index}");
        }
        let What::Asked(client, request) = &first.what else {
            return view;
        };
        view.client = Some(client.0);
        let Some(answer) = row.answer.filter(|it| it.answered_at <= now) else {
            view.reply = if first.time <= now { "waits" } else { "" }.into();
            return view;
        };
        view.reply = told(&answer.result).0;
        let unknown_to_client = match (&answer.result, entry) {
            _ if !request.writes() => None,
            (OperationResult::GivenUp { .. }, Some(_)) => {
                Some(format!("{}: applied, reply lost", view.outcome))
            }
            (OperationResult::Refused(_), _) | (_, Some(_)) => None,
            (_, None) if self.may_be_applied(row, answer) => Some("not applied so far".into()),
            (_, None) => Some("never applied".into()),
        };
        if let Some(outcome) = unknown_to_client {
            (view.outcome, view.tone) = (outcome, Tone::Warn);
        }
        view
    }

    /// Once a leader has committed an entry of its term, what its log lacks can only come by a message.
    fn may_be_applied(&self, row: &Row<'_>, answer: &Answered) -> bool {
        if matches!(
            answer.result,
            OperationResult::GivenUp {
                may_have_been_applied: false
            }
        ) {
            return false;
        }
        let world = self.timeline.world();
        let Some(leader) = world.leader().and_then(|id| world.node(id).replica()) else {
            return true;
        };
        let (log, applied) = (leader.raft().log(), leader.applied());
        let mut open = log
            .range(applied.index, log.last().index)
            .filter_map(command_of);
        let mut messages = world.network().in_flight();
        row.entry.is_some()
            || applied.term != leader.term()
            || open.any(|it| {
                requests(&it)
                    .iter()
                    .any(|one| one.to_string() == row.command)
            })
            || messages.any(|it| {
                matches!(it.payload, Payload::Request(_)) && it.sent_at <= answer.answered_at
            })
            || world
                .nodes()
                .iter()
                .any(|node| node.input_queue().waiting() > 0)
    }

    fn applied_by(&self, node: &Node, entry: &Record, since: Instant) -> AppliedBy {
        let (id, now) = (node.id(), self.timeline.cursor());
        let reached = self
            .log
            .journal
            .reached(id, entry)
            .filter(|it| it.time <= now);
        let text = match reached.map(|it| (it.by_snapshot, span(it.time.since(since)))) {
            Some((true, after)) => format!("{id} got it in a snapshot after {after}."),
            Some((false, after)) => format!("{id} applied it after {after}."),
            None if node.is_unrecorded() => format!("{id} is not recorded."),
            None if node.replica().is_none() => format!("{id} is down, and has not applied it."),
            None => format!("{id} has not applied it."),
        };
        AppliedBy {
            text,
            time: reached.map(|it| it.time.0),
        }
    }
}
