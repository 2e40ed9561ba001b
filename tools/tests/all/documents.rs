//! The manual has the program's own help.

#[path = "../../../tests/tests/common/generated.rs"]
mod generated;
#[path = "../../../tests/tests/common/help.rs"]
mod help;

#[test]
fn the_help_is_in_the_reference() {
    let help = help::of(env!("CARGO_BIN_EXE_flotilla-tools"), &["flotilla-tools"]);
    generated::check("reference/flotilla-tools.md", "the help", &help);
}
