//! `flotilla-bindgen WASM FOLDER` writes the JavaScript bindings of a compiled core, with their types.
//!
//! Apart from xtask, which compiles this while it compiles the core.

use std::env;

use anyhow::{Result, bail};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<()> {
    let args = Vec::from_iter(env::args_os().skip(1));
    let [wasm, folder] = &args[..] else {
        bail!("usage: flotilla-bindgen WASM FOLDER");
    };
    Bindgen::new()
        .input_path(wasm)
        .web(true)?
        .typescript(true)
        // Without an argument, `init()` loads the module from beside the bindings.
        .omit_default_module_path(false)
        .generate(folder)
}
