//! The program's readers of files, for the fuzz targets in `tests/src/fuzz`.

use super::export::{self, Trailers, Version};
use super::import::{Found, rdb};
use crate::backup;
use anyhow::Result;
use flotilla_cache::Config;

pub use super::replay::replay;
pub use crate::backup::Saved;

/// Reads all of an RDB file, and returns the number of its keys.
pub fn rdb(mut file: &[u8]) -> Result<usize> {
    let mut keys: usize = 0;
    rdb::read(&mut file, &mut |found| {
        keys += usize::from(matches!(found, Found::Key(_)));
        Ok(())
    })?;
    Ok(keys)
}

pub fn backup(file: &[u8]) -> Result<Saved> {
    backup::decode(file, file.len() as u64, Config::default(), |_| {})
}

/// Returns a backup as an RDB file, and the number of its keys.
pub fn export(saved: &Saved) -> Result<(Vec<u8>, usize)> {
    let mut file = Vec::new();
    // Export as of time 0, so that the result does not depend on the clock.
    let keys = export::write(saved, 0, Some(Trailers::Short), Version::Eleven, &mut file)?;
    Ok((file, keys))
}
