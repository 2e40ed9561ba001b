//! Parses the `start` and `end` of an operation in JSON: a number or a date.

use anyhow::{Context, Result};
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
        let whole = text
            .parse::<i128>()
            .ok()
            .and_then(|it| it.checked_mul(1_000_000_000));
        let fraction = text.parse::<f64>().ok().filter(|it| it.is_finite());
        let date = |zone: &str| {
            let mut text = text.replace(',', ".") + zone;
            // Add the colon that RFC 3339 needs to an offset like +0100, which strftime's `%z`
            // writes.
            if let [.., b'+' | b'-', _, _, b'0'..=b'9', _] = text.as_bytes() {
                text.insert(text.len() - 2, ':');
            }
            let date = OffsetDateTime::parse(&text, &Rfc3339);
            date.ok().map(OffsetDateTime::unix_timestamp_nanos)
        };
        let with = |billionths: Option<i128>, form| {
            Some(Time {
                billionths: billionths?,
                form,
            })
        };
        with(whole.or(fraction.map(|it| (it * 1e9) as i128)), "a number")
            .or_else(|| with(date(""), "a date with a time zone"))
            .or_else(|| with(date("Z"), "a date without a time zone"))
            .with_context(|| format!(r#"{value} is no time; write a number, or a date like "2026-01-31T12:00:00.250Z""#))
    }
}
