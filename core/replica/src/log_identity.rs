//! What tells one log from another that has the same terms and indexes: the founding of its
//! cluster, and digests of its entries.
//!
//! These are plain values, which snapshots store and messages carry. They know nothing of a running
//! server. Start with `founding.rs`. `applied_digest.rs` sums up what a server has applied.
//! `term_history.rs` and `log_history.rs` keep digests for the entries without a nonce, and
//! `history_name.rs` has what a message says of all this.

pub(crate) mod applied_digest;
pub(crate) mod founding;
pub(crate) mod history_name;
pub(crate) mod log_history;
pub(crate) mod term_history;
