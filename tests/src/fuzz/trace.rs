//! The trace of a user's own Raft, which the page opens from a link.

use flotilla_core::trace::internal::Trace;

/// No text makes the reader, the checks or a sentence panic, and a trace reads back what it writes.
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
}
