//! Installs what the commands need besides the system's programs, which `system.rs` lists.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::{Cmd, Shell, cmd};

use crate::site::{Core, NPM};
use crate::{files, job, system};

pub(crate) const WASM_TARGET: &str = "wasm32-unknown-unknown";

/// The version that is compiled if no prebuilt one can be had.
const WASM_PACK_VERSION: &str = "0.15.2";

/// The directory for installed tools. The tests of the server look for Redis and its clients there.
const TOOLS: &str = "target/tools";

/// Returns the directory for the tools that are compiled here. Clones can share them if
/// `XTASK_TOOLS` names a directory.
fn compiled_tools(sh: &Shell) -> PathBuf {
    let named = env::var_os("XTASK_TOOLS");
    sh.current_dir().join(named.unwrap_or(TOOLS.into()))
}

/// Adds the WebAssembly target to the user's Rust, which keeps its version.
pub(crate) fn wasm_target(sh: &Shell) -> Result<()> {
    let library = cmd!(sh, "rustc --print target-libdir --target {WASM_TARGET}").read()?;
    let has_rustup = on_path(&["rustup"]).is_some();
    if !sh.path_exists(&library) && has_rustup {
        let add = cmd!(sh, "rustup target add {WASM_TARGET}");
        job::run("Adding the WebAssembly target to Rust", add)?;
    }

    let rustc = on_path(&["rustc"]).unwrap_or("rustc".into());
    let remedy = if has_rustup {
        "It comes before rustup's Rust on PATH. Uninstall it, or put rustup's directory \
         (usually ~/.cargo/bin) first"
    } else {
        "Install your system's package for that target, or use Rust from rustup.rs"
    };
    ensure!(
        sh.path_exists(&library),
        "{} can't compile for {WASM_TARGET}, because {library} is missing.\n{remedy}",
        rustc.display()
    );
    Ok(())
}

/// Adds a component of Rust if there is rustup. Otherwise Cargo says that it is missing.
pub(crate) fn component(sh: &Shell, name: &str) -> Result<()> {
    if on_path(&["rustup"]).is_some() {
        let add = cmd!(sh, "rustup component add {name}");
        job::run(&format!("Installing {name}"), add)?;
    }
    Ok(())
}

/// A choice from `www/package.json`, whose `devDependencies` are only for lints and tests.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Packages {
    ForBuilding,
    All,
}

pub(crate) fn npm_packages(sh: &Shell, packages: Packages) -> Result<()> {
    let _installing = files::lock(sh, "npm")?;
    // Change the directory, because with `--prefix` some versions of npm on Windows install the
    // current one.
    let _in_www = sh.push_dir("www");

    // npm writes this file last. After an interrupted installation, it would keep truncated files.
    if !sh.path_exists("node_modules/.package-lock.json") {
        sh.remove_path("node_modules")?;
    }

    // Keep the tests' packages if they are installed, since `--omit` would remove them.
    let includes_dev = packages == Packages::All || sh.path_exists("node_modules/@playwright/test");
    let choice = if includes_dev {
        "--include=dev"
    } else {
        "--omit=dev"
    };
    let install = cmd!(sh, "{NPM} install --no-save --no-audit --no-fund {choice}");
    job::run("Installing the npm packages", install).map(drop)
}

/// Builds the program that writes the playground's bindings, and returns it.
pub(crate) fn page_bindgen(sh: &Shell) -> Result<PathBuf> {
    let program = bindgen_programs(sh, &["page-bindgen"])?.join("page-bindgen");
    Ok(program.with_extension(env::consts::EXE_EXTENSION))
}

/// Builds these programs of `xtask/bindgen`, and returns their directory.
fn bindgen_programs(sh: &Shell, names: &[&str]) -> Result<PathBuf> {
    let target = compiled_tools(sh).join("bindgen");
    // With all packages, dependencies have the same features for each program, and compile once.
    let packages = [
        "--manifest-path=xtask/bindgen/Cargo.toml",
        "--package=flotilla-bindgen",
        "--package=page-bindgen",
        "--package=wasm-bindgen-cli",
    ];
    let programs = names.iter().flat_map(|name| ["--bin", name]);
    let build = cmd!(sh, "cargo build --locked {packages...} {programs...}");
    job::run(
        "Compiling wasm-bindgen",
        build.arg("--target-dir").arg(&target),
    )?;
    Ok(target.join("debug"))
}

/// Completes a command that tests the unoptimized WebAssembly, so that it finds the test runner of
/// `wasm-bindgen`. The command must pass further options on to Cargo.
pub(crate) fn with_wasm_runner<'a>(sh: &Shell, test: Cmd<'a>) -> Result<Cmd<'a>> {
    let runner = bindgen_programs(sh, &["wasm-bindgen", "wasm-bindgen-test-runner"])?;
    let path = env::var_os("PATH").unwrap_or_default();
    let path = env::join_paths([runner].into_iter().chain(env::split_paths(&path)))?;

    // wasm-pack names the runner by its full path, which Cargo would split at spaces.
    let by_name = format!("--config=target.{WASM_TARGET}.runner='wasm-bindgen-test-runner'");
    let profile = Core::Unoptimized.profile();
    let options = ["--locked", &by_name, "--profile", profile];
    Ok(test.args(options).env("PATH", path))
}

pub(crate) fn prebuilt_wasm_pack(sh: &Shell) -> Option<PathBuf> {
    prebuilt(sh, "wasm-pack")
}

pub(crate) fn wasm_pack(sh: &Shell) -> Result<PathBuf> {
    prebuilt_wasm_pack(sh).map_or_else(|| compile(sh, "wasm-pack", WASM_PACK_VERSION), Ok)
}

/// Returns nextest if it can be had without compiling it, which takes longer than it saves.
pub(crate) fn nextest(sh: &Shell) -> Option<PathBuf> {
    prebuilt(sh, "cargo-nextest")
}

/// Returns the program on the path, or else the newest version of conda-forge.
fn prebuilt(sh: &Shell, name: &str) -> Option<PathBuf> {
    on_path(&[name]).or_else(|| from_conda_forge(sh, name, name))
}

/// Installs a program with `cargo install`, unless it is there. It is not optimized, because it
/// runs only for seconds.
fn compile(sh: &Shell, name: &str, version: &str) -> Result<PathBuf> {
    let root = compiled_tools(sh);
    let install = cmd!(
        sh,
        "cargo install --locked --debug --root {root} {name}@{version}"
    )
    // A program's own manifest may ask for optimized dependencies.
    .arg("--config=profile.dev.package.'*'.opt-level=0")
    // Build in a temporary directory, or the workspace's builds would wait for this one's lock.
    .env_remove("CARGO_TARGET_DIR")
    .env("CARGO_PROFILE_DEV_DEBUG", "false")
    .env("CARGO_INCREMENTAL", "0");
    job::run(&format!("Installing {name}"), install)?;
    Ok(root.join("bin").join(name))
}

/// Installs the Redis that Flotilla claims to be, and newer servers that load its exports. Without
/// them, the tests take the system's Redis, and leave out some comparisons.
pub(crate) fn redis_servers(sh: &Shell) -> Result<()> {
    for (package, directory) in [
        ("redis-server=7.2", "redis"),
        ("redis-server=8.8", "newer-redis"),
        ("valkey-server=9.1", "valkey"),
    ] {
        ensure!(
            from_conda_forge(sh, package, directory).is_some(),
            "{package} is not in {TOOLS}/{directory}/bin, and could not be installed with micromamba"
        );
    }
    Ok(())
}

/// Installs a program into a directory of [`TOOLS`] with micromamba, unless it is there, and
/// returns it. `package` is the program's name, with `=version` or without.
fn from_conda_forge(sh: &Shell, package: &str, directory: &str) -> Option<PathBuf> {
    let name = package.split_once('=').map_or(package, |(name, _)| name);
    let directory = sh.current_dir().join(TOOLS).join(directory);
    let program = directory.join("bin").join(name);
    // Install only on Unix, because the packages for Windows don't keep their programs in `bin`.
    if !program.exists() && cfg!(unix) && on_path(&["micromamba"]).is_some() {
        let create = conda_create(sh, package, &directory);
        job::run(&format!("Installing {name}"), create).ok()?;
    }
    program.exists().then_some(program)
}

fn conda_create<'a>(sh: &'a Shell, package: &str, directory: &Path) -> Cmd<'a> {
    let options = ["--yes", "--quiet", "--channel", "conda-forge"];
    cmd!(
        sh,
        "micromamba create {options...} --prefix {directory} {package}"
    )
}

/// Installs a Python for Windows, and returns the directory of `python.exe`.
pub(crate) fn windows_python(sh: &Shell) -> Result<PathBuf> {
    let directory = sh.current_dir().join(TOOLS).join("windows-python");
    if !directory.join("python.exe").exists() {
        let create = conda_create(sh, "python=3.12", &directory);
        // Pass `--no-pyc`, because compiling the modules would run a Windows program on this
        // system.
        create.args(["--platform", "win-64", "--no-pyc"]).run()?;
    }
    Ok(directory)
}

pub(crate) fn cargo_fuzz(sh: &Shell) -> Result<()> {
    if on_path(&["cargo-fuzz"]).is_none() {
        cmd!(sh, "cargo install --locked cargo-fuzz").run()?;
    }
    Ok(())
}

/// Installs the Redis clients that the tests of the server use.
pub(crate) fn redis_clients(sh: &Shell) -> Result<()> {
    let manifests = "server/tests/clients";
    let python = format!("{TOOLS}/python");
    if !sh.path_exists(format!("{python}/bin/pip")) {
        let create = cmd!(sh, "python3 -m venv {python}");
        job::run("Creating a Python environment", create)?;
    }
    let install = ["install", "--quiet", "--requirement"];
    let requirements = format!("{manifests}/requirements.txt");
    let install = pip(sh).args(install).arg(requirements);
    job::run("Installing the Redis clients for Python", install)?;

    let node = format!("{TOOLS}/node");
    sh.create_dir(&node)?;
    sh.copy_file(format!("{manifests}/package.json"), &node)?;
    let install = cmd!(sh, "{NPM} install --no-audit --no-fund --prefix {node}");
    job::run("Installing the Redis clients for Node.js", install).map(drop)
}

/// Returns pip as a module, because the script `bin/pip` has the path at which it was installed.
fn pip(sh: &Shell) -> Cmd<'_> {
    cmd!(sh, "{TOOLS}/python/bin/python -m pip")
}

/// Installs Go and PySyncObj, which `tests/own` runs under `test-raft`. It needs the Python of
/// [`redis_clients`].
pub(crate) fn other_rafts(sh: &Shell) -> Result<()> {
    let has_go =
        system::go_version(sh).is_some() || from_conda_forge(sh, "go=1.26", "go").is_some();
    ensure!(
        has_go,
        "micromamba can't install Go. Get 1.25 or later from go.dev"
    );
    for release in ["0.3.15", "0.3.17"] {
        let directory = format!("{TOOLS}/pysyncobj-{release}");
        if !sh.path_exists(&directory) {
            let install = ["install", "--quiet", "--target", &directory];
            let install = pip(sh).args(install).arg(format!("pysyncobj=={release}"));
            job::run(&format!("Installing PySyncObj {release}"), install)?;
        }
    }
    Ok(())
}

/// Returns the first of these programs that is on the `PATH`.
pub(crate) fn on_path(names: &[&str]) -> Option<PathBuf> {
    let path = env::var_os("PATH")?;
    let directories: Vec<PathBuf> = env::split_paths(&path).collect();
    let files = names.iter().flat_map(|name| {
        directories
            .iter()
            .map(move |directory| directory.join(name))
    });
    files
        .map(|file| file.with_extension(env::consts::EXE_EXTENSION))
        .find(|file| file.is_file())
}
