//! Runs the program as its users do.

mod compare;
mod documents;
mod grade;
mod inspect;
mod summary;
mod sweep;
#[cfg(unix)]
mod test_raft;
