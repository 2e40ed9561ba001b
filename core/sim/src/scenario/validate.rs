//! Checks that actions are possible: their servers and clients exist, and their amounts are within
//! the limits.

use super::action::{Action, Keep, TimedAction};
use super::model::{Scenario, bounds};
use crate::network::message_name::MessageName;
use crate::network::{Address, Bandwidth};
use crate::node::clock::Clock;
use flotilla_redis::split_line;
use flotilla_replica::ClientId;
use flotilla_types::{ConfigError, Duration, Instant, NodeId, check_range};

/// The most connections of one application, and the highest connection number in an action.
pub(crate) const MAX_CONNECTIONS: u32 = 100;

impl Action {
    /// Checks the action for a run with this many servers and clients.
    ///
    /// # Errors
    /// The first field that is wrong.
    pub fn validate(&self, nodes: u32, clients: u32) -> Result<(), ConfigError> {
        let server = |field: &str, node| check_server(field, node, nodes);
        let client = |client| check_client(client, clients);
        let link = |from: NodeId, to: NodeId| {
            server("from", from)?;
            server("to", to)?;
            if from == to {
                return Err(ConfigError::new("to", to.0, "another server than `from`"));
            }
            Ok(())
        };

        match self {
            Action::Crash { node, keep } => {
                server("node", *node)?;
                check_keep(keep)
            }
            Action::Restart { node }
            | Action::Isolate { node }
            | Action::ShutDown { node }
            | Action::TakeSnapshot { node }
            | Action::Kill { node }
            | Action::WipeDisk { node }
            | Action::AddForeignSnapshot { node }
            | Action::MistypeCluster { node }
            | Action::CorrectCluster { node }
            | Action::Init { node }
            | Action::HangDisk { node }
            | Action::HangDiskPart { node, .. }
            | Action::ResumeDisk { node }
            | Action::TimeOut { node }
            | Action::StopThrottling { node }
            | Action::BlockDialing { node }
            | Action::AllowDialing { node }
            | Action::Pause { node }
            | Action::Resume { node } => server("node", *node),
            Action::Throttle { node, runs, stands } => {
                server("node", *node)?;
                let min = Duration::millis(1);
                let max = Duration::secs(3_600);
                check_range("runs", *runs, min, max)?;
                check_range("stands", *stands, min, max)
            }
            Action::SlowServer { node, factor } => {
                server("node", *node)?;
                check_range("factor", *factor, 1, bounds::SLOWNESS)
            }
            Action::Corrupt {
                node,
                file,
                offset,
                bit,
            } => {
                server("node", *node)?;
                check_text("file", file, 1, bounds::NAME)?;
                check_range("offset", *offset, 0, bounds::DISK)?;
                check_range("bit", *bit, 0, 7)
            }
            Action::Tear { node, file, bytes } => {
                server("node", *node)?;
                check_text("file", file, 1, bounds::NAME)?;
                check_range("bytes", *bytes, 1, bounds::DISK)
            }
            Action::RemoveFile { node, file } => {
                server("node", *node)?;
                check_text("file", file, 1, bounds::NAME)
            }
            Action::ResizeDisk { node, bytes } => {
                server("node", *node)?;
                bytes.map_or(Ok(()), |bytes| check_range("bytes", bytes, 0, bounds::DISK))
            }
            Action::SlowDisk { node, factor } => {
                server("node", *node)?;
                check_range("factor", *factor, 1, bounds::SLOWNESS)
            }
            Action::FailSyncs { node, count } => {
                server("node", *node)?;
                check_range("count", *count, 0, bounds::SYNCS)
            }
            Action::KeepImage { node, image } | Action::RestoreImage { node, image } => {
                server("node", *node)?;
                check_text("image", image, 1, bounds::NAME)
            }
            Action::RecreateCluster { except } => {
                check_range(
                    "the number of servers in except",
                    except.len(),
                    0,
                    nodes as usize - 1,
                )?;
                except.iter().try_for_each(|node| server("except", *node))
            }
            Action::TransferLeadership { to } => to.map_or(Ok(()), |to| server("to", to)),
            Action::ChangeMembership { voters, learners } => {
                check_range("the number of voters", voters.len(), 1, nodes as usize)?;
                voters.iter().try_for_each(|node| server("voters", *node))?;
                learners
                    .iter()
                    .try_for_each(|node| server("learners", *node))
            }
            Action::DriftClock { node, ppm } => {
                server("node", *node)?;
                let max = Clock::MAX_DRIFT_PPM;
                check_range("ppm", *ppm, -max, max)
            }
            Action::JumpClock {
                node,
                forward,
                back,
            } => {
                server("node", *node)?;
                check_jump(*forward, *back)
            }
            Action::SetCalendar {
                node,
                ahead,
                behind,
            } => {
                server("node", *node)?;
                if let (Some(_), Some(behind)) = (ahead, behind) {
                    return Err(ConfigError::new(
                        "behind",
                        behind,
                        "left out if `ahead` is given",
                    ));
                }
                let within = |field, by: &Option<Duration>| {
                    check_range(field, by.unwrap_or_default(), Duration::ZERO, bounds::TTL)
                };
                within("ahead", ahead).and(within("behind", behind))
            }
            Action::EditSetting { node, name, value } => {
                server("node", *node)?;
                if name.contains('.') {
                    return super::set_own_setting(&mut Default::default(), name, value);
                }
                let mut config = flotilla_cache::Config::default();
                super::set_cache_setting(&mut config, &mut Default::default(), name, value)?;
                config.validate()
            }
            Action::Partition { groups } => check_groups(groups, server),
            Action::Cut { from, to } | Action::Mend { from, to } => link(*from, *to),
            Action::SetLink { .. } | Action::SetConnection { .. } => self
                .link_change()
                .map_or(Ok(()), |change| change.validate(link)),
            Action::AddServer { site, replaces } => {
                replaces.map_or(Ok(()), |node| server("replaces", node))?;
                site.iter()
                    .try_for_each(|site| check_text("site", site, 1, bounds::NAME))
            }
            Action::SetSite {
                name,
                nodes: placed,
            } => {
                check_text("name", name, 1, bounds::NAME)?;
                check_range(
                    "the number of servers in nodes",
                    placed.len(),
                    0,
                    nodes as usize,
                )?;
                placed.iter().try_for_each(|node| server("nodes", *node))
            }
            Action::OrderMembers { add, remove } => {
                let field = "the number of servers in add and remove";
                check_range(field, add.len() + remove.len(), 1, nodes as usize)?;
                add.iter().try_for_each(|node| server("add", *node))?;
                remove.iter().try_for_each(|node| server("remove", *node))
            }
            Action::AlterState { node, key } => {
                server("node", *node)?;
                check_text("key", key, 1, bounds::NAME)
            }
            Action::Heal {}
            | Action::ModelService { mode: _ }
            | Action::AlignTimers {}
            | Action::HoldTimers {}
            | Action::ReleaseTimers {}
            | Action::Simulate {}
            | Action::SpreadTimers {} => Ok(()),
            Action::Drop { message }
            | Action::Duplicate { message }
            | Action::Deliver { message } => check_message(*message, nodes, clients),
            Action::Delay { message, by } => {
                check_message(*message, nodes, clients)?;
                check_span("by", *by)
            }
            Action::Ask {
                client: id,
                operation,
            } => {
                client(*id)?;
                operation.validate(nodes)
            }
            Action::Send {
                client: id,
                lines,
                connection,
                node,
            } => {
                client(*id)?;
                check_range("connection", *connection, 1, MAX_CONNECTIONS)?;
                check_range("the number of lines", lines.len(), 1, bounds::AT_ONCE)?;
                lines.iter().try_for_each(|line| check_line(line))?;
                node.map_or(Ok(()), |node| server("node", node))
            }
            Action::Connect { client: id, node } => {
                client(*id)?;
                node.map_or(Ok(()), |node| server("node", node))
            }
            Action::Close {
                client: id,
                connection,
                only_sending: _,
            } => {
                client(*id)?;
                check_range("connection", *connection, 1, MAX_CONNECTIONS)
            }
            Action::RunApplication {
                client: id,
                duration,
                connections,
                node,
                pause,
                burst,
                timeout,
                ..
            } => {
                client(*id)?;
                let least = Duration::millis(1);
                check_range("connections", *connections, 1, MAX_CONNECTIONS)?;
                check_range("duration", *duration, least, bounds::END)?;
                check_range("timeout", *timeout, least, bounds::END)?;
                check_range("pause", *pause, least, bounds::END)?;
                check_range("burst", burst.unwrap_or(least), least, bounds::END)?;
                node.map_or(Ok(()), |node| server("node", node))
            }
            Action::ConfigureCache {
                policy,
                capacity_bytes,
            } => check_configuration(policy.is_some(), *capacity_bytes),
            Action::Workload(workload) => {
                workload.client.map_or(Ok(()), client)?;
                workload.validate()
            }
            Action::LimitDisk { node, bandwidth } => {
                server("node", *node)?;
                let bandwidth = bandwidth.unwrap_or(Bandwidth::MAX);
                check_range("bandwidth", bandwidth, Bandwidth::MIN, Bandwidth::MAX)
            }
            Action::LimitMessages { node, to, bytes } => {
                server("node", *node)?;
                to.map_or(Ok(()), |to| server("to", to))?;
                if *to == Some(*node) {
                    return Err(ConfigError::new("to", node.0, "another server than `node`"));
                }
                // The lower bound lets every heartbeat pass.
                bytes.map_or(Ok(()), |bytes| {
                    check_range("bytes", bytes, 200, bounds::DISK)
                })
            }
            Action::PauseClient { client: id }
            | Action::RestClient { client: id }
            | Action::WakeClient { client: id } => client(*id),
            Action::StopWorkload { client: id, .. } => id.map_or(Ok(()), client),
            Action::Write {
                client: id,
                keys,
                prefix,
                first,
            } => {
                client(*id)?;
                check_many(*keys, prefix, *first)
            }
            Action::Read {
                client: id,
                keys,
                prefix,
                first,
                node,
                path: _,
            } => {
                client(*id)?;
                check_many(*keys, prefix, *first)?;
                node.map_or(Ok(()), |node| server("node", node))
            }
        }
    }
}

fn check_server(field: &str, node: NodeId, nodes: u32) -> Result<(), ConfigError> {
    if node.0 == 0 || node.0 > nodes {
        return Err(ConfigError::new(
            field,
            node.0,
            format!("a server, 1 to {nodes}"),
        ));
    }
    Ok(())
}

fn check_client(client: ClientId, clients: u32) -> Result<(), ConfigError> {
    if client.0 == 0 || client.0 > clients {
        let accepted = format!("a client, 1 to {clients} (set by `[clients] count`)");
        return Err(ConfigError::new("client", client.0, accepted));
    }
    Ok(())
}

impl TimedAction {
    /// # Errors
    /// The first field that is wrong.
    pub fn validate(&self, nodes: u32, clients: u32) -> Result<(), ConfigError> {
        let at = self.at.since(Instant::ZERO);
        check_range("at", at, Duration::ZERO, bounds::END)?;
        self.action.validate(nodes, clients)
    }
}

impl Scenario {
    /// Returns how many servers there are once its actions have added theirs.
    #[must_use]
    pub fn servers(&self) -> u32 {
        self.actions.iter().fold(self.nodes, servers_after)
    }

    /// Checks an action that follows all of the scenario's, and so may name added servers.
    pub(crate) fn check_action(&self, timed: &TimedAction) -> Result<(), ConfigError> {
        let check = |servers| timed.validate(servers, self.clients.count);
        // Try the initial servers first, because counting the added ones reads all actions.
        check(self.nodes).or_else(|_| check(self.servers()))
    }

    /// Returns the first action that names a server before it is added. A file with one can't be
    /// read.
    #[must_use]
    pub fn premature_action(&self) -> Option<&TimedAction> {
        let mut servers = self.nodes;
        self.actions.iter().find(|timed| {
            let before = servers;
            servers = servers_after(before, timed);
            timed.validate(before, self.clients.count).is_err()
        })
    }

    /// Adds an action after all others of the same time. Nothing runs, so this also works for an
    /// action that made a run fail.
    ///
    /// # Errors
    /// If the action is impossible, or the scenario has too many actions.
    pub fn with_action(&self, at: Instant, action: Action) -> Result<Scenario, ConfigError> {
        let timed = TimedAction { at, action };
        self.check_action(&timed)?;
        let mut scenario = self.clone();
        let index = scenario
            .actions
            .partition_point(|existing| existing.at <= at);
        scenario.actions.insert(index, timed);
        check_totals(&scenario.actions)?;
        Ok(scenario)
    }
}

pub(super) fn servers_after(before: u32, timed: &TimedAction) -> u32 {
    let adds = matches!(timed.action, Action::AddServer { .. }) && before < bounds::NODES;
    before + u32::from(adds)
}

pub(crate) fn check_totals(actions: &[TimedAction]) -> Result<(), ConfigError> {
    check_counts(actions.len(), count_operations(actions))
}

/// Counts the operations that clients send in these actions.
pub(crate) fn count_operations<'a>(actions: impl IntoIterator<Item = &'a TimedAction>) -> u64 {
    let actions = actions.into_iter();
    actions.map(|timed| timed.action.operations()).sum()
}

/// Checks the number of a scenario's actions, and of the operations in them.
pub(crate) fn check_counts(actions: usize, operations: u64) -> Result<(), ConfigError> {
    check_range("the number of actions", actions, 0, bounds::ACTIONS)?;
    let field = "the number of operations of all clients";
    check_range(field, operations, 0, bounds::OPERATIONS)
}

/// Checks the amounts and list lengths of what a crash keeps.
fn check_keep(keep: &Keep) -> Result<(), ConfigError> {
    match keep {
        Keep::Drawn | Keep::Nothing | Keep::Everything => Ok(()),
        Keep::First { bytes, names } => {
            check_range("keep.first.bytes", *bytes, 0, bounds::DISK)?;
            check_range("keep.first.names", *names, 0, bounds::SURVIVORS as u64)
        }
        Keep::Only { appends, names } => {
            for (field, list) in [("keep.only.appends", appends), ("keep.only.names", names)] {
                check_range(field, list.len(), 0, bounds::SURVIVORS)?;
                let number = |one: &u64| check_range(field, *one, 1, bounds::MESSAGE - 1);
                list.iter().try_for_each(number)?;
            }
            Ok(())
        }
    }
}

fn check_message(message: MessageName, nodes: u32, clients: u32) -> Result<(), ConfigError> {
    let check_address = |field, address| match address {
        Address::Node(node) => check_range(field, node.0, 1, nodes),
        Address::Client(client) => check_range(field, client.0, 1, clients),
        Address::Model => Ok(()),
    };
    match message {
        MessageName::OnLink {
            from, to, number, ..
        } => {
            check_address("message.from", from)?;
            check_address("message.to", to)?;
            check_range("message.number", number, 1, u32::MAX)
        }
        MessageName::Id(id) => check_range("message", id.0, 1, bounds::MESSAGE - 1),
    }
}

/// Checks the delay of a message or the jump of a clock.
fn check_span(field: &str, span: Duration) -> Result<(), ConfigError> {
    check_range(field, span, Duration::micros(1), Duration::secs(3_600))
}

fn check_jump(forward: Option<Duration>, back: Option<Duration>) -> Result<(), ConfigError> {
    match (forward, back) {
        (Some(by), None) => check_span("forward", by),
        (None, Some(by)) => check_span("back", by),
        (None, None) => Err(ConfigError::new(
            "forward",
            "not given",
            "a duration, unless `back` is given",
        )),
        (Some(_), Some(by)) => Err(ConfigError::new(
            "back",
            by,
            "left out if `forward` is given",
        )),
    }
}

fn check_groups(
    groups: &[Vec<NodeId>],
    server: impl Fn(&str, NodeId) -> Result<(), ConfigError>,
) -> Result<(), ConfigError> {
    let mut seen = Vec::new();
    if groups.len() < 2 {
        return Err(ConfigError::new(
            "groups",
            groups.len(),
            "at least two groups of servers",
        ));
    }
    for node in groups.iter().flatten() {
        server("groups", *node)?;
        if seen.contains(node) {
            return Err(ConfigError::new(
                "groups",
                node.0,
                "a server that is in no other group",
            ));
        }
        seen.push(*node);
    }
    Ok(())
}

fn check_many(keys: u64, prefix: &str, first: u64) -> Result<(), ConfigError> {
    check_range("keys", keys, 1, bounds::KEYS)?;
    check_range("first", first, 0, bounds::SEED - 1)?;
    check_text("prefix", prefix, 1, bounds::NAME)
}

pub(super) fn check_text(
    field: &str,
    text: &str,
    min: usize,
    max: usize,
) -> Result<(), ConfigError> {
    if text.len() < min || text.len() > max {
        let given = format!("{} bytes long", text.len());
        return Err(ConfigError::new(
            field,
            given,
            format!("{min} to {max} bytes long"),
        ));
    }
    Ok(())
}

fn check_configuration(policy: bool, capacity: Option<u64>) -> Result<(), ConfigError> {
    match capacity {
        Some(bytes) => check_range("capacity_bytes", bytes, 1, bounds::DISK),
        None if policy => Ok(()),
        None => Err(ConfigError::new(
            "capacity_bytes",
            "not given",
            "a number of bytes, unless `policy` is given",
        )),
    }
}

fn check_line(line: &str) -> Result<(), ConfigError> {
    check_text("lines", line, 1, bounds::LINE)?;
    match split_line(line.as_bytes()) {
        Some(words) if !words.is_empty() => Ok(()),
        _ => Err(ConfigError::new(
            "lines",
            line,
            "words, whose quotes are closed",
        )),
    }
}
