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

/// A command that prints a line for each process, which begins with its id and its parent's. Linux
/// needs no `ps` for that, which a small container lacks.
#[cfg(unix)]
const LIST_PROCESSES: &str = cfg_select! {
    target_os = "linux" => "cat /proc/[0-9]*/stat | sed 's/ (.*) . / /'",
    _ => "ps -A -o pid= -o ppid=",
};

/// A script that waits until its input closes, and then stops the process `$1` and its descendants,
/// which it finds with the command `$2`. It interrupts them first, so that test runners can clean
/// up. Three seconds later, it kills them and whatever they have started meanwhile.
///
/// Each process is signaled before its children. Otherwise a shell could see its child end, and run
/// its next command.
#[cfg(unix)]
const WATCHDOG: &str = r#"
    list_processes=$2
    with_descendants() {
        eval "$list_processes" | awk -v roots="$*" '
            { children[$2] = children[$2] " " $1 }
            END {
                last = split(roots, queue)
                for (first = 1; first <= last; first++) {
                    if (seen[queue[first]]++) continue
                    print queue[first]
                    count = split(children[queue[first]], list)
                    for (i = 1; i <= count; i++) queue[++last] = list[i]
                }
            }'
    }

    read line
    interrupted=$(with_descendants "$1")
    kill -s INT $interrupted
    sleep 3
    kill -s KILL $(with_descendants $interrupted)
"#;

#[cfg(unix)]
impl ProcessTree {
    pub(crate) fn spawn(mut command: Command) -> io::Result<ProcessTree> {
        let root = command.spawn()?;
        let watchdog = Command::new("/bin/sh")
            .args(["-c", WATCHDOG, "watchdog", &root.id().to_string()])
            .arg(LIST_PROCESSES)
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

    /// Runs a script until it prints a line, stops it, and returns what its processes print after
    /// that. The output ends when the last of them has ended.
    fn output_after_stop(script: &str) -> io::Result<String> {
        let mut command = Command::new("sh");
        command.args(["-c", script]).stdout(Stdio::piped());
        let mut tree = ProcessTree::spawn(command)?;
        let mut output = BufReader::new(tree.root.stdout.take().expect("it is piped"));
        assert!(output.read_line(&mut String::new())? > 0);

        drop(tree);
        io::read_to_string(output)
    }

    /// The shells ignore the interrupt because they run in the background. If one of them were
    /// killed after its child, it could go on to its next command.
    #[test]
    fn no_descendant_goes_on_after_its_child_is_killed() -> io::Result<()> {
        let script = r#"
            nest() {
                if [ "$1" = 0 ]; then echo started; sleep 60; else (nest $(($1 - 1))); fi
                echo survived
            }
            nest 100 & wait
        "#;
        assert_eq!(output_after_stop(script)?, "");
        Ok(())
    }

    #[test]
    fn a_process_that_starts_after_the_interrupt_ends_too() -> io::Result<()> {
        let script = "trap '' INT; echo started; sleep 1; (sleep 60; echo survived) & wait";
        assert_eq!(output_after_stop(script)?, "");
        Ok(())
    }

    /// The terminal sends its signals to one group, and lets only that group read.
    #[test]
    fn a_program_stays_in_the_process_group_of_its_parent() -> io::Result<()> {
        let script = cfg_select! {
            target_os = "linux" => "group() { sed 's/.*) //' /proc/$1/stat | cut -d ' ' -f 3; }",
            _ => "group() { ps -o pgid= -p $1; }",
        };
        let script = &format!("{script}; test $(group $$) -eq $(group $PPID)");
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        assert!(ProcessTree::spawn(command)?.root.wait()?.success());
        Ok(())
    }
}
