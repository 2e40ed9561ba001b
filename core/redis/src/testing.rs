//! Commands against one cache, for the tests of each family.

use crate::{
    Script, ScriptContext, ScriptEngine, ScriptError, Value, Version, execute, split_line,
};
use flotilla_cache::{
    Answer, Applier, Apply, Cache, Command, Config, Founding, Interpreter, Notice, Operation,
    RedisCommand, Sequence, SessionId, StampedCommand,
};
use flotilla_types::{CalendarTime, Duration, Index, Level, LogTime};

/// A mock script engine, whose scripts are commands with `;` between them. They end at the first
/// error, and return the last reply.
#[derive(Debug)]
struct Calls;

impl ScriptEngine for Calls {
    fn compile(&self, _: &[u8], _: &mut dyn ScriptContext) -> Result<(), ScriptError> {
        Ok(())
    }

    fn run(
        &self,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> Result<Value, ScriptError> {
        let mut reply = Value::Nil;
        for line in script.source.split(|byte| *byte == b';') {
            if !matches!(reply, Value::Error(_)) {
                let words = split_line(line).expect("its quotes are closed");
                let called = context.call(&words, Version::Resp2);
                reply = called.map_err(|_| ScriptError::TooMuchWork)?;
            }
        }
        Ok(reply)
    }
}

/// A cache that runs commands. Its calendar begins 1,000 s after 1970.
#[derive(Clone)]
pub(crate) struct Tester {
    pub(crate) cache: Cache,
    index: u64,
    time: LogTime,
    database: u8,
    /// The work of the latest entry.
    pub(crate) work: u64,
    /// The notices of the latest entry.
    pub(crate) notices: Vec<Notice>,
}

impl Tester {
    pub(crate) fn new(config: Config) -> Tester {
        Tester::at(Level::NEWEST, config)
    }

    pub(crate) fn at(level: Level, config: Config) -> Tester {
        let mut tester = Tester {
            cache: Cache::new(config),
            index: 0,
            time: LogTime::ZERO,
            database: 0,
            work: 0,
            notices: Vec::new(),
        };
        tester.raise(level);
        tester.index += 1;
        let open = StampedCommand::without_stamp(Command::OpenSession);
        tester.cache.apply(Index(tester.index), &open);
        tester
    }

    pub(crate) fn raise(&mut self, level: Level) {
        let mut founding = Founding::new(1, CalendarTime(1_000_000_000), self.cache.config());
        founding.level = level;
        self.index += 1;
        self.cache.apply(Index(self.index), &founding.into());
    }

    pub(crate) fn apply(&mut self, operation: Operation) -> Answer {
        self.index += 1;
        let sequence = Sequence(self.index);
        let command = Command::Apply(Apply {
            session: SessionId(2),
            sequence,
            acknowledged: sequence,
            operation,
        });
        let stamped = StampedCommand {
            time: self.time,
            ..StampedCommand::without_stamp(command)
        };

        self.notices.clear();
        let interpreter: Interpreter<'_> =
            &|keyspace, command| execute(keyspace, command, Some(&Calls));
        let mut applier = Applier::new(Some(interpreter), &mut self.notices);
        let applied = self
            .cache
            .apply_with(Index(self.index), &stamped, &mut applier);
        let work = applier.work;
        self.work = work;
        applied.answer
    }

    pub(crate) fn work(&mut self, line: &str) -> u64 {
        assert!(!matches!(self.ask(line), Value::Error(_)), "{line}");
        self.work
    }

    pub(crate) fn command(&self, line: &str) -> Operation {
        let words = split_line(line.as_bytes()).expect("its quotes are closed");
        let mut command = RedisCommand::new(words);
        command.database = self.database;
        Operation::Redis(command)
    }

    pub(crate) fn ask(&mut self, line: &str) -> Value {
        match self.apply(self.command(line)) {
            Answer::Reply(reply) => Value::decode(&mut &reply[..]).expect("RESP"),
            other => panic!("{line}: {other:?}"),
        }
    }

    /// Runs a transaction of commands with `;` between them. Returns the last reply, or the error
    /// that has undone them.
    pub(crate) fn transact(&mut self, lines: &str) -> String {
        let all = lines.split(';').map(|line| self.command(line)).collect();
        let last = match self.apply(Operation::Batch(all)) {
            Answer::Batch(mut all) => all.pop(),
            Answer::BatchNotDone { answer, .. } => Some(*answer),
            other => Some(other),
        };
        let Some(Answer::Reply(reply)) = last else {
            panic!("{last:?}");
        };
        Value::decode(&mut &reply[..]).expect("RESP").to_string()
    }

    /// Runs lines, and checks their replies. Each line is `command => reply`, `wait MILLISECONDS`
    /// or `select DATABASE`. A reply may end with `…`.
    #[track_caller]
    pub(crate) fn steps(&mut self, lines: &str) {
        for line in lines.lines().map(str::trim).filter(|line| !line.is_empty()) {
            match (line.split_once(" => "), line.split_once(' ')) {
                (Some((command, expected)), _) => {
                    let reply = self.ask(command).to_string();
                    let begins = expected
                        .strip_suffix('…')
                        .is_some_and(|start| reply.starts_with(start));
                    assert!(
                        begins || reply.trim() == expected,
                        "{line}, and got {reply}"
                    );
                }
                (_, Some(("wait", time))) => {
                    self.time = self.time + Duration::millis(time.parse().expect("a time"))
                }
                (_, Some(("select", database))) => {
                    self.database = database.parse().expect("a number")
                }
                _ => panic!("{line}"),
            }
        }
    }

    /// Runs the [steps](Tester::steps), and then checks the cache and its snapshot.
    #[track_caller]
    pub(crate) fn check(&mut self, lines: &str) {
        self.steps(lines);
        self.cache.check_invariants();
        assert_eq!(
            Cache::restore(Config::default(), &self.cache.snapshot()).as_ref(),
            Ok(&self.cache)
        );
    }
}

#[track_caller]
pub(crate) fn check(lines: &str) {
    Tester::new(Config::default()).check(lines);
}
