//! `string`. <https://www.lua.org/manual/5.1/manual.html#5.4>

use super::{Functions, format, search, with_functions};
use crate::error::{Error, Result};
use crate::state::State;
use crate::value::Table;

const FUNCTIONS: Functions = &[
    ("byte", byte),
    ("char", character),
    ("find", search::find),
    ("format", format::format),
    ("gfind", search::gmatch),
    ("gmatch", search::gmatch),
    ("gsub", search::gsub),
    ("len", |lua| lua.give(lua.text_at(1)?.len())),
    ("lower", |lua| change(lua, <[u8]>::make_ascii_lowercase)),
    ("match", search::first_match),
    ("rep", repeat),
    ("reverse", |lua| change(lua, <[u8]>::reverse)),
    ("sub", substring),
    ("upper", |lua| change(lua, <[u8]>::make_ascii_uppercase)),
];

pub fn open(lua: &State) -> Result<Table> {
    let library = with_functions(lua, FUNCTIONS, 0)?;
    // All strings share one metatable, so setting it on any string enables `text:upper()`.
    lua.set_metatable(
        lua.string("")?.into(),
        Some(lua.table_with("__index", library)?),
    );
    Ok(library)
}

/// Converts a position, which counts from the end if it is negative, to one from the start.
pub fn from_start(position: i64, text: &[u8]) -> usize {
    let offset = if position < 0 {
        text.len() as i64 + 1
    } else {
        0
    };
    (position + offset).max(0) as usize
}

fn between(text: &[u8], first: i64, last: i64) -> &[u8] {
    let first = from_start(first, text);
    let last = from_start(last, text);
    text.get(first.max(1) - 1..last.min(text.len()))
        .unwrap_or_default()
}

fn byte(lua: &State) -> Result {
    let text = lua.text_at(1)?;
    let first = lua.integer_or(2, 1)?;
    let bytes = between(&text, first, lua.integer_or(3, first)?);
    lua.give_all(bytes.iter().map(|&byte| i32::from(byte).into()))
}

fn character(lua: &State) -> Result {
    let bytes = (1..=lua.argument_count).map(|position| {
        let byte = u8::try_from(lua.integer_at(position)?);
        byte.map_err(|_| Error::argument(position, "invalid value"))
    });
    lua.give_string(bytes.collect::<Result<Vec<_>>>()?)
}

fn change(lua: &State, change: fn(&mut [u8])) -> Result {
    let text = lua.text_at(1)?;
    lua.meter.require_room(text.len())?;
    let mut bytes = text.to_vec();
    change(&mut bytes);
    lua.give_string(bytes)
}

fn repeat(lua: &State) -> Result {
    let text = lua.text_at(1)?;
    let count = lua.integer_at(2)?.max(0) as usize;
    lua.meter.require_room(text.len().saturating_mul(count))?;
    lua.give_string(text.repeat(count))
}

fn substring(lua: &State) -> Result {
    let text = lua.text_at(1)?;
    lua.give_string(between(&text, lua.integer_at(2)?, lua.integer_or(3, -1)?))
}
