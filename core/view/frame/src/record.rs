//! Formats events for the transcripts of tests, one line each:
//! `n1 candidate term=2 why=no-leader(waited=282880us)`.

use crate::explain::explain;
use flotilla_replica::Event;
use flotilla_sim::{SimEvent, SimEventKind};
use flotilla_types::compact_text;
use serde::Serialize;

/// Formats an event as its place, its kind and its fields.
#[must_use]
pub fn line(sim_event: &SimEvent) -> String {
    let fields = match &sim_event.kind {
        SimEventKind::Replica(Event::Raft(event)) => fields(event),
        SimEventKind::Replica(Event::Recovery(finding)) => fields(finding),
        SimEventKind::Replica(event) => fields(event),
        SimEventKind::Client(event) => fields(event),
        what => fields(what),
    };
    let line = format!("{} {} {fields}", sim_event.place, explain(sim_event).kind);
    line.trim_end().into()
}

/// Formats the fields of a struct, or of a variant without its name: `term=2 votes=(n1 n2)`.
#[must_use]
pub fn fields(of: &impl Serialize) -> String {
    compact_text::fields(of)
}

/// Formats a value: `log-behind(candidate-last=3@t1 own-last=13@t2)`.
#[must_use]
pub fn text(of: &(impl Serialize + ?Sized)) -> String {
    compact_text::text(of)
}

#[cfg(test)]
mod tests {
    use super::text;
    use flotilla_cache::{KeyId, SessionId, TimeToLive};
    use flotilla_raft::{CampaignReason, CommitReason, VoteRefusal};
    use flotilla_replica::{ClientId, Event};
    use flotilla_sim::{
        ClientEvent, LostData, MessageId, Operation, Place, SimEvent, SimEventKind,
    };
    use flotilla_types::{
        Address, ClusterId, Duration, Incarnation, Index, Instant, LogTime, NodeId, Position, Term,
    };
    use std::sync::Arc;

    /// `compact_text` recognizes these types by their names, so renaming one changes its text.
    #[test]
    fn ids_times_and_positions_have_their_short_forms() {
        let restarted = Address {
            node: NodeId(2),
            incarnation: Incarnation(3),
        };
        let cluster = ClusterId(0x7c02);

        assert_eq!(text(&NodeId(1)), "n1");
        assert_eq!(text(&ClientId(2)), "c2");
        assert_eq!(text(&SessionId(3)), "s3");
        assert_eq!(text(&MessageId(4)), "#4");
        assert_eq!(text(&KeyId(5)), "#5");
        assert_eq!(text(&cluster), cluster.to_string());
        assert_eq!(text(&Instant(6_000)), "6ms");
        assert_eq!(text(&LogTime(7_000)), "7ms");
        assert_eq!(text(&TimeToLive(8_000)), "8ms");
        assert_eq!(text(&Position::new(Term(1), Index(9))), "9@t1");
        assert_eq!(text(&Address::from(NodeId(2))), "n2");
        assert_eq!(text(&restarted), "n2#3");
        assert_eq!(text(&flotilla_sim::Address::Node(NodeId(1))), "n1");
    }

    #[test]
    fn a_record_has_a_kind_and_the_fields_of_its_event() {
        let node = |what| (Place::Node(NodeId(1)), what);
        let raft = |event| node(SimEventKind::Replica(Event::Raft(event)));
        let client = |event| (Place::Client(ClientId(2)), SimEventKind::Client(event));
        let at = |term, index| Position::new(Term(term), Index(index));
        let waited = Duration::millis(150);

        let table = [
            (
                raft(flotilla_raft::Event::BecameCandidate {
                    term: Term(2),
                    why: CampaignReason::NoLeader { waited },
                }),
                "n1 candidate term=2 why=no-leader(waited=150ms)",
            ),
            (
                raft(flotilla_raft::Event::BecameLeader {
                    term: Term(2),
                    votes: vec![NodeId(1), NodeId(3)],
                    needed: 2,
                }),
                "n1 leader term=2 votes=(n1 n3) needed=2",
            ),
            (
                raft(flotilla_raft::Event::VoteRefused {
                    candidate: NodeId(2),
                    why: VoteRefusal::LogBehind {
                        candidate_last: at(1, 3),
                        own_last: at(2, 13),
                    },
                }),
                "n1 vote-refused candidate=n2 why=log-behind(candidate-last=3@t1 own-last=13@t2)",
            ),
            (
                raft(flotilla_raft::Event::CommitAdvanced {
                    from: Index(3),
                    to: Index(4),
                    why: CommitReason::Quorum {
                        matched: vec![(NodeId(1), Index(4)), (NodeId(2), Index(4))],
                        needed: 2,
                        needed_of_old: None,
                    },
                }),
                "n1 committed from=3 to=4 why=quorum(matched=(n1:4 n2:4) needed=2)",
            ),
            (
                raft(flotilla_raft::Event::FormerIncarnationRefused {
                    from: Address::from(NodeId(2)),
                    known: Incarnation(3),
                }),
                "n1 incarnation from=n2 known=3",
            ),
            (node(SimEventKind::Paused), "n1 paused"),
            (
                node(SimEventKind::Crashed {
                    lost: LostData {
                        bytes: 12,
                        files: 0,
                    },
                }),
                "n1 crashed lost=(bytes=12 files=0)",
            ),
            (
                node(SimEventKind::MessageDelayed {
                    message: MessageId(7),
                    until: Instant(1_500_000),
                }),
                "n1 delayed message=#7 until=1500ms",
            ),
            (
                client(ClientEvent::SessionOpened(SessionId(5))),
                "c2 session s5",
            ),
            (
                client(ClientEvent::Invoked(Arc::new(Operation::Put {
                    key: "a b".into(),
                    value: "x".repeat(50),
                    ttl: None,
                }))),
                "c2 asks do=put key=\"a b\" value=xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx…",
            ),
        ];

        for ((place, what), line) in table {
            assert_eq!(super::line(&SimEvent { place, kind: what }), line);
        }
    }
}
