//! The commands that change settings. A change counts from its entry on: values that a lower limit
//! would refuse stay in the cache.

use super::capacity::{Limits, Size};
use super::{Cache, Output, State};
use crate::eviction::Parameters;
use crate::policy::EvictionPolicy;
use crate::{
    Answer, Calendar, ClusterSettings, Config, Configure, FOUNDED, Founding, OldRule, PolicyKind,
};
use flotilla_types::{Duration, Level};

impl State {
    pub(crate) fn settings(&self, config: &Config) -> ClusterSettings {
        ClusterSettings {
            config: config.clone(),
            added: self.limits.added.clone(),
            has_auto_capacity: self.limits.has_auto_capacity,
            later_policy: self.limits.refusing.filter(|policy| policy.is_later()),
        }
    }
}

impl Cache {
    #[must_use]
    pub fn settings(&self) -> ClusterSettings {
        self.state.settings(&self.config)
    }

    /// Returns the level by whose rules the next entry is applied.
    #[must_use]
    pub fn level(&self) -> Level {
        self.state.level
    }

    pub(crate) fn follows(&self, rule: OldRule) -> bool {
        self.state.follows(rule)
    }

    /// Returns how log time maps to calendar time, or `None` before the founding.
    #[must_use]
    pub fn calendar(&self) -> Option<Calendar> {
        self.state.calendar
    }

    /// Returns the learned policy's parameters. It is `None` with another policy, or if a model
    /// scores keys.
    #[must_use]
    pub fn parameters(&self) -> Option<Parameters> {
        self.state.eviction.parameters()
    }

    pub(crate) fn wants_parameters(&self) -> bool {
        self.config.policy == PolicyKind::Learned && !self.state.limits.added.model_scores
    }

    fn set_policy(&mut self, policy: EvictionPolicy) {
        let nearest = policy.nearest();
        let is_volatile_lru = policy == EvictionPolicy::VolatileLru;
        // `noeviction` and `volatile-ttl`, which refuse writes when full, record uses in the queues
        // of S3-FIFO. So a change among these three needs no new queues.
        let keeps_queues = (nearest.refuses() || self.policy().nearest().refuses())
            && nearest.tracked() == self.state.eviction.kind()
            && !self.state.eviction.is_volatile_lru();

        self.config.policy = nearest;
        if !self.follows(OldRule::LocalSettings) {
            self.state.limits.refusing = nearest.refuses().then_some(policy);
        }

        let wants_parameters = self.wants_parameters();
        let eviction = &mut self.state.eviction;
        let keys = &mut self.state.store.keys;
        if wants_parameters {
            if eviction.kind() == PolicyKind::Lru {
                eviction.switch(PolicyKind::S3Fifo, keys);
            }
            eviction.learn_parameters();
        } else if is_volatile_lru {
            eviction.switch_to_volatile_lru(keys, |keys, id| keys[id.0].expires.is_some());
        } else if !keeps_queues {
            eviction.switch(nearest.tracked(), keys);
        }
    }

    pub(super) fn configure(&mut self, change: Configure, out: &mut Output) -> Answer {
        match Config::configure_refusal(&change) {
            Some(refusal) => Answer::Refused(refusal),
            None => self.change_limits(change.policy.map(Into::into), change.capacity, out),
        }
    }

    fn change_limits(
        &mut self,
        policy: Option<EvictionPolicy>,
        capacity: Option<u64>,
        out: &mut Output,
    ) -> Answer {
        let is_outdated = self.parameters().is_some() != self.wants_parameters();
        if let Some(policy) = policy.or(is_outdated.then_some(self.config.policy.into())) {
            self.set_policy(policy);
        }
        if let Some(capacity) = capacity {
            self.config.capacity_bytes = capacity;
            self.state.capacity = capacity;
            self.state.eviction.set_capacity(capacity);
            self.state.limits.has_auto_capacity = false;
        }
        if !self.follows(OldRule::LocalSettings) {
            self.state.limits = Limits::of(&self.settings());
        }
        self.state.make_room(Size::default(), None, out);
        Answer::Configured
    }

    /// Applies a founding entry. It raises the level, and the first one also sets the calendar and
    /// the settings.
    pub(super) fn apply_founding(&mut self, founding: &Founding, out: &mut Output) -> Answer {
        self.state.level = self.state.level.max(founding.level).max(FOUNDED);
        if self.state.calendar.is_some() {
            return Answer::Configured;
        }
        let epoch = founding.epoch;
        let ahead = Duration::ZERO;
        self.state.calendar = Some(Calendar { epoch, ahead });
        // Servers may have started with different settings, so rebuild the eviction state of an
        // unused cache from the founding's. It is then equal on all servers.
        if self.state.keys_created == 0
            && let Ok(config) = self.config.with(&founding.settings)
        {
            self.state.eviction = Cache::new(config).state.eviction;
        }
        self.change_settings(&founding.settings, out)
    }

    pub(super) fn change_settings(
        &mut self,
        changes: &[(String, String)],
        out: &mut Output,
    ) -> Answer {
        let maxmemory = self.config.maxmemory;
        let settings = match self.settings().with(self.level(), changes) {
            Ok(settings) => settings,
            Err(refusal) => return Answer::Refused(refusal),
        };
        let policy = Some(settings.policy()).filter(|policy| *policy != self.policy());
        self.config = settings.config;
        self.state.limits.added = settings.added;
        let capacity = Some(self.config.capacity_bytes)
            .filter(|capacity| *capacity != self.capacity() || maxmemory != self.config.maxmemory);
        let answer = self.change_limits(policy, capacity, out);
        self.state.limits.has_auto_capacity = settings.has_auto_capacity;
        answer
    }

    pub(super) fn set_ahead(&mut self, by: Duration) -> Answer {
        if let Some(calendar) = &mut self.state.calendar {
            calendar.ahead = by;
        }
        Answer::Advanced
    }
}
