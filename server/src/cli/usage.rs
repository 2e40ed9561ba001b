//! Advice about a command line: where an unknown command is, and which flags do nothing.

use clap::ArgMatches;
use clap::error::{ContextKind, ContextValue, Error};
use clap::parser::ValueSource;
use std::ffi::OsString;

/// The commands that only `flotilla-tools` has.
const TOOLS: [&str; 10] = [
    "run",
    "compare",
    "summary",
    "grade",
    "test-raft",
    "check-history",
    "logs",
    "sweep",
    "mutants",
    "long",
];

pub fn other_program() -> String {
    format!(
        "Simulation and testing commands are in `flotilla-tools`: {}.",
        TOOLS.join(", ")
    )
}

/// Improves the suggestions for an unknown command. Clap suggests names that only share some
/// letters, like `restore` for `stop`.
pub fn with_advice(mut error: Error) -> Error {
    let Some(ContextValue::String(name)) = error.get(ContextKind::InvalidSubcommand).cloned()
    else {
        return error;
    };

    let tip = match &*name {
        "start" | "stop" | "restart" | "shutdown" | "up" | "down" => Some(
            "`flotilla serve` runs one server, and `flotilla dev` a cluster. Ctrl-C or SIGTERM stops them".into(),
        ),
        name => TOOLS.contains(&name).then(|| format!("did you mean `flotilla-tools {name}`?")),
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

/// Returns a warning for each flag that has no effect in this command line. Environment variables
/// get no warning, because they may be set for other commands.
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
        unused(
            &["bootstrap"],
            "it applies only to `serve` with an empty data directory",
        );
    }
    if command == "export" && has("backup") {
        unused(
            &["address", "password_file", "tls_dir"],
            "with --backup, no server is contacted",
        );
    }
    if command == "rescue" && !has("yes") {
        unused(&["backup"], "nothing is written without --yes");
    }
    if flags.ids().any(|id| id == "tls_dir") && !super::redis_client::may_use_tls() {
        unused(&["tls_dir"], "FLOTILLA_TLS_CLIENTS is false");
    }
    all
}

/// Returns a warning for each flag that `words` have more often than Clap has kept it. That happens
/// to a global flag that stands both before and after a command.
pub fn doubled_flags(matches: &ArgMatches, words: &[OsString]) -> Vec<String> {
    if let Some((_, inner)) = matches.subcommand() {
        return doubled_flags(inner, words);
    }

    let mut warnings = Vec::new();
    for id in matches.ids().map(|id| id.as_str()) {
        let flag = format!("--{}", id.replace('_', "-"));
        let words = words.iter().take_while(|word| *word != "--");
        let given = words.map(|word| times_in(&word.to_string_lossy(), &flag));
        let kept = match id {
            "verbose" => matches.get_count(id).into(),
            _ => matches.get_raw_occurrences(id).map_or(0, Iterator::count),
        };
        if given.sum::<usize>() > kept {
            warnings.push(format!("{flag} is given twice, and only the last counts"));
        }
    }
    warnings
}

/// Counts how often one word gives a flag: `-vv` gives `--verbose` twice.
fn times_in(word: &str, flag: &str) -> usize {
    match word.trim_end_matches('v') {
        "-" if flag == "--verbose" => word.len() - 1,
        _ => usize::from(word.split('=').next() == Some(flag)),
    }
}
