//! Checks scripted dialogues: a connection that has announced its next replies, with
//! `ECHO expect:…`, gets exactly those.

use super::CheckResult;
use super::history::Reply;
use flotilla_replica::ClientId;
use flotilla_sim::{ClosedBy, ConnectionEvent, Traffic};
use std::collections::{BTreeMap, VecDeque};

const ANNOUNCEMENT: &str = "ECHO expect:";

#[derive(Clone, Debug, Default)]
pub(super) struct ScriptedReplies {
    open: BTreeMap<(ClientId, u32), Dialogue>,
}

#[derive(Clone, Debug, Default)]
struct Dialogue {
    unanswered: VecDeque<String>,
    answered: Vec<String>,
    expected: VecDeque<String>,
}

/// Formats a reply as `dialogues.txt` writes it.
fn abbreviate(reply: &Reply) -> String {
    match reply {
        Reply::Nil => "nil".into(),
        Reply::Text(text) => text.clone(),
        Reply::Number(number) => number.to_string(),
        Reply::Error(error) => error.split(' ').take(1).collect(),
        Reply::List(items) => format!(
            "[{}]",
            Vec::from_iter(items.iter().map(abbreviate)).join(" ")
        ),
    }
}

impl ScriptedReplies {
    /// Checks an event, or returns `None` if it is not part of a dialogue.
    pub(super) fn judge(&mut self, event: &ConnectionEvent, is_calm: bool) -> Option<CheckResult> {
        let key = (event.client, event.connection);
        match &event.traffic {
            Traffic::Sent(words) if words[0] == "ECHO" || self.open.contains_key(&key) => {
                let line = String::from_utf8_lossy(&words.join(&b' ')).into_owned();
                if line.starts_with(ANNOUNCEMENT) {
                    self.open.entry(key).or_default();
                }
                self.open.get_mut(&key)?.unanswered.push_back(line);
                Some(Ok(()))
            }
            Traffic::Reply(bytes) if bytes.is_empty() => Some(
                self.open
                    .get_mut(&key)?
                    .judge(&Reply::Text("none".into()), is_calm),
            ),
            Traffic::Reply(bytes) => {
                Some(self.open.get_mut(&key)?.judge(&Reply::of(bytes), is_calm))
            }
            Traffic::Closed(by) => {
                let line = self.open.remove(&key)?.unanswered.pop_front()?;
                if !is_calm && *by != ClosedBy::Server {
                    return None;
                }
                Some(Err(format!("\"{line}\" gets no reply")))
            }
            _ => None,
        }
    }
}

impl Dialogue {
    fn judge(&mut self, reply: &Reply, is_calm: bool) -> CheckResult {
        let line = self.unanswered.pop_front().unwrap_or_default();
        if let Some(announced) = line.strip_prefix(ANNOUNCEMENT) {
            self.expected = announced.split('|').map(String::from).collect();
            self.answered = Vec::new();
            return Ok(());
        }

        self.answered.push(line);
        let found = abbreviate(reply);
        // After a full cache or a fault, the announced replies no longer hold.
        let is_full = matches!(reply, Reply::Error(error) if error.contains("OOM"));
        if is_full || !is_calm && ["CLUSTERDOWN", "UNCERTAIN"].contains(&&found[..]) {
            self.expected.clear();
        }

        // "+" stands for any number above 0.
        let is_met = |expected: &String| {
            *expected == found || expected == "+" && matches!(reply, Reply::Number(1..))
        };
        match self
            .expected
            .pop_front()
            .filter(|expected| !is_met(expected))
        {
            None => Ok(()),
            Some(expected) => Err(format!(
                "\"{}\" ends with {reply:?}, and not with {expected}",
                self.answered.join("; ")
            )),
        }
    }
}
