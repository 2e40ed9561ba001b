//! Nested batches in foreign bytes cannot overflow the stack.

use super::harness::{Harness, get};
use crate::{Answer, Config, Operation, Refusal, StampedCommand};

fn nested(levels: usize) -> Operation {
    (0..levels).fold(get("k"), |inner, _| Operation::Batch(vec![inner]))
}

#[test]
fn a_million_nested_batches_are_not_decoded() {
    let mut bytes = postcard::to_vec(&nested(1)).expect("it can be encoded");
    let level = bytes[..2].to_vec();
    for levels in [3, 1_000_000] {
        bytes = level.repeat(levels);
        bytes.extend(postcard::to_vec(&get("k")).expect("it can be encoded"));
        assert!(
            postcard::from_bytes::<Operation>(&bytes).is_err(),
            "{levels}"
        );
    }
    bytes.truncate(100_000);
    assert!(StampedCommand::decode(&bytes).is_err());
}

#[test]
fn what_is_too_deep_is_what_cannot_be_decoded() {
    for levels in 0..5 {
        let operation = nested(levels);
        let bytes = postcard::to_vec(&operation).expect("it can be encoded");
        let decoded = postcard::from_bytes::<Operation>(&bytes);
        assert_eq!(operation.is_too_deep(), decoded.is_err(), "{levels}");
    }
}

#[test]
fn a_batch_in_a_batch_is_refused_with_a_reason() {
    let operation = nested(2);
    let bytes = postcard::to_vec(&operation).expect("it can be encoded");
    assert_eq!(postcard::from_bytes(&bytes), Ok(operation.clone()));
    let answer = Harness::new(Config::default()).execute(operation);
    assert_eq!(answer, Answer::Refused(Refusal::BatchInBatch));
}

#[test]
fn answers_have_the_same_nesting_limit() {
    let answer = |at, answer: Answer| Answer::BatchNotDone {
        at,
        answer: Box::new(answer),
    };

    let whole = Answer::Batch(vec![Answer::Advanced, Answer::Configured]);
    for good in [answer(1, Answer::Refused(Refusal::KeyEmpty)), whole] {
        let bytes = postcard::to_vec(&good).expect("it can be encoded");
        assert_eq!(postcard::from_bytes(&bytes), Ok(good));
    }

    let deep = answer(0, answer(0, Answer::Advanced));
    let bytes = postcard::to_vec(&deep).expect("it can be encoded");
    let level = bytes[..2].to_vec();
    let mut deep = level.repeat(1_000_000);
    deep.extend(&bytes);
    assert!(postcard::from_bytes::<Answer>(&deep).is_err());
}
