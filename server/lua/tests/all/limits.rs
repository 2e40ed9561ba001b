use crate::context::{Context, WORK, check_error, text};
use bytes::Bytes;
use flotilla_lua::{Lua, MAX_MEMORY_BYTES};
use flotilla_redis::{MAX_WORK, Script, ScriptEngine, ScriptError, Value};

const TOO_MUCH_MEMORY: ScriptError = ScriptError::TooMuchMemory {
    limit: MAX_MEMORY_BYTES as u64,
};

#[test]
fn nothing_runs_after_a_stop() {
    let causes = [
        ("while true do end", ScriptError::TooMuchWork),
        ("redis.pcall('stop')", ScriptError::TooMuchWork),
        ("local s = ('x'):rep(2^30)", TOO_MUCH_MEMORY),
    ];
    let catchers = [
        "f()",
        "pcall(f)",
        "while true do pcall(pcall, f) end",
        "xpcall(f, after)",
        "xpcall(f, function() while true do end end)",
        "xpcall(error, f)",
        "coroutine.resume(coroutine.create(f))",
        "pcall(coroutine.wrap(function() pcall(f) after() end))",
        "load(f)",
        "pcall(table.sort, {1, 2}, f)",
        "pcall(string.gsub, 'a', '.', f)",
        "pcall(tostring, setmetatable({}, {__tostring = f}))",
        "do return pcall(f) end",
    ];

    for (cause, expected) in causes {
        for catcher in catchers {
            let source = format!(
                "local function after() redis.call('after') end
                 local function f() {cause} end {catcher} after()"
            );
            let mut context = Context::new(WORK / 20);
            assert_eq!(context.run(&source), Err(expected.clone()), "{source}");
            assert!(
                !format!("{:?}", context.calls()).contains("after"),
                "{source}"
            );
        }
    }
}

/// Each step is short in instructions and long in time. The set-up alone is within the limit.
#[test]
fn long_steps_are_charged_by_size() {
    let long = "local s = ('1'):rep(1e5) local r = s .. '2'";
    let list = "local t = {} for i = 1, 2^14 do t[i] = i end";
    let emptied = &format!("{list} for i = 1, #t do t[i] = nil end");
    let chain = "local t = {} for i = 1, 99 do t = setmetatable({}, {__index = t}) end";
    let colliding = "local t = {} local function key(i) return 2^52 + i * (2^32 - 1) end
        for i = 1, 1000 do t[key(i)] = i end";
    let same_hash = "local t, head, tail = {}, ('x'):rep(128), ('x'):rep(2000)
        for i = 100, 499 do t[i] = head .. i .. tail end";
    let unbounded = "local t = {} for i = 1, 5000 do t[i] = '[' .. i .. ']=1' end
        for i = 13, 31 do t[#t + 1] = '[' .. 2^i .. ']=1' end
        t = loadstring('return {' .. table.concat(t, ',') .. '}')()";

    for (set_up, step) in [
        (long, "local _ = s < r"),
        (long, "local _ = s .. '2'"),
        (long, "local _ = s + 1"),
        (long, "local _ = -s"),
        (long, "for _ = s, 1 do end"),
        (long, "tonumber(s)"),
        (long, "s:upper()"),
        (long, "s:sub(1)"),
        (long, "s:find('2', 1, true)"),
        (long, "s:match('^1*$')"),
        (long, "s:find('%b12')"),
        (long, "('1'):rep(1e5)"),
        (long, "table.concat({s})"),
        (long, "table.sort({s, r})"),
        (long, "redis.sha1hex(s)"),
        (long, "redis.call('set', s)"),
        (long, "cjson.decode(s)"),
        (long, "cmsgpack.pack(s)"),
        (long, "struct.unpack('c99999', s)"),
        (long, "loadstring(s)"),
        (long, "pcall(error, s)"),
        ("local s = ('a'):rep(30)", "s:find(('a*'):rep(30) .. 'b')"),
        (list, "table.insert(t, 1, table.remove(t, 1))"),
        (list, "table.sort(t)"),
        (list, "table.maxn(t)"),
        (list, "unpack(t, 1, 7000)"),
        (list, "t[-i], t[i + 0.5] = 1, 1 t[-i], t[i + 0.5] = nil"),
        ("", "table.insert({}, -2^40, 1)"),
        (unbounded, "local _ = #t"),
        (
            "local s = 'return x' .. (' or x'):rep(150)",
            "loadstring(s)",
        ),
        (emptied, "next(t)"),
        (
            chain,
            "local _ = t.a, t.b, t.c, t.d, t.e, t.f, t.g, t.h, t.i, t.j",
        ),
        (
            colliding,
            "local k = key(1001) local _ = t[k], t[k], t[k], t[k], t[k], t[k], t[k], t[k]",
        ),
        (same_hash, "local _ = head .. 100 .. tail"),
    ] {
        assert_eq!(Context::new(WORK).run(set_up), Ok(Value::Nil), "{set_up}");
        let source = format!("{set_up} for i = 1, 1000 do {step} end");
        let result = Context::new(WORK).run(&source);
        assert_eq!(result, Err(ScriptError::TooMuchWork), "{step}");
    }
}

#[test]
fn passing_on_many_values_is_charged_by_their_number() {
    for source in [
        "local function f(...) for i = 1, 2000 do (function() end)(...) end end
         f(unpack({}, 1, 7000))",
        "local function f(n) if n == 0 then return unpack({}, 1, 7000) end return 1, f(n - 1) end f(2000)",
    ] {
        assert_eq!(
            Context::new(WORK).run(source),
            Err(ScriptError::TooMuchWork),
            "{source}"
        );
    }
}

#[test]
fn memory_is_limited_inside_and_outside_of_lua() {
    for source in [
        "local s = 'x' while true do s = s .. s end",
        &format!("local s = ('x'):rep(2e7) return s{}", " .. s".repeat(100)),
        "local t = {} for i = 1, 1e9 do t[i] = i end",
        "local s = ('x'):rep(1e6) return {s:gsub('.', s)}",
        "local s, t = ('x'):rep(1e6), {} for i = 1, 200 do t[i] = s end return t",
        "local s, t = ('x'):rep(1e6), {} for i = 1, 200 do t[i] = s end redis.call(unpack(t))",
        "local s, t = ('x'):rep(1e6), {} for i = 1, 200 do t[i] = s end cmsgpack.pack(t)",
        "local s = ('x'):rep(1e6) load(function() return s end)",
    ] {
        assert_eq!(
            Context::new(MAX_WORK).run(source),
            Err(TOO_MUCH_MEMORY),
            "{source}"
        );
    }
}

#[test]
fn the_largest_argument_can_be_passed_to_a_command_and_returned() {
    let arguments = [Bytes::from(vec![b'x'; 32 << 20])];
    let mut script = Script::new(b"redis.call('set', 'k', ARGV[1]) return ARGV[1]", "SHA");
    script.arguments = &arguments;
    let result = Lua.run(&script, &mut Context::new(MAX_WORK));
    assert!(result == Ok(Value::Bulk(arguments[0].clone())));
}

/// Tests run on threads with a stack of 2 MiB.
#[test]
fn deep_recursion_is_an_ordinary_error() {
    for (source, expected) in [
        (
            "local function f() return 1 + f() end f()",
            "stack overflow",
        ),
        (
            "local function f() error(select(2, pcall(f)), 0) end f()",
            "C stack overflow",
        ),
        (
            "local function f() ('a'):gsub('.', f) end f()",
            "C stack overflow",
        ),
        (
            "local function f() table.sort({1, 2}, f) end f()",
            "C stack overflow",
        ),
        (
            "local function f() coroutine.wrap(f)() end f()",
            "C stack overflow",
        ),
        (
            "return setmetatable({}, {__index = function(t, k) return t[k] end}).x",
            "C stack overflow",
        ),
        (
            "assert(loadstring('return ' .. ('('):rep(1e4)))",
            "too many syntax levels",
        ),
        (
            "('a'):rep(1e4):find(('a?'):rep(1e4))",
            "pattern too complex",
        ),
        (
            "cjson.decode_max_depth(1e9) cjson.decode(('{\"a\":'):rep(1e5))",
            "too many nested",
        ),
        (
            "cjson.encode_max_depth(1e9) local t = {} t.t = t cjson.encode(t)",
            "excessive nesting",
        ),
        ("cmsgpack.unpack(('\\145'):rep(1e5))", "Too deep"),
    ] {
        check_error(source, expected);
    }
}

#[test]
fn the_deepest_recursions_fit_on_top_of_each_other() {
    let source = "local cycle = {} cycle.next = cycle
        local function f()
            pcall(cjson.encode, cycle)
            pcall(cjson.decode, ('['):rep(2000))
            pcall(cmsgpack.unpack, ('\\145'):rep(2000))
            pcall(string.find, ('a'):rep(500), ('a?'):rep(500))
            loadstring(('function f() '):rep(200));
            ('a'):gsub('.', f)
        end
        return select(2, pcall(f))";
    assert!(text(source).contains("C stack overflow"));
}

#[test]
fn a_cyclic_result_ends_in_an_error() {
    let result = Context::new(WORK).run("local t = {} t[1] = t return t");
    assert!(format!("{result:?}").contains("reached lua stack limit"));
    let result = Context::new(WORK).run("local t = {} t[1], t[2] = t, t return t");
    assert_eq!(result, Err(ScriptError::TooMuchWork));
}
