//! A program's help as a page of the manual.

use std::process::Command;

/// The help of the command in `words`, which begin with the program's name, and of each command
/// below it.
pub fn of(program: &str, words: &[&str]) -> String {
    // The help shows the values of environment variables, and follows `COLUMNS`.
    let mut command = Command::new(program);
    let output = command.env_clear().args(&words[1..]).arg("--help").output();
    let output = output.expect("the program is built");
    assert!(output.status.success(), "{output:?}");
    let help = String::from_utf8_lossy(&output.stdout).replace(".exe", "");
    let help = Vec::from_iter(help.lines().map(str::trim_end)).join("\n");
    let mut text = format!("## `{}`\n\n```text\n{help}\n```\n\n", words.join(" "));
    let listed = help.lines().skip_while(|line| *line != "Commands:").skip(1);
    let names = listed.map_while(|line| line.strip_prefix("  ")?.split(' ').next());
    for name in names.filter(|name| !["", "help"].contains(name)) {
        text += &of(program, &[words, &[name]].concat());
    }
    text
}
