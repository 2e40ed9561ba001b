//! Opens the scenario files of earlier releases.
//!
//! Every scenario runs with today's behavior. Its [`Origin`] decides only how strictly the file is
//! read, and what the notice says. A saved copy keeps its origin, so that it opens again.

use super::schema::{FieldError, Row, shorten};
use super::value::{Table, Value};
use super::{Action, Operation, Scenario, TimedAction, lints};
use crate::expect::Expectation;
use crate::network::message_name::MessageName;
use crate::world::World;
use crate::world::step::Step;
use core::{fmt, slice};
use flotilla_cache::PolicyKind;
use flotilla_redis::{Run, ServerCommand, find, split_line};
use flotilla_types::{Level, SmallSet, words};

/// The releases that a file can name, oldest first. Those before 0.3.0 named none.
const RELEASES: [&str; 10] = [
    "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0", "0.12.0",
];

/// The most actions or expectations that one sentence of a notice lists.
const MAX_LISTED: usize = 3;

/// The release that made a scenario. It never changes how servers behave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Origin(usize);

impl Origin {
    /// This release.
    pub const CURRENT: Origin = Origin(RELEASES.len() - 1);
    /// Release 0.3.0 or an earlier one. Their files can't be told apart.
    const OLDEST: Origin = Origin(0);
    /// Release 0.5.0.
    const FIRST_STRICT: Origin = Origin(2);

    /// Reads the field `release`. Without it, a level that no cluster runs at any more stands for
    /// the release that introduced it, and any other level for this release.
    pub(super) fn read(file: Row<'_>, level: Level) -> Result<Origin, FieldError> {
        let Some(given) = file.field::<Option<String>>("release", Some(None))? else {
            if level >= Level::OLDEST {
                return Ok(Origin::CURRENT);
            }
            // Release 0.N.0 introduced level N.
            return Ok(Origin(level.number().saturating_sub(3).into()));
        };

        let known = RELEASES.iter().position(|name| *name == given);
        known.map(Origin).ok_or_else(|| {
            let given = shorten(&given);
            let known = words::list(RELEASES);
            let message = format!(
                "`release` is \"{given}\", but this build knows {known}: a later one needs a \
                 newer Flotilla"
            );
            FieldError::new("release", message)
        })
    }

    /// Returns the value of `release` in a file, such as `0.4.0`.
    #[must_use]
    pub fn name(self) -> &'static str {
        RELEASES[self.0]
    }

    #[must_use]
    pub fn is_current(self) -> bool {
        self == Origin::CURRENT
    }

    /// Tells whether the release accepted values that do nothing, any delay of the model service,
    /// and a broken story or exercise in a file that was only run. They get warnings.
    pub(super) fn is_lenient(self) -> bool {
        self < Origin::FIRST_STRICT
    }

    /// Tells whether the release lacked the invariant on Redis replies, so that its files can't
    /// list that one in `expect.broken`.
    #[must_use]
    pub fn predates_reply_invariant(self) -> bool {
        self == Origin::OLDEST
    }
}

/// Names the release for a sentence: `0.4.0`, or `0.3.0 or earlier`.
impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())?;
        if *self == Origin::OLDEST {
            f.write_str(" or earlier")?;
        }
        Ok(())
    }
}

/// Tells whether an exercise allows the action `send` or `close` by the name that release 0.2.0 had
/// for it. `has` tells whether the exercise lists a name.
pub(super) fn is_allowed_by_former_name(action: &Action, has: impl Fn(&str) -> bool) -> bool {
    match action {
        Action::Send { lines, .. } => lines.iter().all(|line| has(verb_of_line(line))),
        Action::Close { .. } => has("send") || has("redis"),
        _ => false,
    }
}

/// Returns the action that does the same as a command line, without a connection.
fn verb_of_line(line: &str) -> &'static str {
    use ServerCommand::{Config, Discard, Exec, Multi, Unwatch, Watch};
    let words = split_line(line.to_ascii_lowercase().as_bytes()).unwrap_or_default();
    let row = words.first().and_then(|_| find(&words).ok());
    match row.map(|row| row.run) {
        Some(Run::Server(Multi | Exec | Discard)) => "batch",
        Some(Run::Server(Watch | Unwatch)) => "watch",
        Some(Run::Server(Config)) if words[1..] == ["set", "level", "2"] => "raise_level",
        Some(Run::Server(Config)) => "set_setting",
        _ => "redis",
    }
}

/// Returns a setting as one text. Earlier releases wrote delays as tables.
pub(super) fn setting_text(value: &Value) -> String {
    let part = |value: Option<&Value>| value.and_then(Value::as_str).unwrap_or("?").to_owned();
    if let Some(range) = value.get("uniform").and_then(Value::as_array) {
        format!("{} to {}", part(range.first()), part(range.get(1)))
    } else if let Some(tail) = value.get("long_tail") {
        let [min, median, p99] = ["min", "median", "p99"].map(|name| part(tail.get(name)));
        format!("{min}, median {median}, 99th percentile {p99}")
    } else {
        value.get("constant").unwrap_or(value).text()
    }
}

/// Replaces two policies of earlier releases with S3-FIFO. Returns a sentence for each.
pub(super) fn replace_removed_policies(file: &mut Table) -> SmallSet<String> {
    let mut sentences = SmallSet::new();
    for value in file.values_mut() {
        let rows = match value {
            Value::Array(rows) => &mut rows[..],
            table => slice::from_mut(table),
        };
        for row in rows {
            if let Value::Table(row) = row
                && let Some(policy) = row.get_mut("policy")
                && let Some(name @ ("sieve" | "w-tiny-lfu")) = policy.as_str()
            {
                let successor = PolicyKind::S3Fifo.name();
                sentences.insert(format!(
                    "Flotilla no longer has the eviction policy {name}: this scenario uses \
                     {successor}."
                ));
                *policy = successor.into();
            }
        }
    }
    sentences
}

/// Writes the notice of a scenario whose file asks for `file_level`. `replaced` has the sentences
/// of [`replace_removed_policies`].
pub(super) fn notice(scenario: &Scenario, file_level: Level, replaced: SmallSet<String>) -> String {
    let origin = scenario.origin;
    let level = scenario.server.level;
    let is_raised = file_level < level;
    let mut sentences = Vec::new();

    if !origin.is_current() {
        sentences.push(format!(
            "This scenario was made with Flotilla {origin}. It runs on today's servers, so its \
             timing may differ."
        ));
    }
    if is_raised {
        sentences.push(format!(
            "Its cluster starts at feature level {level} instead of {file_level}."
        ));
    }
    sentences.extend(replaced);

    let actions_where = |applies: fn(&Action) -> bool| {
        let actions = scenario.actions.iter();
        listed(
            actions
                .filter(|timed| applies(&timed.action))
                .map(lints::name),
        )
    };
    if (is_raised || !origin.is_current())
        && let Some(raises) = actions_where(raises_to_old_level)
    {
        sentences.push(format!(
            "The level is high enough already, so there is nothing to raise for {raises}."
        ));
    }
    if !origin.is_current()
        && let Some(numbered) = actions_where(has_message_id)
    {
        sentences.push(format!(
            "The message number may now name another message in {numbered}."
        ));
    }
    sentences.join(" ")
}

fn has_message_id(action: &Action) -> bool {
    matches!(action.message(), Some(MessageName::Id(_)))
}

/// Tells whether an action raises the cluster to a level that every cluster starts with.
fn raises_to_old_level(action: &Action) -> bool {
    let is_old = |level: &str| {
        let level = level.trim().parse().ok().and_then(Level::new);
        level.is_some_and(|level| level <= Level::OLDEST)
    };
    let sets_old_level = |line: &String| {
        let words = split_line(line.to_ascii_lowercase().as_bytes()).unwrap_or_default();
        let words = Vec::from_iter(words.iter().filter_map(|word| str::from_utf8(word).ok()));
        matches!(words[..], ["config", "set", "level", level] if is_old(level))
    };

    match action {
        Action::Ask { operation, .. } => match operation {
            Operation::RaiseLevel {} => true,
            Operation::SetSetting { name, value } => name == "level" && is_old(value),
            _ => false,
        },
        Action::Send { lines, .. } => lines.iter().any(sets_old_level),
        _ => false,
    }
}

/// Lists the first few items, and counts the others. Returns `None` if there are none.
fn listed(items: impl Iterator<Item = String>) -> Option<String> {
    let mut items = Vec::from_iter(items);
    if items.len() > MAX_LISTED + 1 {
        let others = items.drain(MAX_LISTED..).count();
        items.push(format!("{others} more"));
    }
    (!items.is_empty()).then(|| words::list(items))
}

impl Scenario {
    /// Returns [`Scenario::notice`], followed by what only a run shows: the actions that were
    /// refused, and the expectations that are not met. Adds nothing for a scenario of this release.
    /// It doesn't blame this release for either, because the file may have had them all along.
    ///
    /// [`World::refused_action`] finds the actions. Pass `expectations` only after the run.
    #[must_use]
    pub fn notice_after_run(
        &self,
        refused: &[TimedAction],
        expectations: &[Expectation],
    ) -> String {
        if self.origin.is_current() {
            return self.notice.clone();
        }

        let refused = listed(refused.iter().map(lints::name));
        let refused = refused.map(|actions| format!("The simulator refuses {actions}."));
        let unmet = expectations.iter().filter(|expectation| !expectation.met);
        let unmet = listed(unmet.map(|unmet| format!("{} (found: {})", unmet.what, unmet.found)));
        let unmet = unmet.map(|unmet| format!("Expected, but not met: {unmet}."));

        let sentences = [self.notice.clone()]
            .into_iter()
            .chain(refused)
            .chain(unmet);
        Vec::from_iter(sentences).join(" ").trim().into()
    }
}

impl World {
    /// Returns the scenario's action that `step`, the latest one, has refused.
    #[must_use]
    pub fn refused_action(&self, step: &Step) -> Option<&TimedAction> {
        step.refusal()?;
        let index = self.actions_done().checked_sub(1)?;
        self.scenario().actions.get(index)
    }
}

#[cfg(test)]
mod tests;
