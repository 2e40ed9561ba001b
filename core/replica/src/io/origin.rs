//! Whom to answer for a request that waits, and how many may wait.

use super::{ClientId, Outcome, Request, Response};
use flotilla_cache::Command;
use serde::{Deserialize, Serialize};

/// The client and the request to answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RequestOrigin {
    client: ClientId,
    id: u64,
}

impl RequestOrigin {
    pub(crate) fn of(request: &Request) -> RequestOrigin {
        RequestOrigin {
            client: request.client,
            id: request.id,
        }
    }

    pub(crate) fn client(self) -> ClientId {
        self.client
    }

    pub(crate) fn id(self) -> u64 {
        self.id
    }

    pub(crate) fn response(self, outcome: Outcome) -> Response {
        Response {
            client: self.client,
            id: self.id,
            outcome,
        }
    }
}

/// A leader that holds back so many requests refuses further ones, and their clients ask again.
pub(crate) const MAX_HELD: usize = 10_000;
pub(crate) const MAX_HELD_BYTES: u64 = 48 << 20;

pub(crate) fn command_size(command: &Command) -> u64 {
    match command {
        Command::Apply(apply) => apply.operation.size(),
        _ => 0,
    }
}
