use crate::{Diagnosis, Judgment, KeyName, Session, prepared_harm};
use expect_test::{expect, expect_file};
use flotilla_frame::events::event_id;
use flotilla_sim::Scenario;
use flotilla_types::{Duration, InjectedBug, Mutants, with_header};

fn played(scenario: Scenario) -> Session {
    let end = scenario.end;
    let mut session = Session::new(scenario);
    session.seek(end, u64::MAX);
    session
}

fn parsed(text: &str) -> Scenario {
    Scenario::parse(text).expect("a scenario")
}

fn text(diagnosis: &Diagnosis) -> String {
    let Diagnosis {
        question,
        verdict,
        cause,
        ..
    } = diagnosis;
    let links = diagnosis.links.iter().map(|link| {
        let line = format!("  {}. {}", link.title, link.detail);
        format!("{}\n", line.trim_end())
    });
    let head = format!("{question} {verdict}");
    format!("{}\n{cause}\n{}", head.trim_end(), String::from_iter(links))
}

/// Returns the name of the bug that a diagnosis blames.
fn blamed(diagnosis: &Diagnosis) -> Option<&str> {
    let mut links = diagnosis.links.iter();
    let deviation = links.find_map(|link| link.deviation.as_ref())?;
    Some(&deviation.rule.as_ref()?.name)
}

/// Explains the newest replies of a run, oldest first.
fn last_replies(session: &Session, count: usize) -> Vec<Diagnosis> {
    let records = session.log.command_log.records.iter().rev();
    let replies = records.filter_map(|record| session.reply(record));
    let diagnoses = replies.filter_map(|reply| session.diagnosis(reply.event));
    let mut diagnoses = Vec::from_iter(diagnoses.take(count));
    diagnoses.reverse();
    diagnoses
}

#[test]
fn the_harm_of_a_bug_leads_to_its_decision_and_without_the_bug_none_is_blamed() {
    let mut chains = String::new();
    let mut runs = 0;
    for bug in InjectedBug::ALL.iter().map(|bug| bug.name()) {
        let Some(harm) = prepared_harm(bug) else {
            continue;
        };
        runs += 1;
        let scenario = parsed(&harm.found.toml);
        let mut session = played(scenario.clone());
        let event = event_id(harm.found.step, 0);
        let diagnosis = session.diagnosis(event).expect("a check fails");
        chains += &format!("{bug}\n{}\n", text(&diagnosis));

        assert_eq!(blamed(&diagnosis), Some(bug), "{}", text(&diagnosis));
        assert!(
            diagnosis.cause.contains(" because "),
            "{}",
            text(&diagnosis)
        );
        assert_eq!(diagnosis.judgment, Judgment::Wrong, "{bug}");
        let groups = session.summary().findings;
        assert!(!groups.is_empty(), "{bug}");
        for finding in groups.iter().flat_map(|group| &group.findings) {
            let diagnosis = &finding.diagnosis;
            assert_eq!(blamed(diagnosis), Some(bug), "{}", text(diagnosis));
        }

        let mut sound = played(Scenario {
            mutants: Mutants::default(),
            ..scenario
        });
        assert_eq!(sound.summary().findings, [], "{bug}");
        for diagnosis in last_replies(&sound, 4) {
            assert_eq!(blamed(&diagnosis), None, "{bug}");
            assert_eq!(diagnosis.judgment, Judgment::Right, "{}", text(&diagnosis));
        }
    }

    assert!(runs >= 13, "{runs}");
    expect_file!["prepared.txt"].assert_eq(&chains);
}

#[test]
fn the_summary_of_the_incident_begins_with_its_wrong_replies() {
    let text_of_run = include_str!("../../../../../tests/scenarios/another-life-believed.toml");
    let mut session = played(parsed(text_of_run));
    let summary = session.summary();

    let mut shown = format!("{}\n", summary.title);
    for group in &summary.findings {
        shown += &format!("{}, {} explained\n", group.title, group.findings.len());
        for finding in &group.findings[..2] {
            let Diagnosis { verdict, cause, .. } = &finding.diagnosis;
            let sentence = format!("{verdict} {cause}");
            shown += &format!("  {}: {}\n", finding.title, sentence.trim_start());
        }
    }
    for alert in &summary.alerts {
        shown += &format!("{}\n", alert.caption);
    }
    let end = session.timeline.head_step();
    for key in ["new-2-2", "old-1-1"] {
        let diagnosis = session.key_diagnosis(&KeyName::new(0, key.as_bytes()), end);
        shown += &text(&diagnosis.expect("servers run"));
    }

    expect![[r#"
        20 wrong replies and 2 failed checks in these 16 seconds
        20 wrong replies, 20 explained
          c1 got nil for GET later-1: The right answer was "v1". n3 never applied the write, because it trusts a snapshot of another cluster.
          c2 got nil for GET new-2-2: The right answer was "v2". n3 never applied the write, because it trusts a snapshot of another cluster.
        2 failed checks, 2 explained
          Applied is committed: n3 starts with a state that has applied index 1119, but it knows only of commits up to 0: it will skip the entries in between. That is because n3 trusts a snapshot of another cluster.
          Linearizable: The right answer was "v1". n3 never applied the write, because it trusts a snapshot of another cluster.
        n2 can count on two of three voters. One more failure stops writes.
        n2 has not heard from n3 for more than 500 ms.
        n1 warns that n3 has another history.
        n2 warns that n3 has another history.
        n1 can count on two of three voters. One more failure stops writes.
        n1 has not heard from n3 for more than 500 ms.
        n3 warns that n1 has another history.
        n3 warns that n2 has another history.
        n3 has applied no entry for over 1 s.
        Why doesn't n3 have new-2-2?
        n3 never applied the write, because it trusts a snapshot of another cluster.
          n3 skips entry 14, SET new-2-2 v2. It believes that it has applied 1119 entries.
          n3 loads a snapshot of cluster 74aa, up to its entry 1119. This is the injected bug.
          n3 restarts. The scenario does this.
          A new cluster starts with empty disks. Only n3 keeps its data. The scenario does this.
        Why does n3 have this value of old-1-1?
        n3 has old-1-1 without an entry that wrote it, because it trusts a snapshot of another cluster.
          n3 loads a snapshot of cluster 74aa, up to its entry 1119. This is the injected bug.
          n3 restarts. The scenario does this.
          A new cluster starts with empty disks. Only n3 keeps its data. The scenario does this.
    "#]].assert_eq(&shown);
}

#[test]
fn a_reply_leads_to_the_entry_that_wrote_or_removed_its_key() {
    let session = played(parsed(with_header!(
        r#"name = "x"
        seed = 11
        end = "4s"
        nodes = 3
        actions = [
          { at = "500ms", do = "put", client = 1, key = "pet", value = "cat" },
          { at = "600ms", do = "put", client = 1, key = "code", value = "1", ttl = "100ms" },
          { at = "700ms", do = "redis", client = 1, command = "SET pet dog NX" },
          { at = "800ms", do = "redis", client = 1, command = "GET pet" },
          { at = "1500ms", do = "get", client = 1, key = "code" },
          { at = "1600ms", do = "get", client = 1, key = "other" },
          { at = "2s", do = "isolate", node = 3 },
          { at = "2100ms", do = "delete", client = 1, key = "pet" },
          { at = "2200ms", do = "get", client = 1, key = "pet", node = 3, path = "stale" },
          { at = "2300ms", do = "get", client = 1, key = "pet", node = 1 },
        ]"#
    )));

    let shown = String::from_iter(last_replies(&session, 9).iter().map(text));
    expect![[r#"
        Why did c1 get OK? The reply is right.
        n1 applies the write as entry 3.
        Why did c1 get OK? The reply is right.
        n1 applies the write as entry 4.
        Why did c1 get nil? The reply is right.
        The previous write was SET pet cat, in entry 3.
          n1 applies entry 6, SET pet dog NX.
          n1 applies entry 3, SET pet cat.
        Why did c1 get "cat"? The reply is right.
        The last write was SET pet cat, in entry 3.
          n1 reads pet from its own cache. It answers "cat".
          n1 applies entry 3, SET pet cat.
        Why did c1 get nil? The reply is right.
        The key code expired, in entry 5.
          n1 reads code from its own cache. It answers nil.
          n1 removes code in entry 5. The key has expired.
          n1 applies entry 4, SET code 1 PX 100.
        Why did c1 get nil? The reply is right.
        No write to other has been applied.
          n1 reads other from its own cache. It answers nil.
        Why did c1 get 1? The reply is right.
        The previous write was SET pet cat, in entry 3.
          n1 applies entry 7, DEL pet.
          n1 applies entry 3, SET pet cat.
        Why did c1 get "cat"? The read allows a stale value, so it isn't checked.
        n3 has not applied the write yet. Before that, n3 is isolated from n1 and n2.
          n3 reads pet from its own cache. It answers "cat".
          n1 applies entry 7, DEL pet.
          n3 is isolated from n1 and n2. The scenario does this.
        Why did c1 get nil? The reply is right.
        The last write was DEL pet, in entry 7.
          n1 reads pet from its own cache. It answers nil.
          n1 applies entry 7, DEL pet.
    "#]]
    .assert_eq(&shown);
}

#[test]
fn an_evicted_key_leads_to_its_eviction() {
    let session = played(parsed(with_header!(
        r#"name = "x"
        seed = 11
        end = "6s"
        nodes = 3
        actions = [
          { at = "500ms", do = "write", client = 1, keys = 200, prefix = "key-" },
          { at = "5s", do = "get", client = 1, key = "key-1" },
        ]
        [cache]
        capacity_bytes = 1024
        policy = "lru""#
    )));

    expect![[r#"
        Why did c1 get nil? The reply is right.
        The key key-1 was evicted to make room, in entry 115.
          n1 reads key-1 from its own cache. It answers nil.
          n1 evicts key-1 in entry 115. The cache is full, and the policy lru chooses this key.
          n1 applies entry 3, SET key-1 v1.
    "#]]
    .assert_eq(&text(&last_replies(&session, 1)[0]));
}

#[test]
fn an_exercise_hides_its_bug_and_a_wrong_reply_is_not_confirmed_when_it_repeats() {
    let harm = prepared_harm("reads-without-confirming").expect("a prepared run");
    let mut scenario = parsed(&harm.found.toml);
    let mut repeated = scenario.actions[3].clone();
    repeated.at = repeated.at + Duration::millis(20);
    scenario.actions.insert(4, repeated);
    scenario.expect = Default::default();
    let end = scenario.end;

    for task in [
        r#"bugs = ["reads-without-confirming", "votes-twice"]"#,
        r#"rule = "vote""#,
    ] {
        let file = format!("{}\n[exercise]\ntask = \"x\"\n{task}", scenario.to_toml());
        let mut session = Session::parse(&file).expect("an exercise");
        session.seek(end, u64::MAX);

        let groups = session.summary().findings.into_iter();
        let findings = groups.flat_map(|group| group.findings);
        let mut all = Vec::from_iter(findings.map(|finding| finding.diagnosis));
        all.extend(last_replies(&session, 2));
        assert!(all.len() > 2);
        for diagnosis in all {
            assert_ne!(diagnosis.judgment, Judgment::Right, "{}", text(&diagnosis));
            assert_eq!(blamed(&diagnosis), None, "{task}");
            assert_eq!(diagnosis.cause, diagnosis.symptom, "{task}");
        }
    }
}

#[test]
fn a_key_is_marked_as_code_and_a_word_that_looks_like_it_is_not() {
    let session = played(parsed(with_header!(
        "name = 'x'\nend = '1s'\nnodes = 3
        actions = [{ at = '600ms', do = 'put', client = 1, key = 'own', value = 'Ann  Lee' },
                   { at = '800ms', do = 'get', client = 1, key = 'own' }]"
    )));
    let marked = last_replies(&session, 1).remove(0).marked;
    let sentences = marked.iter().map(|phrases| {
        let parts = phrases.iter().map(|phrase| {
            let tick = if phrase.is_code { "`" } else { "" };
            format!("{tick}{}{tick}", phrase.text)
        });
        String::from_iter(parts) + "\n"
    });
    expect![[r#"
        n1 reads `own` from its own cache
        It answers `"Ann  Lee"`.
        n1 applies entry 3, `SET own "Ann  Lee"`
        Why did c1 get `"Ann  Lee"`?
        The last write was `SET own "Ann  Lee"`, in entry 3.
        The last write was `SET own "Ann  Lee"`, in entry 3.
    "#]]
    .assert_eq(&String::from_iter(sentences));
}

#[test]
fn the_replies_of_a_redis_client_are_named_as_it_gets_them_and_follow_the_data() {
    let send = |at: u32, lines: &str| {
        format!("{{ at = '{at}ms', do = 'send', client = 1, lines = [{lines}] }},")
    };
    let cases = [
        send(1_000, "'MULTI', 'INCR a', 'EXPIRE a 60', 'EXEC'"),
        send(900, "'WATCH a'")
            + "{ at = '950ms', do = 'redis', client = 2, command = 'SET a 5' },"
            + &send(1_000, "'MULTI', 'INCR a', 'EXEC'"),
        send(1_000, "'MULTI', 'SET a x', 'INCR a', 'EXEC'"),
        send(1_000, "'MULTI', 'SET a x', 'INCR a', 'EXEC'") + &send(1_100, "'GET a'"),
        "{ at = '999ms', do = 'isolate', node = 1 },".to_string()
            + &send(1_000, "'SET pet cat'")
            + "{ at = '1010ms', do = 'crash', node = 1 },"
            + &send(2_000, "'GET pet'"),
    ];

    let texts = cases.map(|actions| {
        let first = send(600, "'SET a 1'");
        let session = played(parsed(&format!(
            "{}\nname = 'x'\nseed = 856\nend = '3s'\nnodes = 3\nclients.count = 2
            actions = [{first}{actions}]",
            flotilla_types::HEADER
        )));
        let diagnosis = last_replies(&session, 1).remove(0);

        // The arrival of the message and the reply on the connection get the same explanation.
        let line = session.transcript(1).pop().and_then(|line| line.event);
        let events = session.step_events(super::event_step(line.expect("a reply")));
        for event in events.iter().filter(|event| event.place == "c1") {
            assert_eq!(session.diagnosis(event.id).as_ref(), Some(&diagnosis));
        }
        text(&diagnosis)
    });

    expect![[r#"
        Why did c1 get [2 1]? The reply is right.
        The previous write was SET a 1, in entry 3.
          n1 applies entry 4, MULTI; INCR a; EXPIRE a 60; EXEC.
          n1 applies entry 3, SET a 1.

        Why did c1 get nil? The reply is right.
        The previous write was SET a 5, in entry 5.
          n1 applies entry 6, WATCH a; MULTI; INCR a; EXEC.
          n1 applies entry 5, SET a 5.

        Why did c1 get EXECABORT command 2 failed, so F…? The reply is right.
        The previous write was SET a 1, in entry 3.
          n1 applies entry 4, MULTI; SET a x; INCR a; EXEC.
          n1 applies entry 3, SET a 1.

        Why did c1 get "1"? The reply is right.
        The last write was SET a 1, in entry 3. c1's MULTI; SET a x; INCR a; EXEC has not taken effect.
          n1 reads a from its own cache. It answers "1".
          c1 sends MULTI; SET a x; INCR a; EXEC. It has changed no cache.
          n1 applies entry 3, SET a 1.

        Why did c1 get nil? The reply is right.
        No write to pet has been applied. c1's SET pet cat has not taken effect.
          n2 reads pet from its own cache. It answers nil.
          c1 sends SET pet cat. It has changed no cache.
    "#]].assert_eq(&texts.join("\n"));
}
