//! The playground's example of a recorded incident: it replays, and no change to it goes
//! unnoticed. If it no longer replays, `record.py` beside it records it again.

use flotilla_core::replica::recording::{Record, Timed, decode, encode, frame, frame_at, header};
use flotilla_core::sim::{Recording, World};
use flotilla_core::types::{Instant, NodeId};
use flotilla_core::view::{Frame, MarkerKind, Session};
use std::sync::Arc;

pub const EXAMPLE: &[u8] =
    include_bytes!("../../../www/src/state/share/examples/leader-killed.flotilla");

fn open(file: &[u8]) -> Result<Session, String> {
    Recording::open(&file.to_vec().into())
        .map(Session::recorded)
        .map_err(|error| error.to_string())
}

fn to_the_end(session: &mut Session) -> Frame {
    session.seek(Instant(u64::MAX), u64::MAX);
    session.frame()
}

/// The bytes before the records, and the records.
fn records() -> (Vec<u8>, Vec<Timed>) {
    let (_, first) = header(EXAMPLE).expect("the example has it");
    let frames = std::iter::successors(frame_at(EXAMPLE, first).ok(), |(_, next)| {
        frame_at(EXAMPLE, *next).ok()
    });
    (
        EXAMPLE[..first].into(),
        frames
            .map(|(bytes, _)| decode(bytes).expect("the example has it"))
            .collect(),
    )
}

fn frames(records: &[Timed]) -> Vec<u8> {
    let mut out = Vec::new();
    records
        .iter()
        .for_each(|timed| frame(&mut out, |out| encode(timed, out)));
    out
}

fn changed(change: impl FnOnce(&mut [Timed])) -> Vec<u8> {
    let (beginning, mut all) = records();
    change(&mut all);
    [beginning, frames(&all)].concat()
}

#[test]
fn it_replays_from_its_checkpoints_also_after_going_back_and_in_live_parts() {
    let mut session = open(EXAMPLE).expect("the example has it");
    assert!(!session.recording().expect("it is one").is_observed);
    let end = to_the_end(&mut session);
    assert_eq!(
        (
            end.events.last().expect("the example has it").kind.as_str(),
            end.violations.len()
        ),
        ("recording-ends", 0)
    );
    let kinds = Vec::from_iter(end.markers.iter().map(|mark| mark.kind.clone()));
    for kind in [MarkerKind::Crash, MarkerKind::Election, MarkerKind::Restart] {
        assert!(kinds.contains(&kind), "{kinds:?}");
    }
    let fingerprint = session.fingerprint();
    session.seek(Instant(end.time / 2), 0);
    to_the_end(&mut session);
    assert_eq!(session.fingerprint(), fingerprint);

    let (beginning, all) = records();
    let (first, rest) = all.split_at(all.partition_point(|timed| timed.time == Instant::ZERO));
    let mut live = Session::recorded(
        Recording::open_live(&[beginning, frames(first)].concat().into())
            .expect("the example has it"),
    );
    for part in rest.chunks(37) {
        live.extend_recording(&frames(part).into())
            .expect("the example has it");
        to_the_end(&mut live);
        live.step_back();
    }
    to_the_end(&mut live);
    assert_eq!(live.fingerprint(), fingerprint);
}

/// Returns each server's term, role, last entry, commit index, applied index and cache, whenever
/// they change.
fn states(file: &[u8]) -> (bool, Vec<Vec<String>>) {
    let recording = Recording::open(&file.to_vec().into()).expect("it is whole");
    let mut world = World::recorded(Arc::new(recording.scenario()), Arc::new(recording));
    let mut all = vec![Vec::new(); world.nodes().len()];
    while world.step().is_some() {
        for state in world.nodes().iter().filter_map(|node| node.state()) {
            let indexes = (state.log.last(), state.commit, state.applied);
            let state_now = (state.term, state.role, indexes, state.cache.digest());
            all[state.id.0 as usize - 1].push(format!("{state_now:?}"));
        }
        all.iter_mut().for_each(Vec::dedup);
    }
    (world.is_observed(), all)
}

/// Returns the example as if a release with other effects had recorded it.
fn of_another_release(has_changes: bool) -> Vec<u8> {
    changed(|all| {
        for timed in all {
            if let Record::Step(step) = &mut timed.record {
                step.digest ^= 1;
                step.changes.take_if(|_| !has_changes);
            }
        }
    })
}

#[test]
fn without_a_replay_each_server_goes_through_the_same_states() {
    let (_, replayed) = states(EXAMPLE);
    assert_eq!(states(&of_another_release(true)), (true, replayed));
}

#[test]
fn without_the_changes_of_steps_the_messages_lead_to_the_same_logs_and_caches() {
    let (_, replayed) = states(EXAMPLE);
    let (is_observed, inferred) = states(&of_another_release(false));
    assert!(is_observed);
    for (replayed, inferred) in replayed.iter().zip(&inferred) {
        let last = inferred.last().expect("each server has run");
        assert!(
            replayed.iter().rev().take(4).any(|state| state == last),
            "{last}"
        );
    }
}

#[test]
fn an_observed_recording_refuses_what_needs_a_replay() {
    let mut session = open(&of_another_release(true)).expect("it is whole");
    let end = to_the_end(&mut session);
    session.summary();

    assert!(
        end.markers
            .iter()
            .any(|mark| mark.kind == MarkerKind::Election)
    );
    let errors = [
        session.act(flotilla_core::sim::Action::Simulate {}).err(),
        session.estimate(0, &[], 1).err(),
        session.compare_subject(0).err(),
    ];
    for error in errors {
        let error = error.expect("it is refused").to_string();
        assert!(error.contains("only observed"), "{error}");
    }
}

#[test]
fn the_first_difference_stops_a_live_replay_and_names_server_input_and_release() {
    let mut time = Instant::ZERO;
    let file = changed(|all| {
        let is_timer = |timed: &&mut Timed| matches!(&timed.record, Record::Step(step) if step.inputs_in_words() == "its timer");
        let timed = all
            .iter_mut()
            .filter(is_timer)
            .find(|timed| timed.time > Instant::ZERO)
            .expect("the example has it");
        let Record::Step(step) = &mut timed.record else {
            unreachable!()
        };
        step.digest ^= 1;
        time = timed.time;
    });

    let live = Recording::open_live(&file.into()).expect("it is whole");
    let last = to_the_end(&mut Session::recorded(live))
        .events
        .pop()
        .expect("the example has it");

    assert!(
        last.caption
            .starts_with(&format!("The replay stops: {} does", last.place))
            && last.time.abs_diff(time.0) < 100,
        "{last:?}"
    );
    assert!(last.reason.expect("the example has it").contains(concat!(
        "with its timer. Release ",
        env!("CARGO_PKG_VERSION")
    )));
}

#[test]
fn a_slow_sync_gets_a_mark() {
    let is_slow = |frame: Frame| {
        frame
            .markers
            .iter()
            .any(|mark| mark.label.ends_with("slow sync"))
    };
    let file = changed(|all| {
        let is_sync = |timed: &Timed| matches!(&timed.record, Record::Step(step) if step.inputs_in_words() == "a report of its disk");
        let first = all
            .iter()
            .position(|timed| timed.time > Instant::ZERO && is_sync(timed))
            .expect("the example has it");
        all[first..]
            .iter_mut()
            .for_each(|timed| timed.time.0 += 200_000);
    });
    assert_eq!(
        [EXAMPLE, &file]
            .map(|file| is_slow(to_the_end(&mut open(file).expect("the example has it")))),
        [false, true]
    );
}

#[test]
fn a_file_that_is_damaged_or_beyond_the_limits_is_refused_with_the_cause() {
    let huge = changed(|all| {
        let Record::Begin(begin) = &mut all[0].record else {
            unreachable!()
        };
        begin.files[0].len = u64::MAX;
    });
    let files = [
        (huge, "at most 300 MB"),
        (changed(|all| all[9].node = NodeId(4)), "corrupt at byte"),
        (
            changed(|all| all.last_mut().expect("the example has it").record = Record::Killed),
            "truncated",
        ),
        (EXAMPLE[..EXAMPLE.len() - 1].into(), "truncated"),
        (
            EXAMPLE
                .iter()
                .flat_map(|byte| {
                    if *byte == b'\n' {
                        vec![b'\r', *byte]
                    } else {
                        vec![*byte]
                    }
                })
                .collect(),
            "`flotilla replay",
        ),
        (b"FLOTREC\0\x05".into(), "only one server"),
    ];

    for (file, cause) in files {
        let error = open(&file).expect_err("it is refused");
        assert!(
            error.contains(cause) && error.contains("flotilla replay"),
            "{error}"
        );
    }

    assert!(
        open(b"FLOTCLU\0\x03")
            .expect_err("it is refused")
            .contains("newer release")
    );

    for place in (0..EXAMPLE.len()).step_by(EXAMPLE.len() / 50).skip(1) {
        let mut file = EXAMPLE.to_vec();
        file[place] ^= 4;
        assert!(open(&file).is_err(), "{place}");
    }
}
