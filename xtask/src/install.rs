//! Installs what the commands need besides the system's programs, which `system.rs` lists.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::{Cmd, Shell, cmd};

use crate::site::NPM;
use crate::system;

/// The tests of the server look for Redis and its clients there.
const TOOLS: &str = "target/tools";

/// For the tools that are compiled here. Clones can share them if `XTASK_TOOLS` names a folder.
fn compiled_tools(sh: &Shell) -> PathBuf {
    let named = env::var_os("XTASK_TOOLS");
    sh.current_dir().join(named.unwrap_or(TOOLS.into()))
}

/// Adds what rust-toolchain.toml lists: with `RUSTUP_AUTO_INSTALL=0`, rustup does not.
pub(crate) fn toolchain(sh: &Shell) -> Result<()> {
    if on_path(&["rustup"]).is_some() {
        cmd!(sh, "rustup target add wasm32-unknown-unknown").run()?;
        cmd!(sh, "rustup component add rustfmt clippy").run()?;
    }
    Ok(())
}

/// The command that builds `wasm-bindgen` and its test runner, and the folder that then has both.
pub(crate) fn wasm_bindgen(sh: &Shell) -> (Cmd<'_>, PathBuf) {
    let target = compiled_tools(sh).join("bindgen");
    let package = [
        "--manifest-path=xtask/bindgen/Cargo.toml",
        "--package=wasm-bindgen-cli",
    ];
    let programs = ["--bin=wasm-bindgen", "--bin=wasm-bindgen-test-runner"];
    let build = cmd!(
        sh,
        "cargo build --locked {package...} {programs...} --target-dir {target}"
    );
    (build, target.join("debug"))
}

/// `wasm-pack test`, which finds the test runner of `wasm-bindgen` on the path.
pub(crate) fn wasm_pack(sh: &Shell) -> Result<Cmd<'_>> {
    let (build, runner) = wasm_bindgen(sh);
    build.run()?;
    let path = env::var_os("PATH").unwrap_or_default();
    let path = env::join_paths([runner].into_iter().chain(env::split_paths(&path)))?;
    let program = tool(sh, "wasm-pack", "0.14.0")?;
    Ok(cmd!(sh, "{program} test --mode no-install").env("PATH", path))
}

pub(crate) fn nextest(sh: &Shell) -> Result<PathBuf> {
    tool(sh, "cargo-nextest", "0.9.132")
}

/// Each version reads the rustdoc of only a few versions of Rust. This one reads that of 1.95.
pub(crate) fn semver_checks(sh: &Shell) -> Result<PathBuf> {
    compile(sh, "cargo-semver-checks", "0.51.0")
}

/// The program on the path, or else this version: from conda-forge, or compiled.
fn tool(sh: &Shell, name: &str, version: &str) -> Result<PathBuf> {
    let conda = sh.current_dir().join(TOOLS).join(name);
    match on_path(&[name]) {
        Some(program) => Ok(program),
        None if from_conda_forge(sh, &format!("{name}={version}"), &conda) => {
            Ok(conda.join("bin").join(name))
        }
        None => compile(sh, name, version),
    }
}

/// Does nothing if the program is there. It is not optimized, because it runs for seconds.
fn compile(sh: &Shell, name: &str, version: &str) -> Result<PathBuf> {
    let root = compiled_tools(sh);
    cmd!(
        sh,
        "cargo install --locked --debug --root {root} {name}@{version}"
    )
    .env("CARGO_PROFILE_DEV_DEBUG", "false")
    .env("CARGO_INCREMENTAL", "0")
    .run()?;
    Ok(root.join("bin").join(name))
}

/// The Redis that Flotilla claims to be, for the tests to compare with. Without it, they take the system's.
pub(crate) fn redis_oracle(sh: &Shell) {
    let folder = sh.current_dir().join(TOOLS).join("redis");
    if !from_conda_forge(sh, "redis-server=7.2", &folder) {
        eprintln!(
            "note: Redis 7.2 could not be installed with micromamba, so the tests compare with the system's Redis"
        );
    }
}

/// They load what `flotilla export` writes. Without them, only the system's Redis does.
pub(crate) fn newer_servers(sh: &Shell) {
    for (folder, package) in [
        ("newer-redis", "redis-server=8.8"),
        ("valkey", "valkey-server=9.1"),
    ] {
        if !from_conda_forge(sh, package, &sh.current_dir().join(TOOLS).join(folder)) {
            eprintln!(
                "note: {package} could not be installed with micromamba, so it gets no export to load"
            );
        }
    }
}

/// Needs micromamba. `package` is a program's name, with `=version` or without. Returns whether `folder` has it.
fn from_conda_forge(sh: &Shell, package: &str, folder: &Path) -> bool {
    let program = package.split_once('=').map_or(package, |(name, _)| name);
    let create = conda_create(sh, package, folder);
    folder.join("bin").join(program).exists()
        || (on_path(&["micromamba"]).is_some() && create.run().is_ok())
}

fn conda_create<'a>(sh: &'a Shell, package: &str, folder: &Path) -> Cmd<'a> {
    let options = ["--yes", "--quiet", "--channel", "conda-forge"];
    cmd!(
        sh,
        "micromamba create {options...} --prefix {folder} {package}"
    )
}

/// Returns the folder of `python.exe`.
pub(crate) fn windows_python(sh: &Shell) -> Result<PathBuf> {
    let folder = sh.current_dir().join(TOOLS).join("windows-python");
    if !folder.join("python.exe").exists() {
        let create = conda_create(sh, "python=3.12", &folder);
        // Compiling its modules would run that Python.
        create.args(["--platform", "win-64", "--no-pyc"]).run()?;
    }
    Ok(folder)
}

pub(crate) fn cargo_fuzz(sh: &Shell) -> Result<()> {
    if on_path(&["cargo-fuzz"]).is_none() {
        cmd!(sh, "cargo install --locked cargo-fuzz").run()?;
    }
    Ok(())
}

/// Chromium for the page's tests. Its headless shell opens a page much sooner than the whole browser, which
/// serves where there is none.
pub(crate) fn page_browser(sh: &Shell) -> Result<PathBuf> {
    const SHELL: &str = "chromium-headless-shell";
    let whole = system::chromium()?;
    if env::var_os("CHROMIUM_PATH").is_some() {
        return Ok(whole);
    }
    if on_path(&[SHELL]).is_none()
        && let Err(error) = system::install_as_root(sh, &[SHELL])
    {
        eprintln!("note: without {SHELL}, the page's tests take longer: {error}");
    }
    Ok(on_path(&[SHELL]).unwrap_or(whole))
}

/// The Redis clients that the tests of the server use.
pub(crate) fn redis_clients(sh: &Shell) -> Result<()> {
    let (wanted, folder) = ("server/tests/clients", TOOLS);
    let python = format!("{folder}/python");
    let pip = format!("{python}/bin/pip");
    if !sh.path_exists(&pip) {
        cmd!(sh, "python3 -m venv {python}").run()?;
    }
    let install = ["install", "--quiet", "--requirement"];
    cmd!(sh, "{pip} {install...} {wanted}/requirements.txt").run()?;
    let node = format!("{folder}/node");
    sh.create_dir(&node)?;
    sh.copy_file(format!("{wanted}/package.json"), &node)?;
    Ok(cmd!(sh, "{NPM} install --no-audit --no-fund --prefix {node}").run()?)
}

/// What `tests/own` runs under `test-raft`. It needs the Python of [`redis_clients`].
pub(crate) fn other_rafts(sh: &Shell) -> Result<()> {
    let go = sh.current_dir().join(TOOLS).join("go");
    let has_go = system::has_go(sh) || from_conda_forge(sh, "go=1.26", &go);
    ensure!(
        has_go,
        "micromamba can't install Go. Get 1.25 or later from go.dev"
    );
    for release in ["0.3.15", "0.3.17"] {
        let folder = format!("{TOOLS}/pysyncobj-{release}");
        if !sh.path_exists(&folder) {
            let install = ["install", "--quiet", "--target", &folder];
            cmd!(
                sh,
                "{TOOLS}/python/bin/pip {install...} pysyncobj=={release}"
            )
            .run()?;
        }
    }
    Ok(())
}

/// The first of these programs that there is.
pub(crate) fn on_path(names: &[&str]) -> Option<PathBuf> {
    let path = env::var_os("PATH")?;
    let folders: Vec<PathBuf> = env::split_paths(&path).collect();
    let files = names
        .iter()
        .flat_map(|name| folders.iter().map(move |folder| folder.join(name)));
    files
        .map(|file| file.with_extension(env::consts::EXE_EXTENSION))
        .find(|file| file.is_file())
}
