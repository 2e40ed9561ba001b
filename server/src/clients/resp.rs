//! The Redis protocol: reads commands and writes replies, in RESP2 and RESP3.
//!
//! A client sends arrays of strings, or a line of words, as `redis-benchmark` does first. A server
//! needs no other part of the protocol, so this small parser replaces a library for all of it.
//! <https://redis.io/docs/latest/develop/reference/protocol-spec/>

use bytes::{Buf, Bytes, BytesMut};
use std::io::Write as _;

/// The longest command, in bytes and in words. With its encoding it must fit into a record of the
/// log, which has at most 64 MiB.
pub const MAX_COMMAND: usize = 32 << 20;
pub const MAX_WORDS: usize = 1 << 20;
/// The longest line, as in Redis.
const MAX_LINE: usize = 64 << 10;

/// The handle of a word, and the line before it in the input.
const WORD_MEMORY: usize = size_of::<Bytes>() + 8;

/// After such an error the position of the next command is unknown, so the connection must close.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProtocolError {
    #[error("too big inline request")]
    LineTooLong,
    #[error("invalid multibulk length")]
    WordCount,
    #[error("expected '$', got '{}'", .0.escape_ascii())]
    ExpectedString(u8),
    #[error("invalid bulk length")]
    StringLength,
    #[error("expected a line end after a string")]
    ExpectedLineEnd,
}

/// Reads commands from a stream, however it is cut into pieces.
#[derive(Debug, Default)]
pub struct Parser {
    /// The words of an unfinished command.
    words: Vec<Bytes>,
    /// How many more words belong to it.
    missing: usize,
    /// The bytes of the words so far.
    size: usize,
    /// How long the input must be for the next word, if that is known.
    wanted: usize,
}

impl Parser {
    /// Removes the next command from `input`. Returns `None` if it is not complete. A command has
    /// at least one word.
    pub fn next(&mut self, input: &mut BytesMut) -> Result<Option<Vec<Bytes>>, ProtocolError> {
        while self.missing == 0 {
            let Some(end) = line_end(input)? else {
                return Ok(None);
            };
            let line = input.split_to(end).freeze();
            input.advance(1);
            let line = line.strip_suffix(b"\r").map_or(&line[..], |line| line);
            if let Some(count) = line.strip_prefix(b"*") {
                let count = number(count).ok_or(ProtocolError::WordCount)?;
                // Like Redis, ignores an empty command.
                self.missing = usize::try_from(count).unwrap_or(0);
                if self.missing > MAX_WORDS {
                    return Err(ProtocolError::WordCount);
                }
                self.size = 0;
                continue;
            }
            let words = line.split(u8::is_ascii_whitespace);
            let words = words.filter(|word| !word.is_empty());
            let words: Vec<Bytes> = words.map(Bytes::copy_from_slice).collect();
            if !words.is_empty() {
                return Ok(Some(words));
            }
        }
        while self.missing > 0 {
            let Some(word) = self.string(input)? else {
                return Ok(None);
            };
            self.words.push(word);
            self.missing -= 1;
        }
        Ok(Some(std::mem::take(&mut self.words)))
    }

    pub(crate) fn wanted(&self) -> usize {
        self.wanted
    }

    /// What the words of an unfinished command take in memory.
    pub(crate) fn memory(&self) -> usize {
        match self.missing {
            0 => 0,
            _ => self.size + self.words.capacity() * WORD_MEMORY,
        }
    }

    /// Removes a string like `$3\r\nSET\r\n`.
    fn string(&mut self, input: &mut BytesMut) -> Result<Option<Bytes>, ProtocolError> {
        match input.first() {
            None => return Ok(None),
            Some(b'$') => {}
            Some(other) => return Err(ProtocolError::ExpectedString(*other)),
        }
        let Some(end) = line_end(input)? else {
            return Ok(None);
        };
        let digits = &input[1..end];
        let digits = digits.strip_suffix(b"\r").unwrap_or(digits);
        let len = number(digits).and_then(|len| usize::try_from(len).ok());
        let len = len.ok_or(ProtocolError::StringLength)?;
        if len > MAX_COMMAND - self.size {
            return Err(ProtocolError::StringLength);
        }
        let start = end + 1;
        let Some(after) = input.get(start + len..start + len + 2) else {
            self.wanted = start + len + 2;
            return Ok(None);
        };
        if after != b"\r\n" {
            return Err(ProtocolError::ExpectedLineEnd);
        }
        input.advance(start);
        let word = input.split_to(len).freeze();
        input.advance(2);
        self.size += len;
        self.wanted = 0;
        Ok(Some(word))
    }
}

/// The position of the next `\n`.
fn line_end(input: &[u8]) -> Result<Option<usize>, ProtocolError> {
    let line = &input[..input.len().min(MAX_LINE)];
    match line.iter().position(|byte| *byte == b'\n') {
        None if line.len() == MAX_LINE => Err(ProtocolError::LineTooLong),
        end => Ok(end),
    }
}

/// Reads a decimal number as Redis writes it: without a plus sign, spaces or leading zeros.
#[must_use]
pub fn number(text: &[u8]) -> Option<i64> {
    match text {
        [b'0'] | [b'1'..=b'9', ..] | [b'-', b'1'..=b'9', ..] => {
            std::str::from_utf8(text).ok()?.parse().ok()
        }
        _ => None,
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Version {
    #[default]
    Resp2,
    Resp3,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    Status(&'static str),
    /// Begins with a code in capital letters, like `ERR`.
    Error(String),
    Integer(i64),
    Bulk(Bytes),
    Nil,
    Array(Vec<Reply>),
    Map(Vec<(&'static str, Reply)>),
}

impl Reply {
    pub const OK: Reply = Reply::Status("OK");

    #[must_use]
    pub fn error(message: impl std::fmt::Display) -> Reply {
        Reply::Error(format!("ERR {message}"))
    }

    #[must_use]
    pub fn text(text: impl Into<String>) -> Reply {
        Reply::Bulk(text.into().into())
    }

    /// Bytes in memory, roughly.
    #[must_use]
    pub fn size(&self) -> usize {
        let content = match self {
            Reply::Bulk(bytes) => bytes.len(),
            Reply::Error(text) => text.len(),
            Reply::Array(items) => items.iter().map(Reply::size).sum(),
            Reply::Map(items) => items.iter().map(|(_, item)| item.size()).sum(),
            Reply::Status(_) | Reply::Integer(_) | Reply::Nil => 0,
        };
        size_of::<Reply>() + content
    }

    pub fn encode(&self, version: Version, out: &mut Vec<u8>) {
        match self {
            Reply::Status(text) => line(out, '+', text),
            Reply::Error(text) => {
                let one_line = text.replace(char::is_control, " ");
                line(out, '-', one_line);
            }
            Reply::Integer(number) => line(out, ':', number),
            Reply::Bulk(bytes) => {
                line(out, '$', bytes.len());
                out.reserve(bytes.len() + 2);
                out.extend_from_slice(bytes);
                out.extend_from_slice(b"\r\n");
            }
            Reply::Nil => out.extend_from_slice(match version {
                Version::Resp2 => b"$-1\r\n",
                Version::Resp3 => b"_\r\n",
            }),
            Reply::Array(items) => {
                line(out, '*', items.len());
                for item in items {
                    item.encode(version, out);
                }
            }
            Reply::Map(items) => {
                match version {
                    Version::Resp2 => line(out, '*', items.len() * 2),
                    Version::Resp3 => line(out, '%', items.len()),
                }
                for (name, item) in items {
                    line(out, '$', name.len());
                    line(out, name, "");
                    item.encode(version, out);
                }
            }
        }
    }
}

fn line(out: &mut Vec<u8>, kind: impl std::fmt::Display, text: impl std::fmt::Display) {
    write!(out, "{kind}{text}\r\n").expect("memory takes every byte");
}

#[cfg(test)]
mod tests {
    use super::{MAX_LINE, Parser, ProtocolError, Reply, Version, number};
    use bytes::{Bytes, BytesMut};

    /// The commands in `input`, delivered in pieces of `piece` bytes.
    fn parsed(input: &[u8], piece: usize) -> Result<Vec<Vec<Bytes>>, ProtocolError> {
        let (mut parser, mut buffer, mut all) = (Parser::default(), BytesMut::new(), Vec::new());
        for bytes in input.chunks(piece) {
            buffer.extend_from_slice(bytes);
            while let Some(words) = parser.next(&mut buffer)? {
                all.push(words);
            }
        }
        Ok(all)
    }

    #[test]
    fn commands_are_read_from_pieces_of_any_size() {
        let input = b"PING\r\n*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n*0\r\n\r\n*-1\r\n  SET x  1 \n*1\r\n$0\r\n\r\n";
        let expected: Vec<Vec<Bytes>> = vec![
            vec!["PING".into()],
            vec!["GET".into(), "a\r\nb".into()],
            vec!["SET".into(), "x".into(), "1".into()],
            vec!["".into()],
        ];
        for piece in 1..=input.len() {
            assert_eq!(parsed(input, piece), Ok(expected.clone()), "{piece}");
        }
    }

    #[test]
    fn nonsense_is_refused_with_the_words_of_redis() {
        let refused = |input: &[u8]| parsed(input, 7).expect_err("nonsense").to_string();
        assert_eq!(refused(b"*x\r\n"), "invalid multibulk length");
        assert_eq!(refused(b"*1048577\r\n"), "invalid multibulk length");
        assert_eq!(refused(b"*1\r\n:5\r\n"), "expected '$', got ':'");
        assert_eq!(refused(b"*1\r\n$-1\r\n"), "invalid bulk length");
        assert_eq!(refused(b"*1\r\n$99999999999\r\n"), "invalid bulk length");
        assert_eq!(refused(&[b'a'; MAX_LINE + 1]), "too big inline request");
        let unended = b"*1\r\n$1\r\nabc\r\n";
        assert_eq!(refused(unended), "expected a line end after a string");
    }

    #[test]
    fn a_number_has_only_one_spelling() {
        for one in [0, 7, -7, 100, i64::MAX, i64::MIN] {
            assert_eq!(number(one.to_string().as_bytes()), Some(one));
        }
        for text in [
            "",
            "-",
            "-0",
            "+7",
            "07",
            "-07",
            " 7",
            "7 ",
            "9223372036854775808",
        ] {
            assert_eq!(number(text.as_bytes()), None, "{text:?}");
        }
    }

    #[test]
    fn replies_follow_the_version_of_the_client() {
        let map = Reply::Map(vec![("a", Reply::Integer(-1)), ("b", Reply::Nil)]);
        let reply = Reply::Array(vec![map, Reply::OK, Reply::error("two\nlines")]);
        let encoded = |version| {
            let mut out = Vec::new();
            reply.encode(version, &mut out);
            String::from_utf8(out).expect("text")
        };
        let rest = "+OK\r\n-ERR two lines\r\n";
        let two = "*3\r\n*4\r\n$1\r\na\r\n:-1\r\n$1\r\nb\r\n$-1\r\n";
        assert_eq!(encoded(Version::Resp2), format!("{two}{rest}"));
        let three = "*3\r\n%2\r\n$1\r\na\r\n:-1\r\n$1\r\nb\r\n_\r\n";
        assert_eq!(encoded(Version::Resp3), format!("{three}{rest}"));
    }
}
