//! `string.find`, `match`, `gmatch` and `gsub`.

use super::pattern::{Capture, Matcher};
use super::string::from_start;
use crate::buffer::Buffer;
use crate::error::{Error, Result};
use crate::hook::MAX_METATABLE_CHAIN;
use crate::state::State;
use crate::value::Value;
use std::ops::Range;

/// Cuts a pattern at its first zero byte, as Lua 5.1 does.
fn until_zero<'a>(lua: &State, pattern: &'a [u8]) -> Result<&'a [u8]> {
    lua.meter.charge(pattern.len() / 4)?;
    Ok(&pattern[..memchr::memchr(0, pattern).unwrap_or(pattern.len())])
}

fn start_at(lua: &State, subject: &[u8]) -> Result<usize> {
    let position = from_start(lua.integer_or(3, 1)?, subject);
    Ok(position.saturating_sub(1).min(subject.len()))
}

/// Finds the first match from `start` on, or only at `start` if the pattern begins with `^`.
fn search(matcher: &mut Matcher, pattern: &[u8], start: usize) -> Result<Option<Range<usize>>> {
    match pattern {
        [b'^', rest @ ..] => matcher.search(rest, start..=start),
        _ => matcher.search(pattern, start..=matcher.subject.len()),
    }
}

/// Returns the capture at `index`. If the pattern has none, the first is the whole match.
fn capture(lua: &State, matcher: &Matcher, index: usize, whole: &Range<usize>) -> Result<Value> {
    let range = match matcher.captures.get(index) {
        Some(Capture::Closed(range)) => range,
        Some(Capture::Position(at)) => return Ok((at + 1).into()),
        Some(Capture::Open(_)) => return Err(Error::message("unfinished capture")),
        None if index == 0 => whole,
        None => return Err(Error::message("invalid capture index")),
    };
    lua.meter.charge_bytes(range.len())?;
    Ok(lua.string(&matcher.subject[range.clone()])?.into())
}

fn captures(lua: &State, matcher: &Matcher, whole: &Range<usize>) -> Result<Vec<Value>> {
    let indexes = 0..matcher.captures.len().max(1);
    indexes
        .map(|index| capture(lua, matcher, index, whole))
        .collect()
}

pub fn find(lua: &State) -> Result {
    let subject = lua.text_at(1)?;
    let text = lua.text_at(2)?;
    let pattern = until_zero(lua, &text)?;
    let start = start_at(lua, &subject)?;
    let mut matcher = Matcher::new(lua.meter, &subject);
    let is_special = |byte| b"^$*+?.([%-".contains(byte);
    let found = if lua.argument(4).is_true() || !pattern.iter().any(is_special) {
        let offset = memchr::memmem::find(&subject[start..], &text);
        lua.meter
            .charge_bytes(offset.unwrap_or(subject.len() - start))?;
        offset.map(|offset| start + offset..start + offset + text.len())
    } else {
        search(&mut matcher, pattern, start)?
    };
    let Some(whole) = found else {
        return lua.give(Value::Nil);
    };
    lua.give_all([(whole.start + 1).into(), whole.end.into()])?;
    (0..matcher.captures.len())
        .try_for_each(|index| lua.give(capture(lua, &matcher, index, &whole)?))
}

pub fn first_match(lua: &State) -> Result {
    let subject = lua.text_at(1)?;
    let pattern = lua.text_at(2)?;
    let mut matcher = Matcher::new(lua.meter, &subject);
    match search(
        &mut matcher,
        until_zero(lua, &pattern)?,
        start_at(lua, &subject)?,
    )? {
        Some(whole) => lua.give_all(captures(lua, &matcher, &whole)?),
        None => lua.give(Value::Nil),
    }
}

pub fn gmatch(lua: &State) -> Result {
    // The iterator's state: the subject, the pattern, and the offset of the next search.
    let cursor = lua.table(3, 0)?;
    lua.set(cursor, 1, lua.text_at(1)?)?;
    lua.set(cursor, 2, lua.text_at(2)?)?;
    lua.set(cursor, 3, 0)?;
    lua.give(lua.function(next_match, Some(cursor.into())))
}

fn next_match(lua: &State) -> Result {
    let cursor = lua.captured_table();
    let part = |index: usize| cursor.get(index, lua.meter);
    let (Value::String(subject), Value::String(pattern), Value::Number(start)) =
        (part(1)?, part(2)?, part(3)?)
    else {
        unreachable!("only gmatch and this function write to the table")
    };

    let mut matcher = Matcher::new(lua.meter, &subject);
    let starts = start as usize..=subject.len();
    let Some(whole) = matcher.search(until_zero(lua, &pattern)?, starts)? else {
        return Ok(());
    };

    // Move on by one byte after an empty match, or it would be found for ever.
    lua.set(cursor, 3, whole.end + usize::from(whole.is_empty()))?;
    lua.give_all(captures(lua, &matcher, &whole)?)
}

pub fn gsub(lua: &State) -> Result {
    let subject = lua.text_at(1)?;
    let pattern = lua.text_at(2)?;
    let pattern = until_zero(lua, &pattern)?;
    let replacement = match (lua.to_text(lua.argument(3))?, lua.argument(3)) {
        (Some(template), _) => template.into(),
        (None, other @ (Value::Table(_) | Value::Function(_))) => other,
        _ => return Err(Error::argument(3, "string/function/table expected")),
    };
    let max_replacements = if pattern.starts_with(b"^") {
        1
    } else {
        i64::MAX
    };
    let max_replacements = max_replacements.min(lua.integer_or(4, max_replacements)?);

    let mut matcher = Matcher::new(lua.meter, &subject);
    let mut buffer = Buffer::new(lua);
    let mut count = 0;
    let mut start = 0;
    let mut copied = 0;
    while count < max_replacements
        && let Some(whole) = search(&mut matcher, pattern, start)?
    {
        buffer.add(&subject[copied..whole.start])?;
        replace(lua, &mut buffer, &matcher, &whole, replacement)?;
        count += 1;
        start = whole.end + usize::from(whole.is_empty());
        copied = whole.end;
    }

    buffer.add(&subject[copied..])?;
    buffer.give()?;
    lua.give(count)
}

fn replace(
    lua: &State,
    buffer: &mut Buffer,
    matcher: &Matcher,
    whole: &Range<usize>,
    replacement: Value,
) -> Result {
    let value = match replacement {
        Value::String(template) => return expand(lua, buffer, matcher, whole, &template),
        Value::Table(_) => index(lua, replacement, capture(lua, matcher, 0, whole)?)?,
        _ => lua.call_for_one(replacement, &captures(lua, matcher, whole)?)?,
    };
    match lua.to_text(value)? {
        Some(text) => buffer.add(&*text),
        None if !value.is_true() => buffer.add(&matcher.subject[whole.clone()]),
        None => Err(Error::Message(format!(
            "invalid replacement value (a {})",
            value.type_name()
        ))),
    }
}

fn expand(
    lua: &State,
    buffer: &mut Buffer,
    matcher: &Matcher,
    whole: &Range<usize>,
    mut template: &[u8],
) -> Result {
    while let Some(escape) = memchr::memchr(b'%', template) {
        buffer.add(&template[..escape])?;
        match *template.get(escape + 1).unwrap_or(&0) {
            b'0' => buffer.add(&matcher.subject[whole.clone()])?,
            digit @ b'1'..=b'9' => {
                let value = capture(lua, matcher, usize::from(digit - b'1'), whole)?;
                buffer.add(&*super::describe(lua, value)?)?;
            }
            byte => buffer.add([byte])?,
        }
        template = template.get(escape + 2..).unwrap_or_default();
    }
    buffer.add(template)
}

/// Evaluates `object[key]`, following `__index`.
fn index(lua: &State, mut object: Value, key: Value) -> Result<Value> {
    for _ in 0..MAX_METATABLE_CHAIN {
        if let Value::Table(table) = object {
            match table.get(key, lua.meter)? {
                Value::Nil => {}
                value => return Ok(value),
            }
        }
        match lua.metafield(object, "__index")? {
            Value::Nil => return Ok(Value::Nil),
            method @ Value::Function(_) => return lua.call_for_one(method, &[object, key]),
            next => object = next,
        }
    }
    Err(Error::message("loop in gettable"))
}
