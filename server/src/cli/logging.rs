//! The form of the log, of warnings and of the error that ends the program.

use crate::observability::journald::with_priority;
use crate::observability::stderr::{self, Output};
use flotilla_types::{NodeId, terminal};
use std::io::{self, IsTerminal as _, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use tracing::{Level, Metadata};
use tracing_subscriber::field::MakeExt as _;
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::fmt::format::debug_fn;

static LOGS_JSON: AtomicBool = AtomicBool::new(false);

/// Completes each formatted log line with its priority and the server's name, and prints it.
#[derive(Clone, Copy)]
struct LogWriter {
    level: Level,
    /// The value of the field `node`, if it must be added.
    node: Option<NodeId>,
}

impl MakeWriter<'_> for LogWriter {
    type Writer = LogWriter;

    fn make_writer(&self) -> LogWriter {
        *self
    }

    fn make_writer_for(&self, line: &Metadata<'_>) -> LogWriter {
        let has_node = line.fields().field("node").is_some();
        LogWriter {
            level: *line.level(),
            node: if has_node { None } else { self.node },
        }
    }
}

impl Write for LogWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(bytes);
        let line = text.trim_end();
        let line = match (self.node, line.strip_suffix('}')) {
            (Some(node), Some(fields)) if LOGS_JSON.load(Ordering::Relaxed) => {
                format!(r#"{fields},"node":"{node}"}}"#)
            }
            (Some(node), _) => format!("{line} node={node}"),
            (None, _) => line.into(),
        };
        print(self.level, line);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn print(level: Level, text: String) {
    // The reader of the output may have closed it.
    let _ = Output.write_all(with_priority(level, text + "\n").as_bytes());
}

/// Starts the log. `node` is the server that this process runs, if any.
pub fn start_log(verbose: u8, is_json: bool, node: Option<NodeId>) {
    let level = match verbose {
        0 => Level::INFO,
        1 => Level::DEBUG,
        _ => Level::TRACE,
    };
    let log = tracing_subscriber::fmt()
        .with_max_level(level)
        .with_target(false)
        .with_writer(LogWriter { level, node });
    LOGS_JSON.store(is_json, Ordering::Relaxed);

    let fields = debug_fn(|line, field, value| {
        let value = terminal::one_line(&format!("{value:?}"));
        match field.name() {
            "message" => write!(line, "{value}"),
            "event" => write!(line, "event={}", value.trim_matches('"')),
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
        log.with_ansi(wants_color && has_escape_codes())
            .fmt_fields(fields.delimited(" "))
            .init()
    }
}

/// Tells whether the standard error is a terminal that understands ANSI escape codes. Windows's
/// classic console does only after this call has enabled them.
pub(super) fn has_escape_codes() -> bool {
    let is_enabled = || anstyle_query::windows::enable_ansi_colors().unwrap_or(true);
    io::stderr().is_terminal() && (is_enabled() || anstyle_query::term_supports_ansi_color())
}

/// Prints a warning for a command without a log. It goes to the standard error, so that it doesn't
/// disturb scripts.
pub fn warn(text: &str) {
    print(
        Level::WARN,
        format!("warning: {}", terminal::one_line(text)),
    );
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
        tracing::error!(event = "fatal-error", "{text}")
    } else {
        print(Level::ERROR, format!("error: {}", terminal::message(&text)))
    }
    stderr::drain();
}
