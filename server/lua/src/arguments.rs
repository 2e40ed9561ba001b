//! The conversions and checks that library functions share. Positions begin at 1, as in Lua.

use crate::error::{Error, Result};
use crate::number;
use crate::state::{READ_ONLY, State};
use crate::value::{Table, Text, Value};

impl State<'_> {
    /// The arguments from position `first` on.
    pub fn arguments_from(&self, first: usize) -> impl Iterator<Item = Value> {
        (first..=self.argument_count).map(|position| self.argument(position))
    }

    pub fn wrong_type(&self, position: usize, expected: &str) -> Error {
        let found = if position > self.argument_count {
            "no value"
        } else {
            self.argument(position).type_name()
        };
        Error::argument(position, format!("{expected} expected, got {found}"))
    }

    pub fn any_at(&self, position: usize) -> Result<Value> {
        if position > self.argument_count {
            return Err(Error::argument(position, "value expected"));
        }
        Ok(self.argument(position))
    }

    pub fn number_at(&self, position: usize) -> Result<f64> {
        let number = self.to_number(self.argument(position))?;
        number.ok_or_else(|| self.wrong_type(position, "number"))
    }

    /// Reads an integer argument, clamped to ±2^53 so that sums and differences cannot overflow.
    pub fn integer_at(&self, position: usize) -> Result<i64> {
        Ok(number::signed(self.number_at(position)?).clamp(-1 << 53, 1 << 53))
    }

    pub fn integer_or(&self, position: usize, default: i64) -> Result<i64> {
        Ok(self
            .optional(position, Self::integer_at)?
            .unwrap_or(default))
    }

    pub fn text_at(&self, position: usize) -> Result<Text> {
        let text = self.to_text(self.argument(position))?;
        text.ok_or_else(|| self.wrong_type(position, "string"))
    }

    pub fn table_at(&self, position: usize) -> Result<Table> {
        match self.argument(position) {
            Value::Table(table) => Ok(table),
            _ => Err(self.wrong_type(position, "table")),
        }
    }

    pub fn writable_table_at(&self, position: usize) -> Result<Table> {
        let table = self.table_at(position)?;
        if self.run.is_read_only(table) {
            return Err(Error::Thrown(self.string(READ_ONLY)?.into()));
        }
        Ok(table)
    }

    pub fn function_at(&self, position: usize) -> Result<Value> {
        match self.argument(position) {
            function @ Value::Function(_) => Ok(function),
            _ => Err(self.wrong_type(position, "function")),
        }
    }

    pub fn optional<T>(
        &self,
        position: usize,
        read: fn(&Self, usize) -> Result<T>,
    ) -> Result<Option<T>> {
        match self.argument(position) {
            Value::Nil => Ok(None),
            _ => read(self, position).map(Some),
        }
    }

    /// Converts a string or a number to a string. Returns `None` for other types.
    pub fn to_text(&self, value: Value) -> Result<Option<Text>> {
        match value {
            Value::String(text) => Ok(Some(text)),
            Value::Number(number) => self.string(self.print(number, number::DIGITS)?).map(Some),
            _ => Ok(None),
        }
    }

    /// Formats a number like C's `%.{digits}g`, and charges for it.
    pub fn print(&self, number: f64, digits: usize) -> Result<String> {
        self.meter.charge(number::PRINTING_UNITS)?;
        Ok(number::general(number, digits))
    }

    pub fn give_string(&self, bytes: impl AsRef<[u8]>) -> Result {
        self.meter.charge_bytes(bytes.as_ref().len())?;
        self.give(self.string(bytes)?)
    }

    pub fn give_all(&self, values: impl IntoIterator<Item = Value>) -> Result {
        values.into_iter().try_for_each(|value| self.give(value))
    }

    pub fn field(&self, table: Table, name: &str) -> Result<Value> {
        table.get(self.string(name)?, self.meter)
    }

    pub fn set_field(&self, table: Table, name: &str, value: impl Into<Value>) -> Result {
        self.set(table, self.string(name)?, value)
    }

    /// Creates the table `{name = value}`.
    pub fn table_with(&self, name: &str, value: impl Into<Value>) -> Result<Table> {
        let table = self.table(0, 1)?;
        self.set_field(table, name, value)?;
        Ok(table)
    }

    /// Returns a field of the value's metatable, or nil.
    pub fn metafield(&self, value: Value, name: &str) -> Result<Value> {
        let metatable = self.metatable(value);
        metatable.map_or(Ok(Value::Nil), |metatable| self.field(metatable, name))
    }

    /// Calls a function, and returns its first result or nil.
    pub fn call_for_one(&self, function: Value, arguments: &[Value]) -> Result<Value> {
        let results = self.call(function, arguments)?;
        Ok(results.first().copied().unwrap_or(Value::Nil))
    }
}
