//! Bindings that show a trace: the recorded run of a user's own implementation of Raft.

use crate::playground::{instant, look};
use crate::to_js;
use flotilla_core::view::TraceSession;
use serde_wasm_bindgen::from_value;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

/// A trace with the methods of `Playground`, so that the playground calls both alike. Each method
/// finishes in one call, so none needs a limit of steps, and those that tell whether they are done
/// always return true.
#[wasm_bindgen]
pub struct TracePlayground(TraceSession);

#[wasm_bindgen]
impl TracePlayground {
    #[wasm_bindgen(constructor)]
    pub fn new(text: &str) -> Result<TracePlayground, JsError> {
        Ok(TracePlayground(TraceSession::read(text)?))
    }

    #[wasm_bindgen(unchecked_return_type = "TraceView")]
    pub fn trace(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.view())
    }

    #[wasm_bindgen(js_name = traceText)]
    #[must_use]
    pub fn trace_text(&self) -> String {
        self.0.text()
    }

    /// Returns the notes that the user's program printed in a step.
    #[wasm_bindgen(unchecked_return_type = "PrintedView | undefined")]
    pub fn printed(&self, step: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.printed(step as u64))
    }

    #[wasm_bindgen(js_name = printedBy, unchecked_return_type = "PrintedView[]")]
    pub fn printed_by(&self, server: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.printed_by(server))
    }

    #[wasm_bindgen(unchecked_return_type = "ScenarioView")]
    pub fn scenario(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.scenario())
    }

    pub fn story(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.story())
    }

    pub fn update(
        &mut self,
        max_details: u32,
        message: Option<f64>,
        server: Option<u32>,
        glance: Option<bool>,
    ) -> Result<String, JsError> {
        let look = look(max_details, message, server, glance);
        Ok(serde_json::to_string(&self.0.update(&look))?)
    }

    pub fn stage(&self) -> Result<String, JsError> {
        Ok(serde_json::to_string(&self.0.stage())?)
    }

    #[wasm_bindgen(js_name = changedLogs)]
    pub fn changed_logs(&mut self) -> Result<Option<String>, JsError> {
        let logs = self.0.changed_logs();
        Ok(logs.map(serde_json::to_string).transpose()?)
    }

    #[wasm_bindgen(js_name = runUntil)]
    pub fn run_until(&mut self, time: f64) -> bool {
        self.go_towards(time)
    }

    #[wasm_bindgen(js_name = runUntilStop)]
    pub fn run_until_stop(&mut self, time: f64, stops: JsValue) -> Result<bool, JsError> {
        self.0.run_until_stop(instant(time), from_value(stops)?);
        Ok(true)
    }

    #[wasm_bindgen(js_name = goTowards)]
    pub fn go_towards(&mut self, time: f64) -> bool {
        self.0.go_to(instant(time));
        true
    }

    #[wasm_bindgen(js_name = goToStep)]
    pub fn go_to_step(&mut self, number: f64) {
        self.0.go_to_step(number as u64);
    }

    #[wasm_bindgen(js_name = stepForward)]
    pub fn step_forward(&mut self) -> bool {
        self.0.step_forward()
    }

    #[wasm_bindgen(js_name = stepBack)]
    pub fn step_back(&mut self) -> bool {
        self.0.step_back()
    }

    #[wasm_bindgen(js_name = seekNext)]
    pub fn seek_next(&mut self) -> bool {
        self.0.seek_next();
        true
    }

    #[wasm_bindgen(js_name = seekPrevious)]
    pub fn seek_previous(&mut self) -> bool {
        self.0.seek_previous();
        true
    }

    #[wasm_bindgen(js_name = searchResult)]
    pub fn search_result(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.search_result())
    }

    pub fn message(&self, id: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.message(id as u64))
    }

    #[wasm_bindgen(js_name = stepEvents)]
    pub fn step_events(&self, step: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.step_events(step as u64))
    }

    pub fn why(&self, event: f64, max_causes: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.why(event as u64, max_causes as usize))
    }

    pub fn window(&self, query: JsValue) -> Result<JsValue, JsError> {
        to_js(&self.0.window(&from_value(query)?))
    }
}
