//! Builds the page into the program. It takes the first of these, and without any the program has
//! no page:
//!
//! 1. the folder that `FLOTILLA_PAGE` names, as for a release
//! 2. the folder `page`, which only a package has
//! 3. with the feature `page`, what `cargo xtask build` makes. No other build needs Node.js.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::{Command, exit};
use std::{env, fs, io};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// What `cargo xtask build` reads of the repository. Cargo needs all members of the workspace.
const SOURCE: [&str; 14] = [
    "ARCHITECTURE.md",
    "CHANGELOG.md",
    "Cargo.toml",
    "Cargo.lock",
    ".cargo",
    "core",
    "deploy",
    "docs",
    "server",
    "tests",
    "tools",
    "web",
    "www",
    "xtask",
];

/// The folders of build output, which are not copied.
const BUILT: [&str; 2] = ["node_modules", "target"];

fn main() {
    if let Err(error) = write_list() {
        eprintln!("error: can't build the page into the program: {error}");
        exit(1);
    }
}

/// Writes `page.rs`, an array with the path and the contents of each file of the page.
fn write_list() -> Result<()> {
    println!("cargo::rustc-check-cfg=cfg(page_is_built_in)");
    let out = PathBuf::from(env::var_os("OUT_DIR").ok_or("Cargo sets OUT_DIR")?);
    let mut list = String::new();
    if let Some(page) = page(&out)? {
        println!("cargo::rustc-cfg=page_is_built_in");
        if !page.join("index.html").is_file() {
            return Err(format!("{} has no index.html", page.display()).into());
        }
        for name in files(&page, "")? {
            let file = fs::canonicalize(page.join(&name))?;
            list += &format!("({:?}, include_bytes!({file:?})),", format!("/{name}"));
        }
    }
    Ok(fs::write(out.join("page.rs"), format!("[{list}]"))?)
}

fn page(out: &Path) -> Result<Option<PathBuf>> {
    println!("cargo::rerun-if-env-changed=FLOTILLA_PAGE");
    let named = env::var_os("FLOTILLA_PAGE").map(PathBuf::from);
    let packed = Some(PathBuf::from("page")).filter(|page| page.is_dir());
    match named.or(packed) {
        Some(page) => {
            println!("cargo::rerun-if-changed={}", page.display());
            Ok(Some(page))
        }
        None if cfg!(feature = "page") => build(&out.join("source")).map(Some),
        None => Ok(None),
    }
}

/// Builds in a copy of the repository, because a build script must leave its source as it is.
fn build(copy: &Path) -> Result<PathBuf> {
    let root = Path::new("..");
    for top in SOURCE {
        if !root.join(top).exists() {
            return Err(format!(
                "the feature `page` needs the whole repository, and {top} is missing"
            )
            .into());
        }
        println!("cargo::rerun-if-changed=../{top}");
        replace(root, top, copy)?;
    }

    // `cargo xtask play` may have built the page already, or hold this lock while it does.
    let lock = fs::File::open(root.join("target/dist.lock"));
    let lock = lock.and_then(|file| file.lock_shared().map(|()| file));
    if root.join("dist").is_dir() {
        replace(root, "dist", copy)?;
    }
    drop(lock);

    let mut xtask = Command::new(env::var_os("CARGO").ok_or("Cargo sets CARGO")?);
    // These describe the build of the server, and would apply to that of the WebAssembly.
    let of_server = [
        "CARGO_BUILD_",
        "CARGO_CFG_",
        "CARGO_ENCODED_RUSTFLAGS",
        "CARGO_FEATURE_",
        "RUSTC_WORKSPACE_WRAPPER",
        "RUSTFLAGS",
    ];
    for (name, _) in env::vars_os() {
        if of_server
            .iter()
            .any(|prefix| name.to_string_lossy().starts_with(prefix))
        {
            xtask.env_remove(name);
        }
    }

    xtask
        .args(["xtask", "build", "--if-changed"])
        .current_dir(copy);
    // Microsoft's linker opens no path of more than 259 characters, and those below `OUT_DIR` would
    // be longer.
    let target = tempfile::TempDir::with_prefix("flotilla-")?;
    xtask.env("CARGO_TARGET_DIR", target.path());
    if env::var_os("XTASK_TOOLS").is_none() {
        xtask.env("XTASK_TOOLS", target.path());
    }
    // Cargo would read the output as instructions.
    if xtask.stdout(io::stderr()).status()?.success() {
        Ok(copy.join("dist"))
    } else {
        Err("`cargo xtask build` has failed, as it says above".into())
    }
}

/// Replaces the file or folder `top` in `copy` by the one in `root`.
fn replace(root: &Path, top: &str, copy: &Path) -> io::Result<()> {
    let _ = fs::remove_dir_all(copy.join(top));
    for name in files(root, top)? {
        let to = copy.join(&name);
        fs::create_dir_all(to.parent().unwrap_or(copy))?;
        fs::copy(root.join(name), to)?;
    }
    Ok(())
}

/// Lists the files at or below `name`, relative to `root` and with `/` on every system.
fn files(root: &Path, name: &str) -> io::Result<Vec<String>> {
    if !root.join(name).is_dir() {
        return Ok(vec![name.to_owned()]);
    }
    let mut all = Vec::new();
    for entry in fs::read_dir(root.join(name))? {
        let inner = entry?.file_name().to_string_lossy().into_owned();
        if !BUILT.contains(&&*inner) {
            all.extend(files(
                root,
                format!("{name}/{inner}").trim_start_matches('/'),
            )?);
        }
    }
    Ok(all)
}
