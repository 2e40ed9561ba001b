//! Lists the steps of one command, in the few words of a row: `n1 commits it`.

use super::StepSelector;
use super::fact::{Fact, Interest};
use super::fates::Interrupted;
use super::step_list::ChosenStep;
use flotilla_frame::commands::Seen;
use flotilla_frame::explain::list;
use flotilla_types::{Index, Instant};

#[derive(Debug)]
pub struct CommandStages {
    selector: StepSelector,
    command: Interrupted,
    until: Instant,
}

impl CommandStages {
    /// `selector` must stand before the command's action, and follow only that, as the reader's.
    #[must_use]
    pub fn new(selector: StepSelector, command: Interrupted, until: Instant) -> CommandStages {
        CommandStages {
            selector,
            command,
            until,
        }
    }

    /// Reads at most `moments` moments. Returns the time and the name of each step, once the
    /// command has ended or `until` has come.
    pub fn look_ahead(&mut self, moments: u64) -> Option<Vec<(Instant, String)>> {
        let mut reads = 0..moments;
        let is_done = reads.any(|_| self.has_ended() || !self.selector.read(self.until));
        if !is_done {
            return None;
        }

        let mut entries = Vec::new();
        let steps = self.selector.steps.all().iter();
        let named = steps.filter_map(|step| Some((step.id.time, name(step, &mut entries)?)));
        let mut stages = Vec::from_iter(named);
        stages.dedup_by_key(|(time, _)| *time);
        Some(stages)
    }

    fn has_ended(&self) -> bool {
        let latest = &self.selector.replay.observer().latest_commands;
        let command = latest.find(self.command.request.client, self.command.send);
        command.is_some_and(|command| command.seen != Seen::Nothing)
    }
}

/// Names a step, if it is one of the reader's command. `entries` collects that command's entries.
fn name(step: &ChosenStep, entries: &mut Vec<Index>) -> Option<String> {
    let claims = step.claims();
    let accepted = claims.iter().filter_map(|claim| match claim.fact {
        Fact::Accepts {
            follower,
            entries: own,
            ..
        } if entries.contains(&own.last) => Some(follower),
        _ => None,
    });
    let mut followers = Vec::from_iter(accepted);
    followers.sort_unstable();
    if !followers.is_empty() {
        let verb = if followers.len() == 1 {
            "accepts"
        } else {
            "accept"
        };
        return Some(format!("{} {verb} it", list(followers)));
    }

    let mut facts = [&step.draft.headline]
        .into_iter()
        .chain(&step.draft.mentions);
    facts.find_map(|fact| {
        let (request, name) = match fact {
            Fact::Sends(request) => (request, format!("{} sends it", request.client)),
            Fact::Blocks(request) => (request, format!("{} finds no element", request.client)),
            Fact::Retries {
                request, message, ..
            } => (request, format!("it is tried again at {}", message.to)),
            Fact::Appends {
                leader,
                request,
                entry,
                ..
            } => {
                entries.push(entry.index);
                (request, format!("{leader} adds and sends it"))
            }
            Fact::Commits {
                leader, request, ..
            } => (request, format!("{leader} commits it")),
            Fact::GetsAnswer { request, .. } => {
                (request, format!("{} gets its reply", request.client))
            }

            // These are told only of the reader's request.
            Fact::IsConnected { client, server } => {
                return Some(format!("{client} connects to {server}"));
            }
            Fact::GetsSession { .. } => return Some("a session is opened".into()),
            Fact::ConfirmsRead { leader, .. } => return Some(format!("{leader} asks a majority")),
            Fact::ReadsCache { server, .. } => return Some(format!("{server} reads its cache")),
            _ => return None,
        };
        (request.interest == Interest::Own).then_some(name)
    })
}
