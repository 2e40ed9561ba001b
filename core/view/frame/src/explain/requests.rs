//! A client's request in fewer words, for places with little room.

use super::cache::told;
use crate::model::RequestLabel;
use flotilla_cache::text;
use flotilla_sim::{AsCommand, Operation as Request, OperationResult};

/// Formats a request without its value, server or kind of read: `SET color`.
pub(crate) fn short(request: &Request) -> String {
    match request {
        Request::Put { key, .. }
        | Request::PutWhen { key, .. }
        | Request::CompareAndSwap { key, .. } => format!("SET {key}"),
        other => AsCommand(&other.into()).to_string(),
    }
}

pub fn label(request: &Request, result: Option<&OperationResult>) -> RequestLabel {
    let short = short(request);
    let value = match (request, result) {
        (
            Request::Put { value, .. }
            | Request::PutWhen { value, .. }
            | Request::CompareAndSwap { value, .. },
            _,
        ) => Some(text(value)),
        (_, Some(OperationResult::Found { value, .. })) => value.as_ref().map(text),
        _ => None,
    };
    let full = match (request.writes(), &value, result) {
        (true, Some(value), _) => format!("{short} {value}"),
        (false, Some(value), _) => format!("{short}: {value}"),
        (false, None, Some(result)) => format!("{short}: {}", told(result).0),
        (_, None, _) => short.clone(),
    };
    RequestLabel { full, short, value }
}
