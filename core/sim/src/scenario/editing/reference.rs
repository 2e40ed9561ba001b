//! The fields of a file, for the manual.

use crate::scenario::parse::TOP_LEVEL;
use crate::scenario::schema::Declared;
use crate::scenario::{Answer, Expect, FieldKind, Question, StoryStage, StoryStep, Task};
use flotilla_types::prose;

/// Returns the name, kind and description of each field of a table that holds no settings. The top
/// of a file is the table `""`.
#[must_use]
pub fn fields_of(table: &str) -> Vec<(&'static str, FieldKind, String)> {
    let outside = TOP_LEVEL.map(|(name, about, kind)| (name, about, kind, true));
    let fields: &[Declared] = match table {
        "" => &outside,
        "expect" => Expect::FIELDS,
        "story" => StoryStage::FIELDS,
        "steps" => StoryStep::FIELDS,
        "exercise" => Task::FIELDS,
        "questions" => Question::FIELDS,
        "answer" => Answer::FIELDS,
        _ => &[],
    };
    let described = |(name, about, kind, _): &Declared| (*name, *kind, prose(about));
    fields.iter().map(described).collect()
}
