//! One script for each behavior of consensus. Each file in `scripts` drives a few servers by hand
//! and records what must happen. Its name is a claim; its first lines say what it shows, with the
//! source.
//!
//! `UPDATE_GOLDENFILES=1 cargo test -p flotilla-raft --test transcripts` records them again, and so
//! does `cargo xtask bless`. Never record an expectation that you can't explain.

mod cluster;
mod format;
mod host;
mod runner;

use std::path::{Path, PathBuf};

fn scripts() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/transcripts/scripts");
    let files = std::fs::read_dir(&folder).expect("the folder of the scripts");
    let mut scripts: Vec<PathBuf> = files.filter_map(|file| Some(file.ok()?.path())).collect();
    scripts.sort();
    scripts
}

/// Whether the first lines name the section or figure of the paper or dissertation that a script
/// is about, or the issue of another project.
fn is_sourced(text: &str) -> bool {
    let head = text.lines().map_while(|line| line.strip_prefix("# "));
    let sources = ["section", "figure", " #"];
    let named = |line: &str| sources.iter().any(|source| line.contains(source));
    head.into_iter().any(named)
}

/// One test for all, because recording rewrites the files.
#[test]
fn every_script_names_its_source_and_runs_as_recorded() {
    let scripts = scripts();
    assert!(!scripts.is_empty(), "no script was found");

    let mut failed = Vec::new();
    for script in scripts {
        let text = std::fs::read_to_string(&script).expect("a script");
        let name = script.display();
        if !is_sourced(&text) {
            failed.push(format!(
                "{name}: the first lines name no source (a section, a figure or an issue)"
            ));
            continue;
        }

        let run = || goldenscript::run(&mut runner::Script::default(), &script);
        match std::panic::catch_unwind(run) {
            Ok(Ok(())) => {}
            Ok(Err(error)) => failed.push(format!("{name}: {error}")),
            Err(_) => failed.push(format!("{name}: see above")),
        }
    }

    assert!(failed.is_empty(), "{}", failed.join("\n"));
}
