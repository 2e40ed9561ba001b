//! Cargo needs a target. What is built is the dependency: see Cargo.toml.
