//! Describes a trace of a user's own Raft as a whole: its name, the invariants that apply to it,
//! and the steps that lead to its failure.

use super::run::{Run, address};
use flotilla_frame::model::{
    ScenarioView, StoryRun, TraceCheck, TraceFailure, TraceStory, TraceStoryStep, TraceStoryText,
    TraceView, ViolationView,
};
use flotilla_trace::{Check, Field, Trace, shorten};
use flotilla_types::words;

const MAX_NAME_CHARS: usize = 120;
const MAX_COMMAND_CHARS: usize = 200;

pub(super) fn scenario(run: &Run) -> ScenarioView {
    let name = run.trace.header().name.as_deref();
    let name = name.filter(|name| !name.trim().is_empty());
    let servers = words::count(run.names().len() as u64, "server", "servers");
    let warning = run.trace.warnings().first_doubt();
    ScenarioView {
        name: shorten(name.unwrap_or("Trace"), MAX_NAME_CHARS),
        about: format!(
            "A trace of another Raft, with {servers}. The playground shows what its steps report, and runs none of its code."
        ),
        seed: 0,
        nodes: run.names().len() as u32,
        actions: Vec::new(),
        mutants: Vec::new(),
        notice: warning.map(words::sentence).unwrap_or_default(),
        is_of_other_release: false,
    }
}

pub(super) fn view(run: &Run) -> TraceView {
    use Field::{Apply, Commit, Log, Role, Term, Vote};
    let fields = [Term, Role, Vote, Log, Commit, Apply].into_iter();
    let fields = fields.filter(|field| run.trace.fields().has(*field));
    let enabled = run.trace.checks();
    let check = |check: Check| TraceCheck {
        name: check.name(),
        says: check.says(),
        off: (!enabled.contains(&check)).then(|| why_off(&run.trace, check)),
    };

    TraceView {
        names: run.names().to_vec(),
        fields: fields.map(Field::name).collect(),
        checks: Check::ALL.map(check).into(),
        in_doubt: run.trace.warnings().first_doubt().is_some(),
        warnings: run.trace.warnings().iter().map(words::sentence).collect(),
        not_covered: run.trace.not_covered(),
        failure: run.failure.as_ref().map(|failure| TraceFailure {
            time: run.time(failure.line),
            check: failure.check.map(Check::name),
            title: failure.title.clone(),
            sentence: failure.sentence.clone(),
            rule: failure.rule.map(|rule| rule.says),
            source: failure.rule.map(|rule| rule.source),
            passage: failure.rule.map(|rule| rule.passage()),
            repeat: run
                .trace
                .header()
                .repeat
                .clone()
                .filter(|command| is_plain_repeat(command)),
        }),
    }
}

/// Tells whether the trace's command for repeating the run is safe to offer. The user pastes it
/// into a terminal. So it must be short enough to read, and a shell must take it as plain words.
fn is_plain_repeat(command: &str) -> bool {
    let rest = ["flotilla-tools", "cargo xtask"].map(|name| command.strip_prefix(name));
    let is_plain = |c: char| c.is_ascii_alphanumeric() || " +-./:=\\_".contains(c);
    rest.iter()
        .flatten()
        .any(|rest| rest.starts_with(" test-raft --again "))
        && command.len() <= MAX_COMMAND_CHARS
        && command.chars().all(is_plain)
}

fn why_off(trace: &Trace, check: Check) -> String {
    let lacking = check.lacks(trace.fields());
    let lacking = Vec::from_iter(lacking.map(|field| format!("`{}`", field.name())));
    if !lacking.is_empty() {
        format!("No step has {}.", lacking.join(" or "))
    } else if trace.header().without.contains(&check) {
        "The trace leaves it out.".into()
    } else {
        "It needs a program that `test-raft` runs.".into()
    }
}

pub(super) fn violation(run: &Run, step: usize) -> Option<ViolationView> {
    let failure = run.failure.as_ref().filter(|failure| failure.line < step)?;
    let server = failure.step.and_then(|line| run.server(line));
    let check = failure.check.map(Check::name);
    Some(ViolationView {
        step: failure.line as u64 + 1,
        time: run.time(failure.line),
        check: check.unwrap_or(failure.title.as_str()).into(),
        nodes: Vec::from_iter(server.map(|node| node as u32 + 1)),
        sentence: failure.sentence.clone(),
    })
}

/// Returns the steps that lead to the failure. The last one is the line at which it is detected.
pub(super) fn story(run: &Run) -> Option<TraceStory> {
    let failure = run.failure.as_ref()?;
    let mut lines = Vec::from_iter(failure.story.iter().map(|step| (step.line, &step.text)));
    if lines.last().is_none_or(|(line, _)| *line != failure.line) {
        lines.push((failure.line, &failure.title));
    }

    let step = |(line, title): (usize, &String)| {
        let servers = run.servers(line).iter().map(|node| address(*node));
        let entry = failure.entry.map(|index| format!("entry {index}"));
        let event = run.event(line);
        TraceStoryStep {
            step: TraceStoryText {
                title: title.clone(),
                text: event.reason.clone().unwrap_or_default(),
                mark: servers.chain(entry).collect(),
            },
            time: event.time,
            event,
        }
    };
    Some(TraceStory {
        run: StoryRun::Told,
        steps: lines.into_iter().map(step).collect(),
    })
}
