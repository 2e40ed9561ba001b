//! Bindings that list the steps which follow from an action, and move the run from step to step.

use crate::{Playground, to_js};
use flotilla_core::types::Instant;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

#[wasm_bindgen]
impl Playground {
    /// Selects the actions whose consequences `lookAhead` explains. The steps begin at the recovery
    /// at `from`, if that is given. If `are_own`, they address the user as the one who acted.
    #[wasm_bindgen(js_name = followActions)]
    pub fn follow_actions(&mut self, from: Option<f64>, ids: &[u32], are_own: bool) {
        let from = from.map(|time| Instant(time as u64));
        self.0.follow_actions(from, ids, are_own);
    }

    /// Simulates what follows from the actions of `followActions`. Returns whether it is done.
    #[wasm_bindgen(js_name = lookAhead)]
    pub fn look_ahead(&mut self, max_steps: u32) -> bool {
        self.0.look_ahead(u64::from(max_steps))
    }

    /// Lets `lookAhead` go on from its bound.
    #[wasm_bindgen(js_name = continueSequel)]
    pub fn continue_sequel(&mut self) {
        self.0.continue_sequel();
    }

    /// Returns the steps that `lookAhead` has found, once it is done. They are told as the answer
    /// to a question of the tour, if they are one.
    #[wasm_bindgen(unchecked_return_type = "SequelView | undefined")]
    // Without `cfg_attr`, wasm-bindgen would copy the alias into the JavaScript comment.
    #[cfg_attr(doc, doc(alias = "walkthrough"))]
    pub fn sequel(
        &self,
        #[wasm_bindgen(unchecked_param_type = "TourSubject | undefined")] question: JsValue,
    ) -> Result<JsValue, JsError> {
        to_js(&self.0.sequel(serde_wasm_bindgen::from_value(question)?))
    }

    /// Starts the list of `crashMoments` for the crash that the steps follow. Returns false if that
    /// has interrupted no command.
    #[wasm_bindgen(js_name = beginCrashMoments)]
    pub fn begin_crash_moments(&mut self) -> bool {
        self.0.begin_crash_moments()
    }

    /// Continues to repeat the crash after each step of its command, and returns the rows so far.
    #[wasm_bindgen(js_name = crashMoments, unchecked_return_type = "CrashMomentsView | undefined")]
    pub fn crash_moments(&mut self, max_steps: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.crash_moments(u64::from(max_steps)))
    }

    /// Switches to the branch of a row of `crashMoments`, and rewinds to before the change.
    #[wasm_bindgen(js_name = openCrashMoment, unchecked_return_type = "OpenedCrash")]
    pub fn open_crash_moment(&mut self, place: usize) -> Result<JsValue, JsError> {
        to_js(&self.0.open_crash_moment(place)?)
    }

    /// Starts a search for the next or previous explained step, which `seekStep` performs.
    #[wasm_bindgen(js_name = beginStepSearch)]
    pub fn begin_step_search(
        &mut self,
        #[wasm_bindgen(unchecked_param_type = "StepQuery")] query: JsValue,
    ) -> Result<(), JsError> {
        let query = serde_wasm_bindgen::from_value(query)?;
        self.0.begin_step_search(query);
        Ok(())
    }

    /// Continues the search of `beginStepSearch`. Returns whether it is done.
    #[wasm_bindgen(js_name = seekStep)]
    pub fn seek_step(&mut self, max_steps: u32) -> bool {
        self.make_room();
        self.0.seek_step(u64::from(max_steps))
    }

    /// Returns the step at which `seekStep` stopped.
    #[wasm_bindgen(js_name = foundStep, unchecked_return_type = "StoryStepView | undefined")]
    pub fn found_step(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.found_step())
    }
}
