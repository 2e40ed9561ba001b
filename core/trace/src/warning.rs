//! Warnings about input that is accepted although it has no effect, or is ambiguous.

use std::fmt::{self, Display};

/// The most warnings that are kept. The first doubt is kept even beyond that.
const MAX_WARNINGS: usize = 10;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    /// Where it was first seen, like `line 7`.
    pub place: String,
    pub what: String,
    /// Whether the writer may have meant something else. Then there is no verdict on what follows.
    pub is_doubt: bool,
}

impl Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{}: {}", self.place, self.what)
    }
}

/// A list of warnings. Each is kept once, because a program repeats its mistake in every line.
#[derive(Clone, Debug, Default)]
pub struct Warnings(Vec<Warning>);

impl Warnings {
    pub fn warn(&mut self, what: impl Into<String>) {
        self.add(String::new(), what.into(), false);
    }

    pub(crate) fn doubt(&mut self, what: impl Into<String>) {
        self.add(String::new(), what.into(), true);
    }

    /// Adds the warnings `others`, with `place` as their location.
    pub fn add_at(&mut self, place: impl Display, others: &Warnings) {
        for other in &others.0 {
            self.add(place.to_string(), other.what.clone(), other.is_doubt);
        }
    }

    pub fn add_all(&mut self, others: &Warnings) {
        for other in &others.0 {
            self.add(other.place.clone(), other.what.clone(), other.is_doubt);
        }
    }

    fn add(&mut self, place: String, what: String, is_doubt: bool) {
        let has_room = self.0.len() < MAX_WARNINGS || (is_doubt && self.first_doubt().is_none());
        if has_room && self.0.iter().all(|existing| existing.what != what) {
            self.0.push(Warning {
                place,
                what,
                is_doubt,
            });
        }
    }

    #[must_use]
    pub fn first_doubt(&self) -> Option<&Warning> {
        self.0.iter().find(|warning| warning.is_doubt)
    }

    pub fn iter(&self) -> impl Iterator<Item = &Warning> {
        self.0.iter()
    }
}
