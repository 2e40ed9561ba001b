//! Commands about the server that every server answers alike.

use crate::arguments::{Error, Outcome};
use crate::value::Value;
use bytes::Bytes;
use flotilla_cache::Keyspace;

pub(crate) fn ping(args: &[Bytes]) -> Outcome {
    match args {
        [] => Ok(Value::status("PONG")),
        [_] => echo(args),
        _ => Err(Error::arity("ping")),
    }
}

pub(crate) fn echo(args: &[Bytes]) -> Outcome {
    Ok(Value::Bulk(args[0].clone()))
}

/// With an offset, and no replicas to which a client should turn.
pub(crate) fn role(_: &[Bytes]) -> Outcome {
    Ok(Value::Array(vec![
        Value::text("master"),
        Value::Integer(0),
        Value::Array(Vec::new()),
    ]))
}

pub(crate) fn time(keyspace: &Keyspace<'_>, _: &[Bytes]) -> Outcome {
    let micros = keyspace.now().0;
    Ok([micros / 1_000_000, micros % 1_000_000]
        .map(|part| Value::text(part.to_string()))
        .into_iter()
        .collect())
}

#[cfg(test)]
mod tests {
    #[test]
    fn time_is_log_time() {
        crate::testing::check("wait 2500\nTIME => [\"1002\" \"500000\"]");
    }
}
