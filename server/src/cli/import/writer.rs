//! Writes what a source finds to the cluster, in requests of a bounded size.
//!
//! A key is replaced whole or not at all. A small collection is one transaction. A large one grows
//! under a temporary name, which expires if the program is interrupted, and is renamed at the end.

use super::destination::Destination;
use super::stream::{Builder, Stream};
use super::{Command, FIELD_EXPIRY, Found, Key, command, now_ms, too_long, transaction};
use crate::cli::args::print;
use crate::cli::progress::Progress;
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use flotilla_cache::{DATABASES, MAX_LISTPACK_MEMBERS};
use flotilla_redis::{Value, number};

/// A batch is sent once it has this many keys, or this many bytes.
const BATCH_KEYS: usize = 500;
const BATCH_BYTES: usize = 4 << 20;

/// A piece of a collection is sent as one transaction once it has this many members or bytes.
const PIECE_MEMBERS: usize = 1_000;
const PIECE_BYTES: usize = 256 << 10;

/// How long a temporary key outlives its latest piece.
const TEMPORARY_SECONDS: &str = "600";

/// The name of a command that builds a collection, and its arguments after the key.
pub type Addition = (&'static str, Vec<Bytes>);

pub struct Writer {
    destination: Destination,
    allows_eviction: bool,
    temporary: Bytes,
    /// The current key. It is `None` if that key is left out, or has expired.
    open: Option<OpenKey>,
    /// The builder for the open key, if that is a stream.
    stream: Option<Builder>,
    waiting: Vec<KeyWrite>,
    waiting_bytes: usize,
    /// The keys that the cluster has accepted. They are verified at the end.
    imported: Vec<Key>,
    expired: u64,
    left_out: u64,
    /// How many things besides keys were left out.
    others: u64,
    progress: Progress,
}

/// The key that the source reports now.
struct OpenKey {
    key: Key,
    /// Members that are not sent yet.
    piece: Vec<Addition>,
    piece_members: usize,
    piece_bytes: usize,
    /// How many members the temporary key has got.
    sent: usize,
}

/// A key with the commands that write all of it.
struct KeyWrite {
    key: Key,
    commands: Vec<Command>,
}

impl OpenKey {
    fn push(&mut self, (name, arguments): Addition) {
        self.piece_members += 1;
        self.piece_bytes += arguments.iter().map(Bytes::len).sum::<usize>();
        let takes_many = matches!(name, "HSET" | "RPUSH" | "SADD" | "ZADD");
        match self.piece.last_mut() {
            Some((last, all)) if *last == name && takes_many => all.extend(arguments),
            _ => self.piece.push((name, arguments)),
        }
    }

    /// Keeps the order of a small set that begins with unsorted integers, which SADD would sort. A
    /// set that has ever had another member keeps its insertion order, so this adds one briefly.
    fn preserve_set_order(&mut self) {
        let [("SADD", members)] = &self.piece[..] else {
            return;
        };
        let leading_integers = members.iter().map_while(|member| number(member));
        if members.len() > MAX_LISTPACK_MEMBERS || leading_integers.is_sorted() {
            return;
        }

        let placeholder = Bytes::from("placeholder");
        let add = ("SADD", vec![placeholder.clone(), members[0].clone()]);
        self.piece.splice(..0, [add, ("SREM", vec![placeholder])]);
    }

    fn take_piece(&mut self, key: &Bytes) -> Vec<Command> {
        self.piece_members = 0;
        self.piece_bytes = 0;
        let whole = |(name, arguments)| [command(name, [key]), arguments].concat();
        self.piece.drain(..).map(whole).collect()
    }

    fn expiry(&self) -> Command {
        match self.key.expires {
            Some(at) => command("PEXPIREAT", [&self.key.name, &at.to_string().into()]),
            None => command("PERSIST", [&self.key.name]),
        }
    }
}

impl Writer {
    pub fn new(destination: Destination, allows_eviction: bool) -> Writer {
        Writer {
            destination,
            allows_eviction,
            temporary: format!("flotilla:import:{:016x}", crate::random()).into(),
            open: None,
            stream: None,
            waiting: Vec::new(),
            waiting_bytes: 0,
            imported: Vec::new(),
            expired: 0,
            left_out: 0,
            others: 0,
            progress: Progress::new(),
        }
    }

    pub fn add(&mut self, found: Found) -> Result<()> {
        match (found, &mut self.open) {
            (Found::Key(key), _) => self.close().map(|()| self.begin(key))?,
            (Found::Other(what), _) => self.leave_out_other(what),
            (Found::Remark(what), _) => print(&format!("note: {what}\n")),
            (Found::Partial(_), _) | (_, None) => {}
            (Found::String(value), Some(_)) => self.set(value)?,
            (Found::Member(name, arguments), Some(_)) => self.push([(name, arguments)])?,
            (Found::ExpiringField(at), Some(_)) if at <= now_ms() => {}
            (Found::ExpiringField(_), Some(_)) => self.give_up(FIELD_EXPIRY)?,
            (Found::Stream(stream), Some(open)) => {
                let key = open.key.to_string();
                self.stream = Some(self.begin_stream(&key, stream));
            }
            (Found::StreamEntry(id, fields), Some(_)) => {
                let stream = self.stream.as_mut().expect("a stream precedes its entries");
                let additions = stream.entry(id, fields);
                self.push(additions)?;
            }
            (Found::Unusable(why), Some(_)) => self.give_up(&why)?,
        }
        Ok(())
    }

    /// Completes the import and prints its result. `read` says whether the source got to its end.
    pub fn finish(mut self, read: Result<()>) -> Result<()> {
        let missing = match read.and_then(|()| self.complete()) {
            Ok(missing) => missing,
            Err(error) => return self.stop(error),
        };
        drop(self.progress);

        let present = self.imported.len() as u64 - missing;
        let left_out = self.left_out;
        print(&format!(
            "Imported {present} keys. {} had expired.\n",
            self.expired
        ));
        if missing > 0 {
            let gone = format!(
                "{missing} more keys were written, but have been evicted, or deleted by a client"
            );
            ensure!(self.allows_eviction, gone);
            print(&format!("{gone}.\n"));
        }

        ensure!(
            left_out == 0,
            "{left_out} keys were not imported; they are listed above"
        );
        ensure!(self.others == 0, "the items listed above were not imported");
        Ok(())
    }

    /// Writes the rest, and returns how many of all written keys are gone.
    fn complete(&mut self) -> Result<u64> {
        self.close()?;
        self.send()?;
        let missing = self
            .destination
            .missing(&self.imported, &mut self.progress)?;
        self.check_evictions().map(|()| missing)
    }

    fn stop(mut self, error: anyhow::Error) -> Result<()> {
        if let Some(open) = self.open.take().filter(|open| open.sent > 0) {
            // If this fails too, the temporary key expires by itself.
            let _ = self.delete_temporary(open.key.database);
        }
        match self.imported.len() {
            0 => Err(error),
            keys => Err(error).context(format!(
                "stopped after {keys} keys; to continue, run the import again with --replace"
            )),
        }
    }

    /// Fails if the cluster has evicted keys, unless that is allowed. Going on would also evict the
    /// keys that it had before.
    fn check_evictions(&mut self) -> Result<()> {
        if !self.allows_eviction
            && let evicted @ 1.. = self.destination.evicted()?
        {
            bail!(
                "the cluster is full, and has evicted {evicted} keys. Raise `maxmemory` or `cache.capacity_bytes`, or pass --allow-eviction"
            );
        }
        Ok(())
    }

    fn begin_stream(&mut self, key: &str, stream: Stream) -> Builder {
        if stream.has_producers {
            self.leave_out_other(&format!(
                "the XADD idempotency IDs of {key}: Flotilla does not support IDMP"
            ));
        }
        Builder::new(stream)
    }

    /// Leaves the open key out if `word` is too long. The check can't be left to the server, which
    /// may close the connection at a word that is far too long.
    fn check_length(&mut self, word: &Bytes) -> Result<()> {
        let bytes = word.len() as u64;
        let limit = self.destination.value_bytes;
        if bytes > limit {
            self.give_up(&too_long(bytes, limit))
        } else {
            Ok(())
        }
    }

    fn push(&mut self, additions: impl IntoIterator<Item = Addition>) -> Result<()> {
        for addition in additions {
            addition
                .1
                .iter()
                .try_for_each(|word| self.check_length(word))?;
            let Some(open) = &mut self.open else { break };
            open.push(addition);
            if open.piece_members >= PIECE_MEMBERS || open.piece_bytes >= PIECE_BYTES {
                self.send_piece(Vec::new())?;
            }
        }
        Ok(())
    }

    fn begin(&mut self, key: Key) {
        if key.expires.is_some_and(|at| at <= now_ms()) {
            self.expired += 1;
        } else if key.database >= DATABASES.into() {
            self.leave_out(&key, "Flotilla supports only databases 0 to 15");
        } else {
            self.open = Some(OpenKey {
                key,
                piece: Vec::new(),
                piece_members: 0,
                piece_bytes: 0,
                sent: 0,
            });
        }
    }

    fn set(&mut self, value: Bytes) -> Result<()> {
        self.check_length(&value)?;
        let Some(open) = self.open.take() else {
            return Ok(());
        };
        let mut set = command("SET", [&open.key.name, &value]);
        if let Some(at) = open.key.expires {
            set.extend(["PXAT".into(), at.to_string().into()]);
        }
        self.queue(open, vec![set])
    }

    /// Ends the open collection.
    fn close(&mut self) -> Result<()> {
        if let Some(stream) = self.stream.take() {
            self.push(stream.finish())?;
        }
        if let Some(open) = self.open.as_ref().filter(|open| open.sent > 0) {
            let rename = command("RENAME", [&self.temporary, &open.key.name]);
            self.send_piece(vec![rename, open.expiry()])?;
            self.imported.extend(self.open.take().map(|open| open.key));
        }
        // Skip a collection without members: its fields have expired, or it was deleted from a
        // running Redis meanwhile.
        let Some(mut open) = self.open.take().filter(|open| !open.piece.is_empty()) else {
            return Ok(());
        };
        let name = open.key.name.clone();
        let mut commands = vec![command("DEL", [&name])];
        open.preserve_set_order();
        commands.extend(open.take_piece(&name));
        commands.extend(open.key.expires.map(|_| open.expiry()));
        self.queue(open, transaction(commands))
    }

    /// Adds the piece to the temporary key, in one transaction with `then`.
    fn send_piece(&mut self, then: Vec<Command>) -> Result<()> {
        let Some(open) = &mut self.open else {
            return Ok(());
        };
        let name = &self.temporary;

        // Renaming the key to itself fails if the earlier pieces have been evicted.
        let mut commands = Vec::from_iter((open.sent > 0).then(|| command("RENAME", [name, name])));
        open.sent += open.piece_members;
        commands.extend(open.take_piece(name));
        commands.push(command("EXPIRE", [name, &TEMPORARY_SECONDS.into()]));
        commands.extend(then);

        let imported = self.imported.len();
        let database = open.key.database;
        self.progress.show(|| {
            format!(
                "imported {imported} keys, and {} members of the next",
                open.sent
            )
        });

        let replies = self.destination.ask(database, &transaction(commands))?;
        self.check_evictions()?;
        match refusal(&replies)? {
            None => Ok(()),
            Some("no such key") => self.give_up("it was evicted or deleted while it was written"),
            Some(why) => self.give_up(why),
        }
    }

    /// Leaves the open key out.
    fn give_up(&mut self, why: &str) -> Result<()> {
        if let Some(open) = self.open.take() {
            self.leave_out(&open.key, why);
            if open.sent > 0 {
                self.delete_temporary(open.key.database)?;
            }
        }
        Ok(())
    }

    fn delete_temporary(&mut self, database: u64) -> Result<()> {
        let replies = self
            .destination
            .ask(database, &[command("DEL", [&self.temporary])])?;
        refusal(&replies).map(drop)
    }

    fn queue(&mut self, open: OpenKey, commands: Vec<Command>) -> Result<()> {
        let words = commands.iter().flatten();
        self.waiting_bytes += words
            .map(|word| word.len() + size_of::<Bytes>())
            .sum::<usize>();
        self.waiting.push(KeyWrite {
            key: open.key,
            commands,
        });
        if self.waiting.len() >= BATCH_KEYS || self.waiting_bytes >= BATCH_BYTES {
            self.send()
        } else {
            Ok(())
        }
    }

    fn send(&mut self) -> Result<()> {
        self.waiting_bytes = 0;
        let mut waiting = std::mem::take(&mut self.waiting);
        while let Some(database) = waiting.first().map(|write| write.key.database) {
            let writes: Vec<KeyWrite> = waiting
                .extract_if(.., |write| write.key.database == database)
                .collect();
            let commands = writes
                .iter()
                .flat_map(|write| write.commands.iter().cloned());
            let replies = self.destination.ask(database, &Vec::from_iter(commands))?;

            let mut rest = &replies[..];
            for write in writes {
                let key_replies;
                (key_replies, rest) = rest.split_at(write.commands.len());
                match refusal(key_replies)? {
                    Some(why) => self.leave_out(&write.key, why),
                    None => self.imported.push(write.key),
                }
            }
        }

        self.progress
            .show(|| format!("imported {} keys", self.imported.len()));
        self.check_evictions()
    }

    fn leave_out(&mut self, key: &Key, why: &str) {
        self.left_out += 1;
        print(&format!("not imported: {key}: {why}\n"));
    }

    fn leave_out_other(&mut self, what: &str) {
        self.others += 1;
        print(&format!("not imported: {what}\n"));
    }
}

/// Returns why the cluster refused a key, if it did. Fails if the error would hit every key.
fn refusal(replies: &[Value]) -> Result<Option<&str>> {
    let Some(Value::Error(error)) = replies
        .iter()
        .find(|reply| matches!(reply, Value::Error(_)))
    else {
        return Ok(None);
    };
    let cause = error
        .strip_prefix("EXECABORT ")
        .and_then(|undone| undone.split_once(": "))
        .map_or(&error[..], |(_, cause)| cause);
    ensure!(
        !cause.starts_with("OOM"),
        "the cluster is full: raise `maxmemory` or `cache.capacity_bytes`. Its reply was: {cause}"
    );
    cause
        .strip_prefix("ERR ")
        .map(Some)
        .with_context(|| cause.to_owned())
}
