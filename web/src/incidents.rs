//! The summary of the run on the screen, and the commands of its clients.

use crate::{Playground, to_js};
use flotilla_core::view::SettingChange;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

#[wasm_bindgen]
impl Playground {
    /// Prepares `summary` and `sent`, for at most `max_steps` steps. Returns whether it is done.
    pub fn summarize(&mut self, max_steps: u32) -> bool {
        self.0.summarize(max_steps.into())
    }

    /// Returns the run's incidents. Call `summarize` first.
    #[wasm_bindgen(unchecked_return_type = "SummaryView")]
    pub fn summary(&mut self) -> Result<JsValue, JsError> {
        to_js(&self.0.summary())
    }

    /// Searches the commands that clients sent. Call `summarize` first.
    #[wasm_bindgen(unchecked_return_type = "SentList")]
    pub fn sent(
        &mut self,
        #[wasm_bindgen(unchecked_param_type = "SentQuery")] query: JsValue,
    ) -> Result<JsValue, JsError> {
        to_js(&self.0.sent(&serde_wasm_bindgen::from_value(query)?))
    }

    /// Returns the most recently applied write of a recording.
    #[wasm_bindgen(js_name = latestWrite, unchecked_return_type = "LatestWrite | undefined")]
    pub fn latest_write(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.latest_write())
    }

    /// Describes what `estimate` simulates. `incident` is an index into the latest summary.
    #[wasm_bindgen(js_name = estimatePlan, unchecked_return_type = "EstimatePlan")]
    pub fn estimate_plan(&self, incident: usize) -> Result<JsValue, JsError> {
        to_js(&self.0.estimate_plan(incident))
    }

    /// Estimates how long clients would wait in an incident with other settings. If the settings
    /// are refused, returns the reason as a string.
    #[wasm_bindgen(unchecked_return_type = "Waits | string")]
    pub fn estimate(
        &self,
        incident: usize,
        #[wasm_bindgen(unchecked_param_type = "SettingChange[]")] changes: JsValue,
        seed: u32,
    ) -> Result<JsValue, JsError> {
        let changes: Vec<SettingChange> = serde_wasm_bindgen::from_value(changes)?;
        match self.0.estimate(incident, &changes, seed.into()) {
            Ok(waits) => to_js(&waits),
            Err(error) => Ok(error.to_string().into()),
        }
    }
}
