use crate::{Origin, Scenario, ScenarioFile, World, expectations};
use expect_test::expect;
use flotilla_types::{HEADER, Level};

fn text(head: &str, rest: &str) -> String {
    format!("{head}\nname = 'x'\nend = '3s'\nnodes = 3\n{rest}")
}

fn parse(head: &str, rest: &str) -> Scenario {
    Scenario::parse(&text(head, rest)).unwrap_or_else(|error| panic!("{error}"))
}

/// Runs a scenario to its end. Returns the fingerprint and the notice.
fn run(scenario: &Scenario) -> (u64, String) {
    let mut world = World::new(scenario.clone().into());
    let mut refused = Vec::new();
    while let Some(step) = world.step_before(Some(scenario.end)) {
        refused.extend(world.refused_action(&step).cloned());
    }
    let notice = scenario.notice_after_run(&refused, &expectations(&world));
    (world.fingerprint(), notice)
}

const OUTDATED: &str = "actions = [
    { at = '1s', do = 'raise_level', client = 1 },
    { at = '1s', do = 'send', client = 1, lines = ['config SET level 3'] },
    { at = '1500ms', do = 'set_setting', client = 1, name = 'level', value = '11' },
    { at = '2s', do = 'drop', message = 1 },
]
expect = { leader = true, keys = 1 }";

#[test]
fn the_current_origin_is_this_release() {
    assert_eq!(Origin::CURRENT.name(), env!("CARGO_PKG_VERSION"));
}

#[test]
fn the_notice_names_the_release_and_all_that_no_longer_applies() {
    let scenario = parse("flotilla = 2", OUTDATED);

    let (_, notice) = run(&scenario);

    assert!(notice.starts_with(&scenario.notice));
    expect![[r#"
        This scenario was made with Flotilla 0.3.0 or earlier.
        It runs on today's servers, so its timing may differ.
        Its cluster starts at feature level 10 instead of 2.
        The level is high enough already, so there is nothing to raise for `raise_level` at 1s and `send` at 1s.
        The message number may now name another message in `drop` at 2s.
        The simulator refuses `drop` at 2s.
        Expected, but not met: 1 key on every running member (found: n1: 0, n2: 0, n3: 0)."#]]
    .assert_eq(&notice.replace(". ", ".\n"));
}

#[test]
fn a_file_of_this_release_gets_a_notice_only_for_a_lower_level() {
    let release = format!("release = '{}'", Origin::CURRENT.name());
    for head in [HEADER, "flotilla = 10", &format!("{HEADER}\n{release}")] {
        assert_eq!(run(&parse(head, OUTDATED)).1, "", "{head}");
    }

    let lower = parse(&format!("flotilla = 9\n{release}"), "");
    assert_eq!(
        lower.notice,
        "Its cluster starts at feature level 10 instead of 9."
    );
}

#[test]
fn a_notice_lists_only_the_first_of_many_actions() {
    let drops = "{ at = '1s', do = 'drop', message = 1 },".repeat(500);
    let notice = parse("flotilla = 9", &format!("actions = [{drops}]")).notice;
    assert!(notice.ends_with("at 1s and 497 more."), "{notice}");
}

#[test]
fn the_origin_does_not_change_the_run() {
    let (expected, _) = run(&parse("flotilla = 10", OUTDATED));
    for level in 1..Level::OLDEST.number() {
        let (found, _) = run(&parse(&format!("flotilla = {level}"), OUTDATED));
        assert_eq!(found, expected, "level {level}");
    }
}

#[test]
fn a_saved_copy_keeps_its_origin_and_so_opens_again() {
    let slow_model = "cache.policy = 'learned'\nmodel_service.thinking = '600min'";
    assert!(Scenario::parse(&text(HEADER, slow_model)).is_err());

    for (head, origin) in [
        ("flotilla = 1", "0.3.0"),
        ("flotilla = 4", "0.4.0"),
        ("flotilla = 2\nrelease = '0.4.0'", "0.4.0"),
    ] {
        let scenario = parse(head, slow_model);
        let saved = scenario.to_toml();
        assert!(saved.starts_with(&format!("flotilla = 10\nrelease = \"{origin}\"")));

        let mut copy = ScenarioFile::parse(&saved).expect(head).scenario;
        copy.notice.clone_from(&scenario.notice);
        assert_eq!(copy, scenario);
    }
}

#[test]
fn a_later_release_is_refused() {
    let error = Scenario::parse(&text("flotilla = 11\nrelease = '0.99.0'", ""));
    let error = error.expect_err("it is unknown").to_string();
    assert!(
        error.contains("line 2") && error.contains("knows 0.3.0, 0.4.0, 0.5.0"),
        "{error}"
    );
}
