//! `cargo xtask play`: serves the page as soon as it can, and builds the published one behind it.

use std::net::TcpListener;
#[cfg(unix)]
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::background::Background;
use crate::install::{self, Packages};
use crate::{files, site};

/// The site that is served while `dist` is not current.
const SITE: &str = "target/sites/play";

pub(crate) struct Options {
    pub(crate) port: Option<u16>,
    /// Whether to open a browser.
    pub(crate) open: bool,
    /// Whether to use only the unoptimized core.
    pub(crate) fast: bool,
}

/// Builds the site and serves it until Ctrl-C.
pub(crate) fn run(sh: &Shell, options: &Options) -> Result<()> {
    // Test the port now, because Vite would report that it is taken only after minutes of
    // compiling.
    if let Some(port) = options.port {
        let free = TcpListener::bind(("127.0.0.1", port));
        free.with_context(|| format!("can't serve on port {port}"))?;
    }

    let is_published = !options.fast && site::is_current(sh)?;
    let mut server = if is_published {
        install::npm_packages(sh, Packages::ForBuilding)?;
        serve(sh, site::PUBLISHED, options)?
    } else {
        site::build_unoptimized(sh, SITE)?;
        eprintln!("\nThis page has an unoptimized core, so long runs are slow.");
        serve(sh, SITE, options)?
    };

    if !is_published && !options.fast {
        eprintln!("The optimized core is now being built in the background.\n");
        match switch_to_published(sh) {
            Ok(()) => eprintln!("\nThe optimized core is ready. Reload the page to use it."),
            Err(error) => eprintln!("\nwarning: the page keeps its unoptimized core: {error:#}"),
        }
    }

    // Hold the server's input open: `wait` would close it, and so stop the server.
    let _input = server.stdin.take();
    ensure!(
        server.wait()?.success(),
        "the web server failed, as it says above"
    );
    Ok(())
}

/// Starts the web server. It ends when its input closes, and so also if this program is killed.
fn serve(sh: &Shell, folder: &str, options: &Options) -> Result<Child> {
    let port = options.port.map(|port| format!("--port={port}"));
    let strict = port.as_ref().map(|_| "--strictPort");
    // Without a desktop, Vite would print an error below the address.
    let desktop = !cfg!(target_os = "linux") || install::on_path(&["xdg-open"]).is_some();
    let open = (options.open && desktop).then_some("--open");

    let watch_input = "--import=data:text/javascript,process.stdin.on('end',process.exit).resume()";
    let vite = [
        watch_input,
        "www/node_modules/vite/bin/vite.js",
        "preview",
        "www",
    ];
    let preview = cmd!(sh, "node {vite...} {port...} {strict...} {open...}");
    let mut preview = Command::from(preview.env(site::FOLDER_VARIABLE, folder));
    Ok(preview.stdin(Stdio::piped()).spawn()?)
}

/// Builds the published site, and adds it to the served one. Scripts and cores have a digest in
/// their names, so an open tab still finds its own.
fn switch_to_published(sh: &Shell) -> Result<()> {
    Background::start("build", &["build"])?.finish_quietly()?;

    let published = sh.current_dir().join(site::PUBLISHED);
    let mut names = files::below(&published)?;
    // Copy the assets first, so that a reload never gets a page whose files are still missing.
    names.sort_by_key(|name| !name.starts_with("assets/"));
    for name in names {
        files::update(sh, &published.join(&name), &Path::new(SITE).join(&name))?;
    }
    Ok(())
}

/// Builds the site and the server, and runs three real servers that the page shows, until Ctrl-C.
/// They read the site only at their start, so it can't be replaced later.
pub(crate) fn run_real(sh: &Shell, options: &Options) -> Result<()> {
    let folder = if options.fast {
        site::build_unoptimized(sh, SITE)?;
        SITE
    } else {
        site::build_if_changed(sh)?;
        site::PUBLISHED
    };

    let port = options.port.map(|port| format!("--port={port}"));
    let dev = cmd!(
        sh,
        "cargo run --locked -p flotilla -- dev --page {folder} --dir target/play {port...}"
    );
    // The servers take the place of this program, so that they end when it is ended.
    #[cfg(unix)]
    return Err(Command::from(dev).exec().into());
    #[cfg(not(unix))]
    Ok(dev.run()?)
}
