//! The session's methods for showing logs and recoveries, and for playing until a recovery, a
//! message or a reply.

use super::Session;
use flotilla_frame::frame::recovery;
use flotilla_frame::model::LogsView;
use flotilla_replica::ClientId;
use flotilla_sim::Step;
use flotilla_types::{ConfigError, InjectedBug, Instant};
use serde::Deserialize;

/// The conditions on which playback stops early.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
#[doc(alias = "breakpoints")]
pub struct Stops {
    /// A message is in flight.
    pub message: bool,
    /// A recovery quarantines something, holds the vote or is refused.
    pub recovery: bool,
    /// The recovery of this server is over.
    #[cfg_attr(feature = "typescript", tsify(optional))]
    pub caught_up: Option<u32>,
    /// This client gets the reply to a Redis command, or something else changes at its prompt.
    #[cfg_attr(feature = "typescript", tsify(optional))]
    pub reply: Option<u32>,
}

impl Session {
    /// Returns the rows of the log strip and the recoveries, at the moment shown.
    pub fn logs(&mut self) -> LogsView {
        let mut view = self.logs.view(self.timeline.world());
        // A recovery says which checks an injected bug has skipped, which a student must find out.
        if self.hides_bug() {
            view.servers
                .iter_mut()
                .for_each(|server| server.recovery = None);
        } else {
            view.key_recoveries.clone_from(&self.log.key_recoveries);
        }
        view
    }

    /// Like [`Session::run_until`], but also stops, and returns true, once one of `stops` is met.
    pub fn run_until_stop(&mut self, time: Instant, stops: Stops, max_steps: u64) -> bool {
        if stops == Stops::default() {
            return self.run_until(time, max_steps);
        }

        for _ in 0..max_steps {
            if stops.message && self.has_message_in_flight() {
                return true;
            }
            let has_arrived = self.skip_to_if_no_event(time);
            if has_arrived {
                return true;
            }
            let Some(step) = self.next_step() else {
                return true;
            };
            if self.stops_after(&step, stops) {
                return true;
            }
        }
        false
    }

    fn has_message_in_flight(&self) -> bool {
        self.timeline.world().network().in_flight().next().is_some()
    }

    /// Tells whether the step just taken meets one of the conditions about replies and recoveries.
    fn stops_after(&mut self, step: &Step, stops: Stops) -> bool {
        if let Some(client) = stops.reply
            && self.is_reply(ClientId(client), step)
        {
            return true;
        }
        if stops.recovery && recovery::key_server(self.timeline.world(), step).is_some() {
            return true;
        }
        stops
            .caught_up
            .is_some_and(|server| self.is_recovery_over(server))
    }

    /// Tells whether a server's recovery is over, or it has none.
    fn is_recovery_over(&mut self, server: u32) -> bool {
        let mut nodes = self.timeline.world().nodes().iter();
        let Some(node) = nodes.find(|node| node.id().0 == server) else {
            return true;
        };
        let Some(recovery) = self.logs.recovery(node) else {
            return true;
        };
        recovery.is_over(node)
    }

    /// Switches to a branch with or without the injected bug by which servers trust a snapshot
    /// unchecked. The branch differs from time 0 on; otherwise this is like
    /// [`Session::remove_action`].
    ///
    /// # Errors
    /// This build has no injected bugs.
    pub fn trust_snapshots(&mut self, trust: bool) -> Result<String, ConfigError> {
        let bug = InjectedBug::RecoveryIgnoresIdentity;
        let enabled = self.timeline.world().scenario().mutants.bugs();
        let bugs = enabled
            .filter(|other| *other != bug)
            .chain(trust.then_some(bug));
        let name = if trust {
            "Trusts the snapshot"
        } else {
            "Checks the snapshot"
        };
        self.branch_with_bugs(bugs.map(InjectedBug::name), name)
    }
}

#[cfg(test)]
mod tests;
