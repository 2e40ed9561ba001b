//! Lets the C compiler compare the layout with the headers of the Lua that is linked.

use super::{CallInfo, Closure, Global, Node, Prototype, Slot, String as Text, Table, Thread};
use crate::hook;
use std::error::Error;
use std::mem::offset_of;
use std::path::{Path, PathBuf};
use std::process::Command;

macro_rules! offsets {
    ($($ours:ty = $theirs:ident { $($field:ident: $name:literal),+ })+) => {
        [$($((concat!("offsetof(", stringify!($theirs), ", ", $name, ")"), offset_of!($ours, $field)),)+)+]
    };
}

macro_rules! opcodes {
    ($($name:ident)+) => {
        [$((concat!("OP_", stringify!($name)), hook::$name as usize),)+]
    };
}

/// Finds Lua's internal headers. `lua-src` installs only the public headers, so these come from its
/// sources, in the version that this crate pins.
fn headers() -> PathBuf {
    let manifest = include_str!("../../Cargo.toml");
    let pinned = manifest
        .lines()
        .find_map(|line| line.strip_prefix("lua-src = \"="));
    let folder = format!(
        "lua-src-{}/lua-5.1.5",
        pinned.expect("it is pinned").trim_end_matches('"')
    );
    let home = std::env::var_os("CARGO_HOME")
        .or_else(|| Some(std::env::home_dir()?.join(".cargo").into()));
    let registries = Path::new(&home.expect("Cargo has a home"))
        .join("registry/src")
        .read_dir();
    let registries = registries
        .expect("Cargo has unpacked its downloads")
        .flatten();
    let mut places = registries.map(|registry| registry.path().join(&folder));
    places
        .find(|place| place.exists())
        .expect("Cargo has the sources of Lua")
}

/// Compiles `source` with the C compiler that Lua's own build finds, which may be Microsoft's.
fn compile(source: &str) -> Result<(), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("layout.c");
    std::fs::write(&file, source)?;

    // Cargo tells only build scripts which system this is.
    let host = Command::new("rustc").arg("--print=host-tuple").output()?;
    let host = str::from_utf8(&host.stdout)?.trim();
    let mut build = cc::Build::new();
    build.host(host).target(host).opt_level(0).out_dir(&folder);
    build.cargo_metadata(false).std("c11").include(headers());
    build.file(file).try_compile_intermediates()?;
    Ok(())
}

#[test]
fn offsets_sizes_and_opcodes_are_those_of_the_headers() -> Result<(), Box<dyn Error>> {
    let offsets = offsets! {
        Slot = TValue { bits: "value", tag: "tt" }
        Text = TString { next_in_bucket: "tsv.next", hash: "tsv.hash", length: "tsv.len" }
        Table = Table { log2_nodes: "lsizenode", metatable: "metatable", array: "array", nodes: "node", array_length: "sizearray" }
        Node = Node { value: "i_val", key: "i_key.tvk", next: "i_key.nk.next" }
        Thread = lua_State { top: "top", base: "base", global: "l_G", call: "ci", next_instruction: "savedpc" }
        Global = global_State { string_buckets: "strt.hash", string_bucket_count: "strt.size", arena: "ud" }
        CallInfo = CallInfo { function: "func" }
        Closure = LClosure { prototype: "p" }
        Prototype = Proto { constants: "k" }
    };
    let others = [
        ("sizeof(TValue)", size_of::<Slot>()),
        ("sizeof(TString)", size_of::<Text>()),
        ("sizeof(Node)", size_of::<Node>()),
        ("sizeof(Instruction)", size_of::<u32>()),
        ("BITRK", hook::FIRST_CONSTANT),
    ];
    let opcodes = opcodes! {
        GETTABLE SETGLOBAL SETTABLE SELF ADD DIV MOD POW UNM LEN CONCAT LT LE TAILCALL RETURN FORPREP VARARG
    };

    let mut source = "#include \"lstate.h\"\n#include \"lopcodes.h\"\n".to_owned();
    for (theirs, ours) in offsets.iter().chain(&others).chain(&opcodes) {
        source += &format!("_Static_assert({theirs} == {ours}, \"{theirs} is not {ours}\");\n");
    }
    compile(&source)
}
