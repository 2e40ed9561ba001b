//! Explains TOML syntax errors in pasted text that looks right. Chats, web pages and word
//! processors add Markdown fences, typographic quotes and invisible characters.

/// Returns the cause of a syntax error at the byte `offset`, and what to do. It quotes nothing,
/// because a line may have a password.
#[must_use]
pub fn cause_of_syntax_error(text: &str, offset: usize) -> Option<String> {
    let (before, after) = text.split_at_checked(offset)?;
    let start = before.rfind('\n').map_or(0, |at| at + 1);
    let line = &text[start..offset + after.find('\n').unwrap_or(after.len())];
    let is_fence = |line: &str| {
        let line = line.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
        line.starts_with("```") || line.starts_with("~~~")
    };
    // The error may be in a sentence that precedes the fence, so also look at all lines before the
    // first assignment.
    let mut head = text.lines().take_while(|line| !line.contains('='));
    if is_fence(line) || head.any(is_fence) {
        return Some(
            "the text is within a Markdown fence: keep only the lines between the two with ```"
                .into(),
        );
    }
    in_line(line.trim_end_matches('\r'), offset - start)
}

/// Looks for the cause within one line. Lookalike characters count only outside strings and
/// comments.
fn in_line(line: &str, offset: usize) -> Option<String> {
    let mut quote = None;
    let mut chars = line.char_indices();
    while let Some((at, c)) = chars.next() {
        match (quote, c) {
            (_, '\r') => {
                return Some("a line ends with CR alone: save the file with LF or CRLF".into());
            }
            // Blame a backslash if the error is within its escape. The longest, `\UXXXXXXXX`, has
            // ten bytes.
            (Some('"'), '\\') if (at..=at + 10).contains(&offset) => {
                return Some(
                    "a backslash in double quotes begins an escape: put a path in single quotes, like 'C:\\data'".into(),
                );
            }
            (Some('"'), '\\') => drop(chars.next()),
            (Some(open), _) if open == c => quote = None,
            (Some(_), _) => {}
            (None, '"' | '\'') => quote = Some(c),
            (None, '#') => break,
            (None, _) => {
                if let Some((what, advice)) = lookalike(c) {
                    let code = u32::from(c);
                    return Some(format!("the line has {what} (U+{code:04X}): {advice}"));
                }
            }
        }
    }
    None
}

/// Returns a description and advice if `c` is invisible or only looks like ASCII.
fn lookalike(c: char) -> Option<(&'static str, &'static str)> {
    const SPACE: &str = "replace each with an ordinary space";
    Some(match c {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => ("a no-break space", SPACE),
        _ if c.is_whitespace() && !c.is_ascii() => ("an unusual space", SPACE),
        '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}' | '\u{feff}' => {
            ("an invisible character", "type the line again")
        }
        '\u{2018}'..='\u{201f}' | '\u{ab}' | '\u{bb}' => {
            ("a typographic quotation mark", "replace each with \"")
        }
        '\u{2010}'..='\u{2015}' | '\u{2212}' => ("a dash", "replace each with -"),
        '\u{ff01}'..='\u{ff5e}' => ("a full-width character", "type it in ASCII"),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::cause_of_syntax_error;

    #[test]
    fn only_what_stands_outside_of_strings_and_comments_is_blamed() {
        // `|` marks the parser's error.
        for (text, cause) in [
            ("a = 1\nseed|\u{a0}= 1", Some("no-break space (U+00A0)")),
            ("|\u{3000}seed = 1", Some("unusual space")),
            ("seed = |1\u{200b}\r\n", Some("invisible")),
            ("name = |\u{201c}x\u{201d}", Some("quotation mark")),
            ("max|\u{2013}clients = 1", Some("a dash")),
            ("seed |\u{ff1d} 1", Some("full-width")),
            ("dir = \"C:\\|data\"", Some("single quotes")),
            ("a = 1\r|b = 2\r", Some("CR alone")),
            ("```toml|\nseed = 1\n```", Some("fence")),
            ("Here |it is:\n\n```\nseed = 1", Some("fence")),
            ("seed = 1\n~~~|", Some("fence")),
            ("a = \"\\\"\u{a0}, or longer\" |b # \u{a0}", None),
            ("a = '''\n```\n'''\nb |c\r\n\u{a0}", None),
        ] {
            let offset = text.find('|').expect("it is marked");
            let found = cause_of_syntax_error(&text.replace('|', ""), offset);
            match (&found, cause) {
                (Some(found), Some(cause)) => assert!(found.contains(cause), "{text}: {found}"),
                _ => assert_eq!(found.as_deref(), cause, "{text}"),
            }
        }
    }
}
