//! Bindings for Undo and Redo, which return to versions of the run.

use crate::Playground;
use wasm_bindgen::prelude::{JsError, wasm_bindgen};

#[wasm_bindgen]
impl Playground {
    /// Keeps the run as it is now under `id`, and forgets all other versions that are not `needed`.
    #[wasm_bindgen(js_name = keepVersion)]
    pub fn keep_version(&mut self, id: u32, needed: &[u32]) {
        self.0.keep_version(id, needed);
    }

    /// Continues with a kept version. If no branch has it, a new one gets `name`. Returns whether
    /// the session had to restart.
    #[wasm_bindgen(js_name = restoreVersion)]
    pub fn restore_version(&mut self, id: u32, name: &str) -> Result<bool, JsError> {
        Ok(self.0.restore_version(id, name)?)
    }

    /// Like `restoreVersion`, for a saved scenario file and the numbers of the visitor's actions.
    #[wasm_bindgen(js_name = restoreFile)]
    pub fn restore_file(
        &mut self,
        text: &str,
        by_hand: &[usize],
        name: &str,
    ) -> Result<bool, JsError> {
        Ok(self.0.restore_file(text, by_hand, name)?)
    }

    /// Returns the names of the branches that newer ones have displaced since the last call.
    #[wasm_bindgen(js_name = takeDisplacedBranches)]
    pub fn take_displaced_branches(&mut self) -> Vec<String> {
        self.0.take_displaced_branches()
    }
}
