//! The `redis` library, through which scripts run commands.
//! <https://redis.io/docs/latest/develop/programmability/lua-api/#redis_object>

use super::{Functions, with_functions};
use crate::error::{Error, Result};
use crate::number::PRINTING_UNITS;
use crate::reply;
use crate::state::State;
use crate::value::{Table, Value};
use flotilla_redis::{OldRule, Value as Reply, Version, double_text};

/// The work charged for each word of a command, besides its bytes.
const WORD_UNITS: usize = 4;

const FUNCTIONS: Functions = &[
    ("breakpoint", |lua| lua.give(false)),
    ("call", call),
    ("debug", |_| Ok(())),
    ("error_reply", error_reply),
    ("log", log),
    ("pcall", pcall),
    ("replicate_commands", |lua| lua.give(true)),
    ("set_repl", set_replication),
    ("setresp", set_version),
    ("sha1hex", sha1_hex),
    ("status_reply", status_reply),
];

const CONSTANTS: &[(&str, i32)] = &[
    ("LOG_DEBUG", 0),
    ("LOG_VERBOSE", 1),
    ("LOG_NOTICE", 2),
    ("LOG_WARNING", 3),
    ("REPL_NONE", 0),
    ("REPL_AOF", 1),
    ("REPL_REPLICA", 2),
    ("REPL_SLAVE", 2),
    ("REPL_ALL", 3),
    ("REDIS_VERSION_NUM", 0x07_02_00),
];

pub fn open(lua: &State) -> Result<Table> {
    let library = with_functions(lua, FUNCTIONS, CONSTANTS.len() + 1)?;
    for &(name, number) in CONSTANTS {
        lua.set_field(library, name, number)?;
    }
    lua.set_field(library, "REDIS_VERSION", lua.string("7.2.0")?)?;
    Ok(library)
}

fn call(lua: &State) -> Result {
    match run_command(lua)? {
        error @ Reply::Error(_) => Err(Error::Thrown(to_lua(lua, &error)?)),
        reply => lua.give(to_lua(lua, &reply)?),
    }
}

fn pcall(lua: &State) -> Result {
    lua.give(to_lua(lua, &run_command(lua)?)?)
}

fn version(lua: &State) -> Version {
    lua.run.settings.borrow().version
}

fn to_lua(lua: &State, reply: &Reply) -> Result<Value> {
    reply::to_lua(lua, reply, version(lua))
}

fn run_command(lua: &State) -> Result<Reply> {
    if lua.argument_count == 0 {
        let message = "ERR Please specify at least one argument for this redis lib call";
        return Ok(Reply::Error(message.into()));
    }
    lua.meter.charge(WORD_UNITS * lua.argument_count)?;
    let mut words = Vec::with_capacity(lua.argument_count);
    for argument in lua.arguments_from(1) {
        words.push(match argument {
            Value::String(text) => reply::counted_bytes(lua, &text)?,
            Value::Number(number) => word(lua, number)?.into(),
            _ => {
                let message = "ERR Lua redis lib command arguments must be strings or integers";
                return Ok(Reply::Error(message.into()));
            }
        });
    }
    lua.meter.call(&words, version(lua))
}

/// Formats a number as an argument of a command. It has the shortest form, as in Redis 7.2.
fn word(lua: &State, number: f64) -> Result<String> {
    if OldRule::PrintfFloats.holds_at(lua.run.level) {
        return lua.print(number, reply::EXACT_DIGITS);
    }
    lua.meter.charge(PRINTING_UNITS)?;
    // Adding zero removes the sign of -0.
    Ok(double_text(number + 0.0))
}

fn error_table(lua: &State, message: &str) -> Result<Value> {
    to_lua(lua, &Reply::Error(format!("ERR {message}")))
}

fn fail(lua: &State, message: &str) -> Result {
    Err(Error::Thrown(error_table(lua, message)?))
}

fn error_reply(lua: &State) -> Result {
    let text = match lua.argument(1) {
        Value::String(text) if lua.argument_count == 1 => text,
        _ => return lua.give(error_table(lua, "wrong number or type of arguments")?),
    };
    lua.meter.charge(text.len())?;

    let mut message = text.strip_prefix(b"-").unwrap_or(&text);
    while let [rest @ .., b'\r' | b'\n'] = message {
        message = rest;
    }

    // An error begins with a code. Of several words, the first counts as that, and a single word
    // gets `ERR`.
    let code: &[u8] = if message.contains(&b' ') {
        b""
    } else {
        b"ERR "
    };
    lua.give(lua.table_with("err", lua.string([code, message].concat())?)?)
}

fn status_reply(lua: &State) -> Result {
    match (lua.argument_count, lua.argument(1)) {
        (1, Value::String(status)) => lua.give(lua.table_with("ok", status)?),
        _ => lua.give(error_table(lua, "wrong number or type of arguments")?),
    }
}

/// Implements `redis.log`, which only checks that the level is one of the four `LOG_` constants.
fn log(lua: &State) -> Result {
    if lua.argument_count < 2 {
        return fail(lua, "redis.log() requires two arguments or more.");
    }
    match lua.to_number(lua.argument(1))? {
        Some(0.0..4.0) => Ok(()),
        Some(_) => fail(lua, "Invalid debug level."),
        None => fail(lua, "First argument must be a number (log level)."),
    }
}

/// Implements `redis.set_repl`, which has no effect because every server runs the script.
fn set_replication(lua: &State) -> Result {
    match (lua.argument_count, lua.to_number(lua.argument(1))?) {
        (1, None | Some(0.0..4.0)) => Ok(()),
        _ => fail(lua, "redis.set_repl() requires one of the REPL_ constants."),
    }
}

fn set_version(lua: &State) -> Result {
    let version = match (lua.argument_count, lua.to_number(lua.argument(1))?) {
        (1, Some(2.0..3.0)) => Version::Resp2,
        (1, Some(3.0..4.0)) => Version::Resp3,
        (1, _) => return fail(lua, "RESP version must be 2 or 3."),
        _ => return fail(lua, "redis.setresp() requires one argument."),
    };
    lua.run.settings.borrow_mut().version = version;
    Ok(())
}

fn sha1_hex(lua: &State) -> Result {
    if lua.argument_count != 1 {
        return fail(lua, "wrong number of arguments");
    }
    let text = lua.to_text(lua.argument(1))?;
    let bytes = text.as_deref().unwrap_or_default();
    lua.meter.charge(50 + bytes.len() / 4)?;
    lua.give_string(sha1_smol::Sha1::from(bytes).digest().to_string())
}
