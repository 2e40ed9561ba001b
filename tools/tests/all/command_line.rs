//! What all commands share: help, warnings, and how they print text from a file.

use flotilla_core::types::with_header;
use std::fs;
use std::path::Path;
use std::process::Command;

/// Both outputs of a command line, in a folder where `a.toml` has this text.
pub fn said(line: &str, text: &str) -> String {
    let folder = tempfile::tempdir().expect("a temporary folder");
    fs::write(folder.path().join("a.toml"), text).expect("writable");
    said_in(folder.path(), line)
}

fn said_in(folder: &Path, line: &str) -> String {
    let output = Command::new(env!("CARGO_BIN_EXE_flotilla-tools"))
        .current_dir(folder)
        // Otherwise escape codes are removed on their way into a pipe.
        .env("CLICOLOR_FORCE", "1")
        .args(line.split(' '))
        .output()
        .expect("the program is built");
    String::from_utf8([output.stdout, output.stderr].concat()).expect("UTF-8")
}

const READ: &str =
    r#"{"client": TEXT, "key": TEXT, "op": "get", "result": TEXT, "start": 0, "end": 1, TEXT: 1}"#;

#[test]
fn text_from_a_file_neither_begins_a_line_nor_controls_the_terminal() {
    let scenario = with_header!("name = TEXT\nabout = TEXT\nseed = 1\nnodes = 1\nend = '1ms'");
    for (line, text) in [
        ("run a.toml", scenario),
        ("run a.toml", &format!("{scenario}\nTEXT = 1")),
        ("check-history a.toml", READ),
        ("check-history a.toml", r#"{"op": TEXT, "start": 0}"#),
    ] {
        let said = said(
            line,
            &text.replace("TEXT", r#""a\nforged\r\u001b[2J\u202e""#),
        );
        assert!(said.contains("forged"), "{said}");
        assert_eq!(said.contains("fingerprint"), text == scenario, "{said}");
        for command in ["\nforged", "\r", "\x1b[2J", "\u{202e}"] {
            assert!(!said.contains(command), "{said:?}");
        }
    }
}

#[test]
fn help_lists_the_modes_and_flags_without_an_effect_are_named() {
    for (line, part) in [
        ("sweep --help", "flaky-network"),
        ("completions fish", "flaky-network"),
        ("sweep --seeds 0..1 --mode calm --shard 2/2", "has no run"),
        (
            "check-history a.toml --failed-cas no-effect",
            "--failed-cas has no effect",
        ),
    ] {
        let said = said(line, &READ.replace("TEXT", "\"a\""));
        assert!(said.contains(part), "{said}");
    }
}

#[test]
fn the_script_for_bash_has_a_case_for_each_command_that_it_recognizes() {
    let script = said("completions bash", "");
    let commands = script.lines().filter_map(|line| {
        line.trim()
            .strip_prefix("cmd=\"flotilla")?
            .strip_suffix('"')
    });
    assert!(commands.clone().count() > 10);
    for command in commands {
        assert!(
            script.contains(&format!(" flotilla{command})")),
            "{command}"
        );
    }
}

#[test]
fn a_file_is_judged_by_its_kind_and_size_before_it_is_read_or_replaced() -> std::io::Result<()> {
    let folder = tempfile::tempdir()?;
    let scenario = with_header!("name = 'Short'\nnodes = 1\nend = '1ms'");
    for name in ["A.TOML", "flotilla-tools.1"] {
        fs::write(folder.path().join(name), scenario)?;
    }
    fs::File::create(folder.path().join("large"))?.set_len(2 << 30)?;

    for (line, part) in [
        ("summary A.TOML", "quiet in 1 ms"),
        ("check-history A.TOML", "use `flotilla-tools run`"),
        ("man .", "it is a scenario, and not a man page"),
        ("run large", "a scenario has at most"),
        ("logs large", "a table of logs has at most"),
        ("check-history large", "a history has at most"),
    ] {
        let said = said_in(folder.path(), line);
        assert!(said.contains(part), "{line}: {said}");
    }
    Ok(())
}
