//! What all parts of a server read: its settings, consensus, the log and the cache. It knows none
//! of the parts.

use crate::bootstrap::bootstrap_id::{BootstrapState, Foundings};
use crate::config::cache_overrides::CacheOverrides;
use crate::config::{Config, Member};
use crate::consistency_check::applied_digest::AppliedDigest;
use crate::consistency_check::history_proof::log_history::LogHistory;
use crate::io::error::StopError;
use crate::io::event::{Event, ReadObstacle};
use crate::io::{Busy, Effects, Outcome};
use crate::persistence::log_queue::LogQueue;
use crate::server::shutdown::Shutdown;
use crate::serving::pending_requests::RequestOrigin;
use flotilla_cache::Cache;
use flotilla_raft::{EventLevel, Output, Raft, Role};
use flotilla_types::{Incarnation, InjectedBug, Instant, NodeId, Position, Term};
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
    /// The applied state of the founding (`bootstrap/bootstrap_id.rs`). `None` until it has applied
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

    pub(super) fn has_bug(&self, mutant: InjectedBug) -> bool {
        self.member.mutants.is_on(mutant)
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
}
