use crate::{Action, ConnectionAction, Scenario, SimEventKind, Timeline, World, internal as open};
use flotilla_types::Instant;

/// A scenario with an action on a connection, and an alert that is newer than release 0.3.0.
const FILE: &str = "flotilla = 3\nname = 'x'\nend = '4s'\nnodes = 3\nactions = [
    { at = '1s', do = 'send', client = 1, lines = ['SET a 1'] },
    { at = '1s', do = 'set_calendar', node = 2, ahead = '60s' }]";

#[test]
fn an_action_of_a_connection_is_a_request_for_released_callers() {
    let released = Scenario::parse(FILE);
    let open = open::Scenario::parse(FILE);
    let released = released.expect("a scenario");
    let action = &released.actions[0].action;
    assert!(matches!(action, Action::Ask { .. }));
    let send = ConnectionAction::of(action).expect("it sends");
    assert_eq!((action.verb(), &Action::from(send)), ("send", action));
    assert_eq!(Ok(released.into()), open);
}

#[test]
fn released_callers_get_the_same_run_without_later_events() {
    let end = Instant(4_000_000);
    let mut open = World::of(open::Scenario::parse(FILE).expect("a scenario").into());
    let mut timeline = Timeline::new(Scenario::parse(FILE).expect("a scenario"), ());

    let mut later = 0;
    let mut traffic = 0;
    timeline.run_until(end, u64::MAX, &mut |world, step| {
        let whole = open.take_step().expect("it has the same steps");
        assert!(world.connection_events().iter().eq(whole.traffic()));
        assert!(
            !step
                .events
                .iter()
                .any(|event| matches!(event.kind, SimEventKind::AlertRaised { .. }))
        );
        later += whole.events.len() - step.events.len();
        traffic += whole.traffic().count();
    });

    // The connection is opened, and has a command and its reply. The leader raises the alert.
    assert_eq!((traffic, later), (3, 4));
    assert_eq!(timeline.world().fingerprint(), open.fingerprint());
}

#[test]
fn a_file_is_refused_if_a_part_of_it_would_be_dropped() {
    for (part, name) in [
        (
            "actions = [{ at = '1s', do = 'hang_disk', node = 1 }]",
            "hang_disk",
        ),
        ("sites.west = [1]", "[sites]"),
        ("cache.policy = 'volatile-lru'", "policy"),
        ("bootstrap = true", "bootstrap"),
        ("logs = '1 / 1 / 1'", "logs"),
    ] {
        let text = format!("flotilla = 4\nname = 'x'\nend = '4s'\nnodes = 3\n{part}");
        let error = Scenario::parse(&text).expect_err(name).to_string();
        assert!(
            error.contains(name) && error.contains("ScenarioFile::parse"),
            "{error}"
        );
        let world = crate::ScenarioFile::parse(&text).expect(name).world();
        assert_eq!(
            open::Scenario::parse(&text).as_ref(),
            Ok(&**world.current_scenario())
        );
    }
}
