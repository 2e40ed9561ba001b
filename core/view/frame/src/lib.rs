//! What the playground shows of one moment of a run: plain data, and the texts for events.
//!
//! This is the lowest of the view's four crates. It reads a simulated `World` and its steps. It
//! knows nothing of browsers, of the session that plays a run, or of what the other crates conclude
//! from a whole run. The "moment shown" is the reader's position in the run, and the "stage" is the
//! playground's drawing of the cluster.
//!
//! Start with [`model::Frame`], which has all that is on the screen, and with [`explain::explain`],
//! which puts an event into words. The modules form layers:
//!
//! 1. Data and text: [`model`] (all that the playground receives), [`explain`], [`events`] and
//!    [`record`].
//! 2. Queries: [`cluster`], [`commands`] (what became of each), [`decision`] (the rule behind an
//!    event), [`settings`] and [`log_table`] (what follows from logs that a person has typed).
//! 3. The moment shown: [`frame`] draws it, and [`observer`] keeps the history that it needs.

pub mod cluster;
pub mod commands;
pub mod decision;
pub mod events;
pub mod explain;
pub mod frame;
mod legacy;
pub mod log_table;
pub mod model;
pub mod observer;
#[doc(alias = "transcript format")]
pub mod record;
pub mod settings;
pub mod testing;
