//! Tests of the tour's offers, and of the first screen on which it starts.

use super::cases::{idle, transcript};
use super::visitor::{QUESTIONS, Visitor};
use expect_test::expect_file;
use flotilla_frame::model::{NextExperiment, TourSubject};
use flotilla_types::Instant;

const FIRST_SCREEN: &str =
    include_str!("../../../../../www/src/state/lessons/scenarios/first-screen.toml");

/// Opens the first screen, and lets c1 finish its last write.
fn first_screen(text: &str) -> Visitor {
    let mut visitor = Visitor::at(text, 650);
    visitor.act("'rest_client', client = 1").wait(150);
    visitor
}

/// Carries out an experiment as the playground does. Its write, if any, sets `pet`.
fn carry_out(visitor: &mut Visitor, experiment: NextExperiment, pet: &str) {
    let write = format!("'put', client = 2, key = 'pet', value = '{pet}'");
    let on = |verb: &str, server: u32| format!("'{verb}', node = {server}");
    match experiment {
        NextExperiment::Write => visitor.act(&write),
        NextExperiment::CrashAfterWrite {
            server,
            lagging,
            successor,
            promise,
        } => {
            let link = format!("from = {server}, to = {lagging}");
            visitor.act("'hold_timers'").also(&format!("'cut', {link}"));
            visitor.also(&write).wait(150);
            visitor
                .also(&on("crash", server))
                .wait(promise / 1_000 + 150);
            visitor.also(&on("time_out", lagging)).wait(150);
            visitor.also(&on("time_out", successor)).wait(150);
            visitor
                .also("'release_timers'")
                .also(&format!("'mend', {link}"))
        }
        NextExperiment::CatchUp {
            server,
            crashes,
            writes,
            snapshot_on,
        } => {
            let write = match writes {
                1 => write,
                _ => format!("'write', client = 2, keys = {writes}, prefix = 'key-'"),
            };
            if crashes {
                visitor.act(&on("crash", server)).also(&write).wait(750);
            } else {
                visitor.act(&write).wait(750);
            }
            if let Some(leader) = snapshot_on {
                visitor.also(&on("take_snapshot", leader)).wait(150);
            }
            visitor.also(&on("restart", server))
        }
        NextExperiment::ForeignSnapshot { server } => visitor
            .act(&on("crash", server))
            .also(&on("add_foreign_snapshot", server))
            .also(&on("restart", server)),
        NextExperiment::TrustSnapshot { time, .. } => {
            visitor
                .session
                .trust_snapshots(true)
                .expect("a build with injected bugs");
            visitor.go_to(Instant(time)).wait(150).also(&write)
        }
        other => panic!("{other:?} is not part of the tour"),
    };
}

/// Takes the tour, and returns its text. Each experiment must answer its own question, and show no
/// later subject.
fn take_tour(scenario: &str) -> String {
    let mut visitor = first_screen(scenario);
    let mut experiment = NextExperiment::Write;
    let mut texts = Vec::new();

    let pets = ["cat", "dog", "fish", "owl", "", "bee"];
    for (at, (question, pet)) in QUESTIONS.into_iter().zip(pets).enumerate() {
        carry_out(&mut visitor, experiment, pet);
        visitor.finish();
        let view = visitor.session.sequel(Some(question)).expect("steps");
        let text = transcript(&view);
        assert_eq!(view.tour.shown.last(), Some(&question), "{text}");
        assert!(view.tour.answered_for.is_some(), "{text}");
        texts.push(text);

        if let Some(next) = QUESTIONS.get(at + 1) {
            let mut offers = view.tour.offers.iter();
            let offer = offers.find(|offer| offer.subject == *next);
            experiment = offer.expect("an offer").experiment;
        }
    }
    texts.join("\n")
}

#[test]
fn the_tour_has_true_steps_in_these_words() {
    expect_file!["walkthroughs/the_tour.txt"].assert_eq(&take_tour(FIRST_SCREEN));
}

#[test]
fn the_tour_outruns_the_trailing_entries_of_a_log() {
    let text = take_tour(&FIRST_SCREEN.replace("trailing_entries = 0", "trailing_entries = 16"));
    assert!(
        text.contains("So pet is fish in all three caches"),
        "{text}"
    );
}

#[test]
fn five_servers_answer_the_same_questions() {
    let text = take_tour(&FIRST_SCREEN.replace("nodes = 3", "nodes = 5"));
    assert!(text.contains("n5 wants to lead"), "{text}");
    assert!(text.contains("So pet is owl in all five caches"), "{text}");
}

#[test]
fn a_plain_crash_of_a_saved_tour_keeps_its_steps() {
    let mut visitor = first_screen(FIRST_SCREEN);
    carry_out(&mut visitor, NextExperiment::Write, "cat");
    visitor.finish().act("'crash', node = 1").finish();

    let view = visitor.session.sequel(Some(TourSubject::LeaderCrash));
    let steps = view.expect("steps").steps;
    assert_eq!(steps.len(), 5);
    assert_eq!(steps[4].step.title, "Yes: pet is still cat");
    let subjects = steps.iter().filter_map(|step| step.subject.as_ref());
    let mut messages = subjects.flat_map(|subject| &subject.messages);
    assert!(messages.all(|message| message.view.label != "Would you vote for me?"));
}

#[test]
fn a_detour_that_makes_the_answer_untrue_gets_the_usual_ending() {
    let crash = "'crash', node = 1";
    for detour in [
        "'delete', client = 2, key = 'pet'",
        "'put', client = 2, key = 'pet', value = 'dog'",
        "'crash', node = 2",
    ] {
        let mut visitor = first_screen(FIRST_SCREEN);
        carry_out(&mut visitor, NextExperiment::Write, "cat");
        let usual = visitor.finish().act(crash).also(detour).steps();

        let told = visitor.session.sequel(Some(TourSubject::LeaderCrash));
        assert_eq!(told, Some(usual), "{detour}");
    }
}

#[test]
fn only_subjects_that_the_cluster_allows_are_offered() {
    use TourSubject::{CatchUpByEntries, CatchUpBySnapshot, Replication};
    let offered = |visitor: &mut Visitor| {
        Vec::from_iter(
            visitor
                .steps()
                .tour
                .offers
                .iter()
                .map(|offer| offer.subject),
        )
    };

    assert_eq!(offered(idle().act("'isolate', node = 3")), [Replication]);

    let mut visitor = idle();
    visitor.act("'crash', node = 3");
    assert_eq!(
        offered(&mut visitor),
        [Replication, CatchUpByEntries, CatchUpBySnapshot]
    );
    visitor
        .act("'put', client = 1, key = 'a', value = '1'")
        .finish();
    visitor.act("'take_snapshot', node = 1");
    assert_eq!(offered(&mut visitor), [Replication, CatchUpBySnapshot]);
    assert_eq!(offered(visitor.act("'crash', node = 2")), []);
}

#[test]
fn typed_commands_take_no_detour_on_the_first_screen_and_survive_a_crash() {
    let send = |visitor: &mut Visitor, line: &str| {
        transcript(
            &visitor
                .act(&format!("'send', client = 2, lines = ['{line}']"))
                .steps(),
        )
    };
    let get = send(&mut first_screen(FIRST_SCREEN), "GET user");
    let mut visitor = first_screen(FIRST_SCREEN);
    let set = send(&mut visitor, "SET pet cat");
    visitor.finish().act("'crash', node = 1").finish();
    let after_crash = send(&mut visitor, "GET pet");

    expect_file!["walkthroughs/typed_on_the_first_screen.txt"]
        .assert_eq(&[get, set, after_crash].join("\n"));
}
