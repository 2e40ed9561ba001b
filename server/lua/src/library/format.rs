//! `string.format`: the conversions of C's `printf`, and `%q`.

use crate::buffer::Buffer;
use crate::error::{Error, Result};
use crate::number;
use crate::state::State;

/// What follows a `%`.
struct Conversion<'a> {
    flags: &'a [u8],
    width: usize,
    precision: Option<usize>,
    kind: u8,
}

pub fn format(lua: &State) -> Result {
    let template = lua.text_at(1)?;
    let mut rest = &*template;
    let mut buffer = Buffer::new(lua);
    let mut position = 1;
    while let Some(percent) = memchr::memchr(b'%', rest) {
        buffer.add(&rest[..percent])?;
        rest = &rest[percent + 1..];
        if let [b'%', after @ ..] = rest {
            buffer.add("%")?;
            rest = after;
        } else {
            position += 1;
            Conversion::parse(&mut rest)?.write(lua, position, &mut buffer)?;
        }
    }
    buffer.add(rest)?;
    buffer.give()
}

/// Takes at most `max_len` leading bytes that are among `allowed`.
fn take<'a>(rest: &mut &'a [u8], allowed: &[u8], max_len: usize) -> &'a [u8] {
    let count = rest
        .iter()
        .take(max_len)
        .take_while(|byte| allowed.contains(byte))
        .count();
    let taken;
    (taken, *rest) = rest.split_at(count);
    taken
}

fn take_number(rest: &mut &[u8]) -> usize {
    let digits = take(rest, b"0123456789", 2).iter();
    digits.fold(0, |number, digit| 10 * number + usize::from(digit - b'0'))
}

impl<'a> Conversion<'a> {
    fn parse(rest: &mut &'a [u8]) -> Result<Conversion<'a>> {
        let flags = take(rest, b"-+ #0", 5);
        let width = take_number(rest);
        let has_precision = !take(rest, b".", 1).is_empty();
        let precision = has_precision.then(|| take_number(rest));
        match rest.split_off_first() {
            Some(b'0'..=b'9') => Err(Error::message(
                "invalid format (width or precision too long)",
            )),
            Some(&kind) => Ok(Conversion {
                flags,
                width,
                precision,
                kind,
            }),
            None => Err(Error::message("invalid option '%' to 'format'")),
        }
    }

    fn has(&self, flag: u8) -> bool {
        self.flags.contains(&flag)
    }

    fn write(&self, lua: &State, position: usize, buffer: &mut Buffer) -> Result {
        let text = match self.kind {
            b'q' => return quote(&lua.text_at(position)?, buffer),
            b's' => {
                let text = lua.text_at(position)?;
                // Lua 5.1 copies a string of 100 bytes or more whole, unless a precision is given.
                // It passes any other to C's `sprintf`, which stops at a zero byte. Do the same.
                if self.precision.is_none() && text.len() >= 100 {
                    return buffer.add(&*text);
                }
                let bytes = text.iter().take(self.precision.unwrap_or(100));
                bytes.copied().take_while(|&byte| byte != 0).collect()
            }
            b'c' => match lua.integer_at(position)? as u8 {
                0 => Vec::new(),
                byte => vec![byte],
            },
            b'd' | b'i' | b'o' | b'u' | b'x' | b'X' => {
                lua.meter.charge(number::PRINTING_UNITS)?;
                self.with_case(self.integer(lua.number_at(position)?))
            }
            b'e' | b'E' | b'f' | b'g' | b'G' => {
                let text = self.float(lua.number_at(position)?);
                let digits = text.len() + self.precision.unwrap_or(0);
                lua.meter.charge(number::PRINTING_UNITS + 8 * digits)?;
                self.with_case(text)
            }
            kind => {
                let kind = char::from(kind);
                return Err(Error::Message(format!(
                    "invalid option '%{kind}' to 'format'"
                )));
            }
        };

        let padding = vec![b' '; self.width.saturating_sub(text.len())];
        buffer.add(
            if self.has(b'-') {
                [text, padding]
            } else {
                [padding, text]
            }
            .concat(),
        )
    }

    fn with_case(&self, mut text: String) -> Vec<u8> {
        if self.kind.is_ascii_uppercase() {
            text.make_ascii_uppercase();
        }
        text.into_bytes()
    }

    fn sign(&self, number: f64) -> &'static str {
        if number.is_sign_negative() {
            "-"
        } else if self.has(b'+') {
            "+"
        } else if self.has(b' ') {
            " "
        } else {
            ""
        }
    }

    /// Returns the least length of what follows `prefix`, if zeros fill the width.
    fn zero_padded_length(&self, prefix: &str) -> usize {
        if self.has(b'0') && !self.has(b'-') {
            return self.width.saturating_sub(prefix.len());
        }
        0
    }

    fn integer(&self, number: f64) -> String {
        let signed = number::signed(number);
        let unsigned = number::unsigned(number);
        let has_base = self.has(b'#') && unsigned != 0;
        let (prefix, mut digits) = match self.kind {
            b'd' | b'i' => (self.sign(signed as f64), signed.unsigned_abs().to_string()),
            b'u' => ("", unsigned.to_string()),
            b'o' if has_base => ("", format!("0{unsigned:o}")),
            b'o' => ("", format!("{unsigned:o}")),
            _ => (if has_base { "0x" } else { "" }, format!("{unsigned:x}")),
        };
        let keeps_zero = self.kind == b'o' && self.has(b'#');
        if self.precision == Some(0) && digits == "0" && !keeps_zero {
            digits.clear();
        }
        let length = self.precision.unwrap_or(self.zero_padded_length(prefix));
        format!("{prefix}{digits:0>length$}")
    }

    fn float(&self, number: f64) -> String {
        if number.is_nan() {
            return number::NAN.into();
        }
        let sign = self.sign(number);
        let magnitude = number.abs();
        if number.is_infinite() {
            return format!("{sign}inf");
        }
        let precision = self.precision.unwrap_or(6);
        let mut digits = match self.kind {
            b'f' => format!("{magnitude:.precision$}"),
            b'e' | b'E' => number::scientific(magnitude, precision),
            _ if self.has(b'#') => number::general_with_zeros(magnitude, precision),
            _ => number::general(magnitude, precision),
        };
        if self.has(b'#') && !digits.contains('.') {
            digits.insert(digits.find('e').unwrap_or(digits.len()), '.');
        }
        let length = self.zero_padded_length(sign);
        format!("{sign}{digits:0>length$}")
    }
}

fn quote(text: &[u8], buffer: &mut Buffer) -> Result {
    buffer.add("\"")?;
    for &byte in text {
        match byte {
            b'"' | b'\\' | b'\n' => buffer.add([b'\\', byte])?,
            b'\r' => buffer.add("\\r")?,
            0 => buffer.add("\\000")?,
            _ => buffer.add([byte])?,
        }
    }
    buffer.add("\"")
}
