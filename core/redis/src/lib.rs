//! The commands of Redis.

mod engine;
mod value;

pub use engine::{MAX_WORK, Script, ScriptContext, ScriptEngine, ScriptError, Stopped};
pub use value::{Value, Version};
