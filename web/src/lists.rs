//! Lists that are the same for every run.

use crate::to_js;
use flotilla_core::view::{self, ScenarioInfo};
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

/// The scenarios of the menu.
#[wasm_bindgen(unchecked_return_type = "ScenarioInfo[]")]
pub fn scenarios() -> Result<JsValue, JsError> {
    let all: Vec<ScenarioInfo> = crate::scenarios::infos()?;
    to_js(&all)
}

/// The file of a scenario from the menu.
#[wasm_bindgen(js_name = scenarioText)]
pub fn scenario_text(id: &str) -> Result<String, JsError> {
    let found = crate::scenarios::ALL.iter().find(|file| file.id == id);
    found.map(|file| file.text.to_string()).ok_or_else(|| {
        let names: Vec<&str> = crate::scenarios::ALL.iter().map(|file| file.id).collect();
        let names = names.join(", ");
        JsError::new(&format!(
            "there is no scenario {id:?}. Choose one of {names}"
        ))
    })
}

#[wasm_bindgen(js_name = redisCommands, unchecked_return_type = "RedisCommandInfo[]")]
pub fn redis_commands() -> Result<JsValue, JsError> {
    to_js(&view::redis_commands())
}

#[wasm_bindgen(js_name = realServerCommands, unchecked_return_type = "string[]")]
pub fn real_server_commands() -> Result<JsValue, JsError> {
    to_js(&view::real_server_commands())
}

/// The invariants, in the order of `Frame.checks`.
#[wasm_bindgen(unchecked_return_type = "CheckInfo[]")]
pub fn checks() -> Result<JsValue, JsError> {
    to_js(&view::checks())
}

/// The injected bugs.
#[wasm_bindgen(unchecked_return_type = "InjectedBugInfo[]")]
pub fn mutants() -> Result<JsValue, JsError> {
    to_js(&view::mutants())
}

/// Which kinds of faults the search can inject.
#[wasm_bindgen(unchecked_return_type = "ModeInfo[]")]
pub fn modes() -> Result<JsValue, JsError> {
    to_js(&view::modes())
}

/// The situations that `SearchReport.coverage` counts, in its order.
#[wasm_bindgen(unchecked_return_type = "string[]")]
pub fn coverage() -> Result<JsValue, JsError> {
    to_js(&view::coverage())
}

/// The rules that can be replaced.
#[wasm_bindgen(js_name = ruleInfos, unchecked_return_type = "RuleInfo[]")]
pub fn rule_infos() -> Result<JsValue, JsError> {
    to_js(&view::rule_infos())
}
