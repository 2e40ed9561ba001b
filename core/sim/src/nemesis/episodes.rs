//! Runs whose faults last. The other modes draw many short faults, and ask for progress only
//! afterwards. These draw a few episodes, each a list of actions, and leave a majority that must
//! make progress meanwhile.
//!
//! A seed draws one [`Theme`] of its mode. `cluster.rs` draws the settings for it, and each other
//! file its episodes.

mod cluster;
mod gray_failure;
mod links;
mod membership;
mod minority;
mod overload;
mod safeguards;
mod throttling;

use super::{RunMode, pick};
use crate::node::Node;
use crate::scenario::{Action, Scenario, TimedAction};
use crate::world::World;
use flotilla_types::{Duration, Instant, Level, NodeId, Rng};

/// The start of the first episode. By then the cluster has a leader, and its cache is filled.
const FIRST_EPISODE: Instant = Instant(2_000_000);
/// The end of all faults. It leaves the first episode more time than any check allows for progress.
pub(super) const FAULTS_END: Instant = Instant(16_000_000);
/// An episode that needs a leader looks for one again after this time.
const RETRY_AFTER: Duration = Duration::millis(200);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Theme {
    /// Each server of a minority gets a fault for good.
    Minority,
    /// All disks are equally slow.
    SlowDisks,
    /// A follower behind a slow link needs a snapshot, or many entries.
    CatchUp,
    /// Like `CatchUp`, but a fault interrupts the transfer.
    Interruption,
    /// A wiped server catches up and leads, and then the next one is wiped.
    Wipes,
    /// Twelve clients write more than the links carry.
    LargeWrites,
    /// All servers are throttled, and the leader crashes.
    Election,
    /// Throttled servers have jumping clocks, and clients read by lease.
    Leases,
    Orders,
    Safeguards,
    Overload,
    HalfBroken,
}

#[derive(Clone, Debug)]
pub(super) struct Episodes {
    theme: Theme,
    /// The link of a server that must catch up. The amount of data and the rate of writes follow
    /// from it.
    slow: links::Link,
    /// When the next episode begins. `None` after the last one.
    next: Option<Instant>,
    /// The server that the latest episode has wiped.
    wiped: Option<NodeId>,
}

/// The actions of one episode, while they are drawn.
struct Episode<'a> {
    world: &'a World,
    rng: &'a mut Rng,
    leader: NodeId,
    /// When the next action happens.
    at: Instant,
    actions: Vec<TimedAction>,
}

impl Episodes {
    /// Draws the scenario and its theme. The mode must have lasting faults.
    pub(super) fn draw(
        mode: RunMode,
        seed: u64,
        level: Level,
        rng: &mut Rng,
    ) -> (Episodes, Scenario) {
        let themes = mode.row().themes;
        let theme = themes[(seed % themes.len() as u64) as usize];
        let slow = links::Link::slow(rng);
        let mut scenario = cluster::draw(theme, seed, level, slow, rng);
        scenario.name = format!("{} {seed}", mode.name());
        scenario.about = format!("{}. Drawn from the seed.", mode.description());
        let episodes = Episodes {
            theme,
            slow,
            next: Some(FIRST_EPISODE),
            wiped: None,
        };
        (episodes, scenario)
    }

    pub(super) fn next_at(&self) -> Option<Instant> {
        self.next
    }

    /// Draws the actions of the episode that begins now, if one does.
    pub(super) fn begin(&mut self, now: Instant, world: &World, rng: &mut Rng) -> Vec<TimedAction> {
        if self.next != Some(now) {
            return Vec::new();
        }
        let Some(leader) = world.leader() else {
            self.next = Some(now + RETRY_AFTER).filter(|next| *next < FAULTS_END);
            return Vec::new();
        };

        let mut episode = Episode {
            world,
            rng,
            leader,
            at: now,
            actions: Vec::new(),
        };
        match self.theme {
            Theme::Minority => minority::weaken(&mut episode),
            Theme::SlowDisks => minority::slow_all_disks(&mut episode),
            Theme::CatchUp => links::catch_up(&mut episode, self.slow),
            Theme::Interruption => links::interrupt(&mut episode, self.slow),
            Theme::Wipes => links::wipe_next(&mut episode, self.slow, &mut self.wiped),
            Theme::LargeWrites => links::write_large_values(&mut episode),
            Theme::Election => throttling::crash_leader(&mut episode),
            Theme::Leases => throttling::threaten_lease(&mut episode),
            Theme::Orders => membership::order(&mut episode),
            Theme::Safeguards => safeguards::exercise_all(&mut episode),
            Theme::Overload => overload::overload(&mut episode),
            Theme::HalfBroken => gray_failure::inject_faults(&mut episode),
        }

        let repeats = matches!(self.theme, Theme::Wipes | Theme::Leases | Theme::Orders);
        self.next = Some(episode.at + RETRY_AFTER).filter(|next| repeats && *next < FAULTS_END);
        episode.actions.retain(|timed| timed.at < FAULTS_END);
        episode.actions
    }
}

impl Episode<'_> {
    fn act(&mut self, action: Action) {
        self.actions.push(TimedAction {
            at: self.at,
            action,
        });
    }

    /// Delays the next action by a random time between `least` and `most` milliseconds.
    fn wait_millis(&mut self, least: u64, most: u64) {
        self.at = self.at + Duration::micros(self.rng.between(1_000 * least, 1_000 * most));
    }

    fn chance_percent(&mut self, chance: u32) -> bool {
        self.rng.chance(chance * 10_000)
    }

    fn servers(&self) -> Vec<NodeId> {
        self.world.nodes().iter().map(Node::id).collect()
    }

    fn others(&self, node: NodeId) -> Vec<NodeId> {
        Vec::from_iter(self.servers().into_iter().filter(|other| *other != node))
    }

    fn follower(&mut self) -> NodeId {
        let followers = self.others(self.leader);
        pick(self.rng, &followers).expect("these clusters have several servers")
    }

    fn wipe(&mut self, node: NodeId) {
        self.act(Action::crash(node));
        self.act(Action::WipeDisk { node });
        self.act(Action::Restart { node });
    }
}
