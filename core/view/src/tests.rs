//! Tests of the three lower crates that need a [`Session`](crate::Session) to play a run. Tests
//! that need none are beside their code.

mod analysis;
mod frame;
mod walkthrough;
