//! The checks of applications in a scenario that anyone may have written or changed.
//!
//! Only the checks that hold under any delays and clocks run here. They stop once something else
//! may have changed the applications' keys, such as eviction or another client. Random runs rule
//! that out by their settings.

use super::discovery::is_sentinel_message;
use super::history::{HistoryEvent, Topic};
use super::{Applications, progress};
use flotilla_cache::RemovalReason;
use flotilla_replica::Event;
use flotilla_sim::{Action, Cause, SimEventKind, Step};
use std::sync::Arc;

/// The checks keep all traffic, so they end after so many commands, replies and messages.
const MAX_EVENTS: usize = 10_000;

/// The state of these checks. Cloning is cheap: the state is copied on the next write.
#[derive(Clone, Debug, Default)]
pub(crate) struct ScenarioApplications {
    checks: Option<Arc<Applications>>,
    events: usize,
    has_ended: bool,
}

/// Whether keys may change in a way that no application expects.
fn disturbs(step: &Step) -> bool {
    let is_other_client = |action: &Action| {
        action.operations() > 0 && !matches!(action, Action::RunApplication { .. })
    };
    matches!(&step.cause, Cause::Action(action) if is_other_client(action))
        || step.events.iter().any(|event| match &event.kind {
            SimEventKind::Replica(Event::KeysRemoved { removed, .. }) => removed
                .iter()
                .any(|removal| removal.why != RemovalReason::Expired),
            kind => matches!(kind, SimEventKind::ClusterRecreated { .. }),
        })
}

impl ScenarioApplications {
    pub(crate) fn ended() -> ScenarioApplications {
        ScenarioApplications {
            has_ended: true,
            ..ScenarioApplications::default()
        }
    }

    #[cfg(test)]
    pub(crate) fn is_judging(&self) -> bool {
        self.checks.is_some()
    }

    /// Checks a step, and describes the violation, if any. A violation ends the checks.
    pub(crate) fn observe(&mut self, step: &Step) -> Option<String> {
        if self.has_ended {
            return None;
        }
        self.events += step.traffic().count();
        let goes_on = if self.events > MAX_EVENTS || disturbs(step) {
            Ok(false)
        } else {
            self.judge(step)
        };
        if goes_on != Ok(true) {
            *self = ScenarioApplications::ended();
        }
        goes_on.err()
    }

    /// Returns whether later traffic can be judged.
    fn judge(&mut self, step: &Step) -> Result<bool, String> {
        for event in step.traffic().filter(|event| !is_sentinel_message(event)) {
            let checks = Arc::make_mut(self.checks.get_or_insert_default());
            // Skip scripted dialogues and ignore their verdicts, because the replies that they
            // expect depend on the settings.
            if checks.scripted_replies.judge(event, false).is_some() {
                continue;
            }
            for history_event in checks.history.add(step.time, event) {
                // Under WATCH, a stale read may be older than what WATCH has seen, so a correct
                // transaction could write a wrong value. That ends the checks.
                let watches_stale = matches!(history_event, HistoryEvent::Sent(op) if {
                    let op = &checks.history[op];
                    op.may_be_stale && matches!(op.topic, Topic::Accounts | Topic::Flags)
                });
                // An unexpected error also ends them without a violation, because a limit of the
                // scenario may have caused it.
                if watches_stale || progress::judge(&checks.history, &history_event, false).is_err()
                {
                    return Ok(false);
                }
                checks
                    .judge_data(&history_event)
                    .map_err(|(_, seen)| seen)?;
            }
        }
        Ok(true)
    }
}
