//! The data that only the npm package reads.

use super::playground_types;
use serde::Serialize;

playground_types! {
    /// A key with its whole value. Both are in RESP2, with one character for each byte.
    pub struct CachedKeyView {
        pub database: u8,
        pub key: String,
        /// The type, as `TYPE` names it.
        #[cfg_attr(feature = "typescript", tsify(type = "'string' | CollectionView['kind']"))]
        pub kind: &'static str,
        pub value: String,
        /// The time to live, in microseconds of log time; 0 if it has expired and is not removed
        /// yet.
        pub expires_in: Option<u64>,
    }
}
