//! Reads the commands of Redis clients.
//!
//! A client sends arrays of strings, or a line of words, as `redis-benchmark` does first. A server
//! needs no other part of the protocol, so this small parser replaces a library for all of it.
//! <https://redis.io/docs/latest/develop/reference/protocol-spec/>

use bytes::{Buf, Bytes, BytesMut};
use flotilla_redis::split_line;
pub use flotilla_redis::{Version, number};

/// The longest command, in bytes and in words. With its encoding it must fit into a record of the
/// log, which has at most 64 MiB.
pub(crate) const MAX_COMMAND: usize = 32 << 20;
pub const MAX_WORDS: usize = 1 << 20;
/// The longest line, as in Redis.
const MAX_LINE: usize = 64 << 10;

/// The overhead of a word in bytes: its handle, and its length line in the input.
const WORD_MEMORY: usize = size_of::<Bytes>() + 8;

/// Input that breaks the protocol. The position of the next command is then unknown, so the
/// connection must close.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProtocolError {
    #[error("too big inline request: a line has at most {MAX_LINE} bytes")]
    LineTooLong,
    #[error("invalid multibulk length")]
    WordCount,
    #[error("expected '$', got '{}'", .0.escape_ascii())]
    ExpectedString(u8),
    #[error("invalid bulk length")]
    StringLength,
    #[error("expected a line end after a string")]
    ExpectedLineEnd,
    #[error("unbalanced quotes in request")]
    UnbalancedQuotes,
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
    /// The limit that has caused the error, and its unit.
    exceeded: Option<(usize, &'static str)>,
}

impl Parser {
    /// Formats an error for the client, and names the limit if one was exceeded.
    pub(crate) fn explain(&self, error: &ProtocolError) -> String {
        match self.exceeded {
            Some((limit, unit)) => format!("{error}: a command has at most {limit} {unit}"),
            None => error.to_string(),
        }
    }

    pub(crate) fn is_within_command(&self) -> bool {
        self.missing > 0
    }

    /// Removes the next command from `input`. Returns `None` if it is not complete. A command has
    /// at least one word.
    pub fn next(&mut self, input: &mut BytesMut) -> Result<Option<Vec<Bytes>>, ProtocolError> {
        while self.missing == 0 {
            let Some(end) = line_end(input)? else {
                return Ok(None);
            };
            let line = input[..end].strip_suffix(b"\r").unwrap_or(&input[..end]);
            if let Some(count) = line.strip_prefix(b"*") {
                let count = number(count).ok_or(ProtocolError::WordCount)?;
                // Like Redis, ignores an empty command.
                self.missing = usize::try_from(count).unwrap_or(0);
                if self.missing > MAX_WORDS {
                    self.exceeded = Some((MAX_WORDS, "words"));
                    return Err(ProtocolError::WordCount);
                }
                self.size = 0;
                // The count is only the client's claim, so reserve little.
                self.words.reserve_exact(self.missing.min(64));
                input.advance(end + 1);
                continue;
            }
            let words = split_line(line).ok_or(ProtocolError::UnbalancedQuotes)?;
            input.advance(end + 1);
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

    /// Returns how many bytes the words of an unfinished command take.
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
            self.exceeded = Some((MAX_COMMAND, "bytes"));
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

/// Finds the position of the next `\n`.
fn line_end(input: &[u8]) -> Result<Option<usize>, ProtocolError> {
    let line = &input[..input.len().min(MAX_LINE)];
    match line.iter().position(|byte| *byte == b'\n') {
        None if line.len() == MAX_LINE => Err(ProtocolError::LineTooLong),
        end => Ok(end),
    }
}

#[cfg(test)]
mod tests {
    use super::{MAX_LINE, Parser, ProtocolError, number};
    use bytes::{Bytes, BytesMut};

    /// The commands in `input`, delivered in pieces of `piece` bytes.
    fn parsed(input: &[u8], piece: usize) -> Result<Vec<Vec<Bytes>>, ProtocolError> {
        let mut parser = Parser::default();
        let mut buffer = BytesMut::new();
        let mut all = Vec::new();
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
        let refused = |input: &[u8]| {
            let mut parser = Parser::default();
            let error = parser.next(&mut input.into()).expect_err("nonsense");
            parser.explain(&error)
        };

        assert_eq!(refused(b"*x\r\n"), "invalid multibulk length");
        assert_eq!(
            refused(b"*1048577\r\n"),
            "invalid multibulk length: a command has at most 1048576 words"
        );
        assert_eq!(refused(b"*1\r\n:5\r\n"), "expected '$', got ':'");
        assert_eq!(refused(b"*1\r\n$-1\r\n"), "invalid bulk length");
        assert_eq!(
            refused(b"*1\r\n$99999999999\r\n"),
            "invalid bulk length: a command has at most 33554432 bytes"
        );
        assert_eq!(
            refused(&[b'a'; MAX_LINE + 1]),
            "too big inline request: a line has at most 65536 bytes"
        );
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
    fn a_line_may_have_quotes() {
        let line = br#"SET "a b" 'it\'s' "\x41\n\"" '' un"quo ted"
"#;
        let expected = ["SET", "a b", "it's", "A\n\"", "", "unquo ted"].map(Bytes::from);
        assert_eq!(parsed(line, 5), Ok(vec![expected.into()]));
        for line in [&b"GET \"a\n"[..], b"GET 'a'b\n"] {
            assert_eq!(parsed(line, 5), Err(ProtocolError::UnbalancedQuotes));
        }
    }
}
