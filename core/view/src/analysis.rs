//! Answers questions about a whole run (causes, incidents, the sequence diagram), and about many
//! runs (comparisons, the failure search, tests of custom rules).

pub(crate) mod causes;
pub(crate) mod compare;
pub(crate) mod custom_rules;
pub(crate) mod diagram;
pub(crate) mod failure_search;
pub(crate) mod incidents;
