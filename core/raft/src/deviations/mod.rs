//! Deliberate deviations from Raft, with which the playground shows why each rule is needed.
//!
//! There are two kinds: injected bugs (`mutants`), and rules that a reader has written
//! (`own_rules`). Both change the answers of Raft's rules in `answers`, which is the place to
//! start. `aftermath` keeps a server from panicking once they have done harm. Without the feature
//! `mutants` of `flotilla-types`, neither kind can be switched on.

mod aftermath;
pub(crate) mod answers;
pub(crate) mod bug_effect;
pub(crate) mod mutants;
pub(crate) mod own_rules;
