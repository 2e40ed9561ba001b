//! Paused and slow servers, messages that are delivered now, and timers that are set by hand.

use super::{at, run, world};
use crate::{
    Action, ActionRefusal, Address, Cause, ClientEvent, LossReason, MessageId, Operation, Place,
    Scenario, SimEventKind, Step, World,
};
use flotilla_raft::Role;
use flotilla_replica::ClientId;
use flotilla_types::{Duration, Instant, NodeId};

const N1: NodeId = NodeId(1);

fn pause(node: NodeId) -> Action {
    Action::Pause { node }
}

fn resume(node: NodeId) -> Action {
    Action::Resume { node }
}

fn slow(node: NodeId, factor: u32) -> Action {
    Action::SlowServer { node, factor }
}

fn doing(actions: impl IntoIterator<Item = (u64, Action)>) -> World {
    let actions = actions.into_iter().map(|(ms, action)| at(ms, action));
    world(|scenario| scenario.actions = actions.collect())
}

fn at_node(steps: &[Step], node: NodeId) -> impl Iterator<Item = (Instant, &SimEventKind)> {
    steps.iter().flat_map(move |step| {
        let here = step.events.iter();
        let here = here.filter(move |event| event.place == Place::Node(node));
        here.map(|event| (step.time, &event.kind))
    })
}

/// The messages that a server received, with their times.
fn taken(steps: &[Step], node: NodeId) -> Vec<(MessageId, Instant)> {
    let taken = at_node(steps, node).filter_map(|(time, kind)| match kind {
        SimEventKind::Delivered { message, .. } => Some((*message, time)),
        _ => None,
    });
    taken.collect()
}

fn waited(steps: &[Step], node: NodeId) -> Vec<MessageId> {
    let waited = at_node(steps, node).filter_map(|(_, kind)| match kind {
        SimEventKind::InputQueued { message, .. } => *message,
        _ => None,
    });
    waited.collect()
}

fn refusals(steps: &[Step]) -> Vec<ActionRefusal> {
    let events = steps.iter().flat_map(|step| &step.events);
    let refusals = events.filter_map(|event| match &event.kind {
        SimEventKind::ActionRefused { why } => Some(why.clone()),
        _ => None,
    });
    refusals.collect()
}

#[test]
fn a_resumed_server_handles_waiting_inputs_in_order() {
    let mut world = doing([(1_000, pause(N1)), (1_200, resume(N1))]);
    let steps = run(&mut world, Duration::secs(2));

    let from = Instant(1_000_000);
    let until = Instant(1_200_000);
    let asleep = |time: Instant| from < time && time < until;
    let waits = waited(&steps, N1);
    assert!(waits.len() >= 3, "{waits:?}");
    for (time, kind) in at_node(&steps, N1).filter(|(time, _)| asleep(*time)) {
        let of_disk = matches!(kind, SimEventKind::WriteDurable { .. });
        let waits = matches!(kind, SimEventKind::InputQueued { .. });
        assert!(of_disk || waits, "{time}: {kind:?}");
    }

    let after = taken(&steps, N1);
    let after = after.into_iter().filter(|(_, time)| *time >= until);
    let after: Vec<_> = after.collect();
    let first: Vec<MessageId> = after.iter().map(|(id, _)| *id).take(waits.len()).collect();
    assert_eq!(first, waits);
    // Each is a step of its own, a microsecond after the one before.
    assert!(
        after[waits.len() - 1].1 < until + Duration::millis(1),
        "{after:?}"
    );

    let turns = steps.iter().filter(|step| {
        let Cause::QueuedInput { node, since } = step.cause else {
            return false;
        };
        let came = &steps[since as usize - 1];
        node == N1 && asleep(came.time)
    });
    assert_eq!(turns.count(), waits.len());
}

/// Its timers are overdue, but it handles the leader's messages first.
#[test]
fn a_resumed_follower_handles_messages_before_its_timers() {
    let mut quiet = doing([]);
    run(&mut quiet, Duration::secs(1));
    let leader = quiet.leader().expect("it was elected");
    let follower = NodeId(leader.0 % 3 + 1);

    let mut world = doing([(1_000, pause(follower)), (1_900, resume(follower))]);
    let steps = run(&mut world, Duration::secs(4));

    assert_eq!(world.elections(), 1);
    let pre_votes = at_node(&steps, follower)
        .filter(|(time, kind)| *time > Instant(1_000_000) && starts_pre_vote(kind));
    assert_eq!(pre_votes.count(), 0);
}

#[test]
fn a_crash_ends_a_pause_and_drops_waiting_messages() {
    for end in [Action::crash(N1), Action::Kill { node: N1 }] {
        let restart = Action::Restart { node: N1 };
        let actions = [(1_000, pause(N1)), (1_200, end), (1_300, restart)];
        let mut world = doing(actions);
        let steps = run(&mut world, Duration::secs(2));
        let ended = steps.iter().filter(|step| step.time >= Instant(1_200_000));
        let ended = ended.into_iter().next().expect("the server ends");
        let lost = ended.events.iter().filter_map(|event| match event.kind {
            SimEventKind::MessageLost { message, why, .. } => Some((message, why)),
            _ => None,
        });
        let waits = waited(&steps, N1).into_iter();
        let waits: Vec<_> = waits.map(|id| (id, LossReason::ReceiverDown)).collect();
        assert!(!waits.is_empty());
        assert_eq!(lost.collect::<Vec<_>>(), waits);
        let input_queue = world.node(N1).input_queue();
        assert!(!input_queue.is_paused() && input_queue.waiting() == 0);
        assert!(taken(&steps, N1).last().expect("it runs again").1 > Instant(1_900_000));
    }
}

/// The operator's command waits until the server resumes.
#[test]
fn a_paused_server_shuts_down_after_it_resumes() {
    let node = N1;
    let actions = [
        (1_000, pause(node)),
        (1_100, Action::ShutDown { node }),
        (1_500, resume(node)),
    ];
    let mut world = doing(actions);

    run(&mut world, Duration::millis(1_499));
    assert!(
        world
            .node(node)
            .replica()
            .is_some_and(|server| !server.is_shutting_down())
    );

    run(&mut world, Duration::secs(3));
    assert!(world.node(node).replica().is_none());
}

#[test]
fn only_running_servers_pause_and_only_paused_servers_resume() {
    let node = N1;
    let mut world = doing([
        (500, resume(node)),
        (600, pause(node)),
        (700, pause(node)),
        (750, Action::Restart { node }),
        (800, Action::crash(node)),
        (900, pause(node)),
        (950, resume(node)),
    ]);

    let steps = run(&mut world, Duration::secs(1));

    let expected = [
        ActionRefusal::NotPaused { node },
        ActionRefusal::IsPaused { node },
        ActionRefusal::IsUp { node },
        ActionRefusal::IsDown { node },
        ActionRefusal::NotPaused { node },
    ];
    assert_eq!(refusals(&steps), expected);
}

#[test]
fn a_slow_server_handles_one_input_at_a_time() {
    let mut world = doing([(1_000, slow(N1, 7)), (2_000, slow(N1, 1))]);
    let steps = run(&mut world, Duration::secs(3));

    let slowed = Instant(1_000_000)..Instant(2_000_000);
    let turns = steps.iter().filter_map(|step| match step.cause {
        Cause::QueuedInput { node: N1, since } => Some((step, &steps[since as usize - 1])),
        _ => None,
    });
    let turns: Vec<_> = turns
        .filter(|(step, _)| slowed.contains(&step.time))
        .collect();
    assert!(turns.len() > 20, "{}", turns.len());

    let work = Duration::millis(7);
    let mut free = Instant::ZERO;
    for (step, came) in turns {
        // The server starts when it is free and an input is there.
        assert_eq!(step.time, free.max(came.time) + work);
        free = step.time;
    }

    let input_queue = world.node(N1).input_queue();
    assert!(input_queue.is_idle(world.now()), "{input_queue:?}");
}

#[test]
fn a_slow_server_is_still_slow_after_a_restart() {
    let restart = Action::Restart { node: N1 };
    let actions = [(700, slow(N1, 3)), (800, Action::crash(N1)), (900, restart)];
    let mut world = doing(actions);
    run(&mut world, Duration::secs(1));
    assert_eq!(world.node(N1).input_queue().slowness(), 3);
}

#[test]
fn a_full_input_queue_drops_messages() {
    let mut world = doing([(1_000, pause(N1))]);
    run(&mut world, Duration::secs(1));
    let follower = NodeId(2);

    let mut lost = 0;
    for _ in 0..400_000 {
        let Some(step) = world.step() else { break };
        lost += step
            .events
            .iter()
            .filter(|event| {
                matches!(
                    event.kind,
                    SimEventKind::MessageLost {
                        why: LossReason::ReceiverFull,
                        ..
                    }
                )
            })
            .count();
        if lost > 0 {
            break;
        }
    }

    assert!(lost > 0, "{}", world.node(N1).input_queue().waiting());
    assert_eq!(world.node(N1).input_queue().waiting(), 4_096);
    assert!(world.node(follower).input_queue().is_idle(world.now()));
}

/// A message in flight between two servers, soon after the first election.
fn flying(change: impl Fn(&mut Scenario)) -> (World, MessageId, Instant) {
    let mut world = world(|scenario| {
        scenario.actions = vec![at(1_000, Action::Heal {})];
        change(scenario);
    });
    run(&mut world, Duration::secs(1));
    let mut sent = None;
    while sent.is_none() {
        world.step();
        let between = |to: Address| matches!(to, Address::Node(_));
        let flying = world.network().in_flight();
        let mut flying = flying.filter(|message| between(message.from) && between(message.to));
        sent = flying
            .next()
            .map(|message| (message.id, message.arrives_at));
    }
    let (id, arrives_at) = sent.expect("just found");
    (world, id, arrives_at)
}

#[test]
fn a_message_delivered_now_arrives_in_the_next_step() {
    // Some of these messages would have been lost.
    let (mut world, message, would) = flying(|scenario| scenario.network.loss_ppm = 1_000_000 / 4);
    let now = world.now();

    let name = world
        .network()
        .get(message)
        .expect("it is in flight")
        .name();
    let action = Action::Deliver { message: name };
    world.add_action(at(0, action.clone()));
    let step = world.step().expect("the action");
    assert_eq!(step.cause, Cause::Action(Box::new(action)));
    let instead_of = would;
    let delivered_now = SimEventKind::MessageDeliveredNow {
        message,
        instead_of,
    };
    assert_eq!(step.events[0].kind, delivered_now);

    let step = world.step().expect("the arrival");
    assert_eq!(step.cause, Cause::Arrival(message));
    assert_eq!(step.time, now + Duration::micros(2));
    assert!(matches!(
        step.events[0].kind,
        SimEventKind::Delivered { .. }
    ));

    world.add_action(at(0, Action::Deliver { message: name }));
    let step = world.step().expect("the action");
    assert_eq!(
        refusals(&[step]),
        [ActionRefusal::NotInFlight { message: name }]
    );
}

/// When each server would start an election.
fn timers(world: &World) -> Vec<Instant> {
    let running = world.nodes().iter().filter_map(|node| {
        let timer = node.replica()?.raft().election_timer()?;
        Some(node.clock().when(timer.fires_at))
    });
    running.collect()
}

#[test]
fn timers_are_aligned_or_spread_evenly() {
    let mut before = timers(&five_servers(None));
    let within = |times: &[Instant], gap: u64| {
        let gaps = times.windows(2).map(|pair| pair[1].0.abs_diff(pair[0].0));
        gaps.into_iter().all(|found| found.abs_diff(gap) <= 2)
    };
    assert!(!within(&before, 0) && before.len() == 4, "{before:?}");

    let aligned = timers(&five_servers(Some(Action::AlignTimers {})));
    assert!(within(&aligned, 0), "{aligned:?}");
    assert!(aligned[0] + Duration(1) >= *before.iter().max().expect("four of them"));

    let world = five_servers(Some(Action::SpreadTimers {}));
    let raft = &world.scenario().server.raft;
    let range = raft.election_timeout_max.0 - raft.election_timeout_min.0;
    let mut spread: Vec<(Instant, Instant)> = before.drain(..).zip(timers(&world)).collect();
    spread.sort_unstable();
    let spread: Vec<Instant> = spread.into_iter().map(|(_, now)| now).collect();
    assert!(within(&spread, range / 3), "{spread:?}");
}

/// Returns five servers at 500 ms, just after the action.
fn five_servers(action: Option<Action>) -> World {
    let mut world = world(|scenario| {
        scenario.nodes = 5;
        scenario.actions = vec![
            // The drift makes the clocks differ.
            at(
                300,
                Action::DriftClock {
                    node: NodeId(2),
                    ppm: 90_000,
                },
            ),
            at(
                320,
                Action::DriftClock {
                    node: NodeId(4),
                    ppm: -90_000,
                },
            ),
        ];
        scenario
            .actions
            .extend(action.map(|action| at(500, action)));
    });
    run(&mut world, Duration::millis(500));
    world
}

/// With aligned timers, several servers start an election at once.
#[test]
fn aligned_timers_start_elections_at_once() {
    let mut aligned = elections_after_crash(Action::AlignTimers {});
    aligned.sort_unstable();
    assert!(
        aligned[1].since(aligned[0]) < Duration::micros(10),
        "{aligned:?}"
    );

    assert_eq!(elections_after_crash(Action::SpreadTimers {}).len(), 1);
}

/// Returns when elections begin if the action follows the leader's crash.
fn elections_after_crash(action: Action) -> Vec<Instant> {
    let mut quiet = doing([]);
    run(&mut quiet, Duration::secs(1));
    let leader = quiet.leader().expect("it was elected");
    let mut world = doing([(1_000, Action::crash(leader)), (1_020, action)]);
    let steps = run(&mut world, Duration::secs(3));
    assert!(world.leader().is_some());
    let all = world
        .nodes()
        .iter()
        .flat_map(|node| at_node(&steps, node.id()));
    let elections: Vec<Instant> = all
        .filter(|(time, kind)| *time > Instant(1_000_000) && starts_pre_vote(kind))
        .map(|(time, _)| time)
        .collect();
    elections
}

fn starts_pre_vote(kind: &SimEventKind) -> bool {
    matches!(
        kind,
        SimEventKind::Replica(flotilla_replica::Event::Raft(
            flotilla_raft::Event::BecamePreCandidate { .. }
        ))
    )
}

#[test]
fn setting_timers_needs_a_running_timer() {
    let mut world = world(|scenario| {
        scenario.nodes = 1;
        scenario.actions = vec![
            at(900, Action::AlignTimers {}),
            at(950, Action::SpreadTimers {}),
        ];
    });
    let steps = run(&mut world, Duration::secs(1));
    let leads = world.node(N1).replica().map(|server| server.raft().role());
    assert!(matches!(leads, Some(Role::Leader(_))));
    assert_eq!(
        refusals(&steps),
        [ActionRefusal::NoTimers, ActionRefusal::NoTimers]
    );
}

#[test]
fn a_paused_client_continues_when_its_session_has_expired() {
    let put = |key: &str| {
        Operation::Put {
            key: key.into(),
            value: "x".into(),
            ttl: None,
        }
        .asked_by(ClientId(1))
    };
    let pause = || Action::PauseClient {
        client: ClientId(1),
    };

    let mut world = world(|scenario| {
        scenario.server.cache.session_timeout = Duration::secs(1);
        scenario.actions = vec![
            at(1, pause()),
            at(1_000, put("a")),
            at(1_500, pause()),
            at(1_600, put("b")),
            at(7_000, pause()),
        ];
    });

    let steps = run(&mut world, Duration::secs(8));
    // At first it has none, and at the end its session has expired while it was idle.
    let refused = ActionRefusal::NoSession {
        client: ClientId(1),
    };
    assert_eq!(refusals(&steps), [refused.clone(), refused]);

    let events = steps.iter().flat_map(|step| &step.events);
    let events_of_client: Vec<&str> = events
        .filter_map(|event| match &event.kind {
            SimEventKind::Client(ClientEvent::Paused(_)) => Some("paused"),
            SimEventKind::Client(ClientEvent::Resumed) => Some("resumed"),
            SimEventKind::Client(ClientEvent::SessionExpired(_)) => Some("expired"),
            SimEventKind::Client(ClientEvent::Answered(_)) => Some("answered"),
            _ => None,
        })
        .collect();
    let all = ["answered", "paused", "resumed", "expired", "answered"];
    assert_eq!(events_of_client, all, "the second write is not lost");
}
