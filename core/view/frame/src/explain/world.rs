//! What happens around the servers, in words: messages, clients, the network, clocks.

use super::cache::result_text;
use super::links;
use super::operators;
use super::quote_code;
use super::recording;
use super::user_text::code;
use super::{
    Explanation, alerts, count, detail, dissertation, end, faults, list, moment, number, paper,
    quote, sentence, server, span, story, trace,
};
use crate::cluster::short_name;
use flotilla_replica::{DiskQueue, WriteId};
use flotilla_sim::{
    Address, Answered, ClientEvent, DuplicationReason, LossReason, MessageId, MessageKind,
    OperationResult, Place, RetryReason, SimEventKind,
};
use flotilla_types::{Duration, Instant, NodeId, SmallSet};

pub(super) fn explain(place: Place, what: &SimEventKind) -> Explanation {
    match what {
        SimEventKind::Replica(event) => server::explain(node_of(place), event),
        SimEventKind::Connection(event) => super::connections::explain(event),
        SimEventKind::Client(event) => client(place, event),
        SimEventKind::ClientRests => story(
            "workload",
            format!("{place} goes idle."),
            Some("It sets aside the requests that it has not sent yet.".into()),
        ),
        SimEventKind::ClientWakes => {
            story("workload", format!("{place} resumes its requests."), None)
        }
        SimEventKind::Sent { message, kind, to } => trace(
            "sent",
            sentence(format!(
                "{} sends {} to {}",
                name(place),
                a_message(*kind),
                name((*to).into())
            )),
            Some(format!("It is message {message}.")),
        ),
        SimEventKind::Delivered {
            message,
            kind,
            from,
            sent_step,
        } => trace(
            "delivered",
            sentence(format!(
                "{} receives {} from {}",
                name(place),
                a_message(*kind),
                name((*from).into())
            )),
            Some(format!(
                "It is message {message}, sent in step {sent_step}."
            )),
        ),
        SimEventKind::MessageLost {
            message,
            kind,
            from,
            to,
            why,
        } => lost(*message, *kind, *from, *to, *why),
        SimEventKind::MessageDelayed { message, until } => story(
            "delayed",
            format!("Message {message} is delayed until {}.", moment(*until)),
            None,
        ),
        SimEventKind::MessageDeliveredNow {
            message,
            instead_of,
        } => story(
            "delivered-now",
            format!("Message {message} arrives now."),
            Some(format!("It would have arrived at {}.", moment(*instead_of))),
        ),
        SimEventKind::MessageDuplicated { message, copy, why } => {
            let second = Some(format!("The second one is message {copy}."));
            match why {
                DuplicationReason::Network => detail(
                    "duplicated",
                    format!("The network delivers message {message} twice."),
                    second,
                ),
                DuplicationReason::ByHand => story(
                    "duplicated",
                    format!("Message {message} is duplicated."),
                    second,
                ),
            }
        }
        SimEventKind::WriteIssued { write, bytes } => trace(
            "write",
            format!("{place} starts to write {bytes} bytes to its disk."),
            Some(format!("This is {}.", write_name(*write))),
        ),
        SimEventKind::WriteDurable { write } => trace(
            "durable",
            format!("{place} has finished {}.", write_name(*write)),
            None,
        ),
        SimEventKind::Crashed { lost } => faults::crashed(place, *lost),
        SimEventKind::Started { run: 1 } => detail("started", format!("{place} starts."), None),
        SimEventKind::Started { run } => story(
            "restarted",
            format!("{place} restarts."),
            Some(format!(
                "This is start {run}. First it reads its disk, and decides what it can use."
            )),
        ),
        SimEventKind::StartFailed { error } => story(
            "start-failed",
            format!("{place} can't start with the data on its disk."),
            Some(sentence(error)),
        ),
        SimEventKind::Stopped { error } => story(
            "stopped",
            format!("{place} has stopped because of an error."),
            Some(sentence(error)),
        ),
        SimEventKind::AlertRaised { alert } => alerts::raised(node_of(place), alert),
        SimEventKind::AlertCleared { alert, lasted } => {
            alerts::cleared(node_of(place), *alert, *lasted)
        }
        SimEventKind::NetworkCut { cuts } => cut(cuts),
        SimEventKind::NetworkHealed { cuts } => story(
            "healed",
            "The network is healed.".into(),
            Some(match cuts {
                0 => "No link was cut.".into(),
                1 => "One direction of a link was cut.".into(),
                cuts => format!("Links were cut in {} directions.", number(*cuts)),
            }),
        ),
        SimEventKind::NetworkMended { from, to } => story(
            "healed",
            format!("The link from {from} to {to} is healed."),
            None,
        ),
        SimEventKind::ClockDrifts { ppm } => story("clock", drift(place, *ppm), None),
        SimEventKind::ClockSet { from, to } => {
            let (direction, by) = if to >= from {
                ("forward", to.since(*from))
            } else {
                ("back", from.since(*to))
            };
            story(
                "clock",
                format!("{place}'s clock is set {direction} by {}.", span(by)),
                Some(format!(
                    "It showed {} and now shows {}.",
                    moment(*from),
                    moment(*to)
                )),
            )
        }
        SimEventKind::ModelServiceChanged { mode } => story(
            "model-service",
            format!("From now on, the model service {}.", mode.description()),
            None,
        ),
        SimEventKind::ActionRefused { why } => detail("refused", sentence(why), None),
        SimEventKind::UnsyncedSurvived {
            bytes,
            names,
            zeros,
        } => faults::survived(place, *bytes, *names, *zeros),
        SimEventKind::Killed { unsynced } => faults::killed(place, *unsynced),
        SimEventKind::BitFlipped { file, offset, bit } => story(
            "damaged",
            format!("A bit flips in {file} on {place}'s disk."),
            Some(format!("It is bit {bit} of byte {offset}.")),
        ),
        SimEventKind::FileTorn { file, bytes } => story(
            "damaged",
            format!(
                "{file} on {place}'s disk loses its last {}.",
                faults::bytes(*bytes)
            ),
            None,
        ),
        SimEventKind::FileRemoved { file } => story(
            "damaged",
            format!("{file} is deleted from {place}'s disk."),
            None,
        ),
        SimEventKind::DiskWiped { files, bytes } => story(
            "damaged",
            format!("{place}'s disk is wiped."),
            Some(format!("It had {}.", faults::files(*files, *bytes))),
        ),
        SimEventKind::DiskResized { capacity, used } => faults::resized(place, *capacity, *used),
        SimEventKind::DiskSlowed { factor: 1 } => story(
            "disk",
            format!("{place}'s disk runs at normal speed again."),
            None,
        ),
        SimEventKind::DiskSlowed { factor } => story(
            "disk",
            format!("{place}'s disk now takes {factor} times as long to store data."),
            None,
        ),
        SimEventKind::DiskLimited { bandwidth } => story(
            "disk",
            match bandwidth {
                Some(bandwidth) => format!("{place}'s disk now writes at most {bandwidth}."),
                None => format!("{place}'s disk writes at full speed again."),
            },
            None,
        ),
        SimEventKind::DiskHangs => story(
            "disk",
            format!("{place}'s disk hangs."),
            Some("No fsync returns, and none fails, until the disk is resumed.".into()),
        ),
        SimEventKind::DiskPartHangs { part } => faults::part_hangs(place, *part),
        SimEventKind::ReadHangs { to } => detail(
            "disk",
            format!("{place} can't read what {to} lacks."),
            Some("It is no longer in memory, and reads from the disk hang.".into()),
        ),
        SimEventKind::MessagesLimited { to, bytes } => links::messages_limited(place, *to, *bytes),
        SimEventKind::ConnectionStalled {
            kind,
            to,
            bytes,
            limit,
        } => links::stalled(place, *kind, *to, *bytes, *limit),
        SimEventKind::MessageStuck { kind, to } => links::stuck(place, *kind, *to),
        SimEventKind::StalledConnectionClosed { to } => links::stalled_closed(place, *to),
        SimEventKind::DiskResumed { syncs } => story(
            "disk",
            format!("{place}'s disk stores data again."),
            (*syncs > 0).then(|| format!("It finishes {} now.", count(*syncs, "fsync", "fsyncs"))),
        ),
        SimEventKind::SyncsWillFail { count } => faults::syncs_will_fail(place, *count),
        SimEventKind::DiskSaved {
            image,
            files,
            bytes,
        } => story(
            "image",
            format!("A copy of {place}'s disk is saved."),
            Some(format!(
                "It is called {image} and has {}.",
                faults::files(*files, *bytes)
            )),
        ),
        SimEventKind::DiskRestored {
            image,
            of,
            saved_at,
        } => story(
            "image",
            format!("{place}'s disk is replaced with a saved copy."),
            Some(format!(
                "The copy is called {image}. {of}'s disk was like that at {}.",
                moment(*saved_at)
            )),
        ),
        SimEventKind::CalendarSet { offset } => operators::calendar_set(place, *offset),
        SimEventKind::SettingEdited { name, value } => {
            operators::setting_edited(place, name, value)
        }
        SimEventKind::ClusterEdited {
            cluster,
            is_mistyped,
        } => operators::cluster_edited(place, *cluster, *is_mistyped),
        SimEventKind::Initialized => operators::initialized(place),
        SimEventKind::LinkChanged {
            route,
            limits,
            is_one_way,
        } => links::changed(route, limits, *is_one_way),
        SimEventKind::MessageQueued {
            message,
            bytes,
            wait,
        } => links::queued(*message, *bytes, *wait),
        SimEventKind::HeartbeatOvertakes { message } => links::overtakes(place, *message),
        SimEventKind::SendQueueFull { kind, to, unsent } => {
            links::queue_full(place, *kind, *to, *unsent)
        }
        SimEventKind::OrderAccepted {
            add,
            remove,
            voters,
        } => operators::order_accepted(place, add, remove, voters),
        SimEventKind::OrderRefused { why } => operators::order_refused(place, why),
        SimEventKind::StateAltered { key } => operators::state_altered(place, key),
        SimEventKind::RecordingBegins => recording::begins(place),
        SimEventKind::NotRecorded => recording::missing(place),
        SimEventKind::RecordingEnds => recording::ends(),
        SimEventKind::ReplayDiffers { input, release } => recording::differs(place, input, release),
        SimEventKind::Observed(observation) => recording::observed(place, *observation),
        SimEventKind::SyncWasSlow { took } => recording::slow_sync(place, *took),
        SimEventKind::SimulationBegins => recording::simulation_begins(),
        SimEventKind::ForeignSnapshotAdded { covers, cluster } => story(
            "image",
            format!("A snapshot of another cluster is put on {place}'s disk."),
            Some(format!(
                "It covers everything up to entry {} of cluster {}.",
                covers.index,
                short_name(*cluster)
            )),
        ),
        SimEventKind::ClusterRecreated { cluster, except } => faults::recreated(*cluster, except),
        SimEventKind::Paused => story(
            "paused",
            format!("{place} pauses."),
            Some("It handles no messages, and its clock continues.".into()),
        ),
        SimEventKind::Resumed { waiting: 0 } => story("resumed", format!("{place} resumes."), None),
        SimEventKind::Resumed { waiting } => story(
            "resumed",
            format!(
                "{place} resumes and handles {}.",
                count(*waiting, "waiting message", "waiting messages")
            ),
            Some("Only then does it look at its timers.".into()),
        ),
        SimEventKind::LongStepBegan { lasts } => story(
            "server-slowed",
            format!("{place} runs a command that takes {}.", span(*lasts)),
            Some(
                "It handles nothing else meanwhile. A second thread tells the others that it is \
                 busy, so that they wait."
                    .into(),
            ),
        ),
        SimEventKind::LongStepEnded => story(
            "resumed",
            format!("{place} has finished its long command."),
            Some("Only now do its messages and replies leave.".into()),
        ),
        SimEventKind::Throttled { runs, stands } => story(
            "server-slowed",
            format!(
                "{place} is throttled: it runs for {}, then pauses for {}.",
                span(*runs),
                span(*stands)
            ),
            Some("This repeats, as when a container has used up its CPU time.".into()),
        ),
        SimEventKind::ThrottlingStopped => story(
            "server-slowed",
            format!("{place} runs without pauses again."),
            None,
        ),
        SimEventKind::DialingBlocked => story(
            "dialing-blocked",
            format!("No server can open a connection to {place}."),
            Some(format!(
                "That happens while a new name doesn't resolve. Raft's messages use the \
                 connections that {place} opens itself, but no request can be forwarded to it."
            )),
        ),
        SimEventKind::DialingAllowed => story(
            "dialing-allowed",
            format!("The other servers can connect to {place} again."),
            None,
        ),
        SimEventKind::ClusterFound { peer } => story(
            "cluster-found",
            format!("{place} learns from {peer} that the cluster is not new."),
            Some(format!(
                "{place} was prepared for a new cluster, but {peer} has entries. So {place} may be \
                 replacing a disk that had votes. It starts again as a server that has lost its data."
            )),
        ),
        SimEventKind::LateByThrottle => trace(
            "server-slowed",
            format!("{place} is late because it is throttled. Its clock is right."),
            None,
        ),
        SimEventKind::ServerAdded { site, replaces } => {
            operators::server_added(place, site.as_deref(), *replaces)
        }
        SimEventKind::SiteChanged { name, nodes } => links::site_changed(name, nodes),
        SimEventKind::ServerSlowed { factor: 1 } => story(
            "server-slowed",
            format!("{place} runs at normal speed again."),
            None,
        ),
        SimEventKind::ServerSlowed { factor } => story(
            "server-slowed",
            format!("{place} slows down: it needs {factor} ms for each message."),
            None,
        ),
        SimEventKind::InputQueued { message, ahead } => trace(
            "waits",
            match message {
                Some(message) => format!("Message {message} waits until {place} can handle it."),
                None => format!("{place} is paused or slow, so its next task has to wait."),
            },
            (*ahead > 0).then(|| {
                let others = count(*ahead, "other message is", "other messages are");
                format!("Before it, {others} handled.")
            }),
        ),
        SimEventKind::TimersSet { timers } => timers_set(timers),
        SimEventKind::TimersHeld => story(
            "timers",
            "The election timers are held.".into(),
            Some("A server now starts an election only when it is made to time out.".into()),
        ),
        SimEventKind::TimersReleased => story(
            "timers",
            "The election timers run again.".into(),
            Some("A server that hears from no leader starts an election by itself.".into()),
        ),
        SimEventKind::TimeoutOrdered { waits, leader } => timeout_ordered(place, *waits, *leader),
    }
}

/// Names a sender or receiver for use in a sentence.
pub fn name(place: Place) -> String {
    match place {
        Place::Model => "the model".into(),
        Place::Node(_) | Place::Client(_) | Place::World => place.to_string(),
    }
}

fn node_of(place: Place) -> NodeId {
    match place {
        Place::Node(node) => node,
        Place::Client(_) | Place::World | Place::Model => unreachable!("replicas live on servers"),
    }
}

/// Describes a clock's drift. One part per million is one microsecond per second.
fn drift(place: Place, ppm: i64) -> String {
    let in_a_second = span(Duration::micros(ppm.unsigned_abs()));
    match ppm {
        0 => format!("{place}'s clock now runs at normal speed."),
        1.. => format!("{place}'s clock now gains {in_a_second} per second."),
        ..0 => format!("{place}'s clock now loses {in_a_second} per second."),
    }
}

fn write_name(write: WriteId) -> &'static str {
    match write.queue {
        DiskQueue::Log => "a write to its log",
        DiskQueue::Snapshot => "a write to its snapshot file",
    }
}

fn lost(
    message: MessageId,
    kind: MessageKind,
    from: Address,
    to: Address,
    why: LossReason,
) -> Explanation {
    let from = name(from.into());
    let to = name(to.into());
    let why = match why {
        LossReason::Network => {
            let what = a_message(kind);
            let caption = format!("The network loses {what} from {from} to {to}.");
            return detail("lost", caption, Some(format!("It is message {message}.")));
        }
        LossReason::NotRecorded => {
            let caption = format!(
                "The recording doesn't say whether {to} got {}.",
                a_message(kind)
            );
            return trace(
                "not-recorded",
                caption,
                Some(format!("It is message {message}.")),
            );
        }
        LossReason::Cut => "the link is cut".into(),
        LossReason::ReceiverDown => format!("{to} is down"),
        LossReason::ClusterGone => "its cluster is gone".into(),
        LossReason::ReceiverFull => format!("{to} has no room for it"),
        LossReason::Undialable => format!("no connection to {to} can be opened"),
        LossReason::RollCall => format!("{to} doesn't know yet whether the cluster is new"),
        LossReason::ByHand => {
            let caption = format!("Message {message} is dropped.");
            let reason = format!("{from} had sent {} to {to}", a_message(kind));
            return story("dropped", caption, Some(sentence(reason)));
        }
    };

    let lost = format!("{} from {from} to {to} is lost: {why}", a_message(kind));
    trace(
        "lost",
        sentence(lost),
        Some(format!("It is message {message}.")),
    )
}

/// Names a kind of message with its article: `a vote request`.
pub fn a_message(kind: MessageKind) -> &'static str {
    match kind {
        MessageKind::PreVoteRequest => "a pre-vote request",
        MessageKind::PreVoteResponse => "a pre-vote response",
        MessageKind::TimeoutNow => "TimeoutNow",
        MessageKind::VoteRequest => "a vote request",
        MessageKind::VoteResponse => "a vote response",
        MessageKind::Append => "an append request",
        MessageKind::Heartbeat => "a heartbeat",
        MessageKind::HeartbeatResponse => "a heartbeat response",
        MessageKind::AppendResponse => "an append response",
        MessageKind::Snapshot => "snapshot data",
        MessageKind::SnapshotResponse => "a snapshot response",
        MessageKind::ReadIndex => "a read index request",
        MessageKind::ReadIndexResponse => "a read index response",
        MessageKind::Request => "a request",
        MessageKind::Response => "an answer",
        MessageKind::Question => "a question",
        MessageKind::Advice => "an answer",
        MessageKind::Status => "a status request",
        MessageKind::StatusResponse => "a status response",
        MessageKind::Report => "a report request",
        MessageKind::ReportResponse => "a report",
    }
}

fn cut(cuts: &[(NodeId, NodeId)]) -> Explanation {
    let (caption, reason) = match (cuts, sides(cuts)) {
        ([], _) => {
            let caption = "Nothing changes: these links are already cut.";
            return detail("cut", caption.into(), None);
        }
        ([(from, to)], _) => (format!("The link from {from} to {to} is cut."), None),
        (_, Some((one, other))) => (
            match (&one[..], &other[..]) {
                ([one], [other]) => format!("The link between {one} and {other} is cut."),
                ([alone], others) | (others, [alone]) => {
                    format!("{alone} is isolated from {}.", list(others))
                }
                _ => {
                    let names = |side: &[NodeId]| side.iter().map(NodeId::to_string).collect();
                    let one: Vec<_> = names(&one);
                    let other: Vec<_> = names(&other);
                    let one = one.join(", ");
                    let other = other.join(", ");
                    format!("The network is partitioned: {one} | {other}.")
                }
            },
            None,
        ),
        (_, None) => {
            let directions = cuts.iter().map(|(from, to)| format!("{from} to {to}"));
            (
                format!(
                    "The network is cut in {} directions.",
                    number(cuts.len() as u64)
                ),
                Some(format!("No message gets from {}.", list(directions))),
            )
        }
    };
    story("cut", caption, reason)
}

/// Returns the two sides if `cuts` are exactly the links between two groups, in both directions.
fn sides(cuts: &[(NodeId, NodeId)]) -> Option<(Vec<NodeId>, Vec<NodeId>)> {
    let nodes: SmallSet<NodeId> = cuts.iter().flat_map(|(from, to)| [*from, *to]).collect();
    let first = *nodes.first()?;
    let (other, one): (Vec<_>, Vec<_>) = nodes.iter().partition(|to| cuts.contains(&(first, **to)));
    let is_cut_both_ways = |a, b| cuts.contains(&(a, b)) && cuts.contains(&(b, a));
    let are_separated = one
        .iter()
        .all(|a| other.iter().all(|b| is_cut_both_ways(*a, *b)));
    (are_separated && cuts.len() == 2 * one.len() * other.len()).then_some((one, other))
}

/// Explains an order to time out. `waits` is how long the server must wait first, or `None` until
/// its vote is stored.
fn timeout_ordered(node: Place, waits: Option<Duration>, leader: Option<NodeId>) -> Explanation {
    let (caption, reason) = match (waits, leader) {
        (Some(Duration::ZERO), _) => (
            format!("{node} times out."),
            "Its election timer is made to run out now.".into(),
        ),
        (Some(waits), Some(leader)) => (
            format!("{node} will time out when its promise to {leader} ends."),
            format!(
                "It has promised to elect no other leader for {} more, and leases rest on that. \
                 Each message from {leader} renews the promise. Cut {leader} off, or turn on \
                 \"As in the paper\".",
                span(waits)
            ),
        ),
        (Some(waits), None) => (
            format!("{node} will time out in {}.", span(waits)),
            "It may have promised a leader to wait until then, or it has just given up leading."
                .into(),
        ),
        (None, _) => (
            format!("{node} will time out when its vote is stored."),
            "No election timer runs out while a vote waits for the disk.".into(),
        ),
    };
    story("timers", caption, Some(reason))
}

fn timers_set(timers: &[(NodeId, Instant)]) -> Explanation {
    let (caption, reason) = match timers {
        [(node, at)] => (
            format!("{node}'s election timer now runs out at {}.", moment(*at)),
            None,
        ),
        _ => {
            let together = timers.windows(2).all(|pair| pair[0].1 == pair[1].1);
            let when = if together {
                "together"
            } else {
                "one after the other"
            };
            let each = timers.iter().map(|(node, at)| format!("{node}'s at {at}"));
            (
                format!("The election timers now run out {when}."),
                Some(format!("The moments are: {}.", list(each))),
            )
        }
    };
    story("timers", caption, reason)
}

fn client(place: Place, event: &ClientEvent) -> Explanation {
    match event {
        ClientEvent::Invoked(operation) => {
            let (short, whole) = quote_code(operation.to_string(), 12);
            let reason = whole.map(|whole| format!("The request: {whole}."));
            let meaning = operation
                .redis_command()
                .map(|row| format!("{}: {}.", row.name.to_uppercase(), row.summary));
            let reason = reason
                .into_iter()
                .chain(meaning)
                .reduce(|request, meaning| format!("{request} {meaning}"));
            detail("asks", format!("{place} asks: {short}"), reason)
        }
        ClientEvent::Retried { attempt, to, why } => detail(
            "retries",
            match why {
                RetryReason::TimedOut => format!("{place} got no answer, so it asks {to}."),
                RetryReason::Redirected => {
                    format!("{place} asks {to}, because {to} is the leader.")
                }
                RetryReason::NoLeader => {
                    format!("{place} asks {to}: the last server knew no leader.")
                }
                RetryReason::Busy => format!("{place} tries again at {to}: it was asked to wait."),
                RetryReason::Unknown => {
                    format!("{place} asks {to}: the old leader can't say what happened.")
                }
                RetryReason::Disconnected => {
                    format!("{place} asks {to}: the connection to the last server has ended.")
                }
                RetryReason::Unacknowledged => {
                    format!("{place} tries again at {to}: its session held too many answers.")
                }
            },
            Some(format!("This is attempt {attempt}.")),
        )
        .by("Clients find the leader", &paper("8")),
        ClientEvent::SessionOpened(session) => {
            let reason = "A client's first write needs a session, which is an entry of its own. It numbers the \
                          writes, so that none is applied twice.";
            let caption = format!("{place} opens session {session}.");
            detail("session", caption, Some(reason.into()))
                .by("Client sessions", &dissertation("6.3"))
        }
        ClientEvent::SessionExpired(session) => story(
            "session-expired",
            format!("{place}'s session {session} has expired."),
            Some("A write without an answer is never sent again in another session: it could be applied \
                 twice.".into()),
        )
        .by("Client sessions", &dissertation("6.3")),
        ClientEvent::WorkloadStarted(workload) => story(
            "workload",
            format!(
                "{place} starts a workload of {} per second.",
                count(workload.rate, "request", "requests")
            ),
            Some(format!(
                "{}% of the requests are reads. They use {}.",
                workload.reads_percent,
                count(workload.keys, "key", "keys")
            )),
        ),
        ClientEvent::WorkloadEnded => story("workload", format!("{place}'s workload ends."), None),
        ClientEvent::Paused(session) => story(
            "paused",
            format!("{place} pauses until session {session} has expired."),
            None,
        ),
        ClientEvent::Resumed => story(
            "resumed",
            format!("{place} resumes: its session has expired."),
            None,
        ),
        ClientEvent::Answered(answered) => self::answered(place, answered),
    }
}

fn answered(place: Place, answered: &Answered) -> Explanation {
    let after = span(answered.answered_at.since(answered.invoked_at));
    let what = result_text(&answered.result);
    let (caption, whole) = match &answered.result {
        OperationResult::GivenUp { .. } => (format!("{place} gives up after {after}."), Some(what)),
        OperationResult::Refused(_) => (
            format!("{place}'s request is refused after {after}."),
            Some(what),
        ),
        OperationResult::Applied { .. } | OperationResult::Listed { .. } => {
            let (short, whole) = quote(what, 7);
            let caption = format!("{place} gets its answer after {after}: {short}");
            (end(caption), whole)
        }
    };

    let whole = whole.map(|whole| format!("The answer: {whole}."));
    let staleness = answered.staleness.map(server::staleness_text).map(sentence);
    let reason = [
        Some(format!(
            "The request: {}.",
            code(&answered.operation.to_string())
        )),
        whole,
        staleness,
    ];
    let reason: Vec<String> = reason.into_iter().flatten().collect();
    detail("answered", caption, Some(reason.join(" ")))
}

/// Describes the result of a client's request, and how stale it may be.
pub fn answered_text(answered: &Answered) -> String {
    let what = result_text(&answered.result);
    match answered.staleness {
        Some(staleness) => format!("{what}; {}", server::staleness_text(staleness)),
        None => what,
    }
}

#[cfg(test)]
mod tests {
    use super::{client, cut};
    use flotilla_sim::{ClientEvent, Operation, Place};
    use flotilla_types::NodeId;

    #[test]
    fn a_redis_command_is_explained_by_its_row_of_the_table() {
        let operation = Operation::redis("incr visits");
        let told = client(
            Place::Node(NodeId(1)),
            &ClientEvent::Invoked(operation.into()),
        );
        assert_eq!(
            told.reason.as_deref(),
            Some("INCR: Increments an integer by 1.")
        );
    }

    #[test]
    fn cut_links_are_told_by_the_sides_between_which_they_lie() {
        let both = |pairs: &[(u32, u32)]| -> Vec<(u32, u32)> {
            let back = pairs.iter().map(|(from, to)| (*to, *from));
            pairs.iter().copied().chain(back).collect()
        };
        let table = [
            (vec![(1, 2)], "The link from n1 to n2 is cut."),
            (both(&[(1, 2)]), "The link between n1 and n2 is cut."),
            (both(&[(3, 1), (3, 2)]), "n3 is isolated from n1 and n2."),
            (
                both(&[(1, 3), (1, 4), (1, 5), (2, 3), (2, 4), (2, 5)]),
                "The network is partitioned: n1, n2 | n3, n4, n5.",
            ),
            (
                vec![(1, 2), (1, 3)],
                "The network is cut in two directions.",
            ),
            (
                both(&[(1, 2), (2, 3), (3, 4)]),
                "The network is cut in six directions.",
            ),
        ];
        for (cuts, caption) in table {
            let cuts = cuts.into_iter();
            let cuts: Vec<_> = cuts.map(|(from, to)| (NodeId(from), NodeId(to))).collect();
            assert_eq!(cut(&cuts).caption, caption);
        }
    }
}
