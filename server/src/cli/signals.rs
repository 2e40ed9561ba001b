//! Handles the signals that stop a server.

use std::io::{self, Read as _};
use std::thread;
use tokio::sync::watch;

/// Returns a flag that becomes true after Ctrl-C or SIGTERM. These signals have a thread of their
/// own, because a server may use more than one runtime.
pub fn stop_on_signal(or_input_closes: bool) -> io::Result<watch::Receiver<bool>> {
    let (stop, stopped) = watch::channel(false);
    let runtime = crate::runtime()?;

    if or_input_closes {
        let stop = stop.clone();
        thread::spawn(move || {
            let mut input = io::stdin().lock();
            while input.read(&mut [0; 64]).is_ok_and(|read| read > 0) {}
            let _ = stop.send(true);
        });
    }

    thread::spawn(move || {
        runtime.block_on(async {
            if signal().await.is_ok() {
                let _ = stop.send(true);
            }
            // A second signal ends the process at once, with the shell's exit code for Ctrl-C.
            if signal().await.is_ok() {
                std::process::exit(130);
            }
        });
    });
    Ok(stopped)
}

#[cfg(unix)]
async fn signal() -> io::Result<()> {
    use tokio::signal::unix::{SignalKind, signal};
    let mut terminate = signal(SignalKind::terminate())?;
    tokio::select! {
        result = tokio::signal::ctrl_c() => result,
        _ = terminate.recv() => Ok(()),
    }
}

#[cfg(not(unix))]
async fn signal() -> io::Result<()> {
    tokio::signal::ctrl_c().await
}

/// Ignores SIGHUP, so that neither a request to reload nor a closed terminal ends the server.
#[cfg(unix)]
pub fn ignore_hangup() -> io::Result<()> {
    use tokio::signal::unix::{SignalKind, signal};
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_io()
        .build()?;
    // Tokio never removes a handler, so registering one and dropping its stream is enough.
    runtime.block_on(async { signal(SignalKind::hangup()).map(drop) })
}

#[cfg(not(unix))]
pub fn ignore_hangup() -> io::Result<()> {
    Ok(())
}
