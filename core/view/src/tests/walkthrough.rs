//! Tests of how steps are listed and searched. `cases.rs` and `random.rs` test what they say.

mod cases;
mod oracle;
mod random;
mod repairs;
mod tour;
mod visitor;

use crate::session::{Session, StepQuery};
use cases::idle;
use expect_test::expect;
use flotilla_frame::model::StoryStepView;
use flotilla_sim::Recording;
use flotilla_types::Instant;

fn titles(steps: &[StoryStepView]) -> String {
    let line = |step: &StoryStepView| {
        let card = step.evidence.as_ref().map_or("", |_| " [card]");
        format!("{}{card}\n", step.step.title)
    };
    steps.iter().map(line).collect()
}

#[test]
fn looking_ahead_stops_at_its_bound_can_continue_and_changes_no_history() {
    let mut visitor = idle();
    for _ in 0..9 {
        visitor.act("'transfer_leadership'").wait(200);
    }
    let state = |session: &Session| {
        let head = session.timeline().head_step();
        (session.fingerprint(), head, session.toml())
    };
    let before = state(&visitor.session);

    visitor.session.follow_actions(None, &[3], true);
    let first = visitor.look_ahead();
    visitor.session.continue_sequel();
    let second = visitor.look_ahead();

    assert!(first.can_continue);
    assert!(
        first.steps[20]
            .step
            .text
            .contains("The steps look no further than")
    );
    assert_eq!(second.steps[..20], first.steps[..20]);
    assert_eq!(second.steps.len(), 41);
    assert_eq!(state(&visitor.session), before);
}

#[test]
fn only_a_request_of_the_visitor_keeps_the_steps_open_for_the_next_action() {
    let mut visitor = idle();
    visitor.act("'send', client = 1, lines = ['BLPOP jobs 0']");
    assert!(visitor.steps().has_open_request);

    visitor
        .wait(100)
        .also("'send', client = 2, lines = ['RPUSH jobs a']");
    assert!(!visitor.steps().has_open_request);

    visitor.act("'put', client = 1, key = 'a', value = '1'");
    visitor.act("'crash', node = 1").also("'crash', node = 2");
    assert!(!visitor.steps().has_open_request);
}

/// Returns the steps of a command that waits behind a write in flight and the `queued` commands.
fn pipelined(queued: &str, command: &str) -> Vec<StoryStepView> {
    let mut visitor = idle();
    for lines in ["'SET a 1'", queued, command] {
        visitor
            .wait(1)
            .act(&format!("'send', client = 2, lines = [{lines}]"));
    }
    visitor.steps().steps
}

#[test]
fn a_pipelined_command_gets_no_steps_of_an_equal_one() {
    let times = |queued| Vec::from_iter(pipelined(queued, "'GET a'").iter().map(|step| step.time));

    assert_eq!(times("'GET a', 'SET a 2'"), times("'GET b', 'SET a 2'"));
}

#[test]
fn a_pipelined_command_is_followed_however_it_is_quoted() {
    for queued in ["'PING'", "'SET a 2', 'PING'", "'SET pet cat'"] {
        let titles = titles(&pipelined(queued, r#"'SET pet "cat"'"#));
        assert!(titles.contains("n1 commits entry 7"), "{queued}: {titles}");
    }
}

#[test]
fn a_command_gets_the_steps_of_its_verb_also_beside_a_connection() {
    for (verb, command) in [
        ("'put', key = 'pet', value = 'cat'", "'set pet cat'"),
        ("'increment', key = 'visits'", "'INCR visits'"),
        (
            "'get', key = 'color', node = 2, path = 'stale'",
            "'GET color', node = 2, path = 'stale'",
        ),
    ] {
        for client in [1, 2] {
            let steps = |action: &str| {
                let action = format!("{action}, client = {client}");
                titles(&idle().act(&action).steps().steps)
            };
            let of_command = steps(&format!("'redis', command = {command}"));
            assert!(of_command.contains("You get the answer"), "{of_command}");
            assert_eq!(of_command, steps(verb));
        }
    }
}

#[test]
fn a_change_of_the_voters_is_about_all_of_them() {
    let steps = idle().act("'add_server'").steps().steps;

    let change = &steps[steps.len() - 2];
    assert_eq!(change.step.title, "The voters are now n1, n2, n3 and n4");
    assert_eq!(
        change.subject.as_ref().expect("a subject").servers,
        [1, 2, 3, 4]
    );
}

#[test]
fn a_value_that_reads_ok_confirms_nothing() {
    let mut visitor = idle();
    for (action, is_ok) in [
        ("'put', client = 2, key = 'a', value = 'OK'", true),
        ("'get', client = 2, key = 'a'", false),
        ("'send', client = 2, lines = ['SET a OK']", true),
        ("'send', client = 2, lines = ['GET a']", false),
    ] {
        let stage = visitor.act(action).wait(200).session.stage();
        assert_eq!(stage.clients[1].is_ok, is_ok, "{action}");
    }
}

#[test]
fn an_exercise_has_no_steps_before_its_questions_are_answered() {
    let text = include_str!("../../../../www/src/state/exercises/files/predict-a-partition.toml");
    let mut session = Session::parse(text).expect("an exercise");

    session.follow_actions(None, &[1], true);

    assert!(session.look_ahead(100));
    assert_eq!(session.sequel(None), None);
}

/// Presses a button beside Play again and again.
fn walk(
    session: &mut Session,
    forward: bool,
    with_writes: bool,
) -> impl Iterator<Item = StoryStepView> {
    let mut position = None;
    core::iter::from_fn(move || {
        session.begin_step_search(StepQuery {
            forward,
            with_writes,
            position,
        });
        while !session.seek_step(50) {}
        let step = session.found_step()?;
        assert_eq!(step.time, Some(session.timeline().cursor().0));
        position = Some(step.position);
        Some(step)
    })
}

#[test]
fn the_buttons_meet_the_same_steps_both_ways_and_follow_writes_in_between() {
    let mut visitor = idle();
    let listed = visitor.act("'crash', node = 1").steps().steps;
    visitor
        .wait(2_000)
        .act("'write', client = 1, keys = 1, prefix = 'k'");
    let text = visitor.session.toml();
    let open = || {
        let mut session = Session::parse(&text).expect("a scenario");
        session.seek(Instant(999_999), u64::MAX);
        session
    };

    let skipping = Vec::from_iter(walk(&mut open(), true, false));
    assert_eq!(skipping, listed[..listed.len() - 1]);

    let mut session = open();
    let mut forward = Vec::from_iter(walk(&mut session, true, true));
    expect![[r#"
        c1 sends SET k1 v1
        c1 sends SET k1 v1 again, to n2
        c1 is redirected to n3
        n3 adds SET k1 v1 as entry 7
        n2 accepts entry 7 [card]
        n3 commits entry 7 [card]
        c1 gets the answer: OK
        Two of three caches have applied entry 7
    "#]]
    .assert_eq(&titles(&forward[skipping.len()..]));

    session.seek(
        Instant(forward[forward.len() - 1].time.expect("a time")),
        u64::MAX,
    );
    let mut back = Vec::from_iter(walk(&mut session, false, true));
    back.reverse();
    forward.pop();
    assert!(back.ends_with(&forward), "{}", titles(&back));
    assert!(titles(&back).contains("n1 wins, and leads term 1"));
}

#[test]
fn the_buttons_stop_at_each_step_of_a_moment_and_at_a_distant_expiry() {
    let mut visitor = idle();
    visitor
        .act("'send', client = 2, lines = ['CONFIG SET cache.capacity_bytes 1024']")
        .finish();
    let set = format!("SET big {} EX 20", "x".repeat(1_010));
    visitor.act(&format!("'send', client = 2, lines = ['{set}']"));
    visitor.go_to(Instant(5_000_000));

    let back = Vec::from_iter(walk(&mut visitor.session, false, false).take(4));
    visitor.go_to(Instant(15_000_000));
    let next = Vec::from_iter(walk(&mut visitor.session, true, false).take(1));

    expect![[r#"
        All three caches have applied entry 7
        You get the answer: OK
        n1 evicts color
        n1 commits entry 7 [card]
        The key big expires
    "#]]
    .assert_eq(&(titles(&back) + &titles(&next)));
    assert_eq!(back[2].time, back[3].time);
}

#[test]
fn a_recording_has_the_same_kinds_of_steps() {
    let file = include_bytes!("../../../../www/src/state/share/examples/leader-killed.flotilla");
    let recording = Recording::open(&file.to_vec().into()).expect("a recording");
    let mut session = Session::recorded(recording);

    let writes = Vec::from_iter(walk(&mut session, true, true).take(12));
    let others = Vec::from_iter(walk(&mut session, true, false).take(10));

    expect![[r#"
        n1's recording begins
        c2 sends RPUSH mail job:1
        n1 adds RPUSH mail job:1 as entry 6
        n2 and n3 accept entry 6 [card]
        n1 commits entry 6 [card]
        c2 gets the answer: 1
        All three caches have applied entry 6
        c3 sends RPUSH mail job:2
        n1 adds RPUSH mail job:2 as entry 8
        n2 and n3 accept entry 8 [card]
        n1 commits entry 8 [card]
        c3 gets the answer: 2
        n1's process is killed
        n2 times out
        n2 starts an election
        n3 votes for n2 [card]
        n2 wins, and leads term 2 [card]
        n2 commits its first entry [card]
        n1 restarts, and reads its disk
        n1 asks the other servers what they have
        n1 knows that it is behind
        n2 sends n1 entries 78 to 133
    "#]]
    .assert_eq(&(titles(&writes) + &titles(&others)));
}

#[test]
fn the_steps_of_a_recovery_need_no_action_of_the_visitor() {
    let text = include_str!("../../../../tests/scenarios/log-lost.toml");
    let mut session = Session::parse(text).expect("a scenario");
    session.seek(Instant(4_000_000), u64::MAX);

    session.follow_actions(Some(Instant(4_000_000)), &[], false);
    while !session.look_ahead(1_000) {}

    let view = session.sequel(None).expect("steps");
    let stage = |step: &StoryStepView| Some(step.subject.as_ref()?.recovery.as_ref()?.stage);
    let stages = Vec::from_iter(view.steps.iter().take(4).map(stage));
    assert_eq!(view.title, "n3 starts from its disk");
    assert_eq!(stages, [Some(0), Some(1), Some(2), None]);
}

#[test]
fn the_visitors_actions_are_restored_in_their_order() {
    let mut visitor = idle();
    visitor
        .act("'crash', node = 3")
        .wait(10)
        .act("'restart', node = 3");
    let mut session = Session::parse(&visitor.session.toml()).expect("a scenario");

    assert!(session.restore_by_hand(&[3, 3]).is_err());
    assert!(session.restore_by_hand(&[5]).is_err());
    session.restore_by_hand(&[4, 3]).expect("two actions");

    let actions = session.scenario().actions.into_iter();
    let marks = Vec::from_iter(actions.map(|action| (action.id, action.by_hand)));
    assert_eq!(marks, [(1, false), (2, false), (4, true), (3, true)]);
}
