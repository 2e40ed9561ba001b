//! Bindings for "Show the rule": which rule decided an event, its source, and a branch of the run
//! in which an injected bug ignores that rule.

use crate::{Playground, to_js};
use flotilla_core::view;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

#[wasm_bindgen]
impl Playground {
    /// Returns the Raft rule that decided the event with this ID, if one did.
    #[wasm_bindgen(unchecked_return_type = "DecisionView | undefined")]
    pub fn decision(&self, event: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.decision(event as u64))
    }

    /// Returns the values that the server compared for the event with this ID.
    #[wasm_bindgen(unchecked_return_type = "Evidence | undefined")]
    pub fn evidence(&self, event: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.evidence(event as u64))
    }

    /// Switches to a new branch that also has this injected bug. Returns the former branch's name.
    #[wasm_bindgen(js_name = branchWithBug)]
    pub fn branch_with_bug(&mut self, bug: &str) -> Result<String, JsError> {
        Ok(self.0.branch_with_bug(bug)?)
    }

    /// Finds the last event so far in which this injected bug ignored a rule.
    #[wasm_bindgen(js_name = lastIgnored, unchecked_return_type = "EventView | undefined")]
    pub fn last_ignored(&self, bug: &str) -> Result<JsValue, JsError> {
        to_js(&self.0.last_ignored(bug))
    }

    /// Finds the event, nearest to `index`, in which an injected bug applied `command` before its
    /// commit.
    #[wasm_bindgen(js_name = appliedEarly, unchecked_return_type = "EventView | undefined")]
    pub fn applied_early(&self, index: f64, command: &str) -> Result<JsValue, JsError> {
        to_js(&self.0.applied_early(index as u64, command))
    }
}

#[wasm_bindgen(js_name = quoteRule, unchecked_return_type = "QuotedLine[]")]
pub fn quote_rule(source: &str, rule: &str, reason: &str) -> Result<JsValue, JsError> {
    to_js(&view::quote_rule(source, rule, reason))
}
