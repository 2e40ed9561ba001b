use super::{can_send, real_server_commands};
use crate::{Awaited, Session, Stops};
use expect_test::expect;
use flotilla_replica::ClientId;
use flotilla_sim::{Action, Operation, ReadPath};
use flotilla_types::{Duration, HEADER, Instant, NodeId, with_header};

const SCENARIO: &str = with_header!(
    r#"name = "prompt"
seed = 5
end = "600s"
nodes = 3
"#
);

fn start(head: &str) -> Session {
    let mut session = Session::parse(&format!("{head}[clients]\ncount = 2")).expect("well-formed");
    session.run_until(Instant(1_000_000), u64::MAX);
    session
}

fn later(session: &Session, millis: u64) -> Instant {
    session.timeline.cursor() + Duration::millis(millis)
}

fn send(session: &mut Session, client: u32, line: &str) {
    let action = Action::Send {
        client: ClientId(client),
        lines: vec![line.into()],
        connection: 1,
        node: None,
    };
    session.act(action).expect("possible");
}

/// Sends lines, and plays on while a prompt expects more, as the page does.
fn type_lines(session: &mut Session, client: u32, lines: &[&str]) {
    for line in lines {
        send(session, client, line);
        let limit = later(session, 60_000);
        while session
            .connections()
            .prompts
            .iter()
            .any(|prompt| prompt.expects_more)
        {
            assert!(session.timeline.cursor() < limit, "{line} never settles");
            session.run_until(later(session, 1), u64::MAX);
        }
    }
}

fn text(session: &Session, client: u32) -> String {
    let view = session.prompt_state(ClientId(client));
    let mut text = String::new();
    for line in session.transcript(client) {
        let output = line
            .output
            .map(|output| output.trim_end().replace("\r\n", " "));
        let waits = line.waits.then(|| "…".into());
        let input = line.input.map(|input| format!("{} {input}", line.label));
        let parts = [input, output, line.note, waits].into_iter().flatten();
        text += &(Vec::from_iter(parts).join(" | ") + "\n");
    }
    text + &view.label
}

fn waits_for(session: &Session, client: u32) -> Option<Awaited> {
    Some(session.prompt_state(ClientId(client)).open?.waits_for)
}

fn skip(session: &mut Session, client: u32) {
    let stops = Stops {
        reply: Some(client),
        ..Stops::default()
    };
    session.run_until_stop(later(session, 120_000), stops, u64::MAX);
}

#[test]
fn the_label_follows_the_connection_also_in_a_saved_run() {
    let mut session = start(SCENARIO);
    let lines = ["MULTI", "SELECT 2", "INCR a", "EXEC", "MULTI", "GET"];
    type_lines(&mut session, 1, &lines);
    expect![[r#"
        Connected to n1.
        c1> MULTI | +OK
        c1(TX)> SELECT 2 | +QUEUED
        c1(TX)> INCR a | +QUEUED
        c1(TX)> EXEC | *2 +OK :1
        c1[2]> MULTI | +OK
        c1[2](TX)> GET | -ERR wrong number of arguments for 'get' command
        c1[2](TX)>"#]]
    .assert_eq(&text(&session, 1));
    assert_eq!(session.prompt(1).exchanges, []);

    let mut again = Session::parse(&session.toml()).expect("it was written");
    again.run_until(later(&session, 1), u64::MAX);
    assert_eq!(text(&again, 1), text(&session, 1));
}

#[test]
fn a_blocking_command_waits_for_a_push_at_another_prompt() {
    for (waiter, pusher) in [(1, 2), (2, 1)] {
        let mut session = start(SCENARIO);
        type_lines(&mut session, waiter, &["BLPOP jobs 0"]);
        assert_eq!(waits_for(&session, waiter), Some(Awaited::Element));
        type_lines(&mut session, pusher, &["RPUSH jobs a"]);
        assert_eq!(waits_for(&session, waiter), None);
        assert!(text(&session, waiter).contains("BLPOP jobs 0 | *2 $4 jobs $1 a"));
    }
}

#[test]
fn a_consumer_waits_for_an_entry_and_the_cache_shows_it_as_pending() {
    let mut session = start(SCENARIO);
    let read = "XREADGROUP GROUP workers ann BLOCK 0 STREAMS jobs >";
    type_lines(
        &mut session,
        1,
        &["XGROUP CREATE jobs workers $ MKSTREAM", read],
    );
    assert_eq!(waits_for(&session, 1), Some(Awaited::Element));

    type_lines(
        &mut session,
        2,
        &["XADD jobs 5 do mail", "XADD jobs 6 do pdf"],
    );

    assert!(text(&session, 1).contains("$3 5-0 *2 $2 do $4 mail"));
    let stream = session
        .cache_rows(2)
        .remove(0)
        .collection
        .expect("a stream");
    assert_eq!(stream.groups[0].text, "1 new, 1 pending: 5-0 with ann");
}

#[test]
fn a_blocking_command_waits_through_a_change_of_leader() {
    let mut session = start(SCENARIO);
    type_lines(&mut session, 1, &["BLPOP jobs 0"]);
    assert_eq!(session.timeline.world().leader(), Some(NodeId(2)));
    session.act(Action::crash(NodeId(2))).expect("possible");
    session.run_until(later(&session, 2_000), u64::MAX);
    assert_eq!(waits_for(&session, 1), Some(Awaited::Element));
    type_lines(&mut session, 2, &["RPUSH jobs a"]);
    assert!(text(&session, 1).contains("BLPOP jobs 0 | *2 $4 jobs $1 a"));
}

#[test]
fn a_request_leaves_from_the_server_of_its_connection() {
    let mut session = start(SCENARIO);
    for client in [1, 2] {
        send(&mut session, client, "SET a 1");
    }
    let forwarded = session.connections().forwarded;
    let ways = Vec::from_iter(
        forwarded
            .iter()
            .map(|message| (&*message.from, &*message.to)),
    );
    assert_eq!(ways, [("n1", "n2")], "c2 is connected to the leader");
}

#[test]
fn a_command_does_not_wait_for_the_other_requests_of_its_client() {
    let writes =
        "actions = [{ at = \"900ms\", do = \"write\", client = 1, keys = 500, prefix = \"k\" }]\n";
    let mut session = start(&format!("{SCENARIO}{writes}"));
    type_lines(&mut session, 1, &["INCR visits"]);
    assert!(text(&session, 1).contains("INCR visits | :1"));
    assert!(session.frame().clients[0].queued > 400);
}

#[test]
fn the_caption_tells_what_the_client_sees() {
    let mut session = start(SCENARIO);
    let caption = |session: &Session| {
        session
            .prompt_state(ClientId(1))
            .caption
            .unwrap_or_default()
    };
    send(&mut session, 1, "BLPOP jobs 1");
    assert_eq!(caption(&session), "c1 sends: BLPOP jobs 1");
    skip(&mut session, 1);
    assert_eq!(caption(&session), "c1 finds no element, and waits for one.");
    skip(&mut session, 1);
    assert_eq!(caption(&session), "c1 gets its answer: nil.");
}

#[test]
fn a_skip_stops_where_a_command_begins_to_wait_and_at_its_timeout() {
    let mut session = start(SCENARIO);
    send(&mut session, 1, "BLPOP jobs 50");
    skip(&mut session, 1);
    assert_eq!(waits_for(&session, 1), Some(Awaited::ElementOrTimeout));
    assert!(session.timeline.cursor() < Instant(2_000_000));
    skip(&mut session, 1);
    assert!(text(&session, 1).contains("BLPOP jobs 50 | *-1"));
    assert!(session.timeline.cursor() < Instant(52_000_000));
}

#[test]
fn a_subscriber_gets_messages_until_it_closes() {
    let mut session = start(SCENARIO);
    type_lines(&mut session, 1, &["SUBSCRIBE a b"]);

    type_lines(&mut session, 2, &["PUBLISH b hello"]);
    let lines = session.transcript(1);
    let event = lines.last().and_then(|line| line.event);
    assert!(session.why(event.expect("an entry"), 10).is_some());

    type_lines(&mut session, 1, &["PING"]);
    let close = Action::Close {
        client: ClientId(1),
        connection: 1,
        only_sending: false,
    };
    session.act(close).expect("possible");
    type_lines(&mut session, 2, &["PUBLISH b unheard"]);

    expect![[r#"
        Connected to n1.
        c1> SUBSCRIBE a b | *3 $9 subscribe $1 a :1 *3 $9 subscribe $1 b :2
        *3 $7 message $1 b $5 hello
        c1(subscribed)> PING | *2 $4 pong $0
        c1 closed the connection. The next command connects again.
        c1>"#]]
    .assert_eq(&text(&session, 1));
}

#[test]
fn a_subscriber_learns_of_an_expiry_in_an_idle_cluster() {
    let mut session = start(SCENARIO);
    type_lines(
        &mut session,
        1,
        &[
            "CONFIG SET notify-keyspace-events Ex",
            "CONFIG GET notify-*",
            "SUBSCRIBE __keyevent@0__:expired",
        ],
    );
    type_lines(&mut session, 2, &["SET token 1 PX 2000"]);
    session.run_until(later(&session, 2_100), u64::MAX);
    expect![[r#"
        Connected to n1.
        c1> CONFIG SET notify-keyspace-events Ex | +OK
        c1> CONFIG GET notify-* | *2 $22 notify-keyspace-events $2 xE
        c1> SUBSCRIBE __keyevent@0__:expired | *3 $9 subscribe $22 __keyevent@0__:expired :1
        *3 $7 message $22 __keyevent@0__:expired $5 token
        c1(subscribed)>"#]]
    .assert_eq(&text(&session, 1));

    let event = session.transcript(1).last().and_then(|line| line.event);
    assert!(session.why(event.expect("an entry"), 10).is_some());
}

#[test]
fn a_connection_ends_with_its_server() {
    let mut session = start(SCENARIO);
    type_lines(&mut session, 1, &["SELECT 1"]);
    send(&mut session, 1, "SET a 1");

    session.act(Action::crash(NodeId(1))).expect("possible");
    type_lines(&mut session, 1, &["SET b 1", "QUIT"]);
    for node in [2, 3] {
        session.act(Action::crash(NodeId(node))).expect("possible");
    }
    type_lines(&mut session, 1, &["GET b"]);

    expect![[r#"
        Connected to n1.
        c1> SELECT 1 | +OK
        c1[1]> SET a 1
        n1 is down, so the connection was closed. The last command may or may not have run. The next command connects again.
        Connected to n2.
        c1> SET b 1 | +OK
        c1> QUIT | +OK
        n2 closed the connection. The next command connects again.
        c1> GET b | Not sent: the server is down.
        c1>"#]].assert_eq(&text(&session, 1));
}

#[test]
fn the_prompt_is_that_of_the_moment_and_the_branch_shown() {
    let mut session = start(SCENARIO);
    type_lines(&mut session, 1, &["BLPOP jobs 0"]);
    let step = session.timeline.world().steps();
    let then = text(&session, 1);
    let changed_at = |session: &Session| session.prompt_state(ClientId(1)).changed_at;
    let known = changed_at(&session);
    type_lines(&mut session, 2, &["RPUSH jobs first"]);
    assert!(changed_at(&session) > known);

    session.go_to_step(step);
    assert_eq!(changed_at(&session), known);
    assert_eq!((text(&session, 1), text(&session, 2)), (then, "c2>".into()));
    type_lines(&mut session, 2, &["RPUSH jobs second"]);
    let both = text(&session, 1) + &text(&session, 2);
    assert_eq!(both.matches("second").count(), 2, "{both}");
    assert!(!both.contains("first"), "{both}");
}

#[test]
fn a_connection_raises_the_level() {
    let mut session = start(&SCENARIO.replace(HEADER, "flotilla = 10"));
    let raise = "CONFIG SET level 11";
    let get = "CONFIG GET level";
    type_lines(&mut session, 1, &[get, raise, get]);
    expect![[r#"
        Connected to n1.
        c1> CONFIG GET level | *2 $5 level $2 10
        c1> CONFIG SET level 11 | +OK
        c1> CONFIG GET level | *2 $5 level $2 11
        c1>"#]]
    .assert_eq(&text(&session, 1));
}

#[test]
fn the_actions_of_an_earlier_release_are_shown_as_they_were_typed() {
    let actions = r#"actions = [
        { at = "500ms", client = 1, do = "raise_level" },
        { at = "600ms", client = 1, do = "watch", of = ["a b", "c"], database = 2 },
        { at = "700ms", client = 1, do = "batch", operations = [{ do = "unchanged", key = "c", database = 2 }, { do = "redis", command = "INCR c", database = 2 }] },
    ]
    "#;
    let mut session = start(&(SCENARIO.replace(HEADER, "flotilla = 1") + actions));
    type_lines(&mut session, 1, &["GET c"]);
    expect![[r#"
        c1> CONFIG SET level 2 | +OK
        c1[2]> WATCH "a b" c | +OK
        c1[2]> MULTI | +OK
        c1[2](TX)> INCR c | +QUEUED
        c1[2](TX)> EXEC | *1 :1
        Connected to n1.
        c1> GET c | $-1
        c1>"#]]
    .assert_eq(&text(&session, 1));
}

#[test]
fn the_commands_for_the_real_server_are_those_that_a_simulated_one_refuses() {
    let mut session = start(SCENARIO);
    for row in flotilla_redis::COMMANDS {
        if !matches!(row.run, flotilla_redis::Run::Server(_)) || row.name == "config" {
            continue;
        }
        let mut lines = (0..4).map(|count| format!("{}{}", row.name, " 0".repeat(count)));
        let line = lines.find(|line| crate::command_words(line).is_ok());
        type_lines(&mut session, 1, &[&line.expect("few arguments")]);
        let lines = session.transcript(1);
        let reply = lines.into_iter().rev().find_map(|line| line.output);
        let is_refused = reply.is_some_and(|reply| reply.contains("needs the real server"));
        assert_eq!(
            is_refused,
            real_server_commands().contains(&row.name),
            "{}",
            row.name
        );
        type_lines(&mut session, 1, &["RESET"]);
    }
    assert!(can_send("nonsense") && !can_send("GET \"a") && !can_send(" "));
}

#[test]
fn no_check_fails_when_a_prompt_changes_the_keys_of_other_requests() {
    let long = "k".repeat(300);
    let set_long = format!("SET {long} other");
    for (key, lines) in [
        ("a", &["SET a other"][..]),
        ("a", &["MULTI", "SELECT 1", "SELECT 0", "DEL a", "EXEC"]),
        ("a", &["WATCH a", "MULTI", "APPEND a b", "EXEC"]),
        ("a", &["SELECT 1", "SET a other", "SWAPDB 0 1"]),
        ("a", &["PEXPIRE a 1"]),
        ("a", &["EVAL 'calls: SET a other' 0"]),
        ("a", &["CONFIG SET cache.maxmemory 1", "SET b 1"]),
        (&long, &[&set_long]),
    ] {
        let mut session = start(SCENARIO);
        let put = Operation::Put {
            key: key.into(),
            value: "1".into(),
            ttl: None,
        };
        let get = Operation::Get {
            key: key.into(),
            node: None,
            path: ReadPath::default(),
        };

        assert!(!session.has_redis_commands());
        session.act(put.asked_by(ClientId(2))).expect("possible");
        session.run_until(later(&session, 200), u64::MAX);

        type_lines(&mut session, 1, lines);
        session.act(get.asked_by(ClientId(2))).expect("possible");
        session.run_until(later(&session, 200), u64::MAX);

        assert!(session.has_redis_commands());
        assert_eq!(session.frame().violations, [], "{lines:?}");
    }
}

#[test]
fn no_check_fails_when_a_prompt_changes_the_keys_of_a_running_workload() {
    let workload = "actions = [{ at = \"500ms\", do = \"workload\", rate = 200, keys = 2 }]\n";
    let mut session = start(&format!("{SCENARIO}{workload}"));
    let keys = session.cache_rows(1);
    let key = &keys.first().expect("the workload has written").entry.key;

    for line in [
        "SET # other",
        "DEL #",
        "BLMOVE jobs # LEFT LEFT 0.1",
        "RPUSH jobs a",
        "DEL #",
        "BLMOVE jobs # LEFT LEFT 0.1",
        "WATCH #",
        "MULTI",
        "SET # 1",
        "EXEC",
        "FLUSHALL",
    ] {
        type_lines(&mut session, 1, &[&line.replace('#', key)]);
        session.run_until(later(&session, 150), u64::MAX);
        assert_eq!(session.frame().violations, [], "{line}");
    }
}

#[test]
fn an_action_without_a_request_is_an_event_too() {
    let mut session = start(SCENARIO);
    session.frame();
    send(&mut session, 1, "MULTI");
    let event = session.frame().events.pop().expect("it is told");
    assert_eq!(event.caption, "c1 sends: MULTI");
    let why = session.why(event.id, 10).expect("it is known");
    assert_eq!(why.origin.as_deref(), Some("You did this."));
    let log = session.trace_json_lines(event.step - 1, event.step);
    assert!(log.text.contains("c1 sends: MULTI"), "{}", log.text);
}
