//! The basic functions. <https://www.lua.org/manual/5.1/manual.html#5.1>

use super::{Functions, catch, with_functions};
use crate::error::{Error, Result};
use crate::state::{MAX_VALUES, State, compiling_units};
use crate::value::{Table, Text, Value};

const FUNCTIONS: Functions = &[
    ("assert", assert),
    ("collectgarbage", collect_garbage),
    ("error", error),
    ("gcinfo", |lua| lua.give(lua.meter.allocated_bytes() / 1024)),
    ("getmetatable", get_metatable),
    ("load", load),
    ("loadstring", load_string),
    ("next", next),
    ("pcall", pcall),
    ("rawequal", |lua| lua.give(lua.any_at(1)? == lua.any_at(2)?)),
    ("rawget", raw_get),
    ("rawset", raw_set),
    ("select", select),
    ("setmetatable", set_metatable),
    ("tonumber", to_number),
    ("tostring", to_string),
    ("type", |lua| lua.give_string(lua.any_at(1)?.type_name())),
    ("unpack", unpack),
    ("xpcall", xpcall),
];

pub fn open(lua: &State) -> Result<Table> {
    // Leave room for the globals that are added later, such as the libraries, KEYS and ARGV.
    let globals = with_functions(lua, FUNCTIONS, 15)?;
    let next = lua.field(globals, "next")?;
    let next_index = lua.function(next_index, None);
    let pairs = lua.function(|lua| iterate(lua, Value::Nil), Some(next));
    let ipairs = lua.function(|lua| iterate(lua, 0.into()), Some(next_index));
    lua.set_field(globals, "pairs", pairs)?;
    lua.set_field(globals, "ipairs", ipairs)?;
    lua.set_field(globals, "_VERSION", lua.string("Lua 5.1")?)?;
    Ok(globals)
}

fn iterate(lua: &State, start: Value) -> Result {
    lua.give_all([lua.captured(), lua.table_at(1)?.into(), start])
}

fn next(lua: &State) -> Result {
    match lua.table_at(1)?.next(lua.argument(2), lua.meter)? {
        Some((key, value)) => lua.give_all([key, value]),
        None => lua.give(Value::Nil),
    }
}

fn next_index(lua: &State) -> Result {
    let index = lua.integer_at(2)? + 1;
    match lua.table_at(1)?.get(index, lua.meter)? {
        Value::Nil => Ok(()),
        value => lua.give_all([index.into(), value]),
    }
}

fn assert(lua: &State) -> Result {
    if lua.any_at(1)?.is_true() {
        return lua.give_all(lua.arguments_from(1));
    }
    match lua.optional(2, State::text_at)? {
        Some(message) => Err(Error::Thrown(with_position(lua, message, 1)?)),
        None => Err(Error::message("assertion failed!")),
    }
}

fn error(lua: &State) -> Result {
    let level = lua.integer_or(2, 1)?;
    Err(Error::Thrown(match lua.to_text(lua.argument(1))? {
        Some(message) if level > 0 => with_position(lua, message, level)?,
        _ => lua.argument(1),
    }))
}

pub fn with_position(lua: &State, message: Text, level: i64) -> Result<Value> {
    let level = i32::try_from(level).unwrap_or(i32::MAX);
    // Charge for each call that Lua walks up to find the position, of which there are at most
    // 20,000.
    lua.meter.charge(level.min(20_000) as usize)?;
    let position = describe(lua, lua.position(level))?;
    lua.meter.allocate(message.len())?;
    Ok(lua.string([&*position, &*message].concat())?.into())
}

/// Implements `collectgarbage` without collecting: the collector stays off.
fn collect_garbage(lua: &State) -> Result {
    match lua.optional(1, State::text_at)?.as_deref() {
        Some(b"count") => lua.give(lua.meter.allocated_bytes() as f64 / 1024.0),
        Some(b"step") => lua.give(true),
        None | Some(b"collect" | b"stop" | b"restart" | b"setpause" | b"setstepmul") => lua.give(0),
        Some(_) => Err(Error::argument(1, "invalid option")),
    }
}

fn get_metatable(lua: &State) -> Result {
    let value = lua.any_at(1)?;
    match lua.metafield(value, "__metatable")? {
        Value::Nil => lua.give(lua.metatable(value).map_or(Value::Nil, Value::Table)),
        substitute => lua.give(substitute),
    }
}

fn set_metatable(lua: &State) -> Result {
    let table = lua.writable_table_at(1)?.into();
    let metatable = match lua.any_at(2)? {
        Value::Nil => None,
        Value::Table(metatable) => Some(metatable),
        _ => return Err(Error::argument(2, "nil or table expected")),
    };
    if lua.metafield(table, "__metatable")? != Value::Nil {
        return Err(Error::message("cannot change a protected metatable"));
    }
    lua.set_metatable(table, metatable);
    lua.give(table)
}

fn load(lua: &State) -> Result {
    let reader = lua.function_at(1)?;
    let name = lua.optional(2, State::text_at)?;
    let mut source = Vec::new();
    let compiled = loop {
        let piece = match lua.call_for_one(reader, &[]) {
            Ok(piece) => piece,
            Err(error) => break Err(error),
        };
        match lua.to_text(piece)? {
            Some(text) if !text.is_empty() => {
                lua.meter.allocate(text.len())?;
                source.extend_from_slice(&text);
            }
            None if piece != Value::Nil => {
                break Err(Error::message("reader function must return a string"));
            }
            _ => break compile(lua, &source, name.as_deref().unwrap_or(b"=(load)")),
        }
    };
    give_compiled(lua, compiled)
}

fn load_string(lua: &State) -> Result {
    let source = lua.text_at(1)?;
    let name = lua.optional(2, State::text_at)?.unwrap_or(source);
    give_compiled(lua, compile(lua, &source, &name))
}

fn compile(lua: &State, source: &[u8], name: &[u8]) -> Result<Value> {
    lua.meter.charge(name.len())?;
    lua.run.charge_compiling(source, compiling_units(source))?;
    lua.compile(source, name)
}

fn give_compiled(lua: &State, compiled: Result<Value>) -> Result {
    match compiled {
        Ok(function) => lua.give(function),
        Err(error) => lua.give_all([Value::Nil, catch(lua, error)?]),
    }
}

fn pcall(lua: &State) -> Result {
    let arguments: Vec<_> = lua.arguments_from(2).collect();
    let error = match lua.call(lua.any_at(1)?, &arguments) {
        Ok(results) => return lua.give(true).and_then(|()| lua.give_all(results)),
        Err(error) => catch(lua, error)?,
    };
    // As in Redis, `pcall` returns the error of a command as a string, and `xpcall` as a table.
    if let Value::Table(table) = error
        && let Some(message) = lua.to_text(lua.field(table, "err")?)?
    {
        return lua.give_all([false.into(), message.into()]);
    }
    lua.give_all([false.into(), error])
}

/// Implements `xpcall`. The handler runs after the stack is unwound, unlike in Lua. Otherwise it
/// would run unmetered after an error of the metering hook, because Lua turns hooks off inside a
/// hook. Scripts have no `debug` library, so a handler can't inspect the stack anyway.
fn xpcall(lua: &State) -> Result {
    let handler = lua.any_at(2)?;
    let error = match lua.call(lua.argument(1), &[]) {
        Ok(results) => return lua.give(true).and_then(|()| lua.give_all(results)),
        Err(error) => catch(lua, error)?,
    };
    let handled = lua.call_for_one(handler, &[error]).or_else(|error| {
        catch(lua, error)?;
        lua.string("error in error handling").map(Value::String)
    })?;
    lua.give_all([false.into(), handled])
}

fn raw_get(lua: &State) -> Result {
    lua.give(lua.table_at(1)?.get(lua.any_at(2)?, lua.meter)?)
}

fn raw_set(lua: &State) -> Result {
    let table = lua.writable_table_at(1)?;
    lua.set(table, lua.any_at(2)?, lua.any_at(3)?)?;
    lua.give(table)
}

fn select(lua: &State) -> Result {
    if matches!(lua.argument(1), Value::String(text) if text.starts_with(b"#")) {
        return lua.give(lua.argument_count - 1);
    }
    let index = lua.integer_at(1)?;
    let skipped = if index < 0 {
        index + lua.argument_count as i64
    } else {
        index
    };
    if skipped < 1 {
        return Err(Error::argument(1, "index out of range"));
    }
    lua.give_all(lua.arguments_from(skipped as usize + 1))
}

fn to_number(lua: &State) -> Result {
    let number = match lua.integer_or(2, 10)? {
        10 => lua.to_number(lua.any_at(1)?)?,
        base @ 2..=36 => {
            let text = lua.text_at(1)?;
            lua.meter.charge(text.len())?;
            parse_unsigned(text.trim_ascii(), base as u32).map(|integer| integer as f64)
        }
        _ => return Err(Error::argument(2, "base out of range")),
    };
    lua.give(number.map_or(Value::Nil, Value::Number))
}

/// Parses an integer like C's `strtoul` with 64 bits.
fn parse_unsigned(text: &[u8], base: u32) -> Option<u64> {
    let digits = match text {
        [b'+' | b'-', rest @ ..] => rest,
        _ => text,
    };
    let digits = match digits {
        [b'0', b'x' | b'X', rest @ ..] if base == 16 => rest,
        _ => digits,
    };
    if digits.is_empty() || !digits.iter().all(|&digit| char::from(digit).is_digit(base)) {
        return None;
    }
    Some(
        match u64::from_str_radix(str::from_utf8(digits).ok()?, base) {
            Ok(magnitude) if text[0] == b'-' => magnitude.wrapping_neg(),
            Ok(magnitude) => magnitude,
            Err(_) => u64::MAX,
        },
    )
}

fn to_string(lua: &State) -> Result {
    let value = lua.any_at(1)?;
    match lua.metafield(value, "__tostring")? {
        Value::Nil => lua.give(describe(lua, value)?),
        method => lua.give(lua.call_for_one(method, &[value])?),
    }
}

/// Converts a value like `tostring` without metamethods.
pub fn describe(lua: &State, value: Value) -> Result<Text> {
    if let Some(text) = lua.to_text(value)? {
        return Ok(text);
    }
    match value {
        Value::Nil => lua.string("nil"),
        Value::Boolean(boolean) => lua.string(boolean.to_string()),
        Value::Null => lua.string("userdata: (nil)"),
        _ => lua.string(format!("{}: {:#010x}", value.type_name(), value.offset())),
    }
}

fn unpack(lua: &State) -> Result {
    let table = lua.table_at(1)?;
    let first = lua.integer_or(2, 1)?;
    let last = lua.integer_or(3, lua.length(table)? as i64)?;
    if last - first >= MAX_VALUES as i64 {
        return Err(Error::message("too many results to unpack"));
    }
    (first..=last).try_for_each(|index| lua.give(table.get(index, lua.meter)?))
}
