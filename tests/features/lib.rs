//! An empty dev-dependency of each core crate. Cargo enables a dependency's features for the
//! selected packages only, so without this, `cargo test -p` would compile the core a second time.
