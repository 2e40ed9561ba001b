//! Bindings that only the npm package uses.

use crate::playground::instant;
use crate::{Playground, to_js};
use flotilla_core::view;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

/// The settings that give a simulated cluster the limits of a real one.
#[wasm_bindgen(js_name = serverLimits, unchecked_return_type = "SettingChange[]")]
pub fn server_limits() -> Result<JsValue, JsError> {
    to_js(&view::server_limits())
}

#[wasm_bindgen]
impl Playground {
    /// Returns the time of the moment shown.
    #[must_use]
    pub fn time(&self) -> f64 {
        self.0.time().0 as f64
    }

    /// Returns the number of the step shown.
    #[must_use]
    pub fn step(&self) -> f64 {
        self.0.step() as f64
    }

    /// Returns why the simulator refused the action of the step shown, if it did.
    #[must_use]
    pub fn refusal(&self) -> Option<String> {
        self.0.refusal()
    }

    /// Like `runUntil`, but is also done as soon as the transcript of one of `clients` changes.
    #[wasm_bindgen(js_name = runUntilReply)]
    pub fn run_until_reply(&mut self, time: f64, clients: &[u32], max_steps: u32) -> bool {
        self.make_room();
        self.0
            .run_until_reply(instant(time), clients, u64::from(max_steps))
    }

    /// Returns the line of the command that a client sent in this step, without its input.
    #[wasm_bindgen(js_name = replyLine, unchecked_return_type = "TranscriptLine | null | undefined")]
    pub fn reply_line(&self, client: u32, step: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.reply_line(client, step as u64))
    }

    /// Returns the newest entries of a server's log, or none while the server is down.
    #[wasm_bindgen(js_name = logEntries, unchecked_return_type = "EntryView[]")]
    pub fn log_entries(&self, server: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.log_entries(server))
    }

    /// Returns all keys of a server's cache with their values, or none while the server is down.
    #[wasm_bindgen(js_name = cachedKeys, unchecked_return_type = "CachedKeyView[]")]
    pub fn cached_keys(&self, server: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.cached_keys(server))
    }
}
