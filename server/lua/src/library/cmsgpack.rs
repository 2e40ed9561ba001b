//! `cmsgpack`: MessagePack without its binary and extension types, as in Redis.

use super::{Functions, max_nesting};
use crate::buffer::Buffer;
use crate::error::{Error, Result};
use crate::number;
use crate::state::State;
use crate::value::{Table, Value};
use rmp::{Marker, encode};

/// A table that lies deeper is packed as nil, which also ends cycles.
const MAX_PACKED_DEPTH: usize = 16;

pub const FUNCTIONS: Functions = &[
    ("pack", pack),
    ("unpack", |lua| unpack(lua, 0, 0)),
    ("unpack_limit", |lua| {
        unpack(lua, lua.integer_at(2)?, lua.integer_or(3, 0)?)
    }),
    ("unpack_one", |lua| unpack(lua, 1, lua.integer_or(2, 0)?)),
];

fn pack(lua: &State) -> Result {
    lua.any_at(1)?;
    let mut buffer = Buffer::new(lua);
    for value in lua.arguments_from(1) {
        pack_value(lua, &mut buffer, value, 0)?;
    }
    buffer.give()
}

/// Adds what one function of `rmp` writes: a marker and at most eight bytes.
fn add<T, E>(
    buffer: &mut Buffer,
    write: impl FnOnce(&mut &mut [u8]) -> std::result::Result<T, E>,
) -> Result {
    let mut bytes = [0; 9];
    let mut rest = &mut bytes[..];
    assert!(write(&mut rest).is_ok(), "nine bytes are enough");
    let length = 9 - rest.len();
    buffer.add(&bytes[..length])
}

fn pack_value(lua: &State, buffer: &mut Buffer, value: Value, depth: usize) -> Result {
    match value {
        Value::Boolean(boolean) => add(buffer, |out| encode::write_bool(out, boolean)),
        Value::Number(n) if number::signed(n) as f64 == n => {
            add(buffer, |out| encode::write_sint(out, n as i64))
        }
        Value::Number(n) if f64::from(n as f32) == n => {
            add(buffer, |out| encode::write_f32(out, n as f32))
        }
        Value::Number(n) => add(buffer, |out| {
            encode::write_f64(out, f64::from_bits(number::double_bits(n)))
        }),
        Value::String(text) => {
            add(buffer, |out| encode::write_str_len(out, text.len() as u32))?;
            buffer.add(&*text)
        }
        Value::Table(table) if depth < MAX_PACKED_DEPTH => {
            pack_table(lua, buffer, table, depth + 1)
        }
        _ => add(buffer, |out| encode::write_nil(out)),
    }
}

/// Packs a table as an array if its keys are exactly 1 to n, and otherwise as a map.
fn pack_table(lua: &State, buffer: &mut Buffer, table: Table, depth: usize) -> Result {
    let mut count = 0;
    let mut max_index = 0;
    table.for_each(lua.meter, |key, _| {
        count += 1;
        max_index = max_index.max(match key {
            Value::Number(index) if index >= 1.0 && index.floor() == index => index as u32,
            // Any other key makes `max_index` differ from `count`, so the table becomes a map.
            _ => u32::MAX,
        });
        Ok(())
    })?;

    if max_index == count {
        add(buffer, |out| encode::write_array_len(out, count))?;
        return (1..=count as usize)
            .try_for_each(|index| pack_value(lua, buffer, table.get(index, lua.meter)?, depth));
    }

    add(buffer, |out| encode::write_map_len(out, count))?;
    table.for_each(lua.meter, |key, value| {
        pack_value(lua, buffer, key, depth)?;
        pack_value(lua, buffer, value, depth)
    })
}

/// Gives the offset of the rest, or -1, and then at most `limit` values. If `limit` and `offset`
/// are both 0, it gives all values and no offset.
fn unpack(lua: &State, limit: i64, offset: i64) -> Result {
    let text = lua.text_at(1)?;
    let rest = usize::try_from(offset)
        .ok()
        .and_then(|offset| text.get(offset..));
    let rest = match rest {
        Some(rest) if limit >= 0 => rest,
        _ => return Err(Error::message("Invalid offset or limit.")),
    };

    let mut unpacker = Unpacker { lua, rest };
    if (limit, offset) == (0, 0) {
        while !unpacker.rest.is_empty() {
            lua.give(unpacker.value(0)?)?;
        }
        return Ok(());
    }

    let mut values = Vec::new();
    while !unpacker.rest.is_empty() && (values.len() as i64) < limit {
        // A Lua value takes 16 bytes.
        lua.meter.allocate(16)?;
        values.push(unpacker.value(0)?);
    }

    match unpacker.rest.len() {
        0 => lua.give(-1)?,
        rest => lua.give(text.len() - rest)?,
    }
    lua.give_all(values)
}

struct Unpacker<'a, 'r> {
    lua: &'a State<'r>,
    rest: &'a [u8],
}

/// A value, or the number of entries that follow.
enum Item {
    Value(Value),
    Array(u64),
    Map(u64),
}

impl<'a, 'r> Unpacker<'a, 'r> {
    fn take(&mut self, length: usize) -> Result<&'a [u8]> {
        self.lua.meter.charge_bytes(length.min(self.rest.len()))?;
        let bytes = self.rest.split_off(..length);
        bytes.ok_or_else(|| Error::message("Missing bytes in input."))
    }

    fn unsigned(&mut self, length: usize) -> Result<u64> {
        let bytes = self.take(length)?.iter();
        Ok(bytes.fold(0, |number, &byte| number << 8 | u64::from(byte)))
    }

    fn string(&mut self, length: u64) -> Result<Item> {
        Ok(Item::Value(
            self.lua.string(self.take(length as usize)?)?.into(),
        ))
    }

    fn item(&mut self) -> Result<Item> {
        let marker = Marker::from_u8(self.take(1)?[0]);
        let field = self.unsigned(match marker {
            Marker::U8 | Marker::I8 | Marker::Str8 => 1,
            Marker::U16 | Marker::I16 | Marker::Str16 | Marker::Array16 | Marker::Map16 => 2,
            Marker::U32 | Marker::I32 | Marker::F32 => 4,
            Marker::Str32 | Marker::Array32 | Marker::Map32 => 4,
            Marker::U64 | Marker::I64 | Marker::F64 => 8,
            _ => 0,
        })?;

        Ok(Item::Value(match marker {
            Marker::Null => Value::Nil,
            Marker::True => true.into(),
            Marker::False => false.into(),
            Marker::FixPos(number) => f64::from(number).into(),
            Marker::FixNeg(number) => f64::from(number).into(),
            Marker::U8 | Marker::U16 | Marker::U32 | Marker::U64 => (field as f64).into(),
            Marker::I8 => f64::from(field as i8).into(),
            Marker::I16 => f64::from(field as i16).into(),
            Marker::I32 => (field as i32).into(),
            Marker::I64 => (field as i64).into(),
            Marker::F32 => f64::from(f32::from_bits(field as u32)).into(),
            Marker::F64 => f64::from_bits(field).into(),
            Marker::FixStr(length) => return self.string(length.into()),
            Marker::Str8 | Marker::Str16 | Marker::Str32 => return self.string(field),
            Marker::FixArray(length) => return Ok(Item::Array(length.into())),
            Marker::Array16 | Marker::Array32 => return Ok(Item::Array(field)),
            Marker::FixMap(length) => return Ok(Item::Map(length.into())),
            Marker::Map16 | Marker::Map32 => return Ok(Item::Map(field)),
            _ => return Err(Error::message("Bad data format in input.")),
        }))
    }

    fn value(&mut self, depth: usize) -> Result<Value> {
        let (length, has_keys) = match self.item()? {
            Item::Value(value) => return Ok(value),
            _ if depth == max_nesting(self.lua) => {
                return Err(Error::message("Too deep nesting in input."));
            }
            Item::Array(length) => (length, false),
            Item::Map(length) => (length, true),
        };
        let table = self.lua.table(0, 0)?;
        for index in 1..=length as usize {
            let key = if has_keys {
                self.value(depth + 1)?
            } else {
                index.into()
            };
            self.lua.set(table, key, self.value(depth + 1)?)?;
        }
        Ok(table.into())
    }
}
