//! Texts for what happens only in the recording of a real cluster.

use super::{Explanation, span, story};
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
