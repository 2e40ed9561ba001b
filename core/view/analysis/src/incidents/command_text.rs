//! Formats clients' commands and replies for the summary. A long word is cut, and followed by its
//! size.

use super::Summary;
use super::cards::rounded_size;
use bytes::Bytes;
use flotilla_frame::explain::shorten::shorten;
use flotilla_frame::explain::user_text::code;

/// How many characters of a command a sentence quotes.
pub(super) const MAX_CHARS: usize = 48;
/// The minimum room for a word in characters, even at the end of a line.
const MIN_CHARS: usize = 16;
const MAX_VALUES: usize = 300;

/// Returns a word as text, or `None` for binary data. If `is_cut`, an incomplete last character is
/// dropped.
fn readable(word: &[u8], is_cut: bool) -> Option<&str> {
    let text = match core::str::from_utf8(word) {
        Err(error) if is_cut && error.error_len().is_none() => {
            core::str::from_utf8(&word[..error.valid_up_to()]).ok()?
        }
        whole => whole.ok()?,
    };
    let is_binary = text.contains(|letter: char| letter.is_control() && !letter.is_whitespace());
    (!is_binary).then_some(text)
}

/// Formats a word in about `max_chars` characters. `length` is that of the whole word. `quote`
/// frames what is shown of it.
fn word_text(word: &[u8], length: usize, max_chars: usize, quote: fn(String) -> String) -> String {
    // A character has at most four bytes in UTF-8.
    let word = &word[..word.len().min(max_chars.saturating_mul(4))];
    let is_cut = word.len() < length;
    let text = readable(word, is_cut);
    let shown = text.map_or_else(|| word.escape_ascii().to_string(), String::from);
    let size = rounded_size(length as u64);
    let fits = max_chars == usize::MAX || (!is_cut && shown.chars().count() <= max_chars);
    match text {
        _ if fits => quote(shown),
        Some(_) => format!("{} ({size})", quote(shorten(&(shown + "…"), max_chars / 2))),
        None => format!("({size} of binary data)"),
    }
}

fn quoted(text: String) -> String {
    format!("\"{text}\"")
}

fn as_argument(text: String) -> String {
    if text.is_empty() || text.contains(char::is_whitespace) {
        quoted(text)
    } else {
        text
    }
}

/// Formats a command in about `max_chars` characters. A script's source or hash is cut, so that its
/// keys are seen.
pub(super) fn line(words: &[Bytes], lengths: &[usize], max_chars: usize) -> String {
    let mut shown = Vec::new();
    let mut remaining = max_chars;
    for (at, word) in words.iter().enumerate() {
        if remaining == 0 {
            shown.push("…".into());
            break;
        }
        let length = lengths
            .get(at)
            .map_or(word.len(), |length| word.len().max(*length));
        // With the length 0 and no limit, `word_text` only makes the bytes printable.
        let cut = |limit| as_argument(shorten(&word_text(word, 0, usize::MAX, |text| text), limit));
        let text = match &words[0].to_ascii_lowercase()[..] {
            b"eval" | b"eval_ro" if at == 1 => cut(40.min(max_chars / 2)),
            b"evalsha" | b"evalsha_ro" if at == 1 => cut(8),
            _ => word_text(word, length, remaining.max(MIN_CHARS), as_argument),
        };
        remaining = remaining.saturating_sub(text.chars().count() + 1);
        shown.push(text);
    }
    shown.join(" ")
}

/// Formats the values of a reply in RESP, which may be cut. With `usize::MAX` letters, none is
/// shortened.
pub(super) fn values(mut reply: &[u8], max_chars: usize) -> Vec<String> {
    let mut formatted = Vec::new();
    while let [kind, rest @ ..] = reply
        && formatted.len() < MAX_VALUES
    {
        let head = rest.split(|byte| *byte == b'\r').next().unwrap_or(rest);
        reply = rest.get(head.len() + 2..).unwrap_or_default();
        match (kind, flotilla_redis::number(head)) {
            (b'_', _) | (b'$' | b'*', Some(-1)) => formatted.push("(nil)".into()),
            (b'*' | b'%' | b'~' | b'>', count) => {
                formatted.extend((count == Some(0)).then(|| "(empty)".into()))
            }
            (b'$' | b'=', Some(len)) => {
                let value = reply.get(..len as usize).unwrap_or(reply);
                formatted.push(word_text(value, len as usize, max_chars, quoted));
                reply = reply.get(value.len() + 2..).unwrap_or_default();
            }
            _ => formatted.push(word_text(head, 0, usize::MAX, |text| text)),
        }
    }
    formatted
}

pub(super) fn reply_text(reply: &[u8], max_chars: usize) -> String {
    // Allow two more characters for the quotes around a string.
    shorten(&values(reply, max_chars).join(", "), max_chars + 2)
}

impl Summary {
    pub(super) fn sender(&self, id: usize) -> String {
        code(&shorten(self.commands.sender_of(id), MAX_CHARS))
    }

    pub(super) fn command(&self, id: usize) -> String {
        let command = &self.commands.all[id];
        code(&line(&command.words, &command.lengths, MAX_CHARS))
    }

    /// Formats a command with its sender: `GET a from shop-1`.
    pub(super) fn with_sender(&self, id: usize) -> String {
        format!("{} from {}", self.command(id), self.sender(id))
    }

    /// Returns a command's name in capitals: `SET`.
    pub(super) fn command_name(&self, id: usize) -> String {
        let name = self.commands.all[id].words.get(..1).unwrap_or_default();
        line(name, &[], MAX_CHARS).to_uppercase()
    }
}
