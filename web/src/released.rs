//! Exports of earlier releases that the playground doesn't use, and that programs may still call.

use crate::playground::instant;
use crate::{Playground, to_js};
use js_sys::Function;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

/// Does nothing, and never calls `load`: the core is one module.
#[wasm_bindgen(js_name = setLazyLoader)]
pub fn set_lazy_loader(load: Function) {
    drop(load);
}

/// Does nothing.
#[wasm_bindgen(js_name = loadLazyPart)]
pub fn load_lazy_part() {}

#[wasm_bindgen]
impl Playground {
    /// Returns the newest Redis commands on a key, at most `max`.
    #[wasm_bindgen(js_name = commandsOn, unchecked_return_type = "CommandView[]")]
    pub fn commands_on(&self, key: &str, max: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.commands_on(key, max as usize))
    }

    /// Like `runUntil`, but stops as soon as a message is in flight.
    #[wasm_bindgen(js_name = runUntilMessage)]
    pub fn run_until_message(&mut self, time: f64, max_steps: u32) -> bool {
        self.make_room();
        self.0
            .run_until_message(instant(time), u64::from(max_steps))
    }

    /// Like `cacheRows`, but without databases and the members of collections.
    #[wasm_bindgen(js_name = cacheEntries, unchecked_return_type = "CacheEntryView[]")]
    pub fn cache_entries(&self, server: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.cache_entries(server))
    }
}
