//! Ends a program together with the processes that it has started.

use std::io;
#[cfg(unix)]
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

/// A running program and its descendants, which are stopped on drop. On Unix, they also stop if
/// this process is killed.
pub(crate) struct ProcessTree {
    pub(crate) root: Child,
    /// A shell that leads the program's process group, and stops the group when its input closes.
    #[cfg(unix)]
    watchdog: Child,
}

#[cfg(unix)]
impl ProcessTree {
    pub(crate) fn spawn(mut command: Command) -> io::Result<ProcessTree> {
        // Interrupt first, so that test runners can stop their own process groups.
        let script = "trap '' INT; read line; kill -s INT 0; sleep 3; kill -s KILL 0";
        let watchdog = Command::new("/bin/sh")
            .args(["-c", script])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn()?;

        let root = command.process_group(watchdog.id().cast_signed()).spawn()?;
        Ok(ProcessTree { root, watchdog })
    }

    fn stop(&mut self) {
        self.watchdog.stdin = None;
    }
}

#[cfg(windows)]
impl ProcessTree {
    pub(crate) fn spawn(mut command: Command) -> io::Result<ProcessTree> {
        command.spawn().map(|root| ProcessTree { root })
    }

    fn stop(&mut self) {
        if matches!(self.root.try_wait(), Ok(None)) {
            let _ = Command::new("taskkill")
                .args(["/T", "/F", "/PID", &self.root.id().to_string()])
                .stdout(Stdio::null())
                .status();
        }
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        self.stop();
        let _ = self.root.wait();
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::io::{BufRead, BufReader};

    use super::{Command, ProcessTree, Stdio, io};

    #[test]
    fn a_grandchild_ends_with_the_tree() -> io::Result<()> {
        let script = "(echo started; sleep 60; echo survived) & wait";
        let mut command = Command::new("sh");
        command.args(["-c", script]).stdout(Stdio::piped());
        let mut tree = ProcessTree::spawn(command)?;
        let mut lines = BufReader::new(tree.root.stdout.take().expect("it is piped")).lines();
        assert_eq!(lines.next().transpose()?.as_deref(), Some("started"));

        drop(tree);
        assert_eq!(lines.next().transpose()?, None);
        Ok(())
    }
}
