//! A digest that is the same on every target, to compare runs.

use core::hash::{Hash, Hasher};

/// A 64-bit rolling digest. Unlike the standard hashers, it hashes lengths and enum discriminants
/// as 64 bits on every target, so native code and wasm agree. It detects accidents, not attacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fingerprint(u64);

/// The golden ratio times 2^64: an odd number with well-spread bits.
const GOLDEN_RATIO: u64 = 0x9e37_79b9_7f4a_7c15;

impl Default for Fingerprint {
    fn default() -> Fingerprint {
        Fingerprint(GOLDEN_RATIO)
    }
}

impl Fingerprint {
    #[must_use]
    pub fn of<T: Hash + ?Sized>(value: &T) -> u64 {
        let mut fingerprint = Fingerprint::default();
        value.hash(&mut fingerprint);
        fingerprint.finish()
    }

    /// Mixes 64 bits into the digest.
    fn word(&mut self, word: u64) {
        let mixed = (self.0 ^ word).wrapping_mul(GOLDEN_RATIO);
        self.0 = mixed ^ (mixed >> 29);
    }
}

impl Hasher for Fingerprint {
    fn finish(&self) -> u64 {
        let mixed = self.0.wrapping_mul(GOLDEN_RATIO);
        mixed ^ (mixed >> 32)
    }

    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        for word in words {
            self.word(u64::from_le_bytes(*word));
        }
        if !rest.is_empty() {
            let last = rest
                .iter()
                .rfold(0, |last, byte| last << 8 | u64::from(*byte));
            // The top byte is free and takes the length, so that trailing zero bytes change the
            // digest.
            self.word(last ^ ((rest.len() as u64) << 56));
        }
    }

    fn write_u8(&mut self, i: u8) {
        self.word(u64::from(i));
    }
    fn write_u16(&mut self, i: u16) {
        self.word(u64::from(i));
    }
    fn write_u32(&mut self, i: u32) {
        self.word(u64::from(i));
    }
    fn write_u64(&mut self, i: u64) {
        self.word(i);
    }
    fn write_usize(&mut self, i: usize) {
        self.word(i as u64);
    }
    fn write_isize(&mut self, i: isize) {
        self.word(i as i64 as u64);
    }
}

/// Builds a hash that is the same with every compiler, for whatever decides a result or a history.
///
/// [`Fingerprint::of`] goes through [`Hash`], and Rust may change the bytes that this trait feeds
/// to a hasher. These methods spell out the bytes that the releases have used.
#[derive(Clone, Copy, Debug, Default)]
#[must_use]
pub struct StableHash(Fingerprint);

impl StableHash {
    /// Begins a hash with a number, such as a seed.
    #[inline]
    pub fn of(number: impl Into<u64>) -> StableHash {
        StableHash::default().number(number)
    }

    #[inline]
    pub fn number(mut self, number: impl Into<u64>) -> StableHash {
        self.0.word(number.into());
        self
    }

    /// Adds the length, and then the bytes.
    #[inline]
    pub fn bytes(mut self, bytes: &[u8]) -> StableHash {
        self.0.word(bytes.len() as u64);
        self.0.write(bytes);
        self
    }

    /// Adds the text, and ends it with a byte that UTF-8 never has.
    #[inline]
    pub fn text(mut self, text: &str) -> StableHash {
        self.0.write(text.as_bytes());
        self.number(0xff_u8)
    }

    #[inline]
    #[must_use]
    pub fn finish(self) -> u64 {
        self.0.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::{Fingerprint, StableHash};

    /// The number is what `Fingerprint::of` gave for a tuple of these values in release 0.5.0.
    #[test]
    fn a_stable_hash_never_changes() {
        let hash = StableHash::of(7_u8)
            .text("a replica")
            .bytes(b"a longer key");
        assert_eq!(hash.number(u64::MAX).finish(), 4_372_041_809_996_840_588);
    }

    #[test]
    fn values_that_differ_have_digests_that_differ() {
        assert_ne!(Fingerprint::of(&[1u8, 2]), Fingerprint::of(&[2u8, 1]));
        assert_ne!(Fingerprint::of(&b"ab"[..]), Fingerprint::of(&b"ab\0"[..]));
        assert_ne!(Fingerprint::of(&Some(0u64)), Fingerprint::of(&None::<u64>));
    }

    /// The number must be the same on wasm32, where `usize` has 32 bits.
    #[test]
    fn the_digest_does_not_depend_on_the_target() {
        assert_eq!(Fingerprint::of(&(7usize, "flotilla", Some(3u8))), PINNED);
    }

    const PINNED: u64 = 17_288_420_915_775_994_812;
}
