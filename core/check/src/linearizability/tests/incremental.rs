//! The incremental check: grouping, folding, and giving up.

use super::Sent;
use super::{
    ClientId, Environment, GIVEN_UP, Instant, Script, add, batch, by_path, delete, done, found,
    get, integer, list, listed, put, read, redis, replied, written,
};
use crate::OperationStatus;
use flotilla_cache::{Apply, Sequence, SessionId};
use flotilla_sim::{Answered, ReadPath};
use flotilla_types::Index;
use std::sync::Arc;

fn names(letter: char, count: usize) -> Vec<&'static str> {
    let name = |n| &*format!("{letter}{n}").leak();
    (0..count).map(name).collect()
}

#[test]
fn a_new_cluster_starts_empty() {
    let mut script = Script::default();
    assert_eq!(script.run(put("k", "a"), written(9)), None);
    script.begin("early", put("k", "b"));
    script.history = script.history.restart();
    assert_eq!(script.run(get("k"), found("")), None);
    assert_eq!(script.run(put("m", "a"), written(1)), None);
    // The open request may have reached the new cluster.
    assert_eq!(script.run(get("k"), found("b")), None);
    assert!(script.run(get("k"), found("a")).is_some());
}

/// A list of `n` also covers `n1`, whichever comes first.
#[test]
fn nested_listings_share_a_group() {
    for (first, second) in [("n1", "n"), ("n", "n1")] {
        let mut script = Script::default();
        assert_eq!(script.run(list(first), listed(&[])), None);
        assert_eq!(script.run(list(second), listed(&[])), None);
        assert_eq!(script.run(put("n12", "x"), written(1)), None);
        assert_eq!(script.run(list("n1"), listed(&["n12"])), None);
        assert_eq!(script.run(list("n"), listed(&["n12"])), None);
        assert!(script.run(list("n1"), listed(&[])).is_some());
    }
}

/// One client invokes several operations at the same time, and the answers come in another order.
#[test]
fn an_answer_belongs_to_the_call_with_its_invocation_time() {
    let mut script = Script::default();
    assert_eq!(script.run(put("b", "1"), written(1)), None);
    let client = ClientId(9);
    let early = Instant(5_000);
    let late = Instant(6_000);
    for (began, key) in [(early, "a"), (early, "b"), (late, "b")] {
        script.history.begin(began, client, get(key).into());
    }
    let mut end = |began, key, value| {
        let answered = Answered {
            operation: get(key).into(),
            invoked_at: began,
            answered_at: Instant(7_000),
            result: found(value),
            staleness: None,
        };
        let environment = Environment::default();
        let seen = script.history.end(
            Instant(7_000),
            (client, &Arc::new(answered), Sent::default()),
            environment,
        );
        assert_eq!(seen, None, "{key}");
    };

    end(late, "b", "1");
    end(early, "b", "1");
    end(early, "a", "");

    let statuses = script
        .history
        .record()
        .iter()
        .map(|recorded| recorded.status);
    assert!(statuses.eq([OperationStatus::Explained; 4]));
}

/// Unanswered batches write two keys each. Then one key of each is overwritten; the other one shows
/// whether the batch took effect, but no client has read it yet.
fn overwritten(batches: usize) -> Script {
    let mut script = Script::default();
    let seen = names('s', batches);
    let unseen = names('u', batches);
    for (seen, unseen) in seen.iter().zip(&unseen) {
        let both = batch(vec![put(seen, "1"), put(unseen, "1")]);
        assert_eq!(script.run(both, GIVEN_UP), None);
    }
    let all = batch(seen.iter().map(|key| put(key, "2")).collect());
    assert_eq!(script.run(all, done(50, batches)), None);
    script
}

#[test]
fn at_most_64_linearizations_are_remembered() {
    let mut script = overwritten(6);
    assert_eq!(script.history.undecided(), 0, "two to the power of six");
    // Each combination is still possible.
    for (n, value) in [(0, "1"), (1, ""), (2, "1"), (3, "")] {
        let unseen = format!("u{n}");
        assert_eq!(script.run(get(&unseen), found(value)), None);
        let again = if value.is_empty() { "2" } else { "" };
        assert!(script.run(get(&unseen), found(again)).is_some());
        script = overwritten(6);
    }
    assert_eq!(overwritten(7).history.undecided(), 1);
}

/// The number of overwritten writes of unknown outcome does not matter.
#[test]
fn linearizations_without_a_visible_difference_are_merged() {
    let mut script = Script::default();
    for value in ["1", "2", "3", "4", "5", "6"] {
        let both = batch(vec![put("s", value), put("u", value)]);
        assert_eq!(script.run(both, GIVEN_UP), None);
    }
    assert_eq!(script.run(put("s", "seen"), written(50)), None);
    assert_eq!(script.history.undecided(), 0);
    assert_eq!(script.run(get("u"), found("4")), None);
    assert_eq!(script.run(get("s"), found("seen")), None);
    assert_eq!(script.history.undecided(), 0);
}

/// The batch took effect before the write that overwrote half of it, and changed the other half.
#[test]
fn a_linearization_with_a_visible_unanswered_call_is_kept() {
    let mut script = Script::default();
    script.begin("overwrites", put("a", "2"));
    let both = batch(vec![put("a", "1"), put("b", "1")]);
    assert_eq!(script.run(both, GIVEN_UP), None);
    assert_eq!(script.end("overwrites", written(2)), None);
    assert_eq!(script.run(get("b"), found("1")), None);
    assert_eq!(script.run(get("a"), found("2")), None);
}

/// The call may have taken effect before the contradiction, so its answer says nothing.
#[test]
fn after_a_contradiction_answers_to_earlier_calls_are_not_checked() {
    let mut script = Script::default();
    script.begin("early", put("k", "a"));
    assert_eq!(script.run(put("k", "b"), written(5)), None);
    assert!(script.run(get("k"), found("never")).is_some());
    assert_eq!(script.run(get("k"), found("c")), None);
    let checked = script.history.checked();
    assert_eq!(script.end("early", written(3)), None);
    assert_eq!(script.history.checked(), checked);
    let first = script.history.record().iter().next();
    assert_eq!(
        first.expect("it is kept").status,
        OperationStatus::Undecided
    );
    assert_eq!(script.run(get("k"), found("c")), None);
}

#[test]
fn overwritten_writes_of_unknown_outcome_cost_no_search() {
    let mut script = Script::default();
    for _ in 0..24 {
        assert_eq!(script.run(put("k", "lost"), GIVEN_UP), None);
    }
    for version in [50, 51] {
        assert_eq!(script.run(put("k", "seen"), written(version)), None);
    }
    assert_eq!(script.history.undecided(), 0);
    assert_eq!(script.run(get("k"), found("seen")), None);
}

/// One read puts all keys into one group, then each client changes its own key.
#[test]
fn calls_to_other_keys_of_a_group_cost_no_search() {
    let mut script = Script::default();
    let keys = names('k', 16);
    let all = redis(&format!("MGET {}", keys.join(" ")));
    let nothing = replied(&format!("*16{}", " $-1".repeat(16)), 0);
    assert_eq!(script.run(all.clone(), nothing.clone()), None);

    for key in &keys {
        script.begin(key, delete(key));
    }
    for key in &keys {
        assert_eq!(script.end(key, integer(0, 0)), None);
    }

    assert_eq!(script.history.undecided(), 0);
    assert_eq!(script.run(all, nothing), None);
}

/// The versions allow only one order, so the search tries no other.
#[test]
fn any_number_of_writes_with_versions_is_decided() {
    let mut script = Script::default();
    let keys = names('w', 20);
    for name in &keys {
        script.begin(name, put("k", name));
    }
    for (name, version) in keys.iter().zip((1..=20).rev()) {
        assert_eq!(script.end(name, written(version)), None);
    }
    assert_eq!(script.history.undecided(), 0);
    assert_eq!(script.run(get("k"), found("w0")), None);
    assert!(script.run(get("k"), found("w1")).is_some());
}

/// An answer at a log index implies that all lower indexes took effect before.
#[test]
fn a_read_at_an_index_sees_the_writes_up_to_it() {
    let at = |index, value| {
        let mut script = Script::default();
        script.begin("read", by_path("GET n", ReadPath::Lease));
        for (index, value) in [(4, 1), (6, 2)] {
            assert_eq!(script.run(add("n", 1), integer(value, index)), None);
        }
        script.end("read", read(value, index)).is_none()
    };

    assert!(at(3, None) && at(4, Some("1")) && at(5, Some("1")) && at(6, Some("2")));
    assert!(!at(4, None) && !at(3, Some("1")) && !at(6, Some("1")) && !at(5, Some("2")));
}

/// A read outside the log sees an entry with several writes whole, or not at all.
#[test]
fn a_read_at_an_index_follows_all_writes_of_that_entry() {
    let finds = |value| {
        let mut script = Script::default();
        script.history.follow_servers();
        script.begin("read", by_path("GET n", ReadPath::Lease));
        script.begin("first", add("n", 1));
        script.begin("second", add("n", 1));

        // The script gives each call a client of its own.
        let part = flotilla_cache::Operation::from(&add("n", 1));
        let ping = flotilla_cache::Operation::from(&redis("PING"));
        let series = [[part.clone(), ping.clone()], [ping, part]];
        for (client, parts) in (2..).zip(series) {
            let apply = Apply {
                session: SessionId(client.into()),
                sequence: Sequence(1),
                acknowledged: Sequence(1),
                operation: flotilla_cache::Operation::Series(parts.into()),
            };
            script.history.on_sent(ClientId(client), None, &apply);
            script.history.on_applied(Index(4), &apply);
        }

        assert_eq!(script.end("first", integer(1, 4)), None);
        assert_eq!(script.end("second", integer(2, 4)), None);
        script.end("read", read(Some(value), 4)).is_none()
    };
    assert!(finds("2") && !finds("1"));
}
