//! Parses the line of JSON with which a user's Raft answers an input of `test-raft`. A step of a
//! trace has most of the same fields, so `read.rs` uses these parsers too.

use crate::check_list::Fields;
use crate::json::{self, INTEGER, Integer, Json, Object};
use crate::line::{Applied, Change, Command, Entry, KINDS, Role, Sent};
use crate::warning::Warnings;
use flotilla_types::{Index, Instant, Position, Term};
use serde_json::Value;
use serde_json::value::RawValue;
use std::sync::Arc;

pub const SHARED_FIELDS: [&str; 9] = [
    "send", "apply", "term", "role", "vote", "commit", "log", "base", "match",
];

/// The fields that only the runner, `test-raft`, uses. A step of a trace may have them, so that a
/// harness can print a whole answer.
pub const RUNNER_FIELDS: [&str; 7] = [
    "done", "store", "wake", "reusable", "network", "advice", "hangs",
];

/// What a program expects of its network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Network {
    #[default]
    Any,
    NoCopies,
    /// Messages may be lost, but none overtakes another or arrives twice.
    Ordered,
}

impl Network {
    const ALL: [Network; 3] = [Network::Any, Network::NoCopies, Network::Ordered];

    fn name(self) -> &'static str {
        match self {
            Network::Any => "any",
            Network::NoCopies => "no-copies",
            Network::Ordered => "ordered",
        }
    }
}

/// Hints that an adapter adds to the report for its users, who never see the protocol.
#[derive(Clone, Debug, Default)]
pub struct Advice {
    pub failure: Option<String>,
    /// The hint for a search in which no server takes a snapshot.
    pub snapshots: Option<String>,
    /// The hint for a program that is not repeatable.
    pub difference: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub struct Answer {
    /// The messages as the trace shows them, each with the body that its receiver gets.
    pub send: Vec<(Sent, Option<Json>)>,
    pub apply: Vec<Applied>,
    pub change: Change,
    /// The fields that the answer has, even if they are empty.
    pub fields: Fields,
    /// The state to persist. The server gets it back at its next start.
    pub store: Option<Json>,
    /// When the server wants its next `wake`, by its own clock.
    pub wake: Option<Instant>,
    /// Whether another `start` resets the process, so that a restart needs no new one.
    pub reusable: Option<bool>,
    pub network: Option<Network>,
    pub advice: Option<Advice>,
    /// Why the step will never end.
    pub hangs: Option<String>,
    pub warnings: Warnings,
}

impl Answer {
    /// Parses a line of the program's output. Returns `None` if the line is other output than an
    /// answer.
    #[must_use]
    pub fn read(line: &str, nodes: &[String]) -> Option<Result<Answer, String>> {
        let line = line.trim_start_matches('\u{feff}').trim();
        let (_, after) = line.strip_prefix('{')?.split_once("\"done\"")?;
        match Object::parse(line) {
            Ok(object) => {
                let is_done = object.raw("done")?.get() == "true";
                is_done.then(|| Answer::of(&object, nodes))
            }
            Err(error) => {
                // Invalid JSON is an error only if `"done":true` shows that it was meant as an
                // answer.
                let is_meant = after.trim_start_matches([' ', ':']).starts_with("true");
                is_meant.then_some(Err(error))
            }
        }
    }

    fn of(object: &Object, nodes: &[String]) -> Result<Answer, String> {
        object.reject_unknown(&[&SHARED_FIELDS, &RUNNER_FIELDS])?;
        let mut warnings = object.duplicates.clone();
        let send = sends(object, nodes, &mut warnings)?;
        if send.iter().any(|(sent, _)| sent.id.is_some()) {
            warnings.warn("`id` in `send` has no effect, because test-raft numbers the messages");
        }

        let answer = Answer {
            send,
            apply: applied(object)?,
            change: change(object, nodes, &mut warnings)?,
            fields: Fields::of(object),
            store: object.get("store", "any JSON")?,
            wake: object.millis("wake")?.map(Instant),
            reusable: object.get("reusable", "true or false")?,
            network: object.choice("network", &Network::ALL, Network::name)?,
            advice: advice(object, &mut warnings)?,
            hangs: object.get("hangs", "a sentence")?,
            warnings,
        };

        match answer.warnings.first_doubt() {
            Some(doubt) => Err(doubt.what.clone()),
            None => Ok(answer),
        }
    }
}

fn advice(object: &Object, warnings: &mut Warnings) -> Result<Option<Advice>, String> {
    let Some(advice) = object.get::<Object>("advice", "an object with sentences")? else {
        return Ok(None);
    };
    advice.reject_unknown(&[&["failure", "snapshots", "difference"]])?;
    warnings.add_all(&advice.duplicates);
    Ok(Some(Advice {
        failure: advice.get("failure", "a sentence")?,
        snapshots: advice.get("snapshots", "a sentence")?,
        difference: advice.get("difference", "a sentence")?,
    }))
}

pub fn server(name: &str, field: &str, nodes: &[String]) -> Result<usize, String> {
    nodes.iter().position(|node| node == name).ok_or_else(|| {
        let error = json::unknown_among(
            "server",
            name,
            &Vec::from_iter(nodes.iter().map(String::as_str)),
        );
        format!("in `{field}`, {error}")
    })
}

/// Returns the index of the server that `field` names, or `None` if the field is left out or null.
pub fn server_in(object: &Object, field: &str, nodes: &[String]) -> Result<Option<usize>, String> {
    let raw: Option<&RawValue> = object.get(field, "a server's name")?;
    raw.map(|raw| server(&json::text(raw), field, nodes))
        .transpose()
}

pub fn command(value: Value) -> Option<Command> {
    match value {
        Value::Null => None,
        Value::String(text) => Some(text.into()),
        other => Some(other.to_string().into()),
    }
}

pub fn sends(
    object: &Object,
    nodes: &[String],
    warnings: &mut Warnings,
) -> Result<Vec<(Sent, Option<Json>)>, String> {
    let messages: Option<Vec<Object>> =
        object.get("send", r#"a list like [{"to":"n2","body":…}]"#)?;
    messages
        .iter()
        .flatten()
        .map(|sent| read_message(sent, nodes, warnings))
        .collect()
}

/// Reads one item of `send`. Returns the message as the trace shows it, and its body.
fn read_message(
    sent: &Object,
    nodes: &[String],
    warnings: &mut Warnings,
) -> Result<(Sent, Option<Json>), String> {
    sent.reject_unknown(&[&["to", "body", "kind", "id", "show"]])?;
    warnings.add_all(&sent.duplicates);
    let body: Option<Json> = sent.get("body", "any JSON")?;
    let kind = sent.choice("kind", &KINDS, |(name, _)| name)?;
    let shown = Sent {
        id: sent.get("id", INTEGER)?.map(|Integer(id)| id),
        to: server_in(sent, "to", nodes)?.ok_or("a message in `send` lacks `to`")?,
        kind: kind.map(|(name, _)| name),
        body: sent.get("show", "any JSON")?.or_else(|| body.clone()),
    };
    Ok((shown, body))
}

pub fn applied(object: &Object) -> Result<Vec<Applied>, String> {
    const EXPECTED: &str = "a list of [index, command], or [index] for a snapshot";
    let read_applied = |raw: &RawValue| {
        if let Ok((Integer(index),)) = serde_json::from_str(raw.get()) {
            return Ok(Applied::Snapshot(Index(index)));
        }
        match json::parse("apply", raw, EXPECTED)? {
            (Integer(0), _) => Err("`apply` has an entry 0, but the first index is 1".into()),
            (Integer(index), value) => Ok(Applied::Entry(Index(index), command(value))),
        }
    };
    let items: Option<Vec<&RawValue>> = object.get("apply", EXPECTED)?;
    items.into_iter().flatten().map(read_applied).collect()
}

pub fn change(
    object: &Object,
    nodes: &[String],
    warnings: &mut Warnings,
) -> Result<Change, String> {
    let vote = object.has("vote").then(|| server_in(object, "vote", nodes));
    let base = object.get("base", "[index, term]")?;
    Ok(Change {
        term: object.get("term", INTEGER)?.map(|Integer(term)| Term(term)),
        role: object.choice("role", &Role::ALL, Role::name)?,
        vote: vote.transpose()?,
        commit: object
            .get("commit", INTEGER)?
            .map(|Integer(index)| Index(index)),
        base: base.map(|(Integer(index), Integer(term))| Position {
            index: Index(index),
            term: Term(term),
        }),
        log: object.has("log").then(|| log(object)).transpose()?,
        matched: matched(object, nodes, warnings)?,
    })
}

/// Parses the field `log`. Null is an empty log, because Go writes an empty slice like that.
fn log(object: &Object) -> Result<Arc<[Entry]>, String> {
    let entries: Option<Vec<(Integer, Value)>> = object.get("log", "a list of [term, command]")?;
    let entry = |(Integer(term), value)| Entry {
        term: Term(term),
        command: command(value),
    };
    Ok(entries.into_iter().flatten().map(entry).collect())
}

fn matched(
    object: &Object,
    nodes: &[String],
    warnings: &mut Warnings,
) -> Result<Option<Vec<(usize, Index)>>, String> {
    let field: Option<Object> = object.get("match", r#"an object like {"n2":3,"n3":0}"#)?;
    let read_match = |(name, raw)| {
        let Integer(index) = json::parse("match", raw, INTEGER)?;
        Ok((server(name, "match", nodes)?, Index(index)))
    };
    let Some(indexes) = &field else {
        return Ok(None);
    };
    warnings.add_all(&indexes.duplicates);
    indexes
        .iter()
        .map(read_match)
        .collect::<Result<_, String>>()
        .map(Some)
}
