//! Scripts in a recording. All that a script does to the cache are its calls, its work and its
//! reply, so a replay needs no Lua.

use bytes::Bytes;
use flotilla_redis::{Script, ScriptContext, ScriptEngine, ScriptError, Stopped, Value, Version};
use flotilla_types::{Fingerprint, NumberMap};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// What a script did. It is the same on all servers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScriptRun {
    key: u64,
    /// Its calls of commands: the work that was charged before each, its words, and whether it
    /// wanted RESP3.
    calls: Vec<(u64, Vec<Bytes>, bool)>,
    /// The work that was charged after the last call.
    work: u64,
    /// Its reply, encoded in RESP3.
    reply: Result<Bytes, ScriptError>,
}

fn key(script: &Script<'_>) -> u64 {
    Fingerprint::of(&(script.sha1, script.keys, script.arguments, script.seed))
}

/// A script's context that records all that passes through it.
struct Watched<'a> {
    context: &'a mut dyn ScriptContext,
    run: ScriptRun,
}

impl ScriptContext for Watched<'_> {
    fn call(&mut self, words: &[Bytes], version: Version) -> Result<Value, Stopped> {
        let work = std::mem::take(&mut self.run.work);
        self.run
            .calls
            .push((work, words.into(), version == Version::Resp3));
        self.context.call(words, version)
    }

    fn charge(&mut self, work: u64) -> Result<(), Stopped> {
        self.run.work = self.run.work.saturating_add(work);
        self.context.charge(work)
    }
}

impl ScriptRun {
    /// Returns the hash that identifies this run.
    #[must_use]
    pub fn key(&self) -> u64 {
        self.key
    }

    /// Returns the words of each command that the script called.
    pub fn calls(&self) -> impl Iterator<Item = &[Bytes]> {
        self.calls.iter().map(|(_, words, _)| &words[..])
    }

    /// Returns the encoded reply, unless the script has failed.
    pub(super) fn reply(&self) -> Option<&Bytes> {
        self.reply.as_ref().ok()
    }

    /// Calls [`ScriptEngine::run`], and records what the script did.
    pub fn of(
        engine: &dyn ScriptEngine,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> (Result<Value, ScriptError>, ScriptRun) {
        ScriptRun::watch(key(script), context, |context| engine.run(script, context))
    }

    /// Calls [`ScriptEngine::compile`], and records what it did.
    pub fn of_compiling(
        engine: &dyn ScriptEngine,
        source: &[u8],
        context: &mut dyn ScriptContext,
    ) -> (Result<(), ScriptError>, ScriptRun) {
        let compile =
            |context: &mut dyn ScriptContext| engine.compile(source, context).map(|()| Value::Nil);
        let (result, run) = ScriptRun::watch(Fingerprint::of(source), context, compile);
        (result.map(drop), run)
    }

    fn watch(
        key: u64,
        context: &mut dyn ScriptContext,
        work: impl FnOnce(&mut dyn ScriptContext) -> Result<Value, ScriptError>,
    ) -> (Result<Value, ScriptError>, ScriptRun) {
        let run = ScriptRun {
            key,
            calls: Vec::new(),
            work: 0,
            reply: Ok(Bytes::new()),
        };
        let mut watched = Watched { context, run };
        let result = work(&mut watched);

        let reply = result
            .as_ref()
            .map(|reply| reply.encoded(Version::Resp3))
            .map_err(Clone::clone);
        (
            result,
            ScriptRun {
                reply,
                ..watched.run
            },
        )
    }
}

/// An engine that repeats recorded runs. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub struct RecordedScripts {
    runs: NumberMap<Arc<ScriptRun>>,
    /// Whether this engine was asked for a run that it lacks.
    has_missed: Arc<AtomicBool>,
}

// It is never changed through a shared reference.
impl core::panic::RefUnwindSafe for RecordedScripts {}

impl RecordedScripts {
    /// Finds a run by its [`ScriptRun::key`].
    #[must_use]
    pub fn get(&self, key: u64) -> Option<&Arc<ScriptRun>> {
        self.runs.get(key)
    }

    pub fn add(&mut self, runs: &[ScriptRun]) {
        for run in runs {
            self.runs.insert(run.key, Arc::new(run.clone()));
        }
    }

    #[must_use]
    pub fn engine(&self) -> Option<Arc<dyn ScriptEngine>> {
        Some(Arc::new(self.clone()))
    }

    /// Calls `apply` with this engine. Returns `None` if it has asked for a run that is not
    /// recorded.
    pub(super) fn if_all_known<T>(&self, apply: impl FnOnce(&dyn ScriptEngine) -> T) -> Option<T> {
        let engine = RecordedScripts {
            runs: self.runs.clone(),
            has_missed: Arc::default(),
        };
        let result = apply(&engine);
        (!engine.has_missed.load(Relaxed)).then_some(result)
    }

    fn repeat(&self, key: u64, context: &mut dyn ScriptContext) -> Result<Value, ScriptError> {
        let Some(run) = self.runs.get(key) else {
            self.has_missed.store(true, Relaxed);
            return Ok(Value::Error("ERR scripts need the real server".into()));
        };

        // Errors are ignored: if the script exceeded its limit of work, the recorded reply says so.
        for (work, words, is_resp3) in run.calls.iter().filter(|(_, words, _)| !words.is_empty()) {
            let _ = context.charge(*work);
            let _ = context.call(
                words,
                if *is_resp3 {
                    Version::Resp3
                } else {
                    Version::Resp2
                },
            );
        }

        let _ = context.charge(run.work);
        run.reply
            .clone()
            .map(|reply| Value::decode(&mut &reply[..]).unwrap_or(Value::Nil))
    }
}

impl ScriptEngine for RecordedScripts {
    fn compile(&self, source: &[u8], context: &mut dyn ScriptContext) -> Result<(), ScriptError> {
        self.repeat(Fingerprint::of(source), context).map(drop)
    }

    fn run(
        &self,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> Result<Value, ScriptError> {
        self.repeat(key(script), context)
    }
}
