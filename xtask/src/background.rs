//! Runs a command of this program in another process, at a low priority if the system has `nice`.

use std::fs::File;
use std::process::{Child, Command};
use std::{env, io};

use anyhow::{Result, ensure};

use crate::install;

pub(crate) struct Background {
    command: String,
    child: Child,
    output: File,
}

impl Background {
    /// Starts the command. Its output goes to `NAME.log`, beside this program.
    pub(crate) fn start(name: &str, args: &[&str]) -> Result<Background> {
        let program = env::current_exe()?;
        let path = program.with_file_name(format!("{name}.log"));
        let log = File::create(&path)?;
        // Use `nice` only on Unix. That of Git for Windows runs the command as its child, which
        // `drop` would not kill.
        let nice = install::on_path(&["nice"]).filter(|_| cfg!(unix));
        let mut command = Command::new(nice.unwrap_or(program.clone()));
        if command.get_program() != program {
            command.arg(program);
        }
        command.args(args);
        Ok(Background {
            command: args.join(" "),
            output: File::open(path)?,
            child: command.stdout(log.try_clone()?).stderr(log).spawn()?,
        })
    }

    /// Waits for its end, and prints its output once.
    pub(crate) fn finish(&mut self) -> Result<()> {
        let status = self.child.wait()?;
        io::copy(&mut self.output, &mut io::stderr())?;
        ensure!(status.success(), "`cargo xtask {}` failed", self.command);
        Ok(())
    }

    /// Waits for its end, and prints its output only if it has failed.
    pub(crate) fn finish_quietly(&mut self) -> Result<()> {
        match self.child.wait()?.success() {
            true => Ok(()),
            false => self.finish(),
        }
    }
}

/// Kills the process when a stage fails, or it would write the same files as the next attempt.
impl Drop for Background {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}
