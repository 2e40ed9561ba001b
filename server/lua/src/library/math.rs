//! `math`, without the platform's library. <https://www.lua.org/manual/5.1/manual.html#5.6>

use super::{Functions, with_functions};
use crate::error::{Error, Result};
use crate::number::MATH_UNITS;
use crate::state::State;
use crate::value::Table;
use rand_core::{Rng, SeedableRng};
use rand_xoshiro::SplitMix64;
use std::f64::consts::PI;

const RADIANS_PER_DEGREE: f64 = PI / 180.0;

const FUNCTIONS: Functions = &[
    ("abs", |lua| lua.give(lua.number_at(1)?.abs())),
    ("acos", |lua| unary(lua, libm::acos)),
    ("asin", |lua| unary(lua, libm::asin)),
    ("atan", |lua| unary(lua, libm::atan)),
    ("atan2", |lua| binary(lua, libm::atan2)),
    ("ceil", |lua| lua.give(lua.number_at(1)?.ceil())),
    ("cos", |lua| unary(lua, libm::cos)),
    ("cosh", |lua| unary(lua, libm::cosh)),
    ("deg", |lua| unary(lua, |x| x / RADIANS_PER_DEGREE)),
    ("exp", |lua| unary(lua, libm::exp)),
    ("floor", |lua| lua.give(lua.number_at(1)?.floor())),
    ("fmod", |lua| binary(lua, libm::fmod)),
    ("frexp", frexp),
    ("ldexp", |lua| {
        binary(lua, |x, exponent| libm::ldexp(x, exponent as i32))
    }),
    ("log", |lua| unary(lua, libm::log)),
    ("log10", |lua| unary(lua, libm::log10)),
    ("max", |lua| extreme(lua, f64::gt)),
    ("min", |lua| extreme(lua, f64::lt)),
    ("mod", |lua| binary(lua, libm::fmod)),
    ("modf", modf),
    ("pow", |lua| binary(lua, libm::pow)),
    ("rad", |lua| unary(lua, |x| x * RADIANS_PER_DEGREE)),
    ("random", random),
    ("randomseed", random_seed),
    ("sin", |lua| unary(lua, libm::sin)),
    ("sinh", |lua| unary(lua, libm::sinh)),
    ("sqrt", |lua| unary(lua, f64::sqrt)),
    ("tan", |lua| unary(lua, libm::tan)),
    ("tanh", |lua| unary(lua, libm::tanh)),
];

pub fn open(lua: &State) -> Result<Table> {
    let library = with_functions(lua, FUNCTIONS, 2)?;
    lua.set_field(library, "huge", f64::INFINITY)?;
    lua.set_field(library, "pi", PI)?;
    Ok(library)
}

fn unary(lua: &State, function: fn(f64) -> f64) -> Result {
    lua.meter.charge(MATH_UNITS)?;
    lua.give(function(lua.number_at(1)?))
}

fn binary(lua: &State, function: fn(f64, f64) -> f64) -> Result {
    lua.meter.charge(MATH_UNITS)?;
    lua.give(function(lua.number_at(1)?, lua.number_at(2)?))
}

fn extreme(lua: &State, is_better: fn(&f64, &f64) -> bool) -> Result {
    let mut best = lua.number_at(1)?;
    for position in 2..=lua.argument_count {
        let number = lua.number_at(position)?;
        if is_better(&number, &best) {
            best = number;
        }
    }
    lua.give(best)
}

fn frexp(lua: &State) -> Result {
    let (mantissa, exponent) = libm::frexp(lua.number_at(1)?);
    lua.give_all([mantissa.into(), exponent.into()])
}

fn modf(lua: &State) -> Result {
    let (fraction, whole) = libm::modf(lua.number_at(1)?);
    lua.give_all([whole.into(), fraction.into()])
}

fn random(lua: &State) -> Result {
    let bits = lua.run.settings.borrow_mut().random.next_u64();
    // A double holds 53 bits exactly, so the top 53 give a uniform number in [0, 1).
    let fraction = (bits >> 11) as f64 / (1u64 << 53) as f64;
    let (low, high) = match lua.argument_count {
        0 => return lua.give(fraction),
        1 => (1, lua.integer_at(1)?),
        2 => (lua.integer_at(1)?, lua.integer_at(2)?),
        _ => return Err(Error::message("wrong number of arguments")),
    };
    if low > high {
        return Err(Error::argument(lua.argument_count, "interval is empty"));
    }
    lua.give(low + (fraction * (high - low + 1) as f64) as i64)
}

fn random_seed(lua: &State) -> Result {
    let seed = lua.integer_at(1)? as u64;
    lua.run.settings.borrow_mut().random = SplitMix64::seed_from_u64(seed);
    Ok(())
}
