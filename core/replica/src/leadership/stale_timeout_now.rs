//! Recognizes a leader's request to take over (TimeoutNow) that may be outdated.
//!
//! A request to take over may have waited while this server stood still, and the leader may have
//! given up since. An election would then depose it for nothing. A leader that still transfers
//! leadership repeats its request with each heartbeat.

use crate::shared::Shared;
use flotilla_raft::{ClockJump, Event};
use flotilla_types::Instant;

/// Whether the messages that arrive now may have waited during a standstill. `earlier_jump` is
/// the latest jump of the clock before this step, with its time.
pub(crate) fn may_transfer_be_late(
    shared: &Shared,
    earlier_jump: Option<(Instant, ClockJump)>,
    now: Instant,
) -> bool {
    let in_this_step = shared.output.events.iter().find_map(|event| match event {
        Event::ClockJumped { jump } => Some((now, *jump)),
        _ => None,
    });
    let jump = in_this_step.or(earlier_jump);
    matches!(jump, Some((at, ClockJump::Forward { .. }))
            if now.since(at) < shared.config.raft.election_timeout_min)
}
