use super::Summary;
use super::command_text::{line, reply_text};
use super::faults::{Fault, Kind};
use bytes::Bytes;
use flotilla_frame::commands::Command;
use flotilla_types::{Instant, NodeId};

/// Only a real server needs time for a command.
#[test]
fn a_large_command_explains_the_stalls_that_follow_it_and_no_others() {
    let at = |ms: u64| Instant(ms * 1_000);
    let mut command = Command::default();
    command.size = 15_000_000;
    command.sent = at(10_000);
    command.ended = Some(at(10_400));
    let mut summary = Summary::default();
    summary.commands.all.push(command);
    let faults = [
        (Kind::StoodStill, 9_000, 9_200),
        (Kind::LongStep, 10_010, 10_200),
        (Kind::SlowDisk, 10_200, 10_350),
        (Kind::StoodStill, 10_800, 11_000),
        (Kind::StoodStill, 11_100, 20_000),
        (Kind::Paused, 10_100, 10_200),
    ];
    let faults = faults.map(|(kind, from, until)| Fault {
        until: Some(at(until)),
        ..Fault::new(kind, Some(NodeId(1)), at(from))
    });

    let incidents = summary.merged(faults.into());

    assert_eq!(
        Vec::from_iter(incidents.iter().map(|incident| (
            incident.fault.kind,
            incident.fault.until,
            incident.effects.len()
        ))),
        [
            (Kind::LargeCommand, Some(at(11_000)), 3),
            (Kind::StoodStill, Some(at(9_200)), 0),
            (Kind::StoodStill, Some(at(20_000)), 0),
            (Kind::Paused, Some(at(10_200)), 0),
        ]
    );
}

#[test]
fn a_word_that_is_cut_has_its_size() {
    let set = |value: &[u8], length: usize| {
        let words = [&b"SET"[..], b"a", value, b"NX"].map(Bytes::copy_from_slice);
        line(&words, &[3, 1, length], 48)
    };

    assert_eq!(
        set(&[0xff; 1024], 15_000_000),
        "SET a (14.3 MiB of binary data) NX"
    );
    assert_eq!(set(&[0xff; 2], 2), "SET a \\xff\\xff NX");
    let cut_in_a_letter = &"ä".repeat(20).into_bytes()[..21];
    assert_eq!(set(cut_in_a_letter, 2_048), "SET a ääääääääää… (2 KiB) NX");
    assert_eq!(
        reply_text(b"$3145728\r\nabcdefghij", 30),
        "\"abcdefghij…\" (3 MiB)"
    );
}
