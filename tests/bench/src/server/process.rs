//! Processes, and what they use, as Linux reports it.

use anyhow::{Context, Result};
use std::fs;
use std::process::{self, Command, Stdio};
use std::time::Duration;

/// A child process that is killed on drop.
pub struct Child(process::Child);

impl Child {
    pub fn start(command: &mut Command) -> Result<Child> {
        command.stdout(Stdio::null()).stderr(Stdio::null());
        let child = command.spawn();
        Ok(Child(child.with_context(|| format!("{command:?}"))?))
    }

    pub fn id(&self) -> u32 {
        self.0.id()
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// What some processes use together.
#[derive(Clone, Copy, Debug, Default)]
pub struct Usage {
    /// The CPU time since their start.
    pub cpu_time: Duration,
    /// Bytes that are in memory now.
    pub memory: u64,
}

impl Usage {
    pub fn of(processes: &[u32]) -> Result<Usage> {
        let mut total = Usage::default();
        for process in processes {
            let stat = fs::read_to_string(format!("/proc/{process}/stat"))?;
            // The process name before the fields may have spaces. See proc_pid_stat(5).
            let (_, fields) = stat.rsplit_once(") ").context("it has a name")?;
            let field = |position: usize| -> Result<u64> {
                let text = fields.split(' ').nth(position - 3);
                Ok(text.context("a field is missing")?.parse()?)
            };
            // Linux counts 100 ticks a second and pages of 4 KiB on the usual processors.
            let user = field(14)?;
            let system = field(15)?;
            let pages = field(24)?;
            total.cpu_time += Duration::from_millis((user + system) * 10);
            total.memory += pages * 4_096;
        }
        Ok(total)
    }
}

pub fn processor_name() -> Result<String> {
    let info = fs::read_to_string("/proc/cpuinfo")?;
    let mut lines = info.lines().filter_map(|line| line.split_once(": "));
    let name = lines.find(|(field, _)| field.trim() == "model name");
    Ok(name.map_or("unknown processor", |(_, name)| name).into())
}
