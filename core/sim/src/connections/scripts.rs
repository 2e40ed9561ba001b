//! The script engine of simulated servers. It stands in for Lua, and only makes a list of calls.

use bytes::Bytes;
use flotilla_redis::{Script, ScriptContext, ScriptEngine, ScriptError, Stopped, Value, Version};

/// An engine that runs scripts like `calls: RPUSH a 1; LOOP 5000; LLEN a`, and returns the replies.
/// `LOOP n` only uses up `n` units of the script's work limit, which takes time. `ABORT` stops
/// and undoes the script as that limit does, but at once.
#[derive(Clone, Copy, Debug)]
pub struct CallList;

fn calls(source: &[u8]) -> Result<Vec<Vec<Bytes>>, ScriptError> {
    let Some(list) = source.trim_ascii_start().strip_prefix(b"calls:") else {
        let why = "Lua needs the real server. Start one with \"flotilla dev\"";
        return Err(ScriptError::NotCompiled(why.into()));
    };
    let calls = list.split(|byte| *byte == b';').map(split_words);
    Ok(calls.filter(|words| !words.is_empty()).collect())
}

fn split_words(call: &[u8]) -> Vec<Bytes> {
    let words = call.split(u8::is_ascii_whitespace);
    Vec::from_iter(
        words
            .filter(|word| !word.is_empty())
            .map(Bytes::copy_from_slice),
    )
}

impl ScriptEngine for CallList {
    fn compile(&self, source: &[u8], _: &mut dyn ScriptContext) -> Result<(), ScriptError> {
        calls(source).map(drop)
    }

    /// Runs the calls in order. As with `redis.call`, an error ends the script, and its earlier
    /// writes stay.
    fn run(
        &self,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> Result<Value, ScriptError> {
        let mut replies = Vec::new();
        for words in calls(script.source)? {
            let reply = match &words[..] {
                [name, turns] if name == "LOOP" => {
                    let turns = flotilla_redis::number(turns).unwrap_or(0);
                    context.charge(turns.unsigned_abs()).map(|()| Value::OK)
                }
                [name] if name == "ABORT" => Err(Stopped),
                _ => context.call(&words, Version::Resp2),
            };
            match reply.map_err(|Stopped| ScriptError::TooMuchWork)? {
                error @ Value::Error(_) => return Ok(error),
                reply => replies.push(reply),
            }
        }
        Ok(Value::Array(replies))
    }
}
