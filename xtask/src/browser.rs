//! Finds or gets the browser for the playground's tests, and runs them in it.

use std::env;
use std::net::TcpListener;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use xshell::{Cmd, Shell, cmd};

use crate::install::{self, Packages, on_path};
use crate::site::NPM;
use crate::system::{self, CHROMIUM_PATH};
use crate::{job, progress};

/// This Chromium opens a page much sooner than the whole browser.
const HEADLESS_SHELL: &str = "chromium-headless-shell";

/// Returns the command for a script of `www/package.json` that opens the built site in a browser.
pub(crate) fn script<'a>(sh: &'a Shell, name: &str) -> Result<Cmd<'a>> {
    install::npm_packages(sh, Packages::All)?;
    choose(sh)?;

    // Several clones may run their tests at once, so the system names a free port.
    let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
    Ok(cmd!(sh, "{NPM} --prefix www run {name}").env("FLOTILLA_PORT", port.to_string()))
}

/// Sets [`CHROMIUM_PATH`] in the shell, unless it is set. Installs a browser only if none of the
/// machine's starts. Playwright must be installed.
pub(crate) fn choose(sh: &Shell) -> Result<()> {
    if sh.var_os(CHROMIUM_PATH).is_some() {
        return Ok(());
    }

    let _in_www = sh.push_dir("www");
    let find = || installed().into_iter().find(|browser| starts(sh, browser));
    let browser = find()
        .or_else(|| install_package(sh).then(find)?)
        .or_else(|| download(sh).ok().filter(|browser| starts(sh, browser)))
        .context(
            "no Chrome, Chromium or Edge was found that starts, and Playwright could not get one.\n\
             Install one of them, or set CHROMIUM_PATH to its file",
        )?;
    sh.set_var(CHROMIUM_PATH, browser);
    Ok(())
}

/// Returns the browsers of this machine that the tests could use, the best first.
pub(crate) fn installed() -> Vec<PathBuf> {
    if let Some(named) = env::var_os(CHROMIUM_PATH) {
        return vec![named.into()];
    }
    let shell = on_path(&[HEADLESS_SHELL]);
    Vec::from_iter(shell.into_iter().chain(system::chromiums()))
}

/// Installs the system's package of a browser, and returns whether that was possible.
fn install_package(sh: &Shell) -> bool {
    let installed = system::install_as_root(sh, &[HEADLESS_SHELL, system::FONTS]);
    installed.unwrap_or_else(|error| {
        progress::say(&format!("note: can't install {HEADLESS_SHELL}: {error}"));
        false
    })
}

/// Tries the browser, which may lack libraries, or be Ubuntu's placeholder for a snap.
fn starts(sh: &Shell, browser: &Path) -> bool {
    let script = "require('@playwright/test').chromium.launch({ executablePath: process.argv[1] })
        .then((it) => it.close(), (error) => { console.error(error.message); process.exit(1); })";
    progress::say(&format!("Trying the browser {}", browser.display()));
    cmd!(sh, "node --eval {script} {browser}")
        .quiet()
        .run()
        .is_ok()
}

/// Downloads Playwright's Chromium into its cache, unless it is there, and returns the program.
fn download(sh: &Shell) -> Result<PathBuf> {
    // Playwright makes five attempts, and would wait 30 s for a silent network in each.
    const TIMEOUT_MS: &str = "PLAYWRIGHT_DOWNLOAD_CONNECTION_TIMEOUT";
    let playwright = "node_modules/@playwright/test/cli.js";
    let timeout = env::var_os(TIMEOUT_MS).unwrap_or("10000".into());
    let install = cmd!(sh, "node {playwright} install --no-shell chromium");
    job::run("Downloading Chromium", install.env(TIMEOUT_MS, timeout))?;

    let program = "require('@playwright/test').chromium.executablePath()";
    Ok(cmd!(sh, "node --print {program}").read()?.into())
}
