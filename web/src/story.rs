//! Bindings for a story, which is a scenario with captions, and for its "What if" branch.

use crate::{Playground, to_js};
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

#[wasm_bindgen]
impl Playground {
    /// Returns the scenario's story with the time of each step, by simulating a copy of the run.
    #[wasm_bindgen(unchecked_return_type = "StoryView | undefined")]
    pub fn story(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.story())
    }

    /// Like `act`, but also drops the scenario's own later actions.
    #[wasm_bindgen(js_name = actInsteadOfScript)]
    pub fn act_instead_of_script(
        &mut self,
        #[wasm_bindgen(unchecked_param_type = "Action")] action: JsValue,
    ) -> Result<Option<String>, JsError> {
        let action = serde_wasm_bindgen::from_value(action)?;
        Ok(self.0.act_instead_of_script(action)?)
    }

    /// Switches to the "What if" branch. Returns whether the session had to restart for that.
    #[wasm_bindgen(js_name = openWhatIf)]
    pub fn open_what_if(&mut self) -> bool {
        self.0.open_what_if()
    }

    /// Switches back to the story's own run. Returns whether the session had to restart for that.
    #[wasm_bindgen(js_name = returnToStory)]
    pub fn return_to_story(&mut self) -> bool {
        self.0.return_to_story()
    }
}
