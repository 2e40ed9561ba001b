//! Installs what the commands need besides Rust, Node.js and npm.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use xshell::{Cmd, Shell, cmd};

const TOOLS: &str = "target/tools";

/// Adds what rust-toolchain.toml lists: with `RUSTUP_AUTO_INSTALL=0`, rustup does not.
pub(crate) fn toolchain(sh: &Shell) -> Result<()> {
    if on_path(&["rustup"]).is_some() {
        cmd!(sh, "rustup target add wasm32-unknown-unknown").run()?;
        cmd!(sh, "rustup component add rustfmt clippy").run()?;
    }
    Ok(())
}

/// wasm-pack, with the test runner that it calls. The runner has to have the version of `wasm-bindgen`.
pub(crate) fn wasm_pack(sh: &Shell) -> Result<Cmd<'_>> {
    let package = cmd!(sh, "cargo pkgid wasm-bindgen").read()?;
    let (_, version) = package
        .rsplit_once('@')
        .context("a package has a version")?;
    let folder = sh.current_dir().join(TOOLS);
    let install = || cargo_install(sh);
    let runner = format!("wasm-bindgen-cli@{version}");
    install().args([&runner, "--no-default-features"]).run()?;
    let conda = folder.join("conda");
    if on_path(&["wasm-pack"]).is_none() && !from_conda_forge(sh, "wasm-pack", &conda) {
        install().args(["--locked", "wasm-pack"]).run()?;
    }
    let path = env::var_os("PATH").unwrap_or_default();
    let own = [folder.join("bin"), conda.join("bin")];
    let path = env::join_paths(own.into_iter().chain(env::split_paths(&path)))?;
    Ok(cmd!(sh, "wasm-pack test --mode no-install").env("PATH", path))
}

/// Each version reads the rustdoc of only a few versions of Rust. This one reads that of 1.95.
pub(crate) fn semver_checks(sh: &Shell) -> Result<PathBuf> {
    let install = cargo_install(sh).args(["--locked", "cargo-semver-checks@0.51.0"]);
    install.run()?;
    Ok(sh.current_dir().join(TOOLS).join("bin/cargo-semver-checks"))
}

/// Does nothing if the program is there. It is not optimized, because it runs for seconds.
fn cargo_install(sh: &Shell) -> Cmd<'_> {
    cmd!(sh, "cargo install --debug --root {TOOLS}").env("CARGO_PROFILE_DEV_DEBUG", "false")
}

/// Where there is micromamba, this saves minutes of compiling. Returns whether `folder` has the program now.
fn from_conda_forge(sh: &Shell, program: &str, folder: &Path) -> bool {
    let options = ["--yes", "--quiet", "--channel", "conda-forge"];
    let create = cmd!(
        sh,
        "micromamba create {options...} --prefix {folder} {program}"
    );
    folder.join("bin").join(program).exists()
        || (on_path(&["micromamba"]).is_some() && create.run().is_ok())
}

pub(crate) fn cargo_fuzz(sh: &Shell) -> Result<()> {
    if on_path(&["cargo-fuzz"]).is_none() {
        cmd!(sh, "cargo install --locked cargo-fuzz").run()?;
    }
    Ok(())
}

pub(crate) struct Browser {
    pub(crate) chromium: PathBuf,
    pub(crate) driver: PathBuf,
}

/// Finds Chromium and its driver. On Debian, root gets them installed.
pub(crate) fn browser(sh: &Shell) -> Result<Browser> {
    let find = || {
        let given = |name| env::var_os(name).map(PathBuf::from);
        let names = ["chromium", "chromium-browser", "google-chrome"];
        Some(Browser {
            chromium: given("CHROMIUM_PATH").or_else(|| on_path(&names))?,
            driver: given("CHROMEDRIVER").or_else(|| on_path(&["chromedriver"]))?,
        })
    };
    if let Some(browser) = find() {
        return Ok(browser);
    }
    packages(sh, &["chromium", "chromium-driver", "fonts-liberation"])?;
    find().context(
        "Chromium or ChromeDriver is missing. Install both (on Debian: chromium chromium-driver), \
         or set CHROMIUM_PATH and CHROMEDRIVER to their files.",
    )
}

/// Chromium for the page's tests. Its headless shell opens a page much sooner than the whole browser, which
/// serves where there is none.
pub(crate) fn page_browser(sh: &Shell) -> Result<PathBuf> {
    const SHELL: &str = "chromium-headless-shell";
    let whole = browser(sh)?.chromium;
    if env::var_os("CHROMIUM_PATH").is_some() {
        return Ok(whole);
    }
    if on_path(&[SHELL]).is_none()
        && let Err(error) = packages(sh, &[SHELL])
    {
        eprintln!("note: without {SHELL}, the page's tests take longer: {error}");
    }
    Ok(on_path(&[SHELL]).unwrap_or(whole))
}

/// Firefox, which runs some tests of the page, too. On Debian, root gets it installed.
pub(crate) fn firefox(sh: &Shell) -> Result<PathBuf> {
    let find = || {
        let given = env::var_os("FIREFOX_PATH").map(PathBuf::from);
        given.or_else(|| on_path(&["firefox-esr", "firefox"]))
    };
    if let Some(firefox) = find() {
        return Ok(firefox);
    }
    packages(sh, &["firefox-esr"])?;
    find().context(
        "Firefox is missing. Install it (on Debian: firefox-esr), or set FIREFOX_PATH to its file.",
    )
}

pub(crate) fn redis(sh: &Shell) -> Result<()> {
    let names = ["redis-cli", "redis-benchmark", "redis-server"];
    programs(sh, &names, &["redis-tools", "redis-server"])
}

/// The Redis clients that the tests of the server use, and the Redis that they compare it with.
pub(crate) fn redis_clients(sh: &Shell) -> Result<()> {
    redis(sh)?;
    let (wanted, folder) = ("server/tests/clients", "target/tools");
    let python = format!("{folder}/python");
    let pip = format!("{python}/bin/pip");
    let venv = || cmd!(sh, "python3 -m venv {python}").run();
    if !sh.path_exists(&pip) && venv().is_err() {
        // Debian has this part of Python in a package of its own.
        packages(sh, &["python3-venv"])?;
        venv()?;
    }
    let install = ["install", "--quiet", "--requirement"];
    cmd!(sh, "{pip} {install...} {wanted}/requirements.txt").run()?;
    let node = format!("{folder}/node");
    sh.create_dir(&node)?;
    sh.copy_file(format!("{wanted}/package.json"), &node)?;
    Ok(cmd!(sh, "npm install --no-audit --no-fund --prefix {node}").run()?)
}

/// What the server is measured beside.
pub(crate) fn redis_and_etcd(sh: &Shell) -> Result<()> {
    let names = ["redis-server", "redis-benchmark", "etcd"];
    programs(sh, &names, &["redis-server", "redis-tools", "etcd-server"])
}

/// Checks that these programs are there. On Debian, root gets them installed.
fn programs(sh: &Shell, names: &[&str], debian: &[&str]) -> Result<()> {
    let missing = || names.iter().find(|name| on_path(&[name]).is_none());
    if missing().is_some() {
        packages(sh, debian)?;
    }
    if let Some(name) = missing() {
        bail!(
            "{name} is missing. Install it (on Debian: {})",
            debian.join(" ")
        );
    }
    Ok(())
}

/// Installs packages, if this is Debian and the user is root.
fn packages(sh: &Shell, names: &[&str]) -> Result<()> {
    if Path::new("/etc/debian_version").exists() && cmd!(sh, "id -u").quiet().read()? == "0" {
        cmd!(sh, "apt-get update --quiet").run()?;
        let install = cmd!(sh, "apt-get install --quiet --yes --no-install-recommends");
        let install = install.args(names).env("DEBIAN_FRONTEND", "noninteractive");
        install.run()?;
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
