//! The fuzz target for the trace of a user's own Raft, which the page opens from a link.

use flotilla_core::trace::Trace;
use flotilla_core::view::{Look, TraceSession, WindowQuery};

/// Checks that no text makes the reader, the checks, a sentence or a view panic, and a trace reads
/// back what it writes.
pub fn trace(bytes: &[u8]) {
    let Ok(trace) = Trace::read(&String::from_utf8_lossy(bytes)) else {
        return;
    };

    let lines = trace.lines().len();
    for line in 0..lines {
        assert!(!trace.caption(line).is_empty());
    }
    if let Some(failure) = trace.failure() {
        assert!(failure.story.iter().all(|step| step.line <= failure.line));
        assert!(!trace.state_in_words(0, failure.line).is_empty());
    }

    let again = Trace::read(&trace.to_string()).expect("it reads what it writes");
    assert_eq!(again.header(), trace.header());
    let events = |trace: &Trace| {
        Vec::from_iter(trace.lines().iter().filter_map(|line| line.step().cloned()))
    };
    assert_eq!(
        (again.lines().len(), events(&again)),
        (lines, events(&trace))
    );

    look_at_each_step(&trace.to_string());
}

/// Steps through a trace, with the queries that the page makes.
fn look_at_each_step(text: &str) {
    let mut session = TraceSession::read(text).expect("it is a trace");
    let look = Look {
        server: Some(1),
        message: Some(0),
        ..Look::default()
    };
    drop((session.view(), session.story()));

    while session.step_forward() {
        let frame = session.update(&look).frame;
        for event in session.step_events(frame.step) {
            assert!(session.why(event.id, 10).is_some());
        }
        drop((session.stage(), session.printed_by(1)));
        session.changed_logs();
    }

    let to = session.update(&look).frame.end_time;
    drop(session.window(&WindowQuery {
        from: 0,
        to,
        limit: 100,
        without: Vec::new(),
        traces: true,
    }));
}
