//! Bindings for the failure search, which looks for a random run that violates an invariant, and
//! shrinks it to a short scenario. The playground calls them in separate workers.

pub use crate::lists::{checks, coverage, modes, mutants};
use crate::{memory, to_js};
use flotilla_core::view::{
    self, FailureSearch as CoreSearch, FailureView, ScenarioRun as CoreRun, Shard,
};
use js_sys::Function;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

/// Runs random clusters with random faults until an invariant is violated.
#[wasm_bindgen]
pub struct FailureSearch(CoreSearch);

#[wasm_bindgen]
impl FailureSearch {
    /// Creates the search of worker number `index` out of `count`. All workers start at the seed
    /// `first`, and take different runs.
    #[wasm_bindgen(constructor)]
    pub fn new(
        modes: Vec<String>,
        mutants: Vec<String>,
        first: f64,
        index: u32,
        count: u32,
    ) -> Result<FailureSearch, JsError> {
        let shard = Shard { index, count };
        let search = CoreSearch::new(&modes, &mutants, first as u64, shard)?;
        Ok(FailureSearch(search))
    }

    /// Simulates about `steps` steps, but stops at a failure.
    #[wasm_bindgen(unchecked_return_type = "SearchReport")]
    pub fn work(&mut self, steps: u32) -> Result<JsValue, JsError> {
        memory::make_room();
        to_js(&self.0.work(u64::from(steps)))
    }
}

/// Runs a scenario to its end, or until an invariant is violated.
#[wasm_bindgen]
pub struct ScenarioRun(CoreRun);

#[wasm_bindgen]
impl ScenarioRun {
    #[wasm_bindgen(constructor)]
    pub fn new(scenario: &str) -> Result<ScenarioRun, JsError> {
        Ok(ScenarioRun(CoreRun::new(scenario)?))
    }

    /// Simulates at most `steps` steps.
    #[wasm_bindgen(unchecked_return_type = "ScenarioRunReport")]
    pub fn work(&mut self, steps: u32) -> Result<JsValue, JsError> {
        memory::make_room();
        to_js(&self.0.work(u64::from(steps)))
    }
}

/// Tests a custom rule on random runs.
#[wasm_bindgen]
pub struct RuleSearch(view::RuleSearch);

#[wasm_bindgen]
impl RuleSearch {
    #[wasm_bindgen(constructor)]
    pub fn new(name: &str, text: &str, max_runs: u32) -> Result<RuleSearch, JsError> {
        Ok(RuleSearch(view::RuleSearch::new(
            name,
            text,
            max_runs.into(),
        )?))
    }

    #[wasm_bindgen(js_name = runNext)]
    pub fn run_next(&mut self) -> bool {
        memory::make_room();
        self.0.run_next()
    }

    #[wasm_bindgen(unchecked_return_type = "RuleReport")]
    pub fn report(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.report())
    }

    #[wasm_bindgen(unchecked_return_type = "RuleDifference | null")]
    pub fn difference(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.difference())
    }
}

/// Shrinks a failed run with at most `max_runs` attempts, and calls `report` after each.
#[wasm_bindgen(unchecked_return_type = "ShrunkView")]
pub fn shrink(
    #[wasm_bindgen(unchecked_param_type = "FailureView")] failure: JsValue,
    max_runs: u32,
    #[wasm_bindgen(unchecked_param_type = "(progress: ShrinkView) => void")] report: &Function,
) -> Result<JsValue, JsError> {
    let failure: FailureView = serde_wasm_bindgen::from_value(failure)?;
    to_js(&view::shrink(
        &failure,
        u64::from(max_runs),
        progress_callback(report),
    )?)
}

/// Like `shrink`, but first continues the run to a broken guarantee or a wrong answer.
#[wasm_bindgen(js_name = shrinkToHarm, unchecked_return_type = "HarmView")]
pub fn shrink_to_harm(
    #[wasm_bindgen(unchecked_param_type = "FailureView")] failure: JsValue,
    max_runs: u32,
    #[wasm_bindgen(unchecked_param_type = "(progress: ShrinkView) => void")] report: &Function,
) -> Result<JsValue, JsError> {
    let failure: FailureView = serde_wasm_bindgen::from_value(failure)?;
    let harm = view::shrink_to_harm(&failure, u64::from(max_runs), progress_callback(report))?;
    to_js(&harm)
}

/// Returns the prepared run of an injected bug, if it has one.
#[wasm_bindgen(js_name = preparedHarm, unchecked_return_type = "HarmView | null")]
pub fn prepared_harm(bug: &str) -> Result<JsValue, JsError> {
    to_js(&view::prepared_harm(bug))
}

/// Forwards the progress of shrinking to a function of the playground.
fn progress_callback(report: &Function) -> impl FnMut(view::ShrinkView) {
    move |progress| {
        if let Ok(progress) = to_js(&progress) {
            // An error of the callback does not matter: to stop, the playground ends the worker.
            drop(report.call1(&JsValue::NULL, &progress));
        }
    }
}
