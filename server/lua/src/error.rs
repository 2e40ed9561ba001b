//! How a library function fails. Only `state` turns this into an error of Lua.

use crate::value::Value;

pub type Result<T = ()> = std::result::Result<T, Error>;

#[derive(Debug)]
pub enum Error {
    /// A limit is exceeded. The meter knows which, and fails every later charge.
    Stop,
    /// A message, which gets the caller's position as a prefix.
    Message(String),
    /// What is wrong with the argument at this position, from 1.
    Argument(usize, String),
    /// A Lua value, which is raised as it is.
    Thrown(Value),
}

impl Error {
    pub fn message(message: impl Into<String>) -> Error {
        Error::Message(message.into())
    }

    pub fn argument(position: usize, message: impl Into<String>) -> Error {
        Error::Argument(position, message.into())
    }
}
