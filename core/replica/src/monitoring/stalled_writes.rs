//! Measures for how long writes have waited without any success.
//!
//! For leadership and readiness, bytes that move are progress, however long they take. Clients gain
//! nothing from those bytes, so here only results count. This decides an alert, and nothing else.

use super::health::{ClientWrites, LONGEST_GAP};
use crate::server::Replica;
use crate::telemetry::alert_table::{Alert, STALLED_WRITES_SECONDS};
use flotilla_types::Duration;

#[derive(Clone, Debug, Default)]
pub(super) struct StalledWrites {
    of_clients: Option<Stall>,
    /// The writes in a leader's log, which hold up later ones even if their clients have given up.
    in_log: Option<Stall>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Stall {
    /// The count of successes when it began.
    successes: u64,
    /// The time from the first to the latest update that saw writes wait.
    lasting: Duration,
    /// The time since that latest update.
    gap: Duration,
}

impl StalledWrites {
    /// Looks at the writes, `span` after the last update.
    pub(super) fn update(&mut self, replica: &Replica, span: Duration, writes: ClientWrites) {
        advance(
            &mut self.of_clients,
            span,
            writes.are_waiting,
            writes.answered,
        );
        let has_proposals = replica.proposals().len() > 0;
        advance(
            &mut self.in_log,
            span,
            has_proposals,
            replica.applied().index.0,
        );
    }

    pub(super) fn alert(&self) -> Option<Alert> {
        let stalls = self.of_clients.iter().chain(&self.in_log);
        let lasting = stalls.map(|stall| stall.lasting).max()?;
        if lasting < Duration::secs(STALLED_WRITES_SECONDS) {
            return None;
        }
        Some(Alert::WritesStalled { lasting })
    }
}

/// Begins or prolongs a stall while writes wait. A success or a long gap ends it.
fn advance(stall: &mut Option<Stall>, span: Duration, are_waiting: bool, successes: u64) {
    stall.take_if(|stall| stall.successes != successes || stall.gap >= LONGEST_GAP);
    match stall {
        Some(stall) if are_waiting => {
            stall.lasting = stall.lasting + std::mem::take(&mut stall.gap) + span;
        }
        Some(stall) => stall.gap = stall.gap + span,
        None if are_waiting => {
            *stall = Some(Stall {
                successes,
                ..Stall::default()
            });
        }
        None => {}
    }
}
