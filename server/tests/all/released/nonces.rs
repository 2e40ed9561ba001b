//! A server reads the nonces in a released log and snapshot as their release did. Otherwise it
//! would take its peers' entries for those of another history.

use super::release;
use super::transcript::nonces;
use anyhow::Result;
use std::fs;

#[test]
fn every_entry_has_its_nonce() -> Result<()> {
    for name in ["log", "snapshot"] {
        let folder = release("0.11.0").join(name);
        let expected = fs::read_to_string(folder.with_extension("nonces.txt"))?;
        assert_eq!(nonces(&folder)?, expected, "{name}");
    }
    Ok(())
}
