//! Adapts the plan of a comparison (its actions and links) to another number of servers.
//!
//! The sites, or else the sides of the first partition, grow and shrink evenly, so the largest
//! stays the largest. Within each, the servers that actions name least often are doubled or
//! removed.

use super::fields::NODES;
use super::plan::{Plan, Planned, is_of_client};
use super::roles::servers;
use flotilla_frame::explain::actions::label;
use flotilla_sim::{Action, Route, Scenario, TimedAction};
use flotilla_types::{ConfigError, NodeId};
use std::cmp::Reverse;

struct Origins {
    /// For each server of the new cluster, the one of the scenario that it stands for.
    by_server: Vec<NodeId>,
    /// The sites, or the sides of the partition. The last server of each is the one that is
    /// duplicated.
    groups: Vec<Vec<NodeId>>,
}

impl Origins {
    fn of(plan: &Plan, count: u32) -> Origins {
        let mut by_server = Vec::from_iter((1..=plan.nodes).map(NodeId));
        let mut groups = Vec::from_iter(plan.network.sites.values().cloned());
        let partition = plan
            .actions()
            .find(|action| matches!(action, Action::Partition { .. }));
        if groups.is_empty()
            && let Some(Action::Partition { groups: sides }) = partition
        {
            groups.clone_from(sides);
        }
        let placed = groups.concat();
        groups.push(
            by_server
                .iter()
                .copied()
                .filter(|node| !placed.contains(node))
                .collect(),
        );
        groups.retain(|group| !group.is_empty());
        groups.sort_by_key(|group| Reverse(group.len()));

        let named = Vec::from_iter(plan.actions().flat_map(servers));
        for group in &mut groups {
            group.sort_by_cached_key(|node| {
                let leads = plan
                    .later
                    .iter()
                    .any(|planned| planned.leader == Some(*node));
                Reverse((named.iter().filter(|other| *other == node).count(), leads))
            });
        }

        let doubled = groups.iter().filter_map(|group| group.last()).cycle();
        by_server.extend(doubled.take(count.saturating_sub(plan.nodes) as usize));
        for _ in count..plan.nodes {
            let removed = groups
                .iter_mut()
                .max_by_key(|group| group.len())
                .and_then(Vec::pop);
            by_server.retain(|node| Some(*node) != removed);
        }
        Origins { by_server, groups }
    }

    /// Returns the servers of the new cluster that stand for any of `origins`.
    fn standing_for(&self, origins: &[NodeId]) -> Vec<NodeId> {
        let by_server = self.by_server.iter().zip(1..);
        by_server
            .filter(|(origin, _)| origins.contains(origin))
            .map(|(_, id)| NodeId(id))
            .collect()
    }

    fn first(&self, origin: NodeId) -> Option<NodeId> {
        self.standing_for(&[origin]).first().copied()
    }

    /// Returns the new links that stand for a link of the scenario. Copies of one server are linked
    /// to each other as that server is to its neighbor in the group.
    fn links(&self, from: NodeId, to: NodeId) -> Vec<[NodeId; 2]> {
        let pairs = |from, to| {
            let ends = self.standing_for(&[to]);
            let starts = self.standing_for(&[from]).into_iter();
            Vec::from_iter(starts.flat_map(|from| ends.iter().map(move |to| [from, *to])))
        };
        let mut links = pairs(from, to);
        if self.groups.iter().any(|group| group.ends_with(&[from, to])) {
            links.extend(pairs(to, to).into_iter().filter(|[a, b]| a < b));
        } else if self.groups.iter().any(|group| group.ends_with(&[to, from])) {
            links.extend(pairs(from, from).into_iter().filter(|[a, b]| a > b));
        }
        links
    }

    /// Translates an action to the new cluster. The result is empty if its server was removed. The
    /// fault of a site also hits the site's new servers.
    fn translate(&self, original: &Action, is_of_site: bool) -> Vec<Action> {
        let mut action = original.clone();
        let with_servers = |nodes: &[NodeId]| {
            let mut action = original.clone();
            for (named, node) in action.servers_mut().into_iter().zip(nodes) {
                *named = *node;
            }
            action
        };

        match (&mut action, &servers(original)[..]) {
            (Action::SetSite { nodes, .. }, _) => *nodes = self.standing_for(nodes),
            (Action::Partition { groups }, _) => {
                *groups = groups
                    .iter()
                    .map(|group| self.standing_for(group))
                    .collect();
            }
            (_, [from, to]) => {
                return self
                    .links(*from, *to)
                    .iter()
                    .map(|link| with_servers(link))
                    .collect();
            }
            (_, named @ [_]) if is_of_site => {
                return self
                    .standing_for(named)
                    .chunks(1)
                    .map(with_servers)
                    .collect();
            }
            (action, _) => {
                for node in action.servers_mut() {
                    match self.first(*node) {
                        Some(new) => *node = new,
                        None if is_of_client(original) => *node = NodeId(1),
                        None => return Vec::new(),
                    }
                }
            }
        }
        vec![action]
    }
}

pub(super) fn resize(
    plan: &mut Plan,
    scenario: &mut Scenario,
    count: u32,
) -> Result<(), ConfigError> {
    if count == plan.nodes {
        return Ok(());
    }
    if scenario.voters.is_some_and(|voters| voters < plan.nodes)
        || plan.actions().any(names_members)
    {
        let accepted = format!(
            "{}, because the scenario names its members: compare with an edited text instead",
            plan.nodes
        );
        return Err(ConfigError::new(NODES, count, accepted));
    }

    let origins = Origins::of(plan, count);
    let lost = plan
        .actions()
        .filter(|action| origins.translate(action, false).is_empty());
    let lost = Vec::from_iter(lost.map(label));
    plan.note_left_out("the smaller cluster lacks that server", &lost);

    for TimedAction { at, action } in std::mem::take(&mut plan.early) {
        let translated = origins.translate(&action, false).into_iter();
        plan.early
            .extend(translated.map(|action| TimedAction { at, action }));
    }
    if let Some((_, leader)) = &mut plan.elected {
        *leader = origins.first(*leader).unwrap_or(NodeId(1));
    }
    for planned in std::mem::take(&mut plan.later) {
        let leader = planned.leader.and_then(|leader| origins.first(leader));
        for action in origins.translate(&planned.action, planned.is_of_site) {
            plan.later.push(Planned {
                action,
                leader,
                ..planned
            });
        }
    }

    for sites in [&mut scenario.sites, &mut plan.network.sites] {
        for site in sites.values_mut() {
            *site = origins.standing_for(site);
        }
        sites.retain(|_, site| !site.is_empty());
    }
    for (route, limits) in std::mem::take(&mut plan.network.limits).iter() {
        let routes = match route {
            Route::Link(from, to) => origins
                .links(*from, *to)
                .into_iter()
                .map(|[a, b]| Route::Link(a.min(b), a.max(b)))
                .collect(),
            Route::Connection(..) => vec![route.clone()],
        };
        for route in routes {
            plan.network.limits.insert(route, limits.clone());
        }
    }
    plan.nodes = count;
    scenario.nodes = count;
    scenario.voters = None;
    Ok(())
}

fn names_members(action: &Action) -> bool {
    matches!(
        action,
        Action::AddServer { .. }
            | Action::ChangeMembership { .. }
            | Action::OrderMembers { .. }
            | Action::RecreateCluster { .. }
    )
}
