//! What level 3 changes.

use crate::context::{Context, Event, WORK};
use flotilla_lua::Lua;
use flotilla_redis::{MAX_WORK, Script, ScriptEngine, ScriptError, Value, Version};
use flotilla_types::Level;

fn run(source: &str, change: impl Fn(&mut Script<'_>)) -> (Result<Value, ScriptError>, Context) {
    let mut script = Script::new(source.as_bytes(), "SHA");
    let mut context = Context::new(MAX_WORK);
    script.level = Level::NEWEST;
    change(&mut script);
    (Lua.run(&script, &mut context), context)
}

#[test]
fn a_number_keeps_its_short_form_and_redis_has_a_second_name() {
    for (level, words) in [
        (Level::TWO, "19.989999999999998 -0 1e+18 false"),
        (Level::THREE, "19.99 0 1000000000000000000 true"),
        (Level::TWO, "19.989999999999998 -0 1e+18 false"),
    ] {
        let source = "redis.call(19.99, -0.0, 1e18, tostring(rawget(_G, 'server') == redis))";
        let (_, context) = run(source, |script| script.level = level);
        let words = words.split(' ').map(Into::into).collect();
        assert_eq!(context.calls(), [&Event::Call(words, Version::Resp2)]);
    }
}

#[test]
fn a_second_run_in_an_entry_costs_little_whatever_is_cached() {
    let source = format!(
        "local function unused() return {{{}}} end",
        "1,".repeat(5_000)
    );
    let [uncached, first, cached] =
        [true, false, true].map(|again| run(&source, |script| script.is_compiled = again).1);
    assert_eq!(uncached.events, cached.events);
    assert!(
        10 * cached.work < first.work,
        "{} {}",
        cached.work,
        first.work
    );
}

#[test]
fn the_limit_on_memory_comes_with_the_script() {
    let limit = 1 << 20;
    let (result, _) = run("return #string.rep('x', 2e6)", |script| {
        script.memory_bytes = limit
    });
    assert_eq!(result, Err(ScriptError::TooMuchMemory { limit }));
}

#[test]
fn long_strings_with_one_hash_cost_little_if_they_differ_early() {
    let source = "local t, tail = {}, ('x'):rep(1000)
        for i = 100, 499 do t[i] = i .. tail end
        for i = 1, 1000 do local _ = 100 .. tail end";
    let results = [Level::TWO, Level::THREE].map(|level| {
        let mut context = Context::new(WORK);
        context.level = level;
        context.run(source)
    });
    assert_eq!(results, [Err(ScriptError::TooMuchWork), Ok(Value::Nil)]);
}
