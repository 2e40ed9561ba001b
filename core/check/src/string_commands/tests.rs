//! The examples are those of the Redis documentation. Random runs compare the rest with
//! `core/redis`.

use super::{Change, Form, Held, Lifetime, OtherWrites, Reply, StringCommand};
use bytes::Bytes;
use flotilla_sim::{CommandLine, Operation};

const NOW: u64 = 100_000_000;

fn run(line: &str, value: Option<&'static str>, expires: Option<u64>) -> Option<(String, Change)> {
    let request = Operation::redis(line);
    let Form::One(command) = StringCommand::of_request(&request)?.form else {
        panic!("{line} has several keys");
    };
    let value = value.map(Bytes::from);
    let (reply, change) = command.run(value.as_ref().map(|value| Held { value, expires }), NOW);
    Some((reply.to_string(), change))
}

#[test]
fn commands_have_the_documented_replies_and_effects() {
    use Change::{Delete, Expire, Nothing};
    use Lifetime::{For, Forever, Kept};
    let write = |value: &'static str, lifetime| Change::Write(value.into(), lifetime);
    let text = Some("This is a string");
    let soon = Some(NOW + 9_600_000);

    for (line, value, expires, reply, change) in [
        ("GETRANGE k -3 -1", text, None, "ing", Nothing),
        ("GETRANGE k 10 100", text, None, "string", Nothing),
        ("GETRANGE k -1 -5", text, None, "", Nothing),
        ("SETRANGE k 2 x", None, None, "3", write("\0\0x", Kept)),
        ("SET k v nx get", text, None, "This is a string", Nothing),
        ("SET k v XX PX 5", text, None, "OK", write("v", For(5_000))),
        ("SET k v EXAT 100", text, None, "OK", Delete),
        ("GETSET k v", None, None, "nothing", write("v", Forever)),
        ("DECRBY k 3", Some("10"), soon, "7", write("7", Kept)),
        ("INCR k", Some("01"), None, "it is not a number", Nothing),
        ("EXPIRE k 10 XX", text, None, "0", Nothing),
        ("EXPIRE k 10 GT", text, None, "0", Nothing),
        ("EXPIRE k 10 GT", text, soon, "1", Expire(For(10_000_000))),
        ("EXPIRE k -1", text, None, "1", Delete),
        ("PERSIST k", text, None, "0", Nothing),
        ("TTL k", text, soon, "10", Nothing),
        ("PEXPIRETIME k", text, None, "-1", Nothing),
    ] {
        assert_eq!(
            run(line, value, expires),
            Some((reply.into(), change)),
            "{line}"
        );
    }
}

#[test]
fn a_command_with_a_mistake_is_no_string_command() {
    for line in [
        "SET k v EX 0",
        "SET k v NX XX",
        "INCRBY k +1",
        "EXPIRE k 1 NX GT",
        "LPOP k",
    ] {
        assert_eq!(run(line, None, None), None, "{line}");
    }
}

#[test]
fn replies_are_read_in_both_protocols() {
    let value = Reply::Bulk("a\r\n".into());
    for (encoded, reply) in [
        (
            "*2\r\n$3\r\na\r\n\r\n_\r\n",
            Reply::List(vec![value, Reply::Nil]),
        ),
        ("-OOM the cache is full\r\n", Reply::NoRoom),
        (
            "-ERR the key is long (cache.key_bytes)\r\n",
            Reply::OverLimit,
        ),
        ("-WRONGTYPE no\r\n", Reply::Other("-WRONGTYPE no".into())),
        ("$9\r\nshort\r\n", Reply::Other("$9".into())),
    ] {
        assert_eq!(Reply::decode(&encoded.into()), reply);
    }
}

/// Returns the keys that the last of these commands may write, or `None` for all.
fn written(lines: &[&str]) -> Option<Vec<Bytes>> {
    let mut writes = OtherWrites::default();
    let all = lines
        .iter()
        .map(|line| writes.of(CommandLine::from(*line).words(), 0));
    let last = Vec::from_iter(all).pop().expect("there is a command");
    (!last.is_all).then_some(last.keys)
}

#[test]
fn neither_a_message_nor_a_loaded_script_writes_every_key() {
    let load = "SCRIPT LOAD 'calls: PING'";
    let evalsha = "EVALSHA 9adf6a5e0f6915dbe37dc69cf2d0bc3446e3b7d0 0";
    assert_eq!(written(&["PUBLISH news x"]), Some(Vec::new()));
    assert_eq!(written(&[load, evalsha]), Some(Vec::new()));
    assert_eq!(written(&[evalsha]), None);
}

#[test]
fn a_script_writes_every_key_unless_its_calls_tell_otherwise() {
    let of = |script: &str| written(&[&format!("EVAL '{script}' 0")]);
    assert_eq!(of("calls: LOOP 5; INCR a; GET b"), Some(vec!["a".into()]));
    for script in ["return 1", "calls: FLUSHDB; INCR a", "calls: SELECT 1"] {
        assert_eq!(of(script), None, "{script}");
    }
}
