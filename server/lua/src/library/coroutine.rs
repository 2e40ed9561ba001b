//! Lua's own coroutines. They inherit the hook that meters instructions. `resume` and `wrap` are
//! replaced, so that they can't catch the error that stops a script at a limit.

use super::base::with_position;
use crate::error::{Error, Result};
use crate::state::State;
use crate::value::{Table, Value};

/// Builds the `coroutine` library. Needs the globals with which the state was created.
pub fn open(lua: &State) -> Result<Table> {
    let Value::Table(library) = lua.field(lua.globals(), "coroutine")? else {
        unreachable!("Lua's base library has coroutines")
    };
    let original = Some(lua.field(library, "resume")?);
    let checked = lua.function(resume, original);
    lua.set_field(library, "resume", checked)?;
    lua.set_field(library, "wrap", lua.function(wrap, Some(library.into())))?;
    Ok(library)
}

fn resume(lua: &State) -> Result {
    let arguments: Vec<_> = lua.arguments_from(1).collect();
    if !matches!(lua.argument(1), Value::Thread(_)) {
        return Err(Error::argument(1, "coroutine expected"));
    }
    let results = lua.call(lua.captured(), &arguments)?;
    if results.first() == Some(&false.into()) {
        // If the coroutine was stopped at a limit, this charge fails too, and stops the caller.
        lua.charge_error()?;
    }
    lua.give_all(results)
}

fn wrap(lua: &State) -> Result {
    let library = lua.captured_table();
    let thread = lua.call_for_one(lua.field(library, "create")?, &[lua.function_at(1)?])?;
    let captured = lua.table_with("thread", thread)?;
    lua.set_field(captured, "resume", lua.field(library, "resume")?)?;
    lua.give(lua.function(resume_wrapped, Some(captured.into())))
}

fn resume_wrapped(lua: &State) -> Result {
    let captured = lua.captured_table();
    let mut arguments = vec![lua.field(captured, "thread")?];
    arguments.extend(lua.arguments_from(1));
    let results = lua.call(lua.field(captured, "resume")?, &arguments)?;
    let [Value::Boolean(false), error] = results[..] else {
        return lua.give_all(results.into_iter().skip(1));
    };
    Err(Error::Thrown(match lua.to_text(error)? {
        Some(message) => with_position(lua, message, 1)?,
        None => error,
    }))
}
