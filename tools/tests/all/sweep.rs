//! `cargo xtask sweep` fails when it should.

use flotilla_core::check::failure_search::{CheckedRun, Verdict, applies};
use flotilla_core::sim::{RunMode, Scenario};
use std::fs;
use std::process::Command;

const FAILED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/seeds/failed");

/// The exit code and the output of one calm run, after the runs in `listed`.
fn sweep(listed: &str, options: &[&str]) -> (Option<i32>, String) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    fs::write(folder.path().join("runs.txt"), listed).expect("writable");
    let output = Command::new(env!("CARGO_BIN_EXE_flotilla-tools"))
        .current_dir(&folder)
        .args(["sweep", "--seeds=0..1", "--mode=calm", "--also=runs.txt"])
        .args(options)
        .output()
        .expect("the program is built");
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code(), text.expect("UTF-8"))
}

#[test]
fn a_situation_that_never_came_up_fails_if_coverage_is_required() {
    let (code, text) = sweep("", &[]);
    assert_eq!(code, Some(0), "{text}");
    let (code, text) = sweep("", &["--require-coverage"]);
    assert_eq!(code, Some(1), "{text}");
    let (_, missing) = text.split_once("Missing coverage").expect("a list");
    assert!(missing.contains("disks wiped"), "{text}");
    assert!(!missing.contains("leaders elected"), "{text}");
}

/// A single run of `storm` lacks many of the mode's faults, and so leaves some checks idle.
#[test]
fn a_check_that_compared_nothing_fails_only_where_it_applies() {
    let (_, text) = sweep("storm 0", &["--require-coverage", "--json"]);
    let report: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    let missing = report["missing"].as_array().expect("a list");

    let mut idle = Vec::new();
    for (mode, counts) in report["comparisons"].as_object().expect("a table") {
        for (check, count) in counts.as_object().expect("a table") {
            let applies = applies(check, RunMode::named(mode).expect("a mode"));
            let is_listed =
                missing.contains(&format!("comparisons of \"{check}\" in {mode}").into());
            assert_eq!(is_listed, applies && count == 0, "{check} in {mode}");
            idle.extend(is_listed.then_some(check));
        }
    }
    assert!(!idle.is_empty());
    assert_eq!(report["comparisons"]["calm"]["Election Safety"], 1);
    assert_eq!(report["comparisons"]["calm"]["Jobs"], 0);
}

#[test]
fn listed_runs_are_made_too() {
    let (code, text) = sweep("# a comment\n\ncalm 7\ncalm 8  # another\n", &[]);
    assert_eq!(code, Some(0), "{text}");
    assert!(text.starts_with("3 runs"), "{text}");
}

#[test]
fn a_listed_scenario_adds_its_situations() {
    let (code, text) = sweep(&format!("{FAILED}/../rare/two-leaders.toml"), &["--json"]);
    assert_eq!(code, Some(0), "{text}");
    let report: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    assert!(report["covered"]["alerts two-leaders"].as_u64() > Some(0));
}

#[test]
fn the_judged_time_of_liveness_invariants_is_printed() {
    let (code, text) = sweep("minority 0", &[]);
    assert_eq!(code, Some(0), "{text}");
    assert!(text.contains("%  Service"), "{text}");
}

/// Each file's name is its mode, a hyphen and one more word, as a sweep writes it.
#[test]
fn every_scenario_that_has_once_failed_passes() -> anyhow::Result<()> {
    for file in fs::read_dir(FAILED)? {
        let file = file?;
        let name = file.file_name().to_string_lossy().into_owned();
        let (mode, _) = name.rsplit_once('-').expect("the name begins with a mode");
        let mode = RunMode::named(mode).map_err(anyhow::Error::msg)?;

        let scenario = Scenario::parse(&fs::read_to_string(file.path())?)?;
        let verdict = CheckedRun::replay(scenario, Some(mode)).finish();
        assert_eq!(verdict, Verdict::Passed, "{name}");
    }
    Ok(())
}

#[test]
fn a_line_that_is_no_run_is_refused() {
    for wrong in ["calm", "calm x", "rain 1", "calm 9007199254740992"] {
        let (code, text) = sweep(&format!("calm 1\n{wrong}\n"), &[]);
        assert_eq!(code, Some(2), "{text}");
        assert!(text.contains("runs.txt, line 2"), "{text}");
    }
}
