//! What `flotilla-analysis` finds out about a run.

mod causes;
mod compare;
mod custom_rules;
mod failure_search;
mod incidents;
