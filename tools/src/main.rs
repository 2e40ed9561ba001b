use std::process::ExitCode;

fn main() -> ExitCode {
    flotilla_tools::main()
}
