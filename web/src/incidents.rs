//! The summary of the run on the screen, and the commands of its clients.

use crate::{Playground, to_js};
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
}
