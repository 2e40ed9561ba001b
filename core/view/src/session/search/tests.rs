use super::Session;
use flotilla_sim::{Action, Cause, Operation, Step};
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
fn next(session: &mut Session) -> (u64, bool) {
    while !session.seek_next(100) {}
    at(session)
}

fn previous(session: &mut Session) -> (u64, bool) {
    while !session.seek_previous(100) {}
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

#[test]
fn a_search_stops_at_elections_and_faults_but_not_at_repairs() {
    let crash = Cause::Action(Box::new(Action::crash(NodeId(2))));
    let wanted = all(SCENARIO, |_, step| {
        has_kind(&["candidate", "leader"], step) || step.cause == crash
    });

    let mut session = session(SCENARIO);
    for step in &wanted {
        assert_eq!(next(&mut session), (*step, true));
    }
    let end = session.timeline.world().scenario().end;
    assert!(!next(&mut session).1, "no further one");
    assert_eq!(session.timeline.cursor(), end);
    for step in wanted.iter().rev() {
        assert_eq!(previous(&mut session), (*step, true));
    }
    assert_eq!(previous(&mut session), (wanted[0], false), "it stays");
}

#[test]
fn a_search_finds_failed_checks() {
    let wanted = all(WITH_BUG, |session, step| {
        session.log.checks.failed_in(step.number).next().is_some()
    });
    assert!(!wanted.is_empty());

    let mut session = session(WITH_BUG);
    for step in wanted {
        while next(&mut session) < (step, true) && at(&session).1 {}
        assert_eq!(at(&session), (step, true));
    }
}

#[test]
fn between_two_steps_the_last_one_is_the_previous() {
    let mut session = session(SCENARIO);
    let (step, _) = next(&mut session);
    let time = session.timeline.cursor();
    session.seek(Instant(time.0 + 1), u64::MAX);
    assert_eq!(session.timeline.world().steps(), step, "nothing more yet");
    assert_eq!(previous(&mut session), (step, true));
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
    assert!(!session.seek_previous(5));
    session.seek(Instant(1_500_000), u64::MAX);
    previous(&mut session);
    assert!(
        session.timeline.cursor() < Instant(1_500_000),
        "the crash comes later"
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
