//! What a recording shows, as the lines of `tests/released/contents`. Their form never changes, and
//! `tests/released/README.md` describes it.

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use flotilla_cache::{
    Answer, CachedKey, Collection, Command, Found, ItemRef, Kind, Operation, Query, StampedCommand,
    SubscriptionChange, TimeToLive, VersionedValue,
};
use flotilla_core::sim::{Recording, World};
use flotilla_core::view::{SentQuery, Session};
use flotilla_raft::{Message, Payload};
use flotilla_redis::Value;
use flotilla_replica::recording::ServerState;
use flotilla_replica::{Input, Outcome, RequestBody};
use flotilla_types::crc32c::crc32c_append;
use flotilla_types::{Instant, NodeId, Term};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A longer text is cut, and gets its length and its checksum.
const SHOWN_CHARS: usize = 120;
/// The reply of a command whose real reply only a replay could give.
pub const NOT_RECORDED: &str = "(not recorded)";
/// The length of the name and the version at the start of a file of `--record`.
const MAGIC_BYTES: usize = 9;

/// Lists a file of `flotilla record save`.
pub fn of_cluster(file: Bytes) -> Result<Vec<String>> {
    let recording = Recording::open(&file)?;
    let end = recording.end();
    let scenario = Arc::new(recording.scenario());
    let mut world = World::recorded(scenario, Arc::new(recording.clone()));
    let mut leaders = BTreeSet::new();
    while world.next_time().is_some_and(|time| time <= end) {
        world.step();
        let servers = world.nodes().iter().filter_map(|node| node.state());
        leaders.extend(servers.filter_map(known_leader));
    }

    let mut session = Session::recorded(recording);
    session.seek(Instant(u64::MAX), u64::MAX);
    let query = SentQuery {
        skip: Some(0),
        limit: usize::MAX,
        ..SentQuery::default()
    };
    let mut rows = session.sent(&query).rows;
    rows.retain(|row| row.command != "(sent before the recording)");
    rows.sort_by_key(|row| row.id);
    let commands = rows.iter().map(|row| {
        let server = row.server.map_or("-".into(), |id| format!("n{id}"));
        let is_unanswered =
            ["waits", "no reply"].contains(&&*row.reply) || row.reply.starts_with("lost: ");
        let reply = if is_unanswered { "-" } else { &row.reply };
        format!("command {server} {} => {}", cut(&row.command), cut(reply))
    });

    let servers = Vec::from_iter(world.nodes().iter().filter_map(|node| node.state()));
    Ok([leader_lines(&leaders), commands.collect(), keys(&servers)].concat())
}

/// Lists a file of `--record`. It has no connections, so its commands are the requests that reached
/// the server, and the entries that it received.
pub fn of_server(file: &[u8]) -> Result<Vec<String>> {
    let mut leaders = BTreeSet::new();
    let mut outcomes = BTreeMap::new();
    let observed = flotilla::record::Recording::read(file)?.observe(|server, effects| {
        leaders.extend(known_leader(server.state()));
        for response in effects.answers {
            outcomes.insert((response.client, response.id), response.outcome);
        }
    });
    let observed = observed.context("its files can't be read")?;

    let mut commands = Vec::new();
    let mut entries = BTreeMap::new();
    for input in inputs(file)? {
        match input {
            Input::Request(request) => {
                let asked = match &request.body {
                    RequestBody::Command(Command::Apply(apply)) => operation(&apply.operation)?,
                    RequestBody::Read { query: asked, .. } => query(asked)?,
                    RequestBody::Command(_) => continue,
                };
                let reply = match outcomes.get(&(request.client, request.id)) {
                    Some(Outcome::Applied { answer: given, .. }) => answer(given)?,
                    _ => NOT_RECORDED.into(),
                };
                let server = observed.state().id;
                commands.push(format!(
                    "command {server} {} => {}",
                    cut(&asked),
                    cut(&reply)
                ));
            }
            Input::Message(envelope) => {
                let Message::AppendRequest(append) = envelope.message else {
                    continue;
                };
                for entry in append.entries {
                    if let Payload::Command(bytes) = &entry.payload
                        && let Command::Apply(apply) = StampedCommand::decode(bytes)?.command
                    {
                        let place = (entry.position.index.0, entry.position.term.0);
                        entries.insert(place, cut(&operation(&apply.operation)?));
                    }
                }
            }
            _ => {}
        }
    }

    let entries = entries
        .iter()
        .map(|((index, term), asked)| format!("entry {index} term={term} {asked}"));
    commands.extend(entries);
    Ok([leader_lines(&leaders), commands, keys(&[observed.state()])].concat())
}

/// Decodes the inputs of all steps in a file of `--record`.
fn inputs(file: &[u8]) -> Result<Vec<Input>> {
    let mut frames = Vec::new();
    let mut rest = &file[MAGIC_BYTES..];
    while let Some((len, after)) = rest.split_first_chunk()
        && let Some((frame, after)) = after.split_at_checked(u64::from_le_bytes(*len) as usize)
    {
        frames.push(frame);
        rest = after;
    }

    let mut inputs = Vec::new();
    // The first frame has the start.
    for frame in &frames[1..] {
        let (_, of_step): (Instant, Vec<Input>) = postcard::from_bytes(frame)?;
        inputs.extend(of_step);
    }
    Ok(inputs)
}

fn known_leader(server: ServerState<'_>) -> Option<(Term, NodeId)> {
    Some((server.term, server.leader?))
}

fn leader_lines(leaders: &BTreeSet<(Term, NodeId)>) -> Vec<String> {
    let line = |(term, leader): &(Term, NodeId)| format!("leader n{} term={}", leader.0, term.0);
    leaders.iter().map(line).collect()
}

/// Lists how far each server has applied the log, and then each key with the servers that have it.
fn keys(servers: &[ServerState<'_>]) -> Vec<String> {
    let mut lines = Vec::new();
    let mut holders: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for state in servers {
        let server = format!("n{}", state.id.0);
        lines.push(format!("applied {server} {}", state.applied.index.0));
        for (_, cached) in state.cache.iter() {
            holders.entry(key(cached)).or_default().push(server.clone());
        }
    }
    let line = |(key, servers): (&String, &Vec<String>)| format!("key {} {key}", servers.join(","));
    lines.extend(holders.iter().map(line));
    lines
}

fn key(cached: &CachedKey) -> String {
    let (kind, value) = match cached.collection() {
        Some(collection) => (collection.kind().name(), members(collection)),
        None => ("string", quoted(cached.value())),
    };
    let name = cut(&quoted(cached.key()));
    let database = cached.database();
    let written = cached.version;
    let expires = cached
        .expires
        .map_or(String::new(), |at| format!(" expires={}", at.0));
    format!(
        "db={database} {name} written={written}{expires} {kind} {}",
        cut(&value)
    )
}

fn members(collection: &Collection) -> String {
    let kind = collection.kind();
    let member = |item: ItemRef<'_>| match kind {
        Kind::Hash => format!("{}={}", quoted(item.name()), quoted(item.value())),
        Kind::SortedSet => format!("{}={}", quoted(item.name()), item.score()),
        Kind::Stream => format!("{}=[{}]", item.id(), words(&item.fields())),
        _ => quoted(item.name()),
    };
    let mut members = Vec::from_iter(collection.iter().map(member));
    if matches!(kind, Kind::Hash | Kind::Set) {
        members.sort();
    }
    members.join(" ")
}

/// Writes an operation as a Redis command. It knows only those that the recordings have.
fn operation(asked: &Operation) -> Result<String> {
    let ttl = |ttl: &Option<TimeToLive>| {
        ttl.map_or(String::new(), |ttl| format!(" PX {}", ttl.0 / 1_000))
    };
    Ok(match asked {
        Operation::Redis(command) => words(&command.words),
        Operation::Put {
            key,
            value,
            ttl: left,
        } => {
            format!("SET {} {}{}", quoted(key), quoted(value), ttl(left))
        }
        Operation::Delete { key } => format!("DEL {}", quoted(key)),
        Operation::Increment { key, by } => format!("INCRBY {} {by}", quoted(key)),
        Operation::Append { key, value } => format!("APPEND {} {}", quoted(key), quoted(value)),
        Operation::Read(asked) => query(asked)?,
        Operation::Batch(all) | Operation::Series(all) => list(all, operation)?,
        Operation::Touch {
            key,
            ttl: Some(left),
        } => format!("PEXPIRE {} {}", quoted(key), left.0 / 1_000),
        Operation::Unchanged { key, .. } => format!("(unchanged) {}", quoted(key)),
        Operation::Configure(settings) => format!("CONFIG SET {}", pairs(settings)),
        Operation::RaiseLevel(flotilla_cache::FOUNDED) => "(raise the level)".into(),
        Operation::RaiseLevel(level) => format!(
            "CONFIG SET {}",
            pairs(&[("level".into(), level.to_string())])
        ),
        Operation::Subscriptions(change) => match &**change {
            SubscriptionChange::Add { names, .. } => format!("(subscribe) {}", words(names)),
            _ => "(unsubscribe)".into(),
        },
        other => bail!("no line for {other:?}"),
    })
}

fn query(asked: &Query) -> Result<String> {
    Ok(match asked {
        Query::Redis(commands) => list(commands, |command| Ok(words(&command.words)))?,
        Query::Get { key } => format!("GET {}", quoted(key)),
        Query::Watch { keys, .. } => format!("WATCH {}", words(keys)),
        Query::Settings => "CONFIG GET".into(),
        other => bail!("no line for {other:?}"),
    })
}

fn answer(given: &Answer) -> Result<String> {
    Ok(match given {
        Answer::Reply(bytes) => reply(bytes)?,
        Answer::Written { .. } | Answer::Configured => "OK".into(),
        Answer::Deleted { existed } | Answer::Touched { existed } => u8::from(*existed).to_string(),
        Answer::Counted { value, .. } => value.to_string(),
        Answer::Appended { bytes, .. } => bytes.to_string(),
        Answer::Found(read) => found(read)?,
        Answer::Batch(all) | Answer::Series(all) => list(all, answer)?,
        Answer::BatchNotDone { at, answer: why } => format!("undone at {at}: {}", answer(why)?),
        other => bail!("no line for {other:?}"),
    })
}

fn found(read: &Found) -> Result<String> {
    let value = |cached: &Option<VersionedValue>| {
        cached
            .as_ref()
            .map_or("nil".into(), |cached| quoted(&cached.value))
    };
    Ok(match read {
        Found::Replies(all) => list(all, |pieces| reply(&pieces.concat()))?,
        Found::Value(cached) => value(cached),
        Found::Watched(_) => "OK".into(),
        Found::Settings(level, settings) => format!("level {level} {}", pairs(settings)),
        other => bail!("no line for {other:?}"),
    })
}

fn reply(mut encoded: &[u8]) -> Result<String> {
    let value = Value::decode(&mut encoded).context("a reply is not RESP")?;
    Ok(value.to_string())
}

fn list<T>(all: &[T], text: impl Fn(&T) -> Result<String>) -> Result<String> {
    Ok(all.iter().map(text).collect::<Result<Vec<_>>>()?.join("; "))
}

fn pairs(settings: &[(String, String)]) -> String {
    Vec::from_iter(
        settings
            .iter()
            .map(|(name, value)| format!("{name} {value}")),
    )
    .join(" ")
}

fn words(all: &[Bytes]) -> String {
    Vec::from_iter(all.iter().map(|word| quoted(word))).join(" ")
}

/// Escapes a word, and puts it in quotes unless it is plain.
fn quoted(word: &[u8]) -> String {
    let escaped = word.escape_ascii().to_string();
    if word.is_empty() || escaped.contains([' ', '\\', '=']) {
        format!("\"{escaped}\"")
    } else {
        escaped
    }
}

/// Fits a text into a line.
fn cut(text: &str) -> String {
    let printable = |letter: char| {
        if letter.is_control() {
            format!("\\x{:02x}", u32::from(letter))
        } else {
            letter.into()
        }
    };
    let text = String::from_iter(text.chars().map(printable));
    match text.char_indices().nth(SHOWN_CHARS) {
        Some((end, _)) => {
            let checksum = crc32c_append(0, text.as_bytes());
            format!("{}… ({} bytes, {checksum:08x})", &text[..end], text.len())
        }
        None => text,
    }
}
