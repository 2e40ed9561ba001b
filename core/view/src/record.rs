//! Formats events for the transcripts of tests, one line each:
//! `n1 candidate term=2 why=no-leader(waited=282880us)`.
//!
//! Names and values come from the typed event itself, through `Serialize`: a new kind of event
//! needs nothing here. What is absent or an empty list is left out.

use crate::explain::explain;
use core::fmt::Display;
use flotilla_replica::internal::Event;
use flotilla_sim::internal::{SimEvent, SimEventKind};
use flotilla_types::{ClusterId, Duration};
use serde::Serialize;
use serde::de::value::Error;
use serde::ser::{self, Serializer};

#[allow(deprecated)]
pub use crate::released::event;

/// The number of characters after which a string is cut.
const MAX_STRING_CHARS: usize = 40;

/// Formats an event as its place, its kind and its fields.
#[must_use]
#[doc(hidden)]
pub fn line(sim_event: &SimEvent) -> String {
    let fields = match &sim_event.kind {
        SimEventKind::Replica(Event::Raft(event)) => fields(event),
        SimEventKind::Replica(Event::Recovery(finding)) => fields(finding),
        SimEventKind::Replica(event) => fields(event),
        SimEventKind::Client(event) => fields(event),
        what => fields(what),
    };
    let line = format!("{} {} {fields}", sim_event.place, explain(sim_event).kind);
    line.trim_end().into()
}

/// Formats the fields of a struct, or of a variant without its name: `term=2 votes=(n1 n2)`.
#[must_use]
pub fn fields(of: &impl Serialize) -> String {
    let text = text(of);
    let inner = text
        .split_once('(')
        .and_then(|(_, all)| all.strip_suffix(')'));
    inner.unwrap_or_default().into()
}

/// Formats a value: `log-behind(candidate-last=3@t1 own-last=13@t2)`.
#[must_use]
pub fn text(of: &(impl Serialize + ?Sized)) -> String {
    let mut writer = Writer(String::new());
    of.serialize(&mut writer)
        .expect("events consist of what can be written, and a string takes all of it");
    writer.0
}

struct Writer(String);

type Outcome = Result<(), Error>;

impl Writer {
    fn put(&mut self, value: impl Display) -> Outcome {
        self.0 += &value.to_string();
        Ok(())
    }
}

/// Converts names such as `BecameLeader` and `own_last` to kebab case.
fn kebab_case(name: &str) -> String {
    let mut kebab_case = String::new();
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && !kebab_case.is_empty() {
            kebab_case.push('-');
        }
        kebab_case.push(if letter == '_' {
            '-'
        } else {
            letter.to_ascii_lowercase()
        });
    }
    kebab_case
}

macro_rules! numbers {
    ($($method:ident $kind:ty),*) => {$(
        fn $method(self, value: $kind) -> Outcome {
            self.put(value)
        }
    )*};
}

impl<'a> Serializer for &'a mut Writer {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = Parts<'a>;
    type SerializeTuple = Parts<'a>;
    type SerializeTupleStruct = Parts<'a>;
    type SerializeTupleVariant = Parts<'a>;
    type SerializeMap = Parts<'a>;
    type SerializeStruct = Parts<'a>;
    type SerializeStructVariant = Parts<'a>;

    numbers!(serialize_i8 i8, serialize_i16 i16, serialize_i32 i32, serialize_i64 i64);
    numbers!(serialize_u8 u8, serialize_u16 u16, serialize_u32 u32, serialize_u64 u64);
    numbers!(serialize_f32 f32, serialize_f64 f64, serialize_bool bool, serialize_char char);

    fn serialize_str(self, value: &str) -> Outcome {
        let plain = |c: char| !c.is_ascii() || c.is_ascii_alphanumeric() || "-_.:/#".contains(c);
        let cut: String = value.chars().take(MAX_STRING_CHARS).collect();
        let more = if cut.len() < value.len() { "…" } else { "" };
        if !cut.is_empty() && cut.chars().all(plain) {
            self.put(format_args!("{cut}{more}"))
        } else {
            self.put(format_args!("{cut:?}{more}"))
        }
    }

    fn serialize_bytes(self, value: &[u8]) -> Outcome {
        self.serialize_str(&value.escape_ascii().to_string())
    }

    fn serialize_none(self) -> Outcome {
        Ok(())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Outcome {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Outcome {
        Ok(())
    }

    fn serialize_unit_struct(self, name: &'static str) -> Outcome {
        self.put(kebab_case(name))
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> Outcome {
        self.put(kebab_case(variant))
    }

    /// Writes ids with their usual prefixes, and times as durations since their clock's start.
    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        value: &T,
    ) -> Outcome {
        let inner = text(value);
        let number = || inner.parse().map_err(ser::Error::custom);
        match name {
            "NodeId" => self.put(format_args!("n{inner}")),
            "ClientId" => self.put(format_args!("c{inner}")),
            "SessionId" => self.put(format_args!("s{inner}")),
            "MessageId" | "EntryId" => self.put(format_args!("#{inner}")),
            "ClusterId" => self.put(ClusterId(number()?)),
            "Instant" | "LogTime" | "TimeToLive" => self.put(Duration(number()?)),
            _ => self.put(inner),
        }
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Outcome {
        let inner = text(value);
        match name {
            "Address" => self.put(inner),
            _ if inner.starts_with('(') => self.put(kebab_case(variant) + &inner),
            _ => self.put(format_args!("{}({inner})", kebab_case(variant))),
        }
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Parts<'a>, Error> {
        Ok(Parts::of("", self))
    }

    fn serialize_tuple(self, _: usize) -> Result<Parts<'a>, Error> {
        Ok(Parts::of(TUPLE, self))
    }

    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Parts<'a>, Error> {
        Ok(Parts::of(TUPLE, self))
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Parts<'a>, Error> {
        self.0 += &kebab_case(variant);
        Ok(Parts::of("", self))
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Parts<'a>, Error> {
        Ok(Parts::of("", self))
    }

    fn serialize_struct(self, name: &'static str, _: usize) -> Result<Parts<'a>, Error> {
        Ok(Parts::of(name, self))
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Parts<'a>, Error> {
        self.0 += &kebab_case(variant);
        Ok(Parts::of("", self))
    }
}

/// Collects the formatted elements of a list, a tuple, a map or a struct.
struct Parts<'a> {
    /// The name of a struct.
    of: &'static str,
    parts: Vec<String>,
    to: &'a mut Writer,
}

/// The value of `Parts::of` that marks a tuple.
const TUPLE: &str = "(,)";

impl<'a> Parts<'a> {
    fn of(of: &'static str, to: &'a mut Writer) -> Parts<'a> {
        let parts = Vec::new();
        Parts { of, parts, to }
    }

    fn add(&mut self, value: &(impl Serialize + ?Sized)) -> Outcome {
        self.parts.push(text(value));
        Ok(())
    }

    fn add_named(&mut self, name: &str, value: &(impl Serialize + ?Sized)) -> Outcome {
        let value = text(value);
        match self.of {
            "Position" | "Address" => self.parts.push(value),
            _ if value.is_empty() || value == "()" => {}
            _ => self.parts.push(format!("{}={value}", kebab_case(name))),
        }
        Ok(())
    }

    fn finish(self) -> Outcome {
        match (self.of, self.parts.as_slice()) {
            ("Position", [term, index]) => self.to.put(format_args!("{index}@t{term}")),
            // The second part is the server's incarnation, which is left out while it is the first.
            ("Address", [node, first]) if first == "1" => self.to.put(node),
            ("Address", [node, later]) => self.to.put(format_args!("{node}#{later}")),
            (TUPLE, parts) => self.to.put(parts.join(":")),
            (_, parts) => self.to.put(format_args!("({})", parts.join(" "))),
        }
    }
}

macro_rules! lists {
    ($($kind:ident $method:ident),*) => {$(
        impl ser::$kind for Parts<'_> {
            type Ok = ();
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Outcome {
                self.add(value)
            }

            fn end(self) -> Outcome {
                self.finish()
            }
        }
    )*};
}

lists!(SerializeSeq serialize_element, SerializeTuple serialize_element);
lists!(SerializeTupleStruct serialize_field, SerializeTupleVariant serialize_field);

macro_rules! structs {
    ($($kind:ident),*) => {$(
        impl ser::$kind for Parts<'_> {
            type Ok = ();
            type Error = Error;

            fn serialize_field<T: Serialize + ?Sized>(
                &mut self,
                name: &'static str,
                value: &T,
            ) -> Outcome {
                self.add_named(name, value)
            }

            fn end(self) -> Outcome {
                self.finish()
            }
        }
    )*};
}

structs!(SerializeStruct, SerializeStructVariant);

/// Writes a map's pairs as `key:value`.
impl ser::SerializeMap for Parts<'_> {
    type Ok = ();
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Outcome {
        self.add(key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Outcome {
        let pair = self.parts.last_mut().expect("its key was written just now");
        *pair += &format!(":{}", text(value));
        Ok(())
    }

    fn end(self) -> Outcome {
        self.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::fields;
    use flotilla_cache::SessionId;
    use flotilla_raft::{CampaignReason, CommitReason, VoteRefusal};
    use flotilla_replica::ClientId;
    use flotilla_replica::internal::Event;
    use flotilla_sim::internal::{SimEvent, SimEventKind};
    use flotilla_sim::{ClientEvent, LostData, MessageId, Operation, Place};
    use flotilla_types::{Address, Duration, Incarnation, Index, Instant, NodeId, Position, Term};
    use std::sync::Arc;

    #[test]
    fn a_record_has_a_kind_and_the_fields_of_its_event() {
        let node = |what| (Place::Node(NodeId(1)), what);
        let raft = |event| node(SimEventKind::Replica(Event::Raft(event)));
        let client = |event| (Place::Client(ClientId(2)), SimEventKind::Client(event));
        let at = |term, index| Position::new(Term(term), Index(index));
        let waited = Duration::millis(150);

        let table = [
            (
                raft(flotilla_raft::internal::Event::BecameCandidate {
                    term: Term(2),
                    why: CampaignReason::NoLeader { waited },
                }),
                "n1 candidate term=2 why=no-leader(waited=150ms)",
            ),
            (
                raft(flotilla_raft::internal::Event::BecameLeader {
                    term: Term(2),
                    votes: vec![NodeId(1), NodeId(3)],
                    needed: 2,
                }),
                "n1 leader term=2 votes=(n1 n3) needed=2",
            ),
            (
                raft(flotilla_raft::internal::Event::VoteRefused {
                    candidate: NodeId(2),
                    why: VoteRefusal::LogBehind {
                        candidate_last: at(1, 3),
                        own_last: at(2, 13),
                    },
                }),
                "n1 vote-refused candidate=n2 why=log-behind(candidate-last=3@t1 own-last=13@t2)",
            ),
            (
                raft(flotilla_raft::internal::Event::CommitAdvanced {
                    from: Index(3),
                    to: Index(4),
                    why: CommitReason::Quorum {
                        matched: vec![(NodeId(1), Index(4)), (NodeId(2), Index(4))],
                        needed: 2,
                        needed_of_old: None,
                    },
                }),
                "n1 committed from=3 to=4 why=quorum(matched=(n1:4 n2:4) needed=2)",
            ),
            (
                raft(flotilla_raft::internal::Event::FormerIncarnationRefused {
                    from: Address::from(NodeId(2)),
                    known: Incarnation(3),
                }),
                "n1 incarnation from=n2 known=3",
            ),
            (node(SimEventKind::Paused), "n1 paused"),
            (
                node(SimEventKind::Crashed {
                    lost: LostData {
                        bytes: 12,
                        files: 0,
                    },
                }),
                "n1 crashed lost=(bytes=12 files=0)",
            ),
            (
                node(SimEventKind::MessageDelayed {
                    message: MessageId(7),
                    until: Instant(1_500_000),
                }),
                "n1 delayed message=#7 until=1500ms",
            ),
            (
                client(ClientEvent::SessionOpened(SessionId(5))),
                "c2 session s5",
            ),
            (
                client(ClientEvent::Invoked(Arc::new(Operation::Put {
                    key: "a b".into(),
                    value: "x".repeat(50),
                    ttl: None,
                }))),
                "c2 asks do=put key=\"a b\" value=xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx…",
            ),
        ];

        for ((place, what), line) in table {
            assert_eq!(super::line(&SimEvent { place, kind: what }), line);
        }
    }

    #[test]
    fn what_is_not_there_is_left_out() {
        #[derive(serde::Serialize)]
        struct Example {
            known: Option<u64>,
            unknown: Option<u64>,
            some: Vec<u64>,
            none: Vec<u64>,
        }
        let example = Example {
            known: Some(3),
            unknown: None,
            some: vec![1, 2],
            none: Vec::new(),
        };
        assert_eq!(fields(&example), "known=3 some=(1 2)");
    }
}
