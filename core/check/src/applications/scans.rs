//! Checks that a scan lists each key or member that exists from the scan's start to its end.

use super::CheckResult;
use super::history::{Call, History, Op, Topic};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub(super) struct Scans {
    /// The scan in progress, by connection.
    unfinished: BTreeMap<usize, Scan>,
}

#[derive(Clone, Debug)]
struct Scan {
    /// The operation with which it began.
    first: usize,
    listed: BTreeSet<String>,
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
    pub(super) fn judge(&mut self, history: &History, op: &Op) -> CheckResult {
        let call = &op.calls[0];
        if !call.name().ends_with("SCAN") || !op.is_done() {
            return Ok(());
        }
        // A scan begins with the cursor 0, and ends when a reply has that cursor.
        if call.word(if call.name() == "SCAN" { 1 } else { 2 }) == "0" {
            let scan = Scan {
                first: op.id,
                listed: BTreeSet::new(),
            };
            self.unfinished.insert(op.connection, scan);
        }

        let Some(Scan { first, listed }) = self.unfinished.get_mut(&op.connection) else {
            return Ok(());
        };
        let texts = call.reply.texts();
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
