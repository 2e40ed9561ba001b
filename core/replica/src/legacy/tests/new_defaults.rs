//! A setting that a client changes during the raise to level 11 outlasts that level's defaults.

use super::{NODES, in_session, stored};
use crate::testing::cluster::TestCluster;
use crate::{Outcome, RequestBody};
use flotilla_cache::{Answer, Operation, Refusal, SessionId};
use flotilla_types::{Duration, Level};

/// Returns a cluster whose leader has just applied the raise, that leader, and an unused session.
fn just_raised() -> (TestCluster, u32, SessionId) {
    let mut cluster = stored(Level::TEN);
    cluster.start_all();
    cluster.step_until(|cluster| cluster.find_leader().is_some());
    cluster.step_for(Duration::secs(2));
    let leader = cluster.leader();
    let [operator, client] = [(); 2].map(|()| cluster.open_session());

    let raise = in_session(operator, 1, Operation::RaiseLevel(Level::ELEVEN));
    cluster.send(leader, RequestBody::Command(raise));
    cluster.step_until(|cluster| cluster.replica(leader).level() == Level::ELEVEN);
    (cluster, leader, client)
}

fn set_policy(cluster: &mut TestCluster, leader: u32, session: SessionId, policy: &str) -> Outcome {
    let change = Operation::Configure(vec![("policy".into(), policy.into())]);
    cluster.request_in_steps(leader, RequestBody::Command(in_session(session, 1, change)))
}

fn is_configured(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Applied { answer, .. } if *answer == Answer::Configured)
}

/// Waits until the defaults of level 11 are in force, and returns the policy then.
fn final_policy(cluster: &mut TestCluster, leader: u32) -> String {
    cluster.step_until(|cluster| has_new_defaults(cluster, leader));
    cluster.replica(leader).cache().policy().to_string()
}

fn has_new_defaults(cluster: &TestCluster, leader: u32) -> bool {
    cluster.replica(leader).cache().config().batch_operations == 1_000_000
}

#[test]
fn a_policy_stays_at_whichever_step_of_the_raise_it_is_set() {
    let (mut cluster, leader, session) = just_raised();
    assert!(!has_new_defaults(&cluster, leader));
    while !has_new_defaults(&cluster, leader) {
        for policy in ["s3-fifo", "lru"] {
            let mut cluster = cluster.clone();
            let outcome = set_policy(&mut cluster, leader, session, policy);
            assert!(is_configured(&outcome), "{outcome:?}");
            assert_eq!(final_policy(&mut cluster, leader), policy);
        }
        cluster.step();
    }
}

#[test]
fn while_a_voter_is_down_only_a_change_that_its_return_would_undo_is_refused() {
    for (policy, expected) in [("s3-fifo", "noeviction"), ("lru", "lru")] {
        let (mut cluster, leader, session) = just_raised();
        let down = NODES.into_iter().find(|node| *node != leader).unwrap();
        cluster.kill(down);

        match set_policy(&mut cluster, leader, session, policy) {
            Outcome::Refused(Refusal::Setting(why)) if policy != expected => {
                assert!(why.contains(&format!("start or remove n{down}")), "{why}");
            }
            outcome => assert!(is_configured(&outcome) && policy == expected, "{outcome:?}"),
        }

        cluster.start(down);
        assert_eq!(final_policy(&mut cluster, leader), expected);
    }
}
