//! Searches the commands that clients sent during a run, and builds a row of the playground's list
//! for each.

use super::command_text::{line, reply_text, values};
use super::{Summary, ranked};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::commands::Command;
use flotilla_frame::model::{LatestWrite, SentList, SentQuery, SentRow, SeriesView, Tone};
use flotilla_types::Instant;
use std::cmp::Reverse;

/// About how many characters of a command or a reply a row shows.
const MAX_CHARS: usize = 300;
const MAX_CALLS: usize = 40;

/// How well a search word matches. `job:17` is a part of `job:170`, and whole in `{"id":"job:17"}`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Match {
    None,
    Part,
    Whole,
}

pub(super) fn find_in(text: &[u8], wanted: &[u8]) -> Match {
    let is_border = |at: usize| {
        text.get(at)
            .is_none_or(|byte| !byte.is_ascii_alphanumeric())
    };
    let occurrences = text
        .windows(wanted.len())
        .zip(0usize..)
        .filter(|(window, _)| window.eq_ignore_ascii_case(wanted));
    let matches = occurrences.map(|(_, at)| {
        // At the start, the index wraps out of range, which counts as a border.
        if is_border(at.wrapping_sub(1)) && is_border(at + wanted.len()) {
            Match::Whole
        } else {
            Match::Part
        }
    });
    matches.max().unwrap_or(Match::None)
}

/// Searches the values of the command's reply, even a lost one. RESP's length prefixes don't
/// match.
pub(super) fn find_in_reply(command: &Command, wanted: &[u8]) -> Match {
    let replies = command.reply.iter().chain(&command.result);
    let likely = replies.filter(|reply| find_in(reply, wanted) > Match::None);
    let found = likely
        .flat_map(|reply| values(reply, usize::MAX))
        .map(|value| find_in(value.as_bytes(), wanted));
    found.max().unwrap_or(Match::None)
}

impl Summary {
    /// Returns a page of the commands that match a query. Parts of words count only if no command
    /// has the whole ones, and a part of a number never does.
    pub fn list(&self, query: &SentQuery, shown: Instant) -> SentList {
        let commands = &self.commands.all;
        let mut ids = match query.incident {
            Some((at, how)) => self.incidents.get(at).map_or(Vec::new(), |incident| {
                ranked(incident.affected(how).map(|id| (id as u64, id)).collect())
            }),
            None => Vec::from_iter(0..commands.len()),
        };
        ids.retain(|id| {
            query
                .connection
                .is_none_or(|connection| connection == commands[*id].connection)
        });

        for wanted in query.text.split_whitespace() {
            let matches = Vec::from_iter(
                ids.iter()
                    .map(|id| self.find(&commands[*id], wanted.as_bytes())),
            );
            let min_match = if wanted.ends_with(|letter: char| letter.is_ascii_digit()) {
                Match::Whole
            } else {
                Match::Part
            };
            let best = matches.iter().copied().fold(min_match, Match::max);
            ids = ids
                .into_iter()
                .zip(matches)
                .filter(|(_, found)| *found == best)
                .map(|(id, _)| id)
                .collect();
        }

        let past = ids.partition_point(|id| commands[*id].sent <= shown);
        let mut around = past.saturating_sub(query.limit / 2);
        let mut whereabouts = Vec::new();
        if !query.text.trim().is_empty() && query.limit > 0 {
            ids = self.in_log_order(ids);
            whereabouts = self.whereabouts(query.text.trim(), &ids);
        }
        if query.slowest_first {
            // Blocking commands wait on purpose and belong last.
            let rank = |command: &Command| (command.blocks, Reverse(command.took(self.now)));
            ids = ranked(ids.iter().map(|id| (rank(&commands[*id]), *id)).collect());
            around = 0;
        }

        let skipped = query
            .skip
            .unwrap_or(around)
            .min(ids.len().saturating_sub(query.limit));
        SentList {
            rows: ids[skipped..]
                .iter()
                .take(query.limit)
                .map(|id| self.row(*id))
                .collect(),
            skipped,
            total: ids.len(),
            whereabouts,
        }
    }

    pub fn in_log_order(&self, ids: impl IntoIterator<Item = usize>) -> Vec<usize> {
        let mut sort_keys =
            Vec::from_iter(ids.into_iter().map(|id| self.commands.place_in_log(id)));
        sort_keys.sort_unstable();
        sort_keys.into_iter().map(|(_, _, id)| id).collect()
    }

    fn find(&self, command: &Command, wanted: &[u8]) -> Match {
        let connection = &self.commands.connections[command.connection];
        let words = command
            .words
            .iter()
            .chain(command.calls().flatten())
            .map(|word| find_in(word, wanted));
        let is_sender = [&connection.name, &connection.address]
            .iter()
            .any(|sender| sender.as_bytes() == wanted);
        words.chain([find_in_reply(command, wanted)]).fold(
            if is_sender { Match::Whole } else { Match::None },
            Match::max,
        )
    }

    /// Raises each point of the charts "Clients' wait" and "Time to answer" to the longest wait of
    /// a recorded command, in milliseconds. The charts time a request only from when a replica gets
    /// it, but a recording of clients' commands and replies has the whole wait.
    pub fn add_waits(&self, series: &mut SeriesView) {
        if self.commands.noted.is_empty() {
            return;
        }

        for command in self.commands.all.iter().filter(|command| !command.blocks) {
            let server = self.commands.connections[command.connection].server;
            let Some((server, ended)) = server.zip(command.ended) else {
                continue;
            };
            let span = series.until.partition_point(|until| *until < ended.0);
            let wait_ms = command.took(self.now).0 as f64 / 1e3;
            for chart in &mut series.charts {
                let row = match chart.id.as_str() {
                    "wait" => 0,
                    "answer" => server.0 as usize - 1,
                    _ => continue,
                };
                if let Some(longest) = chart.servers[row].get_mut(span) {
                    *longest = Some(longest.unwrap_or(0.0).max(wait_ms));
                }
            }
        }
    }

    pub fn latest_write(&self) -> Option<LatestWrite> {
        self.commands.latest_write.map(|(id, at)| LatestWrite {
            row: self.row(id),
            applied_at: at.0,
        })
    }

    pub fn row(&self, id: usize) -> SentRow {
        let command = &self.commands.all[id];
        // A command in a transaction shares the outcome of its EXEC.
        let write = &self.commands.all[command.exec.unwrap_or(id)];
        let reply = match (&command.reply, &command.result, command.ended) {
            // `result` is kept only until the client gets a reply. So this command was applied, but
            // its client never learned the result.
            (_, Some(result), Some(_)) => format!("lost: {}", reply_text(result, MAX_CHARS)),
            (Some(reply), ..) => reply_text(reply, MAX_CHARS),
            (None, _, Some(_)) => "no reply".into(),
            (None, _, None) => "waits".into(),
        };
        let mut calls = Vec::from_iter(
            command
                .calls()
                .take(MAX_CALLS)
                .map(|call| line(call, &[], MAX_CHARS)),
        );
        if let more @ 1.. = command.calls().count() - calls.len() {
            calls.push(format!("and {more} more"));
        }

        let has_failed = write.is_uncertain() || command.error().is_some();
        SentRow {
            id,
            time: command.sent.0,
            took: command.took(self.now).0,
            connection: command.connection,
            sender: self.commands.sender_of(id).into(),
            server: self.commands.connections[command.connection]
                .server
                .map(|server| server.0),
            command: if command.words.is_empty() {
                "(sent before the recording)".into()
            } else {
                line(&command.words, &command.lengths, MAX_CHARS)
            },
            key: command.keys().first().map(Key::name),
            calls,
            reply,
            outcome: write.outcome(Instant(u64::MAX)),
            tone: if has_failed { Tone::Warn } else { Tone::Plain },
            blocks: command.blocks,
        }
    }
}
