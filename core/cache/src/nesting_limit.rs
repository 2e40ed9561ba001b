//! Decodes operations and answers with a limit on nesting. Bytes from the network could nest two
//! bytes a level until the stack overflows. So this module decodes the variants that contain
//! others, level by level, and serde's derived code decodes the rest.

use super::command::{Answer, Operation};
use core::marker::PhantomData;
use serde::Deserialize;
use serde::de::value::{EnumAccessDeserializer, U32Deserializer};
use serde::de::{
    DeserializeSeed, Deserializer, EnumAccess, Error, IntoDeserializer, SeqAccess, VariantAccess,
    Visitor,
};

/// The deepest nesting that is decoded. Two, because a series may contain batches, and because a
/// batch in a batch must be decoded before the cache can refuse it with a reason.
const MAX_DEPTH: u8 = 2;

/// The encoded numbers of the variants that nest.
const BATCH_OF_OPERATIONS: u32 = 6;
const SERIES_OF_OPERATIONS: u32 = 10;
const BATCH_OF_ANSWERS: u32 = 9;
const BATCH_NOT_DONE: u32 = 10;
const SERIES_OF_ANSWERS: u32 = 17;

impl Operation {
    /// Tells whether the operation is nested too deeply to be decoded.
    #[must_use]
    pub fn is_too_deep(&self) -> bool {
        fn exceeds(operation: &Operation, levels: u8) -> bool {
            operation.inner().is_some_and(|inner| {
                levels == 0 || inner.iter().any(|part| exceeds(part, levels - 1))
            })
        }
        exceeds(self, MAX_DEPTH)
    }
}

/// Reads a value that contains at most this many levels of others.
struct Depth<T>(u8, PhantomData<T>);

impl<T> Depth<T> {
    fn below<E: Error>(self) -> Result<Depth<T>, E> {
        let below = self.0.checked_sub(1);
        let below = below.ok_or_else(|| E::custom("a batch lies too deep in others"))?;
        Ok(Depth(below, PhantomData))
    }
}

trait Nests: Sized {
    fn read<'de, A: EnumAccess<'de>>(level: Depth<Self>, access: A) -> Result<Self, A::Error>;
}

impl Nests for Operation {
    fn read<'de, A: EnumAccess<'de>>(level: Depth<Self>, access: A) -> Result<Self, A::Error> {
        match access.variant()? {
            (BATCH_OF_OPERATIONS, content) => content
                .newtype_variant_seed(Many(level.below()?))
                .map(Operation::Batch),
            (SERIES_OF_OPERATIONS, content) => content
                .newtype_variant_seed(Many(level.below()?))
                .map(Operation::Series),
            (tag, content) => {
                match Operation::deserialize(Tagged(tag, content).into_deserializer())? {
                    Operation::Configure(changes) => Ok(Operation::of_stored_settings(changes)),
                    operation => Ok(operation),
                }
            }
        }
    }
}

impl Nests for Answer {
    fn read<'de, A: EnumAccess<'de>>(level: Depth<Self>, access: A) -> Result<Self, A::Error> {
        match access.variant()? {
            (BATCH_OF_ANSWERS, content) => content
                .newtype_variant_seed(Many(level.below()?))
                .map(Answer::Batch),
            (SERIES_OF_ANSWERS, content) => content
                .newtype_variant_seed(Many(level.below()?))
                .map(Answer::Series),
            (BATCH_NOT_DONE, content) => {
                content.struct_variant(&["at", "answer"], NotDone(level.below()?))
            }
            (tag, content) => Answer::deserialize(Tagged(tag, content).into_deserializer()),
        }
    }
}

impl<'de> Deserialize<'de> for Operation {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Operation, D::Error> {
        Depth(MAX_DEPTH, PhantomData).deserialize(deserializer)
    }
}

impl<'de> Deserialize<'de> for Answer {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Answer, D::Error> {
        Depth(MAX_DEPTH, PhantomData).deserialize(deserializer)
    }
}

impl<'de, T: Nests> DeserializeSeed<'de> for Depth<T> {
    type Value = T;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<T, D::Error> {
        deserializer.deserialize_enum("", &[], self)
    }
}

impl<'de, T: Nests> Visitor<'de> for Depth<T> {
    type Value = T;

    fn expecting(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("an operation or an answer")
    }

    fn visit_enum<A: EnumAccess<'de>>(self, access: A) -> Result<T, A::Error> {
        T::read(self, access)
    }
}

/// Reads the values in a batch, each at this level.
struct Many<T>(Depth<T>);

impl<'de, T: Nests> DeserializeSeed<'de> for Many<T> {
    type Value = Vec<T>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Vec<T>, D::Error> {
        deserializer.deserialize_seq(self)
    }
}

impl<'de, T: Nests> Visitor<'de> for Many<T> {
    type Value = Vec<T>;

    fn expecting(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("a batch")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Vec<T>, A::Error> {
        let Many(Depth(depth, _)) = self;
        let mut values = Vec::new();
        while let Some(one) = access.next_element_seed(Depth(depth, PhantomData))? {
            values.push(one);
        }
        Ok(values)
    }
}

/// Reads the fields of [`Answer::BatchNotDone`].
struct NotDone(Depth<Answer>);

impl<'de> Visitor<'de> for NotDone {
    type Value = Answer;

    fn expecting(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("an operation's place and its answer")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Answer, A::Error> {
        let missing = || A::Error::custom("an answer ends early");
        let at = access.next_element()?.ok_or_else(missing)?;
        let answer = access.next_element_seed(self.0)?.ok_or_else(missing)?;
        let answer = Box::new(answer);
        Ok(Answer::BatchNotDone { at, answer })
    }
}

/// An enum whose variant number was read already, and its content.
struct Tagged<V>(u32, V);

impl<'de, V: VariantAccess<'de>> EnumAccess<'de> for Tagged<V> {
    type Error = V::Error;
    type Variant = V;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, V), V::Error> {
        let tag: U32Deserializer<V::Error> = self.0.into_deserializer();
        Ok((seed.deserialize(tag)?, self.1))
    }
}

impl<'de, V: VariantAccess<'de>> IntoDeserializer<'de, V::Error> for Tagged<V> {
    type Deserializer = EnumAccessDeserializer<Tagged<V>>;

    fn into_deserializer(self) -> Self::Deserializer {
        EnumAccessDeserializer::new(self)
    }
}
