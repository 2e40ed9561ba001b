//! The states that each answer allows, at the limits.

use super::{
    Answer, Bytes, GIVEN_UP, Operation, OperationResult, Refusal, Script, add, applied, batch,
    bulk, by_path, delete, done, error, found, get, integer, list, put, redis, replied, swap,
    written,
};
use crate::OperationStatus;
use crate::linearizability::call::{Call, EventTime, Footprint, Outcome};
use flotilla_replica::ClientId;
use flotilla_sim::ReadPath;
use flotilla_types::Instant;

fn not_swapped(current: Option<u64>) -> OperationResult {
    applied(Answer::NotSwapped { current })
}

fn get_many(keys: &[&str]) -> Operation {
    redis(&format!("MGET {}", keys.join(" ")))
}

fn found_many(values: &[&str]) -> OperationResult {
    let item = |value: &&str| format!(" {}", bulk(Some(*value).filter(|value| !value.is_empty())));
    let items = String::from_iter(values.iter().map(item));
    replied(&format!("*{}{items}", values.len()), 0)
}

/// Causes a contradiction, after which the key and its group are unknown.
fn make_unknown(script: &mut Script, key: &str) {
    let seen = script.run(get(key), found("unwritten"));
    assert!(seen.is_some(), "no client wrote it");
}

#[test]
fn an_overflow_must_match_the_present_number() {
    let max = i64::MAX;
    let refused = || error("ERR increment or decrement would overflow");
    for (present, by, is_explained) in [
        (max, 1, true),
        (i64::MIN, -1, true),
        (max - 1, 2, true),
        (max - 1, 1, false),
        (7, 1, false),
    ] {
        let mut script = Script::default();
        assert_eq!(script.run(put("n", &present.to_string()), written(1)), None);
        let seen = script.run(add("n", by), refused());
        assert_eq!(
            seen.is_none(),
            is_explained,
            "{present} plus {by}: {seen:?}"
        );
        if is_explained {
            let same = script.run(get("n"), found(&present.to_string()));
            assert_eq!(same, None, "it stays what it is");
        }
    }

    // An unknown value may be that number.
    let mut script = Script::default();
    make_unknown(&mut script, "n");
    assert_eq!(script.run(add("n", 1), refused()), None);
}

/// The value is unknown, but both writes of the batch took effect together.
#[test]
fn an_unknown_value_can_be_incremented() {
    let mut script = Script::default();
    assert_eq!(script.run(put("m", "0"), written(1)), None);
    make_unknown(&mut script, "n");
    let exists = script.run(redis("EXISTS n"), integer(1, 0));
    assert_eq!(exists, None, "it may be there");
    let both = batch(vec![add("n", 1), put("m", "1")]);
    assert_eq!(script.run(both, GIVEN_UP), None);
    assert_eq!(script.run(get("m"), found("0")), None);
    assert_eq!(script.run(get("m"), found("1")), None);
    assert!(script.run(get("m"), found("2")).is_some());
}

#[test]
fn compare_and_set_fails_on_an_absent_key_only_if_it_expects_a_version() {
    let absent = |expected, is_there: bool| {
        let mut script = Script::default();
        if is_there {
            assert_eq!(script.run(put("k", "a"), written(3)), None);
        }
        let operation = swap("k", expected, "b");
        script.run(operation, not_swapped(None)).is_none()
    };

    assert!(absent(Some(3), false));
    assert!(!absent(None, false), "it would have been written");
    assert!(!absent(Some(2), true), "there is something");
}

#[test]
fn compare_and_set_fails_only_on_another_version() {
    let fails = |expected, current| {
        let mut script = Script::default();
        assert_eq!(script.run(put("k", "a"), written(3)), None);
        let operation = swap("k", expected, "b");
        script.run(operation, not_swapped(Some(current))).is_none()
    };
    assert!(fails(Some(2), 3) && fails(None, 3));
    assert!(!fails(Some(3), 3), "it would have been written");
    assert!(!fails(Some(2), 4), "it has another version");
}

/// After one key of the batch is overwritten, the version of the other one is still known.
#[test]
fn the_version_of_an_unanswered_batch_stays_known() {
    for version in [5, 7] {
        let mut script = Script::default();
        script.begin("batch", batch(vec![put("a", "1"), put("b", "1")]));
        let seen = not_swapped(Some(5));
        assert_eq!(script.run(swap("a", Some(2), "x"), seen), None);
        assert_eq!(script.run(put("a", "9"), written(8)), None);
        let seen = not_swapped(Some(version));
        let seen = script.run(swap("b", Some(2), "x"), seen);
        assert_eq!(seen.is_none(), version == 5, "{seen:?}");
    }
}

#[test]
fn an_unanswered_batch_may_precede_a_write_that_breaks_its_condition() {
    let mut script = Script::default();
    assert_eq!(script.run(put("a", "1"), written(1)), None);
    let key = "a".into();
    let version = Some(1);
    let expect = Operation::Expect { key, version };
    script.begin("batch", batch(vec![expect, put("b", "1")]));
    assert_eq!(script.run(put("a", "2"), written(3)), None);
    assert_eq!(script.run(get("b"), found("1")), None);
}

#[test]
fn batches_and_reads_of_many_keys_need_one_answer_each() {
    for answers in 0..4 {
        let mut script = Script::default();
        let both = batch(vec![put("a", "1"), put("b", "1")]);
        let seen = script.run(both, done(1, answers));
        assert_eq!(seen.is_none(), answers == 2, "{answers}: {seen:?}");
        let mut script = Script::default();
        let values = vec![""; answers];
        let seen = script.run(get_many(&["a", "b"]), found_many(&values));
        assert_eq!(seen.is_none(), answers == 2, "{answers}: {seen:?}");
    }
}

/// Lists three keys from a given one on.
#[test]
fn a_page_reveals_all_keys_from_its_start_to_its_end() {
    let page = |after: Option<&str>, keys: &[&str], more| {
        let mut script = Script::default();
        for (version, key) in [(1, "n1"), (2, "n2"), (3, "n3")] {
            assert_eq!(script.run(put(key, "x"), written(version)), None);
        }
        let asked = Operation::List {
            prefix: "n".into(),
            after: after.map(Into::into),
            limit: 2,
            node: None,
            path: ReadPath::Log,
        };
        let keys = keys
            .iter()
            .map(|key| Bytes::copy_from_slice(key.as_bytes()));
        let answer = OperationResult::Listed {
            keys: keys.collect(),
            more,
            index: 0,
        };
        script.run(asked, answer).is_none()
    };

    assert!(page(None, &["n1", "n2", "n3"], false));
    assert!(!page(None, &["n1", "n2"], false), "one is missing");
    assert!(page(None, &["n1", "n2"], true));
    assert!(!page(None, &["n1", "n3"], true), "one is left out");
    assert!(page(Some("n1"), &["n2", "n3"], false));
    assert!(page(Some("n1"), &["n2"], true));
    assert!(page(Some("n3"), &[], false));
    assert!(!page(Some("n1"), &["n3"], false), "one is left out");
    assert!(
        !page(Some("n1"), &["n1", "n2", "n3"], false),
        "one too early"
    );
    assert!(!page(Some("n0"), &["n2", "n3"], false), "one is left out");
}

#[test]
fn a_page_contains_only_keys_with_its_prefix() {
    for (answer, is_explained) in [(vec!["n1"], true), (vec!["m1", "n1"], false)] {
        let mut script = Script::default();
        let both = batch(vec![put("m1", "x"), put("n1", "x")]);
        assert_eq!(script.run(both, done(1, 2)), None);
        let seen = script.run(list("n"), super::listed(&answer));
        assert_eq!(seen.is_none(), is_explained, "{answer:?}: {seen:?}");
    }
}

#[test]
fn after_a_contradiction_the_first_answer_sets_the_value() {
    let mut script = Script::default();
    assert_eq!(script.run(put("k", "a"), written(1)), None);
    make_unknown(&mut script, "k");
    assert_eq!(script.run(get("k"), found("whatever")), None);
    assert_eq!(script.run(get("k"), found("whatever")), None);
    assert!(script.run(get("k"), found("a")).is_some());
    assert_eq!(script.run(get("k"), found("")), None);
    assert!(script.run(get("k"), found("a")).is_some());
}

/// The read joins the groups of both keys.
#[test]
fn an_unknown_key_stays_unknown_when_groups_are_joined() {
    for lost in ["k", "m"] {
        for (k, m) in [("1", "1"), ("", "1")] {
            let mut script = Script::default();
            assert_eq!(script.run(put("k", "1"), written(1)), None);
            assert_eq!(script.run(put("m", "1"), written(2)), None);
            make_unknown(&mut script, lost);
            let values = if lost == "k" { [k, m] } else { [m, k] };
            let seen = script.run(get_many(&["k", "m"]), found_many(&values));
            assert_eq!(seen, None, "{values:?}");
        }
    }
}

#[test]
fn stale_reads_are_not_checked() {
    let mut script = Script::default();
    assert_eq!(script.run(put("k", "a"), written(1)), None);
    assert_eq!(script.run(put("k", "b"), written(2)), None);
    let stale = by_path("GET k", ReadPath::Stale);
    let checked = script.history.checked();
    assert_eq!(script.run(stale, found("a")), None);
    assert_eq!(script.history.checked(), checked);
    assert_eq!(last_status(&script), OperationStatus::MaybeStale);
}

fn last_status(script: &Script) -> OperationStatus {
    let mut all = script.history.record().iter();
    all.next_back().expect("just asked").status
}

/// Reads have no effect, and the client knows that a refused write had none.
#[test]
fn abandoned_reads_and_refused_writes_are_not_applied() {
    let mut script = Script::default();
    assert_eq!(script.run(get("k"), GIVEN_UP), None);
    assert_eq!(last_status(&script), OperationStatus::NotApplied);
    let reads = || batch(vec![get("k"), get("m")]);
    assert_eq!(script.run(reads(), GIVEN_UP), None);
    assert_eq!(last_status(&script), OperationStatus::NotApplied);
    let mixed = batch(vec![get("k"), put("m", "1")]);
    assert_eq!(script.run(mixed, GIVEN_UP), None);
    assert_eq!(last_status(&script), OperationStatus::OutcomeUnknown);
    let not_applied = OperationResult::GivenUp {
        may_have_been_applied: false,
    };
    assert_eq!(script.run(delete("k"), not_applied), None);
    assert_eq!(last_status(&script), OperationStatus::NotApplied);
}

#[test]
fn a_withdrawn_write_is_not_applied() {
    let mut script = Script::default();
    for write in [put("k", "1"), batch(vec![put("k", "2"), put("m", "2")])] {
        assert_eq!(script.run(write, replied("+PONG", 1)), None);
        assert_eq!(last_status(&script), OperationStatus::NotApplied);
    }
    assert!(script.run(get("k"), found("1")).is_some());
}

/// An answer depended on the write before it turned out to have no effect.
#[test]
fn a_call_without_effect_loses_its_linearization_point() {
    let mut script = Script::default();
    script.begin("write", put("k", "a"));
    assert_eq!(script.run(get("k"), found("a")), None);
    let first = |script: &Script| {
        let record = script.history.record();
        let first = record.iter().next().expect("the write");
        (first.status, first.point.is_some())
    };
    assert_eq!(first(&script), (OperationStatus::Open, true));
    let refused = OperationResult::Refused(Refusal::KeyEmpty);
    assert!(script.end("write", refused).is_some(), "no client wrote a");
    assert_eq!(first(&script), (OperationStatus::NotApplied, false));
}

#[test]
fn versions_order_batches() {
    for (seen, is_explained) in [("a", true), ("b", false)] {
        let mut script = Script::default();
        script.begin("a", batch(vec![put("k", "a"), put("m", "a")]));
        script.begin("b", batch(vec![put("k", "b"), put("m", "b")]));
        assert_eq!(script.end("a", done(5, 2)), None);
        assert_eq!(script.end("b", done(4, 2)), None);
        let seen = script.run(get("k"), found(seen));
        assert_eq!(seen.is_none(), is_explained, "{seen:?}");
    }
}

fn keys_of<'a>(footprint: &'a Footprint<'_>) -> Vec<&'a str> {
    footprint.keys.to_vec()
}

/// A history of real servers doesn't say at which index a command was applied.
#[test]
fn replies_without_an_index_are_checked_by_their_values() {
    let mut script = Script::default();
    assert_eq!(script.run(put("k", "1"), written(0)), None);
    assert_eq!(script.run(add("k", 1), integer(2, 0)), None);
    assert_eq!(script.run(put("k", "5"), written(0)), None);
    assert_eq!(script.run(redis("SET k 6 NX"), found("")), None);
    assert_eq!(script.run(add("k", 1), integer(6, 0)), None);
    assert!(script.run(add("k", 1), integer(6, 0)).is_some());
}

#[test]
fn footprints_separate_observed_and_changed_keys() {
    let all = batch(vec![put("a", "1"), get("b"), add("c", 1), list("d")]);
    let observed = Footprint::observed(&all);
    assert_eq!(keys_of(&observed), ["b", "c"]);
    assert_eq!(observed.prefixes.to_vec(), ["d"]);

    let changed = Footprint::changed(&all);
    assert_eq!(keys_of(&changed), ["a", "c"]);
    assert!(changed.prefixes.is_empty());
    assert_eq!(keys_of(&Footprint::of(&all)), ["a", "b", "c"]);

    let call = |operation: Operation| Call {
        client: ClientId(1),
        operation: operation.into(),
        began: EventTime {
            number: 1,
            time: Instant(1),
        },
        outcome: Outcome::Open,
    };
    assert!(call(all.clone()).writes() && call(delete("a")).writes());
    assert!(!call(batch(vec![get("a"), list("b")])).writes());
}

#[test]
fn footprints_meet_in_a_common_key() {
    let meets = |one: &Operation, other: &Operation| {
        let one = Footprint::of(one);
        let other = Footprint::of(other);
        assert_eq!(one.meets(&other), other.meets(&one));
        one.meets(&other)
    };
    assert!(meets(&get("n1"), &put("n1", "x")));
    assert!(!meets(&get("n1"), &put("n2", "x")));
    assert!(meets(&get("n1"), &list("n")) && meets(&get("n"), &list("n")));
    assert!(!meets(&get("n"), &list("n1")));
    assert!(meets(&list("n"), &list("n1")) && meets(&list("n"), &list("n")));
    assert!(!meets(&list("n1"), &list("n2")));
    assert!(meets(&list("n"), &batch(vec![get("m"), get("n1")])));
}
