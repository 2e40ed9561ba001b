//! Bindings for the keys that the playground shows on its stage, the picture of the cluster:
//! choosing them, finding them, and reading the history of one.

use crate::{Playground, to_js};
use flotilla_core::view::KeyName;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

#[wasm_bindgen]
impl Playground {
    /// A `StageView` as JSON text.
    pub fn stage(&self) -> Result<String, JsError> {
        Ok(serde_json::to_string(&self.0.stage())?)
    }

    /// Chooses the key that the reader follows and that of the lesson, and returns the new stage.
    /// `of_lesson` is empty if the lesson has no key.
    #[wasm_bindgen(js_name = showKeys)]
    pub fn show_keys(
        &mut self,
        #[wasm_bindgen(unchecked_param_type = "KeyName | undefined")] followed: JsValue,
        of_lesson: &str,
    ) -> Result<String, JsError> {
        let followed: Option<KeyName> = serde_wasm_bindgen::from_value(followed)?;
        self.0.show_keys(
            followed.as_ref(),
            Some(of_lesson).filter(|key| !key.is_empty()),
        );
        self.stage()
    }

    /// Chooses the rows that a walkthrough keeps and the keys that its steps name, and returns the
    /// new stage.
    #[wasm_bindgen(js_name = showStepKeys)]
    pub fn show_step_keys(
        &mut self,
        #[wasm_bindgen(unchecked_param_type = "KeyName[]")] rows: JsValue,
        #[wasm_bindgen(unchecked_param_type = "KeyName[]")] named: JsValue,
    ) -> Result<String, JsError> {
        let rows: Vec<KeyName> = serde_wasm_bindgen::from_value(rows)?;
        let named: Vec<KeyName> = serde_wasm_bindgen::from_value(named)?;
        self.0.show_step_keys(&rows, &named);
        self.stage()
    }

    /// Returns the first keys that an entry in a server's log names.
    #[wasm_bindgen(js_name = entryKeys, unchecked_return_type = "KeyName[]")]
    pub fn entry_keys(&self, server: u32, index: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.entry_keys(server, index as u64))
    }

    /// Finds up to `max` keys that contain `text`, in the cache of `server` or else in the most up-
    /// to-date one.
    #[wasm_bindgen(js_name = findKeys, unchecked_return_type = "FoundKeys")]
    pub fn find_keys(&self, text: &str, max: u32, server: Option<u32>) -> Result<JsValue, JsError> {
        to_js(&self.0.find_keys(server, text, max as usize))
    }

    #[wasm_bindgen(js_name = keyHistory, unchecked_return_type = "KeyHistory")]
    pub fn key_history(
        &self,
        #[wasm_bindgen(unchecked_param_type = "KeyName")] key: JsValue,
    ) -> Result<JsValue, JsError> {
        to_js(&self.0.key_history(&serde_wasm_bindgen::from_value(key)?))
    }
}
