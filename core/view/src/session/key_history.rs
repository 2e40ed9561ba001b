//! The history of one key around the moment shown: each request with its reply and its entry.

mod recorded;
#[cfg(test)]
mod tests;

use super::Session;
use flotilla_analysis::incidents::rounded_size;
use flotilla_cache::Operation;
use flotilla_frame::cluster::key::Key;
use flotilla_frame::commands::{AppliedEntry, Record, What};
use flotilla_frame::commands::{Command, Commands};
use flotilla_frame::explain::cache::{removal_text, told};
use flotilla_frame::explain::span;
use flotilla_frame::frame::stage::caches::{log_time, newest_state};
use flotilla_frame::model::{AppliedBy, KeyHistory, KeyHistoryRow, KeyName, Tone};
use flotilla_sim::{Answered, Node};
use flotilla_types::Instant;

/// How many rows are shown before the moment shown, and again after it.
const ROWS: usize = 12;
/// How many command log records are read on each side of the moment shown. It far exceeds `ROWS`,
/// because many requests can be open at once.
const RECORDS: usize = 600;
/// The size in bytes from which a value's size is mentioned.
const LARGE_VALUE: u64 = 1 << 10;

/// A request with the number of its command, or an entry that no known client asked for.
struct Row<'a> {
    first: &'a Record,
    command: Option<usize>,
    answer: Option<&'a Answered>,
}

/// Joins requests with their answers and entries. It skips the entries of requests from before
/// `since`, which would otherwise be matched with later requests.
fn join<'a>(records: &[&'a Record], since: Instant) -> (Vec<Row<'a>>, Commands) {
    let mut rows = Vec::<Row<'a>>::new();
    let mut commands = Commands::default();
    for &first in records {
        let command = match &first.what {
            What::Asked(client, request) => Some(commands.ask(first.time, *client, request)),
            What::Answered(client, answer) => {
                if let Some(id) = commands.answer(*client, answer)
                    && let Some(row) = rows.iter_mut().rfind(|row| row.command == Some(id))
                {
                    row.answer = Some(answer);
                }
                continue;
            }
            What::Applied(index, applied) => {
                let is_of_earlier_request =
                    applied.origin.is_some_and(|origin| origin.time < since);
                if is_of_earlier_request {
                    continue;
                }
                let has_request = commands.apply((*index, first.time), applied);
                if has_request {
                    continue;
                }
                None
            }
            _ => None,
        };
        rows.push(Row {
            first,
            command,
            answer: None,
        });
    }
    (rows, commands)
}

impl Session {
    #[must_use]
    pub fn key_history(&self, key: &KeyName) -> KeyHistory {
        let key = Key::named(key);
        let now = self.timeline.cursor();
        if let Some(history) = self.recorded_key_history(&key) {
            return history;
        }

        let command_log = &self.log.command_log.records;
        let (past, future) =
            command_log.split_at(command_log.partition_point(|record| record.time <= now));
        let mut records = Vec::from_iter(
            past.iter()
                .rev()
                .filter(|record| record.is_about(&key))
                .take(RECORDS),
        );
        records.reverse();
        // If older records were cut off, `join` must skip the entries of their requests.
        let since = if records.len() == RECORDS {
            records[0].time
        } else {
            Instant::ZERO
        };
        records.extend(
            future
                .iter()
                .filter(|record| record.is_about(&key))
                .take(RECORDS),
        );

        let (rows, mut commands) = join(&records, since);
        commands.settle(self.timeline.world(), self.log.summary.overtaken().min(now));
        let begun = rows.partition_point(|row| row.first.time <= now);
        let shown = &rows[begun.saturating_sub(ROWS)..rows.len().min(begun + ROWS)];
        KeyHistory {
            about: self.about(&key),
            rows: shown
                .iter()
                .map(|row| self.row_view(row, row.command.map(|id| &commands.all[id])))
                .collect(),
            has_earlier: begun > ROWS,
            has_later: begun + ROWS < rows.len(),
        }
    }

    fn about(&self, key: &Key) -> String {
        let world = self.timeline.world();
        let Some(server) = newest_state(world) else {
            return "No server is running".into();
        };
        let Some(cached) = key.get(server.cache) else {
            return "It doesn't exist at this moment".into();
        };
        let now = log_time(world.node(server.id), &server, self.timeline.cursor());
        let kind = match cached.size().saturating_sub(key.bytes.len() as u64) {
            bytes @ LARGE_VALUE.. => format!("{} of {}", cached.type_name(), rounded_size(bytes)),
            _ => cached.type_name().into(),
        };
        match (kind, cached.expires) {
            (kind, Some(end)) => format!("A {kind} that expires in {}", span(end.since(now))),
            (kind, None) => format!("A {kind}, without an expiry"),
        }
    }

    fn row_view(&self, row: &Row<'_>, command: Option<&Command>) -> KeyHistoryRow {
        let now = self.timeline.cursor();
        let first = row.first;
        let entry = command
            .map_or(first.index().zip(Some(first.time)), |command| command.entry)
            .filter(|(_, applied)| *applied <= now);
        let mut view = KeyHistoryRow {
            time: first.time.0,
            event: first.event,
            command: match &first.what {
                What::Asked(_, request) => Operation::from(&**request).to_string(),
                What::Applied(_, applied) => applied.operation.to_string(),
                What::Removed(_, removed) => removal_text(removed.why).into(),
                What::Answered(..) | What::Disconnected(_) => String::new(),
            },
            ..KeyHistoryRow::default()
        };

        if let Some(entry) = entry {
            view.servers = self.servers_of(entry, first.time);
            view.outcome = format!("entry {}", entry.0);
        }
        if let (What::Asked(client, _), Some(command)) = (&first.what, command) {
            view.client = Some(client.0);
            view.outcome = command.outcome(now);
            match row.answer.filter(|answer| answer.answered_at <= now) {
                Some(answer) => view.reply = told(answer).0,
                None if first.time <= now => view.reply = "waits".into(),
                None => {}
            }
            if command.is_lost(now) {
                view.tone = Tone::Warn;
            }
        }
        view
    }

    fn servers_of(&self, entry: AppliedEntry, since: Instant) -> Vec<AppliedBy> {
        let nodes = self.timeline.world().nodes().iter();
        nodes
            .map(|node| self.applied_by(node, entry, since))
            .collect()
    }

    fn applied_by(&self, node: &Node, entry: AppliedEntry, since: Instant) -> AppliedBy {
        let id = node.id();
        let now = self.timeline.cursor();
        let reached = self
            .log
            .command_log
            .reached(id, entry)
            .filter(|reached| reached.time <= now);

        let text = match reached {
            Some(reached) => {
                let after = span(reached.time.since(since));
                if reached.by_snapshot {
                    format!("{id} got it in a snapshot after {after}.")
                } else {
                    format!("{id} applied it after {after}.")
                }
            }
            None if node.is_unrecorded() => format!("{id} is not recorded."),
            None if node.state().is_none() => format!("{id} is down, and has not applied it."),
            None => format!("{id} has not applied it."),
        };
        AppliedBy {
            text,
            time: reached.map(|reached| reached.time.0),
        }
    }
}
