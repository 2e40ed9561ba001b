//! Tests that the generated parts of the manual agree with the code.

#[path = "../common/generated.rs"]
mod generated;

use flotilla_core::cache::AddedConfig;
use flotilla_core::check::Check;
use flotilla_core::redis::{COMMANDS, Family, lacking_commands};
use flotilla_core::replica::Config;
use flotilla_core::replica::monitoring::AlertKind;
use flotilla_core::sim::{Action, FieldKind, RunMode, Scenario, editing};
use flotilla_core::storage::cases::{self, Outcome, Row};
use flotilla_core::trace;
use flotilla_core::types::{InjectedBug, Level, RuleKind, Setting, SettingKind, Settings, units};
use generated::check;

/// Formats a Markdown table. `head` and each row have their cells between ` | `.
fn table(head: &str, rows: impl IntoIterator<Item = String>) -> String {
    let rows = String::from_iter(rows.into_iter().map(|row| format!("| {row} |\n")));
    assert!(!rows.is_empty(), "the table {head:?} has no rows");
    let line = "---|".repeat(head.split('|').count());
    format!("| {head} |\n|{line}\n{rows}\n")
}

/// The sources other than this manual and Flotilla's own releases, in brackets.
fn cited(sources: &str) -> String {
    let is_own = |source: &str| source.starts_with("docs/") || source.starts_with("Flotilla ");
    let others = Vec::from_iter(sources.split("; ").filter(|source| !is_own(source)));
    if others.is_empty() {
        String::new()
    } else {
        format!(" ({})", others.join("; "))
    }
}

#[test]
fn every_case_of_recovery_that_refuses_a_start_is_documented() {
    let refuses = |case: &&Row| case.outcome == Outcome::Refused;
    let row = |case: &Row| format!("`{}` | {} | {}", case.id, case.situation, case.explanation);
    let head = "case | condition | explanation and remedy";
    let text = table(head, cases::all().iter().filter(refuses).map(row));
    check("reference/recovery.md", "the cases", &text);
}

#[test]
fn every_case_of_recovery_that_may_lose_data_is_documented() {
    let page = include_str!("../../../docs/reference/recovery.md");
    for case in cases::all() {
        let is_named = page.contains(&format!("`{}`", case.id));
        assert!(
            is_named || case.outcome != Outcome::VoteOnHold,
            "recovery.md must say what to check after `{}`",
            case.id
        );
    }
}

#[test]
fn every_action_is_documented() {
    let mut text = String::new();
    for verb in Action::all_verbs() {
        text += &format!("## `{}`\n\n{}\n\n", verb.name, verb.about);
        for field in &verb.fields {
            let name = format!(
                "`{}`{}",
                field.name,
                if field.optional { " (optional)" } else { "" }
            );
            text += &item(&name, &value(field.kind), &field.about);
        }
        text = format!("{}\n\n", text.trim_end());
    }
    check("reference/actions.md", "the actions", &text);
}

/// Describes the values of a field. The common kinds get no example: the page gives it once.
fn value(kind: FieldKind) -> String {
    match kind {
        FieldKind::Server => "a server".into(),
        FieldKind::Servers => "a list of servers".into(),
        FieldKind::Client => "a client".into(),
        FieldKind::Message => "a message".into(),
        FieldKind::Duration => "a duration".into(),
        FieldKind::Text => "a string".into(),
        FieldKind::Texts => "a list of strings".into(),
        FieldKind::Count => "a non-negative integer".into(),
        FieldKind::Number => "an integer".into(),
        other => other.example(),
    }
}

fn item(name: &str, value: &str, about: &str) -> String {
    format!("- {name}: {value}. {about}").trim_end().to_owned() + "\n"
}

#[test]
fn every_setting_of_a_scenario_is_documented() {
    let scenario = Scenario::new("Defaults", 1, 3);
    let of_servers = Config::default().tables().map(|(name, _)| name);
    let server_defaults = Config::for_servers().named();
    let mut text = String::new();
    for (name, declared) in scenario.tables() {
        let mut settings = declared.settings();
        if name == "cache" {
            settings.extend(AddedConfig::default().settings());
        }

        text += &format!("## `[{name}]`\n\n");
        text += &if of_servers.contains(&name) {
            // `Config` lacks a new cluster's cache limits, so those are all listed.
            settings.retain(|setting| {
                let default = (format!("{name}.{}", setting.name), setting.given.clone());
                name == "cache" || !server_defaults.contains(&default)
            });
            let same = format!("The same as [on a server](settings.md#{name})");
            if settings.is_empty() {
                format!("{same}.\n\n")
            } else {
                let defaults = table("setting | default", settings.iter().map(name_and_default));
                format!("{same}, but with these defaults:\n\n{defaults}")
            }
        } else {
            let head = "setting | default | range | meaning";
            table(head, settings.iter().map(setting_row))
        };
    }
    check("reference/scenario-settings.md", "the settings", &text);
}

/// Formats a value of a setting as a user would type it.
fn typed(setting: &Setting, plain: &str) -> String {
    match setting.kind {
        SettingKind::Bytes => units::typed(setting.kind, plain),
        _ if plain.is_empty() => r#""""#.into(),
        _ => plain.into(),
    }
}

fn name_and_default(setting: &Setting) -> String {
    format!("`{}` | `{}`", setting.name, typed(setting, &setting.given))
}

fn setting_row(setting: &Setting) -> String {
    let typed = |plain: &str| typed(setting, plain);
    let accepted = match setting.kind {
        SettingKind::Switch => "`true`, `false`".into(),
        SettingKind::String => setting.unit.into(),
        SettingKind::Choice => format!("`{}`", setting.choices.join("`, `")),
        SettingKind::Bytes => format!("{} to {}", typed(&setting.low), typed(&setting.high)),
        _ => format!("{} to {} {}", setting.low, setting.high, setting.unit),
    };
    format!(
        "{} | {} | {}",
        name_and_default(setting),
        accepted.trim_end(),
        setting.about
    )
}

#[test]
fn every_command_is_documented() {
    let mut text = String::new();
    for family in COMMANDS.chunk_by(|one, next| one.family == next.family) {
        text += &format!(
            "## {}\n\n| command | what it does |\n|---|---|\n",
            heading(family[0].family)
        );
        for row in family {
            let usage = format!(
                "{} {}",
                row.name.to_uppercase(),
                row.syntax.replace('|', "\\|")
            );
            text += &format!("| `{}` | {} |\n", usage.trim_end(), row.summary);
        }
        text += "\n";
    }
    check("reference/commands.md", "the commands", &text);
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
    }
}

#[test]
fn every_lacking_command_is_documented() {
    let names = lacking_commands().map(|name| format!("`{}`", name.to_uppercase()));
    let text = Vec::from_iter(names).join(", ") + ".\n";
    check("reference/commands.md", "the lacking commands", &text);
}

#[test]
fn every_field_of_a_scenario_is_documented() {
    let page = "reference/scenario.md";
    for table in [
        "",
        "expect",
        "story",
        "steps",
        "exercise",
        "questions",
        "answer",
    ] {
        let fields = editing::fields_of(table).into_iter();
        let items = fields.map(|(name, kind, about)| match name {
            "actions" => item("`actions`", "a list of [actions](actions.md)", &about),
            "own_actions" => item("`own_actions`", "a list of numbers", &about),
            _ => item(&format!("`{name}`"), &value(kind), &about),
        });
        let part = if table.is_empty() { "the top" } else { table };
        check(page, part, &String::from_iter(items));
    }

    let typed = "[[steps]]\nevent = ";
    let (_, events) = editing::complete(typed, typed.len());
    let events = Vec::from_iter(events.iter().map(|event| format!("`{}`", event.name)));
    check(page, "the events", &events.join(", "));

    let variables = RuleKind::ALL.iter().map(|rule| {
        let rows = rule
            .values()
            .iter()
            .map(|(name, about)| format!("`{name}` | {about}"));
        table(&format!("variable of `{}` | meaning", rule.name()), rows)
    });
    check(page, "the variables", &String::from_iter(variables));
}

#[test]
fn every_check_injected_bug_and_mode_is_documented() {
    let page = "reference/checks.md";
    let checks = Check::ALL.map(|invariant| {
        format!(
            "{} | {}{}",
            invariant.name(),
            invariant.says(),
            cited(invariant.source())
        )
    });
    check(page, "the checks", &table("invariant | definition", checks));

    let bug = |bug: &InjectedBug| {
        format!(
            "`{}` | {}{}",
            bug.name(),
            bug.description(),
            cited(bug.source())
        )
    };
    let bugs = table(
        "injected bug | what goes wrong",
        InjectedBug::ALL.iter().map(bug),
    );
    check(page, "the bugs", &bugs);

    let mode = |mode: &RunMode| format!("`{}` | {}", mode.name(), mode.description());
    let modes = table("mode | what happens", RunMode::ALL.iter().map(mode));
    check(page, "the modes", &modes);
}

#[test]
fn every_check_of_a_trace_is_documented() {
    let rows = trace::Check::ALL.map(|invariant| {
        let needs = Vec::from_iter(invariant.needs().iter().map(|field| field.name()));
        format!(
            "`{}` | `{}` | {}",
            invariant.id(),
            needs.join("`, `"),
            invariant.says()
        )
    });
    let text = table("invariant | required fields | definition", rows);
    check("reference/test-raft.md", "the checks", &text);
}

#[test]
fn every_alert_is_documented() {
    let defaults = flotilla_core::replica::Config::for_servers().named();
    let row = |kind: &AlertKind| {
        let with_default = |cause: String, (name, value): &(String, String)| {
            cause.replace(&format!("`{name}`"), &format!("`{name}` ({value})"))
        };
        let cause = defaults.iter().fold(kind.cause(), with_default);
        let severity = format!("{:?}", kind.severity());
        let name = kind.name();
        let advice = kind.advice();
        format!("## `{name}`\n\n**{severity}.** {cause}\n\n{advice}\n\n")
    };
    let text: String = AlertKind::ALL.iter().map(row).collect();
    check("reference/alerts.md", "the alerts", &text);
}

#[test]
fn the_manual_and_the_help_name_the_newest_level() {
    let level = Level::NEWEST;
    let release = flotilla_core::sim::Origin::CURRENT;
    let upgrade = include_str!("../../../docs/operate/upgrade.md");
    let scenarios = include_str!("../../../docs/experiment/scenarios.md");
    let setting = flotilla::settings::OWN.iter().find(|row| row.0 == "level");
    let (_, help) = setting.expect("it is a setting");

    for (text, before, expected) in [
        (upgrade, "config set level ", format!("{level}\n")),
        (upgrade, "the newest level, ", format!("{level},")),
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
fn the_javascript_examples_are_quoted() {
    for (page, file, language) in [
        ("libraries/javascript.md", "failover.mjs", "js"),
        ("libraries/javascript.md", "race.mjs", "js"),
        ("libraries/testing.md", "lock.test.mjs", "js"),
        ("libraries/testing.md", "recipes.mjs", "js"),
        ("libraries/drawing.md", "index.html", "html"),
        ("libraries/drawing.md", "draw.mjs", "js"),
    ] {
        let code = read_example(&format!("www/library/examples/{file}"));
        check(page, file, &format!("```{language}\n{code}```\n"));
    }
}

#[test]
fn the_readmes_quote_the_first_example_and_the_tested_wasm_pack() {
    let example = read_example("www/library/examples/failover.mjs");
    for file in ["README.md", "www/library/README.md"] {
        let text = read_example(file);
        let (_, rest) = text.split_once("```js\n").expect("it has an example");
        let (code, _) = rest.split_once("```").expect("the example ends");
        assert!(example.starts_with(code), "{file} must quote failover.mjs");
    }

    let readme = read_example("README.md");
    let (_, rest) = readme.split_once("wasm-pack@").expect("it names a version");
    let (version, _) = rest.split_once('`').expect("the command ends");
    let tested = format!("WASM_PACK_VERSION: &str = \"{version}\"");
    assert!(read_example("xtask/src/install.rs").contains(&tested));
}

#[test]
fn the_rust_examples_are_quoted() {
    for (page, file) in [
        ("libraries/rust.md", "core/examples/simulated_cluster.rs"),
        (
            "contribute/host.md",
            "core/replica/examples/three_servers.rs",
        ),
    ] {
        let code = read_example(file);
        // The comment above the code says what the document says.
        let (_, code) = code.split_once("\n\n").expect("code follows the comment");
        let (code, _) = code.split_once("\n#[test]").expect("a test runs it");
        check(page, "the example", &format!("```rust\n{code}```\n"));
    }
}

fn read_example(file: &str) -> String {
    let path = format!("{}/../{file}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(path).expect("the example is part of the repository")
}
