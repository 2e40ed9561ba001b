use super::{Comments, action_places, complete, locate};
use crate::scenario::{Action, Scenario, Story};
use expect_test::expect;
use flotilla_types::{Instant, NodeId, with_header};
use proptest::prelude::*;

const HEAD: &str = with_header!("name = \"Größe\"\nend = \"3s\"\nnodes = 3\n");

/// What an error marks.
fn marked(rest: &str) -> String {
    let text = format!("{HEAD}{rest}");
    let read = Scenario::parse(&text).and_then(|scenario| Story::parse(&text, &scenario));
    text[locate(&text, &read.expect_err("it is wrong")).0].into()
}

#[test]
fn an_error_marks_what_it_is_about() {
    for (rest, wrong) in [
        (
            r#"actions = [{ at = "2s", do = "restrat", node = 1 }]"#,
            "restrat",
        ),
        (
            r#"actions = [{ at = "2s", do = "crash", node = 7 }]"#,
            "node = 7",
        ),
        (
            r#"actions = [{ at = "2s", do = "put", value = "ä key", client = 1, key = 1 }]"#,
            "key = 1",
        ),
        ("voters = 5", "voters = 5"),
        (
            "[raft]\nheartbeat_interval = \"0ms\"",
            "heartbeat_interval = \"0ms\"",
        ),
        (
            "[raft]\nheartbeat_interval = \"900ms\"",
            "heartbeat_interval = \"900ms\"",
        ),
        (
            "[raft]\nelection_timeout_min = \"10s\"",
            "election_timeout_min = \"10s\"",
        ),
        ("[sites]\nWest = [4]", "West = [4]"),
        ("seed = nine", "nine"),
        (
            "[[steps]]\ntitle = \"a\"\ntext = \"b\"\nat = \"4s\"",
            "at = \"4s\"",
        ),
    ] {
        assert_eq!(marked(rest), wrong);
    }
}

#[test]
fn servers_and_clients_are_named_by_number_or_as_in_the_page() {
    let text = |server: &str, client: &str| {
        format!(
            "{HEAD}actions = [{{ at = \"1s\", do = \"crash\", node = {server} }}, {{ at = \"1s\", do = \"get\", client = {client}, key = \"a\" }}]\n\
             [[steps]]\ntitle = \"a\"\ntext = \"b\"\nevent = \"crashed\"\non = {server}"
        )
    };
    let read =
        |text: String| Scenario::parse(&text).and_then(|scenario| Story::parse(&text, &scenario));
    let by_number = read(text("2", "1")).expect("it is right");
    assert_eq!(read(text("\"n2\"", "\"c1\"")), Ok(by_number));
    assert!(read(text("\"c2\"", "1")).is_err());
}

/// The text after the completion `name` at the sign `|`, or all names if there is none.
fn completed(rest: &str, name: &str) -> String {
    let mut text = format!("{HEAD}{}", rest.replace('|', ""));
    let at = rest.find('|');
    let (word, all) = complete(&text, HEAD.len() + at.expect("it has a cursor"));
    let Some(chosen) = all.iter().find(|completion| completion.name == name) else {
        return Vec::from_iter(all.into_iter().map(|completion| completion.name)).join(" ");
    };
    text.replace_range(word, &chosen.text);
    text.split_off(HEAD.len())
}

#[test]
fn completions_fit_their_place() {
    for (rest, name, then) in [
        (
            "actions = [\n  cra|\n]",
            "crash",
            "actions = [\n  { at = \"1s\", do = \"crash\", node = \"n1\" },\n]",
        ),
        (
            r#"actions = [{ do = "res|trat", node = 2 }]"#,
            "restart",
            r#"actions = [{ do = "restart", node = 2 }]"#,
        ),
        (
            r#"actions = [{ do = "ki| }]"#,
            "kill",
            r#"actions = [{ do = "kill", node = "n1" }]"#,
        ),
        (
            r#"actions = [{ at = "1s", |, do = "crash" }]"#,
            "",
            "node keep",
        ),
        (r#"actions = [{ do = "crash", node = | }]"#, "", "n1 n2 n3"),
        (
            r#"actions = [{ do = "partition", groups = [[1], [|]] }]"#,
            "",
            "n1 n2 n3",
        ),
        (
            "[[actions]]\ndo = |",
            "kill",
            "[[actions]]\ndo = \"kill\"\nnode = \"n1\"",
        ),
        (
            r#"actions = [{ at = "2s" }, |{ at = "3s" }]"#,
            "heal",
            r#"actions = [{ at = "2s" }, { at = "2s", do = "heal" },{ at = "3s" }]"#,
        ),
        ("[ra|]", "raft", "[raft]"),
        ("[raft]\npre|", "pre_vote", "[raft]\npre_vote = true"),
        (
            "[raft]\npre| = false",
            "pre_vote",
            "[raft]\npre_vote = false",
        ),
        ("[raft]\npre_vote = |", "", "true false"),
        (
            "[[steps]]\nevent = \"cr|\"",
            "crashed",
            "[[steps]]\nevent = \"crashed\"",
        ),
        (
            "|",
            "",
            "release about seed voters bootstrap as_on_real_server logs mutants search_mode \
             slow_check actions",
        ),
        ("# se|", "", ""),
    ] {
        assert_eq!(completed(rest, name), then);
    }
}

#[test]
fn a_completed_action_has_all_that_it_needs() {
    for verb in Action::all_verbs() {
        let text = format!("{HEAD}{}", completed("actions = [|]", verb.name));
        let error = Scenario::parse(&text).err().map(|error| error.to_string());
        let error = error.unwrap_or_default();
        assert!(
            !error.contains("` needs `") && !error.contains("can't read"),
            "{error}"
        );
    }
}

const COMMENTED: &str = r#"# For the review
flotilla = 11
nodes=3   # one may fail
name = "Not a # comment"
about = """two
lines""" # of the about
end = "3s"
actions = [ # by time
  # It returns.
  { at = "2000ms", do = "restart", node = "n1" },
  { at = "1s", do = "crash", node = "n1" }, # the leader
]

# Slower than usual
[raft]
pre_vote = true # the default
heartbeat_interval = "60ms"
# The end
"#;

fn with_comments(scenario: &Scenario, source: &str) -> String {
    let actions = scenario.actions.iter().map(crate::TimedAction::to_toml);
    Comments::of(source).added_to(scenario.write(actions))
}

#[test]
fn comments_stay_with_what_they_are_about() {
    let scenario = Scenario::parse(COMMENTED).expect("it is right");
    let changed = scenario.with_action(Instant(500_000), Action::Pause { node: NodeId(2) });
    let changed = changed.expect("n2 exists");
    let text = with_comments(&changed, COMMENTED);
    assert_eq!(Scenario::parse(&text), Ok(changed));
    expect![[r##"
        # For the review
        flotilla = 11
        release = "0.12.0"
        name = "Not a # comment"
        about = """
        two
        lines""" # of the about
        seed = 0
        end = "3s"
        nodes = 3 # one may fail
        actions = [ # by time
          { at = "500ms", do = "pause", node = 2 },
          { at = "1s", do = "crash", node = 1 }, # the leader
          # It returns.
          { at = "2s", do = "restart", node = 1 },
        ]

        # Slower than usual
        [raft]
        # pre_vote = true # the default
        heartbeat_interval = "60ms"
        # The end
    "##]]
    .assert_eq(&text);
}

#[test]
fn actions_are_found_in_the_order_of_time() {
    let scenario = Scenario::parse(COMMENTED).expect("it is right");
    let row = |time: &str| {
        COMMENTED
            .find(&format!("{{ at = \"{time}\""))
            .expect("it is there")
    };
    let places = [
        (Instant(1_000_000), row("1s")),
        (Instant(2_000_000), row("2000ms")),
    ];
    assert_eq!(action_places(COMMENTED, &scenario), places);
}

proptest! {
    #[test]
    fn any_text_is_marked_completed_and_keeps_its_meaning(
        at in 0..COMMENTED.len(),
        removed in 0..8_usize,
        typed in "[\\[\\]{}\"'=,.#\n\r \u{feff}ä😀a1]{0,4}",
    ) {
        let mut text = COMMENTED.to_owned();
        text.replace_range(at..COMMENTED.len().min(at + removed), &typed);
        prop_assert!(text.get(complete(&text, at + typed.len()).0).is_some());
        match Scenario::parse(&text) {
            Ok(scenario) => prop_assert_eq!(Scenario::parse(&with_comments(&scenario, &text)), Ok(scenario)),
            Err(error) => prop_assert!(text.get(locate(&text, &error).0).is_some()),
        }
    }
}
