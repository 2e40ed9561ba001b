//! Duplicated messages, and links that are cut in one direction.

use super::{at, run, world};
use crate::{
    Action, ActionRefusal, Address, Cause, DuplicationReason, LossReason, MessageId, Place,
    SimEventKind, Step, World,
};
use flotilla_types::{Duration, Instant, NodeId};

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);

fn kinds(steps: &[Step]) -> impl Iterator<Item = &SimEventKind> {
    let events = steps.iter().flat_map(|step| &step.events);
    events.map(|event| &event.kind)
}

/// Duplicates a message by hand at 1.2 s. Returns the message, its copy, and the steps until 2 s.
fn duplicated() -> (MessageId, MessageId, Vec<Step>) {
    let mut reference = world(|_| ());
    run(&mut reference, Duration::millis(1_200));
    let flying = reference.network().in_flight().last();
    let message = flying.expect("the client writes").id;
    let mut world = world(|scenario| {
        let duplicate = Action::Duplicate {
            message: message.into(),
        };
        scenario.actions.push(at(1_200, duplicate));
    });
    let after = run(&mut world, Duration::secs(2));
    let duplicate = Cause::Action(Box::new(Action::Duplicate {
        message: message.into(),
    }));
    let step = after.iter().find(|step| step.cause == duplicate);
    let event = &step.expect("the action was due").events[0];
    assert_eq!(event.place, Place::World);
    let SimEventKind::MessageDuplicated { copy, why, .. } = event.kind else {
        panic!("{event:?}");
    };
    assert_eq!(why, DuplicationReason::ByHand);
    (message, copy, after)
}

#[test]
fn a_duplicate_is_delivered_like_the_original() {
    let (message, copy, after) = duplicated();
    let arrival = |id| {
        let step = after.iter().find(|step| step.cause == Cause::Arrival(id));
        step.expect("both arrive")
    };
    let first = arrival(message);
    let second = arrival(copy);
    assert_ne!(first.time, second.time);
    let delivered = |step: &Step| match step.events[0].kind {
        SimEventKind::Delivered { from, .. } => (step.events[0].place, from),
        _ => panic!("{step:?}"),
    };
    assert_eq!(delivered(first), delivered(second));
}

#[test]
fn only_messages_in_flight_can_be_duplicated() {
    let message = MessageId(1).into();
    let mut world = world(|scenario| {
        scenario.actions = vec![at(2_000, Action::Duplicate { message })];
    });
    let steps = run(&mut world, Duration::millis(2_001));
    let why = ActionRefusal::NotInFlight { message };
    let refused = SimEventKind::ActionRefused { why };
    assert!(kinds(&steps).any(|kind| *kind == refused));
}

/// When each original message arrives, and how many duplicates there are.
fn originals(duplication_ppm: u32) -> (Vec<(Address, Address, Instant)>, usize) {
    let mut world = world(|scenario| {
        scenario.network.duplication_ppm = duplication_ppm;
        scenario.actions.clear();
        // No message arrives, so only timers send more.
        let cuts = [(1, 2), (1, 3), (2, 1), (2, 3), (3, 1), (3, 2)];
        let cut = |(from, to)| Action::Cut {
            from: NodeId(from),
            to: NodeId(to),
        };
        scenario.actions.extend(cuts.map(|pair| at(0, cut(pair))));
    });

    let mut originals = Vec::new();
    let mut copies = 0;
    while world
        .next_time()
        .is_some_and(|time| time < Instant(3_000_000))
    {
        let step = world.step().expect("it is due");
        for kind in kinds(&[step]) {
            match kind {
                SimEventKind::Sent { message, .. } => {
                    let sent = world.network().get(*message).expect("it is in flight");
                    assert_eq!(sent.copy_of, None);
                    originals.push((sent.from, sent.to, sent.arrives_at));
                }
                SimEventKind::MessageDuplicated { message, copy, .. } => {
                    let copied = world.network().get(*copy).expect("it is in flight");
                    assert_eq!(copied.copy_of, Some(*message));
                    copies += 1;
                }
                _ => {}
            }
        }
    }
    (originals, copies)
}

/// Duplicates have a random stream of their own.
#[test]
fn duplicates_do_not_shift_the_originals() {
    let (without, none) = originals(0);
    let (some, few) = originals(300_000);
    let (all, every) = originals(1_000_000);
    assert!(without.len() > 20, "{}", without.len());
    assert_eq!((&without, &without), (&some, &all));
    assert_eq!((none, every), (0, without.len()));
    assert!(0 < few && few < every, "{few} of {every}");
}

/// The links on which cuts lost messages.
fn lost(steps: &[Step]) -> Vec<(Address, Address)> {
    let mut pairs: Vec<_> = kinds(steps)
        .filter_map(|kind| match kind {
            SimEventKind::MessageLost { from, to, why, .. } => {
                assert_eq!(*why, LossReason::Cut);
                Some((*from, *to))
            }
            _ => None,
        })
        .collect();
    pairs.sort_unstable();
    pairs.dedup();
    pairs
}

#[test]
fn each_direction_is_cut_and_mended_alone() {
    let forth = (N1, N2);
    let back = (N2, N1);
    let cut = |(from, to)| Action::Cut { from, to };
    let mut world = world(|scenario| {
        scenario.actions.extend([
            at(1_500, cut(forth)),
            at(2_500, cut(back)),
            at(3_500, Action::Mend { from: N1, to: N2 }),
            at(4_500, Action::Heal {}),
        ]);
    });
    let cuts = |world: &World| world.network().cuts().collect::<Vec<_>>();
    let addresses = |(from, to)| (Address::Node(from), Address::Node(to));

    let before = run(&mut world, Duration::millis(1_499));
    assert_eq!(lost(&before), []);

    let one_way = run(&mut world, Duration::millis(2_499));
    assert_eq!(
        (cuts(&world), lost(&one_way)),
        (vec![forth], vec![addresses(forth)])
    );

    let both = run(&mut world, Duration::millis(3_499));
    assert_eq!(lost(&both), [addresses(forth), addresses(back)]);

    run(&mut world, Duration::millis(3_501));
    let mended = run(&mut world, Duration::millis(4_499));
    assert_eq!(
        (cuts(&world), lost(&mended)),
        (vec![back], vec![addresses(back)])
    );

    run(&mut world, Duration::millis(4_501));
    let whole = run(&mut world, Duration::millis(5_500));
    assert_eq!((cuts(&world), lost(&whole)), (vec![], vec![]));
}

#[test]
fn mending_an_intact_link_is_refused() {
    let mut world = world(|scenario| {
        let cut = Action::Cut { from: N1, to: N2 };
        let mend = Action::Mend { from: N2, to: N1 };
        scenario.actions = vec![at(100, cut), at(200, mend)];
    });
    let steps = run(&mut world, Duration::millis(201));
    let why = ActionRefusal::NotCut { from: N2, to: N1 };
    let refused = SimEventKind::ActionRefused { why };
    assert!(kinds(&steps).any(|kind| *kind == refused));
    assert_eq!(world.network().cuts().collect::<Vec<_>>(), [(N1, N2)]);
}
