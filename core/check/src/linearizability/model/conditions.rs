//! What a single cache may answer to operations that depend on whether a key exists, or on its
//! version. Each function returns the states after the operation that agree with its answer. A
//! `response` of `None` means that the answer is unknown.

use super::{Content, Context, Expiry, Possible, State};
use crate::linearizability::call::Response;
use flotilla_cache::Description;

impl State {
    /// Returns the state after an answer revealed that the key has this version, or is absent.
    /// `None` if that is impossible.
    fn seen(&self, context: &Context<'_>, key: &str, version: Option<u64>) -> Option<State> {
        let mut possible = self.possible(key, context).into_iter();
        possible.find_map(|content| match (content, version) {
            (Possible::Absent, None) => Some(self.learn(key, None)),
            (Possible::Present(content), Some(number)) if content.may_have(number) => {
                let state = self.with_version(key, number)?;
                Some(state.learn(key, Some(Content { version, ..content })))
            }
            _ => None,
        })
    }

    /// Applies a write that depends on whether the key exists. If `written` never expires, the key
    /// keeps its expiry.
    pub(super) fn put_when(
        &self,
        context: &Context<'_>,
        key: &str,
        exists: Option<bool>,
        written: Content,
        response: Option<&Response<'_>>,
    ) -> Vec<State> {
        let holds = |is_present: bool| exists.is_none_or(|wanted| wanted == is_present);
        let after = |content: Possible| {
            let (is_present, before) = match &content {
                Possible::Present(content) => (true, content.expiry),
                Possible::Absent => (false, Expiry::Never),
            };
            let expiry = if written.expiry == Expiry::Never {
                before
            } else {
                written.expiry
            };
            let written = Content {
                expiry,
                ..written.clone()
            };
            match (holds(is_present), content) {
                (true, _) => Some(self.write(context, key, Some(written))),
                (false, _) if response.is_some() => None,
                (false, Possible::Absent) => Some(self.learn(key, None)),
                (false, Possible::Present(content)) => Some(self.learn(key, Some(content))),
            }
        };

        match response {
            None | Some(Response::Written(_)) => self
                .possible(key, context)
                .into_iter()
                .filter_map(after)
                .collect(),
            Some(Response::NotSwapped(current)) if !holds(current.is_some()) => {
                Vec::from_iter(self.seen(context, key, *current))
            }
            Some(_) => Vec::new(),
        }
    }

    pub(super) fn expect(
        &self,
        context: &Context<'_>,
        key: &str,
        expected: Option<u64>,
        response: Option<&Response<'_>>,
    ) -> Vec<State> {
        Vec::from_iter(match response {
            None | Some(Response::AsExpected) => self.seen(context, key, expected),
            Some(Response::NotSwapped(current)) if *current != expected => {
                self.seen(context, key, *current)
            }
            Some(_) => None,
        })
    }

    pub(super) fn describe(
        &self,
        context: &Context<'_>,
        keys: &[String],
        found: &[Option<Description>],
    ) -> Option<State> {
        if keys.len() != found.len() {
            return None;
        }

        let mut state = self.clone();
        for (key, found) in keys.iter().zip(found) {
            state = state.seen(context, key, found.map(|found| found.version))?;
            if let Some(value) = state.value_of(key).flatten()
                && let Some(found) = found
                && value.len() as u64 != found.bytes
            {
                return None;
            }
        }
        Some(state)
    }
}
