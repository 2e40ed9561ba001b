//! Describes actions before they are done. Whether an action is possible is known only when its
//! time comes.

use super::cache::{command_text, key_count};
use super::user_text::{code, without_code};
use super::{
    Explanation, count, detail, faults, links, list, operators, quote, span, story, truncate_words,
    world,
};
use crate::model::MarkerKind;
use flotilla_cache::{Command, Configure};
use flotilla_sim::{Action, Application, MessageName, Place, SimEventKind};
use flotilla_types::{Duration, NodeId};

/// Returns an action's short label for the timeline: `n3 crashed`.
pub fn label(action: &Action) -> String {
    match action {
        Action::Crash { node, .. } => format!("{node} crashed"),
        Action::Kill { node } => format!("{node} killed"),
        Action::Restart { node } => format!("{node} restarted"),
        Action::ShutDown { node } => format!("{node} shut down"),
        Action::Pause { node } => format!("{node} paused"),
        Action::Resume { node } => format!("{node} resumed"),
        Action::SlowServer { node, .. } => format!("{node}'s speed changed"),
        Action::BlockDialing { node } => format!("{node} can't be dialed"),
        Action::AllowDialing { node } => format!("{node} can be dialed again"),
        Action::Throttle { node, .. } => format!("{node} throttled"),
        Action::StopThrottling { node } => format!("{node} no longer throttled"),
        Action::LimitDisk { node, bandwidth } => match bandwidth {
            Some(bandwidth) => format!("{node}'s disk limited to {bandwidth}"),
            None => format!("{node}'s disk no longer limited"),
        },
        Action::HangDisk { node } => format!("{node}'s disk hung"),
        Action::HangDiskPart { node, part } => {
            format!("{node}'s {} hung", super::faults::disk_part(*part))
        }
        Action::LimitMessages { node, bytes, .. } => match bytes {
            Some(_) => format!("{node}'s messages limited"),
            None => format!("{node}'s messages no longer limited"),
        },
        Action::ResumeDisk { node } => format!("{node}'s disk resumed"),
        Action::TimeOut { node } => format!("{node} timed out"),
        Action::HoldTimers {} => "election timers held".into(),
        Action::ReleaseTimers {} => "election timers released".into(),
        Action::AlignTimers {} => "election timers aligned".into(),
        Action::SpreadTimers {} => "election timers spread".into(),
        Action::Simulate {} => "simulation begins".into(),
        Action::Isolate { .. } | Action::Partition { .. } | Action::Cut { .. } => {
            "network cut".into()
        }
        Action::Mend { from, to } => format!("link from {from} to {to} healed"),
        Action::Heal {} => "network healed".into(),
        Action::SetLink { .. } => "link changed".into(),
        Action::SetConnection { .. } => "connection between sites changed".into(),
        Action::SetSite { .. } => "site changed".into(),
        Action::AddServer { replaces: None, .. } => "server added".into(),
        Action::AddServer {
            replaces: Some(node),
            ..
        } => format!("{node} replaced"),
        Action::OrderMembers { add, remove } => {
            format!("request to {}", operators::order(add, remove))
        }
        Action::AlterState { node, .. } => format!("{node}'s memory changed"),
        Action::Drop { .. } => "message dropped".into(),
        Action::Delay { .. } => "message delayed".into(),
        Action::Deliver { .. } => "message delivered".into(),
        Action::Duplicate { .. } => "message duplicated".into(),
        Action::Write { client, keys, .. } => format!("{client} set {}", key_count(*keys as usize)),
        Action::Read { client, keys, .. } => format!("{client} read {}", key_count(*keys as usize)),
        Action::PauseClient { client } => format!("{client} paused"),
        Action::RestClient { client } => format!("{client} idle"),
        Action::WakeClient { client } => format!("{client} resumed"),
        Action::Workload(_) => "workload started".into(),
        Action::StopWorkload { .. } => "workload stopped".into(),
        Action::ConfigureCache { .. } => "cache settings changed".into(),
        Action::ModelService { .. } => "model service changed".into(),
        Action::TakeSnapshot { node } => format!("{node} took a snapshot"),
        Action::TransferLeadership { .. } => "leadership handed over".into(),
        Action::ChangeMembership { .. } => "members changed".into(),
        Action::DriftClock { node, .. } | Action::JumpClock { node, .. } => {
            format!("{node}'s clock changed")
        }
        Action::KeepImage { node, .. } => format!("{node}'s disk copied"),
        Action::Corrupt { node, .. } => format!("bit flipped on {node}'s disk"),
        Action::Tear { node, .. } => format!("file truncated on {node}'s disk"),
        Action::RemoveFile { node, .. } => format!("file deleted from {node}'s disk"),
        Action::WipeDisk { node } => format!("{node}'s disk wiped"),
        Action::AddForeignSnapshot { node } => format!("{node} got another cluster's snapshot"),
        Action::RestoreImage { node, .. } => format!("{node}'s disk replaced with a copy"),
        Action::ResizeDisk { node, bytes } => match bytes {
            Some(bytes) => format!("{node}'s disk limited to {}", faults::bytes(*bytes)),
            None => format!("space freed on {node}'s disk"),
        },
        Action::SlowDisk { node, factor: 1 } => format!("{node}'s disk back to normal speed"),
        Action::SlowDisk { node, .. } => format!("{node}'s disk slowed down"),
        Action::FailSyncs { node, count: 0 } => format!("{node}'s disk repaired"),
        Action::FailSyncs { node, .. } => format!("{node}'s next fsync fails"),
        Action::RecreateCluster { .. } => "new cluster".into(),
        Action::SetCalendar { node, .. } => format!("{node}'s calendar set"),
        Action::EditSetting { node, .. }
        | Action::MistypeCluster { node }
        | Action::CorrectCluster { node } => format!("{node}'s settings changed"),
        Action::Init { node } => format!("{node} initialized"),
        Action::Ask { client, operation } => {
            format!(
                "{client}'s request: {}",
                truncate_words(operation.to_string(), 6)
            )
        }
        Action::Send { client, lines, .. } => {
            format!("{client} sent: {}", truncate_words(lines.join("; "), 6))
        }
        Action::Close {
            client,
            only_sending: true,
            ..
        } => format!("{client} stopped sending"),
        Action::Close { client, .. } => format!("{client} closed a connection"),
        Action::Connect { client, node: None } => format!("{client} looked for the leader"),
        Action::Connect {
            client,
            node: Some(node),
        } => format!("{client} connected to {node}"),
        Action::RunApplication {
            client,
            application,
            ..
        } => {
            format!("{client} started an application: {}", application.name())
        }
    }
}

/// Describes an action in a whole sentence: `n3 restarts.`
pub fn sentence(action: &Action) -> String {
    without_code(&marked_sentence(action))
}

/// Like [`sentence`], with users' data marked by [`code`].
#[must_use]
pub fn marked_sentence(action: &Action) -> String {
    match action {
        Action::Crash { node, .. } => format!("{node} crashes and loses its memory."),
        Action::Kill { node } => format!("{node}'s process is killed. Its files are intact."),
        Action::Restart { node } => format!("{node} restarts."),
        Action::ShutDown { node } => format!("{node} shuts down in an orderly way."),
        Action::Pause { node } => caption(*node, &SimEventKind::Paused),
        Action::Resume { node } => format!("{node} resumes."),
        Action::SlowServer { node, factor } => {
            caption(*node, &SimEventKind::ServerSlowed { factor: *factor })
        }
        Action::Throttle { node, runs, stands } => {
            let runs = *runs;
            let stands = *stands;
            caption(*node, &SimEventKind::Throttled { runs, stands })
        }
        Action::StopThrottling { node } => caption(*node, &SimEventKind::ThrottlingStopped),
        &Action::LimitDisk { node, bandwidth } => {
            caption(node, &SimEventKind::DiskLimited { bandwidth })
        }
        Action::BlockDialing { node } => caption(*node, &SimEventKind::DialingBlocked),
        Action::AllowDialing { node } => caption(*node, &SimEventKind::DialingAllowed),
        Action::HangDisk { node } => caption(*node, &SimEventKind::DiskHangs),
        &Action::HangDiskPart { node, part } => {
            caption(node, &SimEventKind::DiskPartHangs { part })
        }
        &Action::LimitMessages { node, to, bytes } => {
            caption(node, &SimEventKind::MessagesLimited { to, bytes })
        }
        Action::ResumeDisk { node } => caption(*node, &SimEventKind::DiskResumed { syncs: 0 }),
        Action::Simulate {} => "A simulation takes over from the recording.".into(),
        Action::TimeOut { node } => format!("{node} is made to time out."),
        Action::HoldTimers {} => "The election timers are held.".into(),
        Action::ReleaseTimers {} => "The election timers run again.".into(),
        Action::AlignTimers {} => "The election timers run out together.".into(),
        Action::SpreadTimers {} => "The election timers run out one after the other.".into(),
        Action::Isolate { node } => format!("{node} is isolated from all other servers."),
        Action::Partition { groups } => {
            let groups: Vec<String> = groups.iter().map(list).collect();
            format!("The network is partitioned: {}.", groups.join(" | "))
        }
        Action::Cut { from, to } => format!("The link from {from} to {to} is cut."),
        Action::Mend { from, to } => format!("The link from {from} to {to} is healed."),
        Action::Heal {} => "The network is healed.".into(),
        Action::SetLink { .. } | Action::SetConnection { .. } => action
            .link_change()
            .map(|change| links::changed(&change.route, &change.limits, change.is_one_way).text())
            .unwrap_or_default(),
        Action::SetSite { name, nodes } => links::site_changed(name, nodes).text(),
        Action::AddServer { replaces: None, .. } => "A new server joins the cluster.".into(),
        Action::AddServer {
            replaces: Some(node),
            ..
        } => format!("A new server replaces {node}."),
        Action::OrderMembers { add, remove } => format!(
            "An operator tells the leader to {}.",
            operators::order(add, remove)
        ),
        Action::AlterState { node, key } => {
            format!("A bit of {} flips in {node}'s memory.", code(key))
        }
        Action::Drop { message } => format!("{} is dropped.", subject(*message)),
        Action::Delay { message, by } => {
            format!("{} is delayed by {}.", subject(*message), span(*by))
        }
        Action::Deliver { message } => format!("{} arrives at once.", subject(*message)),
        Action::Duplicate { message } => format!("{} is duplicated.", subject(*message)),
        Action::Write { client, keys, .. } => {
            let keys = key_count(*keys as usize);
            format!("{client} sets {keys}, one after the other.")
        }
        Action::Read { client, keys, .. } => {
            let keys = key_count(*keys as usize);
            format!("{client} reads {keys}, one after the other.")
        }
        Action::PauseClient { client } => format!("{client} pauses until its session has expired."),
        Action::RestClient { client } => format!("{client} goes idle."),
        Action::WakeClient { client } => format!("{client} resumes its requests."),
        Action::Workload(workload) => {
            let client = workload.client.map(|client| client.to_string());
            let client = client.unwrap_or("Each client".into());
            let rate = count(workload.rate, "request", "requests");
            format!("{client} starts a workload of {rate} per second.")
        }
        Action::StopWorkload { client: None, .. } => "All workloads end.".into(),
        Action::StopWorkload {
            client: Some(client),
            ..
        } => format!("{client}'s workload ends."),
        Action::ConfigureCache {
            policy,
            capacity_bytes,
        } => {
            let policy = *policy;
            let capacity = *capacity_bytes;
            let change = command_text(&Command::Configure(Configure { policy, capacity }));
            format!("The cache gets new settings: {change}.")
        }
        Action::ModelService { mode } => {
            format!("From now on, the model service {}.", mode.description())
        }
        Action::TakeSnapshot { node } => format!("{node} takes a snapshot."),
        Action::TransferLeadership { to: None } => "The leader hands over leadership.".into(),
        Action::TransferLeadership { to: Some(to) } => {
            format!("The leader hands over leadership to {to}.")
        }
        Action::ChangeMembership { voters, learners } => {
            let voters = list(voters);
            let learners = list(learners);
            format!("The leader changes the members. Voters: {voters}. Learners: {learners}.")
        }
        Action::DriftClock { node, ppm } => {
            caption(*node, &SimEventKind::ClockDrifts { ppm: *ppm })
        }
        Action::JumpClock {
            node,
            forward,
            back,
        } => clock_set(*node, *forward, *back),
        Action::Corrupt { node, file, .. } => format!("A bit flips in {file} on {node}'s disk."),
        Action::Tear { node, file, bytes } => {
            let bytes = faults::bytes(*bytes);
            format!("{file} on {node}'s disk loses its last {bytes}.")
        }
        Action::RemoveFile { node, file } => format!("{file} is deleted from {node}'s disk."),
        Action::WipeDisk { node } => format!("{node}'s disk is wiped."),
        Action::ResizeDisk { node, bytes } => {
            faults::resized(Place::Node(*node), *bytes, 0).caption
        }
        Action::SlowDisk { node, factor } => {
            caption(*node, &SimEventKind::DiskSlowed { factor: *factor })
        }
        Action::FailSyncs { node, count } => {
            faults::syncs_will_fail(Place::Node(*node), *count).caption
        }
        Action::AddForeignSnapshot { node } => {
            format!("A snapshot of another cluster is put on {node}'s disk.")
        }
        Action::KeepImage { node, .. } => format!("A copy of {node}'s disk is saved."),
        Action::RestoreImage { node, .. } => {
            format!("{node}'s disk is replaced with a saved copy.")
        }
        Action::RecreateCluster { .. } => "A new cluster starts with empty disks.".into(),
        Action::SetCalendar {
            node,
            ahead,
            behind,
        } => {
            let micros = |by: &Option<Duration>| by.unwrap_or_default().0.cast_signed();
            let offset = micros(ahead) - micros(behind);
            caption(*node, &SimEventKind::CalendarSet { offset })
        }
        Action::EditSetting { node, name, value } => {
            let name = name.clone();
            let value = value.clone();
            caption(*node, &SimEventKind::SettingEdited { name, value })
        }
        Action::MistypeCluster { node } => {
            format!("The cluster's id is mistyped in {node}'s settings.")
        }
        Action::CorrectCluster { node } => {
            format!("The cluster's id is corrected in {node}'s settings.")
        }
        Action::Init { node } => caption(*node, &SimEventKind::Initialized),
        Action::Ask { client, operation } => {
            format!("{client} asks: {}", code(&operation.to_string()))
        }
        Action::Send {
            client,
            lines,
            connection: 1,
            ..
        } => format!("{client} sends: {}", code(&lines.join("; "))),
        Action::Send {
            client,
            lines,
            connection,
            ..
        } => {
            format!(
                "{client} sends on {}: {}",
                connection_name(*connection),
                code(&lines.join("; "))
            )
        }
        Action::Close {
            client,
            connection,
            only_sending: true,
        } => {
            format!(
                "{client} stops sending on {}, but still reads.",
                connection_name(*connection)
            )
        }
        Action::Close {
            client, connection, ..
        } => format!("{client} closes {}.", connection_name(*connection)),
        Action::Connect { client, node: None } => {
            format!("{client} asks Sentinel for the leader, and connects there.")
        }
        Action::Connect {
            client,
            node: Some(node),
        } => format!("{client} connects to {node}."),
        Action::RunApplication {
            client,
            application,
            duration,
            connections,
            ..
        } => {
            let connections = count(u64::from(*connections), "connection", "connections");
            let does = work(*application);
            let duration = span(*duration);
            format!("{client} {does} for {duration}, on {connections}.")
        }
    }
}

/// Names a message at the start of a sentence: `The vote request number 3 from n1 to n2`.
fn subject(message: MessageName) -> String {
    match message {
        MessageName::OnLink {
            from,
            to,
            kind,
            number,
        } => {
            let kind = kind.name().replace("pre_", "pre-").replace('_', " ");
            format!("The {kind} number {number} from {from} to {to}")
        }
        MessageName::Id(id) => format!("Message {id}"),
    }
}

/// Returns where the timeline shows an action, and with which mark.
pub fn place_and_marker(action: &Action) -> (Place, Option<MarkerKind>) {
    match *action {
        Action::Crash { node, .. } | Action::Kill { node, .. } | Action::Pause { node, .. } => {
            (Place::Node(node), Some(MarkerKind::Crash))
        }
        Action::Restart { node, .. } | Action::Resume { node, .. } => {
            (Place::Node(node), Some(MarkerKind::Restart))
        }
        Action::Corrupt { node, .. }
        | Action::Tear { node, .. }
        | Action::RemoveFile { node, .. }
        | Action::WipeDisk { node, .. }
        | Action::AddForeignSnapshot { node, .. }
        | Action::HangDisk { node }
        | Action::HangDiskPart { node, .. }
        | Action::LimitDisk { node, .. }
        | Action::ResumeDisk { node }
        | Action::RestoreImage { node, .. } => (Place::Node(node), Some(MarkerKind::Disk)),
        Action::ShutDown { node, .. }
        | Action::SlowServer { node, .. }
        | Action::Throttle { node, .. }
        | Action::StopThrottling { node }
        | Action::BlockDialing { node }
        | Action::AllowDialing { node }
        | Action::TimeOut { node }
        | Action::TakeSnapshot { node, .. }
        | Action::DriftClock { node, .. }
        | Action::JumpClock { node, .. }
        | Action::KeepImage { node, .. }
        | Action::ResizeDisk { node, .. }
        | Action::SlowDisk { node, .. }
        | Action::FailSyncs { node, .. }
        | Action::SetCalendar { node, .. }
        | Action::EditSetting { node, .. }
        | Action::MistypeCluster { node, .. }
        | Action::CorrectCluster { node, .. }
        | Action::AlterState { node, .. }
        | Action::Init { node, .. } => (Place::Node(node), None),
        Action::Write { client, .. }
        | Action::Read { client, .. }
        | Action::PauseClient { client, .. }
        | Action::RestClient { client }
        | Action::WakeClient { client }
        | Action::Send { client, .. }
        | Action::Connect { client, .. }
        | Action::Close { client, .. }
        | Action::RunApplication { client, .. }
        | Action::Ask { client, .. } => (Place::Client(client), None),
        Action::Isolate { .. }
        | Action::Partition { .. }
        | Action::Cut { .. }
        | Action::Mend { .. }
        | Action::SetLink { .. }
        | Action::LimitMessages { .. }
        | Action::SetConnection { .. }
        | Action::Heal { .. } => (Place::World, Some(MarkerKind::Network)),
        Action::RecreateCluster { .. } => (Place::World, Some(MarkerKind::Disk)),
        Action::AlignTimers { .. }
        | Action::SpreadTimers { .. }
        | Action::HoldTimers {}
        | Action::ReleaseTimers {}
        | Action::Simulate { .. }
        | Action::Drop { .. }
        | Action::Delay { .. }
        | Action::Deliver { .. }
        | Action::Duplicate { .. }
        | Action::StopWorkload { .. }
        | Action::ConfigureCache { .. }
        | Action::ModelService { .. }
        | Action::TransferLeadership { .. }
        | Action::ChangeMembership { .. }
        | Action::OrderMembers { .. }
        | Action::AddServer { .. }
        | Action::SetSite { .. }
        | Action::Workload(_) => (Place::World, None),
    }
}

pub(super) fn connection_name(connection: u32) -> String {
    match connection {
        1 => "its connection".into(),
        _ => format!("its connection {connection}"),
    }
}

fn work(application: Application) -> &'static str {
    match application {
        Application::Lists => "appends to lists",
        Application::Transfers => "moves amounts between keys",
        Application::Jobs => "pushes and takes jobs",
        Application::Workers => "waits for jobs",
        Application::Bulk => "writes large values, and a few small ones",
        Application::LargeReplies => "takes large jobs, and writes a few small values",
        Application::CostlyScripts => "runs costly scripts, and writes a few small values",
        Application::LongScripts => "runs long scripts now and then",
        Application::CacheAside => "reads keys, and writes those that are absent",
        Application::Wakeups => "wakes connections that wait",
        Application::Dialogues => "sends commands with known answers",
        Application::Groups => "reads a stream in a consumer group",
        Application::Discovery => "asks Sentinel for the leader",
        Application::Messages => "publishes and subscribes",
        Application::Notifications => "writes keys, and listens for their changes",
        Application::LocalCache => "keeps what it reads until its server says that it has changed",
        Application::Locks => "takes locks",
        Application::Scans => "adds and scans keys",
        Application::Load => "writes without a pause",
        Application::Commands => "sends random commands",
    }
}

/// Explains the action as an event.
pub fn explain(action: &Action) -> Explanation {
    let (caption, whole) = quote(sentence(action), super::CAPTION_WORDS);
    match action {
        Action::RunApplication { .. } => story("application", caption, whole),
        _ => detail("connection", caption, whole),
    }
}

/// Returns the caption of the event that an action will cause, so that both use the same words.
fn caption(node: NodeId, event: &SimEventKind) -> String {
    world::explain(Place::Node(node), event).caption
}

fn clock_set(node: NodeId, forward: Option<Duration>, back: Option<Duration>) -> String {
    let (direction, by) = match back {
        Some(by) => ("back", by),
        None => ("forward", forward.unwrap_or_default()),
    };
    format!("{node}'s clock is set {direction} by {}.", span(by))
}

#[cfg(test)]
mod tests {
    use super::{label, sentence};
    use flotilla_sim::Scenario;
    use flotilla_types::with_header;

    #[test]
    fn actions_are_told_with_their_numbers() {
        let table = [
            (
                "do = \"partition\", groups = [[1, 2], [3]]",
                "network cut",
                "The network is partitioned: n1 and n2 | n3.",
            ),
            (
                "do = \"jump_clock\", node = 2, back = \"2s\"",
                "n2's clock changed",
                "n2's clock is set back by 2 s.",
            ),
            (
                "do = \"slow_disk\", node = 2, factor = 9",
                "n2's disk slowed down",
                "n2's disk now takes 9 times as long to store data.",
            ),
            (
                "do = \"workload\", rate = 20, keys = 5",
                "workload started",
                "Each client starts a workload of 20 requests per second.",
            ),
            (
                "do = \"change_membership\", voters = [1, 2]",
                "members changed",
                "The leader changes the members. Voters: n1 and n2. Learners: none.",
            ),
            (
                "do = \"put\", client = 1, key = \"k\", value = \"a b c d e\"",
                "c1's request: SET k \"a b c …",
                "c1 asks: SET k \"a b c d e\"",
            ),
            (
                r#"do = "send", client = 1, lines = ["MULTI", "SET a 1", "GET a", "EXEC"]"#,
                "c1 sent: MULTI; SET a 1; GET …",
                "c1 sends: MULTI; SET a 1; GET a; EXEC",
            ),
            (
                r#"do = "send", client = 1, connection = 2, lines = ["PING"]"#,
                "c1 sent: PING",
                "c1 sends on its connection 2: PING",
            ),
            (
                r#"do = "close", client = 1"#,
                "c1 closed a connection",
                "c1 closes its connection.",
            ),
            (
                r#"do = "close", client = 1, only_sending = true"#,
                "c1 stopped sending",
                "c1 stops sending on its connection, but still reads.",
            ),
            (
                r#"do = "run_application", client = 1, application = "jobs", duration = "2s", connections = 3"#,
                "c1 started an application: jobs",
                "c1 pushes and takes jobs for 2 s, on three connections.",
            ),
        ];

        for (row, short, long) in table {
            let head = with_header!("name = \"x\"\nend = \"5s\"\nnodes = 3\n");
            let text = format!("{head}actions = [ {{ at = \"1s\", {row} }} ]");
            let scenario = Scenario::parse(&text).expect("a scenario");
            let action = &scenario.actions[0].action;
            assert_eq!((&*label(action), &*sentence(action)), (short, long));
        }
    }

    #[test]
    fn a_request_is_written_as_its_redis_command() {
        let table = [
            ("'put', key = 'k', value = 'v', ttl = '2s'", "SET k v EX 2"),
            (
                "'put_when', key = 'k', value = 'v', exists = true",
                "SET k v XX KEEPTTL",
            ),
            (
                "'compare_and_swap', key = 'k', value = 'v', ttl = '1500us'",
                "SET k v NX PX 2",
            ),
            (
                "'compare_and_swap', key = 'k', value = 'v', expected = 7",
                "SET k v if its version is 7",
            ),
            ("'increment', key = 'k'", "INCR k"),
            ("'increment', key = 'k', add = -2", "INCRBY k -2"),
            ("'touch', key = 'k'", "PERSIST k"),
            ("'touch', key = 'k', ttl = '50ms'", "PEXPIRE k 50"),
            ("'get_many', of = ['a', 'b'], node = 2", "MGET a b from n2"),
            (
                "'batch', operations = [{ do = 'delete', key = 'a' }, { do = 'count' }]",
                "MULTI; DEL a; DBSIZE; EXEC",
            ),
        ];

        for (fields, command) in table {
            let head = with_header!("name = 'x'\nend = '5s'\nnodes = 3\n");
            let text = format!("{head}actions = [{{ at = '1s', client = 1, do = {fields} }}]");
            let scenario = Scenario::parse(&text).expect("a scenario");
            assert_eq!(
                sentence(&scenario.actions[0].action),
                format!("c1 asks: {command}")
            );
        }
    }
}
