//! What operators do to one machine, rightly or not: its files of settings, its calendar clock, and
//! `init`.

use crate::scenario::{set_cache_setting, set_own_setting};
use crate::world::World;
use crate::world::step::{ActionRefusal, Place, SimEventKind};
use flotilla_replica::{CacheOverrides, Config};
use flotilla_types::{CalendarTime, ClusterId, Duration, Instant, NodeId};
use std::sync::Arc;

/// How a machine differs from the others.
#[derive(Clone, Debug, Default)]
pub(crate) struct Setup {
    /// The machine's edited settings, or `None` if it has those of the scenario.
    pub(crate) config: Option<Arc<Config>>,
    pub(crate) overrides: Option<Arc<CacheOverrides>>,
    pub(crate) is_mistyped: bool,
    pub(crate) was_mistyped_at_start: bool,
    /// How far its calendar is ahead of simulated time, in microseconds.
    pub(crate) calendar_offset: i64,
}

impl Setup {
    /// Returns what the calendar clock shows, at least 0. A correct one counts from the run's
    /// start.
    pub(crate) fn calendar(&self, now: Instant) -> CalendarTime {
        CalendarTime(now.0.saturating_add_signed(self.calendar_offset))
    }

    /// Returns the cluster id in the machine's settings, which is one bit off if it is mistyped.
    pub(crate) fn cluster(&self, right: ClusterId) -> ClusterId {
        ClusterId(right.0 ^ u64::from(self.is_mistyped))
    }
}

impl World {
    pub(crate) fn set_calendar(
        &mut self,
        id: NodeId,
        ahead: Option<Duration>,
        behind: Option<Duration>,
    ) {
        let micros = |by: Option<Duration>| by.unwrap_or_default().0.cast_signed();
        let offset = micros(ahead) - micros(behind);
        self.node_mut(id).setup.calendar_offset = offset;
        self.record(Place::Node(id), SimEventKind::CalendarSet { offset });
    }

    pub(crate) fn edit_setting(&mut self, id: NodeId, name: &str, value: &str) {
        let is_edited = if name.contains('.') {
            self.edit_own_setting(id, name, value)
        } else {
            self.edit_cache_setting(id, name, value)
        };
        if is_edited {
            let name = name.into();
            let value = value.into();
            self.record(Place::Node(id), SimEventKind::SettingEdited { name, value });
        }
    }

    /// Edits a setting in `[cache]`, and tells whether that has worked.
    fn edit_cache_setting(&mut self, id: NodeId, name: &str, value: &str) -> bool {
        let shared = Arc::clone(&self.config);
        let overrides = Arc::new(self.scenario().overrides.clone());
        let setup = &mut self.node_mut(id).setup;
        let config = Arc::make_mut(setup.config.get_or_insert(shared));
        let overrides = Arc::make_mut(setup.overrides.get_or_insert(overrides));
        // A valid scenario has no action for which this fails.
        set_cache_setting(&mut config.cache, overrides, name, value).is_ok()
    }

    /// Edits a setting outside `[cache]`, and tells whether it fits the machine's other settings.
    fn edit_own_setting(&mut self, node: NodeId, name: &str, value: &str) -> bool {
        let present = self.node(node).setup.config.as_ref();
        let mut config = Config::clone(present.unwrap_or(&self.config));
        if let Err(error) = set_own_setting(&mut config, name, value).and(config.validate()) {
            let error = error.to_string();
            self.refuse(ActionRefusal::UnfitSetting { node, error });
            return false;
        }

        self.node_mut(node).setup.config = Some(Arc::new(config));
        true
    }

    pub(super) fn edit_cluster(&mut self, id: NodeId, is_mistyped: bool) {
        self.node_mut(id).setup.is_mistyped = is_mistyped;
        let cluster = self.node(id).setup.cluster(self.cluster());
        self.record(
            Place::Node(id),
            SimEventKind::ClusterEdited {
                cluster,
                is_mistyped,
            },
        );
    }

    pub(crate) fn init(&mut self, id: NodeId) {
        if !self.refuse_if_running(id) {
            self.wipe_disk(id);
            let node = self.node_mut(id);
            node.device.disk_mut().replace_with_new();
            node.was_initialized = true;
            self.record(Place::Node(id), SimEventKind::Initialized);
        }
    }
}
