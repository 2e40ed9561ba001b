//! Queries about a cluster's state that several views share, such as which servers reach each
//! other and how long they take to catch up.

pub(crate) mod catch_up;
pub(crate) mod connectivity;
pub(crate) mod key;
