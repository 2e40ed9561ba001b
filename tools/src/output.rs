//! Prints text that may come from a file, with its control characters escaped. A closed pipe, as
//! after `head`, is no error.

use flotilla_core::types::terminal;

/// Like `println!`, but only the format string can end a line, and nothing controls the terminal.
macro_rules! print_line {
    () => {
        anstream::println!()
    };
    ($format:literal $($values:tt)*) => {
        anstream::println!("{}", $crate::output::escaped($format, &format!($format $($values)*)))
    };
}
pub(crate) use print_line as println;

/// Escapes `text`, which was made from `format`. If a value has added a line end, the whole text
/// becomes one line.
pub fn escaped(format: &str, text: &str) -> String {
    if text.matches('\n').count() == format.matches('\n').count() {
        terminal::lines(text)
    } else {
        terminal::one_line(text.trim_matches('\n'))
    }
}

/// Prints several lines. Each value from a file must have passed [`terminal::one_line`].
pub fn print_lines(text: &str) {
    anstream::print!("{}", terminal::lines(text));
}

/// Prints a warning to standard error, so scripts read the same output with and without it.
pub fn warn(text: &str) {
    let label = console::style("warning:").for_stderr().yellow().bold();
    anstream::eprintln!("{label} {}", terminal::message(text));
}

/// Like [`warn`], for something that needs no correction.
pub fn note(text: &str) {
    let label = console::style("note:").for_stderr().bold();
    anstream::eprintln!("{label} {}", terminal::message(text));
}

pub fn error(text: &str) {
    let label = console::style("error:").for_stderr().red().bold();
    anstream::eprintln!("{label} {}", terminal::message(text));
}
