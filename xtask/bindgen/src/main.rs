//! `flotilla-bindgen WASM FOLDER [PATH ...]` writes the JavaScript bindings of a compiled core, with their types.
//! The functions of each PATH, such as `flotilla_redis::`, go into a file of their own.
//!
//! Apart from xtask, which compiles this while it compiles the core.

mod split;

use std::path::PathBuf;
use std::{env, fs};

use anyhow::{Context, Result};
use wasm_bindgen_cli_support::Bindgen;

const USAGE: &str = "usage: flotilla-bindgen WASM FOLDER [PATH ...]";

fn main() -> Result<()> {
    let mut args = env::args_os().skip(1);
    let mut file = || args.next().map(PathBuf::from).context(USAGE);
    let (wasm, folder) = (file()?, file()?);
    let lazy_paths = Vec::from_iter(args.map(|path| path.display().to_string()));
    Bindgen::new()
        .input_path(&wasm)
        .web(true)?
        .typescript(true)
        // Vite finds the wasm file by the path from which the bindings load it.
        .omit_default_module_path(false)
        .generate(&folder)?;
    if lazy_paths.is_empty() {
        return Ok(());
    }
    let name = wasm.file_stem().context(USAGE)?.display();
    let bound = folder.join(format!("{name}_bg.wasm"));
    let [first, lazy] = split::split(&fs::read(&bound)?, &lazy_paths)?;
    fs::write(bound, first)?;
    Ok(fs::write(folder.join("flotilla_lazy.wasm"), lazy)?)
}
