//! Tells the host what applied entries mean for its clients that wait.

use super::io::Effects;
use super::server::Replica;
use flotilla_cache::Notice;
use flotilla_raft::Message;

#[derive(Clone, Debug, Default)]
pub(super) struct Notices {
    /// Between steps, only if the host wants them.
    pub(super) all: Vec<Notice>,
    are_wanted: bool,
}

impl Notices {
    /// Ends the notices from `first` on. Returns whether clients of other servers may wait for one
    /// of them.
    fn finish(&mut self, first: usize) -> bool {
        let is_awaited = |notice: &Notice| match notice {
            Notice::Written { may_end_waits, .. } => *may_end_waits,
            _ => true,
        };
        let are_awaited = self.all[first..].iter().any(is_awaited);
        if !self.are_wanted {
            self.all.clear();
        }
        are_awaited
    }
}

impl Replica {
    /// Since the last call. A replica keeps none before the first one, and does the same with or
    /// without them.
    pub fn take_notices(&mut self) -> Vec<Notice> {
        self.notices.are_wanted = true;
        std::mem::take(&mut self.notices.all)
    }

    pub(super) fn note_skipped(&mut self) {
        self.notices.all.push(Notice::Skipped);
    }

    /// After entries have given the notices from `first` on. Without the leader's message, a
    /// follower's clients would wait for the next heartbeat.
    pub(super) fn finish_notices(&mut self, first: usize, out: &mut Effects) {
        if !self.notices.finish(first) {
            return;
        }
        let commit = self.shared.raft.commit();
        let is_told = |node| {
            let mut sent = out.messages.iter().filter(|envelope| envelope.to == node);
            sent.any(|it| matches!(&it.message, Message::AppendRequest(append) if append.commit == commit))
        };
        self.shared
            .raft
            .send_commit(&is_told, &mut self.shared.output);
        self.send(out);
    }
}
