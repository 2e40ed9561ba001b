//! The encoding of a model, with which a model service can save it.

use super::bins::WEIGHTS;
use super::{MAX_WEIGHT, Model, Weight};
use thiserror::Error;

/// The version of the encoding. It changes with the format, and with the tables and their bins.
const FORMAT: u16 = 1;

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum DecodeError {
    #[error("the model has format {found}, and this program reads format {FORMAT}")]
    Format { found: u16 },
    /// The bytes end early, continue after the end, or contain impossible weights.
    #[error("the bytes are no model")]
    Malformed,
}

impl Model {
    /// Encodes the format, the number of samples, and each weight that has ever moved. Equal models
    /// give equal bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let weights = self.weights.iter().enumerate();
        let moved = weights.filter(|(_, weight)| **weight != Weight::default());
        let moved: Vec<(u32, i32, u32)> = moved
            .map(|(bin, weight)| (bin as u32, weight.value, weight.moved))
            .collect();
        postcard::to_vec(&(FORMAT, self.samples, moved)).expect("integers always have an encoding")
    }

    /// Reads what [`Model::encode`] wrote.
    ///
    /// # Errors
    /// The bytes have another format, or are not a model.
    pub fn decode(bytes: &[u8]) -> Result<Model, DecodeError> {
        let malformed = |_| DecodeError::Malformed;
        let (found, rest) = postcard::take_from_bytes::<u16>(bytes).map_err(malformed)?;
        if found != FORMAT {
            return Err(DecodeError::Format { found });
        }

        let ((samples, moved), rest) =
            postcard::take_from_bytes::<(u64, Vec<(u32, i32, u32)>)>(rest).map_err(malformed)?;
        let mut model = Model {
            samples,
            ..Model::new()
        };
        let in_order = moved.is_sorted_by(|(bin, ..), (next, ..)| bin < next);
        if !rest.is_empty() || !in_order {
            return Err(DecodeError::Malformed);
        }

        for (bin, value, moved) in moved {
            let weight = Weight { value, moved };
            let possible = i64::from(value).abs() <= MAX_WEIGHT && weight != Weight::default();
            if bin as usize >= WEIGHTS || !possible {
                return Err(DecodeError::Malformed);
            }
            model.weights[bin as usize] = weight;
        }
        Ok(model)
    }
}
