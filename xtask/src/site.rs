//! Builds the page: the core as wasm, its JavaScript bindings, and the site around them.

use std::env;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::TcpListener;
#[cfg(unix)]
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command};

use anyhow::{Context, Result, ensure};
use xshell::{Cmd, Shell, cmd};

use crate::install;

/// On Windows, npm is a batch file, and a program is found without its extension only if that is `.exe`.
pub(crate) const NPM: &str = if cfg!(windows) { "npm.cmd" } else { "npm" };

const BINDINGS: &str = "www/src/wasm";
const TARGET: &str = "wasm32-unknown-unknown";

/// The name of the compiled core, and of its bindings.
const CORE: &str = "flotilla_web";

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

/// For `wasm-opt`. The compiler has optimized the code, and this pass mostly makes it shorter.
const WASM_OPT_LEVEL: &str = "-O1";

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
    let install = {
        // With `--prefix`, some versions of npm on Windows install the current folder instead.
        let _in_www = sh.push_dir("www");
        let install = cmd!(sh, "{NPM} install --no-save --no-audit --no-fund");
        start(install.env("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1"))
    };
    let install = install.context("install Node.js, with npm, from nodejs.org")?;
    let (bindgen, tools) = install::wasm_bindgen(sh);
    let bindgen = start(bindgen)?;
    let options = ["--target", TARGET, "--profile", profile];
    // Cargo skips link-time optimization if it also builds the `rlib`, which only the tests need.
    let compiled = cmd!(
        sh,
        "cargo rustc --locked --crate-type=cdylib -p flotilla-web {options...}"
    )
    .run();
    for (command, mut child) in [install, bindgen] {
        ensure!(child.wait()?.success(), "`{command}` failed");
    }
    compiled?;
    bind(sh, profile, &tools.join("wasm-bindgen"))
}

/// Writes the bindings and the module that they load, unless they were made from the same compiled core.
fn bind(sh: &Shell, profile: &str, bindgen: &Path) -> Result<()> {
    // This program is target/debug/xtask, wherever `target` is.
    let program = env::current_exe()?;
    let debug = program.parent().context("a program is in a folder")?;
    let folder = if profile == "dev" { "debug" } else { profile };
    let compiled = debug.join(format!("../{TARGET}/{folder}/{CORE}.wasm"));
    let mut hash = DefaultHasher::new();
    (sh.read_binary_file(&compiled)?, profile, WASM_OPT_LEVEL).hash(&mut hash);
    let (hash, made_from) = (hash.finish().to_string(), format!("{BINDINGS}/.made-from"));
    if sh.read_file(&made_from).is_ok_and(|found| found == hash) {
        return Ok(());
    }
    sh.remove_path(BINDINGS)?;
    cmd!(sh, "{bindgen} {compiled} --target=web --out-dir={BINDINGS}").run()?;
    if profile == "page" {
        let wasm_opt = "www/node_modules/binaryen/bin/wasm-opt";
        let wasm = format!("{BINDINGS}/{CORE}_bg.wasm");
        cmd!(
            sh,
            "node {wasm_opt} {WASM_OPT_LEVEL} {WASM_FEATURES...} {wasm} -o {wasm}"
        )
        .run()?;
    }
    write_released_names(sh)?;
    Ok(sh.write_file(made_from, hash)?)
}

/// Programs for release 0.2.0 import the failure search and the lists from `flotilla_search`. The site doesn't.
fn write_released_names(sh: &Shell) -> Result<()> {
    let exports =
        format!("export * from './{CORE}.js';\nexport {{ default }} from './{CORE}.js';\n");
    for ending in ["js", "d.ts"] {
        sh.write_file(format!("{BINDINGS}/flotilla_search.{ending}"), &exports)?;
    }
    let wasm = format!("{BINDINGS}/{CORE}_bg.wasm");
    Ok(sh.copy_file(wasm, format!("{BINDINGS}/flotilla_search_bg.wasm"))?)
}

/// Of all WebAssembly in the built site, with gzip at level 9.
pub(crate) fn print_size(sh: &Shell) -> Result<()> {
    let gzip = "zlib.gzipSync(fs.readFileSync(process.argv[1]), { level: 9 }).length.toString()";
    let mut size = 0;
    for file in sh.read_dir("dist/assets")? {
        if file.extension().is_some_and(|ending| ending == "wasm") {
            size += cmd!(sh, "node --print {gzip} {file}")
                .read()?
                .parse::<u64>()?;
        }
    }
    ensure!(size > 0, "dist/assets has no WebAssembly");
    eprintln!("The WebAssembly has {size} bytes with gzip.");
    Ok(())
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
