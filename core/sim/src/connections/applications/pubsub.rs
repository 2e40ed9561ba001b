//! A simulated application that publishes and subscribes. Every other connection subscribes to the
//! channel `news`, by its name or by a pattern. The others publish and read meanwhile, without
//! waiting for the replies to those subscriptions.

use super::{Draw, Memory, Turn, script, transaction};

pub(super) fn turn(draw: &mut Draw, memory: &Memory) -> Turn {
    if draw.index.is_multiple_of(2) {
        let mut publish = || format!("PUBLISH news {}", draw.value());
        let [one, other] = [publish(), publish()];
        return Turn::of(match draw.rng.below(7) {
            0 => transaction([one, other]),
            1 => vec![script(&[one]), other],
            // The transaction is rolled back, so no subscriber may get its message.
            2 => [transaction([one, "LSET absent 0 x".into()]), vec![other]].concat(),
            3 => vec!["GET news".into()],
            4 => vec!["BLPOP news 0.001".into()],
            _ => vec![one, other],
        });
    }

    let (lines, memory) = match (memory, draw.rng.below(6)) {
        (Memory::Nothing, 0..2) => (vec!["PSUBSCRIBE n*s"], Memory::Subscribed),
        // As with Celery, the subscription that matters is queued behind another change.
        (Memory::Nothing, _) => (
            vec!["SUBSCRIBE other", "SUBSCRIBE news"],
            Memory::Subscribed,
        ),
        // An empty pipeline makes the program reconnect.
        (_, 0) => (Vec::new(), Memory::Nothing),
        (_, 1) => (vec!["RESET"], Memory::Nothing),
        (_, 2) => (
            vec!["UNSUBSCRIBE other", "SUBSCRIBE other"],
            Memory::Subscribed,
        ),
        _ => (vec!["PING"], Memory::Subscribed),
    };
    Turn {
        rest: Some(draw.millis(50, 1_500)),
        ..Turn::of(lines).remembering(memory)
    }
}
