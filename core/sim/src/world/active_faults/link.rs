//! The faults of the links between servers.

use super::Prevents;
use crate::network::{Address, LinkLimits, Route};
use crate::scenario::Action;
use crate::world::World;
use flotilla_types::NodeId;
use strum::VariantArray;

/// The loss rate at which no message arrives, in parts per million.
const TOTAL_LOSS: u32 = 1_000_000;
/// The size of a full Ethernet packet, by which a bandwidth is judged.
const PACKET_BYTES: u64 = 1_500;

/// A fault in one direction of a link. The variants are ordered from the most to the least severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, VariantArray)]
pub enum LinkFault {
    Cut,
    TotalLoss,
    /// A message above the size limit has stalled the connection. Only the heartbeats that a leader
    /// repeats on its second connection pass.
    Stalled,
    SizeLimit,
    /// The receiver can't be dialed, so only Raft's messages reach it.
    Undialable,
    /// It loses more messages than the scenario's network does in general, but not all.
    PartialLoss,
    /// A round trip, or sending one packet, takes as long as the shortest election timeout. A lower
    /// delay is part of the cluster's topology.
    Slow,
}

impl LinkFault {
    #[must_use]
    pub fn prevents(self) -> Prevents {
        match self {
            Self::Cut | Self::TotalLoss | Self::Stalled => Prevents::Delivery,
            Self::SizeLimit | Self::Undialable | Self::PartialLoss | Self::Slow => {
                Prevents::TimelyProgress
            }
        }
    }

    /// Returns the actions that end this fault. They may also end it on other links.
    pub(super) fn repair(self, world: &World, from: NodeId, to: NodeId) -> Vec<Action> {
        let network = world.network();
        match self {
            Self::Cut => vec![Action::Heal {}],
            Self::Undialable => vec![Action::AllowDialing { node: to }],
            Self::TotalLoss if world.scenario().network.loss_ppm == TOTAL_LOSS => {
                let route = Route::Link(from, to);
                let own_limits = network.limited_routes().get(&route);
                let limits = LinkLimits {
                    loss_ppm: Some(0),
                    ..own_limits.cloned().unwrap_or_default()
                };
                vec![set_limits(world, route, limits)]
            }
            Self::TotalLoss | Self::PartialLoss => relax(world, from, to, |limits| LinkLimits {
                loss_ppm: None,
                ..limits.clone()
            }),
            Self::Stalled | Self::SizeLimit => network.lift_message_limits(from, to),
            Self::Slow => relax(world, from, to, |limits| without_slowness(world, limits)),
        }
    }

    fn is_active(self, world: &World, from: NodeId, to: NodeId) -> bool {
        if from == to {
            return false;
        }

        // Observers ask at every step, and most runs limit no link.
        let network = world.network();
        let limits = || (!network.limited_routes().is_empty()).then(|| network.limits(from, to));
        let usual_loss = world.scenario().network.loss_ppm;
        let loss = || {
            limits()
                .and_then(|limits| limits.loss_ppm)
                .unwrap_or(usual_loss)
        };
        match self {
            Self::Cut => network.is_cut(Address::Node(from), Address::Node(to)),
            Self::TotalLoss => loss() == TOTAL_LOSS,
            Self::Stalled => network.is_stalled(from, to, world.now()),
            Self::SizeLimit => network.message_limit(from, to).is_some(),
            Self::Undialable => network.is_undialable(to),
            Self::PartialLoss => (usual_loss + 1..TOTAL_LOSS).contains(&loss()),
            Self::Slow => limits().is_some_and(|limits| without_slowness(world, &limits) != limits),
        }
    }
}

/// Returns `limits` without any latency or bandwidth that makes a link [`LinkFault::Slow`].
fn without_slowness(world: &World, limits: &LinkLimits) -> LinkLimits {
    let timeout = world.scenario().server.raft.election_timeout_min;
    let LinkLimits {
        latency,
        bandwidth,
        loss_ppm,
    } = limits.clone();
    LinkLimits {
        latency: latency.filter(|latency| latency.median().times(2) < timeout),
        bandwidth: bandwidth.filter(|bandwidth| bandwidth.time_for(PACKET_BYTES) < timeout),
        loss_ppm,
    }
}

/// Returns the actions that apply `change` to the limits of a link, and to those of the connection
/// between its sites.
fn relax(
    world: &World,
    from: NodeId,
    to: NodeId,
    change: impl Fn(&LinkLimits) -> LinkLimits,
) -> Vec<Action> {
    let network = world.network();
    let sites = network.site_of(from).zip(network.site_of(to));
    let connection = sites.map(|(from, to)| Route::Connection(from.into(), to.into()));

    let routes = [Route::Link(from, to)].into_iter().chain(connection);
    let actions = routes.filter_map(|route| {
        let limits = network.limited_routes().get(&route)?;
        let changed = change(limits);
        (changed != *limits).then(|| set_limits(world, route, changed))
    });
    actions.collect()
}

/// Returns the action that sets a route's limits. If both directions have equal limits now, they
/// get the same action, which changes both.
fn set_limits(world: &World, route: Route, limits: LinkLimits) -> Action {
    let routes = world.network().limited_routes();
    let reversed = route.reversed();
    if routes.get(&route) == routes.get(&reversed) {
        return Action::limit(route.min(reversed), limits);
    }

    let mut action = Action::limit(route, limits);
    if let Action::SetLink { one_way, .. } | Action::SetConnection { one_way, .. } = &mut action {
        *one_way = true;
    }
    action
}

impl World {
    /// Lists the active faults in one direction of a link, the most severe first.
    pub fn link_faults(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = LinkFault> {
        let kinds = LinkFault::VARIANTS.iter().copied();
        kinds.filter(move |kind| kind.is_active(self, from, to))
    }

    /// Returns the fault that keeps a message from arriving if it is sent now. For a message that
    /// is already in flight, see [`World::loss_reason`].
    #[must_use]
    pub fn blocking_fault(&self, from: NodeId, to: NodeId) -> Option<LinkFault> {
        let mut kinds = LinkFault::VARIANTS.iter().copied();
        kinds.find(|kind| kind.prevents() == Prevents::Delivery && kind.is_active(self, from, to))
    }
}
