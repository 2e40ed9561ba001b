//! Explanations of contradictions: the fewest operations, and a sentence.

use super::{
    GIVEN_UP, Operation, OperationResult, Script, add, by_path, delete, found, get, integer, put,
    read, redis, replied, written,
};
use flotilla_sim::ReadPath;

fn why(script: &mut Script, operation: Operation, result: OperationResult) -> String {
    let seen = script.run(operation, result);
    seen.expect("it contradicts").why
}

#[test]
fn an_explanation_lists_the_possible_values() {
    let mut script = Script::default();
    assert_eq!(
        why(&mut script, get("k"), found("c")),
        "In every order that explains the other answers, k then contains nothing, but c1 got the answer: found c."
    );

    let mut script = Script::default();
    script.begin("add", add("n", 1));
    let seen = why(&mut script, get("n"), found("5"));
    assert!(seen.contains("n then contains 1 or nothing,"), "{seen}");

    // The contradiction does not need the answer `a`.
    let mut script = Script::default();
    script.begin("stuck", put("k", "z"));
    assert_eq!(script.run(put("k", "a"), written(1)), None);
    assert_eq!(script.run(get("k"), found("a")), None);
    let seen = why(&mut script, get("k"), found("c"));
    assert!(
        seen.contains("k then contains a or nothing or z,"),
        "{seen}"
    );
}

#[test]
fn an_explanation_quotes_the_ends_of_a_long_value() {
    let long = format!("<{}>", "x".repeat(4000));
    let seen = why(&mut Script::default(), get("k"), found(&long));
    let x = "x".repeat(23);
    assert!(
        seen.ends_with(&format!("found <{x}…{x}> (4002 bytes).")),
        "{seen}"
    );
}

/// The value fits, but the log index in the answer is impossible.
#[test]
fn an_explanation_names_a_contradicting_index() {
    let of_index = |client: &str, answer: &str, index: u64| {
        format!(
            "{client} got the answer: {answer}. It took effect at log index {index}. But in every order that \
             explains the other answers, an operation that must come before it takes effect later."
        )
    };

    let mut script = Script::default();
    assert_eq!(script.run(put("k", "c"), written(6)), None);
    assert_eq!(
        why(&mut script, put("k", "d"), written(3)),
        of_index("c1", "OK", 3)
    );

    let mut script = Script::default();
    assert_eq!(script.run(put("k", "b"), written(12)), None);
    let by_lease = by_path("GET k", ReadPath::Lease);
    assert_eq!(
        why(&mut script, by_lease, read(Some("b"), 11)),
        of_index("c1", "found b", 11)
    );
}

#[test]
fn an_explanation_omits_unknown_values() {
    let mut script = Script::default();
    assert_eq!(script.run(put("m", "1"), written(1)), None);
    why(&mut script, get("k"), found("unwritten"));
    let both = redis("MGET k m");
    let answer = replied("*2 $8 whatever $1 2", 0);

    assert_eq!(
        why(&mut script, both, answer),
        "In every order that respects the times of the operations, one of them gets another answer. \
         The last answer went to c1: found whatever, 2."
    );
}

/// Three writes can't be deleted four times, and fewer than four answers would not show it.
#[test]
fn a_contradiction_names_only_needed_answers() {
    let mut script = Script::default();
    for name in ["one", "two", "three"] {
        script.begin(name, put("k", name));
    }
    let deleted = || integer(1, 0);
    for _ in 0..3 {
        assert_eq!(script.run(delete("k"), deleted()), None);
        assert_eq!(script.run(get("k"), found("")), None);
    }
    let seen = script.run(delete("k"), deleted());
    let seen = seen.expect("nothing is left");
    let asked: Vec<&Operation> = seen.calls.iter().map(|call| &*call.operation).collect();
    assert_eq!(asked, [&delete("k"); 4]);
}

/// The write belongs to the explanation even after it was folded.
#[test]
fn a_contradiction_names_the_unanswered_write_of_a_value() {
    let mut script = Script::default();
    assert_eq!(script.run(put("k", "a"), GIVEN_UP), None);
    assert_eq!(script.run(get("k"), found("a")), None);
    let seen = script.run(get("k"), found("b"));
    assert_eq!(
        seen.expect("no client wrote b").to_string(),
        "c1 SET k a (0.001000 s, without an answer); \
         c1 GET k through the log (0.005000 s to 0.006000 s): found b"
    );
}
