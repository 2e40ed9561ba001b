//! The fuzz target for Lua scripts. Mutated text seldom compiles, so the bytes can also choose the
//! rules of a grammar that generates a script.

use bytes::Bytes;
use flotilla_core::redis::{
    Script, ScriptContext, ScriptEngine, ScriptError, Stopped, Value, Version,
};
use flotilla_core::types::Level;
use flotilla_lua::Lua;
use std::sync::LazyLock;

/// A script's budget of work: enough to reach Lua's limits on nested calls, and little enough that
/// an endless script ends soon.
const WORK: u64 = 400_000;

/// Beyond this depth, a symbol takes its first rule in place of one with further symbols.
const MAX_DEPTH: u32 = 7;

/// Returns the grammar's rules for a symbol. In a rule, `$` and a letter stand for a symbol: a
/// Statement, an Expression, a Constant, a Variable, an Operator, Arguments, a Metamethod, a
/// Pattern or format, a Reply, a Function of the script, or one of the Library.
#[rustfmt::skip]
fn rules(symbol: char) -> &'static [&'static str] {
    match symbol {
        'S' => &[
            "$V = $E", "$S; $S", "local $V, $V = $A", "$V = $L($A)", "$V, $V = $V($A)", "$V[$E] = $E",
            "if $E then $S else $S end", "for i = $E, $E, $E do $S end", "for i = 1, 40 do $S end",
            "for i, $V in pairs($E) do $S end", "for i, $V in string.gmatch($E, '$P') do $S end",
            "while $E do $S; if $E then break end end", "repeat $S until $E", "do return $A end",
            "local function f(...) $S; return f($A) end", "table.sort($V, $F)", "coroutine.yield($A)",
            "$V, $V = coroutine.resume(c, $A)", "c = coroutine.create($F)",
        ],
        'E' => &[
            "$C", "$V", "$F", "$L", "$L($A)", "$L($V, $A)", "$L('$P', $A)", "$L($E, '$P', $A)", "$V($A)", "($E $O $E)",
            "(- $E)", "(#$E)", "(not $E)", "{$A}", "{[$E] = $E, $A}", "$V[$E]", "...", "'$P'", "pcall($F, $A)",
            "xpcall($F, $F)", "coroutine.wrap($F)($A)", "coroutine.wrap(function(...) return $L(...) end)($A)",
            "setmetatable({$A}, {__$M = $F, __$M = $E})", "string.gsub($E, '$P', $F)", "string.rep($E, $C)",
            "unpack($V, 1, $C)", "cjson.decode(cjson.encode($E))", "cmsgpack.unpack(cmsgpack.pack($A))",
            "redis.call('$R')",
        ],
        'C' => &[
            "1", "0", "2", "(-1)", "0.5", "20", "255", "7990", "8001", "2^31", "(2^31 - 1)", "(-2^31)", "2^53", "2^63",
            "(-2^63)", "1e308", "(1/0)", "(0/0)", "nil", "true", "false", "''", "'a'", "'10'", "'#'", "'\\0\\255'",
            "'ok'", "'err'", "'map'", "'set'", "'double'", "'return ...'", "'[1,{\"a\":\"\\\\u00e9\"}]'", "{}", "_G",
            "KEYS", "cjson.null",
        ],
        'V' => &["t", "s", "i", "f", "c"],
        'O' => &["+", "-", "*", "/", "%", "^", "..", "==", "<", "<=", "and", "or"],
        'A' => &["$E", "$E, $E", "$E, $E, $A"],
        'F' => &["f", "function(i, s, ...) return $A end", "function(...) $S; return $A end", "$L"],
        'M' => &["index", "newindex", "call", "concat", "add", "unm", "eq", "lt", "le", "tostring", "metatable", "mode", "gc"],
        'P' => &[
            ".", "$P$P", "$P$P$P", "($P)", "()", "$P*", "$P-", "$P?", "[^$P]", "^", "%a", "%1", "%b()", "%f[%w]", "%",
            "%d", "%s", "%q", "%c", "%-99.99f", "%#x", "%g", ">I3", "!4", "i16", "c0", "s", "d", "b",
        ],
        'R' => &["+OK", "-ERR no", ":7", "_", ",1.5", "#t", "(9", "*2\\r\\n$R\\r\\n$R", "%1\\r\\n$R\\r\\n$R", "~1\\r\\n$R"],
        'L' => &LIBRARY,
        _ => unreachable!("no rule has the symbol {symbol}"),
    }
}

/// The names of all functions that a script can reach, as the engine lists them.
static LIBRARY: LazyLock<Vec<&'static str>> = LazyLock::new(|| {
    let list = "local all = {} for name, value in pairs(_G) do \
        if type(value) == 'function' then all[#all + 1] = name elseif type(value) == 'table' and value ~= _G then \
        for field, inner in pairs(value) do if type(inner) == 'function' then all[#all + 1] = name .. '.' .. field end end end end \
        table.sort(all) return table.concat(all, ' ')";
    let (Ok(Value::Bulk(names)), _) = run(list.as_bytes()) else {
        panic!("the library can't be listed");
    };
    let names: Vec<&str> = String::from_utf8_lossy(&names)
        .into_owned()
        .leak()
        .split(' ')
        .collect();
    assert!(names.contains(&"string.gsub"), "{names:?}");
    names
});

/// Checks that a script has the same result, calls and charges when it runs again, although it is
/// not compiled again. Bytes that begin with ASCII are the script itself.
pub fn script(bytes: &[u8]) {
    let source: Vec<u8> = match bytes {
        [0x80..=0xff, choices @ ..] => generated_script(choices).into(),
        text => text.into(),
    };
    let first = run(&source);
    assert_eq!(run(&source), first, "{}", String::from_utf8_lossy(&source));
}

/// Generates a script from `choices`. Each statement runs in `pcall`, so an error ends only that
/// one.
#[must_use]
pub fn generated_script(mut choices: &[u8]) -> String {
    let mut source = String::from(
        "local t, s, i, f = {3, 1, 2, a = {}}, 'one (two) 3', 2, function(...) return ... end local c = coroutine.create(f)\n",
    );
    while !choices.is_empty() {
        expand(
            "pcall(function(...) $S end, t, s)\n",
            0,
            &mut choices,
            &mut source,
        );
    }
    source + "return {t, s, i, f, c}"
}

fn expand(rule: &str, depth: u32, choices: &mut &[u8], out: &mut String) {
    let mut letters = rule.chars();
    while let Some(letter) = letters.next() {
        if letter == '$'
            && let Some(symbol) = letters.next()
        {
            let rules = rules(symbol);
            let choice = choices
                .split_off_first()
                .map_or(0, |byte| usize::from(*byte));
            let chosen = rules[choice % rules.len()];
            let is_too_deep = depth > MAX_DEPTH && chosen.contains('$');
            expand(
                if is_too_deep { rules[0] } else { chosen },
                depth + 1,
                choices,
                out,
            );
        } else {
            out.push(letter);
        }
    }
}

fn run(source: &[u8]) -> (Result<Value, ScriptError>, Context) {
    let words: [Bytes; 2] = ["one".into(), "2".into()];
    let mut script = Script::new(source, "fuzz");
    let mut context = Context::default();
    script.keys = &words;
    script.arguments = &words;
    script.level = Level::NEWEST;
    (Lua.run(&script, &mut context), context)
}

#[derive(Debug, Default, PartialEq)]
struct Context {
    work: u64,
    /// The commands that the script has called, each with the work done before it.
    calls: Vec<(u64, Vec<Bytes>)>,
}

impl ScriptContext for Context {
    /// A script chooses its reply, by naming a command in RESP. Any other command gets its own
    /// words.
    fn call(&mut self, words: &[Bytes], _: Version) -> Result<Value, Stopped> {
        self.calls.push((self.work, words.to_vec()));
        let chosen = Value::decode(&mut &[&words[0][..], b"\r\n"].concat()[..]);
        Ok(chosen.unwrap_or_else(|| words.iter().cloned().map(Value::Bulk).collect()))
    }

    fn charge(&mut self, work: u64) -> Result<(), Stopped> {
        self.work += work;
        (self.work <= WORK).then_some(()).ok_or(Stopped)
    }
}
