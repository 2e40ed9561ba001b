//! Lua, with a record of what each script did and how long it took.

use flotilla_lua::Lua;
use flotilla_redis::{Script, ScriptContext, ScriptEngine, ScriptError, Value};
use flotilla_replica::recording::{Note, ScriptRun, encode, words_digest};
use flotilla_types::Duration;
use std::sync::{Mutex, MutexGuard};
use std::time::Instant;

#[derive(Debug, Default)]
pub(super) struct WatchedScripts(Mutex<Watched>);

#[derive(Debug, Default)]
struct Watched {
    /// The outcome of each script, from which a replay repeats it without Lua.
    runs: Vec<ScriptRun>,
    /// The encoded `Note::Script` of each execution, with its duration.
    notes: Vec<u8>,
}

impl WatchedScripts {
    fn lock(&self) -> MutexGuard<'_, Watched> {
        self.0.lock().expect("nothing panics with the lock")
    }

    /// Takes the runs since the last call, and appends their notes to `notes`.
    pub fn take(&self, notes: &mut Vec<u8>) -> Vec<ScriptRun> {
        let mut watched = self.lock();
        notes.append(&mut watched.notes);
        std::mem::take(&mut watched.runs)
    }
}

impl ScriptEngine for WatchedScripts {
    fn compile(&self, source: &[u8], context: &mut dyn ScriptContext) -> Result<(), ScriptError> {
        let (result, run) = ScriptRun::of_compiling(&Lua, source, context);
        self.lock().runs.push(run);
        result
    }

    fn run(
        &self,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> Result<Value, ScriptError> {
        let began = Instant::now();
        let (result, run) = ScriptRun::of(&Lua, script, context);
        let note = Note::Script {
            arguments: words_digest(&mut script.keys.iter().chain(script.arguments)),
            run: run.key(),
            took: Duration::micros(began.elapsed().as_micros() as u64),
        };
        let mut watched = self.lock();
        encode(&note, &mut watched.notes);
        watched.runs.push(run);
        result
    }
}
