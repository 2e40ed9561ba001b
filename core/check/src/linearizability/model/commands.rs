//! The states and replies that a Redis command allows, where the state is known only in part.
//!
//! `string_commands` says what a command does with a key that is fully known. So this module tries
//! it on each kind of content that the key may have. A `reply` of `None` means that it is unknown.

use super::{Content, Context, Expiry, Possible, State};
use crate::string_commands::{Change, Form, Held, KeyCommand, Lifetime, Reply, StringCommand};
use bytes::Bytes;
use core::mem::discriminant;
use flotilla_types::Duration;

/// The search knows no calendar time. It runs commands at time 0, on keys that expire at one of
/// these two times: before and after any time that a command can name.
const NOW: u64 = 0;
const EXPIRIES: [u64; 2] = [1, u64::MAX / 4];

impl State {
    /// Returns the states after the command that agree with its reply.
    pub(super) fn command(
        &self,
        context: &Context<'_>,
        command: StringCommand<'_>,
        reply: Option<&Reply>,
    ) -> Vec<State> {
        match (command.form, reply) {
            (Form::One(_), _) => self.steps(context, command, |_| reply),
            (Form::List, Some(Reply::List(items))) if items.len() == command.steps().count() => {
                self.steps(context, command, |position| items.get(position))
            }
            (Form::List | Form::SetAll, None) | (Form::SetAll, Some(Reply::Ok)) => {
                self.steps(context, command, |_| None)
            }
            (Form::Sum(_), _) => self.sum(context, command, reply),
            (Form::SetAllIfNew, _) => self.set_all_if_new(context, command, reply),
            (Form::List | Form::SetAll, Some(_)) => Vec::new(),
        }
    }

    /// Runs a command on its keys in order. `reply` returns the part of the reply for each
    /// position.
    fn steps<'r>(
        &self,
        context: &Context<'_>,
        command: StringCommand<'_>,
        reply: impl Fn(usize) -> Option<&'r Reply>,
    ) -> Vec<State> {
        let mut states = vec![self.clone()];
        for (position, (key, step)) in command.steps().enumerate() {
            let reply = reply(position);
            if let Some(key) = context.foreign.judged(key)
                && (reply.is_some() || step.writes())
            {
                let after = |state: &State| state.step(context, key, step, reply);
                states = states.iter().flat_map(after).collect();
            }
        }
        states
    }

    /// Runs a DEL or an EXISTS of several keys. Its reply must lie between the number of keys that
    /// must exist and the number that may.
    fn sum(
        &self,
        context: &Context<'_>,
        command: StringCommand<'_>,
        reply: Option<&Reply>,
    ) -> Vec<State> {
        let mut state = self.clone();
        let (mut least, mut most) = (0, 0);
        for (key, step) in command.steps() {
            least += i64::from(!state.may_be(context, key, false));
            most += i64::from(state.may_be(context, key, true));
            if let Some(key) = context.foreign.judged(key).filter(|_| step.writes()) {
                state = state.write(context, key, None);
            }
        }

        let fits =
            |reply: &Reply| matches!(reply, Reply::Integer(sum) if (least..=most).contains(sum));
        Vec::from_iter(reply.is_none_or(fits).then_some(state))
    }

    fn set_all_if_new(
        &self,
        context: &Context<'_>,
        command: StringCommand<'_>,
        reply: Option<&Reply>,
    ) -> Vec<State> {
        let keys = || command.steps().map(|(key, _)| key);
        let allows = |sets| reply.is_none_or(|reply| *reply == Reply::flag(sets));

        let mut states = Vec::new();
        if allows(true) && keys().all(|key| self.may_be(context, key, false)) {
            states = self.steps(context, command.unconditional(), |_| None);
        }
        if allows(false) && keys().any(|key| self.may_be(context, key, true)) {
            states.push(self.clone());
        }
        states
    }

    /// Tells whether a key may be present, or else whether it may be absent.
    fn may_be(&self, context: &Context<'_>, key: &[u8], is_present: bool) -> bool {
        context.foreign.judged(key).is_none_or(|key| {
            let mut possible = self.possible(key, context).into_iter();
            possible.any(|content| matches!(content, Possible::Present(_)) == is_present)
        })
    }

    /// Runs a command on one key.
    fn step(
        &self,
        context: &Context<'_>,
        key: &str,
        command: KeyCommand<'_>,
        reply: Option<&Reply>,
    ) -> Vec<State> {
        let mut states = Vec::new();
        let mut run = |content: Option<Content>, expires| {
            let after = self.step_on(context, key, command, (content, expires), reply);
            states.extend(after.filter(|state| !states.contains(state)));
        };

        if command.is_blind() {
            run(None, None);
            return states;
        }
        for possible in self.possible(key, context) {
            let Possible::Present(mut content) = possible else {
                run(None, None);
                continue;
            };
            content.value = (content.value).or_else(|| command.former_value(reply?));
            if !command.reads_expiry() {
                run(Some(content), None);
                continue;
            }

            if content.expiry != Expiry::Never {
                for expires in EXPIRIES {
                    run(Some(content.clone()), Some(expires));
                }
            }
            if matches!(content.expiry, Expiry::Never | Expiry::Unknown) {
                let expiry = Expiry::Never;
                run(Some(Content { expiry, ..content }), None);
            }
        }
        states
    }

    /// Runs a command on a key that has this content, and expires at this time. Returns `None` if
    /// it gets another reply then.
    fn step_on(
        &self,
        context: &Context<'_>,
        key: &str,
        command: KeyCommand<'_>,
        (content, expires): (Option<Content>, Option<u64>),
        reply: Option<&Reply>,
    ) -> Option<State> {
        // An unknown value is replaced by any number. That shows only what kind of reply and of
        // change there is.
        let any_number = Bytes::from_static(b"0");
        let known = content.as_ref().map(|content| content.value.as_ref());
        let is_guess = known == Some(None) && command.reads_value();
        let value = known.map(|value| value.unwrap_or(&any_number));
        let (expected, change) = command.run(value.map(|value| Held { value, expires }), NOW);

        let is_add = matches!(command, KeyCommand::Add(_));
        let fits = match (reply, &expected) {
            // Without a reply, an operation that fails counts as one that was never applied.
            (None, _) => !expected.is_failure(),
            (Some(reply), _) if is_guess && is_add && reply.is_failure() => {
                return Some(self.learn(key, content));
            }
            (Some(reply), _) if is_guess => discriminant(reply) == discriminant(&expected),
            (Some(Reply::Integer(0..)), Reply::Integer(0..))
                if matches!(command, KeyCommand::Expiry { .. }) =>
            {
                true
            }
            (Some(reply), _) => *reply == expected,
        };
        if !fits {
            return None;
        }

        let (value, lifetime) = match change {
            Change::Nothing => return Some(self.learn(key, content)),
            Change::Delete => return Some(self.write(context, key, None)),
            Change::Write(value, lifetime) => {
                let is_known = !is_guess || matches!(command, KeyCommand::Set { .. });
                (is_known.then_some(value), lifetime)
            }
            Change::Expire(lifetime) => (content.as_ref()?.value.clone(), lifetime),
        };
        let expiry = match lifetime {
            Lifetime::Kept => content.map_or(Expiry::Never, |content| content.expiry),
            Lifetime::Forever => Expiry::Never,
            Lifetime::For(micros) => context.expiry(Some(Duration(micros.unsigned_abs()))),
            Lifetime::Until(_) => Expiry::Unknown,
        };
        let written = Content {
            value,
            version: context.call.log_place().map(|place| place.index),
            expiry,
        };
        Some(self.write(context, key, Some(written)))
    }
}
