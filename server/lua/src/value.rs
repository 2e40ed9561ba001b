//! Lua's values, and reading from its strings and tables.
//!
//! The collector is off, so a value stays valid until the arena is restored. Nothing may keep a
//! value beyond its run.
#![allow(unsafe_code)]

use crate::error::{Error, Result};
use crate::layout::{self, Node, Slot};
use crate::meter::Meter;
use flotilla_redis::OldRule;
use flotilla_types::Level;
use mlua_sys as ffi;
use std::ops::Deref;
use std::slice;

/// A Lua value. Equality is that of `rawequal`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Value {
    Nil,
    Boolean(bool),
    /// `cjson.null`, the only userdata that a script can get.
    Null,
    Number(f64),
    String(Text),
    Table(Table),
    Function(Object),
    Thread(Object),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Text(*const layout::String);

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Table(*const layout::Table);

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Object(u64);

impl Value {
    /// # Safety
    /// Lua has written the slot in this run.
    #[inline]
    pub unsafe fn read(slot: *const Slot) -> Value {
        // SAFETY: the caller's promise.
        let Slot { bits, tag } = unsafe { *slot };
        match tag {
            ffi::LUA_TBOOLEAN => Value::Boolean(bits as u32 != 0),
            ffi::LUA_TLIGHTUSERDATA => Value::Null,
            ffi::LUA_TNUMBER => Value::Number(f64::from_bits(bits)),
            ffi::LUA_TSTRING => Value::String(Text(bits as _)),
            ffi::LUA_TTABLE => Value::Table(Table(bits as _)),
            ffi::LUA_TFUNCTION => Value::Function(Object(bits)),
            ffi::LUA_TTHREAD => Value::Thread(Object(bits)),
            _ => Value::Nil,
        }
    }

    #[inline]
    pub fn slot(self) -> Slot {
        let (tag, bits) = match self {
            Value::Nil => (ffi::LUA_TNIL, 0),
            Value::Boolean(boolean) => (ffi::LUA_TBOOLEAN, boolean.into()),
            Value::Null => (ffi::LUA_TLIGHTUSERDATA, 0),
            Value::Number(number) => (ffi::LUA_TNUMBER, number.to_bits()),
            Value::String(text) => (ffi::LUA_TSTRING, text.0 as u64),
            Value::Table(table) => (ffi::LUA_TTABLE, table.0 as u64),
            Value::Function(object) => (ffi::LUA_TFUNCTION, object.0),
            Value::Thread(object) => (ffi::LUA_TTHREAD, object.0),
        };
        Slot { bits, tag }
    }

    /// Returns where an object is in the arena, which is the same on every server.
    pub fn offset(self) -> usize {
        self.slot().bits as u32 as usize
    }

    pub fn is_true(self) -> bool {
        !matches!(self, Value::Nil | Value::Boolean(false))
    }

    pub fn type_name(self) -> &'static str {
        match self {
            Value::Nil => "nil",
            Value::Boolean(_) => "boolean",
            Value::Null => "userdata",
            Value::Number(_) => "number",
            Value::String(_) => "string",
            Value::Table(_) => "table",
            Value::Function(_) => "function",
            Value::Thread(_) => "thread",
        }
    }
}

macro_rules! value_from {
    ($($type:ty => |$name:ident| $value:expr;)*) => {$(
        impl From<$type> for Value {
            fn from($name: $type) -> Value {
                $value
            }
        }
    )*};
}

value_from! {
    bool => |boolean| Value::Boolean(boolean);
    f64 => |number| Value::Number(number);
    i32 => |number| Value::Number(number.into());
    i64 => |number| Value::Number(number as f64);
    usize => |number| Value::Number(number as f64);
    Text => |text| Value::String(text);
    Table => |table| Value::Table(table);
}

impl Deref for Text {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        // SAFETY: the bytes follow the header, and never change.
        unsafe { slice::from_raw_parts(self.0.add(1).cast(), (*self.0).length) }
    }
}

impl Text {
    /// Returns the work of finding this string among all others. Lua hashes at most 32 of its
    /// bytes, so many strings can share a bucket.
    ///
    /// # Safety
    /// `global` belongs to the state of this string.
    pub unsafe fn interning_units(self, global: *const layout::Global, level: Level) -> usize {
        let mut units = 0;
        // SAFETY: the number of buckets is a power of two, and each is a list of strings.
        unsafe {
            let bucket = (*self.0).hash as usize & ((*global).string_bucket_count as usize - 1);
            let mut other = *(*global).string_buckets.add(bucket);
            while !other.is_null() {
                let is_compared = (*other).length == self.len();
                units += 1 + if is_compared {
                    self.comparing_units(Text(other), level)
                } else {
                    0
                };
                other = (*other).next_in_bucket;
            }
        }
        units
    }

    /// Returns the work of comparing two strings of the same length. Lua hashes at most 32 bytes of
    /// a string, so similar records meet in one bucket. A comparison of two ends at their first
    /// difference, so it is free unless their first 128 bytes are equal.
    fn comparing_units(self, other: Text, level: Level) -> usize {
        match self.get(..128) {
            _ if OldRule::ComparisonsCostFullLength.holds_at(level) => self.len() / 128,
            Some(start) if other.starts_with(start) => self.len() / 256,
            _ => 0,
        }
    }
}

/// Passing this many entries of a table or a stack is one unit of work.
pub const ENTRIES_PER_UNIT: usize = 4;

impl Table {
    pub fn metatable(self) -> Option<Table> {
        // SAFETY: the table is valid for the run.
        let metatable = unsafe { (*self.0).metatable };
        (!metatable.is_null()).then_some(Table(metatable))
    }

    pub fn array_length(self) -> usize {
        // SAFETY: the table is valid for the run.
        unsafe { (*self.0).array_length as usize }
    }

    /// Returns the hash part. Its address changes when Lua rehashes the table.
    pub fn nodes(self) -> *const [Node] {
        // SAFETY: the table is valid for the run.
        unsafe { std::ptr::slice_from_raw_parts((*self.0).nodes, 1 << (*self.0).log2_nodes) }
    }

    /// Returns the key and the value at a position. The array part comes first, then the hash part.
    fn entry(self, position: usize) -> Option<(Value, Value)> {
        // SAFETY: each position is checked against the length of its part.
        unsafe {
            let Some(index) = position.checked_sub(self.array_length()) else {
                let value = Value::read((*self.0).array.add(position));
                return Some(((position + 1).into(), value));
            };
            let node = (&*self.nodes()).get(index)?;
            Some((Value::read(&node.key), Value::read(&node.value)))
        }
    }

    /// Finds the position of `key`. It searches as Lua does, and charges for the collisions on the
    /// way.
    pub fn find(self, key: Value, meter: &Meter) -> Result<Option<usize>> {
        let nodes = self.nodes();
        let mask = nodes.len() - 1;
        // The node at which the key's chain begins, by the hashes of `mainposition` in Lua's
        // `ltable.c`.
        let first = match key {
            Value::Nil => return Ok(None),
            Value::Number(number) => {
                let index = number as usize;
                if index as f64 == number && (1..=self.array_length()).contains(&index) {
                    return Ok(Some(index - 1));
                }
                let bits = if number == 0.0 { 0 } else { number.to_bits() };
                (bits as u32).wrapping_add((bits >> 32) as u32) as usize % (mask | 1)
            }
            // SAFETY: the string is valid for the run.
            Value::String(text) => mask & unsafe { (*text.0).hash as usize },
            Value::Boolean(boolean) => mask & usize::from(boolean),
            _ => key.offset() % (mask | 1),
        };

        let nodes = nodes.cast::<Node>();
        let mut collisions = 0;
        // SAFETY: `first` is below the number of nodes, and a node's successor is in the same
        // table.
        let index = unsafe {
            let mut node = nodes.add(first);
            while !node.is_null() && Value::read(&(*node).key) != key {
                node = (*node).next;
                collisions += 1;
            }
            (!node.is_null()).then(|| node.offset_from_unsigned(nodes))
        };

        meter.charge(collisions / ENTRIES_PER_UNIT)?;
        Ok(index.map(|index| self.array_length() + index))
    }

    /// Looks up a key like `rawget`.
    pub fn get(self, key: impl Into<Value>, meter: &Meter) -> Result<Value> {
        meter.charge(1)?;
        let entry = self.find(key.into(), meter)?.and_then(|at| self.entry(at));
        Ok(entry.map_or(Value::Nil, |(_, value)| value))
    }

    /// Charges for `#`. Lua doubles an index until it finds nil, and if that overflows, counts
    /// from 1.
    pub fn charge_length(self, meter: &Meter) -> Result {
        let mut index = self.array_length() + 1;
        while self.get(index, meter)? != Value::Nil {
            index *= 2;
            if index > i32::MAX as usize {
                return meter.charge(self.array_length() + self.nodes().len());
            }
        }
        Ok(())
    }

    /// Returns the entry after `key`, like Lua's `next`.
    pub fn next(self, key: Value, meter: &Meter) -> Result<Option<(Value, Value)>> {
        let start = match self.find(key, meter)? {
            Some(position) => position + 1,
            None if key == Value::Nil => 0,
            None => return Err(Error::message("invalid key to 'next'")),
        };
        let mut position = start;
        while let Some((_, Value::Nil)) = self.entry(position) {
            position += 1;
        }
        meter.charge(1 + (position - start) / ENTRIES_PER_UNIT)?;
        Ok(self.entry(position))
    }

    /// Visits the keys and values in the order of `pairs`.
    pub fn for_each(self, meter: &Meter, mut visit: impl FnMut(Value, Value) -> Result) -> Result {
        let mut previous = Value::Nil;
        while let Some((key, value)) = self.next(previous, meter)? {
            visit(key, value)?;
            previous = key;
        }
        Ok(())
    }
}
