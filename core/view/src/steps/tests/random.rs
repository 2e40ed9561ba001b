//! Compares the steps of random runs with the simulator, by their words alone.

use super::follow;
use crate::Session;
use crate::model::StoryStepView;
use flotilla_check::Checker;
use flotilla_raft::Role;
use flotilla_raft::internal::Event as RaftEvent;
use flotilla_replica::internal::Event;
use flotilla_sim::internal::{Observer, Scenario, SimEventKind};
use flotilla_sim::{Address, FaultyRun, RunMode, World};
use flotilla_types::{Mutants, NodeId};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Returns the sentence with `N` for each server and `#` for each number, and those servers and
/// numbers.
fn parse(sentence: &str) -> (String, Vec<NodeId>, Vec<u64>) {
    let (mut form, mut servers, mut numbers) = (Vec::new(), Vec::new(), Vec::new());
    for word in sentence
        .split(' ')
        .map(|it| it.trim_end_matches([',', '.']))
    {
        if let Some(id) = word.strip_prefix('n').and_then(|it| it.parse().ok()) {
            servers.push(NodeId(id));
            form.push("N");
        } else if let Ok(number) = word.parse() {
            numbers.push(number);
            form.push("#");
        } else {
            form.push(word);
        }
    }
    (form.join(" "), servers, numbers)
}

/// Checks a sentence against the world. Returns `None` if the sentence claims nothing that the
/// state shows.
fn is_true(sentence: &str, world: &World) -> Option<bool> {
    let (form, servers, numbers) = parse(sentence);
    let replica = |place: usize| world.node(servers[place]).replica();
    let raft = |place: usize| replica(place).expect(sentence).raft();
    let leads = || matches!(raft(0).role(), Role::Leader(_));
    let number = numbers.last().copied().unwrap_or_default();
    Some(match &*form {
        "N crashes" | "N is down" | "N is down until you restart it" => replica(0).is_none(),
        "N is paused" => world.node(servers[0]).input_queue().is_paused(),
        "the link from N to N is cut" => {
            let [from, to] = [0, 1].map(|it| Address::Node(servers[it]));
            world.network().is_cut(from, to)
        }
        "N restarts and reads its disk" | "N steps down" => !leads(),
        "N times out" | "N times out again" | "N starts an election" => {
            !matches!(raft(0).role(), Role::Follower(_))
        }
        "N votes for N" => raft(0).vote() == Some(servers[1]),
        "N wins and leads term #" => leads() && raft(0).term().0 == number,
        "N commits its first entry" => {
            raft(0).log().term_at(raft(0).commit()) == Some(raft(0).term())
        }
        "N commits entry #" => raft(0).commit().0 >= number,
        "N accepts entry #" | "N accepts entries # to #" => raft(0).log().last().index.0 >= number,
        "N follows N" => raft(0).leader() == Some(servers[1]),
        "N sends N entries # to #" | "N sends N its snapshot" => leads(),
        "N leads with a majority" | "N leads but has no majority" => {
            world.leader() == Some(servers[0])
        }
        "No server leads" => world.leader().is_none(),
        "The caches agree" => {
            let members = world
                .node(world.leader()?)
                .replica()?
                .raft()
                .membership()
                .members();
            let keys = |id: &NodeId| Some(world.node(*id).replica()?.cache().len());
            BTreeSet::from_iter(members.iter().map(keys)).len() == 1
        }
        _ => return None,
    })
}

/// Runs the scenario anew beside its lists of steps, and adds what it has compared to `seen`.
fn compare(scenario: Scenario, lists: &[Vec<StoryStepView>], seen: &mut BTreeSet<String>) {
    let end = lists.iter().flatten().filter_map(|it| it.time).max();
    let mut world = World::of(Arc::new(scenario));
    let mut checker = Checker::default();
    while let Some(moment) = world.take_step().filter(|it| Some(it.time.0) <= end) {
        checker.observe(&world, &moment);
        let now = Some(moment.time.0);
        let events = moment.events.iter().filter_map(|it| match &it.kind {
            SimEventKind::Replica(Event::Raft(event)) => match event {
                RaftEvent::BecameLeader { .. } => Some(format!("{} wins", it.place)),
                RaftEvent::LogTruncated { .. } => Some(format!("{} removes", it.place)),
                RaftEvent::SnapshotInstalled { .. } => Some(format!("{} installs", it.place)),
                _ => None,
            },
            _ => None,
        });
        let failed = checker
            .failed()
            .iter()
            .filter(|it| it.step == moment.number);
        let required = Vec::from_iter(events.chain(failed.map(|_| "A check fails".into())));

        for list in lists
            .iter()
            .filter(|it| (it[0].time..=it[it.len() - 1].time).contains(&now))
        {
            let step = list.iter().find(|it| it.time == now).map(|it| &it.step);
            let told = step.map_or(String::new(), |it| format!("{}. {}", it.title, it.text));
            for words in &required {
                assert!(told.contains(words), "{words} at {now:?}, but: {told}");
                seen.insert(parse(words).0);
            }
            for claim in told.split(". ").flat_map(|it| it.split(", because ")) {
                if let Some(is_true) = is_true(claim, &world) {
                    assert!(is_true, "{claim} at {now:?}, in: {told}");
                    seen.insert(parse(claim).0);
                }
            }
        }
    }
}

#[test]
fn each_step_is_true_at_its_moment_and_nothing_important_is_left_out() {
    let modes = [RunMode::Storm, RunMode::Orders, RunMode::FlakyNetwork];
    let bug = Mutants::named(&["vote-not-durable".into()]).expect("a known bug");
    let mut seen = BTreeSet::new();
    for (mode, seed) in modes
        .into_iter()
        .flat_map(|mode| (0..3).map(move |seed| (mode, seed)))
    {
        let bugs = if seed == 0 { bug } else { Mutants::default() };
        let mut run = FaultyRun::in_mode(mode, seed, bugs);
        while run.take_step().is_some_and(|it| it.number < 5_000) {}
        let scenario = Scenario::clone(run.world().current_scenario());

        // Each list begins at the first action after the list before it.
        let mut session = Session::of(scenario.clone());
        let mut lists = Vec::new();
        let mut covered = None;
        for (timed, id) in scenario.actions.iter().zip(1..) {
            if Some(timed.at.0) <= covered || timed.at > run.world().now() {
                continue;
            }
            session.seek(timed.at, u64::MAX);
            let steps = follow(&mut session, &[id]).expect("steps").steps;
            assert!(steps.is_sorted_by(|one, next| one.time < next.time));
            covered = steps.last().expect("a step").time;
            lists.push(steps);
        }
        compare(scenario, &lists, &mut seen);
    }

    for form in [
        "N wins",
        "N removes",
        "N installs",
        "A check fails",
        "N votes for N",
        "N is down",
    ] {
        assert!(seen.contains(form), "no run has `{form}`, only {seen:?}");
    }
}
