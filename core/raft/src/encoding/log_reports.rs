//! The bytes of the start check's question and answer. Release 0.11.0 sends both as a status
//! response, so they are encoded as one. It ignores what follows the fields that it knows.

use crate::{LogReport, Message, ReportRequest, ReportResponse, Status};
use flotilla_types::{Duration, Position, Term};
use serde::{Deserialize, Serialize};

/// The first byte of the status. The statuses of the layer above Raft begin with lower ones.
const MARK: u8 = 3;

/// The fields that release 0.11.0 knows.
#[derive(Serialize, Deserialize)]
struct Head {
    run: u64,
    is_answer: bool,
    term: Term,
    last: Position,
    committed: Position,
    may_lead: bool,
}

/// The fields that follow. They are left out if all have their defaults.
#[derive(Default, PartialEq, Serialize, Deserialize)]
struct Tail {
    wait: Duration,
    is_disk_stalled: bool,
    is_waiting: bool,
}

/// Returns the status that stands for a question or an answer, or `None` for any other message.
pub(super) fn to_status(message: &Message) -> Option<Status> {
    let (run, report, is_waiting) = match message {
        Message::ReportRequest(request) => (request.run, request.report, request.is_waiting),
        Message::ReportResponse(response) => (response.run, response.report, false),
        _ => return None,
    };
    let head = Head {
        run,
        is_answer: matches!(message, Message::ReportResponse(_)),
        term: report.term,
        last: report.last,
        committed: report.committed,
        may_lead: report.may_lead,
    };
    let tail = Tail {
        wait: report.wait,
        is_disk_stalled: report.is_disk_stalled,
        is_waiting,
    };

    let content = if tail == Tail::default() {
        postcard::to_vec(&(MARK, head))
    } else {
        postcard::to_vec(&(MARK, head, tail))
    };
    let content = content.expect("every report can be encoded");
    Some(Status {
        term: report.term,
        content: content.into(),
    })
}

/// Returns the question or answer that a status response stands for, if any.
pub(super) fn from_status(status: &Status) -> Option<Message> {
    let content = status.content.strip_prefix(&[MARK])?;
    let (head, rest) = postcard::take_from_bytes::<Head>(content).ok()?;
    let (tail, _) = postcard::take_from_bytes::<Tail>(rest).unwrap_or_default();

    let run = head.run;
    let report = LogReport {
        term: head.term,
        last: head.last,
        committed: head.committed,
        may_lead: head.may_lead,
        wait: tail.wait,
        is_disk_stalled: tail.is_disk_stalled,
    };
    Some(if head.is_answer {
        Message::ReportResponse(ReportResponse { run, report })
    } else {
        Message::ReportRequest(ReportRequest {
            run,
            is_waiting: tail.is_waiting,
            report,
        })
    })
}
