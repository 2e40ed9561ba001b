//! Captions for operators' changes to a machine or to the membership, and for how servers compare
//! their settings, calendars and digests.

use super::user_text::code;
use super::{Explanation, detail, list, sentence, story, truncate_words};
use flotilla_replica::{OrderRefusal, StopError};
use flotilla_sim::Place;
use flotilla_types::{ClusterId, Duration, Index, Level, NodeId};

const SOURCE: &str = "docs/operate/README.md";
const EXPIRY: &str = "docs/how/cache.md";
const SETTINGS: &str = "The log alone decides a result";
const CALENDAR: &str = "Log time follows the clocks of a majority";
const DIGESTS: &str = "Servers compare what they have applied";

const NEXT_START: &str = "It reads its settings when it starts.";

/// Explains that a server's calendar clock is now `offset` microseconds ahead, or behind if
/// negative.
pub(super) fn calendar_set(place: Place, offset: i64) -> Explanation {
    let by = Duration(offset.unsigned_abs());
    let how = match offset {
        0 => "right".into(),
        1.. => format!("{by} ahead"),
        _ => format!("{by} behind"),
    };
    let reason = "Its timers use another clock, and don't change.";
    story(
        "calendar-set",
        format!("{place}'s calendar clock is {how} now."),
        Some(reason.into()),
    )
}

pub(super) fn setting_edited(place: Place, name: &str, value: &str) -> Explanation {
    let table = if name.contains('.') { "" } else { "cache." };
    let caption = format!("An operator sets {table}{name} to {value} for {place}.");
    story("setting-edited", caption, Some(NEXT_START.into()))
}

pub(super) fn cluster_edited(place: Place, cluster: ClusterId, is_mistyped: bool) -> Explanation {
    let verb = if is_mistyped { "mistypes" } else { "corrects" };
    let caption = format!("An operator {verb} the cluster's id for {place}.");
    story(
        "setting-edited",
        caption,
        Some(format!("It is {cluster} now. {NEXT_START}")),
    )
}

pub(super) fn initialized(place: Place) -> Explanation {
    let reason = "It will vote at once, because it doesn't know that it has lost anything.";
    story(
        "initialized",
        format!("An operator tells {place} that it never ran."),
        Some(reason.into()),
    )
}

/// Describes a change of members: `add n4 and remove n3`.
pub(super) fn order(add: &[NodeId], remove: &[NodeId]) -> String {
    let parts = [("add", add), ("remove", remove)].into_iter();
    let parts = parts.filter(|(_, nodes)| !nodes.is_empty());
    Vec::from_iter(parts.map(|(verb, nodes)| format!("{verb} {}", list(nodes)))).join(", and ")
}

pub(super) fn server_added(
    place: Place,
    site: Option<&str>,
    replaces: Option<NodeId>,
) -> Explanation {
    let site = site.map_or(String::new(), |site| {
        format!(" in {}", truncate_words(site.into(), 2))
    });
    let (purpose, leaves) = match replaces {
        Some(node) => (
            format!(", to replace {node}"),
            format!(" Then {node} leaves the cluster."),
        ),
        None => Default::default(),
    };
    story(
        "order",
        format!("{place} starts{site} with an empty disk{purpose}."),
        Some(format!(
            "It joins as a learner, and gets its vote once it has caught up.{leaves}"
        )),
    )
}

pub(super) fn order_accepted(
    place: Place,
    add: &[NodeId],
    remove: &[NodeId],
    voters: &[NodeId],
) -> Explanation {
    let reason = format!(
        "It is to {}. The voters will be {}.",
        order(add, remove),
        list(voters)
    );
    story(
        "order",
        format!("{place} gets an operator's order to change the members."),
        Some(reason),
    )
}

pub(super) fn order_refused(place: Place, why: &OrderRefusal) -> Explanation {
    let caption = format!("{place} refuses an operator's order to change the members.");
    story("order-refused", caption, Some(sentence(why)))
}

pub(super) fn state_altered(place: Place, key: &str) -> Explanation {
    let key = code(key);
    let reason =
        format!("Its value of {key} now differs from the others'. No entry of the log says so.");
    story(
        "state-altered",
        format!("A bit flips in {place}'s memory."),
        Some(reason),
    )
}

pub(super) fn stopped(node: NodeId, error: &StopError) -> Explanation {
    let why = match error {
        StopError::OtherFounding { leader } => format!("{leader} leads a cluster that began anew"),
        StopError::SnapshotConflict { .. } => "the snapshot contradicts a committed entry".into(),
        StopError::OtherEntries { .. } => "it has committed other entries than a majority".into(),
        _ => "the servers differ, and no majority agrees".into(),
    };
    story(
        "differs",
        format!("{node} stops: {why}."),
        Some(sentence(error)),
    )
    .by(DIGESTS, SOURCE)
}

pub(super) fn first_raise(node: NodeId, from: Level, to: Level) -> Explanation {
    let reason = format!("Servers serve clients only from level {to} on. A majority is enough.");
    story(
        "level",
        format!("{node} raises the cluster from level {from} to {to}."),
        Some(reason),
    )
    .by(SETTINGS, SOURCE)
}

pub(super) fn level_reached(node: NodeId, level: Level, index: Index) -> Explanation {
    let reason = format!(
        "Entry {index} names this level. All servers apply later entries by its rules, and a server of an older release would stop here."
    );
    detail(
        "level",
        format!("{node} is at level {level}."),
        Some(reason),
    )
    .by(SETTINGS, SOURCE)
}

pub(super) fn setting_changed(node: NodeId, name: &str, value: &str) -> Explanation {
    let reason = "All servers change it at the same entry.";
    detail(
        "setting",
        format!("{node} sets cache.{name} to {value}."),
        Some(reason.into()),
    )
    .by(SETTINGS, SOURCE)
}

pub(super) fn setting_differs(node: NodeId, name: &str, own: &str, used: &str) -> Explanation {
    let caption = format!("{node} ignores its own value of cache.{name}.");
    let reason = format!("Its settings say {own}, and the cluster uses {used}.");
    story("setting-differs", caption, Some(reason)).by(SETTINGS, SOURCE)
}

pub(super) fn calendars_disagree(node: NodeId) -> Explanation {
    let caption = format!("{node} finds no majority of calendar clocks that agree.");
    story("calendar", caption, Some("Keys may expire late.".into())).by(CALENDAR, EXPIRY)
}

pub(super) fn log_time_ahead(node: NodeId, by: Duration) -> Explanation {
    let by = super::span(by);
    let caption = format!("{node} notes that the log's time is {by} ahead of the calendar.");
    let reason = "The log's time never goes back, and lifetimes still run down.";
    detail("calendar", caption, Some(reason.into())).by(CALENDAR, EXPIRY)
}

pub(super) fn late_transfer(node: NodeId, leader: NodeId) -> Explanation {
    let caption = format!("{node} ignores {leader}'s request to take over.");
    let reason = format!(
        "{node} has just stood still, so the request may be old. If {leader} still hands over, it asks again."
    );
    detail("transfer", caption, Some(reason))
}

pub(super) fn server_differs(node: NodeId, server: NodeId, index: Index) -> Explanation {
    let caption = format!("{node} finds that {server} differs from other servers.");
    let reason = format!("Their digests of everything up to entry {index} are not the same.");
    story("differs", caption, Some(reason)).by(DIGESTS, SOURCE)
}

pub(super) fn diverged(node: NodeId, index: Index) -> Explanation {
    let caption = format!("{node} sets its data aside and will take a snapshot from the leader.");
    let reason = format!("The entries up to {index} had other results here than on a majority.");
    story("differs", caption, Some(reason)).by(DIGESTS, SOURCE)
}
