//! Tests that everything in a scenario file has an effect, or is reported with its line.

use expect_test::expect;
use flotilla_core::sim::{Action, ScenarioFile};
use flotilla_core::types::{Level, Rng};
use flotilla_core::view::{check_text, text_with_step};
use std::fs;
use std::path::Path;
use toml::de::{DeTable, DeValue};

const NEWEST: u8 = Level::NEWEST.number();

/// Builds a scenario file. `rest` begins in line 5. A row stands for a list with that action.
fn text(level: u8, rest: &str) -> String {
    let head = format!("flotilla = {level}\nname = 'x'\nend = '2s'\nnodes = 3\n");
    match rest.strip_prefix('{') {
        Some(row) => format!("{head}actions = [{{ at = '1s',{row}]"),
        None => head + rest,
    }
}

fn open(text: &str) -> ScenarioFile {
    ScenarioFile::parse(text).unwrap_or_else(|error| panic!("{error}"))
}

/// Lists the one warning of each case at level 4. At the newest level, it is the same or an error.
fn warnings(cases: &[&str], becomes_error: bool) -> String {
    let warning_of = |case: &&str| {
        let old = open(&text(4, case));
        let [warning] = old.warnings() else {
            panic!("{case}: {:?}", old.warnings())
        };
        let new = check_text(&text(NEWEST, case));
        assert_eq!(new.error.is_some(), becomes_error, "{case}");
        let marked = new.error.as_ref().or(new.warnings.first()).expect(case);
        let longer_header = text(NEWEST, "").len() - text(4, "").len();
        assert_eq!(
            (&marked.text, marked.from),
            (&warning.message, warning.span.start + longer_header)
        );
        format!("{warning}\n")
    };
    cases.iter().map(warning_of).collect()
}

#[test]
fn a_value_that_does_nothing_is_an_error_unless_a_release_accepted_it() {
    let cases = [
        "[expect]\nleader = false",
        "[expect]\nalerts = []",
        "[expect]\nelections = 0",
        "[expect]\nalerts = ['no-leder']",
        "[expect]\nvoters = [1, 2, 2]",
        "[[actions]]\nat = '+1s'\ndo = 'heal'",
        "do = 'heal'",
        "[[steps]]\ntitle = 'a'\ntext = 'b'\nat = '1s'\ndo = 'heal'",
        "network.latency = { uniform = ['1ms', '2ms', '3ms'] }",
        "{ do = 'workload', rate = 1, keys = 1, distribution = 'scan', skew = 9 }",
        "{ do = 'workload', rate = 1, keys = 1, shift_every = '1s' }",
        "{ do = 'workload', rate = 1, keys = 1, long_tail = true }",
        "exercise.task = 'a'\nanswer.predictions = ['b']",
        "exercise.task = 'a'\nanswer.bug = 'b'",
        "exercise.task = 'a'\nquestions = [{ ask = 'b', choices = ['Yes', 'No'] }]\nanswer.predictions = ['yes']",
    ];

    expect![[r#"
        line 6: `leader = false` checks nothing: only `true` can be expected
        line 6: `alerts = []` checks nothing: only what it lists is expected
        line 6: `elections = 0` checks nothing: it is a minimum, unlike `elections_at_most`
        line 6: there is no alert `no-leder`. Did you mean `no-leader`?
        line 6: `voters` has 2 twice
        line 6: `at` counts from the start of the run, so its `+` does nothing
        line 5: `do` does nothing here: an action belongs in `actions`
        line 9: `do` does nothing here: an action belongs in `actions`
        line 5: `latency` has parts that are not read: write it as a string, such as "2ms to 8ms"
        line 5: `skew` does nothing unless `distribution` is zipf or shifting
        line 5: `shift_every` does nothing unless `distribution` is shifting
        line 5: `long_tail` does nothing unless `value_most` is above `value_least`
        line 6: prediction 1 has no question
        line 6: the answer `b` is none of the choices
        line 7: the answer `yes` is none of the choices. Did you mean `Yes`?
    "#]]
    .assert_eq(&warnings(&cases, true));
}

#[test]
fn what_the_page_can_write_is_only_a_warning() {
    let cases = [
        "[[actions]]\nat = '1m'\ndo = 'heal'",
        "cache.policy = 'allkeys-lfu'",
        "[model]\ncandidates = 9",
        "{ do = 'partition', groups = [[1], []] }",
        "{ do = 'workload', rate = 1, keys = 1, reads_percent = 100, ttl = '1s' }",
        "{ do = 'redis', client = 1, command = 'SET a 1', node = 2 }",
        "{ do = 'set_setting', client = 1, name = 'maxmemroy', value = '1' }",
        "[exercise]\ntask = 'a'\nactions_at_most = 1",
    ];
    expect![[r#"
        line 5: `heal` at 60s comes after the run's `end`, 2s
        line 5: `allkeys-lfu` runs as s3-fifo
        line 5: `model` does nothing unless the cache's policy is `learned`
        line 5: `groups` cuts nothing unless two of them have servers
        line 5: `ttl` does nothing, because this workload never writes
        line 5: `node` does nothing, because the command writes
        line 5: `set_setting` does not fit the cache's settings: cache.maxmemroy is no setting, but must be a known name, perhaps maxmemory
        line 7: `actions_at_most` counts only with `allow` and with goals
    "#]].assert_eq(&warnings(&cases, false));
}

#[test]
fn a_command_of_several_lines_gets_a_warning() {
    for (fields, warnings) in [
        (r#"do = 'redis', command = "DEL a\nDEL b""#, 1),
        (r#"do = 'send', lines = ["SET a 'b\nc'\r\nGET a"]"#, 1),
        (r#"do = 'redis', command = "\nSET a 'b\nc'\n""#, 0),
    ] {
        let file = open(&text(NEWEST, &format!("{{ client = 1, {fields} }}")));
        assert_eq!(file.warnings().len(), warnings, "{fields}");
    }
}

#[test]
fn the_error_for_a_misplaced_field_names_its_place() {
    for (rest, advice) in [
        (
            "[raft]\nseed = 1",
            "line 6, column 1: `seed` belongs above the first table",
        ),
        ("[expect]\nactions = []", "`actions` belongs above"),
        ("pre_vote = false", "belongs in `[raft]`"),
        (
            "[network]\ndelay = '1ms'\npre_vote = false",
            "belongs in `[raft]`",
        ),
        ("client = 2", "`[clients]`, such as `clients.count`"),
    ] {
        let error = ScenarioFile::parse(&text(NEWEST, rest)).expect_err(rest);
        assert!(error.to_string().contains(advice), "{error}");
    }
}

#[test]
fn a_step_is_added_to_steps_that_are_written_inline() {
    let mut text = text(
        NEWEST,
        "steps = [{ title = 'a', text = 'b', at = '2ms' }, # Last\n]",
    );
    for (time, says) in [(3_000, "c"), (1_000, "a\n")] {
        text = text_with_step(&text, time, says)
            .expect("no step is there")
            .text;
    }
    let steps = open(&text).story.expect("it has steps").steps;
    let times = Vec::from_iter(steps.iter().filter_map(|step| Some(step.at?.as_micros())));
    assert_eq!(times, [1_000, 2_000, 3_000]);
}

#[test]
fn a_table_for_another_policy_gets_no_warning_if_a_client_may_change_the_policy() {
    for (line, warnings) in [
        ("\"config\" SET cache.policy learned", 0),
        ("CONFIG GET cache.policy", 1),
        ("SET config 1", 1),
    ] {
        let action = format!("{{ do = 'send', client = 1, lines = ['{line}'] }}");
        let file = text(NEWEST, &action) + "\nmodel.candidates = 9";
        assert_eq!(open(&file).warnings().len(), warnings, "{line}");
    }
}

#[test]
fn units_and_other_names_mean_the_same_as_plain_values() {
    for (typed, plain) in [
        (
            "cache = { maxmemory = '64mb', script_bytes = '2M', ttl_max = '1m', policy = 'LRU' }",
            "cache = { maxmemory = 67108864, script_bytes = 2000000, ttl_max = '60s', policy = 'lru' }",
        ),
        (
            "network = { delay = '1m', loss = '5%', duplication_ppm = '1%' }",
            "network = { latency = '60s', loss_ppm = 50000, duplication_ppm = 10000 }",
        ),
        (
            "raft.election_timeout = '1s'",
            "raft = { election_timeout_min = '1s', election_timeout_max = '2s' }",
        ),
        (
            "{ do = 'drift_clock', node = 1, ppm = '-1%' }",
            "{ do = 'drift_clock', node = 1, ppm = -10000 }",
        ),
        (
            "{ do = 'configure_cache', policy = 'allkeys-lru', capacity_bytes = '2kb' }",
            "{ do = 'configure_cache', policy = 'lru', capacity_bytes = 2048 }",
        ),
        (
            "{ do = 'edit_setting', node = 1, name = 'maxmemory', value = '1m' }",
            "{ do = 'edit_setting', node = 1, name = 'maxmemory', value = '1000000' }",
        ),
        (
            "expect.hit_percent_at_least = '5%'",
            "expect.hit_percent_at_least = 5",
        ),
    ] {
        assert_eq!(
            open(&text(NEWEST, typed)).scenario,
            open(&text(NEWEST, plain)).scenario
        );
    }

    let link =
        "{ do = 'set_link', loss = '5%', bandwidth = '8Mbps', delay = '1ms', to = 2, from = 1 }";
    let written = open(&text(NEWEST, link)).scenario.to_toml();
    let row = r#"from = 1, to = 2, latency = "1ms", bandwidth = "8 Mbit/s", loss_ppm = 50000"#;
    assert!(written.contains(row), "{written}");

    for (doubtful, says) in [
        ("alerts.disk_percent = 0.9", "number between 1 and 100"),
        ("cache.page_keys = -1", "number between 1 and 65536"),
        ("network.loss = 5", "a percentage"),
        ("network.loss_ppm = 1.0", "a percentage"),
        (
            "raft = { election_timeout = '1s', election_timeout_max = '3s' }",
            "set the same",
        ),
        (&link.replace("to =", "loss_ppm = 1, to ="), "set the same"),
    ] {
        let error = ScenarioFile::parse(&text(NEWEST, doubtful)).expect_err(doubtful);
        assert!(error.to_string().contains(says), "{error}");
    }
}

#[test]
fn a_client_may_give_a_setting_with_a_unit_in_a_file_of_any_release() {
    for action in [
        "{ do = 'set_setting', client = 1, name = 'maxmemory', value = '1mb' }",
        "{ do = 'send', client = 1, lines = ['CONFIG SET cache.maxmemory 1mb'] }",
    ] {
        let limits = [4, NEWEST].map(|level| {
            let file = open(&text(level, action));
            let mut world = file.world();
            while world.now() < file.end() && world.step().is_some() {}
            world.nodes()[0]
                .replica()
                .expect("it runs")
                .cache()
                .config()
                .maxmemory
        });
        assert_eq!(limits, [1 << 20; 2], "{action}");
    }
}

#[test]
fn an_edited_policy_replaces_volatile_lru_in_a_file_of_any_release() {
    let edit = "cache.policy = 'volatile-lru'
        actions = [{ at = '0ms', do = 'edit_setting', node = 1, name = 'policy', value = 'volatile-ttl' }]";
    let policies = [4, NEWEST].map(|level| {
        let file = open(&text(level, edit).replace("nodes = 3", "nodes = 1"));
        let mut world = file.world();
        while world.now() < file.end() && world.step().is_some() {}
        let server = world.nodes()[0].replica().expect("it runs");
        server.cache().settings().policy().name()
    });
    assert_eq!(policies, ["volatile-ttl"; 2]);
}

/// What the page ships, and students' answers to it.
fn samples() -> Vec<String> {
    let folders = [
        "scenarios",
        "exercises/stale-read",
        "exercises/name-the-bug",
        "../www/src/state/exercises/files",
        "../www/src/state/lessons/scenarios",
    ];

    let files = folders.map(|folder| {
        fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)).expect(folder)
    });
    let mut paths = Vec::from_iter(
        files
            .into_iter()
            .flatten()
            .map(|entry| entry.expect("readable").path()),
    );
    paths.retain(|path| {
        path.extension()
            .is_some_and(|extension| extension == "toml")
    });
    paths.sort();

    paths
        .iter()
        .map(|path| fs::read_to_string(path).expect("readable"))
        .collect()
}

#[test]
fn no_shipped_file_has_a_warning() {
    let files = Vec::from_iter(samples().iter().map(|text| open(text)));
    let all = files.iter().flat_map(|file| {
        file.warnings()
            .iter()
            .map(|warning| format!("{}: {warning}", file.name()))
    });
    assert_eq!(Vec::from_iter(all), [""; 0]);
}

/// A field of a file, by the places of its name and of the end of its value.
struct Field {
    name: std::ops::Range<usize>,
    end: usize,
    is_required: bool,
}

fn add_fields(fields: &mut Vec<Field>, table: &str, value: &DeValue<'_>) {
    for row in value.as_array().into_iter().flatten() {
        add_fields(fields, table, row.get_ref());
    }
    // People choose the names of sites and keys.
    if matches!(table, "sites" | "values") {
        return;
    }

    let verb = value.get("do").and_then(|name| name.get_ref().as_str());
    let verb = Action::all_verbs()
        .iter()
        .find(|known| Some(known.name) == verb);
    for (name, value) in value.as_table().into_iter().flatten() {
        let word = &**name.get_ref();
        let is_required = matches!(
            (table, word),
            ("", "flotilla" | "name" | "end" | "nodes")
                | ("actions", "at" | "do")
                | ("exercise", "task")
                | ("questions", "ask")
                | ("steps", "title" | "text")
        ) || verb.is_some_and(|verb| {
            verb.fields
                .iter()
                .any(|field| field.name == word && !field.optional)
        });
        fields.push(Field {
            name: name.span(),
            end: value.span().end.max(name.span().end),
            is_required,
        });
        add_fields(fields, word, value.get_ref());
    }
}

#[test]
fn a_misspelled_doubled_or_dropped_field_gets_a_message_or_changes_nothing() {
    let mut rng = Rng::new(1);
    let mut dropped = 0;
    for text in samples() {
        let right = open(&text);
        let mut fields = Vec::new();
        let file = DeValue::Table(DeTable::parse(&text).expect("it is TOML").into_inner());
        add_fields(&mut fields, "", &file);

        for _ in 0..12 {
            let Field {
                name,
                end,
                is_required,
            } = &fields[rng.below(fields.len() as u64) as usize];
            let before = &text[..name.start];
            let field = &text[name.start..*end];
            let after = &text[*end..];

            let at = name.start + rng.below(name.len() as u64) as usize;
            let letter = &text[at..=at];
            let typed = ["", &letter.repeat(2), &letter.to_uppercase(), "-"][rng.below(4) as usize]
                .to_owned();
            let between = if before.ends_with(' ') { ", " } else { "\n" };
            let mut typos = vec![
                format!("{}{typed}{}", &text[..at], &text[at + 1..]),
                format!("{before}{field}{between}{field}{after}"),
            ];
            if *is_required {
                typos.push(format!("{before}{}", after.trim_start_matches(',')));
                dropped += 1;
            }

            for typo in typos {
                let silent = ScenarioFile::parse(&typo)
                    .ok()
                    .filter(|file| file.warnings().is_empty());
                let is_same = |file: ScenarioFile| {
                    file.scenario == right.scenario
                        && file.exercise == right.exercise
                        && file.story == right.story
                };
                assert!(silent.is_none_or(is_same), "{typo}");
            }
        }
    }
    assert!(dropped > 100, "{dropped}");
}
