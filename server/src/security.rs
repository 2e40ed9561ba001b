//! Who may connect, and what they may do.

pub(crate) mod certificates;
pub(crate) mod credentials;
pub mod passwords;
pub(crate) mod renewal;
pub(crate) mod tls;
mod x509;
