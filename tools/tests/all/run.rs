//! The tools that open a scenario name what never happens in it.

use expect_test::expect;
use flotilla_core::types::with_header;
use std::process::Command;

const FILE: &str = with_header!(
    "name = 'x'\nend = '2s'\nnodes = 3\nactions = [
    { at = '3s', do = 'heal' },
    { at = '1s', do = 'crash', node = 1 },
    { at = '1s', do = 'crash', node = 1 },
    { at = '1s', do = 'send', client = 1, node = 2, lines = ['PING'] },
    { at = '1s', do = 'send', client = 1, node = 3, lines = ['PING'] },
    { at = '2s', do = 'isolate', node = 2 },
    { at = '2s', do = 'isolate', node = 3 },
]\n"
);

/// The standard error of a command that succeeds.
fn warnings(command: &str, text: &str) -> String {
    let folder = tempfile::tempdir().expect("a temporary folder");
    std::fs::write(folder.path().join("a.toml"), text).expect("writable");
    let output = Command::new(env!("CARGO_BIN_EXE_flotilla-tools"))
        .args([command, "a.toml"])
        .current_dir(&folder)
        .output()
        .expect("the program is built");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stderr).expect("UTF-8")
}

#[test]
fn an_action_that_never_happens_is_a_warning() {
    let of_run = warnings("run", FILE);
    expect![[r#"
        warning: a.toml: line 6: `heal` at 3s comes after the run's `end`, 2s
        warning: a.toml: line 8: `crash` at 1s is refused: n1 is already down.
        warning: a.toml: line 10: `send` at 1s ignores `node`, because its client has a server already
        warning: a.toml: line 12: `isolate` at 2s never happens, because the run ends first
    "#]].assert_eq(&of_run);
    assert_eq!(warnings("summary", FILE), of_run);
}

#[test]
fn a_file_of_another_release_has_one_notice() {
    let text = "flotilla = 6\nname = 'x'\nend = '1s'\nnodes = 1
        actions = [{ at = '500ms', do = 'restart', node = 1 }]";
    for command in ["run", "summary"] {
        let printed = warnings(command, text);
        let notes = Vec::from_iter(printed.lines().filter(|line| line.starts_with("note: ")));
        let names = |what| notes[0].contains(what);
        assert!(
            notes.len() == 1 && names("0.6.0") && names("restart"),
            "{printed}"
        );
    }
}

#[test]
fn a_released_file_runs_although_its_story_is_wrong() {
    let head =
        "flotilla = 4\nname = 'x'\nend = '1s'\nnodes = 1\n[[steps]]\ntitle = 'a'\ntext = 'b'";
    let all =
        ["event", "evnet"].map(|name| warnings("run", &format!("{head}\n{name} = 'crashed'")));
    expect![[r#"
        note: a.toml: This scenario was made with Flotilla 0.4.0. It runs on today's servers, so its timing may differ. Its cluster starts at feature level 10 instead of 4.
        warning: a.toml: line 5: the moment of step 1 never comes in this run
        note: a.toml: This scenario was made with Flotilla 0.4.0. It runs on today's servers, so its timing may differ. Its cluster starts at feature level 10 instead of 4.
        warning: a.toml: line 8: step 1: there is no field `evnet`. Did you mean `event`?
    "#]]
    .assert_eq(&all.concat());
}
