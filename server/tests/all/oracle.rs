//! A real Redis is the oracle: Flotilla gives its replies, but for the differences that `docs/commands.md` lists.

use crate::common::{Connection, Redis, three};
use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use flotilla_redis::{
    COMMANDS, Command, Family, Flag, Value, blocking, find, random_word, split_line,
};

use flotilla_types::{Duration, Rng};

/// The code in the comments of the list of differences: commands, and words of errors.
fn declared() -> impl Iterator<Item = &'static str> {
    let page = include_str!("../../../docs/commands.md");
    let comments = page.split("<!-- The oracle allows ").skip(1);
    comments
        .filter_map(|rest| rest.split("-->").next())
        .flat_map(|comment| comment.split('`').skip(1).step_by(2))
}

/// Whether the list names an option of this row, like `[WITHSCORE]`, that Redis 7.0 lacks.
fn has_newer_option(row: &Command) -> bool {
    declared().any(|words| words.starts_with('[') && row.syntax.ends_with(words))
}

fn is_declared(reply: &Value) -> bool {
    matches!(reply, Value::Error(text) if declared().any(|words| words.contains(' ') && text.contains(words)))
}

/// `row` says what may vary.
fn are_alike(row: Option<&Command>, ours: &Value, theirs: &Value) -> bool {
    let has = |flag| row.is_some_and(|row| row.flags.contains(&flag));
    let sorted = |all: &[Value]| {
        let width = if row.is_some_and(|row| row.name == "hgetall") {
            2
        } else {
            1
        };
        let mut all = Vec::from_iter(all.chunks(width).map(|one| format!("{one:?}")));
        all.sort();
        all
    };
    match (ours, theirs) {
        (Value::Error(ours), Value::Error(theirs)) => {
            ours.split(' ').next() == theirs.split(' ').next()
        }
        (Value::Array(ours), Value::Array(theirs)) | (Value::Set(ours), Value::Set(theirs))
            if has(Flag::Unordered) =>
        {
            sorted(ours) == sorted(theirs)
        }
        (Value::Map(_), Value::Map(_)) if has(Flag::Unordered) => {
            are_alike(row, &flat(ours), &flat(theirs))
        }
        (Value::Map(_), Value::Map(_)) => are_alike(None, &flat(ours), &flat(theirs)),
        // Random members.
        (Value::Array(ours), Value::Array(theirs))
            if row.is_some_and(|row| row.name.contains("rand")) =>
        {
            let shape = |all: &[Value]| (all.len(), all.last().map(std::mem::discriminant));
            shape(ours) == shape(theirs)
        }
        // Redis 7.0 writes 17 digits, and 7.2 as few as give the same number.
        (Value::Bulk(_), Value::Bulk(_)) | (Value::Double(_), Value::Double(_))
            if row.is_some_and(|row| row.family == Family::SortedSet)
                && float(ours).is_some()
                && !has(Flag::Varies) =>
        {
            ours == theirs || float(ours) == float(theirs)
        }
        // Times to live differ by far more than a test takes, if they differ at all.
        (Value::Integer(ours @ 0..), Value::Integer(theirs @ 0..)) if has(Flag::Varies) => {
            (ours - theirs).abs()
                < if row.is_some_and(|row| row.name.starts_with('p')) {
                    400_000
                } else {
                    400
                }
        }
        (Value::Bulk(_), Value::Bulk(_)) | (Value::Array(_), Value::Array(_))
            if has(Flag::Varies) =>
        {
            true
        }
        (Value::Array(ours), Value::Array(theirs)) => {
            ours.len() == theirs.len()
                && ours
                    .iter()
                    .zip(theirs)
                    .all(|(ours, theirs)| are_alike(row, ours, theirs))
        }
        _ => ours == theirs,
    }
}

fn flat(map: &Value) -> Value {
    match map {
        Value::Map(pairs) => pairs
            .iter()
            .flat_map(|(key, value)| [key.clone(), value.clone()])
            .collect(),
        other => other.clone(),
    }
}

fn float(value: &Value) -> Option<f64> {
    match value {
        Value::Bulk(text) => std::str::from_utf8(text).ok()?.parse().ok(),
        Value::Double(text) => text.parse().ok(),
        _ => None,
    }
}

/// One client, with a connection to each.
struct Pair {
    ours: Connection,
    theirs: Connection,
    /// The commands since MULTI.
    queued: Vec<&'static Command>,
}

impl Pair {
    fn new(ours: u16, theirs: &Redis) -> Result<Pair> {
        Ok(Pair {
            ours: Connection::to(ours)?,
            theirs: Connection::to(theirs.1)?,
            queued: Vec::new(),
        })
    }

    fn both(&mut self, line: &str) -> Result<()> {
        self.ours.ask(line).and(self.theirs.ask(line)).map(drop)
    }

    /// Returns Flotilla's reply.
    fn compare(&mut self, words: &[Bytes]) -> Result<Value> {
        let (row, ours) = (find(words).ok(), self.ours.ask_words(words)?);
        let name = row.map_or("", |row| row.name);
        if is_declared(&ours) && name != "exec" {
            return Ok(ours);
        }
        if is_declared(&ours) {
            return self.undone(&ours).map(|()| ours);
        }
        if name == "spop" && !matches!(ours, Value::Error(_)) {
            return self.pop_the_same(words, &ours).map(|()| ours);
        }
        let theirs = self.theirs.ask_words(words)?;
        let is_alike = match (name, &ours, &theirs) {
            ("exec", Value::Array(ours), Value::Array(theirs)) => {
                let mut replies = self.queued.iter().zip(ours.iter().zip(theirs));
                let is_alike = ours.len() == theirs.len()
                    && replies.all(|(row, (ours, theirs))| {
                        are_alike(Some(row), ours, theirs) || is_near(row, ours, theirs)
                    });
                self.settle(
                    ours != theirs
                        && self
                            .queued
                            .iter()
                            .any(|row| row.name.ends_with("incrbyfloat")),
                )?;
                is_alike
            }
            ("scan" | "hscan" | "sscan" | "zscan", Value::Array(_), Value::Array(_)) => {
                scan(&mut self.ours, words)? == scan(&mut self.theirs, words)?
            }
            ("xadd", Value::Bulk(_), _) => ours == theirs,
            // Redis counts a key that has expired until something looks at it.
            ("dbsize", Value::Integer(_), Value::Integer(_)) => {
                scan(&mut self.theirs, &["SCAN".into(), "0".into()])?;
                ours == self.theirs.ask("DBSIZE")?
            }
            _ if ours != theirs && row.is_some_and(|row| is_near(row, &ours, &theirs)) => {
                self.settle(true).is_ok()
            }
            _ => are_alike(row, &ours, &theirs),
        };
        ensure!(
            is_alike,
            "{words:?}: Flotilla says {ours:?}, and Redis {theirs:?}"
        );
        match row {
            Some(row) if ours == Value::status("QUEUED") => self.queued.push(row),
            _ if name == "multi" && ours == Value::OK => self.queued.clear(),
            _ => {}
        }
        Ok(ours)
    }

    /// Redis pops from a copy, for the form of its reply, and then loses the members that Flotilla has chosen.
    fn pop_the_same(&mut self, words: &[Bytes], ours: &Value) -> Result<()> {
        let members = |reply: &Value| match reply {
            Value::Array(all) | Value::Set(all) => all.clone(),
            Value::Nil => Vec::new(),
            one => vec![one.clone()],
        };
        self.theirs
            .ask_words(&["COPY".into(), words[1].clone(), "copy".into()])?;
        let theirs = self
            .theirs
            .ask_words(&[&[words[0].clone(), "copy".into()], &words[2..]].concat())?;
        self.theirs.ask("DEL copy")?;
        let shape = |reply| (std::mem::discriminant(reply), members(reply).len());
        ensure!(
            shape(ours) == shape(&theirs),
            "{words:?}: {ours:?} and {theirs:?}"
        );
        for member in members(ours) {
            let Value::Bulk(member) = member else {
                anyhow::bail!("{ours:?}");
            };
            let removed = self
                .theirs
                .ask_words(&["SREM".into(), words[1].clone(), member])?;
            ensure!(removed == Value::Integer(1), "{words:?}: {ours:?}");
        }
        Ok(())
    }

    /// Redis leaves open what a range of names selects if scores differ. So they become equal.
    fn level_scores(&mut self, key: &Bytes) -> Result<()> {
        let words = ["ZINTERSTORE", "", "1", "", "WEIGHTS", "0"];
        let words = words.map(|word| {
            if word.is_empty() {
                key.clone()
            } else {
                word.into()
            }
        });
        self.compare(&words).map(drop)
    }

    /// Where Flotilla has undone a transaction, Redis must have an error in it, unless the reason is a limit.
    fn undone(&mut self, ours: &Value) -> Result<()> {
        if ours
            .to_string()
            .split_once(": ")
            .is_some_and(|(_, why)| is_declared(&Value::Error(why.into())))
        {
            return self.theirs.ask("DISCARD").map(drop);
        }
        let theirs = self.theirs.ask("EXEC")?;
        let has_error = matches!(&theirs, Value::Array(all) if all.iter().any(|one| matches!(one, Value::Error(_))));
        // An invalid SELECT ends a transaction before its watched keys are tested.
        ensure!(
            has_error
                || ours.to_string().contains("DB index")
                || ours.to_string().contains("not an integer"),
            "Flotilla says {ours}, and Redis {theirs}"
        );
        self.both("SELECT 0").and_then(|()| self.settle(true))
    }

    /// After a declared difference, both begin again.
    fn settle(&mut self, differ: bool) -> Result<()> {
        if differ {
            self.both("FLUSHALL").and(self.both("SCRIPT FLUSH"))
        } else {
            Ok(())
        }
    }
}

/// In their first 15 digits.
fn is_near(row: &Command, ours: &Value, theirs: &Value) -> bool {
    row.name.ends_with("incrbyfloat")
        && float(ours)
            .zip(float(theirs))
            .is_some_and(|(ours, theirs)| (ours - theirs).abs() <= theirs.abs() * 1e-15)
}

/// The keys of all pages.
fn scan(connection: &mut Connection, words: &[Bytes]) -> Result<Vec<String>> {
    let (mut words, mut keys) = (words.to_vec(), Vec::new());
    let (at, width) = match words[0][0].to_ascii_lowercase() {
        _ if words[0].len() == 4 => (1, 1),
        b's' => (2, 1),
        _ => (2, 2),
    };
    words[at] = "0".into();
    while let Value::Array(page) = connection.ask_words(&words)?
        && let [Value::Bulk(cursor), Value::Array(found)] = &page[..]
    {
        keys.extend(found.chunks(width).map(|one| match &one[1..] {
            [second] if float(second).is_some() => {
                format!("{} {:?}", one[0], float(second).map(|it| it + 0.0))
            }
            _ => format!("{one:?}"),
        }));
        if cursor == "0" {
            break;
        }
        words[at] = cursor.clone();
    }
    keys.sort();
    keys.dedup();
    Ok(keys)
}

const SCRIPTS: [&str; 3] = [
    "return {KEYS[1], ARGV[1], 3.7, false}",
    "return redis.call('incrby', KEYS[1], ARGV[1])",
    "redis.call('set', 'a', 'written') return redis.call('incr', 'a')",
];

/// What takes the place of a right word.
const WRONG: &[&str] = &[
    "",
    "word",
    "nx",
    "GET",
    "0",
    "-1",
    "1.5",
    "+1",
    "01",
    " 1",
    "1e400",
    "nan",
    "0x10",
    "#1",
    "4294967296",
    "9223372036854776",
    "-9223372036854776",
    "9223372036854775807",
    "-9223372036854775808",
    "9223372036854775808",
];

const TYPES: [Family; 5] = [
    Family::Hash,
    Family::List,
    Family::Set,
    Family::SortedSet,
    Family::Stream,
];

fn pick<T: Copy>(all: &[T], rng: &mut Rng) -> T {
    all[rng.below(all.len() as u64) as usize]
}

/// No key expires during a test, and no two times to live are near each other: `step` is in all of them.
fn draw(row: &Command, step: u64, rng: &mut Rng) -> Vec<Bytes> {
    let seconds = 1_000 * (1 + step * 7_919 % 100_003);
    let mut words = row.random(rng, &mut |name, rng| match name {
        "seconds" => seconds.to_string(),
        "milliseconds" => format!("{seconds}000"),
        "unix-seconds" => pick(&["1", "4000000000", "4000000001"], rng).into(),
        "unix-milliseconds" => pick(&["1", "4000000000000", "4000000000499"], rng).into(),
        "script" => pick(&SCRIPTS, rng).into(),
        "sha1" => sha1_smol::Sha1::from(pick(&SCRIPTS, rng))
            .digest()
            .to_string(),
        "username" => pick(&["default", "other"], rng).into(),
        "key" | "value" if rng.chance(50_000) => pick(WRONG, rng).into(),
        // Most commands meet keys of their own type.
        "key" | "destination" => {
            let is_own = TYPES.contains(&row.family) && rng.chance(900_000);
            let family = if is_own {
                row.family
            } else if rng.chance(700_000) {
                Family::String
            } else {
                pick(&TYPES, rng)
            };
            let prefix = if family == Family::String {
                ""
            } else {
                family.name()
            };
            format!("{prefix}{}", pick(&["a", "a", "b", "c"], rng))
        }
        // `*` is the time, which differs.
        "new-id" => pick(
            &[format!("{step}"), format!("{}-*", step / 200)].each_ref(),
            rng,
        )
        .clone(),
        "entry-id" | "min-id" | "max-id" | "after-id" if rng.chance(300_000) => {
            rng.below(step + 1).to_string()
        }
        _ => random_word(name, rng),
    });
    let at = rng.between(1, words.len() as u64) as usize;
    match rng.below(16) {
        0 | 1 if at < words.len() => words[at] = pick(WRONG, rng).into(),
        2 => words.truncate(at),
        3 => words.push(pick(WRONG, rng).into()),
        4 => words.iter_mut().for_each(|word| {
            *word = if word.contains(&b' ') {
                word.clone()
            } else {
                word.to_ascii_lowercase().into()
            }
        }),
        _ => {}
    }
    words
}

/// `FLOTILLA_ORACLE_SEEDS=100` tries more.
#[test]
fn random_commands_get_the_replies_of_redis() -> Result<()> {
    let ((cluster, _place), redis) = (three(&[])?, Redis::start()?);
    // Redis ends a wait only this often in a second.
    Connection::to(redis.1)?.ask("CONFIG SET hz 500")?;
    let mut rows = Vec::new();
    for row in COMMANDS {
        let described = |port| Connection::to(port)?.ask(&format!("COMMAND INFO {}", row.name));
        if let (Value::Array(ours), Value::Array(theirs)) =
            (described(cluster.port(1))?, described(redis.1)?)
            && let ([Value::Array(ours)], [Value::Array(theirs)]) = (&ours[..], &theirs[..])
            && !declared().any(|name| name.eq_ignore_ascii_case(row.name))
        {
            // The arity and the keys.
            ensure!(
                (ours[1] == theirs[1] || has_newer_option(row)) && ours[3..6] == theirs[3..6],
                "{}",
                row.name
            );
            ensure!(
                row.flags.contains(&Flag::DenyOom) == theirs[2].to_string().contains("denyoom"),
                "{} has another flag `denyoom` in Redis",
                row.name
            );
            // These would mostly leave nothing to look at.
            let weight = if row.name.starts_with("flush") || row.name == "reset" {
                1
            } else if ["exec", "hset", "rpush", "sadd", "zadd", "xadd"].contains(&row.name) {
                32
            } else {
                4
            };
            rows.extend(vec![row; weight]);
        }
    }
    let mut succeeded = std::collections::BTreeSet::new();
    for seed in 0..std::env::var("FLOTILLA_ORACLE_SEEDS").map_or(Ok(4), |seeds| seeds.parse())? {
        let (mut rng, mut pairs) = (
            Rng::new(seed),
            [
                Pair::new(cluster.port(1), &redis)?,
                Pair::new(cluster.port(2), &redis)?,
            ],
        );
        pairs[0].settle(true)?;
        let mut in_multi = [false; 2];
        for step in 0..3_000 {
            let (client, row) = (usize::from(rng.chance(300_000)), pick(&rows, &mut rng));
            if step % 50 == 0 && !in_multi[client] {
                pairs[client].both(&format!("HELLO {}", 2 + rng.below(2)))?;
            }
            let words = draw(row, step, &mut rng);
            if has_newer_option(row) && words.len() as i64 > row.arity.abs() {
                continue;
            }
            // Redis tests the subcommand when it queues it, and Flotilla when it runs it.
            if in_multi[client] && ["script", "pubsub"].contains(&row.name) {
                continue;
            }
            let wait = blocking(&words).and_then(Result::ok);
            let waits_long =
                wait.is_some_and(|wait| wait.timeout.is_none_or(|time| time > Duration::millis(5)));
            let by_name = row.name.contains("lex")
                || words.iter().any(|word| word.eq_ignore_ascii_case(b"BYLEX"));
            // A transaction never waits, and leaves no room for commands in between.
            if if in_multi[client] {
                by_name || row.name == "spop"
            } else {
                waits_long
            } {
                continue;
            }
            if by_name && let Some(key) = row.keys(&words).last() {
                pairs[client].level_scores(key)?;
            }
            let reply = pairs[client]
                .compare(&words)
                .with_context(|| format!("step {step} of seed {seed}"))?;
            let failed = matches!(reply, Value::Error(_));
            match row.name {
                "multi" if !failed => in_multi[client] = true,
                "exec" => in_multi[client] = false,
                "discard" | "reset" if !failed => in_multi[client] = false,
                _ => {}
            }
            succeeded.extend((!failed && reply != Value::status("QUEUED")).then_some(row.name));
        }
    }
    let untried = rows.iter().find(|row| !succeeded.contains(row.name));
    ensure!(untried.is_none(), "{untried:?} never succeeded");
    Ok(())
}

#[test]
fn scripts_get_the_replies_of_redis() -> Result<()> {
    let ((cluster, _place), redis) = (three(&[])?, Redis::start()?);
    for version in [2, 3] {
        let mut pair = Pair::new(cluster.port(version), &redis)?;
        pair.both(&format!("HELLO {version}"))?;
        for script in include_str!("../scripts.txt")
            .lines()
            .filter(|line| !line.is_empty() && !line.starts_with('#'))
        {
            pair.both("FLUSHALL")?;
            pair.compare(&["EVAL", script, "2", "k1", "k2", "a1", "a2"].map(Bytes::from))?;
            pair.compare(&["MGET", "k1", "k2"].map(Bytes::from))?;
        }
    }
    Ok(())
}

#[test]
fn the_cases_get_their_replies() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    for (number, case) in include_str!("../cases.txt").split("\n\n").enumerate() {
        let mut connections = [
            Connection::to(cluster.port(1))?,
            Connection::to(cluster.port(2))?,
        ];
        for line in case.lines().filter(|line| !line.starts_with('#')) {
            let line = line.replace('@', &format!("case{number}:"));
            let (command, expected) = line.split_once(" => ").context("a line has a reply")?;
            let (connection, command) = command
                .strip_prefix("B: ")
                .map_or((0, command), |rest| (1, rest));
            let reply = match command.strip_prefix("inline ") {
                Some(text) => {
                    connections[connection].ask_bytes(format!("{}\r\n", text.trim()).as_bytes())
                }
                None => connections[connection]
                    .ask_words(&split_line(command.as_bytes()).context("quotes")?),
            };
            let reply = match reply {
                Ok(Value::Error(text)) => {
                    format!("error {}", text.split(' ').next().unwrap_or_default())
                }
                Ok(Value::NilArray) => "nil-array".into(),
                Ok(value) => value.to_string(),
                Err(_) => "closed".into(),
            };
            ensure!(reply == expected, "{line}, and got {reply}");
        }
    }
    Ok(())
}
