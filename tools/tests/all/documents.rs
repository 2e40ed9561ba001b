//! The manual has the program's own help.

#[path = "../../../tests/tests/common/generated.rs"]
mod generated;
#[path = "../../../tests/tests/common/help.rs"]
mod help;

#[test]
fn the_help_is_in_the_reference() {
    let help = help::of(env!("CARGO_BIN_EXE_flotilla-tools"), &["flotilla-tools"]);

    // `checks.md` describes the modes.
    let modes = "\n\n          Possible values:\n          - calm:";
    let (before, rest) = help.split_once(modes).expect("--mode lists the modes");
    let (_, after) = rest.split_once("\n\n").expect("other options follow");
    let help = format!("{before}\n\n{after}");
    generated::check("reference/flotilla-tools.md", "the help", &help);
}
