//! Who may connect, and what they may do.

pub(crate) mod certificates;
pub mod passwords;
pub(crate) mod tls;
