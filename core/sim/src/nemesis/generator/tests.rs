use super::spread::own_settings;
use super::{Checks, Limits, RunMode, is_tolerated};
use crate::FaultyRun;
use crate::scenario::{Action, Application};
use flotilla_replica::Config;
use flotilla_types::Mutants;
use std::collections::BTreeSet;

const MODE: RunMode = RunMode::Swarm;

fn runs() -> impl Iterator<Item = FaultyRun> {
    (0..1_000).map(|seed| FaultyRun::new(MODE, seed, Mutants::default()))
}

/// Returns what `name` finds in the actions with which the runs begin.
fn drawn(name: impl Fn(&Action) -> Option<String>) -> BTreeSet<String> {
    let of_run = |run: FaultyRun| {
        let actions = run.world().scenario().actions.iter();
        Vec::from_iter(actions.filter_map(|timed| name(&timed.action)))
    };
    runs().flat_map(of_run).collect()
}

#[test]
fn any_two_tolerated_faults_meet_in_some_run() {
    let kinds = Vec::from_iter(runs().map(|run| run.nemesis.kinds));

    for one in MODE.row().faults {
        for other in MODE.row().faults {
            let meet = kinds
                .iter()
                .any(|run| run.contains(one) && run.contains(other));
            let may_meet = [one, other]
                .iter()
                .all(|kind| is_tolerated(**kind, Some(Limits::Any)));
            assert_eq!(meet, may_meet, "{one:?} and {other:?}");
        }
    }
}

#[test]
fn only_the_modes_that_expect_it_have_disks_that_forget() {
    for &mode in RunMode::ALL {
        let mut runs = (0..100).map(|seed| FaultyRun::new(mode, seed, Mutants::default()));
        let forgets = runs.any(|run| {
            run.nemesis
                .kinds
                .iter()
                .any(|kind| kind.makes_disks_forget())
        });
        let expects = !matches!(mode.checks(), Checks::All | Checks::WithoutLeases);
        assert_eq!(forgets, expects, "{mode:?}");
    }
}

#[test]
fn every_application_runs_unless_it_overloads_the_cluster() {
    let drawn = drawn(|action| match action {
        Action::RunApplication { application, .. } => Some(application.name().into()),
        _ => None,
    });

    let names = Application::ALL
        .iter()
        .map(|application| application.name());
    let missing = Vec::from_iter(names.filter(|name| !drawn.contains(*name)));
    assert_eq!(missing, ["bulk", "large_replies", "costly_scripts"]);
}

#[test]
fn every_setting_of_a_server_varies() {
    let drawn = drawn(|action| match action {
        Action::EditSetting { name, .. } => Some(name.clone()),
        _ => None,
    });

    let names = own_settings(&Config::default())
        .into_iter()
        .map(|(name, _)| name);
    let missing = Vec::from_iter(names.filter(|name| !drawn.contains(name)));
    assert_eq!(
        missing,
        ["raft.election_timeout_min", "raft.election_timeout_max"]
    );
    assert!(drawn.contains("raft.election_timeout"));
}

#[test]
fn timeouts_are_up_to_twenty_times_apart() {
    let ratio = |mut run: FaultyRun| {
        while run.world().now().0 < 100_000 && run.step().is_some() {}
        let replicas = run.world().nodes().iter().filter_map(|node| node.replica());
        let timeouts =
            BTreeSet::from_iter(replicas.map(|it| it.config().raft.election_timeout_min));
        timeouts.last().expect("it has servers").0 / timeouts.first().expect("it has servers").0
    };

    assert_eq!(runs().take(400).map(ratio).max(), Some(20));
}
