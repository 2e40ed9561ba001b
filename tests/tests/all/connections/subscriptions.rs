//! What other clients' commands wait for when a server has subscriptions to commit.

use super::{run, send};

const DISTANT: &str = "{ at = '1s', do = 'set_link', from = 1, to = 2, latency = '30ms' },";

#[test]
fn a_blocking_command_waits_for_earlier_subscriptions() {
    let run = run(&[
        DISTANT.into(),
        send(1_500, (2, 1), &["SUBSCRIBE old"]),
        send(
            1_500,
            (1, 1),
            &["RPUSH new job", "BLPOP jobs 0", "PUBLISH result done"],
        ),
        send(3_000, (2, 1), &["UNSUBSCRIBE old", "SUBSCRIBE result"]),
        send(3_000, (2, 2), &["BLMOVE new jobs LEFT LEFT 0"]),
    ]);
    assert!(
        run.time_of(2, "result $4 done").is_some(),
        "{:?}",
        run.replies(2)
    );
}

#[test]
fn refused_subscriptions_delay_a_read_no_longer_than_accepted_ones() {
    // Every tenth change is accepted, because its pattern is not new.
    let patterns = |prefix: &str| {
        let name = |number| {
            if number % 10 == 5 {
                "0:0".into()
            } else {
                format!("{prefix}{number}")
            }
        };
        Vec::from_iter((0..300).map(|number| format!("PSUBSCRIBE {}", name(number))))
    };
    let read_at = |existing: u32| {
        let names = |hundred| String::from_iter((0..100).map(|at| format!(" {hundred}:{at}")));
        let filling = Vec::from_iter(
            (0..existing / 100).map(|hundred| format!("PSUBSCRIBE{}", names(hundred))),
        );
        let more = patterns("more:");
        let run = run(&[
            DISTANT.into(),
            send(
                1_000,
                (3, 1),
                &Vec::from_iter(filling.iter().map(String::as_str)),
            ),
            send(1_000, (2, 2), &["SET color blue"]),
            send(
                3_000,
                (2, 1),
                &Vec::from_iter(more.iter().map(String::as_str)),
            ),
            send(3_000, (2, 2), &["GET color"]),
        ]);

        let mut replies = run.replies(2);
        replies.retain(|reply| reply.contains("subscri"));
        let refused = Vec::from_iter(replies.iter().map(|reply| reply.starts_with('-')));
        let expected = (0..300).map(|number| existing == 10_000 && number % 10 != 5);
        assert_eq!(refused, Vec::from_iter(expected));
        run.time_of(2, "blue").expect("a reply")
    };

    let accepted = read_at(100);
    let refused = read_at(10_000);
    assert!(
        accepted < 3_250 && refused < accepted + 10,
        "{accepted} and {refused} ms"
    );
}
