//! A Redis command as a person types it, together with the words that a client sends for it.

use super::schema::{FieldKind, FieldValue, ReadError};
use super::value::Value;
use bytes::Bytes;
use core::fmt;
use core::hash::{Hash, Hasher};
use core::ops::Deref;
use flotilla_redis::{Command, find, join_line, split_line};
use std::sync::Arc;

/// The most bytes of a word that a line shows, if it was not typed.
const SHOWN_BYTES: usize = 256;

/// A command in the syntax of redis-cli, such as `SET greeting "good morning"`. It dereferences to
/// its text.
#[derive(Clone)]
pub struct CommandLine {
    text: String,
    words: Arc<[Bytes]>,
    row: Option<&'static Command>,
}

impl CommandLine {
    /// Creates the line of a command that a program has sent. Its text has only the beginning of a
    /// long word.
    #[must_use]
    pub fn of(words: Arc<[Bytes]>) -> CommandLine {
        let shown = words
            .iter()
            .map(|word| &word[..word.len().min(SHOWN_BYTES)]);
        CommandLine::new(join_line(shown), words)
    }

    fn new(text: String, words: Arc<[Bytes]>) -> CommandLine {
        let row = words.first().and_then(|_| find(&words).ok());
        CommandLine { text, words, row }
    }

    /// Returns the name and the arguments in full. There are none if a quote is not closed.
    #[must_use]
    pub fn words(&self) -> &Arc<[Bytes]> {
        &self.words
    }

    /// Returns the row of the command table. `None` if Flotilla lacks the command, or the number of
    /// arguments is wrong.
    #[must_use]
    pub fn row(&self) -> Option<&'static Command> {
        self.row
    }
}

impl From<String> for CommandLine {
    fn from(text: String) -> CommandLine {
        let words = split_line(text.as_bytes()).unwrap_or_default();
        CommandLine::new(text, words.into())
    }
}

impl From<&str> for CommandLine {
    fn from(text: &str) -> CommandLine {
        text.to_owned().into()
    }
}

impl Deref for CommandLine {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl PartialEq for CommandLine {
    fn eq(&self, other: &CommandLine) -> bool {
        self.text == other.text && self.words == other.words
    }
}

impl Eq for CommandLine {}

impl Hash for CommandLine {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.text.hash(state);
    }
}

impl fmt::Debug for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.text, f)
    }
}

impl fmt::Display for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl FieldValue for CommandLine {
    const KIND: FieldKind = FieldKind::Text;

    fn read(value: &Value) -> Result<CommandLine, ReadError> {
        String::read(value).map(CommandLine::from)
    }

    fn write(&self) -> Option<Value> {
        self.text.write()
    }
}
