//! *Notices* tell the host what applied entries mean for its blocked and subscribed clients, such
//! as that a key was written.

use crate::io::Effects;
use crate::server::Replica;
use flotilla_cache::Notice;
use flotilla_raft::Message;

#[derive(Clone, Debug, Default)]
pub(crate) struct Notices {
    /// The notices so far. They outlast a step only if the host wants them.
    pub(crate) all: Vec<Notice>,
    are_wanted: bool,
    /// Whether the host also wants [`Notice::Changed`].
    pub(crate) are_changes_wanted: bool,
}

impl Notices {
    /// Returns whether clients of other servers may wait for one of the notices from `first` on.
    /// Drops all notices if the host wants none.
    fn finish(&mut self, first: usize) -> bool {
        let is_awaited = |notice: &Notice| match notice {
            Notice::Written { may_end_waits, .. } => *may_end_waits,
            // These are local to the server, so they must cause no message.
            Notice::Changed(_) | Notice::ScriptsRead(_) => false,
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
    /// Takes the notices since the last call. A replica keeps none before the first call, and
    /// behaves the same with or without them.
    pub fn take_notices(&mut self) -> Vec<Notice> {
        self.notices.are_wanted = true;
        std::mem::take(&mut self.notices.all)
    }

    /// Sets whether the notices include the keys that each entry changes and reads.
    pub fn report_changed_keys(&mut self, are_wanted: bool) {
        self.notices.are_changes_wanted = are_wanted;
    }

    #[must_use]
    pub fn reports_changed_keys(&self) -> bool {
        self.notices.are_changes_wanted
    }

    /// Notes that a snapshot has replaced entries, whose notices the host will never get.
    pub(crate) fn note_skipped(&mut self) {
        self.notices.all.push(Notice::Skipped);
    }

    /// Sends the commit index to the followers at once if their clients may wait for a notice from
    /// `first` on. Those clients would otherwise wait for the next heartbeat.
    pub(crate) fn finish_notices(&mut self, first: usize, out: &mut Effects) {
        let are_awaited = self.notices.finish(first);
        if !are_awaited {
            return;
        }

        let commit = self.shared.raft.commit();
        let is_told = |node| {
            let mut sent = out.messages.iter().filter(|envelope| envelope.to == node);
            sent.any(|envelope| {
                let message = &envelope.message;
                matches!(message, Message::AppendRequest(append) if append.commit == commit)
            })
        };
        self.shared
            .raft
            .announce_commit(&is_told, &mut self.shared.output);
        self.send(out);
    }
}
