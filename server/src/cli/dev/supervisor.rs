//! Starts, pauses and restarts the process of one server of `flotilla dev`.

use super::{DevError, SERVER_FAILED, stopped};
use crate::cli::live_view::{Act, ProcessEvents};
use crate::settings::variables;
use flotilla_replica::recording::Record;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncRead, BufReader};
use tokio::process::{Child, ChildStdin, Command};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::sleep;

const RESTART_PAUSE: Duration = Duration::from_secs(1);

pub(super) struct Supervisor {
    /// The server's settings file.
    pub path: PathBuf,
    pub set: Vec<(String, String)>,
    pub verbose: u8,
    pub node: u16,
    pub process_events: ProcessEvents,
}

pub(super) struct Server {
    process: Child,
    input: Option<ChildStdin>,
    /// Whether the process is paused. It is never paused twice, because Windows would then need two
    /// resumes.
    is_paused: bool,
    /// The last line that it logs.
    last: JoinHandle<String>,
}

impl Supervisor {
    /// Starts the server's process. It stops when its input closes, even if this process was
    /// killed.
    pub(super) fn start(&self) -> Result<Server, DevError> {
        let Supervisor {
            path, set, node, ..
        } = self;
        let program = std::env::current_exe().map_err(DevError::Process)?;
        let mut command = Command::new(program);
        command.arg("serve").arg("--config").arg(path);
        command.arg("--until-input-closes");
        command.args((0..self.verbose).map(|_| "-v"));
        // Remove inherited `FLOTILLA_*` settings, which would override the server's file.
        for name in variables() {
            command.env_remove(name);
        }
        for (name, value) in set {
            command.arg("--set").arg(format!("{name}={value}"));
        }
        // Ctrl-C must reach only this process, which stops the servers in order.
        #[cfg(unix)]
        command.process_group(0);
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::piped());

        let mut process = command.spawn().map_err(DevError::Process)?;
        if let Some(id) = process.id() {
            say!("n{node} | is process {id}");
        }
        let log = process.stderr.take().expect("it is piped");
        let last = tokio::spawn(prefix(log, *node));
        // Keep the input apart from `process`: `Child::wait` would close it, and so stop the
        // server.
        Ok(Server {
            input: process.stdin.take(),
            process,
            is_paused: false,
            last,
        })
    }

    /// Starts a server again after it was killed, unless the playground did that. Fails if it ended
    /// with an error.
    pub(super) async fn keep_running(
        self,
        mut server: Server,
        mut acts: mpsc::UnboundedReceiver<Act>,
        mut stop: watch::Receiver<bool>,
    ) -> Result<(), DevError> {
        let node = self.node;
        loop {
            let mut stays_down = false;
            let how = loop {
                tokio::select! {
                    ended = server.process.wait() => break ended.map_err(DevError::Process)?,
                    Some(act) = acts.recv(), if !stays_down => stays_down = self.act(&mut server, act),
                    () = stopped(&mut stop) => {
                        set_paused(&server.process, false);
                        drop(server.input);
                        let _ = server.process.wait().await;
                        return Ok(());
                    }
                }
            };

            self.process_events.note(node, Record::Killed);
            if !stays_down && how.code().is_some_and(is_failure) {
                let last = server.last.await.unwrap_or_default();
                let why = last.trim_start_matches("error: ").into();
                return Err(DevError::Ended { node, how, why });
            }
            say!(
                "n{node} | ended ({how}) and {}",
                if stays_down {
                    "waits for Restart"
                } else {
                    "starts again in a second"
                }
            );

            loop {
                tokio::select! {
                    () = sleep(RESTART_PAUSE), if !stays_down => break,
                    Some(act) = acts.recv() => if act == Act::Restart { break },
                    () = stopped(&mut stop) => return Ok(()),
                }
            }
            server = self.start()?;
        }
    }

    /// Carries out an action from the playground. Returns whether it killed the process.
    fn act(&self, server: &mut Server, act: Act) -> bool {
        let process = &mut server.process;
        match act {
            Act::Crash => return process.start_kill().is_ok(),
            Act::Pause if !server.is_paused && set_paused(process, true) => {
                server.is_paused = true;
                self.process_events.note(self.node, Record::Paused)
            }
            Act::Resume => {
                self.process_events.note(self.node, Record::Resumed);
                server.is_paused = false;
                set_paused(process, false);
            }
            Act::Pause | Act::Restart => {}
        }
        false
    }
}

/// Tells whether an exit code means that the server failed, rather than was killed. On Unix, a
/// killed process has no exit code. On Windows, it has the code that its killer chose.
fn is_failure(code: i32) -> bool {
    const PANICKED: i32 = 101;
    if cfg!(windows) {
        [SERVER_FAILED.into(), PANICKED].contains(&code)
    } else {
        code != 0
    }
}

/// Pauses or resumes the process. Returns whether the signal was sent.
#[cfg(unix)]
fn set_paused(process: &Child, is_paused: bool) -> bool {
    use rustix::process::{Pid, Signal, kill_process};
    let id = process.id().and_then(|id| Pid::from_raw(id as i32));
    id.is_some_and(|id| {
        kill_process(
            id,
            if is_paused {
                Signal::STOP
            } else {
                Signal::CONT
            },
        )
        .is_ok()
    })
}

/// Pauses or resumes the process. Returns whether that succeeded.
#[cfg(windows)]
#[allow(unsafe_code, reason = "the standard library can't pause a process")]
fn set_paused(process: &Child, is_paused: bool) -> bool {
    use std::os::windows::io::RawHandle;
    use std::sync::LazyLock;
    use win32job::{ExtendedLimitInfo, Job};

    #[link(name = "ntdll")]
    unsafe extern "system" {
        fn NtSuspendProcess(process: RawHandle) -> i32;
        fn NtResumeProcess(process: RawHandle) -> i32;
    }
    /// A paused server can't notice that its input closes. In this job, it is killed when this
    /// process ends.
    static JOB: LazyLock<Option<Job>> = LazyLock::new(|| {
        Job::create_with_limit_info(ExtendedLimitInfo::new().limit_kill_on_job_close()).ok()
    });

    let Some(handle) = process.raw_handle() else {
        return false;
    };
    if is_paused && let Some(job) = &*JOB {
        let _ = job.assign_process(handle as isize);
    }
    let change = if is_paused {
        NtSuspendProcess
    } else {
        NtResumeProcess
    };
    // SAFETY: the handle stays open while `process` is borrowed.
    unsafe { change(handle) == 0 }
}

/// Prints each line of a server's log after the server's name, and returns the last line.
async fn prefix(output: impl AsyncRead + Unpin, node: u16) -> String {
    let mut last = String::new();
    let mut lines = BufReader::new(output).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        say!("n{node} | {line}");
        last = line;
    }
    last
}
