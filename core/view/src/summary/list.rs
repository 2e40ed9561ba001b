//! Searches the commands, and shows each in a row.

use super::{Summary, ranked};
use crate::journal::commands::Command;
use crate::key::Key;
use crate::model::{KeyName, LatestWrite, SentList, SentQuery, SentRow, SeriesView, Tone};
use bytes::Bytes;
use flotilla_cache::{Operation, RedisCommand};
use flotilla_types::Instant;

const LETTERS: usize = 300;
const MAX_CALLS: usize = 40;

fn shortened(mut text: String, letters: usize) -> String {
    if let Some((at, _)) = text.char_indices().nth(letters) {
        text.replace_range(at.., "…");
    }
    text
}

fn word_text(word: &[u8]) -> String {
    match core::str::from_utf8(word) {
        Ok(text) if !text.contains(|it: char| it.is_control() && !it.is_whitespace()) => {
            text.into()
        }
        _ => word.escape_ascii().to_string(),
    }
}

/// A script's source or hash is cut, so that its keys are seen.
pub(super) fn line(words: &[Bytes], letters: usize) -> String {
    let shown = words.iter().take(letters).enumerate().map(|(at, word)| {
        let most = match &words[0].to_ascii_lowercase()[..] {
            b"eval" | b"eval_ro" if at == 1 => 40,
            b"evalsha" | b"evalsha_ro" if at == 1 => 8,
            _ => letters,
        };
        match shortened(word_text(word), most) {
            text if text.is_empty() || text.contains(char::is_whitespace) => format!("\"{text}\""),
            text => text,
        }
    });
    shortened(Vec::from_iter(shown).join(" "), letters)
}

/// The values of a reply in RESP, which may be cut.
fn values(mut reply: &[u8]) -> Vec<String> {
    let mut all = Vec::new();
    while let [kind, rest @ ..] = reply
        && all.len() < LETTERS
    {
        let head = rest.split(|byte| *byte == b'\r').next().unwrap_or(rest);
        reply = rest.get(head.len() + 2..).unwrap_or_default();
        match (kind, flotilla_redis::number(head)) {
            (b'_', _) | (b'$' | b'*', Some(-1)) => all.push("(nil)".into()),
            (b'*' | b'%' | b'~' | b'>', count) => {
                all.extend((count == Some(0)).then(|| "(empty)".into()))
            }
            (b'$' | b'=', Some(len)) => {
                let value = reply.get(..len as usize).unwrap_or(reply);
                all.push(format!("\"{}\"", word_text(value)));
                reply = reply.get(value.len() + 2..).unwrap_or_default();
            }
            _ => all.push(word_text(head)),
        }
    }
    all
}

fn reply_text(reply: &[u8]) -> String {
    shortened(values(reply).join(", "), LETTERS)
}

/// `job:17` is a part of `job:170`, and whole in `{"id":"job:17"}`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Match {
    None,
    Part,
    Whole,
}

fn find_in(text: &[u8], wanted: &[u8]) -> Match {
    let is_border = |at: usize| {
        text.get(at)
            .is_none_or(|byte| !byte.is_ascii_alphanumeric())
    };
    let places = text
        .windows(wanted.len())
        .zip(0usize..)
        .filter(|(it, _)| it.eq_ignore_ascii_case(wanted));
    let how = places.map(|(_, at)| {
        if is_border(at.wrapping_sub(1)) && is_border(at + wanted.len()) {
            Match::Whole
        } else {
            Match::Part
        }
    });
    how.max().unwrap_or(Match::None)
}

impl Command {
    /// Also if only a call of its script names the key.
    pub(crate) fn is_about(&self, key: &Key) -> bool {
        self.calls().chain([&self.words[..]]).any(|words| {
            let may_flush = words
                .first()
                .and_then(|it| it.get(..5))
                .is_some_and(|it| it.eq_ignore_ascii_case(b"flush"));
            (may_flush || words.contains(&key.bytes)) && {
                let mut command = RedisCommand::new(words.to_vec());
                command.database = self.database;
                key.is_in(&Operation::Redis(command))
            }
        })
    }
}

impl Summary {
    /// Parts of words count only if no command has the whole ones, and a part of a number never does.
    pub fn list(&self, query: &SentQuery, shown: Instant) -> SentList {
        let all = &self.commands.all;
        let mut ids = match query.incident {
            Some((at, how)) => self
                .incidents
                .get(at)
                .map_or(Vec::new(), |it| it.affected(how).collect()),
            None => Vec::from_iter(0..all.len()),
        };
        ids.retain(|id| query.connection.is_none_or(|it| it == all[*id].connection));
        for wanted in query.text.split_whitespace() {
            let matches =
                Vec::from_iter(ids.iter().map(|id| self.find(&all[*id], wanted.as_bytes())));
            let least = if wanted.ends_with(|it: char| it.is_ascii_digit()) {
                Match::Whole
            } else {
                Match::Part
            };
            let best = matches.iter().copied().fold(least, Match::max);
            ids = ids
                .into_iter()
                .zip(matches)
                .filter(|it| it.1 == best)
                .map(|it| it.0)
                .collect();
        }
        let mut around = ids
            .partition_point(|id| all[*id].sent <= shown)
            .saturating_sub(query.limit / 2);
        if query.slowest_first {
            let rank = |it: &Command| (u64::MAX >> u8::from(!it.blocks)) - it.took(self.now).0;
            (ids, around) = (
                ranked(ids.iter().map(|id| (rank(&all[*id]), *id)).collect()),
                0,
            );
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
        }
    }

    fn find(&self, command: &Command, wanted: &[u8]) -> Match {
        let connection = &self.commands.connections[command.connection];
        let words = command
            .words
            .iter()
            .chain(command.calls().flatten())
            .map(|it| find_in(it, wanted));
        // The lengths in a reply are none of its values.
        let replies = command
            .reply
            .iter()
            .chain(&command.result)
            .filter(|it| find_in(it, wanted) > Match::None);
        let replies = replies
            .flat_map(|it| values(it))
            .map(|it| find_in(it.as_bytes(), wanted));
        let is_sender = [&connection.name, &connection.address]
            .iter()
            .any(|it| it.as_bytes() == wanted);
        words.chain(replies).fold(
            if is_sender { Match::Whole } else { Match::None },
            Match::max,
        )
    }

    /// The events of a recording time a request only from when a replica gets it. Its notes have the whole wait.
    pub fn add_waits(&self, series: &mut SeriesView) {
        let chart = series.charts.iter_mut().find(|it| it.id == "answer");
        let Some(chart) = chart.filter(|_| !self.commands.noted.is_empty()) else {
            return;
        };
        for command in self.commands.all.iter().filter(|it| !it.blocks) {
            if let Some((server, ended)) = self.commands.connections[command.connection]
                .server
                .zip(command.ended)
                && let Some(value) = chart.servers[server.0 as usize - 1]
                    .get_mut(series.until.partition_point(|it| *it < ended.0))
            {
                *value = Some(
                    value
                        .unwrap_or(0.0)
                        .max(command.took(self.now).0 as f64 / 1e3),
                );
            }
        }
    }

    pub fn latest_write(&self) -> Option<LatestWrite> {
        self.commands.latest_write.map(|(id, at)| LatestWrite {
            row: self.row(id),
            applied_at: at.0,
        })
    }

    pub(super) fn sender(&self, command: &Command) -> &str {
        let connection = &self.commands.connections[command.connection];
        if connection.name.is_empty() {
            &connection.address
        } else {
            &connection.name
        }
    }

    pub fn row(&self, id: usize) -> SentRow {
        let command = &self.commands.all[id];
        let write = &self.commands.all[command.exec.unwrap_or(id)];
        let reply = match (&command.reply, &command.result, command.ended) {
            (_, Some(result), Some(_)) => format!("lost: {}", reply_text(result)),
            (Some(reply), ..) => reply_text(reply),
            (None, _, Some(_)) => "no reply".into(),
            (None, _, None) => "waits".into(),
        };
        let mut calls = Vec::from_iter(command.calls().take(MAX_CALLS).map(|it| line(it, LETTERS)));
        if let more @ 1.. = command.calls().count() - calls.len() {
            calls.push(format!("and {more} more"));
        }
        let has_failed = write.is_uncertain()
            || command
                .reply
                .as_ref()
                .is_some_and(|it| it.starts_with(b"-"));
        SentRow {
            id,
            time: command.sent.0,
            took: command.took(self.now).0,
            connection: command.connection,
            sender: self.sender(command).into(),
            server: self.commands.connections[command.connection]
                .server
                .map(|it| it.0),
            command: if command.words.is_empty() {
                "(sent before the recording)".into()
            } else {
                line(&command.words, LETTERS)
            },
            key: command
                .row()
                .and_then(|row| row.keys(&command.words).next())
                .map(|key| KeyName::new(command.database, key)),
            calls,
            reply,
            outcome: write.outcome(Instant(u64::MAX)),
            tone: if has_failed { Tone::Warn } else { Tone::Plain },
            blocks: command.blocks,
        }
    }
}
