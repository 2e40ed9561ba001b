//! A context that records what a script does, and a few ways to run one.

use bytes::Bytes;
use flotilla_lua::Lua;
use flotilla_redis::{Script, ScriptContext, ScriptEngine, ScriptError, Stopped, Value, Version};
use flotilla_types::Level;

/// The work limit. It is less than `MAX_WORK`, so that endless scripts end soon.
pub const WORK: u64 = 2_000_000;

#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    Call(Vec<Bytes>, Version),
    Charge(u64),
}

pub struct Context {
    pub level: Level,
    pub limit: u64,
    /// The reply to every command.
    pub reply: Value,
    pub work: u64,
    pub events: Vec<Event>,
}

impl ScriptContext for Context {
    fn call(&mut self, words: &[Bytes], version: Version) -> Result<Value, Stopped> {
        self.events.push(Event::Call(words.to_vec(), version));
        match &*words[0] {
            b"stop" => Err(Stopped),
            b"panic" => panic!("the script asked for it"),
            _ => Ok(self.reply.clone()),
        }
    }

    fn charge(&mut self, work: u64) -> Result<(), Stopped> {
        self.events.push(Event::Charge(work));
        self.work += work;
        if self.work > self.limit {
            Err(Stopped)
        } else {
            Ok(())
        }
    }
}

impl Context {
    pub fn new(limit: u64) -> Context {
        Context {
            level: Level::NEWEST,
            limit,
            reply: Value::Integer(1),
            work: 0,
            events: Vec::new(),
        }
    }

    pub fn run(&mut self, source: &str) -> Result<Value, ScriptError> {
        self.run_with_seed(source, 0)
    }

    /// Runs a script. All scripts get the same name, so only those that are repeated at once come
    /// from the cache.
    pub fn run_with_seed(&mut self, source: &str, seed: u64) -> Result<Value, ScriptError> {
        let keys = [Bytes::from("k1")];
        let arguments = [Bytes::from("a1")];
        let mut script = Script::new(source.as_bytes(), "SHA");
        script.level = self.level;
        script.keys = &keys;
        script.arguments = &arguments;
        script.seed = seed;
        Lua.run(&script, self)
    }

    pub fn calls(&self) -> Vec<&Event> {
        self.events
            .iter()
            .filter(|event| matches!(event, Event::Call(..)))
            .collect()
    }
}

pub fn bulk(text: &'static str) -> Value {
    Value::Bulk(text.into())
}

/// The string or the error that a script returns.
#[track_caller]
pub fn text(source: &str) -> String {
    match Context::new(flotilla_redis::MAX_WORK).run(source) {
        Ok(Value::Bulk(bytes)) => String::from_utf8_lossy(&bytes).into(),
        Ok(Value::Error(error)) => error,
        other => panic!("{source} gave {other:?}"),
    }
}

#[track_caller]
pub fn check_error(source: &str, expected: &str) {
    let error = text(source);
    assert!(
        error.starts_with("ERR") && error.contains(expected),
        "{source} gave {error}"
    );
}
