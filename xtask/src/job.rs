//! Runs another program, and collects its output.

use std::env;
use std::io::{self, BufRead, BufReader};
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use xshell::Cmd;

use crate::process_tree::ProcessTree;
use crate::{install, progress};

/// How often the progress of a silent program is updated.
const TICK: Duration = Duration::from_millis(250);

/// A running program. It is stopped on drop, or it would write the same files as the next attempt.
pub(crate) struct Job {
    command: String,
    process: ProcessTree,
    /// The lines of both outputs, in the order in which they were printed.
    lines: Receiver<String>,
}

/// Announces a phase, runs its command to the end, and returns the output.
pub(crate) fn run(phase: &str, command: Cmd<'_>) -> Result<String> {
    progress::say(phase);
    if !progress::is_verbose() {
        // Take the line for the progress before the program can print a prompt there.
        progress::show("");
    }
    Job::start(command.to_string(), command.into())?.finish(progress::show)
}

impl Job {
    /// Starts a command of this program, at a low priority if the system has `nice`.
    pub(crate) fn in_background(args: &[&str]) -> Result<Job> {
        let program = env::current_exe()?;
        // Use `nice` only on Unix. On Windows, it would be part of Git's emulation of Unix.
        let nice = if cfg!(unix) {
            install::on_path(&["nice"])
        } else {
            None
        };
        let mut command = Command::new(nice.unwrap_or(program.clone()));
        if command.get_program() != program {
            command.arg(program);
        }
        command.args(args);
        Job::start(format!("cargo xtask {}", args.join(" ")), command)
    }

    fn start(text: String, mut command: Command) -> Result<Job> {
        let (reader, writer) = io::pipe()?;
        command.stdout(writer.try_clone()?).stderr(writer);
        command.stdin(Stdio::null());
        let process =
            ProcessTree::spawn(command).with_context(|| format!("can't start `{text}`"))?;

        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            for line in BufReader::new(reader).split(b'\n').map_while(Result::ok) {
                let _ = sender.send(String::from_utf8_lossy(&line).trim_end().to_owned());
            }
        });
        Ok(Job {
            command: text,
            process,
            lines,
        })
    }

    /// Waits for the end, and returns the output. Meanwhile, it passes the latest line to
    /// `on_progress`. It prints the output if the program fails, or in verbose mode.
    pub(crate) fn finish(mut self, on_progress: fn(&str)) -> Result<String> {
        let is_verbose = progress::is_verbose();
        if is_verbose {
            progress::say(&format!("$ {}", self.command));
        }

        let mut output = String::new();
        loop {
            // Don't wait for the pipe to close, because a leaked process can hold it open.
            let has_ended = self.process.root.try_wait()?.is_some();
            match self.lines.recv_timeout(TICK) {
                Ok(line) if is_verbose => {
                    progress::say(&line);
                    output += &format!("{line}\n");
                }
                Ok(line) => output += &format!("{line}\n"),
                Err(RecvTimeoutError::Timeout) if !has_ended => {}
                Err(_) => break,
            }
            if !is_verbose {
                on_progress(output.trim_end().lines().next_back().unwrap_or_default());
            }
        }

        progress::hide();
        let status = self.process.root.wait()?;
        if !status.success() {
            progress::say_unless_verbose(output.trim_end());
            bail!("`{}` failed ({status})", self.command);
        }
        Ok(output)
    }
}

#[cfg(all(test, unix))]
mod tests {
    use xshell::{Shell, cmd};

    use super::{Result, run};

    #[test]
    fn both_outputs_are_collected_in_their_order_and_a_failure_is_an_error() -> Result<()> {
        let sh = Shell::new()?;
        let script = r"echo one; printf 'two \377\n' >&2; printf three";
        let output = run("Printing", cmd!(sh, "sh -c {script}"))?;
        assert_eq!(output, "one\ntwo \u{fffd}\nthree\n");

        let error = run("Failing", cmd!(sh, "sh -c 'exit 3'")).expect_err("it fails");
        assert!(error.to_string().ends_with("failed (exit status: 3)"));
        Ok(())
    }
}
