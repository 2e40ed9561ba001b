//! Describes the cause and the end of an incident, which is a fault together with its effects on
//! clients. The sentences claim only what the run shows.

use super::cards::{counted, rounded_size, rounded_span};
use super::command_text::reply_text;
use super::faults::{Fault, Kind};
use super::full_cache::{Change, Filling, Relief};
use super::incident::{AFTERMATH, Incident};
use super::saturated_links::Transfer;
use super::{Summary, ranked};
use crate::command_log::End;
use flotilla_frame::cluster::connectivity::NoWinner;
use flotilla_frame::explain::user_text::code;
use flotilla_frame::explain::{list, span};
use flotilla_frame::model::Affected;
use flotilla_sim::{Bandwidth, World};
use flotilla_types::{Duration, NodeId};

/// How many characters of an error a sentence quotes.
const MAX_ERROR_CHARS: usize = 120;
/// A cache counts as still full if it refused a write within this time before the end.
const STILL_FULL: Duration = Duration::secs(1);

/// A title, and the sentences below it.
type Cause = (String, String);

/// Lists servers in order, each once: `n1 and n3`.
pub(super) fn names(servers: impl IntoIterator<Item = NodeId>) -> String {
    let mut ids = ranked(
        servers
            .into_iter()
            .map(|node| (u64::from(node.0), node.0 as usize))
            .collect(),
    );
    ids.dedup();
    list(ids.into_iter().map(|id| NodeId(id as u32)))
}

impl Incident {
    pub(super) fn servers(&self) -> impl Iterator<Item = NodeId> {
        self.fault.server.iter().chain(&self.also).copied()
    }
}

fn ended(end: Option<End>) -> String {
    match end.unwrap_or(End::Killed) {
        End::Failed => "was stopped by an error".into(),
        end @ End::Crashed => end.word().into(),
        end => format!("was {}", end.word()),
    }
}

fn carried(transfer: Transfer) -> String {
    let bytes = rounded_size(transfer.bytes);
    let took = rounded_span(transfer.took);
    let rate = match transfer.rate() {
        Bandwidth(bits @ 1_000_000..10_000_000) if bits % 1_000_000 > 0 => {
            format!("{}.{} Mbit/s", bits / 1_000_000, bits / 100_000 % 10)
        }
        whole => whole.to_string(),
    };
    format!("it carried {bytes} in {took}, about {rate}")
}

impl Summary {
    /// Describes an incident's cause. The title names the servers of the repeats too. The sentences
    /// are about this incident alone.
    pub(super) fn cause(&self, incident: &Incident, world: &World) -> Cause {
        let fault = &incident.fault;
        let name = names(incident.servers());
        let all_names = names(incident.occurrences().flat_map(Incident::servers));
        let is_one = all_names == list(fault.server);
        let who = if is_one
            && incident
                .occurrences()
                .all(|occurrence| occurrence.fault.led)
        {
            format!("The leader {all_names}")
        } else {
            all_names.clone()
        };
        let lasted = fault
            .until
            .map(|until| rounded_span(until.since(fault.from)));
        let during = lasted
            .as_ref()
            .map_or("Until the end".into(), |lasted| format!("For {lasted}"));
        let restart_text = lasted
            .as_ref()
            .map_or(format!("{name} did not start again."), |lasted| {
                format!("{name} started again after {lasted}.")
            });

        match fault.kind {
            Kind::Stopped if !incident.also.is_empty() => {
                let title = match incident.stopped_site() {
                    Some(site) => format!("The site {site} {}", ended(fault.end)),
                    None => format!("{who} {}", ended(fault.end).replace("was ", "were ")),
                };
                (title, self.restarts(incident))
            }
            Kind::Stopped | Kind::ShutDown => (format!("{who} {}", ended(fault.end)), restart_text),
            Kind::RecordingEnds => (
                format!("{name}'s recording ends"),
                format!("{during}, the recording has nothing of {name}, and doesn't show why."),
            ),
            Kind::Paused => (
                format!("{who} was paused"),
                format!("{during}, it handled no message."),
            ),
            Kind::StoodStill => (
                format!("{who} stood still"),
                format!(
                    "{during}, {name} did nothing, as when a process is paused or its machine stalls."
                ),
            ),
            Kind::CutOff if fault.server.is_none() => (
                "The network was cut".into(),
                format!("{during}, some servers could not reach each other."),
            ),
            Kind::CutOff => (
                format!("{who} was cut off"),
                format!("{during}, it had no contact with the others."),
            ),
            Kind::LongStep => self.long_step(fault, &name),
            Kind::LargeCommand => self.large_command_cause(incident),
            Kind::SlowDisk | Kind::HungDisk => {
                let how = match (fault.kind, is_one) {
                    (Kind::HungDisk, _) => "hung",
                    (_, true) => "was slow",
                    (_, false) => "were slow",
                };
                let disks = if is_one { "disk" } else { "disks" };
                let title = format!("The {disks} of {} {how}", who.replace("The", "the"));
                (
                    title,
                    self.syncs(incident, &name, name == all_names, &during),
                )
            }
            Kind::SlowServer => (
                format!("{who} was slow"),
                format!(
                    "{during}, it needed {} for each message.",
                    rounded_span(fault.longest)
                ),
            ),
            Kind::Condition(condition) => condition.words(&all_names, is_one, &during),
            Kind::NoWinner => (
                "No server could win an election".into(),
                format!(
                    "{during}, none could get enough votes. {}",
                    list(fault.no_winner.iter().map(NoWinner::reason))
                ),
            ),
            Kind::FullLink => {
                let sender = list(fault.transfer.map(|transfer| transfer.sender));
                let how = list(fault.transfer.map(carried));
                let end = fault.until.map_or(" It is still full at the end.", |_| "");
                (
                    format!("The link from {sender} to {name} was full"),
                    format!("Messages waited for it: {how}.{end}"),
                )
            }
            Kind::CatchUp | Kind::Snapshot => self.catch_up(fault, &name, world),
            Kind::FullCache => {
                let filling = fault.filling.iter();
                let text = filling
                    .map(|filling| self.full_cache(incident, filling))
                    .collect();
                ("The cache was full".into(), text)
            }
            Kind::Errors => self.errors(fault.suspects[0]),
            Kind::Election => match (fault.server, incident.election) {
                (None, _) | (_, None) => ("The cluster had no leader yet".into(), String::new()),
                (_, Some(election)) if election.is_transfer() => {
                    (format!("{who} handed over"), election.reason(&name))
                }
                (Some(former), _) if !self.faults.was_recorded(former) => (
                    format!("{who} fell silent"),
                    format!("The recording lacks {name}, so it doesn't show why."),
                ),
                (_, Some(election)) => (
                    format!(
                        "{who} lost {}",
                        if is_one { "its term" } else { "their terms" }
                    ),
                    election.reason(&name),
                ),
            },
            Kind::Waits => {
                if let Some(leader) = self
                    .faults
                    .leader_at(fault.from)
                    .filter(|leader| !self.faults.was_recorded(*leader))
                {
                    return (
                        format!("The leader {leader} was slow to answer"),
                        format!("The recording lacks {leader}, so it doesn't show why."),
                    );
                }
                let run = if world.recording().is_some() {
                    "recording"
                } else {
                    "run"
                };
                (
                    "Replies were slow".into(),
                    format!("The {run} shows no fault of a server or a disk at that time."),
                )
            }
        }
    }

    /// Describes a slow or hung disk. The times are rounded as in the events of the syncs.
    fn syncs(&self, incident: &Incident, name: &str, is_in_title: bool, during: &str) -> String {
        let fault = &incident.fault;
        let mut longest = span(fault.longest);
        if !is_in_title {
            longest += &format!(" on {name}");
        }

        let hung = span(fault.until.unwrap_or(self.now).since(fault.from));
        let what = match (fault.kind, fault.until, fault.end) {
            (Kind::SlowDisk, ..) if fault.count == 1 => format!("One sync took {longest}."),
            (Kind::SlowDisk, ..) => format!("{during}, syncs took up to {longest}."),
            (_, None, _) => {
                format!("A sync has not returned for {hung}, and still hangs at the end.")
            }
            (_, _, None) => {
                format!("A sync returned only after {hung}, and until then {name} stored nothing.")
            }
            (_, _, end) => format!(
                "A sync had not returned for {hung} when {name} {}.",
                ended(end)
            ),
        };

        let out = &fault.cluster.out;
        if !out.is_empty() && incident.servers().all(|node| fault.cluster.needs(&[node])) {
            format!("{what} Without {}, every write needed {name}.", list(out))
        } else {
            what
        }
    }

    fn catch_up(&self, fault: &Fault, name: &str, world: &World) -> Cause {
        let lacked = match fault.kind {
            Kind::Snapshot => format!("a snapshot of {}", rounded_size(fault.count)),
            _ => counted(fault.count as usize, "entry", "entries"),
        };
        let length = fault.until.unwrap_or(self.now).since(fault.from);
        let end = match fault.until {
            Some(_) if fault.was_interrupted => {
                format!("That was interrupted after {}.", rounded_span(length))
            }
            Some(_) => format!("It caught up after {}.", rounded_span(length)),
            None => "It is still behind at the end.".into(),
        };

        let receiver = fault.server.filter(|_| fault.kind == Kind::Snapshot);
        let limit = receiver.and_then(|receiver| {
            let delays = &self.faults.links.chunk_delays;
            delays.binding_limit(&world.scenario().server.raft, receiver, fault.count, length)
        });
        let (how, why) = match fault.transfer {
            Some(transfer) => (
                " over a full link",
                format!(
                    "The link from {} was full: {}. ",
                    transfer.sender,
                    carried(transfer)
                ),
            ),
            None => ("", limit.map_or(String::new(), |limit| limit + " ")),
        };
        (
            format!("{name} had to catch up{how}"),
            format!("It had to fetch {lacked}. {why}{end}"),
        )
    }

    fn large_command_cause(&self, incident: &Incident) -> Cause {
        let id = incident.fault.suspects[0];
        let command = &self.commands.all[id];
        let what = match self.command_name(id) {
            name if command.reply_size() > command.size => format!("reply to {name}"),
            name if command.queued.is_empty() => name,
            _ => "transaction".into(),
        };
        let bytes = rounded_size(command.largest_size());
        let title = format!("A large {what} of {bytes} delayed the cluster");

        let largest = command
            .queued
            .iter()
            .max_by_key(|id| self.commands.all[**id].size);
        let server = self.commands.connections[command.connection].server;
        let mut text = format!(
            "{} sent {}{}{}.",
            self.sender(id),
            if largest.is_some() {
                "a transaction with "
            } else {
                ""
            },
            self.command(*largest.unwrap_or(&id)),
            server.map_or(String::new(), |server| format!(" to {server}")),
        );
        if let Some((transfer, receiver)) = incident
            .effects
            .iter()
            .find_map(|effect| effect.transfer.zip(effect.server))
        {
            text += &format!(
                " It filled the link from {} to {}: {}.",
                transfer.sender,
                receiver,
                carried(transfer)
            );
        }

        let lasted = incident.fault.shared_time(incident.fault.from, self.now);
        text += &match command.ended {
            Some(_) => format!(
                " The servers were done with it after {}.",
                rounded_span(lasted)
            ),
            None => " It has no reply at the end.".into(),
        };
        (title, text)
    }

    fn errors(&self, first: usize) -> Cause {
        let command = &self.commands.all[first];
        let name = command.row().map(|_| self.command_name(first));
        let title = format!(
            "{} got the error {}",
            name.unwrap_or("An invalid command".into()),
            reply_text(
                &[b"-", command.code().unwrap_or_default()].concat(),
                MAX_ERROR_CHARS
            ),
        );
        (
            title,
            format!(
                "The first was {}: {}",
                self.with_sender(first),
                self.error(first)
            ),
        )
    }

    /// Quotes a command's error. `reply_text` parses RESP, so the error gets its `-` back.
    pub(super) fn error(&self, id: usize) -> String {
        let error = self.commands.all[id].error().unwrap_or_default();
        code(&reply_text(&[b"-", error].concat(), MAX_ERROR_CHARS))
    }

    fn full_cache(&self, incident: &Incident, filling: &Filling) -> String {
        let fault = &incident.fault;
        let set = filling.limit_set.map_or(String::new(), |change| {
            format!(
                " That limit was set {} before{}.",
                rounded_span(fault.from.since(change.time)),
                self.changed_by(change)
            )
        });
        let limit = format!(
            "Its limit was {} ({}), and {} was its policy.{set}",
            rounded_size(filling.limit_bytes),
            code(filling.limit_name),
            code(filling.policy.name()),
        );

        let first = incident.own(Affected::Failed).next();
        if let Some(id) = first
            && filling.had_room
        {
            let held = rounded_size(filling.held);
            return format!(
                "{} did not fit, although the cache held only {held}. {limit}",
                self.with_sender(id)
            );
        }

        let end = match (fault.until, self.relief(filling)) {
            (Some(until), Some(how)) => format!(
                "That ended after {}, when {how}.",
                rounded_span(until.since(fault.from))
            ),
            _ if filling.evicted > 0 || self.now <= filling.last + STILL_FULL => {
                "It is still full at the end.".into()
            }
            _ => "Nothing has made room by the end.".into(),
        };
        format!("{limit} {} {end}", self.describe_writers(filling))
    }

    /// Names who made a change, such as ` by admin`. Returns an empty string if that is unknown.
    fn changed_by(&self, change: Change) -> String {
        let sender = change.command.map(|id| format!(" by {}", self.sender(id)));
        sender.unwrap_or_default()
    }

    /// Says who wrote the data that filled the cache.
    fn describe_writers(&self, filling: &Filling) -> String {
        let held = rounded_size(filling.held);
        match filling.writer {
            // Name a single writer only if it wrote at least a quarter.
            Some(writer) if 4 * writer.bytes >= filling.held => {
                let like = match writer.commands {
                    1 => String::new(),
                    count => format!("{} like ", counted(count, "command", "commands")),
                };
                format!(
                    "{} had written {}% of the {held} in the cache, with {like}{}.",
                    self.sender(writer.first),
                    (100 * writer.bytes + filling.held / 2) / filling.held.max(1),
                    self.command(writer.largest),
                )
            }
            Some(writer) if 2 * filling.explained >= filling.held => format!(
                "Many connections had written the {held} in the cache, with commands like {}.",
                self.command(writer.largest)
            ),
            _ => format!("No known command had written most of the {held} in the cache."),
        }
    }

    /// Says what made room in a full cache.
    pub(super) fn relief(&self, filling: &Filling) -> Option<String> {
        Some(match filling.relief.as_ref()? {
            Relief::Command(id) => format!("{} made room", self.with_sender(*id)),
            Relief::Expiry => "keys expired".into(),
            Relief::Setting(change, what) => format!("{what}{}", self.changed_by(*change)),
            Relief::Unknown => "its data shrank".into(),
        })
    }

    fn long_step(&self, fault: &Fault, server: &str) -> Cause {
        let took = rounded_span(Duration(fault.count));
        let named = list(
            fault
                .suspects
                .iter()
                .take(3)
                .map(|id| self.with_sender(*id)),
        );
        match fault.suspects.first().map(|id| &self.commands.all[*id]) {
            Some(first) if first.script.is_some() => (
                format!("A script ran for {took}"),
                format!(
                    "It was {named}. The leader runs it first and then the others, and each does nothing else meanwhile."
                ),
            ),
            Some(_) => (
                format!("{server} worked on one step for {took}"),
                format!("Open at that time, and slow with much data: {named}."),
            ),
            None => (
                format!("{server} worked on one step for {took}"),
                "It used the processor, and did nothing else meanwhile.".into(),
            ),
        }
    }

    pub(super) fn leadership(&self, incident: &Incident) -> String {
        match (incident.has_lost_majority(), incident.election) {
            (true, None) => "No majority was left.".into(),
            (true, Some(_)) => format!("No majority was left. {}", self.succession(incident)),
            (false, _) => self.succession(incident),
        }
    }

    /// Tells whether an election has replaced the faulty leader. A leader that has stopped does not
    /// lead when it returns, so the next election replaces it, however late that is.
    fn is_replaced(&self, fault: &Fault) -> bool {
        let until = match (fault.kind, fault.until) {
            (Kind::Stopped | Kind::ShutDown, _) | (_, None) => self.now,
            (_, Some(until)) => until + AFTERMATH,
        };
        self.faults
            .elections
            .iter()
            .any(|election| (fault.from..=until).contains(&election.time))
    }

    fn succession(&self, incident: &Incident) -> String {
        let fault = &incident.fault;
        match incident.election {
            Some(election) if fault.kind == Kind::HungDisk && election.is_transfer() => format!(
                "{} handed over leadership to {} after {}.",
                list(election.former),
                election.leader,
                rounded_span(election.time.since(fault.from))
            ),
            // Without the campaign, it is unknown since when there was no leader.
            Some(election) if fault.kind == Kind::Election && election.campaign.is_none() => {
                format!("{} was elected.", election.leader)
            }
            Some(election)
                if fault.led
                    && fault.kind != Kind::HungDisk
                    && (fault.kind.is_outage() || fault.kind == Kind::Election) =>
            {
                format!(
                    "There was no leader for {}, and then {} was elected.",
                    rounded_span(election.time.since(fault.from)),
                    election.leader
                )
            }
            Some(election) => format!(
                "{} was elected after {}.",
                election.leader,
                rounded_span(election.time.since(fault.from))
            ),
            None if fault.led && fault.kind.is_outage() && !self.is_replaced(fault) => {
                "No other server was elected.".into()
            }
            None => String::new(),
        }
    }
}
