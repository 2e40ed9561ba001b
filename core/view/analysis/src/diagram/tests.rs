//! Windows are compared with a naive reading of the same steps.

use super::{Diagram, MAX_FULL, MAX_FULL_IN_WINDOW, STEPS, STEPS_PER_QUERY, WindowQuery};
use flotilla_frame::model::{BandRole, BandView, MessageKind, WindowView};
use flotilla_frame::observer::RunObserver;
use flotilla_sim::{Action, Scenario, SimEventKind, Step, Timeline};
use flotilla_types::{Instant, NodeId, with_header};
use std::collections::BTreeMap;

const SCENARIO: &str = with_header!(
    r#"name = "diagram"
    seed = 11
    end = "3s"
    nodes = 3
    actions = [
      { at = "300ms", do = "write", client = 1, keys = 40, prefix = "k" },
      { at = "900ms", do = "crash", node = 1 },
      { at = "1500ms", do = "restart", node = 1 },
      { at = "2s", do = "isolate", node = 2 },
      { at = "2500ms", do = "heal" },
    ]
    [network]
    loss_ppm = 20000
"#
);

fn run_to(text: &str, end: u64) -> (Timeline<RunObserver>, Vec<Step>) {
    let scenario = Scenario::parse(text).expect("well-formed");
    let mut timeline = Timeline::new(scenario, RunObserver::default());
    let mut steps = Vec::new();
    timeline.run_until(Instant(end), u64::MAX, &mut |_, step| {
        steps.push(step.clone())
    });
    (timeline, steps)
}

fn query(from: u64, to: u64, limit: u32) -> WindowQuery {
    WindowQuery {
        from,
        to,
        limit,
        without: Vec::new(),
        traces: true,
    }
}

// The values of `Line::fate`.
const ARRIVED: u32 = 0;
const LOST: u32 = 1;
const IN_FLIGHT: u32 = 2;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Line {
    id: u64,
    sent_at: u64,
    ended_at: u64,
    sent_step: u64,
    ended_step: u64,
    fate: u32,
}

fn lines(view: &WindowView) -> Vec<Line> {
    let arrows = &view.arrows;
    let mut lines: Vec<Line> = (0..arrows.id.len())
        .map(|at| Line {
            id: arrows.id[at],
            sent_at: arrows.sent_at[at],
            ended_at: arrows.ended_at[at],
            sent_step: arrows.sent_step[at],
            ended_step: arrows.ended_step[at],
            fate: arrows.fate[at],
        })
        .collect();
    lines.sort_unstable();
    lines
}

/// Computes the expected arrows from the steps themselves. Messages in flight have no end.
fn naive(steps: &[Step], from: u64, to: u64) -> Vec<Line> {
    let mut sent = BTreeMap::new();
    let mut lines = Vec::new();
    for step in steps {
        for event in &step.events {
            let (message, fate) = match &event.kind {
                SimEventKind::Sent { message, .. } => {
                    sent.insert(*message, step);
                    continue;
                }
                SimEventKind::Delivered { message, .. } => (*message, ARRIVED),
                SimEventKind::MessageLost { message, .. } => (*message, LOST),
                _ => continue,
            };
            let sent_in = sent.remove(&message).expect("it was sent");
            lines.push(Line {
                id: message.0,
                sent_at: sent_in.time.0,
                ended_at: step.time.0,
                sent_step: sent_in.number,
                ended_step: step.number,
                fate,
            });
        }
    }

    let in_flight = sent.iter().map(|(message, step)| Line {
        id: message.0,
        sent_at: step.time.0,
        ended_at: 0,
        sent_step: step.number,
        ended_step: 0,
        fate: IN_FLIGHT,
    });
    lines.extend(in_flight);
    lines.retain(|line| line.sent_at <= to && (line.ended_at >= from || line.fate == IN_FLIGHT));
    lines.sort_unstable();
    lines
}

/// Removes the expected arrival times, because the steps do not say when a message in flight will
/// arrive.
fn without_arrival(mut lines: Vec<Line>) -> Vec<Line> {
    for line in &mut lines {
        if line.fate == IN_FLIGHT {
            line.ended_at = 0;
        }
    }
    lines
}

#[test]
fn a_window_has_exactly_the_messages_that_cross_it() {
    let (timeline, steps) = run_to(SCENARIO, 3_000_000);
    let mut diagram = Diagram::default();

    let mut fates = [0; 3];
    for (from, to) in [
        (0, 3_000_000),
        (310_000, 340_000),
        (890_000, 1_000_000),
        (2_100_000, 2_110_000),
        (2_990_000, 3_000_000),
    ] {
        let view = diagram.window(&timeline, &query(from, to, 20_000));
        assert_eq!(view.merged_within, 0);
        let lines = without_arrival(lines(&view));
        assert_eq!(lines, naive(&steps, from, to), "from {from} to {to}");
        for line in &lines {
            fates[line.fate as usize] += 1;
        }
        let all: u64 = view.counts.iter().sum();
        assert_eq!(all, lines.len() as u64);
    }

    assert!(fates[0] > 0 && fates[1] > 0, "{fates:?}");
}

#[test]
fn messages_in_flight_end_at_their_expected_arrival() {
    let (mut timeline, _) = run_to(SCENARIO, 500_000);
    while timeline.world().network().in_flight().next().is_none() {
        timeline.step_forward().expect("heartbeats never end");
    }

    let now = timeline.world().now().0;
    let view = Diagram::default().window(&timeline, &query(now, now, 100));

    let in_flight = timeline.world().network().in_flight();
    let in_flight: Vec<(u64, u64)> = in_flight
        .map(|message| (message.id.0, message.arrives_at.0))
        .collect();
    let drawn = lines(&view)
        .into_iter()
        .filter(|line| line.fate == IN_FLIGHT);
    let drawn: Vec<(u64, u64)> = drawn.map(|line| (line.id, line.ended_at)).collect();
    assert_eq!(drawn, in_flight);
}

fn bands_of(view: &WindowView, lane: u32) -> Vec<&BandView> {
    let bands = view.bands.iter();
    bands.filter(|band| band.lane == lane).collect()
}

#[test]
fn bands_show_the_role_at_every_moment() {
    let (timeline, _) = run_to(SCENARIO, 3_000_000);
    let view = Diagram::default().window(&timeline, &query(0, 3_000_000, 1_000));

    for lane in 0..3 {
        let bands = bands_of(&view, lane);
        assert_eq!(bands[0].from, 0);
        assert_eq!(bands.last().expect("there are some").to, 3_000_000);
        assert!(bands.windows(2).all(|two| two[0].to == two[1].from));
        for band in bands {
            let mut there = timeline.clone();
            there.seek(Instant(band.to - 1), 0, &mut |_, _| {});
            let node = there.world().node(NodeId(lane + 1));
            let running = node.replica();
            assert_eq!(band.role == BandRole::Down, running.is_none(), "{band:?}");
            assert_eq!(
                band.term,
                running.map_or(0, |server| server.term().0),
                "{band:?}"
            );
        }
    }

    let leads = |band: &&BandView| band.role == BandRole::Leader;
    assert!(view.bands.iter().filter(leads).count() >= 2);
    let down = bands_of(&view, 0);
    let down = down
        .iter()
        .find(|band| band.role == BandRole::Down && band.from > 0);
    let down = down.expect("it crashed");
    assert_eq!((down.from, down.to), (900_000, 1_500_000));

    let cuts: Vec<(u32, u32)> = view
        .cuts
        .iter()
        .map(|cut| (cut.from_lane, cut.to_lane))
        .collect();
    assert_eq!(cuts, [(0, 1), (1, 0), (1, 2), (2, 1)]);
    assert!(
        view.cuts
            .iter()
            .all(|cut| (cut.from, cut.to) == (2_000_000, 2_500_000))
    );
}

#[test]
fn a_small_window_starts_with_the_state_before_it() {
    let (timeline, _) = run_to(SCENARIO, 3_000_000);
    let view = Diagram::default().window(&timeline, &query(1_000_000, 1_010_000, 1_000));
    let down = bands_of(&view, 0);
    assert_eq!(down.len(), 1);
    assert_eq!(
        (down[0].role, down[0].from, down[0].to),
        (BandRole::Down, 1_000_000, 1_010_000)
    );
    let view = Diagram::default().window(&timeline, &query(2_200_000, 2_210_000, 1_000));
    assert_eq!(view.cuts.len(), 4);
}

#[test]
fn merged_items_keep_their_counts() {
    let (timeline, steps) = run_to(SCENARIO, 3_000_000);
    let mut diagram = Diagram::default();

    let all = diagram.window(&timeline, &query(0, 3_000_000, 20_000));
    let few = diagram.window(&timeline, &query(0, 3_000_000, 100));

    assert!(all.arrows.id.len() > 200 && few.merged_within > 0);
    for items in [few.arrows.id.len(), few.marks.id.len()] {
        assert!(items <= 100, "{items}");
    }
    assert_eq!(few.counts, all.counts);
    let stands_for: u64 = few.arrows.count.iter().sum();
    assert_eq!(stands_for, naive(&steps, 0, 3_000_000).len() as u64);
    assert_eq!(
        few.marks.count.iter().sum::<u64>(),
        all.marks.count.iter().sum::<u64>()
    );

    let heartbeats = all
        .kinds
        .iter()
        .position(|kind| *kind == MessageKind::Heartbeat);
    let heartbeats = heartbeats.expect("there is that kind") as u32;
    let mut window = query(0, 3_000_000, 20_000);
    window.without = vec![heartbeats];
    let without = diagram.window(&timeline, &window);
    assert!(!without.arrows.kind.contains(&heartbeats));
    assert_eq!(without.counts, all.counts);
}

/// A reader who hides heartbeats must be able to hide their answers, too.
#[test]
fn an_idle_cluster_sends_heartbeats_and_statuses_and_answers_to_them() {
    let text = with_header!("name = \"idle\"\nend = \"2s\"\nnodes = 3\n");
    let (timeline, _) = run_to(text, 2_000_000);
    let view = Diagram::default().window(&timeline, &query(1_000_000, 2_000_000, 20_000));

    let counted = view.kinds.iter().zip(&view.counts);
    let kinds: Vec<MessageKind> = counted
        .filter(|(_, count)| **count > 0)
        .map(|(kind, _)| *kind)
        .collect();
    assert_eq!(
        kinds,
        [
            MessageKind::Heartbeat,
            MessageKind::HeartbeatResponse,
            MessageKind::Status,
            MessageKind::StatusResponse
        ]
    );
}

#[test]
fn a_window_is_right_after_jumps_and_on_other_branches() {
    let (mut timeline, _) = run_to(SCENARIO, 1_000_000);
    let mut diagram = Diagram::default();
    let window = query(0, 3_000_000, 20_000);
    let fresh = |timeline: &Timeline<RunObserver>| Diagram::default().window(timeline, &window);
    assert_eq!(diagram.window(&timeline, &window), fresh(&timeline));

    timeline.seek(Instant(2_000_000), u64::MAX, &mut |_, _| {});
    timeline.seek(Instant(600_000), 0, &mut |_, _| {});
    let before = diagram.window(&timeline, &window);
    assert_eq!(before, fresh(&timeline));
    assert_eq!(before.read_to, 2_000_000);

    let node = NodeId(3);
    timeline
        .act(Action::Isolate { node })
        .expect("there are three");
    timeline.seek(Instant(2_000_000), u64::MAX, &mut |_, _| {});
    let after = diagram.window(&timeline, &window);
    assert_eq!(after, fresh(&timeline));
    assert_ne!(after.cuts, before.cuts);
}

const LONG: &str = with_header!(
    "name = \"long\"\nend = \"600s\"\nnodes = 5\nactions = [\n\
    { at = \"300ms\", do = \"workload\", rate = 200, keys = 40 } ]\n[clients]\ncount = 2\n"
);

#[test]
fn old_slices_are_read_again_and_are_the_same() {
    let scenario = Scenario::parse(LONG).expect("well-formed");
    let mut timeline = Timeline::new(scenario, RunObserver::default());
    let enough = (MAX_FULL as u64 + 8) * STEPS;
    while timeline.head_step() < enough {
        timeline.step_forward().expect("the load goes on");
    }

    let mut diagram = Diagram::default();
    let early = query(2_000_000, 2_200_000, 20_000);
    let first = diagram.window(&timeline, &early);
    assert!(first.merged_within == 0 && first.arrows.id.len() > 100);

    let head = timeline.head().0;
    let mut queries = 1;
    while diagram.window(&timeline, &early).read_to < head {
        queries += 1;
    }
    assert_eq!(queries, enough / STEPS_PER_QUERY, "each query reads a part");
    assert!(diagram.full.len() <= MAX_FULL);
    assert_eq!(diagram.thinned.len(), MAX_FULL + 8);

    let everything = diagram.window(&timeline, &query(0, head, 3_000));
    assert!(everything.merged_within > 0 && everything.arrows.id.len() <= 3_000);
    const { assert!(MAX_FULL + 8 > MAX_FULL_IN_WINDOW) };
    let messages: u64 = everything.counts.iter().sum();
    assert!(messages > enough / 3, "{messages} messages");

    assert!(
        diagram
            .recent
            .iter()
            .all(|number| diagram.full.contains_key(number))
    );
    let oldest = diagram.recent.front();
    let newest = diagram.full.len();
    assert!(oldest.is_some() && newest == diagram.recent.len());

    let mut again = diagram.window(&timeline, &early);
    again.read_to = first.read_to;
    assert_eq!(again, first);
}
