//! `cargo xtask test`: runs those stages of `stages.rs` that `plan.rs` chooses, unless `records.rs`
//! knows that they have passed.

use std::env;
use std::time::Instant;

use anyhow::{Context, Result};
use xshell::Shell;

use crate::files::Digests;
use crate::install::{self, Packages};
use crate::job::Job;
use crate::plan::Plan;
use crate::records::Record;
use crate::stages::{STAGES, Stage};
use crate::{browser, progress, system};

/// The line before the closing table, which has a row for each stage.
const TABLE_HEADING: &str = "== These stages passed\n";

/// The groups of stages that run beside the others, which often leave a processor idle. Their
/// output is printed when their turn comes.
const BACKGROUND_STAGES: [&[&str]; 3] =
    [&["page-check"], &["wasm-node", "wasm-long"], &["wasm-size"]];

pub(crate) fn run(sh: &Shell, plan: &Plan) -> Result<()> {
    let due = due_stages(sh, plan)?;
    let is_due = |name: &str| due.iter().any(|stage| stage.name == name);

    system::require(sh, &plan.needs(&due))?;
    install::wasm_target(sh)?;
    let mut background = start_background(&due)?;
    // Installing is mostly downloading, so it overlaps well with the builds in the background.
    if is_due("external") {
        install_external_programs(sh, plan)?;
    }
    let needs_browser = due.iter().any(|stage| stage.opens_playground());
    if needs_browser {
        install::npm_packages(sh, Packages::All)?;
    }
    let browser_error = match needs_browser.then(|| browser::choose(sh)) {
        Some(Err(error)) if plan.is_default() && env::var_os("CI").is_none() => Some(error),
        Some(Err(error)) => return Err(error.context("the playground can't be tested")),
        Some(Ok(())) | None => None,
    };

    let mut table = String::new();
    for stage in plan.stages() {
        let name = stage.name;
        let mut groups = background.iter_mut();
        if !is_due(name) {
            table += &row(stage, "skipped", "(unchanged)");
        } else if let Some((_, job)) = groups.find(|(stages, _)| stages.contains(&name)) {
            // A group's first stage takes the job, and reports the others too.
            if let Some(job) = job.take() {
                progress::say(&format!(
                    "\nWaiting for {name}, which runs in the background"
                ));
                table += &finish_background(job)?;
            }
        } else if !(stage.opens_playground() && browser_error.is_some()) {
            table += &run_stage(sh, plan, stage)?;
        }
    }

    progress::say(&format!("\n{TABLE_HEADING}{table}"));
    if due.len() < plan.stages().count() {
        eprintln!("Skipped stages have passed before with the same inputs. --force runs them.\n");
    }
    if let Some(error) = browser_error {
        eprintln!("== The playground was not tested\nThe reason: {error}.");
        eprintln!("Then run: cargo xtask test --only page-main\n");
    }
    print_left_out(plan);
    Ok(())
}

/// Returns the plan's stages that have to run.
fn due_stages(sh: &Shell, plan: &Plan) -> Result<Vec<&'static Stage>> {
    if plan.force {
        return Ok(plan.stages().collect());
    }
    let files = Digests::read(sh)?;
    let is_due = |stage: &&Stage| !Record::of(sh, plan, stage, &files).is_stored(sh);
    Ok(plan.stages().filter(is_due).collect())
}

/// Runs a stage, records its success, and returns its row of the closing table.
fn run_stage(sh: &Shell, plan: &Plan, stage: &Stage) -> Result<String> {
    let name = stage.name;
    progress::say(&format!("\n== {name}"));
    let record = Record::of(sh, plan, stage, &Digests::read(sh)?);
    record.remove(sh)?;

    let start = Instant::now();
    let tests = (stage.run)(sh, plan).with_context(|| {
        format!("stage {name} failed; run it alone: cargo xtask test --only {name}")
    })?;
    let duration = format!("{} s", start.elapsed().as_secs());

    // If a file was edited meanwhile, it is unknown which version has passed.
    if record == Record::of(sh, plan, stage, &Digests::read(sh)?) {
        record.store(sh)?;
    }
    let tests = match tests {
        None => String::new(),
        Some(1) => "1 test ".into(),
        Some(count) => format!("{count} tests"),
    };
    Ok(row(stage, &duration, &tests))
}

fn row(Stage { name, about, .. }: &Stage, duration: &str, tests: &str) -> String {
    format!("{name:<13}{duration:>8} {tests:>11}  {about}\n")
}

/// Waits for stages in the background, prints their messages, and returns their rows of the table.
fn finish_background(job: Job) -> Result<String> {
    let output = progress::messages(&job.finish(progress::show)?);
    let (messages, rows) = output
        .rsplit_once(TABLE_HEADING)
        .context("its table is missing")?;
    progress::say_unless_verbose(messages.trim());
    Ok(format!("{}\n", rows.trim_end()))
}

/// Starts those [`BACKGROUND_STAGES`] that are due, and returns each group with its job.
fn start_background(due: &[&'static Stage]) -> Result<Vec<(Vec<&'static str>, Option<Job>)>> {
    let names = Vec::from_iter(due.iter().map(|stage| stage.name));
    let in_background = BACKGROUND_STAGES.concat();
    if names.iter().all(|name| in_background.contains(name)) {
        return Ok(Vec::new());
    }

    let mut started = Vec::new();
    for group in BACKGROUND_STAGES {
        let stages = Vec::from_iter(group.iter().copied().filter(|name| names.contains(name)));
        if !stages.is_empty() {
            let mut args = vec!["test", "--force"];
            args.extend(stages.iter().flat_map(|stage| ["--only", stage]));
            if progress::is_verbose() {
                args.push("--verbose");
            }
            started.push((stages, Some(Job::in_background(&args)?)));
        }
    }
    Ok(started)
}

fn install_external_programs(sh: &Shell, plan: &Plan) -> Result<()> {
    install::redis_clients(sh)?;
    install::other_rafts(sh)?;
    match install::redis_servers(sh) {
        Err(error) if !plan.all => {
            progress::say(&format!("note: some comparisons are left out: {error}"));
            Ok(())
        }
        installed => installed,
    }
}

fn print_left_out(plan: &Plan) {
    if cfg!(windows) && plan.has("servers") {
        eprintln!(
            "== These tests need Unix's signals or shell, and were left out\n\
             server/tests/all, which stops and pauses real servers\n\
             tools/tests/all/test_raft.rs\n\
             `scripts` and `processes` in tests/own/tests/all/bad_programs.rs\n"
        );
    }
    if plan.is_default() {
        eprintln!("== Only `cargo xtask test --all` runs these stages");
        for stage in STAGES.iter().filter(|stage| !plan.has(stage.name)) {
            eprintln!("{:<14}{}", stage.name, stage.about);
        }
    }
}
