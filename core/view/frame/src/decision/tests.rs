use super::reasons::ROWS;
use super::{RECOVERY, of_case, quote_rule};

const RULES: &str = concat!(
    include_str!("../../../../raft/src/rules.rs"),
    include_str!("../../../../storage/src/rules.rs")
);

fn rule_names() -> impl Iterator<Item = &'static str> {
    let heads = RULES
        .lines()
        .filter_map(|line| line.strip_prefix("pub fn "));
    heads.filter_map(|head| head.split('(').next())
}

#[test]
fn each_reason_marks_its_own_paragraph_and_each_paragraph_has_a_reason() {
    assert!(
        ROWS.iter()
            .all(|row| rule_names().any(|name| name == row.rule))
    );
    for rule in rule_names() {
        let lines = quote_rule(RULES, rule, "");
        assert!(lines.iter().all(|line| !line.is_marked), "{rule}");
        let openings = lines
            .windows(2)
            .filter(|pair| !pair[0].text.contains("//") && pair[1].text.contains("//"));
        let mut openings = openings.map(|pair| pair[1].number).peekable();
        for row in ROWS.iter().filter(|row| row.rule == rule) {
            let name = row.name;
            let mut marked = quote_rule(RULES, rule, name);
            marked.retain(|line| line.is_marked);
            assert!(
                marked.iter().any(|line| line.text.contains(name)),
                "{rule}: {name} marks no line"
            );
            assert_eq!(Some(marked[0].number), openings.next(), "{rule}: {name}");
            let end = openings.peek().unwrap_or(&lines[lines.len() - 1].number);
            assert!(
                marked.iter().all(|line| line.number < *end),
                "{rule}: {name} marks too much"
            );
        }
        assert_eq!(openings.next(), None, "{rule} has a further reason");
    }
}

#[test]
fn each_rule_fits_the_page_and_has_a_title_there() {
    let titles = include_str!("../../../../../www/src/state/source/catalogue.ts");
    for rule in rule_names() {
        assert!(titles.contains(&format!("  {rule}: {{")), "{rule}");
        for line in quote_rule(RULES, rule, "") {
            assert!(line.text.chars().count() <= 80, "{}", line.text);
        }
    }
}

#[test]
fn line_ends_of_windows_change_no_quote() {
    let windows = Vec::from_iter(RULES.lines()).join("\r\n");
    let quote = |source| quote_rule(source, "vote", "LogBehind");
    assert_eq!(quote(&windows), quote(RULES));
}

#[test]
fn each_case_of_recovery_quotes_its_row_and_no_other() {
    let source = include_str!("../../../../storage/src/cases.rs");
    for row in flotilla_storage::cases::all() {
        let lines = quote_rule(source, RECOVERY, &of_case(row.case, String::new()).reason);
        assert!(lines[0].is_marked && lines[0].text.contains(&format!("{:?}", row.id)));
        assert!(
            lines[1..]
                .iter()
                .all(|line| line.text.starts_with("        "))
        );
        assert!(lines[lines.len() - 1].text.contains(row.source));
    }
}
