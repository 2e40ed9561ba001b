//! Writes what a source finds to the cluster, in requests of a bounded size.
//!
//! A key is replaced whole or not at all. A small collection is one transaction. A large one grows under a temporary name,
//! which expires if the program is interrupted, and is renamed at the end.

use super::{Found, Key};
use crate::cli::program::print;
use crate::cli::progress::Progress;
use crate::cli::remote::Remote;
use crate::host::timed::calendar;
use anyhow::{Result, bail, ensure};
use bytes::Bytes;
use flotilla_cache::DATABASES;
use flotilla_redis::Value;

/// How many keys are sent together, unless they have this many bytes before.
const TOGETHER: usize = 500;
const TOGETHER_BYTES: usize = 4 << 20;

/// How many members one transaction adds, unless they have this many bytes before.
const PIECE_MEMBERS: usize = 1_000;
const PIECE_BYTES: usize = 256 << 10;

/// How long a temporary key outlives its latest piece.
const TEMPORARY_SECONDS: &str = "600";

type Command = Vec<Bytes>;

pub struct Writer {
    remote: Remote,
    temporary: Bytes,
    /// `None` while the source reports a key that is left out, or has expired.
    open: Option<Open>,
    waiting: Vec<Whole>,
    waiting_bytes: usize,
    taken: u64,
    expired: u64,
    left_out: u64,
    /// How many things besides keys were left out.
    others: u64,
    progress: Progress,
}

/// The key that the source reports now.
struct Open {
    key: Key,
    /// Members that are not sent yet: commands without their key.
    piece: Vec<(&'static str, Vec<Bytes>)>,
    piece_members: usize,
    piece_bytes: usize,
    /// How many members the temporary key has got.
    sent: usize,
    /// Of the latest entry of a stream.
    id: Option<Bytes>,
    consumer_groups: u64,
}

/// A key with the commands that write all of it.
struct Whole {
    key: Key,
    commands: Vec<Command>,
    consumer_groups: u64,
}

fn command<const N: usize>(name: &'static str, arguments: [&Bytes; N]) -> Command {
    let arguments = arguments.into_iter().cloned();
    [name.into()].into_iter().chain(arguments).collect()
}

fn transaction(commands: impl IntoIterator<Item = Command>) -> Vec<Command> {
    let begun = [command("MULTI", [])].into_iter().chain(commands);
    begun.chain([command("EXEC", [])]).collect()
}

impl Open {
    fn push(&mut self, name: &'static str, arguments: Vec<Bytes>) {
        self.piece_members += 1;
        self.piece_bytes += arguments.iter().map(Bytes::len).sum::<usize>();
        if name == "XADD" {
            self.id = arguments.first().cloned();
        }
        match self.piece.last_mut() {
            Some((last, all)) if *last == name && name != "XADD" => all.extend(arguments),
            _ => self.piece.push((name, arguments)),
        }
    }

    /// Without XSETID, a stream learns an id from an entry that is deleted again.
    fn set_last_id(&mut self, id: Bytes) {
        if self.id.as_ref() != Some(&id) {
            // No entry can have the id of a stream that never had one.
            let id = if id == "0-0" { "0-1".into() } else { id };
            self.push("XADD", vec![id.clone(), Bytes::new(), Bytes::new()]);
            self.push("XDEL", vec![id]);
        }
    }

    fn take_piece(&mut self, key: &Bytes) -> Vec<Command> {
        (self.piece_members, self.piece_bytes) = (0, 0);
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
    pub fn new(remote: Remote) -> Writer {
        Writer {
            remote,
            temporary: format!("flotilla:import:{:016x}", crate::random()).into(),
            open: None,
            waiting: Vec::new(),
            waiting_bytes: 0,
            taken: 0,
            expired: 0,
            left_out: 0,
            others: 0,
            progress: Progress::new(),
        }
    }

    pub fn add(&mut self, found: Found) -> Result<()> {
        match (found, &mut self.open) {
            (Found::Key(key), _) => self.close().map(|()| self.begin(key))?,
            (Found::Other(what), _) => {
                self.others += 1;
                print(&format!("not imported: {what}\n"));
            }
            (_, None) => {}
            (Found::String(value), Some(_)) => self.set(value)?,
            (Found::Member(name, arguments), Some(open)) => {
                open.push(name, arguments);
                if open.piece_members >= PIECE_MEMBERS || open.piece_bytes >= PIECE_BYTES {
                    self.send_piece(Vec::new())?;
                }
            }
            (Found::LastId(id), Some(open)) => open.set_last_id(id),
            (Found::ConsumerGroups(count), Some(open)) => open.consumer_groups = count,
            (Found::Unusable(why), Some(_)) => self.give_up(&why)?,
        }
        Ok(())
    }

    pub fn finish(mut self) -> Result<()> {
        self.close()?;
        self.send()?;
        drop(self.progress);
        print(&format!(
            "Imported {} keys. {} had expired.\n",
            self.taken, self.expired
        ));
        let left_out = self.left_out;
        ensure!(
            left_out == 0,
            "{left_out} keys were not imported; they are listed above"
        );
        ensure!(self.others == 0, "what is listed above was not imported");
        Ok(())
    }

    fn begin(&mut self, key: Key) {
        let now = (calendar().0 / 1_000) as i64;
        if key.expires.is_some_and(|at| at <= now) {
            self.expired += 1;
        } else if key.database >= DATABASES.into() {
            self.leave_out(&key, "Flotilla has the databases 0 to 15");
        } else {
            self.open = Some(Open {
                key,
                piece: Vec::new(),
                piece_members: 0,
                piece_bytes: 0,
                sent: 0,
                id: None,
                consumer_groups: 0,
            });
        }
    }

    fn set(&mut self, value: Bytes) -> Result<()> {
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
        if let Some(open) = self.open.as_ref().filter(|open| open.sent > 0) {
            let rename = command("RENAME", [&self.temporary, &open.key.name]);
            self.send_piece(vec![rename, open.expiry()])?;
            if let Some(open) = self.open.take() {
                self.count(&open.key, open.consumer_groups);
            }
        }
        // Without members, the key has gone from a running Redis meanwhile.
        let Some(mut open) = self.open.take().filter(|open| !open.piece.is_empty()) else {
            return Ok(());
        };
        let name = open.key.name.clone();
        let mut commands = vec![command("DEL", [&name])];
        commands.extend(open.take_piece(&name));
        commands.extend(open.key.expires.map(|_| open.expiry()));
        self.queue(open, transaction(commands))
    }

    /// Adds the piece to the temporary key, in one transaction with `then`.
    fn send_piece(&mut self, then: Vec<Command>) -> Result<()> {
        let (Some(open), name) = (&mut self.open, &self.temporary) else {
            return Ok(());
        };
        // It fails if the earlier pieces have been evicted.
        let mut commands = Vec::from_iter((open.sent > 0).then(|| command("RENAME", [name, name])));
        open.sent += open.piece_members;
        commands.extend(open.take_piece(name));
        commands.push(command("EXPIRE", [name, &TEMPORARY_SECONDS.into()]));
        commands.extend(then);
        let (taken, database) = (self.taken, open.key.database);
        self.progress.show(|| {
            format!(
                "imported {taken} keys, and {} members of the next",
                open.sent
            )
        });
        let replies = self.ask(database, transaction(commands))?;
        match self.refusal(&replies) {
            Ok(None) => Ok(()),
            Ok(Some("no such key")) => {
                self.give_up("it was evicted or deleted while it was written")
            }
            Ok(Some(why)) => self.give_up(why),
            Err(error) => {
                // It expires if this fails too.
                let _ = self.delete_temporary(database);
                Err(error)
            }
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
        let replies = self.ask(database, vec![command("DEL", [&self.temporary])])?;
        self.refusal(&replies).map(drop)
    }

    fn queue(&mut self, open: Open, commands: Vec<Command>) -> Result<()> {
        let words = commands.iter().flatten();
        self.waiting_bytes += words
            .map(|word| word.len() + size_of::<Bytes>())
            .sum::<usize>();
        self.waiting.push(Whole {
            key: open.key,
            commands,
            consumer_groups: open.consumer_groups,
        });
        match self.waiting.len() >= TOGETHER || self.waiting_bytes >= TOGETHER_BYTES {
            true => self.send(),
            false => Ok(()),
        }
    }

    fn send(&mut self) -> Result<()> {
        self.waiting_bytes = 0;
        let waiting = std::mem::take(&mut self.waiting);
        for keys in waiting.chunk_by(|one, next| one.key.database == next.key.database) {
            let commands = keys.iter().flat_map(|one| one.commands.iter().cloned());
            let replies = self.ask(keys[0].key.database, commands.collect())?;
            let mut rest = &replies[..];
            for one in keys {
                let own;
                (own, rest) = rest.split_at(one.commands.len());
                match self.refusal(own)? {
                    Some(why) => self.leave_out(&one.key, why),
                    None => self.count(&one.key, one.consumer_groups),
                }
            }
        }
        self.progress
            .show(|| format!("imported {} keys", self.taken));
        Ok(())
    }

    fn ask(&mut self, database: u64, commands: Vec<Command>) -> Result<Vec<Value>> {
        self.remote.ask(&["SELECT", &database.to_string()])?;
        self.remote.ask_all(&commands)
    }

    /// Why the cluster has refused a key. `Err` if the next one would fare no better.
    fn refusal<'a>(&self, replies: &'a [Value]) -> Result<Option<&'a str>> {
        let Some(Value::Error(error)) = replies.iter().find(|one| matches!(one, Value::Error(_)))
        else {
            return Ok(None);
        };
        let cause = error
            .strip_prefix("EXECABORT ")
            .and_then(|undone| undone.split_once(": "))
            .map_or(&error[..], |(_, cause)| cause);
        match cause.strip_prefix("ERR ") {
            Some(why) => Ok(Some(why)),
            None => bail!(
                "stopped after {} keys, and can be repeated: {cause}",
                self.taken
            ),
        }
    }

    fn count(&mut self, key: &Key, consumer_groups: u64) {
        self.taken += 1;
        if consumer_groups > 0 {
            self.others += 1;
            print(&format!(
                "not imported: {consumer_groups} consumer groups of {key}: Flotilla has none. The entries are imported\n"
            ));
        }
    }

    fn leave_out(&mut self, key: &Key, why: &str) {
        self.left_out += 1;
        print(&format!("not imported: {key}: {why}\n"));
    }
}
