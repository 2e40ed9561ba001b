//! An empty library, because Cargo needs a target. Only its dependency matters: see Cargo.toml.
