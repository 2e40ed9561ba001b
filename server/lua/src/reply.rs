//! Replies as values of Lua, and back.
//! <https://redis.io/docs/latest/develop/programmability/lua-api/#data-type-conversion>

use crate::error::Result;
use crate::library;
use crate::number;
use crate::state::State;
use crate::value::{Table, Value};
use bytes::Bytes;
use flotilla_redis::{Value as Reply, Version};

/// A table that lies deeper in a script's result becomes an error in its place.
const MAX_DEPTH: usize = 200;

/// The memory that is charged for an element of a reply. It is not `size_of`, which a compiler may
/// change.
const ELEMENT_BYTES: usize = 48;

/// The digits that keep every double apart.
pub const EXACT_DIGITS: usize = 17;

/// Converts bytes to text without line ends, for a status or an error.
pub fn line(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).replace(['\r', '\n'], " ")
}

pub fn to_lua(lua: &State, reply: &Reply, version: Version) -> Result<Value> {
    let string = |bytes: &[u8]| -> Result<Value> {
        lua.meter.charge_bytes(bytes.len())?;
        Ok(lua.string(bytes)?.into())
    };
    let float = |text: &str| text.parse().unwrap_or(f64::NAN);
    let tagged = |name, value: Value| lua.table_with(name, value).map(Value::Table);

    match (reply, version) {
        (Reply::Status(status), _) => tagged("ok", string(status)?),
        (Reply::Error(error), _) => tagged("err", string(error.as_bytes())?),
        (Reply::Integer(integer), _) => Ok((*integer).into()),
        (Reply::Bulk(bytes), _)
        | (Reply::BigNumber(bytes) | Reply::Verbatim(_, bytes), Version::Resp2) => string(bytes),
        (Reply::Nil | Reply::NilArray, Version::Resp2) => Ok(false.into()),
        (Reply::Nil | Reply::NilArray, Version::Resp3) => Ok(Value::Nil),
        (Reply::Array(elements), _) | (Reply::Set(elements), Version::Resp2) => {
            array_to_lua(lua, elements.len(), elements, version)
        }
        (Reply::Map(pairs), Version::Resp2) => {
            let elements = pairs.iter().flat_map(|(key, value)| [key, value]);
            array_to_lua(lua, 2 * pairs.len(), elements, version)
        }
        (Reply::Map(pairs), Version::Resp3) => {
            let map = lua.table(0, 0)?;
            for (key, value) in pairs {
                lua.set(
                    map,
                    to_lua(lua, key, version)?,
                    to_lua(lua, value, version)?,
                )?;
            }
            tagged("map", map.into())
        }
        (Reply::Set(members), Version::Resp3) => {
            let set = lua.table(0, 0)?;
            for member in members {
                lua.set(set, to_lua(lua, member, version)?, true)?;
            }
            tagged("set", set.into())
        }
        (Reply::Double(double), Version::Resp2) => {
            string(lua.print(float(double), EXACT_DIGITS)?.as_bytes())
        }
        (Reply::Double(double), Version::Resp3) => tagged("double", float(double).into()),
        (Reply::Boolean(boolean), Version::Resp2) => Ok(i32::from(*boolean).into()),
        (Reply::Boolean(boolean), Version::Resp3) => Ok((*boolean).into()),
        (Reply::BigNumber(digits), Version::Resp3) => tagged("big_number", string(digits)?),
        (Reply::Verbatim(format, text), Version::Resp3) => {
            let verbatim = lua.table_with("string", string(text)?)?;
            lua.set_field(verbatim, "format", string(format)?)?;
            tagged("verbatim_string", verbatim.into())
        }
        _ => tagged(
            "err",
            string(b"ERR scripts do not know this type of reply")?,
        ),
    }
}

fn array_to_lua<'a>(
    lua: &State,
    length: usize,
    elements: impl IntoIterator<Item = &'a Reply>,
    version: Version,
) -> Result<Value> {
    let array = lua.table(length, 0)?;
    for (index, element) in elements.into_iter().enumerate() {
        lua.set(array, index + 1, to_lua(lua, element, version)?)?;
    }
    Ok(array.into())
}

/// Builds the reply of a script that has raised `error`.
pub fn from_error(lua: &State, error: Value, sha1: &str) -> Result<Reply> {
    let mut message = match error {
        Value::Table(table) => match lua.to_text(lua.field(table, "err")?)? {
            Some(message) => counted_line(lua, &message)?,
            None => "ERR unknown error".into(),
        },
        _ => format!(
            "ERR {}",
            counted_line(lua, &library::describe(lua, error)?)?
        ),
    };
    if let Some(position) = lua.run.error_position.take() {
        message += &format!(" script: {sha1}, on {}.", line(position.as_bytes()));
    }
    Ok(Reply::Error(message))
}

/// Builds the reply of a script that has returned `value`.
pub fn from_lua(lua: &State, value: Value) -> Result<Reply> {
    element(lua, value, 0)
}

fn element(lua: &State, value: Value, depth: usize) -> Result<Reply> {
    lua.meter.allocate(ELEMENT_BYTES)?;
    let version = lua.run.settings.borrow().version;
    Ok(match value {
        Value::String(text) => Reply::Bulk(counted_bytes(lua, &text)?),
        Value::Number(number) => Reply::Integer(number::signed(number)),
        Value::Boolean(boolean) if version == Version::Resp3 => Reply::Boolean(boolean),
        Value::Boolean(true) => Reply::Integer(1),
        Value::Table(_) if depth == MAX_DEPTH => Reply::Error("ERR reached lua stack limit".into()),
        Value::Table(table) => match scalar(lua, table)? {
            Some(reply) => reply,
            None => collection(lua, table, depth + 1)?,
        },
        _ => Reply::Nil,
    })
}

/// Converts a table that stands for one value, such as `{err = …}`. Returns `None` for any other.
fn scalar(lua: &State, table: Table) -> Result<Option<Reply>> {
    if let Value::String(error) = lua.field(table, "err")? {
        return Ok(Some(Reply::Error(counted_line(lua, &error)?)));
    }
    if let Value::String(status) = lua.field(table, "ok")? {
        return Ok(Some(Reply::Status(counted_line(lua, &status)?.into())));
    }
    if let Value::Number(double) = lua.field(table, "double")? {
        // Give every NaN the same bits, because processors differ in them.
        let double = f64::from_bits(number::double_bits(double));
        return Ok(Some(Reply::double_at(lua.run.level, double)));
    }
    if let Value::String(digits) = lua.field(table, "big_number")? {
        return Ok(Some(Reply::BigNumber(counted_line(lua, &digits)?.into())));
    }

    if let Value::Table(verbatim) = lua.field(table, "verbatim_string")?
        && let Value::String(name) = lua.field(verbatim, "format")?
        && let Value::String(text) = lua.field(verbatim, "string")?
    {
        let format = std::array::from_fn(|index| *name.get(index).unwrap_or(&b' '));
        return Ok(Some(Reply::Verbatim(format, counted_bytes(lua, &text)?)));
    }
    Ok(None)
}

fn collection(lua: &State, table: Table, depth: usize) -> Result<Reply> {
    if let Value::Table(map) = lua.field(table, "map")? {
        let mut pairs = Vec::new();
        map.for_each(lua.meter, |key, value| {
            pairs.push((element(lua, key, depth)?, element(lua, value, depth)?));
            Ok(())
        })?;
        return Ok(Reply::Map(pairs));
    }
    let mut elements = Vec::new();
    if let Value::Table(set) = lua.field(table, "set")? {
        set.for_each(lua.meter, |member, _| {
            elements.push(element(lua, member, depth)?);
            Ok(())
        })?;
        return Ok(Reply::Set(elements));
    }
    loop {
        match table.get(elements.len() + 1, lua.meter)? {
            Value::Nil => return Ok(Reply::Array(elements)),
            value => elements.push(element(lua, value, depth)?),
        }
    }
}

pub fn counted_bytes(lua: &State, bytes: &[u8]) -> Result<Bytes> {
    lua.meter.allocate(bytes.len())?;
    Ok(Bytes::copy_from_slice(bytes))
}

/// Like `line`, but charges for the worst case, in which each byte is invalid UTF-8 and becomes
/// three.
fn counted_line(lua: &State, bytes: &[u8]) -> Result<String> {
    lua.meter.allocate(3 * bytes.len())?;
    Ok(line(bytes))
}
