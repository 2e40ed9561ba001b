//! Sizes, times, rates and shares as people type them, in files, flags and the playground's fields.
//!
//! Log entries hold the cache's settings as strings, and servers of every release must accept the
//! same ones. So [`Settings::set`] reads only plain spellings, and [`plain`] translates what was
//! typed.

use crate::{ConfigError, Duration, SettingKind, Settings};

// What each kind looks like, to follow "must be".
pub const SIZE: &str = "bytes, or a size with kb, mb or gb, such as 64mb";
pub const SHARE: &str = "millionths, or a percentage such as 5%";

const MINUTE: u64 = 60_000_000;
const PPM_PER_PERCENT: u64 = 10_000;

/// A decimal number, `digits / scale`, with its unit in lower case.
struct Amount {
    digits: u128,
    scale: u128,
    unit: String,
}

impl Amount {
    fn read(text: &str) -> Option<Amount> {
        let text = text.trim().to_ascii_lowercase().replace('_', "");
        let text = text.strip_prefix('+').unwrap_or(&text);
        let unit = text.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
        let number = text.strip_suffix(unit)?;
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        Some(Amount {
            digits: [whole, fraction].concat().parse().ok()?,
            scale: 10_u128.checked_pow(u32::try_from(fraction.len()).ok()?)?,
            unit: unit.trim().into(),
        })
    }

    fn rounded_down(&self, factor: u64) -> Option<u64> {
        u64::try_from(self.digits.checked_mul(factor.into())? / self.scale).ok()
    }

    /// Multiplies by `factor`. Returns `None` unless the product is an integer that fits.
    fn exactly(&self, factor: u64) -> Option<u64> {
        let product = self.digits.checked_mul(factor.into())?;
        if !product.is_multiple_of(self.scale) {
            return None;
        }
        self.rounded_down(factor)
    }

    /// Returns the power of the unit's prefix, and the rest: 2 and `b` for `mb`.
    fn split_prefix(&self) -> (u32, &str) {
        let mut prefixes = (1..).zip(['k', 'm', 'g', 't']);
        let split =
            prefixes.find_map(|(power, prefix)| Some((power, self.unit.strip_prefix(prefix)?)));
        split.unwrap_or((0, &self.unit))
    }
}

/// Parses a size in bytes, rounded down. As in Redis, `k` is 1,000 bytes and `kb` is 1,024, like
/// `KiB` and `Ki`.
#[must_use]
pub fn size(text: &str) -> Option<u64> {
    let amount = Amount::read(text)?;
    amount.rounded_down(match amount.split_prefix() {
        (0, "b" | "bytes") => 1,
        (power, "") => 1_000_u64.pow(power),
        (power @ 1.., "b" | "i" | "ib") => 1_024_u64.pow(power),
        _ => return None,
    })
}

/// Returns a warning, to follow a setting's name, if `text` is a size between 0 and 1 byte.
#[must_use]
pub fn rounded_to_zero(text: &str) -> Option<&'static str> {
    let warning =
        "is less than a byte, so it counts as 0, which turns it off. Add a unit, as in \"0.5gb\"";
    let is_fraction_of_byte = size(text)? == 0 && Amount::read(text)?.digits > 0;
    is_fraction_of_byte.then_some(warning)
}

/// Parses a duration, which needs a unit. `m` is a minute.
#[must_use]
pub fn time(text: &str) -> Option<Duration> {
    let amount = Amount::read(text)?;
    let micros = match &*amount.unit {
        "us" | "\u{b5}s" | "\u{3bc}s" => amount.exactly(1),
        "ms" => amount.exactly(1_000),
        "s" => amount.exactly(1_000_000),
        "m" | "min" => amount.rounded_down(MINUTE),
        "h" => amount.rounded_down(60 * MINUTE),
        "d" => amount.rounded_down(24 * 60 * MINUTE),
        _ => None,
    };
    micros.map(Duration)
}

/// Parses a rate in bits per second. `MBps` and `mb/s` are refused, because they may mean bytes.
#[must_use]
pub fn rate(text: &str) -> Option<u64> {
    let amount = Amount::read(text)?;
    let (power, rest) = amount.split_prefix();
    let is_in_bits = matches!(rest, "bit/s" | "bit") || (rest == "bps" && !text.contains('B'));
    if !is_in_bits {
        return None;
    }
    amount.exactly(1_000_u64.pow(power))
}

/// Parses a share into millionths. A number without a unit is in millionths already.
#[must_use]
pub fn share(text: &str) -> Option<u64> {
    let amount = Amount::read(text)?;
    match &*amount.unit {
        "%" => amount.exactly(PPM_PER_PERCENT),
        "" | "ppm" => amount.exactly(1),
        _ => None,
    }
}

/// Adds `unit` to a number that has none, for a field that shows its unit.
#[must_use]
pub fn with_unit(text: &str, unit: &str) -> String {
    let is_bare = Amount::read(text).is_some_and(|amount| amount.unit.is_empty());
    format!("{}{}", text.trim(), if is_bare { unit } else { "" })
}

/// Translates what a user typed for `field` into the spelling that [`Settings::set`] reads.
///
/// # Errors
/// It is no size, time or share, although `kind` is one.
pub fn plain(field: &str, kind: SettingKind, typed: &str) -> Result<String, ConfigError> {
    let text = typed.trim().to_ascii_lowercase();
    let (plain, accepted) = match kind {
        SettingKind::Bytes if text != "unlimited" => {
            // A fraction of a byte means that the unit was forgotten.
            let is_whole =
                |amount: Amount| amount.split_prefix().0 > 0 || amount.exactly(1).is_some();
            let bytes = if Amount::read(&text).is_some_and(is_whole) {
                size(&text)
            } else {
                None
            };
            (bytes.map(|bytes| bytes.to_string()), SIZE)
        }
        SettingKind::Duration => (time(&text).map(|time| time.to_string()), Duration::FORMAT),
        SettingKind::Ppm => (share(&text).map(|ppm| ppm.to_string()), SHARE),
        _ => return Ok(text),
    };
    plain.ok_or_else(|| ConfigError::unread(field, typed, accepted))
}

/// Calls [`Settings::set`] and improves its error. That function's own errors can't change, because
/// they are results of log entries.
///
/// # Errors
/// For a number that can't be read, it names the range of the setting instead of that of its type.
pub fn set(table: &mut dyn Settings, name: &str, text: &str) -> Result<(), ConfigError> {
    let Err(mut error) = table.set(name, text) else {
        return Ok(());
    };
    if let Some(setting) = table
        .settings()
        .into_iter()
        .find(|setting| setting.name == name)
    {
        let range = format!("between {} and {}", setting.low, setting.high);
        match setting.kind {
            SettingKind::Count => error.accepted = format!("a whole number {range}"),
            SettingKind::Bytes => error.accepted = format!("{range} {SIZE}"),
            SettingKind::Ppm => error.accepted = format!("{range} {SHARE}"),
            _ => {}
        }
    }
    Err(error)
}

/// Formats a plain value as a user would type it: `64mb`, `5%`. It is the reverse of [`plain`].
#[must_use]
pub fn typed(kind: SettingKind, plain: &str) -> String {
    match (kind, plain.parse::<u64>()) {
        (SettingKind::Bytes, Ok(bytes @ 1..)) => {
            // Choose the largest unit that divides the size exactly. Each takes ten more zero bits.
            let power = (bytes.trailing_zeros() as usize / 10).min(3);
            format!("{}{}", bytes >> (10 * power), ["", "kb", "mb", "gb"][power])
        }
        (SettingKind::Ppm, Ok(ppm)) => {
            let percent = format!("{}.{:04}", ppm / PPM_PER_PERCENT, ppm % PPM_PER_PERCENT);
            format!("{}%", percent.trim_end_matches('0').trim_end_matches('.'))
        }
        _ => plain.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::{SettingKind, plain, rate, share, size, time, typed, with_unit};

    fn check(read: fn(&str) -> Option<u64>, accepted: &[(&str, u64)], refused: &str) {
        for (texts, number) in accepted {
            for text in texts.split('|') {
                assert_eq!(read(text), Some(*number), "{text}");
            }
        }
        for text in refused
            .split('|')
            .chain(["", ".", "-1", "1e3", &"9".repeat(50)])
        {
            assert_eq!(read(text), None, "{text}");
        }
    }

    #[test]
    fn each_spelling_has_one_meaning() {
        let sizes = [
            ("64mb|64 MB|64MiB|64Mi|67_108_864|+65536kb", 64 << 20),
            ("1m|1000k|.001G|1000000b", 1_000_000),
            ("1.1kb", 1_126),
        ];
        check(size, &sizes, "mb|1,5mb|1 000|1ib|8mbit|5%|99999999tb");

        let times = [
            ("1.5m|1.5 min|90S|90_000ms|0.025h", 90_000_000),
            ("0.25ms|250us|250\u{b5}s|250\u{3bc}s", 250),
            ("1d", 86_400_000_000),
        ];
        let refused = "5|ms|-5ms|0.5us|1.2.3s|1m30s|5 days|99999999999999999999s";
        check(|text| Some(time(text)?.0), &times, refused);

        let rates = [(
            "8 Mbit/s|8Mbps|8mbit|8 MBit/s|0.008Gbit/s|8000kbps",
            8_000_000,
        )];
        check(
            rate,
            &rates,
            "8|8m|8 MB/s|8MBps|8mb/s|0.5 bit/s|99999999999999 Gbit/s",
        );

        check(
            share,
            &[("5%|5.0 %|50000|50000ppm", 50_000)],
            "0.05|0.00001%|5k",
        );
    }

    #[test]
    fn a_plain_value_is_shown_as_it_was_typed() {
        for (kind, texts) in [
            (SettingKind::Bytes, "0 1000 3kb 64mb 2048gb unlimited"),
            (SettingKind::Ppm, "0% 0.0001% 2.5% 100%"),
        ] {
            for text in texts.split(' ') {
                assert_eq!(typed(kind, &plain("x", kind, text).expect(text)), text);
            }
        }
        assert!(plain("x", SettingKind::Bytes, "0.5").is_err());
        assert_eq!(
            [" 1.5", "2s"].map(|text| with_unit(text, "ms")),
            ["1.5ms", "2s"]
        );
    }
}
