//! The summary of a run: its incidents, and the search among its commands.

mod leaders;
mod sites;

use crate::{Affected, KeyName, Phrase, SentQuery, Session, SummaryView};
use expect_test::expect;
use flotilla_types::{HEADER, Instant};

/// Returns a session that has played for 4 s. n1 leads first. Each action is a time in
/// milliseconds, and its other fields.
fn played(actions: &[(u64, &str)], tables: &str) -> Session {
    played_by("nodes = 3", actions, tables)
}

fn played_by(cluster: &str, actions: &[(u64, &str)], tables: &str) -> Session {
    let mut all = actions.to_vec();
    all.sort_by_key(|(ms, _)| *ms);
    let rows = all
        .iter()
        .map(|(ms, what)| format!("{{ at = '{ms}ms', do = {what} }},"));
    let text = format!(
        "{HEADER}\n{cluster}\nname = 'x'\nseed = 11\nend = '4s'\nactions = [{}]\n\
        [clients]\ncount = 2\n{tables}",
        String::from_iter(rows)
    );
    let mut session = Session::parse(&text).expect("a scenario");
    session.seek(Instant(4_000_000), u64::MAX);
    session
}

/// Returns an action that sends `lines`. c1 is connected to n1, and c2 to n2.
fn send(client: u32, lines: &[&str]) -> String {
    format!("'send', client = {client}, node = {client}, lines = {lines:?}")
}

fn text(phrases: &[Phrase]) -> String {
    phrases.iter().map(|phrase| phrase.text.as_str()).collect()
}

fn cards(summary: &SummaryView) -> String {
    let cards = summary.incidents.iter().map(|incident| {
        let lines = incident
            .lines
            .iter()
            .map(|line| format!("  {}\n", text(line)));
        format!(
            "{} ({}x)\n{}",
            incident.title,
            incident.times,
            String::from_iter(lines)
        )
    });
    format!("{}\n{}", summary.title, String::from_iter(cards))
}

fn told(actions: &[(u64, &str)], tables: &str) -> String {
    cards(&played(actions, tables).summary())
}

/// c1 sends a write at 0.6 s, and one at 1 s.
fn around_a_write(runs: &[&[(u64, &str)]]) -> String {
    let write = send(1, &["INCR count"]);
    let run = |actions: &&[(u64, &str)]| {
        told(&[&[(600, &*write), (1_000, &write)], *actions].concat(), "")
    };
    Vec::from_iter(runs.iter().map(run)).join("----\n")
}

fn found(session: &mut Session, text: &str) -> String {
    let list = session.sent(&SentQuery {
        text: text.into(),
        limit: 10,
        ..SentQuery::default()
    });
    let rows = list.rows.iter();
    let rows = rows.map(|row| format!("{} -> {}\n", row.command, row.reply));
    String::from_iter(rows) + &self::text(&list.whereabouts)
}

#[test]
fn a_typed_write_is_listed_with_its_exact_value() {
    let put = "'put', client = 1, key = 'name', value = 'Ann  Lee'";
    let append = "'append', client = 1, key = 'name', value = '  Jr'";
    let mut session = played(&[(600, put), (700, append)], "");
    session.summary();
    expect![[r#"
        SET name "Ann  Lee" -> OK
        APPEND name "  Jr" -> 12
    "#]]
    .assert_eq(&found(&mut session, "c1"));
}

#[test]
fn each_outage_is_named_with_what_it_did_to_clients() {
    expect![[r#"
        All was quiet in these 4 seconds
        ----
        1 write lost its reply in these 4 seconds
        The leader n1 was killed (1x)
          There was no leader for 270 ms, and then n2 was elected. n1 did not start again.
          1 connection ended with n1. 1 write was applied without a reply.
        ----
        1 write lost its reply in these 4 seconds
        The leader n1 crashed (1x)
          There was no leader for 129 ms, and then n3 was elected. n1 did not start again.
          1 connection ended with n1. 1 write was never applied.
        The leader n1 was cut off (1x)
          Until the end, it had no contact with the others.
          No command waited more than 143 ms for it.
        ----
        Clients waited once in these 4 seconds
        The leader n1 was paused (1x)
          For 999 ms, it handled no message. There was no leader for 178 ms, and then n3 was elected.
          1 command waited for 1 s.
        ----
        Clients waited once in these 4 seconds
        The leader n1 was cut off (1x)
          For 1 s, it had no contact with the others. There was no leader for 180 ms, and then n3 was elected.
          1 command waited for 1.1 s.
        ----
        Clients waited once in these 4 seconds
        The disk of n3 was slow (1x)
          For 1.2 s, syncs took up to 204 ms. Without n2, every write needed n3.
          1 command waited for 205 ms.
        n2 was killed (1x)
          n2 did not start again.
          No command waited more than 143 ms for it.
    "#]].assert_eq(&around_a_write(&[
        &[],
        &[(1_012, "'kill', node = 1")],
        &[(999, "'isolate', node = 1"), (1_050, "'crash', node = 1")],
        &[(1_001, "'pause', node = 1"), (2_000, "'resume', node = 1")],
        &[(999, "'isolate', node = 1"), (2_000, "'heal'")],
        &[(800, "'kill', node = 2"), (900, "'slow_disk', node = 3, factor = 80")],
    ]));
}

#[test]
fn a_disk_that_hangs_is_told_with_its_end_or_without_one() {
    let hang = (900, "'hang_disk', node = 1");
    expect![[r#"
        A disk still hangs at the end of these 4 seconds
        The disk of the leader n1 hung (1x)
          A sync has not returned for 3.3 s, and still hangs at the end. n1 handed over leadership to n3 after 3.1 s.
          No command waited more than 124 ms for it.
        ----
        1 incident in these 4 seconds
        The disk of the leader n1 hung (1x)
          A sync returned only after 1.4 s, and until then n1 stored nothing. No other server was elected.
          No command waited more than 124 ms for it.
        ----
        2 incidents in these 4 seconds
        The disk of n3 hung (1x)
          A sync had not returned for 1.4 s when n3 was killed.
          No command waited more than 124 ms for it.
        n3 was killed (1x)
          n3 did not start again.
          No command waited more than 124 ms for it.
        ----
        A disk still hangs at the end of these 4 seconds
        The disks of n1, n2 and n3 hung (1x)
          A sync has not returned for 2.9 s, and still hangs at the end. No majority was left.
          1 command waited for 3 s.
    "#]].assert_eq(&around_a_write(&[
        &[(500, hang.1)],
        &[hang, (2_500, "'resume_disk', node = 1")],
        &[(900, "'hang_disk', node = 3"), (2_500, "'kill', node = 3")],
        &[hang, (900, "'hang_disk', node = 2"), (900, "'hang_disk', node = 3")],
    ]));
}

#[test]
fn a_slow_server_that_hears_late_from_its_disk_has_no_disk_that_hangs() {
    let load = "'workload', client = 1, for = '1s', rate = 50, keys = 10, reads_percent = 0";
    let told = told(
        &[(500, "'slow_server', node = 3, factor = 300"), (500, load)],
        "",
    );
    assert!(
        told.contains("n3 was slow") && !told.contains("hung"),
        "{told}"
    );
}

#[test]
fn a_cause_that_repeats_is_one_card_with_the_commands_of_all_times() {
    let write = send(1, &["INCR count"]);
    let mut actions = vec![(500, "'kill', node = 3")];
    for ms in [600, 2_000, 3_400] {
        actions.extend([
            (ms, "'slow_disk', node = 2, factor = 100"),
            (ms, &write),
            (ms + 100, "'slow_disk', node = 2, factor = 1"),
        ]);
    }
    let mut session = played(&actions, "[disk]\nsync_latency = '2ms'");

    expect![[r#"
        Clients waited three times in these 4 seconds
        The disk of n2 was slow (3x)
          One sync took 200 ms. Without n3, every write needed n2.
          3 commands waited, the longest for 234 ms.
        n3 was killed (1x)
          n3 did not start again.
          No command waited more than 150 ms for it.
    "#]]
    .assert_eq(&cards(&session.summary()));

    let query = SentQuery {
        incident: Some((0, Affected::Waited)),
        ..SentQuery::default()
    };
    assert_eq!(session.sent(&query).total, 3);
}

/// c2 fills the cache, and c1 is refused twice. Before that, c1 waits for a paused leader.
fn full_cache(relief: &str) -> SummaryView {
    let fill =
        Vec::from_iter((1..=4).map(|number| format!("SET import:{number} {}", "x".repeat(2_000))));
    let write = send(1, &[&format!("SET order {}", "y".repeat(900))]);
    let actions = [
        (500, &*send(1, &["CONFIG SET cache.maxmemory 10000"])),
        (700, "'pause', node = 1"),
        (710, &send(1, &["GET order"])),
        (800, "'resume', node = 1"),
        (
            1_000,
            &send(2, &Vec::from_iter(fill.iter().map(String::as_str))),
        ),
        (1_500, &write),
        (2_000, &write),
        (2_500, &send(2, &[relief])),
    ];
    played(&actions, "[cache]\npolicy = 'noeviction'").summary()
}

#[test]
fn a_full_cache_ranks_above_a_wait_and_has_its_limit_its_writer_and_its_end() {
    let summary = full_cache("DEL import:1 import:2");
    let steps = summary.incidents[0].steps.iter();
    let steps = steps.map(|step| format!("{}: {}\n", step.title, step.text));
    expect![[r#"
        2 commands failed in these 4 seconds
        The cache was full (1x)
          Its limit was 9.8 KiB (maxmemory), and noeviction was its policy. That limit was set 984 ms before by c1 #1. c2 #1 had written 100% of the 7.8 KiB in the cache, with 4 commands like SET import:1 xxxxxxxxxxxxxxxxx… (2 KiB). That ended after 999 ms, when DEL import:1 import:2 from c2 #1 made room.
          2 commands failed with OOM.
        The leader n1 was paused (1x)
          For 100 ms, it handled no message. No other server was elected.
          No command waited more than 150 ms for it.
        The limit was set: From this entry on, maxmemory is 9.8 KiB on all servers.
        The largest writer began: SET import:1 xxxxxxxxxxxxxxxxx… (2 KiB) from c2 #1 is the first of 4 commands with which it wrote 7.8 KiB.
        The cache reached its limit of 9.8 KiB: The policy noeviction refuses a write that needs more room. Reads and deletions go on.
        The first command failed: SET order yyyyyyyyyyyyyyyyyyy… (900 bytes) from c1 #1 got: OOM the cache is full, and its policy can't make room: delete keys, or raise its limits (maxmemory, cache.capacity_bytes)
        The cache had room again: That is when DEL import:1 import:2 from c2 #1 made room.
    "#]]
    .assert_eq(&(cards(&summary) + &String::from_iter(steps)));

    let bars = summary
        .bars
        .iter()
        .enumerate()
        .filter(|(_, bar)| bar.failed > 0);
    assert_eq!(
        Vec::from_iter(bars.map(|(at, bar)| (at, bar.failed, bar.failed_by))),
        [(45, 1, Some(0)), (60, 1, Some(0))]
    );
    let marks = summary.failures.iter();
    assert_eq!(
        Vec::from_iter(marks.map(|mark| (mark.from / 100_000, mark.until / 100_000, &*mark.label))),
        [(15, 20, "2 errors")]
    );
}

#[test]
fn a_full_cache_is_told_with_whatever_ends_it() {
    for (relief, end) in [
        (
            "CONFIG SET cache.maxmemory 1048576",
            "when maxmemory was set to 1 MiB by c2 #1.",
        ),
        ("PEXPIRE import:1 100", "when keys expired."),
        ("GET order", "Nothing has made room by the end."),
    ] {
        let cause = text(&full_cache(relief).incidents[0].lines[0]);
        assert!(cause.ends_with(end), "{cause}");
    }
}

#[test]
fn evictions_and_a_value_that_can_never_fit_are_told_apart() {
    let keys = "'write', client = 1, keys = 120, prefix = 'a-long-key'";
    let value = send(1, &[&format!("SET page {}", "x".repeat(5_000))]);
    let runs = [
        told(&[(600, keys)], "[cache]\ncapacity_bytes = 1024"),
        told(&[(600, &value)], "[cache]\nmaxmemory = 4096"),
    ];
    expect![[r#"
        1 incident in these 4 seconds
        The cache was full (1x)
          Its limit was 1 KiB (capacity_bytes), and s3-fifo was its policy. c1 had written 100% of the 1,019 bytes in the cache, with 69 commands like SET a-long-key10 v10. It is still full at the end.
          53 keys were evicted.
        ----
        1 command failed in these 4 seconds
        The cache was full (1x)
          SET page xxxxxxxxxxxxxxxxxxx… (4.9 KiB) from c1 #1 did not fit, although the cache held only 0 bytes. Its limit was 4 KiB (maxmemory), and s3-fifo was its policy.
          1 command failed with OOM.
    "#]].assert_eq(&runs.join("----\n"));
}

#[test]
fn errors_of_commands_have_a_card_unless_libraries_expect_them() {
    let missing = format!("EVALSHA {} 0", "0".repeat(40));
    let lines = [
        "RPUSH mail job:1",
        "INCR mail",
        "INCR mail",
        "CLIENT MAINT_NOTIFICATIONS on",
        &missing,
    ];
    expect![[r#"
        2 commands failed in these 4 seconds
        INCR got the error WRONGTYPE (1x)
          The first was INCR mail from c1 #1: WRONGTYPE Operation against a key holding the wrong kind of value
          2 commands failed with WRONGTYPE.
    "#]].assert_eq(&told(&[(600, &send(1, &lines))], ""));
}

#[test]
fn a_long_catch_up_has_its_reason() {
    let load = "'workload', client = 1, for = '600ms', rate = 250, keys = 1000, \
        value_least = 1000, value_most = 1000, reads_percent = 0";
    let run = |link: &str, tables: &str| {
        let link = format!("'set_link', from = 1, to = 3, {link}");
        let actions = [
            (500, "'kill', node = 3"),
            (550, load),
            (1_300, &link),
            (1_400, "'restart', node = 3"),
        ];
        let fast = "[network]\nlatency = '100us'\nclient_latency = '100us'\n[disk]\nsync_latency = '100us'\n";
        let summary = played(&actions, &[fast, tables].concat()).summary();
        let card = summary
            .incidents
            .iter()
            .find(|incident| incident.title.contains("catch up"));
        let card = card.expect("n3 is behind");
        format!("{}: {}\n", card.title, text(&card.lines[0]))
    };

    let snapshots = "[snapshot]\nentries = 50\n[raft]\nsnapshot_bytes_per_second = 4096";
    let runs = [
        run("bandwidth = '1 Mbit/s'", ""),
        run("bandwidth = '100 kbit/s'", ""),
        run("bandwidth = '1 Gbit/s', latency = '60ms'", ""),
        run("latency = '2ms'", snapshots),
    ];

    expect![[r#"
        n3 had to catch up over a full link: It had to fetch 153 entries. The link from n1 was full: it carried 153.9 KiB in 1.3 s, about 1 Mbit/s. It caught up after 1.3 s.
        n3 had to catch up over a full link: It had to fetch 153 entries. The link from n1 was full: it carried 31.1 KiB in 2.5 s, about 100 kbit/s. It is still behind at the end.
        n3 had to catch up: It had to fetch 153 entries. It caught up after 282 ms.
        n3 had to catch up: It had to fetch a snapshot of 87.2 KiB. With snapshot_bytes_per_second = 4096, that needs 21.8 s. It is still behind at the end.
    "#]].assert_eq(&runs.concat());
}

#[test]
fn a_full_link_is_named_and_so_is_one_command_that_fills_it() {
    let links =
        [2, 3].map(|to| format!("'set_link', from = 1, to = {to}, bandwidth = '500 kbit/s'"));
    let load = "'workload', client = 1, for = '500ms', rate = 100, keys = 1000, \
        value_least = 2000, value_most = 2000, reads_percent = 0";
    let value = send(1, &[&format!("SET report {}", "x".repeat(60_000))]);

    let mut large = played(&[(500, &links[0]), (500, &links[1]), (600, &value)], "");
    let runs = [
        told(&[(500, &links[1]), (600, load)], ""),
        cards(&large.summary()),
        large.key_history(&KeyName::new(0, b"report")).about,
    ];

    expect![[r#"
        1 incident in these 4 seconds
        The link from n1 to n3 was full (1x)
          Messages waited for it: it carried 118.1 KiB in 2 s, about 490 kbit/s.
          No command waited more than 90 ms for it.
        ----
        Clients waited once in these 4 seconds
        A large SET of 58.6 KiB delayed the cluster (1x)
          c1 #1 sent SET report xxxxxxxxxxxxxxxxxx… (58.6 KiB) to n1. It filled the link from n1 to n2: it carried 58.7 KiB in 961 ms, about 500 kbit/s. The servers were done with it after 982 ms.
          1 command waited for 994 ms.
        ----
        A string of 58.6 KiB, without an expiry"#]].assert_eq(&runs.join("----\n"));
}

#[test]
fn a_job_has_its_commands_in_the_order_of_the_log_and_its_place_at_the_end() {
    let actions = [
        (600, &*send(2, &["BLMOVE mail sending RIGHT LEFT 0"])),
        (800, &send(1, &["LPUSH mail job:1"])),
        (1_000, "'kill', node = 2"),
        (1_200, &send(1, &["LPUSH mail job:2", "RPOP mail"])),
    ];
    let session = &mut played(&actions, "");
    session.seek(Instant(700_000), u64::MAX);

    let searches = ["job:1", "job:2", "sending"].map(|text| found(session, text));
    expect![[r#"
        LPUSH mail job:1 -> 1
        BLMOVE mail sending RIGHT LEFT 0 -> "job:1"
        At the end, job:1 is in the list sending. c2 #1 took it last, and that connection has ended.
        ----
        LPUSH mail job:2 -> 1
        RPOP mail -> "job:2"
        At the end, job:2 is not in mail.
        ----
        BLMOVE mail sending RIGHT LEFT 0 -> "job:1"
    "#]]
    .assert_eq(&searches.join("\n----\n"));
}

#[test]
fn the_steps_of_a_kill_have_the_word_of_the_drawing_and_the_number_of_the_caption() {
    let mut session = played(&[(1_000, "'kill', node = 1")], "");
    let steps = session.summary().incidents.remove(0).steps;
    assert_eq!(steps[1].title, "The leader n1 was killed");
    assert_eq!(session.stage().down, [(1, "killed")]);
    let number = steps[2]
        .text
        .split(' ')
        .find(|word| word.parse::<u32>().is_ok());
    let wanted = format!(" {} ms", number.expect("the timeout"));
    let events = session.step_events(session.timeline().step_at(Instant(steps[2].time)));
    assert!(
        events.iter().any(|event| event.caption.contains(&wanted)),
        "{wanted}: {events:?}"
    );
}
