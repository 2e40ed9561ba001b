use crate::context::{Context, Event, WORK, text};
use flotilla_redis::{MAX_WORK, ScriptError, Value};
use flotilla_types::Level;
use std::thread;

const SCRIPTS: &[&str] = &[
    "return {tostring({}), tostring(type), tostring(function() end), tostring(coroutine.create(function() end))}",
    "local t, order = {}, {}
     for i = 1, 50 do t[{}] = i; t[function() end] = -i; t['k' .. i] = 100 + i end
     t[type], t[redis], t[cjson.null] = 201, 202, 203
     for _, v in pairs(t) do order[#order + 1] = v; redis.call('set', v) end
     return order",
    "local names = {} for name in pairs(_G) do names[#names + 1] = name end return names",
    "return {math.random(1e9), math.random(1e9), collectgarbage('count') * 1024, gcinfo()}",
    "local before = {math.random(1e9), cjson.encode(1/3), true, rawget(math, 'mark')}
     math.randomseed(1) cjson.encode_number_precision(2) redis.setresp(3)
     pcall(function() setmetatable({}, {__newindex = math}).mark = 1 end)
     return before",
    "for i = 1, 1e9 do if i % 1000 == 0 then redis.call('set', i) end end",
    "local t = {} for i = 1, 1e9 do t[i] = ('x'):rep(1e6) .. i; redis.call('set', i) end",
    "return +",
];

fn observe(source: &str) -> (Result<Value, ScriptError>, Vec<Event>) {
    let mut context = Context::new(if source.contains("rep") {
        MAX_WORK
    } else {
        WORK
    });
    (context.run(source), context.events)
}

#[test]
fn a_run_is_the_same_in_a_new_arena_after_other_scripts_and_from_the_cache() {
    for source in SCRIPTS {
        let fresh = thread::spawn(|| observe(source))
            .join()
            .expect("it does not panic");
        observe("local t = {} for i = 1, 1000 do t[i] = {tostring(i)} end error('x')")
            .0
            .ok();
        assert_eq!(observe(source), fresh, "after others: {source}");
        assert_eq!(observe(source), fresh, "from the cache: {source}");
    }
}

#[test]
fn a_stop_while_compiling_is_the_same_from_the_cache() {
    let source = format!("return {{{}}}", "1,".repeat(1000));
    let stopped = || {
        let mut context = Context::new(100);
        (context.run(&source), context.events)
    };
    let first = stopped();
    assert_eq!(first.0, Err(ScriptError::TooMuchWork));
    assert!(Context::new(WORK).run(&source).is_ok());
    assert_eq!(stopped(), first);
}

#[test]
fn a_run_is_the_same_after_a_panic_in_a_command() {
    let before = observe(SCRIPTS[1]);
    assert!(std::panic::catch_unwind(|| observe("pcall(redis.call, 'panic')")).is_err());
    assert_eq!(observe(SCRIPTS[1]), before);
}

#[test]
fn the_seed_decides_the_random_numbers() {
    let draw = |seed| Context::new(WORK).run_with_seed("return math.random(1e9)", seed);
    assert_eq!(draw(1), draw(1));
    assert_ne!(draw(1), draw(2));
}

#[test]
fn nan_has_no_sign() {
    let source = "local zero, t = 0, {}
        for _, nan in ipairs{zero / zero, -(zero / zero)} do
            t[#t + 1] = table.concat({nan .. '', tostring(nan), ('%f'):format(nan),
                bit.tohex((struct.unpack('>i', struct.pack('>d', nan)))), cmsgpack.pack(nan):byte(2)}, ' ')
        end
        return table.concat(t, ', ')";
    assert_eq!(
        text(source),
        "nan nan nan fff80000 255, nan nan nan fff80000 255"
    );
}

#[test]
fn the_power_operator_is_that_of_the_math_library() {
    let source = "for i = 1, 10000 do
            if (i / 7) ^ 1.3 ~= math.pow(i / 7, 1.3) then return tostring(i) end
        end
        return 'same'";
    assert_eq!(text(source), "same");
}

/// Servers that disagree about these numbers disagree about results. They change only with the
/// level.
#[test]
fn charges_and_addresses_are_pinned() {
    let sources = [
        "return 1",
        "return redis.call('incr', KEYS[1])",
        "local n = 0 for i = 1, 1000 do n = n + i % 7 end return n",
        "local t = {} for i = 1, 100 do t[i] = 'k' .. -i end table.sort(t) return table.concat(t)",
        "return (('ab '):rep(100):gsub('%a+', string.upper)) .. ('%5.1f'):format(1)",
        "return cjson.encode(cmsgpack.unpack(cmsgpack.pack(cjson.decode('{\"a\":[1,2.5,\"x\"]}'))))",
        "return {pcall(coroutine.wrap(function() error(struct.pack('i', bit.bnot(1))) end))}",
    ];
    for level in (2..=Level::NEWEST.number()).filter_map(Level::new) {
        let run = |source| {
            let mut context = Context::new(WORK);
            context.level = level;
            (context.run(source).expect(source), context.work)
        };

        // The name `server` of level 3 takes room among the strings.
        let (work, address) = match level {
            Level::TWO => ([145, 306, 3504, 7339, 3477, 676, 1064], "0x00008270"),
            _ => ([145, 306, 3504, 7337, 3474, 676, 1064], "0x00008290"),
        };
        assert_eq!(sources.map(|source| run(source).1), work, "level {level}");
        let (printed, _) = run("return tostring({}) .. ' ' .. math.random(1e9)");
        let expected = format!("table: {address} 883310809");
        assert_eq!(printed, Value::Bulk(expected.into()), "level {level}");
    }
}
