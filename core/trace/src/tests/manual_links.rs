//! The manual has the passages to which failures link.

use crate::rules;

/// Returns the anchor that GitHub and the site give to a line, if it is a heading.
fn anchor(line: &str) -> Option<String> {
    let heading = line.strip_prefix('#')?.trim_start_matches(['#', ' ']);
    let mut anchor = heading.to_lowercase().replace(' ', "-");
    anchor.retain(|c| c.is_alphanumeric() || c == '-');
    Some(anchor)
}

#[test]
fn each_rule_names_a_heading_of_its_chapter() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs");
    for rule in rules::ALL {
        let path = format!("{folder}/{}.md", rule.chapter);
        let text = std::fs::read_to_string(&path).expect(&path);
        let mut anchors = text.lines().filter_map(anchor);
        assert!(anchors.any(|anchor| anchor == rule.anchor), "{rule:?}");
    }
}
