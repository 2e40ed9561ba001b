//! What a comparison can change: the settings of a scenario, and the delay, bandwidth and loss of a link.

use crate::model::{CompareField, SettingChange};
use crate::settings;
use flotilla_sim::Latency;
use flotilla_sim::internal::{Action, LinkLimits, Route, Scenario, Sites};
use flotilla_types::{ConfigError, Duration, NodeId, SettingKind, SettingValue};

/// One field for two settings, which can't be changed far without each other.
pub(crate) const ELECTION_TIMEOUT: &str = "raft.election_timeout";
const TIMEOUT_ENDS: [&str; 2] = ["raft.election_timeout_min", "raft.election_timeout_max"];
/// The simulation of an incident takes these from the recording, or does not use them.
const FIXED_IN_INCIDENTS: [&str; 4] = ["clients.", "model.", "model_service.", "alerts."];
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
    /// Has only that quality.
    limits: LinkLimits,
}

/// The settings of B.
#[derive(Debug)]
pub(super) struct Changed {
    pub scenario: Scenario,
    pub links: Vec<LinkChange>,
    /// The name of each field that differs, with its values in A and B.
    described: Vec<(String, [String; 2])>,
}

impl Quality {
    const ALL: [Quality; 3] = [Quality::Delay, Quality::Bandwidth, Quality::Loss];

    fn path(self, route: &Route) -> String {
        let name = match self {
            Quality::Delay => "delay",
            Quality::Bandwidth => "bandwidth",
            Quality::Loss => "loss",
        };
        match route {
            Route::Link(from, to) => format!("link.{from}-{to}.{name}"),
            Route::Connection(from, to) => format!("connection.{from}-{to}.{name}"),
        }
    }

    fn field(self, route: &Route, limits: &LinkLimits, scenario: &Scenario) -> CompareField {
        let (path, usual) = (self.path(route), &scenario.network);
        let ends = match route {
            Route::Link(from, to) => format!("{from} and {to}"),
            Route::Connection(from, to) => format!("{from} and {to}"),
        };
        let (about, value) = match self {
            Quality::Delay => (
                "How long a message takes, such as 45ms or 40ms to 50ms.",
                (limits.latency.as_ref().unwrap_or(&usual.latency)).to_string(),
            ),
            Quality::Bandwidth => (
                "Such as 8 Mbit/s, or unlimited.",
                (limits.bandwidth).map_or(UNLIMITED.into(), |it| it.to_string()),
            ),
            Quality::Loss => {
                let ppm = limits.loss_ppm.unwrap_or(usual.loss_ppm).to_string();
                let value = settings::typed(SettingKind::Ppm, &ppm);
                ("The share of messages that are lost, such as 5%.", value)
            }
        };
        CompareField {
            name: format!("{} between {ends}", settings::name(&path)),
            path,
            about: about.into(),
            value,
            choices: Vec::new(),
        }
    }

    /// A number without a unit is in milliseconds, Mbit/s or percent.
    fn read(self, path: &str, typed: &str) -> Result<LinkLimits, ConfigError> {
        let text = typed.trim();
        let with_unit = |unit: &str| match text.parse::<f64>() {
            Ok(_) => format!("{text}{unit}"),
            Err(_) => text.into(),
        };
        let (field, value, accepted): (_, serde_json::Value, _) = match self {
            Quality::Bandwidth if text == UNLIMITED => return Ok(LinkLimits::default()),
            Quality::Bandwidth => (
                "bandwidth",
                with_unit(" Mbit/s").into(),
                "unlimited, or from 1 kbit/s to 1000 Gbit/s, such as 8 Mbit/s",
            ),
            Quality::Delay => (
                "latency",
                with_unit("ms").into(),
                "a delay of up to an hour, such as 45ms or 40ms to 50ms",
            ),
            Quality::Loss => {
                let ppm = settings::plain(path, SettingKind::Ppm, &with_unit("%"));
                let ppm = ppm.ok().and_then(|ppm| ppm.parse::<u32>().ok());
                ("loss_ppm", ppm.map_or(-1, i64::from).into(), "0% to 100%")
            }
        };
        // The action knows how these values are written, and their limits.
        let row = serde_json::json!({ "do": "set_link", "from": 1, "to": 2, field: value });
        let action = serde_json::from_value::<Action>(row).ok();
        let valid = action.filter(|action| action.validate(2, 0).is_ok());
        let limits = valid.and_then(|action| Some(action.link_change()?.limits));
        limits.ok_or_else(|| ConfigError::unread(path, typed, accepted))
    }
}

/// What the action gives this route in either direction. `None` also if it makes it a usual one again.
fn own_limits(action: &Action, route: &Route) -> Option<LinkLimits> {
    let change = action.link_change()?;
    let is_own = change.route == *route || change.route.reversed() == *route;
    (is_own && change.limits != LinkLimits::default()).then_some(change.limits)
}

impl LinkChange {
    /// Returns whether the action gives the route limits of its own. Then these have the new value.
    pub fn alter(&self, action: &mut Action) -> bool {
        let is_own = own_limits(action, &self.route).is_some();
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
            && is_own
        {
            match self.quality {
                Quality::Delay => latency.clone_from(&self.limits.latency),
                Quality::Bandwidth => *bandwidth = self.limits.bandwidth,
                Quality::Loss => *loss_ppm = self.limits.loss_ppm,
            }
        }
        is_own
    }

    /// For a route that no action changes.
    pub fn action(&self) -> Action {
        let LinkLimits {
            latency,
            bandwidth,
            loss_ppm,
        } = self.limits.clone();
        let one_way = false;
        match self.route.clone() {
            Route::Link(from, to) => Action::SetLink {
                from,
                to,
                latency,
                bandwidth,
                loss_ppm,
                one_way,
            },
            Route::Connection(from, to) => Action::SetConnection {
                from,
                to,
                latency,
                bandwidth,
                loss_ppm,
                one_way,
            },
        }
    }
}

/// As the last action leaves them.
pub(super) fn sites(scenario: &Scenario) -> Sites {
    let mut sites = scenario.sites.clone();
    for timed in &scenario.actions {
        if let Action::SetSite { name, nodes } = &timed.action {
            for placed in sites.values_mut() {
                placed.retain(|node| !nodes.contains(node));
            }
            sites.insert(name.clone(), nodes.clone());
        }
    }
    sites.retain(|_, placed| !placed.is_empty());
    sites
}

/// Each pair once, the lower one first.
fn routes(scenario: &Scenario) -> Vec<Route> {
    let sites = &sites(scenario);
    let connections = sites.keys().flat_map(|from| {
        let later = sites.keys().filter(move |to| from < *to);
        later.map(move |to| Route::Connection(from.clone(), to.clone()))
    });
    let last = scenario.servers();
    let links = (1..=last)
        .flat_map(|from| (from + 1..=last).map(move |to| Route::Link(NodeId(from), NodeId(to))));
    connections.chain(links).collect()
}

/// The last ones that the route gets, from an action of its own or of its sites.
fn limits_in(scenario: &Scenario, route: &Route) -> LinkLimits {
    let mut newest_first = scenario.actions.iter().rev();
    let own = newest_first.find_map(|timed| own_limits(&timed.action, route));
    let own = own.unwrap_or_default();
    let sites = sites(scenario);
    let site = |node| {
        let mut sites = sites.iter();
        sites.find_map(|(name, nodes)| nodes.contains(node).then(|| name.clone()))
    };
    let shared = match route {
        Route::Link(from, to) => site(from).zip(site(to)),
        Route::Connection(..) => None,
    };
    let shared = shared.map(|(from, to)| limits_in(scenario, &Route::Connection(from, to)));
    let shared = shared.unwrap_or_default();
    LinkLimits {
        latency: own.latency.or(shared.latency),
        bandwidth: own.bandwidth.or(shared.bandwidth),
        loss_ppm: own.loss_ppm.or(shared.loss_ppm),
    }
}

fn of_settings(scenario: &Scenario) -> impl Iterator<Item = CompareField> + use<> {
    let raft = &scenario.server.raft;
    let timeout = CompareField {
        path: ELECTION_TIMEOUT.into(),
        name: settings::name(ELECTION_TIMEOUT),
        about: "How long a follower waits for a leader before it starts an election. One time stands for that to twice that.".into(),
        value: format!("{} to {}", raft.election_timeout_min, raft.election_timeout_max),
        choices: Vec::new(),
    };
    let others = settings::all(scenario).filter(|it| !TIMEOUT_ENDS.contains(&it.path.as_str()));
    let others = others.map(|it| CompareField {
        name: settings::name(&it.path),
        value: settings::typed(it.setting.kind, &it.setting.given),
        choices: match it.setting.kind {
            SettingKind::Switch => vec!["true".into(), "false".into()],
            _ => it.setting.choices.iter().map(|it| (*it).into()).collect(),
        },
        about: it.setting.about,
        path: it.path,
    });
    std::iter::once(timeout).chain(others)
}

fn is_fixed_in_incidents(path: &str) -> bool {
    FIXED_IN_INCIDENTS.iter().any(|it| path.starts_with(it))
}

pub(super) fn all(scenario: &Scenario, is_incident: bool) -> Vec<CompareField> {
    let mut all = Vec::from_iter(of_settings(scenario));
    if is_incident {
        all.retain(|field| !is_fixed_in_incidents(&field.path));
        return all;
    }
    for route in routes(scenario) {
        let limits = limits_in(scenario, &route);
        all.extend(Quality::ALL.map(|quality| quality.field(&route, &limits, scenario)));
    }
    all
}

/// The fields of settings in which `to` differs, each with the field of `from`.
fn differing(from: &Scenario, to: &Scenario) -> impl Iterator<Item = (CompareField, CompareField)> {
    let pairs = of_settings(from).zip(of_settings(to));
    pairs.filter(|(from, to)| from.value != to.value)
}

/// What makes the settings of `from` those of `to`.
pub(crate) fn differences(from: &Scenario, to: &Scenario) -> Vec<SettingChange> {
    let change = |(_, CompareField { path, value, .. })| SettingChange { path, value };
    differing(from, to).map(change).collect()
}

fn timeout_ends(typed: &str) -> Result<[SettingChange; 2], ConfigError> {
    let ends = typed.split(" to ");
    let ends = ends.map(|end| settings::plain(ELECTION_TIMEOUT, SettingKind::Duration, end));
    let ends: Vec<String> = ends.collect::<Result<_, _>>()?;
    let (min, max) = match Latency::read(&ends.join(" to ")) {
        Ok(Latency::Constant(min)) => (min, Duration(min.0.saturating_mul(2))),
        Ok(Latency::Uniform(min, max)) => (min, max),
        Ok(Latency::LongTail { .. }) | Err(_) => {
            let accepted = "a time or a range, such as 500ms or 500ms to 800ms";
            return Err(ConfigError::unread(ELECTION_TIMEOUT, typed, accepted));
        }
    };
    let change = |path: &str, value: Duration| SettingChange {
        path: path.into(),
        value: value.to_string(),
    };
    Ok([change(TIMEOUT_ENDS[0], min), change(TIMEOUT_ENDS[1], max)])
}

impl Changed {
    pub fn new(
        former: &Scenario,
        is_incident: bool,
        changes: &[SettingChange],
    ) -> Result<Changed, ConfigError> {
        let (mut of_settings, mut links, mut described) = (Vec::new(), Vec::new(), Vec::new());
        for change @ SettingChange { path, value } in changes {
            let is_of_link = path.starts_with("link.") || path.starts_with("connection.");
            if is_incident && (is_of_link || is_fixed_in_incidents(path)) {
                let accepted = "a setting of the servers, their disks or the network";
                return Err(ConfigError::new(path, "fixed by the recording", accepted));
            } else if is_of_link {
                let link = link_change(former, path, value)?;
                let limits = [&limits_in(former, &link.route), &link.limits];
                let [a, b] = limits.map(|it| link.quality.field(&link.route, it, former));
                if a.value != b.value {
                    described.push((a.name, [a.value, b.value]));
                    links.push(link);
                }
            } else if path == ELECTION_TIMEOUT {
                of_settings.extend(timeout_ends(value)?);
            } else {
                of_settings.push(change.clone());
            }
        }
        let scenario = settings::changed(former, &of_settings)?;
        let settings = differing(former, &scenario).map(|(a, b)| (a.name, [a.value, b.value]));
        Ok(Changed {
            described: settings.chain(described).collect(),
            scenario,
            links,
        })
    }

    pub fn is_other(&self) -> bool {
        !self.described.is_empty()
    }

    /// `As it is: election timeout 150ms to 300ms`, and `Election timeout 500ms to 1s`.
    pub fn sides(&self) -> [String; 2] {
        if !self.is_other() {
            return ["As it is".into(), "The same settings".into()];
        }
        let [a, b] = [0, 1].map(|side| {
            let all = self.described.iter();
            let all = all.map(|(name, values)| format!("{} {}", lower(name), values[side]));
            Vec::from_iter(all).join(", ")
        });
        [format!("As it is: {a}"), settings::capitalized(&b)]
    }
}

/// With a small first letter.
pub(super) fn lower(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|first| first.to_ascii_lowercase());
    first.into_iter().chain(letters).collect()
}

fn link_change(scenario: &Scenario, path: &str, value: &str) -> Result<LinkChange, ConfigError> {
    for route in routes(scenario) {
        let is_named = |it: &Quality| it.path(&route) == path || it.path(&route.reversed()) == path;
        if let Some(quality) = Quality::ALL.into_iter().find(is_named) {
            return Ok(LinkChange {
                limits: quality.read(path, value)?,
                route,
                quality,
            });
        }
    }
    let accepted = "the delay, bandwidth or loss between two servers or sites of the scenario, such as link.n1-n2.delay or connection.east-west.loss";
    Err(ConfigError::unread("the setting", path, accepted))
}
