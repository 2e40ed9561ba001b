//! Lists of log entries for drawing, sorted by index. Consecutive entries that look alike form one
//! item.

use crate::model::{EntriesLook, EntriesView};
use flotilla_types::Position;

impl EntriesView {
    pub fn new(first: u64, last: u64, term: u64, look: EntriesLook) -> EntriesView {
        EntriesView {
            first,
            last,
            term,
            look,
            differs: false,
        }
    }

    pub(crate) fn stored(at: Position) -> EntriesView {
        EntriesView::new(at.index.0, at.index.0, at.term.0, EntriesLook::Stored)
    }

    /// Returns the part from `first` to `last`, or `None` if that is empty.
    fn within(self, first: u64, last: u64) -> Option<EntriesView> {
        let first = self.first.max(first);
        let last = self.last.min(last);
        if first > last {
            return None;
        }
        Some(EntriesView {
            first,
            last,
            ..self
        })
    }
}

/// Appends entries, and merges them into the last item if they continue it and look alike.
pub fn push(list: &mut Vec<EntriesView>, next: EntriesView) {
    let look = |entries: &EntriesView| (entries.term, entries.look, entries.differs);
    match list.last_mut() {
        Some(last) if last.last + 1 == next.first && look(last) == look(&next) => {
            last.last = next.last;
        }
        _ => list.push(next),
    }
}

pub(crate) fn within(list: &[EntriesView], first: u64, last: u64) -> Vec<EntriesView> {
    let parts = list
        .iter()
        .filter_map(|entries| entries.within(first, last));
    parts.collect()
}

/// Marks the entries from `first` to `last` as different. Those that the list lacks are added as
/// `lacking`.
pub(crate) fn mark(list: &mut Vec<EntriesView>, first: u64, last: u64, lacking: EntriesLook) {
    let mut marked = within(list, first, last);
    // Find the gaps by pairing the index after each item with the start of the next. Their term is
    // 0, for unknown.
    let ends = marked.iter().map(|entries| entries.last + 1);
    let begins = marked.iter().map(|entries| entries.first);
    let gaps = [first]
        .into_iter()
        .chain(ends)
        .zip(begins.chain([last + 1]));
    let gaps = gaps.filter(|(from, next)| from < next);
    let gaps = gaps.map(|(from, next)| EntriesView::new(from, next - 1, 0, lacking));
    marked.extend(gaps.collect::<Vec<_>>());
    marked.sort_by_key(|entries| entries.first);
    for entries in &mut marked {
        entries.differs = true;
    }

    let before = within(list, 0, first.saturating_sub(1));
    *list = [before, marked, within(list, last + 1, u64::MAX)].concat();
}

/// Formats a range of indexes: `11`, `11 to 14`.
pub fn range_text(first: u64, last: u64) -> String {
    if first == last {
        first.to_string()
    } else {
        format!("{first} to {last}")
    }
}
