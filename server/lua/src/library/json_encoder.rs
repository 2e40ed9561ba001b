//! `cjson.encode`, which writes a Lua value as JSON.

use super::cjson::{self, Settings, Switch};
use super::max_nesting;
use crate::buffer::Buffer;
use crate::error::{Error, Result};
use crate::state::State;
use crate::value::{Table, Value};

pub fn encode(lua: &State) -> Result {
    let settings = cjson::begin(lua)?;
    let buffer = Buffer::new(lua);
    let mut encoder = Encoder {
        lua,
        settings,
        buffer,
    };
    encoder.value(lua.argument(1), 0)?;
    encoder.buffer.give()
}

struct Encoder<'a, 'r> {
    lua: &'a State<'r>,
    settings: Settings,
    buffer: Buffer<'a, 'r>,
}

fn refuse(value: Value, reason: &str) -> Error {
    Error::Message(format!("Cannot serialise {}: {reason}", value.type_name()))
}

fn too_deep(depth: usize) -> Error {
    Error::Message(format!("Cannot serialise, excessive nesting ({depth})"))
}

impl Encoder<'_, '_> {
    fn value(&mut self, value: Value, depth: usize) -> Result {
        match value {
            Value::Nil | Value::Null => self.buffer.add("null"),
            Value::Boolean(boolean) => self.buffer.add(if boolean { "true" } else { "false" }),
            Value::Number(number) => self.number(number),
            Value::String(text) => self.string(&text),
            Value::Table(_)
                if depth >= self.settings.encode_max_depth.min(max_nesting(self.lua)) =>
            {
                Err(too_deep(depth + 1))
            }
            Value::Table(table) => match self.array_length(table)? {
                Some(length) => self.array(table, length, depth + 1),
                None => self.object(table, depth + 1),
            },
            Value::Function(_) | Value::Thread(_) => Err(refuse(value, "type not supported")),
        }
    }

    fn number(&mut self, number: f64) -> Result {
        match self.settings.encode_invalid_numbers {
            Switch::Off if !number.is_finite() => {
                Err(refuse(number.into(), "must not be NaN or Inf"))
            }
            Switch::Null if !number.is_finite() => self.buffer.add("null"),
            _ => self
                .buffer
                .add(self.lua.print(number, self.settings.digits)?),
        }
    }

    fn string(&mut self, mut text: &[u8]) -> Result {
        let is_escaped = |byte: &u8| matches!(byte, ..b' ' | b'"' | b'\\' | b'/' | 0x7f);
        self.buffer.add("\"")?;
        while let Some(index) = text.iter().position(is_escaped) {
            self.buffer.add(&text[..index])?;
            match text[index] {
                0x08 => self.buffer.add("\\b"),
                b'\t' => self.buffer.add("\\t"),
                b'\n' => self.buffer.add("\\n"),
                0x0c => self.buffer.add("\\f"),
                b'\r' => self.buffer.add("\\r"),
                byte @ (b'"' | b'\\' | b'/') => self.buffer.add([b'\\', byte]),
                byte => self.buffer.add(format!("\\u{byte:04x}")),
            }?;
            text = &text[index + 1..];
        }
        self.buffer.add(text)?;
        self.buffer.add("\"")
    }

    /// Returns a table's length if it is encoded as an array: it has keys, all are positive
    /// integers, and it is not too sparse.
    fn array_length(&self, table: Table) -> Result<Option<usize>> {
        let mut length = 0;
        let mut count = 0;
        let mut previous = Value::Nil;
        while let Some((key, _)) = table.next(previous, self.lua.meter)? {
            match key {
                Value::Number(index) if index >= 1.0 && index.floor() == index => {
                    length = length.max(index as usize);
                    count += 1;
                    previous = key;
                }
                _ => return Ok(None),
            }
        }

        let Settings {
            sparse_ratio,
            sparse_safe,
            sparse_convert,
            ..
        } = self.settings;
        if sparse_ratio == 0 || length <= sparse_safe.max(count * sparse_ratio) {
            return Ok((length > 0).then_some(length));
        }
        match sparse_convert {
            Switch::Off => Err(refuse(table.into(), "excessively sparse array")),
            Switch::On | Switch::Null => Ok(None),
        }
    }

    fn array(&mut self, table: Table, length: usize, depth: usize) -> Result {
        for index in 1..=length {
            self.buffer.add(if index == 1 { "[" } else { "," })?;
            self.value(table.get(index, self.lua.meter)?, depth)?;
        }
        self.buffer.add("]")
    }

    fn object(&mut self, table: Table, depth: usize) -> Result {
        self.buffer.add("{")?;
        let mut previous = Value::Nil;
        while let Some((key, value)) = table.next(previous, self.lua.meter)? {
            if previous != Value::Nil {
                self.buffer.add(",")?;
            }
            self.key(key)?;
            self.value(value, depth)?;
            previous = key;
        }
        self.buffer.add("}")
    }

    fn key(&mut self, key: Value) -> Result {
        match key {
            Value::String(text) => self.string(&text)?,
            Value::Number(number) => {
                self.buffer.add("\"")?;
                self.number(number)?;
                self.buffer.add("\"")?;
            }
            _ => return Err(refuse(key, "table key must be a number or string")),
        }
        self.buffer.add(":")
    }
}
