//! Encodes a [`Record`]. A step with its [`Changes`] is a case of its own, because the steps of
//! old recordings (`legacy.rs`) lack them.

use super::records::{Begin, Record, Step};
use super::{Changes, legacy};
use bytes::Bytes;
use flotilla_types::Instant;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Cow;

// Variants are stored by position. Never reorder them.
#[derive(Serialize, Deserialize)]
enum Stored<'a> {
    StepWithoutChanges(Cow<'a, Step>),
    Begin(Cow<'a, Begin>),
    Killed,
    Missing,
    Paused,
    Resumed,
    End,
    Notes(Instant, Cow<'a, Bytes>),
    Step(Cow<'a, Step>, Cow<'a, Changes>),
}

/// The position of [`Stored::Step`].
const STEP: u32 = 8;

impl Record {
    /// Encodes the part of a step's record that is known before the step, so that the replica can
    /// consume the inputs without a copy. [`Record::end_step`] completes it.
    pub fn begin_step(at: Instant, inputs: &[crate::Input], out: &mut Vec<u8>) {
        super::encode(&(STEP, at, inputs), out);
    }

    /// Encodes the rest of the record that [`Record::begin_step`] has begun.
    pub fn end_step(
        scripts: &[super::ScriptRun],
        effects: &crate::Effects,
        changes: &Changes,
        out: &mut Vec<u8>,
    ) {
        let (digest, sent) = (super::digest(effects), super::sent(effects));
        super::encode(&(scripts, digest, sent, changes), out);
    }
}

impl Serialize for Record {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let stored = match self {
            Record::Step(step) => match &step.changes {
                Some(changes) => Stored::Step(Cow::Borrowed(step), Cow::Borrowed(changes)),
                None => Stored::StepWithoutChanges(Cow::Borrowed(step)),
            },
            Record::Begin(begin) => Stored::Begin(Cow::Borrowed(begin)),
            Record::Killed => Stored::Killed,
            Record::Missing => Stored::Missing,
            Record::Paused => Stored::Paused,
            Record::Resumed => Stored::Resumed,
            Record::End => Stored::End,
            Record::Notes { at, encoded } => Stored::Notes(*at, Cow::Borrowed(encoded)),
        };
        stored.serialize(to)
    }
}

impl<'de> Deserialize<'de> for Record {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Record, D::Error> {
        Ok(match Stored::deserialize(from)? {
            Stored::StepWithoutChanges(step) => legacy::record_of_step(step.into_owned()),
            Stored::Begin(begin) => Record::Begin(Box::new(begin.into_owned())),
            Stored::Killed => Record::Killed,
            Stored::Missing => Record::Missing,
            Stored::Paused => Record::Paused,
            Stored::Resumed => Record::Resumed,
            Stored::End => Record::End,
            Stored::Notes(at, encoded) => Record::Notes {
                at,
                encoded: encoded.into_owned(),
            },
            Stored::Step(step, changes) => Record::Step(Step {
                changes: Some(changes.into_owned()),
                ..step.into_owned()
            }),
        })
    }
}
