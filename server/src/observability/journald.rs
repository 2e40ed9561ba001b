//! Priority prefixes for systemd's journal, which otherwise files every line as `info`. See
//! sd-daemon(3), and `$JOURNAL_STREAM` in systemd.exec(5).

use std::sync::LazyLock;
use tracing::Level;

static IS_CONNECTED: LazyLock<bool> = LazyLock::new(is_connected);

/// Prefixes each line of `text` with its syslog priority, if standard error is the journal.
pub fn with_priority(level: Level, text: String) -> String {
    if !*IS_CONNECTED {
        return text;
    }
    let prefix = match level {
        Level::ERROR => "<3>",
        Level::WARN => "<4>",
        Level::INFO => "<6>",
        _ => "<7>",
    };
    let lines = text.split_inclusive('\n');
    lines.flat_map(|line| [prefix, line]).collect()
}

/// Tells whether `JOURNAL_STREAM` names standard error. A process also inherits the variable if its
/// output is redirected.
#[cfg(unix)]
fn is_connected() -> bool {
    rustix::fs::fstat(std::io::stderr()).is_ok_and(|stat| {
        std::env::var("JOURNAL_STREAM") == Ok(format!("{}:{}", stat.st_dev, stat.st_ino))
    })
}

#[cfg(not(unix))]
fn is_connected() -> bool {
    false
}
