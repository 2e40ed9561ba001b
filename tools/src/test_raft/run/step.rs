//! One step of a `test-raft` run: gives a server an input, checks its answer, and sends its
//! messages. Notes are the other lines that the program prints.

use super::{Event, InFlight, Running, Stop};
use crate::test_raft::convergence::End;
use crate::test_raft::plan::rng_for;
use crate::test_raft::process::{SECONDS_FOR_START, SECONDS_FOR_STEP, Silence, says_done};
use anyhow::anyhow;
use flotilla_core::trace::{
    self as trace, Answer, EXITS, HANGS, Input, Json, NEVER_STOPS, Sent, Step, Verdict, shorten,
};
use flotilla_core::types::{Index, Instant, Term};
use serde_json::json;

/// The most steps of a run, not counting idle ticks, and also the most messages.
const MAX_STEPS: u64 = 50_000;
const MAX_MESSAGE_BYTES: usize = 256 << 20;
/// The most bytes of notes in a run. Beyond that, the oldest notes are dropped.
const MAX_NOTE_BYTES: usize = 8 << 20;
/// Once a trace has this many lines, idle ticks are left out even if they have notes.
const MAX_LINES_WITH_IDLE_TICKS: usize = 40_000;

pub(super) enum Request {
    Start,
    Wake,
    Receive(InFlight),
    Propose(String),
}

/// How much of its limits a run has used.
#[derive(Default)]
pub(super) struct Budget {
    steps: u64,
    messages: u64,
    message_bytes: usize,
    note_bytes: usize,
    /// The lines before this one have lost their notes.
    first_with_notes: usize,
}

impl Running<'_, '_> {
    pub(super) fn step(&mut self, node: usize, request: Request) -> Result<(), Stop> {
        let text = self.input_line(node, &request);
        let (input, origin, seconds) = match request {
            Request::Start => (Input::Start, None, SECONDS_FOR_START),
            Request::Wake => (Input::Wake, None, SECONDS_FOR_STEP),
            Request::Receive(message) => (
                Input::Receive(Some(message.id)),
                Some((message.from, message.sent)),
                SECONDS_FOR_STEP,
            ),
            Request::Propose(command) => (Input::Propose(command.into()), None, SECONDS_FOR_STEP),
        };

        let name = self.names[node].clone();
        let shown = || shorten(text.trim_end(), 300);
        let unusable = |reason: String| {
            anyhow!(
                "can't use an answer of {name}: {reason}\n  input:  {}",
                shown()
            )
        };
        let reply = self.cluster.ask(node, &text, seconds, &self.names);
        let reply = reply.map_err(|error| unusable(error.to_string()))?;

        let mut step = Step {
            node,
            input,
            send: Vec::new(),
            apply: Vec::new(),
            change: trace::Change::default(),
            notes: reply.notes,
        };
        let mut answer = match reply.answer {
            Ok(answer) => answer,
            Err(silence) => {
                let (failed, reason) = explain(silence, seconds, &step.notes);
                let says = format!("{name} {reason} Its input was {}", shown());
                self.record(trace::Event::Step(step))?;
                return Err(self.fail(failed, node, says));
            }
        };

        let before = self.checker.servers()[node].clone();
        before.accepts(&answer.change).map_err(unusable)?;
        self.update_from_answer(&step, &mut answer);
        self.seen.warnings.add_at(
            format_args!("the answer of {name} to `{}`", step.input.name()),
            &answer.warnings,
        );
        step.change = if step.input == Input::Start {
            answer.change
        } else {
            before.news(answer.change)
        };
        step.apply = answer.apply;

        let mut send = Vec::new();
        for (mut sent, body) in answer.send {
            self.budget.messages += 1;
            let bytes = |body: &Option<Json>| body.as_ref().map_or(0, |body| body.text().len());
            self.budget.message_bytes += bytes(&body).max(bytes(&sent.body));
            sent.id = Some(self.budget.messages);
            // The receiver gets the real body. The trace keeps the one for display.
            send.push(Sent { body, ..sent });
            step.send.push(sent);
        }

        if step.is_idle() && (step.notes.is_empty() || self.lines.len() > MAX_LINES_WITH_IDLE_TICKS)
        {
            return Ok(());
        }

        let line = self.lines.len();
        self.record(trace::Event::Step(step))?;
        let step = self.lines[line].step().expect("it was just recorded");
        let end =
            self.convergence
                .step(self.now, step, origin, self.checker.servers(), &self.names);
        self.budget.steps += u64::from(!step.is_idle());
        self.budget.note_bytes += step.notes.iter().map(String::len).sum::<usize>();
        self.seen
            .coverage
            .note(step, &before, &self.checker.servers()[node]);
        if let Some(end) = end {
            return Err(self.end(end));
        }

        self.check_budget(node)?;
        self.trigger(node, &before)?;
        self.send(node, send)
    }

    fn input_line(&self, node: usize, request: &Request) -> String {
        let now = self.now + self.hosts[node].clock_ahead;
        let random = rng_for(self.plan.seed, &[self.now, node as u64]).below(1_000_000);
        let or_null = |json: &Option<Json>| json.as_ref().map_or("null", Json::text).to_owned();

        let (name, rest) = match request {
            Request::Start => {
                let stored = or_null(&self.hosts[node].stored);
                let name = json!(self.names[node]);
                let names = json!(self.names);
                let dir = json!(self.cluster.dir(node).to_string_lossy());
                (
                    "start",
                    format!(r#","node":{name},"nodes":{names},"stored":{stored},"folder":{dir}"#),
                )
            }
            Request::Wake => ("wake", String::new()),
            Request::Receive(message) => {
                let from = &self.names[message.from];
                let body = or_null(&message.body);
                ("receive", format!(r#","from":"{from}","body":{body}"#))
            }
            Request::Propose(command) => ("propose", format!(r#","command":"{command}""#)),
        };

        format!("{{\"do\":\"{name}\",\"now\":{now},\"random\":0.{random:06}{rest}}}\n")
    }

    /// Takes from an answer what is not part of the trace.
    fn update_from_answer(&mut self, step: &Step, answer: &mut Answer) {
        let node = step.node;
        let traits = &mut self.traits;
        traits.has_answered = true;
        traits.fields = traits.fields.union(answer.fields);
        traits.stores |= answer.store.is_some();

        if step.input == Input::Start {
            let trace::Change { log, commit, .. } = &answer.change;
            let first = log.as_ref().and_then(|log| log.first());
            traits.has_entry_zero = first.is_some_and(|entry| entry.term == Term::ZERO)
                && commit.is_none_or(|commit| commit == Index::ZERO);
            traits.network = answer.network.unwrap_or_default();
            self.advice = answer.advice.take().unwrap_or_default();
            self.cluster
                .set_reusable(node, answer.reusable.unwrap_or(false));
        }
        for (field, differs) in [
            (
                "network",
                answer
                    .network
                    .is_some_and(|network| network != traits.network),
            ),
            (
                "reusable",
                answer.reusable == Some(!self.cluster.is_reusable(node)),
            ),
            ("advice", answer.advice.is_some()),
        ] {
            if differs {
                answer
                    .warnings
                    .warn(format!("`{field}` has an effect only at `start`"));
            }
        }

        let host = &mut self.hosts[node];
        let is_past = |wake: Instant| wake.0 / 1_000 < self.now + host.clock_ahead;
        traits.past_wakes +=
            u64::from(step.input == Input::Wake && answer.wake.is_some_and(is_past));
        if answer.store.is_some() {
            host.stored.clone_from(&answer.store);
        }

        // A server that asks for no `wake` gets one anyway, a tick, every 5 to 25 ms. The inverted
        // seed keeps this draw independent of the input's `random`.
        let tick = || self.now + rng_for(!self.plan.seed, &[self.now, node as u64]).between(5, 25);
        host.wake = Some(match (answer.wake, host.wake) {
            (Some(wake), _) => wake
                .0
                .div_ceil(1_000)
                .saturating_sub(host.clock_ahead)
                .max(self.now + 1),
            // Keep the pending tick, or a steady flow of messages would postpone it for ever.
            (None, Some(due)) if !host.has_timer && step.input != Input::Wake => due,
            (None, _) => tick(),
        });
        host.has_timer = answer.wake.is_some();
    }

    fn send(&mut self, from: usize, messages: Vec<Sent>) -> Result<(), Stop> {
        for (index, Sent { id, to, body, .. }) in messages.into_iter().enumerate() {
            let route = self.network.route((from, to), self.now, index);
            if let Some(kind) = route.fault {
                self.record_fault(kind, vec![from, to], None, id)?;
            }
            let message = InFlight {
                id: id.expect("it was numbered"),
                from,
                to,
                sent: self.now,
                body,
            };
            for arrival in route.arrivals {
                self.schedule(
                    arrival.at,
                    Event::Arrival(message.clone(), arrival.or_after),
                );
            }
        }
        Ok(())
    }

    fn check_budget(&mut self, node: usize) -> Result<(), Stop> {
        let budget = &mut self.budget;
        while budget.note_bytes > MAX_NOTE_BYTES {
            if let trace::Event::Step(step) = &mut self.lines[budget.first_with_notes].event {
                budget.note_bytes -= std::mem::take(&mut step.notes)
                    .iter()
                    .map(String::len)
                    .sum::<usize>();
            }
            budget.first_with_notes += 1;
        }

        let reason = if budget.steps.max(budget.messages) > MAX_STEPS {
            format!("{MAX_STEPS} steps or messages")
        } else if budget.message_bytes > MAX_MESSAGE_BYTES {
            format!("{} MiB of messages", MAX_MESSAGE_BYTES >> 20)
        } else {
            return Ok(());
        };
        let says = format!(
            "the run has more than {reason} after {} ms. Does each message cause another, or does a loop send without a pause?",
            self.now
        );
        Err(self.fail(NEVER_STOPS, node, says))
    }

    fn fail(&mut self, failed: &str, node: usize, says: String) -> Stop {
        self.end(End::Failed(Verdict {
            failed: failed.into(),
            node: Some(node),
            says: Some(says),
        }))
    }
}

/// The verdict's name, and what the server did.
fn explain(silence: Silence, seconds: u32, notes: &[String]) -> (&'static str, String) {
    match silence {
        Silence::Exited(Some(status)) => match status.code() {
            Some(code) => (EXITS, format!("ends with exit code {code}.")),
            None => (EXITS, format!("ends with {status}.")),
        },
        Silence::Exited(None) => (EXITS, "closes its output.".into()),
        Silence::Hung => (HANGS, why_no_answer(seconds, notes)),
        Silence::SaysItHangs(cause) => (HANGS, format!("can't end its step. {cause}")),
        Silence::TooMuchOutput => (
            NEVER_STOPS,
            "prints more than 1 MiB in one step. Does a loop poll without sleeping? Time stands still during a step.".into(),
        ),
    }
}

fn why_no_answer(seconds: u32, notes: &[String]) -> String {
    const FORM: &str =
        "An answer is one line of JSON with nothing before it, and has \"done\":true.";
    let Some(attempt) = notes.iter().rfind(|note| says_done(note)) else {
        return format!("gives no answer in {seconds} s. Is the output flushed? {FORM}");
    };
    let mistake = match attempt.trim_start().find('{') {
        None => "its JSON takes several lines",
        Some(0) => "what it prints lacks \"done\":true",
        Some(_) => "it prints text before the JSON",
    };
    format!(
        "gives no answer in {SECONDS_FOR_STEP} s: {mistake}. {FORM} If that was only a log, is the output flushed?"
    )
}
