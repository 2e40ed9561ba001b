//! The states of a run to which Undo and Redo return. The playground owns the history of edits, and
//! says which versions it needs.
//!
//! Restoring a version keeps the former run as a branch, like any other change of the past. A
//! series of undos and redos makes at most one new branch, so that it doesn't displace the others.

use super::{KeptBranch, Origin, Session, needs_restart, valid_name};
use flotilla_sim::editing::Comments;
use flotilla_sim::{Branch, ScenarioError, branch_point};
use flotilla_types::{ConfigError, Instant};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug, Default)]
pub(super) struct Versions {
    by_id: BTreeMap<u32, Version>,
    /// The value of [`Session::changes`] when a restore last made a branch. While that is still
    /// current, the next restore replaces the branch.
    pub(super) restored_at: Option<u64>,
}

#[derive(Clone, Debug)]
struct Version {
    branch: Branch,
    origin: Arc<Origin>,
    comments: Arc<Comments>,
}

impl Session {
    /// Keeps the run as it is now under `id`, and forgets all other versions that are not `needed`.
    pub fn keep_version(&mut self, id: u32, needed: &[u32]) {
        let version = self.version();
        let versions = &mut self.branches.versions.by_id;
        versions.retain(|id, _| needed.contains(id));
        versions.insert(id, version);
    }

    fn version(&self) -> Version {
        Version {
            branch: self.timeline.branch(),
            origin: self.shared_origin(),
            comments: Arc::clone(&self.comments),
        }
    }

    /// Continues with a kept version, on the branch that has it, or else on a new one called
    /// `name`. Returns whether the session had to restart. Otherwise this is like
    /// [`Session::remove_action`].
    ///
    /// # Errors
    /// No version has this id.
    pub fn restore_version(&mut self, id: u32, name: &str) -> Result<bool, ConfigError> {
        let version = self.branches.versions.by_id.get(&id).cloned();
        let version = version.ok_or_else(|| ConfigError::new("version", id, "one that is kept"))?;
        Ok(self.restore(&version, name))
    }

    /// Like [`Session::restore_version`], for a version that an earlier session has written with
    /// [`Session::toml`]. `by_hand` is as for [`Session::restore_by_hand`]. An exercise keeps its
    /// present answers.
    ///
    /// # Errors
    /// The text or a number is wrong. The run then stays as it is.
    pub fn restore_file(
        &mut self,
        text: &str,
        by_hand: &[usize],
        name: &str,
    ) -> Result<bool, ScenarioError> {
        let mut saved = Session::parse(text)?;
        saved
            .restore_by_hand(by_hand)
            .map_err(ScenarioError::Impossible)?;

        let mut version = saved.version();
        let origin = self.shared_origin();
        let shown = self.timeline.world().scenario();
        if version.origin == origin && !needs_restart(shown, version.branch.scenario()) {
            version.origin = origin;
        }
        Ok(self.restore(&version, name))
    }

    fn restore(&mut self, version: &Version, name: &str) -> bool {
        // If the last restore has made the current branch, the one that it has left counts as the
        // former branch again.
        let is_replaced = self.branches.versions.restored_at.take() == Some(self.changes);
        let left_earlier = is_replaced.then(|| self.branches.kept.pop()).flatten();
        let former = left_earlier.unwrap_or_else(|| self.current_branch());
        self.branches.shown = former.label.clone();

        let scenario = version.branch.scenario();
        let restarts = !Arc::ptr_eq(&self.shared_origin(), &version.origin);
        if restarts {
            self.restart_from(Arc::clone(scenario), Arc::clone(&version.origin));
            self.timeline.number_as(&version.branch);
        } else {
            self.switch_timeline_to(&version.branch);
        }
        self.comments = Arc::clone(&version.comments);

        let is_same =
            |kept: &KeptBranch| kept.branch.scenario() == scenario && kept.origin == version.origin;
        if is_same(&former) {
            return restarts;
        }
        if let Some(index) = self.branches.kept.iter().rposition(is_same) {
            self.branches.shown = self.branches.kept.remove(index).label;
            self.branches.keep(former);
        } else {
            let at = branch_point(former.branch.scenario(), scenario);
            let at = at.filter(|_| former.origin == version.origin);
            self.branches
                .start(former, at.unwrap_or(Instant::ZERO), &valid_name(name));
            self.branches.versions.restored_at = Some(self.changes);
        }
        restarts
    }
}
