//! Writes a trace in the form that `read.rs` reads.

use crate::json::Json;
use crate::line::{Applied, Change, Event, Header, Input, Line, Sent, Step};
use crate::trace::Trace;
use serde_json::Value;
use std::fmt::{self, Display};

impl Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let header = self.header();
        writeln!(f, "{}", header.to_json())?;
        self.lines()
            .iter()
            .try_for_each(|line| writeln!(f, "{}", line.to_json(&header.nodes)))
    }
}

/// Builds a JSON object. It keeps the order of its fields, so that a line begins with its time.
#[derive(Default)]
struct Writer(Vec<String>);

impl Writer {
    fn put(&mut self, field: &str, json: impl Display) {
        self.0.push(format!("{}:{json}", quoted(field)));
    }

    fn put_optional(&mut self, field: &str, json: Option<impl Display>) {
        if let Some(json) = json {
            self.put(field, json);
        }
    }

    fn put_unless_empty<T>(&mut self, field: &str, items: &[T], json: impl Fn(&T) -> String) {
        self.put_optional(field, (!items.is_empty()).then(|| list(items, json)));
    }

    fn finish(self) -> String {
        format!("{{{}}}", self.0.join(","))
    }
}

fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

fn quoted_or_null(text: Option<&str>) -> String {
    Value::from(text).to_string()
}

fn list<T>(items: &[T], json: impl Fn(&T) -> String) -> String {
    format!("[{}]", Vec::from_iter(items.iter().map(json)).join(","))
}

fn millis(micros: u64) -> f64 {
    micros as f64 / 1e3
}

impl Header {
    pub(crate) fn to_json(&self) -> String {
        let mut out = Writer::default();
        out.put("raft_trace", 1);
        out.put("nodes", list(&self.nodes, |name| quoted(name)));
        out.put_optional("name", self.name.as_deref().map(quoted));
        out.put_unless_empty("without", &Vec::from_iter(&self.without), |check| {
            quoted(check.id())
        });
        out.put_optional("plan", self.plan.as_ref().map(Json::text));
        out.put_optional("repeat", self.repeat.as_deref().map(quoted));
        out.finish()
    }
}

impl Line {
    #[must_use]
    pub fn to_json(&self, nodes: &[String]) -> String {
        let mut out = Writer::default();
        out.put("at", millis(self.at.0));
        match &self.event {
            Event::Step(own) => step(&mut out, own, nodes),
            Event::Fault(fault) => {
                out.put("fault", quoted(fault.kind.name()));
                out.put_unless_empty("on", &fault.on, |node| quoted(&nodes[*node]));
                out.put_optional("for", fault.span.map(|span| millis(span.0)));
                out.put_optional("id", fault.id);
            }
            Event::Failed(verdict) => {
                out.put("failed", quoted(&verdict.failed));
                out.put_optional("node", verdict.node.map(|node| quoted(&nodes[node])));
                out.put_optional("says", verdict.says.as_deref().map(quoted));
            }
        }
        out.finish()
    }
}

fn step(out: &mut Writer, step: &Step, nodes: &[String]) {
    out.put("node", quoted(&nodes[step.node]));
    out.put("do", quoted(step.input.name()));
    match &step.input {
        Input::Start | Input::Wake => {}
        Input::Receive(id) => out.put_optional("id", *id),
        Input::Propose(command) => out.put("command", quoted(command)),
    }
    change(out, &step.change, nodes);
    out.put_unless_empty("apply", &step.apply, |applied| match applied {
        Applied::Entry(index, command) => {
            format!("[{index},{}]", quoted_or_null(command.as_deref()))
        }
        Applied::Snapshot(index) => format!("[{index}]"),
    });
    out.put_unless_empty("send", &step.send, |message| sent(message, nodes));
    out.put_unless_empty("notes", &step.notes, |note| quoted(note));
}

fn sent(sent: &Sent, nodes: &[String]) -> String {
    let mut out = Writer::default();
    out.put_optional("id", sent.id);
    out.put("to", quoted(&nodes[sent.to]));
    out.put_optional("kind", sent.kind.map(quoted));
    out.put_optional("body", sent.body.as_ref().map(Json::text));
    out.finish()
}

fn change(out: &mut Writer, change: &Change, nodes: &[String]) {
    out.put_optional("term", change.term.map(|term| term.0));
    out.put_optional("role", change.role.map(|role| quoted(role.name())));
    if let Some(vote) = change.vote {
        out.put("vote", quoted_or_null(vote.map(|node| &*nodes[node])));
    }
    out.put_optional("commit", change.commit);

    if let Some(base) = change.base {
        out.put("base", format_args!("[{},{}]", base.index, base.term.0));
    }
    if let Some(log) = &change.log {
        let entries = list(log, |entry| {
            format!(
                "[{},{}]",
                entry.term.0,
                quoted_or_null(entry.command.as_deref())
            )
        });
        out.put("log", entries);
    }

    if let Some(matched) = &change.matched {
        let mut indexes = Writer::default();
        for (node, index) in matched {
            indexes.put(&nodes[*node], index);
        }
        out.put("match", indexes.finish());
    }
}
