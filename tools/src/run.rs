//! `run`: prints the events of one scenario.

use crate::cli::{RunArgs, Tell};
use crate::file::{self, Input};
use crate::output::println;
use crate::scenario::{missed_steps, note, warn};
use anyhow::{Context, Result};
use flotilla_core::check::{self, Check, Checker};
use flotilla_core::sim::{ScenarioFile, Timeline};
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
    for expectation in &expectations {
        let met = if expectation.met { "met" } else { "NOT MET" };
        println!("{met}: {} ({})", expectation.what, expectation.found);
    }
    let unexpected = check::unexpected(world, checker);
    for invariant in Check::ALL {
        let seen = || {
            checker
                .violations()
                .iter()
                .filter(|seen| seen.check == invariant)
        };
        let Some(first) = seen().next() else {
            continue;
        };
        let result = if unexpected.contains(&invariant) {
            "FAILED"
        } else {
            "failed as expected"
        };
        let name = invariant.name();
        let step = first.step;
        let times = seen().count();
        println!(
            "{result}: {name} at step {step}: {} ({times} times)",
            first.seen
        );
    }

    println!("fingerprint {:016x}", world.fingerprint());
    Ok(unexpected.is_empty() && expectations.iter().all(|expectation| expectation.met))
}
