//! `inspect`: prints what a server's data directory contains, and changes nothing in it.

use anyhow::Result;
use flotilla_core::storage::inspection::DirectoryInspection;

use crate::cli::InspectArgs;

/// Prints the directory's contents. Returns false if the data is corrupt or can't be trusted.
pub fn run(args: &InspectArgs) -> Result<bool> {
    let found = DirectoryInspection::of(&args.dir, args.verify)?;
    let text = if args.json {
        format!("{:#}\n", serde_json::to_value(&found)?)
    } else {
        found.text()
    };
    crate::output::print_lines(&text);
    Ok(found.sound)
}
