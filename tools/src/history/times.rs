//! Parses the `start` and `end` of an operation in JSON: a number or a date.

use anyhow::{Result, bail};
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

pub struct Time {
    /// The time in billionths of the file's unit, because some programs write seconds as a
    /// fraction.
    pub billionths: i128,
    /// How the time was written, in words. Only times of one form can be compared.
    pub form: &'static str,
}

impl Time {
    pub fn of(value: &Value) -> Result<Time> {
        let text = value
            .as_str()
            .map_or_else(|| value.to_string(), String::from);
        let integer = text
            .parse::<i128>()
            .ok()
            .and_then(|number| number.checked_mul(1_000_000_000));
        let fraction = text.parse::<f64>().ok().filter(|number| number.is_finite());
        let number = integer.or(fraction.map(|number| (number * 1e9) as i128));

        let (billionths, form) = if let Some(number) = number {
            (number, "a number")
        } else if let Some(date) = parse_date(&text, "") {
            (date, "a date with a time zone")
        } else if let Some(date) = parse_date(&text, "Z") {
            (date, "a date without a time zone")
        } else {
            bail!(
                r#"{value} is not a timestamp; expected a number, or a date like "2026-01-31T12:00:00.250Z""#
            );
        };
        Ok(Time { billionths, form })
    }
}

/// Parses `text` followed by `zone` as an RFC 3339 date. Returns nanoseconds since the Unix epoch.
fn parse_date(text: &str, zone: &str) -> Option<i128> {
    let mut text = text.replace(',', ".") + zone;
    // Add the colon that RFC 3339 needs to an offset like +0100, which strftime's `%z`
    // writes.
    if let [.., b'+' | b'-', _, _, b'0'..=b'9', _] = text.as_bytes() {
        text.insert(text.len() - 2, ':');
    }
    let date = OffsetDateTime::parse(&text, &Rfc3339);
    date.ok().map(OffsetDateTime::unix_timestamp_nanos)
}
