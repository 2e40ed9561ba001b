//! Checks that a scan lists each key or member that exists from the scan's start to its end.

use super::Judged;
use super::history::{Call, History, Op, Topic};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub(super) struct Scans {
    /// By connection: the operation with which its scan began, and what that has listed since.
    unfinished: BTreeMap<usize, (usize, BTreeSet<String>)>,
}

/// The collection that a call is about. Empty for the keys of the database.
fn collection(call: &Call) -> &str {
    if call.key().starts_with("scanned:") {
        call.key()
    } else {
        ""
    }
}

impl Scans {
    pub(super) fn judge(&mut self, history: &History, op: &Op) -> Judged {
        let call = &op.calls[0];
        if !call.name().ends_with("SCAN") || !op.is_done() {
            return Ok(());
        }
        // A scan begins with the cursor 0, and ends when a reply has that cursor.
        if call.word(if call.name() == "SCAN" { 1 } else { 2 }) == "0" {
            self.unfinished
                .insert(op.connection, (op.id, BTreeSet::new()));
        }
        let (texts, Some((first, listed))) =
            (call.reply.texts(), self.unfinished.get_mut(&op.connection))
        else {
            return Ok(());
        };
        listed.extend(texts.iter().map(|text| text.to_string()));
        if texts.first() != Some(&"0") {
            return Ok(());
        }

        // Names with `scan:kept:` are never removed, so those added before the scan must be listed.
        let first = &history[*first];
        let earlier = history.of(Topic::Scans).filter(|add| add.shows_in(first));
        let added = earlier
            .flat_map(|add| &add.calls)
            .filter(|add| collection(add) == collection(call));
        let mut kept = added
            .flat_map(|add| &add.words)
            .filter(|word| word.starts_with("scan:kept:"));
        match kept.find(|name| !listed.contains(*name)) {
            Some(name) => Err(format!(
                "the scan that began with {first} does not list {name}"
            )),
            None => Ok(()),
        }
    }
}
