//! Warns about the parts of a scenario file that have no effect, and prints its notice.

use crate::output;
use flotilla_core::sim::{ScenarioFile, Warning};
use flotilla_core::view::Session;
use std::path::Path;

const MAX_STEPS: u64 = 500_000;

pub fn warn(path: &Path, warnings: &[Warning]) {
    for warning in warnings {
        output::warn(&format!("{}: {warning}", path.display()));
    }
}

/// Prints a scenario's notice, if it has one.
pub fn note(path: &Path, notice: &str) {
    if !notice.is_empty() {
        output::note(&format!("{}: {notice}", path.display()));
    }
}

/// Parses a scenario and prints its notice and warnings, for a command that does not follow the
/// file's own run.
pub fn check(path: &Path, text: &str) -> anyhow::Result<()> {
    let file = ScenarioFile::parse(text)?;
    note(path, &Session::parse(text)?.origin_notice());
    warn(path, file.warnings());
    warn(path, &refusals(&file));
    Ok(())
}

/// Returns warnings for refused and unreached actions. Runs the file as far as its last action,
/// unless that takes more than about a second.
fn refusals(file: &ScenarioFile) -> Vec<Warning> {
    let mut world = file.world();
    let mut refusals = Vec::new();
    while world.actions_done() < file.scenario.actions.len()
        && world.next_time().is_some_and(|next| next <= file.end())
        && let Some(step) = world.step()
    {
        refusals.extend(file.refusal(&world, &step));
        if step.number >= MAX_STEPS {
            return refusals;
        }
    }
    refusals.extend(file.unreached(&world));
    refusals
}

/// Returns a warning for each step of the scenario's story, its guided tour in the playground, that
/// waits for a moment that never comes. `file` was read from `text`.
pub fn missed_steps(file: &ScenarioFile, text: &str) -> Vec<Warning> {
    let story = file
        .story
        .as_ref()
        .and_then(|_| Session::parse(text).ok()?.story());
    let steps = story.into_iter().flat_map(|story| story.steps).enumerate();
    let missed = steps
        .filter(|(_, step)| step.time.is_none())
        .map(|(index, _)| {
            let message = format!("the moment of step {} never comes in this run", index + 1);
            file.warning(&format!("steps.{index}"), message)
        });
    missed.collect()
}
