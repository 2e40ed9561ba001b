//! The hook that Lua calls before every instruction. It charges those that can take long by the
//! size of their operands, keeps the library read-only, and replaces results that depend on the
//! platform.
#![allow(unsafe_code)]

use crate::error::{Error, Result};
use crate::layout::{Closure, Node};
use crate::number;
use crate::state::{READ_ONLY, State};
use crate::value::{ENTRIES_PER_UNIT, Table, Value};
use mlua_sys::{lua_Debug, lua_State};

// The opcodes, from `lopcodes.h`.
pub const GETTABLE: u32 = 6;
pub const SETGLOBAL: u32 = 7;
pub const SETTABLE: u32 = 9;
pub const SELF: u32 = 11;
pub const ADD: u32 = 12;
pub const DIV: u32 = 15;
pub const MOD: u32 = 16;
pub const POW: u32 = 17;
pub const UNM: u32 = 18;
pub const LEN: u32 = 20;
pub const CONCAT: u32 = 21;
pub const LT: u32 = 24;
pub const LE: u32 = 25;
pub const TAILCALL: u32 = 29;
pub const RETURN: u32 = 30;
pub const FORPREP: u32 = 32;
pub const VARARG: u32 = 37;
/// An operand from this number on names a constant, and a lower one a register.
pub const FIRST_CONSTANT: usize = 256;

/// A search in a hash part of this size is quick even if all keys collide.
const FEW_NODES: usize = 16;

/// Lua follows at most this many tables in `__index` or `__newindex`.
pub const MAX_METATABLE_CHAIN: usize = 100;

/// What remains to do for an instruction after it has run.
#[derive(Clone, Copy)]
pub enum Pending {
    /// Overwrite its result: C's `pow` differs among platforms, and a compiler may fuse the
    /// multiplication and the subtraction of `%`.
    Result { register: usize, number: f64 },
    /// Charge for the string that it has made.
    Interning { register: usize },
    /// Charge if it has rehashed the table.
    Rehash { table: Table, nodes: *const [Node] },
}

/// # Safety
/// Only Lua calls it, as the count hook of an entered state.
pub unsafe extern "C-unwind" fn before_instruction(raw: *mut lua_State, _: *mut lua_Debug) {
    // SAFETY: the caller's promise.
    let lua = unsafe { State::current(raw) };
    let frame = Frame { lua };
    if let Err(error) = frame.finish_previous().and_then(|()| frame.inspect()) {
        // SAFETY: the error moves on, and nothing else here needs a drop.
        unsafe { frame.lua.raise(error, 0) }
    }
}

/// Returns the work of a rehash, if one has happened. A rehash counts the entries of the array
/// part, even if it then allocates next to nothing.
pub fn rehash_units(table: Table, nodes_before: *const [Node]) -> usize {
    if std::ptr::eq(table.nodes(), nodes_before) {
        return 0;
    }
    table.array_length() / ENTRIES_PER_UNIT
}

/// The frame of the Lua function that is about to run an instruction.
struct Frame<'a> {
    lua: State<'a>,
}

impl Frame<'_> {
    /// Reads a register or a constant that an instruction names.
    #[inline]
    fn operand(&self, index: usize) -> Value {
        let thread = self.lua.thread();
        // SAFETY: the function is of Lua, and the compiler names only slots that exist.
        unsafe {
            Value::read(match index.checked_sub(FIRST_CONSTANT) {
                None => (*thread).base.add(index),
                Some(constant) => {
                    let closure = (*(*(*thread).call).function).bits as *const Closure;
                    (*(*closure).prototype).constants.add(constant)
                }
            })
        }
    }

    fn set_register(&self, register: usize, value: Value) {
        // SAFETY: an instruction of this function has named the register.
        unsafe { (*self.lua.thread()).base.add(register).write(value.slot()) }
    }

    #[inline]
    fn finish_previous(&self) -> Result {
        let lua = &self.lua;
        let Some(pending) = lua.run.pending.get() else {
            return Ok(());
        };
        lua.run.pending.set(None);
        match pending {
            Pending::Result { register, number } => self.set_register(register, number.into()),
            Pending::Interning { register } => {
                if let Value::String(text) = self.operand(register) {
                    lua.charge_interning(text)?;
                }
            }
            Pending::Rehash { table, nodes } => lua.meter.charge(rehash_units(table, nodes))?,
        }
        Ok(())
    }

    /// Decodes the next instruction, charges for it, and checks it.
    #[inline]
    fn inspect(&self) -> Result {
        let lua = &self.lua;
        let thread = self.lua.thread();
        lua.meter.charge(1)?;
        // SAFETY: Lua has fetched the instruction and saved the address of the next.
        let instruction = unsafe { *(*thread).next_instruction.sub(1) };
        // From the lowest bit: the opcode (6 bits), and the operands A (8), C (9) and B (9).
        let a = (instruction >> 6 & 0xff) as usize;
        let b = (instruction >> 23) as usize;
        let c = (instruction >> 14 & 0x1ff) as usize;

        match instruction & 0x3f {
            GETTABLE | SELF => self
                .search(self.operand(b), self.operand(c), "__index")
                .map(drop),
            SETTABLE => self.store(self.operand(a), self.operand(b)),
            SETGLOBAL => Err(Error::message(READ_ONLY)),
            ADD..=DIV => self
                .charge_coercion(b)
                .and_then(|()| self.charge_coercion(c)),
            MOD => self.compute(a, [b, c], |x, y| x - (x / y).floor() * y),
            POW => lua
                .meter
                .charge(number::MATH_UNITS)
                .and_then(|()| self.compute(a, [b, c], libm::pow)),
            LEN => match self.operand(b) {
                Value::Table(table) => table.charge_length(lua.meter),
                _ => Ok(()),
            },
            UNM => self.charge_coercion(b),
            FORPREP => (a..a + 3).try_for_each(|register| self.charge_coercion(register)),
            CONCAT => self.concatenate(a, b..=c),
            LT | LE => match (self.operand(b), self.operand(c)) {
                // Charge a whole unit per byte, because Lua calls `strcoll` again after every zero
                // byte.
                (Value::String(x), Value::String(y)) => lua.meter.charge(x.len().min(y.len())),
                _ => Ok(()),
            },
            // With `b == 0`, the instruction moves all values up to the top of the stack, so charge
            // by the frame's height.
            TAILCALL | RETURN if b == 0 => lua.meter.charge(lua.argument_count / ENTRIES_PER_UNIT),
            VARARG => {
                // SAFETY: the extra arguments lie between the function and its base.
                let count = unsafe {
                    (*thread)
                        .base
                        .offset_from_unsigned((*(*thread).call).function)
                };
                lua.meter.charge(count / ENTRIES_PER_UNIT)
            }
            _ => Ok(()),
        }
    }

    /// Charges for each table that Lua will search for `key`, and returns the last of them.
    fn search(&self, mut object: Value, key: Value, event: &str) -> Result<Option<Table>> {
        let lua = &self.lua;
        for _ in 0..MAX_METATABLE_CHAIN {
            let Value::Table(table) = object else { break };
            let Some(metatable) = table.metatable() else {
                if table.nodes().len() > FEW_NODES {
                    table.find(key, lua.meter)?;
                }
                return Ok(Some(table));
            };
            if table.get(key, lua.meter)? != Value::Nil {
                return Ok(Some(table));
            }
            object = match lua.field(metatable, event)? {
                next @ Value::Table(_) => next,
                _ => return Ok(Some(table)),
            };
        }
        Ok(None)
    }

    fn store(&self, object: Value, key: Value) -> Result {
        let Some(table) = self.search(object, key, "__newindex")? else {
            return Ok(());
        };
        if self.lua.run.is_read_only(table) {
            return Err(Error::message(READ_ONLY));
        }
        let nodes = table.nodes();
        self.lua
            .run
            .pending
            .set(Some(Pending::Rehash { table, nodes }));
        Ok(())
    }

    #[inline]
    fn charge_coercion(&self, operand: usize) -> Result {
        match self.operand(operand) {
            Value::String(text) => self.lua.meter.charge(number::parsing_units(&text)),
            _ => Ok(()),
        }
    }

    /// Computes an arithmetic result in Rust, to overwrite Lua's after the instruction.
    fn compute(
        &self,
        register: usize,
        [x, y]: [usize; 2],
        operation: fn(f64, f64) -> f64,
    ) -> Result {
        let lua = &self.lua;
        let operands = (
            lua.to_number(self.operand(x))?,
            lua.to_number(self.operand(y))?,
        );
        if let (Some(x), Some(y)) = operands {
            let number = operation(x, y);
            lua.run
                .pending
                .set(Some(Pending::Result { register, number }));
        }
        Ok(())
    }

    fn concatenate(&self, register: usize, operands: std::ops::RangeInclusive<usize>) -> Result {
        let lua = &self.lua;
        let mut bytes = 0;
        let mut pending = Some(Pending::Interning { register });
        for operand in operands {
            match self.operand(operand) {
                Value::String(text) => bytes += text.len(),
                // Replace NaN by its text, because C would print its sign, which depends on the
                // processor.
                Value::Number(number) if number.is_nan() => {
                    self.set_register(operand, lua.string(number::NAN)?.into());
                }
                Value::Number(_) => lua.meter.charge(number::PRINTING_UNITS)?,
                // A metamethod runs first, so the next instruction is not of this frame, and the
                // hook can't read the result's register then.
                _ => pending = None,
            }
        }

        lua.meter.require_room(bytes)?;
        lua.meter.charge_bytes(bytes)?;
        lua.run.pending.set(pending);
        Ok(())
    }
}
