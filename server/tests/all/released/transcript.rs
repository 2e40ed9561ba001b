//! What each entry of a log does, as text. Released directories have this text, so its form never
//! changes.

use anyhow::{Context, Result};
use flotilla_cache::{
    Answer, Applier, Cache, Command, FrozenContents, Keyspace, Notice, Operation, RedisCommand,
    StampedCommand,
};
use flotilla_lua::Lua;
use flotilla_raft::Nonce;
use flotilla_replica::{Config, Effects, Founders, Input, Member, Replica, Setup};
use flotilla_storage::{DirectoryReader, Recovered, recover};
use flotilla_types::crc32c::crc32c_append;
use flotilla_types::{Incarnation, Index, Instant, Mutants};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::Arc;

/// Longer commands and answers are cut. The digests cover all of them.
const SHOWN_CHARS: usize = 160;
/// The kind of a stored entry that has a command.
const COMMAND: u8 = 1;
/// The number of entries between two snapshots in [`states`].
const SNAPSHOT_INTERVAL: u64 = 20;

fn recovered(folder: &Path) -> Result<Recovered> {
    let disk = DirectoryReader::open(folder)?;
    let owner = flotilla_storage::survey(&disk)?.owner();
    let owner = owner.context("the folder names no server")?;
    Ok(recover(&disk, owner, &Default::default())?)
}

/// Starts the directory's server at time 0. It never writes to the directory.
pub fn start_replica(folder: &Path, config: Config) -> Result<Replica> {
    let disk = DirectoryReader::open(folder)?;
    let owner = flotilla_storage::survey(&disk)?.owner();
    let owner = owner.context("the folder names no server")?;
    let founders = fs::read_to_string(folder.join("servers"))?.parse()?;
    let member = Member {
        cluster: owner.cluster,
        node: owner.node,
        incarnation: Incarnation(2),
        voters: Founders::new(founders).voters(),
        mutants: Mutants::default(),
        snapshots_in_files: false,
    };

    let mut effects = Effects::default();
    let setup = Setup {
        scripts: Some(Arc::new(Lua)),
        ..Setup::new(config.into(), member, 1)
    };
    Ok(Replica::start_from(setup, &disk, Instant(0), &mut effects)?)
}

/// The digests of entries and of effects after each committed entry, as a replica that starts from
/// the directory computes them.
pub fn digests(folder: &Path) -> Result<BTreeMap<Index, String>> {
    let mut config = Config::default();
    // One entry in each step.
    config.raft.apply_bytes = 1;
    let mut replica = start_replica(folder, config)?;

    let mut effects = Effects::default();
    let mut digests = BTreeMap::new();
    loop {
        let digest = replica.applied_digest();
        let text = format!("{:016x} {:016x}", digest.entries, digest.effects);
        if digests.insert(replica.applied().index, text).is_some() {
            return Ok(digests);
        }
        effects.clear();
        replica.step(Instant(0), Input::Deadline, &mut effects);
    }
}

/// Returns a line for each index at which the nonce changes, also within a snapshot.
pub fn nonces(folder: &Path) -> Result<String> {
    let replica = start_replica(folder, Config::default())?;
    let log = replica.raft().log();
    let mut all = Vec::from_iter((1..=log.last().index.0).map(|index| {
        let nonce = match log.nonce_at(Index(index)) {
            Nonce::None => "none".into(),
            Nonce::Drawn(bytes) => format!("{:016x}", u64::from_be_bytes(bytes)),
            Nonce::Forgotten => "forgotten".into(),
        };
        (index, nonce)
    }));
    all.dedup_by(|(_, later), (_, earlier)| later == earlier);
    let line = |(index, nonce): &(u64, String)| format!("{index} {nonce}\n");
    Ok(all.iter().map(line).collect())
}

/// The committed commands of a directory without a snapshot.
fn commands(folder: &Path) -> Result<Vec<(Index, StampedCommand)>> {
    let log = recovered(folder)?;
    let mut commands = Vec::new();
    for entry in &log.entries {
        let index = entry.position.index;
        if entry.kind == COMMAND && index <= log.commit {
            let stamped = StampedCommand::decode(&entry.payload)?;
            commands.push((index, stamped));
        }
    }
    Ok(commands)
}

/// A line for each command: its index, work, digests, words and answer, and what else it caused.
pub fn transcript(folder: &Path) -> Result<String> {
    let interpreter = |keyspace: &mut Keyspace<'_>, command: &RedisCommand| {
        flotilla_redis::execute(keyspace, command, Some(&Lua))
    };
    let mut cache = Cache::new(Default::default());
    let digests = digests(folder)?;
    let mut text = String::new();

    for (index, stamped) in commands(folder)? {
        let mut notices = Vec::new();
        let mut applier = Applier::new(Some(&interpreter), &mut notices);
        let applied = cache.apply_with(index, &stamped, &mut applier);
        let work = applier.work;
        let digests = digests.get(&index).map_or("- -", String::as_str);
        let asked = match &stamped.command {
            Command::Apply(apply) => operation(&apply.operation),
            other => variant(&other.stored()),
        };
        let asked = cut(&asked);
        let answer = cut(&answer(&applied.answer));
        text += &format!("{index} work={work} {digests} {asked} => {answer}");

        for removed in &applied.removed {
            text += &format!(" {}:{}", variant(&removed.why), removed.key.escape_ascii());
        }
        for notice in &notices {
            if let Notice::Published { patterns, .. } = notice {
                text += &format!(" Published:{}", patterns.len());
            }
        }
        if stamped.command == Command::Compare {
            let contents = FrozenContents::of(&cache).read(u64::MAX);
            text += &format!(" contents={:016x}", contents.context("a part is unread")?);
        }
        text += &format!(" bytes={}\n", cache.bytes());
    }
    Ok(text)
}

/// Returns a line for each command: its index, its work, a checksum of its whole answer, the memory
/// that counts toward `maxmemory`, and its keyspace notifications.
///
/// At intervals, a line also has the digest of the contents and the checksum of a snapshot. The
/// cache is then restored from that snapshot, so later commands run on restored collections.
pub fn states(folder: &Path) -> Result<String> {
    let interpreter = |keyspace: &mut Keyspace<'_>, command: &RedisCommand| {
        flotilla_redis::execute(keyspace, command, Some(&Lua))
    };
    let mut cache = Cache::new(Default::default());
    let mut text = String::new();

    for (index, stamped) in commands(folder)? {
        let mut notices = Vec::new();
        let mut applier = Applier::new(Some(&interpreter), &mut notices);
        let applied = cache.apply_with(index, &stamped, &mut applier);
        let work = applier.work;
        let answer = crc32c_append(0, answer(&applied.answer).as_bytes());
        let memory = cache.memory();
        text += &format!("{index} work={work} answer={answer:08x} memory={memory}");

        for notice in &notices {
            if let Notice::Keyspace(notification) = notice {
                for (channel, message) in notification.messages() {
                    text += &format!(" {}={}", channel.escape_ascii(), message.escape_ascii());
                }
            }
        }

        if index.0.is_multiple_of(SNAPSHOT_INTERVAL) {
            let contents = FrozenContents::of(&cache).read(u64::MAX);
            text += &format!(" contents={:016x}", contents.context("a part is unread")?);
            let snapshot = cache.snapshot();
            text += &format!(" snapshot={:08x}", crc32c_append(0, &snapshot));
            cache = Cache::restore(Default::default(), &snapshot)?;
        }
        text.push('\n');
    }
    Ok(text)
}

fn operation(asked: &Operation) -> String {
    match asked {
        Operation::Redis(command) => {
            flotilla_redis::join_line(command.words.iter().map(|word| &word[..]))
        }
        Operation::Batch(all) | Operation::Series(all) => list(all, operation),
        other => variant(other),
    }
}

fn answer(given: &Answer) -> String {
    match given {
        Answer::Reply(reply) => reply.escape_ascii().to_string().replace("\\r\\n", " "),
        Answer::Batch(all) | Answer::Series(all) => list(all, answer),
        Answer::BatchNotDone { at, answer: why } => format!("undone at {at}: {}", answer(why)),
        Answer::Refused(refusal) => format!("refused: {refusal}"),
        other => variant(other),
    }
}

fn list<T>(all: &[T], text: fn(&T) -> String) -> String {
    Vec::from_iter(all.iter().map(text)).join("; ")
}

/// Returns only a variant's name, because a later release may add fields.
fn variant(value: &impl std::fmt::Debug) -> String {
    let text = format!("{value:?}");
    text.chars().take_while(char::is_ascii_alphabetic).collect()
}

fn cut(text: &str) -> String {
    let shown = text.trim_end().chars().take(SHOWN_CHARS);
    String::from_iter(shown).replace('\n', " ")
}
