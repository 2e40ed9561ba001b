//! What a server sends in place of an answer that is too large for a connection between servers.
//!
//! If it got such an answer, the receiver would close that connection, which all its clients share,
//! and ask again.

use bytes::Bytes;
use flotilla_cache::{Answer, Found, Refusal};
use flotilla_redis::{Error, Value, Version};
use flotilla_replica::{Outcome, Response, encoded_size};
use serde::Serialize;

/// Replaces replies by errors that name `limit`, until the response has at most so many bytes.
/// `limit` must have room for an error in place of each reply.
pub fn fit_response(response: &mut Response, limit: u64) {
    while encoded_size(response) > limit {
        match &mut response.outcome {
            Outcome::Applied { answer, .. } => {
                let largest = match answer {
                    Answer::Series(all) => {
                        all.iter_mut().max_by_key(|answer| encoded_size(*answer))
                    }
                    only => Some(only),
                };
                let Some(largest) = largest else { return };
                let why = too_large(largest, limit);
                // The code must be UNCERTAIN, because any other error tells the client that its
                // command changed nothing.
                *largest =
                    Answer::Reply(reply(format!("UNCERTAIN the command has run, but {why}")));
            }
            // Drop the last reply. The receiver asks again for the reads that got none.
            Outcome::Read {
                found: Found::Replies(all),
                ..
            } if all.len() > 1 => drop(all.pop()),
            Outcome::Read {
                found: Found::Replies(all),
                ..
            } => *all = vec![vec![reply(format!("ERR {}", too_large(all, limit)))]],
            Outcome::Read { .. } => {
                let found = encoded_size(response);
                response.outcome = Outcome::Refused(Refusal::FoundTooLarge { found, limit });
            }
            Outcome::Refused(_)
            | Outcome::NotLeader { .. }
            | Outcome::Unknown
            | Outcome::Busy(_) => return,
        }
    }
}

fn too_large(reply: &impl Serialize, limit: u64) -> String {
    format!(
        "its reply has {} bytes, and servers pass on at most {limit} at once: ask for less, or ask the leader",
        encoded_size(reply)
    )
}

/// Encodes an error, which is the same in RESP2 and RESP3.
fn reply(error: String) -> Bytes {
    Value::from(Error(error)).encoded(Version::Resp2)
}

#[cfg(test)]
mod tests {
    use super::*;
    use flotilla_replica::ClientId;
    use flotilla_types::Index;

    fn fitted(outcome: Outcome) -> String {
        let client = ClientId(1);
        let id = 1;
        let mut response = Response {
            client,
            id,
            outcome,
        };
        fit_response(&mut response, 1_000);
        format!("{:?}", response.outcome)
    }

    #[test]
    fn only_the_replies_that_do_not_fit_are_replaced() {
        let of = |(letter, len): (&str, usize)| Bytes::from(letter.repeat(len));
        let index = Index(1);
        let replies = [("x", 500), ("y", 1_000), ("z", 20)].map(of);
        let answer = Answer::Series(replies.clone().map(Answer::Reply).into());
        let written = fitted(Outcome::Applied { index, answer });
        let parts = ["xxx", "yyy", "-UNCERTAIN", "at most 1000", "zzz"];
        assert_eq!(
            parts.map(|part| written.contains(part)),
            [true, false, true, true, true]
        );

        let read = |replies: &[Bytes]| {
            let found = Found::Replies(replies.iter().map(|reply| vec![reply.clone()]).collect());
            let read = fitted(Outcome::Read {
                index,
                found,
                staleness: None,
            });
            ["xxx", "yyy", "-ERR", "zzz"].map(|part| read.contains(part))
        };
        assert_eq!(read(&replies), [true, false, false, false]);
        assert_eq!(read(&replies[1..]), [false, false, true, false]);
    }
}
