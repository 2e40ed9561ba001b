//! `cargo xtask interface`: fails if a change to the public Rust interface breaks programs that were
//! written for the release.
//!
//! `cargo-semver-checks` compares names, variants, fields, traits and the numbers of parameters. It
//! compares no types and no values, and does not follow a re-export into another crate.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::install;
use crate::release::RELEASES;

/// The libraries of the release.
const PACKAGES: [&str; 14] = [
    "flotilla-types",
    "flotilla-raft",
    "flotilla-storage",
    "flotilla-cache",
    "flotilla-redis",
    "flotilla-replica",
    "flotilla-client",
    "flotilla-sim",
    "flotilla-check",
    "flotilla-view",
    "flotilla-core",
    "flotilla-lua",
    "flotilla-web",
    "flotilla",
];

pub(crate) fn run(sh: &Shell) -> Result<()> {
    let folder = sh.current_dir().join("target/interface");
    let [.., newest] = &RELEASES;
    let (name, release) = (newest.name, newest.unpack(sh)?);
    let checker = install::semver_checks(sh)?;

    let (old, new) = (folder.join("released"), folder.join("current"));
    describe(&release, &folder, &old)?;
    describe(sh, &folder, &new)?;
    let mut broken = Vec::new();
    for package in PACKAGES {
        let file = format!("{}.json", package.replace('-', "_"));
        // Below 1.0, a higher second number counts as a major release, which may break anything.
        let check = cmd!(sh, "{checker} semver-checks --release-type minor");
        let check = check.arg("--baseline-rustdoc").arg(old.join(&file));
        let check = check.arg("--current-rustdoc").arg(new.join(&file));
        if check.run().is_err() {
            broken.push(package.to_owned());
        }
        let (had, has) = (features(&release, package)?, features(sh, package)?);
        let lost = had.iter().filter(|feature| !has.contains(feature));
        broken.extend(lost.map(|feature| format!("{package} (its feature `{feature}` is gone)")));
    }
    ensure!(
        broken.is_empty(),
        "the interface of release {name} is not kept by {}; docs/contributing.md says where new things go",
        broken.join(", ")
    );
    eprintln!("\nAll libraries keep the interface of release {name}.");
    Ok(())
}

/// Writes rustdoc's JSON for the libraries of a workspace, with all their features, into the folder `to`.
///
/// The checker could do that, but it would compile the dependencies for each library and version again.
/// Both workspaces can use one target folder because their packages have different versions.
fn describe(workspace: &Shell, folder: &Path, to: &Path) -> Result<()> {
    let target = folder.join("target");
    let packages = PACKAGES.iter().flat_map(|name| ["--package", name]);
    let options = ["--locked", "--lib", "--no-deps", "--all-features"];
    let json = "-Z unstable-options --output-format=json --cap-lints=allow \
                --document-private-items --document-hidden-items";
    cmd!(workspace, "cargo doc {options...} {packages...}")
        .env("CARGO_TARGET_DIR", &target)
        // Stable Rust writes JSON only with this.
        .env("RUSTC_BOOTSTRAP", "1")
        .env("RUSTDOCFLAGS", json)
        .run()?;
    workspace.remove_path(to)?;
    Ok(fs::rename(target.join("doc"), to)?)
}

fn features(workspace: &Shell, package: &str) -> Result<Vec<String>> {
    let options = [
        "--locked",
        "--all-features",
        "--edges=normal",
        "--depth=0",
        "--format={f}",
    ];
    let names = cmd!(workspace, "cargo tree {options...} --package {package}").read()?;
    let names = names.trim().split_terminator(',');
    Ok(names.map(str::to_owned).collect())
}
