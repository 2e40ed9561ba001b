//! Replies, and their encoding in RESP2 and RESP3.
//! <https://redis.io/docs/latest/develop/reference/protocol-spec/>

use bytes::Bytes;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Version {
    #[default]
    Resp2,
    Resp3,
}

/// A reply in the types of RESP3. RESP2 gets what Redis would send instead.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Value {
    Status(Bytes),
    /// Begins with a code in capital letters, like `ERR`.
    Error(String),
    Integer(i64),
    Bulk(Bytes),
    Nil,
    /// Differs from [`Value::Nil`] only in RESP2.
    NilArray,
    Array(Vec<Value>),
    Map(Vec<(Value, Value)>),
    Set(Vec<Value>),
    Double(f64),
    Boolean(bool),
    /// In decimal digits.
    BigNumber(Bytes),
    /// With its format, like `txt`.
    Verbatim([u8; 3], Bytes),
}
