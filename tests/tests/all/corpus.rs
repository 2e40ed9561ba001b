//! Runs the fuzz targets on their stored seeds and findings, on stable Rust.

use bytes::Bytes;
use flotilla::fuzz_entry;
use flotilla_core::raft::Message;
use flotilla_core::redis::{ScriptContext, ScriptEngine, Stopped, Value, Version};
use flotilla_core::replica::Input;
use flotilla_core::replica::recording::{Record, Timed, decode, encode, frame, frame_at, header};
use flotilla_core::storage::Disk;
use flotilla_core::types::{Fingerprint, Term};
use flotilla_lua::Lua;
use flotilla_tests::fuzz::{TARGETS, described_disk, generated_script};
use std::collections::BTreeSet;
use std::path::Path;

fn corpus() -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../fuzz/corpus")
}

fn inputs(target: &str) -> Vec<(String, Vec<u8>)> {
    let folder = corpus().join(target);
    let files = std::fs::read_dir(&folder).expect("each target has a folder");
    let files = files.map(|file| file.expect("it is listed").path());
    let read = files.map(|file| {
        let bytes = std::fs::read(&file).expect("it can be read");
        (file.display().to_string(), bytes)
    });
    read.collect()
}

#[test]
fn the_whole_corpus_is_read_as_promised() {
    for (target, check) in TARGETS {
        let inputs = inputs(target);
        assert!(inputs.len() >= 3, "{target} has {} inputs", inputs.len());
        for (name, bytes) in &inputs {
            let held = std::panic::catch_unwind(|| check(bytes));
            assert!(held.is_ok(), "{name}: see above");
        }
        println!("{target}: {} inputs", inputs.len());
    }
}

/// Truncated or slightly changed input is the damage that a reader most often meets in practice.
#[test]
fn what_is_cut_or_changed_is_read_as_promised() {
    let mut read = 0;
    for (target, check) in TARGETS {
        for (_, bytes) in inputs(target) {
            let stride = (bytes.len() / 64).max(1);
            for at in (0..bytes.len()).step_by(stride) {
                check(&bytes[..at]);
                check(&bytes[at..]);
                let mut changed = bytes.clone();
                changed[at] ^= 1 << (at % 8);
                check(&changed);
                read += 3;
            }
        }
    }
    println!("{read} inputs");
    assert!(read > 1_000, "only {read}");
}

/// The seeds for recovery must describe disks that have files.
#[test]
fn the_disks_of_the_corpus_hold_something() {
    for (name, bytes) in inputs("recovery") {
        assert!(!described_disk(&bytes).list().is_empty(), "{name}");
    }
}

#[test]
fn every_target_has_a_program_and_no_other_corpus_is_there() {
    let folders = std::fs::read_dir(corpus()).expect("it is there");
    let folders: BTreeSet<String> = folders
        .map(|folder| folder.expect("it is listed").file_name())
        .map(|name| name.to_string_lossy().into_owned())
        .collect();
    let targets: BTreeSet<String> = TARGETS.iter().map(|(name, _)| (*name).into()).collect();
    assert_eq!(folders, targets);
    for target in targets {
        let program = corpus().join(format!("../fuzz_targets/{target}.rs"));
        assert!(program.is_file(), "{}", program.display());
    }
}

/// If generated scripts didn't compile, the fuzzer would test only Lua's compiler.
#[test]
fn generated_scripts_compile() {
    struct Unlimited;
    impl ScriptContext for Unlimited {
        fn call(&mut self, _: &[Bytes], _: Version) -> Result<Value, Stopped> {
            Err(Stopped)
        }

        fn charge(&mut self, _: u64) -> Result<(), Stopped> {
            Ok(())
        }
    }
    for seed in 0..200_u32 {
        let choices = (0..100_u32).map(|at| (Fingerprint::of(&(seed, at)) >> 24) as u8);
        let source = generated_script(&Vec::from_iter(choices));
        assert_eq!(
            Lua.compile(source.as_bytes(), &mut Unlimited),
            Ok(()),
            "{source}"
        );
    }
}

fn input(name: &str) -> Vec<u8> {
    std::fs::read(corpus().join(name)).expect("it is in the corpus")
}

#[test]
fn a_backup_whose_consumer_has_an_entry_that_is_not_pending_is_refused() {
    let mut file = input("backup/level-3");
    fuzz_entry::backup(&file).expect("it is sound");

    // The id 3-0 stands last in the list of its consumer.
    let id = (3_u128 << 64).to_be_bytes();
    let at = file
        .windows(16)
        .rposition(|bytes| bytes == id)
        .expect("it is pending");
    file[at + 15] = 1;
    file.truncate(file.len() - 4);
    file.extend(crc32c::crc32c(&file).to_le_bytes());

    let error = fuzz_entry::backup(&file)
        .err()
        .expect("it is refused")
        .to_string();
    assert!(error.contains("different pending entries"), "{error}");
}

#[test]
fn a_recorded_step_that_raft_rules_out_is_a_difference() {
    let file = crate::replay::EXAMPLE;
    let report = |file: &[u8]| fuzz_entry::replay(&file.to_vec().into()).expect("it is whole");
    assert!(!report(file).has_failed);

    let (_, mut offset) = header(file).expect("it was replayed");
    let mut changed = file[..offset].to_vec();
    while let Ok((bytes, next)) = frame_at(file, offset) {
        let mut timed: Timed = decode(bytes).expect("it was replayed");
        if let Record::Step(step) = &mut timed.record {
            step.inputs.iter_mut().for_each(append_lower_term);
        }
        frame(&mut changed, |out| encode(&timed, out));
        offset = next;
    }

    let report = report(&changed);
    let text = report.text;
    assert!(
        report.has_failed && text.contains("The replay stops: n2 differs at"),
        "{text}"
    );
}

fn append_lower_term(input: &mut Input) {
    if let Input::Message(envelope) = input
        && let Message::AppendRequest(append) = &mut envelope.message
        && let Some(mut entry) = append.entries.last().cloned()
    {
        entry.position.term = Term(0);
        entry.position.index = entry.position.index.next();
        append.entries.push(entry);
    }
}
