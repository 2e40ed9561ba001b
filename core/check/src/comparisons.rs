//! How often each check has compared something, and in which modes it must.
//!
//! A check that finds nothing to compare passes, so a change of the clients or of an exemption can
//! turn it off unnoticed. A sweep therefore sums up the comparisons in each mode, and can demand
//! some from every check that [`applies`] there.
//!
//! A step that a check has merely observed is no comparison. For a liveness invariant, each sample
//! of [judged time](crate::liveness_coverage) is one.

use crate::{Check, slow_invariants};
use flotilla_sim::{Checks, FaultKind, RunMode};
use flotilla_types::SmallMap;

/// The number of comparisons of each check, by its name.
#[derive(Clone, Debug, Default)]
pub struct Comparisons(SmallMap<&'static str, u64>);

impl Comparisons {
    pub(crate) fn count(&mut self, name: &'static str, comparisons: u64) {
        *self.0.get_or_default(name) += comparisons;
    }

    pub fn add(&mut self, other: &Comparisons) {
        self.extend(other.0.iter().map(|(name, count)| (*name, *count)));
    }

    #[must_use]
    pub fn of(&self, name: &'static str) -> u64 {
        self.0.get(&name).copied().unwrap_or(0)
    }

    /// Lists the checks that apply in `mode`, and have compared nothing.
    pub fn idle_in(&self, mode: RunMode) -> impl Iterator<Item = &'static str> {
        check_names().filter(move |name| applies(name, mode) && self.of(name) == 0)
    }
}

impl Extend<(&'static str, u64)> for Comparisons {
    fn extend<I: IntoIterator<Item = (&'static str, u64)>>(&mut self, counts: I) {
        for (name, comparisons) in counts {
            self.count(name, comparisons);
        }
    }
}

/// Lists all checks of the failure search: the invariants of every run, and then the slow ones.
pub fn check_names() -> impl Iterator<Item = &'static str> {
    let invariants = Check::ALL.into_iter().map(Check::name);
    invariants.chain(slow_invariants::NAMES.iter().copied())
}

/// Tells whether the runs of a mode must give the check something to compare. A check applies in
/// every mode, unless it is listed here with a reason.
#[must_use]
pub fn applies(name: &str, mode: RunMode) -> bool {
    use RunMode as M;
    let checks = mode.checks();
    let faults_last = mode.has_lasting_faults();
    let has_brief_faults = mode.has_faults() && !faults_last;
    let has_load = mode.runs_applications() && faults_last;
    let is_shipped = !mode.has_workloads() && !faults_last;
    // These runs write too little to fill a real server's log.
    let takes_snapshots = !matches!(mode, M::Throttled | M::Orders | M::Safeguards);

    match name {
        // These don't hold beyond the fault model.
        "Progress" | "Promises" | "Reads" => mode.is_survivable(),
        "Leases" | "Messages" => checks != Checks::WithoutLeases,

        // These need a second leader, or a deposed one whose entries are replaced.
        "Leader Completeness" => mode.has_faults(),
        "Leader Append-Only" => has_brief_faults,
        // These need a restart, and the last one is also content with new members or a snapshot.
        "Acknowledged survives" | "Applied is committed" => {
            mode.injects(FaultKind::Crash) || matches!(mode, M::Throttled | M::Orders)
        }
        "Members follow the log" => has_brief_faults || matches!(mode, M::SlowLinks | M::Orders),
        // This needs a server that loses its data and catches up. Few runs of `swarm` have one.
        "Returns" => {
            let wipes = mode.injects(FaultKind::Wipe) && mode != M::Swarm;
            wipes || matches!(mode, M::SlowLinks | M::OneBadDisk)
        }
        "Restart" | "Snapshots" => takes_snapshots,

        // These need memory for each entry, and so run only where disks forget.
        "Commits the sender's" | "Keeps committed" | "Known entries" | "Stored before OK" => {
            !matches!(checks, Checks::All | Checks::WithoutLeases)
        }
        "Histories" => checks == Checks::WithoutDurability,

        // Brief faults come so often that no progress is due until they end.
        "Bounded work" | "Catch-up" | "Elections" | "Stored commit" => faults_last,
        // This needs clients with a connection pool. Under load, "Writes" takes its place.
        "Service" => faults_last && !has_load && mode != M::Safeguards,
        "Folder" => mode == M::Calm || (faults_last && takes_snapshots),
        // An alert is due only if its cause lasts, and if no clock is set and no role changes.
        "True alerts" => {
            mode == M::Calm || (faults_last && !matches!(mode, M::Throttled | M::Safeguards))
        }
        // Each of these belongs to what one or two modes stage.
        "Calm" => mode == M::Calm,
        "Orders" => mode == M::Orders,
        "Expired keys" | "Late writes" | "Repair" => mode == M::Safeguards,
        "Overload" | "Readiness" | "Writes" => has_load,

        // This begins with a scenario's first Redis command, and workloads are none.
        "Replies are right" => !faults_last || has_load || mode == M::Safeguards,
        // These need applications.
        "Replies" | "Timeouts" => mode.runs_applications(),
        // Each of these needs one application. `swarm` draws it too, but for few of its runs.
        "Appends" => is_shipped || has_load,
        "Departures" | "Dialogues" | "Discovery" | "Groups" | "Jobs" | "Local caches" | "Locks"
        | "Notifications" | "Numbered messages" | "Scans" | "Sleeping" | "Total" | "Watch" => {
            is_shipped
        }
        // Faults may delay any client.
        "Overtaken" | "Shares" => mode == M::ShippedCalm,
        _ => true,
    }
}
