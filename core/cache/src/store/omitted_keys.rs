//! Summarizes the changed keys that an entry's list has no room for, in bounded memory.
//!
//! It keeps the beginning of each key, its *head*. Whenever the heads are too many, all get
//! shorter, so that similar keys share one. That is enough to tell most prefixes which match none
//! of the keys, and it never overlooks one that matches.

use std::collections::BTreeSet;
use std::ops::Bound;

const MAX_HEADS: usize = 4_096;
const MAX_HEAD_BYTES: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct OmittedKeys {
    heads: BTreeSet<Vec<u8>>,
    /// The length of a head. A shorter one is a whole key.
    head_bytes: usize,
}

impl Default for OmittedKeys {
    fn default() -> OmittedKeys {
        OmittedKeys {
            heads: BTreeSet::new(),
            head_bytes: MAX_HEAD_BYTES,
        }
    }
}

impl OmittedKeys {
    fn head<'a>(&self, key: &'a [u8]) -> &'a [u8] {
        &key[..key.len().min(self.head_bytes)]
    }

    pub(super) fn add(&mut self, key: &[u8]) {
        let head = self.head(key);
        if !self.heads.contains(head) {
            self.heads.insert(head.into());
        }

        while self.heads.len() > MAX_HEADS {
            self.head_bytes -= 1;
            let shorter = self.heads.iter().map(|head| self.head(head).into());
            self.heads = shorter.collect();
        }
    }

    /// Notes that any key may have changed.
    pub(super) fn add_all(&mut self) {
        self.head_bytes = 0;
        self.heads = [Vec::new()].into();
    }

    /// Tells whether one of the keys may begin with `prefix`.
    pub(super) fn may_match(&self, prefix: &[u8]) -> bool {
        let start = self.head(prefix);
        let from_start = (Bound::Included(start), Bound::Unbounded);
        let nearest = self.heads.range::<[u8], _>(from_start).next();
        nearest.is_some_and(|head| head.starts_with(start))
    }
}

#[cfg(test)]
mod tests {
    use super::{MAX_HEADS, OmittedKeys};

    #[test]
    fn few_heads_match_the_prefixes_of_many_keys_and_not_others() {
        let keys = Vec::from_iter((0..20_000).map(|number| format!("app:session:{number}")));
        let mut omitted = OmittedKeys::default();
        omitted.add(b"app");
        keys.iter().for_each(|key| omitted.add(key.as_bytes()));

        assert!(omitted.heads.len() <= MAX_HEADS);
        assert!(keys.iter().all(|key| omitted.may_match(key.as_bytes())));
        for (prefix, matches) in [
            ("", true),
            ("app:s", true),
            ("user:", false),
            ("apple", false),
            ("app:session:admin:", false),
        ] {
            assert_eq!(omitted.may_match(prefix.as_bytes()), matches, "{prefix}");
        }

        omitted.add_all();
        assert!(omitted.may_match(b"user:"));
    }
}
