//! Carries the questions and answers of a server that has just started, and stores a committed
//! entry that it turns out to lack. `flotilla_raft` has the rest, in `extensions/start_check.rs`.
//!
//! Reports travel as statuses, because a server of release 0.10.0 ignores one that it can't read.
//! It then counts as silent.

use super::encoding::{LogExchange, Statement};
use crate::server::Replica;
use flotilla_raft::{Message, ReportedEntry};
use flotilla_storage::{Disk, ReportedMarker};
use flotilla_types::{Instant, NodeId};

impl Replica {
    /// Begins the check after a start, with what the run before had still lacked.
    pub(crate) fn begin_start_check(&mut self, disk: &dyn Disk, now: Instant) {
        self.status.reported = ReportedMarker::find(disk);
        let shared = &mut self.shared;
        let founding = shared.founding_in_log().map(|founding| founding.id);
        let marker = (self.status.reported).filter(|marker| Some(marker.founding) == founding);
        let stored = marker.map(|marker| ReportedEntry {
            by: marker.by,
            entry: marker.entry,
            is_committed: true,
        });
        (shared.raft).begin_start_check(now, stored, &mut shared.output);
    }

    /// Brings the marker in line with what consensus lacks. It stays until the log that has caught
    /// up is durable.
    pub(crate) fn store_lacked_commit(&mut self) {
        let shared = &mut self.shared;
        let stored = self.status.reported;
        let lacked = shared.raft.lacked_commit().zip(shared.founding_in_log());
        let wanted = lacked.map(|(reported, founding)| ReportedMarker {
            founding: founding.id,
            by: reported.by,
            entry: reported.entry,
        });
        let is_needed = |marker: &ReportedMarker| {
            shared.raft.durable_last() < marker.entry.index.min(shared.raft.log().last().index)
        };
        let wanted = wanted.or(stored.filter(is_needed));

        if wanted != stored {
            let ops = ReportedMarker::replace(stored, wanted);
            shared.log_queue.add_ops(ops);
            self.status.reported = wanted;
        }
    }

    /// Sends the questions that consensus asks for.
    pub(crate) fn ask_for_log_reports(&mut self) {
        let run = self.shared.raft.run();
        for voter in std::mem::take(&mut self.shared.output.asks_for_reports) {
            self.send_log_report(voter, run, false);
        }
    }

    /// Answers a question, and passes the sender's report on to consensus.
    pub(super) fn on_log_exchange(&mut self, now: Instant, from: NodeId, exchange: LogExchange) {
        let LogExchange {
            run,
            is_answer,
            report,
        } = exchange;
        if !is_answer {
            self.send_log_report(from, run, true);
        }

        let shared = &mut self.shared;
        let answers_this_run = is_answer && run == shared.raft.run();
        (shared.raft).on_log_report(now, from, (report, answers_this_run), &mut shared.output);
    }

    fn send_log_report(&mut self, to: NodeId, run: u64, is_answer: bool) {
        let exchange = LogExchange {
            run,
            is_answer,
            report: self.shared.raft.log_report(),
        };
        let status = Statement::Log(exchange).encode(self.term());
        let message = Message::StatusResponse(status);
        self.shared.output.messages.push((to, message));
    }
}
