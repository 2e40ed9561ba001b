//! `inspect`: prints what a server's data directory contains, and changes nothing in it.

use std::io::{self, Write};

use anyhow::Result;
use flotilla_core::storage::inspection::DirectoryInspection;

use crate::cli::InspectArgs;

/// Returns false if the data is damaged or can't be trusted.
pub fn run(args: &InspectArgs) -> Result<bool> {
    let found = DirectoryInspection::of(&args.dir, args.verify)?;
    let text = match args.json {
        true => format!("{:#}\n", serde_json::to_value(&found)?),
        false => found.text(),
    };
    // `head` closes the pipe early, which is not an error.
    io::stdout().write_all(text.as_bytes()).ok();
    Ok(found.sound)
}
