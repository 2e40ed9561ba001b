//! Changes of members and leadership transfers in words.

use super::{Explanation, detail, dissertation, list, number, paper, story};
use flotilla_raft::Membership;
use flotilla_types::{Index, NodeId};

/// Lists who votes and who doesn't: `n1, n2 and n3, with n4 as a learner`.
pub(crate) fn members(membership: &Membership) -> String {
    let joint = match &membership.outgoing[..] {
        [] => String::new(),
        old => format!(" together with the old voters {}", list(old)),
    };
    let learners = match &membership.learners[..] {
        [] => String::new(),
        [one] => format!(", with {one} as a learner"),
        several => format!(", with {} as learners", list(several)),
    };
    let on_hold = match &on_hold(membership)[..] {
        [] => String::new(),
        [one] => format!(", {one}'s vote on hold"),
        several => format!(", the votes of {} on hold", list(several)),
    };
    format!("{}{joint}{learners}{on_hold}", list(&membership.voters))
}

pub fn on_hold(membership: &Membership) -> Vec<NodeId> {
    let waiting = membership
        .incarnations
        .iter()
        .filter(|incarnation| !incarnation.has_vote);
    waiting
        .map(|incarnation| incarnation.address.node)
        .collect()
}

pub(super) fn adopted(node: NodeId, index: Index, membership: &Membership) -> Explanation {
    let rule = if membership.is_joint() {
        "Joint consensus"
    } else {
        "The latest members count"
    };
    detail(
        "membership",
        format!("{node} uses the members in entry {index} from now on."),
        Some(format!(
            "They count even before the entry is committed: {}.",
            members(membership)
        )),
    )
    .by(rule, &paper("6"))
}

pub(super) fn reverted(node: NodeId, index: Index, membership: &Membership) -> Explanation {
    story(
        "membership-reverted",
        format!("{node} returns to the former members: it has removed entry {index}."),
        Some(format!("They are {}.", members(membership))),
    )
    .by("Members change with their entry", &dissertation("4.1"))
}

/// Explains the commit of a membership entry at the leader.
pub(super) fn committed(index: Index, membership: &Membership) -> Explanation {
    let caption = match &on_hold(membership)[..] {
        _ if membership.is_joint() => "Old and new voters must now agree on every decision.".into(),
        [] if membership.wanted.is_some() => {
            "New voters must catch up before they may vote.".into()
        }
        [] => format!("The voters are now {}.", list(&membership.voters)),
        [one] => format!("{one}'s vote is on hold until it has caught up."),
        several => format!("Votes on hold: {}.", list(several)),
    };
    let reason = format!("Entry {index} is committed: {}.", members(membership));
    story("membership", caption, Some(reason)).by("Membership change", &paper("6"))
}

/// Explains that a server other than the leader has learned of a committed membership entry.
pub(super) fn learned(node: NodeId, index: Index, membership: &Membership) -> Explanation {
    detail(
        "membership",
        format!("{node} learns that the members in entry {index} are committed."),
        Some(format!("They are {}.", members(membership))),
    )
    .by("Membership change", &paper("6"))
}

pub(super) fn caught_up(learner: NodeId, matched: Index, last: Index) -> Explanation {
    let stored = number(matched.0);
    let total = number(last.0);
    detail(
        "caught-up",
        format!("{learner} has caught up: it has {stored} of {total} entries."),
        Some("So it may get a vote.".into()),
    )
    .by("Catching up new servers", &dissertation("4.2.1"))
}

pub(super) fn transfer_started(node: NodeId, to: NodeId) -> Explanation {
    story(
        "transfer",
        format!("{node} starts to hand over leadership to {to}."),
        Some(format!(
            "It takes no requests until {to} has stored every entry."
        )),
    )
    .by("Leadership transfer", &dissertation("3.10"))
}

pub(super) fn successor_asked(node: NodeId, to: NodeId, last: Index) -> Explanation {
    story(
        "transfer",
        format!("{node} tells {to} to start an election now (TimeoutNow)."),
        Some(format!(
            "Both logs end at entry {last}. From now on, {node} may not rely on its lease."
        )),
    )
    .by("Leadership transfer", &dissertation("3.10"))
}

pub(super) fn transfer_aborted(node: NodeId, to: NodeId, asked: bool) -> Explanation {
    story(
        "transfer",
        format!("{node} continues to lead: {to} did not take over in time."),
        asked.then(|| {
            format!(
                "{node} uses no lease for the rest of the term: {to} may still start the election."
            )
        }),
    )
    .by("Leadership transfer", &dissertation("3.10"))
}
