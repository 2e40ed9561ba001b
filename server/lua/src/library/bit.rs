//! `bit`: operations on 32 bits, with signed results. <https://bitop.luajit.org/api.html>

use super::Functions;
use crate::error::Result;
use crate::number;
use crate::state::State;

pub const FUNCTIONS: Functions = &[
    ("arshift", |lua| shift(lua, |x, n| x >> n)),
    ("band", |lua| fold(lua, |x, y| x & y)),
    ("bnot", |lua| lua.give(!bits_at(lua, 1)?)),
    ("bor", |lua| fold(lua, |x, y| x | y)),
    ("bswap", |lua| lua.give(bits_at(lua, 1)?.swap_bytes())),
    ("bxor", |lua| fold(lua, |x, y| x ^ y)),
    ("lshift", |lua| shift(lua, |x, n| x << n)),
    ("rol", |lua| shift(lua, i32::rotate_left)),
    ("ror", |lua| shift(lua, i32::rotate_right)),
    ("rshift", |lua| shift(lua, |x, n| (x as u32 >> n) as i32)),
    ("tobit", |lua| lua.give(bits_at(lua, 1)?)),
    ("tohex", to_hex),
];

fn bits_at(lua: &State, position: usize) -> Result<i32> {
    // Adding 2^52 + 2^51 gives a double whose last bit is worth 1. So the sum has the rounded
    // number, modulo 2^32, in the low bits of its mantissa.
    let sum = lua.number_at(position)? + (3u64 << 51) as f64;
    Ok(number::double_bits(sum) as i32)
}

fn fold(lua: &State, operation: fn(i32, i32) -> i32) -> Result {
    let mut bits = bits_at(lua, 1)?;
    for position in 2..=lua.argument_count {
        bits = operation(bits, bits_at(lua, position)?);
    }
    lua.give(bits)
}

fn shift(lua: &State, operation: fn(i32, u32) -> i32) -> Result {
    lua.give(operation(bits_at(lua, 1)?, bits_at(lua, 2)? as u32 % 32))
}

fn to_hex(lua: &State) -> Result {
    let bits = bits_at(lua, 1)?;
    let digits = lua.optional(2, bits_at)?.unwrap_or(8);
    let text = if digits < 0 {
        format!("{bits:08X}")
    } else {
        format!("{bits:08x}")
    };
    lua.meter.charge(number::PRINTING_UNITS)?;
    lua.give_string(&text[8 - digits.unsigned_abs().min(8) as usize..])
}
