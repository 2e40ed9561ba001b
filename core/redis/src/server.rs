//! Commands about the server that every server answers alike.

use crate::arguments::{Error, Outcome};
use crate::resp::Value;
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

/// Answers ROLE as a master with offset 0 and no replicas, so that no client turns elsewhere.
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

/// Answers INFO in a script. It has only what is the same on all servers, whatever their releases.
pub(crate) fn replicated_info(keyspace: &Keyspace<'_>, requested: &[Bytes]) -> Value {
    let limits = keyspace.limits();
    let memory = format!(
        "used_memory:{}\r\nmaxmemory:{}\r\nmaxmemory_policy:{}\r\n",
        keyspace.used_memory(),
        limits.maxmemory,
        keyspace.policy()
    );
    let mut databases = String::new();
    for (number, count) in keyspace.key_counts().iter().enumerate() {
        if count.keys > 0 {
            let keys = count.keys;
            let expires = count.expiring;
            databases += &format!("db{number}:keys={keys},expires={expires},avg_ttl=0\r\n");
        }
    }

    let sections = [
        ("Server", "redis_version:7.2.0\r\nredis_mode:standalone\r\n"),
        ("Memory", &memory),
        ("Replication", "role:master\r\n"),
        ("Cluster", "cluster_enabled:0\r\n"),
        ("Keyspace", &databases),
    ];

    let is_named = |name: &str| {
        requested
            .iter()
            .any(|section| section.eq_ignore_ascii_case(name.as_bytes()))
    };
    let wants_all =
        requested.is_empty() || ["all", "default", "everything"].into_iter().any(is_named);
    let shown = sections
        .iter()
        .filter(|(name, _)| wants_all || is_named(name));
    let shown = Vec::from_iter(shown.map(|(name, lines)| format!("# {name}\r\n{lines}")));
    Value::text(shown.join("\r\n"))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_script_gets_replicated_facts_from_info() {
        let mut tester = crate::testing::Tester::new(Default::default());
        tester.check("EVAL 'WAIT 1 0' 0 => 0\nSET a 1 EX 5 => OK");
        let facts = "# Server\r\nredis_version:7.2.0\r\nredis_mode:standalone\r\n\r\n\
                     # Keyspace\r\ndb0:keys=1,expires=1,avg_ttl=0\r\n";
        assert_eq!(
            tester.ask("EVAL 'INFO keyspace SERVER clients' 0"),
            crate::Value::text(facts)
        );
    }

    #[test]
    fn time_is_log_time() {
        crate::testing::check("wait 2500\nTIME => [\"1002\" \"500000\"]");
    }
}
