//! `run`: prints the events of one scenario.

use crate::cli::{RunArgs, Tell};
use crate::file::{self, Input};
use crate::output::println;
use crate::scenario::{missed_steps, note, warn};
use anyhow::{Context, Result};
use flotilla_core::check::{self, Checker, Violation};
use flotilla_core::sim::{Expectation, ScenarioFile, Timeline, World};
use flotilla_core::view::{Weight, explain};

/// Runs the scenario and prints its events. Returns false if an expectation was not met or an
/// invariant failed.
pub fn run(args: &RunArgs) -> Result<bool> {
    let name = args.file.display();
    let text = file::read(&args.file, Input::Scenario)?;
    let file = ScenarioFile::parse_to_run(&text).with_context(|| name.to_string())?;
    let scenario = file.scenario.clone();
    let mut warnings = file.warnings().to_vec();

    let min_weight = match args.tell {
        Tell::Story => Weight::Story,
        Tell::Detail => Weight::Detail,
        Tell::All => Weight::Trace,
    };
    let name = &scenario.name;
    let seed = scenario.seed;
    let servers = scenario.nodes;
    println!("# {name}, seed {seed}, {servers} servers");
    let mut refused = Vec::new();
    let end = scenario.end;
    let mut timeline = Timeline::new(scenario, Checker::default());
    timeline.run_until(end, u64::MAX, &mut |world, step| {
        warnings.extend(file.refusal(world, step));
        refused.extend(world.refused_action(step).cloned());
        let explanation = step.events.iter().map(explain);
        for explanation in explanation.filter(|explanation| explanation.weight <= min_weight) {
            println!("{} {}", step.time, explanation.caption);
            if let Some(reason) = explanation.reason {
                println!("           {reason}");
            }
        }
    });

    let world = timeline.world();
    let checker = timeline.observer();
    println!("\n# at {end}, after {} steps", world.steps());
    warnings.extend(file.unreached(world));
    warnings.extend(missed_steps(&file, &text));
    warnings.sort_by_key(|warning| warning.line);
    // Print the notice and the warnings beside the verdict, where they don't scroll away.
    let expectations = check::expectations(world, checker);
    note(
        &args.file,
        &file.scenario.notice_after_run(&refused, &expectations),
    );
    warn(&args.file, &warnings);
    let (lines, has_passed) = verdict(world, checker, &expectations);
    for line in lines {
        println!("{line}");
    }
    println!("fingerprint {:016x}", world.fingerprint());
    Ok(has_passed)
}

/// Returns a line for each expectation and each failed invariant, and whether the run has passed.
pub fn verdict(
    world: &World,
    checker: &Checker,
    expectations: &[Expectation],
) -> (Vec<String>, bool) {
    let mut lines = Vec::from_iter(expectations.iter().map(|expectation| {
        let met = if expectation.met { "met" } else { "NOT MET" };
        format!("{met}: {} ({})", expectation.what, expectation.found)
    }));

    let unexpected = check::unexpected(world, checker);
    for invariant in checker.failed_checks() {
        let all = checker.violations().iter();
        let seen = Vec::from_iter(all.filter(|seen| seen.check == invariant));
        let result = if unexpected.contains(&invariant) {
            "FAILED"
        } else {
            "failed as expected"
        };
        let name = invariant.name();
        let Violation {
            step, seen: first, ..
        } = seen[0];
        let times = seen.len();
        lines.push(format!(
            "{result}: {name} at step {step}: {first} ({times} times)"
        ));
    }

    let are_met = expectations.iter().all(|expectation| expectation.met);
    (lines, are_met && unexpected.is_empty())
}
