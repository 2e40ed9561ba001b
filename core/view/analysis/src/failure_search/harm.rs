//! Finds a run that shows the harm of an injected bug: a broken guarantee, and not just the first
//! invariant that notices the bug. The run is a prepared one, or a random one that continues after
//! its first failed invariant.

mod prepared;
#[cfg(test)]
mod tests;

use super::{failure_view, parse_mode, shrink, shrink_with, size};
use flotilla_check::failure_search::{Counts, Failure, check_to_end, continue_to_harm, first_harm};
use flotilla_frame::explain::harm::protects;
use flotilla_frame::model::{FailureView, HarmView, ShrinkView};
use flotilla_sim::{FaultyRun, Scenario, ScenarioError};
use flotilla_types::{InjectedBug, Instant};

/// Returns the prepared run of the injected bug with this name, if it has one.
#[must_use]
pub fn prepared_harm(bug: &str) -> Option<HarmView> {
    let mut scenario = prepared::scenario(InjectedBug::named(bug)?)?;
    let checker = check_to_end(&scenario);
    let failure = Failure::CheckFailed(first_harm(&checker)?.clone());
    scenario.expect.broken = checker.failed_check_names();

    let found = FailureView {
        mode: String::new(),
        seed: scenario.seed,
        check: failure.name().into(),
        description: failure.to_string(),
        step: failure.step(),
        time: failure.time().map(|time| time.0),
        toml: scenario.to_toml(),
        size: size(Counts::of(&scenario)),
    };
    Some(HarmView {
        found,
        shrunk: None,
        note: scenario.about,
    })
}

/// Like [`shrink`], but first continues the failed run to its harm. Without any, it shrinks the
/// failure as it was found.
///
/// # Errors
/// The failure has no valid scenario, or an unknown mode.
pub fn shrink_to_harm(
    first: &FailureView,
    max_runs: u64,
    report: impl FnMut(ShrinkView),
) -> Result<HarmView, ScenarioError> {
    let mode = parse_mode(&first.mode).map_err(ScenarioError::Impossible)?;
    let run = FaultyRun::new(mode, first.seed, Scenario::parse(&first.toml)?.mutants);
    let continued = continue_to_harm(run, Instant(first.time.unwrap_or(0)))
        .and_then(|scenario| Some(failure_view(mode, first.seed, &harm(&scenario)?, scenario)));

    let (shrunk, note) = match continued {
        Some(whole) => {
            let shrunk = shrink_with(&whole, max_runs, report, |scenario, _| harm(scenario))?;
            let note = if whole.check == first.check {
                String::new()
            } else {
                format!(
                    "The check \"{}\" noticed the bug first. The run went on to show its harm.",
                    first.check
                )
            };
            (shrunk, note)
        }
        None => {
            let note = format!(
                "The run went on for a while, and no guarantee of Raft broke. {}",
                protects(&first.check)
            );
            (shrink(first, max_runs, report)?, note)
        }
    };
    Ok(HarmView {
        found: shrunk.found.clone(),
        shrunk: Some(shrunk),
        note,
    })
}

fn harm(scenario: &Scenario) -> Option<Failure> {
    first_harm(&check_to_end(scenario))
        .cloned()
        .map(Failure::CheckFailed)
}
