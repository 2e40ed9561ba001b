//! What the core knows of scripts: a host supplies the engine that runs them.

use crate::resp::{Value, Version};
use bytes::Bytes;
use core::fmt::Debug;
use core::panic::RefUnwindSafe;
use flotilla_cache::{AddedConfig, FOUNDED};
use flotilla_types::Level;
use serde::{Deserialize, Serialize};

/// Runs scripts when their entries are applied. All servers of a cluster need the same engine, and
/// its results, its calls and its charges must depend on nothing but the script and the replies.
pub trait ScriptEngine: Debug + Send + Sync + RefUnwindSafe {
    /// Compiles a script without running it, for SCRIPT LOAD.
    fn compile(&self, source: &[u8], context: &mut dyn ScriptContext) -> Result<(), ScriptError>;

    /// Runs a script. An error that the script raises is an ordinary reply.
    fn run(
        &self,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> Result<Value, ScriptError>;
}

/// One run of a script.
#[derive(Clone, Copy, Debug)]
pub struct Script<'a> {
    /// The Lua source, with an empty line in place of any `#!` line.
    pub source: &'a [u8],
    /// The script's SHA-1, in forty hexadecimal digits.
    pub sha1: &'a str,
    pub keys: &'a [Bytes],
    pub arguments: &'a [Bytes],
    /// The seed for its random numbers.
    pub seed: u64,
    /// The level by whose rules it runs.
    pub level: Level,
    /// How much it may allocate.
    pub memory_bytes: u64,
    /// An earlier run in the same entry was charged for compiling it.
    pub is_compiled: bool,
}

impl<'a> Script<'a> {
    #[must_use]
    pub fn new(source: &'a [u8], sha1: &'a str) -> Script<'a> {
        Script {
            source,
            sha1,
            keys: &[],
            arguments: &[],
            seed: 0,
            level: FOUNDED,
            memory_bytes: AddedConfig::default().script_bytes,
            is_compiled: false,
        }
    }
}

/// What a script can reach.
pub trait ScriptContext {
    /// Runs a command, and charges its work. `words` is not empty. The reply has the shape of
    /// `version`.
    fn call(&mut self, words: &[Bytes], version: Version) -> Result<Value, Stopped>;

    /// Counts work towards [`MAX_WORK`](crate::MAX_WORK).
    fn charge(&mut self, work: u64) -> Result<(), Stopped>;
}

/// The work is used up, or the cache has no more room. The script must end at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stopped;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ScriptError {
    /// The script does not compile; this is the compiler's message. The script is not kept.
    NotCompiled(String),
    /// See [`Stopped`]. The script's writes are undone.
    TooMuchWork,
    /// It has allocated more than `limit` bytes. Its writes are undone.
    TooMuchMemory { limit: u64 },
}
