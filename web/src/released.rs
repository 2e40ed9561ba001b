//! Exports of release 0.2.0 that programs may still call. The core is one module, so they have nothing to load.

use js_sys::Function;
use wasm_bindgen::prelude::wasm_bindgen;

/// Does nothing, and never calls `load`.
#[wasm_bindgen(js_name = setLazyLoader)]
pub fn set_lazy_loader(load: Function) {
    drop(load);
}

/// Does nothing.
#[wasm_bindgen(js_name = loadLazyPart)]
pub fn load_lazy_part() {}
