use crate::context::{Context, Event, WORK, bulk, text};
use flotilla_lua::Lua;
use flotilla_redis::{ScriptEngine, ScriptError, Value, Version};

fn run_with_reply(source: &str, reply: &Value) -> Value {
    let mut context = Context::new(WORK);
    context.reply = reply.clone();
    context.run(source).expect("it is within the limits")
}

#[test]
fn a_reply_passes_through_a_script_in_the_shape_of_its_version() {
    let one = Value::Integer(1);
    let array = Value::Array;
    for (resp3, resp2) in [
        (Value::Status("OK".into()), Value::Status("OK".into())),
        (Value::Error("NO way".into()), Value::Error("NO way".into())),
        (Value::Nil, Value::Nil),
        (Value::Boolean(false), Value::Integer(0)),
        (Value::double(1.5), bulk("1.5")),
        (Value::BigNumber("12".into()), bulk("12")),
        (Value::Verbatim(*b"txt", "a".into()), bulk("a")),
        (Value::Set(vec![bulk("a")]), array(vec![bulk("a")])),
        (
            Value::Map(vec![(bulk("a"), one.clone())]),
            array(vec![bulk("a"), one.clone()]),
        ),
    ] {
        assert_eq!(run_with_reply("return redis.pcall('x')", &resp3), resp2);
        assert_eq!(
            run_with_reply("redis.setresp(3) return redis.pcall('x')", &resp3),
            resp3
        );
    }
}

#[test]
fn a_command_gets_its_words_and_the_version() {
    let mut context = Context::new(WORK);
    let source = "redis.call(KEYS[1], ARGV[1]) redis.setresp(3) redis.call(12, 0.1)";
    assert_eq!(context.run(source), Ok(Value::Nil));
    assert_eq!(
        context.calls(),
        [
            &Event::Call(vec!["k1".into(), "a1".into()], Version::Resp2),
            &Event::Call(vec!["12".into(), "0.1".into()], Version::Resp3),
        ]
    );
}

#[test]
fn an_error_keeps_its_code_and_names_its_line() {
    assert_eq!(
        run_with_reply("\nredis.call('x')", &Value::Error("WRONGTYPE no".into())),
        Value::Error("WRONGTYPE no script: SHA, on @user_script:2.".into())
    );
    assert_eq!(
        text("\n\nerror('a\\nb')"),
        "ERR user_script:3: a b script: SHA, on @user_script:3."
    );
    assert_eq!(
        text("error({})"),
        "ERR unknown error script: SHA, on @user_script:1."
    );
}

#[test]
fn compiling_runs_nothing_and_gives_the_message_of_the_compiler() {
    let mut context = Context::new(WORK);
    assert_eq!(Lua.compile(b"redis.call('x')", &mut context), Ok(()));
    assert!(context.calls().is_empty() && context.work > 0);
    let error = ScriptError::NotCompiled("user_script:1: unexpected symbol near '+'".into());
    assert_eq!(Lua.compile(b"return +", &mut context), Err(error.clone()));
    assert_eq!(context.run("return +"), Err(error));
}
