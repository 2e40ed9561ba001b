//! `cargo xtask play`: serves the playground as soon as it can, and builds the published one behind
//! it.

use std::io::{self, BufRead, BufReader, Read};
use std::net::TcpListener;
#[cfg(unix)]
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::install::{self, Packages};
use crate::job::{self, Job};
use crate::site::{self, Core};
use crate::{files, progress};

/// The site that is served while `dist` is not current.
const SITE: &str = "target/sites/play";

pub(crate) struct Options {
    /// The address to listen on, instead of loopback.
    pub(crate) host: Option<String>,
    pub(crate) port: Option<u16>,
    /// Whether to open a browser.
    pub(crate) open: bool,
    /// Whether to use only the unoptimized core.
    pub(crate) fast: bool,
}

/// Builds the site and serves it until Ctrl-C.
pub(crate) fn run(sh: &Shell, options: &Options) -> Result<()> {
    // Test the address now, because Vite would reject it only after minutes of compiling.
    let host = options.host.as_deref().unwrap_or("127.0.0.1");
    TcpListener::bind((host, 0)).with_context(|| {
        format!("can't serve on `{host}`: --host takes an address of this machine, or 0.0.0.0")
    })?;
    if let Some(port) = options.port {
        TcpListener::bind((host, port)).with_context(|| format!("can't serve on port {port}"))?;
    }

    let is_published = !options.fast && site::is_current(sh)?;
    let mut server = if is_published {
        install::npm_packages(sh, Packages::ForBuilding)?;
        serve(sh, site::PUBLISHED, options)?
    } else {
        site::build_into(sh, Core::Unoptimized, SITE)?;
        progress::say("This core is unoptimized, so long runs are slow.");
        serve(sh, SITE, options)?
    };
    let address = wait_for_address(&mut server)?;

    let needs_optimizing = !is_published && !options.fast;
    if needs_optimizing {
        progress::say("Building the optimized core in the background");
    }
    progress::say(&format!(
        "\nUntil you press Ctrl-C, the playground is at {address}"
    ));

    if needs_optimizing {
        progress::say(&match switch_to_published(sh) {
            Ok(()) => format!("The optimized core is ready. To use it, reload {address}"),
            Err(error) => format!("warning: {error:#}, so the core stays unoptimized at {address}"),
        });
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
fn serve(sh: &Shell, directory: &str, options: &Options) -> Result<Child> {
    let host = options.host.as_ref().map(|host| format!("--host={host}"));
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
    let preview = cmd!(
        sh,
        "node {vite...} {host...} {port...} {strict...} {open...}"
    );
    let mut preview = Command::from(preview.env(site::DIRECTORY_VARIABLE, directory));
    // Escape codes would end up inside the address.
    preview.env("NO_COLOR", "1").env_remove("FORCE_COLOR");
    Ok(preview
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?)
}

/// Returns the address that the web server prints once it listens.
fn wait_for_address(server: &mut Child) -> Result<String> {
    let mut output = BufReader::new(server.stdout.take().context("its output is piped")?);
    let address = output
        .by_ref()
        .lines()
        .map_while(Result::ok)
        .find_map(|line| {
            let start = line.find("http://")?;
            Some(line[start..].trim_end().to_owned())
        });

    // Its errors go to the other output, and it must not block on this one.
    thread::spawn(move || io::copy(&mut output, &mut io::sink()));
    address.context("the web server failed, as it says above")
}

/// Builds the published site, and adds it to the served one. Scripts and cores have a digest in
/// their names, so an open tab still finds its own.
fn switch_to_published(sh: &Shell) -> Result<()> {
    // Show no progress, so that the address stays the last line.
    Job::in_background(&["build"])?.finish(|_| {})?;

    let published = sh.current_dir().join(site::PUBLISHED);
    let mut names = files::below(&published)?;
    // Copy the assets first, so that a reload never gets a page whose files are still missing.
    names.sort_by_key(|name| !name.starts_with("assets/"));
    for name in names {
        files::update(sh, &published.join(&name), &Path::new(SITE).join(&name))?;
    }
    Ok(())
}

/// Builds the site and the server, and runs three real servers that the playground shows, until
/// Ctrl-C. They read the site only at their start, so it can't be replaced later.
pub(crate) fn run_real(sh: &Shell, options: &Options) -> Result<()> {
    ensure!(
        options.host.is_none(),
        "--host can't be used with --real, whose servers have no password and listen only on loopback"
    );

    let directory = if options.fast {
        site::build_into(sh, Core::Unoptimized, SITE)?;
        SITE
    } else {
        site::build_if_changed(sh)?;
        site::PUBLISHED
    };

    job::run(
        "Compiling the server",
        cmd!(sh, "cargo build --locked -p flotilla"),
    )?;
    progress::say("Starting three servers");

    let port = options.port.map(|port| format!("--port={port}"));
    let dev = cmd!(
        sh,
        "cargo run --quiet --locked -p flotilla -- dev --page {directory} --dir target/play {port...}"
    );
    // The servers take the place of this program, so that they end when it is ended.
    #[cfg(unix)]
    return Err(Command::from(dev).exec().into());
    #[cfg(not(unix))]
    Ok(dev.run()?)
}
