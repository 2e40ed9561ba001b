//! What documents say of the code is what the code says.

use expect_test::expect_file;
use flotilla_core::redis::{COMMANDS, Command, Family, Run, commands_at, lacking_commands};
use flotilla_core::replica::internal::AlertKind;
use flotilla_core::sim::internal::{Action, Scenario};
use flotilla_core::sim::{Expect, Field, Verb};
use flotilla_core::storage::cases::{self, Row};
use flotilla_core::types::internal::Release;
use flotilla_core::types::{Level, Setting, SettingKind};
use std::sync::{Mutex, PoisonError};

/// Compares the part of a document between two comments with what the code says; `UPDATE_EXPECT=1`
/// writes it.
fn check(document: &str, (begin, end): (&str, &str), table: &str) {
    // Several tests rewrite one document, and must not undo each other's changes.
    static WRITING: Mutex<()> = Mutex::new(());
    let _guard = WRITING.lock().unwrap_or_else(PoisonError::into_inner);
    let path = format!("{}/../{document}", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).expect("the document is part of the repository");
    let (before, rest) = text.split_once(begin).expect("the table has a beginning");
    let (first_line, _) = rest.split_once('\n').expect("the comment ends its line");
    let (_, after) = rest.split_once(end).expect("the table has an end");
    let text = format!("{before}{begin}{first_line}\n\n{table}\n{end}{after}");
    expect_file![path].assert_eq(&text);
}

#[test]
fn every_case_of_recovery_is_documented() {
    let rows: String = cases::all().iter().map(line).collect();
    let table = format!(
        "| case | what is found | outcome | why, and what a person can do |\n|---|---|---|---|\n{rows}"
    );
    let place = (
        "<!-- Generated from core/storage/src/cases.rs",
        "<!-- End of the cases. -->",
    );
    check("docs/storage.md", place, &table);
}

#[test]
fn every_action_is_documented() {
    let field = |field: &Field| match field.optional {
        true => format!("[`{}`]", field.name),
        false => format!("`{}`", field.name),
    };
    let about = |field: &Field| match field.about.as_str() {
        "" => String::new(),
        about => format!(" `{}`: {about}", field.name),
    };
    let row = |verb: &Verb| {
        let fields: Vec<String> = verb.fields.iter().map(field).collect();
        let notes: String = verb.fields.iter().map(about).collect();
        format!(
            "| `{}` | {} | {}{notes} |\n",
            verb.name,
            fields.join(", "),
            for_new_cluster(&verb.about)
        )
    };
    let rows: String = Action::all_verbs().iter().map(row).collect();
    let table = format!("| `do` | fields, [optional] | what happens |\n|---|---|---|\n{rows}");
    let place = (
        "<!-- Generated from core/sim/src/scenario",
        "<!-- End of the actions. -->",
    );
    check("docs/scenarios.md", place, &table);
}

/// Descriptions in the code also serve older levels, of which only `docs/levels.md` speaks.
fn for_new_cluster(about: &str) -> String {
    let changes = [
        (" Needs level 2.", ""),
        (" It needs level 2.", ""),
        (" It applies from level 2 on.", ""),
        (" More than 65,536 need level 3.", ""),
        (" at level 2.", "."),
        ("From level 2 on, ", "To this number, "),
        ("From level 3 on, a ", "A "),
        ("From level 3 on, in ", "In "),
    ];
    let changes = changes.into_iter();
    changes.fold(about.into(), |text, (from, to)| text.replace(from, to))
}

#[test]
fn every_setting_of_a_scenario_is_documented() {
    let row = |setting: &Setting| {
        let accepted = match setting.kind {
            SettingKind::Switch => "`true`, `false`".into(),
            SettingKind::Choice => format!("`{}`", setting.choices.join("`, `")),
            _ => format!("{} to {} {}", setting.low, setting.high, setting.unit),
        };
        format!(
            "| `{}` | `{}` | {} | {} |\n",
            setting.name,
            setting.given,
            accepted.trim_end(),
            for_new_cluster(&setting.about)
        )
    };
    let scenario = Scenario::new("Defaults", 1, 3);
    let tables = scenario.tables().map(|(name, table)| {
        let rows: String = table.settings().iter().map(row).collect();
        format!(
            "## `[{name}]`\n\n| setting | default | range | meaning |\n|---|---|---|---|\n{rows}"
        )
    });
    let place = (
        "<!-- Generated from Scenario::tables",
        "<!-- End of the settings. -->",
    );
    let text = tables.join("\n");
    assert!(!text.contains("level"), "`for_new_cluster` lacks a phrase");
    check("docs/scenario-settings.md", place, &text);
}

#[test]
fn every_command_is_documented() {
    let mut text = String::new();
    for family in COMMANDS.chunk_by(|one, next| one.family == next.family) {
        text += &format!(
            "### {}\n\n| command | what it does | from level |\n|---|---|--:|\n",
            heading(family[0].family)
        );
        for row in family {
            let usage = format!(
                "{} {}",
                row.name.to_uppercase(),
                row.syntax.replace('|', "\\|")
            );
            text += &format!(
                "| `{}` | {} | {} |\n",
                usage.trim_end(),
                row.summary
                    .trim_end_matches(". It also works at lower levels"),
                levels(row)
            );
        }
        text += "\n";
    }
    let place = (
        "<!-- Generated from core/redis/src/table.rs",
        "<!-- End of the commands. -->",
    );
    check("docs/commands.md", place, &text[..text.len() - 1]);
}

/// The level from which a client can use a command, and the later ones that its options need.
fn levels(row: &Command) -> String {
    // A server answers these itself. Their rows say only from which level `COMMAND` lists them.
    match row.run {
        Run::Sentinel => return Level::ONE.to_string(),
        Run::Server(_) => return row.level.to_string(),
        _ => {}
    }
    let mut text = row.level.to_string();
    let mut known = options(row, row.level);
    for level in (row.level.number() + 1..).map_while(Level::new) {
        let all = options(row, level);
        let added = Vec::from_iter(all.iter().copied().filter(|it| !known.contains(it)));
        if !added.is_empty() {
            text += &format!("; {level} for `{}`", added.join("`, `"));
        }
        known = all;
    }
    text
}

fn options(row: &Command, level: Level) -> Vec<&'static str> {
    let row = commands_at(level).find(|it| it.name == row.name);
    let syntax = row.expect("no level removes a command").syntax;
    // The translation for level 1 lacks the conditions of EXPIRE.
    let syntax = match level == Level::ONE {
        true => syntax.trim_end_matches("[NX|XX|GT|LT]"),
        false => syntax,
    };
    let words = syntax.split(|it: char| !it.is_ascii_uppercase());
    words.filter(|word| !word.is_empty()).collect()
}

fn heading(family: Family) -> &'static str {
    match family {
        Family::String => "Strings",
        Family::Bitmap => "Bitmaps",
        Family::Hash => "Hashes",
        Family::List => "Lists",
        Family::Set => "Sets",
        Family::SortedSet => "Sorted sets",
        Family::Stream => "Streams",
        Family::HyperLogLog => "HyperLogLog",
        Family::Generic => "Keys of any type",
        Family::PubSub => "Publish and subscribe",
        Family::Scripting => "Scripting",
        Family::Transactions => "Transactions",
        Family::Connection => "Connection",
        Family::Server => "Server",
        other => panic!("{other:?} needs a heading"),
    }
}

#[test]
fn every_lacking_command_is_documented() {
    let names = lacking_commands().map(|name| format!("`{}`", name.to_uppercase()));
    let text = Vec::from_iter(names).join(", ") + ".\n";
    let place = (
        "<!-- Generated from LACKING",
        "<!-- End of the lacking commands. -->",
    );
    check("docs/commands.md", place, &text);
}

#[test]
fn every_expectation_is_documented() {
    let row = |field: &Field| {
        let value = field.kind.example();
        format!("| `{}` | {value} | {} |\n", field.name, field.about)
    };
    let rows: String = Expect::described_fields().iter().map(row).collect();
    let table = format!("| in `[expect]` | value | what must be true |\n|---|---|---|\n{rows}");
    let place = (
        "<!-- Generated from Expect",
        "<!-- End of the expectations. -->",
    );
    check("docs/scenarios.md", place, &table);
}

#[test]
fn every_alert_is_documented() {
    #[allow(deprecated)]
    let defaults = flotilla::settings::core_defaults().named();
    let row = |kind: &AlertKind| {
        let with_default = |cause: String, (name, value): &(String, String)| {
            cause.replace(&format!("`{name}`"), &format!("`{name}` ({value})"))
        };
        let cause = defaults.iter().fold(kind.cause(), with_default);
        let severity = format!("{:?}", kind.severity()).to_lowercase();
        format!(
            "| `{}` | {severity} | {cause} | {} |\n",
            kind.name(),
            kind.advice()
        )
    };
    let rows: String = AlertKind::ALL.iter().map(row).collect();
    let table = format!("| alert | severity | cause | what to do |\n|---|---|---|---|\n{rows}");
    let place = (
        "<!-- Generated from AlertKind",
        "<!-- End of the alerts. -->",
    );
    check("docs/operations.md", place, &table);
}

#[test]
fn the_manual_and_the_help_name_the_newest_level() {
    let (level, release) = (Level::NEWEST, Release::NEWEST);
    let operations = include_str!("../../../docs/operations.md");
    let levels = include_str!("../../../docs/levels.md");
    let scenarios = include_str!("../../../docs/scenarios.md");
    let setting = flotilla::settings::OWN.iter().find(|row| row.0 == "level");
    let (_, help) = setting.expect("it is a setting");
    for (text, before, expected) in [
        (operations, "config set level ", format!("{level}\n")),
        (levels, "the newest level, ", format!("{level},")),
        (levels, &format!("\n| {level} | "), release.to_string()),
        (scenarios, "flotilla = ", level.to_string()),
        (scenarios, "release = ", format!("\"{release}\"")),
        (help, "the newest level, ", format!("{level}.")),
    ] {
        let mut places = text.split(before).skip(1);
        assert!(
            text.contains(before) && places.all(|rest| rest.starts_with(&expected)),
            "{before:?} must be followed by {expected:?} in {:?}",
            text.lines().next()
        );
    }
}

#[test]
fn the_example_of_a_host_is_quoted() {
    let code = include_str!("../../../core/replica/examples/three_servers.rs");
    // The comment above the code says what the document says.
    let (_, code) = code.split_once("\n\n").expect("code follows the comment");
    let (code, _) = code.split_once("\n#[test]").expect("a test runs it");
    let place = (
        "<!-- Quoted from core/replica/examples/three_servers.rs",
        "<!-- End of three_servers.rs. -->",
    );
    check("docs/host.md", place, &format!("```rust\n{code}```\n"));
}

fn line(row: &Row) -> String {
    let Row {
        id,
        situation,
        outcome,
        explanation,
        source,
        ..
    } = row;
    let source = match *source {
        "docs/storage.md" => String::new(),
        other => format!(" ({other})"),
    };
    format!("| {id} | {situation} | {outcome} | {explanation}{source} |\n")
}
