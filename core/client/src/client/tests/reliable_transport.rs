//! A client whose host has connections. n1 leads.

use super::*;
use flotilla_cache::Sequence;

fn connected() -> Bench {
    let mut bench = Bench::with_session(Config {
        window: 4,
        deadline: Duration::secs(4),
        ..CONFIG
    });
    bench.client.trust_connections();
    bench.client.set_leader(Some(N1));
    bench
}

fn write_of(sent: &Sent) -> &Apply {
    match &sent[0].1.body {
        RequestBody::Command(Command::Apply(apply)) => apply,
        other => panic!("{other:?}"),
    }
}

/// Returns the second copy of the only request.
fn reconnect(bench: &mut Bench) -> Sent {
    bench.advance(|client, now, out| client.on_disconnected(now, N1, out));
    bench.wait()
}

#[test]
fn a_request_is_repeated_only_if_the_leader_or_the_connection_is_lost() {
    let mut bench = connected();
    bench.put("a");
    bench.wait_for(Duration::secs(2));
    assert_eq!(bench.client.attempts(CallId(2)), 1);
    bench.client.set_leader(None);
    assert_eq!(bench.wait().len(), 1);

    let mut bench = connected();
    bench.put("a");
    assert_eq!(reconnect(&mut bench).len(), 1);
}

#[test]
fn a_write_has_failed_for_certain_only_if_each_copy_was_turned_away() {
    for may_have_been_applied in [false, true] {
        let mut bench = connected();
        let mut sent = bench.put("a");
        if may_have_been_applied {
            sent = reconnect(&mut bench);
        }
        while let Some(copy) = sent.pop() {
            bench.answer(&copy, Outcome::NotLeader { leader: None });
            sent = bench.wait();
        }
        bench.wait_for(Duration::secs(1));
        let error = CallError::DeadlineExceeded {
            may_have_been_applied,
        };
        assert_eq!(bench.results(), [(2, Err(error))]);
    }
}

#[test]
fn a_write_that_a_full_session_turns_away_is_retried_only_with_time_to_spare() {
    let full = Answer::Refused(Refusal::AnswersTooLarge { bytes: 9, limit: 5 });
    let not_applied = Err(CallError::DeadlineExceeded {
        may_have_been_applied: false,
    });
    for (delay, has_other_copy, results) in [
        (500, false, vec![]),
        (2_000, false, vec![(2, not_applied)]),
        (2_000, true, vec![]),
    ] {
        let mut bench = connected();
        let sent = bench.put("a");
        if has_other_copy {
            reconnect(&mut bench);
        }
        bench.now = bench.now + Duration::millis(delay);
        bench.applied(&sent[0], full.clone());
        assert_eq!(bench.results(), results, "{delay} ms");
    }
}

#[test]
fn a_write_goes_on_in_a_new_session_unless_a_copy_may_be_applied() {
    let expired = Answer::Refused(Refusal::SessionExpired { session: S1 });
    let mut bench = connected();
    let sent = bench.put("a");
    let opening = bench.applied(&sent[0], expired.clone());
    let again = bench.applied(&opening[0], Answer::SessionOpened(S2));
    assert_eq!(write_of(&again).session, S2);
    assert_eq!(write_of(&again).operation, put("a"));
    assert_eq!(bench.results(), []);

    let mut bench = connected();
    bench.put("a");
    let second = reconnect(&mut bench);
    assert_eq!(bench.applied(&second[0], expired), []);
    assert_eq!(
        bench.results(),
        [(2, Err(CallError::SessionExpired { session: S1 }))]
    );
}

#[test]
fn the_next_write_acknowledges_past_one_that_was_given_up() {
    let mut bench = connected();
    bench.now = Instant(3_000_000);
    let earlier = bench.put("earlier");
    bench.advance(|client, now, out| {
        client.call_since((now, Instant::ZERO), Call::Write(put("given up")), out);
    });
    bench.wait_for(Duration::secs(1));
    assert_eq!(bench.put("next"), []);
    let next = bench.written(&earlier[0]);
    assert_eq!(write_of(&next).acknowledged, Sequence(4));
}

#[test]
fn a_write_with_too_little_time_left_is_not_sent() {
    let mut bench = connected();
    bench.now = Instant(3_900_000);
    let sent = bench.advance(|client, now, out| {
        client.call_since((now, Instant::ZERO), Call::Write(put("late")), out);
    });
    assert_eq!(sent, []);

    bench.wait_for(Duration::millis(100));
    let not_applied = CallError::DeadlineExceeded {
        may_have_been_applied: false,
    };
    assert_eq!(bench.results(), [(2, Err(not_applied))]);
}
