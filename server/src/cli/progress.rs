//! Shows how far long work has come, on the standard error.

use super::logging::has_escape_codes;
use std::io::{self, Write as _};
use std::time::{Duration, Instant};

pub struct Progress {
    /// When it next prints.
    due: Instant,
    /// Whether a line of progress is on the terminal, to be erased with `\r\x1b[K`.
    has_open_line: bool,
}

impl Progress {
    pub fn new() -> Progress {
        Progress {
            due: Instant::now() + Duration::from_secs(1),
            has_open_line: false,
        }
    }

    /// Prints a line of progress if one is due.
    pub fn show(&mut self, text: impl FnOnce() -> String) {
        if Instant::now() >= self.due {
            self.has_open_line = has_escape_codes();
            let (line, pause_ms) = if self.has_open_line {
                (format!("\r\x1b[K{}", text()), 200)
            } else {
                (text() + "\n", 2_000)
            };
            let _ = io::stderr().write_all(line.as_bytes());
            self.due = Instant::now() + Duration::from_millis(pause_ms);
        }
    }

    /// Shows the progress in megabytes. `total` may be an underestimate.
    pub fn show_bytes(&mut self, doing: &str, bytes: u64, total: u64) {
        self.show(|| {
            format!(
                "{doing}: {} of {} MB",
                bytes / 1_000_000,
                total.max(bytes) / 1_000_000
            )
        });
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.has_open_line {
            let _ = io::stderr().write_all(b"\r\x1b[K");
        }
    }
}
