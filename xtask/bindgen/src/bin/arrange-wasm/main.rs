//! `arrange-wasm WASM` gives the locals and functions of a module other indexes, so that gzip finds more
//! repetitions. The instructions stay as they are. Custom sections, such as names, are dropped.

mod functions;
mod locals;

use std::{env, fs};

use anyhow::{Context, Result};

fn main() -> Result<()> {
    let path = env::args().nth(1).context("usage: arrange-wasm WASM")?;
    arrange(&path).with_context(|| format!("can't arrange {path}"))
}

fn arrange(path: &str) -> Result<()> {
    let wasm = functions::sort(&locals::renumber(&fs::read(path)?)?)?;
    wasmparser::validate(&wasm)?;
    Ok(fs::write(path, wasm)?)
}
