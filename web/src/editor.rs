//! Bindings for the playground's editors: they check and complete the text of a scenario, and
//! answer questions about a table of logs.

use crate::{Playground, to_js};
use flotilla_core::view;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

#[wasm_bindgen]
impl Playground {
    /// Returns the run as a scenario file for the editor. Unlike `toml`, it treats the story as
    /// belonging to this run, even if the run has changed.
    #[must_use]
    pub fn text(&self) -> String {
        self.0.text()
    }
}

#[wasm_bindgen(js_name = checkText, unchecked_return_type = "CheckedText")]
pub fn check_text(text: &str) -> Result<JsValue, JsError> {
    to_js(&view::check_text(text))
}

/// Lists the completions at the UTF-16 offset `at`.
#[wasm_bindgen(js_name = completeText, unchecked_return_type = "CompletionView[]")]
pub fn complete_text(text: &str, at: usize) -> Result<JsValue, JsError> {
    to_js(&view::complete_text(text, at))
}

#[wasm_bindgen(js_name = textWithStep, unchecked_return_type = "MarkedText")]
pub fn text_with_step(text: &str, time: f64, caption: &str) -> Result<JsValue, JsError> {
    let added = view::text_with_step(text, time as u64, caption);
    to_js(&added.map_err(|why| JsError::new(&why))?)
}

#[wasm_bindgen(js_name = logAnswers, unchecked_return_type = "LogAnswers")]
pub fn log_answers(text: &str) -> Result<JsValue, JsError> {
    to_js(&view::log_answers(text))
}
