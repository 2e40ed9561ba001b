//! Treats servers of one site that stop at the same moment as one incident.

use super::Summary;
use super::cards::rounded_span;
use super::causes::names;
use super::faults::{Fault, Kind};
use super::incident::Incident;
use flotilla_types::{Duration, Instant, NodeId};

/// Stops that are at most this far apart count as one.
const AT_ONCE: Duration = Duration::millis(1);

impl Fault {
    /// Returns the name and the servers of the site that this fault's server was in.
    fn site(&self) -> Option<(&String, &Vec<NodeId>)> {
        let server = self.server?;
        let mut sites = self.cluster.sites.iter();
        sites.find(|(_, servers)| servers.contains(&server))
    }

    /// Tells whether `time` is the moment at which this fault began, on any of its servers.
    pub(super) fn begins_at(&self, time: Instant) -> bool {
        (self.from..=self.from + AT_ONCE).contains(&time)
    }

    /// Tells whether `later` is the stop of another server in the same outage of a site.
    pub(super) fn stops_site_with(&self, later: &Fault) -> bool {
        [self.kind, later.kind] == [Kind::Stopped; 2]
            && self.end == later.end
            && self.server != later.server
            && self.begins_at(later.from)
            && self.site().is_some_and(|site| Some(site) == later.site())
    }
}

impl Incident {
    /// Returns the name of the site, if this incident has stopped several servers and all of it.
    pub(super) fn stopped_site(&self) -> Option<&str> {
        let (name, servers) = self.fault.site()?;
        let is_stopped = |server| self.servers().any(|stopped| stopped == server);
        let is_whole = servers.len() > 1 && servers.iter().copied().all(is_stopped);
        (self.fault.kind == Kind::Stopped && is_whole).then_some(name)
    }
}

impl Summary {
    /// Says when the servers of an incident that has stopped several started again.
    pub(super) fn restarts(&self, incident: &Incident) -> String {
        let fault = &incident.fault;
        let all = names(incident.servers());
        if let Some(until) = fault.until {
            let lasted = rounded_span(until.since(fault.from));
            return format!("{all} had started again after {lasted}.");
        }
        let stays_down = |server: &NodeId| {
            let since = self.faults.down_since(*server);
            since.is_some_and(|since| fault.begins_at(since))
        };
        let down = names(incident.servers().filter(stays_down));
        format!("{down} did not start again.")
    }
}
