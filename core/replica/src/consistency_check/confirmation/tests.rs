use crate::log_identity::history_name::HistoryName;
use crate::testing::cluster::TestCluster;
use crate::{Input, NotReady, PeerReport, Readiness};
use flotilla_types::{Duration, Level};

/// Lets n3's messages come without proofs. A sender that its founding `binds` owes one. The appends
/// of any other are accepted, but only a ruling can confirm them.
fn withhold_proofs(cluster: &mut TestCluster, binds: bool) {
    let id = cluster.replica(3).founding().expect("it is committed").0;
    cluster.server(3).hears_name = Some(HistoryName::Founding { id, binds });
}

/// Lets n3 miss the leader's messages for longer than an election timeout.
fn cut_off_n3(cluster: &mut TestCluster) {
    cluster.server(3).is_deaf = true;
    cluster.wait(Duration::secs(1));
    cluster.server(3).is_deaf = false;
}

#[test]
fn an_append_confirms_a_returning_follower_without_any_status() {
    for level in [Level::TEN, Level::ELEVEN] {
        let mut cluster = TestCluster::at_level(3, level);
        cut_off_n3(&mut cluster);
        assert!(!cluster.replica(3).is_confirmed());

        cluster.server(3).late_status_requests = Some(Vec::new());
        cluster.wait(Duration::millis(100));
        assert!(cluster.replica(3).is_confirmed());
    }
}

#[test]
fn without_a_proof_a_follower_takes_only_entries_that_follow_one_with_a_nonce() {
    for level in [Level::TEN, Level::ELEVEN] {
        let mut cluster = TestCluster::at_level(3, level);
        withhold_proofs(&mut cluster, true);
        cluster.write(&["SET", "color", "blue"]);
        cluster.wait(Duration::millis(100));

        let [of_leader, own] = [1, 3].map(|id| cluster.replica(id).raft().log().last());
        assert_eq!(own == of_leader, level == Level::ELEVEN);
    }
}

#[test]
fn a_ruling_from_an_earlier_return_confirms_nothing() {
    let mut cluster = TestCluster::at_level(3, Level::TEN);
    withhold_proofs(&mut cluster, false);
    let rulings_of_return = |cluster: &mut TestCluster| {
        cut_off_n3(cluster);
        cluster.server(3).late_status_requests = Some(Vec::new());
        cluster.wait(Duration::millis(100));
        cluster.server(3).late_status_requests.replace(Vec::new())
    };
    let rulings = [(); 2].map(|()| rulings_of_return(&mut cluster));

    let confirmed = rulings.map(|rulings| {
        for ruling in rulings.expect("they were held back") {
            cluster.server(3).inputs.push(Input::Message(ruling));
        }
        cluster.wait(Duration::ZERO);
        cluster.replica(3).is_confirmed()
    });
    assert_eq!(confirmed, [false, true]);
}

#[test]
fn a_follower_needs_a_match_with_the_leader_of_the_very_next_term() {
    let mut cluster = TestCluster::at_level(3, Level::TEN);
    withhold_proofs(&mut cluster, false);
    let term = cluster.replica(3).term();
    cluster.server(3).late_status_requests = Some(Vec::new());
    cluster.let_lead(2);

    assert_eq!(cluster.replica(3).term(), term.next());
    assert!(!cluster.replica(3).is_confirmed());
}

#[test]
fn a_follower_passes_reads_on_after_its_own_long_step_but_stays_ready() {
    let mut cluster = TestCluster::new(3);
    cluster.wait(Duration::secs(2));
    let began = cluster.now;
    cluster.server(3).is_paused = true;
    cut_off_n3(&mut cluster);
    cluster.server(3).is_paused = false;
    let ended = cluster.now;

    // The next step begins, and has not handled the leader's messages yet.
    let mut replica = cluster.replica(3).clone();
    let shared = replica.shared().clone();
    replica.confirmation_mut().note_silence(&shared, ended);
    assert!(!replica.is_confirmed());

    let not_ready = |ended| {
        let mut readiness = Readiness::default();
        readiness.on_report(&PeerReport {
            leads: true,
            ..PeerReport::default()
        });
        readiness.on_long_step(began, ended);
        readiness.not_ready(&replica, cluster.now)
    };
    assert_eq!(not_ready(ended), None);
    let earlier = ended - Duration::millis(400);
    assert_eq!(not_ready(earlier), Some(NotReady::Unconfirmed));
}
