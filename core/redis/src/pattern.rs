//! The patterns of KEYS, SCAN and CONFIG GET: `*`, `?`, `[a-z]`, `[^a]`, and `\` before any of
//! these.

use flotilla_cache::MAX_WORK;

const STEPS_PER_WORK: u64 = 4;

/// Tells whether the whole text matches.
#[must_use]
pub fn matches(pattern: &[u8], text: &[u8]) -> bool {
    matches_with_work(pattern, text).0
}

/// Returns whether the text matches, and the work done. It gives up after [`MAX_WORK`]. After a
/// mismatch it only goes back to the last `*`, so it takes no longer than the product of both
/// lengths.
#[must_use]
pub fn matches_with_work(pattern: &[u8], text: &[u8]) -> (bool, u64) {
    if pattern == b"*" || text.is_empty() {
        return (matches!(pattern, b"*" | b""), 0);
    }

    // `star` has the positions in the pattern and the text after the last `*`.
    let mut pattern_at = 0;
    let mut text_at = 0;
    let mut star = None;
    let mut steps = 0;
    let max_steps = MAX_WORK * STEPS_PER_WORK;
    while text_at < text.len() && steps < max_steps {
        let (is_match, len) = first_part(&pattern[pattern_at..], text[text_at]);
        steps += 1 + len as u64;
        if pattern.get(pattern_at) == Some(&b'*') {
            pattern_at += 1;
            star = Some((pattern_at, text_at));
            if pattern_at == pattern.len() {
                // A final `*` matches the rest. Each byte of it counts as a step.
                let skipped = ((text.len() - text_at) as u64).min(max_steps.saturating_sub(steps));
                steps += skipped;
                text_at += skipped as usize;
            }
        } else if is_match {
            pattern_at += len;
            text_at += 1;
        } else if let Some((after, from)) = star {
            star = Some((after, from + 1));
            pattern_at = after;
            text_at = from + 1;
        } else {
            break;
        }
    }

    let stars = pattern[pattern_at..]
        .iter()
        .take_while(|byte| **byte == b'*')
        .count();
    (
        text_at == text.len() && pattern_at + stars == pattern.len(),
        (steps + stars as u64) / STEPS_PER_WORK,
    )
}

/// Tells whether the first part of the pattern matches the byte, and how long that part is.
#[inline]
fn first_part(pattern: &[u8], byte: u8) -> (bool, usize) {
    let (mut members, is_negated) = match pattern {
        [] => return (false, 0),
        [b'?', ..] => return (true, 1),
        [b'\\', escaped, ..] => return (*escaped == byte, 2),
        [b'[', b'^', members @ ..] => (members, true),
        [b'[', members @ ..] => (members, false),
        [literal, ..] => return (*literal == byte, 1),
    };
    let mut found = false;
    loop {
        let (low, high, rest) = match members {
            [b'\\', literal, rest @ ..] => (literal, literal, rest),
            [b']', rest @ ..] | rest @ [] => {
                return (found != is_negated, pattern.len() - rest.len());
            }
            [low, b'-', high, rest @ ..] => (low.min(high), low.max(high), rest),
            [literal, rest @ ..] => (literal, literal, rest),
        };
        found |= (*low..=*high).contains(&byte);
        members = rest;
    }
}

#[cfg(test)]
mod tests {
    use super::matches;

    #[test]
    fn patterns_match_as_in_redis() {
        let cases = [
            ("*", "", true),
            ("", "", true),
            ("", "a", false),
            ("user:*", "user:17", true),
            ("user:*", "users", false),
            ("*:*:end", "a:b:c:end", true),
            ("a*b*c", "aXbXbXc", true),
            ("a*b*c", "aXbXbX", false),
            ("h?llo", "hello", true),
            ("h?llo", "hllo", false),
            ("h[ae]llo", "hallo", true),
            ("h[ae]llo", "hillo", false),
            ("h[^e]llo", "hello", false),
            ("h[^e]llo", "hbllo", true),
            ("k[0-9]", "k7", true),
            ("k[9-0]", "k7", true),
            ("k[0-9]", "kx", false),
            ("\\*", "*", true),
            ("\\*", "x", false),
            ("a[\\]]", "a]", true),
            ("k[", "k", false),
            ("k[ab", "ka", true),
        ];

        for (pattern, text, expected) in cases {
            let found = matches(pattern.as_bytes(), text.as_bytes());
            assert_eq!(found, expected, "{pattern} {text}");
        }

        let many = "*a".repeat(50);
        assert!(!matches(many.as_bytes(), &[b'a'; 49]), "and soon");
    }
}
