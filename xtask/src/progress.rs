//! Prints messages, and the progress of long phases between them.
//!
//! On a terminal, the progress is one line that is overwritten. In a log, it is a new line now and
//! then. In verbose mode, the programs' own output takes its place.

use std::io::{IsTerminal, stderr};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The beginning of each line of progress.
const PREFIX: &str = "  ... ";

/// The width of a line of progress. A line that wraps can't be overwritten.
const COLUMNS: usize = 72;

const INTERVAL_ON_TERMINAL: Duration = Duration::from_millis(200);
const INTERVAL_IN_LOG: Duration = Duration::from_secs(60);

/// What all threads share.
struct Console {
    is_verbose: bool,
    started_at: Instant,
    printed_at: Instant,
}

fn console() -> MutexGuard<'static, Console> {
    static CONSOLE: LazyLock<Mutex<Console>> = LazyLock::new(|| {
        Mutex::new(Console {
            is_verbose: true,
            started_at: Instant::now(),
            printed_at: Instant::now(),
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

/// Prints a message that stays.
pub(crate) fn say(message: &str) {
    let mut console = console();
    console.printed_at = Instant::now();
    if !console.is_verbose && stderr().is_terminal() {
        eprint!("{:COLUMNS$}\r", "");
    }
    eprintln!("{message}");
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
    let is_terminal = stderr().is_terminal();
    let interval = if is_terminal {
        INTERVAL_ON_TERMINAL
    } else {
        INTERVAL_IN_LOG
    };
    if console.printed_at.elapsed() < interval {
        return;
    }
    console.printed_at = Instant::now();

    // The progress of a background command has its own mark and time.
    let nested = latest
        .strip_prefix(PREFIX)
        .and_then(|rest| rest.split_once(' '));
    let latest = nested.map_or(latest, |(_, line)| line).trim();
    let seconds = console.started_at.elapsed().as_secs();
    let line = format!("{PREFIX}{}:{:02} {latest}", seconds / 60, seconds % 60);
    if is_terminal {
        eprint!(
            "{:COLUMNS$.COLUMNS$}\r",
            line.replace(char::is_control, " ")
        );
    } else {
        eprintln!("{line}");
    }
}

/// Returns the output of a background command without its progress.
pub(crate) fn messages(output: &str) -> String {
    let lines = output.lines().filter(|line| !line.starts_with(PREFIX));
    Vec::from_iter(lines).join("\n")
}
