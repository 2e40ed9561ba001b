//! Tests that captions and reasons claim no more than is known.

use super::explain;
use super::server::staleness_text;
use crate::Session;
use flotilla_raft::{CommitReason, Contact, Event as Raft};
use flotilla_replica::{Event, Staleness};
use flotilla_sim::{Place, SimEvent, SimEventKind};
use flotilla_types::{Duration, Index, Instant, NodeId, with_header};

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

#[test]
fn a_tie_is_explained_by_the_server_that_wins_it() {
    let scenario = with_header!(
        r#"name = "x"
seed = 3
end = "2s"
nodes = 2
raft = { break_ties = true }
actions = [{ at = "1ms", do = "align_timers" }]
"#
    );
    let mut session = Session::parse(scenario).expect("a scenario");
    session.run_until(Instant(2_000_000), u64::MAX);

    let events = session.frame().events;
    let captions = events.iter().map(|event| event.caption.as_str());
    let ties: Vec<_> = captions
        .filter(|caption| caption.contains("lower id"))
        .collect();
    assert_eq!(
        ties,
        ["n1 would not vote for n2: both are asking, and the lower id goes first."]
    );
}

/// The injected bug acts in the step in which the check fails, and an event there says how.
#[test]
fn a_second_vote_in_a_term_is_named_where_it_is_given() {
    let scenario = with_header!(
        "name = \"x\"\nseed = 3\nend = \"2s\"\nnodes = 3\n\
        mutants = [\"votes-twice\"]\n\
        raft = { pre_vote = false }\n\
        actions = [\n\
          { at = \"1ms\", do = \"align_timers\" },\n\
        ]\n"
    );
    let mut session = Session::parse(scenario).expect("a scenario");
    session.run_until(Instant(2_000_000), u64::MAX);

    let frame = session.frame();
    let failed = frame.violations.first().expect("two leaders, or two votes");
    let events = frame
        .events
        .iter()
        .filter(|event| event.step == failed.step);
    let named = events.filter(|event| event.kind == "known-bug");
    let named: Vec<_> = named.map(|event| event.caption.as_str()).collect();
    assert_eq!(
        named,
        ["n3 votes for n1 in term 1, but it has already voted for itself."]
    );
}
