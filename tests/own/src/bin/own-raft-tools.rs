//! A copy of `flotilla-tools`, because Cargo builds only a package's own programs for its tests.

use std::process::ExitCode;

fn main() -> ExitCode {
    flotilla_tools::main()
}
