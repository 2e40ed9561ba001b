//! The leading fields of the structures of Lua 5.1.5 (`lobject.h`, `lstate.h`).
//!
//! Lua's interface does not tell which instruction comes next or how long a lookup takes, and the
//! charges depend on both.

use crate::arena::Arena;
use std::ffi::{c_int, c_void};

/// A value with its type: Lua's `TValue`.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Slot {
    pub bits: u64,
    pub tag: c_int,
}

/// The header of a string: Lua's `TString`. The bytes follow.
#[repr(C)]
pub struct String {
    pub next_in_bucket: *const String,
    _header: [u8; 3],
    pub hash: u32,
    pub length: usize,
}

#[repr(C)]
pub struct Table {
    _next: *const c_void,
    _header: [u8; 3],
    pub log2_nodes: u8,
    pub metatable: *const Table,
    pub array: *const Slot,
    pub nodes: *const Node,
    _last_free: *const Node,
    _gc_list: *const c_void,
    pub array_length: c_int,
}

#[repr(C)]
pub struct Node {
    pub value: Slot,
    pub key: Slot,
    pub next: *const Node,
}

/// A coroutine or the main thread: `lua_State`.
#[repr(C)]
pub struct Thread {
    _next: *const c_void,
    _header: [u8; 3],
    pub top: *mut Slot,
    pub base: *mut Slot,
    pub global: *const Global,
    pub call: *const CallInfo,
    pub next_instruction: *const u32,
}

/// What all threads share: Lua's `global_State`.
#[repr(C)]
pub struct Global {
    pub string_buckets: *const *const String,
    _strings: u32,
    pub string_bucket_count: c_int,
    _allocate: *const c_void,
    pub arena: *const Arena,
}

#[repr(C)]
pub struct CallInfo {
    _base: *const Slot,
    pub function: *const Slot,
}

/// A function written in Lua: `LClosure`.
#[repr(C)]
pub struct Closure {
    _next: *const c_void,
    _header: [u8; 4],
    _gc_list: *const c_void,
    _environment: *const Table,
    pub prototype: *const Prototype,
}

/// The compiled code of a function: Lua's `Proto`.
#[repr(C)]
pub struct Prototype {
    _next: *const c_void,
    _header: [u8; 2],
    pub constants: *const Slot,
}

#[cfg(test)]
mod tests;
