//! Each check gets a short history that is right, and the same one with one wrong reply.

use super::history::PREFIXES;
use super::{Applications, JudgedTime};
use crate::failure_search::CheckedRun;
use flotilla_redis::split_line;
use flotilla_replica::ClientId;
use flotilla_sim::{ConnectionEvent, RunMode, Scenario, Traffic, World};
use flotilla_types::{Duration, HEADER, Instant, Mutants, NodeId};
use std::collections::BTreeSet;

/// Each part is `wait`, or a client with a command (`1 GET k`), its reply (`> :1`) or both, or with
/// a message (`1 ! +m`). `1/2` is the second connection of client 1. Returns the check that fails.
fn failure(history: &str) -> Option<&'static str> {
    let mut checks = Applications::of(Some(RunMode::ShippedCalm))?;
    let mut now = Instant::ZERO;
    let mut known = BTreeSet::new();
    let encoded = |reply: &str| format!("{}\r\n", reply.trim().replace(' ', "\r\n")).into();

    history.split(", ").find_map(|part| {
        now = now + Duration::millis(if part == "wait" { 1_000 } else { 1 });
        let (client, rest) = part.split_once(' ').unwrap_or(("1", ""));
        let (command, reply) = rest.split_once(['>', '!']).unwrap_or((rest, ""));

        let opened = Traffic::Opened {
            server: NodeId(1),
            has_stale_reads: false,
        };
        let kind = if rest.contains('!') {
            Traffic::Message
        } else {
            Traffic::Reply
        };
        let traffic = [
            known.insert(client).then_some(opened),
            split_line(command.as_bytes())
                .filter(|words| !words.is_empty())
                .map(Traffic::Sent),
            (!reply.is_empty()).then(|| kind(encoded(reply))),
        ];

        let (client, connection) = client.split_once('/').unwrap_or((client, "1"));
        let [client, connection] = [client, connection].map(|text| text.parse().expect("a number"));
        let events = traffic
            .into_iter()
            .flatten()
            .map(|traffic| ConnectionEvent::new(ClientId(client), connection, traffic));
        checks
            .observe(now, &Vec::from_iter(events), |_| true)
            .err()
            .map(|(name, _)| name)
    })
}

#[test]
fn each_check_tells_a_wrong_history_from_a_right_one() {
    let undone =
        "1 MULTI > +OK, 1 RPUSH list:a x > +QUEUED, 1 EXEC > -EXECABORT, 2 LRANGE list:a 0 -1 > {}";
    let watched = "1 WATCH flag:a > +OK, 2 SET flag:a 1 > +OK, 1 MULTI > +OK, 1 EXEC > {}";
    let audit = format!(
        "1 EVAL 'calls: {}' 0 > *6 +1 +0 +0 +0 +0 {{}}",
        ["GET account:a"; 6].join(";")
    );
    let published = "1 SUBSCRIBE news > +OK, 2 PUBLISH news a > :1, 2 PUBLISH news b > :1, {}";
    let shared = format!(
        "2 BLPOP shared 0{{}}{}",
        ", 1 BLPOP shared 0 > +job".repeat(150)
    );
    let added = "1 XADD stream:a * job x > +1-0";
    let job = "*3 +1-0 +job +x";
    let read = r#"XREADGROUP BLOCK 0 STREAMS stream:a "\x3e""#;
    let delivered = format!("{added}, 2 {read} > {job}");
    let done = format!("{delivered}, 2 XACK stream:a g 1-0 > :1");
    let listing = "1 EVAL 'calls: XINFO stream:a; XPENDING; XRANGE' 0 > *3";
    let noted = "1 PSUBSCRIBE __key* > +OK, 2 SET noted:a x > +OK, 2 SET noted:b x > +OK, {}";
    let [set_a, set_b, expired_a, expired_b] = ["a +set", "b +set", "a +expired", "b +expired"]
        .map(|event| format!("1 ! *2 +__keyspace@0__:noted:{event}"));
    let both_set = noted.replace("{}", &format!("{set_a}, {set_b}, {{}}"));
    let tracks = "1 CLIENT TRACKING ON > +OK";
    let named = "1 ! *2 +invalidate *1 +tracked:a";
    let cached = format!("{tracks}, 1 GET tracked:a > +x");

    #[rustfmt::skip]
    let cases = [
        ("Appends", "1 RPUSH list:a x > :1, 2 LRANGE list:a 0 -1 > {}", "*1 +x", "*2 +x +x"),
        ("Appends", "1 RPUSH list:a x > :1, 2 LLEN list:a > {}", ":1", ":0"),
        ("Appends", undone, "*0", "*1 +x"),
        ("Watch", watched, "*-1", "*0"),
        ("Total", &audit, "+-1", "+0"),
        ("Jobs", "1 RPUSH queue:a x > :1, 1 LPOP queue:a > +x, 2 LPOP queue:a > {}", "$-1", "+x"),
        ("Jobs", "1 RPUSH queue:moved x > :1, 2 BLMOVE queue:moved queue:taken, 1 LRANGE queue:taken 0 -1 > {}", "*1 +x", "*0"),
        ("Groups", "1 XPENDING stream:a > *2 +1-0 {}", "+ann", "+undone"),
        ("Groups", &format!("{delivered}, 1 {read} > {{}}"), "*3 +2-0 +job +y", job),
        ("Groups", &format!("{added}, 1 {read} > {{}}"), job, "*3 +2-0 +job +x"),
        ("Groups", &format!("{delivered}, {{}}1 XAUTOCLAIM stream:a g c 300 0 > {job}"), "wait, ", ""),
        ("Groups", &format!("{delivered}, 2 XACK stream:a g 1-0 > {{}}"), ":1", ":0"),
        ("Groups", &format!("{done}, 1 XACK stream:a g 1-0 > {{}}"), ":0", ":1"),
        ("Groups", &format!("{done}, 2 XREADGROUP STREAMS stream:a 0 > {{}}"), "*0", job),
        ("Groups", &format!("{added}, {listing} {{}} *0 {job}"), "+0-0", "+1-0"),
        ("Groups", &format!("{delivered}, {listing} {{}} +1-0 {job}"), "+1-0", "+0-0"),
        ("Groups", &format!("{done}, {listing} +1-0 {{}} {job}"), "*0", "+1-0"),
        ("Sleeping", &format!("2 {read}, {added}, {{}}wait"), &format!("2 > {job}, "), ""),
        ("Numbered messages", published, "1 ! +a, 1 ! +b", "1 ! +b"),
        ("Numbered messages", published, "1 ! +a", "1 ! +a, 1 ! +a"),
        ("Numbered messages", "1 SUBSCRIBE news > +OK, 2 PUBLISH news a > {}, 1 ! +a", ":1", ":0"),
        ("Numbered messages", "1 SUBSCRIBE news, {} GET news > $-1, 3 PUBLISH news a > :0, 1 > +OK, wait", "2", "1/2"),
        ("Numbered messages", "1 SUBSCRIBE news, {} PUBLISH news a > :0, 1 > +OK, wait", "2", "1/2"),
        ("Notifications", noted, &set_a, &set_b),
        ("Notifications", &format!("1 PSUBSCRIBE __key* > +OK, 2 SET noted:a x > {{}}, {set_a}"), "+OK", "-OOM"),
        ("Notifications", &both_set, &expired_a, &expired_b),
        ("Notifications", &both_set, &expired_a, &format!("{expired_a}, {expired_a}")),
        ("Notifications", &format!("{both_set}, {expired_a}, wait"), "1 ! *2 +__keyevent@0__:evicted +noted:b", "2 PING > +PONG"),
        ("Local caches", &format!("{cached}, 2 SET tracked:a y > +OK, 1 ! *2 +invalidate {{}}, wait"), "*1 +tracked:a", "*1 +tracked:b"),
        ("Local caches", &format!("{cached}, 2 GET tracked:a > {{}}, wait"), "+x", "$-1"),
        ("Local caches", &format!("{tracks}, 1 GET tracked:a, {{}}, 2 GET tracked:a > +y, wait"), &format!("1 > +x, {named}"), &format!("{named}, 1 > +x")),
        ("Local caches", "1 CLIENT TRACKING ON {} > +OK, 1 GET tracked:a > +x, 2 DEL tracked:a > :1, 1 ! *2 +invalidate $-1, wait", "BCAST", "NOLOOP"),
        ("Local caches", &format!("{cached}, 1 SET tracked:a y > +OK, {{}}"), &format!("{named}, 1 PING > +PONG"), &format!("1 PING > +PONG, {named}")),
        ("Local caches", &format!("{tracks}, 1 EVAL_RO 'calls: GET tracked:a' {{}} > *1 +x, 2 DEL tracked:a > :1, 1 ! *2 +invalidate $-1, wait"), "0", "1 tracked:a"),
        ("Locks", "1 SET lock:200 a NX > +OK, 2 SET lock:200 b NX > {}", "$-1", "+OK"),
        ("Locks", "1 SET lock:200 a NX > +OK, wait, 2 GET lock:200 > {}", "$-1", "+a"),
        ("Locks", "1 SET lock:200 a NX > +OK, 2 GET lock:200 > {}", "+a", "$-1"),
        ("Scans", "1 SET scan:kept:a x > +OK, 2 SCAN 0 MATCH scan:* > *2 +0 {}", "*1 +scan:kept:a", "*0"),
        ("Overtaken", "1 GET k{}, wait", " > +v", ""),
        ("Sleeping", "1 BLPOP queue:a 0, 2 RPUSH queue:a x > :1, {}wait", "1 > +x, ", ""),
        ("Sleeping", "1 BLPOP once:a 0, 2 RPUSH once:a x > :1, {}wait", "1 > +x, ", ""),
        ("Shares", &shared, &" > +job, 2 BLPOP shared 0".repeat(20), ""),
        ("Replies", "1 BLPOP k 0.5, {}1 > *-1", "wait, ", ""),
        ("Replies", "1 SET k v > {}", "-OOM", "-CLUSTERDOWN"),
        ("Dialogues", "1 ECHO expect:1|2 > +, 1 INCR k > :1, 1 INCR k > {}", ":2", ":3"),
    ];

    for (check, history, right, wrong) in cases {
        assert_eq!(failure(&history.replace("{}", right)), None, "{history}");
        assert_eq!(
            failure(&history.replace("{}", wrong)),
            Some(check),
            "{history}"
        );
    }
}

/// A check knows its keys by their names, and would pass if an application gave them others.
#[test]
fn random_runs_complete_operations_for_every_check() {
    let mut missing = Vec::from(PREFIXES.map(|(_, topic)| topic));
    for seed in 0..20 {
        let mut run = CheckedRun::new(RunMode::ShippedCalm, seed, Mutants::default());
        assert_eq!(run.run(2_000), None);
        let history = &run
            .checks
            .applications
            .as_ref()
            .expect("the mode has them")
            .history;
        missing.retain(|topic| !history.of(*topic).any(|op| op.is_done()));
    }
    assert_eq!(missing, []);
}

/// The script takes the leader a second, and then its followers another.
#[test]
fn a_reply_is_overdue_after_the_timeout_and_the_long_steps() {
    let text = format!(
        "{HEADER}\nname = 'overdue'\nnodes = 3\nend = '9s'\n\
         actions = [{{ at = '1s', do = 'send', client = 1, lines = [\"EVAL 'calls: LOOP 99000000' 0\"] }}]"
    );
    let mut world = World::new(Scenario::parse(&text).expect("well-formed").into());
    let mut checks = Applications::of(Some(RunMode::ShippedCalm)).expect("it has applications");

    let is_no_reply = |event: &&ConnectionEvent| !matches!(event.traffic, Traffic::Reply(_));
    while let Some(step) = world.step().filter(|step| step.time.0 < 9_000_000) {
        checks.observe_servers(&world, &step);
        let traffic = step.traffic().filter(is_no_reply);
        assert_eq!(checks.observe(step.time, traffic, |_| true), Ok(()));
        if checks.check_timeouts(&world).is_err() {
            break;
        }
    }
    let failed_at = world.now().0 / 1_000;
    assert!((6_900..7_500).contains(&failed_at), "{failed_at} ms");
}

#[test]
fn an_invariant_without_its_subject_judges_no_time() {
    let judged = |application: &str| {
        let text = format!(
            "{HEADER}\nname = 'judged'\nnodes = 3\nend = '2s'\n\
             actions = [{{ at = '1s', do = 'run_application', client = 1, application = '{application}', \
             duration = '1s', connections = 4 }}]"
        );
        let mut world = World::new(Scenario::parse(&text).expect("well-formed").into());
        let mut checks = Applications::of(Some(RunMode::ShippedCalm)).expect("it has applications");
        let mut time = JudgedTime::default();
        while let Some(step) = world.step().filter(|step| step.time.0 < 2_000_000) {
            assert_eq!(checks.observe(step.time, step.traffic(), |_| true), Ok(()));
            checks.count_judged_time(&world, Duration::millis(1), &mut time);
        }
        Vec::from_iter(time.percentages().map(|(name, _)| name))
    };

    assert_eq!(judged("lists"), ["Overtaken", "Timeouts"]);
    assert_eq!(judged("jobs"), ["Overtaken", "Sleeping", "Timeouts"]);
    assert_eq!(
        judged("notifications"),
        ["Notifications", "Overtaken", "Timeouts"]
    );
}
