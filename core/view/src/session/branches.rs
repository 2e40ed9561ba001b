//! Branches of a run: after an action in the past, the former history can still be opened.
//!
//! A branch keeps the scenario that makes its history again, not the history itself. Another seed,
//! scenario or setting starts a run without branches. A saved file has only the current branch.

use super::Session;
use crate::explain::ms;
use crate::model::BranchView;
use flotilla_sim::Place;
use flotilla_sim::internal::{Branch, Cause, Step};
use flotilla_types::{ConfigError, Instant};

/// Besides the current one. The oldest is deleted first.
const MAX_KEPT: usize = 32;
/// In characters.
const MAX_NAME: usize = 40;
const ORIGINAL: &str = "Original";

/// A branch that is not shown.
#[derive(Debug)]
pub(super) struct KeptBranch {
    pub(super) label: Label,
    pub(super) branch: Branch,
    /// The moment shown when it was left, and its step.
    left: (Instant, u64),
    /// The latest moment simulated on it, and its step.
    head: (Instant, u64),
    /// At its head.
    fingerprint: u64,
}

impl KeptBranch {
    pub(super) fn head(&self) -> Instant {
        self.head.0
    }
}

#[derive(Clone, Debug)]
pub(super) struct Label {
    id: u32,
    pub(super) name: String,
    /// When it began, and the name of the branch that it left; none for the original run.
    started: Option<(Instant, String)>,
}

#[derive(Debug)]
pub(super) struct Branches {
    shown: Label,
    kept: Vec<KeptBranch>,
    /// The highest id so far.
    newest: u32,
}

impl Default for Branches {
    fn default() -> Branches {
        let (id, name) = (1, ORIGINAL.into());
        let started = None;
        Branches {
            shown: Label { id, name, started },
            kept: Vec::new(),
            newest: id,
        }
    }
}

impl Branches {
    /// Keeps the former branch and starts a new one, which differs from `at` on.
    pub(super) fn start(&mut self, former: KeptBranch, at: Instant, name: &str) {
        let started = Some((at, former.label.name.clone()));
        self.keep(former);
        self.newest += 1;
        let name = self.unused(name);
        let id = self.newest;
        self.shown = Label { id, name, started };
    }

    fn keep(&mut self, branch: KeptBranch) {
        self.kept.push(branch);
        if self.kept.len() > MAX_KEPT {
            self.kept.remove(0);
        }
    }

    pub(super) fn shown(&self) -> &Label {
        &self.shown
    }

    /// # Errors
    /// No branch with this id is kept.
    pub(super) fn get(&self, id: u32) -> Result<&KeptBranch, ConfigError> {
        self.place(id).map(|place| &self.kept[place])
    }

    fn place(&self, id: u32) -> Result<usize, ConfigError> {
        let mut kept = self.kept.iter();
        kept.position(|branch| branch.label.id == id)
            .ok_or_else(|| ConfigError::new("branch", id, "another branch than the current one"))
    }

    /// The id of the kept branch that is the same run.
    fn same_run(&self, branch: &Branch) -> Option<u32> {
        let mut kept = self.kept.iter();
        let same = kept.find(|kept| kept.branch.scenario() == branch.scenario());
        same.map(|kept| kept.label.id)
    }

    fn names(&self) -> impl Iterator<Item = (u32, &str)> {
        let kept = self.kept.iter().map(|branch| &branch.label);
        let all = kept.chain([&self.shown]);
        all.map(|label| (label.id, label.name.as_str()))
    }

    /// The name, followed by a number if it is taken.
    fn unused(&self, name: &str) -> String {
        let is_used = |name: &str| self.names().any(|(_, used)| used == name);
        let numbered = (2..).map(|number| format!("{name} ({number})"));
        let mut names = std::iter::once(name.to_string()).chain(numbered);
        let free = names.find(|name| !is_used(name));
        free.expect("there are more numbers than branches")
    }
}

/// `n2 crash at 1204.0 ms`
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

impl Session {
    /// All branches by age, with the current one.
    #[must_use]
    pub fn branches(&self) -> Vec<BranchView> {
        let kept = self.branches.kept.iter();
        let mut all: Vec<BranchView> = kept.map(|branch| view(branch, false)).collect();
        all.push(view(&self.current_branch(), true));
        all.sort_by_key(|branch| branch.id);
        all
    }

    /// The current branch as it would be kept.
    pub(super) fn current_branch(&self) -> KeptBranch {
        let timeline = &self.timeline;
        let head = timeline.replay_from(timeline.head_step());
        KeptBranch {
            label: self.branches.shown.clone(),
            branch: timeline.branch(),
            left: (timeline.cursor(), timeline.world().steps()),
            head: (timeline.head(), timeline.head_step()),
            fingerprint: head.world().fingerprint(),
        }
    }

    /// Opens another branch and keeps the current one. At first only the common history is there;
    /// running on makes the rest again, exactly as it was.
    ///
    /// # Errors
    /// The branch does not exist, or is the current one.
    pub fn switch_branch(&mut self, id: u32) -> Result<BranchView, ConfigError> {
        let place = self.branches.place(id)?;
        let former = self.current_branch();
        let wanted = self.branches.kept.remove(place);
        self.show(&wanted.branch);
        self.branches.shown = wanted.label.clone();
        self.branches.keep(former);
        Ok(view(&wanted, true))
    }

    /// Continues with a branch whose actions differ from `at` on, and keeps the current one, whose
    /// name is returned. If the same run is already kept, that branch is opened, and no other starts:
    /// taking back an action leads to the run before it.
    pub(super) fn change_to(&mut self, branch: &Branch, at: Instant, name: &str) -> String {
        let former = self.current_branch();
        let former_name = former.label.name.clone();
        if let Some(id) = self.branches.same_run(branch) {
            self.switch_branch(id).expect("it is kept");
        } else {
            self.show(branch);
            self.branches.start(former, at, name);
        }
        former_name
    }

    /// Only what both branches share is left. Running on simulates the rest.
    fn show(&mut self, branch: &Branch) {
        self.timeline.switch_to(branch);
        self.forget_after(self.timeline.head_step());
        self.page.replace_events();
    }

    /// # Errors
    /// The branch does not exist, or the name is empty, too long, or taken.
    pub fn rename_branch(&mut self, id: u32, name: &str) -> Result<(), ConfigError> {
        let name = name.trim();
        let length = name.chars().count();
        if !(1..=MAX_NAME).contains(&length) || name.chars().any(char::is_control) {
            let accepted = format!("1 to {MAX_NAME} characters without line breaks");
            return Err(ConfigError::unread("name", name, accepted));
        }
        let mut names = self.branches.names();
        if names.any(|(other, used)| used == name && other != id) {
            return Err(ConfigError::unread(
                "name",
                name,
                "different from all other names",
            ));
        }
        drop(names);
        let label = if id == self.branches.shown.id {
            &mut self.branches.shown
        } else {
            let place = self.branches.place(id)?;
            &mut self.branches.kept[place].label
        };
        label.name = name.into();
        Ok(())
    }

    /// # Errors
    /// The branch does not exist, or is the current one.
    pub fn delete_branch(&mut self, id: u32) -> Result<(), ConfigError> {
        let place = self.branches.place(id)?;
        self.branches.kept.remove(place);
        Ok(())
    }
}

fn view(branch: &KeptBranch, shown: bool) -> BranchView {
    let Label { id, name, started } = &branch.label;
    BranchView {
        id: *id,
        name: name.clone(),
        shown,
        branched_at: started.as_ref().map(|(time, _)| time.0),
        from: started.as_ref().map(|(_, from)| from.clone()),
        left: branch.left.0.0,
        left_step: branch.left.1,
        head: branch.head.0.0,
        head_step: branch.head.1,
        fingerprint: format!("{:016x}", branch.fingerprint),
    }
}

#[cfg(test)]
mod tests;
