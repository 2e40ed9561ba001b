//! Encodes the cache's answer as the reply that a Redis client gets, above all that to EXEC.

use flotilla_cache::{Answer, Operation};
use flotilla_client::transaction_undone;
use flotilla_redis::{Error, Value, Version};

/// Returns the RESP2 reply to an operation.
#[must_use]
pub fn encoded_reply(operation: &Operation, answer: &Answer) -> Vec<u8> {
    // The conditions from WATCH are part of the batch, but not of the client's transaction. They
    // get no reply, and are not counted.
    let is_condition = |part: &&Operation| matches!(part, Operation::Unchanged { .. });
    let watched = match operation {
        Operation::Batch(all) => all.iter().filter(is_condition).count(),
        _ => 0,
    };
    let mut reply = Vec::new();
    write_answer(answer, watched, &mut reply);
    reply
}

fn write_answer(answer: &Answer, watched: usize, out: &mut Vec<u8>) {
    match answer {
        Answer::Reply(reply) => out.extend_from_slice(reply),
        Answer::Refused(refusal) => out.extend(encoded_error(refusal.clone().into())),
        Answer::Batch(answers) => {
            let count = answers.len().saturating_sub(watched);
            out.extend_from_slice(format!("*{count}\r\n").as_bytes());
            for answer in answers {
                write_answer(answer, 0, out);
            }
        }
        Answer::BatchNotDone { answer, .. } if matches!(**answer, Answer::NotSwapped { .. }) => {
            out.extend_from_slice(b"*-1\r\n");
        }
        Answer::BatchNotDone { at, answer } => {
            let mut why = Vec::new();
            write_answer(answer, 0, &mut why);
            let number = (*at as usize + 1).saturating_sub(watched);
            // Skip the `-` with which an encoded error begins.
            let why = String::from_utf8_lossy(why.get(1..).unwrap_or_default());
            let undone = transaction_undone(number, why.trim_end()).with_oom_of(&why);
            out.extend(encoded_error(undone));
        }
        Answer::AsExpected => {}
        // WATCH and raising the level reply OK.
        _ => out.extend_from_slice(b"+OK\r\n"),
    }
}

#[must_use]
pub fn encoded_error(error: Error) -> Vec<u8> {
    Value::from(error).encoded(Version::Resp2).into()
}
