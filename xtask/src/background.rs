//! Stages of the tests that another process of this program runs. It gives way to the others if the system can.

use std::fs::File;
use std::process::{Child, Command};
use std::{env, io};

use anyhow::{Result, ensure};

use crate::install;

pub(crate) struct Background {
    pub(crate) stages: &'static [&'static str],
    child: Child,
    output: File,
}

impl Background {
    pub(crate) fn start(stages: &'static [&'static str]) -> Result<Background> {
        let program = env::current_exe()?;
        let path = program.with_file_name(format!("{}.log", stages[0]));
        let log = File::create(&path)?;
        let mut command = Command::new(install::on_path(&["nice"]).unwrap_or(program.clone()));
        if command.get_program() != program {
            command.arg(program);
        }
        command.arg("test");
        command.args(stages.iter().flat_map(|stage| ["--only", stage]));
        Ok(Background {
            stages,
            output: File::open(path)?,
            child: command.stdout(log.try_clone()?).stderr(log).spawn()?,
        })
    }

    /// Waits for its end, and prints its output once.
    pub(crate) fn finish(&mut self) -> Result<()> {
        let status = self.child.wait()?;
        io::copy(&mut self.output, &mut io::stderr())?;
        ensure!(status.success(), "{} failed", self.stages.join(" or "));
        Ok(())
    }
}

/// It ends with a stage that fails, or it would write the same files as the next attempt.
impl Drop for Background {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}
