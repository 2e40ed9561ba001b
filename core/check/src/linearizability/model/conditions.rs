//! What a single cache may answer to the typed operations that read a key's version. Each function
//! returns the states after the operation that agree with its answer. A `response` of `None` means
//! that the answer is unknown.

use super::{Content, Context, Possible, State};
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
        let all = keys.iter().zip(found);
        for (key, found) in all.filter(|(key, _)| !context.foreign.contains(key)) {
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
