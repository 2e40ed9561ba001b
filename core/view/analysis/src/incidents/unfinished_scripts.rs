//! Finds Lua scripts that may still be running when a recording ends. A step is recorded only when
//! it is over, so such a script appears only as an unapplied log entry.

use super::Summary;
use super::command_text::{MAX_CHARS, line};
use super::faults::{Fault, Kind};
use flotilla_cache::Operation;
use flotilla_frame::cluster::command_of;
use flotilla_frame::cluster::key::requests;
use flotilla_frame::explain::user_text::code;
use flotilla_frame::explain::{list, span};
use flotilla_sim::World;
use flotilla_types::{Duration, Index};

const MAX_SCRIPTS: usize = 3;
/// A cluster counts as stuck if it has applied none of its entries for this long.
const STUCK: Duration = Duration::millis(300);

/// Returns the first few distinct scripts after the index `applied` in the longest log.
pub(super) fn scripts_after(world: &World, applied: Index) -> Vec<String> {
    let logs = world
        .nodes()
        .iter()
        .filter_map(|node| Some(node.state()?.log));
    let longest = logs
        .max_by_key(|log| log.last().index)
        .filter(|log| log.last().index > applied);
    let entries = longest
        .into_iter()
        .flat_map(|log| log.range(applied, log.last().index));

    let mut scripts = Vec::new();
    for entry in entries.filter_map(command_of) {
        let operations = requests(&entry).iter().flat_map(|request| match request {
            Operation::Batch(all) => &all[..],
            one => core::slice::from_ref(one),
        });
        for operation in operations {
            if let Operation::Redis(command) = operation
                && let Some(words) = command.words.get(..2)
                && words[0].to_ascii_lowercase().starts_with(b"eval")
            {
                let script = code(&line(words, &[], MAX_CHARS));
                if scripts.len() < MAX_SCRIPTS && !scripts.contains(&script) {
                    scripts.push(script);
                }
            }
        }
    }
    scripts
}

impl Summary {
    /// Returns a sentence about a script that may still run, if the fault has no known cause and
    /// lasts until the end.
    pub(super) fn unfinished_script(&self, fault: &Fault) -> Option<String> {
        let since = self.faults.applied.time;
        let is_open = matches!(fault.kind, Kind::Waits | Kind::RecordingEnds)
            && fault.until.is_none_or(|end| end > since + STUCK);
        let is_stuck = since + STUCK < self.now;
        if !is_open || !is_stuck || self.unapplied_scripts.is_empty() {
            return None;
        }

        Some(format!(
            " A script may still be running: nothing was applied in the last {}, and the next entries have {}.",
            span(self.now.since(since)),
            list(&self.unapplied_scripts)
        ))
    }
}
