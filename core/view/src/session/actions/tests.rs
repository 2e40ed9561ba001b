use super::Session;
use flotilla_replica::ClientId;
use flotilla_sim::{Action, Operation, SimEventKind};
use flotilla_types::{Instant, NodeId, with_header};

const SCENARIO: &str = with_header!(
    "name = \"x\"\nseed = 3\nend = \"9s\"\nnodes = 3\nactions = [
    { at = \"2s\", do = \"crash\", node = 2 },
    { at = \"3s\", do = \"restart\", node = 2 },
    { at = \"4s\", do = \"put\", client = 1, key = \"color\", value = \"blue\" } ]\n"
);
const END: Instant = Instant(6_000_000);

/// Returns the scenario at its end, with a crash of n3 by hand at 5 s.
fn session() -> Session {
    let mut session = Session::parse(SCENARIO).expect("a scenario");
    session.run_until(Instant(5_000_000), u64::MAX);
    session.act(Action::crash(NodeId(3))).expect("it is up");
    session.run_until(END, u64::MAX);
    session
}

/// Returns when servers crashed, or an action was refused.
fn faults(session: &Session) -> Vec<(u64, String)> {
    let mut faults = Vec::new();
    let head = session.timeline.head_step();
    session.timeline.replay(0, head, &mut |_, step| {
        let faulty = step.events.iter().filter(|event| {
            matches!(
                event.kind,
                SimEventKind::Crashed { .. } | SimEventKind::ActionRefused { .. }
            )
        });
        let texts = faulty.map(|event| flotilla_frame::explain::explain(event).caption);
        faults.extend(texts.map(|text| (step.time.0 / 1_000_000, text)));
    });
    faults
}

fn crash(node: u32) -> String {
    format!("n{node} crashes. Its memory is gone, but its files remain.")
}

fn labels(session: &Session) -> Vec<(u32, u64, String)> {
    let actions = session.scenario().actions.into_iter();
    actions
        .map(|action| (action.id, action.time, action.label))
        .collect()
}

/// Returns the action that was done last.
fn last_by_hand(session: &Session) -> Option<u32> {
    let actions = session.scenario().actions.into_iter();
    actions
        .filter(|action| action.by_hand)
        .map(|action| action.id)
        .max()
}

/// Asserts that the saved file makes the same run.
fn assert_saved(session: &Session) {
    let mut again = Session::parse(&session.toml()).expect("it was written just now");
    again.run_until(session.timeline.cursor(), u64::MAX);
    assert_eq!(again.fingerprint(), session.fingerprint());
}

#[test]
fn a_scenario_lists_its_actions_and_those_by_hand() {
    let session = session();
    let expected = [
        (1, 2_000_000, "n2 crashed"),
        (2, 3_000_000, "n2 restarted"),
        (3, 4_000_000, "c1's request: SET color blue"),
        (4, 5_000_000, "n3 crashed"),
    ];
    assert_eq!(
        labels(&session),
        expected.map(|(id, time, label)| (id, time, label.into()))
    );
    assert_eq!(last_by_hand(&session), Some(4));
    let view = session.scenario();
    assert_eq!(view.actions[0].sentence, "n2 crashes and loses its memory.");
}

#[test]
fn a_removed_crash_does_not_happen() {
    let mut session = session();
    assert_eq!(faults(&session), [(2, crash(2)), (5, crash(3))]);

    // The page has gone back to the crash.
    let shown = Instant(5_000_100);
    session.seek(shown, u64::MAX);
    let kept = session.remove_action(4).expect("it was done by hand");

    assert_eq!(kept, "Original");
    assert!(session.timeline.cursor() < Instant(5_000_000));
    assert!(
        session.timeline.head_step() > 100,
        "the past is still there"
    );

    while !session.run_until(shown, 10) {}
    assert_eq!(session.timeline.cursor(), shown);
    session.run_until(END, u64::MAX);
    assert_eq!(faults(&session), [(2, crash(2))]);
    assert_eq!(last_by_hand(&session), None);
    assert_saved(&session);
}

#[test]
fn later_actions_stay_when_one_of_the_scenario_is_removed() {
    let mut session = session();
    session.remove_action(1).expect("it is in the scenario");
    session.run_until(END, u64::MAX);
    let refused = "n2 is already running.".into();
    assert_eq!(faults(&session), [(3, refused), (5, crash(3))]);
    let ids: Vec<u32> = labels(&session).into_iter().map(|(id, ..)| id).collect();
    assert_eq!(ids, [2, 3, 4]);
    assert_saved(&session);
}

#[test]
fn a_moved_crash_happens_at_its_new_time() {
    for (to, place) in [(1_000_000, 0), (4_000_000, 3), (5_500_000, 3)] {
        let mut session = session();
        let kept = session.move_action(4, Instant(to)).expect("possible");
        assert_eq!(kept.as_deref(), Some("Original"));
        assert!(session.timeline.cursor().0 < to.min(5_000_000));
        session.run_until(END, u64::MAX);
        assert!(faults(&session).contains(&(to / 1_000_000, crash(3))));
        assert_eq!(faults(&session).len(), 2);
        assert_eq!(labels(&session)[place], (4, to, "n3 crashed".into()));
        assert_eq!(last_by_hand(&session), Some(4));
        assert_saved(&session);
    }
}

#[test]
fn the_former_run_can_be_opened_again() {
    let mut session = session();
    let before = session.fingerprint();
    session.remove_action(1).expect("it is in the scenario");
    session.run_until(END, u64::MAX);
    let without = session.fingerprint();
    assert_ne!(without, before);
    let names: Vec<String> = session
        .branches()
        .into_iter()
        .map(|branch| branch.name)
        .collect();
    assert_eq!(names, ["Original", "Removed: n2 crashed"]);

    while !session.compare(1, 1_000).expect("it is kept") {}
    let comparison = session.branch_comparison().expect("complete");
    assert_eq!(comparison.branched_at, Some(2_000_000));
    assert!(comparison.ours.actions.is_empty());
    assert_eq!(comparison.theirs.actions[0].time, 2_000_000);

    for (id, fingerprint) in [(1, before), (2, without)] {
        session.switch_branch(id).expect("it is kept");
        session.run_until(END, u64::MAX);
        assert_eq!(session.fingerprint(), fingerprint);
    }
}

/// Taking back what was done in the past leads to the run before it, and not to a copy of it.
#[test]
fn taking_back_an_action_opens_the_branch_before_it() {
    let mut session = Session::parse(SCENARIO).expect("a scenario");
    session.run_until(END, u64::MAX);
    let before = session.fingerprint();

    session.seek(Instant(1_000_000), u64::MAX);
    session.act(Action::crash(NodeId(3))).expect("it is up");

    let last = last_by_hand(&session).expect("the crash");
    let kept = session.remove_action(last).expect("it was done by hand");
    assert_eq!(kept, "n3 crash at 1000 ms");

    session.run_until(END, u64::MAX);
    assert_eq!(session.fingerprint(), before);
    let branches = session.branches();
    assert_eq!(branches.len(), 2);
    assert!(branches[0].shown, "the original");
}

#[test]
fn the_last_action_by_hand_is_the_newest_and_not_the_latest() {
    let mut session = session();
    let put = Operation::Increment {
        key: "n".into(),
        add: 1,
    };
    session
        .act(put.asked_by(ClientId(1)))
        .expect("there is a client");
    assert_eq!(last_by_hand(&session), Some(5));

    session.move_action(5, Instant(500_000)).expect("possible");
    assert_eq!(labels(&session)[0].0, 5);
    assert_eq!(last_by_hand(&session), Some(5));

    session.remove_action(5).expect("it was done by hand");
    assert_eq!(last_by_hand(&session), Some(4));

    let error = session.remove_action(5).expect_err("it is removed");
    assert_eq!(
        error.to_string(),
        "action is 5, but must be an action of this run"
    );
}

#[test]
fn an_action_that_stays_where_it_is_starts_no_branch() {
    let mut session = session();
    let at = Instant(2_000_000);
    assert_eq!(session.move_action(1, at), Ok(None));
    assert!(session.move_action(1, Instant(u64::MAX)).is_err());
    assert_eq!(session.branches().len(), 1);
    assert_eq!(session.timeline.cursor(), END);
}

#[test]
fn the_facts_of_an_action_name_its_mark() {
    let mut session = session();
    let node = NodeId(3);
    for action in [
        Action::WipeDisk { node },
        Action::Restart { node },
        Action::Isolate { node },
        Action::Heal {},
        Action::Pause { node },
    ] {
        session.act(action).expect("possible");

        let facts = session.scenario().actions.pop().expect("it was added");
        let markers = session.frame().markers;
        let now = session.timeline.cursor().0;
        let mark = markers
            .into_iter()
            .find(|marker| marker.time == now)
            .expect("it has one");
        let place = mark.node.map_or("world".into(), |id| format!("n{id}"));
        assert_eq!((facts.place, facts.marker), (place, Some(mark.kind)));
        session.run_until(Instant(now + 1_000), u64::MAX);
    }

    let recoveries = session.logs().key_recoveries.into_iter();
    assert_eq!(
        Vec::from_iter(recoveries.map(|recovery| recovery.server)),
        [3]
    );
}

#[test]
fn an_action_that_was_undone_and_repeated_keeps_its_new_id() {
    let mut session = session();
    session.remove_action(4).expect("it exists");
    session.run_until(Instant(5_000_000), u64::MAX);
    for node in [3, 1] {
        let crash = Action::crash(NodeId(node));
        session.act(crash).expect("it is up");
    }

    session.remove_action(6).expect("it exists");
    assert_eq!(last_by_hand(&session), Some(5));
}

#[test]
fn an_action_on_a_message_names_its_link_and_not_its_id() {
    let text = flotilla_types::with_header!("name = 'x'\nend = '1s'\nnodes = 3");
    let mut session = Session::parse(text).expect("valid");
    let message = loop {
        session.step_forward();
        if let Some(sent) = session.timeline.world().network().in_flight().next() {
            break sent.id.into();
        }
    };

    session.act(Action::Drop { message }).expect("in flight");

    let toml = session.toml();
    assert!(
        toml.contains(r#"kind = "pre_vote_request", number = 1"#),
        "{toml}"
    );
    let sentence = &session.scenario().actions[0].sentence;
    assert!(
        sentence.starts_with("The pre-vote request number 1 from n"),
        "{sentence}"
    );
    let mut reopened = Session::parse(&toml).expect("it was just written");
    reopened.run_until(session.timeline.cursor(), u64::MAX);
    assert_eq!(reopened.fingerprint(), session.fingerprint());
}
