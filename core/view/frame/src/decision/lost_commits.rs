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
    // Two entries at one position differ in their leaders' nonces.
    let other = if sent == held { "another " } else { "" };
    let decision = reason
        .with(format!(
            "{leader} has {}, {id}'s committed data {own} {other}{}",
            entry(sent),
            entry(held)
        ))
        .remark_if(sent == held, super::events::FOREIGN);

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
            format!("{own} {other}{} of term {}", held.index, held.term),
        ),
    ];
    let card = Evidence::asking(id, question, rows);
    Compared {
        decision,
        card: card.with_verdict(Tone::Bad, "No. So I stop, and keep my data."),
    }
}

#[cfg(test)]
mod tests {
    use super::compared;
    use flotilla_raft::CommittedConflict;
    use flotilla_types::{Index, NodeId, Position, Term};

    #[test]
    fn an_entry_below_the_snapshot_is_compared_with_the_end_of_the_snapshot() {
        let conflict = CommittedConflict {
            leader: NodeId(1),
            sent: Position::new(Term(2), Index(6)),
            held: Position::new(Term(1), Index(16)),
            commit: Index(16),
        };
        let compared = compared(NodeId(3), &conflict);

        assert_eq!(compared.decision.reason, "LaterTerm");
        assert_eq!(
            compared.decision.numbers,
            "n1 has entry 6 of term 2, n3's committed data ends at entry 16 of term 1"
        );
        assert_eq!(compared.card.question, "Can my snapshot have n1's entry 6?");
    }
}
