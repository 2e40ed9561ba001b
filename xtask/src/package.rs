//! `cargo xtask package`: packages the server with the built page, installs it from the packages, and tries
//! it. Publishes nothing.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::running::{Running, ask, ask_redis, free_port};
use crate::{files, site};

const SERVER: &str = "flotilla";
const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The build script of the server looks for the page there.
const PAGE: &str = "server/page";

pub(crate) fn run(sh: &Shell) -> Result<()> {
    // Keeps the compiled dependencies for the next run.
    let target = sh.current_dir().join("target/packaged");
    let names = needed(sh)?;
    let packages = names.iter().flat_map(|name| ["--package", name]);
    // `install` compiles the packages, so cargo need not.
    let flags = ["--locked", "--allow-dirty", "--no-verify", "--target-dir"];
    site::build(sh, "page")?;
    sh.remove_path(PAGE)?;
    for file in files::below(&sh.current_dir().join("dist"))? {
        let content = sh.read_binary_file(format!("dist/{file}"))?;
        sh.write_file(format!("{PAGE}/{file}"), content)?;
    }
    let packaged = cmd!(sh, "cargo package {packages...} {flags...} {target}").run();
    // Otherwise every later build in this clone would have this page.
    sh.remove_path(PAGE)?;
    packaged?;
    let index = sh.read_file("dist/index.html")?;

    let outside = sh.create_temp_dir()?;
    let _inside = sh.push_dir(outside.path());
    let program = install(sh, &names, &target)?;
    try_dev(&program, outside.path())?;
    try_play(&program, &index)?;
    let (count, folder) = (names.len(), target.join("package"));
    println!(
        "Installed from the {count} packages in {}, `flotilla dev` answered SET and GET, and `flotilla play` served the page.",
        folder.display()
    );
    Ok(())
}

/// The server and the crates of the workspace that it needs.
fn needed(sh: &Shell) -> Result<Vec<String>> {
    let flags = ["--edges", "normal,build", "--prefix", "none"];
    let tree = cmd!(sh, "cargo tree --locked --package {SERVER} {flags...}").read()?;
    let names = tree.lines().filter_map(|line| line.split(' ').next());
    let own = names.filter(|name| name.starts_with(SERVER));
    let mut own: Vec<String> = own.map(str::to_owned).collect();
    own.sort();
    own.dedup();
    Ok(own)
}

/// Unpacks the packages into the current folder, where they stand in for those of crates.io.
fn install(sh: &Shell, names: &[String], target: &Path) -> Result<PathBuf> {
    let mut config = "[patch.crates-io]\n".to_owned();
    for name in names {
        let folder = format!("{name}-{VERSION}");
        let package = target.join(format!("package/{folder}.crate"));
        // Without -m, all files have one fixed date, and cargo would not notice a change.
        cmd!(sh, "tar -xmzf {package}").run()?;
        for file in ["README.md", "LICENSE-MIT", "LICENSE-APACHE"] {
            let has_it = sh.path_exists(Path::new(&folder).join(file));
            ensure!(has_it, "the package {name} lacks {file}");
        }
        if name != SERVER {
            config += &format!("{name} = {{ path = \"{folder}\" }}\n");
        }
    }
    sh.write_file(".cargo/config.toml", config)?;
    let server = format!("{SERVER}-{VERSION}");
    // Enters the unpacked crates in the lock file. All other versions stay as they were packaged.
    cmd!(
        sh,
        "cargo update --workspace --manifest-path {server}/Cargo.toml"
    )
    .run()?;
    let flags = ["--locked", "--debug", "--root", ".", "--target-dir"];
    cmd!(sh, "cargo install --path {server} {flags...} {target}").run()?;
    Ok(sh.current_dir().join("bin").join(SERVER))
}

/// Writes through the first server and reads through the last.
fn try_dev(program: &Path, folder: &Path) -> Result<()> {
    let port = free_port()?;
    let mut command = Command::new(program);
    command.args(["dev", "--port", &port.to_string()]);
    command.current_dir(folder);
    let dev = Running::start(command)?;
    dev.wait_for("servers are ready")?;
    ask_redis(port, "SET color blue", "+OK")?;
    ask_redis(port + 2, "GET color", "$4\r\nblue")
}

fn try_play(program: &Path, index: &str) -> Result<()> {
    let port = free_port()?;
    let mut command = Command::new(program);
    command.args(["play", "--no-open", "--port", &port.to_string()]);
    let play = Running::start(command)?;
    play.wait_for("The page is at")?;
    ask(port, "GET / HTTP/1.0\r\n\r\n", index)
}
