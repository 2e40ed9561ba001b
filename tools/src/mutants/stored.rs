//! The stored run of each injected bug, and the check that it must fail. `tests/seeds` has them.

use crate::file::{self, Input};
use crate::pool::Job;
use anyhow::{Context, Result, bail};
use flotilla_core::check::failure_search::CheckedRun;
use flotilla_core::sim::Scenario;
use flotilla_core::types::{InjectedBug, Mutants};
use std::fmt;
use std::path::{Path, PathBuf};

/// The file that has a line `BUG | CHECK | RUN` for each bug.
pub const LIST: &str = "injected-bugs.txt";
/// Stands in the place of a mode and a seed, if the run is the file `BUG.toml`.
const SCENARIO: &str = "scenario";

#[derive(Clone, Debug)]
pub struct Stored {
    pub bug: InjectedBug,
    /// The name of the check that fails first.
    pub check: String,
    pub run: Run,
}

#[derive(Clone, Debug)]
pub enum Run {
    Seed(Job),
    Scenario(Box<Scenario>),
}

impl Stored {
    pub fn read(directory: &Path, bug: InjectedBug) -> Result<Stored> {
        let path = directory.join(LIST);
        let list = file::read(&path, Input::Runs)?;
        let mut rows = list
            .lines()
            .map(|line| Vec::from_iter(line.split('|').map(str::trim)));
        let row = rows.find(|row| row[0] == bug.name());
        let Some(&[_, check, run]) = row.as_deref() else {
            let (path, bug) = (path.display(), bug.name());
            bail!("{path} needs a line `{bug} | CHECK | MODE SEED`");
        };

        let run = if run == SCENARIO {
            let path = scenario_path(directory, bug);
            let scenario = Scenario::parse(&file::read(&path, Input::Scenario)?);
            Run::Scenario(Box::new(
                scenario.with_context(|| path.display().to_string())?,
            ))
        } else {
            Run::Seed(run.parse().with_context(|| path.display().to_string())?)
        };
        let check = check.into();
        Ok(Stored { bug, check, run })
    }
}

pub fn scenario_path(directory: &Path, bug: InjectedBug) -> PathBuf {
    directory.join(format!("{}.toml", bug.name()))
}

/// Formats the bug's line in [`LIST`].
impl fmt::Display for Stored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:<30} | {:<25} | {}",
            self.bug.name(),
            self.check,
            self.run
        )
    }
}

impl Run {
    /// Starts the run with these injected bugs, and with all checks of its mode.
    pub fn start(&self, mutants: Mutants) -> CheckedRun {
        match self {
            Run::Seed(job) => job.start(mutants),
            Run::Scenario(stored) => {
                let mut scenario = Scenario::clone(stored);
                scenario.mutants = mutants;
                CheckedRun::replay(scenario, stored.search_mode)
            }
        }
    }
}

impl fmt::Display for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Run::Seed(job) => job.fmt(f),
            Run::Scenario(_) => f.write_str(SCENARIO),
        }
    }
}
