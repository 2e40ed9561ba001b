//! The level that each command, operation and query needs. A cluster below it refuses the request.

use super::PolicyKind;
use crate::{Command, Expiry, Operation, Query, level_needed};
use flotilla_types::Level;

impl Command {
    /// Returns the lowest level whose servers all know the command.
    #[must_use]
    pub fn level(&self) -> Level {
        match self {
            Command::Apply(apply) => apply.operation.level(),
            Command::Found(founding) => founding.level,
            Command::Restarted(_) | Command::Ahead(_) | Command::SetParameters(_) => Level::TWO,
            Command::Compare => Level::THREE,
            Command::Configure(change) if change.policy.is_some_and(PolicyKind::refuses) => {
                Level::TWO
            }
            _ => Level::ONE,
        }
    }
}

impl Operation {
    /// Returns the lowest level whose servers can all decode the operation, and know its settings.
    /// The table of Redis commands may demand a higher one.
    #[must_use]
    pub fn level(&self) -> Level {
        match self {
            Operation::Batch(all) | Operation::Series(all) => all
                .iter()
                .map(Operation::level)
                .fold(Level::ONE, Level::max),
            Operation::Read(query) => query.level(),
            // The settings of level 3 don't count, because level 2 refuses them in the log.
            Operation::Configure(changes) => {
                let needed = changes.iter().filter_map(|(name, _)| level_needed(name));
                needed
                    .filter(|level| *level > Level::THREE)
                    .max()
                    .unwrap_or(Level::TWO)
            }
            Operation::Redis(_)
            | Operation::Unchanged { .. }
            | Operation::Subscriptions(_)
            | Operation::ExpireAt { .. }
            | Operation::RaiseLevel(_)
            | Operation::PutWhen {
                expiry: Expiry::At(_),
                ..
            } => Level::TWO,
            _ => Level::ONE,
        }
    }
}

impl Query {
    /// Returns the lowest level whose servers all know the query.
    #[must_use]
    pub fn level(&self) -> Level {
        match self {
            Query::Redis(_)
            | Query::Copies(_)
            | Query::Watch { .. }
            | Query::Expiry { .. }
            | Query::Settings => Level::TWO,
            _ => Level::ONE,
        }
    }
}
