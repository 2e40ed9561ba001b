//! Client requests, from arrival to answer.

pub(crate) mod membership_request;
pub(crate) mod pending_requests;
pub(crate) mod redis_commands;
pub(crate) mod wakeups;

#[cfg(test)]
mod tests;
