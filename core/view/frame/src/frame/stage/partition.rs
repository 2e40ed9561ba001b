//! The sides of a partition, and what each can do if no further fault comes and none ends.
//!
//! It works on the playground's views of the servers, so it also serves the trace of a user's own
//! Raft. Each server counts a majority by the members in its own log, and during a change these
//! differ from server to server. The server whose members are used is called the `viewpoint`.

use crate::cluster::connectivity;
use crate::explain::list;
use crate::frame::node_views;
use crate::model::{CutView, NodeStatus, NodeView, StageSide, StageSite};
use flotilla_raft::Standing;
use flotilla_raft::quorum::Voters;
use flotilla_replica::monitoring::RoleKind;
use flotilla_sim::{LinkFault, Node, Prevents, World};
use flotilla_types::{Instant, NodeId};

pub struct Server {
    pub view: NodeView,
    /// Whether it stores nothing, even if it runs.
    pub is_stalled: bool,
    pub may_campaign: bool,
}

pub(super) fn of_world(world: &World, now: Instant) -> Vec<StageSide> {
    let server = |node: &Node| Server {
        view: node_views::node(world, node),
        is_stalled: connectivity::working(node).is_none(),
        may_campaign: node
            .replica()
            .is_some_and(|replica| replica.raft().may_campaign()),
    };
    sides(
        world.nodes().iter().map(server),
        &node_views::cuts(world),
        |from, to| is_link_broken(world, NodeId(from), NodeId(to)),
        now,
    )
}

/// Tells whether a link blocks all messages, or the large ones.
fn is_link_broken(world: &World, from: NodeId, to: NodeId) -> bool {
    let mut faults = world.link_faults(from, to);
    faults.any(|fault| fault.prevents() == Prevents::Delivery || fault == LinkFault::SizeLimit)
}

/// Returns the sides of a clean partition, in which all links between sides are cut and all others
/// work. Otherwise the result is empty, because no label would hold for a whole side.
pub fn sides(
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
    let ids = || servers.iter().map(|server| server.view.id);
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
        let reached = servers
            .iter()
            .filter(|server| !is_cut(first, server.view.id));
        Side(reached.collect())
    };
    let sides = Vec::from_iter(ids().filter(|id| first_reached(*id) == Some(*id)).map(side));

    let winner = sides
        .iter()
        .find_map(|side| side.winner(now))
        .map(|(server, _)| server);
    sides
        .iter()
        .map(|side| side.view(winner, &servers, now))
        .collect()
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
    let Some(side) = sides.iter().find(|side| is_on(site, side) && !side.is_down) else {
        return Vec::new();
    };

    let sites_on_side = sites.iter().filter(|other| is_on(other, side));
    let servers_in_sites: usize = sites_on_side.clone().map(|other| other.servers.len()).sum();
    if servers_in_sites < side.servers.len() {
        return Vec::new();
    }

    let others = Vec::from_iter(
        sites_on_side
            .map(|other| &other.name)
            .filter(|name| **name != site.name),
    );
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
        .map(|server| &server.view)
        .filter(|view| !view.membership.voters.is_empty());
    informed.max_by_key(|view| log_end(view))
}

impl Server {
    fn runs(&self) -> bool {
        self.view.status == NodeStatus::Up
    }

    fn works(&self) -> bool {
        self.runs() && !self.is_stalled
    }

    fn counts_for(&self, viewpoint: &NodeView) -> bool {
        self.works()
            && self.view.standing != Standing::VoteOnHold
            && !viewpoint.membership.votes_on_hold.contains(&self.view.id)
    }
}

struct Side<'s>(Vec<&'s Server>);

impl<'s> Side<'s> {
    /// Describes this side. `winner` is the server that leads or can be elected, on any side.
    fn view(&self, winner: Option<&NodeView>, all_servers: &[Server], now: Instant) -> StageSide {
        let own_winner = self.winner(now);
        // A side that can't win is counted by the winning side's membership, because it may have
        // missed a change of members. Without a winner, the newest log decides.
        let viewpoint = own_winner
            .map(|(server, _)| server)
            .or(winner)
            .or_else(|| best_informed(self.0.iter().copied()))
            .or_else(|| best_informed(all_servers.iter()));

        let can = match own_winner {
            Some((_, can)) => can,
            None if viewpoint.is_some_and(|viewpoint| self.has_majority(viewpoint, |_| true)) => {
                "can't elect a leader"
            }
            None => "no majority",
        };
        StageSide {
            servers: self.0.iter().map(|server| server.view.id).collect(),
            majority: own_winner.is_some(),
            share: viewpoint
                .map(|viewpoint| self.share(viewpoint))
                .unwrap_or_default(),
            can,
            is_down: !self.0.iter().any(|server| server.runs()),
        }
    }

    /// Finds a server that leads a majority or can be elected, and the words for that.
    fn winner(&self, now: Instant) -> Option<(&'s NodeView, &'static str)> {
        if let Some(leader) = self.leader() {
            return Some((leader, "can write"));
        }
        if let Some(candidate) = self.electable_at(now.0) {
            return Some((candidate, "can elect a leader"));
        }
        Some((self.electable_at(u64::MAX)?, "can elect soon"))
    }

    /// Finds a leader that has a majority on this side.
    fn leader(&self) -> Option<&'s NodeView> {
        self.working().map(|server| &server.view).find(|server| {
            server.role == RoleKind::Leader
                && self.has_majority(server, |voter| voter.term <= server.term)
        })
    }

    /// Finds a server for which a majority on this side would vote at `time`.
    fn electable_at(&self, time: u64) -> Option<&'s NodeView> {
        let is_free = |voter: &NodeView| {
            let stickiness = voter.stickiness.as_ref();
            stickiness.is_none_or(|stickiness| stickiness.until <= time)
        };
        let candidates = self.working().filter(|server| server.may_campaign);
        candidates.map(|server| &server.view).find(|candidate| {
            self.has_majority(candidate, |voter| {
                log_end(voter) <= log_end(candidate) && is_free(voter)
            })
        })
    }

    fn working(&self) -> impl Iterator<Item = &'s Server> {
        self.0.iter().copied().filter(|server| server.works())
    }

    fn among(&self, voters: &[u32]) -> impl Iterator<Item = &'s Server> {
        self.0
            .iter()
            .copied()
            .filter(|server| voters.contains(&server.view.id))
    }

    /// Tells whether a majority of the voters in the log of `viewpoint` is on this side and agrees.
    /// Joint consensus needs both the old and the new majority.
    fn has_majority(&self, viewpoint: &NodeView, agrees: impl Fn(&NodeView) -> bool) -> bool {
        let members = &viewpoint.membership;
        let [incoming, outgoing] = &[&members.voters, &members.outgoing]
            .map(|ids| Vec::from_iter(ids.iter().copied().map(NodeId)));
        Voters { incoming, outgoing }.is_quorum(|id| {
            self.among(&[id.0])
                .any(|server| server.counts_for(viewpoint) && agrees(&server.view))
        })
    }

    fn share(&self, viewpoint: &NodeView) -> String {
        let share_of = |voters: &[u32]| {
            let counted = self
                .among(voters)
                .filter(|server| server.counts_for(viewpoint));
            format!("{} of {}", counted.count(), voters.len())
        };
        let old = &viewpoint.membership.outgoing;
        let new = &viewpoint.membership.voters;
        if !old.is_empty() {
            return format!("{} old and {} new", share_of(old), share_of(new));
        }

        let left_out = Vec::from_iter(
            self.among(new)
                .filter(|server| !server.counts_for(viewpoint)),
        );
        // Say why voters on this side don't count: all of them are down, or one runs but can't
        // vote.
        if left_out.is_empty() {
            share_of(new)
        } else if left_out.into_iter().any(Server::runs) {
            format!("{} voting", share_of(new))
        } else {
            format!("{} running here", share_of(new))
        }
    }
}
