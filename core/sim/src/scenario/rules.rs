//! The table `[rules]` of a scenario file: a user's expressions that replace rules of Raft.

use super::model::Scenario;
use super::schema::{FieldError, Row};
use flotilla_types::{RuleKind, Rules};

impl Scenario {
    pub(super) fn read_rules(&mut self, table: Row<'_>) -> Result<(), FieldError> {
        table.check_names(RuleKind::ALL.iter().map(|kind| kind.name()))?;
        let mut rules = Rules::NONE;
        for kind in RuleKind::ALL {
            let name = kind.name();
            let text: String = table.field(name, Some(String::new()))?;
            let field_error = |error| FieldError::new(name, format!("in the {name} rule, {error}"));
            rules = rules.with(*kind, &text).map_err(field_error)?;
        }
        let mutants = self.mutants.with_rules(rules);
        self.mutants = mutants.map_err(|error| FieldError::new("rules", error.to_string()))?;
        Ok(())
    }

    /// Returns the lines of the table. An expression has no character that TOML would escape.
    pub(super) fn written_rules(&self) -> impl Iterator<Item = String> {
        let rules = self.mutants.rules().iter();
        rules.map(|rule| format!("{} = \"{rule}\"", rule.kind().name()))
    }
}
