//! The `struct` library, which packs binary data, with the sizes of 64-bit Linux.
//! <https://redis.io/docs/latest/develop/programmability/lua-api/#struct-library>

use super::Functions;
use crate::buffer::Buffer;
use crate::error::{Error, Result};
use crate::number;
use crate::state::State;
use crate::value::Value;

const MAX_INTEGER_BYTES: usize = 32;

pub const FUNCTIONS: Functions = &[("pack", pack), ("size", size), ("unpack", unpack)];

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Signed,
    Unsigned,
    Float,
    Double,
    /// The option `x`.
    Padding,
    /// The option `c`. With size 0, the string or the previous value gives the size.
    Characters,
    /// The option `s`.
    ZeroTerminated,
}

struct Field {
    kind: Kind,
    size: usize,
    /// The bytes before it that align it.
    gap: usize,
}

struct Format<'a> {
    rest: &'a [u8],
    is_big_endian: bool,
    max_alignment: usize,
}

impl<'a> Format<'a> {
    fn new(lua: &State, text: &'a [u8]) -> Result<Format<'a>> {
        lua.meter.charge(2 * text.len())?;
        Ok(Format {
            rest: text,
            is_big_endian: false,
            max_alignment: 1,
        })
    }

    fn number_or(&mut self, default: usize) -> Result<usize> {
        let mut number = None;
        while let [digit @ b'0'..=b'9', rest @ ..] = self.rest {
            number = Some(10 * number.unwrap_or(0) + usize::from(digit - b'0'));
            if number > Some(i32::MAX as usize) {
                return Err(Error::message("integral size overflow"));
            }
            self.rest = rest;
        }
        Ok(number.unwrap_or(default))
    }

    /// Parses the next field, which is to begin at `offset` or at the next aligned one.
    fn next(&mut self, offset: usize) -> Result<Option<Field>> {
        while let Some(&option) = self.rest.split_off_first() {
            let integer = if option.is_ascii_lowercase() {
                Kind::Signed
            } else {
                Kind::Unsigned
            };
            let (kind, size) = match option {
                b'b' | b'B' => (integer, 1),
                b'h' | b'H' => (integer, 2),
                b'l' | b'L' | b'T' => (integer, 8),
                b'i' | b'I' => match self.number_or(4)? {
                    size @ ..=MAX_INTEGER_BYTES => (integer, size),
                    _ => return Err(Error::message("integral size is too large")),
                },
                b'f' => (Kind::Float, 4),
                b'd' => (Kind::Double, 8),
                b'x' => (Kind::Padding, 1),
                b'c' => (Kind::Characters, self.number_or(1)?),
                b's' => (Kind::ZeroTerminated, 0),
                _ => {
                    self.control(option)?;
                    continue;
                }
            };

            let alignment = match kind {
                Kind::Characters => 1,
                _ => size.clamp(1, self.max_alignment),
            };
            // The distance to the next multiple of `alignment`, by the formula of Redis's library.
            let gap = (alignment - (offset & (alignment - 1))) & (alignment - 1);
            return Ok(Some(Field { kind, size, gap }));
        }
        Ok(None)
    }

    fn control(&mut self, option: u8) -> Result {
        match option {
            b' ' => {}
            b'<' | b'>' => self.is_big_endian = option == b'>',
            b'!' => match self.number_or(8)? {
                alignment if alignment.is_power_of_two() => self.max_alignment = alignment,
                _ => return Err(Error::message("alignment is not a power of 2")),
            },
            _ => {
                let option = char::from(option);
                return Err(Error::argument(
                    1,
                    format!("invalid format option '{option}'"),
                ));
            }
        }
        Ok(())
    }

    /// Writes an integer of `size` bytes. Bytes beyond the eighth are zero.
    fn write(&self, bits: u64, size: usize, buffer: &mut Buffer) -> Result {
        let mut bytes = [0; MAX_INTEGER_BYTES];
        bytes[..8].copy_from_slice(&bits.to_le_bytes());
        if self.is_big_endian {
            bytes[..size].reverse();
        }
        buffer.add(&bytes[..size])
    }

    fn read(&self, bytes: &[u8]) -> u64 {
        let add = |bits: u64, byte: &u8| bits << 8 | u64::from(*byte);
        if self.is_big_endian {
            bytes.iter().fold(0, add)
        } else {
            bytes.iter().rfold(0, add)
        }
    }
}

fn pack(lua: &State) -> Result {
    let text = lua.text_at(1)?;
    let mut format = Format::new(lua, &text)?;
    let mut buffer = Buffer::new(lua);
    let mut position = 1;

    while let Some(Field { kind, size, gap }) = format.next(buffer.len())? {
        buffer.add(&[0; MAX_INTEGER_BYTES][..gap])?;
        position += usize::from(kind != Kind::Padding);
        let bits = match kind {
            Kind::Signed | Kind::Unsigned => number::unsigned(lua.number_at(position)?),
            Kind::Float => number::float_bits(lua.number_at(position)?).into(),
            Kind::Double => number::double_bits(lua.number_at(position)?),
            Kind::Padding => 0,
            Kind::Characters | Kind::ZeroTerminated => {
                let string = lua.text_at(position)?;
                let bytes = string.get(..if size == 0 { string.len() } else { size });
                buffer.add(bytes.ok_or_else(|| Error::argument(position, "string too short"))?)?;
                if kind == Kind::ZeroTerminated {
                    buffer.add([0])?;
                }
                continue;
            }
        };
        format.write(bits, size, &mut buffer)?;
    }
    buffer.give()
}

fn size(lua: &State) -> Result {
    let text = lua.text_at(1)?;
    let mut format = Format::new(lua, &text)?;
    let mut offset = 0;
    while let Some(Field { kind, size, gap }) = format.next(offset)? {
        if matches!((kind, size), (Kind::ZeroTerminated | Kind::Characters, 0)) {
            return Err(Error::argument(
                1,
                "options 's' and 'c0' have no fixed size",
            ));
        }
        offset += gap + size;
    }
    lua.give(offset)
}

fn unpack(lua: &State) -> Result {
    let text = lua.text_at(1)?;
    let data = lua.text_at(2)?;
    let mut format = Format::new(lua, &text)?;
    let Ok(mut offset) = usize::try_from(lua.integer_or(3, 1)? - 1) else {
        return Err(Error::argument(3, "offset must be 1 or greater"));
    };

    let too_short = || Error::argument(2, "data string too short");
    let mut values = Vec::new();
    while let Some(Field { kind, size, gap }) = format.next(offset)? {
        let rest = data.get(offset + gap..).ok_or_else(too_short)?;
        let size = match (kind, size) {
            (Kind::Characters, 0) => match lua.to_number(values.pop().unwrap_or(Value::Nil))? {
                Some(size) => number::unsigned(size) as usize,
                None => return Err(Error::message("format 'c0' needs a previous size")),
            },
            (Kind::ZeroTerminated, _) => match memchr::memchr(0, rest) {
                Some(length) => length + 1,
                None => return Err(Error::message("unfinished string in data")),
            },
            _ => size,
        };
        let bytes = rest.get(..size).ok_or_else(too_short)?;
        offset += gap + size;
        lua.meter.charge_bytes(size)?;
        // A Lua value takes 16 bytes.
        lua.meter.require_room(16 * values.len())?;
        values.push(match kind {
            Kind::Signed => {
                // Shifting up and down again extends the sign.
                let unused = 64 - 8 * size.clamp(1, 8);
                ((format.read(bytes) as i64) << unused >> unused).into()
            }
            Kind::Unsigned => (format.read(bytes) as f64).into(),
            Kind::Float => f64::from(f32::from_bits(format.read(bytes) as u32)).into(),
            Kind::Double => f64::from_bits(format.read(bytes)).into(),
            Kind::Padding => continue,
            Kind::Characters => lua.string(bytes)?.into(),
            Kind::ZeroTerminated => lua.string(&bytes[..size - 1])?.into(),
        });
    }

    lua.give_all(values)?;
    lua.give(offset + 1)
}
