//! Browser bindings of `flotilla-core`, without logic of their own.
//!
//! [`Playground`] is the run on the screen; it passes every call on to `Session` of the core, where
//! the methods are described. [`failure_search`] is for workers that search random runs. Times are
//! microseconds of simulated time.

use js_sys::JSON;
use serde::Serialize;
use wasm_bindgen::UnwrapThrowExt;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

mod compare;
mod decision;
mod editor;
mod exercise;
pub mod failure_search;
mod lists;
mod memory;
mod playground;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod rules;
mod scenarios;
mod stage;
mod steps;
mod story;
mod summary;
mod trace;

pub use lists::*;
pub use playground::*;

/// Shows a panic of the core in the console.
#[wasm_bindgen(start)]
pub fn start() {
    std::panic::set_hook(Box::new(|info| {
        web_sys::console::error_1(&JsValue::from_str(&format!("flotilla: {info}")));
    }));
}

fn to_js(value: &impl Serialize) -> Result<JsValue, JsError> {
    let text = serde_json::to_string(value)?;
    Ok(JSON::parse(&text).expect_throw("serde_json writes valid JSON"))
}
