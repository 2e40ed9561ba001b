//! `cargo xtask upgrade`: builds the first release from git, and replaces a cluster of it.

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

const RELEASE: &str = "0.1.0";
const COMMIT: &str = "ef3943701106cf6f17bba79b3d8a5855ace9a0e2";

/// Both servers are built with their debug assertions.
pub(crate) fn run(sh: &Shell) -> Result<()> {
    let folder = sh.current_dir().join("target/released").join(RELEASE);
    let archive = folder.join("source.tar");
    sh.create_dir(&folder)?;
    cmd!(sh, "git archive --output {archive} {COMMIT}")
        .run()
        .with_context(|| format!("release {RELEASE} needs a clone with the whole history"))?;
    cmd!(sh, "tar -xf {archive} -C {folder}").run()?;
    // The release has a target folder of its own, or cargo would take its crates for the current ones.
    let build = [
        "build",
        "--locked",
        "--target-dir",
        "target",
        "-p",
        "flotilla",
    ];
    {
        let _inside = sh.push_dir(&folder);
        cmd!(sh, "cargo {build...}").run()?;
    }
    cmd!(sh, "cargo {build...} -p flotilla-soak").run()?;
    let server = "target/debug/flotilla";
    let (old, new) = (folder.join(server), sh.current_dir().join(server));
    let upgrade = new.with_file_name("upgrade");
    Ok(cmd!(sh, "{upgrade} {old} {new}").run()?)
}
