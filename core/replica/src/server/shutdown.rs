//! An orderly shutdown: the server transfers leadership, answers its requests, makes its data
//! durable, and records where its log ends.

use super::Replica;
use crate::io::Effects;
use crate::io::event::Event;
use crate::shared::Shutdown;
use flotilla_raft::Role;
use flotilla_types::Instant;

impl Replica {
    /// Whether the shutdown is complete. The server does nothing from then on.
    #[must_use]
    pub fn has_shut_down(&self) -> bool {
        self.shared
            .shutdown
            .as_ref()
            .is_some_and(Shutdown::has_ended)
    }

    /// Whether a shutdown has begun.
    #[must_use]
    pub fn is_shutting_down(&self) -> bool {
        self.shared.shutdown.is_some()
    }

    /// Whether a shutdown is in its last stage, which records where the log ends. The server
    /// ignores all messages from then on.
    #[must_use]
    pub fn has_closed_log(&self) -> bool {
        self.shared.log_queue.is_end_recorded()
    }

    pub(super) fn begin_shutdown(&mut self, now: Instant, out: &mut Effects) {
        // A leader without another voter cannot transfer leadership.
        let transfer = self
            .shared
            .raft
            .transfer_leadership(now, None, &mut self.shared.output);
        let successor = transfer.ok().or_else(|| self.shared.raft.handing_over_to());
        self.shared.shutdown = Some(Shutdown {
            until: Some(now + self.shared.config.raft.transfer_timeout),
            ended: false,
        });
        out.events.push(Event::ShutdownStarted { successor });
    }

    /// Completes the shutdown once another server leads or the time limit is over, and the data is
    /// durable.
    pub(super) fn advance_shutdown(&mut self, now: Instant, out: &mut Effects) {
        let Some(shutdown) = &mut self.shared.shutdown else {
            return;
        };

        // Until the time limit, a leader waits for its successor and for its clients' answers.
        shutdown.until = shutdown.until.filter(|until| now < *until);
        let leads = matches!(self.shared.raft.role(), Role::Leader(_));
        let is_transferring = leads && self.shared.raft.handing_over_to().is_some();
        let owes_replies =
            leads && self.proposals.len() + self.reads.len() + self.time.waiting_reads() > 0;
        if shutdown.ended || (shutdown.until.is_some() && (is_transferring || owes_replies)) {
            return;
        }

        // A snapshot comes first, because the log will name it.
        if self.snapshots.is_writing() || !self.shared.log_queue.close(self.shared.raft.commit()) {
            return;
        }

        // No client is left without an answer.
        let waiting = self.time.take_waiting();
        for origin in self.reads.take_waiting().into_iter().chain(waiting) {
            self.shared.redirect(origin, out);
        }
        let unanswered = self.proposals.abandon_unless(None).into_iter();
        let unknown = unanswered.map(|origin| origin.response(crate::io::Outcome::Unknown));
        out.answers.extend(unknown);

        if let Some(shutdown) = &mut self.shared.shutdown {
            shutdown.ended = true;
        }
        out.events.push(Event::ShutDown);
    }
}
