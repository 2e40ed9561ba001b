//! Prints messages, and the progress of long phases between them.
//!
//! On a terminal, the progress is one line that is overwritten. It is above the cursor, so it never
//! erases a program's prompt for a passphrase. In a log, it is a new line now and then. In verbose
//! mode, the programs' own output takes its place.

use std::env;
use std::io::{IsTerminal, stderr};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The beginning of each line of progress.
const PREFIX: &str = "  ... ";

// ANSI escape sequences. A line that wraps can't be overwritten, so the terminal is told to clip
// the progress: only it knows its own width, and that of each character.
const ERASE_LINE_ABOVE: &str = "\x1b[A\r\x1b[K";
const SAVE_CURSOR: &str = "\x1b7";
const RESTORE_CURSOR: &str = "\x1b8";
const WRAP_OFF: &str = "\x1b[?7l";
const WRAP_ON: &str = "\x1b[?7h";

const INTERVAL_ON_TERMINAL: Duration = Duration::from_millis(200);
const INTERVAL_IN_LOG: Duration = Duration::from_secs(60);

/// What all threads share.
struct Console {
    is_verbose: bool,
    started_at: Instant,
    printed_at: Instant,
    /// Whether the line above the cursor shows the progress.
    shows_progress: bool,
}

impl Console {
    fn erase_progress(&mut self) {
        if self.shows_progress {
            eprint!("{ERASE_LINE_ABOVE}");
            self.shows_progress = false;
        }
    }
}

fn console() -> MutexGuard<'static, Console> {
    static CONSOLE: LazyLock<Mutex<Console>> = LazyLock::new(|| {
        Mutex::new(Console {
            is_verbose: true,
            started_at: Instant::now(),
            printed_at: Instant::now(),
            shows_progress: false,
        })
    });
    CONSOLE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Chooses whether all output of other programs is printed, which is the default.
pub(crate) fn set_verbose(is_verbose: bool) {
    console().is_verbose = is_verbose;
}

pub(crate) fn is_verbose() -> bool {
    console().is_verbose
}

/// Tells whether standard error is a terminal that understands escape sequences. Windows's
/// classic console does only after this call has enabled them.
fn is_terminal() -> bool {
    let is_enabled = || anstyle_query::windows::enable_ansi_colors().unwrap_or(true);
    let has_escape_codes = || env::var_os("TERM").map_or_else(is_enabled, |name| name != "dumb");
    stderr().is_terminal() && has_escape_codes()
}

/// Prints a message that stays.
pub(crate) fn say(message: &str) {
    let mut console = console();
    console.printed_at = Instant::now();
    console.erase_progress();
    eprintln!("{message}");
}

/// Removes the progress from the terminal, so that anything may print.
pub(crate) fn hide() {
    console().erase_progress();
}

/// Prints a part of a program's output, which verbose mode has printed already.
pub(crate) fn say_unless_verbose(output: &str) {
    if !is_verbose() && !output.is_empty() {
        say(output);
    }
}

/// Shows the time since this command began, and the latest line of a program.
pub(crate) fn show(latest: &str) {
    let mut console = console();
    let is_terminal = is_terminal();
    let interval = if is_terminal {
        INTERVAL_ON_TERMINAL
    } else {
        INTERVAL_IN_LOG
    };
    let needs_line = is_terminal && !console.shows_progress;
    if !needs_line && console.printed_at.elapsed() < interval {
        return;
    }
    console.printed_at = Instant::now();

    let latest = activity(latest);
    let seconds = console.started_at.elapsed().as_secs();
    let line = format!("{PREFIX}{}:{:02} {latest}", seconds / 60, seconds % 60);
    if is_terminal {
        let line = line.replace(char::is_control, " ");
        if needs_line {
            eprintln!();
            console.shows_progress = true;
        }
        // Print it in one write, so that Ctrl-C can't leave wrapping off.
        let clipped =
            format!("{SAVE_CURSOR}{ERASE_LINE_ABOVE}{WRAP_OFF}{line}{WRAP_ON}{RESTORE_CURSOR}");
        eprint!("{clipped}");
    } else {
        eprintln!("{line}");
    }
}

/// Returns a line of output without a background command's own prefix and time, and without the
/// path that Cargo prints after a package.
fn activity(line: &str) -> &str {
    let nested = line
        .strip_prefix(PREFIX)
        .and_then(|rest| rest.split_once(' '));
    let line = nested.map_or(line, |(_, line)| line).trim();
    match line.split_once(' ') {
        Some(("Compiling" | "Checking" | "Documenting", _)) => {
            line.split_once(" (").map_or(line, |(package, _)| package)
        }
        _ => line,
    }
}

/// Returns the output of a background command without its progress.
pub(crate) fn messages(output: &str) -> String {
    let lines = output.lines().filter(|line| !line.starts_with(PREFIX));
    Vec::from_iter(lines).join("\n")
}

#[cfg(test)]
mod tests {
    use super::activity;

    #[test]
    fn the_progress_names_a_package_without_its_path() {
        for (line, shown) in [
            ("   Compiling a v1.0.0 (/文档 (2)/a)", "Compiling a v1.0.0"),
            (r"  ... 1:05 Checking a v1.0.0 (C:\a)", "Checking a v1.0.0"),
            ("PASS [0.1s] (3/20) a", "PASS [0.1s] (3/20) a"),
        ] {
            assert_eq!(activity(line), shown);
        }
    }
}
