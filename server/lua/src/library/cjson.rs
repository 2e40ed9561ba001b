//! `cjson` and its settings. <https://kyne.au/~mark/software/lua-cjson-manual.html>

use super::{Functions, MAX_NESTING, json_decoder, json_encoder, with_functions};
use crate::error::{Error, Result};
use crate::number;
use crate::state::State;
use crate::value::{Table, Value};
use std::ops::RangeInclusive;

#[derive(Clone, Copy)]
pub struct Settings {
    pub encode_max_depth: usize,
    pub decode_max_depth: usize,
    pub digits: usize,
    pub encode_invalid_numbers: Switch,
    pub decode_invalid_numbers: Switch,
    /// Whether an array that is too sparse becomes an object instead of an error.
    pub sparse_convert: Switch,
    /// An array is too sparse if it is longer than `sparse_safe`, and more than this many times as
    /// long as it has elements. 0 allows all.
    pub sparse_ratio: usize,
    pub sparse_safe: usize,
    /// Has no effect.
    keep_buffer: Switch,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Switch {
    Off,
    On,
    /// Only `encode_invalid_numbers` tells this from `On`.
    Null,
}

impl Settings {
    pub const DEFAULT: Settings = Settings {
        encode_max_depth: MAX_NESTING,
        decode_max_depth: MAX_NESTING,
        digits: number::DIGITS,
        encode_invalid_numbers: Switch::Off,
        decode_invalid_numbers: Switch::On,
        sparse_convert: Switch::Off,
        sparse_ratio: 2,
        sparse_safe: 10,
        keep_buffer: Switch::On,
    };
}

const MAX_SETTING: i64 = i32::MAX as i64;

const FUNCTIONS: Functions = &[
    ("decode", json_decoder::decode),
    ("decode_invalid_numbers", |lua| {
        switch(lua, |json| &mut json.decode_invalid_numbers)
    }),
    ("decode_max_depth", |lua| {
        integer(lua, 1, 1..=MAX_SETTING, |json| &mut json.decode_max_depth)
    }),
    ("encode", json_encoder::encode),
    ("encode_invalid_numbers", |lua| {
        switch(lua, |json| &mut json.encode_invalid_numbers)
    }),
    ("encode_keep_buffer", |lua| {
        switch(lua, |json| &mut json.keep_buffer)
    }),
    ("encode_max_depth", |lua| {
        integer(lua, 1, 1..=MAX_SETTING, |json| &mut json.encode_max_depth)
    }),
    ("encode_number_precision", |lua| {
        integer(lua, 1, 1..=14, |json| &mut json.digits)
    }),
    ("encode_sparse_array", |lua| {
        switch(lua, |json| &mut json.sparse_convert)?;
        integer(lua, 2, 0..=MAX_SETTING, |json| &mut json.sparse_ratio)?;
        integer(lua, 3, 0..=MAX_SETTING, |json| &mut json.sparse_safe)
    }),
];

pub fn open(lua: &State) -> Result<Table> {
    let library = with_functions(lua, FUNCTIONS, 1)?;
    lua.set_field(library, "null", Value::Null)?;
    Ok(library)
}

/// Checks the argument count of `encode` or `decode`, and returns the current settings.
pub fn begin(lua: &State) -> Result<Settings> {
    if lua.argument_count != 1 {
        return Err(Error::argument(1, "expected 1 argument"));
    }
    Ok(lua.run.settings.borrow().json)
}

/// Sets a setting if the argument is there, and gives its value.
fn integer(
    lua: &State,
    position: usize,
    range: RangeInclusive<i64>,
    setting: fn(&mut Settings) -> &mut usize,
) -> Result {
    let json = &mut lua.run.settings.borrow_mut().json;
    if let Some(integer) = lua.optional(position, State::integer_at)? {
        if !range.contains(&integer) {
            let message = format!(
                "expected integer between {} and {}",
                range.start(),
                range.end()
            );
            return Err(Error::Argument(position, message));
        }
        *setting(json) = integer as usize;
    }
    lua.give(*setting(json))
}

/// Like [`integer`], for a switch in the first argument.
fn switch(lua: &State, setting: fn(&mut Settings) -> &mut Switch) -> Result {
    let json = &mut lua.run.settings.borrow_mut().json;
    *setting(json) = match lua.argument(1) {
        Value::Nil => *setting(json),
        Value::Boolean(false) => Switch::Off,
        Value::Boolean(true) => Switch::On,
        _ => match &*lua.text_at(1)? {
            b"off" => Switch::Off,
            b"on" => Switch::On,
            b"null" => Switch::Null,
            _ => return Err(Error::argument(1, "invalid option")),
        },
    };
    match *setting(json) {
        Switch::Null => lua.give_string("null"),
        switch => lua.give(switch == Switch::On),
    }
}
