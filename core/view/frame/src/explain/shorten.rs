//! Shortens users' text without splitting an emoji or an accented letter. This covers the common
//! grapheme clusters of Unicode's UAX #29, and needs none of its tables.

const ZERO_WIDTH_JOINER: char = '\u{200d}';

/// Returns `text`, or at most `max_chars` of its code points and an ellipsis.
pub fn shorten(text: &str, max_chars: usize) -> String {
    let Some((limit, _)) = text.char_indices().nth(max_chars) else {
        return text.into();
    };
    let end = (0..=limit).rfind(|at| is_boundary(text, *at));
    format!("{}…", &text[..end.unwrap_or(0)])
}

/// Tells whether a visible character starts at this byte offset.
fn is_boundary(text: &str, at: usize) -> bool {
    let Some((before, after)) = text.split_at_checked(at) else {
        return false;
    };
    if after.starts_with(is_flag_half) {
        let halves = before.chars().rev().take_while(|half| is_flag_half(*half));
        return halves.count().is_multiple_of(2);
    }
    !before.ends_with(ZERO_WIDTH_JOINER) && !after.starts_with(extends_previous)
}

fn is_flag_half(code_point: char) -> bool {
    matches!(code_point, '\u{1f1e6}'..='\u{1f1ff}')
}

fn extends_previous(code_point: char) -> bool {
    matches!(
        code_point,
        ZERO_WIDTH_JOINER
            | '\u{300}'..='\u{36f}' // Combining accents.
            | '\u{20e3}' // The keycap.
            | '\u{fe00}'..='\u{fe0f}' // Variation selectors.
            | '\u{1f3fb}'..='\u{1f3ff}' // Skin tones.
            | '\u{e0020}'..='\u{e007f}' // The tags of regional flags.
    )
}

#[cfg(test)]
mod tests {
    use super::shorten;

    #[test]
    fn a_compound_character_is_kept_or_dropped_whole() {
        for symbol in [
            "a",
            "👩\u{200d}🚀",
            "👍🏽",
            "🇳🇴",
            "1\u{fe0f}\u{20e3}",
            "e\u{301}",
        ] {
            let text = symbol.repeat(2);
            let length = symbol.chars().count();
            for max_chars in length..2 * length {
                assert_eq!(shorten(&text, max_chars), format!("{symbol}…"));
            }
            assert_eq!(shorten(&text, 2 * length), text);
        }
    }
}
