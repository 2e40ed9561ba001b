//! Tests that captions and reasons claim no more than is known.

use super::explain;
use super::server::staleness_text;
use flotilla_raft::{CommitReason, Contact, Event as Raft};
use flotilla_replica::{Event, Staleness};
use flotilla_sim::{Place, SimEvent, SimEventKind};
use flotilla_types::{Duration, Index, NodeId};

fn committed(stored: [u64; 3], needed_of_old: Option<u64>) -> String {
    let matched = (1..).map(NodeId).zip(stored.map(Index)).collect();
    let why = CommitReason::Quorum {
        matched,
        needed: 2,
        needed_of_old,
    };
    let from = Index(41);
    let to = Index(42);
    let event = Event::Raft(Raft::CommitAdvanced { from, to, why });
    let event = explain(&SimEvent {
        place: Place::Node(NodeId(2)),
        kind: SimEventKind::Replica(event),
    });
    event.reason.expect("it has numbers")
}

/// A new leader knows nothing of a log until its server has answered.
#[test]
fn a_leader_gives_no_number_for_a_server_that_has_not_answered() {
    assert_eq!(
        committed([0, 42, 42], None),
        "n2 has stored entry 42 and n3 entry 42. n2 does not know yet what n1 has stored. A \
         majority is two servers."
    );
    assert_eq!(
        committed([40, 42, 42], None),
        "n1 has stored entry 40, n2 entry 42 and n3 entry 42. A majority is two servers."
    );
    assert!(committed([0, 42, 42], Some(2)).contains("does not know yet what n1 has stored."));
}

#[test]
fn a_stale_answer_says_since_when_its_server_may_lack_entries() {
    let text = |contact| {
        staleness_text(Staleness {
            entries: 0,
            contact,
        })
    };
    let ago = Duration::micros(212_400);
    let leader = NodeId(2);
    let all = [
        Contact::Leader { leader, ago },
        Contact::Majority { ago },
        Contact::NoneSinceStart,
        Contact::BeforeClockJump,
    ];
    let expected = [
        "last heard from n2, its leader, 212.4 ms ago",
        "last reached a majority, as leader, 212.4 ms ago",
        "has not heard from a leader since it started",
        "has not heard from a leader since its clock jumped",
    ];

    for (contact, expected) in all.into_iter().zip(expected) {
        let text = text(contact);
        assert!(text.ends_with(expected), "{text}");
    }
}
