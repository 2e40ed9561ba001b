//! Finds the periods in which the cache was full, for the summary of a run: its limit, who filled
//! it, and what made room.

use super::cards::rounded_size;
use super::faults::{Fault, Kind};
use flotilla_cache::{Cache, CachedKey, EvictionPolicy, RemovalReason};
use flotilla_frame::cluster::cache_limit::nearest_limit;
use flotilla_frame::commands::{Command, Commands};
use flotilla_frame::commands::{Record, What};
use flotilla_frame::frame::stage::caches::newest_state;
use flotilla_redis::Flag;
use flotilla_sim::World;
use flotilla_types::Instant;
use std::collections::BTreeMap;

/// A cache is no longer full once it has shrunk by more than `1 / FREED_PART` of its bytes.
const FREED_PART: u64 = 10;

/// One period in which the cache was full.
#[derive(Clone, Debug)]
pub(crate) struct Filling {
    /// The name of the setting in `[cache]`.
    pub limit_name: &'static str,
    pub limit_bytes: u64,
    pub policy: EvictionPolicy,
    pub limit_set: Option<Change>,
    /// The bytes of all keys and values when it became full.
    pub held: u64,
    /// Whether less than half of the limit was used, which means that a command was too large.
    pub had_room: bool,
    /// The sender that has written the largest part of `held`.
    pub writer: Option<Writer>,
    /// How much of `held` known commands have written.
    pub explained: u64,
    pub evicted: u64,
    /// The time of the last refusal or eviction.
    pub last: Instant,
    pub relief: Option<Relief>,
}

/// A change of the limits or the policy.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Change {
    pub time: Instant,
    pub command: Option<usize>,
}

/// The writes of all connections with one name. `first`, `newest` and `largest` are indexes into
/// `Commands::all`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Writer {
    pub bytes: u64,
    pub commands: usize,
    pub first: usize,
    newest: Option<usize>,
    pub largest: usize,
}

/// What made room in a full cache.
#[derive(Clone, Debug)]
pub(crate) enum Relief {
    Command(usize),
    Expiry,
    /// A setting changed. The text says how: `maxmemory was set to 8 MiB`.
    Setting(Change, String),
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Limits {
    maxmemory: u64,
    capacity: u64,
    policy: EvictionPolicy,
}

#[derive(Debug, Default)]
pub(super) struct FullCaches {
    pub all: Vec<Fault>,
    limits: Option<Limits>,
    limit_set: Option<Change>,
    /// The cache's size at the latest refusal or eviction.
    bytes_when_full: u64,
    /// The index in `Commands::in_log_order` at which the current step begins. `filling_begins` is
    /// the index at which the cache last had room.
    step_begins: usize,
    filling_begins: usize,
    /// The number of keys evicted in the present step.
    evicted: u64,
    has_refused: bool,
    has_expired: bool,
}

impl Limits {
    fn of(cache: &Cache) -> Limits {
        Limits {
            maxmemory: cache.settings().config.maxmemory,
            capacity: cache.capacity(),
            policy: cache.policy(),
        }
    }

    fn change_since(self, former: Limits) -> String {
        match self.maxmemory {
            _ if self.policy != former.policy => format!("the policy was set to {}", self.policy),
            bytes if bytes == former.maxmemory => {
                format!("capacity_bytes was set to {}", rounded_size(self.capacity))
            }
            0 => "maxmemory was set to 0".into(),
            bytes => format!("maxmemory was set to {}", rounded_size(bytes)),
        }
    }
}

impl FullCaches {
    pub fn on_record(&mut self, record: &Record) {
        match &record.what {
            What::Applied(_, applied) => self.has_refused |= applied.has_met_full_cache,
            What::Removed(_, removed) if removed.why == RemovalReason::Expired => {
                self.has_expired = true;
            }
            What::Removed(..) => self.evicted += 1,
            What::Asked(..) | What::Answered(..) | What::Disconnected(_) => {}
        }
    }

    /// Begins or ends a period of being full. Call it after `on_record`, for each step that applied
    /// a new entry.
    pub fn after_entries(&mut self, world: &World, commands: &Commands) {
        let now = world.now();
        let evicted = std::mem::take(&mut self.evicted);
        let has_refused = std::mem::take(&mut self.has_refused);
        let is_full = has_refused || evicted > 0;
        let has_expired = std::mem::take(&mut self.has_expired);
        let begin = std::mem::replace(&mut self.step_begins, commands.in_log_order.len());
        let Some(cache) = newest_state(world).map(|server| server.cache) else {
            return;
        };

        let limits = Limits::of(cache);
        let former_limits = self.limits.replace(limits);
        if let Some(former) = former_limits
            && former != limits
        {
            let change = Change {
                time: now,
                command: commands.open_config_set(),
            };
            if (limits.maxmemory, limits.capacity) != (former.maxmemory, former.capacity) {
                self.limit_set = Some(change);
            }
            self.end(now, Relief::Setting(change, limits.change_since(former)));
        }

        if is_full {
            if self.all.last().is_none_or(|fault| fault.until.is_some()) {
                self.begin(now, cache, commands, evicted);
            }
            self.bytes_when_full = cache.bytes();
            if let Some(filling) = self.all.last_mut().and_then(|fault| fault.filling.as_mut()) {
                filling.last = now;
                filling.evicted += evicted;
            }
        } else if cache.bytes() < self.bytes_when_full - self.bytes_when_full / FREED_PART {
            let frees = |id: &&usize| may_free(&commands.all[**id]);
            let relief = match commands.in_log_order[begin..].iter().rfind(frees) {
                _ if has_expired => Relief::Expiry,
                Some(id) => Relief::Command(*id),
                None => Relief::Unknown,
            };
            self.end(now, relief);
            self.bytes_when_full = 0;
            self.filling_begins = self.step_begins;
        }
    }

    fn begin(&mut self, now: Instant, cache: &Cache, commands: &Commands, evicted: u64) {
        let limit = nearest_limit(cache);
        let writers = writers(cache, commands, self.filling_begins);
        let filling = Filling {
            limit_name: limit.name,
            limit_bytes: limit.bytes,
            policy: cache.policy(),
            limit_set: self.limit_set,
            held: cache.bytes(),
            had_room: evicted == 0 && 2 * limit.used < limit.bytes,
            explained: writers.iter().map(|writer| writer.bytes).sum(),
            writer: writers.into_iter().max_by_key(|writer| writer.bytes),
            evicted: 0,
            last: now,
            relief: None,
        };
        self.all.push(Fault {
            filling: Some(filling.into()),
            ..Fault::new(Kind::FullCache, None, now)
        });
    }

    fn end(&mut self, now: Instant, relief: Relief) {
        if let Some(fault) = self.all.last_mut().filter(|fault| fault.until.is_none())
            && let Some(filling) = &mut fault.filling
        {
            fault.until = Some(now);
            filling.relief = Some(relief);
        }
    }
}

fn may_free(command: &Command) -> bool {
    command.writes && !may_add(command)
}

/// Tells whether a command may add data. Redis flags those commands `DENYOOM`.
fn may_add(command: &Command) -> bool {
    let row = command.row();
    row.is_some_and(|row| row.flags.contains(&Flag::DenyOom))
}

/// Divides each key's size among its writers, in proportion to the bytes that they sent. No writer
/// is credited with more than it sent.
fn writers(cache: &Cache, commands: &Commands, since: usize) -> Vec<Writer> {
    let all = &commands.all;
    let applied = commands.in_log_order[since..].iter();
    let ids = applied.flat_map(|id| all[*id].queued.iter().chain([id]).copied());
    let writes = ids.filter(|id| {
        let command = &all[*id];
        (may_add(command) || command.is_script()) && !command.has_met_full_cache()
    });
    let parts = Vec::from_iter(writes.flat_map(|id| {
        let keys = all[id].keys();
        let bytes = all[id].size / keys.len().max(1) as u64;
        keys.into_iter().map(move |key| (id, key, bytes))
    }));

    let mut sent = BTreeMap::new();
    for (_, key, bytes) in &parts {
        *sent.entry(key).or_insert(0) += bytes;
    }

    let mut by_sender = BTreeMap::new();
    for (id, key, bytes) in &parts {
        let Some(held) = key.get(cache).map(CachedKey::size) else {
            continue;
        };
        let writer = by_sender.entry(commands.sender_of(*id)).or_insert(Writer {
            bytes: 0,
            commands: 0,
            first: *id,
            newest: None,
            largest: *id,
        });
        let share = u128::from(*bytes) * u128::from(held) / u128::from(sent[key].max(held).max(1));
        writer.bytes += share as u64;
        writer.commands += usize::from(writer.newest != Some(*id));
        writer.newest = Some(*id);
        if all[*id].size > all[writer.largest].size {
            writer.largest = *id;
        }
    }
    by_sender.into_values().collect()
}
