use flotilla_types::with_header;
use std::collections::BTreeMap;

use super::{Look, Session, frame_diff};
use crate::{MarkerKind, SettingChange, Weight};
use flotilla_client::OVERLOADED;
use flotilla_frame::explain::{explain, weight};
use flotilla_replica::ClientId;
use flotilla_sim::{
    Action, ConnectionEvent, Operation, Place, ReadPath, SimEvent, SimEventKind, Traffic,
};
use flotilla_types::{Duration, Instant, NodeId};

const SCENARIO: &str = with_header!(
    "name = \"x\"\nseed = 3\nend = \"9s\"\nnodes = 3\n\
    actions = [ { at = \"1s\", do = \"crash\", node = 2 } ]\n"
);

fn session() -> Session {
    Session::parse(SCENARIO).expect("a scenario")
}

fn change(path: &str, value: &str) -> SettingChange {
    let path = path.into();
    let value = value.into();
    SettingChange { path, value }
}

fn steps(session: &mut Session) -> u64 {
    session.run_until(Instant(2_000_000), u64::MAX);
    session.timeline.world().steps()
}

#[test]
fn a_changed_setting_restarts_the_same_scenario() {
    let mut session = session();
    let before = steps(&mut session);
    session
        .configure(&[change("raft.heartbeat_interval", "10ms")])
        .expect("possible");
    assert_eq!(session.timeline.world().steps(), 0, "it starts again");
    let text = session.toml();
    assert!(
        text.ends_with("\n\n[raft]\nheartbeat_interval = \"10ms\"\n"),
        "{text}"
    );
    assert!(
        text.contains("seed = 3") && text.contains("do = \"crash\""),
        "{text}"
    );
    let after = steps(&mut session);
    assert!(after > 2 * before, "{after} steps now, {before} before");

    let given = |session: &Session| session.settings()[0].settings[2].clone();
    let heartbeat = given(&session);
    assert_eq!(heartbeat.path, "raft.heartbeat_interval");
    assert_eq!(
        (
            heartbeat.setting.given.as_str(),
            heartbeat.setting.default.as_str()
        ),
        ("10ms", "50ms")
    );
    session
        .configure(&[change("raft.heartbeat_interval", "50ms")])
        .expect("as before");
    assert_eq!(steps(&mut session), before);
}

#[test]
fn turning_off_the_real_servers_defaults_restores_the_scenarios_own_settings() {
    let own = include_str!("../../../../tests/scenarios/behind-a-compacted-log.toml");
    let mut session = Session::parse(own).expect("a scenario");
    let before = session.toml();

    let switch = |value| [change("as_on_real_server", value)];
    session.configure(&switch("true")).expect("a switch");
    let tables = session.settings().into_iter();
    let mut settings = tables.flat_map(|table| table.settings);
    assert!(settings.all(|view| view.setting.given == view.setting.default));
    assert_eq!(session.branches()[1].name, "As on a real server");

    session.configure(&switch("false")).expect("a switch");
    assert_eq!(session.toml(), before);
}

/// A page that gets only changes knows all messages, wherever time goes.
#[test]
fn frames_put_together_are_all_messages_in_flight() {
    let mut session = session();
    let mut known = BTreeMap::new();
    let mut received = 0;
    let mut max = 0;
    let mut update = |session: &mut Session| {
        let frame = session.frame();
        received += frame.messages.len();
        for id in frame.messages_gone {
            assert!(known.remove(&id).is_some(), "{id} was never there");
        }
        known.extend(frame.messages.into_iter().map(|view| (view.id, view)));
        let in_flight = frame_diff::messages_in_flight(
            session.timeline.world(),
            &session.timeline.observer().open_causes,
        );
        max = in_flight.len().max(max);
        assert!(
            known.values().eq(in_flight.iter()),
            "{known:?} {in_flight:?}"
        );
    };

    for _ in 0..300 {
        session.step_forward();
        update(&mut session);
    }

    let late = session.timeline.world().network().in_flight().next();
    let message = late.expect("a message is in flight").name();
    let by = Duration(1_000);
    session.act(Action::Delay { message, by }).expect("late");
    update(&mut session);

    for time in [20_000, 4_000_000, 900_000, 1_200_000] {
        session.seek(Instant(time), u64::MAX);
        update(&mut session);
    }
    session.step_back();
    update(&mut session);

    assert!(
        max > 2 && received < 500,
        "{max} at once, {received} in all"
    );
}

/// A page that gets only changes knows all servers, although idle ones are not sent.
#[test]
fn details_put_together_are_all_servers() {
    let mut session = session();
    let mut known = BTreeMap::new();
    let mut received = 0;
    let mut update = |session: &mut Session| {
        let news = session.details(usize::MAX);
        received += news.len();
        known.extend(news.into_iter().map(|detail| (detail.id, detail)));
        for index in 0..session.timeline.world().nodes().len() {
            let detail = session.detail(index).expect("the server exists");
            assert_eq!(known.get(&detail.id), Some(&detail));
        }
    };

    for _ in 0..300 {
        session.step_forward();
        update(&mut session);
    }

    let copy = Action::KeepImage {
        node: NodeId(3),
        image: "copy".into(),
    };
    session.act(copy).expect("a copy");
    update(&mut session);

    for time in [20_000, 4_000_000, 900_000, 1_200_000] {
        session.seek(Instant(time), u64::MAX);
        update(&mut session);
    }

    session
        .configure(&[change("raft.heartbeat_interval", "10ms")])
        .expect("possible");
    update(&mut session);

    assert!(received < 500, "{received} in 306 updates of three servers");
}

#[test]
fn servers_take_turns_when_one_is_sent_at_a_time() {
    let busy = "do = \"crash\", node = 2 }, { at = \"1s\", do = \"workload\", rate = 20, keys = 5, reads_percent = 0, for = \"8s\" }";
    let text = SCENARIO.replace("do = \"crash\", node = 2 }", busy);
    let mut session = Session::parse(&text).expect("a scenario");
    let mut sent = Vec::new();
    for _ in 0..6 {
        session.run_until(session.timeline.cursor() + Duration(1_000_000), u64::MAX);
        sent.extend(session.details(1).into_iter().map(|detail| detail.id));
    }
    assert_eq!(sent, [1, 2, 3, 1, 3, 1], "n2 is down");
    assert_eq!(session.details(usize::MAX).len(), 1, "n3");
    assert!(session.details(usize::MAX).is_empty());
}

#[test]
fn a_failed_check_is_marked_once() {
    let text = include_str!("../../../../tests/scenarios/log-lost-believed.toml");
    let mut session = Session::parse(text).expect("a scenario");
    let end = session.timeline.world().scenario().end;

    for _ in 0..2 {
        session.seek(Instant(0), 0);
        while !session.run_until(end, 100) {}
    }

    let broken: Vec<u64> = session
        .frame()
        .violations
        .iter()
        .map(|violation| violation.time)
        .collect();
    let markers = session.log.markers.iter();
    let marked = markers.filter(|marker| marker.kind == MarkerKind::Violation);
    assert!(!broken.is_empty());
    assert_eq!(marked.map(|marker| marker.time).collect::<Vec<_>>(), broken);
}

#[test]
fn a_refused_setting_leaves_the_run_as_it_was() {
    let mut session = session();
    steps(&mut session);
    let before = (session.fingerprint(), session.toml());
    let changes = [
        change("raft.append_entries", "8"),
        change("raft.append_bytes", "0"),
    ];
    let refused = session.configure(&changes).expect_err("no bytes at all");
    assert_eq!(refused.field, "raft.append_bytes");
    assert_eq!((session.fingerprint(), session.toml()), before);
}

/// Only events that are sent get words, so their weight is known without them.
#[test]
fn an_event_weighs_what_its_explanation_says() {
    let busy = include_str!("../../../../tests/scenarios/rough-weather.toml");
    let mut session = Session::parse(busy).expect("a scenario");
    let mut events = 0;
    for _ in 0..20_000 {
        let step = session.next_step().expect("timers never end");
        for event in &step.events {
            assert_eq!(weight(event), explain(event).weight, "{event:?}");
            events += 1;
        }
    }
    assert!(events > 20_000, "{events} events");
}

/// While so much happens that the list is replaced with each frame, the page gets only the newest
/// events. The first quiet frame brings all that belongs to the list.
#[test]
fn a_fast_run_sends_few_events_until_it_is_quiet() {
    let mut session = session();
    session.run_until(Instant(8_000_000), u64::MAX);
    let look = Look {
        glance: true,
        ..Look::default()
    };

    let fast = session.update(&look).frame;
    let many = fast.events.len();
    assert!(fast.events_replaced && many <= 40, "{many} events");
    assert!(
        fast.events
            .iter()
            .all(|event| event.weight != Weight::Trace)
    );

    let quiet = session.frame();
    assert!(quiet.events_replaced && quiet.events.len() > fast.events.len());
    let shown = session.timeline.cursor();
    session.seek(shown, 0);
    assert_eq!(quiet.events, session.frame().events);

    session.step_forward();
    assert!(!session.frame().events_replaced);
}

#[test]
fn the_frames_of_an_action_do_not_grow_with_the_run() {
    let mut session = session();
    session.run_until(Instant(1_500_000), u64::MAX);
    let mut bytes_of_reads = |count| {
        let mut total = 0;
        for _ in 0..count {
            let get = Operation::Get {
                key: "a".into(),
                node: None,
                path: ReadPath::Quorum,
            };
            session.act(get.asked_by(ClientId(1))).expect("a read");
            session.run_until(session.time() + Duration::millis(400), u64::MAX);
            total += serde_json::to_string(&session.frame()).expect("JSON").len();
        }
        total
    };

    let [_, early, _, late] = [10, 20, 600, 20].map(&mut bytes_of_reads);
    assert!(late < early + early / 10, "{early} and {late} bytes");
}

#[test]
fn saving_memory_changes_no_moment() {
    let mut session = session();
    session.run_until(Instant(9_000_000), u64::MAX);
    let moments = [8_999_999, 4_000_000, 100_000];
    let at = |session: &mut Session| {
        moments.map(|time| {
            while !session.go_towards(Instant(time), 100) {}
            (session.frame().time, session.fingerprint())
        })
    };
    let before = at(&mut session);
    while session.save_memory() {}
    assert_eq!(at(&mut session), before);
}

#[test]
fn an_entry_leads_to_the_event_that_committed_it() {
    let mut session = session();
    session.run_until(Instant(900_000), u64::MAX);
    let event = session.commit_of(1).expect("the first leader's entry");
    let why = session.why(event, 1).expect("an event");
    let commit = why.commit.expect("a commit");
    assert_eq!(commit.index, 1);
    assert_eq!(session.commit_of(100), None);
    session.step_back();
    session.go_to_step(event / 1_000 - 1);
    assert_eq!(session.commit_of(1), None, "not yet at this moment");
}

#[test]
fn the_file_and_the_logs_are_sent_only_after_a_change() {
    use super::stage::tests::{at, run};
    let session = &mut run(&[(400, "SET a 1")], "");
    for (ms, is_new) in [(900, true), (900, false), (1_000, false), (300, true)] {
        assert_eq!(at(session, ms).changes(), 0);
        assert_eq!(session.changed_logs().is_some(), is_new, "{ms}");
    }
    session
        .act(flotilla_sim::Action::Heal {})
        .expect("possible");
    session.remove_action(1).expect("an action");
    session.reseed(5).expect("a seed");
    assert_eq!(session.changes(), 3);
}

#[test]
fn a_refusal_under_overload_is_a_key_event() {
    let reply = Traffic::Reply(format!("-{OVERLOADED}\r\n").into());
    let client = ClientId(1);
    let kind = SimEventKind::Connection(ConnectionEvent::new(client, 1, reply));
    let place = Place::Client(client);
    let event = SimEvent { place, kind };
    assert_eq!([weight(&event), explain(&event).weight], [Weight::Story; 2]);
}
