//! The session's methods for the cause of a reply, of a key's state and of a failed check.

#[cfg(test)]
mod tests;

use super::Session;
use super::checks::contradictions;
use flotilla_analysis::causes::data::{Reply, Run, Verdict};
use flotilla_analysis::incidents::counted;
use flotilla_check::{Contradiction, Outcome, Violation};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::commands::{Record, What};
use flotilla_frame::events::{event_id, event_step, split_event_id};
use flotilla_frame::explain::user_text::unmark;
use flotilla_frame::model::{Diagnosis, Finding, FindingGroup, KeyName};
use flotilla_replica::ClientId;
use flotilla_sim::{Place, SimEventKind, Traffic};
use flotilla_types::SmallSet;

/// The most wrong replies that a summary explains.
const MAX_EXPLAINED: usize = 20;
/// Explaining a reply replays the steps since a checkpoint a few times, and old checkpoints are far
/// apart. So a summary stops once these distances add up to this many steps.
const MAX_REPLAYED: u64 = 40_000;

impl Session {
    /// Follows the data behind an event that is a reply, or in whose step a check fails. Returns
    /// `None` for other events.
    #[must_use]
    pub fn diagnosis(&self, event: u64) -> Option<Diagnosis> {
        let step = event_step(event);
        let failed = Vec::from_iter(self.log.checks.failed_in(step));
        let replies = Vec::from_iter(self.replies_in(step));

        let is_wrong = |reply: &&Reply<'_>| matches!(reply.verdict, Verdict::Contradicted(_));
        let asked = replies.iter().find(|reply| reply.event == event);
        let asked = asked.or_else(|| {
            let receiver = (!replies.is_empty()).then(|| self.reply_receiver(event))??;
            replies.iter().rfind(|reply| reply.client == receiver)
        });
        let reply = match (asked, failed.is_empty()) {
            (None, false) => replies.iter().find(is_wrong).or(replies.first()),
            _ => asked,
        };
        match reply {
            Some(reply) => self.run().of_reply(reply, &failed),
            None => self.run().of_failure(&failed),
        }
    }

    /// Returns the client at which a reply arrives in this event, as a message or on a connection.
    fn reply_receiver(&self, event: u64) -> Option<ClientId> {
        let (number, position) = split_event_id(event)?;
        let mut receiver = None;
        self.timeline
            .replay(number.checked_sub(1)?, number, &mut |_, step| {
                let event = step.events.get(position);
                receiver = event.and_then(|event| match (event.place, &event.kind) {
                    (Place::Client(client), SimEventKind::Delivered { .. }) => Some(client),
                    (_, SimEventKind::Connection(own)) => {
                        matches!(own.traffic, Traffic::Reply(_)).then_some(own.client)
                    }
                    _ => None,
                });
            });
        receiver
    }

    /// Explains the state of a key just after `step`. Returns `None` if no server runs then.
    #[must_use]
    pub fn key_diagnosis(&self, key: &KeyName, step: u64) -> Option<Diagnosis> {
        self.run().of_key(&Key::named(key), step)
    }

    /// Lists the wrong replies and the failed checks of all that was played.
    pub(super) fn findings(&mut self) -> Vec<FindingGroup> {
        let mut known = std::mem::take(&mut self.log.diagnoses);
        let checker = self.log.checks.latest();

        let contradictions = contradictions(checker);
        let mut replayed = 0;
        let replies = contradictions.iter().take(MAX_EXPLAINED);
        let replies = replies.take_while(|(step, _)| {
            let is_affordable = replayed < MAX_REPLAYED;
            replayed += step - self.timeline.checkpoint_before(*step);
            is_affordable
        });
        let replies = replies.filter_map(|(step, contradiction)| {
            let mut records = self.records_until(*step).iter().rev();
            let record = records.find(|record| is_wrong_reply(record, *step, contradiction))?;
            let reply = self.reply(record)?;
            let diagnose = || self.run().of_reply(&reply, &[]);
            let diagnosis = known.get_or_insert_with((reply.event, None), diagnose);

            let mut diagnosis = diagnosis.clone()?;
            let mut title = reply.title();
            diagnosis.marked.extend(unmark([&mut title]));
            Some(Finding {
                event: reply.event,
                time: record.time.0,
                title,
                diagnosis,
            })
        });
        let replies = Vec::from_iter(replies);

        let mut seen = SmallSet::new();
        let first_failures = checker.violations().iter();
        let first_failures = first_failures.filter(|violation| seen.insert(violation.check));
        let checks = first_failures.filter_map(|violation| {
            let event = event_id(violation.step, 0);
            let name = violation.check.name();
            let diagnose = || self.failure_diagnosis(violation);
            let diagnosis = known.get_or_insert_with((event, Some(name)), diagnose);
            Some(Finding {
                event,
                time: violation.time.0,
                title: name.into(),
                diagnosis: diagnosis.clone()?,
            })
        });
        let checks = Vec::from_iter(checks);

        // The checker keeps only the first failures of a run.
        let at_least = if checker.is_full() { "At least " } else { "" };
        let wrong = counted(contradictions.len(), "wrong reply", "wrong replies");
        let mut groups = vec![
            FindingGroup {
                title: format!("{at_least}{wrong}"),
                more: contradictions.len() - replies.len(),
                findings: replies,
            },
            FindingGroup {
                title: counted(checks.len(), "failed check", "failed checks"),
                more: 0,
                findings: checks,
            },
        ];
        groups.retain(|group| !group.findings.is_empty());
        self.log.diagnoses = known;
        groups
    }

    fn failure_diagnosis(&self, violation: &Violation) -> Option<Diagnosis> {
        let replies = self.replies_in(violation.step);
        match replies.min_by_key(|reply| !matches!(reply.verdict, Verdict::Contradicted(_))) {
            Some(reply) => self.run().of_reply(&reply, &[violation]),
            None => self.run().of_failure(&[violation]),
        }
    }

    fn run(&self) -> Run<'_> {
        Run {
            timeline: &self.timeline,
            log: &self.log.command_log,
            hides_deviations: self.hides_rules(),
        }
    }

    fn records_until(&self, step: u64) -> &[Record] {
        let records = &self.log.command_log.records;
        &records[..records.partition_point(|record| record.step() <= step)]
    }

    fn replies_in(&self, step: u64) -> impl Iterator<Item = Reply<'_>> {
        let earlier = self.records_until(step.saturating_sub(1)).len();
        let records = self.records_until(step)[earlier..].iter();
        records.filter_map(|record| self.reply(record))
    }

    /// Adds the checks' verdict to the record of a reply.
    fn reply<'a>(&'a self, record: &'a Record) -> Option<Reply<'a>> {
        let What::Answered(client, answered) = &record.what else {
            return None;
        };
        let checks = &self.log.checks;
        let mut all = contradictions(checks.latest()).into_iter();
        let verdict = match all.find(|(step, found)| is_wrong_reply(record, *step, found)) {
            Some((_, contradiction)) => Verdict::Contradicted(contradiction),
            None if checks.confirms_replies(record.step()) => Verdict::Confirmed,
            None => Verdict::Unchecked,
        };
        Some(Reply {
            event: record.event,
            client: *client,
            answered,
            verdict,
        })
    }
}

/// Tells whether a record is the reply that a contradiction, found in `step`, calls wrong.
fn is_wrong_reply(record: &Record, step: u64, contradiction: &Contradiction) -> bool {
    let (What::Answered(client, reply), Some(call)) = (&record.what, &contradiction.wrong) else {
        return false;
    };
    let is_its_reply = match &call.outcome {
        Outcome::Answered { answered, .. } => answered == reply,
        // The check of Redis commands judges a reply in the step in which it arrives.
        Outcome::Open | Outcome::Unknown => {
            record.step() == step
                && call.began.time == reply.invoked_at
                && call.operation == reply.operation
        }
    };
    call.client == *client && is_its_reply
}
