//! `cargo xtask package`: builds the packages, and tests each one outside the clone, as a user
//! would install it. Publishes nothing.

mod git;
mod npm;
mod server;

use anyhow::{Result, bail};
use xshell::Shell;

/// The directory of the packages. It also keeps compiled dependencies for the next run.
const DIRECTORY: &str = "target/packaged";

pub(crate) fn run(sh: &Shell, only: Option<&str>) -> Result<()> {
    match only {
        None => {
            git::run(sh)?;
            npm::run(sh)?;
            server::run(sh)
        }
        Some("git") => git::run(sh),
        Some("npm") => npm::run(sh),
        Some("server") => server::run(sh),
        Some(other) => bail!("there is no part `{other}`; choose server, npm or git"),
    }
}
