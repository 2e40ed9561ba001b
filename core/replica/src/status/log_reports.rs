//! Carries the questions and answers of a server that has just started. `flotilla_raft` has the
//! rest, in `extensions/start_check.rs`.
//!
//! They travel as statuses, because a server of release 0.10.0 ignores one that it can't read. It
//! then counts as silent.

use super::encoding::{LogExchange, Statement};
use crate::server::Replica;
use flotilla_raft::Message;
use flotilla_types::{Instant, NodeId};

impl Replica {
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
