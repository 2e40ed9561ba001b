use super::{EventFilter, Session};
use flotilla_sim::{Action, Cause, Operation, Place, SimEventKind, Step};
use flotilla_types::{Instant, NodeId, with_header};

const SCENARIO: &str = with_header!(
    "name = \"x\"\nseed = 3\nend = \"9s\"\nnodes = 3\nactions = [
    { at = \"1s\", do = \"put\", client = 1, key = \"k\", value = \"v\" },
    { at = \"2s\", do = \"crash\", node = 2 },
    { at = \"3s\", do = \"restart\", node = 2 } ]"
);
const WITH_BUG: &str = include_str!("../../../../../tests/scenarios/log-lost-believed.toml");

fn session(text: &str) -> Session {
    Session::parse(text).expect("a scenario")
}

/// Searches forward in several calls, as the page does.
fn next(session: &mut Session, filter: EventFilter) -> (u64, bool) {
    while !session.seek_next(filter, 100) {}
    at(session)
}

fn previous(session: &mut Session, filter: EventFilter) -> (u64, bool) {
    while !session.seek_previous(filter, 100) {}
    at(session)
}

fn at(session: &Session) -> (u64, bool) {
    let result = session.search_result().expect("it has ended");
    (session.timeline.world().steps(), result.found)
}

/// Finds all matching steps by looking at each.
fn all(text: &str, matches: impl Fn(&Session, &Step) -> bool) -> Vec<u64> {
    let mut session = session(text);
    let end = session.timeline.world().scenario().end;
    let mut steps = Vec::new();
    while session.timeline.world().next_time() <= Some(end) {
        let step = session.next_step().expect("timers never end");
        if matches(&session, &step) {
            steps.push(step.number);
        }
    }
    steps
}

fn has_kind(kinds: &[&str], step: &Step) -> bool {
    let mut kinds_of_step = step
        .events
        .iter()
        .map(|event| flotilla_frame::explain::explain(event).kind);
    kinds_of_step.any(|kind| kinds.contains(&kind))
}

/// Asserts that, forward and backward, a search stops at exactly these steps.
fn check(text: &str, filter: EventFilter, wanted: &[u64]) {
    assert!(!wanted.is_empty(), "{filter:?} does happen");
    let mut session = session(text);
    for step in wanted {
        assert_eq!(next(&mut session, filter), (*step, true), "{filter:?}");
    }
    let end = session.timeline.world().scenario().end;
    assert!(!next(&mut session, filter).1, "{filter:?}: no further one");
    assert_eq!(session.timeline.cursor(), end);
    for step in wanted.iter().rev() {
        assert_eq!(previous(&mut session, filter), (*step, true), "{filter:?}");
    }
    let first = wanted[0];
    assert_eq!(previous(&mut session, filter), (first, false), "it stays");
}

#[test]
fn a_search_finds_every_election() {
    let kinds = ["candidate", "leader"];
    let wanted = all(SCENARIO, |_, step| has_kind(&kinds, step));
    check(SCENARIO, EventFilter::Election, &wanted);
}

#[test]
fn a_search_finds_commits_only_at_the_leader() {
    let highest = std::cell::Cell::new(0);
    let wanted = all(SCENARIO, |session, _| {
        let nodes = session.timeline.world().nodes().iter();
        let commits =
            nodes.filter_map(|node| node.replica().map(|replica| replica.raft().commit().0));
        let now = commits.max().unwrap_or(0);
        now > highest.replace(highest.get().max(now))
    });
    check(SCENARIO, EventFilter::Commit, &wanted);
}

#[test]
fn a_search_finds_faults_but_not_repairs() {
    let crash = Cause::Action(Box::new(Action::crash(NodeId(2))));
    let wanted = all(SCENARIO, |_, step| step.cause == crash);
    check(SCENARIO, EventFilter::Fault, &wanted);
}

#[test]
fn a_search_finds_failed_checks() {
    let wanted = all(WITH_BUG, |session, step| {
        session.log.checks.failed_in(step.number).next().is_some()
    });
    check(WITH_BUG, EventFilter::Violation, &wanted);
}

#[test]
fn a_search_finds_every_event_of_a_server() {
    let place = Place::Node(NodeId(2));
    let concerns = |step: &Step| step.events.iter().any(|event| event.place == place);
    let deadline = Cause::Deadline(NodeId(2));
    let wanted = all(SCENARIO, |_, step| concerns(step) || step.cause == deadline);
    check(SCENARIO, EventFilter::Node(2), &wanted);
}

#[test]
fn a_search_finds_messages_when_sent_and_when_delivered() {
    let sent_or_delivered = |kind: &SimEventKind| {
        matches!(
            kind,
            SimEventKind::Sent { .. } | SimEventKind::Delivered { .. }
        )
    };
    let wanted = all(SCENARIO, |_, step| {
        step.events
            .iter()
            .any(|event| sent_or_delivered(&event.kind))
    });
    check(SCENARIO, EventFilter::Message, &wanted);
}

#[test]
fn between_two_steps_the_last_one_is_the_previous() {
    let mut session = session(SCENARIO);
    let (step, _) = next(&mut session, EventFilter::Fault);
    let time = session.timeline.cursor();
    session.seek(Instant(time.0 + 1), u64::MAX);
    assert_eq!(session.timeline.world().steps(), step, "nothing more yet");
    assert_eq!(previous(&mut session, EventFilter::Fault), (step, true));
    assert_eq!(session.timeline.cursor(), time);
}

#[test]
fn skipping_idle_time_stops_at_a_message() {
    let mut session = session(SCENARIO);
    let in_flight = |session: &Session| session.timeline.world().network().in_flight().count();
    let far = Instant(60_000_000);
    let stops = crate::Stops {
        message: true,
        ..Default::default()
    };

    assert!(session.run_until_stop(far, stops, u64::MAX));
    let sent = session.timeline.world().steps();
    assert!(in_flight(&session) > 0 && session.timeline.cursor() < far);

    assert!(session.run_until_stop(far, stops, u64::MAX));
    assert_eq!(
        session.timeline.world().steps(),
        sent,
        "it is still in flight"
    );

    session.step_back();
    assert_eq!(in_flight(&session), 0, "no earlier step sent a message");
    let soon = Instant(session.timeline.cursor().0 + 1);
    assert!(session.run_until_stop(soon, stops, u64::MAX));
    assert_eq!(session.timeline.cursor(), soon);
}

#[test]
fn a_search_starts_again_after_a_jump() {
    let mut session = session(SCENARIO);
    session.run_until(Instant(5_000_000), u64::MAX);
    assert!(!session.seek_previous(EventFilter::Fault, 5));
    session.seek(Instant(1_500_000), u64::MAX);
    assert!(
        !previous(&mut session, EventFilter::Fault).1,
        "it comes later"
    );
}

fn run_until_idle(session: &mut Session) -> (bool, String) {
    while !session.run_until_idle(100) {}
    let result = session.search_result().expect("it has ended");
    (result.found, result.sentence)
}

#[test]
fn a_cluster_is_idle_when_all_have_applied_the_write() {
    let mut session = session(SCENARIO);
    session.run_until(Instant(1_000_000), u64::MAX);

    let (idle, sentence) = run_until_idle(&mut session);
    assert!(idle, "{sentence}");

    let world = session.timeline.world();
    assert!(session.timeline.cursor() < Instant(2_000_000));
    let last = world.nodes()[0]
        .replica()
        .map(|replica| replica.raft().log().last());
    for node in world.nodes() {
        let replica = node.replica().expect("all run");
        assert_eq!(Some(replica.applied()), last);
        assert_eq!(replica.cache().len(), 1);
    }
    assert_eq!(world.clients()[0].answers().all, 1);

    let before = session.timeline.cursor();
    assert!(run_until_idle(&mut session).0);
    assert_eq!(session.timeline.cursor(), before);
}

#[test]
fn a_cluster_that_stays_busy_ends_the_search_after_a_minute() {
    let mut session = session(SCENARIO);
    session.run_until(Instant(1_900_000), u64::MAX);
    let isolate = Action::Isolate { node: NodeId(3) };
    session.act(isolate).expect("there are three");
    session.run_until(Instant(2_500_000), u64::MAX);
    let began = session.timeline.cursor();

    // n2 comes back at 3 s, and n3 never hears of it.
    let put = Operation::Put {
        key: "k".into(),
        value: "w".into(),
        ttl: None,
    }
    .asked_by(flotilla_replica::ClientId(1));
    session.act(put).expect("there is a client");

    let (idle, sentence) = run_until_idle(&mut session);
    assert!(!idle, "{sentence}");
    assert!(sentence.contains("n3"), "{sentence}");
    let waited = session.timeline.cursor().since(began);
    assert_eq!(waited.as_micros() / 1_000_000, 60);
}
