//! The form of the log, of warnings and of the error that ends the program.

use crate::operators::output::{self, Output};
use flotilla_types::terminal;
use std::io::{self, IsTerminal as _, Write as _};
use std::sync::atomic::{AtomicBool, Ordering};
use tracing_subscriber::field::MakeExt as _;
use tracing_subscriber::fmt::format::debug_fn;

static LOGS_JSON: AtomicBool = AtomicBool::new(false);

pub fn start_log(verbose: u8, is_json: bool) {
    let level = match verbose {
        0 => tracing::Level::INFO,
        1 => tracing::Level::DEBUG,
        _ => tracing::Level::TRACE,
    };
    let log = tracing_subscriber::fmt()
        .with_max_level(level)
        .with_target(false)
        .with_writer(|| Output)
        // Otherwise the server panics when its log has no reader any more.
        .log_internal_errors(false);
    LOGS_JSON.store(is_json, Ordering::Relaxed);

    let fields = debug_fn(|line, field, value| {
        let value = terminal::one_line(&format!("{value:?}"));
        match field.name() {
            "message" => write!(line, "{value}"),
            // Quote a value with spaces, so that a parser finds its end.
            name if value.contains(' ') && !value.starts_with('"') => {
                write!(line, "{name}={value:?}")
            }
            name => write!(line, "{name}={value}"),
        }
    });

    let wants_color = std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
    if is_json {
        log.json().flatten_event(true).init()
    } else {
        log.with_ansi(wants_color && io::stderr().is_terminal())
            .fmt_fields(fields.delimited(" "))
            .init()
    }
}

/// Prints a warning for a command without a log. It goes to the standard error, so that it doesn't
/// disturb scripts.
pub fn warn(text: &str) {
    let _ = Output.write_all(format!("warning: {}\n", terminal::one_line(text)).as_bytes());
}

pub fn error(error: &anyhow::Error) {
    // Append only new causes, because Flotilla's own errors already quote theirs.
    let mut text = error.to_string();
    let causes = error.chain().skip(1).map(ToString::to_string);
    causes.for_each(|cause| {
        if !text.contains(&cause) {
            text = format!("{text}: {cause}")
        }
    });
    if LOGS_JSON.load(Ordering::Relaxed) {
        tracing::error!("{text}")
    } else {
        drop(Output.write_all(format!("error: {}\n", terminal::message(&text)).as_bytes()))
    }
    output::drain();
}
