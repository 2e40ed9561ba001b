//! Combines damage to the newest snapshot, the one before, and the log, with unrelated files beside
//! them.

use super::cases::check_outcome;
use super::server::{IDENTITY, RESTARTED, Server, at, check_idempotent, config, entry, snapshot};
use crate::{Completeness, Identity, recover, segment_file};
use flotilla_types::{ClusterId, Index};
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum History {
    Whole,
    Trimmed,
    Installed,
    SecondIncarnation,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum File {
    Intact,
    Changed,
    Cut,
    Missing,
    Foreign,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Log {
    Intact,
    TornTail,
    BeginningChanged,
    MiddleChanged,
    EndChanged,
    BeginningMissing,
    MiddleMissing,
    AllMissing,
    HeaderTorn,
    Empty,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Beside {
    Nothing,
    Unnamed,
    OtherCluster,
}

const FILES: [File; 5] = [
    File::Intact,
    File::Changed,
    File::Cut,
    File::Missing,
    File::Foreign,
];

const LOGS: [Log; 10] = [
    Log::Intact,
    Log::TornTail,
    Log::BeginningChanged,
    Log::MiddleChanged,
    Log::EndChanged,
    Log::BeginningMissing,
    Log::MiddleMissing,
    Log::AllMissing,
    Log::HeaderTorn,
    Log::Empty,
];

fn history(history: History) -> Server {
    let mut server = Server::with_history(IDENTITY);
    match history {
        History::Whole => {}
        History::Trimmed => server.trim(),
        History::Installed => {
            server.install(at(2, 20));
            server.write(&[entry(2, 21)]);
        }
        History::SecondIncarnation => {
            let (file, place) = server.find(11);
            server.flip(&file, place + 9);
            server = Server::start(server.disk, RESTARTED, server.acknowledged);
            // It forgot its earlier acknowledgements.
            server.acknowledged.hard_state.vote = None;
            server.acknowledged.commit = Index(9);
            for index in 11..=30 {
                server.write(&[entry(2, index)]);
            }
            server.snapshot(15);
        }
    }
    server
}

fn damage_snapshot(server: &mut Server, name: &str, file: File) {
    let foreign = Identity {
        cluster: ClusterId(8),
        ..IDENTITY
    };
    match file {
        File::Intact => {}
        File::Changed => server.flip(name, 60),
        File::Cut => server.disk.edit(name, |bytes| bytes.truncate(50)),
        File::Missing => server.disk.delete(name),
        File::Foreign => {
            let mut other = Server::new(foreign);
            other.disk.execute(&snapshot(foreign, at(2, 8)).1);
            let bytes = other
                .disk
                .named(".snap")
                .pop()
                .map(|file| other.disk.bytes(&file).to_vec());
            server.disk.put(name, bytes.expect("saved"));
        }
    }
}

fn damage_log(server: &mut Server, log: Log) {
    let segments = server.disk.named(".log");
    // Another write follows, so everything damaged below was durable.
    if matches!(
        log,
        Log::BeginningChanged | Log::MiddleChanged | Log::EndChanged
    ) {
        server.write(&[]);
    }

    let first = segments[0].clone();
    let middle = segments[(segments.len() - 1) / 2].clone();
    match log {
        Log::Intact => {}
        Log::TornTail => {
            let last = server.disk.named(".log").pop().expect("some");
            let whole = server.disk.bytes(&last).len();
            server.write_unsynced(&[entry(9, 40)]);
            server.disk.edit(&last, |bytes| bytes.truncate(whole + 3));
        }
        Log::BeginningChanged => server.flip(&first, 12),
        Log::MiddleChanged => {
            let middle_of = server.disk.bytes(&middle).len() / 2;
            server.flip(&middle, middle_of);
        }
        Log::EndChanged => {
            let (file, place) = server.find(server.acknowledged.last);
            server.flip(&file, place + 9);
        }
        Log::BeginningMissing => server.disk.delete(&first),
        Log::MiddleMissing => server.disk.delete(&middle),
        Log::AllMissing => server.lose_log(),
        Log::HeaderTorn | Log::Empty => {
            let last = segments.len() as u64 + 50;
            let bytes = server.disk.bytes(&first)[..20].to_vec();
            let bytes = if log == Log::Empty { Vec::new() } else { bytes };
            server.disk.put(&segment_file(last), bytes);
        }
    }
}

fn put_beside(server: &mut Server, beside: Beside) {
    match beside {
        Beside::Nothing => {}
        Beside::Unnamed => {
            server.save(at(2, 10));
        }
        Beside::OtherCluster => {
            let other = Identity {
                cluster: ClusterId(8),
                ..IDENTITY
            };
            server.disk.execute(&snapshot(other, at(9, 99)).1);
        }
    }
}

#[test]
fn acknowledged_data_is_missing_only_if_recovery_says_so() {
    let mut counts = BTreeMap::new();
    let histories = [
        History::Whole,
        History::Trimmed,
        History::Installed,
        History::SecondIncarnation,
    ];
    let besides = [Beside::Nothing, Beside::Unnamed, Beside::OtherCluster];

    for past in histories {
        for (newest, older) in FILES
            .into_iter()
            .flat_map(|newest| FILES.map(|older| (newest, older)))
        {
            for (log, beside) in LOGS
                .into_iter()
                .flat_map(|log| besides.map(|beside| (log, beside)))
            {
                let mut server = history(past);
                let names = server.disk.named(".snap");
                damage_log(&mut server, log);
                damage_snapshot(&mut server, &names[names.len() - 1], newest);
                damage_snapshot(&mut server, &names[names.len().saturating_sub(2)], older);
                put_beside(&mut server, beside);

                let place = format!("{past:?} {newest:?} {older:?} {log:?} {beside:?}");
                let kept = check(&server, &place);
                *counts.entry(kept).or_insert(0) += 1;
                let harmless = matches!(
                    log,
                    Log::Intact | Log::TornTail | Log::HeaderTorn | Log::Empty
                );
                if newest == File::Intact && harmless {
                    assert!(kept, "{place}");
                }
            }
        }
    }

    println!("{} kept, {} lost", counts[&true], counts[&false]);
    assert!(counts[&true] > 500 && counts[&false] > 500);
}

/// Returns whether recovery found the data complete.
fn check(server: &Server, place: &str) -> bool {
    let given = Identity {
        incarnation: flotilla_types::Incarnation(6),
        ..IDENTITY
    };
    let state = recover(&server.disk, given, &config());
    let state = state.unwrap_or_else(|error| panic!("{place}: {error}"));
    check_outcome(&state, &server.acknowledged, place);
    check_idempotent(&server.disk, &state);
    assert!(state.commit <= Index(30), "{place}");
    state.completeness == Completeness::Complete
}
