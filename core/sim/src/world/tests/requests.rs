//! Requests reach the cache and come back, and a workload is the same each time.

use super::{at, run, world};
use crate::{
    Action, ActionRefusal, ClientEvent, Operation, OperationResult, Place, ReadPath, Scenario,
    SimEventKind, Step, Workload, World,
};
use flotilla_cache::{Answer, PolicyKind, Refusal};
use flotilla_replica::{ClientId, OperatorRefusal};
use flotilla_types::Duration;

const C1: ClientId = ClientId(1);

/// The results of these actions, one every 100 ms, on a single client.
fn results(actions: &[Action]) -> Vec<OperationResult> {
    let mut world = acting(actions, |_| {});
    results_in(&run(&mut world, Duration::secs(5)))
}

fn results_in(steps: &[Step]) -> Vec<OperationResult> {
    let events = steps.iter().flat_map(|step| &step.events);
    let results = events.filter_map(|event| match &event.kind {
        SimEventKind::Client(ClientEvent::Answered(answered)) => Some(answered.result.clone()),
        _ => None,
    });
    results.collect()
}

fn acting(actions: &[Action], change: impl FnOnce(&mut Scenario)) -> World {
    world(|scenario| {
        let actions = actions.iter().zip(10..);
        scenario.actions = actions
            .map(|(action, n)| at(n * 100, action.clone()))
            .collect();
        change(scenario);
    })
}

fn put(key: &str, value: &str, ttl: Option<Duration>) -> Action {
    Operation::Put {
        key: key.into(),
        value: value.into(),
        ttl,
    }
    .asked_by(C1)
}

fn increment(key: &str, add: i64) -> Action {
    let client = C1;
    let key = key.into();
    Operation::Increment { key, add }.asked_by(client)
}

fn compare_and_set(expected: Option<u64>, value: &str) -> Action {
    Operation::CompareAndSwap {
        key: "a".into(),
        expected,
        value: value.into(),
        ttl: None,
    }
    .asked_by(C1)
}

fn refusals(steps: &[Step]) -> Vec<&SimEventKind> {
    let events = steps.iter().flat_map(|step| &step.events);
    let refusals = events.map(|event| &event.kind).filter(|kind| {
        matches!(
            kind,
            SimEventKind::ActionRefused { .. }
                | SimEventKind::Replica(flotilla_replica::Event::OperatorRefused { .. })
        )
    });
    refusals.collect()
}

fn applied(result: &OperationResult) -> Option<&Answer> {
    match result {
        OperationResult::Applied { answer, .. } => Some(answer),
        _ => None,
    }
}

/// Returns the reply to a Redis command, with spaces for line ends.
fn reply(result: &OperationResult) -> String {
    let reply = String::from_utf8_lossy(result.reply().expect("it is a reply"));
    reply.trim_end().replace("\r\n", " ")
}

#[test]
fn compare_and_set_needs_the_current_version() {
    let results = results(&[
        compare_and_set(None, "1"),
        compare_and_set(None, "2"),
        compare_and_set(Some(2), "3"),
        compare_and_set(Some(3), "3"),
    ]);
    assert_eq!([&results[0], &results[1]].map(reply), ["+OK", "$-1"]);
    let current = Some(3);
    assert_eq!(applied(&results[2]), Some(&Answer::NotSwapped { current }));
    assert_eq!(applied(&results[3]), Some(&Answer::Written { version: 6 }));
}

/// `[expect]` counts the error of a verb as a refusal, but not that of a command.
#[test]
fn increment_needs_a_number() {
    let actions = [
        increment("n", 5),
        increment("n", -7),
        put("n", "x", None),
        increment("n", 1),
        Operation::redis("INCR n").asked_by(C1),
    ];
    for connections in [0, 1] {
        let mut world = acting(&actions, |scenario| {
            scenario.clients.connections = connections
        });
        let results = results_in(&run(&mut world, Duration::secs(5)));
        let error = "-ERR value is not an integer or out of range";
        let replies = Vec::from_iter(results.iter().map(reply));
        assert_eq!(replies, [":5", ":-2", "+OK", error, error]);
        let answers = world.clients()[0].answers();
        assert_eq!((answers.all, answers.refused), (5, 1), "{connections}");
    }
}

#[test]
fn a_pool_reconnects_elsewhere_and_leaves_other_requests_to_the_papers_client() {
    let server = flotilla_types::NodeId;
    let actions = [
        put("a", "1", None),
        Action::crash(server(1)),
        put("b", "2", None),
        Operation::Describe {
            of: vec!["b".into()],
        }
        .asked_by(C1),
    ];
    let mut world = acting(&actions, |scenario| scenario.clients.connections = 1);
    let steps = run(&mut world, Duration::secs(5));

    let traffic = steps.iter().flat_map(Step::traffic);
    let seen = traffic.filter_map(|event| match &event.traffic {
        crate::Traffic::Opened { server, .. } => Some(server.to_string()),
        crate::Traffic::Sent(words) => Some(String::from_utf8_lossy(&words[1]).into()),
        _ => None,
    });
    assert_eq!(Vec::from_iter(seen), ["n1", "a", "n2", "b"]);
    let answers = world.clients()[0].answers();
    assert_eq!((answers.all, answers.refused), (3, 0));
}

#[test]
fn keys_expire_after_their_ttl() {
    let ttl = |ms| Some(Duration::millis(ms));
    let touch = |key: &str, ttl| {
        Operation::Touch {
            key: key.into(),
            ttl,
        }
        .asked_by(C1)
    };
    let get_all = Operation::GetMany {
        of: ["a", "b", "c"].map(String::from).into(),
        node: None,
        path: ReadPath::Log,
    }
    .asked_by(C1);

    let results = results(&[
        put("a", "1", ttl(350)),
        put("b", "2", ttl(350)),
        put("c", "3", None),
        touch("b", ttl(5_000)),
        touch("d", None),
        get_all,
    ]);

    let replies = Vec::from_iter(results[3..].iter().map(reply));
    assert_eq!(replies, [":1", ":0", "*3 $-1 $1 2 $1 3"]);
}

#[test]
fn keys_are_listed_a_page_at_a_time() {
    let list = |after: Option<&str>| {
        Operation::List {
            prefix: "k".into(),
            after: after.map(String::from),
            limit: 2,
            node: None,
            path: ReadPath::Quorum,
        }
        .asked_by(C1)
    };
    let write = Action::Write {
        client: C1,
        keys: 3,
        prefix: "k".into(),
        first: 1,
    };

    let results = results(&[write, put("l", "1", None), list(None), list(Some("k2"))]);

    let pages: Vec<_> = results[4..]
        .iter()
        .map(|result| match result {
            OperationResult::Listed { keys, more, .. } => (keys.clone(), *more),
            other => panic!("{other:?}"),
        })
        .collect();
    let first = vec!["k1".into(), "k2".into()];
    let second = vec!["k3".into()];
    assert_eq!(pages, [(first, true), (second, false)]);
}

#[test]
fn a_batch_is_applied_as_a_whole_or_not_at_all() {
    let batch = |expected| {
        Operation::Batch {
            operations: vec![
                Operation::Increment {
                    key: "n".into(),
                    add: 1,
                },
                Operation::CompareAndSwap {
                    key: "a".into(),
                    expected,
                    value: "1".into(),
                    ttl: None,
                },
            ],
        }
        .asked_by(C1)
    };

    let results = results(&[batch(Some(9)), batch(None), increment("n", 0)]);
    let results: Vec<_> = results.iter().map(applied).collect();
    assert!(
        matches!(
            results[..],
            [
                Some(Answer::BatchNotDone { at: 1, .. }),
                Some(Answer::Batch(answers)),
                Some(Answer::Reply(sum)),
            ] if answers.len() == 2 && sum == ":1\r\n"
        ),
        "{results:?}"
    );
}

#[test]
fn cache_settings_change_on_all_servers() {
    let configure = |policy, capacity_bytes| Action::ConfigureCache {
        policy,
        capacity_bytes,
    };

    let mut world = acting(&[configure(Some(PolicyKind::Lru), Some(5_000))], |_| {});
    assert_eq!(
        refusals(&run(&mut world, Duration::secs(2))),
        [] as [&SimEventKind; 0]
    );
    for node in world.nodes() {
        let cache = node.replica().expect("all run").cache();
        assert_eq!(
            (cache.policy().nearest(), cache.capacity()),
            (PolicyKind::Lru, 5_000)
        );
    }

    let mut world = acting(&[configure(None, Some(1))], |_| {});
    let steps = run(&mut world, Duration::secs(2));
    let [SimEventKind::Replica(flotilla_replica::Event::OperatorRefused { why })] =
        refusals(&steps)[..]
    else {
        panic!("one refusal");
    };

    let least = 1 << 10;
    let most = 1 << 40;
    let given = 1;
    let refusal = Refusal::CapacityOutOfRange {
        given,
        min: least,
        max: most,
    };
    assert_eq!(*why, OperatorRefusal::Configure(refusal));
}

#[test]
fn cache_settings_need_a_leader() {
    let configure = Action::ConfigureCache {
        policy: None,
        capacity_bytes: Some(5_000),
    };
    let mut world = world(|scenario| scenario.actions = vec![at(1, configure)]);
    let steps = run(&mut world, Duration::millis(10));
    let why = ActionRefusal::NoLeader;
    assert_eq!(refusals(&steps), [&SimEventKind::ActionRefused { why }]);
}

fn workload(client: Option<ClientId>) -> Workload {
    Workload {
        client,
        read_through: true,
        reads_percent: 80,
        ..Workload::new(200, 30)
    }
}

/// Three clients with workloads and windows, over a network that loses and duplicates messages.
fn busy(seed: u64) -> World {
    let stop = Action::StopWorkload {
        client: None,
        drain: true,
    };
    acting(&[Action::Workload(workload(None))], |scenario| {
        scenario.seed = seed;
        scenario.actions.push(at(3_000, stop));
        scenario.clients.count = 3;
        scenario.clients.window = 8;
        scenario.clients.timeout = Duration::millis(100);
        scenario.network.loss_ppm = 20_000;
        scenario.network.duplication_ppm = 20_000;
    })
}

#[test]
fn workloads_stop_and_depend_only_on_the_seed() {
    let mut one = busy(7);
    let mut same = busy(7);
    let mut other = busy(8);
    for world in [&mut one, &mut same, &mut other] {
        run(world, Duration::secs(5));
        for client in world.clients() {
            assert_eq!((client.queued(), client.in_flight()), (0, 0));
            assert!(!client.has_workload() && client.skipped() == 0);
            let answers = client.answers().all;
            assert!(
                (250..700).contains(&answers),
                "{answers} in 2 s at 200 in a second"
            );
            assert!(client.hits() > client.misses() && client.misses() > 0);
        }
    }

    let steps = run(&mut busy(7), Duration::millis(1_500));
    let first_reads = |client| {
        let events = steps.iter().flat_map(|step| &step.events);
        let own = events.filter(|event| event.place == Place::Client(ClientId(client)));
        let reads = own.filter_map(|event| match &event.kind {
            SimEventKind::Client(ClientEvent::Invoked(sent)) if !sent.writes() => Some(sent),
            _ => None,
        });
        Vec::from_iter(reads.take(10))
    };
    assert_ne!(
        first_reads(1),
        first_reads(2),
        "each draws from its own stream"
    );
    assert_eq!(one.fingerprint(), same.fingerprint());
    assert_ne!(one.fingerprint(), other.fingerprint());
}

#[test]
fn a_stopped_workload_sends_its_backlog_only_if_it_drains() {
    for drain in [false, true] {
        let flood = Action::Workload(Workload::new(5_000, 30));
        let mut world = acting(&[flood], |scenario| {
            let stop = Action::StopWorkload {
                client: None,
                drain,
            };
            scenario
                .actions
                .extend([at(1_400, put("own", "1", None)), at(1_500, stop)]);
        });
        while world.actions_done() < 3 {
            world.step();
        }
        // The write that is no part of the workload stays in any case.
        let queued = world.clients()[0].queued();
        assert!(if drain { queued > 100 } else { queued == 1 }, "{queued}");
    }
}

#[test]
fn stopping_an_absent_workload_is_refused() {
    let client = Some(C1);
    let mut world = acting(
        &[Action::StopWorkload {
            client,
            drain: false,
        }],
        |_| {},
    );
    let steps = run(&mut world, Duration::secs(2));
    let why = ActionRefusal::NoWorkload { client };
    assert_eq!(refusals(&steps), [&SimEventKind::ActionRefused { why }]);
}

#[test]
fn a_client_gives_up_at_its_deadline() {
    let mut world = acting(&[put("a", "1", None), put("b", "1", None)], |scenario| {
        scenario.nodes = 3;
        scenario.clients.deadline = Duration::millis(700);
        scenario.network.client_latency = crate::Latency::Constant(Duration::secs(1));
    });
    let results = results_in(&run(&mut world, Duration::secs(5)));
    let given_up = OperationResult::GivenUp {
        may_have_been_applied: false,
    };
    assert_eq!(
        results,
        [given_up.clone(), given_up],
        "no session was opened in time"
    );
}
