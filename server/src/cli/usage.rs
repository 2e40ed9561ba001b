//! Advice about a command line: where an unknown command is, and which flags do nothing.

use clap::error::{ContextKind, ContextValue, Error};
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};
use std::collections::BTreeSet;
use std::ffi::OsString;

/// The commands that only `flotilla-tools` has.
const TOOLS: [&str; 9] = [
    "run",
    "compare",
    "summary",
    "grade",
    "test-raft",
    "check-history",
    "sweep",
    "mutants",
    "long",
];

pub fn other_program() -> String {
    format!(
        "The program `flotilla-tools` has the commands for simulations and their files: {}.",
        TOOLS.join(", ")
    )
}

/// Clap suggests names that only share some letters, like `restore` for `stop`.
pub fn with_advice(mut error: Error) -> Error {
    let Some(ContextValue::String(name)) = error.get(ContextKind::InvalidSubcommand).cloned()
    else {
        return error;
    };
    let tip = match &*name {
        "start" | "stop" | "restart" | "shutdown" | "up" | "down" => Some(
            "`flotilla serve` runs one server, and `flotilla dev` a cluster. Ctrl-C or SIGTERM stops them".into(),
        ),
        name => TOOLS.contains(&name).then(|| format!("another program has it: `flotilla-tools {name}`")),
    };
    let suggested = error.remove(ContextKind::SuggestedSubcommand);
    if let Some(tip) = tip {
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    } else if let Some(ContextValue::Strings(mut names)) = suggested {
        names.retain(|known| known.starts_with(&name) || strsim::osa_distance(known, &name) <= 2);
        if !names.is_empty() {
            error.insert(
                ContextKind::SuggestedSubcommand,
                ContextValue::Strings(names),
            );
        }
    }
    error
}

/// A warning for each flag that does nothing beside the others. A variable gets none: it is set for all commands.
pub fn unused_flags(matches: &ArgMatches) -> Vec<String> {
    let Some((command, flags)) = matches.subcommand() else {
        return Vec::new();
    };
    let has = |flag: &str| flags.value_source(flag) == Some(ValueSource::CommandLine);
    let mut all = Vec::new();
    let mut unused = |names: &[&str], why: &str| {
        let given = names.iter().filter(|name| has(name));
        all.extend(given.map(|name| format!("--{} has no effect: {why}", name.replace('_', "-"))));
    };
    if !matches!(command, "serve" | "dev") {
        unused(&["verbose"], "only `serve` and `dev` log details");
    }
    if matches!(command, "init" | "restore" | "rescue") {
        unused(&["bootstrap"], "it is for `serve` with an empty folder");
    }
    if command == "export" && has("backup") {
        unused(
            &["address", "password_file", "tls_dir"],
            "with --backup, no server is asked",
        );
    }
    if command == "rescue" && !has("yes") {
        unused(&["backup"], "nothing is written without --yes");
    }
    if flags.ids().any(|id| id == "tls_dir") && !super::remote::may_use_tls() {
        unused(&["tls_dir"], "FLOTILLA_TLS_CLIENTS is false");
    }
    all
}

/// A warning for each global flag that stands both before and after a command. Clap keeps only the later value.
pub fn doubled_flags(program: Command, words: impl Iterator<Item = OsString>) -> Vec<String> {
    let matches = with_local_flags(program, &[])
        .try_get_matches_from(words)
        .ok();
    let (mut seen, mut doubled) = (BTreeSet::new(), BTreeSet::new());
    let mut next = matches.as_ref();
    while let Some(flags) = next {
        for name in flags.ids().map(|id| id.as_str()) {
            if flags.value_source(name) == Some(ValueSource::CommandLine) && !seen.insert(name) {
                doubled.insert(name.replace('_', "-"));
            }
        }
        next = flags.subcommand().map(|(_, inner)| inner);
    }
    let warning = |name: String| format!("--{name} is given twice, and only the last counts");
    doubled.into_iter().map(warning).collect()
}

/// Gives each command its own copy of the global flags.
fn with_local_flags(command: Command, outer: &[Arg]) -> Command {
    let command = command.args(outer.iter().cloned());
    let global = command.get_arguments().filter(|it| it.is_global_set());
    let global = Vec::from_iter(global.cloned());
    command
        .mut_args(|it| it.global(false))
        .mut_subcommands(|inner| with_local_flags(inner, &global))
}
