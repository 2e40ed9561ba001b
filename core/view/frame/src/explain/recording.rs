//! Texts for what happens only in the recording of a real cluster.

use super::{Explanation, detail, span, story};
use flotilla_replica::monitoring::RoleKind;
use flotilla_replica::recording::{Missing, Observation};
use flotilla_sim::Place;
use flotilla_types::Duration;

pub(super) fn begins(place: Place) -> Explanation {
    story(
        "recording-begins",
        format!("{place}'s recording begins."),
        Some("The server was running already.".into()),
    )
}

pub(super) fn missing(place: Place) -> Explanation {
    story(
        "recording-missing",
        format!("{place}'s recording has a gap."),
        Some("The server may have run on.".into()),
    )
}

pub(super) fn ends() -> Explanation {
    story("recording-ends", "The recording ends.".into(), None)
}

pub(super) fn differs(place: Place, input: &str, release: &str) -> Explanation {
    let own = env!("CARGO_PKG_VERSION");
    let reason = format!(
        "The difference came with {input}. Release {release} recorded it, and this playground is release {own}."
    );
    story(
        "replay-differs",
        format!("The replay stops: {place} does something else than the real server."),
        Some(reason),
    )
}

/// Tells what a server was observed to do. The recording has no reason for it.
pub(super) fn observed(place: Place, observation: Observation) -> Explanation {
    match observation {
        Observation::Role { role, term } => {
            let (kind, does) = match role {
                RoleKind::Follower => ("follower", "is a follower"),
                RoleKind::PreCandidate => ("pre-candidate", "asks for pre-votes"),
                RoleKind::Candidate => ("candidate", "is a candidate"),
                RoleKind::Leader => ("leader", "leads"),
            };
            story(kind, format!("{place} {does} in term {term}."), None)
        }
        Observation::Committed { to } => detail(
            "commit-learned",
            format!("{place}'s log is committed up to entry {to}."),
            None,
        ),
        Observation::CacheStops { applied, missing } => {
            let what = match missing {
                Missing::Entry => "The next entry",
                Missing::Script => "What the next entry's script did",
            };
            story(
                "recording-missing",
                format!("{place}'s cache is known only up to entry {applied}."),
                Some(format!("{what} is not recorded.")),
            )
        }
        Observation::ShuttingDown => story(
            "shutting-down",
            format!("{place} is told to shut down."),
            None,
        ),
    }
}

pub(super) fn slow_sync(place: Place, took: Duration) -> Explanation {
    let reason = "Until then, it could acknowledge none of these entries.";
    story(
        "slow-sync",
        format!("{place}'s disk took {} to store a write.", span(took)),
        Some(reason.into()),
    )
}

pub(super) fn simulation_begins() -> Explanation {
    let reason =
        "Servers, disks and messages are as recorded. Clients send nothing until you tell them to.";
    story(
        "simulation-begins",
        "A simulation takes over from the recording.".into(),
        Some(reason.into()),
    )
}
