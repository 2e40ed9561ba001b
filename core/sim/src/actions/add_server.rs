//! Servers that are added during a run. Each gets the next number, and stays part of the world to
//! its end.

use crate::node::Node;
use crate::scenario::{Action, bounds};
use crate::world::World;
use crate::world::step::{ActionRefusal, Place, SimEventKind};
use flotilla_raft::MembershipChange;
use flotilla_replica::OperatorCommand;
use flotilla_types::NodeId;

impl World {
    /// Returns the highest server that the action names, if that has not been added yet.
    pub(super) fn awaited_server(&self, action: &Action) -> Option<NodeId> {
        let servers = self.nodes.len() as u32;
        let clients = self.clients.len() as u32;
        // The smallest cluster for which the action is valid ends with that server.
        let needed =
            (servers..=bounds::NODES).find(|count| action.validate(*count, clients).is_ok())?;
        (needed > servers).then_some(NodeId(needed))
    }

    pub(crate) fn add_server(&mut self, site: Option<&str>, replaces: Option<NodeId>) {
        let id = NodeId(self.nodes.len() as u32 + 1);
        let change = match self.members_with(id, site, replaces) {
            Ok(change) => change,
            Err(why) => return self.refuse(why),
        };

        let replaced_site = replaces.and_then(|node| self.network.site_of(node));
        let site = site.or(replaced_site).map(String::from);
        if let Some(site) = &site {
            let mut nodes = self.network.sites().get(site).cloned().unwrap_or_default();
            nodes.push(id);
            self.change_limits(|limits| limits.set_site(site, &nodes));
        }

        let node = Node::of(self.scenario(), id);
        self.nodes.push(node);
        for client in &mut self.clients {
            client.add_server(id);
        }

        self.record(
            Place::Node(id),
            SimEventKind::ServerAdded { site, replaces },
        );
        self.start(id);
        self.ask_leader(OperatorCommand::ChangeMembership(change));
    }

    /// Returns the membership with `id` as a new voter, and without `replaces`. If the leader has
    /// begun another change, this builds on that change's target.
    fn members_with(
        &self,
        id: NodeId,
        site: Option<&str>,
        replaces: Option<NodeId>,
    ) -> Result<MembershipChange, ActionRefusal> {
        if id.0 > bounds::NODES {
            return Err(ActionRefusal::TooManyServers);
        }
        if let Some(site) = site.filter(|site| !self.network.sites().contains_key(*site)) {
            return Err(ActionRefusal::NoSuchSite { site: site.into() });
        }

        let leader = self.leader().and_then(|leader| self.node(leader).replica());
        let members = leader.ok_or(ActionRefusal::NoLeader)?.raft().membership();
        if let Some(node) = replaces.filter(|node| !members.members().contains(node)) {
            return Err(ActionRefusal::NoMember { node });
        }

        let stays = |node: &NodeId| Some(*node) != replaces;
        let wanted = members
            .wanted
            .as_ref()
            .map_or(&members.voters, |wanted| &wanted.voters);
        let voters = Vec::from_iter(wanted.iter().copied().filter(stays).chain([id]));
        let learners = members.learners.iter().copied().filter(stays);
        let learners = learners
            .filter(|learner| !voters.contains(learner))
            .collect();
        Ok(MembershipChange { voters, learners })
    }
}
