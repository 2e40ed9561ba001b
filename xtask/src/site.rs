//! Builds the playground: the core as wasm, its JavaScript bindings, and the site around them.

use std::fs::File;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::files::{self, Digests, is_made_from, mark_made_from};
use crate::install::{self, Packages, WASM_TARGET};
use crate::{job, progress};

/// The command for npm. On Windows, npm is a batch file, and a program is found without its
/// extension only if that is `.exe`.
pub(crate) const NPM: &str = if cfg!(windows) { "npm.cmd" } else { "npm" };

const BINDINGS: &str = "www/src/wasm";

/// The name of the compiled core, and of its bindings.
const CORE: &str = "flotilla_web";

/// The directory of the published site. It never gets an unoptimized core, since servers embed it.
pub(crate) const PUBLISHED: &str = "dist";

/// The variable that tells Vite which directory to build or to serve.
pub(crate) const DIRECTORY_VARIABLE: &str = "FLOTILLA_SITE_DIR";

/// The files and directories that decide what the site contains.
const SOURCE: [&str; 13] = [
    ".cargo",
    "ARCHITECTURE.md",
    "CHANGELOG.md",
    "Cargo.lock",
    "Cargo.toml",
    "core",
    "deploy/README.md",
    "docs",
    "tests/README.md",
    "tests/scenarios",
    "web",
    "www",
    "xtask",
];

/// A way to compile the core.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Core {
    Unoptimized,
    Published,
}

impl Core {
    /// Returns the name of its profile in `Cargo.toml`.
    pub(crate) fn profile(self) -> &'static str {
        match self {
            Core::Unoptimized => "play",
            Core::Published => "page",
        }
    }
}

/// Builds the published site.
pub(crate) fn build(sh: &Shell) -> Result<()> {
    // `server/build.rs` waits for this lock too.
    let _building = files::lock(sh, PUBLISHED)?;
    // The digest comes first, so that an edit during the build counts as a change.
    let source = source_digest(sh)?;
    build_into(sh, Core::Published, PUBLISHED)?;
    mark_made_from(sh, Path::new(PUBLISHED), &source)
}

/// Builds the published site, unless it is current.
pub(crate) fn build_if_changed(sh: &Shell) -> Result<()> {
    if is_current(sh)? {
        progress::say(&format!("The site in {PUBLISHED} is current."));
        return Ok(());
    }
    build(sh)
}

/// Builds the site with this core.
pub(crate) fn build_into(sh: &Shell, core: Core, directory: &str) -> Result<()> {
    let _bindings = bindings(sh, core)?;
    let build = cmd!(sh, "{NPM} --prefix www run build").env(DIRECTORY_VARIABLE, directory);
    job::run("Building the playground and the manual", build).map(drop)
}

/// Returns whether the published site was built from the source as it is now.
pub(crate) fn is_current(sh: &Shell) -> Result<bool> {
    Ok(is_made_from(sh, Path::new(PUBLISHED), &source_digest(sh)?))
}

/// Returns a digest of [`SOURCE`], without the hidden files of editors and file managers.
fn source_digest(sh: &Shell) -> Result<String> {
    let is_source = |name: &str| {
        SOURCE.iter().any(|top| Path::new(name).starts_with(top)) && !name.contains("/.")
    };
    Ok(Digests::read(sh)?.of(is_source))
}

/// Compiles the core and puts its bindings where the playground imports them. Returns a lock, which
/// keeps other commands from replacing them.
pub(crate) fn bindings(sh: &Shell, core: Core) -> Result<File> {
    install::wasm_target(sh)?;
    let (compiled, bindgen) = thread::scope(|scope| {
        // Install the tools while the core compiles, which mostly keeps only one processor busy.
        let tools_shell = sh.clone();
        let tools = scope.spawn(move || {
            install::npm_packages(&tools_shell, Packages::ForBuilding)?;
            install::page_bindgen(&tools_shell)
        });
        (
            compile(sh, core),
            tools.join().expect("it returns its errors"),
        )
    });

    let lock = files::lock(sh, "bindings")?;
    let generated = generate_bindings(sh, core, &compiled?, &bindgen?)?;
    for name in files::below(&generated)? {
        files::update(sh, &generated.join(&name), &Path::new(BINDINGS).join(&name))?;
    }
    Ok(lock)
}

/// Compiles the core, and returns its module.
fn compile(sh: &Shell, core: Core) -> Result<PathBuf> {
    let command: &[&str] = match core {
        Core::Unoptimized => &["build"],
        // Cargo skips link-time optimization if it also builds the `rlib`, which only tests need.
        Core::Published => &["rustc", "--crate-type=cdylib"],
    };
    let profile = core.profile();
    let options = ["--locked", "--target", WASM_TARGET, "--profile", profile];
    let build = cmd!(sh, "cargo {command...} -p flotilla-web {options...}");
    job::run("Compiling the core to WebAssembly", build)?;

    Ok(files::cargo_target()?.join(format!("{WASM_TARGET}/{profile}/{CORE}.wasm")))
}

/// Writes the bindings of a compiled core, unless they exist, and returns their directory.
fn generate_bindings(sh: &Shell, core: Core, compiled: &Path, bindgen: &Path) -> Result<PathBuf> {
    let directory = compiled.with_file_name("bindings");
    let mut hash = DefaultHasher::new();
    (
        sh.read_binary_file(compiled)?,
        sh.read_binary_file(bindgen)?,
    )
        .hash(&mut hash);
    let digest = hash.finish().to_string();

    if !is_made_from(sh, &directory, &digest) {
        sh.remove_path(&directory)?;
        let names = (core == Core::Unoptimized).then_some("--keep-names");
        let generate = cmd!(sh, "{bindgen} {compiled} {directory} {names...}");
        job::run("Generating the JavaScript bindings", generate)?;
        mark_made_from(sh, &directory, &digest)?;
    }
    Ok(directory)
}

/// Prints the size of all WebAssembly in the built site, with gzip at level 9.
pub(crate) fn print_size(sh: &Shell) -> Result<()> {
    let gzip = "zlib.gzipSync(fs.readFileSync(process.argv[1]), { level: 9 }).length.toString()";
    let mut size = 0;
    for file in sh.read_dir("dist/assets")? {
        if file
            .extension()
            .is_some_and(|extension| extension == "wasm")
        {
            size += cmd!(sh, "node --print {gzip} {file}")
                .read()?
                .parse::<u64>()?;
        }
    }
    ensure!(size > 0, "dist/assets has no WebAssembly");
    progress::say(&format!("The WebAssembly has {size} bytes with gzip."));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{Result, Shell, is_current, source_digest};

    #[test]
    fn the_published_site_is_current_until_its_source_changes() -> Result<()> {
        let sh = Shell::new()?;
        let clone = sh.create_temp_dir()?;
        sh.change_dir(clone.path());
        sh.write_file(".gitignore", include_str!("../../.gitignore"))?;
        sh.write_file("www/src/page.ts", "old")?;
        assert!(!is_current(&sh)?);

        for (file, stays_current) in [
            ("www/src/wasm/flotilla_web.js", true),
            ("www/node_modules/vite/index.js", true),
            ("www/.DS_Store", true),
            ("server/src/main.rs", true),
            ("www/src/page.ts", false),
            ("core/raft/src/lib.rs", false),
            (".cargo/config.toml", false),
            ("CHANGELOG.md", false),
        ] {
            sh.write_file("dist/.made-from", source_digest(&sh)?)?;
            sh.write_file(file, "new")?;
            assert_eq!(is_current(&sh)?, stays_current, "{file}");
        }
        Ok(())
    }
}
