//! Floats as text.

use core::fmt::Write;

/// Up to here, Redis writes an integer with all its digits.
const MAX_PLAIN_INTEGER: f64 = (1_u64 << 62) as f64;

/// Formats a float with the fewest digits that parse back to it, in the layout of Redis 7.2
/// (`d2string` and `fpconv_dtoa`).
#[must_use]
pub fn double_text(number: f64) -> String {
    let mut text = String::new();
    set_double_text(&mut text, number);
    text
}

/// Like [`double_text`], but reuses a string.
pub(crate) fn set_double_text(text: &mut String, number: f64) {
    text.clear();
    // Comparing the bits leaves out -0.
    let integer = number as i64;
    if (integer as f64).to_bits() == number.to_bits() && number.abs() <= MAX_PLAIN_INTEGER {
        return text.push_str(itoa::Buffer::new().format(integer));
    }

    // Redis chooses the notation by the magnitude, and by the power of ten of the last digit. The
    // bounds are those of `fpconv_dtoa`.
    write!(text, "{number}").expect("a string has room");
    let is_plain = (1e-3..1e4).contains(&number.abs())
        || match text.split_once('.') {
            Some((_, decimals)) => decimals.len() <= 6,
            None => text.len() - text.trim_end_matches('0').len() <= 7,
        };
    if is_plain {
        text.make_ascii_lowercase();
    } else if let Some((mantissa, exponent)) = scientific(number) {
        *text = format!("{mantissa}e{exponent:+}");
    }
}

/// Splits a number into its decimal mantissa and exponent. Returns `None` unless it is finite.
pub(crate) fn scientific(number: f64) -> Option<(String, i32)> {
    let text = format!("{number:e}");
    let (mantissa, exponent) = text.split_once('e')?;
    Some((mantissa.into(), exponent.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::{MAX_PLAIN_INTEGER, double_text, scientific};
    use crate::legacy::printf_text;
    use flotilla_types::Rng;

    /// Chooses the notation from the digits and the exponent, as `fpconv_dtoa` does.
    fn naive_text(number: f64) -> String {
        if number.fract() == 0.0 && number != 0.0 && number.abs() <= MAX_PLAIN_INTEGER {
            return (number as i64).to_string();
        }
        let Some((mantissa, exponent)) = scientific(number) else {
            return number.to_string().to_lowercase();
        };
        let digits = mantissa.bytes().filter(u8::is_ascii_digit).count() as i32;
        if (-6..=7).contains(&(exponent + 1 - digits)) || exponent.abs() < 4 {
            return number.to_string();
        }
        format!("{mantissa}e{exponent:+}")
    }

    #[test]
    fn the_notation_agrees_with_a_naive_choice() {
        let mut rng = Rng::new(1);
        for digits in 0..19 {
            for exponent in -30..30 {
                let mantissa = 1 + rng.below(10_u64.pow(digits));
                let number: f64 = format!("{mantissa}e{exponent}").parse().unwrap();
                for number in [number, -number, number.next_down(), number.next_up(), 0.0] {
                    assert_eq!(double_text(number), naive_text(number));
                }
            }
        }
    }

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
            assert_eq!(printf_text(number), former);
        }
    }
}
