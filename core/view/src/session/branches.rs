//! Branches of a run: after an action in the past, the former history can still be opened.
//!
//! A branch stores the scenario that reproduces its history, not the history itself. Other settings
//! or another scenario give a branch with an [`Origin`] of its own. A saved file has only the
//! current branch. `versions.rs` has the states of the run to which Undo and Redo return.

mod versions;

use super::Session;
use super::story::OpenStory;
use flotilla_frame::explain::ms;
use flotilla_frame::model::BranchView;
use flotilla_sim::editing::Comments;
use flotilla_sim::{Branch, Cause, Place, Recording, Scenario, ScenarioError, Step, Story, World};
use flotilla_types::{ConfigError, Instant};
use std::sync::{Arc, OnceLock};
use versions::Versions;

/// How many branches are kept besides the current one. The oldest is deleted first.
const MAX_KEPT: usize = 32;
/// The maximum length of a branch's name, in characters.
const MAX_NAME_CHARS: usize = 40;
const ORIGINAL: &str = "Original";

/// A branch that is not shown.
#[derive(Debug)]
pub(super) struct KeptBranch {
    pub(super) label: Label,
    pub(super) branch: Branch,
    origin: Arc<Origin>,
    comments: Arc<Comments>,
    /// The moment that was shown when the reader left it.
    left_at: RunPosition,
    /// The latest moment simulated on it.
    head: RunPosition,
    /// The digest of all events up to `head`.
    fingerprint: u64,
}

#[derive(Debug)]
struct RunPosition {
    time: Instant,
    step: u64,
}

impl KeptBranch {
    pub(super) fn head(&self) -> Instant {
        self.head.time
    }
}

/// The start that a group of branches shares. A timeline can switch between branches with the same
/// origin. For any other branch, the session restarts.
#[derive(Debug, PartialEq)]
struct Origin {
    story: Option<Story>,
    /// The scenario that the expectations are about.
    written: Option<Arc<Scenario>>,
    is_recorded: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Label {
    id: u32,
    pub(super) name: String,
    /// `None` for the original run.
    fork: Option<Fork>,
}

/// Where a branch leaves its parent.
#[derive(Clone, Debug)]
struct Fork {
    time: Instant,
    parent_name: String,
}

#[derive(Debug)]
pub(super) struct Branches {
    shown: Label,
    kept: Vec<KeptBranch>,
    highest_id: u32,
    /// The origin of the current branch. Empty until it is first kept.
    origin: OnceLock<Arc<Origin>>,
    /// The recording, kept here while a branch without it is shown.
    pub(super) recording: Option<Arc<Recording>>,
    /// The names of the branches that `MAX_KEPT` has displaced, until the reader is told.
    displaced: Vec<String>,
    versions: Versions,
}

impl Default for Branches {
    fn default() -> Branches {
        let id = 1;
        let name = ORIGINAL.into();
        let fork = None;
        Branches {
            shown: Label { id, name, fork },
            kept: Vec::new(),
            highest_id: id,
            origin: OnceLock::new(),
            recording: None,
            displaced: Vec::new(),
            versions: Versions::default(),
        }
    }
}

impl Branches {
    /// Keeps the former branch and starts a new one, which differs from `at` on.
    pub(super) fn start(&mut self, former: KeptBranch, at: Instant, name: &str) {
        let fork = Some(Fork {
            time: at,
            parent_name: former.label.name.clone(),
        });
        self.keep(former);
        self.highest_id += 1;
        let name = self.unique_name(name);
        let id = self.highest_id;
        self.shown = Label { id, name, fork };
    }

    fn keep(&mut self, branch: KeptBranch) {
        self.kept.push(branch);
        if self.kept.len() > MAX_KEPT {
            self.displaced.push(self.kept.remove(0).label.name);
        }
    }

    /// Returns the scenarios of the other branches, in the order in which they were left.
    pub(super) fn kept_scenarios(&self) -> impl DoubleEndedIterator<Item = &Scenario> {
        self.kept.iter().map(|kept| &**kept.branch.scenario())
    }

    pub(super) fn shown(&self) -> &Label {
        &self.shown
    }

    /// # Errors
    /// No branch with this id is kept.
    pub(super) fn get(&self, id: u32) -> Result<&KeptBranch, ConfigError> {
        self.index_of(id).map(|index| &self.kept[index])
    }

    fn index_of(&self, id: u32) -> Result<usize, ConfigError> {
        let mut kept = self.kept.iter();
        kept.position(|branch| branch.label.id == id)
            .ok_or_else(|| ConfigError::new("branch", id, "another branch than the current one"))
    }

    /// Returns the index of the kept branch that is the same run.
    fn find_same_run(&self, branch: &Branch) -> Option<usize> {
        let mut kept = self.kept.iter();
        kept.position(|kept| {
            self.shares_origin(kept) && kept.branch.scenario() == branch.scenario()
        })
    }

    pub(super) fn shares_origin(&self, kept: &KeptBranch) -> bool {
        let current = self.origin.get();
        current.is_some_and(|current| Arc::ptr_eq(current, &kept.origin))
    }

    fn names(&self) -> impl Iterator<Item = (u32, &str)> {
        let kept = self.kept.iter().map(|branch| &branch.label);
        let labels = kept.chain([&self.shown]);
        labels.map(|label| (label.id, label.name.as_str()))
    }

    /// Returns the name, followed by a number if it is taken.
    fn unique_name(&self, name: &str) -> String {
        let is_used = |name: &str| self.names().any(|(_, used)| used == name);
        let numbered = (2..).map(|number| format!("{name} ({number})"));
        let mut names = std::iter::once(name.to_string()).chain(numbered);
        let free = names.find(|name| !is_used(name));
        free.expect("there are more numbers than branches")
    }
}

/// Names a branch after the action that starts it: `n2 crash at 1204.0 ms`
pub(super) fn name_for(step: &Step) -> String {
    let at = ms(step.time.0);
    let Cause::Action(action) = &step.cause else {
        return at;
    };
    let verb = action.verb().replace('_', " ");
    let client = action.connected_client().map(Place::Client);
    match client.or(step.events.first().map(|first| first.place)) {
        Some(place @ (Place::Node(_) | Place::Client(_))) => format!("{place} {verb} at {at}"),
        Some(Place::World | Place::Model) | None => format!("{verb} at {at}"),
    }
}

/// Names a branch after the injected bug that starts it: `Bug: votes twice`
pub(super) fn name_for_bug(bug: &str) -> String {
    format!("Bug: {}", bug.replace('-', " "))
}

/// Removes control characters from a name, and cuts it to the maximum length.
fn valid_name(name: &str) -> String {
    let letters = name.trim().chars().filter(|letter| !letter.is_control());
    String::from_iter(letters.take(MAX_NAME_CHARS))
}

/// Tells whether two scenarios differ in more than their actions, injected bugs and Raft settings,
/// which are all that a timeline can switch.
pub(super) fn needs_restart(shown: &Scenario, other: &Scenario) -> bool {
    let mut switched = shown.clone();
    switched.actions.clone_from(&other.actions);
    switched.mutants = other.mutants;
    switched.server.raft.clone_from(&other.server.raft);
    switched != *other
}

impl Session {
    /// Returns the names of the branches that were deleted since the last call, to make room for
    /// newer ones.
    pub fn take_displaced_branches(&mut self) -> Vec<String> {
        std::mem::take(&mut self.branches.displaced)
    }

    /// Lists all branches, including the current one, oldest first.
    #[must_use]
    pub fn branches(&self) -> Vec<BranchView> {
        let kept = self.branches.kept.iter();
        let mut views: Vec<BranchView> = kept.map(|branch| view(branch, false)).collect();
        views.push(view(&self.current_branch(), true));
        views.sort_by_key(|branch| branch.id);
        views
    }

    /// Returns the current branch as it would be kept.
    pub(super) fn current_branch(&self) -> KeptBranch {
        let timeline = &self.timeline;
        let head = timeline.replay_from(timeline.head_step());
        KeptBranch {
            label: self.branches.shown.clone(),
            branch: timeline.branch(),
            origin: self.shared_origin(),
            comments: Arc::clone(&self.comments),
            left_at: RunPosition {
                time: timeline.cursor(),
                step: timeline.world().steps(),
            },
            head: RunPosition {
                time: timeline.head(),
                step: timeline.head_step(),
            },
            fingerprint: head.world().fingerprint(),
        }
    }

    /// Opens another branch and keeps the current one. At first only the common history is there;
    /// running on makes the rest again, exactly as it was.
    ///
    /// # Errors
    /// The branch does not exist, or is the current one.
    pub fn switch_branch(&mut self, id: u32) -> Result<BranchView, ConfigError> {
        let index = self.branches.index_of(id)?;
        let former = self.current_branch();
        let target = self.branches.kept.remove(index);
        if self.branches.shares_origin(&target) {
            self.switch_timeline_to(&target.branch);
        } else {
            self.restart_on(&target);
        }
        self.comments = Arc::clone(&target.comments);
        self.branches.shown = target.label.clone();
        self.branches.keep(former);
        Ok(view(&target, true))
    }

    /// Tells whether switching to this branch restarts the session, as [`Session::configure`] does.
    /// The playground's next update then has the whole state, not only changes.
    #[must_use]
    pub fn begins_again_for(&self, id: u32) -> bool {
        let kept = self.branches.get(id);
        kept.is_ok_and(|kept| !self.branches.shares_origin(kept))
    }

    /// Begins again with another scenario and its story, on a branch with this name. Returns the
    /// name of the former branch, which is kept unless it is the same.
    ///
    /// # Errors
    /// The text is wrong, or it or the current run is an exercise. The run then stays as it is.
    pub fn open_as_branch(&mut self, text: &str, name: &str) -> Result<String, ScenarioError> {
        self.check_not_fixed("the scenario")
            .map_err(ScenarioError::Impossible)?;
        let opened = Session::parse(text)?;
        if opened.exercise.is_some() {
            let accepted = "left out, or opened as a file";
            let error = ConfigError::new("`[exercise]`", "in this scenario", accepted);
            return Err(ScenarioError::Impossible(error));
        }
        let scenario = Scenario::clone(opened.timeline.world().scenario());
        let former = self.branch_off(scenario, opened.origin(), name);
        self.comments = opened.comments;
        self.notice = opened.notice;
        Ok(former)
    }

    /// Restarts on a branch with other settings, and keeps the story, exercise or recording.
    pub(super) fn branch_with_settings(&mut self, scenario: Scenario, name: &str) {
        self.branch_off(scenario, self.origin(), name);
    }

    /// Restarts on a branch that simulates `scenario` without a story. Returns the former branch's
    /// name.
    pub(super) fn branch_with_scenario(&mut self, scenario: Scenario, name: &str) -> String {
        let origin = Origin {
            story: None,
            written: None,
            is_recorded: false,
        };
        self.branch_off(scenario, origin, name)
    }

    /// Returns the origin that the current branch shares with those that need no restart.
    fn shared_origin(&self) -> Arc<Origin> {
        Arc::clone(self.branches.origin.get_or_init(|| Arc::new(self.origin())))
    }

    fn origin(&self) -> Origin {
        Origin {
            story: self.story.as_ref().map(|open| open.file.clone()),
            written: self.written.clone(),
            is_recorded: self.timeline.world().recording().is_some(),
        }
    }

    /// Restarts with `scenario`, on an equal branch if there is one, or else on a new one. Returns
    /// the former branch's name.
    fn branch_off(&mut self, scenario: Scenario, origin: Origin, name: &str) -> String {
        let former = self.current_branch();
        let former_name = former.label.name.clone();
        let is_same =
            |kept: &KeptBranch| **kept.branch.scenario() == scenario && *kept.origin == origin;
        if is_same(&former) {
            self.restart_on(&former);
        } else if let Some(index) = self.branches.kept.iter().position(is_same) {
            let same = self.branches.kept.remove(index);
            self.restart_on(&same);
            self.branches.shown = same.label;
            self.branches.keep(former);
        } else {
            let has_same_actions = scenario.actions == former.branch.scenario().actions;
            self.restart_from(Arc::new(scenario), Arc::new(origin));
            if has_same_actions {
                // The reader's actions stay marked as done by hand.
                self.timeline.number_as(&former.branch);
            }
            self.branches
                .start(former, Instant::ZERO, &valid_name(name));
        }
        former_name
    }

    fn restart_on(&mut self, kept: &KeptBranch) {
        self.restart_from(Arc::clone(kept.branch.scenario()), Arc::clone(&kept.origin));
        self.timeline.number_as(&kept.branch);
    }

    fn restart_from(&mut self, scenario: Arc<Scenario>, origin: Arc<Origin>) {
        let story = origin.story.clone().map(|file| OpenStory { file });
        let written = origin.written.clone();
        let recording = self.latest_recording();
        let world = self.initial_world(scenario, &origin);
        *self = Session {
            branches: Branches {
                recording: if origin.is_recorded { None } else { recording },
                origin: origin.into(),
                ..std::mem::take(&mut self.branches)
            },
            story,
            written,
            exercise: self.exercise.take(),
            comments: Arc::clone(&self.comments),
            keys: std::mem::take(&mut self.keys),
            changes: self.changes + 1,
            ..Session::of_world(world)
        };
        self.update_slow_check(0);
    }

    fn latest_recording(&self) -> Option<Arc<Recording>> {
        let shown = self.timeline.world().recording();
        shown.or(self.branches.recording.as_ref()).cloned()
    }

    fn initial_world(&self, scenario: Arc<Scenario>, origin: &Origin) -> World {
        let mut world = match self.latest_recording() {
            Some(recording) if origin.is_recorded => World::recorded(scenario, recording),
            _ => World::new(scenario),
        };
        if self.hides_bug() {
            world.hide_bugs();
        }
        world
    }

    /// Returns a kept branch's world before its first step.
    pub(super) fn world_of(&self, kept: &KeptBranch) -> World {
        self.initial_world(Arc::clone(kept.branch.scenario()), &kept.origin)
    }

    /// Continues with a branch whose actions differ from `at` on, and keeps the current one, whose
    /// name is returned. If the same run is already kept, that branch is opened, and no other
    /// starts: taking back an action leads to the run before it.
    pub(super) fn change_to(&mut self, branch: &Branch, at: Instant, name: &str) -> String {
        let former = self.current_branch();
        let former_name = former.label.name.clone();
        if let Some(index) = self.branches.find_same_run(branch) {
            // The actions keep their ids, which differ there if they were undone and done again.
            let same = &mut self.branches.kept[index];
            same.branch = branch.clone();
            let id = same.label.id;
            self.switch_branch(id).expect("it is kept");
        } else {
            self.switch_timeline_to(branch);
            self.branches.start(former, at, name);
        }
        former_name
    }

    /// Switches the timeline to `branch`. Only the shared history remains, and running on simulates
    /// the rest.
    pub(super) fn switch_timeline_to(&mut self, branch: &Branch) {
        self.timeline.switch_to(branch);
        self.forget_after(self.timeline.head_step());
        self.frame_diff.replace_events();
    }

    /// # Errors
    /// The branch does not exist, or the name is empty, too long, or taken.
    pub fn rename_branch(&mut self, id: u32, name: &str) -> Result<(), ConfigError> {
        let name = name.trim();
        let length = name.chars().count();
        if !(1..=MAX_NAME_CHARS).contains(&length) || name.chars().any(char::is_control) {
            let accepted = format!("1 to {MAX_NAME_CHARS} characters without line breaks");
            return Err(ConfigError::unread("name", name, accepted));
        }

        let is_taken = self
            .branches
            .names()
            .any(|(other, used)| used == name && other != id);
        if is_taken {
            return Err(ConfigError::unread(
                "name",
                name,
                "different from all other names",
            ));
        }

        let label = if id == self.branches.shown.id {
            &mut self.branches.shown
        } else {
            let index = self.branches.index_of(id)?;
            &mut self.branches.kept[index].label
        };
        label.name = name.into();
        self.branches.versions.restored_at = None;
        Ok(())
    }

    /// # Errors
    /// The branch does not exist, or is the current one.
    pub fn delete_branch(&mut self, id: u32) -> Result<(), ConfigError> {
        let index = self.branches.index_of(id)?;
        self.branches.kept.remove(index);
        self.branches.versions.restored_at = None;
        Ok(())
    }
}

fn view(branch: &KeptBranch, shown: bool) -> BranchView {
    let Label { id, name, fork } = &branch.label;
    BranchView {
        id: *id,
        name: name.clone(),
        shown,
        branched_at: fork.as_ref().map(|fork| fork.time.0),
        from: fork.as_ref().map(|fork| fork.parent_name.clone()),
        left: branch.left_at.time.0,
        left_step: branch.left_at.step,
        head: branch.head.time.0,
        head_step: branch.head.step,
        fingerprint: format!("{:016x}", branch.fingerprint),
    }
}

#[cfg(test)]
mod tests;
