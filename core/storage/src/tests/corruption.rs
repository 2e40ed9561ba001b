//! Changes every byte of a small data directory, and cuts every file at every length.

use super::server::{
    IDENTITY, RESTARTED, Server, at, check_idempotent, check_one_history, commit, config, entry,
    term, term_of,
};
use crate::{Completeness, Config, LogEntry, MemoryDisk, Record, Recovered, recover};
use flotilla_types::Index;
use proptest::prelude::*;
use std::collections::BTreeMap;

/// Two segments and two snapshots; the older snapshot needs the older segment. Also returns the
/// states before and after the last write, which is not acknowledged.
pub(super) fn directory() -> (Server, Recovered, Recovered) {
    let mut server = Server::with_config(IDENTITY, Config::default());
    server.write(&[term(1)]);
    for index in 1..=10 {
        if index == 7 {
            server.write(&[term(2)]);
        }
        server.write(&[entry(term_of(index), index), commit(index - 1)]);
        match index {
            5 => server.snapshot(3),
            9 => server = server.restarted(),
            _ => {}
        }
    }
    server.snapshot(8);
    let before = recover(&server.disk, RESTARTED, &Config::default()).expect("all is well");
    server.write_unsynced(&[entry(2, 11), commit(10)]);
    let after = recover(&server.disk, RESTARTED, &Config::default()).expect("all is well");
    (server, before, after)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Same,
    UnsyncedTailMissing,
    EndMissing,
    TrustLost,
    Refused,
}

/// Classifies the result for a damaged disk. Panics if the state is wrong and recovery has not
/// noticed.
fn judge(disk: &MemoryDisk, before: &Recovered, after: &Recovered, place: &str) -> Kind {
    let Ok(state) = recover(disk, RESTARTED, &Config::default()) else {
        return Kind::Refused;
    };
    check_one_history(&state);
    check_idempotent(disk, &state);
    if state.completeness != Completeness::Complete {
        return Kind::TrustLost;
    }

    let written = |found: &LogEntry| {
        let index = found.position.index.0;
        Record::Entry(found.clone()) == entry(term_of(index), index)
    };
    let reached = (last(&state), state.commit);
    let no_more = reached.0 <= last(after) && reached.1 <= after.commit;
    assert!(
        no_more && state.entries.iter().all(written),
        "silently wrong: {place}: {state:#?}"
    );

    if state.hard_state == after.hard_state && reached == (last(after), after.commit) {
        Kind::Same
    } else if state.hard_state == before.hard_state
        && reached.0 >= last(before)
        && reached.1 >= before.commit
    {
        Kind::UnsyncedTailMissing
    } else {
        Kind::EndMissing
    }
}

fn last(state: &Recovered) -> Index {
    let covers = state
        .snapshot
        .as_ref()
        .map_or(Index::ZERO, |file| file.mark.position.index);
    state
        .entries
        .last()
        .map_or(covers, |last| last.position.index)
}

#[test]
fn recovery_notices_every_changed_byte() {
    let (server, before, after) = directory();
    let mut counts = BTreeMap::new();
    for file in server.disk.names() {
        for place in 0..server.disk.bytes(&file).len() {
            for bits in [0x01, 0x80, 0xff] {
                let mut disk = server.disk.clone();
                disk.edit(&file, |bytes| bytes[place] ^= bits);
                let name = format!("{file}, byte {place}, {bits:#x}");
                let kind = judge(&disk, &before, &after, &name);
                *counts.entry((file.clone(), kind)).or_insert(0) += 1;
            }
        }
    }

    for ((file, kind), count) in &counts {
        println!("{file}: {count} {kind:?}");
    }
    let of = |kind| {
        counts
            .iter()
            .filter(|((_, counted), _)| *counted == kind)
            .map(|(_, n)| *n)
            .sum::<u32>()
    };

    let same = of(Kind::Same);
    let lost = of(Kind::TrustLost);
    let tail = of(Kind::UnsyncedTailMissing);
    println!("{same} same, {lost} lost, {tail} without the tail");
    assert!(same > 300 && lost > 300 && tail > 100);
    assert_eq!((of(Kind::EndMissing), of(Kind::Refused)), (0, 0));
}

/// There is one exception: the open segment, cut where nothing proves that it was longer. Such a
/// disk equals a disk of an earlier moment.
#[test]
fn recovery_notices_every_cut_or_returns_an_earlier_state() {
    let (server, before, after) = directory();
    let open = server.disk.named(".log").pop().expect("two");
    let mut counts = BTreeMap::new();
    for file in server.disk.names() {
        for len in 0..server.disk.bytes(&file).len() {
            let mut disk = server.disk.clone();
            disk.edit(&file, |bytes| bytes.truncate(len));
            let name = format!("{file} cut to {len}");
            let kind = judge(&disk, &before, &after, &name);
            assert!(kind != Kind::EndMissing || file == open, "{name}");
            *counts.entry((file.clone(), kind)).or_insert(0) += 1;
        }
    }

    for ((file, kind), count) in &counts {
        println!("{file}: {count} {kind:?}");
    }
    let seen = |kind| counts.keys().any(|(_, counted)| *counted == kind);
    assert!(seen(Kind::TrustLost) && seen(Kind::EndMissing) && seen(Kind::UnsyncedTailMissing));
    assert!(!seen(Kind::Refused));
}

#[derive(Clone, Debug)]
enum Damage {
    Flip(prop::sample::Index, prop::sample::Index),
    Cut(prop::sample::Index, prop::sample::Index),
    Delete(prop::sample::Index),
    Swap(prop::sample::Index, prop::sample::Index),
    Garbage(prop::sample::Index, Vec<u8>),
}

fn damage() -> impl Strategy<Value = Damage> {
    let index = any::<prop::sample::Index>;
    prop_oneof![
        (index(), index()).prop_map(|(file, place)| Damage::Flip(file, place)),
        (index(), index()).prop_map(|(file, len)| Damage::Cut(file, len)),
        index().prop_map(Damage::Delete),
        (index(), index()).prop_map(|(one, other)| Damage::Swap(one, other)),
        (index(), prop::collection::vec(any::<u8>(), 0..40))
            .prop_map(|(file, bytes)| Damage::Garbage(file, bytes)),
    ]
}

fn apply_damage(server: &mut Server, damage: &Damage) {
    let names = server.disk.names();
    if names.is_empty() {
        return;
    }

    let name = |index: &prop::sample::Index| names[index.index(names.len())].clone();
    match damage {
        Damage::Flip(file, place) => {
            let file = name(file);
            let len = server.disk.bytes(&file).len();
            if len > 0 {
                server.flip(&file, place.index(len));
            }
        }
        Damage::Cut(file, len) => {
            let place = len.index(server.disk.bytes(&name(file)).len() + 1);
            server.disk.edit(&name(file), |bytes| bytes.truncate(place));
        }
        Damage::Delete(file) => server.disk.delete(&name(file)),
        Damage::Swap(one, other) => {
            let one = name(one);
            let other = name(other);
            let a = server.disk.bytes(&one).to_vec();
            let b = server.disk.bytes(&other).to_vec();
            server.disk.put(&one, b);
            server.disk.put(&other, a);
        }
        Damage::Garbage(file, bytes) => {
            server
                .disk
                .edit(&name(file), |content| content.extend_from_slice(bytes));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]

    /// With several damages at once, recovery returns one consistent history, and a second recovery
    /// changes nothing.
    #[test]
    fn recovery_is_idempotent(
        damages in prop::collection::vec(damage(), 0..4), installed in any::<bool>(), trimmed in any::<bool>(),
    ) {
        let mut server = Server::with_history(IDENTITY);
        if installed {
            server.install(at(2, 20));
            server.write(&[entry(2, 21)]);
        }
        if trimmed {
            server.trim();
        }
        damages.iter().for_each(|damage| apply_damage(&mut server, damage));
        if let Ok(state) = recover(&server.disk, RESTARTED, &config()) {
            check_one_history(&state);
            check_idempotent(&server.disk, &state);
        }
    }

    #[test]
    fn recovery_never_panics(
        files in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..200), 0..4),
    ) {
        let mut disk = MemoryDisk::default();
        for (number, bytes) in files.into_iter().enumerate() {
            let name = match number % 2 {
                0 => format!("wal-{number:08}.log"),
                _ => format!("snapshot-{number:020}-{number:010}.snap"),
            };
            disk.put(&name, bytes);
        }
        if let Ok(state) = recover(&disk, RESTARTED, &config()) {
            check_one_history(&state);
        }
    }
}

/// A host may fill a segment with zeros before the log needs it.
#[test]
fn zeros_after_the_last_write_are_no_damage_and_before_it_they_are() {
    let (server, _, after) = directory();
    let logs = server.disk.named(".log");
    let oldest = &logs[0];
    let newest = &logs[logs.len() - 1];
    let mut disk = server.disk.clone();
    disk.edit(newest, |bytes| bytes.resize(bytes.len() + 5_000, 0));
    let state = recover(&disk, RESTARTED, &Config::default()).expect("all is well");
    assert_eq!(state.entries, after.entries);
    assert_eq!(state.report, after.report);

    let mut disk = server.disk.clone();
    disk.edit(oldest, |bytes| {
        let end = bytes.len();
        bytes[end - 60..].fill(0);
    });
    let state = recover(&disk, RESTARTED, &Config::default()).expect("most is there");
    assert_ne!(state.report, after.report, "it notices that");
}
