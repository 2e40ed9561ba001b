//! Lets a comparison change the delay, bandwidth and loss of a route: a link between two servers,
//! or the connection between two sites.

use super::plan::Plan;
use flotilla_frame::model::CompareField;
use flotilla_frame::settings;
use flotilla_sim::{Action, Bandwidth, LinkLimits, Route, Scenario, Sites, World};
use flotilla_types::{ConfigError, NodeId, SettingKind, SmallMap, SmallSet, units};

const UNLIMITED: &str = "unlimited";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Quality {
    Delay,
    Bandwidth,
    Loss,
}

/// A new value for one quality of a route, in both directions.
#[derive(Debug)]
pub(super) struct LinkChange {
    pub route: Route,
    quality: Quality,
    /// Limits in which only `quality` is set.
    pub limits: LinkLimits,
}

/// The sites and link limits that were seen in the scenario's own run.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Network {
    pub sites: Sites,
    /// The limits of each route, listed once with its lower end first. Limits that end during the
    /// run stay here.
    pub limits: SmallMap<Route, LinkLimits>,
    /// The routes that have had limits of their own.
    limited: SmallSet<Route>,
}

impl Quality {
    const ALL: [Quality; 3] = [Quality::Delay, Quality::Bandwidth, Quality::Loss];

    fn name(self) -> &'static str {
        match self {
            Quality::Delay => "delay",
            Quality::Bandwidth => "bandwidth",
            Quality::Loss => "loss",
        }
    }

    fn path(self, route: &Route) -> String {
        let name = self.name();
        match route {
            Route::Link(from, to) => format!("link.{from}-{to}.{name}"),
            Route::Connection(from, to) => format!("connection.{from}-{to}.{name}"),
        }
    }

    fn field(self, route: &Route, limits: &LinkLimits, scenario: &Scenario) -> CompareField {
        let path = self.path(route);
        let usual = &scenario.network;
        let ends = match route {
            Route::Link(from, to) => format!("{from} and {to}"),
            Route::Connection(from, to) => format!("{from} and {to}"),
        };

        let (about, value) = match self {
            Quality::Delay => (
                "How long a message takes, such as 45ms or 40ms to 50ms.",
                limits
                    .latency
                    .as_ref()
                    .unwrap_or(&usual.latency)
                    .to_string(),
            ),
            Quality::Bandwidth => (
                "Such as 8 Mbit/s, or unlimited.",
                limits
                    .bandwidth
                    .map_or(UNLIMITED.into(), |bandwidth| bandwidth.to_string()),
            ),
            Quality::Loss => {
                let ppm = limits.loss_ppm.unwrap_or(usual.loss_ppm).to_string();
                let value = units::typed(SettingKind::Ppm, &ppm);
                ("The share of messages that are lost, such as 5%.", value)
            }
        };

        let name = format!("{} between {ends}", settings::capitalized(self.name()));
        CompareField::new(&path, &name, about, value)
    }

    /// Parses a value of this quality. A number without a unit is in milliseconds, Mbit/s or
    /// percent.
    fn read(self, path: &str, typed: &str) -> Result<LinkLimits, ConfigError> {
        let (unit, accepted) = match self {
            Quality::Bandwidth if typed.trim() == UNLIMITED => return Ok(LinkLimits::default()),
            Quality::Bandwidth => (
                " Mbit/s",
                "unlimited, or from 1 kbit/s to 1000 Gbit/s, such as 8 Mbit/s",
            ),
            Quality::Delay => (
                "ms",
                "a delay of up to an hour, such as 45ms or 40ms to 50ms",
            ),
            Quality::Loss => ("%", "0% to 100%"),
        };

        let field = self.name();
        let value = units::with_unit(typed, unit);
        // Parse the value as part of a `set_link` action between two dummy servers, to reuse that
        // action's syntax and limits.
        let row = serde_json::json!({ "do": "set_link", "from": 1, "to": 2, field: value });
        let action = serde_json::from_value::<Action>(row).ok();
        let valid = action.filter(|action| action.validate(2, 0).is_ok());
        let limits = valid.and_then(|action| Some(action.link_change()?.limits));
        limits.ok_or_else(|| ConfigError::unread(path, typed, accepted))
    }
}

/// Returns the limits that the action sets on this route in either direction, or `None` if it sets
/// none or restores the defaults.
fn limits_on_route(action: &Action, route: &Route) -> Option<LinkLimits> {
    let change = action.link_change()?;
    let is_on_route = change.route == *route || change.route.reversed() == *route;
    (is_on_route && change.limits != LinkLimits::default()).then_some(change.limits)
}

impl LinkChange {
    /// Writes the new value into `action` if that sets limits on this route. Returns whether it
    /// does.
    pub fn apply_to(&self, action: &mut Action) -> bool {
        let is_on_route = limits_on_route(action, &self.route).is_some();
        if let Action::SetLink {
            latency,
            bandwidth,
            loss_ppm,
            ..
        }
        | Action::SetConnection {
            latency,
            bandwidth,
            loss_ppm,
            ..
        } = action
            && is_on_route
        {
            match self.quality {
                Quality::Delay => latency.clone_from(&self.limits.latency),
                Quality::Bandwidth => *bandwidth = self.limits.bandwidth,
                Quality::Loss => *loss_ppm = self.limits.loss_ppm,
            }
        }
        is_on_route
    }
}

impl Network {
    /// Records the current sites and limits. It is called at the start of the scenario's own run,
    /// and after each action.
    pub fn observe(&mut self, world: &World) {
        let network = world.network();
        let sites = network.sites();
        self.sites.clone_from(sites);

        let connections = sites.keys().flat_map(|from| {
            let later = sites.keys().filter(move |to| from < *to);
            later.map(move |to| Route::Connection(from.clone(), to.clone()))
        });
        let last = world.nodes().len() as u32;
        let links = (1..=last).flat_map(|from| {
            (from + 1..=last).map(move |to| Route::Link(NodeId(from), NodeId(to)))
        });

        for route in connections.chain(links) {
            let mut directions = [route.clone(), route.reversed()].into_iter();
            let limited_direction =
                directions.find(|direction| network.limited_routes().contains_key(direction));
            let limits = match limited_direction.as_ref().unwrap_or(&route) {
                Route::Link(from, to) => network.limits(*from, *to),
                shared => network
                    .limited_routes()
                    .get(shared)
                    .cloned()
                    .unwrap_or_default(),
            };
            let current = self.limits.get_or_default(route.clone());
            if limited_direction.is_some() {
                self.limited.insert(route);
                *current = limits;
            } else if !self.limited.contains(&route) && limits != LinkLimits::default() {
                *current = limits;
            }
        }
    }

    /// Tells whether a link runs between two sites whose connection has a limited bandwidth.
    fn shares_bandwidth(&self, route: &Route) -> bool {
        let site_has = |site: &String, node| {
            self.sites
                .get(site)
                .is_some_and(|nodes| nodes.contains(node))
        };
        self.limits
            .iter()
            .any(|(other, limits)| match (route, other) {
                (Route::Link(a, b), Route::Connection(from, to)) if limits.bandwidth.is_some() => {
                    (site_has(from, a) && site_has(to, b)) || (site_has(from, b) && site_has(to, a))
                }
                _ => false,
            })
    }
}

pub(super) fn is_path(path: &str) -> bool {
    path.starts_with("link.") || path.starts_with("connection.")
}

pub(super) fn fields(scenario: &Scenario, network: &Network) -> Vec<CompareField> {
    let routes = network.limits.iter();
    routes
        .flat_map(|(route, limits)| {
            Quality::ALL.map(|quality| quality.field(route, limits, scenario))
        })
        .collect()
}

/// Applies a change such as `link.n1-n2.delay` to the plan.
pub(super) fn set(
    plan: &mut Plan,
    scenario: &Scenario,
    path: &str,
    value: &str,
) -> Result<(), ConfigError> {
    let named = plan.network.limits.keys().find_map(|route| {
        let is_named = |quality: &Quality| {
            quality.path(route) == path || quality.path(&route.reversed()) == path
        };
        Some((route.clone(), Quality::ALL.into_iter().find(is_named)?))
    });
    let accepted = "the delay, bandwidth or loss between two servers or sites of the scenario, such as link.n1-n2.delay or connection.east-west.loss";
    let (route, quality) =
        named.ok_or_else(|| ConfigError::unread("the setting", path, accepted))?;

    let mut limits = quality.read(path, value)?;
    let current = plan.network.limits.get_or_default(route.clone());
    if quality.field(&route, current, scenario) == quality.field(&route, &limits, scenario) {
        return Ok(());
    }
    match quality {
        Quality::Delay => current.latency.clone_from(&limits.latency),
        Quality::Bandwidth => current.bandwidth = limits.bandwidth,
        Quality::Loss => current.loss_ppm = limits.loss_ppm,
    }

    // A link without a bandwidth falls back on that of its sites, so "unlimited" must be stored as
    // the highest bandwidth.
    if quality == Quality::Bandwidth && plan.network.shares_bandwidth(&route) {
        limits.bandwidth.get_or_insert(Bandwidth::MAX);
    }
    plan.change_link(&LinkChange {
        route,
        quality,
        limits,
    });
    Ok(())
}
