//! What a server compared when it stopped, because its leader lacks committed entries. The server
//! no longer runs after that step, so all numbers come from the event.

use super::Reason;
use super::recovery_rules::Compared;
use crate::explain::entry;
use crate::model::{Evidence, EvidenceRow, Tone};
use flotilla_raft::CommittedConflict;
use flotilla_types::NodeId;

pub(super) fn compared(id: NodeId, conflict: &CommittedConflict) -> Compared {
    let CommittedConflict {
        leader, sent, held, ..
    } = *conflict;

    // Only a snapshot is compared with an entry at another index.
    let (reason, question, name, own) = if sent.index == held.index {
        let question = format!("Is {leader}'s entry {} my committed one?", sent.index);
        (Reason::OtherTerm, question, "mine", "has")
    } else {
        let question = format!("Can my snapshot have {leader}'s entry {}?", sent.index);
        (Reason::LaterTerm, question, "snapshot", "ends at")
    };
    let decision = reason.with(format!(
        "{leader} has {}, {id}'s committed data {own} {}",
        entry(sent),
        entry(held)
    ));

    let row = |name: String, note: String| EvidenceRow {
        name,
        cells: Vec::new(),
        note,
    };
    let rows = [
        row(
            leader.to_string(),
            format!("has {} of term {}", sent.index, sent.term),
        ),
        row(
            name.into(),
            format!("{own} {} of term {}", held.index, held.term),
        ),
    ];
    let card = Evidence::asking(id, question, rows);
    Compared {
        decision,
        card: card.with_verdict(Tone::Bad, "No. So I stop, and keep my data."),
    }
}
