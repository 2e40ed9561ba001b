//! Everything that a script finds among its globals. What is not installed here does not exist.

mod base;
mod bit;
mod cjson;
mod cmsgpack;
mod coroutine;
mod format;
mod json_decoder;
mod json_encoder;
mod math;
mod pattern;
mod redis;
mod search;
mod string;
mod structs;
mod table;

use crate::error::{Error, Result};
use crate::state::{Function, State};
use crate::value::{Table, Value};
use flotilla_redis::Version;
use rand_core::SeedableRng;
use rand_xoshiro::SplitMix64;

pub use base::describe;

const MAX_NESTING: usize = 1000;

type Functions = &'static [(&'static str, Function)];

/// What a script can set. Every run starts with the defaults.
pub struct Settings {
    pub version: Version,
    random: SplitMix64,
    json: cjson::Settings,
}

impl Settings {
    pub fn new(seed: u64) -> Settings {
        Settings {
            version: Version::Resp2,
            random: SplitMix64::seed_from_u64(seed),
            json: cjson::Settings::DEFAULT,
        }
    }
}

/// Replaces the globals of a new state.
pub fn install(lua: &State) -> Result {
    let globals = base::open(lua)?;
    for (name, library) in [
        ("_G", globals),
        ("bit", with_functions(lua, bit::FUNCTIONS, 0)?),
        ("cjson", cjson::open(lua)?),
        ("cmsgpack", with_functions(lua, cmsgpack::FUNCTIONS, 0)?),
        ("coroutine", coroutine::open(lua)?),
        ("math", math::open(lua)?),
        ("redis", redis::open(lua)?),
        ("string", string::open(lua)?),
        ("struct", with_functions(lua, structs::FUNCTIONS, 0)?),
        ("table", with_functions(lua, table::FUNCTIONS, 0)?),
    ] {
        lua.set_field(globals, name, library)?;
    }
    let metatable = lua.table_with("__index", lua.function(undefined_global, None))?;
    lua.set_metatable(globals.into(), Some(metatable));
    lua.set_globals(globals);
    Ok(())
}

/// Adds the global `server`. Call it after the memory image for `OldRule::NoServerGlobal` has been
/// taken.
pub fn install_server_global(lua: &State) -> Result {
    let globals = lua.globals();
    // `server` is Valkey's name for `redis`.
    lua.set_field(globals, "server", lua.field(globals, "redis")?)
}

/// Creates a table of `functions` with room for `spare_entries` entries: growing it would enlarge
/// the memory image that is copied before each run.
fn with_functions(lua: &State, functions: Functions, spare_entries: usize) -> Result<Table> {
    let table = lua.table(0, functions.len() + spare_entries)?;
    for &(name, function) in functions {
        lua.set_field(table, name, lua.function(function, None))?;
    }
    Ok(table)
}

/// Returns the deepest nesting that `cjson` and `cmsgpack` follow. It is lower while many calls
/// from Rust into Lua are open, because both recursions share the thread's 2 MiB stack, and in a
/// debug build each can take half of it.
fn max_nesting(lua: &State) -> usize {
    match lua.run.open_calls.get() {
        ..=16 => MAX_NESTING,
        _ => MAX_NESTING / 5,
    }
}

fn undefined_global(lua: &State) -> Result {
    let name = lua.text_at(2)?;
    let name = String::from_utf8_lossy(&name[..name.len().min(200)]);
    Err(Error::Message(format!(
        "Script attempted to access nonexistent global variable '{name}'"
    )))
}

/// Converts an error into the value that `pcall` returns. An exceeded limit can't be caught.
fn catch(lua: &State, error: Error) -> Result<Value> {
    match error {
        Error::Thrown(value) => Ok(value),
        Error::Message(message) => Ok(lua.string(message)?.into()),
        Error::Stop | Error::Argument(..) => Err(error),
    }
}
