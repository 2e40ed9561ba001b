use crate::{KeyName, Look, Session, ValueState, Weight, WindowQuery};
use flotilla_frame::events::views;
use flotilla_types::{Instant, with_header};

/// Opens a test run. With this seed, n1 leads first. Each action is a time in milliseconds, and a
/// command of c1 or other fields.
pub(crate) fn run(actions: &[(u64, &str)], tables: &str) -> Session {
    let row = |(ms, what): &(u64, &str)| {
        if what.starts_with("do =") {
            format!("{{ at = '{ms}ms', {what} }}")
        } else {
            format!("{{ at = '{ms}ms', do = 'redis', client = 1, command = '{what}' }}")
        }
    };
    let rows = Vec::from_iter(actions.iter().map(row)).join(",");
    let head = with_header!("name = 'x'\nseed = 11\nend = '9s'\nnodes = 3");
    Session::parse(&format!("{head}\nactions = [{rows}]\n{tables}")).expect("a scenario")
}

pub(crate) fn at(session: &mut Session, ms: u64) -> &Session {
    session.seek(Instant(ms * 1_000), u64::MAX);
    session
}

/// Formats the caches as `n1 red 1`, with values that are behind in parentheses. `!` follows wrong
/// ones, and `?` uncommitted ones.
pub(crate) fn caches(session: &Session) -> String {
    let lines = session.stage().caches.into_iter().map(|cache| {
        let values = cache.values.into_iter().map(|value| match value.state {
            ValueState::Behind => format!("({})", value.text),
            ValueState::Wrong => format!("{}!", value.text),
            ValueState::Uncommitted => format!("{}?", value.text),
            _ => value.text,
        });
        format!("n{} {}", cache.server, Vec::from_iter(values).join(" "))
    });
    Vec::from_iter(lines).join("; ")
}

/// Returns the words at each pipe, and at each server whose disk hangs or that catches up.
pub(crate) fn network(session: &Session) -> Vec<String> {
    let stage = session.stage();
    let links = stage.network.links.into_iter().map(|link| {
        let full = link.filled_by.map(|what| format!("full: {what}"));
        Vec::from_iter(link.words.into_iter().chain(full)).join(", ")
    });
    let servers = stage.servers.into_iter().flat_map(|server| {
        let hangs = server.disk_hangs.then(|| "disk hangs".into());
        let catch_up = server
            .catch_up
            .map(|progress| format!("{} {}", progress.what, progress.text));
        hangs
            .into_iter()
            .chain(catch_up)
            .map(move |text: String| format!("n{}: {}", server.id, text.trim()))
    });
    links.chain(servers).collect()
}

fn keys(session: &Session) -> Vec<String> {
    session
        .stage()
        .keys
        .into_iter()
        .map(|shown| shown.key.name)
        .collect()
}

#[test]
fn each_running_server_shows_what_it_has_applied() {
    let actions = [
        (400, "SET color red"),
        (600, "do = 'isolate', node = 3"),
        (610, "SET color blue"),
        (650, "RPUSH jobs mail pdf"),
        (800, "do = 'crash', node = 2"),
    ];
    let session = &mut run(&actions, "");
    assert_eq!(
        caches(at(session, 810)),
        "n1 blue [mail, pdf]; n3 (red) (no key)"
    );
    assert_eq!(caches(at(session, 590)), "n1 red; n2 red; n3 red");
}

#[test]
fn a_key_keeps_its_row_and_a_followed_one_stays() {
    let actions = [(400, "MSET a 1 b 1 c 1"), (500, "INCR a"), (600, "INCR d")];
    let session = &mut run(&actions, "");
    assert_eq!(keys(at(session, 590)), ["a", "b", "c"]);
    assert_eq!(keys(at(session, 690)), ["a", "d", "c"]);
    session.show_keys(Some(&KeyName::new(0, b"b")), None);
    assert_eq!(keys(session), ["a", "d", "b"]);
    let marked = session
        .stage()
        .entries
        .into_iter()
        .filter(|entry| entry.is_followed);
    assert_eq!(Vec::from_iter(marked.map(|entry| entry.index)), [3]);
}

#[test]
fn an_expiry_runs_down_and_the_key_is_seen_to_go() {
    let session = &mut run(&[(400, "SET user ada EX 1")], "");
    for cache in at(session, 920).stage().caches {
        assert!(
            matches!(cache.values[0].percent_left, Some(45..=58))
                && cache.values[0]
                    .time_left
                    .as_ref()
                    .is_some_and(|left| left.ends_with(" ms")),
            "{cache:?}"
        );
    }
    assert_eq!(
        caches(at(session, 3_000)),
        "n1 expired; n2 expired; n3 expired"
    );
}

#[test]
fn a_client_shows_the_line_of_its_prompt_and_then_its_next_request() {
    let actions = [
        (400, "do = 'send', client = 1, lines = ['blpop jobs 1']"),
        (2_000, "INCR visits"),
    ];
    let session = &mut run(&actions, "");
    for (ms, command, told) in [
        (900, "BLPOP jobs 1", "waiting for an element"),
        (1_900, "BLPOP jobs 1", "nil"),
        (2_500, "INCR visits", "1"),
    ] {
        let client = &at(session, ms).stage().clients[0];
        assert_eq!((&client.command[..], &client.told[..]), (command, told));
    }
}

#[test]
fn every_key_can_be_found_and_followed() {
    let actions = [
        (400, "do = 'write', client = 1, keys = 320, prefix = 'k'"),
        (410, r#"SET "\xffbinary" yes"#),
    ];
    let session = &mut run(&actions, "");
    assert_eq!(at(session, 9_000).find_keys(Some(2), "", 100).more, 221);
    let found = session.find_keys(None, "binary", 5).rows;
    session.show_keys(Some(&found[0].key), None);
    let stage = session.stage();
    let row = stage.keys.iter().position(|key| key.rank == 0);
    assert_eq!(stage.caches[0].values[row.expect("a row")].text, "yes");
}

#[test]
fn an_entry_names_each_of_its_keys_once() {
    let session = &mut run(&[(400, "MSET a 1 b 2 a 3")], "");
    assert_eq!(
        at(session, 900).entry_keys(2, 3),
        [b"a", b"b"].map(|key| KeyName::new(0, key))
    );
    for (server, index) in [(2, 0), (2, 1), (2, 99), (9, 3)] {
        assert_eq!(session.entry_keys(server, index), []);
    }
}

#[test]
fn a_new_server_fills_its_link_and_shows_how_long_it_took() {
    let fill = "do = 'workload', for = '500ms', rate = 40, gaps = 'constant', keys = 20, \
                distribution = 'scan', reads_percent = 0, value_least = 10000, value_most = 10000";
    let actions = [
        (400, fill),
        (1_000, "do = 'add_server'"),
        (
            1_000,
            "do = 'set_link', from = 4, to = 1, latency = '1.5ms to 2ms', bandwidth = '1 Mbit/s'",
        ),
    ];
    let session = &mut run(&actions, "");
    let lines = [900, 2_000, 3_500, 8_000].map(|ms| network(at(session, ms)).join("; "));
    expect_test::expect![[r#"

        1500 us to 2 ms, 1 Mbit/s, full: entries for n4; n4: 10 entries behind
        1500 us to 2 ms, 1 Mbit/s; n4: caught up in 1.5 s
        1500 us to 2 ms, 1 Mbit/s"#]]
    .assert_eq(&lines.join("\n"));
}

#[test]
fn every_view_follows_a_server_that_is_added_and_going_back_takes_it_away() {
    let session = &mut run(
        &[
            (1_000, "do = 'add_server', replaces = 2"),
            (1_500, "do = 'crash', node = 4"),
        ],
        "",
    );
    let query = WindowQuery {
        from: 0,
        to: 2_000_000,
        limit: 100,
        without: Vec::new(),
        traces: true,
    };

    for (ms, servers) in [(2_000, 4), (900, 3), (2_000, 4)] {
        at(session, ms);
        let sent = session.update(&Look::default()).frame.nodes;
        assert_eq!(sent.last().map(|node| node.id), Some(servers));
        assert_eq!(session.series().servers.len(), servers as usize);
        assert_eq!(session.comparison().servers.len(), servers as usize);
        assert_eq!(session.window(&query).servers, 4);
    }

    let bands = session.window(&query).bands;
    let first = bands.iter().find(|band| band.lane == 3);
    assert_eq!(first.map(|band| band.from), Some(1_000_000));

    let needed = "the action \"n4 crashed\" is on a server that would not exist yet, but must be removed or moved first";
    assert_eq!(
        session
            .remove_action(1)
            .expect_err("n4 crashes")
            .to_string(),
        needed
    );
    assert!(session.move_action(1, Instant(1_600_000)).is_err());
    assert!(session.remove_action(2).is_ok() && session.remove_action(1).is_ok());
    assert_eq!(session.window(&query).servers, 3);
}

#[test]
fn a_throttle_is_told_once_and_not_for_each_pause() {
    let session = &mut run(
        &[(
            500,
            "do = 'throttle', node = 2, runs = '75ms', stands = '250ms'",
        )],
        "",
    );

    at(session, 3_000);
    let mut events = Vec::new();
    session
        .timeline
        .replay(0, u64::MAX, &mut |_, step| events.extend(views(step)));

    for kind in ["paused", "resumed", "clock-jumped"] {
        let weights = Vec::from_iter(
            events
                .iter()
                .filter(|event| event.kind == kind)
                .map(|event| event.weight),
        );
        assert!(
            weights.len() > 3 && weights.iter().all(|weight| *weight == Weight::Trace),
            "{kind}: {weights:?}"
        );
    }
    assert_eq!(session.faults(100).len(), 1);
}

const REST: &str = "do = 'rest_client', client = 1";
const WAKE: &str = "do = 'wake_client', client = 1";

/// Tells whether c1 rests at this time, how many requests it has queued, and how many answers.
fn progress(session: &mut Session, ms: u64) -> (bool, usize, u64) {
    let is_resting = at(session, ms).stage().clients[0].is_resting;
    let client = &session.timeline.world().clients()[0];
    (is_resting, client.queued(), client.answers().all)
}

#[test]
fn a_resting_client_sends_only_later_requests_until_it_wakes() {
    let writes = (400, "do = 'write', client = 1, keys = 5, prefix = 'k'");
    let actions = [writes, (401, REST), (700, "SET a b"), (900, WAKE)];
    let mut session = run(&actions, "");

    assert_eq!(progress(&mut session, 690), (true, 0, 1));
    assert_eq!(progress(&mut session, 890), (true, 0, 2));
    assert_eq!(progress(&mut session, 901), (false, 3, 2));
    assert_eq!(progress(&mut session, 1_500), (false, 0, 6));
}

#[test]
fn the_workload_of_a_resting_client_leaves_out_the_time_of_the_rest() {
    let workload = (
        400,
        "do = 'workload', rate = 10, keys = 5, gaps = 'constant'",
    );
    let mut session = run(&[workload, (650, REST), (2_000, WAKE)], "");

    assert_eq!(progress(&mut session, 1_990), (true, 0, 2));
    assert_eq!(progress(&mut session, 2_290), (false, 0, 4));
}

#[test]
fn resting_and_waking_are_refused_where_they_change_nothing() {
    let writes = (3, "do = 'write', client = 1, keys = 5, prefix = 'k'");
    let mut session = run(&[(1, REST), (2, WAKE), writes, (4, REST), (5, REST)], "");

    let mut refusals = Vec::new();
    let timeline = &at(&mut session, 6).timeline;
    timeline.replay_observed(0, timeline.head_step(), &mut |_, _, step| {
        let refused = views(step).filter(|event| event.kind == "refused");
        refusals.extend(refused.map(|event| event.caption));
    });
    let expected = [
        "c1 has nothing left to send.",
        "c1 is not resting.",
        "c1 is already resting.",
    ];
    assert_eq!(refusals, expected);
}

#[test]
fn the_entries_at_which_a_follower_is_far_behind_keep_their_commands() {
    let actions = [
        (400, "SET color red"),
        (500, "do = 'pause', node = 3"),
        (510, "do = 'write', client = 1, keys = 60, prefix = 'k'"),
    ];
    let entries = at(&mut run(&actions, ""), 3_000).stage().entries;
    let has = |text: &str| entries.iter().any(|entry| entry.text == text);
    assert!(has("SET color red") && has("SET k1 v1") && has("SET k60 v60"));
    assert!(!has("SET k20 v20"));
}

#[test]
fn a_run_from_logs_claims_only_what_the_table_proves() {
    let text = flotilla_types::with_header!(
        "name = 'x'
        end = '2s'
        logs = '1 2 4 down / 1 2 / 1 2 / 1 / 1 3'
        actions = [{ at = '100ms', do = 'time_out', node = 2 }]"
    );
    let claims = |text: &str, ms: u64| {
        let mut session = Session::parse(text).expect("a scenario");
        session.seek(Instant(ms * 1_000), u64::MAX);
        let stage = session.stage();
        let table = stage.table.expect("a table");
        let new_enough = stage
            .servers
            .iter()
            .filter(|server| server.is_new_enough == Some(true));
        let new_enough = Vec::from_iter(new_enough.map(|server| server.id));
        (
            table.is_at_rest,
            table.safe,
            new_enough,
            stage.entries.len(),
        )
    };

    assert_eq!(claims(text, 1), (true, Some(vec![1]), vec![2, 3, 5], 0));
    assert_eq!(
        claims(text, 1_000),
        (false, Some(vec![1]), vec![3, 4, 5], 1)
    );

    let exercise = format!(
        "{text}\n[exercise]\ntask = 'Elect n5.'\nallow = ['time_out']\n[expect]\nleader = true"
    );
    assert_eq!(claims(&exercise, 1), (true, None, vec![], 0));
}

#[test]
fn who_can_win_follows_the_vote_rule_and_the_injected_bug_of_the_run() {
    let mut said = String::new();
    for change in [
        "[rules]\nvote = 'voted_for == none and candidate_last_index >= my_last_index'",
        "[rules]\nvote = 'candidate_term == my_term and candidate_last_term > my_last_term'",
        "[rules]\nvote = 'candidate == 3'",
        "mutants = ['votes-without-log-check']",
    ] {
        for id in 1..=3 {
            let head = with_header!("name = 'x'\nend = '2s'\nlogs = '1 1 1 1 / 1 2 / 1 2'");
            let action = format!("{{ at = '100ms', do = 'time_out', node = {id} }}");
            let text = format!("{head}\nactions = [{action}]\n{change}");
            let mut session = Session::parse(&text).expect("a scenario");
            let stage = at(&mut session, 1).stage();
            let table = stage.table.expect("a table");
            let election = &table.altered_elections.expect("Raft is altered")[id - 1];

            let wins = at(&mut session, 300).timeline.world().elections() > 0;
            assert_eq!(election.starts_with("can win"), wins, "{text}");
            assert_eq!(stage.servers[id - 1].is_new_enough, Some(wins), "{text}");
            assert_eq!(table.safe, Some(Vec::new()));
            said += &format!("n{id} {election}\n");
        }
    }
    expect_test::expect![[r#"
        n1 can win, with all three votes
        n2 can win, with n3
        n3 can win, with n2
        n1 can't win: your rule says no at n2 and n3
        n2 can win, with n1
        n3 can win, with n1
        n1 can't win: your rule says no at n2 and n3
        n2 can't win: your rule says no at n1 and n3
        n3 can win, with all three votes
        n1 can win, with all three votes
        n2 can win, with all three votes
        n3 can win, with all three votes
    "#]]
    .assert_eq(&said);
}

#[test]
fn a_lost_write_is_not_ascribed_to_the_entry_that_has_its_index() {
    let text = include_str!("../../../../../tests/scenarios/lost-lock.toml");
    let mut session = Session::parse(text).expect("a scenario");
    let caches = at(&mut session, 1_390).stage().caches;
    let writers = caches.iter().map(|cache| cache.values[0].written_by);
    assert_eq!(Vec::from_iter(writers), [None, None]);
}
