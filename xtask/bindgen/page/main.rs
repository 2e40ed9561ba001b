//! Writes a module's bindings as `wasm-bindgen --target=web` does. That program would first compile
//! the hundred further crates of its test runner.

use std::env;
use std::error::Error;

use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<(), Box<dyn Error>> {
    let args = Vec::from_iter(env::args_os().skip(1));
    let (module, folder, keeps_names) = match &args[..] {
        [module, folder] => (module, folder, false),
        [module, folder, flag] if flag == "--keep-names" => (module, folder, true),
        _ => return Err("usage: page-bindgen MODULE FOLDER [--keep-names]".into()),
    };

    Bindgen::new()
        .input_path(module)
        .web(true)?
        .typescript(true)
        .omit_default_module_path(false)
        .remove_name_section(!keeps_names)
        .generate(folder)?;
    Ok(())
}
