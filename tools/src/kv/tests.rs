//! Compares the search with one that tries every order.

use super::{Answer, Call, Operation, Value, check};
use flotilla_core::types::Rng;

/// A store without anything clever: the new value and the answer.
fn apply(value: &Value, operation: &Operation) -> (Value, Answer) {
    let number = || value.as_ref().map_or(Some(0), |text| text.parse().ok());
    match operation {
        Operation::Get => (value.clone(), Answer::Found(value.clone())),
        Operation::Put(text) => (Some(text.clone()), Answer::Done),
        Operation::Append(text) => {
            let whole = value.clone().unwrap_or_default() + text;
            let length = whole.len() as i64;
            (Some(whole), Answer::Number(length))
        }
        Operation::CompareAndSet { from, to } if value == from => {
            (Some(to.clone()), Answer::Changed(true))
        }
        Operation::CompareAndSet { .. } => (value.clone(), Answer::Changed(false)),
        Operation::Delete => (None, Answer::Changed(value.is_some())),
        Operation::Add(by) => match number() {
            Some(number) => {
                let sum: i64 = number + by;
                (Some(sum.to_string()), Answer::Number(sum))
            }
            None => (value.clone(), Answer::Done),
        },
    }
}

fn any_order_explains(left: &[&Call], value: &Value) -> bool {
    let ended = |call: &&Call| call.ended.as_ref().map(|(ended, _)| *ended);
    let Some(first_answer) = left.iter().filter_map(ended).min() else {
        return true;
    };
    (0..left.len()).any(|next| {
        let call = left[next];
        let (after, answer) = apply(value, &call.operation);
        let fits = call
            .ended
            .as_ref()
            .is_none_or(|(_, given)| *given == Answer::Done || *given == answer);
        let mut left = left.to_vec();
        left.remove(next);
        call.began <= first_answer && fits && any_order_explains(&left, &after)
    })
}

/// Up to eight calls of up to five clients on one key. Half of the histories have a wrong answer,
/// which may still fit.
fn random_history(seed: u64) -> Vec<Call> {
    let mut rng = Rng::new(seed);
    let mut draw = |below: u64| rng.below(below);
    let clients = 1 + draw(5);
    let says_little = draw(2) == 0;
    let kinds = 2 + draw(5);

    let mut value = None;
    let mut now = 0;
    let mut free = vec![0; clients as usize];
    let mut calls = Vec::new();
    for _ in 0..2 + draw(7) {
        let client = draw(clients) as usize;
        let text = |number: u64| number.to_string();
        let operation = match draw(kinds) {
            0 => Operation::Get,
            1 => Operation::Put(text(draw(3))),
            2 => Operation::CompareAndSet {
                from: (draw(4) > 0).then(|| text(draw(3))),
                to: text(draw(3)),
            },
            3 => Operation::Append(text(draw(3))),
            4 => Operation::Delete,
            _ => Operation::Add(draw(3) as i64 - 1),
        };

        // It takes effect at `now`, and begins and ends around that.
        now = free[client].max(now + draw(2) as i128);
        let began = free[client].max(now - draw(4) as i128);
        let ended = now + draw(4) as i128;
        free[client] = ended;

        let (after, mut answer) = apply(&value, &operation);
        let is_lost = draw(6) == 0;
        if !is_lost || draw(2) == 0 {
            value = after;
        }
        if says_little && !matches!(answer, Answer::Found(_)) && draw(3) > 0 && kinds < 6 {
            answer = Answer::Done;
        }

        let ended = (!is_lost).then_some((ended, answer));
        let key = "k".into();
        calls.push(Call {
            key,
            operation,
            began,
            ended,
        });
    }

    for _ in 0..draw(5) {
        let place = draw(calls.len() as u64) as usize;
        if let Some((_, answer)) = &mut calls[place].ended {
            *answer = match &answer {
                Answer::Found(_) => Answer::Found((draw(4) > 0).then(|| draw(3).to_string())),
                Answer::Changed(changed) => Answer::Changed(!changed),
                Answer::Number(number) => Answer::Number(number + 1),
                Answer::Done => Answer::Done,
            };
        }
    }
    calls
}

const HISTORIES: u64 = 20_000;

#[test]
fn the_search_agrees_with_one_that_tries_every_order() {
    let mut linearizable = 0;
    for seed in 0..HISTORIES {
        let calls = random_history(seed);
        let all: Vec<&Call> = calls.iter().collect();
        let expected = any_order_explains(&all, &None);
        let found = check(&calls).expect("it is small");
        assert_eq!(found.is_none(), expected, "{seed}: {calls:#?}");
        linearizable += u64::from(expected);
    }
    let share = linearizable * 100 / HISTORIES;
    assert!((30..70).contains(&share), "{share} % are linearizable");
}

/// The same history with only these answers.
fn with_answers(calls: &[Call], kept: &[usize]) -> Vec<Call> {
    let mut calls = calls.to_vec();
    for (place, call) in calls.iter_mut().enumerate() {
        if !kept.contains(&place) {
            call.ended = None;
        }
    }
    calls
}

#[test]
fn a_contradiction_is_the_smallest_with_its_last_answer() {
    let mut sizes = [0; 8];
    for seed in 0..3_000 {
        let calls = random_history(seed);
        let Some(found) = check(&calls).expect("it is small") else {
            continue;
        };
        let contradicts = |kept: &[usize]| {
            let calls = with_answers(&calls, kept);
            let all: Vec<&Call> = calls.iter().collect();
            !any_order_explains(&all, &None)
        };
        assert!(contradicts(&found.calls), "{seed}: {found:?} {calls:#?}");

        let ended = |place: usize| (calls[place].ended.as_ref().map(|(ended, _)| *ended), place);
        let last = found.calls[found.calls.len() - 1];
        let earlier = (0..calls.len()).filter(|place| ended(*place) < ended(last));
        let earlier: Vec<usize> = earlier.collect();
        for choice in 0..1_u32 << earlier.len() {
            if choice.count_ones() as usize + 1 < found.calls.len() {
                let chosen = earlier.iter().enumerate();
                let chosen = chosen.filter(|(bit, _)| choice >> bit & 1 == 1);
                let mut kept: Vec<usize> = chosen.map(|(_, place)| *place).collect();
                kept.push(last);
                assert!(
                    !contradicts(&kept),
                    "{seed}: {found:?}, but {kept:?} {calls:#?}"
                );
            }
        }
        sizes[found.calls.len()] += 1;
    }

    assert!(sizes[1..6].iter().all(|count| *count > 0), "{sizes:?}");
}

/// Returns the calls that explain a stale read at the end of 10,000 writes and reads. The values
/// repeat with this period.
fn explain_stale_read(period: i128) -> Vec<usize> {
    let mut value = None;
    let mut calls = Vec::from_iter((0..10_000).map(|time| {
        let operation = match time % 2 {
            0 => Operation::Put((time % period).to_string()),
            _ => Operation::Get,
        };
        let (after, answer) = apply(&value, &operation);
        value = after;
        Call {
            key: "k".into(),
            operation,
            began: time,
            ended: Some((time, answer)),
        }
    }));
    calls[9_999].ended = Some((9_999, Answer::Found(Some((9_996 % period).to_string()))));

    let found = check(&calls).expect("no calls overlap");
    found.expect("the read is stale").calls
}

#[test]
fn a_stale_read_is_explained_by_the_writes_of_its_value_and_one_later_write() {
    assert_eq!(explain_stale_read(10_000), [9_996, 9_998, 9_999]);
    let needed = (96..10_000).step_by(100).chain([9_998, 9_999]);
    assert_eq!(explain_stale_read(100), Vec::from_iter(needed));
}
