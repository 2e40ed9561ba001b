//! Encodes records and inputs so that earlier releases can read them. Two newer variants are stored
//! as older ones:
//!
//! - Notes are stored as the reply of a script, in a step without inputs.
//! - An unreadable snapshot is stored as a failed read of the log that names the snapshot's file.

use super::ScriptRun;
use super::records::{Record, Step};
use crate::io::{Input, ReadError};
use bytes::Bytes;
use flotilla_types::Instant;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

impl Step {
    /// Wraps notes in a step, for the files of a running server, which have only steps.
    #[must_use]
    pub fn storing_notes(at: Instant, encoded: Bytes) -> Step {
        let scripts = vec![ScriptRun::carrying(encoded)];
        Step {
            at,
            scripts,
            ..Step::default()
        }
    }
}

impl Record {
    /// Returns the notes that a stored step wraps, or else the step itself.
    #[must_use]
    pub fn of_stored_step(step: Step) -> Record {
        if !step.inputs.is_empty() {
            return Record::Step(step);
        }
        match step.scripts.first().and_then(ScriptRun::carried).cloned() {
            Some(encoded) => Record::Notes {
                at: step.at,
                encoded,
            },
            None => Record::Step(step),
        }
    }
}

impl Serialize for Record {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Record::Notes { at, encoded } => {
                Record::serialize(&Record::Step(Step::storing_notes(*at, encoded.clone())), to)
            }
            record => Record::serialize(record, to),
        }
    }
}

impl<'de> Deserialize<'de> for Record {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Record, D::Error> {
        Ok(match Record::deserialize(from)? {
            Record::Step(step) => Record::of_stored_step(step),
            record => record,
        })
    }
}

impl Serialize for Input {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Input::SnapshotUnreadable { covers, error } => {
                let first = *covers;
                let error = error.clone();
                Input::serialize(&Input::ReadFailed(ReadError { first, error }), to)
            }
            input => Input::serialize(input, to),
        }
    }
}

impl<'de> Deserialize<'de> for Input {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Input, D::Error> {
        Ok(match Input::deserialize(from)? {
            Input::ReadFailed(failed) if failed.is_of_snapshot() => Input::SnapshotUnreadable {
                covers: failed.first,
                error: failed.error,
            },
            input => input,
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::io::{Input, ReadError};
    use crate::recording::{decode, encode};
    use flotilla_storage::DiskError;
    use flotilla_types::Index;

    #[test]
    fn an_unreadable_snapshot_has_the_bytes_of_a_failed_read() {
        let covers = Index(7);
        let error = DiskError::NotFound {
            file: "snapshot-00000007-1.snap".into(),
        };
        let stored = Input::ReadFailed(ReadError {
            first: covers,
            error: error.clone(),
        });
        let input = Input::SnapshotUnreadable { covers, error };

        let mut bytes = Vec::new();
        let mut stored_bytes = Vec::new();
        encode(&input, &mut bytes);
        encode(&stored, &mut stored_bytes);

        assert_eq!(bytes, stored_bytes);
        assert_eq!(decode(&bytes), Some(input));
    }
}
