//! Reads a trace from a text, which may be the whole output of a test. A doubt is a warning about
//! an ambiguous line: the checks judge only the lines before the first one.

use crate::answer::{self, RUNNER_FIELDS, SHARED_FIELDS};
use crate::check_list::{Check, Field, Fields};
use crate::extract::{Found, Indented, find};
use crate::json::{self, INTEGER, Integer, Object};
use crate::line::{Event, Fault, FaultKind, Header, Input, Line, Role, Step, Verdict};
use crate::trace::Trace;
use crate::warning::Warnings;
use flotilla_types::words::list;
use flotilla_types::{Duration, Instant};
use serde_json::value::RawValue;
use std::collections::BTreeSet;
use std::fmt::Arguments;

pub const MAX_BYTES: usize = 32 << 20;
pub const MAX_LINES: usize = 100_000;
pub const MAX_SERVERS: usize = 9;
const MAX_NAME_CHARS: usize = 40;

pub const STEP_FIELDS: [&str; 6] = ["at", "node", "do", "id", "command", "notes"];
pub const FAULT_FIELDS: [&str; 5] = ["at", "fault", "on", "for", "id"];
pub const VERDICT_FIELDS: [&str; 4] = ["at", "failed", "node", "says"];
pub const INPUTS: [&str; 4] = ["start", "wake", "receive", "propose"];

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("it has more than {} MiB, the most that a trace may have", MAX_BYTES >> 20)]
    TooLarge,
    #[error(r#"it has no line like {{"raft_trace":1,"nodes":["n1","n2","n3"]}}, with which a trace begins"#)]
    NoHeader,
    /// A line is invalid. `number` counts all lines of the text, from 1.
    #[error("line {number}: {what}")]
    Line { number: usize, what: String },
}

/// Facts about the text from which a trace was read.
#[derive(Clone, Debug, Default)]
pub struct Source {
    warnings: Warnings,
    /// How many of the trace's lines come before the first doubt.
    pub certain_lines: Option<usize>,
    /// The trace's lines as they were written, kept only after a doubt.
    text: Option<String>,
    /// The JSON of the header as `text` has it.
    header: String,
    /// The lines of other output after the header, and the number of the first.
    pub skipped: u64,
    pub first_skipped: Option<usize>,
}

impl Source {
    /// Replaces the header's JSON. A logger's prefix stays, because it decides whether the other
    /// lines are comments.
    pub fn replace_header(&mut self, json: String) {
        if let Some(text) = &mut self.text {
            *text = text.replacen(&self.header, &json, 1);
        }
        self.header = json;
    }
}

impl Trace {
    /// Parses the trace in `text`. Skips other lines, and whatever stands before the JSON in a
    /// line, such as a logger's time.
    pub fn read(text: &str) -> Result<Trace, ReadError> {
        if text.len() > MAX_BYTES {
            return Err(ReadError::TooLarge);
        }
        Reader::default().read(text, |_| false)
    }

    /// A trace without its lines, from a text of any size.
    pub fn read_header(text: &str) -> Result<Trace, ReadError> {
        Reader::default().read(text, |reader| reader.trace.is_some())
    }

    #[must_use]
    pub fn warnings(&self) -> &Warnings {
        &self.source.warnings
    }

    /// Returns the trace as text, without the other output. A trace in doubt stays as it was
    /// written, so that its copy is in doubt too.
    #[must_use]
    pub fn text(&self) -> String {
        self.source.text.clone().unwrap_or_else(|| self.to_string())
    }
}

#[derive(Default)]
struct Reader {
    trace: Option<Trace>,
    source: Source,
    terms: Terms,
    indented: Indented,
    /// Whether the header stands behind `#` or `//`. Some test runners print all output as
    /// comments.
    has_header_in_comment: bool,
}

impl Reader {
    fn read(mut self, text: &str, is_done: fn(&Reader) -> bool) -> Result<Trace, ReadError> {
        let mut kept = Vec::new();
        for (line, number) in text.lines().zip(1..) {
            let before = self.trace.as_ref().map_or(0, |trace| trace.lines().len());
            let mut warnings = Warnings::default();
            let is_trace_line = self
                .read_line(line, &mut warnings)
                .map_err(|problem| self.error(number, problem))?;
            if is_trace_line {
                kept.push(line);
            } else if self.trace.is_some() && !line.trim().is_empty() {
                self.source.skipped += 1;
                self.source.first_skipped.get_or_insert(number);
            }

            if warnings.first_doubt().is_some() {
                self.source.certain_lines.get_or_insert(before);
            }
            self.source
                .warnings
                .add_at(format_args!("line {number}"), &warnings);
            if is_done(&self) {
                break;
            }
        }

        let mut trace = self.trace.ok_or(ReadError::NoHeader)?;
        self.source.text = self.source.certain_lines.map(|_| kept.join("\n") + "\n");
        trace.source = self.source;
        Ok(trace)
    }

    fn error(&self, number: usize, mut what: String) -> ReadError {
        if let Some(doubt) = self.source.warnings.first_doubt() {
            what += &format!(". The cause may be {doubt}");
        }
        ReadError::Line { number, what }
    }

    /// Reads one line. Returns false for other output.
    fn read_line(&mut self, line: &str, warnings: &mut Warnings) -> Result<bool, String> {
        let mut doubt = |what| {
            warnings.doubt(format!("it looks like a line of the trace, but {what}"));
            Ok(true)
        };
        let (prefix, object) = match find(line)? {
            Found::TraceLine(prefix, object) => (prefix, object),
            Found::Similar(what) => return doubt(what),
            Found::Other => return self.indented.take(line).or_else(doubt),
        };
        warnings.add_all(&object.duplicates);

        let is_comment = ["#", "//"].contains(&prefix.trim());
        match (&mut self.trace, object.has("raft_trace")) {
            (None, true) => {
                self.trace = Some(Trace::new(header(&object)?));
                self.source.header = line[prefix.len()..].into();
                self.has_header_in_comment = is_comment;
            }
            (Some(_), true) => return Err("a second trace begins here. Keep one in a file".into()),
            (None, false) => warnings
                .doubt("it comes before the line with `raft_trace`, which must be the first"),
            (Some(trace), false) => push(trace, &object, &mut self.terms, warnings)?,
        }

        if is_comment && !self.has_header_in_comment {
            warnings
                .doubt("a trace has no comments. Remove the line, or what stands before its JSON");
        }
        Ok(true)
    }
}

/// Detects a leader that never reported its term. It would count as leading term 0, and so never
/// conflict with another leader.
#[derive(Default)]
struct Terms {
    given: [bool; MAX_SERVERS],
    leader_without_term: Option<usize>,
}

impl Terms {
    fn note(&mut self, step: &Step, trace: &Trace, warnings: &mut Warnings) {
        self.given[step.node] |= step.change.term.is_some();
        if step.change.role == Some(Role::Leader) && !self.given[step.node] {
            self.leader_without_term = Some(step.node);
        }
        // A trace without any terms is valid, so wait until some server has given one.
        if self.given.contains(&true)
            && let Some(node) = self.leader_without_term
        {
            self.leader_without_term = None;
            let name = &trace.header().nodes[node];
            warnings.doubt(format!("{name} leads, but has given no `term`"));
        }
    }
}

fn push(
    trace: &mut Trace,
    object: &Object,
    terms: &mut Terms,
    warnings: &mut Warnings,
) -> Result<(), String> {
    let number = trace.lines().len();
    if number == MAX_LINES {
        return Err(format!("a trace has at most {MAX_LINES} lines"));
    }
    let at = Instant(object.millis("at")?.ok_or("`at` is missing")?);
    if trace.lines().last().is_some_and(|last| at < last.at) {
        warnings.warn("`at` goes back. The order of the lines counts, not their times");
    }

    let event = event(object, &trace.header().nodes, warnings)?;
    trace.add_fields(Fields::of(object));

    if let Event::Step(step) = &event {
        if matches!(step.input, Input::Propose(_)) {
            trace.add_fields(Fields::default().with(Field::Command));
        }
        let after = trace.before(step.node, number).after(step);
        if trace.header().plan.is_none() {
            terms.note(step, trace, warnings);
        }
        let reports_match = step
            .change
            .matched
            .iter()
            .flatten()
            .any(|(_, index)| index.0 > 0);
        if reports_match && !after.leads() {
            warnings.warn("`match` has no effect, because the server does not lead");
        }
    }
    trace.push(Line { at, event })
}

/// Warns if the object has any of `fields`. `line` describes the line, like `a step "wake"`.
fn warn_of_unused(object: &Object, fields: &[&str], line: Arguments, warnings: &mut Warnings) {
    let given = fields.iter().filter(|field| object.has_non_null(field));
    let given = Vec::from_iter(given.map(|field| format!("`{field}`")));
    if !given.is_empty() {
        warnings.warn(format!("{line} has no use for {}", list(given)));
    }
}

fn header(object: &Object) -> Result<Header, String> {
    let version: u64 = object.require("raft_trace", "1")?;
    if version != 1 {
        return Err(format!(
            "this Flotilla reads traces of version 1, not {version}"
        ));
    }
    object.reject_unknown(&[&["raft_trace", "nodes", "name", "without", "plan", "repeat"]])?;

    let nodes: Vec<&RawValue> = object.require("nodes", "a list of names")?;
    if !(1..=MAX_SERVERS).contains(&nodes.len()) {
        let count = nodes.len();
        return Err(format!(
            "`nodes` has {count} servers, but must have 1 to {MAX_SERVERS}"
        ));
    }
    let nodes = Vec::from_iter(nodes.into_iter().map(json::text));
    for (index, name) in nodes.iter().enumerate() {
        if !(1..=MAX_NAME_CHARS).contains(&name.chars().count()) {
            return Err(format!(
                "a name in `nodes` must have 1 to {MAX_NAME_CHARS} characters"
            ));
        }
        if nodes[..index].contains(name) {
            return Err(format!("`nodes` has \"{name}\" twice"));
        }
    }

    let without: Vec<String> = object
        .get("without", "a list of checks")?
        .unwrap_or_default();
    let ids = Check::ALL.map(Check::id);
    let check =
        |id: &String| Check::with_id(id).ok_or_else(|| json::unknown_among("check", id, &ids));
    let without: BTreeSet<Check> = without.iter().map(check).collect::<Result<_, _>>()?;

    Ok(Header {
        nodes,
        name: object.get("name", "a string")?,
        without,
        plan: object.get("plan", "any JSON")?,
        repeat: object.get("repeat", "a string")?,
    })
}

fn event(object: &Object, nodes: &[String], warnings: &mut Warnings) -> Result<Event, String> {
    if let Some(kind) = object.choice("fault", &FaultKind::ALL, FaultKind::name)? {
        return fault(kind, object, nodes, warnings).map(Event::Fault);
    }
    let node = answer::server_in(object, "node", nodes)?;
    if let Some(failed) = object.get("failed", "a string")? {
        object.reject_unknown(&[&VERDICT_FIELDS])?;
        let says = object.get("says", "a string")?;
        return Ok(Event::Failed(Verdict { failed, node, says }));
    }

    object.reject_unknown(&[&SHARED_FIELDS, &STEP_FIELDS, &RUNNER_FIELDS])?;
    let input = input(object)?;
    let unused: &[&str] = match input {
        Input::Start | Input::Wake => &["id", "command"],
        Input::Receive(_) => &["command"],
        Input::Propose(_) => &["id"],
    };
    warn_of_unused(
        object,
        unused,
        format_args!("a step \"{}\"", input.name()),
        warnings,
    );
    warn_of_unused(object, &RUNNER_FIELDS, format_args!("a trace"), warnings);

    let send = answer::sends(object, nodes, warnings)?;
    Ok(Event::Step(Step {
        node: node.ok_or("`node` is missing: it must be a server's name")?,
        input,
        send: send.into_iter().map(|(sent, _)| sent).collect(),
        apply: answer::applied(object)?,
        change: answer::change(object, nodes, warnings)?,
        notes: object
            .get("notes", "a list of strings")?
            .unwrap_or_default(),
    }))
}

fn input(object: &Object) -> Result<Input, String> {
    Ok(match object.choice("do", &INPUTS, |name| name)? {
        Some("start") => Input::Start,
        Some("receive") => Input::Receive(object.get("id", INTEGER)?.map(|Integer(id)| id)),
        Some("propose") => {
            let command = answer::command(object.require("command", "any JSON")?);
            Input::Propose(command.unwrap_or_default())
        }
        Some(_) => Input::Wake,
        None => {
            return Err(format!(
                "`do` is missing: it must be one of {}",
                INPUTS.join(", ")
            ));
        }
    })
}

fn fault(
    kind: FaultKind,
    object: &Object,
    nodes: &[String],
    warnings: &mut Warnings,
) -> Result<Fault, String> {
    object.reject_unknown(&[&FAULT_FIELDS])?;
    let on: Vec<&RawValue> = object.get("on", "a list of servers")?.unwrap_or_default();
    let least = match kind {
        FaultKind::Cut => 2,
        FaultKind::Crash | FaultKind::Partition | FaultKind::Clock => 1,
        FaultKind::Delay | FaultKind::Copy | FaultKind::Flaky | FaultKind::Heal => 0,
    };
    let most = if kind == FaultKind::Cut {
        2
    } else {
        nodes.len().max(2)
    };
    if !(least..=most).contains(&on.len()) {
        let count = on.len();
        let name = kind.name();
        return Err(format!(
            "`on` has {count} servers, but a {name} needs {least} to {most}"
        ));
    }

    let server = |raw| answer::server(&json::text(raw), "on", nodes);
    let on: Vec<usize> = on.into_iter().map(server).collect::<Result<_, _>>()?;
    if BTreeSet::from_iter(&on).len() < on.len() {
        warnings.warn("`on` has a server twice");
    } else if kind == FaultKind::Partition && on.len() == nodes.len() {
        warnings.warn("the partition has no effect, because `on` has all servers. Name one side");
    }

    let unused: &[&str] = match kind {
        FaultKind::Crash | FaultKind::Partition | FaultKind::Cut | FaultKind::Clock => &["id"],
        FaultKind::Delay | FaultKind::Copy => &["for"],
        FaultKind::Flaky => &["on", "id"],
        FaultKind::Heal => &["on", "for", "id"],
    };
    warn_of_unused(
        object,
        unused,
        format_args!("a fault \"{}\"", kind.name()),
        warnings,
    );
    Ok(Fault {
        kind,
        on,
        span: object.millis("for")?.map(Duration),
        id: object.get("id", INTEGER)?.map(|Integer(id)| id),
    })
}
