//! Incidents of clusters that span several sites.

use super::{cards, played_by, send};
use crate::Session;
use expect_test::expect;
use flotilla_types::{HEADER, Instant};

#[test]
fn the_crash_of_a_site_is_one_incident() {
    let write = [1, 2].map(|client| send(client, &["INCR count"]));
    let crash = [
        (600, &*write[0]),
        (600, &*write[1]),
        (1_000, "'crash', node = 1"),
        (1_000, "'crash', node = 2"),
        (2_000, "'restart', node = 1"),
    ];
    let told = |sites: &str, more: &[(u64, &str)]| {
        let actions = [&crash[..], more].concat();
        cards(&played_by("nodes = 5", &actions, &format!("[sites]\n{sites}")).summary())
    };
    let runs = [
        told("West = [1, 2]", &[(3_000, "'restart', node = 2")]),
        told("West = [1, 2, 3]", &[]),
        told("West = [1]\nEast = [2]", &[]),
    ];
    expect![[r#"
        1 incident in these 4 seconds
        The site West crashed (1x)
          There was no leader for 422 ms, and then n3 was elected. n1 and n2 had started again after 2 s.
          2 connections ended with n1 and n2.
        ----
        1 incident in these 4 seconds
        n1 and n2 crashed (1x)
          There was no leader for 422 ms, and then n3 was elected. n2 did not start again.
          2 connections ended with n1 and n2.
        ----
        2 incidents in these 4 seconds
        The leader n1 crashed (1x)
          There was no leader for 422 ms, and then n3 was elected. n1 started again after 1 s.
          1 connection ended with n1.
        n2 crashed (1x)
          n2 did not start again.
          1 connection ended with n2.
    "#]].assert_eq(&runs.join("----\n"));
}

#[test]
fn a_slow_snapshot_names_the_limit_that_binds() {
    let told = |line: &str| {
        let text = format!(
            r#"{HEADER}
            name = "x"
            seed = 11
            end = "12s"
            nodes = 3
            {line}
            actions = [
              {{ at = "0s", do = "set_link", from = 1, to = 3, latency = "40ms" }},
              {{ at = "0s", do = "set_link", from = 2, to = 3, latency = "40ms" }},
              {{ at = "2s", do = "crash", node = 3 }},
              {{ at = "3s", do = "workload", for = "1s", rate = 20, keys = 20, reads_percent = 0, distribution = "scan", gaps = "constant", value_least = 50000, value_most = 50000 }},
              {{ at = "5s", do = "take_snapshot", node = 1 }},
              {{ at = "5s", do = "take_snapshot", node = 2 }},
              {{ at = "5500ms", do = "restart", node = 3 }},
            ]
            [raft]
            trailing_entries = 0"#
        );
        let mut session = Session::parse(&text).expect("a scenario");
        session.seek(Instant(12_000_000), u64::MAX);
        let cards = cards(&session.summary());
        let line = cards.lines().find(|line| line.contains("fetch"));
        line.unwrap_or(&cards).trim().to_owned() + "\n"
    };
    expect![[r#"
        It had to fetch a snapshot of 928.7 KiB. With snapshot_inflight = 4 and snapshot_chunk_bytes = 4096, only 16 KiB travel per round trip of 80 ms, so that needs 4.6 s. It caught up after 4.8 s.
        It had to fetch a snapshot of 929 KiB. It caught up after 422 ms.
    "#]].assert_eq(&["", "as_on_real_server = true"].map(told).concat());
}
