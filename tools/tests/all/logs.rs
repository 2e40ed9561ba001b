//! `logs` answers with the names that were typed.

use crate::command_line::said;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

const FIGURE_8: &str = "S1: 1 2 4 down\nS3: 1 2\nS2: 1 2\nS4: 1\nS5: 1 3";

#[test]
fn json_has_the_three_answers() {
    for (text, possible, can_win, safe_through) in [
        (FIGURE_8, true, &["S3", "S2", "S5"][..], 1),
        ("1 2 / 1 1 2 / 1", false, &["n1", "n2"], 0),
        // A third server would make these logs possible.
        ("1 2 / 1 1", false, &["n1"], 1),
    ] {
        let printed: Value = said("logs a.toml --json", text).parse().expect("JSON");
        let expected =
            json!({"possible": possible, "can_win": can_win, "safe_through": safe_through});
        assert_eq!(printed, expected);
    }
}

#[test]
fn the_typed_logs_of_a_release_get_the_same_answers() {
    let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/released");
    for version in ["0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0"] {
        compare_answers(&released.join(version).join("logs"));
    }
}

fn compare_answers(folder: &Path) {
    let read = |file: String| fs::read_to_string(folder.join(&file)).expect(&file);
    for name in [
        "named",
        "letters",
        "lists",
        "tabs",
        "markdown",
        "impossible",
    ] {
        let printed = said("logs a.toml --json", &read(format!("{name}.txt")));
        let found: Value = printed.parse().expect(&printed);
        let released: Value = read(format!("{name}.json")).parse().expect(name);
        for field in ["possible", "can_win", "safe_through"] {
            assert_eq!(
                found[field], released[field],
                "{field} of {name} in {folder:?}"
            );
        }
    }
}

#[test]
fn sentences_have_the_typed_names_and_errors_have_their_line() {
    for (text, expected) in [
        (FIGURE_8, "S3  can win, with S2 and S4"),
        ("1\n1 x", "a.toml: line 2: \"x\" is not a term"),
    ] {
        let printed = said("logs a.toml", text);
        assert!(printed.contains(expected), "{printed}");
    }
}
