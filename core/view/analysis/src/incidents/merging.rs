//! Merges faults with one cause into one incident, and groups the incidents whose cause repeats, so
//! that the summary shows them on one card.

use super::Summary;
use super::faults::{Fault, Kind};
use super::incident::{AFTERMATH, Incident};
use flotilla_types::{Duration, Instant};

/// The size in bytes from which a command or a reply can delay a server.
const LARGE: u64 = 1 << 20;
/// The size in bytes from which a command or a reply can fill a link.
const LARGE_FOR_LINK: u64 = 16 << 10;
/// A large command does not explain more time than it needs at 5 MB/s.
const BYTES_PER_MICROSECOND: u64 = 5;

impl Summary {
    pub(super) fn merged(&self, mut faults: Vec<Fault>) -> Vec<Incident> {
        let commands = self.commands.all.iter().enumerate();
        let large = commands.filter(|(_, command)| {
            command.exec.is_none() && command.largest_size() >= LARGE_FOR_LINK
        });
        let mut incidents =
            Vec::from_iter(large.filter_map(|(id, _)| self.large_command(id, &mut faults)));
        add_links_to_catch_ups(&mut faults, self.now);
        incidents.extend(merge_simultaneous(faults, self.now));
        incidents
    }

    /// Makes an incident of a large command, and moves the stalls, slow syncs and full links that
    /// follow it there from `faults`.
    fn large_command(&self, id: usize, faults: &mut Vec<Fault>) -> Option<Incident> {
        let command = &self.commands.all[id];
        let sent = command.sent;
        let size = command.largest_size();
        let budget = Duration(size / BYTES_PER_MICROSECOND);
        let ended = sent + command.took(self.now);
        let mut until = ended.min(sent + budget);
        let mut incident = Incident::of(Fault {
            suspects: vec![id],
            ..Fault::new(Kind::LargeCommand, None, sent)
        });

        let is_effect = |fault: &Fault, until: Instant| {
            let end = fault.until.unwrap_or(self.now);
            let is_script = |id: &usize| self.commands.all[*id].script.is_some();
            let fits = match fault.kind {
                Kind::LongStep
                    if fault
                        .suspects
                        .iter()
                        .any(|suspect| *suspect != id && is_script(suspect)) =>
                {
                    false
                }
                Kind::LongStep | Kind::StoodStill | Kind::SlowDisk => {
                    size >= LARGE && end.since(fault.from.min(sent)) <= budget
                }
                Kind::FullLink => {
                    (sent..=ended).contains(&fault.from)
                        && fault
                            .transfer
                            .is_some_and(|transfer| (size..2 * size).contains(&transfer.bytes))
                }
                _ => false,
            };
            fits && sent <= end && fault.from <= until + AFTERMATH
        };

        while let Some(at) = faults.iter().position(|fault| is_effect(fault, until)) {
            let fault = faults.remove(at);
            until = until.max(fault.until.unwrap_or(self.now));
            incident.fault.transfer = incident.fault.transfer.or(fault.transfer);
            incident.fault.seemed_clock_jump |= fault.seemed_clock_jump;
            incident.effects.push(fault);
        }
        incident.fault.until = Some(until);
        (size >= LARGE || !incident.effects.is_empty()).then_some(incident)
    }

    /// Returns a key that is equal for incidents with the same cause.
    fn cause_key(&self, incident: &Incident) -> impl PartialEq + use<'_> {
        let fault = &incident.fault;
        let server = match fault.kind {
            // These count as one cause on whichever server they happen, because servers may share a
            // machine, and all apply the same commands.
            Kind::SlowDisk | Kind::StoodStill | Kind::LongStep | Kind::Election => None,
            _ => fault.server,
        };

        let command = fault.suspects.first().map(|id| {
            let command = &self.commands.all[*id];
            let script = if command.is_script() {
                command.words.get(1)
            } else {
                None
            };
            (self.command_name(*id), script.cloned(), command.code())
        });

        let election = match incident.election {
            Some(election) if fault.kind == Kind::Election => {
                let is_transfer = election.is_transfer();
                let term_end = if is_transfer { None } else { election.term_end };
                Some((election.former.is_some(), is_transfer, term_end))
            }
            _ => None,
        };
        let also_stopped = (fault.kind == Kind::Stopped).then(|| incident.also.clone());
        (
            fault.kind,
            server,
            also_stopped,
            fault.end,
            command,
            election,
        )
    }

    /// Folds incidents with the same cause into the worst of them. `incidents` and the result have
    /// the worst first.
    pub(super) fn with_repeats(&self, incidents: Vec<Incident>) -> Vec<Incident> {
        let mut cards: Vec<(_, Incident)> = Vec::new();
        for incident in incidents {
            let cause = self.cause_key(&incident);
            match cards.iter_mut().find(|(earlier, _)| *earlier == cause) {
                Some((_, worst)) => worst.repeats.push(incident),
                None => cards.push((cause, incident)),
            }
        }
        cards.into_iter().map(|(_, incident)| incident).collect()
    }
}

/// Merges a full link into the catch-up that it largely overlaps, as the reason why that takes
/// long.
fn add_links_to_catch_ups(faults: &mut Vec<Fault>, now: Instant) {
    let links = Vec::from_iter(faults.extract_if(.., |fault| fault.kind == Kind::FullLink));
    for link in links {
        let until = link.until.unwrap_or(now);
        let catch_up = faults.iter_mut().find(|fault| {
            let is_catch_up = matches!(fault.kind, Kind::CatchUp | Kind::Snapshot);
            if !is_catch_up || fault.server != link.server {
                return false;
            }
            let overlap = fault.shared_time(link.from, until);
            let shorter = until
                .since(link.from)
                .min(fault.shared_time(fault.from, now));
            2 * overlap.0 >= shorter.0.max(1)
        });
        match (catch_up, link.transfer) {
            (Some(fault), Some(more)) => match &mut fault.transfer {
                Some(total) => {
                    total.bytes += more.bytes;
                    total.took = total.took + more.took;
                }
                none => *none = Some(more),
            },
            _ => faults.push(link),
        }
    }
}

/// Makes incidents of faults, and merges similar ones that overlap in time. Servers that share a
/// machine or a disk have their faults together.
fn merge_simultaneous(faults: Vec<Fault>, now: Instant) -> Vec<Incident> {
    let mut incidents: Vec<Incident> = Vec::new();
    for fault in faults {
        let alike = incidents
            .iter_mut()
            .rfind(|Incident { fault: earlier, .. }| {
                are_alike(earlier, &fault, now) || earlier.stops_site_with(&fault)
            });
        match alike {
            Some(Incident {
                fault: earlier,
                also,
                ..
            }) => {
                also.extend(fault.server);
                earlier.from = earlier.from.min(fault.from);
                earlier.until = earlier.until.zip(fault.until).map(|(a, b)| a.max(b));
                earlier.longest = earlier.longest.max(fault.longest);
                earlier.led = earlier.led || fault.led;
            }
            None => incidents.push(Incident::of(fault)),
        }
    }
    incidents
}

/// Tells whether two faults of one kind overlap for more than half of their joint span, and their
/// total delays are within a factor of three.
fn are_alike(earlier: &Fault, fault: &Fault, now: Instant) -> bool {
    let can_merge = matches!(
        fault.kind,
        Kind::SlowDisk | Kind::HungDisk | Kind::StoodStill | Kind::Condition(_)
    );
    if !can_merge || earlier.kind != fault.kind || earlier.until.is_some() != fault.until.is_some()
    {
        return false;
    }

    let until = fault.until.unwrap_or(now);
    let end = until.max(earlier.until.unwrap_or(now));
    let overlap = earlier.shared_time(fault.from, until);
    let joint_span = end.since(fault.from.min(earlier.from));
    let shorter = fault.total.min(earlier.total);
    let longer = fault.total.max(earlier.total);
    2 * overlap.0 > joint_span.0 && 3 * shorter.0 >= longer.0
}
