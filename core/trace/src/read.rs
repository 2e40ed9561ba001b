//! Finds a trace in a text, which may be the whole output of a test.

use crate::answer::{self, RUNNER_FIELDS, SHARED_FIELDS};
use crate::check::{Check, Field, Fields};
use crate::json::{self, Object, WHOLE, Whole};
use crate::line::{Event, Fault, FaultKind, Header, Input, Line, Step, Verdict};
use crate::trace::Trace;
use flotilla_types::{Duration, Instant};
use serde_json::value::RawValue;
use std::collections::BTreeSet;

pub const MAX_BYTES: usize = 32 << 20;
pub const MAX_LINES: usize = 100_000;
pub const MAX_SERVERS: usize = 9;
const MAX_NAME_CHARS: usize = 40;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("it has more than {} MiB, the most that a trace may have", MAX_BYTES >> 20)]
    TooLarge,
    #[error(r#"it has no line like {{"raft_trace":1,"nodes":["n1","n2","n3"]}}, with which a trace begins"#)]
    NoHeader,
    /// `number` counts all lines of the text, from 1.
    #[error("line {number}: {what}")]
    Line { number: usize, what: String },
}

impl Trace {
    /// Skips other lines, and whatever stands before the JSON in a line, such as a logger's time.
    pub fn read(text: &str) -> Result<Trace, ReadError> {
        if text.len() > MAX_BYTES {
            return Err(ReadError::TooLarge);
        }
        let mut trace = None;
        for (line, number) in text.lines().zip(1..) {
            take(&mut trace, line).map_err(|what| ReadError::Line { number, what })?;
        }
        trace.ok_or(ReadError::NoHeader)
    }
}

fn take(trace: &mut Option<Trace>, line: &str) -> Result<(), String> {
    let has = |field: &str| line.contains(field);
    let is_event = || has("\"at\"") && (has("\"node\"") || has("\"fault\"") || has("\"failed\""));
    let Some(start) = line
        .find('{')
        .filter(|_| is_event() || has("\"raft_trace\""))
    else {
        return Ok(());
    };
    let object = Object::parse(&line[start..])?;
    match (trace.as_mut(), object.has("raft_trace")) {
        (None, true) => *trace = Some(Trace::new(header(&object)?)),
        (Some(_), true) => return Err("a second trace begins here. Keep one in a file".into()),
        (None, false) => {}
        (Some(trace), false) => {
            if let Some(at) = object.millis("at")? {
                if trace.lines().len() == MAX_LINES {
                    return Err(format!("a trace has at most {MAX_LINES} lines"));
                }
                let event = event(&object, &trace.header().nodes)?;
                let mut fields = Fields::of(&object);
                if object.has("command") {
                    fields = fields.with(Field::Command);
                }
                trace.add_fields(fields);
                let at = Instant(at);
                trace.push(Line { at, event })?;
            }
        }
    }
    Ok(())
}

fn header(object: &Object) -> Result<Header, String> {
    let version: u64 = object.need("raft_trace", "1")?;
    if version != 1 {
        return Err(format!(
            "this Flotilla reads traces of version 1, not {version}"
        ));
    }
    object.only(&[&["raft_trace", "nodes", "name", "without", "plan", "repeat"]])?;
    let nodes: Vec<&RawValue> = object.need("nodes", "a list of names")?;
    if !(1..=MAX_SERVERS).contains(&nodes.len()) {
        let count = nodes.len();
        return Err(format!(
            "`nodes` has {count} servers, but must have 1 to {MAX_SERVERS}"
        ));
    }
    let nodes = Vec::from_iter(nodes.into_iter().map(json::text));
    for (place, name) in nodes.iter().enumerate() {
        if !(1..=MAX_NAME_CHARS).contains(&name.chars().count()) {
            return Err(format!(
                "a name in `nodes` must have 1 to {MAX_NAME_CHARS} characters"
            ));
        }
        if nodes[..place].contains(name) {
            return Err(format!("`nodes` has \"{name}\" twice"));
        }
    }
    let without: Vec<String> = object
        .get("without", "a list of checks")?
        .unwrap_or_default();
    let ids = || Check::ALL.into_iter().map(Check::id);
    let check = |id: &String| Check::with_id(id).ok_or_else(|| json::unknown("check", id, ids()));
    let without: BTreeSet<Check> = without.iter().map(check).collect::<Result<_, _>>()?;
    Ok(Header {
        nodes,
        name: object.get("name", "a string")?,
        without,
        plan: object.get("plan", "any JSON")?,
        repeat: object.get("repeat", "a string")?,
    })
}

fn event(object: &Object, nodes: &[String]) -> Result<Event, String> {
    if let Some(kind) = object.choice("fault", &FaultKind::ALL, FaultKind::name)? {
        return fault(kind, object, nodes).map(Event::Fault);
    }
    let node = answer::server_in(object, "node", nodes)?;
    if let Some(failed) = object.get("failed", "a string")? {
        object.only(&[&["at", "failed", "node", "says"]])?;
        let says = object.get("says", "a string")?;
        return Ok(Event::Failed(Verdict { failed, node, says }));
    }
    object.only(&[
        &SHARED_FIELDS,
        &["at", "node", "do", "id", "command", "notes"],
        &RUNNER_FIELDS,
    ])?;
    Ok(Event::Step(Step {
        node: node.ok_or("`node` is missing: it must be a server's name")?,
        input: input(object)?,
        send: answer::sends(object, nodes)?,
        apply: answer::applied(object)?,
        change: answer::change(object, nodes)?,
        notes: object
            .get("notes", "a list of strings")?
            .unwrap_or_default(),
    }))
}

fn input(object: &Object) -> Result<Input, String> {
    let names = ["start", "wake", "receive", "propose"];
    Ok(match object.choice("do", &names, |name| name)? {
        Some("start") => Input::Start,
        Some("receive") => Input::Receive(object.get("id", WHOLE)?.map(|Whole(id)| id)),
        Some("propose") => {
            let command = answer::command(object.need("command", "any JSON")?);
            Input::Propose(command.unwrap_or_default())
        }
        Some(_) => Input::Wake,
        None => {
            return Err(format!(
                "`do` is missing: it must be one of {}",
                names.join(", ")
            ));
        }
    })
}

fn fault(kind: FaultKind, object: &Object, nodes: &[String]) -> Result<Fault, String> {
    object.only(&[&["at", "fault", "on", "for", "id"]])?;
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
        let (count, name) = (on.len(), kind.name());
        return Err(format!(
            "`on` has {count} servers, but a {name} needs {least} to {most}"
        ));
    }
    let server = |raw| answer::server(&json::text(raw), "on", nodes);
    Ok(Fault {
        kind,
        on: on.into_iter().map(server).collect::<Result<_, _>>()?,
        span: object.millis("for")?.map(Duration),
        id: object.get("id", WHOLE)?.map(|Whole(id)| id),
    })
}
