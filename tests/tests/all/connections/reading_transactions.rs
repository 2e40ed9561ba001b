//! Transactions that only read. They must have the same replies as if they went through the log.

use super::{Run, run, run_changed, send};

fn transaction<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    [&["MULTI"], lines, &["EXEC"]].concat()
}

/// Removes the numbers from an error about the size of a batch, to which WATCH adds.
fn without_batch_size(reply: String) -> String {
    if reply.contains("batch_") {
        reply.replace(char::is_numeric, "")
    } else {
        reply
    }
}

/// Sends the lines to a follower, in a cluster with low limits. Returns the run, after comparing it
/// with one in which every transaction is logged.
fn compared(lines: &[&str]) -> Run {
    let setup = [
        "SET a 1",
        "SETRANGE long 39999 x",
        "SETRANGE s 329 x",
        "SETRANGE t 199 x",
    ];
    let limit = "CONFIG SET cache.work_units 1000000";
    // After WATCH, a transaction goes through the log.
    let watch = "WATCH unused";
    let watched = lines.iter().flat_map(|line| {
        (*line == "MULTI")
            .then_some(watch)
            .into_iter()
            .chain([*line])
    });
    let watched = Vec::from_iter(watched);

    let [logged, tried] = [&watched, lines].map(|lines| {
        let actions = [
            send(1_000, (1, 1), &setup),
            send(1_500, (1, 1), &[limit]),
            send(2_000, (2, 1), lines),
        ];
        run_changed(&actions, |scenario| {
            scenario.server.cache.found_bytes = 65_536;
            scenario.server.cache.batch_operations = 300;
            scenario.server.cache.batch_bytes = 100_000;
            scenario.server.cache.value_bytes = 50_000;
        })
    });
    let logged = logged.replies(2).into_iter().zip(watched);
    let expected = logged.filter_map(|(reply, line)| (line != watch).then_some(reply));
    let found = tried.replies(2).into_iter().map(without_batch_size);
    assert_eq!(
        Vec::from_iter(found),
        Vec::from_iter(expected.map(without_batch_size))
    );
    tried
}

#[test]
fn they_stay_out_of_the_log_and_see_the_writes_of_their_connection() {
    let before = compared(&["SET a 2"]).operations;
    let many = ["GET a"; 250];
    let lines = [
        vec!["SET a 2"],
        transaction(&["GET a"]),
        transaction(&["GET long", "PING", "SELECT 1", "GET a", "SELECT 0"]),
        transaction(&many),
        transaction(&["GET a", "HGET h f"]).repeat(80),
    ];
    let run = compared(&lines.concat());
    assert_eq!(run.replies(2)[3], "*1 $1 2");
    assert_eq!(run.operations, before);
}

#[test]
fn after_an_error_or_at_a_limit_the_log_decides() {
    let long_key = format!("GET {}", "k".repeat(60_000));
    for (lines, error) in [
        (vec!["GET a", "HGET a f", "GET a"], "WRONGTYPE"),
        (vec!["GET long", "GET long"], "found_bytes"),
        (vec!["LCS t t LEN", "LCS s s LEN"], "work_units"),
        (vec!["GET a"; 301], "batch_operations"),
        (vec![&long_key[..]; 2], "batch_bytes"),
    ] {
        let replies = compared(&transaction(&lines)).replies(2);
        assert!(replies[replies.len() - 1].contains(error), "{error}");
    }

    // A read ends after the first command, although the transaction is within its limit.
    compared(&transaction(&["LCS s s LEN", "GET a"]));
}

#[test]
fn a_second_attempt_counts_no_hits_or_misses() {
    let failing = transaction(&["GET absent", "HGET a f"]);
    let lines = [&["GET a"][..], &failing, &failing, &["GET a"]].concat();
    let actions = [
        send(1_000, (1, 1), &["SET a 1"]),
        send(2_000, (2, 1), &lines),
    ];
    assert_eq!(run(&actions).lookups, 6);

    // Together, these exceed the work of a transaction, so the second one is asked again.
    let costly = ["LCS t t LEN", "LCS s s LEN"];
    let apart = costly.map(|line| compared(&[line]).lookups);
    assert_eq!(compared(&costly).lookups, apart[0] + apart[1]);
}

#[test]
fn with_watch_they_go_through_the_log() {
    let run = run(&[
        send(1_000, (2, 1), &["WATCH a"]),
        send(1_500, (1, 1), &["SET a 1"]),
        send(2_000, (2, 1), &transaction(&["GET a"])),
    ]);
    assert_eq!(run.replies(2)[3], "*-1");
}
