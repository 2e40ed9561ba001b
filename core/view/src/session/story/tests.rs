use crate::session::stage::tests::{at, caches, network};
use crate::{EventView, Evidence, EvidenceLook, Session, StepSubject, StoryRun};
use core::fmt::Write;
use flotilla_frame::events::views;
use flotilla_frame::frame::messages::labeled;
use flotilla_sim::{Action, World};
use flotilla_types::{Instant, NodeId};
use std::sync::Arc;

const STORIES: [&str; 33] = [
    "story-write",
    "story-crash",
    "story-catch-up",
    "story-reconcile",
    "story-conflict",
    "story-read",
    "lost-lock",
    "paused-lock-holder",
    "partial-partition",
    "slow-disk-elections",
    "hanging-disk",
    "two-data-centers",
    "never-catches-up",
    "story-figure-7",
    "story-figure-8",
    "longest-log-wins",
    "minority-leader",
    "growing-and-shrinking",
    "log-lost-believed",
    "majority-forgot",
    "old-volumes",
    "one-old-disk",
    "lease-expiry",
    "four-ways-to-read",
    "exactly-once",
    "concurrent-writes",
    "model-down",
    "rolling-restart",
    "another-life",
    "another-life-believed",
    "both-followers-stale",
    "fifty-writes",
    "follower-recovery",
];

fn file(id: &str) -> String {
    let path = format!(
        "{}/../../tests/scenarios/{id}.toml",
        env!("CARGO_MANIFEST_DIR")
    );
    std::fs::read_to_string(path).expect("a file")
}

fn open(text: &str) -> Session {
    Session::parse(text).expect("a scenario")
}

/// Formats evidence in one line. An entry is written as `index/term`.
fn in_a_line(evidence: &Evidence) -> String {
    let rows = evidence.rows.iter().map(|row| {
        let cells = row.cells.iter().map(|cell| match cell.look {
            EvidenceLook::Compared => format!(" [{}/{}]", cell.index, cell.term),
            EvidenceLook::Earlier => format!(" {}/{}", cell.index, cell.term),
            EvidenceLook::Removed => format!(" ~{}/{}~", cell.index, cell.term),
            EvidenceLook::InSnapshot => format!(" ({})", cell.index),
            EvidenceLook::Awaited | EvidenceLook::Absent => " -".into(),
        });
        format!("{}{} {}", row.name, String::from_iter(cells), row.note)
    });
    let rows = Vec::from_iter(rows).join("; ");
    format!(
        "n{}: {} {rows}. {}",
        evidence.server, evidence.question, evidence.verdict
    )
}

/// Lists what the drawing highlights for a step.
fn named(subject: &StepSubject) -> String {
    let mut names = Vec::from_iter(subject.servers.iter().map(|id| format!("n{id}")));
    names.extend(subject.clients.iter().map(|id| format!("c{id}")));
    names.extend(subject.entries.iter().map(u64::to_string));
    names.extend(subject.keys.iter().map(|key| key.name.clone()));
    names.extend(
        subject
            .messages
            .iter()
            .map(|message| format!("[{}]", message.view.label)),
    );
    names.extend(
        subject
            .needed
            .iter()
            .map(|entry| format!("(needs {})", entry.index)),
    );
    names.extend(subject.snapshot.iter().map(|snapshot| {
        let (server, last) = (snapshot.server, snapshot.last);
        format!("n{server}'s snapshot to {last} {:?}", snapshot.role)
    }));
    let removed = subject.removed.iter().flat_map(|removed| &removed.entries);
    names.extend(removed.map(|group| format!("(removes {} to {})", group.first, group.last)));
    names.join(" ")
}

fn tell(session: &mut Session, text: &mut String) {
    let story = session.story().expect("a story");
    for step in story.steps {
        session.seek(Instant(step.time.expect("every step comes")), u64::MAX);
        let _ = writeln!(text, "{}\n  {}", step.step.title, caches(session));
        let _ = writeln!(text, "  about {}", named(&step.subject.expect("a subject")));

        let of_why = step.event.and_then(|event| session.evidence(event.id));
        assert_eq!(step.evidence, of_why);
        if let Some(evidence) = &step.evidence {
            let _ = writeln!(text, "  {}", in_a_line(evidence));
        }

        let mut points = story.lag.iter().flat_map(|lag| &lag.points);
        if let Some(point) = points.find(|point| Some(point.time) == step.time) {
            let _ = writeln!(text, "  chart: {} of {}", point.stored, point.committed);
        }

        for client in session
            .stage()
            .clients
            .iter()
            .filter(|client| !client.command.is_empty())
        {
            let lock = client
                .lock
                .as_ref()
                .map_or(String::new(), |lock| format!(" ({lock})"));
            let old = if client.is_of_old_cluster {
                " (old cluster)"
            } else {
                ""
            };
            let _ = writeln!(
                text,
                "  c{} {}: {}{lock}{old}",
                client.id, client.command, client.told
            );
        }

        for snapshot in session.stage().snapshots {
            let values = Vec::from_iter(
                snapshot
                    .values
                    .iter()
                    .map(|value| value.as_deref().unwrap_or("-")),
            );
            let foreign = if snapshot.is_foreign {
                " (old cluster)"
            } else {
                ""
            };
            let _ = writeln!(
                text,
                "  n{}'s snapshot to {}: {}{foreign}",
                snapshot.server,
                snapshot.last,
                values.join(" ")
            );
        }

        for line in network(session) {
            let _ = writeln!(text, "  {line}");
        }
        let world = session.timeline.world();
        let now = session.timeline.cursor();
        for sent in world.network().in_flight() {
            let label = labeled(world, sent).1;
            let percent =
                100 * (now.0 - sent.sent_at.0) / (sent.arrives_at.0 - sent.sent_at.0).max(1);
            if !label.is_empty() && !label.ends_with('%') {
                let _ = writeln!(
                    text,
                    "  {} to {}, {percent}% of the way: {label}",
                    sent.from, sent.to
                );
            }
        }
    }
}

/// If `stories.txt` changes, read the texts of those steps again.
#[test]
fn each_step_shows_what_its_text_says() {
    let mut text = String::new();
    for id in STORIES {
        let _ = writeln!(text, "# {id}");
        let session = &mut open(&file(id));
        assert_eq!(
            open(&session.toml())
                .story
                .map(|story| story.file)
                .as_ref()
                .map(|file| (&file.steps, file.to_toml(&file.told))),
            session
                .story
                .as_ref()
                .map(|story| (&story.file.steps, story.file.to_toml(&story.file.told))),
            "{id} is saved whole"
        );
        tell(session, &mut text);
        if session.story().expect("a story").what_if.is_none() {
            continue;
        }

        session.open_what_if();
        tell(session, &mut text);
        let mut saved = open(&session.toml());
        saved.seek(session.timeline.cursor(), u64::MAX);
        assert_eq!(
            (saved.fingerprint(), saved.story()),
            (session.fingerprint(), session.story()),
            "{id}"
        );
        session.return_to_story();
        assert_eq!(session.branches().len(), 2, "{id}");
    }
    expect_test::expect_file!["stories.txt"].assert_eq(&text);
}

/// Returns all events of a scenario's run.
fn events_of(id: &str) -> Vec<EventView> {
    let session = open(&file(id));
    let scenario = session.timeline.world().scenario();
    let mut world = World::new(Arc::clone(scenario));
    let mut events = Vec::new();
    while world.next_time().is_some_and(|time| time <= scenario.end) {
        let step = world.step().expect("a step is due");
        events.extend(views(&step));
    }
    events
}

/// Asserts that the run has an event with these words at each time, in microseconds.
fn check_events(id: &str, expected: &[(u64, &str)]) {
    let events = events_of(id);
    for &(time, words) in expected {
        let happens = events
            .iter()
            .any(|event| event.time == time && event.caption.contains(words));
        assert!(happens, "{id} at {time}: {words}");
    }
}

/// These steps also tell of events that their own moment doesn't show.
#[test]
fn the_events_that_steps_mention_happen() {
    check_events(
        "concurrent-writes",
        &[
            (1_012_482, "n2 applies entry 10: SET color blue"),
            (1_012_483, "n2 applies entry 11: SET color red"),
            (1_016_025, "n2 applies entry 12: SET color gold"),
            (1_016_026, "n2 applies entry 13: SET color green"),
            (1_015_294, "loses an answer from n2 to c3"),
            (1_517_064, "n2 skips entry 14"),
        ],
    );
    check_events(
        "model-down",
        &[
            (2_823_957, "n3 applies entry 76: evict"),
            (3_043_233, "for 1 s after three bad answers"),
            (3_171_578, "n3 applies entry 81: SET"),
            (3_179_212, "n2 evicts k13"),
            (3_179_548, "n1 evicts k13"),
            (4_056_603, "n3 asks the model"),
            (5_081_108, "n3 applies entry 103: evict"),
        ],
    );
    check_events(
        "rolling-restart",
        &[
            (1_047_657, "n1 applies entry 43: SET b-20"),
            (1_048_374, "n1 applies entry 44: SET a-21"),
            (1_055_374, "c1 gets its answer after 24 ms"),
            (1_061_657, "n1 sends c2 to n2"),
            (1_062_374, "n1 sends c1 to n2"),
            (1_066_020, "n2 wins"),
            (1_071_280, "n1 has shut down"),
            (1_099_724, "c1 gets its answer after 44 ms"),
        ],
    );
}

#[test]
fn an_eviction_without_the_model_names_the_fallback() {
    let events = events_of("model-down");
    let eviction = events
        .iter()
        .find(|event| event.caption.contains("n2 evicts k13"));
    let reason = eviction.and_then(|event| event.reason.as_deref());
    assert!(
        reason.is_some_and(|reason| reason.contains("Evicted by s3-fifo")),
        "{reason:?}"
    );
}

#[test]
fn each_way_to_read_states_its_average_latency() {
    let events = events_of("four-ways-to-read");
    let story = open(&file("four-ways-to-read")).story().expect("a story");
    assert_eq!(story.steps.len(), 4);

    // Each step is about ten reads in a row, which begin at a full second.
    for (view, second) in story.steps.iter().zip(2_u64..) {
        let start = second * 1_000_000;
        let mut answers = events
            .iter()
            .filter(|event| event.kind == "answered" && event.time > start);
        let average_us = (answers.nth(9).expect("ten answers").time - start) / 10;
        let tenths_of_ms = (average_us + 50) / 100;
        let latency = format!(" {}.{} ms", tenths_of_ms / 10, tenths_of_ms % 10);
        assert!(view.step.text.contains(&latency), "{second} s:{latency}");
    }
}

#[test]
fn a_change_can_prevent_a_step_and_there_is_a_way_back() {
    let session = &mut open(&file("story-write"));
    let told = at(session, 1_001).story();

    session
        .act(Action::Isolate { node: NodeId(3) })
        .expect("a server");
    let changed = session.story().expect("a story");
    assert_eq!(changed.run, StoryRun::Changed);
    assert_eq!(
        changed.steps.iter().position(|step| step.time.is_none()),
        Some(4)
    );

    let mut saved = open(&session.toml());
    assert_eq!(saved.story(), Some(changed));
    assert!(!saved.return_to_story());
    assert_eq!(saved.toml(), open(&file("story-write")).toml());

    assert!(!session.return_to_story());
    assert_eq!(session.story(), told);

    session.reseed(5).expect("a seed");
    assert!(open(&session.toml()).return_to_story());
    assert!(session.return_to_story());
    assert_eq!(session.story(), told);
}

#[test]
fn an_action_instead_of_the_script_drops_even_an_action_of_the_same_moment() {
    let text = flotilla_types::with_header!(
        r#"name = "x"
        end = "2s"
        nodes = 3
        actions = [
            { at = "1s", do = "crash", node = 1 },
            { at = "1s", do = "crash", node = 2 },
            { at = "1500ms", do = "restart", node = 1 },
        ]"#
    );
    let mut session = open(text);
    while session.timeline.world().actions_done() == 0 {
        session.step_forward();
    }

    let former = session.act_instead_of_script(flotilla_sim::Action::Heal {});
    assert_eq!(former, Ok(Some("Original".into())));
    let actions = session.scenario().actions;
    let by_hand = Vec::from_iter(actions.iter().map(|action| action.by_hand));
    assert_eq!(by_hand, [false, true]);
    assert_eq!(session.timeline.world().actions_done(), 2);
    assert_eq!(session.branches().len(), 2);
}

#[test]
fn a_story_goes_on_after_a_step_that_never_comes() {
    let text = flotilla_types::with_header!(
        r#"name = "x"
        end = "2s"
        nodes = 3
        actions = [{ at = "1500ms", do = "crash", node = 1 }]
        steps = [
            { title = "a", text = "Comes.", event = "leader" },
            { title = "b", text = "Never comes.", event = "healed" },
            { title = "c", text = "Follows that.", event = "committed" },
            { title = "d", text = "Has its own time.", at = "1s" },
            { title = "e", text = "Follows that.", event = "crashed" },
        ]"#
    );
    let steps = open(text).story().expect("a story").steps;
    let comes = Vec::from_iter(steps.iter().map(|step| step.time.is_some()));
    assert_eq!(comes, [true, false, false, true, true]);
}

#[test]
fn an_error_says_what_is_wrong_and_in_which_line() {
    let table = [
        (
            "event = \"durable\"",
            "event = \"saved\"",
            "step 3: `event` is saved, but must be one of asks,",
        ),
        (
            "keys = [",
            "original = 'x'\nkeys = [",
            "the text of a scenario",
        ),
        ("keys = [", "lag = 'c1'\nkeys = [", "a server up to \"n3\""),
        ("on = \"n2\"", "on = \"n4\"", "a server up to \"n3\""),
        (
            "mark = [\"c1\"]",
            "mark = [\"lock\"]",
            "such as \"entry 4\"",
        ),
        ("mark = [\"c1\"]", "marks = []", "Did you mean `mark`?"),
        (
            "right = \"No, not yet\"",
            "right = \"No\"",
            "one of its `choices`",
        ),
        ("at = \"1500ms\"", "at = \"9s\"", "`at` is 9s"),
        (
            "at = \"1500ms\"",
            "settings = { \"clients.count\" = \"2\" }",
            "one of `[raft]`",
        ),
        ("do = \"crash\"", "do = \"crush\"", "Did you mean `crash`?"),
    ];

    let text = file("story-write");
    for (right, wrong, says) in table {
        let line = 1 + text
            .lines()
            .position(|line| line.contains(right))
            .expect("it is there");
        let error = Session::parse(&text.replacen(right, wrong, 1))
            .map(drop)
            .expect_err(wrong)
            .to_string();
        assert!(
            error.contains(says) && error.contains(&format!("line {line},")),
            "{error}"
        );
    }
}
