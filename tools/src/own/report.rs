//! What `test-raft` prints. The text must suffice without the page.

mod failure;

use super::args::{TestRaftArgs, own_name, quoted};
use super::run::Run;
use super::search::REPEATS;
use super::survey::Survey;
use crate::link;
use anstream::println;
use anyhow::{Context, Result, ensure};
use flotilla_core::trace::internal::{Check, Event, Failure, Fields, Header, Trace, shorten};
use flotilla_core::types::words::count_in_digits;
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

/// A longer link would push the story out of a terminal's window.
const MAX_PRINTED_LINK: usize = 2_500;
/// A server with several timers may serve one in each step.
const USUAL_PAST_WAKES: u64 = 20;

#[derive(Default)]
pub struct Outcome {
    /// With faults, up to the one that fails.
    pub runs: u64,
    /// Without shrinking.
    pub took: Duration,
    /// Whether the run of `--again` does.
    pub passes_now: bool,
    pub difference: Option<[String; 2]>,
    pub failure: Option<Shrunk>,
}

pub struct Shrunk {
    pub run: Run,
    pub actions_before: usize,
    /// Both are `None` if it was not shrunk.
    pub is_finished: Option<bool>,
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

    pub fn survey(&self, survey: &Survey) {
        let speed = match (survey.applied_after, survey.elected_after) {
            (Some(time), _) => format!("Without faults, a command is applied after {time} ms. "),
            (None, Some(time)) => format!("Without faults, a leader is elected after {time} ms. "),
            (None, None) => String::new(),
        };
        self.say(&(speed + &checks(self.args, survey.checks(), survey.traits.fields)));
        if !survey.traits.stores {
            self.say("No server is restarted, because the program uses neither `store` nor its `folder`.");
        }
        if survey.traits.past_wakes > USUAL_PAST_WAKES {
            self.say("`wake` is often in the past, so the server is called every millisecond. It is a time on the clock of `now`, not a delay.");
        }
        if survey.traits.has_entry_zero {
            self.say(
                "`log` begins with an entry of term 0. If that is an unused entry 0, leave it out.",
            );
        }
    }

    pub fn difference(&self, [one, other]: &[String; 2]) {
        // Long lines are shown from shortly before their first difference.
        let same = one
            .chars()
            .zip(other.chars())
            .take_while(|(one, other)| one == other)
            .count();
        let shown = |line: &str| match same.checked_sub(100) {
            Some(_) => format!(
                "{} {}",
                shorten(line, 45),
                shorten(&String::from_iter(line.chars().skip(same - 40)), 100)
            ),
            None => shorten(line, 150),
        };
        self.say(&format!(
            "The program is not repeatable: two runs with one seed first differ here.\n  {}\n  {}\n\
             Take time and randomness only from `now` and `random`, and reset everything at `start`. With goroutines, some differences remain.\n\
             The search goes on, and a failure is true anyway.",
            shown(one), shown(other)
        ));
    }

    pub fn passes_now(&self) {
        self.say("That run passes now.");
    }

    pub fn finish(&self, survey: &Survey, outcome: &Outcome) -> Result<()> {
        self.bar.finish_and_clear();
        let mut json = summary(
            survey.checks(),
            survey.traits.fields,
            outcome.failure.is_some(),
        );
        json["runs"] = json!(outcome.runs);
        json["seconds"] = json!(outcome.took.as_millis() as f64 / 1e3);
        json["unit_ms"] = json!(survey.applied_after);
        json["restarts"] = json!(survey.traits.stores);
        json["difference"] = json!(outcome.difference);
        if self.args.again.is_some() {
            json["passes_now"] = json!(outcome.passes_now);
        }
        match &outcome.failure {
            Some(shrunk) => json["failure"] = self.failure(survey, shrunk)?,
            None => self.say(&format!(
                "Survived {} in {} s, which is no proof.",
                if outcome.passes_now {
                    format!("{} more", outcome.runs)
                } else {
                    count_in_digits(outcome.runs, "run")
                },
                outcome.took.as_secs()
            )),
        }
        if self.args.json {
            println!("{json}");
        }
        Ok(())
    }

    fn failure(&self, survey: &Survey, shrunk: &Shrunk) -> Result<Value> {
        let (args, plan) = (self.args, &shrunk.run.plan);
        let (run, file) = match plan.unit {
            Some(_) => (
                format!("run {}", plan.run),
                format!("raft-{}.jsonl", plan.run),
            ),
            None => ("without faults".into(), "raft-calm.jsonl".into()),
        };
        let (path, program) = (args.out.join(file), args.program_text());
        let without = String::from_iter(
            args.without
                .iter()
                .map(|one| format!(" --without {}", one.name())),
        );
        let again = quoted(&path.to_string_lossy());
        let repeat = format!("{} --again {again}{without} -- {program}", own_name());
        let name = format!("{program}, {run}");
        let trace = trace_of(&shrunk.run, survey.checks(), name, repeat.clone())?;
        let failure = trace
            .failure()
            .context("the run fails, but its trace does not")?;
        self.say(&format!(
            "{}\n\n{}\n",
            shrinking(shrunk),
            failure::text(&trace, &failure)
        ));

        let text = trace.to_string();
        let written = fs::create_dir_all(&args.out).and_then(|()| fs::write(&path, &text));
        written.with_context(|| {
            format!(
                "can't write {}. Choose another folder with --out",
                path.display()
            )
        })?;
        let link = link::trace_link(&args.page, &text);
        self.say(&format!(
            "Repeat: {repeat}\n{}",
            watch(args, &path, link.as_deref())
        ));

        let mut json = failure::json(&trace, &failure, link);
        json["file"] = json!(path.to_string_lossy());
        json["run"] = json!(plan.unit.map(|_| plan.run));
        json["actions_before"] = json!(shrunk.actions_before);
        json["actions"] = json!(plan.actions.len());
        json["faults"] = json!(plan.faults());
        json["is_shrunk"] = json!(shrunk.is_finished == Some(true));
        json["repeats"] = json!(shrunk.repeats);
        Ok(json)
    }
}

/// For `--trace`. Returns false if it fails.
pub fn trace(args: &TestRaftArgs, path: &Path, mut trace: Trace) -> Result<bool> {
    trace.omit(
        Check::ALL
            .into_iter()
            .filter(|check| args.omits_check(*check)),
    );
    let (on, failure) = (trace.checks(), trace.failure());
    ensure!(
        failure.is_some() || !on.is_empty(),
        "no check can run on {}. Its steps need `apply`, or `term` and `role`: see {}",
        path.display(),
        crate::address::protocol()
    );
    let link = link::trace_link(&args.page, &trace.to_string());
    if args.json {
        let mut json = summary(&on, trace.fields(), failure.is_some());
        json["failure"] = json!(
            failure
                .as_ref()
                .map(|failure| failure::json(&trace, failure, link))
        );
        println!("{json}");
    } else {
        let (lines, servers) = (
            count_in_digits(trace.lines().len() as u64, "line"),
            count_in_digits(trace.header().nodes.len() as u64, "server"),
        );
        let tell = |failure: &Failure| failure::text(&trace, failure);
        let verdict = failure
            .as_ref()
            .map_or_else(|| "No check fails.".into(), tell);
        let (checks, watch) = (
            checks(args, &on, trace.fields()),
            watch(args, path, link.as_deref()),
        );
        print(&format!(
            "The trace has {lines} and {servers}. {checks}\n\n{verdict}\n\n{watch}"
        ));
    }
    Ok(failure.is_none())
}

/// For a program that does not answer its first input.
pub fn no_answer(run: &Run) -> String {
    let mut text = String::from("the program does not answer.");
    for line in &run.lines {
        if let Event::Failed(verdict) = &line.event {
            text += &format!(" {}", verdict.says.as_deref().unwrap_or_default());
        }
    }
    for step in run.lines.iter().filter_map(|line| line.step()) {
        text += &failure::notes("It printed:", &step.notes, failure::NOTES_OF_EXIT);
    }
    printable(&text)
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
        let (faults, left) = (plan.faults(), plan.actions.len());
        let parts = format!(
            "{} and {}",
            count_in_digits(faults as u64, "fault"),
            count_in_digits((left - faults) as u64, "command")
        );
        text += &match left < shrunk.actions_before {
            true => format!(
                " Shrunk from {} to {left}: {parts}.",
                count_in_digits(shrunk.actions_before as u64, "action")
            ),
            false => format!(" It has {parts}."),
        };
        if !is_finished {
            text += " --again shrinks it further.";
        }
    }
    if let Some(repeats) = shrunk.repeats.filter(|repeats| *repeats < REPEATS) {
        text += &format!(
            "\nWith new processes, it fails in {repeats} of {REPEATS} tries. So one passing run proves no mend."
        );
    }
    text
}

/// Which checks run, and what the others lack.
fn checks(args: &TestRaftArgs, on: &[Check], fields: Fields) -> String {
    let all = Check::ALL.len();
    if on.len() == all {
        return format!("All {all} checks can run.");
    }
    let mut off = BTreeMap::<String, Vec<&str>>::new();
    for check in Check::ALL.into_iter().filter(|check| !on.contains(check)) {
        let why = match check.lacks(fields).next() {
            _ if args.trace.is_some() && check.needs_runner() => {
                "Only for a running program".into()
            }
            Some(field) if !args.omits_check(check) => format!("Without `{}`", field.name()),
            _ => "Left out".into(),
        };
        off.entry(why).or_default().push(check.id());
    }
    let off = String::from_iter(
        off.iter()
            .map(|(why, ids)| format!("\n  {why}: {}", ids.join(", "))),
    );
    format!("{} of {all} checks can run. These are off:{off}", on.len())
}

fn summary(on: &[Check], fields: Fields, has_failed: bool) -> Value {
    let lacks = |check: Check| Vec::from_iter(check.lacks(fields).map(|field| field.name()));
    let off = Check::ALL.into_iter().filter(|check| !on.contains(check));
    json!({
        "verdict": if has_failed { "failed" } else { "survived" },
        "checks": Vec::from_iter(on.iter().map(|check| check.id())),
        "off": BTreeMap::from_iter(off.map(|check| (check.id(), lacks(check)))),
        "failure": null,
    })
}

fn watch(args: &TestRaftArgs, file: &Path, link: Option<&str>) -> String {
    let serve = match args.page == crate::address::LOCAL_PAGE {
        true => "Watch:  serve the page with `flotilla play` or `cargo xtask play`",
        false => "Watch:  start a browser",
    };
    match link.filter(|link| link.len() <= MAX_PRINTED_LINK) {
        Some(link) => format!("{serve}, and open\n{link}"),
        None if file.as_os_str() == "-" => format!("{serve}, and drop the trace on {}", args.page),
        None => format!("{serve}, and drop {} on {}", file.display(), args.page),
    }
}

/// A trace's text must not control the terminal.
fn printable(text: &str) -> String {
    let plain = console::strip_ansi_codes(text);
    plain.replace(
        |c: char| c.is_control() && c != '\n' && c != '\t',
        "\u{fffd}",
    )
}

fn print(text: &str) {
    println!("{}", printable(text));
}
