//! Changes scenarios: edits their text, and saves a run as a test.

pub(crate) mod editor;
pub(crate) mod save_as_test;
