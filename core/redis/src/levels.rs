//! Computes the feature level that a request's Redis commands need.
//!
//! If the cluster's level is lower, the leader refuses the request before it reaches the log, with
//! an error that says to raise the level. Commands inside a script are not checked here: they fail
//! when they run, with the error of the cluster's level.

use crate::command::find_at;
use crate::legacy;
use flotilla_cache::{Operation, Query, RedisCommand, UNFOUNDED};
use flotilla_types::Level;

/// Returns the lowest feature level whose command table accepts this name and number of arguments.
/// A command that no level accepts fails anyway, so it needs only a level that can decode it.
fn command_level(command: &RedisCommand) -> Level {
    let encoding_level = legacy::encoding_level(command);
    if command.words.is_empty() {
        return encoding_level;
    }

    let mut levels = (encoding_level.number()..).map_while(Level::new);
    let lowest = levels.find(|level| find_at(*level, &command.words).is_ok());
    lowest.unwrap_or(encoding_level)
}

/// Returns [`Operation::level`], or the higher level of a Redis command in it.
#[must_use]
pub fn operation_level(operation: &Operation) -> Level {
    match operation {
        Operation::Batch(operations) | Operation::Series(operations) => operations
            .iter()
            .map(operation_level)
            .fold(UNFOUNDED, Level::max),
        Operation::Redis(command) => command_level(command),
        Operation::Read(query) => query_level(query),
        other => other.level(),
    }
}

/// Returns [`Query::level`], or the higher level of a Redis command in it.
#[must_use]
pub fn query_level(query: &Query) -> Level {
    match query {
        Query::Redis(commands) => commands
            .iter()
            .map(command_level)
            .fold(query.level(), Level::max),
        other => other.level(),
    }
}

#[cfg(test)]
mod tests {
    use super::operation_level;
    use crate::COMMANDS;
    use crate::testing::Tester;
    use flotilla_cache::{Config, HIGHEST_TTL_MAX, Operation};
    use flotilla_types::Level;

    #[test]
    fn a_request_needs_the_lowest_level_that_has_its_commands_and_options() {
        let tester = Tester::new(Config::default());
        for (lines, level) in [
            ("GET k", 2),
            ("ZRANK z m", 2),
            ("ZRANK z", 2),
            ("NONSENSE", 2),
            ("", 2),
            ("ZRANK z m WITHSCORE", 3),
            ("GET k;SWAPDB 0 1", 3),
            ("OBJECT ENCODING k", 6),
        ] {
            let batch =
                Operation::Batch(lines.split(';').map(|line| tester.command(line)).collect());
            assert_eq!(operation_level(&batch).number(), level, "{lines}");
        }
    }

    #[test]
    fn an_empty_batch_needs_no_level() {
        assert_eq!(operation_level(&Operation::Batch(Vec::new())), Level::ONE);
    }

    #[test]
    fn no_row_is_added_or_replaced_above_the_level_of_all_commands() {
        let replaced = crate::table::legacy::REPLACED
            .iter()
            .map(|(level, _)| *level);
        let highest = COMMANDS.iter().map(|row| row.level).chain(replaced).max();
        assert_eq!(highest, Some(crate::ALL_COMMANDS));
    }

    #[test]
    fn level_six_changes_these_replies_and_level_five_keeps_them() {
        let config = Config {
            ttl_max: HIGHEST_TTL_MAX,
            ..Config::default()
        };
        let mut tester = Tester::at(Level::FIVE, config);
        tester.check(
            r#"
            SET k v EX 9999999999 => ERR the time to live is 9999999999 seconds…
            SCAN 20 => ["0" []]
            SSCAN s 4294967295 => ["0" []]
            HSCAN h -20 => ERR invalid cursor
            CLUSTER SLOTS => ERR unknown command 'CLUSTER'…
            SYNC => ERR unknown command 'SYNC', with args beginning with: (Redis has this…
            HTTL h => ERR unknown command 'HTTL', with args beginning with: 'h'
            COMMAND INFO object => [nil]
        "#,
        );

        tester.raise(Level::SIX);
        tester.check(r#"
            SET k v EX 9999999999 => OK
            TTL k => 9999999999
            EXPIRE k 999999999999 => ERR only times before the year 10000 are accepted
            SCAN 20 => ERR invalid cursor: a cursor has up to 53 bits…
            SSCAN s 4294967295 => ERR invalid cursor: a cursor has up to 53 bits…
            HSCAN h -20 => ERR invalid cursor: a cursor has up to 53 bits…
            ZSCAN z 18446744073709551596 => ERR invalid cursor: a cursor has up to 53 bits…
            CLUSTER SLOTS => ERR This instance has cluster support disabled
            SYNC => ERR unknown command 'SYNC', with args beginning with: (Flotilla stores every write; `flotilla export`…
            HTTL h => ERR unknown command 'HTTL', with args beginning with: 'h' (Redis has this…
            COMMAND INFO object => [["object" -2 …
        "#);
    }

    #[test]
    fn a_cursor_that_lua_has_rounded_gets_a_hint_from_level_eight() {
        let mut tester = Tester::at(Level::SEVEN, Config::default());
        tester.check("SCAN 1.2345678901235e+15 => ERR invalid cursor");

        tester.raise(Level::EIGHT);
        tester.check(
            "SCAN 1.2345678901235e+15 => ERR invalid cursor: a cursor has up to 53 bits…
            HSCAN h 4294967296.0 => ERR invalid cursor: a cursor has up to 53 bits…
            SCAN next => ERR invalid cursor",
        );
    }

    #[test]
    fn a_command_and_an_option_hold_from_the_entry_that_raises_the_level() {
        let mut tester = Tester::at(Level::TWO, Config::default());
        tester.check(r#"
            ZADD z 1.5 ann => 1
            ZRANK z ann => 0
            ZINCRBY small 0.00001 ann => "1e-05"
            ZSCORE small ann => "1e-05"
            HSET h field value => 1
            HSCAN h 0 NOVALUES => ERR syntax error
            ZRANK z ann WITHSCORE => ERR wrong number of arguments for 'zrank' command
            SWAPDB 0 1 => ERR unknown command 'SWAPDB', with args beginning with: '0' '1' (Redis has this command, and Flotilla does not)
            EVAL 'SWAPDB 0 1' 0 => ERR unknown command 'SWAPDB'…
            EVAL 'ZRANK z ann WITHSCORE' 0 => ERR wrong number of arguments for 'zrank' command
            COMMAND INFO swapdb zrevrank => [nil ["zrevrank" 3 …
        "#);

        let count = tester.ask("COMMAND COUNT").to_string();
        assert_eq!(
            count,
            COMMANDS
                .iter()
                .filter(|row| row.level <= Level::TWO)
                .count()
                .to_string()
        );

        tester.raise(Level::THREE);
        tester.check(
            r#"
            ZRANK z ann WITHSCORE => [0 "1.5"]
            ZSCORE small ann => "0.00001"
            HSCAN h 0 NOVALUES MATCH f* => ["0" ["field"]]
            ZSCAN z 0 NOVALUES => ERR syntax error
            SWAPDB 0 1 => OK
            EVAL 'SWAPDB 0 1;ZRANK z ann WITHSCORE' 0 => [0 "1.5"]
            COMMAND INFO zrevrank => [["zrevrank" -3 …
        "#,
        );

        tester.raise(Level::TWO);
        assert_eq!(tester.cache.level(), Level::THREE);
    }
}
