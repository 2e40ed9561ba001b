//! The actions of a run as marks on the timeline: each can be removed, or moved to another time.

use super::Session;
use bytes::Bytes;
use flotilla_frame::explain::actions;
use flotilla_frame::explain::user_text::unmark;
use flotilla_frame::model::ActionView;
use flotilla_redis::{Run, ServerCommand, find, split_line};
use flotilla_sim::{Action, Branch, Operation, TimedAction};
use flotilla_types::{ConfigError, Instant};
use std::ops::Range;

impl Session {
    /// Marks actions of a run that was just opened as the visitor's, so that they can be taken
    /// back. `numbers` count the scenario's actions from 1, in the order in which the visitor did
    /// them.
    ///
    /// # Errors
    /// A number is repeated, or names no action.
    pub fn restore_by_hand(&mut self, numbers: &[usize]) -> Result<(), ConfigError> {
        self.timeline.restore_by_hand(numbers)?;
        self.changes += 1;
        Ok(())
    }

    /// Describes the actions at these positions of the current branch.
    pub(super) fn actions(&self, positions: Range<usize>) -> Vec<ActionView> {
        let branch = self.timeline.branch();
        let listed = branch.actions().skip(positions.start).zip(positions);
        let views = listed.map(|((id, timed), position)| {
            let by_hand = self.timeline.is_by_hand(position + 1);
            let words = if by_hand {
                words_of(&timed.action)
            } else {
                Vec::new()
            };
            let mut sentence = actions::marked_sentence(&timed.action);
            let (place, marker) = actions::place_and_marker(&timed.action);
            ActionView {
                id,
                time: timed.at.0,
                label: actions::label(&timed.action),
                marked: unmark([&mut sentence]),
                sentence,
                by_hand,
                action: by_hand.then(|| timed.action.clone()),
                is_read: by_hand && is_read(&timed.action, &words),
                words: words
                    .iter()
                    .map(|word| String::from_utf8_lossy(word).into())
                    .collect(),
                place: place.to_string(),
                marker,
            }
        });
        views.collect()
    }

    /// Removes an action, whether it was done by hand or by the scenario. The former history is
    /// kept as a branch, and its name is returned.
    ///
    /// Nothing is simulated here. If the moment shown is after the change, it becomes the last one
    /// before it. To see the former moment as it is now, call [`Session::run_until`] with its time.
    ///
    /// # Errors
    /// The current branch has no action with this id, or it adds a server that a later one names.
    pub fn remove_action(&mut self, id: u32) -> Result<String, ConfigError> {
        self.check_own(id)?;
        let mut branch = self.timeline.branch();
        let TimedAction { at, action } = branch.remove(id)?;
        check_servers(&branch)?;
        let name = format!("Removed: {}", actions::label(&action));
        Ok(self.change_to(&branch, at, &name))
    }

    /// Continues with an action at another time; otherwise like [`Session::remove_action`]. Returns
    /// `None` if the action is already there.
    ///
    /// # Errors
    /// The current branch has no action with this id, or the time is beyond the longest run.
    pub fn move_action(&mut self, id: u32, time: Instant) -> Result<Option<String>, ConfigError> {
        self.check_own(id)?;
        let mut branch = self.timeline.branch();
        let TimedAction { at, action } = branch.remove(id)?;
        if at == time {
            return Ok(None);
        }
        self.check_allowed(time, &action)?;
        let name = format!("Moved: {}", actions::label(&action));
        branch.put_back(id, TimedAction { at: time, action })?;
        check_servers(&branch)?;
        Ok(Some(self.change_to(&branch, at.min(time), &name)))
    }
}

/// Returns the words of the one Redis command that an action sends, or else none.
fn words_of(action: &Action) -> Vec<Bytes> {
    match action {
        Action::Ask { operation, .. } => match operation.clone().sent() {
            Operation::Redis { command, .. } => command.words().to_vec(),
            _ => Vec::new(),
        },
        Action::Send { lines, .. } if lines.len() == 1 => {
            split_line(lines[0].as_bytes()).unwrap_or_default()
        }
        _ => Vec::new(),
    }
}

fn is_read(action: &Action, words: &[Bytes]) -> bool {
    match action {
        Action::Read { .. } => true,
        Action::Ask { operation, .. } if words.is_empty() => !operation.writes(),
        _ if words.is_empty() => false,
        // A mistyped command changes nothing either.
        _ => find(words).ok().is_none_or(|row| {
            matches!(
                row.run,
                Run::Read(_) | Run::Alone(_) | Run::Server(ServerCommand::Info)
            )
        }),
    }
}

/// Fails if an action names a server before that server is added.
fn check_servers(branch: &Branch) -> Result<(), ConfigError> {
    branch
        .scenario()
        .premature_action()
        .map_or(Ok(()), |timed| {
            let action = format!("the action \"{}\"", actions::label(&timed.action));
            Err(ConfigError::new(
                &action,
                "on a server that would not exist yet",
                "removed or moved first",
            ))
        })
}

#[cfg(test)]
mod tests;
