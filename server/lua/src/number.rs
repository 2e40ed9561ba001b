//! Numbers as text and as integers, as C gives them on x86-64, but on every platform.

/// The text of NaN. It has no sign, because processors disagree about that.
pub const NAN: &str = "nan";

/// The work that a script is charged for formatting a number, and for a function of `math`.
pub const PRINTING_UNITS: usize = 30;
pub const MATH_UNITS: usize = 5;

/// The significant digits of `tostring`.
pub const DIGITS: usize = 14;

pub fn parsing_units(text: &[u8]) -> usize {
    8 + text.len()
}

/// Rounds towards zero. Whatever does not fit becomes `i64::MIN`.
pub fn signed(number: f64) -> i64 {
    if number < -(i64::MIN as f64) {
        number as i64
    } else {
        i64::MIN
    }
}

/// Rounds towards zero. Negative numbers wrap around, and those that are too large become 0.
pub fn unsigned(number: f64) -> u64 {
    if number >= u64::MAX as f64 {
        0
    } else if number >= 0.0 {
        number as u64
    } else {
        signed(number) as u64
    }
}

/// Returns the bits of a double, with one pattern for every NaN.
pub fn double_bits(number: f64) -> u64 {
    if number.is_nan() {
        0xfff8 << 48
    } else {
        number.to_bits()
    }
}

/// Returns the bits of the nearest float, with one pattern for every NaN.
pub fn float_bits(number: f64) -> u32 {
    if number.is_nan() {
        0xffc0 << 16
    } else {
        (number as f32).to_bits()
    }
}

/// Formats a number like C's `%.{digits}g`.
pub fn general(number: f64, digits: usize) -> String {
    if number.is_nan() {
        return NAN.into();
    }
    if number.is_infinite() {
        return number.to_string();
    }

    // As a shortcut, an integer that fits into `digits` is printed directly.
    let integer = number as i64;
    let length = integer.unsigned_abs().checked_ilog10();
    if integer as f64 == number && length.is_some_and(|length| (length as usize) < digits.min(18)) {
        return integer.to_string();
    }

    let text = general_with_zeros(number, digits);
    let (mantissa, exponent) = text.split_at(text.find('e').unwrap_or(text.len()));
    if !mantissa.contains('.') {
        return text;
    }
    [
        mantissa.trim_end_matches('0').trim_end_matches('.'),
        exponent,
    ]
    .concat()
}

/// Formats a finite number like `%.{digits}g`, but keeps trailing zeros.
pub fn general_with_zeros(number: f64, digits: usize) -> String {
    let decimals = digits.max(1) - 1;
    let (_, exponent) = mantissa_and_exponent(number, decimals);
    if (-4..=decimals as isize).contains(&exponent) {
        format!("{number:.*}", (decimals as isize - exponent) as usize)
    } else {
        scientific(number, decimals)
    }
}

/// Formats a finite number like `%.{decimals}e`.
pub fn scientific(number: f64, decimals: usize) -> String {
    let (mantissa, exponent) = mantissa_and_exponent(number, decimals);
    format!("{mantissa}e{exponent:+03}")
}

fn mantissa_and_exponent(number: f64, decimals: usize) -> (String, isize) {
    let text = format!("{number:.decimals$e}");
    let (mantissa, exponent) = text.split_once('e').expect("the number is finite");
    (mantissa.into(), exponent.parse().expect("Rust printed it"))
}
