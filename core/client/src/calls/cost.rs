//! What a server can tell about the cost of a write before it sends it.

use flotilla_cache::Operation;
use flotilla_redis::{Flag, find};

/// Tells whether the operation may have a large reply or need much work, however small it is.
///
/// That is assumed for all commands without [`Flag::Plain`], except a `SET` without `GET`.
pub(super) fn has_unknown_cost(operation: &Operation) -> bool {
    match operation {
        Operation::Batch(all) => all.iter().any(has_unknown_cost),
        Operation::Redis(command) => match &command.words[..] {
            [name, _key, _value, options @ ..] if name.eq_ignore_ascii_case(b"SET") => {
                options.iter().any(|it| it.eq_ignore_ascii_case(b"GET"))
            }
            [] => false,
            words => !find(words).is_ok_and(|row| row.flags.contains(&Flag::Plain)),
        },
        Operation::Read(_) | Operation::Series(_) => true,
        // The cache's other typed operations each change one key or setting.
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::{Operation, has_unknown_cost};
    use crate::testing::command;

    #[test]
    fn a_cost_is_known_only_if_the_request_shows_it() {
        let of = |line| Operation::Redis(command(line));
        for line in ["SET get get EX 1", "rpush list a"] {
            assert!(!has_unknown_cost(&of(line)), "{line}");
        }
        for line in ["SET k v NX get", "LPOP list", "EVAL s 0", "GET k"] {
            let transaction = Operation::Batch(vec![of("INCR n"), of(line)]);
            assert!(has_unknown_cost(&transaction), "{line}");
        }
    }
}
