//! Lua's C interface, for Rust functions that return their errors.
//!
//! Lua raises an error with `longjmp`, which must not pass a frame that owns something. So no
//! method here lets Lua raise: allocations do not fail (see `arena`), keys are checked first, and
//! calls are protected. Only `raise` jumps, after the Rust function has returned.
//!
//! Lua grants 20 free slots to a function or hook. Each method uses at most [`SCRATCH_SLOTS`] of
//! them and frees them again, and whatever pushes more asks for room first.
#![allow(unsafe_code)]

use crate::arena::Arena;
use crate::error::{Error, Result};
use crate::hook::{self, Pending};
use crate::layout::Thread;
use crate::library::Settings;
use crate::meter::Meter;
use crate::number;
use crate::value::{ENTRIES_PER_UNIT, Table, Text, Value};
use flotilla_redis::Script;
use flotilla_types::Level;
use mlua_sys::{self as ffi, lua_State};
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::{mem, ptr};

const SCRATCH_SLOTS: usize = 4;
/// The most results of a library function, and the most arguments of a call that it makes. 8000 is
/// Lua's `LUAI_MAXCSTACK`.
pub const MAX_VALUES: usize = 8000 - SCRATCH_SLOTS;
const CALL_UNITS: usize = 3;
const COMPILE_UNITS_PER_BYTE: usize = 2;
const ERROR_UNITS: usize = 50;

pub const READ_ONLY: &str = "Attempt to modify a readonly table";

/// A library function. It reads its arguments from the state, and gives its results to it.
pub type Function = fn(&State) -> Result;

/// What a run keeps outside the arena.
pub struct Run<'a> {
    pub meter: Meter<'a>,
    pub level: Level,
    pub settings: RefCell<Settings>,
    pub pending: Cell<Option<Pending>>,
    /// The tables in this first part of the arena are those of the library.
    read_only_bytes: usize,
    source_bytes: Cell<usize>,
    /// The calls from Rust into Lua that have not returned.
    pub open_calls: Cell<usize>,
    /// The chunk and line of the error that ended the script.
    pub error_position: Cell<Option<String>>,
}

impl<'a> Run<'a> {
    pub fn new(meter: Meter<'a>, read_only_bytes: usize, script: &Script<'_>) -> Run<'a> {
        Run {
            meter,
            level: script.level,
            settings: RefCell::new(Settings::new(script.seed)),
            pending: Cell::new(None),
            read_only_bytes,
            source_bytes: Cell::new(0),
            open_calls: Cell::new(0),
            error_position: Cell::new(None),
        }
    }

    /// Charges the [`compiling_units`] of a source.
    pub fn charge_compiling(&self, source: &[u8], units: usize) -> Result {
        self.source_bytes.update(|bytes| bytes + source.len());
        self.meter.charge(units)
    }

    pub fn is_read_only(&self, table: Table) -> bool {
        Value::Table(table).offset() < self.read_only_bytes
    }
}

/// Returns the work of compiling a source. The compiler walks a list of jumps whenever it adds one,
/// so the words that do so count squared.
pub fn compiling_units(source: &[u8]) -> usize {
    let words = source.split(|byte| !byte.is_ascii_alphabetic());
    let jumps = words.filter(|&word| matches!(word, b"and" | b"or" | b"elseif" | b"break"));
    source.len() * COMPILE_UNITS_PER_BYTE + jumps.count().pow(2) / 8
}

/// A thread of Lua, as the running function sees it.
pub struct State<'a> {
    raw: *mut lua_State,
    pub run: &'a Run<'a>,
    pub meter: &'a Meter<'a>,
    pub argument_count: usize,
}

/// Creates a state in the arena, and leaves the table of Lua's own `coroutine` among its globals.
///
/// # Safety
/// The arena does not move while the state is used.
pub unsafe fn create(arena: &Arena) -> *mut lua_State {
    // SAFETY: the arena has room, so nothing is raised.
    unsafe {
        let raw = ffi::lua_newstate(Arena::allocate, ptr::from_ref(arena).cast_mut().cast());
        ffi::lua_gc(raw, ffi::LUA_GCSTOP, 0);
        ffi::lua_pushcfunction(raw, ffi::luaopen_base);
        ffi::lua_call(raw, 0, 0);
        ffi::lua_sethook(raw, Some(hook::before_instruction), ffi::LUA_MASKCOUNT, 1);
        raw
    }
}

impl<'a> State<'a> {
    /// # Safety
    /// `raw` is the state in `arena`, and nothing else uses it while the result lives.
    pub unsafe fn enter(raw: *mut lua_State, arena: &Arena, run: &'a Run<'a>) -> State<'a> {
        arena.run.set(ptr::from_ref(run).cast());
        State {
            raw,
            run,
            meter: &run.meter,
            argument_count: 0,
        }
    }

    /// # Safety
    /// `raw` is a thread of a state that has been entered, and the result does not outlive that
    /// run.
    #[inline]
    pub unsafe fn current(raw: *mut lua_State) -> State<'a> {
        // SAFETY: the caller's promise.
        let (run, count) = unsafe {
            let thread = raw.cast::<Thread>();
            let run = (*(*(*thread).global).arena).run.get().cast::<Run>();
            (&*run, (*thread).top.offset_from_unsigned((*thread).base))
        };
        State {
            raw,
            run,
            meter: &run.meter,
            argument_count: count,
        }
    }

    pub fn thread(&self) -> *mut Thread {
        self.raw.cast()
    }

    fn height(&self) -> usize {
        // SAFETY: both point into the stack.
        unsafe {
            (*self.thread())
                .top
                .offset_from_unsigned((*self.thread()).base)
        }
    }

    fn push(&self, value: Value) {
        // SAFETY: there are free slots, see the top of the file.
        unsafe {
            (*self.thread()).top.write(value.slot());
            (*self.thread()).top = (*self.thread()).top.add(1);
        }
    }

    fn pop(&self) -> Value {
        // SAFETY: each caller has pushed a value.
        unsafe {
            (*self.thread()).top = (*self.thread()).top.sub(1);
            Value::read((*self.thread()).top)
        }
    }

    fn make_room(&self, slots: usize) -> Result {
        let thread = self.thread();
        let height = self.height();
        if height - self.argument_count + slots > MAX_VALUES {
            return Err(Error::message("stack overflow (too many values)"));
        }
        // Lua limits the size of the whole frame, but the arguments must not count, because `pcall`
        // and others push them again. So move `base` up during the check, which makes the frame
        // look empty.
        // SAFETY: `lua_checkstack` only allocates, and moves `top` along with the stack.
        let has_room = unsafe {
            (*thread).base = (*thread).top;
            let has_room = ffi::lua_checkstack(self.raw, (slots + SCRATCH_SLOTS) as c_int);
            (*thread).base = (*thread).top.sub(height);
            has_room
        };
        assert!(has_room != 0, "{slots} slots are within Lua's limit");
        self.meter.charge(1 + slots / ENTRIES_PER_UNIT)
    }

    /// Returns the argument at `position`, from 1. A missing one is nil.
    pub fn argument(&self, position: usize) -> Value {
        if !(1..=self.argument_count).contains(&position) {
            return Value::Nil;
        }
        // SAFETY: the arguments stay at the base of the frame.
        unsafe { Value::read((*self.thread()).base.add(position - 1)) }
    }

    /// Adds a result of the running function.
    pub fn give(&self, value: impl Into<Value>) -> Result {
        if self.height() >= self.argument_count + SCRATCH_SLOTS {
            self.make_room(1)?;
        }
        self.push(value.into());
        Ok(())
    }

    pub fn string(&self, bytes: impl AsRef<[u8]>) -> Result<Text> {
        let bytes = bytes.as_ref();
        self.meter.require_room(bytes.len())?;
        self.push_bytes(bytes);
        let Value::String(text) = self.pop() else {
            unreachable!("a string was pushed")
        };
        self.charge_interning(text)?;
        Ok(text)
    }

    fn push_bytes(&self, bytes: &[u8]) {
        // SAFETY: it only allocates.
        unsafe { ffi::lua_pushlstring_(self.raw, bytes.as_ptr().cast(), bytes.len()) };
    }

    pub fn charge_interning(&self, text: Text) -> Result {
        // SAFETY: a run has only one state.
        let units = unsafe { text.interning_units((*self.thread()).global, self.run.level) };
        self.meter.charge(1 + units)
    }

    /// Returns a number, or the number that a string spells.
    pub fn to_number(&self, value: Value) -> Result<Option<f64>> {
        match value {
            Value::Number(number) => return Ok(Some(number)),
            Value::String(text) => self.meter.charge(number::parsing_units(&text))?,
            _ => return Ok(None),
        }
        self.push(value);
        // SAFETY: they only read the top slot.
        let number = unsafe {
            let number = ffi::lua_tonumber(self.raw, -1);
            let is_number = number != 0.0 || ffi::lua_isnumber(self.raw, -1) != 0;
            is_number.then_some(number)
        };
        self.pop();
        Ok(number)
    }

    /// Creates a new table with room for so many entries in its two parts.
    pub fn table(&self, array: usize, hash: usize) -> Result<Table> {
        // A Lua value takes 16 bytes.
        self.meter.require_room((array + hash) * 16)?;
        // SAFETY: it only allocates, and the sizes are below Lua's limit of 2^26.
        unsafe { ffi::lua_createtable(self.raw, array as c_int, hash as c_int) };
        Ok(self.pop_table())
    }

    fn pop_table(&self) -> Table {
        match self.pop() {
            Value::Table(table) => table,
            other => unreachable!("{other:?} instead of a table"),
        }
    }

    /// Sets a key like `rawset`, even in a read-only table of the library.
    pub fn set(&self, table: Table, key: impl Into<Value>, value: impl Into<Value>) -> Result {
        let key = key.into();
        match key {
            Value::Nil => return Err(Error::message("table index is nil")),
            Value::Number(n) if n.is_nan() => return Err(Error::message("table index is NaN")),
            _ => table.find(key, self.meter)?,
        };
        let nodes = table.nodes();
        self.push(table.into());
        self.push(key);
        self.push(value.into());
        // SAFETY: with a valid key, it only allocates.
        unsafe { ffi::lua_rawset(self.raw, -3) };
        self.pop();
        self.meter.charge(1 + hook::rehash_units(table, nodes))
    }

    /// Evaluates `#table`.
    pub fn length(&self, table: Table) -> Result<usize> {
        table.charge_length(self.meter)?;
        self.push(table.into());
        // SAFETY: it only reads the top slot.
        let length = unsafe { ffi::lua_objlen(self.raw, -1) };
        self.pop();
        Ok(length)
    }

    pub fn metatable(&self, value: Value) -> Option<Table> {
        self.push(value);
        // SAFETY: it only pushes the metatable, if there is one.
        let found = unsafe { ffi::lua_getmetatable(self.raw, -1) } != 0;
        let metatable = found.then(|| self.pop_table());
        self.pop();
        metatable
    }

    pub fn set_metatable(&self, value: Value, metatable: Option<Table>) {
        self.push(value);
        self.push(metatable.map_or(Value::Nil, Value::Table));
        // SAFETY: the top slot is a table or nil.
        unsafe { ffi::lua_setmetatable(self.raw, -2) };
        self.pop();
    }

    pub fn globals(&self) -> Table {
        // SAFETY: it only pushes.
        unsafe { ffi::lua_pushvalue(self.raw, ffi::LUA_GLOBALSINDEX) };
        self.pop_table()
    }

    /// Sets the globals for the chunks that are compiled from now on.
    pub fn set_globals(&self, globals: Table) {
        self.push(globals.into());
        // SAFETY: the top slot is a table.
        unsafe { ffi::lua_replace(self.raw, ffi::LUA_GLOBALSINDEX) };
    }

    /// Creates a function of Lua that runs `function`, which finds `captured` through
    /// [`State::captured`].
    pub fn function(&self, function: Function, captured: Option<Value>) -> Value {
        // SAFETY: it only allocates. Without `debug`, a script cannot reach the upvalues.
        unsafe {
            ffi::lua_pushlightuserdata(self.raw, function as *mut c_void);
            if let Some(value) = captured {
                self.push(value);
            }
            ffi::lua_pushcclosure(self.raw, call_function, 1 + c_int::from(captured.is_some()));
        }
        self.pop()
    }

    pub fn captured(&self) -> Value {
        // SAFETY: it only pushes; a missing upvalue is nil.
        unsafe { ffi::lua_pushvalue(self.raw, ffi::lua_upvalueindex(2)) };
        self.pop()
    }

    pub fn captured_table(&self) -> Table {
        self.push(self.captured());
        self.pop_table()
    }

    /// Returns a position like `user_script:3: `, for the function `level` calls above the running
    /// one.
    pub fn position(&self, level: c_int) -> Value {
        // SAFETY: it only allocates.
        unsafe { ffi::luaL_where(self.raw, level) };
        self.pop()
    }

    pub fn call(&self, function: Value, arguments: &[Value]) -> Result<Vec<Value>> {
        self.call_with_handler(function, arguments, 0)
    }

    /// Calls the script, and notes the position of its error.
    pub fn call_script(&self, script: Value) -> Result<Vec<Value>> {
        // SAFETY: it only allocates.
        unsafe { ffi::lua_pushcfunction(self.raw, note_error_position) };
        let results = self.call_with_handler(script, &[], self.height() as c_int);
        self.pop();
        results
    }

    /// Makes a protected call. `handler` is the stack index of the message handler, or 0 for none.
    fn call_with_handler(
        &self,
        function: Value,
        arguments: &[Value],
        handler: c_int,
    ) -> Result<Vec<Value>> {
        self.make_room(1 + arguments.len())?;
        let height = self.height();
        self.push(function);
        arguments.iter().for_each(|&argument| self.push(argument));
        let count = arguments.len() as c_int;

        self.run.open_calls.update(|calls| calls + 1);
        // SAFETY: the call is protected.
        let status = unsafe { ffi::lua_pcall(self.raw, count, ffi::LUA_MULTRET, handler) };
        self.run.open_calls.update(|calls| calls - 1);

        if status != 0 {
            let thrown = self.pop();
            self.charge_error()?;
            return Err(Error::Thrown(thrown));
        }

        let mut results: Vec<_> = (height..self.height()).map(|_| self.pop()).collect();
        results.reverse();
        self.meter.charge(CALL_UNITS + results.len())?;
        Ok(results)
    }

    /// Charges for an error, by the size of the source. To name a variable in a message, Lua reads
    /// the code of the whole function.
    pub fn charge_error(&self) -> Result {
        let source_bytes = self.run.source_bytes.get();
        self.meter.charge(ERROR_UNITS + source_bytes / 16)
    }

    /// Compiles text, never bytecode, and throws the compiler's message. The caller charges for it.
    pub fn compile(&self, source: &[u8], name: &[u8]) -> Result<Value> {
        if source.starts_with(&ffi::LUA_SIGNATURE[..1]) {
            return Err(Error::Thrown(
                self.string("bytecode is not accepted")?.into(),
            ));
        }
        let name = name.split(|&byte| byte == 0).next().unwrap_or_default();
        let name = CString::new(name).expect("it ends before the first zero");
        let mut rest = source;
        // SAFETY: the parser is protected, and `rest` outlives it.
        let status =
            unsafe { ffi::lua_load(self.raw, read_source, (&raw mut rest).cast(), name.as_ptr()) };
        let result = self.pop();
        // If memory ran out, `read_source` has cut the source short, so the result must not be
        // used.
        self.meter.require_room(0)?;
        match status {
            0 => Ok(result),
            _ => Err(Error::Thrown(result)),
        }
    }

    /// Raises `error` in Lua, at the position of the function `level` calls above the running one.
    ///
    /// # Safety
    /// Lua has called the caller, and the caller owns nothing that must be dropped.
    #[cold]
    pub unsafe fn raise(&self, error: Error, level: c_int) -> ! {
        let argument = self.push_error(error, level);
        // SAFETY: `push_error` has dropped the error, so this frame owns nothing either.
        unsafe {
            if let Some(position) = argument {
                ffi::luaL_argerror(self.raw, position, ffi::lua_tostring(self.raw, -1));
            }
            ffi::lua_error(self.raw)
        }
    }

    /// Pushes an error onto the stack. Returns the position of the argument, if the error is about
    /// one.
    fn push_error(&self, error: Error, level: c_int) -> Option<c_int> {
        match error {
            Error::Stop => self.push(Value::Nil),
            Error::Thrown(value) => self.push(value),
            Error::Message(message) => {
                self.push(self.position(level));
                self.push_bytes(message.as_bytes());
                // SAFETY: with two strings, it only allocates.
                unsafe { ffi::lua_concat(self.raw, 2) };
            }
            Error::Argument(position, message) => {
                self.push_bytes(message.as_bytes());
                return Some(position as c_int);
            }
        }
        None
    }
}

/// What Lua calls for every [`Function`].
unsafe extern "C-unwind" fn call_function(raw: *mut lua_State) -> c_int {
    // SAFETY: Lua runs only in an entered state, and `State::function` has set the upvalue.
    let (lua, function) = unsafe {
        let function = ffi::lua_touserdata(raw, ffi::lua_upvalueindex(1));
        (
            State::current(raw),
            mem::transmute::<*mut c_void, Function>(function),
        )
    };
    let units = CALL_UNITS + lua.argument_count / ENTRIES_PER_UNIT;
    match lua.meter.charge(units).and_then(|()| function(&lua)) {
        Ok(()) => (lua.height() - lua.argument_count) as c_int,
        // SAFETY: the error moves on, and nothing else here needs a drop.
        Err(error) => unsafe { lua.raise(error, 1) },
    }
}

/// The message handler of a script. It leaves the error as it is.
unsafe extern "C-unwind" fn note_error_position(raw: *mut lua_State) -> c_int {
    // SAFETY: Lua runs only in an entered state. With "Sl", `lua_getinfo` only fills `frame`.
    unsafe {
        let mut frame: ffi::lua_Debug = mem::zeroed();
        let is_found = (1..=2).any(|level| {
            ffi::lua_getstack(raw, level, &mut frame) != 0
                && ffi::lua_getinfo(raw, c"Sl".as_ptr(), &mut frame) != 0
                && frame.currentline >= 0
        });
        let position = is_found.then(|| {
            let chunk = CStr::from_ptr(frame.short_src.as_ptr()).to_string_lossy();
            format!("@{chunk}:{}", frame.currentline)
        });
        State::current(raw).run.error_position.set(position);
    }
    1
}

/// Gives the source to the parser in pieces, and ends it early when the memory is used up.
unsafe extern "C-unwind" fn read_source(
    raw: *mut lua_State,
    rest: *mut c_void,
    size: *mut usize,
) -> *const c_char {
    // SAFETY: `State::compile` passes its slice, and Lua a place for the size.
    let (lua, rest, size) =
        unsafe { (State::current(raw), &mut *rest.cast::<&[u8]>(), &mut *size) };
    *size = match lua.meter.require_room(0) {
        Ok(()) => rest.len().min(4096),
        Err(_) => 0,
    };
    let piece = rest.as_ptr();
    *rest = &rest[*size..];
    piece.cast()
}
