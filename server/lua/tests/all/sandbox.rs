use crate::context::{Context, WORK, check_error, text};
use flotilla_lua::Lua;
use flotilla_redis::{ScriptEngine, ScriptError};

#[test]
fn these_are_all_the_globals() {
    let source = "local names = {} for name in pairs(_G) do names[#names + 1] = name end
        table.sort(names) return table.concat(names, ' ')";
    assert_eq!(
        text(source),
        "ARGV KEYS _G _VERSION assert bit cjson cmsgpack collectgarbage coroutine error gcinfo \
         getmetatable ipairs load loadstring math next pairs pcall rawequal rawget rawset redis \
         select server setmetatable string struct table tonumber tostring type unpack xpcall"
    );

    check_error("return os.time()", "nonexistent global variable 'os'");
    check_error(
        "return loadstring('return dofile')()",
        "nonexistent global variable 'dofile'",
    );
    check_error(
        "coroutine.wrap(function() print(1) end)()",
        "nonexistent global variable 'print'",
    );
}

#[test]
fn bytecode_is_neither_made_nor_loaded() {
    let refused = ScriptError::NotCompiled("bytecode is not accepted".into());
    assert_eq!(Context::new(WORK).run("\x1bLuaQ"), Err(refused.clone()));
    assert_eq!(
        Lua.compile(b"\x1bLuaQ", &mut Context::new(WORK)),
        Err(refused)
    );

    check_error("assert(loadstring('\\27LuaQ'))", "bytecode is not accepted");
    check_error(
        "assert(load(('\\27LuaQ'):gmatch('.')))",
        "bytecode is not accepted",
    );
    check_error(
        "string.dump(function() end)",
        "attempt to call field 'dump'",
    );
}

#[test]
fn the_library_is_read_only() {
    for source in [
        "x = 1",
        "type = nil",
        "_G.x = 1",
        "redis.call = nil",
        "coroutine.resume = nil",
        "rawset(cjson, 'x', 1)",
        "setmetatable(_G, nil)",
        "getmetatable(_G).__index = nil",
        "getmetatable('').__index = nil",
        "table.insert(math, 1)",
        "loadstring('x = 1')()",
        "setmetatable({}, {__newindex = math}).x = 1",
    ] {
        check_error(source, "Attempt to modify a readonly table");
    }
}
