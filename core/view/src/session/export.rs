//! The event log for other programs: a line of JSON for each event.

use flotilla_analysis::causes;
use flotilla_frame::events::views;
use flotilla_frame::model::{ExportView, MessageKind, Rule, Weight};
use flotilla_frame::observer::RunObserver;
use flotilla_frame::observer::causal_link::SentMessage;
use flotilla_sim::{MessageId, SimEventKind, Timeline};
use flotilla_types::SmallSet;
use serde::Serialize;

/// The number of events after which a part of the export ends. Its last step is always complete.
const MAX_EVENTS: usize = 20_000;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Line<'a> {
    /// The event's number: its step times 1000, plus its index in the step.
    id: u64,
    step: u64,
    /// Simulated time.
    time_us: u64,
    /// `n1`, `c1`, `model` or `world`.
    place: &'a str,
    /// The event's type, for example `leader`.
    kind: &'a str,
    weight: Weight,
    caption: &'a str,
    /// Why it happened; absent if the caption says it all.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rule: Option<&'a Rule>,
    /// The message that was sent, arrived or was lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<MessageLine>,
    /// The earlier steps without which it would not have happened.
    causes: SmallSet<u64>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct MessageLine {
    id: u64,
    from: String,
    to: String,
    kind: MessageKind,
    sent_us: u64,
}

impl From<&SentMessage> for MessageLine {
    fn from(flight: &SentMessage) -> MessageLine {
        MessageLine {
            id: flight.id.0,
            from: flight.from.to_string(),
            to: flight.to.to_string(),
            kind: flight.kind,
            sent_us: flight.sent_at.0,
        }
    }
}

/// Exports the events after step `after`, up to step `upto` or until one part is full.
pub(crate) fn json_lines(
    timeline: &Timeline<RunObserver>,
    (after, upto): (u64, u64),
) -> ExportView {
    let upto = upto.min(timeline.head_step());
    let mut text = String::new();
    let mut events = 0;
    let mut last = after;
    let mut replay = timeline.replay_from(after);

    while events < MAX_EVENTS
        && let Some(step) = replay.next(timeline, upto)
    {
        let observer = replay.observer();
        let links = causes::links(timeline, observer, &step);
        for (index, event) in views(&step).enumerate() {
            // The causes of the step's earlier events count as causes of this event too.
            let led_to = links.iter();
            let led_to = led_to.filter(|link| link.event.is_none_or(|about| about <= index));
            let line = Line {
                id: event.id,
                step: event.step,
                time_us: event.time,
                place: &event.place,
                kind: &event.kind,
                weight: event.weight,
                caption: &event.caption,
                reason: event.reason.as_deref(),
                rule: event.rule.as_ref(),
                message: step
                    .events
                    .get(index)
                    .and_then(|event| message_of(&event.kind))
                    .and_then(|message| observer.open_causes.message(message))
                    .map(MessageLine::from),
                causes: led_to.map(|link| link.step).collect(),
            };
            let json = serde_json::to_string(&line).expect("texts and numbers are JSON");
            text.push_str(&json);
            text.push('\n');
        }
        events += step.events.len();
        last = step.number;
    }

    let next = (last < upto).then_some(last);
    ExportView { text, next }
}

fn message_of(what: &SimEventKind) -> Option<MessageId> {
    match what {
        SimEventKind::Sent { message, .. }
        | SimEventKind::Delivered { message, .. }
        | SimEventKind::MessageLost { message, .. }
        | SimEventKind::MessageDelayed { message, .. }
        | SimEventKind::MessageQueued { message, .. }
        | SimEventKind::HeartbeatOvertakes { message }
        | SimEventKind::MessageDeliveredNow { message, .. } => Some(*message),
        SimEventKind::InputQueued { message, .. } => *message,
        SimEventKind::MessageDuplicated { copy, .. } => Some(*copy),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::{MAX_EVENTS, json_lines};
    use flotilla_frame::observer::RunObserver;
    use flotilla_sim::{Scenario, SimEvent, SimEventKind, Timeline};
    use flotilla_types::{Instant, with_header};
    use std::collections::BTreeSet;

    const SCENARIO: &str = with_header!(
        r#"name = "export"
        seed = 11
        end = "700ms"
        nodes = 3
        actions = [
          { at = "300ms", do = "put", client = 1, key = "fruit", value = "{pear}\n" },
          { at = "500ms", do = "crash", node = 2 },
        ]
        [network]
        loss_ppm = 30000
        duplication_ppm = 30000
    "#
    );

    fn run() -> (Timeline<RunObserver>, Vec<SimEvent>) {
        let scenario = Scenario::parse(SCENARIO).expect("well-formed");
        let mut timeline = Timeline::new(scenario, RunObserver::default());
        let mut sim_events = Vec::new();
        timeline.run_until(Instant(700_000), u64::MAX, &mut |_, step| {
            sim_events.extend(step.events.iter().cloned());
        });
        (timeline, sim_events)
    }

    #[test]
    fn every_event_is_a_line_with_its_message_and_its_causes() {
        let (timeline, sim_events) = run();
        let exported = json_lines(&timeline, (0, u64::MAX));
        let lines: Vec<serde_json::Value> = exported
            .text
            .lines()
            .map(|line| serde_json::from_str(line).expect("JSON"))
            .collect();

        assert_eq!(lines.len(), sim_events.len());
        for (line, sim_event) in lines.iter().zip(&sim_events) {
            assert_eq!(line["place"], sim_event.place.to_string());
            let step = line["step"].as_u64().expect("a number");
            assert_eq!(line["id"].as_u64().map(|id| id / 1_000), Some(step));
            if let SimEventKind::Delivered {
                message, sent_step, ..
            } = sim_event.kind
            {
                assert_eq!(line["message"]["id"], message.0);
                assert_eq!(line["message"]["to"], line["place"]);
                let causes = line["causes"].as_array().expect("a list");
                assert!(causes.contains(&sent_step.into()), "{line}");
            }
            if let SimEventKind::Sent { message, .. } = sim_event.kind {
                assert_eq!(line["message"]["id"], message.0);
            }
        }

        let leader = lines.iter().find(|line| line["kind"] == "leader");
        let leader = leader.expect("one is elected");
        assert_eq!(leader["rule"]["source"], "Raft paper, section 5.2");
        assert_eq!(leader["weight"], "story");
        let crashed = lines.iter().find(|line| line["kind"] == "crashed");
        let crashed = crashed.expect("it did");
        assert_eq!(crashed["timeUs"], 500_000);
        assert_eq!(crashed["causes"], serde_json::json!([]));
    }

    #[test]
    fn a_long_trace_comes_in_parts_that_fit_together() {
        let scenario = with_header!("name = \"x\"\nend = \"200s\"\nnodes = 5\n");
        let scenario = Scenario::parse(scenario).expect("well-formed");
        let mut timeline = Timeline::new(scenario, RunObserver::default());
        timeline.run_until(Instant(180_000_000), u64::MAX, &mut |_, _| {});

        let mut parts = vec![json_lines(&timeline, (0, u64::MAX))];
        while let Some(next) = parts.last().expect("one at least").next {
            parts.push(json_lines(&timeline, (next, u64::MAX)));
        }
        assert!(parts.len() > 1, "{} steps", timeline.head_step());

        let mut steps = Vec::new();
        for part in &parts {
            assert!(part.text.lines().count() < MAX_EVENTS + 1_000);
            for line in part.text.lines() {
                let line: serde_json::Value = serde_json::from_str(line).expect("JSON");
                steps.push(line["step"].as_u64().expect("a number"));
            }
        }
        assert!(steps.is_sorted());

        let explanation: BTreeSet<u64> = steps.into_iter().collect();
        let mut happened = BTreeSet::new();
        timeline.replay(0, u64::MAX, &mut |_, step| {
            if !step.events.is_empty() {
                happened.insert(step.number);
            }
        });
        assert_eq!(explanation, happened);
    }
}
