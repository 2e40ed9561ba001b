//! Links with a limited bandwidth, and what leaders do about them, in words.

use super::world::{a_message, name};
use super::{Explanation, detail, list, sentence, size, span, story, trace, truncate_words};
use flotilla_replica::MAX_UNSENT;
use flotilla_sim::{Address, LinkLimits, MessageId, MessageKind, Place, Route, STALL_LASTS};
use flotilla_types::{Duration, NodeId, Position};

/// Names a route: `link between n1 and n2`.
pub(super) fn route_name(route: &Route, is_one_way: bool) -> String {
    let (kind, from, to) = match route {
        Route::Link(from, to) => ("link", from.to_string(), to.to_string()),
        Route::Connection(from, to) => (
            "connection",
            truncate_words(from.clone(), 2),
            truncate_words(to.clone(), 2),
        ),
    };
    if is_one_way {
        format!("{kind} from {from} to {to}")
    } else {
        format!("{kind} between {from} and {to}")
    }
}

pub(super) fn changed(route: &Route, limits: &LinkLimits, is_one_way: bool) -> Explanation {
    let name = route_name(route, is_one_way);
    let parts = [
        limits
            .latency
            .as_ref()
            .map(|latency| format!("a delay of {latency}")),
        limits
            .bandwidth
            .map(|bandwidth| format!("a bandwidth of {bandwidth}")),
        limits
            .loss_ppm
            .map(|ppm| format!("{}% message loss", f64::from(ppm) / 10_000.0)),
    ];
    if parts.iter().all(Option::is_none) {
        return story(
            "link-changed",
            format!("The {name} is as usual again."),
            None,
        );
    }

    let waits = match (limits.bandwidth, route) {
        (None, _) => "",
        (Some(_), Route::Link(..)) => " What doesn't fit waits, in order.",
        (Some(_), Route::Connection(..)) => {
            " All links between these sites share it. What doesn't fit waits, in order."
        }
    };
    let reason = format!("It has {}.{waits}", list(parts.into_iter().flatten()));
    story("link-changed", format!("The {name} changes."), Some(reason))
}

/// Explains that a site, such as a data center, now consists of `nodes`. Its name is cut to two
/// words to fit the caption.
pub(super) fn site_changed(name: &str, nodes: &[NodeId]) -> Explanation {
    let name = truncate_words(name.into(), 2);
    let caption = match nodes {
        [] => format!("The site {name} is gone."),
        _ => format!("{name} now has {}.", list(nodes)),
    };
    story("link-changed", caption, None)
}

pub(super) fn queued(message: MessageId, bytes: u64, wait: Duration) -> Explanation {
    let caption = format!("Message {message} waits {} for its link.", span(wait));
    let reason = format!(
        "Earlier messages use the whole bandwidth. It has {}.",
        size(bytes)
    );
    trace("link-busy", caption, Some(reason))
}

pub(super) fn queue_full(place: Place, kind: MessageKind, to: Address, unsent: u64) -> Explanation {
    let from = name(place);
    let to = name(to.into());
    let reason = format!(
        "{} wait for that link already, and the limit is {}.",
        size(unsent),
        size(MAX_UNSENT)
    );
    detail(
        "link-full",
        sentence(format!("{from} drops {} to {to}", a_message(kind))),
        Some(reason),
    )
}

pub(super) fn messages_limited(
    place: Place,
    to: Option<NodeId>,
    bytes: Option<u64>,
) -> Explanation {
    let links = match to {
        Some(to) => format!("The link between {place} and {to} passes"),
        None => format!("{place}'s links pass"),
    };
    let Some(bytes) = bytes else {
        return story(
            "link-changed",
            format!("{links} messages of any size again."),
            None,
        );
    };
    let reason =
        "As with a wrong MTU, heartbeats pass, and a larger message stalls its connection.";
    story(
        "link-changed",
        format!("{links} only messages up to {}.", size(bytes)),
        Some(reason.into()),
    )
}

pub(super) fn stalled(
    place: Place,
    kind: MessageKind,
    to: NodeId,
    bytes: u64,
    limit: u64,
) -> Explanation {
    let caption = sentence(format!(
        "{} from {place} to {to} is too large and gets stuck",
        a_message(kind)
    ));
    let reason = format!(
        "It has {}, and the link passes only {}. TCP keeps the order, so nothing behind it arrives. The connection is replaced after {}.",
        size(bytes),
        size(limit),
        span(STALL_LASTS)
    );
    story("message-stuck", caption, Some(reason))
}

pub(super) fn stuck(place: Place, kind: MessageKind, to: NodeId) -> Explanation {
    let caption = sentence(format!("{} from {place} to {to} is stuck", a_message(kind)));
    let reason = "It waits behind a message that is too large for the link.";
    trace("message-stuck", caption, Some(reason.into()))
}

pub(super) fn stalled_closed(place: Place, to: NodeId) -> Explanation {
    let caption = format!("The stalled connection from {place} to {to} is closed.");
    let reason = "All that was stuck in it is lost. A new connection works until a message is too large again.";
    detail("link-changed", caption, Some(reason.into()))
}

const SOURCE: &str = "docs/how/catch-up.md";

pub(super) fn overtakes(place: Place, message: MessageId) -> Explanation {
    let caption = format!("{place} sends heartbeat {message} over a second connection.");
    let reason =
        "On the first one it would wait behind entries, and the follower would start an election.";
    trace("heartbeat-overtakes", caption, Some(reason.into())).by("Flow control", SOURCE)
}

pub(super) fn window_shrunk(
    node: NodeId,
    follower: NodeId,
    bytes: u64,
    round_trip: Duration,
    shortest: Duration,
) -> Explanation {
    let caption = format!("{node} sends {follower} less at once: messages wait on the way.");
    let reason = format!(
        "A heartbeat's answer took {} instead of {}. At most {} may be in flight now.",
        span(round_trip),
        span(shortest),
        size(bytes)
    );
    detail("window-shrunk", caption, Some(reason)).by("Flow control", SOURCE)
}

pub(super) fn pieces_lost(node: NodeId, follower: NodeId, sent: u64, received: u64) -> Explanation {
    let caption = format!("{node} sends {follower} the missing part of the snapshot again.");
    let reason = format!(
        "{follower} answered a heartbeat that followed {sent} bytes, and has only {received} of them."
    );
    detail("snapshot-resent", caption, Some(reason)).by("Flow control", SOURCE)
}

pub(super) fn snapshot_continues(
    node: NodeId,
    follower: NodeId,
    covers: Position,
    received: u64,
    bytes: u64,
) -> Explanation {
    let caption = format!("{node} goes on sending {follower} its previous snapshot.");
    let reason = format!(
        "{follower} has {} of {} already. {node} keeps the entries after entry {} for it.",
        size(received),
        size(bytes),
        covers.index
    );
    detail("snapshot-continues", caption, Some(reason)).by("Flow control", SOURCE)
}
