//! Decides whether a run has expectations.
//!
//! `[expect]` is about the scenario as it was written. With other actions, settings or bugs, a run
//! may rightly end differently, so it has none: the playground judges none, and its file has none.
//! The same goes for the slow check that a scenario names, which presumes the faults of its mode.
//! Both return when the change is taken back.

use super::{CheckedRun, Session};
use flotilla_sim::{Expect, Expectation, Scenario, Story};
use std::borrow::Cow;
use std::sync::Arc;

impl Session {
    /// Tells whether the scenario's `[expect]` is about the current run.
    pub(super) fn has_expectations(&self) -> bool {
        let shown = self.timeline.world().scenario();
        self.written.as_ref() == Some(shown)
    }

    /// Evaluates the expectations, once the run has reached its end.
    pub(super) fn expectations(&self) -> Vec<Expectation> {
        let world = self.timeline.world();
        let has_ended = self.timeline.cursor() >= world.scenario().end;
        if !has_ended || !self.has_expectations() {
            return Vec::new();
        }
        flotilla_check::expectations(world, self.log.checks.latest())
    }

    /// Tells whether a change has ended the scenario's expectations.
    fn is_changed(&self) -> bool {
        self.written.is_some() && !self.has_expectations()
    }

    /// Returns the scenario as others get it, without what a change has ended.
    pub(super) fn shared_scenario(&self) -> Cow<'_, Scenario> {
        let shown = self.timeline.world().scenario();
        if !self.is_changed() {
            return Cow::Borrowed(shown);
        }
        Cow::Owned(Scenario {
            expect: Expect::default(),
            slow_check: None,
            ..Scenario::clone(shown)
        })
    }

    /// Checks the run again up to `step`, if its slow check has just ended or returned.
    pub(super) fn update_slow_check(&mut self, step: u64) {
        let is_named = self.timeline.world().scenario().slow_check.is_some();
        let skips = is_named && self.is_changed();
        if skips != self.log.checks.skips_slow_check {
            self.log
                .record_again(&self.timeline, step, CheckedRun::new(skips));
            self.frame_diff.replace_markers();
        }
    }
}

/// Returns a scenario that was just opened, if it has expectations to judge.
pub(super) fn written(scenario: &Arc<Scenario>) -> Option<Arc<Scenario>> {
    let expects = scenario.expect != Expect::default() || scenario.slow_check.is_some();
    expects.then(|| Arc::clone(scenario))
}

/// Returns the story's own scenario, if the file of its changed run has left out the expectations.
/// The run gets them back, so that the two differ only by the change.
pub(super) fn take_from_story(run: &mut Scenario, story: &Story) -> Option<Arc<Scenario>> {
    if run.expect != Expect::default() || story.told.expect == run.expect {
        return None;
    }
    run.expect = story.told.expect.clone();
    Some(Arc::new(story.told.clone()))
}

#[cfg(test)]
mod tests {
    use crate::Session;
    use flotilla_sim::Action;
    use flotilla_types::{Instant, NodeId, with_header};

    const WRITTEN: &str = with_header!(
        "name = 'x'\nend = '2s'\nnodes = 3\nactions = [{ at = '1s', do = 'isolate', node = 2 }]
        [expect]\nleader = true\n"
    );

    /// Plays the run to its end, and returns which expectations are met. Its file must agree.
    fn met(session: &mut Session) -> Vec<bool> {
        let mut received = Session::parse(&session.toml()).expect("a scenario");
        let [own, of_file] = [session, &mut received].map(|session| {
            session.run_until(Instant(2_000_000), u64::MAX);
            session.frame().expectations
        });
        assert_eq!(own, of_file);
        own.iter().map(|expectation| expectation.met).collect()
    }

    #[test]
    fn a_change_drops_the_expectations_until_it_is_undone() {
        let changes: [fn(&mut Session) -> bool; 5] = [
            |session| session.act(Action::crash(NodeId(1))).is_ok(),
            |session| session.remove_action(1).is_ok(),
            |session| session.move_action(1, Instant(500_000)).is_ok(),
            |session| session.reseed(5).is_ok(),
            |session| session.set_mutants(&["votes-twice".into()]).is_ok(),
        ];
        for change in changes {
            let mut session = Session::parse(WRITTEN).expect("a scenario");
            let file = session.toml();
            session.keep_version(1, &[]);
            assert!(change(&mut session));
            assert_eq!(met(&mut session), [false; 0]);
            let mut reloaded = Session::parse(&session.toml()).expect("a scenario");

            session.restore_version(1, "Undone").expect("it is kept");
            assert_eq!(met(&mut session), [true]);
            reloaded.restore_file(&file, &[], "Undone").expect("valid");
            assert_eq!(met(&mut reloaded), [true]);
        }
    }

    /// Plays the run to its end, and returns the checks that fail. Its file must agree.
    fn failed(session: &mut Session) -> Vec<String> {
        let mut received = Session::parse(&session.toml()).expect("a scenario");
        let [own, of_file] = [session, &mut received].map(|session| {
            session.run_until(Instant(2_000_000), u64::MAX);
            let frame = session.frame();
            (frame.violations, frame.checks.len())
        });
        assert_eq!(own, of_file);
        own.0.into_iter().map(|failed| failed.check).collect()
    }

    #[test]
    fn a_change_drops_the_slow_check_until_it_is_undone() {
        let never_idle = with_header!(
            "name = 'x'\nend = '2s'\nnodes = 3\nslow_check = 'Progress'
            actions = [{ at = '0ms', do = 'hold_timers' },
                       { at = '1s', do = 'put', client = 1, key = 'a', value = '1' }]
            [expect]\nleader = true\n"
        );
        let changes: [fn(&mut Session) -> bool; 3] = [
            |session| session.act(Action::crash(NodeId(1))).is_ok(),
            |session| session.move_action(2, Instant(1_100_000)).is_ok(),
            |session| session.reseed(5).is_ok(),
        ];
        for change in changes {
            let mut session = Session::parse(never_idle).expect("a scenario");
            assert_eq!(failed(&mut session), ["Progress"]);
            session.keep_version(1, &[]);
            assert!(change(&mut session));
            assert_eq!(failed(&mut session), [""; 0]);

            session.restore_version(1, "Undone").expect("it is kept");
            assert_eq!(failed(&mut session), ["Progress"]);
        }
    }

    #[test]
    fn typed_expectations_count_in_a_changed_run() {
        let mut session = Session::parse(WRITTEN).expect("a scenario");
        session.run_until(Instant(500_000), u64::MAX);
        session.act(Action::crash(NodeId(1))).expect("possible");

        let typed = session.text() + "[expect]\nequal = true\n";
        session.open_as_branch(&typed, "Edited").expect("valid");
        assert_eq!(met(&mut session), [false]);
    }
}
