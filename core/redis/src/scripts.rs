//! EVAL and SCRIPT. The host's [`ScriptEngine`] runs the Lua; its calls come back to the table.

use crate::arguments::{Error, Outcome, database, integer, quoted};
use crate::command::{Command, Keys, Run, ServerCommand, find_at};
use crate::interpreter::{check_reply_size, reply, run};
use crate::keys::flush_option;
use crate::oom::{Declared, Room};
use crate::resp::{Value, Version};
use crate::script_engine::{Script, ScriptContext, ScriptEngine, ScriptError, Stopped};
use bytes::Bytes;
use flotilla_cache::{Keyspace, MAX_WORK, OldRule, Scripts};
use flotilla_types::Level;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    MayWrite,
    OnlyReads,
}

fn sha1(keyspace: &Keyspace<'_>, source: &[u8]) -> String {
    // Hashing is charged four times as much as copying.
    keyspace.count_bytes(4 * source.len());
    sha1_smol::Sha1::from(source).digest().to_string()
}

/// Splits the arguments of EVAL into KEYS and ARGV.
fn split(args: &[Bytes]) -> Result<(&[Bytes], &[Bytes]), Error> {
    let count = usize::try_from(integer(&args[1])?)
        .map_err(|_| Error::new("Number of keys can't be negative"))?;
    args[2..]
        .split_at_checked(count)
        .ok_or_else(|| Error::new("Number of keys can't be greater than number of args"))
}

/// A script, with what a first line like `#!lua flags=no-writes` says.
struct Body<'a> {
    /// The source after the `#!` line, or all of it if there is none.
    lua: &'a [u8],
    access: Access,
    declared: Declared,
}

fn body(source: &[u8]) -> Result<Body<'_>, Error> {
    let mut body = Body {
        lua: source,
        access: Access::MayWrite,
        declared: Declared::Nothing,
    };
    if !source.starts_with(b"#!") {
        return Ok(body);
    }

    let end = source
        .iter()
        .position(|byte| *byte == b'\n')
        .ok_or_else(|| Error::new("Invalid script shebang"))?;
    let mut words = source[..end]
        .split(u8::is_ascii_whitespace)
        .filter(|word| !word.is_empty());
    let unexpected = |word: &[u8]| {
        Error::new(format_args!(
            "unexpected '{}' in the script's first line: write #!lua flags=…",
            quoted(word)
        ))
    };
    if let Some(engine) = words.next().filter(|engine| *engine != b"#!lua") {
        return Err(unexpected(engine));
    }
    body.lua = &source[end..];
    body.declared = Declared::Writes;

    for word in words {
        for flag in word
            .strip_prefix(b"flags=")
            .ok_or_else(|| unexpected(word))?
            .split(|byte| *byte == b',')
        {
            match flag {
                b"no-writes" => {
                    body.access = Access::OnlyReads;
                    body.declared = Declared::Nothing;
                }
                b"allow-oom" => body.declared = Declared::AllowOom,
                b"" | b"allow-stale" | b"no-cluster" | b"allow-cross-slot-keys" => {}
                _ => return Err(unexpected(flag)),
            }
        }
    }
    Ok(body)
}

/// Tells whether the command is EVAL or EVALSHA, with or without `_RO`.
#[must_use]
pub fn is_eval(row: &Command) -> bool {
    matches!(row.run, Run::Script(_)) && row.keys != Keys::None
}

/// Tells whether the command runs a script that can't write, as far as `known` tells. It may be
/// asked as a read. That gets NOSCRIPT unless the cluster has kept the script, and then the command
/// must go through the log.
#[must_use]
pub fn is_reading_script(row: &Command, words: &[Bytes], known: &Scripts) -> bool {
    let source = match row.name {
        "eval_ro" | "evalsha_ro" => return true,
        "eval" => words.get(1),
        "evalsha" => words.get(1).and_then(|name| known.get(name)),
        _ => None,
    };
    source.is_some_and(|source| body(source).is_ok_and(|body| body.access == Access::OnlyReads))
}

fn missing() -> Error {
    Error("NOSCRIPT No matching script. Please use EVAL.".into())
}

pub(crate) fn no_engine() -> Error {
    Error::new("scripts need the real server")
}

pub(crate) fn eval(
    keyspace: &mut Keyspace<'_>,
    args: &[Bytes],
    engine: &dyn ScriptEngine,
    access: Access,
) -> Outcome {
    let name = sha1(keyspace, &args[0]);
    if !keyspace.is_writable() {
        keyspace
            .scripts()
            .get(name.as_bytes())
            .ok_or_else(missing)?;
    }
    let (keys, arguments) = split(args)?;
    let reply = call(keyspace, engine, &name, &args[0], keys, arguments, access)?;
    if keyspace.is_writable() {
        keyspace.keep_script(name.as_bytes(), &args[0], false);
    }
    Ok(reply)
}

pub(crate) fn evalsha(
    keyspace: &mut Keyspace<'_>,
    args: &[Bytes],
    engine: &dyn ScriptEngine,
    access: Access,
) -> Outcome {
    // A SHA-1 has 40 hexadecimal digits.
    if args[0].len() != 40 {
        return Err(missing());
    }
    let name = quoted(&args[0]).to_ascii_lowercase();
    let (keys, arguments) = split(args)?;
    let source = keyspace
        .scripts()
        .get(name.as_bytes())
        .ok_or_else(missing)?
        .clone();
    call(keyspace, engine, &name, &source, keys, arguments, access)
}

/// Runs a script, and undoes its writes if it exceeds a limit. An error that the script raises is
/// `Ok`, and its earlier writes stay.
fn call(
    keyspace: &mut Keyspace<'_>,
    engine: &dyn ScriptEngine,
    name: &str,
    source: &[u8],
    keys: &[Bytes],
    arguments: &[Bytes],
    access: Access,
) -> Outcome {
    let Body {
        lua,
        access: allowed,
        declared,
    } = body(source)?;
    // `lua` is shorter only if the script has a `#!` line.
    if lua.len() < source.len() && (access, allowed) == (Access::OnlyReads, Access::MayWrite) {
        return Err(Error::new(
            "Can not execute a script with write flag using *_ro command.",
        ));
    }
    let access = if allowed == Access::OnlyReads || !keyspace.is_writable() {
        Access::OnlyReads
    } else {
        access
    };

    let script = Script {
        keys,
        arguments,
        seed: keyspace.random(),
        level: keyspace.level(),
        memory_bytes: keyspace.added_limits().script_bytes,
        is_compiled: keyspace.has_compiled(name),
        ..Script::new(lua, name)
    };

    keyspace.all_or_nothing(|keyspace| {
        let mut context = Context::new(keyspace, access, declared)?;
        context.keyspace.is_in_script = true;
        let reply = engine.run(&script, &mut context);
        context.keyspace.is_in_script = false;
        // The engine reports every stop as too much work, so check first for a full cache.
        context.room.check_running(context.keyspace)?;
        let reply = reply.map_err(|error| context.error(error))?;
        context.keyspace.note_compiled(name, source.len());
        context.room.check_ended(context.keyspace)?;
        check_reply_size(keyspace, reply.size())?;
        Ok(reply)
    })
}

impl From<ScriptError> for Error {
    fn from(error: ScriptError) -> Error {
        script_error(error, MAX_WORK, flotilla_cache::FOUNDED)
    }
}

fn script_error(error: ScriptError, max_work: u64, level: Level) -> Error {
    let (limit, setting) = match error {
        ScriptError::NotCompiled(why) => {
            return Error::new(format_args!("Error compiling script (new function): {why}"));
        }
        ScriptError::TooMuchWork => (format!("{max_work} units of work"), " (cache.work_units)"),
        ScriptError::TooMuchMemory { limit } => {
            (format!("{limit} bytes of memory"), " (cache.script_bytes)")
        }
    };
    let setting = if OldRule::ErrorsOmitSetting.holds_at(level) {
        ""
    } else {
        setting
    };
    Error::new(format_args!(
        "the script was stopped and undone: it needs more than {limit}{setting}"
    ))
}

pub(crate) fn script(
    keyspace: &mut Keyspace<'_>,
    args: &[Bytes],
    engine: &dyn ScriptEngine,
) -> Outcome {
    match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
        (b"LOAD", [source]) => {
            let Body { lua, access, .. } = body(source)?;
            let mut context = Context::new(keyspace, access, Declared::Nothing)?;
            let compiled = engine.compile(lua, &mut context);
            compiled.map_err(|error| context.error(error))?;
            let name = sha1(keyspace, source);
            keyspace.keep_script(name.as_bytes(), source, true);
            Ok(Value::text(name))
        }
        (b"EXISTS", names @ [_, ..]) => Ok(names
            .iter()
            .map(|name| {
                keyspace
                    .scripts()
                    .get(&name.to_ascii_lowercase())
                    .is_some()
                    .into()
            })
            .collect()),
        (b"FLUSH", options) => {
            flush_option(options)?;
            keyspace.flush_scripts();
            Ok(Value::OK)
        }
        // Entries are applied one at a time, so no script can be running now.
        (b"KILL", []) => Err(Error("NOTBUSY No scripts in execution right now.".into())),
        _ => Err(Error::subcommand("script", &args[0])),
    }
}

struct Context<'a, 'b> {
    keyspace: &'a mut Keyspace<'b>,
    access: Access,
    room: Room,
}

impl<'a, 'b> Context<'a, 'b> {
    fn new(
        keyspace: &'a mut Keyspace<'b>,
        access: Access,
        declared: Declared,
    ) -> Result<Self, Error> {
        let room = Room::new(keyspace, declared)?;
        Ok(Context {
            keyspace,
            access,
            room,
        })
    }

    fn error(&self, error: ScriptError) -> Error {
        let max_work = self.keyspace.added_limits().work_units;
        script_error(error, max_work, self.keyspace.level())
    }

    fn run(&mut self, words: &[Bytes]) -> Outcome {
        let row = find_at(self.keyspace.level(), words)?;
        if !self.keyspace.follows(OldRule::ScriptsPassLongWords) {
            self.keyspace.check_words(words)?;
        }
        match row.run {
            Run::Write(_) if self.access == Access::OnlyReads => Err(Error::new(
                "Write commands are not allowed from read-only scripts.",
            )),
            Run::Server(ServerCommand::Select) => {
                self.keyspace.select(database(&words[1])?);
                Ok(Value::OK)
            }
            Run::Server(ServerCommand::Info)
                if !self.keyspace.follows(OldRule::NoServerCommandsInScripts) =>
            {
                Ok(crate::server::replicated_info(self.keyspace, &words[1..]))
            }
            // As in Redis, WAIT does not block in a script. It replies 0, because servers would
            // disagree on the real number of copies.
            Run::Server(ServerCommand::Wait)
                if !self.keyspace.follows(OldRule::NoServerCommandsInScripts) =>
            {
                Ok(Value::Integer(0))
            }
            Run::Script(_) | Run::Server(_) | Run::Sentinel => {
                Err(Error::new("This Redis command is not allowed from script"))
            }
            Run::Write(_) => {
                let write = |keyspace: &mut Keyspace<'_>| run(keyspace, row, words, None);
                self.room.write(self.keyspace, row, words, write)
            }
            Run::Alone(_) | Run::Read(_) => run(self.keyspace, row, words, None),
        }
    }
}

impl ScriptContext for Context<'_, '_> {
    fn call(&mut self, words: &[Bytes], version: Version) -> Result<Value, Stopped> {
        let client_has_resp3 = self.keyspace.resp3.replace(version == Version::Resp3);
        let outcome = self.run(words);
        self.keyspace.resp3.set(client_has_resp3);
        let reply = match reply(self.keyspace, outcome) {
            plain @ (Value::Status(_)
            | Value::Error(_)
            | Value::Integer(_)
            | Value::Bulk(_)
            | Value::Nil) => plain,
            // Encode and decode the reply, so that it has the shape that a client of this RESP
            // version would see.
            other => Value::decode(&mut &other.encoded(version)[..]).unwrap_or(Value::Nil),
        };
        self.keyspace.count_bytes(reply.size());
        self.room
            .check_running(self.keyspace)
            .map_err(|_| Stopped)?;
        // Charging nothing only checks whether the command has used up the work.
        self.charge(0).map(|()| reply)
    }

    fn charge(&mut self, work: u64) -> Result<(), Stopped> {
        self.keyspace.charge(work).map_err(|_| Stopped)
    }
}
