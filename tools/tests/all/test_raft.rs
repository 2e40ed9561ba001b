//! `test-raft` keeps within the system's limits. `tests/own` tests what it finds.

use std::process::Command;

#[test]
fn many_jobs_run_with_few_open_files() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let server = r#"while read line; do echo '{"done":true,"reusable":true,"apply":[],"wake":1000000}'; done"#;
    // The tool may raise the first limit, but not the second.
    for limit in ["-S -n 32", "-n 32"] {
        let output = Command::new("sh")
            .current_dir(&folder)
            .args(["-c", &format!(r#"ulimit {limit} && exec "$0" "$@""#)])
            .args([env!("CARGO_BIN_EXE_flotilla-tools"), "test-raft"])
            .args(["--jobs=8", "--runs=8", "--without=progress"])
            .args(["--", "sh", "-c", server])
            .output()
            .expect("there is a shell");
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(text.contains("Survived 8 runs"), "{limit}: {output:?}");
    }
}
