//! The fuzz targets: every reader of bytes from elsewhere. Each function accepts any bytes and
//! panics if a property fails. `fuzz/` calls them with a fuzzer's bytes, `tests/all/corpus.rs` with
//! `fuzz/corpus/`.

use crate::image::IDENTITY;
use bytes::Bytes;
use flotilla_core::cache::{self, Cache, StampedCommand};
use flotilla_core::replica::Envelope;
use flotilla_core::sim::Scenario;
use flotilla_core::storage::{
    Completeness, Config, Disk, DiskOp, Identity, Record, Recovered, Survey, is_stop_record,
    open_snapshot, recover, save_snapshot, survey,
};
use flotilla_core::types::{Incarnation, Index};
use flotilla_core::view;

pub use crate::image::{describe_disk, described_disk};
pub use trace::trace;
#[cfg(not(target_arch = "wasm32"))]
pub use {
    files::{backup, rdb, recording},
    scripts::{generated_script, script},
    server::{frame, resp, stream},
};

#[cfg(not(target_arch = "wasm32"))]
mod files;
#[cfg(not(target_arch = "wasm32"))]
mod scripts;
#[cfg(not(target_arch = "wasm32"))]
mod server;
mod trace;

pub type Target = (&'static str, fn(&[u8]));

pub const TARGETS: &[Target] = &[
    ("record", record),
    ("snapshot", snapshot),
    ("message", message),
    ("commands", commands),
    ("scenario", scenario),
    ("logs", logs),
    ("recovery", recovery),
    ("trace", trace),
    #[cfg(not(target_arch = "wasm32"))]
    ("resp", resp),
    #[cfg(not(target_arch = "wasm32"))]
    ("frame", frame),
    #[cfg(not(target_arch = "wasm32"))]
    ("rdb", rdb),
    #[cfg(not(target_arch = "wasm32"))]
    ("backup", backup),
    #[cfg(not(target_arch = "wasm32"))]
    ("recording", recording),
    #[cfg(not(target_arch = "wasm32"))]
    ("script", script),
];

/// Checks that writing a decoded record and reading it again gives the same record.
pub fn record(bytes: &[u8]) {
    // The frame is only right if the checksum is, which no fuzzer guesses.
    let body = postcard::from_bytes::<Record>(bytes).ok();
    let framed = body.map(|record| encode(&record));
    for bytes in [bytes, framed.as_deref().unwrap_or_default()] {
        if let Ok((record, taken)) = Record::decode(bytes) {
            assert!(
                taken <= bytes.len(),
                "it read {taken} of {} bytes",
                bytes.len()
            );
            let written = encode(&record);
            let again = Record::decode(&written);
            assert_eq!(again, Ok((record, written.len())));
        }
    }
}

fn encode(record: &Record) -> Bytes {
    let mut bytes = Vec::new();
    record.encode(&mut bytes);
    bytes.into()
}

/// Checks that no snapshot makes a reader panic, and saving a restored cache gives the same bytes.
pub fn snapshot(bytes: &[u8]) {
    let whole = Bytes::copy_from_slice(bytes);
    let file = open_snapshot("any.snap", &whole);
    if let Ok(read) = &file {
        let (mark, _) = save_snapshot(read.identity, read.mark.position, &read.data(&whole));
        assert_eq!(
            (mark.len, mark.checksum),
            (read.mark.len, read.mark.checksum)
        );
    }
    let data = file.map_or_else(|_| whole.clone(), |read| read.data(&whole));
    let cache = cache_in(&data).unwrap_or(&data);
    if let Ok(cache) = Cache::restore(cache::Config::default(), cache) {
        let saved = cache.snapshot();
        let again = Cache::restore(cache::Config::default(), &saved);
        let again = again.expect("it was just saved");
        assert_eq!(again.digest(), cache.digest());
        assert_eq!(again.snapshot(), saved, "a snapshot is canonical");
    }
}

/// The cache in a snapshot, after the header.
#[must_use]
pub fn cache_in(snapshot: &[u8]) -> Option<&[u8]> {
    let (len, rest) = snapshot.split_first_chunk()?;
    rest.get(u32::from_le_bytes(*len) as usize..)
}

/// Checks that writing a decoded message and reading it again gives the same message.
pub fn message(bytes: &[u8]) {
    if let Ok(envelope) = postcard::from_bytes::<Envelope>(bytes) {
        let written = postcard::to_vec(&envelope).expect("it was read");
        assert_eq!(postcard::from_bytes(&written), Ok(envelope));
    }
}

/// Checks that two servers apply the same commands with the same results and without breaking an
/// invariant, although one restarts from a snapshot halfway.
pub fn commands(bytes: &[u8]) {
    if let Ok(stamped) = StampedCommand::decode(bytes) {
        assert_eq!(StampedCommand::decode(&stamped.encode()), Ok(stamped));
    }

    let mut rest = bytes;
    let mut log = Vec::new();
    while let Ok((stamped, more)) = postcard::take_from_bytes::<StampedCommand>(rest) {
        log.push(stamped);
        rest = more;
    }

    let config = small_cache();
    let mut one = Cache::new(config.clone());
    let mut other = Cache::new(config.clone());
    for (at, stamped) in log.iter().enumerate() {
        if at == log.len() / 2 {
            let saved = other.snapshot();
            other = Cache::restore(config.clone(), &saved).expect("it was just saved");
        }
        let index = Index(at as u64 + 1);
        assert_eq!(one.apply(index, stamped), other.apply(index, stamped));
        one.check_invariants();
    }
    assert_eq!(one.digest(), other.digest());
}

/// Returns settings so small that a few commands reach every limit.
fn small_cache() -> cache::Config {
    cache::Config {
        capacity_bytes: 1 << 10,
        key_bytes: 64,
        value_bytes: 512,
        expired_per_entry: 2,
        sessions: 3,
        answers: 4,
        answer_bytes: 600,
        found_bytes: 700,
        ..cache::Config::default()
    }
}

/// Checks that writing an accepted scenario and reading it again gives the same scenario. A
/// rejected one gets a reason.
pub fn scenario(bytes: &[u8]) {
    let Ok(text) = std::str::from_utf8(bytes) else {
        return;
    };
    match Scenario::parse(text) {
        Ok(scenario) => {
            let again = Scenario::parse(&scenario.to_toml());
            let again = again.unwrap_or_else(|error| panic!("written, then refused: {error}"));
            // The notice says what reading has changed, and is not written.
            let notice = scenario.notice.clone();
            assert_eq!(Scenario { notice, ..again }, scenario);
        }
        Err(error) => assert!(!error.to_string().is_empty()),
    }
}

/// Checks that writing an accepted table of logs and reading it again gives the same answers.
pub fn logs(bytes: &[u8]) {
    let answers = view::log_answers(&String::from_utf8_lossy(bytes));
    if answers.error.is_none() {
        let mut again = view::log_answers(&answers.text);
        // Warnings are about how the table was typed, which writing it doesn't keep.
        again.warnings.clone_from(&answers.warnings);
        assert_eq!(again, answers);
    }
}

/// Checks that, on any disk, recovery either refuses to start or ends in a log without gaps. It
/// removes no data, and the next recovery finds the same state.
pub fn recovery(bytes: &[u8]) {
    let mut disk = described_disk(bytes);
    let surveyed = survey(&disk).expect("this disk can be read");
    let files = disk.list().len();
    let found = surveyed.segments.len() + surveyed.snapshots.len();
    let rest = surveyed.quarantine.len() + surveyed.others.len();
    assert_eq!(found + rest, files, "every file is reported once");
    flotilla_core::storage::inspection::inspect(&disk, true).expect("this disk can be read");

    let Some(identity) = next_identity(&surveyed) else {
        return;
    };
    let Ok(recovered) = recover(&disk, identity, &Config::default()) else {
        return;
    };
    assert_consistent(&recovered);
    let mut kept = files;
    for op in &recovered.repairs {
        if let DiskOp::Remove { file } = op {
            assert!(file == "wal-header.tmp" || is_stop_record(file), "{op:?}");
            kept -= usize::from(disk.list().iter().any(|listed| listed.name == *file));
        }
        op.execute(&mut disk)
            .unwrap_or_else(|error| panic!("{op:?}: {error}"));
    }
    assert!(disk.list().len() >= kept, "no file replaced another");
    let after = Identity {
        incarnation: Incarnation(identity.incarnation.0 + 1),
        ..identity
    };
    let again = recover(&disk, after, &Config::default());
    let again = again.unwrap_or_else(|error| panic!("repaired, then refused: {error}"));
    assert_consistent(&again);
    assert_eq!(
        again.completeness,
        Completeness::Complete,
        "the second recovery must trust its disk: {:#?}",
        again.report
    );
    assert_eq!(
        state(&again),
        state(&recovered),
        "the second recovery must find the same state: {:#?}\nthen {:#?}",
        recovered.report,
        again.report
    );
}

/// The identity that a host would restart this server with: a new incarnation. `None` if the
/// numbers are used up.
fn next_identity(survey: &Survey) -> Option<Identity> {
    let headers = survey
        .segments
        .iter()
        .filter_map(|found| found.header.as_ref());
    let wrote = headers.map(|header| header.identity);
    let saved = survey.snapshots.iter();
    let saved = saved.filter_map(|found| found.content.as_ref().ok());
    let seen: Vec<_> = wrote.chain(saved.map(|found| found.identity)).collect();
    let owner = seen.first().copied().unwrap_or(IDENTITY);
    let newest = seen.iter().map(|identity| identity.incarnation.0).max();
    let newest = newest.unwrap_or_default().max(owner.incarnation.0);
    let incarnation = Incarnation(newest.checked_add(1).filter(|next| *next < u64::MAX)?);
    Some(Identity {
        incarnation,
        ..owner
    })
}

fn assert_consistent(recovered: &Recovered) {
    let covered = recovered
        .snapshot
        .as_ref()
        .map(|found| found.mark.position.index);
    let mut last = covered.unwrap_or(Index::ZERO);
    assert!(last <= recovered.commit, "snapshot <= commit");
    for entry in &recovered.entries {
        let position = entry.position;
        assert_eq!(position.index, last.next(), "entries follow each other");
        assert!(position.term <= recovered.hard_state.term, "{position}");
        last = position.index;
    }
    assert!(recovered.commit <= last, "commit <= last");
}

fn state(recovered: &Recovered) -> impl PartialEq + std::fmt::Debug + use<> {
    (
        recovered.identity,
        recovered.hard_state,
        recovered.commit,
        recovered.snapshot.clone(),
        recovered.entries.clone(),
    )
}
