use super::command_words;
use crate::{Session, Stops};
use flotilla_frame::model::Facts;
use flotilla_replica::ClientId;
use flotilla_sim::{Action, Operation, ReadPath, Scenario};
use flotilla_types::{Duration, HEADER, Instant, NodeId, with_header};

const SCENARIO: &str = with_header!(
    r#"name = "prompt"
    seed = 5
    end = "600s"
    nodes = 3
    [clients]
    count = 2
    deadline = "3s"
"#
);

fn start(scenario: &str) -> Session {
    let mut session = Session::parse(scenario).expect("well-formed");
    session.run_until(Instant(1_000_000), u64::MAX);
    session
}

fn redis(command: &str) -> Operation {
    Operation::redis(command)
}

fn later(session: &Session, millis: u64) -> Instant {
    Instant(session.timeline.cursor().0 + Duration::millis(millis).0)
}

/// Returns the reply, with spaces for line ends.
fn send(session: &mut Session, client: u32, operation: Operation) -> String {
    session
        .act(operation.asked_by(ClientId(client)))
        .expect("possible");
    let stops = Stops {
        reply: Some(client),
        ..Stops::default()
    };
    session.run_until_stop(later(session, 10_000), stops, u64::MAX);
    let last = session.prompt(client).exchanges.pop().expect("it was sent");
    assert_eq!(
        last.event / 1_000,
        session.timeline.world().steps(),
        "it stops at the reply"
    );
    last.reply.trim_end().replace("\r\n", " ")
}

fn request(session: &mut Session, operation: Operation) {
    session
        .act(operation.asked_by(ClientId(2)))
        .expect("possible");
    session.run_until(later(session, 200), u64::MAX);
}

#[test]
fn a_transaction_fails_if_a_watched_key_has_changed() {
    for (between, reply) in [
        (&[][..], "*2 :1 :1"),
        (&["SET other 1"], "*2 :1 :1"),
        (&["SET there 0"], "*-1"),
        (&["EXPIRE there 100"], "*-1"),
        (&["SET absent 0", "DEL absent"], "*-1"),
    ] {
        let mut session = start(SCENARIO);
        assert_eq!(send(&mut session, 1, redis("SET there 0")), "+OK");
        let of = vec!["there".into(), "absent".into()];
        assert_eq!(
            send(&mut session, 1, Operation::Watch { of, database: 0 }),
            "+OK"
        );
        for command in between {
            send(&mut session, 2, redis(command));
        }
        let mut operations = session.prompt(1).exchanges.remove(1).conditions;
        operations.extend([redis("INCR there"), redis("INCR absent")]);
        assert_eq!(
            send(&mut session, 1, Operation::Batch { operations }),
            reply,
            "{between:?}"
        );

        let mut again = Session::parse(&session.toml()).expect("it was written");
        again.run_until(session.timeline.cursor(), u64::MAX);
        assert_eq!(again.prompt(1), session.prompt(1));
    }
}

#[test]
fn failures_get_the_errors_of_the_server() {
    let mut session = start(SCENARIO);
    let operations = vec![redis("SET a text"), redis("INCR a")];
    assert_eq!(
        send(&mut session, 1, Operation::Batch { operations }),
        "-EXECABORT command 2 failed, so Flotilla has undone the whole transaction: \
         ERR value is not an integer or out of range"
    );
    assert_eq!(send(&mut session, 1, redis("GET a")), "$-1");

    for node in [1, 2] {
        session.act(Action::crash(NodeId(node))).expect("possible");
    }
    assert!(send(&mut session, 1, redis("SET a 1")).starts_with("-UNCERTAIN "));
    assert!(send(&mut session, 1, redis("GET a")).starts_with("-CLUSTERDOWN "));
}

#[test]
fn the_prompt_is_that_of_the_moment_and_the_branch_shown() {
    let mut session = start(SCENARIO);
    send(&mut session, 1, redis("INCR a"));
    let asked = session.prompt(1).exchanges[0].step;
    assert_eq!(send(&mut session, 1, redis("INCR a")), ":2");
    assert_eq!(session.prompt(2).exchanges, []);

    let replies = |session: &Session| {
        Vec::from_iter(
            session
                .prompt(1)
                .exchanges
                .into_iter()
                .map(|exchange| exchange.reply),
        )
    };
    session.go_to_step(asked);
    assert_eq!(replies(&session), [""]);

    for node in [1, 2] {
        session.act(Action::crash(NodeId(node))).expect("possible");
    }
    session.run_until(later(&session, 1_000), u64::MAX);
    assert_eq!(replies(&session), [""]);
}

#[test]
fn a_command_does_not_get_the_reply_to_an_equal_verb() {
    let mut session = start(SCENARIO);
    let key = "a".into();
    let verb = Operation::Increment { key, add: 1 }.asked_by(ClientId(1));
    session.act(verb).expect("possible");
    session.run_until(later(&session, 1), u64::MAX);

    assert_eq!(send(&mut session, 1, redis("INCR a")), ":2");
}

#[test]
fn a_client_with_a_pool_gets_its_reply_however_the_command_is_spelled() {
    let mut session = start(&format!("{SCENARIO}connections = 2"));
    assert_eq!(send(&mut session, 1, redis("set  a 'b'")), "+OK");
    assert_eq!(send(&mut session, 1, redis("get a")), "$1 b");
    assert_eq!(session.connections().prompts[0].server, Some(1));
}

#[test]
fn lessons_learn_what_a_command_has_done() {
    let mut session = start(SCENARIO);
    let found = |value: Option<&str>| {
        let value = value.map(String::from);
        Some(Facts::Found { value })
    };
    for (command, facts) in [
        ("GET a", found(None)),
        ("set a red", Some(Facts::Written { version: 3 })),
        ("SET a blue NX", None),
        ("INCR a", None),
        ("MGET b a", found(Some("red"))),
        ("DECRBY b 2", Some(Facts::Counted { value: -2 })),
    ] {
        send(&mut session, 1, redis(command));
        let events = session.frame().events.into_iter();
        let answers = events.filter(|event| event.kind == "answered");
        let answer = answers.max_by_key(|event| event.id).expect("it is told");
        assert_eq!(answer.facts, facts, "{command}");
    }
}

#[test]
fn a_mistyped_command_is_refused_with_the_error_of_redis() {
    for (command, error) in [
        ("SETT a 1", "ERR unknown command 'SETT'"),
        ("SET a", "ERR wrong number of arguments for 'set' command"),
        ("SET a \"1", "quotes are closed"),
    ] {
        let action = redis(command).asked_by(ClientId(1));
        let refused = start(SCENARIO).act(action).expect_err("it is wrong");
        assert!(refused.to_string().contains(error), "{refused}");
    }
}

#[test]
fn raising_the_level_is_shown_as_a_command() {
    let mut session = start(&SCENARIO.replace(HEADER, "flotilla = 10"));
    let name = "level".into();
    let value = "11".into();
    let raise = Operation::SetSetting { name, value };
    assert_eq!(send(&mut session, 1, raise), "+OK");
}

#[test]
fn no_check_fails_when_commands_and_other_requests_share_keys() {
    let small = format!("{SCENARIO}\n[cache]\ncapacity_bytes = 4000");
    let mut elsewhere = redis("MOVE b 0");
    let mut moved = redis("SET b 1");
    for operation in [&mut elsewhere, &mut moved] {
        if let Operation::Redis { database, .. } = operation {
            *database = 1;
        }
    }
    let fill = (0..12).map(|key| redis(&format!("SETRANGE large{key} 500 x")));

    for commands in [
        vec![redis("SET a other")],
        vec![redis("RENAME a b")],
        vec![redis("FLUSHALL")],
        vec![moved, elsewhere],
        fill.collect(),
    ] {
        let mut session = start(&small);
        request(
            &mut session,
            Operation::Put {
                key: "a".into(),
                value: "1".into(),
                ttl: None,
            },
        );

        for command in &commands {
            assert!(!send(&mut session, 1, command.clone()).starts_with('-'));
        }
        for key in ["a", "b"] {
            request(
                &mut session,
                Operation::Get {
                    key: key.into(),
                    node: None,
                    path: ReadPath::default(),
                },
            );
        }

        assert_eq!(
            session.log.checks.latest().violations().len(),
            0,
            "{commands:?}"
        );
    }
}

#[test]
fn a_line_is_split_or_refused_as_by_redis_cli() {
    assert_eq!(
        command_words(r#" set "a b" 'c' "#),
        Ok(vec!["set".into(), "a b".into(), "c".into()])
    );
    for (line, error) in [
        ("", "Invalid argument(s)"),
        ("GET \"a", "Invalid argument(s)"),
        (
            "GET",
            "(error) ERR wrong number of arguments for 'get' command",
        ),
    ] {
        assert_eq!(command_words(line), Err(error.into()));
    }
}

#[test]
fn a_file_with_a_wrong_watch_is_refused() {
    for (action, error) in [
        (r#"do = "watch", of = ["a"], database = 16"#, "database"),
        (r#"do = "unchanged", key = "a", version = 0"#, "version"),
        (
            r#"do = "batch", operations = [{ do = "watch", of = ["a"] }]"#,
            "before the batch",
        ),
    ] {
        let actions = format!("actions = [{{ at = \"1s\", client = 1, {action} }}]\n[clients]");
        let refused =
            Scenario::parse(&SCENARIO.replace("[clients]", &actions)).expect_err("it is wrong");
        assert!(refused.to_string().contains(error), "{refused}");
    }
}
