//! Runs the Lua 5.1 scripts of Redis, with the same result, calls and charges on every server. A
//! charge counts units of work, which limit a script in place of time. Start reading at
//! `machine.rs`.
//!
//! - Lua hashes addresses, so its state lives in an `arena` where they are the same in every
//!   process. The `machine` copies an image into the arena before each run, and nothing is
//!   collected.
//! - The `hook` sees each instruction before it runs and charges it to the `meter`.
//! - The `library` is written in Rust on the interface of `state`, and charges by size. Of Lua's
//!   own C libraries, only a part of `coroutine` is used.
//!
//! Every charge and every allocation decides where a script stops, so they change only with the
//! level.

mod arena;
mod arguments;
mod buffer;
mod error;
mod hook;
mod layout;
mod library;
mod machine;
mod meter;
mod number;
mod reply;
mod reservation;
mod state;
mod value;

use flotilla_redis::{Script, ScriptContext, ScriptEngine, ScriptError, Value};
use machine::Machine;

pub use meter::MAX_MEMORY_BYTES;

#[cfg(not(all(target_pointer_width = "64", target_endian = "little")))]
compile_error!("the sizes and hashes of Lua's objects must be the same on all servers");

/// The engine. Each thread that uses it reserves 8 GiB of addresses, and keeps at most 32 MiB.
#[derive(Clone, Copy, Debug, Default)]
pub struct Lua;

impl Lua {
    /// Checks that this process can run scripts. Scripts need 8 GiB of addresses, though not of
    /// memory. Without them a server can't apply its log, so the first script ends the thread.
    ///
    /// # Errors
    /// The system does not give them to this process.
    pub fn check() -> std::io::Result<()> {
        arena::Arena::reserve().map(drop)
    }

    /// Like [`Lua::check`], but keeps the addresses for the scripts of this thread, so that data
    /// can't use them up first.
    ///
    /// # Errors
    /// The system does not give them to this process.
    pub fn reserve() -> std::io::Result<()> {
        if !Machine::exists() {
            Lua::check()?;
            Machine::with(|_| ());
        }
        Ok(())
    }
}

impl ScriptEngine for Lua {
    fn compile(&self, source: &[u8], context: &mut dyn ScriptContext) -> Result<(), ScriptError> {
        Machine::with(|machine| machine.compile(source, context))
    }

    fn run(
        &self,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> Result<Value, ScriptError> {
        Machine::with(|machine| machine.run(script, context))
    }
}
