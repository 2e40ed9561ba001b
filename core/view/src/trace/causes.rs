//! Finds the messages, timers and faults that lead to a line in a trace of a user's own Raft. Why
//! the program acted on them is not known.

use super::run::Run;
use flotilla_frame::model::{CauseView, ReasonKind, ReasonView, WhyView};
use flotilla_trace::{Event, Input, time};
use flotilla_types::Instant;
use std::collections::BTreeMap;

/// Follows the causes of a line backward, newest first, up to `max_causes` of them.
pub(super) fn why(run: &Run, line: usize, max_causes: usize) -> WhyView {
    let direct = reasons(run, line);
    // The steps still to visit, each with its links to later steps. A step's number is its line
    // plus 1.
    let mut pending: BTreeMap<u64, Vec<ReasonView>> = BTreeMap::new();
    let mut causes = Vec::new();
    let mut newest = direct.clone();
    loop {
        for reason in newest {
            pending.entry(reason.cause).or_default().push(reason);
        }
        if causes.len() >= max_causes {
            break;
        }
        let Some((step, leads_to)) = pending.pop_last() else {
            break;
        };

        let cause = step as usize - 1;
        newest = reasons(run, cause);
        causes.push(CauseView {
            step,
            time: run.time(cause),
            short: run.trace.caption(cause),
            leads_to,
            events: vec![run.event(cause)],
            origin: None,
        });
    }

    WhyView {
        marked: Vec::new(),
        event: run.event(line),
        commit: None,
        origin: None,
        reasons: direct,
        causes,
        more: !pending.is_empty(),
    }
}

/// Returns the links from a line to its direct causes.
fn reasons(run: &Run, line: usize) -> Vec<ReasonView> {
    let trace = &run.trace;
    let lines = run.trace.lines();
    let lane = |line| run.server(line).map_or("", |node| &run.names()[node]);
    let since = |cause: usize| time(Instant(lines[line].at.0 - lines[cause].at.0));
    let reason = |cause: usize, kind, sentence| ReasonView {
        cause: cause as u64 + 1,
        since: run.time(cause),
        from: lane(cause).into(),
        effect: line as u64 + 1,
        until: run.time(line),
        to: lane(line).into(),
        kind,
        message: None,
        sentence,
    };
    let last_of = |node: usize| (0..line).rfind(|earlier| run.servers(*earlier).contains(&node));

    let step = match &lines[line].event {
        Event::Step(step) => step,
        Event::Fault(_) => return Vec::new(),
        Event::Failed(verdict) => {
            let last = verdict.node.and_then(last_of);
            let sentence = || "This is its last step before the verdict.".to_string();
            return Vec::from_iter(
                last.map(|cause| reason(cause, ReasonKind::Silence, sentence())),
            );
        }
    };

    let name = lane(line);
    if let Some(message) = trace.received_in(line) {
        let label = trace.label(message);
        let after = since(message.sent);
        let arrives = format!("{name} gets {label} after {after}.");
        let fault = message.fault.filter(|fault| *fault < line);
        let fault = fault.map(|cause| reason(cause, ReasonKind::Waiting, arrives.clone()));
        let sent = reason(message.sent, ReasonKind::Message, arrives);
        return [sent].into_iter().chain(fault).collect();
    }

    let (kind, verb) = match step.input {
        _ if trace.before(step.node, line).is_down => (ReasonKind::Restart, "restarts"),
        Input::Wake => (ReasonKind::Timer, "wakes"),
        Input::Start | Input::Receive(_) | Input::Propose(_) => return Vec::new(),
    };
    let sentence = |cause| format!("{name} {verb} {} later.", since(cause));
    Vec::from_iter(last_of(step.node).map(|cause| reason(cause, kind, sentence(cause))))
}
