//! What `test-raft` prints. The text must suffice without the playground.

mod coverage;
mod failure;

use super::args::{TestRaftArgs, own_name, quoted};
use super::baseline::Baseline;
use super::run::{Run, Seen};
use super::search::REPEATS;
use crate::file;
use crate::link;
use crate::output::{self, println};
use anyhow::{Context, Result, bail, ensure};
use coverage::{checks, summary};
use flotilla_core::trace::{Check, Event, Failure, Header, MAX_BYTES, Trace, shorten};
use flotilla_core::types::file_kinds::{Existing, FileKind};
use flotilla_core::types::terminal;
use flotilla_core::types::words::count_in_digits;
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::time::Duration;

/// The longest link that is printed. A longer one would scroll the failure out of the terminal.
const MAX_PRINTED_LINK: usize = 2_500;
/// How many wake-up times in the past go without a warning. A server with several timers may serve
/// one in each step.
const USUAL_PAST_WAKES: u64 = 20;

#[derive(Default)]
pub struct Outcome {
    /// The number of runs with faults, up to the one that fails.
    pub runs: u64,
    /// How long the search took, without shrinking.
    pub took: Duration,
    /// Whether the run of `--again` passes now.
    pub passes_now: bool,
    /// The first lines in which two runs with the same seed differ.
    pub difference: Option<[String; 2]>,
    /// Sentences about planned actions that did not happen in the run of `--again`.
    pub missed_actions: Vec<String>,
    pub seen: Seen,
    pub failure: Option<Shrunk>,
}

pub struct Shrunk {
    pub run: Run,
    pub actions_before: usize,
    /// Whether shrinking finished in time. This and `repeats` are `None` if the run was not shrunk.
    pub is_finished: Option<bool>,
    /// In how many of `REPEATS` tries with new processes the run failed again.
    pub repeats: Option<usize>,
}

pub struct Report<'a> {
    args: &'a TestRaftArgs,
    bar: ProgressBar,
}

impl<'a> Report<'a> {
    pub fn new(args: &'a TestRaftArgs) -> Report<'a> {
        let bar = if args.json {
            ProgressBar::hidden()
        } else {
            ProgressBar::new_spinner()
        };
        let style = ProgressStyle::with_template("{spinner} {msg} ({elapsed})");
        bar.set_style(style.expect("the template is valid"));
        bar.set_message("Running without faults");
        bar.enable_steady_tick(Duration::from_millis(200));
        Report {
            args,
            bar: bar.with_finish(ProgressFinish::AndClear),
        }
    }

    pub fn bar(&self) -> &ProgressBar {
        &self.bar
    }

    fn say(&self, text: &str) {
        if !self.args.json {
            self.bar.suspend(|| print(text));
        }
    }

    pub fn baseline(&self, baseline: &Baseline) {
        let speed = match (baseline.applied_after, baseline.elected_after) {
            (Some(time), _) => format!("Without faults, a command is applied after {time} ms. "),
            (None, Some(time)) => format!("Without faults, a leader is elected after {time} ms. "),
            (None, None) => String::new(),
        };
        if baseline.is_complete {
            self.say(&(speed + &checks(self.args, baseline.checks(), baseline.traits.fields)));
        }
        if baseline.is_complete && !baseline.traits.stores {
            self.say("No server is restarted, because the program uses neither `store` nor its `folder`.");
        }
        if baseline.traits.past_wakes > USUAL_PAST_WAKES {
            self.say("`wake` is often in the past, so the server is called every millisecond. It is an absolute time, like `now`, not a delay.");
        }
        if baseline.traits.has_entry_zero {
            self.say(
                "`log` begins with an entry of term 0. If that is an unused entry 0, leave it out.",
            );
        }
    }

    /// Reports that two runs with the same seed differ, first in these two lines.
    pub fn difference(&self, [one, other]: &[String; 2], baseline: &Baseline) {
        let same = one
            .chars()
            .zip(other.chars())
            .take_while(|(one, other)| one == other)
            .count();

        let advice = baseline.advice.difference.as_deref().unwrap_or(
            "Take time and randomness only from `now` and `random`, and reset everything at `start`.",
        );
        self.say(&format!(
            "The program is not deterministic: two runs with the same seed first differ here.\n  {}\n  {}\n\
             Advice: {}\n\
             The search continues, and any failure that it finds is still real.",
            printable(&excerpt(one, same)),
            printable(&excerpt(other, same)),
            printable(advice)
        ));
    }

    pub fn passes_now(&self) {
        self.say("That run passes now.");
    }

    pub fn finish(&self, baseline: &Baseline, outcome: &Outcome) -> Result<()> {
        self.bar.finish_and_clear();
        let mut json = summary(
            baseline.checks(),
            baseline.traits.fields,
            outcome.failure.is_some(),
        );

        let warnings = Vec::from_iter(outcome.seen.warnings.iter().map(ToString::to_string));
        warn(self.args, &warnings);
        json["warnings"] = json!([self.args.warnings(), warnings].concat());
        let gaps = match outcome.failure {
            Some(_) => Vec::new(),
            None => coverage::not_covered(self.args, baseline, outcome),
        };
        json["not_covered"] = json!(gaps);

        json["runs"] = json!(outcome.runs);
        json["seconds"] = json!(outcome.took.as_millis() as f64 / 1e3);
        json["unit_ms"] = json!(baseline.applied_after);
        json["restarts"] = json!(baseline.traits.stores);
        json["difference"] = json!(outcome.difference);
        if self.args.again.is_some() {
            json["passes_now"] = json!(outcome.passes_now);
        }

        match &outcome.failure {
            Some(shrunk) => json["failure"] = self.failure(baseline, shrunk)?,
            None => self.say(&format!(
                "Survived {} in {} s, which does not prove correctness.{}",
                if outcome.passes_now {
                    format!("{} more", outcome.runs)
                } else {
                    count_in_digits(outcome.runs, "run")
                },
                outcome.took.as_secs(),
                coverage::text(&gaps)
            )),
        }
        if self.args.json {
            println!("{json}");
        }
        Ok(())
    }

    fn failure(&self, baseline: &Baseline, shrunk: &Shrunk) -> Result<Value> {
        let args = self.args;
        let plan = &shrunk.run.plan;
        // Only the plan of a run with faults has a unit of time.
        let (run, stem) = match plan.unit {
            Some(_) => (format!("run {}", plan.run), format!("raft-{}", plan.run)),
            None => ("without faults".into(), "raft-calm".into()),
        };
        let program = args.program_text();
        let without = String::from_iter(
            args.without
                .iter()
                .map(|omitted| format!(" --without {}", omitted.name())),
        );

        // The trace has the command that repeats it, and so its own path.
        let repeat_at = |path: &Path| {
            let again = quoted(&path.to_string_lossy());
            format!("{} --again {again}{without} -- {program}", own_name())
        };
        let trace_at = |path: &Path| {
            let name = format!("{program}, {run}");
            trace_of(&shrunk.run, baseline.checks(), name, repeat_at(path))
        };
        let text_at = |path: &Path| Ok(trace_at(path)?.to_string());
        let path = file::free_path(&args.out, &stem, "jsonl", text_at)?;
        let repeat = repeat_at(&path);
        let trace = trace_at(&path)?;

        let failure = trace
            .failure()
            .context("the run fails, but its trace does not")?;
        let advice = baseline.advice.failure.iter();
        let advice =
            String::from_iter(advice.map(|advice| format!("\nNote: {}", printable(advice))));
        self.say(&format!(
            "{}\n\n{}{advice}\n",
            shrinking(shrunk),
            failure::text(&trace, &failure, &args.page)
        ));

        let text = trace.to_string();
        let written = fs::create_dir_all(&args.out)
            .and_then(|()| file::write(&path, FileKind::Trace, Existing::Keep, &text));
        written.with_context(|| {
            format!(
                "can't write {}. Choose another directory with --out",
                path.display()
            )
        })?;
        let link = link::trace_link(&args.page, &text);
        let watch = if text.len() <= MAX_BYTES {
            watch(args, &path, link.as_deref())
        } else {
            format!(
                "The playground and --trace can't open this trace, because it exceeds {} MiB.",
                MAX_BYTES >> 20
            )
        };
        self.say(&format!("Repeat: {}\n{watch}", printable(&repeat)));

        let mut json = failure::json(&trace, &failure, &args.page, link);
        json["file"] = json!(path.to_string_lossy());
        json["run"] = json!(plan.unit.map(|_| plan.run));
        json["actions_before"] = json!(shrunk.actions_before);
        json["actions"] = json!(plan.actions.len());
        json["faults"] = json!(plan.faults());
        json["is_shrunk"] = json!(shrunk.is_finished.unwrap_or(false));
        json["repeats"] = json!(shrunk.repeats);
        Ok(json)
    }
}

/// Shortens a line so that the character at `column` stays visible.
fn excerpt(line: &str, column: usize) -> String {
    if column < 100 {
        return shorten(line, 150);
    }
    let rest = String::from_iter(line.chars().skip(column - 40));
    format!("{} {}", shorten(line, 45), shorten(&rest, 100))
}

/// Checks the trace of `--trace`, and prints the verdict. Returns false if an invariant fails.
pub fn trace(args: &TestRaftArgs, path: &Path, mut trace: Trace) -> Result<bool> {
    trace.omit(
        Check::ALL
            .into_iter()
            .filter(|check| args.omits_check(*check)),
    );
    let enabled = trace.checks();
    let failure = trace.failure();
    let doubt = if failure.is_none() {
        trace.warnings().first_doubt()
    } else {
        None
    };
    let warnings = trace
        .warnings()
        .iter()
        .filter(|warning| Some(*warning) != doubt);
    let warnings = Vec::from_iter(warnings.map(ToString::to_string));
    warn(args, &warnings);
    if let Some(doubt) = doubt {
        bail!(
            "no verdict on {}: {}",
            path.display(),
            printable(&doubt.to_string())
        );
    }

    let gaps = match failure {
        Some(_) => Vec::new(),
        None => trace.not_covered(),
    };
    ensure!(
        failure.is_some() || !enabled.is_empty(),
        "no invariant can be checked on {}. Its steps need `apply`, or `term` and `role`: see {}",
        path.display(),
        crate::address::protocol()
    );

    let link = link::trace_link(&args.page, &trace.text());
    if args.json {
        let mut json = summary(&enabled, trace.fields(), failure.is_some());
        json["warnings"] = json!([args.warnings(), warnings].concat());
        json["not_covered"] = json!(gaps);
        json["failure"] = json!(
            failure
                .as_ref()
                .map(|failure| failure::json(&trace, failure, &args.page, link))
        );
        println!("{json}");
    } else {
        let lines = count_in_digits(trace.lines().len() as u64, "line");
        let servers = count_in_digits(trace.header().nodes.len() as u64, "server");
        let tell = |failure: &Failure| failure::text(&trace, failure, &args.page);
        let verdict = failure.as_ref().map_or_else(
            || format!("No invariant is violated.{}", coverage::text(&gaps)),
            tell,
        );
        let checks = checks(args, &enabled, trace.fields());
        let watch = watch(args, path, link.as_deref());
        print(&format!(
            "The trace has {lines} and {servers}. {checks}\n\n{verdict}\n\n{watch}"
        ));
    }
    Ok(failure.is_none())
}

/// Returns the error message for a program that does not answer its first input.
pub fn no_answer(run: &Run) -> String {
    let mut text = String::from("the program does not answer.");
    for line in &run.lines {
        if let Event::Failed(verdict) = &line.event {
            text += &format!(
                " {}",
                printable(verdict.says.as_deref().unwrap_or_default())
            );
        }
    }
    for step in run.lines.iter().filter_map(|line| line.step()) {
        text += &failure::notes("It printed:", &step.notes, failure::NOTES_OF_EXIT);
    }
    text
}

fn trace_of(run: &Run, checks: &[Check], name: String, repeat: String) -> Result<Trace> {
    let mut trace = Trace::new(Header {
        nodes: run.plan.nodes(),
        name: Some(name),
        without: Check::ALL
            .into_iter()
            .filter(|check| !checks.contains(check))
            .collect(),
        plan: Some(serde_json::from_str(&serde_json::to_string(&run.plan)?)?),
        repeat: Some(repeat),
    });
    for line in &run.lines {
        trace.push(line.clone()).map_err(anyhow::Error::msg)?;
    }
    Ok(trace)
}

fn shrinking(shrunk: &Shrunk) -> String {
    let plan = &shrunk.run.plan;
    if plan.unit.is_none() {
        return "A run without faults fails.".into();
    }

    let mut text = format!("Run {} fails.", plan.run);
    if let Some(is_finished) = shrunk.is_finished {
        let faults = plan.faults();
        let remaining = plan.actions.len();
        let parts = format!(
            "{} and {}",
            count_in_digits(faults as u64, "fault"),
            count_in_digits((remaining - faults) as u64, "command")
        );
        text += &if remaining < shrunk.actions_before {
            format!(
                " Shrunk from {} to {remaining}: {parts}.",
                count_in_digits(shrunk.actions_before as u64, "action")
            )
        } else {
            format!(" It has {parts}.")
        };
        if !is_finished {
            text += " --again shrinks it further.";
        }
    }

    if let Some(repeats) = shrunk.repeats.filter(|repeats| *repeats < REPEATS) {
        text += &format!(
            "\nWith new processes, it fails in {repeats} of {REPEATS} attempts, so one passing run does not prove a fix."
        );
    }
    text
}

/// Returns instructions for watching the trace in the playground.
fn watch(args: &TestRaftArgs, file: &Path, link: Option<&str>) -> String {
    let serve = if args.page == crate::address::LOCAL_PAGE {
        "Watch:  serve the playground with `flotilla play` or `cargo xtask play`"
    } else {
        "Watch:  start a browser"
    };
    match link.filter(|link| link.len() <= MAX_PRINTED_LINK) {
        Some(link) => format!("{serve}, and open\n{link}"),
        None if file.as_os_str() == "-" => format!("{serve}, and drop the trace on {}", args.page),
        None => format!(
            "{serve}, and drop {} on {}",
            printable(&file.to_string_lossy()),
            args.page
        ),
    }
}

/// Makes text from a trace or a program safe to print. Loggers often color their lines, and those
/// codes would be noise.
fn printable(text: &str) -> String {
    terminal::one_line(&console::strip_ansi_codes(text))
}

fn print(text: &str) {
    output::print_lines(&format!("{text}\n"));
}

/// Prints the warnings. With `--json`, they are part of the one object instead.
pub fn warn(args: &TestRaftArgs, warnings: &[String]) {
    if args.json {
        return;
    }
    for warning in warnings {
        output::warn(&printable(warning));
    }
}
