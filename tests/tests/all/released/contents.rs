//! Each released scenario and link still has its actions, steps, questions and answers after it is
//! opened and saved again. `tests/released/README.md` describes the list of them.

use super::read;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::read::DeflateDecoder;
use flotilla_core::view::Session;
use serde_json::Value;
use std::io;

const SCENARIOS: usize = 817;

/// The parts of a scenario file, each with the word that begins its lines in the list.
const PARTS: [(&str, &str); 8] = [
    ("actions", "action"),
    ("expect", "expect"),
    ("rules", "rules"),
    ("steps", "step"),
    ("what_if", "what-if"),
    ("exercise", "exercise"),
    ("questions", "question"),
    ("answer", "answer"),
];

/// These fields come first in a line, and the others follow by name.
const LEADING_FIELDS: [&str; 4] = ["title", "at", "do", "ask"];

/// Lists the names of all released scenarios and links.
pub(super) fn names() -> Vec<String> {
    let list = read("contents/scenarios.txt");
    let names = list.lines().filter_map(|line| line.strip_prefix("file "));
    let names = Vec::from_iter(names.map(String::from));
    assert_eq!(names.len(), SCENARIOS);
    names
}

/// Reads a scenario file, or unpacks the link at `FILE#POINTER`, where the pointer is JSON's.
pub(super) fn scenario(name: &str) -> String {
    match name.split_once('#') {
        Some((file, pointer)) => link(file, pointer).unwrap_or_else(|| panic!("{name} is no link")),
        None => read(name),
    }
}

fn link(file: &str, pointer: &str) -> Option<String> {
    let json: Value = read(file).parse().ok()?;
    let (_, fragment) = json.pointer(pointer)?.as_str()?.split_once("#s1=")?;
    let packed = URL_SAFE_NO_PAD.decode(fragment.split('&').next()?).ok()?;
    io::read_to_string(DeflateDecoder::new(&*packed)).ok()
}

/// Opens a scenario, saves it, and lists what the saved file has. That file must open too.
fn contents(name: &str) -> Vec<String> {
    let open = |text: &str| Session::parse(text).unwrap_or_else(|error| panic!("{name}: {error}"));
    let saved = open(&scenario(name)).toml();
    assert_eq!(open(&saved).toml(), saved, "{name}");
    let saved: Value = toml::from_str(&saved).expect(name);

    let mut lines = Vec::new();
    for (part, word) in PARTS {
        let rows = match saved.get(part) {
            Some(Value::Array(rows)) => rows.iter().collect(),
            table => Vec::from_iter(table),
        };
        lines.extend(
            rows.into_iter()
                .map(|row| format!("{word} {}", fields(row))),
        );
    }
    lines
}

fn fields(row: &Value) -> String {
    let mut row = row.clone();
    row.sort_all_objects();
    let mut fields = Vec::from_iter(row.as_object().expect("it is a table"));
    fields.sort_by_key(|(name, _)| {
        let place = LEADING_FIELDS.iter().position(|leading| leading == name);
        place.unwrap_or(LEADING_FIELDS.len())
    });
    Vec::from_iter(fields.iter().map(|(name, value)| format!("{name}={value}"))).join(" ")
}

#[test]
fn every_scenario_keeps_its_actions_steps_questions_and_answers() {
    let mut compared = 0;
    for paragraph in read("contents/scenarios.txt").split("\n\n") {
        let (names, listed): (Vec<&str>, Vec<&str>) = paragraph
            .lines()
            .partition(|line| line.starts_with("file "));
        for name in names.iter().filter_map(|line| line.strip_prefix("file ")) {
            let found = contents(name);
            for (found, listed) in found.iter().zip(&listed) {
                assert_eq!(found, listed, "{name}");
            }
            assert_eq!(found.len(), listed.len(), "{name}");
            compared += 1;
        }
    }
    assert_eq!(compared, SCENARIOS);
}
