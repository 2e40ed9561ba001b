//! The history of a key in a recording that has the commands of its clients.

use super::ROWS;
use crate::session::Session;
use flotilla_frame::cluster::key::Key;
use flotilla_frame::events::event_id;
use flotilla_frame::explain::cache::removal_text;
use flotilla_frame::model::{KeyHistory, KeyHistoryRow};
use flotilla_types::{Index, Instant};

/// Returns the items before the moment shown and after it, with one more than is shown on each
/// side.
fn around<T>(items: &[T], past: usize) -> &[T] {
    &items[past.saturating_sub(ROWS + 1)..items.len().min(past + ROWS + 1)]
}

/// Counts the items up to the last one that has happened. They are in log order, which is not quite
/// the order of their times.
fn count_past<T>(items: &[T], has_happened: impl Fn(&T) -> bool) -> usize {
    items.iter().rposition(has_happened).map_or(0, |at| at + 1)
}

impl Session {
    /// Returns a key's history from the recorded commands, or `None` if those are not available.
    /// Unlike in a simulation, each row tells how its command ended, whatever moment is shown.
    pub(super) fn recorded_key_history(&self, key: &Key) -> Option<KeyHistory> {
        let summary = &self.log.summary;
        let now = self.timeline.cursor();
        let commands = &summary.commands.all;
        if summary.commands.noted.is_empty() || summary.steps < self.timeline.head_step() {
            return None;
        }

        let ids =
            summary.in_log_order((0..commands.len()).filter(|id| commands[*id].is_about(key)));
        // A blocking command is listed when it took effect, after the commands that it waited for.
        let time = |id: usize| {
            if commands[id].blocks {
                summary.commands.place_in_log(id).0
            } else {
                commands[id].sent
            }
        };
        let mut rows = Vec::new();
        for &id in around(&ids, count_past(&ids, |id| time(*id) <= now)) {
            let row = summary.row(id);
            rows.push(KeyHistoryRow {
                sender: Some(row.sender),
                command: row.command,
                reply: row.reply,
                outcome: row.outcome,
                tone: row.tone,
                ..self.recorded_row(time(id), commands[commands[id].exec.unwrap_or(id)].entry)
            });
        }

        let removals = Vec::from_iter(
            summary
                .commands
                .removals
                .iter()
                .filter(|(_, _, removed)| removed.key == key.bytes),
        );
        let past_removals = removals.partition_point(|(time, ..)| *time <= now);
        for (time, index, removed) in around(&removals, past_removals) {
            let row = KeyHistoryRow {
                command: removal_text(removed.why).into(),
                outcome: format!("entry {index}"),
                ..self.recorded_row(*time, Some((*index, *time)))
            };
            rows.insert(count_past(&rows, |row| row.time <= time.0), row);
        }

        let past = count_past(&rows, |row| row.time <= now.0);
        Some(KeyHistory {
            about: self.about(key),
            has_earlier: past > ROWS,
            has_later: past + ROWS < rows.len(),
            rows: rows
                .drain(past.saturating_sub(ROWS)..rows.len().min(past + ROWS))
                .collect(),
        })
    }

    fn recorded_row(&self, time: Instant, entry: Option<(Index, Instant)>) -> KeyHistoryRow {
        let mut row = KeyHistoryRow {
            time: time.0,
            event: event_id(self.timeline.step_at(time), 0),
            ..KeyHistoryRow::default()
        };
        if let Some((index, applied)) = entry
            && applied <= self.timeline.cursor()
        {
            let records = &self.log.command_log.records;
            let later = records[records.partition_point(|record| record.time < applied)..].iter();
            if let Some(record) = later
                .take_while(|record| record.time == applied)
                .find(|record| record.index() == Some(index))
            {
                row.event = record.event;
                row.servers = self.servers_of((index, applied), time);
            }
        }
        row
    }
}
