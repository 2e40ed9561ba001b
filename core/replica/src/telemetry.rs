//! What a server counts and observes in its steps, and the metrics and alerts that follow from it.
//!
//! This module knows only its own server: `monitoring/` adds what a host knows. Start with
//! `observations.rs`, which has what is kept from step to step. `metrics.rs` and `alerts.rs` derive
//! the present numbers and alerts, and `alert_table.rs` explains each alert.

pub(crate) mod alert_causes;
pub(crate) mod alert_table;
mod alerts;
pub(crate) mod cache_bound;
pub(crate) mod impaired_voters;
pub(crate) mod metrics;
mod observations;
mod planned_waits;

use crate::io::Consistency;
use crate::shared::Shared;
use alert_table::{Alert, AlertKey};
use flotilla_cache::{RemovalReason, Removed};
use flotilla_raft::{ClockJump, Event, LeaseRefusal, Message, Raft};
use flotilla_types::{Index, Instant, NodeId, SmallMap};
use observations::Observations;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Telemetry {
    observations: Observations,
    key_stats: KeyStats,
    #[serde(skip)]
    read_counts: ReadCounts,
    /// Why a lease read last had to wait for a quorum.
    #[serde(skip)]
    lease_refusal: Option<LeaseRefusal>,
    /// The servers that a conflict of histories has stopped: when, and at which entry.
    conflicts: SmallMap<NodeId, (Instant, Index)>,
    /// The alerts about signs of a second history, each with the time when it was last seen.
    #[serde(skip)]
    second_histories: SmallMap<AlertKey, (Instant, Alert)>,
}

/// What has happened to keys since this server started. It never changes what the server does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyStats {
    /// The keys found by the Redis commands that this server has answered or proposed.
    pub hits: u64,
    pub misses: u64,
    pub expired: u64,
    pub evicted: u64,
}

/// Read requests by path, since this server started. A request may be a batch of commands.
///
/// Only the leader knows whether its lease was valid, so it counts the lease reads of all servers.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReadCounts {
    pub quorum: u64,
    pub lease: u64,
    /// Lease reads that had to wait for a quorum.
    pub lease_fallback: u64,
    pub stale: u64,
}

impl Telemetry {
    pub(crate) fn record_event(&mut self, now: Instant, event: &Event, raft: &Raft) {
        self.observations.record_event(now, event, raft);
        match event {
            Event::LeaseRead { .. } => self.read_counts.lease += 1,
            Event::LeaseReadRefused { why } => {
                self.read_counts.lease_fallback += 1;
                self.lease_refusal = Some(why.clone());
            }
            &Event::RivalLeader {
                leader,
                rival,
                term,
            } => {
                let leaders = [leader.min(rival), leader.max(rival)];
                self.note_second_history(now, Alert::TwoLeaders { leaders, term });
            }
            &Event::ReportContradicts { by: server, entry } => {
                self.note_second_history(now, Alert::ContradictingReport { server, entry });
            }
            _ => {}
        }
    }

    fn note_second_history(&mut self, now: Instant, alert: Alert) {
        self.second_histories.insert(alert.key(), (now, alert));
    }

    /// Returns the alerts about signs of a second history, each with the time of its last sign.
    pub(crate) fn second_histories(&self) -> impl Iterator<Item = &(Instant, Alert)> {
        self.second_histories.values()
    }

    /// Notes whether the sender of a message is in its wait after a start.
    pub(crate) fn on_message(&mut self, now: Instant, from: NodeId, message: &Message) {
        if let Message::ReportRequest(request) = message
            && request.is_waiting
        {
            self.observations.planned.note(now, from, request.run);
        }
    }

    pub(crate) fn note_conflict(&mut self, now: Instant, server: NodeId, index: Index) {
        self.conflicts.insert(server, (now, index));
    }

    /// Returns the servers that a conflict of histories has stopped: when, and at which entry.
    pub(crate) fn conflicts(&self) -> &SmallMap<NodeId, (Instant, Index)> {
        &self.conflicts
    }

    pub(crate) fn count_read_request(&mut self, consistency: Consistency) {
        match consistency {
            Consistency::Quorum => self.read_counts.quorum += 1,
            Consistency::Stale => self.read_counts.stale += 1,
            // The leader counts it in `record_event`, once its path is known.
            Consistency::Lease => {}
        }
    }

    pub(crate) fn read_counts(&self) -> ReadCounts {
        self.read_counts
    }

    /// Returns why a lease read last had to wait for a quorum.
    pub(crate) fn lease_refusal(&self) -> Option<&LeaseRefusal> {
        self.lease_refusal.as_ref()
    }

    /// Updates the observations at the end of a step.
    pub(crate) fn observe(&mut self, shared: &Shared, now: Instant) {
        self.observations.observe(
            now,
            &shared.raft,
            shared.applied.index,
            &shared.config.alerts,
        );
    }

    pub(crate) fn count_reads(&mut self, hits: u64, misses: u64) {
        self.key_stats.hits += hits;
        self.key_stats.misses += misses;
    }

    pub(crate) fn count_removals(&mut self, all: &[Removed]) {
        for removed in all {
            match removed.why {
                RemovalReason::Expired => self.key_stats.expired += 1,
                RemovalReason::Evicted(_) | RemovalReason::EvictedByModel => {
                    self.key_stats.evicted += 1
                }
            }
        }
    }

    /// Returns the latest jump of the clock, with its time. It is the only observation that changes
    /// what the server does.
    pub(crate) fn clock_jump(&self) -> Option<(Instant, ClockJump)> {
        self.observations.clock_jump
    }

    pub(crate) fn key_stats(&self) -> KeyStats {
        self.key_stats
    }
}
