//! Tests that no mistake in a trace is silently ignored: every field has an effect, or is reported.

use super::reading::EVERYTHING;
use super::{HEADER, text, trace};
use crate::{Answer, Trace};
use flotilla_types::Rng;
use serde_json::Value;

const LEADS: &str = "n1 'term':1,'role':'leader'";
const SECOND: &str = r#"{"at":2,"node":"n2","do":"wake","term":1,"role":"leader"}"#;

fn after_a_leader(line: &str) -> Trace {
    Trace::read(&(text(&[LEADS]) + line)).unwrap_or_else(|error| panic!("{line}: {error}"))
}

fn misspelled(field: &str, rng: &mut Rng) -> String {
    let mut letters = Vec::from_iter(field.chars());
    let place = rng.below(letters.len() as u64 - 1) as usize;
    match rng.below(5) {
        0 => letters.swap(place, place + 1),
        1 => drop(letters.remove(place)),
        2 => letters.insert(place, letters[place]),
        3 => letters[place] = 'q',
        _ => letters[place].make_ascii_uppercase(),
    }
    String::from_iter(letters)
}

/// The object with one field misspelled, doubled, or dropped if it is required. Also within `send`
/// and `match`.
fn slips(object: &Value, rng: &mut Rng) -> Vec<String> {
    let required = [
        "raft_trace",
        "nodes",
        "at",
        "node",
        "do",
        "command",
        "fault",
        "failed",
        "to",
    ];

    let fields = object.as_object().unwrap();
    let mut all = Vec::new();
    for (field, value) in fields {
        let with = |own: &[String]| {
            let others = fields.iter().filter(|(other, _)| *other != field);
            let others = others.map(|(other, value)| format!("{other:?}:{value}"));
            format!(
                "{{{}}}",
                Vec::from_iter(others.chain(own.iter().cloned())).join(",")
            )
        };

        all.extend((0..4).map(|_| with(&[format!("{:?}:{value}", misspelled(field, rng))])));
        all.extend(
            ["null", "7"]
                .map(|other| with(&[format!("{field:?}:{value}"), format!("{field:?}:{other}")])),
        );
        if required.contains(&&**field) && !(field == "node" && fields.contains_key("failed")) {
            all.push(with(&[]));
        }

        let inner = match &**field {
            "send" => value.get(0),
            "match" => Some(value),
            _ => None,
        };
        let Some(inner) = inner else { continue };
        for slip in slips(inner, rng) {
            let slip = value.to_string().replacen(&inner.to_string(), &slip, 1);
            all.push(with(&[format!("{field:?}:{slip}")]));
        }
    }
    all
}

#[test]
fn a_misspelled_doubled_or_dropped_field_is_named_or_changes_nothing() {
    let samples = [
        text(&EVERYTHING).replace("1e400", "1"),
        text(&[
            LEADS,
            "'fault':'heal'",
            "n2 'do':'start'",
            "'failed':'late'",
        ]),
        include_str!("../../../../www/src/state/share/examples/example.jsonl").into(),
    ];

    let mut rng = Rng::new(1);
    let mut doubts = 0;
    for sample in samples {
        let original = Trace::read(&sample).unwrap();
        for line in sample.lines() {
            for slip in slips(&serde_json::from_str(line).unwrap(), &mut rng) {
                match Trace::read(&sample.replacen(line, &slip, 1)) {
                    Ok(read) if read.warnings().first_doubt().is_some() => doubts += 1,
                    Ok(read) => assert!(
                        read.header() == original.header() && read.lines() == original.lines(),
                        "{slip}"
                    ),
                    Err(_) => {}
                }
            }
        }
    }

    assert!(doubts > 100, "{doubts}");
}

#[test]
fn a_line_in_doubt_ends_the_checks_also_in_a_copy() {
    for (line, what) in [
        (
            SECOND.replace("node", "server"),
            "lacks `node`, and has the unknown field \"server\"",
        ),
        (SECOND.replace("\"at\"", "\"time\""), "lacks `at`"),
        (SECOND.replace(":2", ":null"), "lacks `at`"),
        (SECOND.to_uppercase(), "unknown field \"AT\""),
        (SECOND.replace('"', "'"), "valid JSON"),
        (SECOND.replace('"', "”"), "valid JSON"),
        (SECOND.replace('"', ""), "valid JSON"),
        (SECOND.replace(',', ",\n  "), "in one line"),
        (SECOND.replace("\"term\":1,", ""), "has given no `term`"),
        (
            SECOND.replace("at", "t").replace("do", "action"),
            "lacks `at`",
        ),
        (SECOND.replace("at", "t").replace('}', ",}"), "valid JSON"),
        (r#"{"at":2,"crash":"n1"}"#.into(), "unknown field \"crash\""),
        (SECOND.replace('"', "").replace(':', "="), "valid JSON"),
        (SECOND[1..].into(), "valid JSON"),
        (SECOND[..11].into(), "valid JSON"),
        (format!("// {SECOND}"), "no comments"),
        (SECOND.replace('}', ",\"term\":2}"), "`term` is given twice"),
    ] {
        let trace = after_a_leader(&format!("{line}\n{SECOND}"));
        let doubt = trace.warnings().first_doubt().expect(&line);
        assert!(
            doubt.place == "line 3" && doubt.what.contains(what),
            "{doubt}"
        );
        assert_eq!(trace.failure(), None);
        assert_eq!(
            Trace::read(&trace.text()).unwrap().warnings().first_doubt(),
            Some(doubt)
        );
        assert!(
            after_a_leader(&format!("{SECOND}\n{line}"))
                .failure()
                .is_some()
        );
    }

    let early = Trace::read(&format!("{SECOND}\n{HEADER}")).unwrap();
    assert_eq!(early.warnings().first_doubt().unwrap().place, "line 1");
    assert!(matches!(
        Answer::read(r#"{"done":true,"term":1,"term":2}"#, &[]),
        Some(Err(_))
    ));
}

#[test]
fn prefixes_and_the_lines_of_other_programs_are_harmless() {
    for other in [
        "INFO node{id=1}: ",
        "{main} [{}] ",
        "Timer { at: 5, node: 1 }",
        r#"{"level":"info","node":"n1","term":3,"role":"leader"}"#,
        r#"{"at":12,"msg":"listening"}"#,
        r#"{"passed":3,"failed":0}"#,
        r#"> {"do":"start","now":0,"random":0.7,"node":"n2"}"#,
        r#"< {"done":true,"term":1}"#,
    ] {
        let trace = after_a_leader(&format!("{other}\n{other}{SECOND}"));
        assert_eq!(trace.warnings().iter().next(), None, "{other}");
        assert!(trace.failure().is_some(), "{other}");
    }
}

#[test]
fn a_value_without_an_effect_gets_one_warning() {
    for (line, what) in [
        (
            "n2 'id':1,'command':'a'",
            "a step \"wake\" has no use for `id` and `command`",
        ),
        ("n2 'store':1", "a trace has no use for `store`"),
        ("n2 'term':1,'term':1", "`term` is given twice"),
        ("n2 'match':{'n1':1}", "`match` has no effect"),
        (
            "'fault':'heal','on':['n1']",
            "a fault \"heal\" has no use for `on`",
        ),
        ("'fault':'cut','on':['n1','n1']", "`on` has a server twice"),
    ] {
        let trace = trace(&[LEADS, line, line]);
        let all = Vec::from_iter(trace.warnings().iter());
        assert!(
            matches!(all[..], [one] if !one.is_doubt && one.place == "line 3" && one.what.starts_with(what)),
            "{all:?}"
        );
    }
}

#[test]
fn a_good_verdict_says_what_it_does_not_cover() {
    assert_eq!(
        after_a_leader("\nPASS").not_covered(),
        [
            "No server reports a committed entry.",
            "No server restarts.",
            "No server takes or installs a snapshot.",
            "There is no step of n2 and n3.",
            "Line 4 is skipped as other output.",
        ]
    );
    let lines = [
        LEADS,
        "n2 'log':[[1,'a']],'commit':1",
        "n2 'base':[1,1],'log':[]",
        "n2 'do':'start','apply':[[1]]",
        "n3 'term':1",
        "n3 'base':[1,1]",
    ];
    assert_eq!(
        trace(&lines[..5]).not_covered(),
        ["No server installs another's snapshot."]
    );
    assert!(trace(&lines).not_covered().is_empty());
}

#[test]
fn indented_json_is_in_doubt_only_if_it_is_a_step() {
    let is_in_doubt = |object: &str| {
        let lines = object
            .replace('{', "{\n  ")
            .replace(',', ",\n  ")
            .replace('}', "\n}");
        let copy = Trace::read(&after_a_leader(&lines).text()).unwrap();
        copy.warnings().first_doubt().is_some()
    };
    assert!(is_in_doubt(SECOND));
    assert!(!is_in_doubt(
        r#"{"at":1712,"node":"n1"}{"do":"start","random":0.7}"#
    ));
}
