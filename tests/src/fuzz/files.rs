//! Fuzz targets for the files that an operator gives to the program. No fuzzer guesses a checksum,
//! so each target puts the right ones in.

use bytes::Bytes;
use flotilla::fuzz_entry;
use flotilla_core::cache::{Cache, Config};
use flotilla_core::replica::recording::{MAGIC, Record, Timed, decode, encode, frame};
use flotilla_core::sim::Recording;
use flotilla_core::types::Level;

/// The most trailing zeros of a recorded file. There could be gigabytes, which only take time.
const MAX_ZEROS: u64 = 1 << 12;

/// Checks that an RDB file that is accepted is refused without its last byte.
pub fn rdb(bytes: &[u8]) {
    // A checksum of 0 is not compared.
    let file = [&bytes[..bytes.len().saturating_sub(8)], &[0; 8]].concat();
    if fuzz_entry::rdb(&file).is_ok() {
        assert!(fuzz_entry::rdb(&file[..file.len() - 1]).is_err());
    }
}

/// Checks that a backup that is accepted gives a valid cache, from which a server can start, and
/// whose export can be read.
pub fn backup(bytes: &[u8]) {
    let content = &bytes[..bytes.len().saturating_sub(4)];
    let Ok(saved) = fuzz_entry::backup(&[content, &crc32c::crc32c(content).to_le_bytes()].concat())
    else {
        return;
    };
    // At level 1, the invariants include limits that a backup does not have.
    if saved.cache.level() > Level::ONE {
        saved.cache.check_invariants();
    }
    let again = Cache::restore(Config::default(), &saved.cache.snapshot());
    assert_eq!(again.map(|cache| cache.digest()), Ok(saved.cache.digest()));
    if let Ok((file, keys)) = fuzz_entry::export(&saved) {
        assert_eq!(fuzz_entry::rdb(&file).expect("it was just written"), keys);
    }
}

/// Checks that opening a recording as the page does, and replaying one of either format as the
/// program does, ends with a result or an error.
pub fn recording(bytes: &[u8]) {
    // Any version of the format will do.
    let [name @ .., _] = MAGIC;
    let Some([_, frames @ ..]) = bytes.strip_prefix(name) else {
        let _ = fuzz_entry::replay(&Bytes::copy_from_slice(bytes));
        return;
    };
    let mut frames = frames;
    let mut file = MAGIC.to_vec();
    while let Some((&[a, b, c, d, ..], rest)) = frames.split_first_chunk::<8>() {
        let content: &[u8];
        (content, frames) =
            rest.split_at(rest.len().min(u32::from_le_bytes([a, b, c, d]) as usize));
        frame(&mut file, |out| match with_few_zeros(content) {
            Some(timed) => encode(&timed, out),
            None => out.extend(content),
        });
    }
    let file = Bytes::from(file);
    let _ = fuzz_entry::replay(&file);
    let _ = Recording::open_live(&file).map(|recording| recording.scenario());
}

/// Limits the trailing zeros of the files in a `Begin` record. Returns `None` for other records.
fn with_few_zeros(record: &[u8]) -> Option<Timed> {
    let mut timed: Timed = decode(record)?;
    let Record::Begin(begin) = &mut timed.record else {
        return None;
    };
    for file in &mut begin.files {
        file.len = file.len.min(file.bytes.len() as u64 + MAX_ZEROS);
    }
    Some(timed)
}
