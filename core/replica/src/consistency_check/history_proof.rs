//! Compares the entries that have no nonce: those from before level 11. Raft knows only their
//! terms, which a majority that was restored from old disks uses again.
//!
//! A leader's message that relies on such an entry comes with a **proof**: a digest of the history
//! up to there. The follower compares that with its own before Raft sees the message, and passes
//! the result on as a [`HostCheck`]:
//!
//! | the first difference is | the follower |
//! |---|---|
//! | at or before its commit index | stops, and leaves its log as it is |
//! | later | lets the leader replace the entries from there on |
//! | unknown, because either side lacks the digest | acknowledges and commits nothing |
//!
//! Asking the leader instead could deadlock: a ruling needs a commit, which may need this follower.
//! `claims.rs` asks only where no message can show the difference. `shared/proofs.rs` makes and
//! compares the proofs, from the digests in `log_identity/`.

pub(crate) mod claims;

use super::confirmation::Confirmation;
use crate::io::Effects;
use crate::io::error::StopError;
use crate::io::event::Event;
use crate::log_identity::history_name::HistoryName;
use crate::shared::Shared;
use crate::shared::proofs::Finding;
use flotilla_raft::{HostCheck, Message, Persist};
use flotilla_types::{Address, Instant};

/// Compares the entry that a message relies on with this log, and passes the message on to
/// consensus unless it contradicts a committed entry.
pub(crate) fn compare_then_pass(
    shared: &mut Shared,
    confirmation: &mut Confirmation,
    now: Instant,
    from: Address,
    name: HistoryName,
    message: Message,
    out: &mut Effects,
) {
    let Some(entry) = message.compared_entry() else {
        return (shared.raft).on_message(now, from, message, &mut shared.output);
    };

    let leader = from.node;
    let other_founding = shared.differs_from_founding(name);
    let finding = match other_founding {
        None => shared.compare(name, entry, &message),
        Some(_) => Finding::NotAsked,
    };
    let check = match finding {
        Finding::Differs(index) if index <= shared.raft.commit() => {
            return shared.stop(StopError::OtherEntries { index }, out);
        }
        Finding::Differs(index) => {
            out.events.push(Event::TermReused { leader, index });
            HostCheck::DiffersFrom(index)
        }
        Finding::Unproven => HostCheck::Inconclusive,
        Finding::Same | Finding::NotAsked => {
            other_founding.map_or(HostCheck::Passed, HostCheck::DiffersFrom)
        }
    };

    let term = message.term();
    let last_sent = match &message {
        Message::AppendRequest(request) => request.entry_ids().last().or(Some(entry)),
        _ => None,
    };
    let earlier_records = shared.output.records.len();
    shared.raft.set_host_check(check);
    (shared.raft).on_message(now, from, message, &mut shared.output);
    shared.raft.set_host_check(HostCheck::Passed);

    let mut records = shared.output.records[earlier_records..].iter();
    if let Some(Persist::Entry(first)) = records.find(|it| matches!(it, Persist::Entry(_))) {
        shared.history.truncate_from(first.position.index);
    }

    // If a compared append ends where this log does, the leader has all of this log.
    let follows = shared.raft.term() == term && shared.raft.leader() == Some(leader);
    let last = shared.raft.log().last_id();
    let is_compared = finding == Finding::Same || last.nonce.is_drawn();
    if follows && is_compared && last_sent == Some(last) {
        confirmation.on_match(shared, leader, out);
    }
}
