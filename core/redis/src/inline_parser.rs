//! Commands as people type them.

use bytes::Bytes;

/// Splits a line as `redis-cli` does. `None` if a quote does not end, or more follows it.
#[must_use]
pub fn split_line(mut line: &[u8]) -> Option<Vec<Bytes>> {
    let mut words = Vec::new();
    loop {
        line = line.trim_ascii_start();
        if line.is_empty() {
            return Some(words);
        }
        let plain = line
            .iter()
            .take_while(|byte| !byte.is_ascii_whitespace() && !b"\"'".contains(byte));
        let mut word = Vec::from_iter(plain.copied());
        line = &line[word.len()..];
        if let [quote @ (b'"' | b'\''), rest @ ..] = line {
            line = unquote(rest, *quote, &mut word)
                .filter(|rest| rest.first().is_none_or(u8::is_ascii_whitespace))?;
        }
        words.push(word.into());
    }
}

/// Tells whether the line is the command `CONFIG SET`.
#[must_use]
pub fn is_config_set(line: &str) -> bool {
    let words = split_line(line.as_bytes()).unwrap_or_default();
    let name = words.iter().take(2).map(|word| word.to_ascii_lowercase());
    name.eq(["config", "set"].map(str::as_bytes))
}

/// Builds the line that [`split_line`] splits into these words.
pub fn join_line<'a>(words: impl Iterator<Item = &'a [u8]>) -> String {
    Vec::from_iter(words.map(quote_if_needed)).join(" ")
}

fn quote_if_needed(word: &[u8]) -> String {
    let is_plain = |byte: &u8| byte.is_ascii_graphic() && !b"\"'".contains(byte);
    if !word.is_empty() && word.iter().all(is_plain) {
        String::from_utf8_lossy(word).into_owned()
    } else {
        format!("\"{}\"", word.escape_ascii())
    }
}

/// Adds the text up to the closing quote to `word`, and returns the rest.
fn unquote<'a>(mut text: &'a [u8], quote: u8, word: &mut Vec<u8>) -> Option<&'a [u8]> {
    let hex = |digit: &u8| char::from(*digit).to_digit(16).map(|digit| digit as u8);
    loop {
        let (byte, rest) = match (quote, text) {
            (b'"', [b'\\', b'x', high, low, rest @ ..]) if hex(high).and(hex(low)).is_some() => {
                (hex(high)? << 4 | hex(low)?, rest)
            }
            (b'"', [b'\\', escaped, rest @ ..]) => (
                b"nrtba"
                    .iter()
                    .position(|letter| letter == escaped)
                    .map_or(*escaped, |at| b"\n\r\t\x08\x07"[at]),
                rest,
            ),
            (b'\'', [b'\\', b'\'', rest @ ..]) => (quote, rest),
            (_, [byte, rest @ ..]) if *byte == quote => return Some(rest),
            (_, [byte, rest @ ..]) => (*byte, rest),
            (_, []) => return None,
        };
        word.push(byte);
        text = rest;
    }
}
