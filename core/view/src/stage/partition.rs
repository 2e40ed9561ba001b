//! The sides of a partition, and what each can do if no further fault comes and none ends.
//!
//! It works on the page's views of the servers, so it also serves the trace of a user's own Raft.
//! Each server counts a majority by the members in its own log, and during a change these differ
//! from server to server. The server whose members are used is called the `counter`.

#[cfg(test)]
mod tests;

use crate::explain::list;
use crate::model::{CutView, NodeStatus, NodeView, StageSide, StageSite};
use crate::{reach, screen};
use flotilla_raft::Standing;
use flotilla_raft::quorum::Voters;
use flotilla_replica::RoleKind;
use flotilla_sim::{Node, World};
use flotilla_types::{Instant, NodeId};

pub(crate) struct Server {
    pub view: NodeView,
    /// Whether it stores nothing, even if it runs.
    pub is_stalled: bool,
    pub may_campaign: bool,
}

pub(super) fn of_world(world: &World, now: Instant) -> Vec<StageSide> {
    let server = |node: &Node| Server {
        view: screen::node(world, node),
        is_stalled: reach::working(node).is_none(),
        may_campaign: node.replica().is_some_and(|it| it.raft().may_campaign()),
    };
    // A link that is not cut may still lose every message (a million ppm), or block large ones.
    let is_broken = |from, to| {
        let network = world.network();
        let from = NodeId(from);
        let to = NodeId(to);
        let usual = world.current_scenario().network.loss_ppm;
        network.limits(from, to).loss_ppm.unwrap_or(usual) == 1_000_000
            || [from, to]
                .iter()
                .all(|it| network.message_limit_at(*it).is_some())
    };
    sides(
        world.nodes().iter().map(server),
        &screen::cuts(world),
        is_broken,
        now,
    )
}

/// Returns the sides of a clean partition, in which all links between sides are cut and all others
/// work. Otherwise the result is empty, because no label would hold for a whole side.
pub(crate) fn sides(
    servers: impl Iterator<Item = Server>,
    cuts: &[CutView],
    is_broken: impl Fn(u32, u32) -> bool,
    now: Instant,
) -> Vec<StageSide> {
    if cuts.is_empty() {
        return Vec::new();
    }

    let servers = Vec::from_iter(servers);
    let is_cut = |from, to| cuts.contains(&CutView { from, to });
    let ids = || servers.iter().map(|it| it.view.id);
    // The first server that a server reaches identifies its side.
    let first_reached = |from| ids().find(|to| !is_cut(from, *to));
    let is_clean = |from, to| {
        if first_reached(from) == first_reached(to) {
            from == to || !(is_cut(from, to) || is_broken(from, to))
        } else {
            is_cut(from, to)
        }
    };
    if !ids().all(|from| ids().all(|to| is_clean(from, to))) {
        return Vec::new();
    }

    let side = |first| {
        Side(
            servers
                .iter()
                .filter(|it| !is_cut(first, it.view.id))
                .collect(),
        )
    };
    let sides = Vec::from_iter(ids().filter(|id| first_reached(*id) == Some(*id)).map(side));

    let winner = sides.iter().find_map(|it| it.winner(now)).map(|it| it.0);
    let view = |side: &Side<'_>| {
        let own = side.winner(now);
        // A side that can't win is counted by the winning side's membership, because it may have
        // missed a change of members. Without a winner, the newest log decides.
        let counter = (own.map(|it| it.0).or(winner))
            .or_else(|| best_informed(side.0.iter().copied()))
            .or_else(|| best_informed(servers.iter()));
        let can = match own {
            Some((_, can)) => can,
            None if counter.is_some_and(|it| side.has_majority(it, |_| true)) => {
                "can't elect a leader"
            }
            None => "no majority",
        };
        StageSide {
            servers: side.0.iter().map(|it| it.view.id).collect(),
            majority: own.is_some(),
            share: counter.map(|it| side.share(it)).unwrap_or_default(),
            can,
            is_down: !side.0.iter().any(|it| it.runs()),
        }
    };
    sides.iter().map(view).collect()
}

/// Returns a site's labels, the longest first. It has them only if its side consists of whole
/// sites, and they then name the other sites.
pub(super) fn site_labels(
    site: &StageSite,
    sites: &[StageSite],
    sides: &[StageSide],
) -> Vec<String> {
    let is_on = |site: &StageSite, side: &StageSide| {
        site.servers.iter().all(|id| side.servers.contains(id))
    };
    let Some(side) = sides.iter().find(|it| is_on(site, it) && !it.is_down) else {
        return Vec::new();
    };
    let whole = sites.iter().filter(|it| is_on(it, side));
    if whole.clone().map(|it| it.servers.len()).sum::<usize>() < side.servers.len() {
        return Vec::new();
    }
    let others = Vec::from_iter(whole.map(|it| &it.name).filter(|it| **it != site.name));
    let with = if others.is_empty() {
        String::new()
    } else {
        format!(" with {}", list(others))
    };
    let StageSide { share, can, .. } = side;
    vec![format!("{share}{with}, {can}"), format!("{can}{with}")]
}

fn log_end(server: &NodeView) -> (u64, u64) {
    (server.last_term, server.last)
}

/// Returns the server with the newest log among those that know the voters. A server that is down
/// or new knows no voters.
fn best_informed<'s>(servers: impl Iterator<Item = &'s Server>) -> Option<&'s NodeView> {
    let informed = servers
        .map(|it| &it.view)
        .filter(|it| !it.membership.voters.is_empty());
    informed.max_by_key(|it| log_end(it))
}

impl Server {
    fn runs(&self) -> bool {
        self.view.status == NodeStatus::Up
    }

    fn works(&self) -> bool {
        self.runs() && !self.is_stalled
    }

    fn counts_for(&self, counter: &NodeView) -> bool {
        self.works()
            && self.view.standing != Standing::VoteOnHold
            && !counter.membership.votes_on_hold.contains(&self.view.id)
    }
}

struct Side<'s>(Vec<&'s Server>);

impl<'s> Side<'s> {
    /// Finds a server that leads a majority or can be elected, and the words for that.
    fn winner(&self, now: Instant) -> Option<(&'s NodeView, &'static str)> {
        let working = || self.0.iter().copied().filter(|it| it.works());
        let leader = working().map(|it| &it.view).find(|it| {
            it.role == RoleKind::Leader && self.has_majority(it, |voter| voter.term <= it.term)
        });
        let elected_at = |time: u64| {
            let is_free =
                |voter: &NodeView| voter.stickiness.as_ref().is_none_or(|it| it.until <= time);
            let mut candidates = working().filter(|it| it.may_campaign).map(|it| &it.view);
            candidates.find(|it| {
                self.has_majority(it, |voter| log_end(voter) <= log_end(it) && is_free(voter))
            })
        };
        (leader.map(|it| (it, "can write")))
            .or_else(|| Some((elected_at(now.0)?, "can elect a leader")))
            .or_else(|| Some((elected_at(u64::MAX)?, "can elect soon")))
    }

    fn among(&self, voters: &[u32]) -> impl Iterator<Item = &'s Server> {
        self.0
            .iter()
            .copied()
            .filter(|it| voters.contains(&it.view.id))
    }

    /// Tells whether a majority of the voters in the log of `counter` is on this side and agrees.
    /// Joint consensus needs both the old and the new majority.
    fn has_majority(&self, counter: &NodeView, agrees: impl Fn(&NodeView) -> bool) -> bool {
        let members = &counter.membership;
        let [incoming, outgoing] = &[&members.voters, &members.outgoing]
            .map(|ids| Vec::from_iter(ids.iter().copied().map(NodeId)));
        Voters { incoming, outgoing }.is_quorum(|id| {
            self.among(&[id.0])
                .any(|it| it.counts_for(counter) && agrees(&it.view))
        })
    }

    fn share(&self, counter: &NodeView) -> String {
        let of = |voters: &[u32]| {
            let counted = self.among(voters).filter(|it| it.counts_for(counter));
            format!("{} of {}", counted.count(), voters.len())
        };
        let old = &counter.membership.outgoing;
        let new = &counter.membership.voters;
        if !old.is_empty() {
            return format!("{} old and {} new", of(old), of(new));
        }
        let left_out = self.among(new).filter(|it| !it.counts_for(counter));
        // Say why voters on this side don't count: all of them are down, or one runs but can't
        // vote.
        match left_out.map(Server::runs).max() {
            None => of(new),
            Some(false) => format!("{} running", of(new)),
            Some(true) => format!("{} voting", of(new)),
        }
    }
}
