//! `table`. <https://www.lua.org/manual/5.1/manual.html#5.5>

use super::Functions;
use crate::buffer::Buffer;
use crate::error::{Error, Result};
use crate::state::State;
use crate::value::Value;

pub const FUNCTIONS: Functions = &[
    ("concat", concat),
    ("foreach", for_each),
    ("foreachi", for_each_index),
    ("getn", |lua| lua.give(lua.length(lua.table_at(1)?)?)),
    ("insert", insert),
    ("maxn", max_index),
    ("remove", remove),
    ("sort", sort),
];

fn concat(lua: &State) -> Result {
    let table = lua.table_at(1)?;
    let separator = lua.optional(2, State::text_at)?;
    let first = lua.integer_or(3, 1)?;
    let last = lua.integer_or(4, lua.length(table)? as i64)?;

    let mut buffer = Buffer::new(lua);
    for index in first..=last {
        let value = table.get(index, lua.meter)?;
        let Some(text) = lua.to_text(value)? else {
            return Err(Error::Message(format!(
                "invalid value ({}) at index {index} in table for 'concat'",
                value.type_name()
            )));
        };
        buffer.add(&*text)?;
        if index < last
            && let Some(separator) = separator
        {
            buffer.add(&*separator)?;
        }
    }
    buffer.give()
}

fn for_each(lua: &State) -> Result {
    let table = lua.table_at(1)?;
    let function = lua.function_at(2)?;
    let mut previous = Value::Nil;
    while let Some((key, value)) = table.next(previous, lua.meter)? {
        match lua.call_for_one(function, &[key, value])? {
            Value::Nil => previous = key,
            result => return lua.give(result),
        }
    }
    Ok(())
}

fn for_each_index(lua: &State) -> Result {
    let table = lua.table_at(1)?;
    let function = lua.function_at(2)?;
    for index in 1..=lua.length(table)? {
        let result = lua.call_for_one(function, &[index.into(), table.get(index, lua.meter)?])?;
        if result != Value::Nil {
            return lua.give(result);
        }
    }
    Ok(())
}

fn insert(lua: &State) -> Result {
    let table = lua.writable_table_at(1)?;
    let end = lua.length(table)? as i64 + 1;
    let position = match lua.argument_count {
        2 => end,
        3 => lua.integer_at(2)?,
        _ => return Err(Error::message("wrong number of arguments to 'insert'")),
    };
    for index in (position..end).rev() {
        lua.set(table, index + 1, table.get(index, lua.meter)?)?;
    }
    lua.set(table, position, lua.argument(lua.argument_count))
}

fn max_index(lua: &State) -> Result {
    let mut max = 0.0;
    lua.table_at(1)?.for_each(lua.meter, |key, _| {
        match key {
            Value::Number(index) if index > max => max = index,
            _ => {}
        }
        Ok(())
    })?;
    lua.give(max)
}

fn remove(lua: &State) -> Result {
    let table = lua.writable_table_at(1)?;
    let last = lua.length(table)? as i64;
    let position = lua.integer_or(2, last)?;
    if !(1..=last).contains(&position) {
        return Ok(());
    }
    lua.give(table.get(position, lua.meter)?)?;
    for index in position..last {
        lua.set(table, index, table.get(index + 1, lua.meter)?)?;
    }
    lua.set(table, last, Value::Nil)
}

fn sort(lua: &State) -> Result {
    let table = lua.writable_table_at(1)?;
    let order = lua.optional(2, State::function_at)?;
    let length = lua.length(table)?;
    // A value takes 16 bytes, in the copy and again in the buffer for merging.
    lua.meter.require_room(32 * length)?;
    let values = (1..=length).map(|index| table.get(index, lua.meter));
    let mut values = values.collect::<Result<Vec<_>>>()?;
    merge_sort(&mut values, &mut Vec::new(), &|x, y| match order {
        Some(order) => Ok(lua.call_for_one(order, &[x, y])?.is_true()),
        None => is_less(lua, x, y),
    })?;
    (1..=length).try_for_each(|index| lua.set(table, index, values[index - 1]))
}

/// Sorts with the same comparisons on every server. Those of Rust's sort may change with the
/// compiler, and it may panic if they are inconsistent.
fn merge_sort(
    values: &mut [Value],
    left: &mut Vec<Value>,
    is_less: &dyn Fn(Value, Value) -> Result<bool>,
) -> Result {
    if values.len() < 2 {
        return Ok(());
    }

    let middle = values.len() / 2;
    merge_sort(&mut values[..middle], left, is_less)?;
    merge_sort(&mut values[middle..], left, is_less)?;

    left.clear();
    left.extend_from_slice(&values[..middle]);
    let mut right = middle;
    let mut merged = 0;
    for &value in &*left {
        while right < values.len() && is_less(values[right], value)? {
            values[merged] = values[right];
            right += 1;
            merged += 1;
        }
        values[merged] = value;
        merged += 1;
    }
    Ok(())
}

/// Evaluates `x < y`, following `__lt`.
fn is_less(lua: &State, x: Value, y: Value) -> Result<bool> {
    match (x, y) {
        (Value::Number(x), Value::Number(y)) => return lua.meter.charge(1).map(|()| x < y),
        (Value::String(x), Value::String(y)) => {
            return lua
                .meter
                .charge_bytes(x.len().min(y.len()))
                .map(|()| *x < *y);
        }
        _ => {}
    }
    let method = lua.metafield(x, "__lt")?;
    if method != Value::Nil && method == lua.metafield(y, "__lt")? {
        return Ok(lua.call_for_one(method, &[x, y])?.is_true());
    }
    Err(Error::Message(match (x.type_name(), y.type_name()) {
        (x, y) if x == y => format!("attempt to compare two {x} values"),
        (x, y) => format!("attempt to compare {x} with {y}"),
    }))
}
