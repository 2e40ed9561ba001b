use crate::{Session, SettingChange};
use flotilla_sim::{Action, Exercise, Scenario};
use flotilla_types::{Instant, NodeId, RuleKind, with_header};

const SCENARIO: &str = with_header!(
    r#"name = "Two terms"
seed = 11
end = "3s"
nodes = 3
actions = [{ at = "1500ms", do = "put", client = 1, key = "a", value = "1" }]
"#
);
const TABLES: &str = r#"
[expect]
elections = 2

[exercise]
task = "Get a second leader."
start = "1s"
allow = ["crash"]
actions_at_most = 1

[[questions]]
ask = "Who leads?"
choices = ["n1", "n2"]
right = "n1"
"#;

fn open(text: &str, at_ms: u64) -> Session {
    let mut session = Session::parse(text).expect("valid");
    session.run_until(Instant(at_ms * 1_000), u64::MAX);
    session
}

fn file(session: &Session) -> Exercise {
    session.exercise().expect("an exercise").file
}

fn met(session: &Session) -> Vec<bool> {
    session.goals().iter().map(|goal| goal.met).collect()
}

#[test]
fn an_answer_has_the_verdict_on_its_run_until_that_changes() {
    let mut session = open(&format!("{SCENARIO}{TABLES}"), 1_000);
    session.judge_answer(None);
    assert_eq!(file(&session).answer.goals_met, Some(false));

    let leader = session.timeline.world().leader().expect("it is elected");
    session.act(Action::crash(leader)).expect("allowed");
    assert_eq!(file(&session).answer.goals_met, None);

    session.judge_answer(Some(true));
    let answer = file(&open(&session.toml(), 0)).answer;
    assert_eq!(answer.goals_met, Some(true));
    assert_eq!(answer.rule_passed, Some(true));
    assert_eq!(answer.release.as_deref(), Some(env!("CARGO_PKG_VERSION")));
}

#[test]
fn an_exercise_allows_a_line_at_the_prompt_by_the_action_that_it_was_in_an_earlier_release() {
    for (allow, line, is_allowed) in [
        ("redis", "SET a 1", true),
        ("redis", "SELECT 1", true),
        ("redis", "MULTI", false),
        ("batch", "MULTI", true),
        ("redis", "WATCH a", false),
        ("redis", "CONFIG SET cache.maxmemory 1", false),
        ("raise_level", "config set level 2", true),
        ("send", "CONFIG SET cache.maxmemory 1", true),
        ("crash", "SET a 1", false),
    ] {
        let tables = TABLES.replace("\"crash\"", &format!("{allow:?}"));
        let mut session = open(&format!("{SCENARIO}{tables}"), 1_000);
        let mut answered = file(&session);
        answered.answer.predictions = vec!["n2".into()];
        session.answer_exercise(answered).expect("short");
        let send = flotilla_sim::Action::Send {
            client: flotilla_replica::ClientId(1),
            lines: vec![line.into()],
            connection: 1,
            node: None,
        };
        assert_eq!(session.act(send).is_ok(), is_allowed, "{allow}: {line}");
    }
}

#[test]
fn an_exercise_that_allows_a_verb_allows_the_command_that_it_sends() {
    for (allow, line, is_allowed) in [
        ("put", "set a 1 PX 50", true),
        ("put", "DEL a", false),
        ("get", "GET a", true),
        ("get", "SET a 1", false),
        ("increment", "INCRBY a 2", true),
    ] {
        let tables = TABLES.replace("\"crash\"", &format!("{allow:?}"));
        let session = open(&format!("{SCENARIO}{tables}"), 1_000);
        let request = flotilla_sim::Operation::redis(line).asked_by(flotilla_replica::ClientId(1));
        assert_eq!(!session.forbids(&request), is_allowed, "{allow}: {line}");
    }
}

#[test]
fn a_saved_answer_opens_with_the_students_actions_and_without_the_right_answers() {
    let mut session = open(&format!("{SCENARIO}{TABLES}"), 1_000);
    let mut answered = file(&session);
    answered.answer.student = "Zoë \"Z\"\n[expect]".into();
    answered.answer.predictions = vec!["n2".into()];
    session.answer_exercise(answered.clone()).expect("short");
    answered.answer.predictions = vec!["n1".into()];
    session.answer_exercise(answered).expect("short");
    session.act(Action::crash(NodeId(1))).expect("allowed");
    assert!(!session.toml().contains("right"), "{}", session.toml());

    let mut again = open(&session.toml(), 3_000);
    let answer = file(&again).answer;
    assert_eq!(answer.student, "Zoë \"Z\"\n[expect]");
    assert_eq!(answer.predictions, ["n2"], "the first ones stay");
    assert_eq!((answer.own_actions, met(&again)), (vec![1], vec![true; 2]));
    again.act(Action::crash(NodeId(2))).expect("allowed");
    assert_eq!(met(&again), [true, false]);
    again.remove_action(1).expect("the student's");
    assert_eq!(file(&again).answer.own_actions, [2]);
}

#[test]
fn a_student_changes_only_what_the_exercise_allows() {
    let mut session = open(&format!("{SCENARIO}{TABLES}"), 500);
    let before = session.toml();
    let change = SettingChange {
        path: "raft.heartbeat_interval".into(),
        value: "20ms".into(),
    };
    let errors = [
        session.act(Action::Heal {}).err(),
        session.act(Action::crash(NodeId(1))).err(),
        session.remove_action(1).err(),
        session.move_action(1, Instant(2_000_000)).err(),
        session.reseed(1).err(),
        session.configure(&[change]).err(),
        session.set_mutants(&[]).err(),
        session.trust_snapshots(true).err(),
        session.set_rule("vote", "true").err(),
    ];
    let errors = errors.map(|error| error.expect("refused").to_string() + "\n");
    expect_test::expect![[r#"
        the action is heal, but must be one that this exercise allows: crash
        the time of the action is 500ms, but must be 1s or later, where this exercise starts
        the action is part of this exercise, but must be one that you added
        the action is part of this exercise, but must be one that you added
        the seed is fixed by this exercise, but must be changed in another scenario, such as a new cluster
        the setting is fixed by this exercise, but must be changed in another scenario, such as a new cluster
        the choice of injected bugs is fixed by this exercise, but must be changed in another scenario, such as a new cluster
        the choice of injected bugs is fixed by this exercise, but must be changed in another scenario, such as a new cluster
        the rule is fixed by this exercise, but must be changed in another scenario, such as a new cluster
    "#]].assert_eq(&errors.concat());
    assert_eq!(session.toml(), before);

    session.run_until(Instant(1_000_000), u64::MAX);
    session.act(Action::crash(NodeId(1))).expect("allowed");
    assert!(session.move_action(2, Instant(999_000)).is_err());
    assert!(session.move_action(2, Instant(1_001_000)).is_ok());
}

#[test]
fn a_hidden_bug_acts_but_no_event_names_it() {
    let scenario = format!("{SCENARIO}mutants = [\"answers-before-commit\"]\n");
    let task = "[exercise]\ntask = \"Which?\"\nbugs = [\"votes-twice\", \"answers-before-commit\"]";
    let [shown, hidden] = [scenario.clone(), scenario + task].map(|text| open(&text, 2_000));
    let names_it = |session: &Session| {
        let steps = 1..=session.timeline.world().steps();
        let mut events = steps.flat_map(|step| session.step_events(step));
        events.any(|event| format!("{event:?}").contains("answers-before-commit"))
    };
    assert_eq!((names_it(&shown), names_it(&hidden)), (true, false));
    assert_eq!(shown.fingerprint(), hidden.fingerprint());
    assert!(hidden.scenario().mutants.is_empty());
    assert_eq!(hidden.exercise().expect("an exercise").right_bug, None);
    assert_eq!(met(&hidden), [true]);
}

#[test]
fn a_teacher_makes_an_exercise_without_the_solution() {
    let mut session = open(SCENARIO, 1_000);
    session.act(Action::crash(NodeId(1))).expect("possible");
    let choices = session.exercise_choices(&[2]).expect("short");
    assert_eq!(choices.verbs, ["crash"]);
    let needed = choices.goals.iter().filter(|choice| !choice.is_met_anyway);
    let needed: Vec<String> = needed.map(|choice| choice.name.clone()).collect();
    assert_eq!(needed, ["elections", "alerts"]);

    let text = format!("{SCENARIO}{TABLES}");
    let scenario = Scenario::parse(&text).expect("valid");
    let exercise = Exercise::parse(&text, &scenario).expect("valid");
    let exercise = exercise.expect("an exercise");
    let made = session.as_exercise("Two terms", exercise.clone(), &[2], &needed[..1]);
    let made = made.expect("valid");
    assert_eq!(Scenario::parse(&made.teachers), Ok(scenario.clone()));
    assert_eq!(
        Exercise::parse(&made.teachers, &scenario),
        Ok(Some(exercise))
    );
    assert_eq!(made.students, made.teachers.replace("right = \"n1\"\n", ""));
}

#[test]
fn a_goal_that_a_later_solution_may_miss_depends_on_timing() {
    let depends = |text: &str, crash_at_ms, name: &str| {
        let mut session = open(text, crash_at_ms);
        let id = session.scenario().actions.len() as u32 + 1;
        session.act(Action::crash(NodeId(1))).expect("possible");
        let goals = session.exercise_choices(&[id]).expect("short").goals;
        let goal = goals.iter().find(|goal| goal.name == name);
        goal.expect("it is achieved").depends_on_timing
    };

    let load = r#"[{ at = "900ms", do = "workload", rate = 100, keys = 5, for = "200ms" }, {"#;
    let loaded = SCENARIO.replace("[{", load);
    assert!(depends(&loaded, 1_000, "reads_absent"));
    assert!(!depends(&loaded, 1_000, "elections"));

    // After a later crash, the run ends before the election.
    let mut session = open(SCENARIO, 1_000);
    session.act(Action::crash(NodeId(1))).expect("possible");
    while session.timeline.world().elections() < 2 && session.step_forward() {}
    let end = format!("{}us", session.timeline.cursor().0);
    assert!(depends(&SCENARIO.replace("3s", &end), 1_000, "elections"));
}

#[test]
fn the_rule_to_write_is_handed_out_only_if_it_needs_repair() {
    let task = format!("{SCENARIO}[exercise]\ntask = 'Write it.'\nrule = 'vote'");
    let exercise = file(&open(&task, 0));

    for (vote, is_kept) in [(RuleKind::Vote.of_raft(), false), ("true", true)] {
        let mut session = open(SCENARIO, 0);
        session.set_rule("vote", vote).expect("a rule");
        session.set_rule("commit", "copies > 1").expect("a rule");
        let made = session.as_exercise("x", exercise.clone(), &[], &[]);
        let made = made.expect("valid");

        let kept = if is_kept { vote } else { "" };
        for text in [made.teachers, made.students] {
            assert_eq!(open(&text, 0).rules(), [kept, "", "copies > 1"]);
        }
    }
}

#[test]
fn mistakes_in_an_exercise_are_named() {
    let mistakes = [
        ("task =", "tasks ="),
        ("\"Get a second leader.\"", "\" \""),
        ("\"1s\"", "\"4s\""),
        ("[\"crash\"]", "[\"crush\"]"),
        ("actions_at_most = 1", "bugs = [\"vote-twice\"]"),
        ("actions_at_most = 1", "bugs = [\"votes-twice\"]"),
        ("actions_at_most = 1", "rule = \"votes\""),
        ("[[questions]]", "[questions]"),
        ("right = \"n1\"", "right = 1"),
        ("right = \"n1\"", "right = \"n3\""),
        ("[\"n1\", \"n2\"]", "[\"n1\"]"),
    ];

    let errors = mistakes.map(|(right, wrong)| {
        let text = format!("{SCENARIO}{}", TABLES.replace(right, wrong));
        let error = Session::parse(&text).expect_err("a mistake").to_string();
        format!("{}\n", error.lines().next().expect("a line"))
    });

    expect_test::expect![[r#"
        can't read the scenario: line 12, column 1: in `[exercise]`, there is no field `tasks`. Did you mean `task`?
        exercise.task is 0 bytes long, but must be 1 to 16384 bytes long
        exercise.start is 4s, but must be between 0ms and 3s
        exercise.allow is crush, but must be an action, perhaps crash
        exercise.bugs is vote-twice, but must be an injected bug, perhaps votes-twice
        exercise.bugs is "votes-twice", but must be a list with the one bug that `mutants` switches on
        exercise.rule is "votes", but must be vote, append or commit
        can't read the scenario: line 17, column 2: each question must be a table that begins with `[[questions]]`
        can't read the scenario: line 17, column 3: question 1: `right` is 1, but must be a string, such as "blue"
        `right` of question 1 is "n3", but must be one of its `choices`, or left out
        `choices` of question 1 is a list of 1, but must be a list of 2 to 20, or left out
    "#]].assert_eq(&errors.concat());
}

#[test]
fn reasons_fit_the_choices_and_are_not_handed_out() {
    let with = |reasons: &str| {
        format!(
            "{SCENARIO}[exercise]\ntask = 'x'\n[[questions]]\nask = 'x'\nchoices = ['a', 'b']\nright = 'a'\nreasons = {reasons}"
        )
    };
    assert!(!open(&with("['secret', '']"), 0).toml().contains("secret"));
    let error = Session::parse(&with("['one']"))
        .map(drop)
        .expect_err("too few");
    assert!(
        error.to_string().contains("`reasons` of question 1"),
        "{error}"
    );
}

#[test]
fn failed_checks_hit_rates_voters_and_counts_of_zero_can_be_goals() {
    let actions = [
        (400, "do = 'put', client = 1, key = 'a', value = 'b'"),
        (600, "do = 'get', client = 1, key = 'a'"),
    ];
    let session =
        crate::session::stage::tests::run(&actions, "mutants = ['answers-before-commit']");

    let goals = session.exercise_choices(&[1, 2]).expect("short").goals;
    let is_needed = |name: &str| {
        goals
            .iter()
            .find(|goal| goal.name == name)
            .map(|goal| !goal.is_met_anyway)
    };

    assert_eq!(
        ["broken", "hit_percent_at_least", "voters", "reads_absent"].map(is_needed),
        [true, true, false, false].map(Some)
    );
}
