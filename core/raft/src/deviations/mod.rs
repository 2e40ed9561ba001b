//! Deliberate deviations from Raft's rules, with which the playground shows why each rule is
//! needed.

pub(crate) mod answers;
pub(crate) mod bug_effect;
pub(crate) mod mutants;
pub(crate) mod own_rules;
