//! `cargo xtask sweep` fails when it should.

use std::fs;
use std::process::Command;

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
    let (_, missing) = text.split_once("Not tested").expect("a list");
    assert!(missing.contains("disks wiped"), "{text}");
    assert!(!missing.contains("leaders elected"), "{text}");
}

#[test]
fn listed_runs_are_made_too() {
    let (code, text) = sweep("# a comment\n\ncalm 7\ncalm 8  # another\n", &[]);
    assert_eq!(code, Some(0), "{text}");
    assert!(text.starts_with("3 runs"), "{text}");
}

#[test]
fn a_line_that_is_no_run_is_refused() {
    for wrong in ["calm", "calm x", "rain 1", "calm 9007199254740992"] {
        let (code, text) = sweep(&format!("calm 1\n{wrong}\n"), &[]);
        assert_eq!(code, Some(2), "{text}");
        assert!(text.contains("runs.txt, line 2"), "{text}");
    }
}
