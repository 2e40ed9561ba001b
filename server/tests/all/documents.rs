//! The manual has the program's own help, settings and metrics.

#[path = "../../../tests/tests/common/generated.rs"]
mod generated;
#[path = "../../../tests/tests/common/help.rs"]
mod help;

use crate::common::{output, program, servers};
use crate::monitoring::get;
use anyhow::Result;
use flotilla_soak::cluster::{free_ports, wait_for};
use flotilla_types::{SettingKind, units};
use generated::check;

#[test]
fn the_help_is_in_the_reference() {
    let help = help::of(env!("CARGO_BIN_EXE_flotilla"), &["flotilla"]);
    check("reference/flotilla.md", "the help", &help);
}

fn with_units(sizes: &str) -> String {
    let words = sizes
        .split(' ')
        .map(|word| units::typed(SettingKind::Bytes, word));
    Vec::from_iter(words).join(" ")
}

/// `flotilla settings` prints paragraphs of TOML. The last line of each names a table or a setting.
#[test]
fn every_setting_is_documented() -> Result<()> {
    let listed = output(program().arg("settings"))?;

    let mut text = String::from("## General\n\n| setting | meaning |\n|---|---|\n");
    let mut table = "";
    for paragraph in listed.trim_end().split("\n\n").skip(1) {
        let lines = paragraph
            .lines()
            .map(|line| line.trim_start_matches(['#', ' ']));
        text += &match Vec::from_iter(lines)[..] {
            [about, header] if header.starts_with('[') => {
                table = header.trim_matches(['[', ']']);
                let head = "| setting | default | range | meaning |\n|---|---|---|---|";
                format!("\n## `{header}`\n\n{about}\n\n{head}\n")
            }
            [about, name] => format!("| `{}` | {about} |\n", name.trim_end_matches(" =")),
            [about, range, setting] => {
                let (name, default) = setting.split_once(" =").expect("it has a default");
                let default = default.trim();
                let default = match default.trim_matches('"') {
                    _ if default.is_empty() => "unset",
                    "" => default,
                    unquoted => unquoted,
                };
                let [default, range] = match range.strip_suffix(" bytes") {
                    Some(range) => [default, range].map(with_units),
                    None => [default, range].map(String::from),
                };
                format!("| `{table}.{name}` | `{default}` | {range} | {about} |\n")
            }
            _ => panic!("this is neither a table nor a setting: {paragraph}"),
        };
    }

    check("reference/settings.md", "the settings", &text);
    Ok(())
}

#[test]
fn every_metric_is_documented() -> Result<()> {
    let port = free_ports(1)[0];
    let _running = servers(1, &[&format!("http=:{port}")])?;
    let metrics = wait_for("the metrics of a started server", || {
        let text = get(port, "/metrics").ok()?;
        text.contains("\nflotilla_ready 1").then_some(text)
    })?;

    let described = |prefix: &'static str| {
        let lines = metrics.lines();
        lines.filter_map(move |line| line.strip_prefix(prefix)?.split_once(' '))
    };
    let mut text = String::from("| metric | type | meaning |\n|---|---|---|\n");
    for ((name, help), (_, kind)) in described("# HELP ").zip(described("# TYPE ")) {
        text += &format!("| `{name}` | {kind} | {help} |\n");
    }
    check("reference/metrics.md", "the metrics", &text);
    Ok(())
}
