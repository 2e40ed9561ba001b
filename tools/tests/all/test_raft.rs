//! `test-raft` keeps within the system's limits, and links to the playground. `tests/own` tests
//! what it finds.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::read::DeflateDecoder;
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

#[test]
fn the_link_to_a_trace_keeps_a_line_in_doubt_and_the_omitted_checks() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let text = r#"# {"raft_trace":1,"nodes":["a","b"]}
# {"at":1,"node":"a","do":"wake","term":1,"role":"leader"}
# {"at":2,"node":"b","do":"wake","term":1,"role":"leader"}
# {"at":3,"server":"b","do":"wake"}
"#;
    std::fs::write(folder.path().join("trace"), text).expect("writable");

    let output = Command::new(env!("CARGO_BIN_EXE_flotilla-tools"))
        .current_dir(&folder)
        .args(["test-raft", "--trace=trace", "--without=vote-is-kept"])
        .output()
        .expect("the program is built");

    let said = String::from_utf8_lossy(&output.stdout);
    let (_, packed) = said.split_once("#r1=").expect("it has a link");
    let packed = URL_SAFE_NO_PAD.decode(packed.trim()).expect("base64");
    let linked = std::io::read_to_string(DeflateDecoder::new(&packed[..])).expect("a text");
    assert_eq!(linked, text.replace(']', r#"],"without":["vote-is-kept"]"#));
}
