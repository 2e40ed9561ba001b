//! Extracts the facts of an event that the playground's lessons test, such as the value that a read
//! found.

use crate::cluster::written_at;
use crate::model::Facts;
use flotilla_cache::text;
use flotilla_redis::Value;
use flotilla_sim::{Answered, ClientEvent, SimEventKind};

pub(crate) fn of(what: &SimEventKind) -> Option<Facts> {
    match what {
        SimEventKind::Crashed { lost } => Some(Facts::Lost { bytes: lost.bytes }),
        SimEventKind::Client(ClientEvent::Invoked(operation)) => {
            (!operation.writes()).then_some(Facts::Read)
        }
        SimEventKind::Client(ClientEvent::Answered(answered)) => of_answer(answered),
        _ => None,
    }
}

fn of_answer(answered: &Answered) -> Option<Facts> {
    if let Some(values) = answered.values() {
        let value = values.iter().flatten().next().map(text);
        return Some(Facts::Found { value });
    }

    let version = written_at(answered)?.0;
    let name = answered.operation.redis_command().map(|row| row.name);
    let reply = answered.result.reply();
    match (name, reply.and_then(|reply| Value::decode(&mut &reply[..]))) {
        (Some("incr" | "incrby" | "decr" | "decrby"), Some(Value::Integer(value))) => {
            Some(Facts::Counted { value })
        }
        _ => Some(Facts::Written { version }),
    }
}
