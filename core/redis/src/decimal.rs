//! The numbers of INCRBYFLOAT. Redis adds with 64 binary digits, and prints 17 decimal places. With
//! the 53 of an `f64`, 0.1 and 0.2 would not give 0.3. So they are added in decimal.

const PLACES: i32 = 17;
/// How many significant digits are kept. The sum of two such numbers fits an `i128`.
const DIGITS: i32 = 37;
/// The most digits before the decimal point.
const MAX_MAGNITUDE: i32 = 308;

/// `digits` times 10 to the power of `exponent`.
#[derive(Clone, Copy)]
pub(crate) struct Decimal {
    digits: i128,
    exponent: i32,
}

impl Decimal {
    /// Parses a number as C does, including `0x1.8p3` and `inf`.
    pub(crate) fn read(text: &str) -> Option<Decimal> {
        let text = text.to_ascii_lowercase();
        let unsigned = text.strip_prefix(['+', '-']).unwrap_or(&text);
        let mut number = match (unsigned, unsigned.strip_prefix("0x")) {
            // Infinity becomes a number that is too large, so that `sum_text` refuses it.
            ("inf" | "infinity", _) => Decimal {
                digits: 1,
                exponent: MAX_MAGNITUDE,
            },
            (_, Some(rest)) => {
                let parts = parts(rest, 16, 'p')?;
                Decimal {
                    digits: parts.digits,
                    exponent: 0,
                }
                .doubled(4 * parts.shift + parts.power)
            }
            (_, None) => {
                let parts = parts(unsigned, 10, 'e')?;
                Decimal {
                    digits: parts.digits,
                    exponent: parts.shift + parts.power,
                }
            }
        };

        number.digits *= if text.starts_with('-') { -1 } else { 1 };
        Some(number)
    }

    pub(crate) fn to_float(self) -> Option<f64> {
        format!("{}e{}", self.digits, self.exponent).parse().ok()
    }

    /// Multiplies the number by 2 to the power of `times`, which may be negative.
    fn doubled(mut self, times: i32) -> Decimal {
        // Halving is multiplying by 5 and dividing by 10.
        let (factor, shift) = if times < 0 { (5, -1) } else { (2, 0) };
        for _ in 0..times.abs() {
            while length(self.digits) >= DIGITS {
                self.digits /= 10;
                self.exponent += 1;
            }
            self.digits *= factor;
            self.exponent += shift;
        }
        self
    }

    /// Returns how many digits stand before the point.
    fn magnitude(self) -> i32 {
        if self.digits == 0 {
            0
        } else {
            length(self.digits) + self.exponent
        }
    }

    /// Returns the number rounded to units of 10 to the power of `unit`.
    fn in_units(self, unit: i32) -> i128 {
        let Some(factor) = 10_i128.checked_pow(self.exponent.abs_diff(unit)) else {
            return 0;
        };
        if self.exponent >= unit {
            self.digits * factor
        } else {
            (self.digits + self.digits.signum() * (factor / 2)) / factor
        }
    }

    /// Formats the sum. Returns `None` if it or an operand is too large.
    pub(crate) fn sum_text(self, other: Decimal) -> Option<String> {
        let magnitude = self.magnitude().max(other.magnitude());
        let unit = (magnitude - DIGITS).max(-PLACES);
        let sum = self.in_units(unit) + other.in_units(unit);
        if magnitude.max(length(sum) + unit) > MAX_MAGNITUDE {
            return None;
        }
        let places = (-unit).max(0) as usize;
        let zeros = if sum == 0 { 0 } else { unit.max(0) as usize };
        let digits = format!(
            "{:0width$}{}",
            sum.abs(),
            "0".repeat(zeros),
            width = places + 1
        );
        let (whole, fraction) = digits.split_at(digits.len() - places);
        let text = format!("{}{whole}.{fraction}", if sum < 0 { "-" } else { "" });
        Some(text.trim_end_matches('0').trim_end_matches('.').into())
    }
}

fn length(digits: i128) -> i32 {
    digits
        .abs()
        .checked_ilog10()
        .map_or(0, |log| log as i32 + 1)
}

/// A number as it is written, in any radix.
struct Parts {
    /// The leading digits.
    digits: i128,
    /// By how many places the digits are shifted.
    shift: i32,
    /// The written exponent.
    power: i32,
}

/// Parses a number whose exponent follows `exponent_letter`.
fn parts(text: &str, radix: u32, exponent_letter: char) -> Option<Parts> {
    let (mantissa, power) = text.split_once(exponent_letter).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let mut digits = 0;
    let mut shift = -(fraction.len() as i32);
    for digit in whole.chars().chain(fraction.chars()) {
        let digit = i128::from(digit.to_digit(radix)?);
        if length(digits) >= DIGITS {
            shift += 1;
        } else {
            digits = digits * i128::from(radix) + digit;
        }
    }

    let power = power.parse::<i16>().ok()?;
    if whole.is_empty() && fraction.is_empty() {
        return None;
    }
    Some(Parts {
        digits,
        shift,
        power: power.into(),
    })
}
