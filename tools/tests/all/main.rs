//! Runs the program as its users do.

mod grade;
mod inspect;
mod summary;
mod sweep;
