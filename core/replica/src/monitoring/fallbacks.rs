//! Detects fallbacks that last: the server still works, but in a slower or weaker way.
//!
//! A burst of writes or a failover causes the same fallbacks for a moment. So each one is tracked
//! as an [`Episode`], and only a long episode raises an alert. Nothing here affects readiness.

use super::health::Connectivity;
use crate::server::Replica;
use crate::telemetry::ReadCounts;
use crate::telemetry::alert_causes::LeaseObstacle;
use crate::telemetry::alert_table::{Alert, FALLBACK_SECONDS};
use flotilla_raft::{Config, LeaseRefusal};
use flotilla_types::{Duration, Instant};

/// The longest gap within an episode that has no alert yet. Writes are shed in waves.
const MAX_GAP: Duration = Duration::secs(3);
/// How long an alert outlasts its fallback, so that it doesn't flap.
const RESOLVED_AFTER: Duration = Duration::secs(10);

#[derive(Clone, Debug, Default)]
pub(super) struct Fallbacks {
    /// The counts at the previous update.
    shed_writes: u64,
    reads: ReadCounts,
    /// The read counts from before the episode of `lease`.
    reads_before: ReadCounts,
    shedding: Episode,
    lease: Episode,
    model: Episode,
}

impl Fallbacks {
    /// Takes a sample of each fallback, and returns the alerts.
    pub(super) fn update(
        &mut self,
        replica: &Replica,
        now: Instant,
        seen: &Connectivity,
    ) -> Vec<Alert> {
        let has_shed = seen.writes.shed > self.shed_writes;
        self.shed_writes = seen.writes.shed;
        let shedding = self.shedding.update(now, has_shed);
        let mut alerts = Vec::from_iter(shedding.map(|lasting| Alert::WritesShed { lasting }));

        if replica.shared().leads_in().is_some() {
            alerts.extend(self.lease_alert(replica, now, seen));
            let lacks_model = replica.eviction().lacks_model(replica.shared(), now);
            let outage = self.model.update(now, lacks_model);
            alerts.extend(outage.map(|lasting| Alert::ModelUnavailable { lasting }));
        } else {
            self.lease = Episode::default();
            self.model = Episode::default();
        }
        self.reads = replica.read_counts();
        alerts
    }

    fn lease_alert(
        &mut self,
        replica: &Replica,
        now: Instant,
        seen: &Connectivity,
    ) -> Option<Alert> {
        let reads = replica.read_counts();
        let have_most_waited = |since: ReadCounts| {
            let waited = reads.lease_fallback.saturating_sub(since.lease_fallback);
            waited > reads.lease.saturating_sub(since.lease)
        };

        // With few reads, a sample is often bad by chance. So most reads of the whole episode must
        // have waited too.
        if self.lease.0.is_none() || !have_most_waited(self.reads_before) {
            self.lease = Episode::default();
            self.reads_before = self.reads;
        }
        let lasting = self.lease.update(now, have_most_waited(self.reads))?;

        let refusal = replica.telemetry().lease_refusal();
        let cause = match (refusal, replica.raft().shortened_lease()) {
            (Some(LeaseRefusal::SwitchedOff), _) => LeaseObstacle::CheckQuorumOff,
            (Some(LeaseRefusal::GivenUp), _) => LeaseObstacle::FailedTransfer,
            (_, Some(lease)) => LeaseObstacle::ShortPromises { lease },
            _ => quorum_round_trip(replica, seen)
                .and_then(|round_trip| distance_obstacle(&replica.config().raft, round_trip))
                .unwrap_or(LeaseObstacle::LateRenewal),
        };
        Some(Alert::LeaseIneffective { lasting, cause })
    }
}

/// Returns the shortest measured round trip within which a quorum replies.
fn quorum_round_trip(replica: &Replica, seen: &Connectivity) -> Option<Duration> {
    let quorum = replica.raft().membership().quorum();
    let reaches_quorum = |limit: &Duration| {
        quorum.is_quorum(|node| {
            let mut peers = seen.round_trips.iter();
            node == replica.id() || peers.any(|(peer, time)| *peer == node && time <= limit)
        })
    };
    let times = seen.round_trips.iter().map(|(_, time)| *time);
    times.filter(reaches_quorum).min()
}

/// Returns the obstacle if the lease is too short for `round_trip`.
fn distance_obstacle(config: &Config, round_trip: Duration) -> Option<LeaseObstacle> {
    // A lease begins when a heartbeat is sent, and must last until the next one is acknowledged.
    // The second round trip is a margin for load.
    let needed = config.heartbeat_interval + round_trip.times(2);
    if config.lease() >= needed {
        return None;
    }

    let mut advised = config.clone();
    while advised.lease() < needed && advised.election_timeout_min < Duration::secs(60) {
        advised.election_timeout_min = advised.election_timeout_min + Duration::millis(50);
    }
    Some(LeaseObstacle::Distance {
        round_trip,
        lease: config.lease(),
        advised: advised.election_timeout_min,
    })
}

/// The times of the first and the latest sample that saw a recurring fallback.
#[derive(Clone, Copy, Debug, Default)]
struct Episode(Option<(Instant, Instant)>);

impl Episode {
    /// Adds a sample. Returns the length of the episode if that calls for an alert.
    fn update(&mut self, now: Instant, is_falling_back: bool) -> Option<Duration> {
        let max_gap = match self.alarming_length() {
            Some(_) => RESOLVED_AFTER,
            None => MAX_GAP,
        };
        // A clock that jumps back ends the episode too.
        self.0
            .take_if(|(_, latest)| now < *latest || now.since(*latest) > max_gap);

        if is_falling_back {
            let first = self.0.map_or(now, |(first, _)| first);
            self.0 = Some((first, now));
        }
        self.alarming_length()
    }

    fn alarming_length(self) -> Option<Duration> {
        let (first, latest) = self.0?;
        let length = latest.since(first);
        (length >= Duration::secs(FALLBACK_SECONDS)).then_some(length)
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, Episode, Instant};

    #[test]
    fn only_a_recurring_fallback_raises_an_alert_which_outlasts_it() {
        // Each character is one second.
        for (samples, expected) in [
            ("xxxxx.......", "............"),
            ("xxx...xxx...", "............"),
            ("x..x..x...........x", "......!!!!!!!!!!!.."),
            ("xxxxxx........x..", ".....!!!!!!!!!!!!"),
        ] {
            let mut episode = Episode::default();
            let alerts = samples.chars().zip(0..).map(|(sample, second)| {
                let now = Instant::ZERO + Duration::secs(second);
                episode.update(now, sample == 'x').map_or('.', |_| '!')
            });
            assert_eq!(String::from_iter(alerts), expected, "{samples}");
        }
    }
}
