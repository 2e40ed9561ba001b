//! Formats a failure of `test-raft` as text, and as JSON.

use super::printable;
use crate::test_raft::process::LEFT_OUT;
use flotilla_core::trace::{Check, Failure, Json, Rule, Trace, shorten, time};
use serde_json::{Value, json};

/// How many lines of the failing step's output are shown.
const NOTES: usize = 6;
/// How many lines are shown if the program exits or hangs: enough for a stack trace.
pub const NOTES_OF_EXIT: usize = 20;
const MAX_CHARS: usize = 240;

/// Returns the link to the passage that teaches `rule`, in the manual beside the playground at
/// `page`.
fn passage(rule: Rule, page: &str) -> String {
    let path = page.split(['?', '#']).next().unwrap_or(page);
    let site = path.trim_end_matches("index.html").trim_end_matches('/');
    format!("{site}/{}", rule.passage())
}

pub fn text(trace: &Trace, failure: &Failure, page: &str) -> String {
    let mut text = printable(&failure.headline);
    let at = |line: usize| time(trace.lines()[line].at);
    let width = failure
        .story
        .iter()
        .map(|step| at(step.line).len())
        .max()
        .unwrap_or(0);
    for step in &failure.story {
        text += &format!("\n  {:>width$}  {}", at(step.line), printable(&step.text));
    }

    if let Some(line) = failure.step {
        text += &details(trace, failure, line);
    }
    if failure.check == Some(Check::Progress) {
        text += "\nAt the end:";
        for node in 0..trace.header().nodes.len() {
            text += &format!(
                "\n  {}",
                printable(&trace.state_in_words(node, failure.line))
            );
        }
    }
    if let Some(check) = failure.check {
        text += &format!("\nInvariant: {}", check.id());
    }
    if let Some(rule) = failure.rule {
        text += &format!("\nRule: {} ({})", rule.says, rule.source);
        text += &format!("\nRead: {}", passage(rule, page));
    }
    text
}

/// The message that the step got, and what it printed.
fn details(trace: &Trace, failure: &Failure, line: usize) -> String {
    let mut text = String::new();
    let received = trace.received_in(line);
    // If progress failed, also show the server's reply, which is often a refusal.
    let answer = match received {
        Some(request) if failure.check == Some(Check::Progress) => trace
            .messages()
            .iter()
            .find(|reply| reply.sent == line && reply.to == request.from),
        _ => None,
    };
    for message in received.into_iter().chain(answer) {
        if let Some(body) = trace.content(message).body.as_ref().map(Json::text) {
            let label = trace.label(message);
            let body = shorten(body, MAX_CHARS);
            text += &format!("\nThe body of {}: {}", printable(&label), printable(&body));
        }
    }

    if let Some(step) = trace.lines()[line].step() {
        let heading = format!(
            "In that step, {} printed:",
            printable(&trace.header().nodes[step.node])
        );
        let limit = if failure.check.is_some() {
            NOTES
        } else {
            NOTES_OF_EXIT
        };
        text += &notes(&heading, &step.notes, limit);
    }
    text
}

/// Formats a step's output, and keeps both ends of a long output: Go and Java print the cause of a
/// crash first, and Python last.
pub fn notes(heading: &str, notes: &[String], limit: usize) -> String {
    let mut lines = Vec::from_iter(
        notes
            .iter()
            .map(|note| printable(&shorten(note, MAX_CHARS))),
    );
    if lines.is_empty() {
        return String::new();
    }
    if lines.len() > limit + 1 {
        lines.splice(limit / 2..notes.len() - limit / 2, [LEFT_OUT.into()]);
    }
    format!("\n{heading}\n  {}", lines.join("\n  "))
}

pub fn json(trace: &Trace, failure: &Failure, page: &str, link: Option<String>) -> Value {
    let story = failure
        .story
        .iter()
        .map(|step| json!({ "at": trace.lines()[step.line].at.0 as f64 / 1e3, "text": step.text }));
    let step = failure.step.and_then(|line| trace.lines()[line].step());
    json!({
        "check": failure.id,
        "title": failure.title,
        "sentence": failure.sentence,
        "rule": failure.rule.map(|rule| rule.says),
        "source": failure.rule.map(|rule| rule.source),
        "passage": failure.rule.map(|rule| passage(rule, page)),
        "story": Vec::from_iter(story),
        "notes": step.map_or(&[][..], |step| &step.notes),
        "link": link,
    })
}
