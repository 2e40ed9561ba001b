//! Events of one replica in words.

use super::cache::command_text;
use super::user_text::code;
use super::{
    Explanation, consensus, consistency_check, count, detail, dissertation, end, ends, entry,
    eviction, injected_bugs, ms, operators, paper, quote, recovery, rejoin, sentence, size, stalls,
    story, trace,
};
use crate::legacy::SNAPSHOT_AFTER_RAISE;
use flotilla_cache::{Command, Execution};
use flotilla_raft::{CommittedConflict, Contact};
use flotilla_replica::{Busy, Event, OperatorRefusal, ReadObstacle, SnapshotReason, Staleness};
use flotilla_types::{Index, NodeId};

pub(super) fn explain(node: NodeId, event: &Event) -> Explanation {
    match event {
        Event::Raft(event) => consensus::explain(node, event),
        Event::Recovery(finding) => recovery::explain(node, finding),
        Event::Started { last, commit } => trace(
            "started",
            format!("{node} starts as a follower."),
            Some(match commit.0 {
                0 => format!("Its log {}.", ends(*last)),
                _ => format!("Its log {}, and entry {commit} is committed.", ends(*last)),
            }),
        ),
        Event::Applied {
            index,
            command,
            taken,
        } => applied(node, *index, command, *taken),
        Event::UnknownCommand { index } => story(
            "unknown-command",
            format!("{node} stops: it doesn't know the command in entry {index}."),
            Some(format!(
                "A newer version wrote it. Without it, {node}'s data would differ from that of the \
                 other servers. Start the newer version."
            )),
        ),
        Event::ReadServed {
            client,
            index,
            staleness,
        } => trace(
            "read",
            format!("{node} answers a read from {client}."),
            Some(match staleness {
                None => format!("Its cache has applied entry {index}."),
                Some(staleness) => format!(
                    "Its cache has applied entry {index}; {}.",
                    staleness_text(*staleness)
                ),
            }),
        ),
        Event::AnsweredBusy { client, why } => detail(
            "busy",
            format!("{node} asks {client} to wait: {}.", busy_text(*why)),
            match why {
                Busy::Uncommitted { bytes, limit } => Some(format!(
                    "{bytes} bytes are waiting to be committed, and the limit is {limit}."
                )),
                Busy::HandingOver { .. } => None,
            },
        )
        .by("Bounded queues", "docs/how/catch-up.md"),
        Event::OperatorRefused { why } => {
            let (what, why) = match why {
                OperatorRefusal::Transfer(why) => ("hand over leadership", Some(sentence(why))),
                OperatorRefusal::Change(why) => ("change the members", Some(sentence(why))),
                OperatorRefusal::Configure(why) => ("change the cache", Some(sentence(why))),
                OperatorRefusal::Propose(why) => ("change the cache", Some(sentence(why))),
                OperatorRefusal::ShuttingDown => ("do that while it shuts down", None),
            };
            story("refused", format!("{node} can't {what}."), why)
        }
        Event::ShutdownStarted { successor } => story(
            "shutting-down",
            match successor {
                None => format!("{node} starts to shut down."),
                Some(to) => {
                    format!("{node} starts to shut down and hands over leadership to {to}.")
                }
            },
            Some("It takes no more requests.".into()),
        ),
        Event::Stopped(error) => operators::stopped(node, error),
        Event::LevelReached { level, index } => operators::level_reached(node, *level, *index),
        Event::FirstRaiseBegan { from, to, .. } => operators::first_raise(node, *from, *to),
        Event::ReadsFlushed { index, keys } => eviction::reads_flushed(node, *index, *keys),
        Event::ParametersChanged { parameters } => eviction::new_parameters(node, *parameters),
        Event::SettingChanged { name, value } => operators::setting_changed(node, name, value),
        Event::SettingDiffers { name, own, used } => {
            operators::setting_differs(node, name, own, used)
        }
        Event::CalendarsDisagree => operators::calendars_disagree(node),
        Event::LogTimeAhead { by } => operators::log_time_ahead(node, *by),
        Event::ServerDiffers { server, index } => operators::server_differs(node, *server, *index),
        Event::ComparisonBegan { why } => consistency_check::began(node, *why),
        Event::ContentsRead { index } => consistency_check::read(node, *index),
        Event::ComparisonGivenUp { index } => consistency_check::given_up(node, *index),
        Event::ContentsAgree { index, servers } => consistency_check::agree(node, *index, servers),
        Event::ContentsDiffer { server, index } => consistency_check::differ(node, *server, *index),
        Event::MakesWay { work, waited } => stalls::makes_way(node, *work, *waited),
        Event::MakesWayFor { follower, waited } => stalls::makes_way_for(node, *follower, *waited),
        Event::LateTransferIgnored { leader } => operators::late_transfer(node, *leader),
        Event::Diverged { index } => operators::diverged(node, *index),
        Event::ShutDown => story(
            "shut-down",
            format!("{node} has shut down."),
            Some("It has answered every request, and its disk has stored everything.".into()),
        ),
        Event::RequestRedirected { client, leader } => detail(
            "redirected",
            match leader {
                Some(leader) => format!("{node} sends {client} to {leader}, the leader."),
                None => format!("{node} can't answer {client}: it knows no leader."),
            },
            None,
        )
        .by("Clients find the leader", &paper("8")),
        Event::ReadDeclined { client, why } => detail(
            "read-declined",
            format!("{node} can't answer {client}'s read itself."),
            Some(read_obstacle(*why).into()),
        ),
        Event::RequestsAbandoned { requests } => story(
            "abandoned",
            format!(
                "{node} no longer leads, so it can't say whether {} succeeded.",
                count(*requests, "request", "requests")
            ),
            Some("The next leader may commit or remove their entries.".into()),
        ),
        Event::SnapshotTaken { covers, bytes, why } => story(
            "snapshot-taken",
            format!(
                "{node} takes a snapshot of everything up to entry {}.",
                covers.index
            ),
            Some(match why {
                SnapshotReason::Threshold { entries, threshold } => format!(
                    "It has applied {entries} entries since the last one, and the limit is \
                     {threshold}. {}",
                    consensus::snapshot(*covers, *bytes)
                ),
                SnapshotReason::LogBytes {
                    bytes: applied,
                    limit,
                } => format!(
                    "It has applied {applied} bytes since the last one, and the limit is {limit}. {}",
                    consensus::snapshot(*covers, *bytes)
                ),
                SnapshotReason::EntriesUnreadable => format!(
                    "It replaces the entries that {node} can't read. {}",
                    consensus::snapshot(*covers, *bytes)
                ),
                SnapshotReason::LevelRaised => format!(
                    "{SNAPSHOT_AFTER_RAISE} {}",
                    consensus::snapshot(*covers, *bytes)
                ),
                SnapshotReason::Damaged => format!(
                    "Followers find the one before damaged. {}",
                    consensus::snapshot(*covers, *bytes)
                ),
                SnapshotReason::ServerDiffers => format!(
                    "A server whose data differs needs it. {}",
                    consensus::snapshot(*covers, *bytes)
                ),
                SnapshotReason::Requested => format!(
                    "An operator asked for it. {}",
                    consensus::snapshot(*covers, *bytes)
                ),
            }),
        )
        .by("Log compaction", &paper("7")),
        Event::SnapshotDurable { covers } => detail(
            "snapshot-durable",
            format!("{node} has stored its snapshot."),
            Some(format!(
                "Its log names the snapshot now, which covers everything up to {}.",
                entry(*covers)
            )),
        )
        .by(
            "A snapshot counts once the log names it",
            "docs/reference/recovery.md",
        ),
        Event::SnapshotAbandoned { covers } => story(
            "snapshot-abandoned",
            format!("{node} stops writing its own snapshot: the leader's covers more."),
            Some(format!(
                "Its own covered everything up to {}.",
                entry(*covers)
            )),
        )
        .by("Log compaction", &paper("7")),
        Event::QuarantineTrimmed { files, bytes } => story(
            "set-aside-deleted",
            format!(
                "{node} deletes {} that it had set aside.",
                count(*files, "file", "files")
            ),
            Some(format!(
                "The files had {bytes} bytes, more than it keeps. {node} is a voter, so the cluster \
                 has everything that was in them."
            )),
        )
        .by(
            "Space for files set aside is limited",
            "docs/reference/recovery.md",
        ),
        Event::ForeignMessageRefused { from, .. } => story(
            "foreign",
            format!("{node} rejects a message from {from}: it belongs to another cluster."),
            // The name in a message is derived from a cluster's id, and doesn't reveal that id.
            Some(format!("The message doesn't name the cluster of {node}.")),
        )
        .by("Every message names its cluster", "docs/how/snapshots.md"),
        Event::KeysRemoved { index, removed } => eviction::removed(node, *index, removed),
        Event::SessionsExpired { sessions } => eviction::sessions_expired(node, sessions),
        Event::ModelAsked {
            request,
            candidates,
            bytes,
        } => eviction::model_asked(node, *request, *candidates, *bytes),
        Event::ModelAnswered {
            request,
            after,
            chosen,
            bytes,
        } => eviction::model_answered(node, *request, *after, *chosen, *bytes),
        Event::ModelAnswerUnusable { request, flaw } => {
            eviction::model_of_no_use(node, *request, *flaw)
        }
        Event::ModelPaused { failures, pause } => eviction::model_paused(node, *failures, *pause),
        Event::ModelUsableAgain => eviction::model_back(node),
        Event::Superseded { by } => story(
            "superseded",
            format!("{node} restarts: the cluster no longer accepts the data on its disk."),
            Some(format!(
                "The disk is an older copy, or has lost stored entries. {node} writes a marker file \
                 and continues as incarnation {by} or later."
            )),
        )
        .by(rejoin::RULE, rejoin::SOURCE),
        Event::ForeignSnapshotTrusted {
            bug,
            covers,
            cluster,
        } => story(
            "known-bug",
            format!("{node} trusts the snapshot on its disk. This is the injected bug."),
            Some(format!(
                "The snapshot covers everything up to {}, and is from cluster {cluster}.",
                entry(*covers)
            )),
        )
        .by(bug.name(), bug.source()),
        Event::InjectedBug { bug, effect } => injected_bugs::replica(node, *bug, effect),
        Event::EntriesUnreadable(failed) => story(
            "entries-unreadable",
            format!("{node} can't read old entries, so it will send a snapshot."),
            Some(sentence(&failed.error)),
        ),
        Event::DiskFailed { error } => story(
            "disk-failed",
            format!("{node} stops: its disk has failed to store a write."),
            Some(sentence(error)),
        ),
        Event::CommittedConflict { error } => committed_conflict(node, error),
        Event::HistoryConfirmed { leader, index } => {
            consistency_check::confirmed(node, *leader, *index)
        }
        Event::HistoryRefuted { follower, index } => {
            consistency_check::refuted(node, *follower, *index)
        }
        Event::TermReused { leader, index } => {
            consistency_check::term_reused(node, *leader, *index)
        }
        Event::HistoryQuarantined { commit, .. } => consistency_check::quarantined(node, *commit),
        Event::ConflictReported { server, index } => {
            consistency_check::conflict_reported(node, *server, *index)
        }
        Event::RestoreFailed { covers, error } => story(
            "restore-failed",
            format!("{node} can't restore its cache from the snapshot."),
            Some(format!(
                "The snapshot covers everything up to {}, but {error}.",
                entry(*covers)
            )),
        ),
    }
}

fn committed_conflict(node: NodeId, conflict: &CommittedConflict) -> Explanation {
    let leader = conflict.leader;
    let sent = entry(conflict.sent);
    let held = entry(conflict.held);
    let (caption, reason) = if conflict.sent == conflict.held {
        (
            format!("{node} stops: {leader} would replace an entry that is committed."),
            format!(
                "Both have an {held}, but not the same one: servers that lost their data have used \
                 that term again. {}",
                super::consensus::NONCE
            ),
        )
    } else if conflict.sent.index == conflict.held.index {
        (
            format!("{node} stops: {leader} would replace an entry that is committed."),
            format!("{leader} sends {sent}, and {held} is committed."),
        )
    } else {
        (
            format!("{node} stops: {leader} lacks entries that are in {node}'s snapshot."),
            format!("{leader} has {sent}, which can't come before the snapshot's {held}."),
        )
    };
    story("committed-conflict", caption, Some(reason)).by("Leader Completeness", &paper("5.4"))
}

fn applied(node: NodeId, index: Index, command: &Command, taken: Execution) -> Explanation {
    let (what, number) = match command {
        Command::Apply(apply) => {
            let session = apply.session;
            let number = apply.sequence.0;
            let number = format!("It is request {number} of session {session}.");
            (command_text(command), Some(number))
        }
        other => (command_text(other), None),
    };
    let mark = |text: &str| match command {
        Command::Apply(_) => code(text),
        _ => text.into(),
    };
    let reason = |request: Option<String>| {
        let request = request.map(|request| format!("The request: {}.", mark(&request)));
        let parts: Vec<String> = request.into_iter().chain(number).collect();
        (!parts.is_empty()).then(|| parts.join(" "))
    };

    match taken {
        Execution::Done => {
            let (short, whole) = quote(what, 10);
            let short = mark(&short);
            let caption = end(format!("{node} applies entry {index}: {short}"));
            trace("applied", caption, reason(whole))
        }
        Execution::Duplicate => detail(
            "duplicate",
            format!("{node} skips entry {index}: it has already applied this request."),
            reason(Some(what)),
        )
        .by("Client sessions", &dissertation("6.3")),
        // The caption doesn't say "expired", because an open session also refuses requests: those
        // whose answer the client has acknowledged, and those numbered too far ahead.
        Execution::Refused => detail(
            "refused",
            format!("{node} skips entry {index}: the client's session no longer accepts it."),
            reason(Some(what)),
        )
        .by("Client sessions", &dissertation("6.3")),
    }
}

/// Says why a client has to wait.
pub(crate) fn busy_text(busy: Busy) -> String {
    match busy {
        Busy::Uncommitted { bytes, .. } => format!("{} are not committed yet", size(bytes)),
        Busy::HandingOver { to } => format!("it hands over leadership to {to}"),
    }
}

/// Says how outdated an answer may be: which entries the server lacks, and since when it may lack
/// more.
pub(crate) fn staleness_text(staleness: Staleness) -> String {
    let missing = match staleness.entries {
        0 => "no entry that it knows to be committed".into(),
        entries => count(entries, "committed entry", "committed entries"),
    };
    let heard = match staleness.contact {
        Contact::Leader { leader, ago } => {
            format!(
                "last heard from {leader}, its leader, {} ago",
                ms(ago.as_micros())
            )
        }
        Contact::Majority { ago } => {
            format!(
                "last reached a majority, as leader, {} ago",
                ms(ago.as_micros())
            )
        }
        Contact::NoneSinceStart => "has not heard from a leader since it started".into(),
        Contact::BeforeClockJump => "has not heard from a leader since its clock jumped".into(),
    };
    format!("maybe outdated: the server lacks {missing}, and {heard}")
}

/// Says why a follower can't answer a read, in whole sentences.
pub fn read_obstacle(why: ReadObstacle) -> &'static str {
    match why {
        ReadObstacle::NoReadIndex => "No leader has told it how much of the log the read needs.",
        ReadObstacle::TimeUnknown => {
            "It has not measured the leader's time lately, so it can't tell which keys have expired."
        }
        ReadObstacle::KeyMayHaveExpired => {
            "A key of the read may have just expired, and only the leader can decide that."
        }
        ReadObstacle::Unconfirmed => {
            "It has just returned, and the leader has not confirmed its entries yet."
        }
    }
}
