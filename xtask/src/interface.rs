//! `cargo xtask interface`: fails if a change to the public Rust interface breaks programs that
//! were written for a release.
//!
//! `cargo-semver-checks` compares names, variants, fields, traits and the numbers of parameters. It
//! compares no types and no values, and does not follow a re-export into another crate. So the
//! programs of a release are also compiled with today's core.

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::release::{RELEASES, Release};
use crate::{install, rustdoc};

/// The libraries of the releases.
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

/// The packages of `server`, `tools` and `web`.
const PROGRAMS: [&str; 3] = ["flotilla", "flotilla-tools", "flotilla-web"];

/// The last release whose [`PROGRAMS`] use only what is promised. Later ones use the modules
/// `internal`.
const RELEASE_OF_PROGRAMS: &Release = &RELEASES[2];

/// Compares the interface with the release `only`. Without `only`, it compares with each release
/// whose Rust types are promised: all but the first.
pub(crate) fn run(sh: &Shell, only: Option<&str>) -> Result<()> {
    let [_, baselines @ ..] = &RELEASES;
    let is_chosen = |release: &&Release| only.is_none_or(|name| name == release.name);
    let chosen = Vec::from_iter(baselines.iter().filter(is_chosen));
    let names = Vec::from_iter(baselines.iter().map(|release| release.name));
    ensure!(!chosen.is_empty(), "--against takes {}", names.join(" or "));
    let unpacked = chosen
        .iter()
        .map(|release| Ok((release.name, release.unpack(sh)?)));
    let unpacked = unpacked.collect::<Result<Vec<_>>>()?;

    let checker = install::semver_checks(sh)?;
    let new = rustdoc::current(sh, &PACKAGES)?;
    for (name, release) in unpacked {
        let old = rustdoc::released(&release, name, &PACKAGES)?;
        let mut broken = Vec::new();
        for package in PACKAGES {
            let file = format!("{}.json", package.replace('-', "_"));
            // Force the rules of a minor release. Otherwise a step like 0.4 to 0.5 counts as major,
            // and may break anything.
            let check = cmd!(sh, "{checker} semver-checks --release-type minor");
            let check = check.arg("--baseline-rustdoc").arg(old.join(&file));
            let check = check.arg("--current-rustdoc").arg(new.join(&file));
            if check.run().is_err() {
                broken.push(package.to_owned());
            }
            let old_features = features(&release, package)?;
            let new_features = features(sh, package)?;
            let lost = old_features
                .iter()
                .filter(|feature| !new_features.contains(feature));
            broken
                .extend(lost.map(|feature| format!("{package} (its feature `{feature}` is gone)")));
        }
        ensure!(
            broken.is_empty(),
            "the interface of release {name} is not kept by {}; docs/contribute/compatibility.md says where new things go",
            broken.join(", ")
        );
        eprintln!("\nAll libraries keep the interface of release {name}.");
    }
    check_programs(sh, RELEASE_OF_PROGRAMS)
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

/// Checks the release's [`PROGRAMS`] in a copy of its workspace, whose manifests name today's core.
fn check_programs(sh: &Shell, release: &Release) -> Result<()> {
    let name = release.name;
    let copy = release.unpack_in(sh, "target/interface/programs")?;
    let core = "../../../core";
    copy.remove_path("core")?;

    // The members in `xtask` have dependencies that today's lock file lacks.
    let is_left_out = |member: &str| member.starts_with("\"core") || member.starts_with("\"xtask");
    let mut manifest = String::new();
    for line in copy.read_file("Cargo.toml")?.lines() {
        if line.contains("path = \"core") {
            let line = line.replace(&format!(", version = \"{name}\""), "");
            manifest += &line.replace("\"core", &format!("\"{core}"));
        } else if !is_left_out(line.trim_start()) {
            manifest += line;
        }
        manifest.push('\n');
    }
    copy.write_file("Cargo.toml", manifest)?;
    let server = copy.read_file("server/Cargo.toml")?;
    copy.write_file(
        "server/Cargo.toml",
        server.replace("../core", &format!("../{core}")),
    )?;
    // Today's core may need newer dependencies.
    sh.copy_file("Cargo.lock", copy.current_dir())?;

    let packages = PROGRAMS.iter().flat_map(|name| ["--package", name]);
    cmd!(copy, "cargo check {packages...}")
        .env("CARGO_TARGET_DIR", rustdoc::target()?)
        // Set as in `rustdoc.rs`, or some dependencies would be compiled again.
        .env("RUSTC_BOOTSTRAP", "1")
        .run()
        .with_context(|| format!("programs of release {name} don't compile with today's core"))?;
    eprintln!(
        "\nThe server, the tools and the bindings of release {name} compile with today's core."
    );
    Ok(())
}
