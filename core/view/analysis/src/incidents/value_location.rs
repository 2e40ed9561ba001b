//! Finds where a value is at the end of a run, such as a job that moves between lists.

use super::Summary;
use super::command_search::{Match, find_in, find_in_reply};
use super::command_text::{MAX_CHARS, line};
use bytes::Bytes;
use flotilla_cache::{CachedKey, Operation, RedisCommand};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::commands::Command;
use flotilla_frame::explain::list;
use flotilla_frame::explain::user_text::{code, phrases};
use flotilla_frame::model::Phrase;

/// A value that has been in more keys than this is too common to follow.
const MAX_KEYS: usize = 6;

fn holds(cached: &CachedKey, wanted: &[u8]) -> bool {
    let is_in = |text: &[u8]| find_in(text, wanted) == Match::Whole;
    match cached.collection() {
        Some(collection) => collection
            .iter()
            .any(|item| is_in(item.name()) || is_in(item.value())),
        None => is_in(cached.value()),
    }
}

fn keys_of(command: &Command, words: &[Bytes]) -> Vec<Key> {
    let mut call = RedisCommand::new(words.to_vec());
    call.database = command.database;
    Key::all_of(&Operation::Redis(call))
}

fn word(bytes: &Bytes) -> String {
    code(&line(core::slice::from_ref(bytes), &[], MAX_CHARS))
}

impl Summary {
    /// Says which keys hold `value` at the end. `ids` are the commands that mention it, in log
    /// order, and only their keys are searched.
    pub(super) fn whereabouts(&self, value: &str, ids: &[usize]) -> Vec<Phrase> {
        let (_, Some(cache)) = &self.last_cache else {
            return Vec::new();
        };
        let Some(keys) = self.keys_with(value, ids) else {
            return Vec::new();
        };

        let places = Vec::from_iter(keys.iter().filter_map(|key| {
            let cached = key
                .get(cache)
                .filter(|cached| holds(cached, value.as_bytes()))?;
            Some(format!("the {} {}", cached.type_name(), word(&key.bytes)))
        }));
        let name = word(&Bytes::copy_from_slice(value.as_bytes()));
        if places.is_empty() {
            let names = Vec::from_iter(keys.iter().map(|key| word(&key.bytes)));
            return phrases(&format!(
                "At the end, {name} is not in {}.",
                names.join(" or ")
            ));
        }

        let taker = ids.last().copied().filter(|id| {
            let command = &self.commands.all[*id];
            command.writes
                && find_in_reply(command, value.as_bytes()) == Match::Whole
                && self.commands.connections[command.connection]
                    .closed_at
                    .is_some()
        });
        let taker_note = taker.map_or(String::new(), |id| {
            format!(
                " {} took it last, and that connection has ended.",
                self.sender(id)
            )
        });
        phrases(&format!(
            "At the end, {name} is in {}.{taker_note}",
            list(places)
        ))
    }

    /// Returns the keys of the applied writes that stored or returned the value, or `None` if there
    /// are none or too many.
    fn keys_with(&self, value: &str, ids: &[usize]) -> Option<Vec<Key>> {
        let commands = &self.commands.all;
        let wanted = value.as_bytes();
        let mut found: Vec<Key> = Vec::new();
        for command in ids.iter().map(|id| &commands[*id]) {
            if command
                .exec
                .map_or(command, |id| &commands[id])
                .entry
                .is_none()
            {
                continue;
            }

            let is_returned = find_in_reply(command, wanted) == Match::Whole;
            for words in command.calls().chain([&command.words[..]]) {
                let keys = keys_of(command, words);
                let mut arguments = words.iter().skip(1);
                let is_stored = arguments.any(|word| {
                    find_in(word, wanted) == Match::Whole
                        && keys.iter().all(|key| key.bytes != word)
                });
                for key in keys {
                    if (is_stored || is_returned) && !found.contains(&key) {
                        found.push(key);
                    }
                    if found.len() > MAX_KEYS {
                        return None;
                    }
                }
            }
        }
        (!found.is_empty()).then_some(found)
    }
}
