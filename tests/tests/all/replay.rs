//! A recorded incident of level 2: it replays, and no change to it goes unnoticed.

use flotilla_core::replica::recording::{Record, Timed, decode, encode, frame, frame_at, header};
use flotilla_core::sim::Recording;
use flotilla_core::types::{Instant, NodeId};
use flotilla_core::view::{Frame, MarkerKind, Session};

const FILE: &[u8] = include_bytes!("../../recordings/level-2.flotilla");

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
    let (_, first) = header(FILE).expect("the example has it");
    let frames = std::iter::successors(frame_at(FILE, first).ok(), |(_, next)| {
        frame_at(FILE, *next).ok()
    });
    (
        FILE[..first].into(),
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
    let mut session = open(FILE).expect("the example has it");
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

#[test]
fn the_first_difference_stops_the_replay_and_names_server_input_and_release() {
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

    let last = to_the_end(&mut open(&file).expect("the example has it"))
        .events
        .pop()
        .expect("the example has it");

    assert!(
        last.caption
            .starts_with(&format!("The replay stops: {} does", last.place))
            && last.time.abs_diff(time.0) < 100,
        "{last:?}"
    );
    assert!(
        last.reason
            .expect("the example has it")
            .contains("with its timer. Release 0.1.0 recorded it")
    );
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
        [FILE, &file].map(|file| is_slow(to_the_end(&mut open(file).expect("the example has it")))),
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
        (FILE[..FILE.len() - 1].into(), "truncated"),
        (
            FILE.iter()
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
        open(b"FLOTCLU\0\x02")
            .expect_err("it is refused")
            .contains("newer release")
    );

    for place in (0..FILE.len()).step_by(FILE.len() / 50).skip(1) {
        let mut file = FILE.to_vec();
        file[place] ^= 4;
        assert!(open(&file).is_err(), "{place}");
    }
}
