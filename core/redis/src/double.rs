//! Floats as text.

/// Up to here, Redis writes an integer with all its digits.
const MAX_PLAIN_INTEGER: f64 = (1_u64 << 62) as f64;

/// Formats a float with the fewest digits that parse back to it, in the layout of Redis 7.2
/// (`d2string` and `fpconv_dtoa`).
#[must_use]
pub fn double_text(number: f64) -> String {
    if number.fract() == 0.0 && number != 0.0 && number.abs() <= MAX_PLAIN_INTEGER {
        return itoa::Buffer::new().format(number as i64).into();
    }
    let Some((mantissa, exponent)) = scientific(number) else {
        return number.to_string().to_lowercase();
    };
    let digits = mantissa.bytes().filter(u8::is_ascii_digit).count() as i32;
    // Redis chooses the notation by the power of ten of the last digit. The bounds are those of
    // `fpconv_dtoa`.
    match exponent + 1 - digits {
        -6..=7 => number.to_string(),
        _ if exponent.abs() < 4 => number.to_string(),
        _ => format!("{mantissa}e{exponent:+}"),
    }
}

/// Formats a float as level 2 does: the fewest digits, with an exponent where C's `%.17g` has one.
pub(crate) fn level_two_text(number: f64) -> String {
    if (1e-4..1e17).contains(&number.abs()) {
        return number.to_string();
    }
    match scientific(number) {
        None | Some((_, 0)) => number.to_string().to_lowercase(),
        Some((mantissa, exponent)) => format!("{mantissa}e{exponent:+03}"),
    }
}

/// Splits a number into its decimal mantissa and exponent. Returns `None` unless it is finite.
fn scientific(number: f64) -> Option<(String, i32)> {
    let text = format!("{number:e}");
    let (mantissa, exponent) = text.split_once('e')?;
    Some((mantissa.into(), exponent.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::{double_text, level_two_text};

    #[test]
    fn each_level_keeps_its_layout() {
        for (newest, former) in [
            ("19.99", "19.99"),
            ("-0", "-0"),
            ("-inf", "-inf"),
            ("nan", "nan"),
            ("0.00001", "1e-05"),
            ("1e-7", "1e-07"),
            ("0.0012345678", "0.0012345678"),
            ("1.23451234567e+4", "12345.1234567"),
            ("1798000000000000000", "1.798e+18"),
            ("4611686018427387904", "4.611686018427388e+18"),
            ("4611686018427389000", "4.611686018427389e+18"),
            ("5e+18", "5e+18"),
        ] {
            let number: f64 = newest.parse().unwrap();
            assert_eq!(double_text(number), newest);
            assert_eq!(level_two_text(number), former);
        }
    }
}
