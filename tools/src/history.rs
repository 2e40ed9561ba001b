//! Reads histories of any key-value store.
//!
//! A file has either whole operations with their times (`json.rs`), or Jepsen's events: a request
//! and its answer are two, and their order is the time. Events come as EDN (`edn.rs`), as lines of
//! a log (`log.rs`) or as JSON, and `jepsen.rs` makes operations of them, with `values.rs` and the
//! options in `reading.rs`. Whatever is left out gets a note (`notes.rs`). Where a field may be
//! misnamed (`fields.rs`), the file is read in both ways, and gets a verdict only if they agree.

mod edn;
mod fields;
mod items;
mod jepsen;
mod json;
mod log;
mod notes;
mod reading;
mod times;
mod values;

pub use notes::Notes;
pub use reading::{FailedCas, NilRead, Reading};

use crate::kv::Call;
use anyhow::{Result, bail, ensure};
use items::Items;
use jepsen::Event;

/// The operations of all clients, and where each stands in the file.
#[derive(Clone, Debug, Default)]
pub struct History {
    pub calls: Vec<Call>,
    pub sources: Vec<Source>,
    /// Each value is in EDN, so that 1 and "1" differ. Otherwise it is a plain string.
    pub has_edn_values: bool,
    pub notes: Notes,
    pub doubt: Option<Doubt>,
}

/// A second possible meaning of an ambiguous file.
#[derive(Clone, Debug)]
pub struct Doubt {
    /// The first line that could mean something else, and how to write it clearly.
    pub why: String,
    /// The operations under that meaning, or `None` if they form no valid history.
    pub calls: Option<Vec<Call>>,
}

/// Where an operation stands in the file, and which client made it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Source {
    pub client: String,
    /// The line of the request, and of the answer if that has its own. `None` for a key's initial
    /// value.
    pub lines: Option<(usize, Option<usize>)>,
}

impl History {
    fn add(&mut self, client: String, lines: Option<(usize, Option<usize>)>, call: Call) {
        self.calls.push(call);
        self.sources.push(Source { client, lines });
    }

    /// Returns the lines of two answered operations of one client that overlap in time.
    pub fn overlap_of_one_client(&self) -> Option<[usize; 2]> {
        let all = self.calls.iter().zip(&self.sources);
        let mut spans = Vec::from_iter(all.filter_map(|(call, source)| {
            let client = Some(&source.client).filter(|client| !client.is_empty())?;
            let (ended, _) = call.ended.as_ref()?;
            let (line, _) = source.lines?;
            Some((client, call.began, *ended, line))
        }));
        spans.sort_unstable();
        spans.windows(2).find_map(|pair| {
            let (client, _, ended, line) = pair[0];
            let (next_client, next_began, _, next_line) = pair[1];
            let overlaps = client == next_client && next_began < ended;
            overlaps.then_some([line, next_line])
        })
    }

    fn note_missing_keys(&mut self) {
        let has_keys = self.calls.iter().any(|call| !call.key.is_empty());
        for (call, source) in self.calls.iter().zip(&self.sources) {
            if has_keys
                && call.key.is_empty()
                && let Some((line, _)) = source.lines
            {
                self.notes.add(
                    "No key, so checked separately from the operations that have one",
                    line,
                );
            }
        }
    }
}

/// What a file contains.
pub enum Content<'a> {
    Operations(History),
    Events(Vec<Event<'a>>, Notes),
}

impl<'a> Content<'a> {
    /// Detects the format of `text`, and parses it. Lines must end with `\n`.
    pub fn parse(text: &'a str) -> Result<Content<'a>> {
        let first = Items::new(text).next().ok().flatten();
        let is_edn = |text: &str| edn::is_map(text.trim_start().trim_start_matches(['[', '(']));
        let is_json = |text: &str| text.trim_start().starts_with('{') && !is_edn(text);

        // Test for a log first, because it may quote maps. Test all lines last, because a title may
        // stand above any format.
        if log::has_logged_events(text) {
            log::read(text)
        } else if first.is_some_and(is_json) {
            json::read(text)
        } else if !first.is_some_and(is_edn) && log::has_events(text) {
            log::read(text)
        } else if first.is_some_and(is_edn) || text.lines().any(is_edn) {
            edn::read(text)
        } else if text.lines().any(is_json) {
            json::read(text)
        } else {
            bail!(
                "it contains no operations; write one per line, like {}, or give Jepsen's \
                 history.edn, history.txt or jepsen.log",
                json::EXAMPLE
            )
        }
    }

    pub fn history(&self, reading: &Reading) -> Result<History> {
        match self {
            Content::Events(events, notes) => Ok(History {
                doubt: jepsen::doubt(events, reading),
                ..jepsen::history(events, reading, notes.clone())?
            }),
            Content::Operations(history) => {
                ensure!(
                    *reading == Reading::default(),
                    "it lists complete operations, but `{reading}` applies only to Jepsen histories"
                );
                Ok(history.clone())
            }
        }
    }
}

/// The kind of an operation, in either kind of file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Function {
    Get,
    Put,
    Append,
    Cas,
    Delete,
    Add,
}

impl Function {
    fn named(name: &str) -> Result<Function> {
        Ok(match name.to_lowercase().as_str() {
            "get" | "read" => Function::Get,
            "put" | "write" | "set" => Function::Put,
            "append" => Function::Append,
            "cas" => Function::Cas,
            "delete" | "del" => Function::Delete,
            "add" => Function::Add,
            "txn" => bail!("transactions can't be checked here, only operations on one key"),
            _ => bail!(
                "unknown operation `{name}`; use get, put, append, cas, delete or add \
                 (or read, write, set and del)"
            ),
        })
    }
}

#[cfg(test)]
mod tests;
