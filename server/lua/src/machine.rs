//! One Lua state for each thread, and the images from which every run starts. An image is a copy of
//! the arena, which holds all of Lua's memory.
#![allow(unsafe_code)]

use crate::arena::Arena;
use crate::error::{Error, Result};
use crate::meter::Meter;
use crate::state::{self, Run, State, compiling_units};
use crate::value::Value;
use crate::{library, reply};
use bytes::Bytes;
use flotilla_redis::{
    OldRule, Script, ScriptContext, ScriptError, Stopped, Value as Reply, Version,
};
use flotilla_types::Level;
use mlua_sys::lua_State;
use std::cell::Cell;
use std::collections::HashMap;
use std::rc::Rc;

/// After a run that has used more, the machine is dropped, which gives its pages back.
const MAX_KEPT_ARENA_BYTES: usize = 16 << 20;
const MAX_CACHE_BYTES: usize = 16 << 20;

/// Comparing this many bytes of a source with the cached one is one unit of work.
const COMPARED_BYTES_PER_UNIT: usize = 128;

const CHUNK_NAME: &[u8] = b"@user_script";

thread_local! {
    static MACHINE: Cell<Option<Box<Machine>>> = const { Cell::new(None) };
}

pub struct Machine {
    /// The arena must not move, because Lua keeps its address.
    arena: Rc<Arena>,
    raw: *mut lua_State,
    /// The arena with only the library in it: without the global `server`, and with it.
    libraries: [Box<[u8]>; 2],
    /// The compiled scripts, by SHA-1. A run cannot tell whether its script was here.
    cache: HashMap<String, Compiled>,
    cache_bytes: usize,
}

/// The arena right after a script was compiled.
struct Compiled {
    source: Box<[u8]>,
    level: Level,
    /// The work that compiling it costs.
    units: usize,
    image: Box<[u8]>,
    /// The script's function, which is valid whenever the image is restored.
    function: Value,
}

impl Machine {
    /// Lends the thread's machine. A panic drops it.
    pub fn with<T>(action: impl FnOnce(&mut Machine) -> T) -> T {
        let mut machine = MACHINE.take().unwrap_or_else(|| Box::new(Machine::new()));
        let result = action(&mut machine);
        if machine.arena.used() > MAX_KEPT_ARENA_BYTES {
            // Give the memory back, and take the addresses again before anything else can.
            drop(machine);
            machine = Box::new(Machine::new());
        }
        MACHINE.set(Some(machine));
        result
    }

    /// Tells whether this thread has a machine.
    pub fn exists() -> bool {
        let machine = MACHINE.take();
        let exists = machine.is_some();
        MACHINE.set(machine);
        exists
    }

    fn new() -> Machine {
        let arena = Rc::new(Arena::new());
        // SAFETY: the machine keeps the arena, which does not move.
        let raw = unsafe { state::create(&arena) };

        let mut context = SetUp;
        let empty_script = Script::new(b"", "");
        let run = Run::new(
            Meter::new(&mut context, &arena, 0, empty_script.memory_bytes),
            0,
            &empty_script,
        );

        // SAFETY: the state is new.
        let lua = unsafe { State::enter(raw, &arena, &run) };
        let libraries = [library::install, library::install_server_global].map(|install| {
            install(&lua).expect("the library is within the limits");
            arena.image()
        });

        Machine {
            arena: Rc::clone(&arena),
            raw,
            libraries,
            cache: HashMap::new(),
            cache_bytes: 0,
        }
    }

    pub fn compile(
        &mut self,
        source: &[u8],
        context: &mut dyn ScriptContext,
    ) -> std::result::Result<(), ScriptError> {
        self.enter(context, &Script::new(source, ""), |machine, lua| {
            lua.run.charge_compiling(source, compiling_units(source))?;
            machine.restore(machine.library(lua.run.level));
            lua.compile(source, CHUNK_NAME).map(drop)
        })
    }

    pub fn run(
        &mut self,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> std::result::Result<Reply, ScriptError> {
        self.enter(context, script, |machine, lua| {
            let function = machine.load(lua, script)?;
            if script.is_compiled {
                lua.meter.charge_as_image()?;
            }
            set_strings(lua, "KEYS", script.keys)?;
            set_strings(lua, "ARGV", script.arguments)?;
            match lua.call_script(function) {
                Ok(results) => reply::from_lua(lua, *results.first().unwrap_or(&Value::Nil)),
                Err(Error::Thrown(error)) => reply::from_error(lua, error, script.sha1),
                Err(error) => Err(error),
            }
        })
    }

    /// Meters `action`. The action must restore an image before it uses the state, and may fail
    /// only at a limit or with the compiler's message.
    fn enter<T>(
        &mut self,
        context: &mut dyn ScriptContext,
        script: &Script<'_>,
        action: impl FnOnce(&mut Machine, &State) -> Result<T>,
    ) -> std::result::Result<T, ScriptError> {
        let arena = Rc::clone(&self.arena);
        let library_bytes = self.library(script.level).len();
        arena.rewind(library_bytes);
        let run = Run::new(
            Meter::new(context, &arena, library_bytes, script.memory_bytes),
            library_bytes,
            script,
        );

        // SAFETY: the machine is borrowed for the whole run.
        let lua = unsafe { State::enter(self.raw, &arena, &run) };
        let result = action(self, &lua);
        run.meter.finish()?;

        result.map_err(|error| match error {
            Error::Thrown(Value::String(message)) => {
                ScriptError::NotCompiled(reply::line(&message))
            }
            other => unreachable!("{other:?} outside of a script"),
        })
    }

    fn library(&self, level: Level) -> &[u8] {
        &self.libraries[usize::from(!OldRule::NoServerGlobal.holds_at(level))]
    }

    fn restore(&self, image: &[u8]) {
        // SAFETY: the machine has only images of its arena, and the run has no values yet.
        unsafe { self.arena.restore(image) };
    }

    /// Compiles a script, or restores its cached image. Leaves the same arena and the same charges,
    /// whether the script is in the cache or not.
    fn load(&mut self, lua: &State, script: &Script<'_>) -> Result<Value> {
        let cached = self.cache.get(script.sha1);
        let cached = cached
            .filter(|cached| *cached.source == *script.source && cached.level == script.level);
        let units = cached.map_or_else(|| compiling_units(script.source), |cached| cached.units);
        // If this log entry has already paid for compiling the script, charge only for recognizing
        // it.
        let charged = if script.is_compiled {
            script.source.len() / COMPARED_BYTES_PER_UNIT
        } else {
            units
        };
        lua.run.charge_compiling(script.source, charged)?;
        if let Some(compiled) = cached {
            self.restore(&compiled.image);
            return Ok(compiled.function);
        }
        self.restore(self.library(script.level));
        let function = lua.compile(script.source, CHUNK_NAME)?;
        self.remember(script, units, function);
        Ok(function)
    }

    fn remember(&mut self, script: &Script<'_>, units: usize, function: Value) {
        let bytes = self.arena.used() + script.source.len();
        if bytes > MAX_CACHE_BYTES {
            return;
        }
        if self.cache_bytes + bytes > MAX_CACHE_BYTES {
            self.cache.clear();
            self.cache_bytes = 0;
        }
        self.cache_bytes += bytes;
        let compiled = Compiled {
            source: script.source.into(),
            level: script.level,
            units,
            image: self.arena.image(),
            function,
        };
        self.cache.insert(script.sha1.into(), compiled);
    }
}

fn set_strings(lua: &State, name: &str, strings: &[Bytes]) -> Result {
    let table = lua.table(strings.len(), 0)?;
    for (index, string) in strings.iter().enumerate() {
        lua.set(table, index + 1, lua.string(string)?)?;
    }
    lua.set_field(lua.globals(), name, table)
}

/// The context in which the library is installed.
struct SetUp;

impl ScriptContext for SetUp {
    fn call(&mut self, _: &[Bytes], _: Version) -> std::result::Result<Reply, Stopped> {
        Err(Stopped)
    }

    fn charge(&mut self, _: u64) -> std::result::Result<(), Stopped> {
        Ok(())
    }
}
