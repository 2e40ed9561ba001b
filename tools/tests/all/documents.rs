//! The manual has the program's own help and output.

#[path = "../../../tests/tests/common/generated.rs"]
mod generated;
#[path = "../../../tests/tests/common/help.rs"]
mod help;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

#[test]
fn the_help_is_in_the_reference() {
    let help = help::of(env!("CARGO_BIN_EXE_flotilla-tools"), &["flotilla-tools"]);

    // `checks.md` describes the modes.
    let modes = "\n\n          Possible values:\n          - calm:";
    let (before, rest) = help.split_once(modes).expect("--mode lists the modes");
    let (_, after) = rest.split_once("\n\n").expect("other options follow");
    let help = format!("{before}\n\n{after}");
    generated::check("reference/flotilla-tools.md", "the help", &help);
}

/// Runs the commands of the manual's `console` blocks. `UPDATE_EXPECT=1` updates the figures in
/// their output. If its wording has changed, the page must be edited.
#[test]
fn the_examples_show_the_real_output() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let folder = folder.path();
    for (file, page, fence) in [
        ("leader-crash.toml", "experiment/scenarios.md", "```toml\n"),
        ("logs.txt", "experiment/logs.md", "```text\n"),
    ] {
        let (_, text) = read_page(page);
        let first = blocks(&text, fence).next().expect("the page has the file");
        fs::write(folder.join(file), first).expect("writable");
    }

    for page in [
        "contribute/testing.md",
        "experiment/compare.md",
        "experiment/exercises.md",
        "experiment/histories.md",
        "experiment/logs.md",
        "experiment/scenarios.md",
    ] {
        let (path, text) = read_page(page);
        let mut updated = text.clone();
        assert!(text.contains("$ flotilla-tools "), "{page} has no example");
        for block in blocks(&text, "```console\n") {
            updated = updated.replace(block, &rerun(block, folder));
        }
        expect_test::expect_file![path].assert_eq(&updated);
    }
}

fn in_clone(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)
}

fn read_page(page: &str) -> (PathBuf, String) {
    let path = in_clone("docs").join(page);
    let text = fs::read_to_string(&path).expect("the page is part of the repository");
    (path, text)
}

/// Returns the contents of the code blocks that begin with `fence`.
fn blocks<'a>(text: &'a str, fence: &'a str) -> impl Iterator<Item = &'a str> {
    let rests = text.split(fence).skip(1);
    rests.map(|rest| rest.split_once("```").expect("the block ends").0)
}

/// Returns a block with today's output. `cat FILE` creates the file that it shows.
fn rerun(block: &str, folder: &Path) -> String {
    let mut updated = String::new();
    for example in block.split("$ ").skip(1) {
        let mut ends = example.match_indices('\n').map(|(index, _)| index + 1);
        let end = ends.find(|end| !example[..*end].ends_with("\\\n"));
        let (command, shown) = example.split_at(end.expect("the command ends"));
        let words = Vec::from_iter(command.split_whitespace().filter(|word| *word != "\\"));

        let output = match words[..] {
            ["cat", file] => {
                fs::write(folder.join(file), shown).expect("writable");
                shown.into()
            }
            ["flotilla-tools", ref arguments @ ..] => excerpt(&run(arguments, folder), shown),
            _ => panic!("can't run {command}"),
        };
        updated += &format!("$ {command}{output}");
    }
    updated
}

/// Returns what the program prints. An argument with a slash is a path in the clone.
fn run(arguments: &[&str], folder: &Path) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_flotilla-tools"));
    for argument in arguments {
        if argument.contains('/') {
            command.arg(in_clone(argument));
        } else {
            command.arg(argument);
        }
    }
    let output = command.current_dir(folder).output();
    String::from_utf8(output.expect("the program is built").stdout).expect("UTF-8")
}

/// Picks the lines of `output` that equal those in `shown`, apart from their figures. `…` stands
/// for omitted lines, or for the rest of a line.
fn excerpt(output: &str, shown: &str) -> String {
    let wording = |line: &str| {
        let is_figure = |word: &str| word.contains(|letter: char| letter.is_ascii_digit());
        String::from_iter(line.split_whitespace().filter(|word| !is_figure(word)))
    };

    let mut printed = output.lines();
    let mut excerpt = String::new();
    for line in shown.lines() {
        let found = match line.strip_suffix('…') {
            Some(start) if start.trim().is_empty() => Some(line),
            Some(start) => printed.any(|each| each.starts_with(start)).then_some(line),
            None => printed.find(|each| wording(each) == wording(line)),
        };
        excerpt += found.unwrap_or_else(|| panic!("the manual has {line:?}, unlike:\n{output}"));
        excerpt.push('\n');
    }
    excerpt
}
