//! The leader's side of the exchange of statuses: it hands the members' reports to the parts, and
//! proposes the entries that those need.

use super::Replica;
use crate::consistency_check::history_proof::claims::Ruling;
use crate::io::Effects;
use crate::io::event::Event;
use crate::status::encoding::{Addition, Assurances, Report};
use crate::status::replicated_settings::restarts_to_record;
use crate::time::Source;
use flotilla_cache::Command;
use flotilla_raft::EventLevel;
use flotilla_types::{Instant, NodeId};

impl Replica {
    pub(super) fn on_report(
        &mut self,
        now: Instant,
        from: NodeId,
        report: Report,
        added: Option<(Addition, Assurances)>,
        out: &mut Effects,
    ) {
        self.eviction.hear(&self.shared, now, report.reads);
        if let Some(digest) = report.digest {
            self.consistency.hear_results(from, digest);
        }

        let mut handler = self.status_handler();
        if let Some(answer) = report.answer {
            handler.on_answer(now, from, answer);
        }
        if let Some((addition, assurances)) = added {
            let ruling = handler.on_addition(now, from, &addition, &assurances, out);
            if let Some(Ruling::Refuted(claim)) = ruling {
                self.telemetry.note_conflict(now, from, claim.applied);
            }
        }
    }

    /// Does the leader's part at the end of a step.
    pub(super) fn lead_status(&mut self, now: Instant, out: &mut Effects) {
        self.status_handler().advance_level(now, out);

        // The leader knows the time only while a majority answers.
        if !self.status.may_know_time(&self.shared, now) {
            self.time.lose_majority();
        } else if !self.time.is_known() {
            self.time.count_downtime(&self.shared, now);
            self.learn_time(Source::Majority, self.shared.raft.commit());
            self.status.make_round_due(now);
        }

        self.status_handler().begin_round_if_due(now, out);
        if !self.time.is_known() {
            return;
        }

        self.propose_for_answers(now, out);
        for request in self.status.take_held() {
            self.on_request(now, request, out);
        }
        self.status_handler().judge_digests(now, out);
    }

    /// Proposes what the answers call for, once the last such entry is applied.
    fn propose_for_answers(&mut self, now: Instant, out: &mut Effects) {
        if !self.status.awaits_own_entry(&self.shared) && self.status.take_news() {
            if let Some(restarted) = restarts_to_record(&self.shared, &self.status) {
                self.propose_own(now, Command::Restarted(Box::new(restarted)));
            }
            if let Some(ahead) = self.time.compare_calendars(&self.shared, now, out) {
                self.propose_own(now, ahead);
            }
            if !self.status.awaits_own_entry(&self.shared)
                && let Some(why) = self.consistency.reason_to_compare(&self.shared, now)
                && self.propose_own(now, Command::Compare)
            {
                out.events.push(Event::ComparisonBegan { why });
            }
        }

        if !self.status.awaits_own_entry(&self.shared)
            && let Some(chosen) = self.eviction.new_parameters(&self.shared)
        {
            self.propose_own(now, Command::SetParameters(chosen));
        }
    }

    /// Proposes an entry for the leader's buffered reads, if a flush is due. Only one is in flight
    /// at a time, and it waits whenever a client's write would.
    pub(super) fn flush_reads_if_due(&mut self, now: Instant, out: &mut Effects) {
        let shared = &self.shared;
        let is_due = self.eviction.is_flush_due(shared, now)
            && !shared.has_stopped()
            && !self.consistency.has_diverged()
            && shared.raft.handing_over_to().is_none()
            && !self.status.awaits_own_entry(shared)
            && self.time.is_known()
            && !self.snapshots.holds_back_writes(shared);
        if !is_due {
            return;
        }

        let buffered = self.eviction.buffered_reads();
        let is_proposed = self.propose_own(now, Command::Advance);
        if is_proposed && self.shared.event_level() == EventLevel::All {
            out.events.push(Event::ReadsFlushed {
                index: self.status.proposed(),
                keys: (buffered - self.eviction.buffered_reads()) as u64,
            });
        }
    }

    /// Proposes an entry on the leader's own behalf. Returns false if consensus refuses it. The
    /// next round then finds the same reason again.
    pub(super) fn propose_own(&mut self, now: Instant, command: Command) -> bool {
        self.propose_entry(now, command)
            .map(|position| self.status.note_proposed(position.index))
            .is_ok()
    }
}
