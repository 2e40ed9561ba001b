//! A program's help as a page of the manual.

use std::collections::BTreeMap;
use std::process::Command;

/// How many options two commands must share for the page to link to them instead of repeating them.
const MIN_SHARED: usize = 3;

/// The help of the command in `words`, which begin with the program's name, and of each command
/// below it. The program's own options, and groups of options that commands share, appear once.
pub fn of(program: &str, words: &[&str]) -> String {
    Page::default().describe(program, words)
}

/// The options that the page has described so far.
#[derive(Default)]
struct Page {
    /// The flags of the program itself, such as `--help`.
    global: Vec<String>,
    /// The latest command whose section shows each option, by the option's text.
    shown_in: BTreeMap<String, String>,
}

impl Page {
    fn describe(&mut self, program: &str, words: &[&str]) -> String {
        let command = words.join(" ");
        let help = run_help(program, words);
        let (before, mut options, after) = split(&help);
        if self.global.is_empty() {
            self.global = Vec::from_iter(options.iter().map(|option| flag(option).to_owned()));
        } else {
            options.retain(|option| self.global.iter().all(|global| global != flag(option)));
        }
        let links = self.link_shared(&command, &mut options);

        let options = if options.is_empty() {
            String::new()
        } else {
            format!("Options:\n{}", options.concat())
        };
        // Each subcommand's summary is the first line of its own section.
        let (before, listed) = before.split_once("\nCommands:\n").unwrap_or((before, ""));
        let parts = [before, &options, &after].map(str::trim_end);
        let shown = Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join("\n\n");
        let mut text = format!("## `{command}`\n\n```text\n{shown}\n```\n\n{links}");

        let lines = listed.lines();
        let names = lines.map_while(|line| line.strip_prefix("  ")?.split(' ').next());
        let names = Vec::from_iter(names.filter(|name| !["", "help"].contains(name)));
        if !names.is_empty() {
            let link = |name: &&str| format!("[`{name}`](#{}-{name})", words.join("-"));
            let links = Vec::from_iter(names.iter().map(link)).join(", ");
            text += &format!("Subcommands: {links}.\n\n");
        }
        for name in names {
            text += &self.describe(program, &[words, &[name]].concat());
        }
        text
    }

    /// Removes each group of options that an earlier command has too, and returns links to them.
    fn link_shared(&mut self, command: &str, options: &mut Vec<String>) -> String {
        let mut flags_by_command: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for option in options.iter() {
            if let Some(earlier) = self.shown_in.get(&unwrapped(option)) {
                let flags = flags_by_command.entry(earlier).or_default();
                flags.push(flag(option).to_owned());
            }
        }

        let mut links = String::new();
        for (earlier, flags) in flags_by_command {
            if flags.len() >= MIN_SHARED {
                options.retain(|option| flags.iter().all(|shared| shared != flag(option)));
                let (flags, anchor) = (flags.join("`, `"), earlier.replace(' ', "-"));
                links += &format!("Options shared with [`{earlier}`](#{anchor}): `{flags}`.\n\n");
            }
        }

        for option in options.iter() {
            self.shown_in.insert(unwrapped(option), command.into());
        }
        links
    }
}

fn run_help(program: &str, words: &[&str]) -> String {
    // The help shows the values of environment variables, and follows `COLUMNS`.
    let mut command = Command::new(program);
    let output = command.env_clear().args(&words[1..]).arg("--help").output();
    let output = output.expect("the program is built");
    assert!(output.status.success(), "{output:?}");
    let help = String::from_utf8_lossy(&output.stdout).replace(".exe", "");
    Vec::from_iter(help.lines().map(str::trim_end)).join("\n")
}

/// Splits a help text into what precedes its options, the lines of each option, and the rest.
fn split(help: &str) -> (&str, Vec<String>, String) {
    let (before, rest) = help
        .split_once("\nOptions:\n")
        .expect("--help is an option");
    let mut lines = rest.split_inclusive('\n').peekable();
    let mut options: Vec<String> = Vec::new();
    while let Some(line) = lines.next_if(|line| line.starts_with([' ', '\n'])) {
        // A description is indented further than any flag.
        let begins_option = line.starts_with("  -") || line.starts_with("      --");
        match options.last_mut() {
            Some(option) if !begins_option => option.push_str(line),
            _ => options.push(line.into()),
        }
    }
    (before, options, lines.collect())
}

/// Returns an option's text in one line, because each command wraps it differently.
fn unwrapped(option: &str) -> String {
    Vec::from_iter(option.split_whitespace()).join(" ")
}

/// Returns an option's long flag, such as `--config`.
fn flag(option: &str) -> &str {
    let mut words = option.split_whitespace();
    let flag = words.find(|word| word.starts_with("--"));
    flag.expect("every option has a long flag")
}
