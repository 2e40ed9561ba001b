//! The build moves some functions into a lazy part (`xtask/bindgen/src/split.rs`), which the first call of one loads.

use js_sys::Function;
use std::cell::Cell;
use wasm_bindgen::prelude::{JsValue, wasm_bindgen};

thread_local! {
    static LOADER: Cell<Option<Function>> = const { Cell::new(None) };
}

/// `load` is called once at most, and must instantiate the lazy part before it returns. If it throws, the core can't be
/// used any more.
#[wasm_bindgen(js_name = setLazyLoader)]
pub fn set_lazy_loader(load: Function) {
    LOADER.set(Some(load));
}

/// Each moved function calls this first.
#[wasm_bindgen(js_name = loadLazyPart)]
pub fn load_lazy_part() {
    if let Some(Err(error)) = LOADER.take().map(|load| load.call0(&JsValue::UNDEFINED)) {
        wasm_bindgen::throw_val(error);
    }
}
