//! Extracts the facts of an event that the playground's lessons test, such as the value that a read
//! found.

use crate::model::Facts;
use flotilla_cache::{Answer, text};
use flotilla_redis::Value;
use flotilla_sim::{ClientEvent, OperationResult, SimEventKind};

pub(crate) fn of(what: &SimEventKind) -> Option<Facts> {
    match what {
        SimEventKind::Crashed { lost } => Some(Facts::Lost { bytes: lost.bytes }),
        SimEventKind::Client(ClientEvent::Invoked(operation)) => {
            (!operation.writes()).then_some(Facts::Read)
        }
        SimEventKind::Client(ClientEvent::Answered(answered)) => match &answered.result {
            OperationResult::Applied { answer, index } => match *answer {
                Answer::Written { version } => Some(Facts::Written { version }),
                Answer::Counted { value, .. } => Some(Facts::Counted { value }),
                Answer::Reply(ref reply) if answered.operation.redis_command()?.name == "set" => {
                    (reply[..] == *b"+OK\r\n").then_some(Facts::Written { version: *index })
                }
                Answer::Reply(ref reply) if answered.operation.redis_command()?.name == "get" => {
                    let value = match Value::decode(&mut &reply[..])? {
                        Value::Bulk(value) => Some(text(&value)),
                        _ => None,
                    };
                    Some(Facts::Found { value })
                }
                Answer::Reply(ref reply)
                    if answered.operation.writes() && !reply.starts_with(b"-") =>
                {
                    let counts =
                        matches!(answered.operation.redis_command()?.name, "incr" | "incrby");
                    match Value::decode(&mut &reply[..])? {
                        Value::Integer(value) if counts => Some(Facts::Counted { value }),
                        _ => Some(Facts::Written { version: *index }),
                    }
                }
                _ => None,
            },
            OperationResult::Found { value, .. } => {
                let value = value.as_ref().map(text);
                Some(Facts::Found { value })
            }
            OperationResult::FoundMany { values, .. } => {
                let value = values.iter().flatten().next().map(text);
                Some(Facts::Found { value })
            }
            _ => None,
        },
        _ => None,
    }
}
