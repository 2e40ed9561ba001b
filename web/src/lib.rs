//! The bindings of `flotilla-core` for JavaScript, without logic of their own.
//!
//! Start with [`Playground`] in `playground.rs`, which is one simulated cluster. It forwards every
//! call to the method of the same name in the core's `Session`, where it is described. Most other
//! files add the methods for one part of the playground. [`failure_search`] is for workers that
//! search random runs.
//!
//! Times are microseconds of simulated time. They and other 64-bit numbers cross as `f64`, so that
//! JavaScript needs no `BigInt`. `examples/cluster.mjs` drives a cluster from Node.js. The npm
//! package in `www/library` wraps these bindings in a smaller API for other programs.

use js_sys::JSON;
use serde::Serialize;
use wasm_bindgen::UnwrapThrowExt;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

mod compare;
mod custom_rules;
mod decision;
mod editor;
mod edits;
mod exercise;
pub mod failure_search;
mod incidents;
mod library;
mod lists;
mod memory;
mod playground;
mod scenarios;
mod stage;
mod story;
mod trace;
mod walkthrough;

pub use lists::*;
pub use playground::*;

/// Shows a panic of the core in the console.
#[wasm_bindgen(start)]
pub fn start() {
    std::panic::set_hook(Box::new(|info| {
        web_sys::console::error_1(&JsValue::from_str(&format!("flotilla: {info}")));
    }));
}

/// Converts a value to a plain JavaScript object, by way of JSON.
fn to_js(value: &impl Serialize) -> Result<JsValue, JsError> {
    let text = serde_json::to_string(value)?;
    Ok(JSON::parse(&text).expect_throw("serde_json writes valid JSON"))
}
