//! `server/tests/mock_system.c`, which replaces a server's disk through `LD_PRELOAD` on Linux.

use anyhow::{Context, Result, ensure};
use std::path::{Path, PathBuf};
use std::process::Command;

/// Compiles the library into `directory`, and returns its path.
pub fn compile(directory: &Path) -> Result<PathBuf> {
    let source = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../server/tests/mock_system.c"
    );
    let library = directory.join("mock.so");
    let mut cc = Command::new("cc");
    cc.args(["-shared", "-fPIC", source, "-ldl", "-o"]);
    let status = cc.arg(&library).status();
    ensure!(status.context("can't run cc")?.success(), "cc failed");
    Ok(library)
}
