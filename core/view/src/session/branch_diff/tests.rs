use super::Session;
use crate::{BranchComparison, EventView, NodeStatus, SideView};
use flotilla_replica::ClientId;
use flotilla_sim::{Action, Operation};
use flotilla_types::{Instant, NodeId, with_header};

const SCENARIO: &str = with_header!(
    "name = \"x\"\nseed = 3\nend = \"9s\"\nnodes = 3\nactions = [
    { at = \"1s\", do = \"put\", client = 1, key = \"early\", value = \"v\" },
    { at = \"4s\", do = \"put\", client = 1, key = \"late\", value = \"v\" } ]"
);

const FORK: Instant = Instant(2_000_000);
const HEAD: Instant = Instant(5_000_000);

/// On the current branch, n1 crashes at 2 s.
fn branched() -> Session {
    let mut session = Session::parse(SCENARIO).expect("a scenario");
    session.run_until(HEAD, u64::MAX);
    session.seek(FORK, u64::MAX);
    session.act(Action::crash(NodeId(1))).expect("it is up");
    session.run_until(HEAD, u64::MAX);
    session
}

fn is_crash(event: &EventView) -> bool {
    (event.place.as_str(), event.kind.as_str()) == ("n1", "crashed")
}

const CRASH: &str = "n1 crashes and loses its memory.";

fn own_actions(side: &SideView) -> Vec<(u64, &str)> {
    let actions = side.actions.iter();
    actions.map(|own| (own.time, &*own.sentence)).collect()
}

/// Compares the branches in several calls, as the page does.
fn compare(session: &mut Session) -> BranchComparison {
    while !session.compare(1, 100).expect("it is kept") {
        assert!(session.branch_comparison().is_none(), "in progress");
    }
    session.branch_comparison().expect("it is done")
}

#[test]
fn branches_differ_from_the_first_different_action() {
    let mut session = branched();
    let before = session.fingerprint();
    let compared = compare(&mut session);
    assert_eq!(session.fingerprint(), before, "the moment shown stays");
    assert_eq!((compared.at, compared.same), (HEAD.0, false));
    let branched_at = compared.branched_at.expect("they differ");
    assert_eq!(branched_at, FORK.0);
    assert_eq!(own_actions(&compared.ours), [(FORK.0, CRASH)]);
    assert_eq!(
        own_actions(&compared.theirs),
        [],
        "the scenario's own are common"
    );
}

#[test]
fn servers_are_compared_at_the_moment_shown() {
    let mut session = branched();
    let compared = compare(&mut session);

    let first = &compared.servers[0];
    assert_eq!(
        (&first.ours.status, &first.theirs.status),
        (&NodeStatus::Down, &NodeStatus::Up)
    );

    // Each server has the state of its own branch.
    for (place, node) in session.timeline.world().nodes().iter().enumerate() {
        let replica = node.replica();
        let applied = replica.map_or(0, |replica| replica.applied().index.0);
        assert_eq!(compared.servers[place].ours.applied, applied);
    }

    session.switch_branch(1).expect("it is kept");
    session.run_until(HEAD, u64::MAX);
    for (place, node) in session.timeline.world().nodes().iter().enumerate() {
        let replica = node.replica().expect("all run");
        let theirs = &compared.servers[place].theirs;
        assert_eq!(theirs.applied, replica.applied().index.0);
        assert_eq!(theirs.term, replica.term().0);
        assert_eq!(theirs.last, replica.raft().log().last().index.0);
        assert_eq!(theirs.commit, replica.raft().commit().0);
    }
}

#[test]
fn only_events_of_one_branch_are_differences() {
    let mut session = branched();
    let compared = compare(&mut session);

    for (side, other) in [
        (&compared.ours, &compared.theirs),
        (&compared.theirs, &compared.ours),
    ] {
        assert!(side.events.iter().all(|event| event.time >= FORK.0));
        assert!(side.events.is_sorted_by_key(|event| event.id));
        for event in &side.events {
            let mut theirs = other.events.iter();
            assert!(
                theirs.all(|their| (&their.caption, &their.reason) != (&event.caption, &event.reason)),
                "{event:?}"
            );
        }
    }

    let crash = &compared.ours.events[0];
    assert!(is_crash(crash), "{crash:?}");
}

#[test]
fn before_the_branch_point_branches_are_compared_at_their_ends() {
    let mut session = branched();
    session.seek(Instant(1_000_000), u64::MAX);
    assert_eq!(compare(&mut session).at, HEAD.0);
    session.seek(Instant(3_000_000), u64::MAX);
    assert_eq!(compare(&mut session).at, 3_000_000);
}

/// Nothing was simulated without the action yet, and the moment shown is before it.
#[test]
fn a_removed_action_is_compared_at_once() {
    let mut session = branched();
    let crash = session.scenario().actions[1].id;
    session.remove_action(crash).expect("it was done by hand");
    assert!(session.timeline.head() < FORK);
    while !session.compare(2, 100).expect("it is kept") {}
    let compared = session.branch_comparison().expect("it is done");
    assert_eq!(own_actions(&compared.theirs), [(FORK.0, CRASH)]);
    assert_eq!(compared.at, HEAD.0);
    let first = &compared.servers[0];
    assert_eq!(
        (&first.ours.status, &first.theirs.status),
        (&NodeStatus::Up, &NodeStatus::Down)
    );

    session.act(Action::Heal {}).expect("always possible");
    while !session.compare(2, 100).expect("it is kept") {}
    let compared = session.branch_comparison().expect("it is done");
    assert_eq!(compared.at, HEAD.0, "nothing followed from the action yet");
}

#[test]
fn branches_with_the_same_actions_are_the_same() {
    let mut session = branched();
    for _ in 0..2 {
        session.go_to_step(100);
        session.act(Action::Heal {}).expect("always possible");
        session.run_until(HEAD, u64::MAX);
    }
    while !session.compare(3, 100).expect("it is kept") {}
    let compared = session.branch_comparison().expect("it is done");
    assert!(compared.same);
    assert_eq!(compared.branched_at, None);
    assert!(compared.ours.events.is_empty() && compared.theirs.events.is_empty());
    assert!(
        compared
            .servers
            .iter()
            .all(|server| server.ours == server.theirs)
    );
}

#[test]
fn a_comparison_starts_again_after_an_action() {
    let mut session = branched();
    assert!(!session.compare(1, 5).expect("it is kept"));
    let client = ClientId(1);
    let key = "k".into();
    session
        .act(Operation::Delete { key }.asked_by(client))
        .expect("there is a client");
    let compared = compare(&mut session);
    assert_eq!(own_actions(&compared.ours).len(), 2);
    assert!(session.compare(2, 5).is_err(), "it is shown");
}

#[test]
fn failed_checks_belong_to_their_branch() {
    let text = include_str!("../../../../../tests/scenarios/log-lost-believed.toml");
    let mut session = Session::parse(text).expect("a scenario");
    let end = session.timeline.world().scenario().end;
    session.run_until(end, u64::MAX);
    let broken = session.frame().violations;

    session.seek(Instant(1_000), u64::MAX);
    for node in 1..=session.timeline.world().scenario().nodes {
        session
            .act(Action::crash(NodeId(node)))
            .expect("there is one");
    }
    session.run_until(end, u64::MAX);

    let compared = compare(&mut session);
    assert_eq!(compared.theirs.violations, broken);
    assert_ne!(compared.ours.violations, broken);
}
