//! `cargo xtask upgrade`: builds each release, and replaces a cluster of it.

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::release::RELEASES;

/// Tests an upgrade from each release: a rolling one from those whose level can still run, and
/// one in which the servers stop first from those that run a lower level. All servers are built
/// with their debug assertions.
pub(crate) fn run(sh: &Shell) -> Result<()> {
    // Each release has a target directory of its own, or cargo would take its crates for those of
    // another.
    let build = ["build", "--locked", "--profile=test", "--target-dir=target"];
    cmd!(sh, "cargo {build...} -p flotilla -p flotilla-soak").run()?;
    let server = "target/debug/flotilla";
    let new = sh.current_dir().join(server);
    let upgrade = new.with_file_name("upgrade");

    for release in &RELEASES {
        eprintln!("\n== From release {}", release.name);
        let release_shell = release.unpack(sh)?;
        cmd!(release_shell, "cargo {build...} -p flotilla").run()?;
        let old = release_shell.current_dir().join(server);
        let level = release.level.to_string();
        cmd!(sh, "{upgrade} {old} {new} {level}").run()?;
    }
    Ok(())
}
