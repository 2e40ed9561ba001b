//! The type of a row in the command table (`table.rs`), and the lookup of rows by name.

use crate::arguments::{Error, Outcome, integer, quoted};
use crate::script_engine::ScriptEngine;
use crate::streams::{Reader, Reading};
use crate::table::COMMANDS;
use crate::table::legacy::{LACKING, LACKING_NEWER, REPLACED};
use bytes::Bytes;
use flotilla_cache::{Keyspace, OldRule, Scope};
use flotilla_types::Level;

#[derive(Debug)]
pub struct Command {
    /// The name, in lower case.
    pub name: &'static str,
    /// The number of words including the name. As in Redis, -n means at least n.
    pub arity: i64,
    pub(crate) keys: Keys,
    pub flags: &'static [Flag],
    /// How a blocking command waits. Those for streams say so in their options instead.
    pub(crate) waits: Option<(AwaitedKeys, TimeoutPlace)>,
    /// The lowest level of a cluster that has it.
    pub level: Level,
    pub family: Family,
    /// The arguments: `NAME` stands for itself, `[a|b]` is optional, `<a|b>` is not, and `...`
    /// repeats.
    pub syntax: &'static str,
    /// What it does, in the current wording. `COMMAND DOCS` keeps that of a released level.
    pub summary: &'static str,
    pub run: Run,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    String,
    Bitmap,
    Hash,
    List,
    Set,
    SortedSet,
    Stream,
    Generic,
    PubSub,
    Scripting,
    Transactions,
    Connection,
    Server,
    HyperLogLog,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flag {
    /// Its time does not grow with the data.
    Fast,
    /// The order of its reply has no meaning.
    Unordered,
    /// The same data may give another reply: it depends on time or chance, or on how keys are
    /// stored.
    Varies,
    /// Its client may [wait](crate::blocking) for an element.
    Blocking,
    /// It is there to add data, so a full cache refuses it. Other writes may exceed the limits.
    DenyOom,
    /// It is a common write whose reply is a status or a number, so a server judges its cost by its
    /// bytes alone. Other writes need a few round trips to reach their full speed.
    Plain,
    /// It takes elements from a queue that workers share, so one reply says nothing about the size
    /// of the next.
    Takes,
}

/// Which words are keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Keys {
    None,
    /// The keys stand at fixed positions. A negative `last` counts from the end.
    Range {
        first: usize,
        last: i64,
        step: usize,
    },
    /// The word at this index says how many follow it.
    Counted {
        at: usize,
    },
    /// A destination, and then counted ones.
    Stored,
    /// The first half of the words behind STREAMS.
    Streams(Reader),
    /// The first word, and the one behind STORE. Patterns may name any other key.
    Sorted,
}

/// Which of its keys a blocking command waits for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum AwaitedKeys {
    AnyKey,
    /// Only the first one. The other is a destination.
    SourceKey,
}

/// Which argument of a blocking command is its timeout.
#[derive(Clone, Copy, Debug)]
pub(crate) enum TimeoutPlace {
    TimeoutFirst,
    TimeoutLast,
}

/// How a command runs. Each function gets the words after the name, whose number has been checked.
#[derive(Clone, Copy, Debug)]
pub enum Run {
    /// Needs no data.
    Alone(fn(&[Bytes]) -> Outcome),
    Read(fn(&Keyspace<'_>, &[Bytes]) -> Outcome),
    /// May change data, but has changed nothing if it returns an error.
    Write(fn(&mut Keyspace<'_>, &[Bytes]) -> Outcome),
    Script(fn(&mut Keyspace<'_>, &[Bytes], &dyn ScriptEngine) -> Outcome),
    Server(ServerCommand),
    /// The server that gets it answers from what it knows of the leader.
    Sentinel,
}

/// A command about a connection or a server. The server that gets it has its function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerCommand {
    Auth,
    Client,
    Config,
    Discard,
    Exec,
    Flotilla,
    Hello,
    Info,
    Monitor,
    Multi,
    Quit,
    Reset,
    Select,
    Slowlog,
    Subscribe(Scope),
    Unsubscribe(Scope),
    Unwatch,
    Wait,
    WaitAof,
    Watch,
}

/// Looks up a command's row at the newest level. `words` must not be empty.
///
/// # Errors
/// There is no such command, or it has another number of arguments.
pub fn find(words: &[Bytes]) -> Result<&'static Command, Error> {
    find_at(Level::NEWEST, words)
}

pub(crate) fn find_at(level: Level, words: &[Bytes]) -> Result<&'static Command, Error> {
    let command = named(level, &words[0]).ok_or_else(|| unknown(level, words))?;
    let given = words.len() as i64;
    match command.arity {
        exact @ 0.. if given == exact => Ok(command),
        least @ ..0 if given >= -least => Ok(command),
        _ => Err(Error::arity(command.name)),
    }
}

/// The [key] of each row's name.
static KEYS: [u128; COMMANDS.len()] = {
    let mut keys = [0; COMMANDS.len()];
    let mut row = 0;
    while row < COMMANDS.len() {
        keys[row] = key(COMMANDS[row].name.as_bytes()).expect("a name has at most 16 bytes");
        row += 1;
    }
    keys
};

/// A hash table with linear probing, from a command's key to its index in [`COMMANDS`].
static INDEX: [u16; SLOTS] = {
    let mut index = [EMPTY; SLOTS];
    let mut row = 0;
    while row < COMMANDS.len() {
        let mut slot = slot(KEYS[row]);
        while index[slot] != EMPTY {
            slot = (slot + 1) % SLOTS;
        }
        index[slot] = row as u16;
        row += 1;
    }
    index
};
const SLOTS: usize = (4 * COMMANDS.len()).next_power_of_two();
const EMPTY: u16 = u16::MAX;

/// Turns a name into a number that ignores case, and is compared in one step. Returns `None` if no
/// command can have the name.
const fn key(mut name: &[u8]) -> Option<u128> {
    if name.len() > size_of::<u128>() || matches!(name, [0, ..]) {
        return None;
    }
    let mut key = 0;
    while let [byte, rest @ ..] = name {
        key = key << 8 | byte.to_ascii_lowercase() as u128;
        name = rest;
    }
    Some(key)
}

/// Returns the first slot of a key, by Fibonacci hashing.
const fn slot(key: u128) -> usize {
    let folded = key as u64 ^ (key >> 64) as u64;
    (folded.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (64 - SLOTS.ilog2())) as usize
}

/// Returns the rows as they are at a level.
pub fn commands_at(level: Level) -> impl Iterator<Item = &'static Command> {
    COMMANDS.iter().filter_map(move |row| row.at(level))
}

pub(crate) fn named(level: Level, name: &[u8]) -> Option<&'static Command> {
    let key = key(name)?;
    let mut slot = slot(key);
    loop {
        // `EMPTY` is beyond `KEYS`, so the probing ends at the first empty slot.
        let row = usize::from(INDEX[slot % SLOTS]);
        if *KEYS.get(row)? == key {
            return COMMANDS[row].at(level);
        }
        slot += 1;
    }
}

/// Returns the error for a command without a row. It begins with the words of Redis, which some
/// clients look for.
fn unknown(level: Level, words: &[Bytes]) -> Error {
    let name = quoted(&words[0]);
    let is_among = |names: &str| {
        names
            .split(' ')
            .any(|known| known.eq_ignore_ascii_case(&name))
    };
    let has_all_hints = !OldRule::FewHintsForUnknownCommands.holds_at(level);
    if has_all_hints && is_among("asking cluster") {
        return Error::new("This instance has cluster support disabled");
    }

    let mut text = format!("unknown command '{name}', with args beginning with: ");
    let end = text.len() + 128;
    for word in &words[1..] {
        if text.len() >= end {
            break;
        }
        text += &format!("'{}' ", quoted(word));
    }

    if has_all_hints && is_among("bgrewriteaof bgsave psync save sync") {
        text += "(Flotilla stores every write; `flotilla export` writes an RDB file)";
    } else if is_among(LACKING) || (has_all_hints && is_among(LACKING_NEWER)) {
        text += "(Redis has this command, and Flotilla does not)";
    }
    Error::new(text)
}

impl Command {
    /// Returns this row of [`COMMANDS`] as it is at a level. `None` if that level lacks the
    /// command.
    fn at(&'static self, level: Level) -> Option<&'static Command> {
        if level == Level::NEWEST {
            return Some(self);
        }
        let later = REPLACED.iter().filter(|(by, _)| *by > level);
        let replaced = later
            .flat_map(|(_, rows)| *rows)
            .find(|row| row.name == self.name);
        (self.level <= level).then_some(replaced.unwrap_or(self))
    }

    /// Returns the command's index in [`COMMANDS`].
    #[must_use]
    pub fn number(&self) -> usize {
        // A row within `COMMANDS` is found by its address. An older level's row is in another
        // table, and is found by its name.
        let pointer = core::ptr::from_ref(self);
        if COMMANDS.as_ptr_range().contains(&pointer) {
            return (pointer.addr() - COMMANDS.as_ptr().addr()) / size_of::<Command>();
        }
        let index = COMMANDS.iter().position(|row| row.name == self.name);
        index.expect("a replaced row has a successor")
    }

    /// Returns the keys among a command's words. A script may use others, too.
    pub fn keys<'a>(
        &self,
        words: &'a [Bytes],
    ) -> impl ExactSizeIterator<Item = &'a Bytes> + use<'a> {
        let counted = |at: usize| {
            let count = words.get(at).and_then(|count| integer(count).ok());
            let count = count.and_then(|count| usize::try_from(count).ok());
            at + 1..count.unwrap_or(0).saturating_add(at + 1)
        };

        let (indexes, step) = match self.keys {
            Keys::None => (0..0, 1),
            Keys::Range {
                first,
                last: last @ 0..,
                step,
            } => (first..last as usize + 1, step),
            Keys::Range { first, last, step } => {
                (first..(words.len() as i64 + last + 1) as usize, step)
            }
            Keys::Counted { at } => (counted(at), 1),
            Keys::Stored => (2..counted(2).end, 1),
            Keys::Sorted => match crate::sort::destination(&words[1..]) {
                // A step of `at` yields just two words: the source, and the key after STORE.
                Some(at) => (1..at + 2, at),
                None => (1..2, 1),
            },
            Keys::Streams(reader) => {
                let count =
                    Reading::of(reader, &words[1..]).map_or(0, |reading| reading.keys.len());
                (words.len() - 2 * count..words.len() - count, 1)
            }
        };

        let indexes = if indexes.end <= words.len() {
            indexes
        } else {
            0..0
        };
        // For `Keys::Stored`, the range begins at the count (word 2). Yield the destination
        // (word 1) in its place.
        let is_stored = self.keys == Keys::Stored;
        let word = move |at| &words[if is_stored && at == 2 { 1 } else { at }];
        indexes.step_by(step).map(word)
    }
}

impl Family {
    /// Returns the family's name, as `COMMAND DOCS` names it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Family::String => "string",
            Family::Bitmap => "bitmap",
            Family::Hash => "hash",
            Family::List => "list",
            Family::Set => "set",
            Family::SortedSet => "sorted-set",
            Family::Stream => "stream",
            Family::HyperLogLog => "hyperloglog",
            Family::Generic => "generic",
            Family::PubSub => "pubsub",
            Family::Scripting => "scripting",
            Family::Transactions => "transactions",
            Family::Connection => "connection",
            Family::Server => "server",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{COMMANDS, LACKING, REPLACED, named};
    use crate::testing::check;
    use flotilla_types::Level;

    #[test]
    fn every_row_is_found_by_its_name_and_no_other_command() {
        for row in COMMANDS {
            assert_eq!(
                named(Level::NEWEST, row.name.to_uppercase().as_bytes()).map(|found| found.summary),
                Some(row.summary)
            );
        }
        assert_eq!(
            LACKING
                .split(' ')
                .find(|name| named(Level::TWO, name.as_bytes()).is_some()),
            None
        );
        for name in ["", "\0get", "get\0", "xzremrangebyscore", "eval\x7fro"] {
            assert!(named(Level::NEWEST, name.as_bytes()).is_none(), "{name:?}");
        }
        for row in REPLACED.iter().flat_map(|(_, rows)| *rows) {
            assert_eq!(COMMANDS[row.number()].name, row.name);
        }
    }

    #[test]
    fn a_command_that_flotilla_lacks_differs_from_a_typing_error() {
        check("
            GEOPOS a => ERR unknown command 'GEOPOS', with args beginning with: 'a' (Redis has this command, and Flotilla does not)
            GTE a => ERR unknown command 'GTE', with args beginning with: 'a'
            GET a b => ERR wrong number of arguments for 'get' command
        ");
    }
}
