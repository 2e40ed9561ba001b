//! Which writes may exceed the limits of a cache.
//!
//! A script that has taken a job from one key must be able to put it into another, or the job is
//! lost. So the rules are those of Redis: only commands with [`Flag::DenyOom`] are refused, and in
//! a script only until it has written. Unlike in Redis, the excess has a bound, and a script that
//! would go beyond it is undone. A cache that evicts does so after the script.

use crate::arguments::Error;
use crate::command::{Command, Flag, Run};
use bytes::Bytes;
use flotilla_cache::{Keyspace, MIN_EXCESS, OldRule, Refusal};

/// Tells whether a full cache refuses this command.
fn is_denied_when_full(row: &Command, words: &[Bytes]) -> bool {
    // Of XGROUP, only CREATE and CREATECONSUMER add data.
    let creates = || words[1].to_ascii_uppercase().starts_with(b"CREATE");
    row.flags.contains(&Flag::DenyOom) && (row.name != "xgroup" || creates())
}

/// Lets a write outside a script exceed the limits, unless it is one that a full cache refuses.
/// Such a write adds at most one key.
pub(crate) fn before_command(keyspace: &mut Keyspace<'_>, row: &Command, words: &[Bytes]) {
    if !keyspace.follows(OldRule::NoExcess)
        && matches!(row.run, Run::Write(_))
        && !is_denied_when_full(row, words)
        && keyspace.beyond_excess() == 0
    {
        keyspace.allow_excess();
    }
}

/// What a script's first line says about a full cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Declared {
    /// It has no such line, or only reads.
    Nothing,
    /// It does not start in a cache that is over its limit.
    Writes,
    AllowOom,
}

/// Tracks how far one run of a script may exceed the cache's limits.
pub(crate) struct Room {
    /// [`Keyspace::beyond_excess`] at the start. Only growth beyond it stops a script, so one that
    /// frees memory runs however full the cache is. `None` under [`OldRule::NoExcess`].
    initial_excess: Option<u64>,
    may_exceed: bool,
}

impl Room {
    pub(crate) fn new(keyspace: &mut Keyspace<'_>, declared: Declared) -> Result<Room, Error> {
        let initial_excess =
            (!keyspace.follows(OldRule::NoExcess)).then(|| keyspace.beyond_excess());
        if initial_excess.is_some() && declared == Declared::Writes && keyspace.is_over_limit() {
            return Err(keyspace.refuse(Refusal::OutOfMemory).into());
        }
        if initial_excess.is_some() {
            keyspace.defer_eviction();
        }

        let mut room = Room {
            initial_excess,
            may_exceed: false,
        };
        if declared == Declared::AllowOom {
            room.allow_excess(keyspace);
        }
        Ok(room)
    }

    fn allow_excess(&mut self, keyspace: &mut Keyspace<'_>) {
        if self.initial_excess.is_some() {
            self.may_exceed = true;
            keyspace.allow_excess();
        }
    }

    /// Runs a command that writes.
    pub(crate) fn write<T>(
        &mut self,
        keyspace: &mut Keyspace<'_>,
        row: &Command,
        words: &[Bytes],
        run: impl FnOnce(&mut Keyspace<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        if !is_denied_when_full(row, words) {
            self.allow_excess(keyspace);
        }
        // Refuse even a write that needs no room, such as INCR of a job counter. Its success would
        // let the rest of the script exceed the limits, so producers could use up the excess that
        // consumers need to drain the cache.
        if self.initial_excess.is_some() && !self.may_exceed && keyspace.is_over_limit() {
            return Err(keyspace.refuse(Refusal::OutOfMemory).into());
        }
        run(keyspace).inspect(|_| self.allow_excess(keyspace))
    }

    /// Checks the bound between two calls. It is higher here, because a script may add before it
    /// deletes.
    pub(crate) fn check_running(&self, keyspace: &Keyspace<'_>) -> Result<(), Error> {
        self.check(keyspace, MIN_EXCESS)
    }

    pub(crate) fn check_ended(&self, keyspace: &Keyspace<'_>) -> Result<(), Error> {
        self.check(keyspace, 0)
    }

    fn check(&self, keyspace: &Keyspace<'_>, more: u64) -> Result<(), Error> {
        match self.initial_excess {
            Some(initial_excess) if keyspace.beyond_excess() > initial_excess + more => Err(Error(
                "OOM the script was stopped and undone: it would take the cache too far above its limits. \
                 Delete keys, or raise maxmemory and cache.capacity_bytes"
                    .into(),
            )),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::Value;
    use crate::testing::Tester;
    use flotilla_cache::{Config, Operation, PolicyKind};
    use flotilla_types::Level;

    /// Returns a cache with 100 jobs, and no room for another key.
    fn full(level: Level) -> Tester {
        let config = Config {
            policy: PolicyKind::NoEviction,
            maxmemory: 20_000,
            value_bytes: 16 << 20,
            ..Config::default()
        };
        let mut tester = Tester::at(level, config);
        tester.check("SET id 1 => OK\nSADD set a b => 2");
        (0..100).for_each(|job| drop(tester.ask(&format!("RPUSH jobs {job}"))));
        let mut keys = (0..).map(|key| tester.ask(&format!("SET filler{key} 1")));
        assert!(keys.any(|reply| reply != Value::OK));
        tester
    }

    #[test]
    fn a_script_that_has_written_may_finish_from_level_3_on() {
        let take = "EVAL 'LPOP jobs;ZADD done 1 a-job-with-a-long-name' 0";
        full(Level::TWO).check(&format!("{take} => OOM…\nLLEN jobs => 99\nZCARD done => 0"));
        full(Level::THREE).check(&format!("{take} => 1\nLLEN jobs => 99\nZCARD done => 1"));
    }

    #[test]
    fn a_full_cache_refuses_what_is_there_to_add_data() {
        full(Level::TWO).check(
            r##"
            EVAL "#!lua flags=allow-oom\nSET new 1" 0 => OOM…
            SMOVE set other a => OOM…
        "##,
        );
        full(Level::NEWEST).check(
            r##"
            EVAL "GET id;SET new 1" 0 => OOM the cache is full…
            EVAL "#!lua\nSET new 1" 0 => OOM the cache is full…
            EVAL "INCR id;SET job2 1" 0 => OK
            EVAL "INCR id;SET job3 1" 0 => OOM the cache is full…
            GET id => "2"
            EVAL "#!lua\nLPOP jobs" 0 => OOM the cache is full…
            EVAL "#!lua flags=no-writes\nLLEN jobs" 0 => 100
            EVAL "#!lua flags=allow-oom\nSET new 1" 0 => OK
            SMOVE set other a => 1
            RENAME other longer-name => OK
            SET newer 1 => OOM…
        "##,
        );
    }

    #[test]
    fn a_transaction_that_begins_within_the_limits_may_finish() {
        let mut tester = full(Level::NEWEST);
        let moved = "LPOP jobs;SETRANGE done 5000 x";
        assert!(
            tester
                .transact("LPOP jobs;SETRANGE a 16000000 x")
                .starts_with("OOM it would take")
        );

        assert_eq!(tester.transact(moved), "5001");
        assert!(
            tester
                .transact("LPOP jobs;SET more 1")
                .starts_with("OOM the cache is full")
        );
        tester.check("LLEN jobs => 99");

        assert!(full(Level::TWO).transact(moved).starts_with("OOM"));
    }

    fn evicting(level: Level, policy: PolicyKind) -> Tester {
        let config = Config {
            policy,
            maxmemory: 20_000,
            ..Config::default()
        };
        let mut tester = Tester::at(level, config);
        tester.check("SET count 7 EX 100 => OK");
        tester
    }

    #[test]
    fn nothing_is_evicted_within_a_script_or_a_transaction_from_level_3_on() {
        let large = "x".repeat(10_000);
        let lines = format!("GET count;SET a {large} EX 200;SET b {large} EX 300;INCR count");
        for policy in [PolicyKind::Lru, PolicyKind::S3Fifo, PolicyKind::VolatileTtl] {
            for (level, count) in [(Level::TWO, "1"), (Level::THREE, "8")] {
                let mut tester = evicting(level, policy);
                tester.check(&format!("EVAL '{lines}' 0 => {count}\nEXISTS a b => 1"));
            }
            let mut tester = evicting(Level::THREE, policy);
            assert_eq!(tester.transact(&lines), "8", "{policy}");
            tester.check("EXISTS a b => 1");
        }
    }

    #[test]
    fn what_waits_for_its_eviction_has_a_bound() {
        let copies = (0..6_000).map(|key| format!(";COPY a {key}"));
        let mut tester = evicting(Level::NEWEST, PolicyKind::Lru);
        tester.apply(Operation::Configure(vec![(
            "value_bytes".into(),
            "99999".into(),
        )]));
        let lines = format!("SETRANGE a 16000 x{}", String::from_iter(copies));
        tester.check(&format!(
            "EVAL '{lines}' 0 => OOM the script was stopped…\nDBSIZE => 1"
        ));
    }

    #[test]
    fn an_evicted_list_counts_as_a_queue_unless_it_has_an_expiry() {
        let mut tester = evicting(Level::NEWEST, PolicyKind::Lru);
        tester.transact("RPUSH jobs 1;RPUSH page 1;EXPIRE page 9;SADD set 1");
        tester.check("SETRANGE a 17500 x => 17501\nDBSIZE => 1");
        assert_eq!(tester.cache.evicted_queues(), 1);
    }

    #[test]
    fn a_script_beyond_the_excess_is_undone_whole() {
        let large = |key: &str| format!("SETRANGE {key} 8000000 x");
        let [a, b, c, d, e] = ["a", "b", "c", "d", "e"].map(large);
        let undone = "OOM the script was stopped and undone…";
        let mut tester = full(Level::NEWEST);

        tester.check(&format!(
            "EVAL 'LPOP jobs;{a};{b}' 0 => {undone}
            EVAL 'LPOP jobs;{a};{b};{c};{d};{e};DEL a b c d e' 0 => {undone}
            LLEN jobs => 100
            EVAL 'LPOP jobs;{a};{b};DEL b' 0 => 1"
        ));

        // With a lower limit, the cache is beyond the excess already.
        let set = |tester: &mut Tester, bytes: &str| {
            tester.apply(Operation::Configure(vec![(
                "maxmemory".into(),
                bytes.into(),
            )]))
        };
        set(&mut tester, "0");
        tester.check(&format!("{b} => 8000001\n{c} => 8000001"));
        set(&mut tester, "1");

        tester.check(&format!(
            "EVAL 'LPOP jobs;SET done 1' 0 => {undone}
            SMOVE set other a => OOM…
            EVAL 'LPOP jobs;SET done 1;DEL filler1 filler2' 0 => 2
            LLEN jobs => 98"
        ));
    }
}
