//! The metrics and alerts of the moment shown.

use crate::{Frame, MarkerKind, NodeDetail, Session};
use flotilla_replica::monitoring::Severity;
use flotilla_types::{Duration, Instant, with_header};

/// Three servers, of which two crash, one after the other.
fn shown(ms: u64) -> (Session, Frame) {
    let text = with_header!(
        "name = \"alerts\"
        end = \"9s\"
        nodes = 3
        actions = [
          { at = \"1s\", do = \"crash\", node = 1 },
          { at = \"3s\", do = \"crash\", node = 2 },
        ]"
    );
    let mut session = Session::parse(text).expect("well-formed");
    session.run_until(Instant::ZERO + Duration::millis(ms), u64::MAX);
    let frame = session.frame();
    (session, frame)
}

fn alerts(frame: &Frame, severity: Severity) -> Vec<&str> {
    let all = frame.nodes.iter().flat_map(|node| &node.alerts);
    let those = all.filter(|alert| alert.severity == severity);
    those.map(|alert| alert.name.as_str()).collect()
}

#[test]
fn a_frame_has_the_alerts_of_its_moment() {
    let (mut session, healthy) = shown(900);
    assert!(healthy.nodes.iter().all(|node| node.alerts.is_empty()));

    session.seek(Instant(2_900_000), u64::MAX);
    let one_down = session.frame();
    assert_eq!(
        alerts(&one_down, Severity::Warning),
        ["quorum-at-risk", "follower-silent"]
    );

    session.seek(Instant(5_000_000), u64::MAX);
    let two_down = session.frame();
    assert_eq!(alerts(&two_down, Severity::Critical), ["no-leader"]);
    let marks = session.frame().markers;
    assert!(marks.is_empty(), "they were sent already");

    session.seek(Instant(900_000), u64::MAX);
    assert!(alerts(&session.frame(), Severity::Critical).is_empty());
}

#[test]
fn alerts_are_marked_on_the_timeline() {
    let (_, frame) = shown(5_000);
    let alert = |kind: &MarkerKind| matches!(kind, MarkerKind::Alert);
    let marks = frame.markers.iter().filter(|mark| alert(&mark.kind));
    let times: Vec<u64> = marks.map(|mark| mark.time).collect();
    let events = frame.events.iter().filter(|event| event.kind == "alert");
    let raised: Vec<u64> = events.map(|event| event.time).collect();
    assert!(!raised.is_empty());
    assert_eq!(times, raised);
}

#[test]
fn only_running_servers_have_metrics() {
    let opened = shown(2_000).0.details(usize::MAX);
    let [one, two, three] = &opened[..] else {
        panic!("there are three");
    };
    assert!(one.metrics.is_empty());

    let names = |opened: &NodeDetail| -> Vec<String> {
        let groups = opened.metrics.iter();
        groups.map(|group| group.name.clone()).collect()
    };
    let leadership = &three.metrics[0];
    let two = names(two);
    let three = names(three);
    let leads = if two.len() > three.len() { two } else { three };
    let expected = ["Leadership", "Log", "Cache", "Disk", "Follower n1"];
    assert_eq!(leads[..5], expected);

    let row = |name: &str| {
        let row = leadership.rows.iter().find(|row| row.name == name);
        row.map(|row| row.value.clone())
    };
    assert_ne!(row("Term"), Some("0".into()));
    assert_ne!(row("Leader"), Some("none".into()));
}
