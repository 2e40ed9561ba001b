//! Numbers, entries and errors as parts of sentences, for the playground, the server and `inspect`.

use crate::{Index, Position};
use core::fmt::Display;

/// Joins items like `n1, n2 and n3`.
pub fn list(items: impl IntoIterator<Item = impl Display>) -> String {
    let mut items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    match items.pop() {
        None => "none".into(),
        Some(last) if items.is_empty() => last,
        Some(last) => format!("{} and {last}", items.join(", ")),
    }
}

/// Spells out a number below ten, and uses digits for others.
pub fn number(n: u64) -> String {
    let small = [
        "zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine",
    ];
    let word = usize::try_from(n).ok().and_then(|n| small.get(n));
    word.map_or_else(|| n.to_string(), ToString::to_string)
}

/// Formats a count: `no keys`, `one key`, `two keys`, `12 keys`.
pub fn count(n: u64, one: &str, many: &str) -> String {
    match n {
        0 => format!("no {many}"),
        1 => format!("one {one}"),
        n => format!("{} {many}", number(n)),
    }
}

/// Formats a count in digits: `0 reads`, `1 read`, `2 reads`.
pub fn count_in_digits(n: u64, noun: &str) -> String {
    format!("{n} {noun}{}", if n == 1 { "" } else { "s" })
}

/// Formats a number of tenths of a unit: `4 s`, `48.8 KiB`.
pub fn tenths(tenths: u64, unit: &str) -> String {
    match tenths % 10 {
        0 => format!("{} {unit}", tenths / 10),
        digit => format!("{}.{digit} {unit}", tenths / 10),
    }
}

/// Formats a size in the largest of `units` that it reaches, rounded to a tenth. The first unit is
/// the byte, and each further one is 1,024 times as large.
pub fn size_in(bytes: u64, units: &[&str]) -> String {
    let step = (bytes.max(1).ilog2() as usize / 10).min(units.len() - 1);
    let unit = 1_u64 << (10 * step);
    let rest = (bytes % unit * 10 + unit / 2) / unit;
    tenths(bytes / unit * 10 + rest, units[step])
}

/// Names a range of entries: `entry 13`, `entries 13 and 14`, `entries 13 to 15`.
pub fn entries(first: Index, last: Index) -> String {
    match last.since(first) {
        0 => format!("entry {last}"),
        1 => format!("entries {first} and {last}"),
        _ => format!("entries {first} to {last}"),
    }
}

pub fn entry(at: Position) -> String {
    at.in_words()
}

/// Says where a log ends: `is empty`, or `ends at entry 13 of term 2`.
pub fn ends(last: Position) -> String {
    match last.index.0 {
        0 => "is empty".into(),
        _ => format!("ends at {}", entry(last)),
    }
}

/// Formats an error as a sentence. Names of servers and files keep their first letter.
pub fn sentence(error: impl Display) -> String {
    let text = error.to_string();
    let (first, _) = text.split_once(' ').unwrap_or((&text, ""));
    let rest = match text.chars().next() {
        Some(letter) if first.bytes().all(|byte| byte.is_ascii_alphabetic()) => {
            let rest = &text[letter.len_utf8()..];
            format!("{}{rest}", letter.to_ascii_uppercase())
        }
        _ => text,
    };
    format!("{}.", rest.trim_end_matches('.'))
}

#[cfg(test)]
mod tests {
    use super::size_in;

    #[test]
    fn a_size_is_rounded_to_a_tenth_of_its_unit() {
        for (bytes, text) in [
            (0, "0 bytes"),
            (1_023, "1023 bytes"),
            (1_024, "1 KiB"),
            (1_279, "1.2 KiB"),
            (1_280, "1.3 KiB"),
            (2_047, "2 KiB"),
            (1 << 30, "1024 MiB"),
            (u64::MAX, "17592186044416 MiB"),
        ] {
            assert_eq!(size_in(bytes, &["bytes", "KiB", "MiB"]), text);
        }
    }
}
