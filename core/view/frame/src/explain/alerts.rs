//! Alerts in words: what is wrong, and the setting that decided when to say so.

use super::{Explanation, count, detail, list, ms, number, rejoin, size, span, story};
use flotilla_raft::{ClockJump, ClockRate};
use flotilla_replica::monitoring::{Alert, AlertKey, AlertKind, LeaseObstacle, QuorumCount};
use flotilla_types::{Duration, NodeId};

pub(super) fn raised(node: NodeId, alert: &Alert) -> Explanation {
    let (caption, reason) = explain(node, alert);
    let explanation = story("alert", format!("Alert: {caption}"), Some(reason));
    by_setting(explanation, alert.key().kind)
}

pub(super) fn cleared(node: NodeId, alert: AlertKey, lasted: Duration) -> Explanation {
    let title = alert.kind.title();
    let about = alert.follower.map(|follower| format!(" ({follower})"));
    let about = about.unwrap_or_default();
    let explanation = detail(
        "alert-cleared",
        format!("{node}'s alert is over: {title}{about}."),
        Some(format!("It lasted {}.", span(lasted))),
    );
    by_setting(explanation, alert.kind)
}

/// Returns the setting that holds the alert's threshold, if there is one.
fn setting(kind: AlertKind) -> Option<&'static str> {
    Some(match kind {
        AlertKind::NoLeader => "alerts.leaderless",
        AlertKind::QuorumAtRisk | AlertKind::QuorumLost | AlertKind::FollowerSilent => {
            "alerts.follower_silence"
        }
        AlertKind::FollowerBehind => "alerts.follower_lag",
        AlertKind::ApplyStalled => "alerts.apply_stall",
        AlertKind::DiskNearlyFull => "alerts.disk_percent",
        AlertKind::ClockBeyondBound => "raft.clock_drift_ppm",
        AlertKind::ClockJumped => "alerts.clock_jump",
        AlertKind::TooFar => "raft.election_timeout_max",
        _ => return None,
    })
}

/// Adds the rule behind an alert: its threshold setting, or else a reference to the manual.
fn by_setting(explanation: Explanation, kind: AlertKind) -> Explanation {
    match setting(kind) {
        Some(setting) => explanation.by(&format!("Threshold {setting}"), "Configuration"),
        None if matches!(kind, AlertKind::VoteOnHold | AlertKind::TooManyVotesOnHold) => {
            explanation.by(rejoin::RULE, rejoin::SOURCE)
        }
        None => explanation.by(
            &format!("Alert {}", kind.name()),
            "docs/reference/alerts.md",
        ),
    }
}

/// Returns an alert's caption, which says what is wrong, and its reason, which has the numbers.
pub(crate) fn explain(node: NodeId, alert: &Alert) -> (String, String) {
    match alert {
        Alert::NoLeader { limit, .. } => (
            format!("{node} has had no leader for more than {}.", span(*limit)),
            format!("Writes sent to {node} wait until it has a leader."),
        ),
        Alert::QuorumAtRisk(count) => (
            format!(
                "{node} can count on {} of {} voters. One more failure stops writes.",
                number(count.reachable),
                number(count.voters)
            ),
            match &count.silent[..] {
                [] => "All voters answer it, but some of them can't reach each other.".into(),
                silent => format!(
                    "It can't count on {}. A voter must answer, store, and reach the others.",
                    list(silent)
                ),
            },
        ),
        Alert::QuorumLost(count) => (
            format!("{} Writes must wait.", reaches(node, count)),
            format!(
                "{} It needs {} to commit.",
                silent(count),
                number(count.needed)
            ),
        ),
        Alert::FollowerSilent {
            follower, limit, ..
        } => (
            format!(
                "{node} has not heard from {follower} for more than {}.",
                span(*limit)
            ),
            format!("{follower} may be down, or the network between them."),
        ),
        Alert::FollowerBehind {
            follower,
            entries,
            limit,
            lasting,
        } => (
            format!(
                "{follower} lacks {} of {node}'s log.",
                count(*entries, "entry", "entries")
            ),
            format!(
                "It has lacked more than {limit} entries for over {}.",
                ms(lasting.as_micros())
            ),
        ),
        Alert::ApplyStalled {
            applied,
            commit,
            lasting,
        } => (
            format!("{node} has applied no entry for over {}.", span(*lasting)),
            format!("It stopped at entry {applied}, and entry {commit} is committed. Its answers are outdated."),
        ),
        Alert::DiskNearlyFull { usage, limit } => {
            let percent = (usage.used * 100)
                .checked_div(usage.capacity)
                .unwrap_or(100);
            (
                format!("{node}'s disk is {percent}% full."),
                format!(
                    "{} of {} bytes are used, and the limit is {limit}%. A server stops when its disk \
                     is full.",
                    usage.used, usage.capacity
                ),
            )
        }
        Alert::ClockBeyondBound {
            follower,
            rate: ClockRate { low_ppm, high_ppm },
            bound_ppm,
        } => {
            let (speed, low, high) = if *high_ppm < 0 {
                ("slow", -high_ppm, -low_ppm)
            } else {
                ("fast", *low_ppm, *high_ppm)
            };
            (
                format!("{follower}'s clock is too {speed}: lease reads may be outdated."),
                format!("It is {low} to {high} ppm too {speed}, compared with {node}'s. The limit is \
                     {bound_ppm} ppm."),
            )
        }
        Alert::ClockJumped { jump, ago } => {
            let caption = match jump {
                ClockJump::Back { by } => {
                    format!("{node}'s clock has jumped back by {}.", span(*by))
                }
                ClockJump::Forward { late } => {
                    format!(
                        "{node} was paused for {}, or its clock jumped.",
                        span(*late)
                    )
                }
            };
            (
                caption,
                format!(
                    "{node} noticed it {} ago. It has postponed its timers, and has no lease.",
                    ms(ago.as_micros())
                ),
            )
        }
        Alert::VoteOnHold { .. } => (
            format!("{node}'s vote is on hold until it has caught up."),
            format!("{node}'s disk may lack data of this cluster. Only the leader can send it what is missing."),
        ),
        Alert::TooManyVotesOnHold { on_hold, needed } => (
            "No leader can be elected: too many votes are on hold.".into(),
            rejoin::stuck(on_hold, *needed),
        ),
        Alert::Removed => (
            format!("{node} was removed from the cluster."),
            format!("{node} gets no further entries. Point its clients to a member, and stop it."),
        ),
        Alert::OtherFounding { server } => (
            format!("{node} warns that {server} has another history."),
            "Their data comes from clusters that were founded separately. A person must choose which to keep.".into(),
        ),
        Alert::HistoryConflict { server, index } => (
            format!("{node} warns that {server} has stopped with another history."),
            format!("{server} has committed an entry {index} that its leader lacks. A person must choose which history to keep."),
        ),
        Alert::TwoLeaders { leaders, term } => (
            format!("{node} warns that {} have both led term {term}.", list(leaders)),
            "A term has one leader unless disks forget votes. Each of the two may have confirmed writes that the other lacks.".into(),
        ),
        Alert::ContradictingReport { server, entry } => (
            format!("{node} warns that {server} has another history."),
            format!(
                "{server} has committed entry {} of term {}, which can't be in one log with what {node} has committed.",
                entry.index, entry.term
            ),
        ),
        Alert::EntryMissing { missing, lacking } => (
            format!("{node} finds no running server with entry {}.", missing.entry.index),
            format!(
                "{} has reported it as committed. So a candidate without it gets no vote from {}, and the others are no majority.",
                missing.by,
                list(lacking)
            ),
        ),
        Alert::BootstrapUnsafe { server, unlisted } => (
            format!("{node} warns that {server} could found a second cluster."),
            format!(
                "With an empty disk, {server} founds a cluster if all servers in its settings are empty. These lack {}.",
                list(unlisted)
            ),
        ),
        Alert::WallClockDiffers {
            server,
            by,
            is_ahead,
        } => (
            format!(
                "{server}'s calendar clock is {} {} the time that a majority last reported.",
                span(*by),
                if *is_ahead { "ahead of" } else { "behind" }
            ),
            format!("Either {server}'s clock is wrong, or the others are, or all were just set. Keys expire by the majority's time."),
        ),
        Alert::QueueEvicted { keys } => (
            format!(
                "{node}'s full cache has evicted {}.",
                count(*keys, "list or stream", "lists or streams")
            ),
            "Without an expiry, such a key may have held jobs. Queues need the policy noeviction.".into(),
        ),
        Alert::CacheNearlyFull(bound) => (
            format!(
                "{node}'s cache is {}% full, and evicts nothing.",
                bound.percent()
            ),
            format!(
                "With the policy noeviction, a full cache refuses writes. {} is {}.",
                bound.setting,
                size(bound.bytes)
            ),
        ),
        Alert::DiskStalled { lasting } => (
            format!(
                "{node}'s disk has not finished a write for {}.",
                span(*lasting)
            ),
            format!("Whatever {node} must store first has to wait. The other servers go on if they are a majority."),
        ),
        Alert::NoProgress {
            work,
            lasting,
            cause,
        } => (
            format!("{node}'s work has made no progress for {}.", span(*lasting)),
            format!(
                "It waits for {work}{}. So it is not ready.",
                cause
                    .as_ref()
                    .map(|cause| format!(", and {cause}"))
                    .unwrap_or_default()
            ),
        ),
        Alert::WritesStalled { lasting } => (
            format!("No write has succeeded at {node} for {}.", span(*lasting)),
            "Writes are waiting there. Entries commit in order, so one that is slow to reach a majority holds up all later ones.".into(),
        ),
        Alert::TooFar {
            server,
            round_trip,
            timeout,
            advised,
        } => (
            format!(
                "{server} is too far from {node}: a round trip takes {}.",
                span(*round_trip)
            ),
            format!(
                "A vote may come after the election timeout of at most {}. Timeouts from {} to {} would work.",
                span(*timeout),
                span(*advised),
                span(advised.times(2))
            ),
        ),
        Alert::WritesShed { lasting } => (
            format!("{node} has been refusing writes for {}.", span(*lasting)),
            "Clients write faster than the cluster can keep up with. Fewer or smaller writes would help.".into(),
        ),
        Alert::LeaseIneffective { cause, .. } => (
            format!("Most lease reads at {node} have to wait for a majority."),
            lease_obstacle(node, *cause),
        ),
        Alert::ModelUnavailable { lasting } => (
            format!("{node} has had to do without the model for {}.", span(*lasting)),
            "S3-FIFO chooses the keys to evict until the model works again. No write waits.".into(),
        ),
        // These alerts get only their general description. They never occur in a simulation, whose
        // servers have no addresses, certificates or passwords.
        Alert::DuplicateServer { .. }
        | Alert::CertificateEndsSoon { .. }
        | Alert::CertificateEnded { .. }
        | Alert::NoCommonPassword { .. }
        | Alert::RenewalFailed { .. } => (
            format!("{node}: {}.", alert.kind().title()),
            alert.kind().cause(),
        ),
    }
}

fn lease_obstacle(node: NodeId, cause: LeaseObstacle) -> String {
    match cause {
        LeaseObstacle::Distance {
            round_trip,
            lease,
            advised,
        } => format!(
            "The lease lasts {}, and renewing it takes {}. Election timeouts from {} would work.",
            span(lease),
            span(round_trip),
            span(advised)
        ),
        LeaseObstacle::LateRenewal => {
            "The lease ends before a majority has answered the next heartbeat.".into()
        }
        LeaseObstacle::FailedTransfer => format!(
            "{node} gave up its lease for a transfer that failed. The next leader can have one."
        ),
        LeaseObstacle::CheckQuorumOff => {
            "Leases need the setting check_quorum, which is off.".into()
        }
        LeaseObstacle::ShortPromises { lease } => format!(
            "The other servers' settings allow a lease of only {}.",
            span(lease)
        ),
    }
}

fn reaches(node: NodeId, count: &QuorumCount) -> String {
    let only = if count.reachable < count.needed {
        "only "
    } else {
        ""
    };
    let reachable = number(count.reachable);
    let voters = number(count.voters);
    format!("{node} reaches {only}{reachable} of {voters} voters.")
}

fn silent(count: &QuorumCount) -> String {
    format!("It does not hear from {}.", list(&count.silent))
}

#[cfg(test)]
mod tests {
    use super::explain;
    use expect_test::expect;
    use flotilla_raft::{ClockJump, ClockRate};
    use flotilla_replica::monitoring::{Alert, DiskUsage, QuorumCount};
    use flotilla_types::{Duration, Incarnation, Index, NodeId};

    #[test]
    fn every_alert_explains_itself_with_its_numbers() {
        let limit = Duration::secs(1);
        let lasting = Duration::micros(1_234_567);
        let follower = NodeId(3);
        let count = |reachable, silent: &[u32]| QuorumCount {
            voters: 3,
            reachable,
            needed: 2,
            silent: silent.iter().map(|id| NodeId(*id)).collect(),
        };
        let low_ppm = -60_300;
        let high_ppm = -59_700;
        let alerts = [
            Alert::NoLeader { lasting, limit },
            Alert::QuorumAtRisk(count(2, &[3])),
            Alert::QuorumLost(count(1, &[2, 3])),
            Alert::FollowerSilent {
                follower,
                silence: lasting,
                limit,
            },
            Alert::FollowerBehind {
                follower,
                entries: 120,
                limit: 100,
                lasting,
            },
            Alert::ApplyStalled {
                applied: Index(1_119),
                commit: Index(287),
                lasting,
            },
            Alert::DiskNearlyFull {
                usage: DiskUsage {
                    used: 950,
                    capacity: 1_000,
                },
                limit: 90,
            },
            Alert::ClockBeyondBound {
                follower,
                rate: ClockRate { low_ppm, high_ppm },
                bound_ppm: 10_000,
            },
            Alert::ClockJumped {
                jump: ClockJump::Back { by: lasting },
                ago: limit,
            },
            Alert::VoteOnHold {
                incarnation: Incarnation(4),
            },
            Alert::TooManyVotesOnHold {
                on_hold: vec![NodeId(2), follower],
                needed: 2,
            },
        ];

        let lines = alerts.iter().map(|alert| explain(NodeId(1), alert));
        let lines: Vec<String> = lines.map(|(what, why)| format!("{what} {why}")).collect();
        expect![[r#"
            n1 has had no leader for more than 1 s. Writes sent to n1 wait until it has a leader.
            n1 can count on two of three voters. One more failure stops writes. It can't count on n3. A voter must answer, store, and reach the others.
            n1 reaches only one of three voters. Writes must wait. It does not hear from n2 and n3. It needs two to commit.
            n1 has not heard from n3 for more than 1 s. n3 may be down, or the network between them.
            n3 lacks 120 entries of n1's log. It has lacked more than 100 entries for over 1234.5 ms.
            n1 has applied no entry for over 1.2 s. It stopped at entry 1119, and entry 287 is committed. Its answers are outdated.
            n1's disk is 95% full. 950 of 1000 bytes are used, and the limit is 90%. A server stops when its disk is full.
            n3's clock is too slow: lease reads may be outdated. It is 59700 to 60300 ppm too slow, compared with n1's. The limit is 10000 ppm.
            n1's clock has jumped back by 1.2 s. n1 noticed it 1000 ms ago. It has postponed its timers, and has no lease.
            n1's vote is on hold until it has caught up. n1's disk may lack data of this cluster. Only the leader can send it what is missing.
            No leader can be elected: too many votes are on hold. n2 and n3 may have lost data, and fewer than two voters are left. A new leader could lack committed writes. Restore enough of their data directories, or start a new cluster."#]].assert_eq(&lines.join("\n"));
    }
}
