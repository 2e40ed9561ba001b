//! What all parts of a server share: its settings, consensus, the log and the cache. It knows none
//! of the parts.
//!
//! `log_queue.rs` writes the log, and `sending.rs` hands messages to the host. `founding.rs` and
//! `proofs.rs` keep track of what identifies this server's log.

mod founding;
pub(crate) mod log_queue;
pub(crate) mod proofs;
pub(crate) mod sending;

use crate::config::cache_overrides::CacheOverrides;
use crate::config::{Config, Member};
use crate::io::error::StopError;
use crate::io::event::{Event, ReadObstacle};
use crate::io::origin::RequestOrigin;
use crate::io::{Busy, Effects, Outcome};
use crate::log_identity::applied_digest::AppliedDigest;
use crate::log_identity::founding::{BootstrapState, Foundings};
use crate::log_identity::log_history::LogHistory;
use flotilla_cache::Cache;
use flotilla_raft::{Entry, EventLevel, Output, Raft, Role};
use flotilla_types::{Incarnation, Index, InjectedBug, Instant, Level, NodeId, Position, Term};
use log_queue::LogQueue;
use std::sync::Arc;

#[derive(Clone, Debug)]
pub(super) struct Shared {
    pub(super) config: Arc<Config>,
    pub(super) overrides: Arc<CacheOverrides>,
    pub(super) member: Member,
    pub(super) raft: Raft,
    /// The output of consensus. Kept so that its buffers are reused.
    pub(super) output: Output,
    pub(super) log_queue: LogQueue,
    pub(super) cache: Cache,
    /// The last entry that was applied to the cache: the paper's lastApplied. Invariant:
    /// `applied <= commit`.
    pub(super) applied: Position,
    /// A digest that is equal on servers that have applied the same entries, also through
    /// snapshots.
    pub(super) digest: AppliedDigest,
    /// Whether the last step reached its limit before it had applied all committed entries.
    pub(super) has_more_to_apply: bool,
    /// The units of work of the commands that the latest step has applied. It decides no effect.
    pub(super) step_work: u64,
    /// The applied state of the founding (`log_identity/founding.rs`). `None` until it has applied
    /// that entry.
    pub(super) bootstrap_state: Option<Arc<BootstrapState>>,
    pub(super) foundings: Foundings,
    /// Identifies the entries without a nonce, for comparisons with a leader's.
    pub(super) history: LogHistory,
    /// The sender of the latest message. If that stops this server, it is told why.
    pub(super) last_sender: Option<NodeId>,
    /// The time of the last step.
    pub(super) called_at: Instant,
    pub(super) failed: Option<StopError>,
    /// The lowest incarnation that the cluster still accepts, if it is higher than this one.
    pub(super) superseded: Option<Incarnation>,
    /// Set once an operator shuts the server down.
    pub(super) shutdown: Option<Shutdown>,
}

impl Shared {
    /// The term that this server leads.
    pub(super) fn leads_in(&self) -> Option<Term> {
        let is_leader = matches!(self.raft.role(), Role::Leader(_));
        is_leader.then(|| self.raft.term())
    }

    pub(super) fn has_stopped(&self) -> bool {
        self.failed.is_some()
            || self.superseded.is_some()
            || self.shutdown.as_ref().is_some_and(Shutdown::has_ended)
    }

    pub(super) fn event_level(&self) -> EventLevel {
        self.output.level
    }

    pub(super) fn has_bug(&self, bug: InjectedBug) -> bool {
        self.member.mutants.is_on(bug)
    }

    pub(super) fn stop(&mut self, error: StopError, out: &mut Effects) {
        out.events.push(Event::Stopped(error.clone()));
        self.failed = Some(error);
    }

    pub(super) fn answer_busy(&self, origin: RequestOrigin, why: Busy, out: &mut Effects) {
        let client = origin.client();
        out.events.push(Event::AnsweredBusy { client, why });
        out.answers.push(origin.response(Outcome::Busy(why)));
    }

    /// Answers that this server does not lead, and names the leader, or the server that is about to
    /// lead.
    pub(super) fn redirect(&self, origin: RequestOrigin, out: &mut Effects) {
        let raft = &self.raft;
        let to = raft.handing_over_to().or_else(|| raft.recent_leader());
        let leader = to.filter(|leader| *leader != self.member.node);
        let client = origin.client();
        out.events.push(Event::RequestRedirected { client, leader });
        out.answers
            .push(origin.response(Outcome::NotLeader { leader }));
    }

    /// Redirects a read, and reports why.
    pub(super) fn decline_read(&self, origin: RequestOrigin, why: ReadObstacle, out: &mut Effects) {
        self.redirect(origin, out);
        let client = origin.client();
        out.events.push(Event::ReadDeclined { client, why });
    }

    /// Tells whether the applied state has a level at which clients are served. That of a new
    /// cluster has none before its first entry.
    pub(super) fn has_serving_level(&self) -> bool {
        self.cache.level() >= Level::OLDEST
    }

    /// Tells whether this server has applied entries of an old level, and not the raise yet.
    pub(super) fn awaits_first_raise(&self) -> bool {
        !self.has_serving_level() && self.applied.index > Index::ZERO
    }

    /// Returns the entry after the applied ones, if it is at or before `commit`.
    pub(super) fn next_to_apply(&self, commit: Index) -> Option<Entry> {
        let log = self.raft.log();
        log.range(self.applied.index, commit).next().cloned()
    }
}

/// The progress of a shutdown.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Shutdown {
    /// When a leader without a successor shuts down anyway. `None` after that time.
    pub(crate) until: Option<Instant>,
    /// Everything is answered and durable.
    pub(crate) ended: bool,
}

impl Shutdown {
    pub(crate) fn has_ended(&self) -> bool {
        self.ended
    }
}
