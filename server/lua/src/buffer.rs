//! A string under construction, whose bytes count towards the limits.

use crate::error::Result;
use crate::state::State;

pub struct Buffer<'a, 'r> {
    lua: &'a State<'r>,
    bytes: Vec<u8>,
}

impl<'a, 'r> Buffer<'a, 'r> {
    pub fn new(lua: &'a State<'r>) -> Buffer<'a, 'r> {
        let bytes = Vec::new();
        Buffer { lua, bytes }
    }

    pub fn len(&self) -> usize {
        self.bytes.len()
    }

    pub fn add(&mut self, bytes: impl AsRef<[u8]>) -> Result {
        self.lua.meter.allocate(bytes.as_ref().len())?;
        self.bytes.extend_from_slice(bytes.as_ref());
        Ok(())
    }

    /// Returns the string to Lua, as a result of the running function.
    pub fn give(self) -> Result {
        self.lua.give_string(self.bytes)
    }
}
