use crate::Checker;
use crate::expected_violations::unexpected;
use crate::failure_search::{CheckedRun, Verdict};
use crate::invariant_list::Check;
use crate::linearizability::OperationStatus;
use flotilla_cache::{Answer, RemovalReason};
use flotilla_replica::Event;
use flotilla_sim::{
    ClientEvent, Observer, OperationResult, Scenario, SimEventKind, Step, Traffic, World,
};
use flotilla_types::HEADER;
use std::sync::Arc;

/// Runs a scenario with a checker. `change` may falsify each step before the checker sees it.
fn checked(text: &str, mut change: impl FnMut(&mut Step)) -> Checker {
    let scenario = Scenario::parse(text).expect("well-formed");
    let end = scenario.end;
    let mut world = World::new(Arc::new(scenario));
    let mut checker = Checker::default();
    while let Some(mut step) = world.step().filter(|step| step.time < end) {
        change(&mut step);
        checker.observe(&world, &step);
    }
    checker
}

fn scenario(settings: &str, actions: &str) -> String {
    format!(
        "{HEADER}\nname = 'replies'\nseed = 11\nend = '4s'\nnodes = 3\nclients = {{ count = 2 }}
        {settings}\nactions = [{actions}]"
    )
}

fn wrong(checker: &Checker) -> Vec<&str> {
    let failed = checker.violations().iter();
    let of_replies = failed.filter(|violation| violation.check == Check::RepliesAreRight);
    of_replies.map(|violation| &violation.seen[..]).collect()
}

#[test]
fn a_wrong_reply_and_an_outdated_one_are_noticed() {
    let counter = scenario(
        "",
        "{ at = '1s', do = 'redis', client = 1, command = 'INCRBY k 5' },
         { at = '1500ms', do = 'redis', client = 2, command = 'SET k 1', database = 3 },
         { at = '2s', do = 'redis', client = 2, command = 'GET k' }",
    );
    let changed = |number: usize, change: fn(&mut u64, &mut Answer)| {
        let mut count = 0;
        let checker = checked(&counter, |step| {
            for event in &mut step.events {
                if let SimEventKind::Client(ClientEvent::Answered(answered)) = &mut event.kind
                    && let OperationResult::Applied { index, answer } =
                        &mut Arc::make_mut(answered).result
                {
                    count += 1;
                    if count == number {
                        change(index, answer);
                    }
                }
            }
        });
        assert_eq!(checker.compared(Check::RepliesAreRight), 3);
        wrong(&checker).join("\n")
    };
    let six = |_: &mut u64, answer: &mut Answer| *answer = Answer::Reply(":6\r\n".into());

    assert_eq!(changed(0, six), "");
    assert_eq!(
        changed(1, six),
        "c1 gets 6 for \"INCRBY k 5\". But a single cache answers 5."
    );
    assert_eq!(
        changed(3, six),
        "c2 gets 6 for \"GET k\". But after c1's \"INCRBY k 5\", a single cache answers \"5\"."
    );
    assert!(changed(1, |index, _| *index -= 1).ends_with("lacks that command."));
    assert!(changed(3, |index, _| *index -= 1).contains("database 3\" was already answered"));
}

/// The single cache runs the same functions as the servers, so it makes the same mistake.
#[test]
fn only_the_search_and_the_naive_cache_find_a_bug_inside_a_command() {
    let text = scenario(
        "mutants = ['counter-loses-expiry']",
        "{ at = '1s', do = 'send', client = 1, lines = ['SET n 0 EX 60', 'INCR n'] },
         { at = '2s', do = 'send', client = 2, lines = ['PERSIST n'] }",
    );
    let checker = checked(&text, |_| {});
    assert_eq!(checker.compared(Check::RepliesAreRight), 3);
    assert_eq!(checker.failed_checks(), [Check::Linearizable]);

    let scenario = Scenario::parse(&text).expect("well-formed");
    let Verdict::Failed(failure) = CheckedRun::replay(scenario, None).finish() else {
        panic!("the naive cache has not noticed it");
    };
    assert_eq!(failure.name(), "Contents");
}

#[test]
fn an_injected_bug_of_transactions_is_told_with_the_commands_that_contradict_each_other() {
    let cases = [
        (
            "transaction-not-undone",
            "{ at = '1s', do = 'send', client = 1, lines = ['MULTI', 'SET k 1', 'LPOP k', 'EXEC'] },
             { at = '2s', do = 'send', client = 2, lines = ['SET other 1', 'GET k'] },
             { at = '3s', do = 'send', client = 2, lines = ['GET k'] }",
            "a single cache answers nil.",
            &[1, 2][..],
        ),
        (
            "watch-is-blind",
            "{ at = '1s', do = 'send', client = 1, lines = ['WATCH k'] },
             { at = '2s', do = 'send', client = 2, lines = ['SET k 1', 'SET third 1'] },
             { at = '3s', do = 'send', client = 1, lines = ['MULTI', 'INCR other', 'EXEC'] }",
            "But after c2's \"SET k 1\", a single cache answers nil.",
            &[2, 1],
        ),
    ];

    for (bug, actions, end, clients) in cases {
        let correct = checked(&scenario("", actions), |_| {});
        assert!(
            correct.violations().is_empty(),
            "{:?}",
            correct.violations()
        );

        let checker = checked(&scenario(&format!("mutants = ['{bug}']"), actions), |_| {});
        let seen = wrong(&checker);
        assert!(seen.len() == 1 && seen[0].ends_with(end), "{bug}: {seen:?}");

        let calls = &checker.wrong_replies().front().expect("one").1.calls;
        assert!(
            calls.iter().map(|call| &call.client.0).eq(clients),
            "{calls:?}"
        );
        let mut record = checker.record().iter();
        let marked = record.find(|recorded| recorded.status == OperationStatus::Contradicted);
        assert_eq!(marked.map(|recorded| &recorded.call), calls.last());
    }
}

#[test]
fn a_command_that_runs_twice_is_noticed_and_its_released_file_still_passes() {
    let text = include_str!("../../../../../tests/released/0.3.0/scenarios/known-bugs.toml");
    let read = "actions = [{ at = '2500ms', do = 'redis', client = 2, command = 'GET twice' },";
    let checker = checked(&text.replace("actions = [", read), |_| {});
    let seen = wrong(&checker);
    assert!(
        seen.last().is_some_and(|last| last.contains("GET twice")),
        "{seen:?}"
    );
    let mut scenario = Scenario::parse(text).expect("well-formed");
    let unexpected =
        |scenario: &Scenario| unexpected(&World::new(scenario.clone().into()), &checker);
    assert_eq!(unexpected(&scenario), []);
    scenario.origin = flotilla_sim::Origin::CURRENT;
    assert!(unexpected(&scenario).contains(&Check::RepliesAreRight));
}

#[test]
fn no_right_reply_is_accused() {
    let long = "x".repeat(300);
    let actions = format!(
        r#"{{ at = '500ms', do = 'put', client = 2, key = 'typed', value = '1' }},
        {{ at = '1s', do = 'send', client = 1, lines = ['SET a 1 PX 300', 'GET a', 'INCR a', 'GET a', 'INCR typed'] }},
        {{ at = '1100ms', do = 'send', client = 1, lines = ['SET {long} {long}', 'SADD s 1 2 3', 'SPOP s'] }},
        {{ at = '1200ms', do = 'send', client = 1, lines = ['GET {long}', 'PTTL a', 'SRANDMEMBER s', 'TIME'] }},
        {{ at = '1300ms', do = 'send', client = 1, lines = ['GET a', "EVAL 'calls: INCR n; TIME' 0", 'GET n'] }},
        {{ at = '1400ms', do = 'send', client = 1, lines = ["EVAL_RO 'calls: TIME' 0", 'EVAL lua 0', 'LPOP n'] }},
        {{ at = '1500ms', do = 'isolate', node = 3 }},
        {{ at = '1600ms', do = 'send', client = 1, lines = ['INCR n', 'CONFIG SET cache.capacity_bytes 2048'] }},
        {{ at = '1700ms', do = 'redis', client = 2, command = 'GET n', node = 3, path = 'stale' }},
        {{ at = '1800ms', do = 'write', client = 2, keys = 40, prefix = '{}' }},
        {{ at = '3500ms', do = 'send', client = 1, lines = ['GET n', 'DBSIZE', 'KEYS *'] }}"#,
        &long[..100]
    );

    let mut evictions = 0;
    let checker = checked(&scenario("", &actions), |step| {
        for event in &step.events {
            if let SimEventKind::Replica(Event::KeysRemoved { removed, .. }) = &event.kind {
                evictions += removed
                    .iter()
                    .filter(|removal| removal.why != RemovalReason::Expired)
                    .count();
            }
        }
    });

    assert!(
        checker.violations().is_empty(),
        "{:?}",
        checker.violations()
    );
    assert!(evictions > 0);
    assert!(checker.compared(Check::RepliesAreRight) >= 17);
}

#[test]
fn a_pop_that_is_withdrawn_is_not_accused() {
    let actions = "{ at = '500ms', do = 'send', client = 1, node = 2, lines = ['RPUSH k 1'] },
        { at = '1s', do = 'crash', node = 1 },
        { at = '1s', do = 'crash', node = 3 },
        { at = '1100ms', do = 'send', client = 1, lines = ['BLPOP k 0'] },
        { at = '1200ms', do = 'close', client = 1 },
        { at = '1300ms', do = 'restart', node = 1 }";

    let checker = checked(&scenario("", actions), |_| {});

    assert_eq!(wrong(&checker), [""; 0]);
    let (_, last) = checker
        .record()
        .iter()
        .next_back()
        .and_then(|recorded| recorded.answer.clone())
        .expect("one");
    let pong = Answer::Reply("+PONG\r\n".into());
    assert!(
        matches!(&last.result, OperationResult::Applied { answer, .. } if *answer == pong),
        "{last:?}"
    );
}

#[test]
fn it_keeps_only_the_states_that_an_open_command_may_need() {
    let writes = "{ at = '500ms', do = 'redis', client = 1, command = 'SET k 1' },
        { at = '1s', do = 'write', client = 2, keys = 30, prefix = 'k' }";
    let checker = checked(&scenario("", writes), |_| {});
    let single = checker.replies.single.expect("a command was sent");
    assert!(single.applied().0 > 30);
    // The last write was open while its entry was applied, so the state before that stays too.
    assert_eq!(single.states(), 2);
}

#[test]
fn applications_judge_what_connections_reply_until_another_client_writes() {
    let lists =
        "{ at = '1s', do = 'run_application', client = 1, application = 'lists', duration = '1s' }";
    let with_wrong_lengths = |actions: &str| {
        checked(&scenario("", actions), |step| {
            for event in &mut step.events {
                if let SimEventKind::Connection(event) = &mut event.kind
                    && let Traffic::Reply(reply) = &mut event.traffic
                    && reply.starts_with(b":")
                {
                    *reply = ":1\r\n".into();
                }
            }
        })
    };

    assert_eq!(wrong(&with_wrong_lengths(lists)).len(), 1);

    let typed =
        format!("{{ at = '500ms', do = 'send', client = 2, lines = ['FLUSHALL'] }}, {lists}");
    assert_eq!(wrong(&with_wrong_lengths(&typed)), [""; 0]);
}

#[test]
fn released_applications_pass() {
    let waiting =
        include_str!("../../../../../tests/released/0.3.0/scenarios/waiting-applications.toml");
    for text in [
        waiting,
        include_str!("../../../../../tests/released/0.3.0/scenarios/applications.toml"),
    ] {
        let checker = checked(text, |_| {});
        assert!(
            checker.violations().is_empty(),
            "{:?}",
            checker.violations()
        );
        assert!(checker.compared(Check::RepliesAreRight) > 50);
        assert!(checker.applications.is_judging());
    }
}

#[test]
fn a_snapshot_excuses_no_reply_that_was_not_taken_from_it() {
    let actions = "{ at = '1s', do = 'send', client = 1, node = 2, lines = ['INCR k'] },
        { at = '1001ms', do = 'send', client = 2, node = 3, lines = ['INCR k'] }";
    let always_snapshots = scenario("snapshot.entries = 1", actions);

    // Both INCRs return 1, which is right for an entry between the second one's start and end.
    let mut replies: Vec<Answer> = Vec::new();
    let checker = checked(&always_snapshots, |step| {
        for event in &mut step.events {
            if let SimEventKind::Client(ClientEvent::Answered(answered)) = &mut event.kind
                && let OperationResult::Applied { answer, .. } = &mut Arc::make_mut(answered).result
            {
                replies.push(answer.clone());
                *answer = replies[0].clone();
            }
        }
    });

    assert_eq!(replies.len(), 2);
    assert_eq!(wrong(&checker).len(), 1);
}
