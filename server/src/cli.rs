//! What the command line needs: settings from a file and flags, and a whole cluster on one machine.

pub mod dev;
pub mod settings;
