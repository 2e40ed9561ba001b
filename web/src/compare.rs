//! Bindings for Compare, which runs one scenario with two sets of settings and many seeds. The
//! playground makes these runs in separate workers.

use crate::{Playground, memory, to_js};
use flotilla_core::view::{self, CompareSetup, RunOutcome, SettingChange};
use serde_wasm_bindgen::from_value;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

/// The runs of one comparison.
#[wasm_bindgen]
pub struct Experiment(view::Experiment);

#[wasm_bindgen]
impl Experiment {
    #[wasm_bindgen(constructor)]
    pub fn new(
        subject: &str,
        #[wasm_bindgen(unchecked_param_type = "SettingChange[]")] changes: JsValue,
    ) -> Result<Experiment, JsError> {
        let changes: Vec<SettingChange> = from_value(changes)?;
        memory::make_room();
        Ok(Experiment(view::Experiment::new(subject, &changes)?))
    }

    #[wasm_bindgen(unchecked_return_type = "CompareSetup")]
    pub fn setup(&self) -> Result<JsValue, JsError> {
        to_js(self.0.setup())
    }

    /// Plays one run. `side` is the index of the set of settings.
    #[wasm_bindgen(unchecked_return_type = "RunOutcome")]
    pub fn run(&self, side: usize, seed: u32) -> Result<JsValue, JsError> {
        memory::make_room();
        to_js(&self.0.run(side, seed))
    }

    /// Encodes one run for `Playground.openComparedRun`.
    #[wasm_bindgen(js_name = encodedRun)]
    #[must_use]
    pub fn encoded_run(&self, side: usize, seed: u32) -> String {
        self.0.encoded_run(side, seed)
    }
}

#[wasm_bindgen(js_name = compareReport, unchecked_return_type = "CompareReport")]
pub fn compare_report(
    #[wasm_bindgen(unchecked_param_type = "CompareSetup")] setup: JsValue,
    #[wasm_bindgen(unchecked_param_type = "RunOutcome[]")] outcomes: JsValue,
) -> Result<JsValue, JsError> {
    let setup: CompareSetup = from_value(setup)?;
    let outcomes: Vec<RunOutcome> = from_value(outcomes)?;
    to_js(&view::compare_report(&setup, &outcomes))
}

#[wasm_bindgen]
impl Playground {
    /// Returns what to compare. For a recording, `incident` is an index into the latest summary.
    #[wasm_bindgen(js_name = compareSubject, unchecked_return_type = "CompareSubject")]
    pub fn compare_subject(&self, incident: usize) -> Result<JsValue, JsError> {
        to_js(&self.0.compare_subject(incident)?)
    }

    /// Returns the changes that turn the current branch's settings into those of the branch `id`.
    #[wasm_bindgen(js_name = settingsOfBranch, unchecked_return_type = "SettingChange[]")]
    pub fn settings_of_branch(&self, id: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.settings_of_branch(id)?)
    }

    /// Returns the changes that make variant B of an `Experiment` equal to the branch `id`.
    #[wasm_bindgen(js_name = changesToBranch, unchecked_return_type = "SettingChange[]")]
    pub fn changes_to_branch(&self, id: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.changes_to_branch(id)?)
    }

    /// Like `openAsBranch`, but takes the result of `Experiment.encodedRun`.
    #[wasm_bindgen(js_name = openComparedRun)]
    pub fn open_compared_run(&mut self, encoded: &str, name: &str) -> Result<String, JsError> {
        Ok(self.0.open_compared_run(encoded, name)?)
    }
}
