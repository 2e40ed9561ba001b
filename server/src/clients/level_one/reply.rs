//! The replies of release 0.1.0.

use bytes::Bytes;
use flotilla_redis::Version;
use std::io::Write as _;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    Status(&'static str),
    /// An error, which begins with a code in capital letters, like `ERR`.
    Error(String),
    Integer(i64),
    Bulk(Bytes),
    Nil,
    Array(Vec<Reply>),
    Map(Vec<(&'static str, Reply)>),
}

impl Reply {
    pub const OK: Reply = Reply::Status("OK");

    #[must_use]
    pub fn error(message: impl std::fmt::Display) -> Reply {
        Reply::Error(format!("ERR {message}"))
    }

    #[must_use]
    pub fn text(text: impl Into<String>) -> Reply {
        Reply::Bulk(text.into().into())
    }

    /// Estimates the reply's size in memory, in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        let content = match self {
            Reply::Bulk(bytes) => bytes.len(),
            Reply::Error(text) => text.len(),
            Reply::Array(items) => items.iter().map(Reply::size).sum(),
            Reply::Map(items) => items.iter().map(|(_, item)| item.size()).sum(),
            Reply::Status(_) | Reply::Integer(_) | Reply::Nil => 0,
        };
        size_of::<Reply>() + content
    }

    pub fn encode(&self, version: Version, out: &mut Vec<u8>) {
        match self {
            Reply::Status(text) => line(out, '+', text),
            Reply::Error(text) => {
                let one_line = text.replace(char::is_control, " ");
                line(out, '-', one_line);
            }
            Reply::Integer(number) => line(out, ':', number),
            Reply::Bulk(bytes) => {
                line(out, '$', bytes.len());
                out.reserve(bytes.len() + 2);
                out.extend_from_slice(bytes);
                out.extend_from_slice(b"\r\n");
            }
            Reply::Nil => out.extend_from_slice(match version {
                Version::Resp2 => b"$-1\r\n",
                Version::Resp3 => b"_\r\n",
            }),
            Reply::Array(items) => {
                line(out, '*', items.len());
                for item in items {
                    item.encode(version, out);
                }
            }
            Reply::Map(items) => {
                match version {
                    Version::Resp2 => line(out, '*', items.len() * 2),
                    Version::Resp3 => line(out, '%', items.len()),
                }
                for (name, item) in items {
                    line(out, '$', name.len());
                    line(out, name, "");
                    item.encode(version, out);
                }
            }
        }
    }
}

fn line(out: &mut Vec<u8>, kind: impl std::fmt::Display, text: impl std::fmt::Display) {
    write!(out, "{kind}{text}\r\n").expect("memory takes every byte");
}

#[cfg(test)]
mod tests {
    use super::{Reply, Version};

    #[test]
    fn replies_follow_the_version_of_the_client() {
        let map = Reply::Map(vec![("a", Reply::Integer(-1)), ("b", Reply::Nil)]);
        let reply = Reply::Array(vec![map, Reply::OK, Reply::error("two\nlines")]);
        let encoded = |version| {
            let mut out = Vec::new();
            reply.encode(version, &mut out);
            String::from_utf8(out).expect("text")
        };
        let rest = "+OK\r\n-ERR two lines\r\n";
        let two = "*3\r\n*4\r\n$1\r\na\r\n:-1\r\n$1\r\nb\r\n$-1\r\n";
        assert_eq!(encoded(Version::Resp2), format!("{two}{rest}"));
        let three = "*3\r\n%2\r\n$1\r\na\r\n:-1\r\n$1\r\nb\r\n_\r\n";
        assert_eq!(encoded(Version::Resp3), format!("{three}{rest}"));
    }
}
