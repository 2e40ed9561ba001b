use crate::Session;
use expect_test::expect;
use flotilla_frame::model::CrashMomentsView;
use flotilla_sim::Action;
use flotilla_types::{HEADER, Instant, NodeId};

/// Runs a cluster in which n1 leads until c1 has sent `command` at 1 s, and `others` have happened.
/// Then it crashes n1, and follows all that.
fn crashed(server: &str, command: &str, others: &str, at_ms: u64) -> Session {
    let text = format!(
        "{HEADER}\nname = 'x'\nseed = 856\nend = '4s'\nnodes = 3\nclients.count = 2\nactions = [
        {{ at = '500ms', do = 'connect', client = 1, {server} }},
        {{ at = '600ms', do = 'send', client = 1, lines = ['SET visits 1'] }},
        {{ at = '1s', do = 'send', client = 1, lines = ['{command}'] }}, {others}
        {{ at = '3s', do = 'restart', node = 1 }}]"
    );
    let mut session = Session::parse(&text).expect("a scenario");
    session.seek(Instant(at_ms * 1_000), u64::MAX);
    session.act(Action::crash(NodeId(1))).expect("a crash");

    let crash = session
        .scenario()
        .actions
        .iter()
        .map(|action| action.id)
        .max();
    session.follow_actions(None, crash.as_slice(), true);
    while !session.look_ahead(1_000) {}
    session
}

fn moments(session: &mut Session) -> CrashMomentsView {
    assert!(session.begin_crash_moments());
    let mut views = std::iter::from_fn(|| session.crash_moments(100));
    views
        .find(|view| view.conclusion.is_some())
        .expect("a list")
}

fn table(view: CrashMomentsView) -> String {
    let rows = view.rows.iter().map(|row| {
        let outcome = row.outcome.as_ref().expect("an outcome");
        format!("{}: {}\n", row.step, outcome.text)
    });
    String::from_iter(rows) + &view.conclusion.expect("a conclusion") + "\n"
}

#[test]
fn a_crash_after_each_step_has_its_own_outcome() {
    let push = "{ at = '1200ms', do = 'redis', client = 2, command = 'RPUSH jobs a' },";
    let tables = [
        crashed("node = 1", "INCR visits", "", 1_004),
        crashed("node = 2", "INCR visits", "", 1_004),
        crashed("node = 1", "GET visits", "", 1_002),
        crashed("node = 1", "BRPOP jobs 0", push, 1_201),
    ]
    .map(|mut session| table(moments(&mut session)));

    expect![[r#"
        c1 sends it: not applied, no reply
        n1 adds and sends it: applied, no reply
        n2 and n3 accept it: applied, no reply
        n1 commits it: applied, no reply
        c1 gets its reply: applied, replied
        In four of these runs, c1 sees the same thing: a closed connection. So it can't tell whether the write was applied. Once it has a reply that is no error, the write stays.

        c1 sends it: applied, replied
        n1 adds and sends it: applied, replied
        n2 and n3 accept it: applied, replied
        n1 commits it: applied, replied
        c1 gets its reply: applied, replied
        c1 gets its reply in every run, because its own server stays up, and retries for it.

        c1 sends it: no reply
        n1 asks a majority: no reply
        n1 reads its cache: no reply
        c1 gets its reply: replied
        In three of these runs, c1 sees the same thing: a closed connection.

        c1 sends it: not applied, no reply
        n1 asks a majority: not applied, no reply
        n1 reads its cache: not applied, no reply
        c1 finds no element: not applied, no reply
        n1 adds and sends it: applied, no reply
        n2 and n3 accept it: applied, no reply
        n1 commits it: applied, no reply
        c1 gets its reply: applied, replied
        In seven of these runs, c1 sees the same thing: a closed connection. So it can't tell whether the write was applied. Once it has a reply that is no error, the write stays.
    "#]].assert_eq(&tables.join("\n"));
}

#[test]
fn a_row_opens_as_a_branch_whose_steps_end_as_the_row_says() {
    let mut session = crashed("node = 1", "INCR visits", "", 1_004);
    let rows = moments(&mut session).rows;

    for (place, row) in rows.iter().enumerate().rev() {
        let opened = session.open_crash_moment(place).expect("a row");
        session.seek(Instant(opened.time + 10), u64::MAX);
        session.follow_actions(None, &opened.actions, true);
        while !session.look_ahead(1_000) {}

        let steps = session.sequel(None).expect("steps");
        let last = &steps.steps.last().expect("a step").step;
        let is_applied = row
            .outcome
            .as_ref()
            .is_some_and(|own| own.text.starts_with("applied"));
        assert_eq!(
            last.text.contains("was applied as entry"),
            is_applied,
            "{last:?}"
        );
        assert_eq!(steps.crashed, Some(1));
        assert!(!session.toml().contains("restart"));
        assert!(session.crash_moments(1).expect("the list").rows[place].is_shown);
    }
    assert_eq!(session.branches().len(), rows.len() + 1);
    assert!(session.open_crash_moment(rows.len()).is_err());
}

#[test]
fn a_crash_that_interrupts_no_command_has_no_list() {
    let mut session = crashed("node = 1", "INCR visits", "", 1_500);

    assert_eq!(session.sequel(None).expect("steps").crashed, None);
    assert!(!session.begin_crash_moments());
}
