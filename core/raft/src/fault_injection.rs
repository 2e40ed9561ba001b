//! Deliberate deviations from Raft, with which the playground shows why each rule is needed.
//!
//! There are two kinds: injected bugs (`injected_bugs`), and rules that a reader has written
//! (`custom_rules`). Both change the answers of Raft's rules in `rule_hooks`, which is the place to
//! start. `broken_invariants` keeps a server from panicking once they have done harm. Without the
//! feature `mutants` of `flotilla-types`, neither kind can be switched on.

mod broken_invariants;
pub(crate) mod bug_effect;
pub(crate) mod custom_rules;
pub(crate) mod injected_bugs;
mod old_disks;
pub(crate) mod rule_hooks;
