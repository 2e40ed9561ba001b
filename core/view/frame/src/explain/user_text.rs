//! Marks users' keys, values and commands in sentences, so that they can be shown as code.
//!
//! [`code`] puts delimiters around such a text while a sentence is built. No delimiter leaves the
//! view: the finished sentence becomes [`phrases`], or plain text with its phrases beside it
//! ([`unmark`]).

use crate::model::Phrase;

pub(super) const DELIMITER: char = '\u{1}';

/// Marks a user's text. Its control characters are spelled out, so it contains no delimiter.
#[must_use]
pub fn code(text: &str) -> String {
    let mut marked = String::from(DELIMITER);
    for letter in text.chars() {
        if letter.is_control() {
            marked.extend(letter.escape_default());
        } else {
            marked.push(letter);
        }
    }
    marked.push(DELIMITER);
    marked
}

/// Splits sentences into plain text and the parts that [`code`] has marked.
#[must_use]
pub fn phrases(sentences: &str) -> Vec<Phrase> {
    let parts = sentences
        .split(DELIMITER)
        .zip([false, true].into_iter().cycle());
    let parts = parts.filter(|(text, _)| !text.is_empty());
    parts
        .map(|(text, is_code)| Phrase {
            text: text.into(),
            commands: None,
            is_code,
        })
        .collect()
}

/// Returns sentences as plain text.
#[must_use]
pub fn without_code(sentences: &str) -> String {
    sentences.replace(DELIMITER, "")
}

/// Turns each text into plain text, and returns the phrases of those that had marks.
pub fn unmark<'a>(texts: impl IntoIterator<Item = &'a mut String>) -> Vec<Vec<Phrase>> {
    let mut marked = Vec::new();
    for text in texts.into_iter().filter(|text| text.contains(DELIMITER)) {
        marked.push(phrases(text));
        *text = without_code(text);
    }
    marked
}
