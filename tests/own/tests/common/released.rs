//! What the releases printed with `--json`.

use serde_json::Value;
use std::fs;
use std::mem::discriminant;
use std::path::{Path, PathBuf};

pub const VERSIONS: [&str; 7] = [
    "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0",
];

/// The fields whose values may change: words for people, a time, and the way in which a trace is
/// packed.
const FREE: [&str; 9] = [
    "sentence",
    "rule",
    "source",
    "passage",
    "story",
    "not_covered",
    "warnings",
    "seconds",
    "link",
];

pub fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../released")
        .join(name)
}

/// Compares JSON output with a release's file. `found` must have all that the file has, and may
/// have further fields.
pub fn compare(name: &str, found: &Value) {
    let text = fs::read_to_string(path(name)).expect(name);
    compare_at(name, &serde_json::from_str(&text).expect(name), found);
}

fn compare_at(place: &str, released: &Value, found: &Value) {
    let Some(fields) = released.as_object().filter(|fields| !fields.is_empty()) else {
        return assert_eq!(found, released, "{place}");
    };
    for (name, released) in fields {
        let place = format!("{place}, {name}");
        let found = found.get(name).expect(&place);
        if FREE.contains(&name.as_str()) {
            assert_eq!(discriminant(found), discriminant(released), "{place}")
        } else {
            compare_at(&place, released, found)
        }
    }
}
