//! Sizes, times and paths in messages.

use flotilla_types::words::size_in;
use flotilla_types::{CalendarTime, Duration};

/// The last second of the year 9999.
const LAST_DATE: u64 = 253_402_300_799;

/// Formats a time like `2027-03-01 14:05 UTC`.
pub fn date(time: CalendarTime) -> String {
    let (minute, _) = minute_and_second(time);
    format!("{minute} UTC")
}

/// Formats a time like `2027-03-01 14:05:09 UTC`.
pub fn exact_date(time: CalendarTime) -> String {
    let (minute, second) = minute_and_second(time);
    format!("{minute}:{second:02} UTC")
}

fn minute_and_second(time: CalendarTime) -> (String, u8) {
    let since_1970 = std::time::Duration::from_secs((time.0 / 1_000_000).min(LAST_DATE));
    let time = rcgen::date_time_ymd(1970, 1, 1) + since_1970;
    let minute = format!("{} {:02}:{:02}", time.date(), time.hour(), time.minute());
    (minute, time.second())
}

/// Writes a path as one word of a command line, in quotes if the shell needs them.
pub fn shell_word(path: &str) -> String {
    let is_plain = |letter: char| {
        letter.is_alphanumeric() || "/._-:".contains(letter) || (cfg!(windows) && letter == '\\')
    };
    if path.chars().all(is_plain) {
        path.into()
    } else if cfg!(windows) {
        format!("\"{path}\"")
    } else {
        format!("'{}'", path.replace('\'', r"'\''"))
    }
}

/// Formats a duration like `1.5 s` or `24 hours`.
pub fn span(time: Duration) -> String {
    let seconds = time.0 as f64 / 1e6;
    let units = [(86_400.0, "days"), (3_600.0, "hours"), (60.0, "minutes")];
    match units.into_iter().find(|(unit, _)| seconds >= 2.0 * unit) {
        Some((unit, name)) => format!("{:.0} {name}", seconds / unit),
        None => format!("{seconds:.1} s"),
    }
}

/// Formats a size like `512 bytes` or `1.5 GiB`.
pub fn size(bytes: u64) -> String {
    size_in(bytes, &["bytes", "KiB", "MiB", "GiB", "TiB"])
}
