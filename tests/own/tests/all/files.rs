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
    for version in released::VERSIONS {
        for name in ["crash", "every-field", "failure", "harness", "passes"] {
            let trace = released::path(&format!("{version}/traces/{name}.jsonl"));
            fs::copy(trace, folder.path(name)).expect("it is there");
            let found = folder.json(&format!("--trace {name}"), &[]);
            released::compare(&format!("{version}/traces/{name}.json"), &found);
        }
    }
}

#[test]
fn a_failure_can_be_checked_repeated_and_opened() {
    let folder = Folder::new();
    let program = [SERVER, "append-clears-vote"];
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
        .says(0, &["Disabled: vote-is-kept"]);
}

#[test]
fn a_file_that_is_no_trace_or_has_no_plan_is_refused() {
    let folder = Folder::new();
    let header = r#"{"raft_trace":1,"nodes":["n1"]"#;
    let plan = r#","plan":{"run":1,"seed":1,"servers":0,"unit":1,"until":1,"actions":[]}"#;
    for (text, options, error) in [
        ("PASS".into(), "--trace", "it has no line like"),
        (
            format!("{header}}}"),
            "--trace",
            "no invariant can be checked",
        ),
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
        let folder = Folder::new();
        let option = format!("--new {starter}");
        folder.run(&option, &[]).says(0, &["Wrote "]);
        fs::write(folder.path(file), "mine").expect("it can be written");
        folder
            .run(&option, &[])
            .says(2, &["already exists, so nothing was written"]);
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
        line.strip_prefix("Invariants: ")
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

#[test]
fn a_trace_gets_no_verdict_in_doubt_and_cannot_forge_one() {
    let folder = Folder::new();
    let check = |last: &str| {
        let first = r#"{"raft_trace":1,"nodes":["a@","b@"]}
            {"at":1,"node":"a@","do":"wake","term":1,"role":"leader","send":[{"id":1,"to":"b@","body":{"type":"@"}}]}"#;
        let text = format!("{first}\n{last}").replace('@', r"\u001b[2J\r\nForged");
        fs::write(folder.path("file"), text).expect("it can be written");
        let ended = folder.run("--trace file --out x --without crash", &[]);
        assert!(
            !ended.text.contains("\nForged") && !ended.text.contains(['\x1b', '\r']),
            "{}",
            ended.text
        );
        ended
    };

    let leads =
        r#"{"at":2,"node":"b@","do":"receive","id":1,"term":1,"role":"leader","notes":["@"]}"#;
    check(leads).says(1, &["A term has two leaders: "]);
    check(&leads.replace("node", "server@")).says(2, &["no verdict on file: line 3: "]);
    check(&leads.replace("role", "@")).says(2, &["there is no field"]);
    check(r#"{"at":2,"failed":"Forged","says":"@"}"#).says(1, &["reports a failure"]);
    check(r#"{"at":2,"failed":"progress"}"#).says(1, &["At the end:"]);
    check("").says(
        0,
        &[
            "No invariant is violated.\nNot covered:",
            "--out has no effect",
            "--without crash has no effect",
        ],
    );
}

#[test]
fn a_run_is_repeated_from_a_file_of_any_size_and_names_what_did_not_happen() {
    let folder = Folder::new();
    let header = r#"{"raft_trace":1,"nodes":[1],"plan":{"run":1,"seed":1,"servers":3,"unit":200,"until":9,"actions":[{"at":10,"do":"crash","on":[0]}]}}"#;
    fs::write(
        folder.path("file"),
        format!("{header}\n{}", " ".repeat(33 << 20)),
    )
    .expect("it can be written");
    folder
        .run("--again file --runs 0", &[SERVER])
        .says(0, &["That run passes now.", "0 of the 1 `crash` actions"]);
}
