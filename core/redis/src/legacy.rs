//! How earlier levels encode commands and format floats.
//!
//! Their rows are in `table/legacy.rs`, and their other differences in
//! [`OldRule`](flotilla_cache::OldRule).

use crate::double::scientific;
use crate::resp::Value;
use flotilla_cache::RedisCommand;
use flotilla_types::Level;

/// Returns the lowest level whose servers can decode the command with its flags.
pub(crate) fn encoding_level(command: &RedisCommand) -> Level {
    if command.is_probe {
        Level::EIGHT
    } else if command.no_touch {
        Level::THREE
    } else {
        Level::TWO
    }
}

/// Formats a float as level 2 does: the fewest digits, with an exponent where C's `%.17g` has one.
pub(crate) fn printf_text(number: f64) -> String {
    if (1e-4..1e17).contains(&number.abs()) {
        return number.to_string();
    }
    match scientific(number) {
        None | Some((_, 0)) => number.to_string().to_lowercase(),
        Some((mantissa, exponent)) => format!("{mantissa}e{exponent:+03}"),
    }
}

impl Value {
    /// Returns a float as level 2 writes it.
    #[must_use]
    pub fn double(number: f64) -> Value {
        Value::Double(printf_text(number))
    }
}
