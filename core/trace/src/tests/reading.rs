//! The format, its limits, and what a reader can ask a trace.

use super::{HEADER, text, trace};
use crate::{Answer, MAX_BYTES, MAX_LINES, ReadError, Trace};
use flotilla_types::{Index, Instant, Term};

pub const EVERYTHING: [&str; 8] = [
    "n1 'do':'start','term':1,'role':'leader','vote':'n1','commit':2,'base':[1,1],'log':[[1,null]],'match':{'n2':0}",
    "n1 'do':'propose','command':'a','apply':[[1],[2,null]],'notes':['<b>\\n']",
    "n1 'do':'wake','send':[{'id':1,'to':'n2','kind':'append','body':{'z':1e400, 'a':[]}},{'id':2,'to':'n3'}]",
    "'fault':'copy','on':['n1','n2'],'for':0.5,'id':1",
    "n2 'do':'receive','id':1,'term':1,'vote':null",
    "'fault':'crash','on':['n1']",
    "n2 'do':'receive','id':1",
    "'failed':'progress','node':'n3','says':'late'",
];

#[test]
fn a_trace_is_written_as_it_was_read() {
    assert_eq!(trace(&EVERYTHING).to_string(), text(&EVERYTHING));
}

#[test]
fn it_knows_each_server_at_each_line_and_the_fate_of_each_message() {
    let trace = trace(&EVERYTHING);

    assert_eq!(
        [3, 4].map(|line| trace.after(1, line).term),
        [Term(0), Term(1)]
    );
    assert_eq!(
        [4, 5].map(|line| trace.after(0, line).leads()),
        [true, false]
    );
    assert_eq!(trace.after(0, 7).log.last().index, Index(2));

    let fates = trace
        .messages()
        .iter()
        .map(|message| (message.sent, message.fault, &message.received[..]));
    assert_eq!(
        Vec::from_iter(fates),
        [(2, Some(3), &[4, 6][..]), (2, None, &[][..])]
    );
    assert_eq!(trace.lines_until(Instant(4_000)), 4);
}

#[test]
fn the_rest_of_a_tests_output_is_skipped() {
    let plain = text(&EVERYTHING);
    let logged = String::from_iter(
        plain
            .lines()
            .map(|line| format!("=== RUN {{\n{{\"at\":\"noon\"}}\n  raft_test.go:12: {line}\r\n")),
    );
    assert_eq!(
        Trace::read(&format!("\u{feff}{logged}"))
            .unwrap()
            .to_string(),
        plain
    );
}

#[test]
fn servers_may_be_numbers_and_times_may_be_out_of_order() {
    let text = "{'raft_trace':1,'nodes':[0,1]}\n{'at':9,'node':1,'do':'wake','vote':0}\n{'at':8,'node':'0','do':'wake'}";
    let trace = Trace::read(&text.replace('\'', "\"")).unwrap();
    assert_eq!(
        (trace.after(1, 0).vote, trace.lines()[1].at),
        (Some(0), Instant(9_000))
    );
}

#[test]
fn an_error_names_the_line_and_what_would_be_right() {
    let sends = "n1 'send':[{'id':1,'to':'n2'}]";
    let cases: &[(&[&str], &str)] = &[
        (
            &["n1 'comit':1"],
            r#"line 2: there is no field "comit". Did you mean "commit"?"#,
        ),
        (
            &["n4 'term':1"],
            r#"line 2: in `node`, there is no server "n4". All are: n1, n2, n3"#,
        ),
        (
            &["n1 'role':'Leader'"],
            r#"Did you mean "leader"? All are: follower, pre-candidate,"#,
        ),
        (
            &["n1 'commit':-1"],
            "`commit` is -1, but must be a whole number",
        ),
        (
            &["n1 'base':[18446744073709551615,1]"],
            "but must be [index, term]",
        ),
        (
            &["n1 'log':[{'term':1}]"],
            "but must be a list of [term, command]",
        ),
        (&["n1 'apply':[[0,'a']]"], "the first index is 1"),
        (&["n1 'send':[{'body':1}]"], "lacks `to`"),
        (&["n1 'term':1,"], "line 2: it is not valid JSON"),
        (&["'node':'n1'"], "`do` is missing"),
        (&["'fault':'cut','on':['n1']"], "a cut needs 2"),
        (
            &["'fault':'flaky','for':-1"],
            "must be a number of milliseconds",
        ),
        (
            &["n2 'do':'receive','id':1"],
            "no earlier step sends a message with the id 1",
        ),
        (
            &[sends, "n3 'do':'receive','id':1"],
            "line 3: message 1 was sent to n2, not to n3",
        ),
        (&[sends, sends], "two messages have the id 1"),
        (
            &["n1 'log':[[1,'a']]", "n1 'base':[1,1]"],
            "`log` must be given too",
        ),
        (&["'failed':'x'", sends], "must be the last"),
    ];
    let others = [
        (format!("{HEADER}\n{HEADER}"), "line 2: a second trace"),
        (HEADER.replace(":1", ":2"), "version 1, not 2"),
        (HEADER.replace("n2", "n1"), "twice"),
        (
            HEADER.replace("\"n3\"", "3,4,5,6,7,8,9,10"),
            "has 10 servers, but must have 1 to 9",
        ),
        ("PASS".into(), "it has no line like"),
    ];

    for (text, expected) in cases
        .iter()
        .map(|(lines, expected)| (text(lines), *expected))
        .chain(others)
    {
        let error = Trace::read(&text).expect_err(expected).to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn lines_and_bytes_are_limited() {
    let mut text = text(&vec!["'fault':'heal'"; MAX_LINES]);
    assert_eq!(Trace::read(&text).unwrap().lines().len(), MAX_LINES);
    text += r#"{"at":0,"fault":"heal"}"#;
    let error = Trace::read(&text)
        .expect_err("one line too many")
        .to_string();
    assert_eq!(error, "line 100002: a trace has at most 100000 lines");
    assert_eq!(
        Trace::read(&" ".repeat(MAX_BYTES + 1)).err(),
        Some(ReadError::TooLarge)
    );
}

/// With work for each entry in each step, this would take hours.
#[test]
fn short_lines_are_cheap_after_a_long_log() {
    let log = vec!["[1,null]"; 200_000].join(",");
    let mut lines = Vec::from(["n1", "n2"].map(|node| format!("{node} 'log':[{log}],'commit':0")));
    let elected = |term: usize| {
        format!(
            "n1 'term':{term},'role':'leader','commit':{},'match':{{'n2':9}}",
            term % 2 * 200_000
        )
    };
    lines.extend((1..50_000).map(elected));
    lines.push("n2 'log':[]".into());
    let failure = trace(&Vec::from_iter(lines.iter().map(String::as_str))).failure();
    assert_eq!(failure.map(|failure| failure.line + 1), Some(lines.len()));
}

#[test]
fn only_a_line_of_json_that_is_done_is_an_answer() {
    let read = |line: &str| Answer::read(line, &[]).map(|answer| answer.is_ok());
    assert_eq!(
        read("\u{feff} {\"wake\": 1.5, \"done\": true}\r"),
        Some(true)
    );
    assert_eq!(read(r#"{"done": true, "wake": NaN}"#), Some(false));
    for note in [
        r#"sent {"done":true}"#,
        r#"{"done":false}"#,
        r#"{"in":{"done":true}}"#,
        "{'done': True}",
        "{",
    ] {
        assert_eq!(read(note), None, "{note}");
    }
}
