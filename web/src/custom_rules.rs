//! Bindings for the rules that a reader writes in place of Raft's. `RuleSearch` in
//! `failure_search.rs` tests such a rule on random runs.

use crate::{Playground, to_js};
use flotilla_core::view;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

#[wasm_bindgen]
impl Playground {
    /// Restarts the run with an expression in place of a Raft rule. An empty one restores the rule.
    #[wasm_bindgen(js_name = setRule)]
    pub fn set_rule(&mut self, name: &str, text: &str) -> Result<(), JsError> {
        Ok(self.0.set_rule(name, text)?)
    }

    /// Returns the expression of each rule, in the order of `ruleInfos`. It is empty if the rule is
    /// not replaced.
    #[wasm_bindgen(unchecked_return_type = "string[]")]
    pub fn rules(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.rules())
    }
}

#[wasm_bindgen(js_name = ruleError, unchecked_return_type = "RuleError | null")]
pub fn rule_error(name: &str, text: &str) -> Result<JsValue, JsError> {
    to_js(&view::rule_error(name, text)?)
}
