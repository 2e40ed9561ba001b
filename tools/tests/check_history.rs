//! `cargo xtask check-history` says whether a history is linearizable, or what is wrong with the
//! file.

use std::fs;
use std::process::Command;

const OK: i32 = 0;
const CONTRADICTION: i32 = 1;
const UNREADABLE: i32 = 2;

/// Checks this text and expects each part in the output.
fn check(text: impl AsRef<[u8]>, code: i32, parts: &[&str]) -> String {
    check_with(&[], text, code, parts)
}

fn check_with(options: &[&str], text: impl AsRef<[u8]>, code: i32, parts: &[&str]) -> String {
    let place = tempfile::tempdir().expect("a place for temporary files");
    let file = place.path().join("history");
    fs::write(&file, &text).expect("the place is writable");
    let mut command = Command::new(env!("CARGO_BIN_EXE_flotilla-tools"));
    let output = command
        .arg("check-history")
        .arg(&file)
        .args(options)
        .output();
    let output = output.expect("the program starts");
    let said = [output.stdout, output.stderr].concat();
    let said = String::from_utf8_lossy(&said);
    let text = String::from_utf8_lossy(text.as_ref());
    assert_eq!(output.status.code(), Some(code), "{text}\n{said}");
    for part in parts {
        assert!(said.contains(part), "`{part}` is missing:\n{text}\n{said}");
    }
    said.into()
}

const STALE: &str = r#"
{"client": 1, "key": "x", "op": "put", "value": "a", "start": 0, "end": 10}
{"client": 2, "key": "y", "op": "put", "value": "b", "start": 5, "end": 12}
{"client": 1, "key": "x", "op": "put", "value": "c", "start": 11, "end": 20}
{"client": 2, "key": "x", "op": "get", "result": "a", "start": 21, "end": 30}
"#;

#[test]
fn a_stale_read_contradicts_two_writes() {
    let parts = [
        "Not linearizable",
        "these 3 replies for key x",
        r#"line 4  client 1  put "c": done"#,
        r#"line 5  client 2  get: "a""#,
    ];
    check(STALE, CONTRADICTION, &parts);
    let concurrent = STALE.replace(r#""start": 21"#, r#""start": 19.5"#);
    check(concurrent, OK, &["Linearizable", "4 operations on 2 keys"]);
    let unanswered = STALE.replace(r#""end": 10"#, r#""end": null"#);
    check(unanswered, OK, &["Linearizable"]);
}

#[test]
fn a_client_that_overlaps_itself_gets_a_warning() {
    let warning = "line 4 starts before its operation in line 2 ends";
    check(STALE.replace('}', "000}"), OK, &[warning]);
    assert!(!check(STALE.replace("11", "10"), OK, &[]).contains("warning"));
}

#[test]
fn one_answer_alone_can_be_wrong() {
    let unwritten = r#"{"key": "x", "op": "get", "result": "a", "start": 0, "end": 1}"#;
    check(
        unwritten,
        CONTRADICTION,
        &["No order explains this reply for key x"],
    );
}

#[test]
fn encodings_and_line_ends_make_no_difference() {
    let events = [STALE_EVENTS.into(), maps(STALE_EVENTS).join("\n")];
    for text in [STALE, &events[0], &events[1]] {
        let plain = check(text, CONTRADICTION, &[]);
        let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        let utf16 = |unit: fn(u16) -> [u8; 2]| windows.encode_utf16().flat_map(unit).collect();
        let files: [Vec<u8>; 5] = [
            windows.clone().into(),
            text.replace('\n', "\r").into(),
            text.replace('\n', "\n\u{feff}").into(),
            utf16(u16::to_le_bytes),
            utf16(u16::to_be_bytes),
        ];
        for file in files {
            assert_eq!(check(file, CONTRADICTION, &[]), plain);
        }
    }

    check(b"\n\"caf\xe9\"", UNREADABLE, &["line 2 is not in UTF-8"]);
    check(b"{\0}\0", UNREADABLE, &["it has zero bytes"]);
    check(
        b"\xff\xfe{\0}",
        UNREADABLE,
        &["like UTF-16, but is corrupt"],
    );
}

#[test]
fn operations_may_stand_in_an_array() {
    let operations: Vec<&str> = STALE.trim().lines().collect();
    let in_one_line = format!("[{}]", operations.join(","));
    check(in_one_line, CONTRADICTION, &["these 3 replies"]);

    let spread = format!("[\n{}\n]", operations.join(",\n").replace(", ", ",\n"));
    check(&spread, CONTRADICTION, &[r#"line 14  client 1  put "c""#]);

    let cut = spread.replace(']', "");
    check(
        cut,
        UNREADABLE,
        &["line 1: the `]` for this bracket is missing"],
    );
    check(
        spread.repeat(2),
        UNREADABLE,
        &["line 26, column 2: text follows"],
    );
}

#[test]
fn further_fields_are_named_and_refused_if_they_could_change_the_verdict() {
    let with = |field: &str| STALE.replace(r#""c","#, &format!(r#""c", {field},"#));
    let note = "Ignored the field `node`: line 4.";
    check(with(r#""node": "n1""#), CONTRADICTION, &[note]);
    check(
        with(r#""result": "OK""#),
        CONTRADICTION,
        &["field `result`: line 4"],
    );

    for fine in [
        r#""error": null"#,
        r#""ok": true"#,
        r#""status": "ok""#,
        r#""timeout": 50"#,
    ] {
        check(with(fine), CONTRADICTION, &["Ignored the field"]);
    }

    for failed in [
        r#""error": "refused""#,
        r#""ok": false"#,
        r#""status": "Timeout""#,
    ] {
        check(with(failed), UNREADABLE, &["line 4", "leave out `end`"]);
    }

    for (right, wrong) in [("end", "ned"), ("end", "end_time"), ("key", "Key")] {
        let reason = format!("line 2: it has `{wrong}` but no `{right}`");
        check(STALE.replace(right, wrong), UNREADABLE, &[&reason]);
    }
}

/// Events with a stale read, as in `history.txt`.
const STALE_EVENTS: &str = "0\t:invoke\t:write\t1
0\t:ok\t:write\t1
0\t:invoke\t:cas\t[1 2]
0\t:ok\t:cas\t[1 2]
1\t:invoke\t:read\tnil
1\t:ok\t:read\t1
";

/// Converts events to EDN maps. Each line has a process, a type, a function and a value.
fn maps(events: &str) -> Vec<String> {
    let map = |line: &str| {
        let columns: Vec<&str> = line.trim().splitn(4, [' ', '\t']).collect();
        let [process, kind, f, value] = columns[..] else {
            panic!("`{line}` lacks a column");
        };
        format!("{{:process {process}, :type {kind}, :f {f}, :value {value}}}")
    };
    events.lines().map(map).collect()
}

/// The events of operations that client 0 completes one after the other: function, request and
/// answer.
fn in_turn(operations: &[(&str, &str, &str)]) -> String {
    let events = operations.iter().map(|(f, request, answer)| {
        format!("0\t:invoke\t:{f}\t{request}\n0\t:ok\t:{f}\t{answer}\n")
    });
    events.collect()
}

#[test]
fn every_form_of_jepsens_events_gives_the_same_verdict() {
    let logged = |events: &str, before: &str| {
        let lines = events.lines().map(|line| format!("{before}{line}\n"));
        lines.collect::<String>()
    };
    let stale = STALE_EVENTS.to_string();
    let fresh = stale.replace(":read\t1", ":read\t2");

    for (events, code, part) in [
        (stale, CONTRADICTION, "cas 1 to 2: changed"),
        (fresh, OK, "3 operations on one key"),
    ] {
        let maps = maps(&events);
        let json = maps.iter().map(|map| {
            let names = ["process", "type", "f", "value"].iter();
            let map = names.fold(map.clone(), |map, name| {
                map.replace(&format!(":{name} "), &format!("\"{name}\": "))
            });
            let words = ["invoke", "ok", "write", "cas", "read"].iter();
            let map = words.fold(map, |map, word| {
                map.replace(&format!(":{word}"), &format!("\"{word}\""))
            });
            map.replace("nil", "null").replace("1 2", "1, 2")
        });

        let forms = [
            events.clone(),
            events.replace('\t', "  "),
            logged(&events, "INFO  jepsen.util - "),
            logged(&events, "[main] INFO [jepsen.util] "),
            logged(
                &events,
                "INFO [2026-01-01 12:00:00,000] jepsen worker 0 - jepsen.print ",
            ),
            logged(
                &events,
                "2026-01-01 12:00:00,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: ",
            ),
            maps.join("\n"),
            format!("A title\n{}", maps.join("\n")),
            maps.join("\n").replace('{', "#jepsen.history.Op{"),
            format!("[{}]", maps.join(" ")),
            format!(
                "; a comment\n({}\n)",
                maps.join("\n ; another\n ").replace(", ", ",\n  ")
            ),
            format!("[{}]", json.collect::<Vec<_>>().join(",\n")),
        ];

        for form in forms {
            check(form, code, &[part]);
        }
    }
}

#[test]
fn what_is_left_out_of_a_log_is_named() {
    let log = "INFO  jepsen.core - Running test:
{:name \"small\"
 :concurrency 2}
INFO  jepsen.util - 0\t:invoke\t:write\t1
INFO  jepsen.util - :nemesis\t:info\t:start\t[:isolated {\"n1\" #{\"n2\"}} #<Object>]
INFO  jepsen.util - 0\t:info\t:write\t1\tindeterminate: can't read \"{
\tat jepsen.util$timeout.invoke(util.clj:1)
INFO  jepsen.util - 1\t:invoke\t:write\t2
INFO  jepsen.util - 1\t:fail\t:write\t2\t[:refused No leader]
INFO  jepsen.util - 1\t:invoke\t:read\tnil
INFO  jepsen.util - 1\t:ok\t:read\t1
INFO  jepsen.util - retrying

1\t:ok\t:read\t1
";
    let notes = "2 operations on one key.
Failed, so it had no effect: line 8.
No reply, so it may take effect later or never: line 4.
Skipped, from the nemesis: line 5.
Skipped, not an operation: lines 1-3, 7, 12, 14.
";
    check(log, OK, &[notes]);
    check(
        log.replace(":read\t1", ":read\t2"),
        CONTRADICTION,
        &["get: 2"],
    );
    check(
        log.repeat(2),
        UNREADABLE,
        &["line 15: a second test begins"],
    );
    let noisy = STALE_EVENTS.replace('\n', "\nnoise\0\n");
    check(noisy, CONTRADICTION, &["lines 2, 4, 6, 8, 10 and 1 more."]);
}

#[test]
fn only_the_nemesis_is_no_client() {
    let events = r#":a :invoke :write 1
        :nemesis :info :start {"n1" #{"n2" "n3"}, 1 #inst "2026-01-01", :by [1N 0.5M 1/2]}
        :a :ok :write 1
        :admin :info :join nil
        :b :invoke :read nil
        :b :ok :read 2"#;
    let notes = [
        "from the nemesis: line 2.",
        "without a pending request: line 4.",
    ];
    check(maps(events).join("\n"), CONTRADICTION, &notes);
}

#[test]
fn values_may_name_their_keys() {
    let writes = [("write", "[7 1]", "[7 1]"), ("write", "[8 2]", "[8 2]")];
    let then = |last| in_turn(&[writes[0], writes[1], last]);
    let note = "read as [key value], like this one: line 5.";

    check(then(("read", "[7 nil]", "[7 1]")), OK, &["on 2 keys", note]);
    check(
        then(("read", "[7 nil]", "[7 2]")),
        CONTRADICTION,
        &["for key 7"],
    );
    check(then(("cas", "[7 [1 3]]", "[7 [1 3]]")), OK, &["on 2 keys"]);
    check(
        then(("read", "[7 nil]", "[8 2]")),
        UNREADABLE,
        &["line 6: the reply [8 2] does not match"],
    );
    check(
        then(("read", "[7 nil]", "1")),
        UNREADABLE,
        &["line 6: other values are [key value]"],
    );

    // One register that holds pairs.
    check(then(("read", "nil", "(8 2)")), OK, &["on one key"]);
    check(then(("read", "nil", "[7 1]")), CONTRADICTION, &[]);
    check(then(("cas", "[[8 2] [9 9]]", "nil")), OK, &["on one key"]);
}

#[test]
fn values_of_different_types_differ() {
    for (written, found, code) in [
        ("1", "\"1\"", CONTRADICTION),
        (":a", "\":a\"", CONTRADICTION),
        ("\"\"", "nil", CONTRADICTION),
        ("1", "1N", OK),
        ("#{1 2}", "#{2 1}", OK),
        ("nil", "nil", OK),
    ] {
        check(
            in_turn(&[("write", written, written), ("read", "nil", found)]),
            code,
            &[],
        );
    }
}

#[test]
fn an_empty_text_is_an_absent_key_for_porcupine() {
    let maps = r#"{:process 0, :type :invoke, :f :append, :key "k", :value "a"}
{:process 0, :type :ok, :f :append, :key "k", :value "a"}
{:process 1, :type :invoke, :f :get, :key "k", :value nil}
{:process 1, :type :ok, :f :get, :key "k", :value ""}
"#;
    check(maps, CONTRADICTION, &[r#"for key "k""#, "get: nothing"]);
    check(maps.replace(r#":value """#, r#":value "a""#), OK, &[]);
    check(maps.replace(r#":value "a""#, r#":value """#), OK, &[]);
}

#[test]
fn the_meaning_of_a_failed_cas_is_an_option() {
    let events = in_turn(&[("write", "1", "1"), ("cas", "[1 2]", "[1 2]")]);
    let events = events.replace(":ok\t:cas", ":fail\t:cas");
    let porcupine = ["--failed-cas", "mismatch"];

    check(
        &events,
        OK,
        &["With `--failed-cas mismatch`, it is not linearizable"],
    );
    let parts = [
        "lines 3, 4  client 0  cas 1 to 2: not changed",
        "With `--failed-cas no-effect`, it is linearizable",
    ];
    check_with(&porcupine, &events, CONTRADICTION, &parts);

    let in_map = maps(&events)
        .join("\n")
        .replace(":fail", ":fail, :error :refused");
    for agreed in [
        events.replace("[1 2]", "[3 2]"),
        events.replace(":fail\t:cas\t[1 2]", ":fail\t:cas\t[1 2]\t:refused"),
        events.replace(":fail\t:cas\t[1 2]", ":fail\t:cas\t:timed-out"),
        in_map,
    ] {
        assert!(!check(&agreed, OK, &[]).contains("With"));
        check_with(&porcupine, &agreed, OK, &[]);
    }

    check_with(
        &porcupine,
        STALE,
        UNREADABLE,
        &["applies only to Jepsen histories"],
    );
}

#[test]
fn what_knossos_assumes_is_an_option() {
    let lost = in_turn(&[("write", "1", "1"), ("read", "nil", "nil")]);
    check(
        &lost,
        CONTRADICTION,
        &["With `--nil-read any`, it is linearizable"],
    );
    check_with(&["--nil-read", "any"], &lost, OK, &[]);

    let zero = in_turn(&[("read", "[7 nil]", "[7 0]"), ("read", "[8 nil]", "[8 0]")]);
    check(
        &zero,
        CONTRADICTION,
        &["With `--initial 0`, it is linearizable"],
    );
    check_with(&["--initial", "0"], &zero, OK, &["2 operations on 2 keys"]);
    check_with(&["--initial", "-1"], &zero, CONTRADICTION, &[]);
    check_with(
        &["--initial", "0 1"],
        &zero,
        UNREADABLE,
        &["more than one value"],
    );

    let both = in_turn(&[("read", "nil", "nil"), ("read", "nil", "0")]);
    check(
        &both,
        CONTRADICTION,
        &["With `--nil-read any --initial 0`, it is linearizable"],
    );
    check_with(
        &["--initial", "0"],
        &both,
        CONTRADICTION,
        &["--initial  ", "put 0: done"],
    );

    assert!(!check(STALE_EVENTS, CONTRADICTION, &[]).contains("With"));
}

#[test]
fn a_history_in_which_everything_failed_is_linearizable() {
    let failed = STALE_EVENTS.replace(":ok", ":fail");
    check(failed, OK, &["0 operations", "no effect: lines 1, 3, 5."]);
}

#[test]
fn tests_of_other_data_types_get_no_verdict() {
    let cases: [(&[_], _); 7] = [
        (
            &[("txn", "[[:r 1 nil]]", "[[:r 1 2]]")],
            "line 1: transactions can't be checked",
        ),
        (
            &[("acquire", "nil", "nil")],
            "line 1: unknown operation `acquire`",
        ),
        (
            &[("add", "1", "1"), ("read", "nil", "#{1}")],
            "line 4: add works only on integers",
        ),
        (
            &[("append", "1", "1"), ("read", "nil", "[1]")],
            "line 1: append works only on strings",
        ),
        (
            &[("read", "{:key 1}", "{:key 1 :value 2}")],
            "line 2: the reply",
        ),
        (
            &[("write", "[nil 3]", "[1 3]")],
            "line 2: the reply [1 3] does not match",
        ),
        (
            &[("cas", "[nil 3]", "false")],
            "line 2: the reply false does not match",
        ),
    ];

    for (operations, reason) in cases {
        check(in_turn(operations), UNREADABLE, &[reason]);
    }
    check(in_turn(&[("add", "2", "2"), ("read", "nil", "2")]), OK, &[]);
}

#[test]
fn a_damaged_event_is_refused() {
    for (last, reason) in [
        ("1\t:o", "line 6: an event has a process, a type"),
        ("1\t:okay\t:read\t1", "line 6: `okay` is not an event type"),
        ("1\t:ok\t:read\t1,5", "line 6: `1,5` is not one value"),
        (
            "1\t:ok\t:write\t1",
            "reply to write, but invoked read in line 5",
        ),
        (
            "2\t:ok\t:read\t1",
            "line 6: client 2 gets a reply, but has no pending request",
        ),
        (
            "1\t:invoke\t:read\tnil",
            "client 1 has no reply to its request in line 5",
        ),
    ] {
        check(
            STALE_EVENTS.replace("1\t:ok\t:read\t1", last),
            UNREADABLE,
            &[reason],
        );
    }

    let first = "{:index 5, :process 1, :type :invoke, :f :read}";
    for (second, reason) in [
        (
            "{:process 1, :type :ok",
            "line 2, column 1: a value, a closing bracket",
        ),
        (
            "{:process 1, :type :ok]",
            "line 2, column 23: `]` has no matching opening bracket",
        ),
        (
            ":process 1, :type :ok, :f :read}",
            "line 2: an event must be a map",
        ),
        ("{:type :ok, :f :read}", "line 2: `process` is missing"),
        (
            "{:process 1, :type :ok, :f :read, :key 2}",
            "line 2: the key differs",
        ),
        (
            "{:index 4, :process 1, :type :ok, :f :read}",
            "line 2: its index is lower",
        ),
    ] {
        check(format!("{first}\n{second}"), UNREADABLE, &[reason]);
    }

    check(
        ":nemesis\t:info\t:start\tnil",
        UNREADABLE,
        &["no client operations"],
    );
}

#[test]
fn a_deeply_nested_value_is_refused() {
    let deep = format!("{}{}", "[".repeat(50_000), "]".repeat(50_000));
    let events = in_turn(&[("write", &format!("#{{{deep} [{deep}]}}"), "nil")]);
    for form in [maps(&events).join("\n"), events] {
        check(
            form,
            UNREADABLE,
            &["line 1", "nested more than 128 levels deep"],
        );
    }
}

#[test]
fn wrong_input_gets_a_reason_and_an_example() {
    let line = r#"{"client": 1, "op": "put", "value": 1, "start": 0, "end": 10}"#;
    check(line, OK, &["One order explains"]);

    let cases = [
        ("", "it contains no operations; write one per line, like {"),
        ("a,b,c\n1,2,3", "it contains no operation"),
        (
            &line.replace("put", "pt"),
            "line 1: unknown operation `pt`; use get, put",
        ),
        (
            &line.replace("value", "vaule"),
            "line 1: it has `vaule` but no `value`",
        ),
        (&line.replace("value", "key"), "line 1: put needs a value"),
        (
            &line.replace("10}", "-1}"),
            "line 1: it ends at -1, before it starts at 0",
        ),
        (&line.replace("put", "get"), "line 1: get needs a `result`"),
        (
            &line.replace("put", "cas"),
            "line 1: cas needs the old and the new value, like [1, 2]",
        ),
        (
            &format!("{line}\n{}", line.replace(", \"start", " \"start")),
            "line 2, column 39: expected `,` or `}`",
        ),
    ];

    for (text, reason) in cases {
        check(text, UNREADABLE, &[reason]);
    }
}

#[test]
fn there_is_no_verdict_if_it_depends_on_a_field_that_may_be_misnamed() {
    let events = maps(STALE_EVENTS).join("\n");
    let fresh = STALE.replace(r#""result": "a""#, r#""result": "c""#);
    let delete = |more: &str| format!(r#"{{"op": "del", "start": 0, "end": 1, {more}}}"#);

    for (text, reason) in [
        (
            STALE.replace("end", "finish"),
            "line 2: it has `finish` but no `end`",
        ),
        (
            STALE.replace(r#""end": 20"#, r#""took": 9"#),
            "line 4: it has `took` but no `end`",
        ),
        (
            STALE.replace(r#""end": 20"#, r#""took": "9ms""#),
            "line 4: it has `took`",
        ),
        (
            STALE.replace(r#", "end": 30"#, ""),
            "line 5: it has a `result` but no `end`",
        ),
        (
            fresh
                .replace(r#""result": "c""#, r#""result": "b""#)
                .replace("key", "k"),
            "it has `k` but no `key`",
        ),
        (
            delete(r#""existed": true"#),
            "it has `existed` but no `result`",
        ),
        (delete(r#""result": 1"#), "true or false for delete"),
        (
            events.replace(":read, :value 1", ":read, :val 2"),
            "line 6: it has `val` but no `value`",
        ),
    ] {
        check(text, UNREADABLE, &[reason]);
    }

    check(
        fresh.replace("end", "finish"),
        OK,
        &["Ignored the field `finish`"],
    );

    let numbered = STALE
        .replace(r#", "end": 20"#, "")
        .replace('{', r#"{"id": 12, "#);
    check(numbered, OK, &["No reply"]);
    check(
        events.replace('{', "{:node 1, :time 5, "),
        CONTRADICTION,
        &["field `node`: lines 1-6"],
    );
}

#[test]
fn only_a_bad_verdict_stands_if_the_other_reading_is_invalid() {
    // If `name` is the key, the answer does not fit its request.
    let history = "{:process 0, :type :invoke, :f :write, :value 1, :name 7}
        {:process 0, :type :ok, :f :write, :value 1, :name 8}
        {:process 0, :type :invoke, :f :read, :value nil}
        {:process 0, :type :ok, :f :read, :value ?}";
    let doubt = "line 1: it has `name` but no `key`";
    check(history.replace('?', "1"), UNREADABLE, &[doubt]);
    check(history.replace('?', "2"), CONTRADICTION, &["field `name`"]);
}

#[test]
fn times_may_be_dates_of_one_form() {
    let with = |start: &str| {
        format!(
            r#"{{"op": "SET", "value": 1, "start": "2026-01-31T12:00:00Z", "end": "2026-01-31T12:00:00.5Z"}}
        {{"op": "get", "result": null, "start": {start}, "end": "2026-02-01 00:00:00Z"}}"#
        )
    };

    check(with(r#""2026-01-31T13:00:00.4+01:00""#), OK, &[]);
    check(with(r#""2026-01-31T11:00:00,6-0100""#), CONTRADICTION, &[]);

    let later = with(r#""2026-01-31T12:00:00.500000001Z""#);
    check(later.replace('Z', ""), CONTRADICTION, &[]);
    check(
        later.replace("1Z", "1"),
        UNREADABLE,
        &["line 2", "use one format for all timestamps"],
    );
    check(with("5"), UNREADABLE, &["line 2: 5 is a number"]);
    check(with(r#""01/02/2026""#), UNREADABLE, &["is not a timestamp"]);
}
