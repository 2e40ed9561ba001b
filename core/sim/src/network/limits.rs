//! The delay, bandwidth and loss of single links, and of the connections between sites.

use super::Bandwidth;
use super::latency::Latency;
use flotilla_types::{NodeId, SmallMap};
use serde::Serialize;

/// The servers of each site (a data center), by its name. A server need not be in one.
pub type Sites = SmallMap<String, Vec<NodeId>>;

/// One direction between two servers, or between two sites.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Route {
    Link(NodeId, NodeId),
    Connection(String, String),
}

impl Route {
    #[must_use]
    pub fn reversed(&self) -> Route {
        match self.clone() {
            Route::Link(from, to) => Route::Link(to, from),
            Route::Connection(from, to) => Route::Connection(to, from),
        }
    }
}

/// The properties of a route. A link's unset fields come from the connection between its sites, and
/// then from `[network]`, whose bandwidth is unlimited.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct LinkLimits {
    pub latency: Option<Latency>,
    pub bandwidth: Option<Bandwidth>,
    pub loss_ppm: Option<u32>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Limits {
    pub(super) sites: Sites,
    pub(super) routes: SmallMap<Route, LinkLimits>,
}

impl Limits {
    pub(super) fn new(sites: Sites) -> Limits {
        let routes = SmallMap::new();
        Limits { sites, routes }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.routes.is_empty()
    }

    pub(super) fn set(&mut self, route: Route, limits: LinkLimits) {
        if limits == LinkLimits::default() {
            self.routes.remove(&route)
        } else {
            self.routes.insert(route, limits)
        };
    }

    /// Sets the servers of a site. Sites that become empty are removed, with their connections.
    pub(crate) fn set_site(&mut self, name: &str, nodes: &[NodeId]) {
        for members in self.sites.values_mut() {
            members.retain(|node| !nodes.contains(node));
        }
        let mut nodes = nodes.to_vec();
        nodes.sort_unstable();
        nodes.dedup();
        self.sites.insert(name.into(), nodes);
        self.sites.retain(|_, members| !members.is_empty());
        self.routes.retain(|route, _| match route {
            Route::Link(..) => true,
            Route::Connection(from, to) => {
                self.sites.contains_key(from) && self.sites.contains_key(to)
            }
        });
    }

    pub(super) fn site_of(&self, node: NodeId) -> Option<&str> {
        let mut sites = self.sites.iter();
        sites.find_map(|(name, nodes)| nodes.contains(&node).then_some(name.as_str()))
    }

    fn connection(&self, from: NodeId, to: NodeId) -> Option<Route> {
        Some(Route::Connection(
            self.site_of(from)?.into(),
            self.site_of(to)?.into(),
        ))
    }

    /// Returns a link's effective limits, and the route whose bandwidth it uses.
    pub(super) fn of(&self, from: NodeId, to: NodeId) -> (LinkLimits, Route) {
        let link = Route::Link(from, to);
        let connection = self.connection(from, to);
        let given = |route| self.routes.get(route).cloned().unwrap_or_default();
        let of_link = given(&link);
        let of_sites = connection.as_ref().map(given).unwrap_or_default();
        let limits = LinkLimits {
            latency: of_link.latency.or(of_sites.latency),
            bandwidth: of_link.bandwidth.or(of_sites.bandwidth),
            loss_ppm: of_link.loss_ppm.or(of_sites.loss_ppm),
        };
        let route = match connection {
            Some(connection) if of_link.bandwidth.is_none() => connection,
            _ => link,
        };
        (limits, route)
    }
}
