//! A whole run: its lines, each server after any line, and what became of each message.

use crate::check_list::{Check, Fields};
use crate::line::{Event, FaultKind, Header, Input, Line, Sent, Step};
use crate::read::Source;
use crate::state::Server;
use flotilla_types::Instant;
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    pub from: usize,
    pub to: usize,
    /// The line that sends it.
    pub sent: usize,
    /// The lines that receive it: several if it was copied. With none it was lost, or the trace
    /// ends before it arrives.
    pub received: Vec<usize>,
    /// The line of the fault that delays or copies it.
    pub fault: Option<usize>,
    /// Its place in the step's `send`.
    send_index: usize,
}

/// A recorded run of a Raft cluster. Lines are counted from 0, without the header.
#[derive(Clone, Debug)]
pub struct Trace {
    header: Header,
    fields: Fields,
    lines: Vec<Line>,
    /// For each server, its state after each line that concerns it. Logs are shared.
    states: Vec<Vec<(usize, Server)>>,
    initial: Server,
    messages: Vec<Message>,
    /// The index in `messages` of each message id.
    by_id: BTreeMap<u64, usize>,
    pub(crate) source: Source,
}

impl Trace {
    #[must_use]
    pub fn new(header: Header) -> Trace {
        Trace {
            states: vec![Vec::new(); header.nodes.len()],
            header,
            fields: Fields::default(),
            lines: Vec::new(),
            initial: Server::default(),
            messages: Vec::new(),
            by_id: BTreeMap::new(),
            source: Source::default(),
        }
    }

    /// Appends a line. The order of the lines is what counts, so a time that goes back becomes that
    /// of the line before. After an error, the trace is of no use.
    pub fn push(&mut self, mut line: Line) -> Result<(), String> {
        let number = self.lines.len();
        if let Some(last) = self.lines.last() {
            if matches!(last.event, Event::Failed(_)) {
                return Err("the line with `failed` must be the last".into());
            }
            line.at = line.at.max(last.at);
        }

        match &line.event {
            Event::Step(step) => self.push_step(step)?,
            Event::Fault(fault) => {
                if fault.kind == FaultKind::Crash {
                    for node in &fault.on {
                        let mut server = self.before(*node, number).clone();
                        server.is_down = true;
                        self.states[*node].push((number, server));
                    }
                }
                if let Some(id) = fault.id {
                    self.sent_earlier(id)?.fault = Some(number);
                }
            }
            Event::Failed(_) => {}
        }

        self.lines.push(line);
        Ok(())
    }

    fn push_step(&mut self, step: &Step) -> Result<(), String> {
        let number = self.lines.len();
        if let Input::Receive(Some(id)) = step.input {
            let message = self.sent_earlier(id)?;
            message.received.push(number);
            let to = message.to;
            if to != step.node {
                let names = &self.header.nodes;
                return Err(format!(
                    "message {id} was sent to {}, not to {}",
                    names[to], names[step.node]
                ));
            }
        }

        for (send_index, sent) in step.send.iter().enumerate() {
            if let Some(id) = sent.id
                && self.by_id.insert(id, self.messages.len()).is_some()
            {
                return Err(format!("two messages have the id {id}"));
            }
            self.messages.push(Message {
                from: step.node,
                to: sent.to,
                sent: number,
                received: Vec::new(),
                fault: None,
                send_index,
            });
        }

        let before = self.before(step.node, number);
        before.accepts(&step.change)?;
        let after = before.after(step);
        self.states[step.node].push((number, after));
        Ok(())
    }

    fn sent_earlier(&mut self, id: u64) -> Result<&mut Message, String> {
        match self.by_id.get(&id) {
            Some(index) => Ok(&mut self.messages[*index]),
            None => Err(format!("no earlier step sends a message with the id {id}")),
        }
    }

    /// Switches checks off.
    pub fn omit(&mut self, checks: impl IntoIterator<Item = Check>) {
        let before = self.header.without.len();
        self.header.without.extend(checks);
        if self.header.without.len() > before {
            self.source.replace_header(self.header.to_json());
        }
    }

    pub(crate) fn add_fields(&mut self, fields: Fields) {
        self.fields = self.fields.union(fields);
    }

    #[must_use]
    pub fn header(&self) -> &Header {
        &self.header
    }

    /// Returns all lines. Their times never go back.
    #[must_use]
    pub fn lines(&self) -> &[Line] {
        &self.lines
    }

    /// How many lines have happened when `time` is over.
    #[must_use]
    pub fn lines_until(&self, time: Instant) -> usize {
        self.lines.partition_point(|line| line.at <= time)
    }

    /// Returns a server's state before `line`. Pass the number of lines to get its final state.
    #[must_use]
    pub fn before(&self, node: usize, line: usize) -> &Server {
        let states = &self.states[node];
        let earlier = &states[..states.partition_point(|(state_line, _)| *state_line < line)];
        earlier.last().map_or(&self.initial, |(_, server)| server)
    }

    #[must_use]
    pub fn after(&self, node: usize, line: usize) -> &Server {
        self.before(node, line + 1)
    }

    /// Returns all messages, in the order in which they were sent.
    #[must_use]
    pub fn messages(&self) -> &[Message] {
        &self.messages
    }

    #[must_use]
    pub fn message(&self, id: u64) -> Option<&Message> {
        self.by_id.get(&id).map(|index| &self.messages[*index])
    }

    /// The message that `line` receives.
    #[must_use]
    pub fn received_in(&self, line: usize) -> Option<&Message> {
        match self.lines.get(line)?.step()?.input {
            Input::Receive(id) => self.message(id?),
            Input::Start | Input::Wake | Input::Propose(_) => None,
        }
    }

    /// The id, kind and body of one of this trace's messages.
    #[must_use]
    pub fn content(&self, message: &Message) -> &Sent {
        let step = self.lines[message.sent].step();
        &step.expect("only steps send messages").send[message.send_index]
    }

    /// Returns the optional fields that occurred in the trace's text.
    #[must_use]
    pub fn fields(&self) -> Fields {
        self.fields
    }

    /// The checks that are on. [`Check::lacks`] says what the others need.
    #[must_use]
    pub fn checks(&self) -> Vec<Check> {
        let can_run = |check: Check| !check.needs_runner() && check.lacks(self.fields).count() == 0;
        // A trace with a plan is from `test-raft`, which lists in `without` all checks that were
        // off. For any other trace, the fields that occur decide which checks can run.
        let is_on = |check: &Check| {
            !self.header.without.contains(check) && (self.header.plan.is_some() || can_run(*check))
        };
        Check::ALL.into_iter().filter(is_on).collect()
    }
}
