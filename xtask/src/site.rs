//! Builds the page: the core as wasm, its JavaScript bindings, and the site around them.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::TcpListener;
#[cfg(unix)]
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command};
use std::{env, fs, thread};

use anyhow::{Context, Result, ensure};
use xshell::{Cmd, Shell, cmd};

use crate::install;

/// On Windows, npm is a batch file, and a program is found without its extension only if that is `.exe`.
pub(crate) const NPM: &str = if cfg!(windows) { "npm.cmd" } else { "npm" };

const BINDINGS: &str = "www/src/wasm";
const TARGET: &str = "wasm32-unknown-unknown";

/// A compiled core, among the bindings that the page imports.
pub(crate) struct Core {
    package: &'static str,
    feature: &'static str,
    passes: &'static [&'static str],
    /// Functions whose paths begin like one of these go into [`LAZY_PART`].
    lazy: &'static [&'static str],
}

/// The page loads it when one of its functions is first called.
pub(crate) const LAZY_PART: &str = "www/src/wasm/flotilla_lazy.wasm";

/// The page loads the second only when a failure search begins.
pub(crate) const CORES: [Core; 2] = [
    Core {
        package: "flotilla-web",
        feature: "playground",
        passes: &WASM_PASSES,
        lazy: &[
            "flotilla_redis::",
            "flotilla_cache::collection::Collection",
            "flotilla_replica::recording",
            "flotilla_sim::recorded::file",
        ],
    },
    Core {
        package: "flotilla-search",
        feature: "search",
        passes: &["-O1"],
        lazy: &[],
    },
];

/// What rustc's wasm target uses by default, and what `.cargo/config.toml` adds.
const WASM_FEATURES: [&str; 9] = [
    "--enable-bulk-memory",
    "--enable-bulk-memory-opt",
    "--enable-call-indirect-overlong",
    "--enable-multivalue",
    "--enable-mutable-globals",
    "--enable-nontrapping-float-to-int",
    "--enable-reference-types",
    "--enable-sign-ext",
    "--enable-simd",
];

/// For `wasm-opt`. The aim is the size after gzip, which finds what functions share only if they stay whole
/// and alike. Not `--gufa`: it assumes that it knows every function in the table, and the lazy part adds some.
const WASM_PASSES: [&str; 14] = [
    "--one-caller-inline-max-function-size=0",
    "--skip-pass=merge-similar-functions",
    "--skip-pass=local-cse",
    "--skip-pass=memory-packing",
    // The first kB of memory is the far end of the stack.
    "--low-memory-unused",
    "-Oz",
    "--flatten",
    "--rereloop",
    "-Oz",
    "-Oz",
    "--dealign",
    "--strip-producers",
    "--strip-target-features",
    // The instances of a generic function then follow each other.
    "--reorder-functions-by-name",
];

/// Builds the site into `dist/`, with the core in a profile of Cargo: `page` for publishing.
pub(crate) fn build(sh: &Shell, profile: &str) -> Result<()> {
    bindings(sh, profile)?;
    Ok(cmd!(sh, "{NPM} --prefix www run build").run()?)
}

/// Builds the site and serves it until Ctrl-C.
pub(crate) fn play(sh: &Shell, profile: &str, port: Option<u16>, open: bool) -> Result<()> {
    // Vite would report a port that is taken only after minutes of compiling.
    if let Some(port) = port {
        let free = TcpListener::bind(("127.0.0.1", port));
        free.with_context(|| format!("can't serve on port {port}"))?;
    }
    build(sh, profile)?;
    let port = port.map(|port| format!("--port={port}"));
    let strict = port.as_ref().map(|_| "--strictPort");
    // Without a desktop, Vite would print an error below the address.
    let desktop = !cfg!(target_os = "linux") || install::on_path(&["xdg-open"]).is_some();
    let open = (open && desktop).then_some("--open");
    let vite = ["www/node_modules/vite/bin/vite.js", "preview", "www"];
    let preview = cmd!(sh, "node {vite...} {port...} {strict...} {open...}");
    // The server takes the place of this program, so that it ends when this program is ended.
    #[cfg(unix)]
    return Err(Command::from(preview).exec().into());
    #[cfg(not(unix))]
    Ok(preview.run()?)
}

/// Builds the site and the server, and runs three real servers that the page shows, until Ctrl-C.
pub(crate) fn play_real(sh: &Shell, profile: &str, port: Option<u16>) -> Result<()> {
    build(sh, profile)?;
    let port = port.map(|port| format!("--port={port}"));
    let dev = cmd!(
        sh,
        "cargo run --locked -p flotilla -- dev --page dist --dir target/play {port...}"
    );
    #[cfg(unix)]
    return Err(Command::from(dev).exec().into());
    #[cfg(not(unix))]
    Ok(dev.run()?)
}

/// Compiles the core and writes its bindings to where the page imports them.
pub(crate) fn bindings(sh: &Shell, profile: &str) -> Result<()> {
    install::toolchain(sh)?;
    // The core is compiled meanwhile: for much of that time it keeps only one processor busy.
    let install = cmd!(
        sh,
        "{NPM} --prefix www install --no-save --no-audit --no-fund"
    );
    let install = start(install.env("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1"))
        .context("install Node.js 20.19 or later, with npm, from nodejs.org")?;
    let bindgen = start(cmd!(sh, "cargo build --locked -p flotilla-bindgen"))?;
    let compiled = CORES
        .iter()
        .try_for_each(|core| core.compile(sh, profile).run());
    for (command, mut child) in [install, bindgen] {
        ensure!(child.wait()?.success(), "`{command}` failed");
    }
    compiled?;
    let root = &sh.current_dir();
    thread::scope(|scope| {
        let binding = CORES
            .each_ref()
            .map(|core| scope.spawn(move || core.bind(root, profile)));
        binding
            .into_iter()
            .try_for_each(|thread| thread.join().expect("binding does not panic"))
    })?;
    Ok(cmd!(sh, "node www/lists.js").run()?)
}

impl Core {
    fn name(&self) -> String {
        self.package.replace('-', "_")
    }

    pub(crate) fn wasm(&self) -> String {
        format!("{BINDINGS}/{}_bg.wasm", self.name())
    }

    fn compile<'a>(&self, sh: &'a Shell, profile: &str) -> Cmd<'a> {
        let Core {
            package, feature, ..
        } = self;
        let options = [
            "--no-default-features",
            "--features",
            feature,
            "--target",
            TARGET,
            "--profile",
            profile,
        ];
        // Cargo skips link-time optimization if it also builds the `rlib`, which only the tests need.
        cmd!(
            sh,
            "cargo rustc --locked --crate-type=cdylib -p {package} {options...}"
        )
    }

    fn bind(&self, root: &Path, profile: &str) -> Result<()> {
        let sh = Shell::new()?;
        sh.change_dir(root);
        // This program is target/debug/xtask, wherever `target` is.
        let program = env::current_exe()?;
        let debug = program.parent().context("a program is in a folder")?;
        let folder = if profile == "dev" { "debug" } else { profile };
        let compiled = debug.join(format!("../{TARGET}/{folder}/{}.wasm", self.name()));
        let mut hash = DefaultHasher::new();
        (fs::read(&compiled)?, profile, self.passes, self.lazy).hash(&mut hash);
        let (hash, made_from) = (
            hash.finish().to_string(),
            format!("{BINDINGS}/.{}-made-from", self.feature),
        );
        if sh
            .read_file(&made_from)
            .is_ok_and(|made_from| made_from == hash)
        {
            return Ok(());
        }
        let (bindgen, lazy) = (debug.join("flotilla-bindgen"), self.lazy);
        cmd!(sh, "{bindgen} {compiled} {BINDINGS} {lazy...}").run()?;
        if profile == "page" {
            optimize(&sh, &self.wasm(), self.passes)?;
            if !lazy.is_empty() {
                optimize(&sh, LAZY_PART, &["-O1"])?;
            }
        }
        Ok(sh.write_file(made_from, hash)?)
    }
}

fn optimize(sh: &Shell, wasm: &str, passes: &[&str]) -> Result<()> {
    let program = "www/node_modules/binaryen/bin/wasm-opt";
    let files = [wasm, "-o", wasm];
    Ok(cmd!(
        sh,
        "node {program} {passes...} {WASM_FEATURES...} {files...}"
    )
    .run()?)
}

/// Starts a command and returns it with its text.
fn start(command: Cmd) -> Result<(String, Child)> {
    let text = command.to_string();
    eprintln!("$ {text} &");
    let child = Command::from(command).spawn();
    let child = child.with_context(|| format!("can't start `{text}`"))?;
    Ok((text, child))
}

/// A script of the page that opens the built site in a browser.
pub(crate) fn in_browser<'a>(sh: &'a Shell, script: &str) -> Result<Cmd<'a>> {
    let chromium = install::page_browser(sh)?;
    // Several clones may run their tests at once, so the system names a free port.
    let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
    let script = cmd!(sh, "{NPM} --prefix www run {script}").env("CHROMIUM_PATH", chromium);
    Ok(script.env("FLOTILLA_PORT", port.to_string()))
}
