//! Ends a program together with the processes that it has started.

use std::io;
#[cfg(unix)]
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

/// A running program and its descendants, which are stopped on drop. On Unix, they also stop if
/// this process is killed.
///
/// They stay in this process's group, so they can ask for a passphrase on the terminal, and Ctrl-C
/// and Ctrl-Z reach them.
pub(crate) struct ProcessTree {
    pub(crate) root: Child,
    /// A shell that runs [`WATCHDOG`].
    #[cfg(unix)]
    watchdog: Child,
}

/// A script that waits until its input closes, and then stops the process `$1` and its descendants.
/// It interrupts them first, so that test runners can clean up.
#[cfg(unix)]
const WATCHDOG: &str = r#"
    read line
    descendants=$(ps -A -o pid= -o ppid= | awk -v root="$1" '
        { parent[$1] = $2 }
        END {
            for (pid in parent) {
                for (up = parent[pid]; up > 1 && up != root && up in parent; up = parent[up]);
                if (up == root) print pid
            }
        }')
    kill -s INT "$1" $descendants
    sleep 3
    kill -s KILL "$1" $descendants
"#;

#[cfg(unix)]
impl ProcessTree {
    pub(crate) fn spawn(mut command: Command) -> io::Result<ProcessTree> {
        let root = command.spawn()?;
        let watchdog = Command::new("/bin/sh")
            .args(["-c", WATCHDOG, "watchdog", &root.id().to_string()])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            // In a group of its own, it outlives the signal that ends this process.
            .process_group(0)
            .spawn()?;
        Ok(ProcessTree { root, watchdog })
    }

    fn stop(&mut self) {
        if matches!(self.root.try_wait(), Ok(None)) {
            self.watchdog.stdin = None;
        } else {
            // The program has ended, so another process may get its id.
            let _ = self.watchdog.kill();
            let _ = self.watchdog.wait();
        }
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

    /// The terminal sends its signals to one group, and lets only that group read.
    #[test]
    fn a_program_stays_in_the_process_group_of_its_parent() -> io::Result<()> {
        let script = "test $(ps -o pgid= -p $$) = $(ps -o pgid= -p $PPID)";
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        assert!(ProcessTree::spawn(command)?.root.wait()?.success());
        Ok(())
    }
}
