//! A client's request in fewer words, for places with little room.

use super::cache::told;
use crate::model::RequestLabel;
use flotilla_cache::text;
use flotilla_sim::{Answered, AsCommand, Operation as Request};

/// Returns the key and the value of a `SET`.
fn key_and_value(request: &Request) -> Option<(String, String)> {
    match request {
        Request::Redis { command, .. } if command.row()?.name == "set" => {
            let words = command.words();
            Some((text(&words[1]), text(&words[2])))
        }
        Request::CompareAndSwap { key, value, .. } => Some((text(key), text(value))),
        _ => None,
    }
}

/// Formats a request without its value, server or kind of read: `SET color`.
pub(crate) fn short(request: &Request) -> String {
    match key_and_value(request) {
        Some((key, _)) => format!("SET {key}"),
        None => AsCommand(&request.into()).to_string(),
    }
}

/// Labels a request in a chart, with the value that it writes or has found.
pub fn label(request: &Request, answered: Option<&Answered>) -> RequestLabel {
    let short = short(request);
    let found = match answered.and_then(Answered::values).as_deref() {
        Some([Some(value)]) => Some(text(value)),
        _ => None,
    };
    let full = match (&found, answered) {
        (Some(value), _) => format!("{short}: {value}"),
        (None, Some(read)) if !request.writes() => format!("{short}: {}", told(read).0),
        (None, _) => AsCommand(&request.into()).to_string(),
    };
    let value = key_and_value(request).map(|(_, value)| value).or(found);
    RequestLabel { full, short, value }
}
