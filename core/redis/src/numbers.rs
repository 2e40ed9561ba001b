//! Values as numbers.

use crate::arguments::{Error, Outcome, integer};
use crate::value::Value;
use bytes::Bytes;
use flotilla_cache::{Keyspace, Refusal};

pub(crate) fn add(keyspace: &mut Keyspace<'_>, key: &[u8], by: i64) -> Outcome {
    let value = keyspace
        .get(key)
        .map_or(Ok(0), |entry| integer(entry.value()))?;
    let sum = value
        .checked_add(by)
        .ok_or(Refusal::Overflow { value, by })?;
    keyspace.set_value(key, itoa::Buffer::new().format(sum).as_bytes())?;
    Ok(sum.into())
}

pub(crate) fn incrby(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    add(keyspace, &args[0], integer(&args[1])?)
}

pub(crate) fn decrby(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let by = integer(&args[1])?.checked_neg();
    add(
        keyspace,
        &args[0],
        by.ok_or_else(|| Error::new("decrement would overflow"))?,
    )
}

/// Redis adds with 64 binary digits, and prints 17 decimal places. With the 53 of an `f64`, 0.1 and 0.2 would
/// not give 0.3. So all but huge numbers are added in decimal, exactly.
const PLACES: usize = 17;
const HUGE: f64 = 1e20;

/// As in Redis.
const MAX_FLOAT_BYTES: usize = 5 << 10;

pub(crate) fn incrbyfloat(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let before = keyspace
        .get(&args[0])
        .map_or(&b"0"[..], |entry| entry.value());
    let invalid = || Error::new("value is not a valid float");
    let (before, by) = (
        Float::read(before).ok_or_else(invalid)?,
        Float::read(&args[1]).ok_or_else(invalid)?,
    );
    let sum = match (before.fixed, by.fixed, before.near + by.near) {
        (Some(before), Some(by), _) => fixed_text(before + by),
        (_, _, sum) if sum.is_finite() => sum.to_string(),
        _ => {
            return Err(Error::new(
                "increment would produce NaN or Infinity: only floats up to 1.8e308 are accepted",
            ));
        }
    };
    keyspace.set_value(&args[0], sum.as_bytes())?;
    Ok(Value::text(sum))
}

struct Float {
    near: f64,
    /// In units of the last of the [`PLACES`]. `None` if it is huge.
    fixed: Option<i128>,
}

impl Float {
    fn read(word: &[u8]) -> Option<Float> {
        let text = core::str::from_utf8(word)
            .ok()
            .filter(|text| text.len() < MAX_FLOAT_BYTES)?;
        let text = text.to_ascii_lowercase();
        let text = hexadecimal(&text).map_or(text, |number| number.to_string());
        let near = text.parse::<f64>().ok().filter(|near| !near.is_nan())?;
        let fixed = (near.abs() < HUGE).then(|| fixed(&text)).flatten();
        Some(Float { near, fixed })
    }
}

/// `text` is a valid decimal number.
fn fixed(text: &str) -> Option<i128> {
    let (mantissa, exponent) = text.split_once('e').unwrap_or((text, "0"));
    let unsigned = mantissa.trim_start_matches(['+', '-']);
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    // One more digit, for rounding.
    let kept = (whole.len() + PLACES + 1) as i32 + i32::from(exponent.parse::<i16>().ok()?);
    let digits = whole
        .bytes()
        .chain(fraction.bytes())
        .chain(core::iter::repeat(b'0'));
    let tenths = digits
        .take(kept.max(0) as usize)
        .fold(0, |sum, digit| sum * 10 + i128::from(digit - b'0'));
    Some((tenths + 5) / 10 * if mantissa.starts_with('-') { -1 } else { 1 })
}

fn fixed_text(fixed: i128) -> String {
    let digits = format!("{:0width$}", fixed.abs(), width = PLACES + 1);
    let (whole, fraction) = digits.split_at(digits.len() - PLACES);
    let text = format!("{}{whole}.{fraction}", if fixed < 0 { "-" } else { "" });
    text.trim_end_matches('0').trim_end_matches('.').into()
}

/// C reads numbers like `0x1.8p3`, so Redis does.
fn hexadecimal(text: &str) -> Option<f64> {
    let (sign, rest) = text
        .split_once("0x")
        .filter(|(sign, _)| matches!(*sign, "" | "+" | "-"))?;
    let (mantissa, exponent) = rest.split_once('p').unwrap_or((rest, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = Some([whole, fraction].concat()).filter(|digits| !digits.starts_with('+'))?;
    let exponent = i32::from(exponent.parse::<i16>().ok()?) - 4 * fraction.len() as i32;
    let factor = if exponent < 0 { 0.5 } else { 2.0 };
    let number = (0..exponent.abs()).fold(
        u128::from_str_radix(&digits, 16).ok()? as f64,
        |number, _| number * factor,
    );
    Some(if sign == "-" { -number } else { number })
}

#[cfg(test)]
mod tests {
    use crate::testing::check;

    #[test]
    fn a_counter_keeps_its_expiry_and_never_wraps() {
        check(
            "
            SET k 9223372036854775806 EX 5 => OK
            INCR k => 9223372036854775807
            INCR k => ERR increment or decrement would overflow
            DECRBY k -9223372036854775808 => ERR decrement would overflow
            INCRBY k 01 => ERR value is not an integer or out of range
            TTL k => 5
        ",
        );
    }

    #[test]
    fn fractions_add_up_in_decimal() {
        check(
            r#"
            INCRBYFLOAT k 0.1 => "0.1"
            INCRBYFLOAT k .2 => "0.3"
            INCRBYFLOAT k -5.03E1 => "-50"
            INCRBYFLOAT k 0x1.9p5 => "0"
            INCRBYFLOAT k 9007199254740993 => "9007199254740993"
            INCRBYFLOAT k 1e-30 => "9007199254740993"
            INCRBYFLOAT k inf => ERR increment would produce NaN or Infinity…
            INCRBYFLOAT k nan => ERR value is not a valid float
            INCRBYFLOAT huge 1e21 => "1000000000000000000000"
        "#,
        );
    }
}
