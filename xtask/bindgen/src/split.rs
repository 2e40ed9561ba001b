//! Splits a compiled core into the part that the page loads at first, and a lazy part.
//!
//! Both share one memory, one stack and one table of functions, so together they are the program that was compiled.
//! In the first part, each moved function becomes a stub. It calls `loadLazyPart` (`web/src/lazy.rs`), and then a new
//! slot of the table, which the lazy part has filled.

use std::collections::HashMap;

use anyhow::{Context, Result, ensure};
use walrus::ir::Value;
use walrus::{
    ConstExpr, ElementItems, ElementKind, FunctionBuilder, FunctionId, FunctionKind, GlobalKind,
    ImportedFunction, InstrSeqBuilder, LocalId, Module, TableId, passes::gc,
};

/// The lazy part imports the first part's exports under this name.
const FIRST: &str = "first";

/// In instructions. Shorter functions stay: the compiler merges equal ones, so their names don't tell who calls them.
const MIN_MOVED: u64 = 24;

/// The lazy part has its own copy of shorter functions: an export for each would make the first part larger.
const MIN_SHARED: u64 = 150;

/// Moves the functions whose paths begin with one of `paths`, and those that only they call. Returns both parts.
pub(crate) fn split(wasm: &[u8], paths: &[String]) -> Result<[Vec<u8>; 2]> {
    let (mut first, mut lazy) = (Module::from_buffer(wasm)?, Module::from_buffer(wasm)?);
    let mut stubs = functions_in(&first, paths)?;
    for id in &stubs {
        replace_body(&mut first, *id, |body, _| _ = body.unreachable());
    }
    gc::run(&mut first);
    let kept = by_index(&first);
    stubs.retain(|id| kept.contains_key(&id.index()));

    let first_slot = add_slots(&mut first, stubs.len())?;
    let (table, load) = (table(&first)?, first.exports.get_func("loadLazyPart")?);
    for (slot, id) in (first_slot..).zip(&stubs) {
        let signature = first.funcs.get(*id).ty();
        replace_body(&mut first, *id, |body, arguments| {
            body.call(load);
            for argument in arguments {
                body.local_get(*argument);
            }
            body.i32_const(slot).call_indirect(signature, table);
        });
    }
    export_state(&mut first)?;

    let same = by_index(&lazy);
    add_slots(&mut lazy, stubs.len())?;
    let entries = stubs.iter().map(|id| same[&id.index()]).collect();
    keep_only(&mut lazy, first_slot, entries)?;
    share_functions(&mut first, &mut lazy);
    Ok([first.emit_wasm(), lazy.emit_wasm()])
}

fn functions_in(module: &Module, paths: &[String]) -> Result<Vec<FunctionId>> {
    let mut found = Vec::new();
    for path in paths {
        let is_in = |id: FunctionId| {
            let name = module.funcs.get(id).name.as_deref().unwrap_or_default();
            name.trim_start_matches('<').starts_with(path)
        };
        let before = found.len();
        let all = module.funcs.iter_local();
        let long = all.filter(|(id, code)| is_in(*id) && code.size() >= MIN_MOVED);
        found.extend(long.map(|(id, _)| id));
        ensure!(found.len() > before, "the core has no function in `{path}`");
    }
    found.sort();
    found.dedup();
    Ok(found)
}

/// A function has the same index each time that the module is read.
fn by_index(module: &Module) -> HashMap<usize, FunctionId> {
    let ids = module.funcs.iter().map(|function| function.id());
    ids.map(|id| (id.index(), id)).collect()
}

fn table(module: &Module) -> Result<TableId> {
    let table = module.tables.main_function_table()?;
    table.context("the core has no table of functions")
}

/// Returns the first new slot.
fn add_slots(module: &mut Module, count: usize) -> Result<i32> {
    let table = module.tables.get_mut(table(module)?);
    let first = table.initial;
    table.initial += count as u64;
    table.maximum = Some(table.initial);
    Ok(first.try_into()?)
}

fn replace_body(
    module: &mut Module,
    id: FunctionId,
    write: impl FnOnce(&mut InstrSeqBuilder, &[LocalId]),
) {
    let (params, results) = module.types.params_results(module.funcs.get(id).ty());
    let (params, results) = (params.to_vec(), results.to_vec());
    let arguments = Vec::from_iter(params.iter().map(|kind| module.locals.add(*kind)));
    let mut builder = FunctionBuilder::new(&mut module.types, &params, &results);
    write(&mut builder.func_body(), &arguments);
    module.funcs.get_mut(id).kind = FunctionKind::Local(builder.local_func(arguments));
}

/// The memory is exported already.
fn export_state(first: &mut Module) -> Result<()> {
    first.exports.add("table", table(first)?);
    for global in first.globals.iter().filter(|global| global.mutable) {
        let name = format!("global{}", global.id().index());
        first.exports.add(&name, global.id());
    }
    Ok(())
}

/// Leaves a module that imports its state, and puts `entries` into the table from `first_slot` on.
fn keep_only(lazy: &mut Module, first_slot: i32, entries: Vec<FunctionId>) -> Result<()> {
    lazy.start = None;
    for id in Vec::from_iter(lazy.exports.iter().map(|export| export.id())) {
        lazy.exports.delete(id);
    }
    for id in Vec::from_iter(lazy.data.iter().map(|data| data.id())) {
        lazy.data.delete(id);
    }
    for id in Vec::from_iter(lazy.elements.iter().map(|element| element.id())) {
        lazy.elements.delete(id);
    }

    let memory = lazy.memories.get_mut(lazy.get_memory_id()?);
    memory.data_segments.clear();
    memory.import = Some(lazy.imports.add(FIRST, "memory", memory.id()));
    let mutable = lazy.globals.iter().filter(|global| global.mutable);
    for id in Vec::from_iter(mutable.map(|global| global.id())) {
        let name = format!("global{}", id.index());
        lazy.globals.get_mut(id).kind = GlobalKind::Import(lazy.imports.add(FIRST, &name, id));
    }
    let table = lazy.tables.get_mut(table(lazy)?);
    table.elem_segments.clear();
    table.import = Some(lazy.imports.add(FIRST, "table", table.id()));
    let slots = ElementKind::Active {
        table: table.id(),
        offset: ConstExpr::Value(Value::I32(first_slot)),
    };
    lazy.elements.add(slots, ElementItems::Functions(entries));

    Ok(())
}

/// The lazy part imports JavaScript's functions, and long ones that the first part has.
fn share_functions(first: &mut Module, lazy: &mut Module) {
    let same = by_index(lazy);
    let mut shared = Vec::new();
    for function in first.funcs.iter() {
        let id = same[&function.id().index()];
        match &function.kind {
            FunctionKind::Local(code) if code.size() < MIN_SHARED => continue,
            FunctionKind::Import(_) => lazy
                .imports
                .delete(lazy.funcs.get(id).kind.unwrap_import().import),
            _ => {}
        }
        let (name, ty) = (format!("f{}", id.index()), lazy.funcs.get(id).ty());
        let import = lazy.imports.add(FIRST, &name, id);
        lazy.funcs.get_mut(id).kind = FunctionKind::Import(ImportedFunction { import, ty });
        shared.push((name, function.id()));
    }
    gc::run(lazy);
    for (name, id) in shared {
        if lazy.imports.find(FIRST, &name).is_some() {
            first.exports.add(&name, id);
        }
    }
}
