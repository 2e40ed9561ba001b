//! Describes a line of a trace in a sentence, for reports and the playground.

use crate::json::{Object, shorten};
use crate::line::{Applied, Command, Event, Fault, FaultKind, Input, KINDS, Step};
use crate::state::Server;
use crate::trace::{Message, Trace};
use flotilla_types::words::{self, entries, list};
use flotilla_types::{Index, Instant};

/// The largest message body, in bytes, that is searched for its `type`. It is limited because any
/// number of lines can receive one message.
const MAX_NAMED_BODY: usize = 16 << 10;

/// What a part of a caption is about. The account of a failure (`failure.rs`) leaves out the topics
/// that don't matter to that failure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Topic {
    Input,
    Leader,
    Term,
    Log,
    Commit,
    Match,
    Apply,
}

pub fn command(command: &Option<Command>) -> String {
    command
        .as_ref()
        .map_or_else(|| "an empty entry".into(), |text| shorten(text, 40))
}

/// Formats a time like `325 ms`.
#[must_use]
pub fn time(at: Instant) -> String {
    format!("{} ms", at.0 as f64 / 1e3)
}

impl Trace {
    /// All that a line does, like `n2 gets append #9 from n1, and removes entry 1`.
    #[must_use]
    pub fn caption(&self, line: usize) -> String {
        self.caption_about(line, |_| true)
    }

    pub(crate) fn caption_about(&self, line: usize, matters: impl Fn(Topic) -> bool) -> String {
        let step = match &self.lines()[line].event {
            Event::Step(step) => step,
            Event::Fault(fault) => return self.fault(fault),
            Event::Failed(verdict) => {
                return format!("The run fails: {}", shorten(&verdict.failed, 80));
            }
        };
        let all_parts = self.parts(line, step);
        let mut parts = Vec::from_iter(all_parts.iter().filter(|(topic, _)| matters(*topic)));
        if parts.is_empty() {
            parts.extend(&all_parts);
        }
        let parts = Vec::from_iter(parts.into_iter().map(|(_, part)| part.as_str()));
        let name = &self.header().nodes[step.node];
        match (parts.split_last(), step.send.len() as u64) {
            (None, 0) => format!("{name} wakes"),
            (None, sent) => format!("{name} sends {}", words::count(sent, "message", "messages")),
            (Some((only, [])), _) => format!("{name} {only}"),
            (Some((last, others)), _) => format!("{name} {}, and {last}", others.join(", ")),
        }
    }

    /// Names a message like `append #9`: by its kind, or else by the `type` in its body.
    #[must_use]
    pub fn label(&self, message: &Message) -> String {
        let sent = self.content(message);
        let kind = KINDS.iter().find(|(name, _)| Some(*name) == sent.kind);
        let type_in_body = || {
            let body = sent.body.as_ref()?.text();
            if body.len() > MAX_NAMED_BODY {
                return None;
            }
            Object::parse(body).ok()?.get::<String>("type", "").ok()?
        };
        let name = kind.map(|(_, words)| (*words).into()).or_else(type_in_body);
        let name = shorten(name.as_deref().unwrap_or("message"), 30);
        sent.id
            .map_or_else(|| name.clone(), |id| format!("{name} #{id}"))
    }

    /// Describes a message like `n1 sends append #9 to n2`.
    pub(crate) fn sending(&self, message: &Message) -> String {
        let names = &self.header().nodes;
        format!(
            "{} sends {} to {}",
            names[message.from],
            self.label(message),
            names[message.to]
        )
    }

    /// Describes a server after `line`: its role, term, log, commit index and applied index.
    #[must_use]
    pub fn state_in_words(&self, node: usize, line: usize) -> String {
        let name = &self.header().nodes[node];
        let server = self.after(node, line);
        if server.is_down {
            return format!("{name} is down");
        }
        let mut parts = Vec::from_iter(
            server
                .role
                .map(|role| format!("{} in term {}", role.name(), server.term.0)),
        );
        if server.log.last().index > Index::ZERO {
            parts.push(format!("log {}", words::ends(server.log.last())));
            parts.push(format!("commit {}", server.commit));
        }
        parts.push(format!("applied {}", server.applied));
        format!("{name}: {}", parts.join(", "))
    }

    fn parts(&self, line: usize, step: &Step) -> Vec<(Topic, String)> {
        let before = self.before(step.node, line);
        let after = self.after(step.node, line);
        let names = &self.header().nodes;

        let mut parts = Vec::from_iter(self.input(line, step).map(|part| (Topic::Input, part)));
        parts.extend(election(step, before, after, names));
        parts.extend(
            log(before, after)
                .into_iter()
                .map(|part| (Topic::Log, part)),
        );

        for (node, index) in &after.matched {
            if *node != step.node && index.0 > 0 && !before.matched.contains(&(*node, *index)) {
                parts.push((
                    Topic::Match,
                    format!("counts entry {index} as stored on {}", names[*node]),
                ));
            }
        }

        if after.commit > before.commit {
            parts.push((
                Topic::Commit,
                format!("commits {}", entries(before.commit.next(), after.commit)),
            ));
        }
        parts.extend(applied(&step.apply).map(|part| (Topic::Apply, part)));
        parts
    }

    fn input(&self, line: usize, step: &Step) -> Option<String> {
        Some(match (&step.input, self.received_in(line)) {
            (Input::Wake, _) => return None,
            (Input::Start, _) if self.before(step.node, line).is_down => "restarts".into(),
            (Input::Start, _) => "starts".into(),
            (Input::Propose(command), _) => format!("gets the command {}", shorten(command, 40)),
            (Input::Receive(_), None) => "gets a message".into(),
            (Input::Receive(_), Some(message)) => {
                let again = if message.received.first() == Some(&line) {
                    ""
                } else {
                    " again"
                };
                format!(
                    "gets {} from {}{again}",
                    self.label(message),
                    self.header().nodes[message.from]
                )
            }
        })
    }

    fn fault(&self, fault: &Fault) -> String {
        let on = Vec::from_iter(fault.on.iter().map(|node| &self.header().nodes[*node]));
        let span = |word: &str| {
            fault
                .span
                .map(|span| format!(" {word} {}", time(Instant(span.0))))
                .unwrap_or_default()
        };
        let subject = |one: &str, many: &str| {
            format!("{} {}", list(&on), if on.len() == 1 { one } else { many })
        };
        let message = match fault.id.and_then(|id| self.message(id)) {
            Some(message) => format!("{}, which", self.sending(message)),
            None => "A message".into(),
        };

        match fault.kind {
            FaultKind::Crash => subject("crashes", "crash"),
            FaultKind::Partition => format!(
                "{} cut off from the others{}",
                subject("is", "are"),
                span("for")
            ),
            FaultKind::Cut => {
                let link = Vec::from_iter(on.iter().map(|name| name.as_str())).join(" to ");
                format!("Messages from {link} are lost{}", span("for"))
            }
            FaultKind::Delay => format!("{message} is delayed"),
            FaultKind::Copy => format!("{message} is duplicated"),
            FaultKind::Flaky => {
                format!("The network loses and delays some messages{}", span("for"))
            }
            FaultKind::Clock => format!("The clock of {} jumps ahead{}", list(&on), span("by")),
            FaultKind::Heal => "The network is healed".into(),
        }
    }
}

fn election(
    step: &Step,
    before: &Server,
    after: &Server,
    names: &[String],
) -> Vec<(Topic, String)> {
    let term = after.term.0;
    let is_new_term = after.term != before.term;
    if after.is_elected_since(before) {
        return vec![(Topic::Leader, format!("leads term {term}"))];
    }

    let mut parts = Vec::new();
    if before.leads() && !after.leads() && step.input != Input::Start {
        parts.push((Topic::Leader, "steps down".into()));
    }

    let part = match after.vote {
        _ if after.term < before.term => format!("is back in term {term}"),
        _ if after.is_candidate_since(before, step.node) => {
            format!("starts an election for term {term}")
        }
        Some(vote) if is_new_term || after.vote != before.vote => {
            format!("votes for {} in term {term}", names[vote])
        }
        _ if is_new_term => format!("moves to term {term}"),
        None if before.vote.is_some() => "has no vote".into(),
        _ => return parts,
    };
    parts.push((Topic::Term, part));
    parts
}

fn log(before: &Server, after: &Server) -> Vec<String> {
    let old = &before.log;
    let new = &after.log;
    let mut parts = Vec::new();

    if new.base.index > old.base.index {
        let verb = if old.has(new.base) {
            "takes"
        } else {
            "installs"
        };
        parts.push(format!("{verb} a snapshot up to entry {}", new.base.index));
    } else if new.base.index < old.base.index {
        parts.push(format!(
            "goes back to a snapshot up to entry {}",
            new.base.index
        ));
    }

    if let Some(first) = old.first_not_in(new) {
        let verb = if before.is_down {
            "has lost"
        } else {
            "removes"
        };
        parts.push(format!("{verb} {}", entries(first, old.last().index)));
    }

    if let Some(first) = new.first_not_in(old) {
        let last = new.last();
        let term = if new.term_at(first) == Some(last.term) {
            format!(" of term {}", last.term.0)
        } else {
            String::new()
        };
        parts.push(format!("adds {}{term}", entries(first, last.index)));
    }
    parts
}

fn applied(items: &[Applied]) -> Option<String> {
    Some(match items {
        [] => return None,
        [Applied::Entry(index, one)] => format!("applies {} as entry {index}", command(one)),
        [Applied::Snapshot(index)] => format!("applies a snapshot up to entry {index}"),
        [_, .., last] if items.len() > 3 => format!(
            "applies {} entries, up to entry {}",
            items.len(),
            last.index()
        ),
        _ => format!("applies entries {}", list(items.iter().map(Applied::index))),
    })
}
