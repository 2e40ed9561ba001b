//! The causes of events, as a session reports them.

use crate::Session;
use expect_test::expect;
use flotilla_types::{Duration, Instant, with_header};
use std::collections::BTreeSet;

const CRASH: &str = with_header!(
    r#"name = "crash"
    seed = 11
    end = "3s"
    nodes = 3
    actions = [
      { at = "500ms", do = "put", client = 1, key = "fruit", value = "pear" },
      { at = "900ms", do = "crash", node = 1 },
    ]
"#
);

/// Plays the page's first screen, on which c1 writes all the time, with a command at c2's prompt.
fn first_screen_with_command(millis: u64) -> Session {
    let text = include_str!("../../../../../www/src/state/lessons/scenarios/lesson-crash.toml");
    let send = format!("{{ at = '{millis}ms', do = 'send', client = 2, lines = ['SET pet cat'] }}");
    let mut session = Session::parse(&text.replacen("\n]", &format!("\n{send}]"), 1)).unwrap();
    session.run_until(Instant((millis + 60) * 1_000), u64::MAX);
    session
}

#[test]
fn a_reply_at_a_prompt_is_explained_by_its_own_write() {
    for millis in [645, 650, 654, 659, 663] {
        let session = first_screen_with_command(millis);
        let line = session.transcript(2).pop().unwrap();
        let why = session.why(line.event.unwrap(), 400).unwrap();
        let took = flotilla_frame::explain::span(Duration(line.took.unwrap()));
        assert_eq!(
            why.event.caption,
            format!("c2 gets its answer after {took}: OK.")
        );

        let chain = Vec::from_iter(why.causes.iter().map(|cause| &*cause.short)).join("; ");
        let indexes = BTreeSet::from_iter(chain.split("entry ").skip(1).map(|rest| &rest[..2]));
        assert_eq!(indexes.len(), 1, "{chain}");
        assert!(
            chain.contains("committed entry") && !chain.contains("c1"),
            "{chain}"
        );
        assert!(chain.ends_with("c2 sent: SET pet cat"), "{chain}");
    }
}

#[test]
fn a_finished_disk_write_names_its_entries() {
    let mut session = Session::parse(CRASH).unwrap();
    session.frame();
    session.run_until(Instant(600_000), u64::MAX);
    let mut events = session.frame().events;
    events.retain(|event| event.kind == "durable" && event.place == "n3");

    let captions = Vec::from_iter(events.iter().map(|event| &*event.caption));
    expect![[r"
        n3 has finished a write to its log.
        n3 has stored entry 1.
        n3 has stored entry 2.
        n3 has stored entry 3."]]
    .assert_eq(&captions.join("\n"));
    for event in events {
        assert_eq!(
            session.why(event.id, 0).unwrap().event.caption,
            event.caption
        );
    }
}
