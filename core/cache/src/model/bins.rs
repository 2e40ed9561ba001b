//! Maps the features of a key to the weights of the eviction model that apply to it.
//!
//! A feature's values are grouped into *bins*. Each table has a weight for each pair of bins of two
//! features, because the meaning of a long wait depends on how often the key has returned. A bin is
//! half an octave wide, so bins are finer for small values. A *gap* is the time between two uses of
//! a key.

use crate::eviction::Features;

pub(super) const TABLES: usize = 8;
/// Bins for each feature.
const SIDE: usize = 48;
const TABLE: usize = SIDE * SIDE;
pub(super) const WEIGHTS: usize = TABLES * TABLE;

/// The bin for a missing gap.
const NO_GAP: usize = SIDE - 1;

/// Returns a number's bin on a logarithmic scale, with two bins for each doubling of `value + 1`.
fn half_octave(value: u64) -> usize {
    let value = value.saturating_add(1);
    let octave = value.ilog2();
    let upper_half = octave > 0 && (value >> (octave - 1)) & 1 == 1;
    (octave as usize * 2 + usize::from(upper_half)).min(SIDE - 2)
}

/// Returns the bin of a gap, in whole octaves, because gaps vary by more than half an octave
/// anyway.
fn gap(gap: Option<u32>) -> usize {
    gap.map_or(NO_GAP, |gap| half_octave(u64::from(gap)) / 2)
}

/// Returns the index of one weight from each table.
pub(super) fn bins(features: &Features) -> [usize; TABLES] {
    let recency = half_octave(features.recency);
    let uses = half_octave(u64::from(features.frequency));
    let returns = half_octave(u64::from(features.returns));
    let [newest, before, _] = features.gaps.map(gap);
    // A key that expires soon is not requested for long. Keys without expiry have a bin of their
    // own.
    let expiry = features.time_to_expiry.map_or(SIDE - 1, half_octave);
    // This feature says most while the popularity of keys does not change.
    let mean_gap = features.age / u64::from(features.frequency.max(1));

    let crossed = [
        (recency, uses),
        (recency, returns),
        (recency, newest),
        (newest, before),
        (half_octave(features.size), returns),
        (half_octave(features.age), returns),
        (expiry, uses),
        (half_octave(mean_gap), recency),
    ];

    let mut weights = [0; TABLES];
    for (table, (row, column)) in crossed.into_iter().enumerate() {
        weights[table] = table * TABLE + row * SIDE + column;
    }
    weights
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_octaves_rise_without_gaps() {
        let bins: Vec<usize> = (0..16).map(half_octave).collect();
        assert_eq!(bins, [0, 2, 3, 4, 4, 5, 5, 6, 6, 6, 6, 7, 7, 7, 7, 8]);
        assert_eq!(half_octave(u64::MAX), SIDE - 2);
    }

    #[test]
    fn every_weight_is_in_its_table() {
        let features = Features {
            recency: u64::MAX,
            age: u64::MAX,
            frequency: 1,
            returns: u32::MAX,
            size: u64::MAX,
            gaps: [Some(u32::MAX); 3],
            time_to_expiry: None,
        };
        for (table, weight) in bins(&features).into_iter().enumerate() {
            assert!((table * TABLE..(table + 1) * TABLE).contains(&weight));
        }
    }
}
