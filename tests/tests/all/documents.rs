//! What documents say of the code is what the code says.

use expect_test::expect_file;
use flotilla_core::redis::COMMANDS;
use flotilla_core::sim::{Action, Field, Verb};
use flotilla_core::storage::cases::{self, Row};

/// Compares the part of a document between two comments with what the code says; `UPDATE_EXPECT=1`
/// writes it.
fn check(document: &str, (begin, end): (&str, &str), table: &str) {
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
            verb.about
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

#[test]
fn every_command_is_documented() {
    let mut text = String::new();
    for family in COMMANDS.chunk_by(|one, next| one.family == next.family) {
        text += &format!(
            "### {:?}\n\n| command | | level |\n|---|---|--:|\n",
            family[0].family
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
                row.summary,
                row.level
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

#[test]
fn both_hosts_are_quoted() {
    for name in ["three_servers.rs", "one_server.rs"] {
        let path = format!("core/replica/examples/{name}");
        let code = std::fs::read_to_string(format!("{}/../{path}", env!("CARGO_MANIFEST_DIR")));
        let code = code.expect("the example is part of the repository");
        // The comment above the code says what the document says.
        let (_, code) = code.split_once("\n\n").expect("code follows the comment");
        let place = (
            &*format!("<!-- Quoted from {path}"),
            &*format!("<!-- End of {name}. -->"),
        );
        check("docs/host.md", place, &format!("```rust\n{code}```\n"));
    }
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
