//! Runs the program as its users do.

mod inspect;
mod sweep;
