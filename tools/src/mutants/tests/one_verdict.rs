//! Whatever shows the run of an injected bug reports the failure that the search has found.

use super::{Run, alone, stored};
use crate::run::verdict;
use anyhow::{Context, Result, bail};
use flotilla_core::check::Checker;
use flotilla_core::check::failure_search::{CheckedRun, Failure, Verdict};
use flotilla_core::sim::{RunMode, Scenario, Timeline};
use flotilla_core::types::{InjectedBug, with_header};
use flotilla_core::view::{CheckStanding, Judgment, Session, checks};

fn failure_of(run: &mut CheckedRun) -> Result<Failure> {
    match run.finish() {
        Verdict::Failed(failure) => Ok(failure),
        Verdict::Passed => bail!("the search finds no failure"),
    }
}

/// Returns a failure of the search, and the scenario that the search hands out for it.
fn found(mut run: CheckedRun, mode: RunMode) -> Result<(Failure, Scenario)> {
    let failure = failure_of(&mut run)?;
    let mut scenario = Scenario::clone(run.world().scenario());
    failure.name_in(&mut scenario, mode);
    Ok((failure, scenario))
}

/// Asserts that the playground and `flotilla-tools run` report this failure first.
fn assert_is_reported(failure: &Failure, scenario: &Scenario) -> Result<()> {
    let (name, step) = (failure.name(), failure.step());
    let mut session = Session::parse(&scenario.to_toml())?;
    session.summarize_while_running();
    session.run_until(failure.time().context("no time")?, u64::MAX);
    let frame = session.frame();

    // The header.
    let first = frame.violations.first().context("all checks pass")?;
    assert_eq!((first.check.as_str(), first.step), (name, step));

    // Checks.
    let slow = frame.checks.iter().filter_map(|state| state.slow.clone());
    let mut listed = checks().into_iter().chain(slow).zip(&frame.checks);
    let (_, state) = listed
        .find(|(info, _)| info.name == name)
        .context("not listed")?;
    assert_eq!(state.standing, CheckStanding::BrokenHere);

    // Summary, and Why? on its finding.
    let mut findings = session
        .summary()
        .findings
        .into_iter()
        .flat_map(|group| group.findings);
    let finding = findings
        .find(|finding| finding.title == name)
        .context("no finding")?;
    session.why(finding.event, 1).context("Why? has no event")?;
    let diagnosis = session
        .diagnosis(finding.event)
        .context("Why? has no diagnosis")?;
    assert_eq!(diagnosis.judgment, Judgment::Wrong);

    // A link or a saved file has this text.
    let saved = Scenario::parse(&session.toml())?;
    let end = saved.end;
    let mut timeline = Timeline::new(saved, Checker::default());
    timeline.run_until(end, u64::MAX, &mut |_, _| {});
    let (lines, _) = verdict(timeline.world(), timeline.observer(), &[]);
    let line = format!(": {name} at step {step}: {}", first.sentence);
    assert!(
        lines.iter().any(|printed| printed.contains(&line)),
        "{lines:?}"
    );
    Ok(())
}

#[test]
fn the_failure_of_every_injected_bug_is_reported_alike() -> Result<()> {
    for &bug in InjectedBug::ALL {
        println!("{}", bug.name());
        let run = stored(bug)?.run;
        let mut started = run.start(alone(bug)?);
        let (failure, scenario) = match run {
            Run::Scenario(scenario) => (failure_of(&mut started)?, *scenario),
            Run::Seed(job) => found(started, job.mode)?,
        };
        assert_is_reported(&failure, &scenario)?;
    }
    Ok(())
}

/// No injected bug's stored run fails this check, which judges the end of a run.
#[test]
fn a_cluster_that_never_becomes_idle_is_reported_alike() -> Result<()> {
    let held = with_header!(
        "name = 'x'\nend = '2s'\nnodes = 3\nexpect = { leader = true }
        actions = [{ at = '0ms', do = 'hold_timers' },
                   { at = '1s', do = 'put', client = 1, key = 'a', value = '1' }]"
    );
    let mode = RunMode::FlakyNetwork;
    let (failure, scenario) = found(CheckedRun::replay(Scenario::parse(held)?, Some(mode)), mode)?;
    assert_eq!(failure.name(), "Progress");
    assert_is_reported(&failure, &scenario)
}
