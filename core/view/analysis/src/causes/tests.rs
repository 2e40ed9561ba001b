//! Each link is compared with the events of the earlier step.

use super::why;
use expect_test::expect;
use flotilla_frame::events::views;
use flotilla_frame::frame::messages::sent_in;
use flotilla_frame::model::{CauseView, ReasonKind, WhyView};
use flotilla_frame::observer::RunObserver;
use flotilla_frame::observer::causal_link::{Link, Reason};
use flotilla_raft::{CommitReason, Event as RaftEvent};
use flotilla_replica::Event as ReplicaEvent;
use flotilla_sim::{
    Action, Address, Cause, LossReason, MessageId, MessageKind, Place, Scenario, SimEvent,
    SimEventKind, Step, Timeline,
};
use flotilla_types::{Duration, Index, Instant, NodeId, with_header};
use std::collections::{BTreeMap, BTreeSet};

const ROUGH: &str = with_header!(
    r#"name = "rough"
    seed = 7
    end = "6s"
    nodes = 3
    actions = [
      { at = "400ms", do = "workload", rate = 60, keys = 40, reads_percent = 40, for = "4s" },
      { at = "900ms", do = "isolate", node = 1 },
      { at = "1500ms", do = "heal" },
      { at = "2s", do = "crash", node = 2 },
      { at = "2600ms", do = "restart", node = 2 },
      { at = "3s", do = "kill", node = 3 },
      { at = "3400ms", do = "restart", node = 3 },
      { at = "4s", do = "take_snapshot", node = 1 },
    ]
    [network]
    loss_ppm = 20000
    duplication_ppm = 20000
    [clients]
    count = 2
"#
);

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

/// A leader is paused, and a follower is slow.
const PAUSED: &str = with_header!(
    r#"name = "paused"
    seed = 11
    end = "4s"
    nodes = 3
    actions = [
      { at = "400ms", do = "workload", rate = 60, keys = 40, reads_percent = 40, for = "3s" },
      { at = "900ms", do = "pause", node = 1 },
      { at = "2s", do = "resume", node = 1 },
      { at = "2500ms", do = "slow_server", node = 2, factor = 4 },
    ]
"#
);

/// A leader asks a model which keys to evict.
const MODEL: &str = with_header!(
    r#"name = "model"
    seed = 31
    end = "4s"
    nodes = 3
    actions = [
      { at = "700ms", do = "workload", for = "3s", rate = 25, keys = 150, read_through = true,
        reads_percent = 100, value_least = 60, value_most = 140 },
    ]
    [cache]
    capacity_bytes = 4000
    policy = "learned"
    [model]
    warm_up = 60
    reserve_ppm = 50000
    pause = "1s"
    [clients]
    count = 2
"#
);

fn run(text: &str) -> (Timeline<RunObserver>, Vec<(Step, Vec<Link>)>) {
    let scenario = Scenario::parse(text).expect("well-formed");
    let end = scenario.end;
    let mut timeline = Timeline::new(scenario, RunObserver::default());
    let mut steps = Vec::new();
    while timeline.world().next_time().is_some_and(|at| at <= end) {
        let step = timeline.step_forward().expect("it is due");
        steps.push((step, timeline.observer().open_causes.links().to_vec()));
    }
    (timeline, steps)
}

fn has(step: &Step, place: Place, is_wanted: impl Fn(&SimEventKind) -> bool) -> bool {
    let mut events = step.events.iter();
    events.any(|event| event.place == place && is_wanted(&event.kind))
}

fn says(step: &Step, node: NodeId, is_wanted: impl Fn(&RaftEvent) -> bool) -> bool {
    has(
        step,
        Place::Node(node),
        |kind| matches!(kind, SimEventKind::Replica(ReplicaEvent::Raft(event)) if is_wanted(event)),
    )
}

/// Tells whether the earlier step is what the link says.
fn is_right(reason: &Reason, cause: &Step, effect: &Step) -> bool {
    match reason {
        Reason::Sent(sent_message) | Reason::InFlight(sent_message) => {
            let sent = |kind: &SimEventKind| match kind {
                SimEventKind::Sent { message, to, .. } => {
                    (*message, *to) == (sent_message.id, sent_message.to)
                }
                SimEventKind::MessageDuplicated { copy, .. } => *copy == sent_message.id,
                _ => false,
            };
            cause.time == sent_message.sent_at
                && (has(cause, sent_message.from.into(), sent) || has(cause, Place::World, sent))
        }
        Reason::Delayed(message) => has(
            cause,
            Place::World,
            |kind| matches!(kind, SimEventKind::MessageDelayed { message: known, .. } if known == message),
        ),
        Reason::DeliveredNow(message) => has(
            cause,
            Place::World,
            |kind| matches!(kind, SimEventKind::MessageDeliveredNow { message: known, .. } if known == message),
        ),
        Reason::Queued { node } => has(cause, Place::Node(*node), |kind| {
            matches!(kind, SimEventKind::InputQueued { .. })
        }),
        Reason::Resumed { node } => has(cause, Place::Node(*node), |kind| {
            matches!(kind, SimEventKind::Resumed { .. })
        }),
        Reason::Paused { node } => has(cause, Place::Node(*node), |kind| {
            *kind == SimEventKind::Paused
        }),
        Reason::Hindered { node, .. } => has(cause, Place::Node(*node), |kind| {
            kind.is_fault() || matches!(kind, SimEventKind::ConnectionStalled { .. })
        }),
        Reason::Written { node, write } => has(
            cause,
            Place::Node(*node),
            |kind| matches!(kind, SimEventKind::WriteIssued { write: known, .. } if known == write),
        ),
        // Things due together happen some microseconds apart.
        Reason::ElectionTimer { waited, .. } => {
            effect.time.since(cause.time + *waited) < Duration::micros(50)
        }
        Reason::HeartbeatTimer { node, .. } => says(cause, *node, |event| {
            matches!(event, RaftEvent::BecameLeader { .. })
        }),
        Reason::Timer { .. } | Reason::ClientTimer { .. } => true,
        Reason::Superseded { node } => has(cause, Place::Node(*node), |kind| {
            matches!(kind, SimEventKind::Replica(ReplicaEvent::Superseded { .. }))
        }),
        Reason::Asked { .. } => has(cause, Place::Model, |kind| {
            matches!(kind, SimEventKind::Delivered { .. })
        }),
        Reason::Vote { node, voter } => says(cause, *node, |event| match event {
            RaftEvent::VoteCounted { from, granted, .. }
            | RaftEvent::PreVoteCounted { from, granted, .. } => *granted && from == voter,
            _ => false,
        }),
        Reason::Stored { leader, holder, .. } => {
            let from_holder = |kind: &SimEventKind| match kind {
                SimEventKind::Delivered { from, .. } => *from == Address::Node(*holder),
                SimEventKind::WriteDurable { .. } => leader == holder,
                _ => false,
            };
            // A slow server handles the report of its disk without an event.
            let turn = leader == holder && matches!(cause.cause, Cause::QueuedInput { .. });
            turn || has(cause, Place::Node(*leader), from_holder)
        }
        // No event says that a leader adds entries: its log is longer after the step.
        Reason::Proposed { .. } => unreachable!("checked by the caller"),
        Reason::Down { node } => has(cause, Place::Node(*node), |kind| {
            matches!(
                kind,
                SimEventKind::Crashed { .. } | SimEventKind::Killed { .. }
            )
        }),
        Reason::Cut { from, to } => has(
            cause,
            Place::World,
            |kind| matches!(kind, SimEventKind::NetworkCut { cuts } if cuts.contains(&(*from, *to))),
        ),
        Reason::Lost { from, to } => has(
            cause,
            Place::World,
            |kind| matches!(kind, SimEventKind::MessageLost { from: f, to: t, .. } if (f, t) == (from, to)),
        ),
        Reason::SteppedDown { node } => says(cause, *node, |event| {
            matches!(event, RaftEvent::BecameFollower { .. })
        }),
        Reason::Invoked { .. } => unreachable!("checked by the caller"),
    }
}

fn name(reason: &Reason) -> String {
    let debug = format!("{reason:?}");
    let end = debug.find([' ', '(']).unwrap_or(debug.len());
    debug[..end].to_string()
}

/// Returns the last index of a log after a step.
fn log_end(timeline: &Timeline<RunObserver>, node: NodeId, step: u64) -> Option<Index> {
    let replay = timeline.replay_from(step);
    let replica = replay.world().node(node).replica();
    replica.map(|replica| replica.raft().log().last().index)
}

fn check_link(
    timeline: &Timeline<RunObserver>,
    steps: &[(Step, Vec<Link>)],
    link: &Link,
    at: usize,
) {
    let effect = &steps[at].0;
    let number = match link.reason {
        Reason::Invoked { at, .. } => timeline.step_at(at),
        _ => link.step,
    };
    assert!(number < effect.number, "{link:?}");

    let cause = &steps[number as usize - 1].0;
    let right = match &link.reason {
        Reason::Invoked { client, at } => {
            assert_eq!(cause.time, *at);
            has(cause, (*client).into(), |kind| {
                matches!(
                    kind,
                    SimEventKind::Client(flotilla_sim::ClientEvent::Invoked(_))
                )
            })
        }
        Reason::Proposed { leader, index } => {
            let before = log_end(timeline, *leader, number - 1).expect("it leads");
            let after = log_end(timeline, *leader, number).expect("it leads");
            before < *index && *index <= after
        }
        reason => is_right(reason, cause, effect),
    };
    assert!(right, "{link:?} of {effect:?}\ndoes not match {cause:?}");
}

#[test]
fn every_link_leads_to_the_step_that_it_names() {
    let mut seen = BTreeMap::<String, u64>::new();
    for text in [ROUGH, MODEL, PAUSED] {
        let (timeline, steps) = run(text);
        for (at, (_, links)) in steps.iter().enumerate() {
            for link in links {
                *seen.entry(name(&link.reason)).or_default() += 1;
                check_link(&timeline, &steps, link, at);
            }
        }
    }

    for reason in [
        "Sent",
        "Written",
        "ElectionTimer",
        "HeartbeatTimer",
        "Timer",
        "ClientTimer",
        "Asked",
        "Vote",
        "Stored",
        "Proposed",
        "Down",
        "Cut",
        "Invoked",
        "Queued",
        "Resumed",
        "Paused",
    ] {
        assert!(seen.contains_key(reason), "no {reason} among {seen:?}");
    }
}

#[test]
fn only_actions_and_first_starts_have_no_cause() {
    for (step, links) in [ROUGH, MODEL, PAUSED].iter().flat_map(|text| run(text).1) {
        let causes = links.iter().filter(|link| link.event.is_none()).count();
        match step.cause {
            Cause::Action(_) | Cause::Boot(_) => assert_eq!(causes, 0, "{step:?}"),
            // The server crashed before its sync ended.
            Cause::Disk(..) | Cause::Model if step.events.is_empty() => {}
            _ => assert!(causes > 0, "{step:?}"),
        }
    }
}

#[test]
fn a_manual_delay_or_delivery_is_a_cause_of_the_arrival() {
    type Done = (fn(MessageId) -> Action, fn(MessageId) -> Reason);
    let delayed: Done = (
        |message| Action::Delay {
            message: message.into(),
            by: Duration::millis(30),
        },
        Reason::Delayed,
    );
    let delivered_now: Done = (
        |message| Action::Deliver {
            message: message.into(),
        },
        Reason::DeliveredNow,
    );

    for (action, reason) in [delayed, delivered_now] {
        let (mut timeline, _) = run(CRASH);
        timeline.seek(Instant(450_000), 0, &mut |_, _| {});
        let message = loop {
            let in_flight = timeline.world().network().in_flight().next();
            if let Some(message) = in_flight.map(|message| message.id) {
                break message;
            }
            timeline.step_forward().expect("heartbeats never end");
        };

        let acted = timeline.act(action(message)).expect("it is possible");
        let links = loop {
            let step = timeline.step_forward().expect("it will arrive");
            if step.cause == Cause::Arrival(message) {
                break timeline.observer().open_causes.links().to_vec();
            }
        };

        let because = Link {
            step: acted.number,
            event: None,
            reason: reason(message),
        };
        assert!(links.contains(&because), "{links:?}");
        let mut links = links.iter();
        assert!(links.any(|link| matches!(link.reason, Reason::Sent(_))));
    }
}

/// Returns the step and place of the newest event that `wanted` accepts.
fn find(steps: &[(Step, Vec<Link>)], wanted: impl Fn(&SimEvent) -> bool) -> (u64, usize) {
    let found = steps.iter().rev().find_map(|(step, _)| {
        let place = step.events.iter().position(&wanted)?;
        Some((step.number, place))
    });
    found.expect("it happens")
}

fn with_event<'a>(why: &'a WhyView, kind: &str, place: &str) -> Option<&'a CauseView> {
    let mut causes = why.causes.iter();
    causes.find(|cause| {
        let mut events = cause.events.iter();
        events.any(|event| event.kind == kind && event.place == place)
    })
}

/// Follows the reasons from step to step, and returns whether they reach `wanted`.
fn leads_to(why: &WhyView, wanted: u64) -> bool {
    let mut reached = vec![why.event.step];
    for cause in &why.causes {
        let linked = cause.leads_to.iter();
        if linked
            .clone()
            .any(|reason| reached.contains(&reason.effect))
        {
            reached.push(cause.step);
        }
    }
    reached.contains(&wanted)
}

#[test]
fn an_election_leads_back_to_votes_timeout_and_crash() {
    let (timeline, steps) = run(CRASH);
    let won = find(&steps, |event| {
        matches!(
            event.kind,
            SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::BecameLeader { .. }))
        )
    });

    let why = why(&timeline, won, 60).expect("there is such an event");
    let winner = why.event.place.clone();
    assert_eq!(why.event.kind, "leader");
    assert_ne!(winner, "n1", "that one has crashed");

    let loser = if winner == "n2" { "n3" } else { "n2" };
    let voted = with_event(&why, "vote-granted", loser).expect("the vote of the other");
    let stood = with_event(&why, "candidate", &winner).expect("its candidacy");
    let waited = with_event(&why, "pre-candidate", &winner).expect("its election timeout");
    let crashed = with_event(&why, "crashed", "n1").expect("the crash of the leader");
    for cause in [voted, stood, waited, crashed] {
        assert!(leads_to(&why, cause.step), "{cause:?}");
    }
    assert!(won.0 > voted.step && voted.step > stood.step);
    assert!(stood.step > waited.step && waited.step > crashed.step);

    let silence = &crashed.leads_to[0];
    assert_eq!(silence.kind, ReasonKind::Silence);
    assert_eq!(silence.effect, waited.step, "{silence:?}");
    assert_eq!(crashed.origin.as_deref(), Some("The scenario does this."));

    let timer = why.causes.iter().flat_map(|cause| &cause.leads_to);
    let timer = timer
        .filter(|reason| reason.effect == waited.step && reason.kind == ReasonKind::Timer)
        .collect::<Vec<_>>();
    assert_eq!(
        timer.len(),
        1,
        "it set its timer when it last heard the leader"
    );
    let heard = &steps[timer[0].cause as usize - 1].0;
    assert!(
        has(
            heard,
            Place::Node(NodeId(winner[1..].parse().expect("n2"))),
            |kind| {
                matches!(kind, SimEventKind::Delivered { from, .. } if *from == Address::Node(NodeId(1)))
            }
        ),
        "{heard:?}"
    );
}

/// The chain through all earlier attempts can be longer than an answer.
#[test]
fn an_election_that_is_tried_again_names_the_faults_at_once() {
    let (timeline, steps) = run(with_header!(
        r#"name = "alone"
        seed = 11
        end = "4s"
        nodes = 5
        actions = [
          { at = "500ms", do = "crash", node = 1 },
          { at = "500ms", do = "pause", node = 2 },
          { at = "500ms", do = "cut", from = 3, to = 4 },
          { at = "500ms", do = "isolate", node = 5 },
        ]
    "#
    ));

    let asks_again = find(&steps, |event| {
        let SimEventKind::Replica(ReplicaEvent::Raft(raft)) = &event.kind else {
            return false;
        };
        event.place == Place::Node(NodeId(3))
            && matches!(raft, RaftEvent::BecamePreCandidate { .. })
    });

    let why = why(&timeline, asks_again, 400).expect("there is such an event");
    let attempts = why.causes.iter().take_while(|cause| cause.origin.is_none());
    let attempts: BTreeSet<&str> = attempts.map(|cause| &*cause.short).collect();
    assert_eq!(attempts, ["n3 set its election timer"].into(), "no alert");

    let silent = why.reasons.iter();
    let silent = silent.filter(|reason| reason.kind == ReasonKind::Silence);
    let sentences: Vec<&str> = silent.map(|reason| &*reason.sentence).collect();
    expect![[r#"
        n1 has been down since then.
        n2 has been paused since then.
        The link from n3 to n4 has been cut since then.
        The link from n5 to n3 has been cut since then."#]]
    .assert_eq(&sentences.join("\n"));
}

#[test]
fn a_hand_over_without_progress_leads_back_to_the_fault() {
    for (scenario, fault) in [
        (
            include_str!("../../../../../tests/scenarios/small-messages.toml"),
            "n1's connection stalled",
        ),
        (
            include_str!("../../../../../tests/scenarios/hanging-disk.toml"),
            "n1's disk hung",
        ),
    ] {
        let (timeline, steps) = run(scenario);
        let hands_over = find(&steps, |event| {
            let SimEventKind::Replica(ReplicaEvent::Raft(raft)) = &event.kind else {
                return false;
            };
            matches!(raft, RaftEvent::TransferStarted { .. })
        });
        let why = why(&timeline, hands_over, 400).expect("there is such an event");
        assert_eq!(why.causes[0].short, fault);
    }
}

#[test]
fn a_committed_write_leads_back_to_the_request() {
    let (timeline, steps) = run(CRASH);
    let (answered, place) = find(&steps, |event| {
        matches!(
            event.kind,
            SimEventKind::Client(flotilla_sim::ClientEvent::Answered(_))
        )
    });

    let explanation = why(&timeline, (answered, place), 60).expect("there is such an event");
    let asked = with_event(&explanation, "asks", "c1").expect("the request");
    assert_eq!(asked.origin.as_deref(), Some("The scenario does this."));

    let committed = with_event(&explanation, "committed", "n1").expect("the commit");
    let place = views(&steps[committed.step as usize - 1].0)
        .position(|event| event.kind == "committed")
        .expect("it is there");
    let why = why(&timeline, (committed.step, place), 60).expect("there is such an event");

    assert!(why.event.rule.is_some());
    assert!(leads_to(&why, asked.step));
    let kinds = why.reasons.iter().map(|reason| reason.kind);
    assert!(
        kinds.clone().any(|kind| kind == ReasonKind::Quorum),
        "{:?}",
        why.reasons
    );
    assert!(
        kinds.clone().any(|kind| kind == ReasonKind::Request),
        "{:?}",
        why.reasons
    );
}

/// A client sends the next request in the step in which it gets an answer.
#[test]
fn a_write_is_not_explained_by_the_writes_before_it() {
    let (timeline, steps) = run(with_header!(
        r#"name = "writes"
        seed = 11
        end = "3s"
        nodes = 3
        actions = [ { at = "500ms", do = "write", client = 1, keys = 30, prefix = "key-" } ]
    "#
    ));
    let committed = |event: &SimEvent| {
        matches!(
            &event.kind,
            SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::CommitAdvanced {
                why: CommitReason::Quorum { .. },
                ..
            },))
        )
    };

    let why = why(&timeline, find(&steps, committed), 100).expect("there is such an event");
    let first = why.causes.last().expect("it has causes");
    assert_eq!(first.short, "c1 asked: SET key-30 v30");
    assert!(!why.more);
}

#[test]
fn what_was_done_by_hand_is_told_from_the_scenario() {
    let (mut timeline, steps) = run(CRASH);
    let crashed = |event: &SimEvent| matches!(event.kind, SimEventKind::Crashed { .. });
    let origin = |timeline: &Timeline<RunObserver>, event| {
        let why = why(timeline, event, 1).expect("there is such an event");
        why.origin.expect("an action has no earlier cause")
    };
    let by_scenario = origin(&timeline, find(&steps, crashed));
    assert_eq!(by_scenario, "The scenario does this.");
    let node = NodeId(2);
    let step = timeline.act(Action::Kill { node }).expect("it runs");
    assert_eq!(origin(&timeline, (step.number, 0)), "You did this.");
}

#[test]
fn each_cause_is_told_in_a_few_words() {
    let (timeline, steps) = run(CRASH);
    let committed = |event: &SimEvent| {
        matches!(&event.kind, SimEventKind::Replica(ReplicaEvent::Raft(
            RaftEvent::CommitAdvanced { to, why: CommitReason::Quorum { .. }, .. },
        )) if to.0 == 3)
    };

    let why = why(&timeline, find(&steps, committed), 6).expect("entry 3 is committed");
    let commit = why.commit.expect("the leader counted who stored it");
    let stored = commit.voters.iter().filter(|voter| voter.stored).count();
    assert_eq!((commit.index, commit.term, stored), (3, 1, 2));

    let short: Vec<&str> = why.causes.iter().map(|cause| &*cause.short).collect();
    expect![[r#"
        n3 stored entry 3
        n3 received entry 3
        n1 stored entry 3
        n1 sent entry 3
        c1 asked: SET fruit pear
        n1 committed entry 2 and answered c1"#]]
    .assert_eq(&short.join("\n"));
}

#[test]
fn a_follower_whose_disk_hangs_is_still_storing() {
    let (timeline, steps) = run(with_header!(
        r#"name = "hanging"
        seed = 856
        end = "900ms"
        nodes = 3
        actions = [
          { at = "500ms", do = "hang_disk", node = 2 },
          { at = "510ms", do = "put", client = 1, key = "pet", value = "cat" },
        ]"#
    ));
    let is_from_n2 = |event: &SimEvent| {
        matches!(
            event.kind,
            SimEventKind::Delivered {
                from: Address::Node(NodeId(2)),
                kind: MessageKind::AppendResponse,
                ..
            }
        )
    };
    let (response, _) = steps
        .iter()
        .rfind(|(step, _)| step.events.iter().any(is_from_n2))
        .expect("n2 responds");

    let why = why(&timeline, (response.number, 0), 1).expect("there is such an event");

    assert_eq!(why.causes[0].short, "n2 told n1 that it is still storing");
}

#[test]
fn every_message_is_known_from_the_start_copies_too() {
    let (timeline, steps) = run(ROUGH);
    let mut known = BTreeSet::new();
    let mut copies = 0;
    timeline.replay_observed(0, steps.len() as u64, &mut |world, _, step| {
        known.extend(sent_in(world, step).map(|message| message.id));
        for message in world.network().in_flight() {
            copies += u64::from(message.copy_of.is_some());
            assert!(known.contains(&message.id), "{message:?}");
        }
    });
    assert!(copies > 0);
}

#[test]
fn an_answer_has_as_many_causes_as_asked_for() {
    let (timeline, steps) = run(CRASH);
    let last = steps.last().expect("there are steps").0.number;

    let short = why(&timeline, (last, 0), 3).expect("there is such an event");
    assert_eq!(short.causes.len(), 3);
    assert!(short.more);

    let long = why(&timeline, (last, 0), 200).expect("there is such an event");
    assert!(!long.more, "down to the start of the run");
    assert!(
        long.causes
            .iter()
            .map(|cause| cause.step)
            .is_sorted_by(|a, b| a > b)
    );
    assert_eq!(long.causes[..3], short.causes[..]);

    assert!(why(&timeline, (last, 50), 3).is_none(), "no such event");
    assert!(why(&timeline, (last + 1, 0), 3).is_none(), "not explored");
    assert!(why(&timeline, (0, 0), 3).is_none(), "nothing has happened");
}

#[test]
fn a_replay_finds_the_same_causes_as_the_run() {
    let (timeline, steps) = run(ROUGH);
    let mut at = 1;
    while at < steps.len() {
        let upto = (at + 20).min(steps.len()) as u64;
        timeline.replay_observed(at as u64, upto, &mut |_, observer, step| {
            let known = &steps[step.number as usize - 1].1;
            assert_eq!(observer.open_causes.links(), known, "step {}", step.number);
        });
        at += 701;
    }
    assert_eq!(timeline.time_of(0), Instant::ZERO);

    let lost = |why| {
        steps.iter().any(|(step, _)| {
            has(
                step,
                Place::World,
                |kind| matches!(kind, SimEventKind::MessageLost { why: known, .. } if *known == why),
            )
        })
    };
    assert!(lost(LossReason::Network) && lost(LossReason::Cut) && lost(LossReason::ReceiverDown));
}
