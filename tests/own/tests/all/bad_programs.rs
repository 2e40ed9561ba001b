//! Programs that break the protocol get a clear answer, and no process is left.

use crate::SERVER;
use crate::common::Folder;

#[test]
fn an_exit_is_a_failure_that_is_shrunk() {
    let ended = Folder::new().run("--runs 50", &[SERVER, "exits-at-restart"]);
    ended.says(
        1,
        &[
            "1 fault and 0 commands",
            "ends with exit code 3",
            "restarts",
            "can't read my state",
        ],
    );
}

#[test]
fn a_wrong_answer_gets_its_line_and_the_nearest_name() {
    for (quirk, error) in [
        (
            "mistypes-field",
            r#"no field "comit". Did you mean "commit"?"#,
        ),
        ("mistypes-server", r#"no server "N2". Did you mean "n2"?"#),
        ("wrong-type", r#"`term` is "1", but must be a whole number"#),
    ] {
        Folder::new()
            .run("", &[SERVER, quirk])
            .says(2, &[error, "answer: {", r#"input:  {"do":"start""#]);
    }
}

#[test]
fn a_likely_misreading_of_the_protocol_gets_a_hint() {
    for (quirk, hint) in [
        ("wakes-in-the-past", "not a delay"),
        ("entry-zero", "unused entry 0"),
    ] {
        let ended = Folder::new().run("--runs 0 --without leader-stays", &[SERVER, quirk]);
        assert!(ended.text.contains(hint), "{}", ended.text);
    }
}

#[test]
fn a_program_that_does_not_start_is_unusable() {
    Folder::new()
        .run("", &["./no such program"])
        .says(2, &["can't start `./no such program`"]);
    Folder::new()
        .run("", &[SERVER, "nonsense"])
        .says(2, &["exit code 101", "no mistake or quirk nonsense"]);
}

#[test]
fn output_and_messages_have_an_end() {
    Folder::new()
        .run("", &[SERVER, "prints-without-end"])
        .says(1, &["more than 1 MiB in one step"]);
    Folder::new()
        .run("", &[SERVER, "sends-without-end"])
        .says(1, &["more than 50000 steps or messages"]);
}

#[test]
fn other_lines_are_notes_that_do_not_control_the_terminal() {
    let ended = Folder::new().run("", &[SERVER, "chatters", "append-clears-vote"]);
    ended.says(1, &["printed:\n  {\"done\":false}\n  at "]);
    assert!(!ended.text.contains(['\x1b', '\x07']), "{}", ended.text);
}

#[test]
fn a_program_that_is_not_repeatable_is_told_so_and_still_tested() {
    let ended = Folder::new().run("--runs 3", &[SERVER, "own-randomness"]);
    ended.says(0, &["not deterministic", "\n  {\"at\":", "Survived 3 runs"]);
}

#[cfg(unix)]
mod scripts {
    use super::Folder;
    use crate::common::Ended;

    fn answering(options: &str, command: &str) -> Ended {
        let script = format!("while read line; do {command}; done");
        Folder::new().run(options, &["sh", "-c", &script, "--seed=1"])
    }

    #[test]
    fn an_answer_in_a_wrong_form_gets_its_cause() {
        std::thread::scope(|scope| {
            for (output, cause) in [
                (r#"{"done":true}"#, "it has no trailing newline"),
                (r#"out: {"done":true}\n"#, "text before the JSON"),
                (r#"{\n  "done": true\n}\n"#, "takes several lines"),
            ] {
                scope.spawn(move || answering("", &format!("printf '{output}'")).says(2, &[cause]));
            }
        });
    }

    #[test]
    fn both_ends_of_a_long_output_are_shown() {
        answering("", "echo first; seq 500; echo last; exit")
            .says(2, &["first", "(more lines)", "last"]);
    }

    #[test]
    fn a_program_that_never_commits_fails_without_apply() {
        let answer = r#"echo '{"done":true,"term":0,"commit":0,"commit":0,"wake":1e6}'"#;
        answering("--runs 1", answer).says(1, &["makes no progress"]);
        answering("--runs 1 --without progress", answer).says(
            0,
            &[
                "No server reports a committed entry",
                "n1 to `start`: `commit` is given twice",
                "--seed is passed to your program",
            ],
        );
    }
}

#[cfg(unix)]
mod processes {
    use super::{Folder, SERVER};
    use std::process::{Command, Stdio};
    use std::time::{Duration, Instant};
    use std::{fs, thread};

    fn wait_until(what: &str, is_true: impl Fn() -> bool) {
        let began = Instant::now();
        while !is_true() {
            assert!(began.elapsed() < Duration::from_secs(60), "{what}");
            thread::sleep(Duration::from_millis(20));
        }
    }

    /// Returns the process ids of the server that hangs, and of its child.
    fn ids(folder: &Folder) -> Vec<String> {
        let files = fs::read_dir(folder.path("pids"))
            .into_iter()
            .flatten()
            .flatten();
        files
            .map(|file| file.file_name().to_string_lossy().into_owned())
            .collect()
    }

    fn wait_for_their_end(folder: &Folder) {
        let ids = ids(folder);
        assert_eq!(ids.len(), 2);
        wait_until("they end", || {
            let listed = Command::new("ps")
                .args(["-o", "stat=", "-p", &ids.join(",")])
                .output();
            let states = String::from_utf8_lossy(&listed.expect("there is ps").stdout).into_owned();
            states.lines().all(|state| state.trim().starts_with('Z'))
        });
    }

    #[test]
    fn a_hang_is_reported_and_ends_the_programs_children_too() {
        let folder = Folder::new();
        let began = Instant::now();
        let ended = folder.run("", &[SERVER, "hangs"]);
        ended.says(
            1,
            &[
                "no answer in 5 s. Is the output flushed?",
                r#"{"do":"propose""#,
                "/docs/reference/test-raft.html#the-test-raft-protocol",
            ],
        );
        assert!(began.elapsed() >= Duration::from_secs(5));
        wait_for_their_end(&folder);
    }

    #[test]
    fn nothing_is_left_when_the_tool_is_killed() {
        let folder = Folder::new();
        let temporary = Folder::new();
        let mut command = folder.command("", &[SERVER, "hangs"]);
        let mut tool = command
            .env("TMPDIR", temporary.path(""))
            .stdout(Stdio::null())
            .spawn()
            .expect("it starts");

        let files = || {
            fs::read_dir(temporary.path(""))
                .expect("it is there")
                .count()
        };
        wait_until("the server hangs", || ids(&folder).len() == 2);
        assert_eq!(files(), 1);

        tool.kill().and_then(|()| tool.wait()).expect("it ends");

        wait_for_their_end(&folder);
        wait_until("its folder is removed", || files() == 0);
    }
}
