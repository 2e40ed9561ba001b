//! Starts a server, and keeps what it found, so that its recovery can be shown later.

use super::{Failure, Node, Status};
use crate::actions::election_timers::Timers;
use crate::disk::SimDisk;
use crate::log_table::LogTable;
use crate::world::step::{Place, SimEventKind};
use crate::world::{Due, World};
use flotilla_replica::{
    Effects, Event, Inputs, Member, Replica, Setup, StartError, write_given_log,
};
use flotilla_storage::Identity;
use flotilla_types::{ClusterId, Index, Instant, NodeId, Position, StableHash};
use std::sync::Arc;

/// The inputs and outcome of a server's latest start. Recovery is a pure function: given `disk` and
/// `identity`, it returns the same report again.
#[derive(Clone, Debug)]
pub struct LastStart {
    pub step: u64,
    pub at: Instant,
    /// What the host told the server about itself.
    pub identity: Identity,
    /// The disk as the server found it.
    pub disk: SimDisk,
    /// The highest commit index of the running servers: the server has to catch up to it.
    pub cluster_commit: Index,
    /// The position and cluster of a snapshot that the server used without validating it. Only an
    /// injected bug sets this.
    pub trusted: Option<(Position, ClusterId)>,
    pub error: Option<StartError>,
}

impl World {
    /// Prepares the first start. With given logs, the disks get them and the timers are held.
    pub(crate) fn prepare_boot(&mut self) {
        let table = self.scenario().logs.clone();
        for index in 0..self.nodes.len() {
            let id = self.nodes[index].id;
            if let Some(table) = &table {
                let row = &table.rows[index];
                let setup = self.next_setup(id);
                write_given_log(
                    &setup,
                    table.term,
                    &row.terms,
                    self.nodes[index].device.disk_mut(),
                )
                .expect("the longest given log fits on the smallest disk");
                if row.is_down {
                    // It has run before, so its next start is a restart.
                    self.nodes[index].runs = 1;
                    continue;
                }
            }
            self.schedule(Instant::ZERO, Due::Boot(id));
        }
        if table.is_some() {
            self.timers = Timers::Held;
        }
    }

    /// Returns the logs with which the present cluster began, if its scenario gives any.
    #[must_use]
    pub fn given_logs(&self) -> Option<&LogTable> {
        if self.recreations > 0 {
            return None;
        }
        self.scenario().logs.as_deref()
    }

    /// Returns how many servers have founded the cluster.
    pub(super) fn founders(&self) -> u32 {
        self.scenario().voters.unwrap_or(self.scenario().nodes)
    }

    /// Returns the servers that each server's settings list, which are all that exist.
    pub(super) fn listed(&self) -> Vec<NodeId> {
        self.nodes.iter().map(Node::id).collect()
    }

    /// Returns what a server is told at its next start.
    fn next_setup(&self, id: NodeId) -> Setup {
        let cluster = self.node(id).setup.cluster(self.cluster());
        let initial_voters = self.founders();
        // Servers that are not among the first voters learn the members from the leader.
        let known_voters = if id.0 <= initial_voters {
            initial_voters
        } else {
            0
        };
        let voters = (1..=known_voters).map(NodeId).collect();
        let member = Member {
            cluster,
            node: id,
            incarnation: self.node(id).next_incarnation(),
            voters,
            mutants: self.scenario().mutants,
            snapshots_in_files: self.scenario().disk.snapshots_in_files,
        };

        let node = self.node(id);
        let scenario = self.scenario();
        let config = Arc::clone(node.setup.config.as_ref().unwrap_or(&self.config));
        let edited = node.setup.overrides.as_deref();
        let seed = StableHash::of(scenario.seed)
            .text("replica")
            .number(id.0)
            .number(node.runs + 1)
            .finish();
        Setup {
            scripts: self.scripts(),
            overrides: edited.unwrap_or(&scenario.overrides).clone(),
            listed: self.listed(),
            ..Setup::new(config, member, seed)
        }
    }

    pub(crate) fn start(&mut self, id: NodeId) {
        let now = self.node(id).clock.at(self.now());
        let setup = self.next_setup(id);
        let identity = Identity {
            cluster: setup.member.cluster,
            node: id,
            incarnation: setup.member.incarnation,
        };

        let node = self.node_mut(id);
        node.powered = true;
        node.runs += 1;
        node.setup.was_mistyped_at_start = node.setup.is_mistyped;
        node.is_timeout_ordered = false;
        node.inputs = Inputs::default();

        let mut effects = Effects::default();
        let disk = node.device.disk();
        let started = Replica::start_from(setup, disk, now, &mut effects);
        let is_running = self.finish_start(identity, started, &effects);
        self.begin_roll_call(id);
        if is_running {
            self.carry_out_effects(id, effects);
        }
    }

    /// Records the outcome of a start. Returns whether the server runs.
    pub(crate) fn finish_start(
        &mut self,
        identity: Identity,
        started: Result<Replica, StartError>,
        effects: &Effects,
    ) -> bool {
        let id = identity.node;
        let run = self.node(identity.node).runs;
        self.record(Place::Node(id), SimEventKind::Started { run });

        let findings = effects.events.iter().filter_map(|event| match event {
            Event::Recovery(finding) => Some(finding.clone()),
            _ => None,
        });
        let findings = findings.collect();
        let last_start = self.note_start(identity, &effects.events, started.as_ref().err());

        let node = self.node_mut(id);
        node.last_start = Some(Arc::new(last_start));
        node.alerts.mark_stale();
        node.add_recovery(findings);

        match started {
            Ok(replica) => {
                node.status = Status::Up(Arc::new(replica));
                node.note_change();
                true
            }
            Err(error) => {
                node.status = Status::Failed(Failure::Start(error.clone()));
                self.record(Place::Node(id), SimEventKind::StartFailed { error });
                false
            }
        }
    }

    /// Returns the replica of a server that runs with the right cluster id.
    #[must_use]
    pub fn member(&self, id: NodeId) -> Option<&Replica> {
        let node = self.node(id);
        let is_member = node
            .last_start()
            .is_none_or(|start| start.identity.cluster == self.cluster());
        if is_member { node.replica() } else { None }
    }

    /// Captures a start for later display. Call it before recovery's repairs are written.
    fn note_start(
        &self,
        identity: Identity,
        events: &[Event],
        error: Option<&StartError>,
    ) -> LastStart {
        let running = self.nodes.iter().filter_map(Node::replica);
        let commits = running.map(|replica| replica.raft().commit());
        LastStart {
            step: self.steps(),
            at: self.now(),
            identity,
            disk: self.node(identity.node).device.disk().clone(),
            cluster_commit: commits.max().unwrap_or_default(),
            trusted: events.iter().find_map(|event| match event {
                Event::ForeignSnapshotTrusted {
                    covers, cluster, ..
                } => Some((*covers, *cluster)),
                _ => None,
            }),
            error: error.cloned(),
        }
    }
}
