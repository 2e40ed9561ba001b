//! The files that `test-raft` writes and reads, and the manual.

use crate::SERVER;
use crate::common::{Folder, released};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::read::DeflateDecoder;
use std::{fs, io};

#[test]
fn each_released_trace_has_the_same_verdict() {
    let folder = Folder::new();
    for name in ["crash", "every-field", "failure", "harness", "passes"] {
        let trace = released::path(&format!("traces/{name}.jsonl"));
        fs::copy(trace, folder.path(name)).expect("it is there");
        let found = folder.json(&format!("--trace {name}"), &[]);
        released::compare(&format!("traces/{name}.json"), &found);
    }
}

#[test]
fn a_failure_can_be_checked_repeated_and_opened() {
    let (folder, program) = (Folder::new(), [SERVER, "append-clears-vote"]);
    let failure = folder.json("--page https://example.org/", &program)["failure"].take();
    let file = failure["file"].as_str().expect("it has a file");
    let text = fs::read_to_string(folder.path(file)).expect("it was written");

    let link = failure["link"]
        .as_str()
        .and_then(|link| link.strip_prefix("https://example.org/#r1="));
    let packed = URL_SAFE_NO_PAD
        .decode(link.expect("it has a link"))
        .expect("it is Base64");
    assert_eq!(
        io::read_to_string(DeflateDecoder::new(&packed[..])).expect("it is deflated"),
        text
    );

    assert_eq!(
        folder.json(&format!("--trace {file}"), &[])["failure"]["story"],
        failure["story"]
    );
    folder
        .run(&format!("--trace {file} --without vote-is-kept"), &[])
        .says(0, &["Left out: vote-is-kept"]);
}

#[test]
fn a_file_that_is_no_trace_or_has_no_plan_is_refused() {
    let (folder, header) = (Folder::new(), r#"{"raft_trace":1,"nodes":["n1"]"#);
    let plan = r#","plan":{"run":1,"seed":1,"servers":0,"unit":1,"until":1,"actions":[]}"#;
    for (text, options, error) in [
        ("PASS".into(), "--trace", "it has no line like"),
        (format!("{header}}}"), "--trace", "no check can run"),
        (format!("{header}}}"), "--again", "it has no plan"),
        (
            format!("{header}{plan}}}"),
            "--again",
            "`servers` must be from 1 to 9",
        ),
    ] {
        fs::write(folder.path("file"), text).expect("it can be written");
        let program: &[&str] = if options == "--again" { &[SERVER] } else { &[] };
        folder
            .run(&format!("{options} file"), program)
            .says(2, &[error]);
    }
}

#[test]
fn a_starter_overwrites_nothing() {
    for (starter, file) in [("python", "raft.py"), ("go-6.5840", "raft-6.5840/state.go")] {
        let (folder, option) = (Folder::new(), format!("--new {starter}"));
        folder.run(&option, &[]).says(0, &["Wrote "]);
        fs::write(folder.path(file), "mine").expect("it can be written");
        folder
            .run(&option, &[])
            .says(2, &["exists already, so nothing was written"]);
        assert_eq!(
            fs::read_to_string(folder.path(file)).expect("it is there"),
            "mine"
        );
    }
}

#[test]
fn the_manual_has_every_name_that_can_be_left_out() {
    let ended = Folder::new().run("--without progres", &[SERVER]);
    ended.says(2, &["did you mean `progress`?"]);
    let lists = ended.text.lines().filter_map(|line| {
        line.strip_prefix("Checks: ")
            .or(line.strip_prefix("Faults: "))
    });
    let names = Vec::from_iter(lists.flat_map(|list| list.split(", ")));
    assert_eq!(names.len(), 15 + 7);
    for name in names {
        assert!(
            include_str!("../../../../docs/reference/test-raft.md")
                .contains(&format!("| `{name}` |")),
            "{name}"
        );
    }
}
