use super::{MAX_KEPT, MAX_NAME_CHARS, Session};
use crate::SettingChange;
use flotilla_sim::Action;
use flotilla_types::{Instant, NodeId, with_header};

const SCENARIO: &str = with_header!(
    "name = \"x\"\nseed = 3\nend = \"9s\"\nnodes = 3\n\
    actions = [ { at = \"4s\", do = \"crash\", node = 2 } ]\n"
);

const FORK: Instant = Instant(2_000_000);
const HEAD: Instant = Instant(5_000_000);

/// Returns a run until 5 s in which n1 is crashed by hand at 2 s, and the name of the former
/// branch.
fn branched() -> (Session, String) {
    let mut session = Session::parse(SCENARIO).expect("a scenario");
    session.run_until(HEAD, u64::MAX);
    session.seek(FORK, u64::MAX);
    let kept = session.act(Action::crash(NodeId(1))).expect("it is up");
    session.run_until(HEAD, u64::MAX);
    (session, kept.expect("the run had gone further"))
}

fn names(session: &Session) -> Vec<String> {
    session
        .branches()
        .into_iter()
        .map(|branch| branch.name)
        .collect()
}

#[test]
fn an_action_at_the_end_starts_no_branch() {
    let mut session = Session::parse(SCENARIO).expect("a scenario");
    session.run_until(FORK, u64::MAX);
    let kept = session.act(Action::crash(NodeId(1))).expect("it is up");
    assert_eq!(kept, None);
    assert_eq!(names(&session), ["Original"]);
}

#[test]
fn a_refused_action_starts_no_branch() {
    let mut session = Session::parse(SCENARIO).expect("a scenario");
    session.run_until(HEAD, u64::MAX);
    session.seek(FORK, u64::MAX);
    assert!(session.act(Action::crash(NodeId(9))).is_err());
    assert_eq!(session.branches().len(), 1);
}

#[test]
fn an_action_in_the_past_keeps_the_former_history() {
    let (session, kept) = branched();
    assert_eq!(kept, "Original");

    let branches = session.branches();
    let [original, present] = &branches[..] else {
        panic!("{branches:?}");
    };

    assert!(present.shown && !original.shown);
    assert_eq!(present.name, "n1 crash at 2000 ms");
    assert_eq!(present.from.as_deref(), Some("Original"));
    assert!(
        (FORK.0..FORK.0 + 1_000)
            .contains(&present.branched_at.expect("it has left another branch"))
    );
    assert_eq!((original.branched_at, &original.from), (None, &None));
    assert_eq!((original.left, original.head), (FORK.0, HEAD.0));
    assert!(original.head_step > original.left_step);
}

#[test]
fn a_branch_replays_the_same_history() {
    let (mut session, _) = branched();
    let mut seen = Vec::new();
    for id in [1, 2, 1, 2] {
        let other = session.switch_branch(id).expect("it is kept");
        assert!(other.shown);
        assert!(session.timeline.cursor() <= FORK);
        session.run_until(Instant(other.head), u64::MAX);
        assert_eq!(session.timeline.head_step(), other.head_step);
        assert_eq!(format!("{:016x}", session.fingerprint()), other.fingerprint);
        seen.push((
            other.fingerprint,
            session.log.markers.clone(),
            session.toml(),
        ));
    }

    assert_eq!(seen[0], seen[2]);
    assert_eq!(seen[1], seen[3]);
    assert_ne!(seen[0].0, seen[1].0);
    assert_ne!(seen[0].1, seen[1].1, "only one has the crash");
    assert!(seen[1].2.contains("node = 1") && !seen[0].2.contains("node = 1"));
}

#[test]
fn after_a_switch_the_page_has_only_the_common_history() {
    let (mut session, _) = branched();
    session.frame();
    session.switch_branch(1).expect("it is kept");
    let frame = session.frame();
    assert!(frame.markers_replaced && frame.events_replaced);
    let late = |time: u64| time > FORK.0;
    assert!(!frame.markers.iter().any(|marker| late(marker.time)));
    assert!(!session.log.events.iter().any(|event| late(event.time.0)));
    assert!(frame.head_time <= FORK.0);
}

#[test]
fn a_branch_left_in_the_middle_keeps_its_later_actions() {
    let (mut session, _) = branched();
    session
        .act(Action::Restart { node: NodeId(1) })
        .expect("it is down");
    session.switch_branch(1).expect("it is kept");
    session.switch_branch(2).expect("it is kept");
    // The crash at 2 s has come again, the restart has not.
    session.run_until(Instant(FORK.0 + 500_000), u64::MAX);
    let head = session.timeline.head_step();
    session.go_to_step(head);
    let kept = session.act(Action::Heal {}).expect("always possible");
    assert!(kept.is_some());
    session.switch_branch(2).expect("it is kept");
    assert!(session.toml().contains("restart"));
}

#[test]
fn names_are_short_and_unique() {
    let (mut session, _) = branched();
    session
        .rename_branch(1, "  without the crash ")
        .expect("a name");
    session
        .rename_branch(2, &"é".repeat(MAX_NAME_CHARS))
        .expect("just short enough");
    assert_eq!(
        names(&session),
        ["without the crash", &"é".repeat(MAX_NAME_CHARS)]
    );
    session
        .rename_branch(1, "without the crash")
        .expect("its own");

    let mut refused = |id, name: &str| {
        let error = session.rename_branch(id, name).expect_err("refused");
        error.to_string()
    };
    let bounds = "1 to 40 characters without line breaks";
    assert_eq!(
        refused(1, "  "),
        format!("name is \"\", but must be {bounds}")
    );
    assert!(refused(1, &"x".repeat(MAX_NAME_CHARS + 1)).ends_with(bounds));
    assert!(refused(1, "a\nb").ends_with(bounds));
    assert!(refused(2, "without the crash").ends_with("different from all other names"));
    let none = "branch is 7, but must be another branch than the current one";
    assert_eq!(refused(7, "x"), none);
}

#[test]
fn the_current_branch_cannot_be_deleted() {
    let (mut session, _) = branched();
    assert!(session.delete_branch(2).is_err(), "it is shown");
    session.delete_branch(1).expect("it is kept");
    assert_eq!(names(&session), ["n1 crash at 2000 ms"]);
    assert!(session.switch_branch(1).is_err());
}

#[test]
fn the_oldest_of_too_many_branches_is_deleted() {
    let (mut session, _) = branched();
    for _ in 0..MAX_KEPT + 3 {
        session.run_until(HEAD, u64::MAX);
        session.seek(FORK, u64::MAX);
        session.act(Action::Heal {}).expect("always possible");
    }
    let all = names(&session);
    assert_eq!(all.len(), MAX_KEPT + 1);
    let mut unlike = all.clone();
    unlike.sort();
    unlike.dedup();
    assert_eq!(unlike.len(), all.len(), "{all:?}");
    assert!(!all.contains(&"Original".into()), "the oldest is deleted");

    let displaced = session.take_displaced_branches();
    assert_eq!((displaced.len(), displaced[0].as_str()), (4, "Original"));
    assert!(session.take_displaced_branches().is_empty());
}

#[test]
fn another_seed_bug_or_rule_keeps_the_branches_and_the_readers_marks() {
    let (mut session, _) = branched();
    let actions = session.scenario().actions;
    session.reseed(44).expect("a seed");
    session.set_mutants(&["votes-twice".into()]).expect("a bug");
    session.set_rule("vote", "true").expect("a rule");

    let added = ["Seed 44", "Bug: votes twice", "Your vote rule"];
    assert_eq!(names(&session)[2..], added);
    assert_eq!(session.scenario().actions, actions);
}

#[test]
fn a_series_of_undos_makes_one_branch_and_redoing_them_removes_it() {
    let (mut session, _) = branched();
    let before = names(&session);
    for id in 0..3 {
        session.keep_version(id, &[0, 1]);
        session.act(Action::Heal {}).expect("always possible");
    }
    session.keep_version(3, &[0, 1, 2]);

    for id in [2, 1, 0, 1] {
        assert_eq!(session.restore_version(id, "Undone"), Ok(false));
        assert_eq!(names(&session)[2..], ["Undone"]);
    }
    session.restore_version(3, "Redone").expect("it is kept");
    assert_eq!(names(&session), before);

    session.keep_version(4, &[3]);
    assert!(session.restore_version(2, "Undone").is_err());
}

fn set(session: &mut Session, path: &str, value: &str) -> Result<(), String> {
    let path = path.into();
    let value = value.into();
    let done = session.configure(&[SettingChange { path, value }]);
    done.map_err(|error| error.to_string())
}

#[test]
fn a_changed_setting_keeps_the_former_run() {
    let (mut session, _) = branched();
    let before = (session.fingerprint(), session.scenario());
    set(&mut session, "network.loss_ppm", "2.5%").expect("possible");
    assert_eq!(names(&session)[2], "Network loss 2.5%");
    session.run_until(HEAD, u64::MAX);
    assert!(session.compare(2, u64::MAX).expect("it is kept"));
    let compared = session.branch_comparison().expect("it is done");
    assert_eq!((compared.branched_at, compared.same), (Some(0), false));
    assert_eq!(compared.theirs.actions[0].sentence, "Network loss is 0%.");

    set(&mut session, "network.loss_ppm", "0").expect("as before");
    session.run_until(HEAD, u64::MAX);
    assert_eq!((session.fingerprint(), session.scenario()), before);
    assert_eq!(session.branches().len(), 3);
}

#[test]
fn a_size_may_have_a_unit() {
    let (mut session, _) = branched();
    set(&mut session, "cache.capacity_bytes", "1.5 MB").expect("a size");
    assert!(session.toml().contains("capacity_bytes = 1572864\n"));
    assert_eq!(
        set(&mut session, "cache.capacity_bytes", "much").expect_err("no size"),
        "cache.capacity_bytes is \"much\", but must be bytes, or a size with kb, mb or gb, such as 64mb"
    );
}

#[test]
fn a_branch_can_have_another_scenario_with_its_story() {
    let (mut session, _) = branched();
    let before = session.fingerprint();
    let other = with_header!(
        "name = \"y\"\nend = \"1s\"\nnodes = 5\n\
        [[steps]]\ntitle = \"One\"\ntext = \"A step.\"\nat = \"1ms\"\n"
    );
    assert!(session.open_as_branch("nodes = 5", "Edited").is_err());
    let former = session.open_as_branch(other, "Edited");
    assert_eq!(former.as_deref(), Ok("n1 crash at 2000 ms"));
    let written = session.toml();
    assert_eq!(written, Session::parse(other).expect("right").toml());

    assert!(session.begins_again_for(2));
    session.switch_branch(2).expect("it is kept");
    session.run_until(HEAD, u64::MAX);
    assert_eq!((session.fingerprint(), session.story()), (before, None));
    assert!(!session.begins_again_for(1));
    session.switch_branch(3).expect("it is kept");
    assert_eq!(session.toml(), written);
}
