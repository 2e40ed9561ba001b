//! What a server does while it waits for its disk.

use super::{Cluster, N1, N2, at};
use crate::AppendOutcome::{self, Storing};
use crate::{AppendRequest, Message, Nonce};
use flotilla_types::{Index, Position, Term};

/// N2 has received entry 2 from N1, and has not stored it yet.
fn storing() -> Cluster {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.fast_disks = false;
    cluster.propose(N1, "a");
    cluster.deliver();
    cluster
}

/// Sends N2 a heartbeat. Returns the answers that leave at once, and how many wait for the disk.
fn answers(cluster: &mut Cluster, term: Term, previous: Position) -> (Vec<AppendOutcome>, usize) {
    let round = 9;
    let heartbeat = Message::AppendRequest(AppendRequest {
        nonce: Nonce::Forgotten,
        term,
        previous,
        entries: Vec::new(),
        to_read: 0,
        commit: Index(1),
        round,
    });
    cluster.with(N2, |server, now, out| {
        server.on_message(now, N1, heartbeat, out)
    });

    let sent = cluster.messages.drain(..).map(|(_, to, message)| {
        let Message::AppendResponse(response) = message else {
            panic!("{message:?} answers no heartbeat")
        };
        assert_eq!((to, response.term, response.round), (N1, term, round));
        response.outcome
    });
    (
        sent.collect(),
        cluster.server(N2).waiting_messages().count(),
    )
}

#[test]
fn a_heartbeat_is_confirmed_before_the_log_is_stored() {
    assert_eq!(
        answers(&mut storing(), Term(1), at(1, 2)),
        (vec![Storing], 1)
    );
}

#[test]
fn a_heartbeat_is_not_confirmed_before_its_term_is_durable() {
    assert_eq!(answers(&mut storing(), Term(2), at(1, 2)), (vec![], 2));
}

#[test]
fn a_confirmed_heartbeat_is_answered_again_unless_the_same_acknowledgement_waits() {
    let mut cluster = storing();
    for (previous, waiting, why) in [
        (at(1, 2), 1, "the same acknowledgement"),
        (at(1, 1), 2, "another acknowledgement"),
        (at(1, 3), 3, "a rejection"),
        (at(1, 3), 4, "the same rejection"),
    ] {
        assert_eq!(
            answers(&mut cluster, Term(1), previous),
            (vec![Storing], waiting),
            "{why}"
        );
    }
}

#[test]
fn no_election_timer_ends_while_a_vote_is_stored() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.fast_disks = false;
    cluster.wake(N1);
    cluster.wake(N1);
    assert_eq!(cluster.server(N1).term(), Term(1));
}
