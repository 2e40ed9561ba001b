//! A program and all the processes that it starts. They end together, and with this process,
//! however it ends.
//!
//! No signal handler could promise that, because a process may be killed. On Unix, a shell in the
//! program's process group waits for a pipe from this process to close, and then kills the group.
//! On Windows, the system kills the processes of a job when its handle closes.

use std::io::{self, PipeReader};
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::sync::{Mutex, PoisonError};

pub use system::TempDirectory;

/// Lets one thread spawn at a time. macOS can't create a pipe and mark it close-on-exec atomically,
/// so another thread's child could inherit it.
static SPAWNING: Mutex<()> = Mutex::new(());

pub struct ProcessTree {
    child: Child,
    group: Option<system::Group>,
}

impl ProcessTree {
    /// Starts the program. Both of its output streams go into one pipe, which keeps their order.
    pub fn spawn(mut command: Command) -> io::Result<(ProcessTree, ChildStdin, PipeReader)> {
        let _guard = SPAWNING.lock().unwrap_or_else(PoisonError::into_inner);
        let (output, writer) = io::pipe()?;
        command
            .stdin(Stdio::piped())
            .stdout(writer.try_clone()?)
            .stderr(writer);
        let (group, mut child) = system::Group::spawn(command)?;
        let input = child.stdin.take().expect("it is piped");
        let group = Some(group);
        Ok((ProcessTree { child, group }, input, output))
    }

    /// Returns the exit status, or `None` while the program runs.
    pub fn status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }

    pub fn kill(&mut self) {
        self.group = None;
        // Dropping the group has killed its members, but the program may have left it. These two
        // calls fail only if the program has ended already.
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        self.kill();
    }
}

#[cfg(unix)]
mod system {
    use std::ffi::OsStr;
    use std::io;
    use std::os::unix::process::CommandExt;
    use std::path::Path;
    use std::process::{Child, Command, Stdio};
    use tempfile::TempDir;

    /// A shell that runs a script when it is dropped, or when this process has ended.
    struct CleanupShell(Child);

    impl CleanupShell {
        /// Starts the shell in a process group of its own, so Ctrl C does not reach it.
        fn new(script: &str, argument: &OsStr) -> io::Result<CleanupShell> {
            let mut shell = Command::new("/bin/sh");
            shell
                .args(["-c", &format!("read line; {script}"), "test-raft"])
                .arg(argument);
            shell
                .stdin(Stdio::piped())
                .stdout(Stdio::null())
                .stderr(Stdio::null());
            shell.process_group(0).spawn().map(CleanupShell)
        }
    }

    impl Drop for CleanupShell {
        fn drop(&mut self) {
            // `wait` closes the shell's input, which ends its `read` and so runs the script.
            drop(self.0.wait());
        }
    }

    pub struct Group {
        _killer: CleanupShell,
    }

    impl Group {
        pub fn spawn(mut command: Command) -> io::Result<(Group, Child)> {
            let killer = CleanupShell::new("kill -s KILL 0", OsStr::new(""))?;
            let child = command.process_group(killer.0.id().cast_signed()).spawn()?;
            Ok((Group { _killer: killer }, child))
        }
    }

    /// A temporary directory that is also removed after Ctrl C.
    pub struct TempDirectory {
        dir: TempDir,
        _remover: CleanupShell,
    }

    impl TempDirectory {
        pub fn new() -> io::Result<TempDirectory> {
            let dir = TempDir::with_prefix("test-raft-")?;
            // Try twice, because a program may still write to the directory for a moment.
            let script = r#"rm -rf "$1" || { sleep 1; rm -rf "$1"; }"#;
            let _remover = CleanupShell::new(script, dir.path().as_os_str())?;
            Ok(TempDirectory { dir, _remover })
        }

        pub fn path(&self) -> &Path {
            self.dir.path()
        }
    }
}

#[cfg(windows)]
mod system {
    use std::io;
    use std::os::windows::io::AsRawHandle;
    use std::path::Path;
    use std::process::{Child, Command};
    use std::sync::OnceLock;
    use tempfile::TempDir;
    use win32job::{ExtendedLimitInfo, Job};

    /// The job of this process. It catches the children that a program starts before the program is
    /// assigned to its own job.
    static ROOT_JOB: OnceLock<Option<Job>> = OnceLock::new();

    fn job() -> io::Result<Job> {
        let mut limits = ExtendedLimitInfo::new();
        limits.limit_kill_on_job_close();
        Job::create_with_limit_info(&limits).map_err(io::Error::other)
    }

    pub struct Group {
        _job: Job,
    }

    impl Group {
        pub fn spawn(mut command: Command) -> io::Result<(Group, Child)> {
            ROOT_JOB.get_or_init(|| {
                job()
                    .ok()
                    .filter(|job| job.assign_current_process().is_ok())
            });
            let job = job()?;
            let child = command.spawn()?;
            // This fails if the program has exited already, which is reported when its output is
            // read.
            drop(job.assign_process(child.as_raw_handle() as isize));
            Ok((Group { _job: job }, child))
        }
    }

    pub struct TempDirectory(TempDir);

    impl TempDirectory {
        pub fn new() -> io::Result<TempDirectory> {
            TempDir::with_prefix("test-raft-").map(TempDirectory)
        }

        pub fn path(&self) -> &Path {
            self.0.path()
        }
    }
}
