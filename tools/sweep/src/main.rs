//! `flotilla-tools` under the name that it has in releases 0.1.0 and 0.2.0.

use std::process::ExitCode;

fn main() -> ExitCode {
    flotilla_tools::main()
}
