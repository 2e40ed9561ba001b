//! *Notices* tell the host what applied entries mean for its blocked and subscribed clients, such
//! as that a key was written.

use crate::io::Effects;
use crate::shared::Shared;
use flotilla_cache::Notice;
use flotilla_raft::Message;

#[derive(Clone, Debug, Default)]
pub(crate) struct Notices {
    /// The notices so far. They outlast a step only if the host wants them.
    pub(super) all: Vec<Notice>,
    are_wanted: bool,
    /// Whether the host also wants [`Notice::Changed`].
    pub(super) are_changes_wanted: bool,
}

impl Notices {
    /// See [`Replica::take_notices`](crate::Replica::take_notices).
    pub(crate) fn take(&mut self) -> Vec<Notice> {
        self.are_wanted = true;
        std::mem::take(&mut self.all)
    }

    pub(crate) fn want_changes(&mut self, are_wanted: bool) {
        self.are_changes_wanted = are_wanted;
    }

    pub(crate) fn are_changes_wanted(&self) -> bool {
        self.are_changes_wanted
    }

    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    pub(crate) fn clear(&mut self) {
        self.all.clear();
    }

    /// Notes that a snapshot has replaced entries, whose notices the host will never get.
    pub(crate) fn note_skipped(&mut self) {
        self.all.push(Notice::Skipped);
    }

    /// Sends the commit index to the followers at once if their clients may wait for a notice from
    /// `first` on. Those clients would otherwise wait for the next heartbeat.
    pub(crate) fn finish(&mut self, shared: &mut Shared, first: usize, out: &mut Effects) {
        let are_awaited = self.end_step(first);
        if !are_awaited {
            return;
        }

        let commit = shared.raft.commit();
        let is_told = |node| {
            let mut sent = out.messages.iter().filter(|envelope| envelope.to == node);
            sent.any(|envelope| {
                let message = &envelope.message;
                matches!(message, Message::AppendRequest(append) if append.commit == commit)
            })
        };
        shared.raft.announce_commit(&is_told, &mut shared.output);
        shared.send(out);
    }

    /// Returns whether clients of other servers may wait for one of the notices from `first` on.
    /// Drops all notices if the host wants none.
    fn end_step(&mut self, first: usize) -> bool {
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
