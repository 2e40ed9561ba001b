//! The client of each story "Your application" sees what the story says.

use super::run_scenario;
use expect_test::expect;
use flotilla_core::redis::Value;
use flotilla_core::sim::{Scenario, Traffic};
use flotilla_tests::FILES;

fn conversation(id: &str) -> String {
    let file = FILES.iter().find(|file| file.id == id).expect("a story");
    let run = run_scenario(Scenario::parse(file.text).expect("a scenario"));
    let own = run.traffic.iter().filter(|(_, client, _)| *client == 1);
    let lines = own.filter_map(|(_, _, traffic)| match traffic {
        Traffic::Sent(words) => Some(format!("\n{}", String::from_utf8_lossy(&words.join(&b' ')))),
        Traffic::Reply(reply) | Traffic::Message(reply) => {
            Some(format!(" -> {}", Value::decode(&mut &reply[..])?))
        }
        Traffic::Closed(_) => Some(" -> closed".into()),
        _ => None,
    });
    format!("# {id}{}\n", String::from_iter(lines))
}

#[test]
fn each_story_shows_its_failure_and_then_its_cure_under_the_same_crash() {
    let ids = [
        "counted-twice",
        "own-lock",
        "job-disappears",
        "missed-message",
    ];

    expect![[r##"
        # counted-twice
        SET visits 0 -> OK
        INCR visits -> closed
        INCR visits -> 2
        DEL visits -> 1
        SADD visits v17 -> closed
        SADD visits v17 -> 0
        SCARD visits -> 1

        # own-lock
        DEL lock -> 0
        SET lock 1 NX PX 2000 -> closed
        SET lock 1 NX PX 2000 -> nil
        SET lock t42 NX GET PX 2000 -> closed
        SET lock t42 NX GET PX 2000 -> "t42"
        WATCH lock
        GET lock -> OK -> "t42"
        MULTI
        DEL lock
        EXEC -> OK -> QUEUED -> [1]

        # job-disappears
        LPUSH jobs a b c -> 3
        BRPOP jobs 0 -> closed
        BRPOP jobs 0 -> ["jobs" "b"]
        BLMOVE jobs mine RIGHT LEFT 0 -> closed
        LRANGE mine 0 -1 -> ["c"]
        LREM mine 1 c -> 1

        # missed-message
        SUBSCRIBE news -> ["subscribe" "news" 1] -> ["message" "news" "one"] -> closed
        SUBSCRIBE news -> ["subscribe" "news" 1] -> ["message" "news" "three"]
        UNSUBSCRIBE -> ["unsubscribe" "news" 0]
        XREAD BLOCK 0 STREAMS feed 0 -> [["feed" [["1-0" ["text" "one"]]]]]
        XREAD BLOCK 0 STREAMS feed 1-0 -> closed
        XREAD BLOCK 0 STREAMS feed 1-0 -> [["feed" [["2-0" ["text" "two"]]]]]
    "##]]
    .assert_eq(&ids.map(conversation).join("\n"));
}
