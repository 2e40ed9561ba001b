//! What the values in Jepsen's events mean. Jepsen itself leaves that to each test.

use super::edn::{elements, printed};
use super::jepsen::{Event, Pair};
use super::{Function, NilRead, Notes, Reading};
use crate::kv::{Answer, Operation, Value};
use anyhow::{Context, Result, bail, ensure};
use clojure_reader::edn::Edn;
use std::mem;

/// How the events of one history write their keys and values.
pub struct Values {
    /// Each value is `[key value]`, as `jepsen.independent` and Maelstrom write it.
    have_keys: bool,
    /// Whether values are strings: the history has appends, which the checker can do only with
    /// strings.
    pub are_strings: bool,
    /// Whether values must be numbers, because the history has `add`. This rejects Jepsen's tests
    /// of sets, where `add` means something else.
    are_numbers: bool,
    /// Whether "" means no value. Porcupine's histories say `get` and `put`, and write "" for a key
    /// that is absent.
    empty_is_absent: bool,
}

fn as_pair<'v, 'a>(value: &'v Edn<'a>) -> Option<&'v [Edn<'a>; 2]> {
    elements(value)?.try_into().ok()
}

impl Values {
    pub fn of(pairs: &[Pair], notes: &mut Notes) -> Values {
        let with_key = pairs.iter().find(|pair| shows_key(pair));
        if let Some(pair) = with_key {
            let note = "Each value is read as [key value], like this one";
            let (_, request) = pair.request;
            notes.add(note, request.line);
        }

        let has = |function| pairs.iter().any(|pair| pair.function == function);
        let uses_name = |name| pairs.iter().any(|pair| pair.request.1.function == name);
        Values {
            have_keys: with_key.is_some(),
            are_strings: has(Function::Append),
            are_numbers: has(Function::Add),
            empty_is_absent: has(Function::Append) || uses_name("get") || uses_name("put"),
        }
    }

    /// The key and the value of an event.
    pub fn split<'e>(&self, event: &'e Event<'e>) -> Result<(String, &'e Edn<'e>)> {
        match (self.have_keys, as_pair(&event.value), &event.key) {
            (true, Some([key, value]), _) => Ok((printed(key), value)),
            (true, None, _) => bail!(
                "other values are [key value], but this one is {}",
                event.value
            ),
            (false, _, Edn::Nil) => Ok((String::new(), &event.value)),
            (false, _, key) => Ok((printed(key), &event.value)),
        }
    }

    fn value(&self, value: &Edn) -> Result<Value> {
        let is_number = matches!(value, Edn::Int(_) | Edn::BigInt(_));
        match value {
            Edn::Nil => Ok(None),
            Edn::Str(text) if text.is_empty() && self.empty_is_absent => Ok(None),
            Edn::Str(text) if self.are_strings => Ok(Some(text.to_string())),
            _ if self.are_strings => bail!("append works only on strings, but got {value}"),
            _ if self.are_numbers && !is_number => {
                bail!("add works only on integers, but got {value}")
            }
            _ => Ok(Some(printed(value))),
        }
    }

    pub fn operation(&self, function: Function, value: &Edn) -> Result<Operation> {
        Ok(match function {
            Function::Get => Operation::Get,
            Function::Put => self.value(value)?.map_or(Operation::Delete, Operation::Put),
            // To append nothing changes nothing, like a read whose answer does not count.
            Function::Append => self.value(value)?.map_or(Operation::Get, Operation::Append),
            Function::Delete => Operation::Delete,
            Function::Add => {
                let number = printed(value).parse().ok();
                Operation::Add(number.context("add needs an integer")?)
            }
            Function::Cas => {
                let wrong =
                    || format!("cas needs the old and the new value, like [1 2], not {value}");
                let [from, to] = as_pair(value).with_context(wrong)?;
                Operation::CompareAndSet {
                    from: self.value(from)?,
                    to: self.value(to)?.with_context(wrong)?,
                }
            }
        })
    }

    /// Returns the answer in an `ok` event, or `None` if it fits every order of the operations.
    pub fn answer(&self, pair: &Pair, event: &Event, reading: &Reading) -> Result<Option<Answer>> {
        let (_, request) = pair.request;
        let (key, request_value) = self.split(request)?;
        let sent = &request.value;
        let got = &event.value;
        let mismatch = || {
            format!(
                "the reply {got} does not match the request {sent} in line {}",
                request.line
            )
        };
        // An answer may repeat the request's value, or have a word like "OK". So only a different
        // value of the same type contradicts the request.
        let contradicts_request =
            mem::discriminant(sent) == mem::discriminant(got) && printed(sent) != printed(got);
        ensure!(
            event.key == Edn::Nil || event.key == request.key,
            "the key differs from that of the request in line {}",
            request.line
        );

        Ok(match pair.function {
            Function::Get => {
                let (other_key, found) = self.split(event)?;
                // A read whose request has a collection names keys in an unknown way. It is refused
                // unless the answer has the same value.
                let is_query = matches!(
                    request_value,
                    Edn::Vector(_) | Edn::List(_) | Edn::Map(_) | Edn::Set(_) | Edn::Tagged(..)
                );
                let fits =
                    (!self.have_keys || key == other_key) && (!is_query || request_value == found);
                ensure!(fits, mismatch());
                match (found, reading.nil_read) {
                    (Edn::Nil, NilRead::Any) => None,
                    _ => Some(Answer::Found(self.value(found)?)),
                }
            }
            Function::Put | Function::Cas if contradicts_request => bail!(mismatch()),
            Function::Cas if *got == Edn::Bool(false) => bail!(mismatch()),
            Function::Cas => Some(Answer::Changed(true)),
            Function::Append if self.value(request_value)?.is_none() => None,
            Function::Put | Function::Append | Function::Delete | Function::Add => {
                Some(Answer::Done)
            }
        })
    }
}

/// Whether the request's value can only be read as `[key value]`.
fn shows_key(pair: &Pair) -> bool {
    let (_, request) = pair.request;
    if request.key != Edn::Nil {
        return false;
    }
    as_pair(&request.value).is_some_and(|[first, second]| match pair.function {
        // A put proves nothing, because the value that it writes may be a pair.
        Function::Put => false,
        Function::Cas => as_pair(first).is_none() && as_pair(second).is_some(),
        Function::Get | Function::Append | Function::Delete | Function::Add => true,
    })
}
