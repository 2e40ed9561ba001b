//! Keeps text from a file from forging a line or controlling the terminal.
//!
//! Such characters are shown as JSON escapes them, so JSON output keeps its meaning.

/// Tells whether a character can begin a line or an escape code, move the cursor back, or change
/// the direction of the text.
#[must_use]
pub fn is_command(letter: char) -> bool {
    (letter.is_control() && letter != '\t')
        || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Escapes control characters and newlines, for a value within a line.
#[must_use]
pub fn one_line(text: &str) -> String {
    lines(text).replace('\n', "\\n")
}

/// Escapes control characters but keeps newlines, which must all be the program's own.
#[must_use]
pub fn lines(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in text.chars() {
        if letter != '\n' && is_command(letter) {
            escaped += &format!("\\u{:04x}", u32::from(letter));
        } else {
            escaped.push(letter)
        }
    }
    escaped
}

/// Escapes an error message, which may quote a file anywhere. Lines after the first are indented,
/// so that none can pass for a new message.
#[must_use]
pub fn message(text: &str) -> String {
    let text = lines(text);
    let is_indented = |line: &str| line.is_empty() || line.starts_with(' ');
    if text.lines().skip(1).all(is_indented) {
        text
    } else {
        text.replace('\n', "\n  ").replace("\n  \n", "\n\n")
    }
}

#[cfg(test)]
mod tests {
    use super::{message, one_line};

    #[test]
    fn commands_are_escaped_and_other_text_stays() {
        assert_eq!(
            one_line("a\r\n\x1b[2J\u{9b}\u{202e}\u{2028} C:\\né"),
            r"a\u000d\n\u001b[2J\u009b\u202e\u2028 C:\né"
        );
    }

    #[test]
    fn the_further_lines_of_a_message_are_indented_alike() {
        assert_eq!(message("a\n\nb\n ^\x07"), "a\n\n  b\n   ^\\u0007");
        assert_eq!(message("a\n  b"), "a\n  b");
    }
}
