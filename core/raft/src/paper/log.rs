//! The log of entries, from the end of the last dropped ones on.
//!
//! An index and a term name an entry in the whole cluster, because a term has one leader, which
//! writes each index once. So the rules compare only such positions, and never what entries
//! contain. [`Log::fit`] makes every such comparison, and also tells two leaders of one term apart
//! (`extensions/lineage.rs`).
//!
//! The entry just before the first one is the log's **base**. A snapshot covers all up to there.

use crate::{Entry, EntryId, HostCheck, Lineage, Nonce};
use flotilla_types::{Index, List, Position, Term};

/// Contiguous entries after a base. Clones share their entries, so a checkpoint of a whole cluster
/// is cheap. The oldest may be on the disk only.
///
/// Invariants: terms never decrease; everything up to the base is committed and covered by a
/// snapshot; everything up to `disk_only` is committed and durable.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Log {
    /// The terms and nonces of the entries. It reaches back to the base at least.
    lineage: Lineage,
    base: Position,
    last: Index,
    /// The last entry that is not in memory, or the base.
    disk_only: Index,
    /// The entries after `disk_only`.
    entries: List<Entry>,
    /// The payload bytes of `entries`.
    bytes: u64,
    /// See [`Raft::set_host_check`](crate::Raft::set_host_check).
    pub(crate) host_check: HostCheck,
}

/// How an entry of another log fits a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fit {
    /// The log has that entry, or a snapshot has replaced it. So the logs match up to there.
    Matches,
    /// The log ends before it.
    Missing,
    /// The log has another entry there, of this term.
    Conflict(Term),
    /// The log can't tell, usually because a snapshot replaced its entry there long ago.
    Unknown,
}

impl Default for Log {
    fn default() -> Log {
        Log::new(Position::ZERO, [])
    }
}

impl Log {
    /// Makes a log that knows only the position of its base.
    #[must_use]
    pub fn new(base: Position, entries: impl IntoIterator<Item = Entry>) -> Log {
        Log::after(base, Lineage::of(base, []), entries)
    }

    /// Makes a log that continues `lineage`, which ends with `base`.
    pub(crate) fn after(
        base: Position,
        lineage: Lineage,
        entries: impl IntoIterator<Item = Entry>,
    ) -> Log {
        let mut log = Log {
            lineage,
            base,
            host_check: HostCheck::Passed,
            last: base.index,
            disk_only: base.index,
            entries: List::new(),
            bytes: 0,
        };
        for entry in entries {
            log.push(entry);
        }
        log
    }

    /// Rebuilds a log from its [`terms`](Log::terms), its [`disk_only`](Log::disk_only), and the
    /// entries after that. Returns `None` if they contradict each other.
    #[must_use]
    pub fn from_parts(terms: &[Position], disk_only: Index, entries: &[Entry]) -> Option<Log> {
        let on_disk = terms.iter().filter(|first| first.index <= disk_only);
        let starts = Vec::from_iter(on_disk.copied().map(EntryId::from));
        let last_on_disk = Position::new(starts.last()?.position.term, disk_only);
        let lineage = Lineage::of(last_on_disk, starts.clone());
        let mut indexes = entries.iter().map(|entry| entry.position.index.0).zip(1..);
        let is_contiguous = indexes.all(|(index, nth)| disk_only.0.checked_add(nth) == Some(index));
        if lineage.starts() != starts || !is_contiguous {
            return None;
        }

        Some(Log {
            base: starts[0].position,
            ..Log::after(last_on_disk, lineage, entries.iter().cloned())
        })
    }

    /// Gives a rebuilt log the [`starts`](Lineage::starts) of its lineage again. Returns `None` if
    /// they contradict its base.
    #[must_use]
    pub fn with_lineage(self, starts: Vec<EntryId>) -> Option<Log> {
        let lineage = Lineage::of(self.last(), starts);
        (lineage.fit(self.base.into()) == Fit::Matches).then_some(Log { lineage, ..self })
    }

    #[must_use]
    pub fn lineage(&self) -> &Lineage {
        &self.lineage
    }

    /// Returns the base, and then the first entry of each further term.
    #[must_use]
    pub fn terms(&self) -> Vec<Position> {
        let starts = self.lineage.starts().iter().map(|start| start.position);
        let mut terms = vec![self.base];
        terms.extend(starts.filter(|start| start.index > self.base.index));
        terms.dedup_by_key(|first| first.term);
        terms
    }

    /// The position just before the first entry.
    #[must_use]
    pub fn base(&self) -> Position {
        self.base
    }

    /// The index of the first entry, or of the next one if the log is empty.
    #[must_use]
    pub fn first(&self) -> Index {
        self.base().index.next()
    }

    /// The last entry, or the base if the log is empty.
    #[must_use]
    pub fn last(&self) -> Position {
        self.last_id().position
    }

    #[must_use]
    pub fn last_id(&self) -> EntryId {
        let EntryId { position, nonce } = self.lineage.newest();
        let position = Position::new(position.term, self.last);
        EntryId { position, nonce }
    }

    #[must_use]
    pub fn len(&self) -> u64 {
        self.last.since(self.base().index)
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the last entry that is no longer in memory. The host can read it from its disk.
    #[must_use]
    pub fn disk_only(&self) -> Index {
        self.disk_only
    }

    /// The payload bytes in memory.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns the entry at `index`, or `None` if it is not in memory.
    #[must_use]
    pub fn get(&self, index: Index) -> Option<&Entry> {
        let offset = index.0.checked_sub(self.disk_only.0 + 1)?;
        self.entries.get(usize::try_from(offset).ok()?)
    }

    /// The term of an entry or of the base.
    #[must_use]
    pub fn term_at(&self, index: Index) -> Option<Term> {
        let id = self.id_at(index).filter(|_| index >= self.base.index)?;
        Some(id.position.term)
    }

    /// Returns the identity of an entry, also of one before the base that is still remembered.
    #[must_use]
    pub fn id_at(&self, index: Index) -> Option<EntryId> {
        self.lineage.id_at(index).filter(|_| index <= self.last)
    }

    /// Returns the nonce of the entry at `index`.
    #[must_use]
    pub fn nonce_at(&self, index: Index) -> Nonce {
        self.id_at(index).map_or(Nonce::Forgotten, |id| id.nonce)
    }

    /// Compares an entry of another log with this log. Log Matching: logs that share an entry agree
    /// on everything before it (Raft paper, section 5.3).
    #[must_use]
    pub fn fit(&self, other: impl Into<EntryId>) -> Fit {
        let other = other.into();
        let Position { term, index } = other.position;
        if index > self.last {
            return Fit::Missing;
        }
        if other.position == Position::ZERO {
            return Fit::Matches;
        }

        match (self.lineage.fit(other), self.host_check) {
            (Fit::Matches, HostCheck::DiffersFrom(first)) if first <= index => Fit::Conflict(term),
            (Fit::Matches, HostCheck::Inconclusive) => Fit::Unknown,
            (fit, _) => fit,
        }
    }

    /// The first entry of the same term as the one at `index`, as far as the log goes back.
    #[must_use]
    pub fn first_of_term_at(&self, index: Index) -> Option<Position> {
        if index < self.first() {
            return None;
        }
        let term = self.term_at(index)?;
        let starts = self.lineage.starts_up_to(index).iter().rev();
        let first = starts
            .take_while(|start| start.position.term == term)
            .last()?;
        Some(Position::new(term, first.position.index.max(self.first())))
    }

    /// The last index at or before `limit` whose term is at most `term`. After a rejected append,
    /// this is the last place where the leader's log can match the follower's.
    #[must_use]
    pub(crate) fn last_with_term_up_to(&self, term: Term, limit: Index) -> Index {
        let later = self.terms().into_iter().find(|first| first.term > term);
        let end = later.map_or(self.last, |first| {
            first.index.prev().unwrap_or_default().max(self.base.index)
        });
        end.min(limit)
    }

    /// The entries from `first` on that are in memory, within both limits. A single entry always
    /// fits.
    #[must_use]
    pub fn slice(&self, first: Index, count: u64, bytes: u64) -> Vec<Entry> {
        // This is a shortcut for the usual case, in which a follower lacks only the newest entry.
        if first == self.last && count > 0 {
            return self
                .entries
                .back()
                .map_or(Vec::new(), |last| vec![last.clone()]);
        }

        let before = first.prev().unwrap_or(Index::ZERO);
        let mut room = bytes;
        let mut taken = Vec::new();
        for entry in self.range(before, self.last) {
            let size = entry.payload.len();
            if taken.len() as u64 == count || (size > room && !taken.is_empty()) {
                break;
            }
            room = room.saturating_sub(size);
            taken.push(entry.clone());
        }
        taken
    }

    /// The entries in `(after, upto]` that are in memory.
    pub fn range(&self, after: Index, upto: Index) -> impl DoubleEndedIterator<Item = &Entry> {
        let offset_after = |index: Index| {
            let offset = index.since(self.disk_only) as usize;
            offset.min(self.entries.len())
        };
        let from = offset_after(after);
        let to = offset_after(upto);
        self.entries.range(from..to)
    }

    /// Adds an entry, which must have the next index. The caller checks that the term is not below
    /// the last entry's.
    pub fn push(&mut self, entry: Entry) {
        let added = entry.position.index;
        assert_eq!(added, self.last.next(), "the log has no gaps");
        self.lineage.push(&entry);
        self.last = added;
        self.bytes += entry.payload.len();
        self.entries.push_back(entry);
    }

    /// Removes the entry at `index` and all after it.
    pub fn truncate_from(&mut self, index: Index) {
        assert!(index > self.disk_only, "these entries are committed");
        while self.last >= index {
            let removed = self.entries.pop_back();
            self.bytes -= removed.map_or(0, |entry| entry.payload.len());
            self.last = self.last.prev().unwrap_or_default();
        }
        self.lineage.truncate_after(self.last);
    }

    /// Removes the entries up to and including `index`, which a snapshot covers.
    pub fn compact(&mut self, index: Index) {
        let Some(term) = self.term_at(index) else {
            return;
        };
        self.base = Position::new(term, index);
        self.lineage.trim(index);
        self.unload_all(index);
    }

    /// Removes all entries up to `upto` from memory. Their terms stay known.
    pub(crate) fn unload_all(&mut self, upto: Index) {
        while self.disk_only < upto {
            self.unload_first();
        }
    }

    /// Removes the oldest entries up to `upto` from memory, until at most `bytes` are there.
    pub(crate) fn unload(&mut self, upto: Index, bytes: u64) {
        while self.bytes > bytes && self.disk_only < upto {
            self.unload_first();
        }
    }

    fn unload_first(&mut self) {
        let removed = self.entries.pop_front();
        self.bytes -= removed.map_or(0, |entry| entry.payload.len());
        self.disk_only = self.disk_only.next();
    }
}

#[cfg(test)]
mod tests {
    use super::{Fit, Log};
    use crate::{Entry, Payload};
    use bytes::Bytes;
    use flotilla_types::{Index, Position, Rng, Term};

    fn position(term: u64, index: u64) -> Position {
        Position::new(Term(term), Index(index))
    }

    /// A log after `base` whose entries have these terms.
    fn log(base: Position, terms: &[u64]) -> Log {
        let entries = terms.iter().zip(base.index.0 + 1..).map(|(term, index)| {
            Entry::new(
                position(*term, index),
                Payload::Command(Bytes::from(vec![0; 10])),
            )
        });
        Log::new(base, entries)
    }

    #[test]
    fn fit_tells_the_four_cases_apart() {
        let log = log(position(2, 4), &[2, 3, 3]);
        assert_eq!(log.fit(position(1, 3)), Fit::Unknown);
        assert_eq!(log.fit(position(2, 4)), Fit::Matches);
        assert_eq!(log.fit(position(3, 6)), Fit::Matches);
        assert_eq!(log.fit(position(4, 6)), Fit::Conflict(Term(3)));
        assert_eq!(log.fit(position(3, 8)), Fit::Missing);
    }

    #[test]
    fn a_slice_respects_both_limits_but_has_at_least_one_entry() {
        let log = log(Position::ZERO, &[1, 1, 1, 1]);
        let indexes = |first, count, bytes| {
            let taken = log.slice(Index(first), count, bytes);
            taken
                .iter()
                .map(|entry| entry.position.index.0)
                .collect::<Vec<_>>()
        };
        assert_eq!(indexes(1, 10, 1000), [1, 2, 3, 4]);
        assert_eq!(indexes(2, 2, 1000), [2, 3]);
        assert_eq!(indexes(1, 10, 25), [1, 2]);
        assert_eq!(indexes(1, 10, 20), [1, 2]);
        assert_eq!(indexes(3, 10, 1), [3]);
        assert_eq!(indexes(5, 10, 1000), [0; 0]);
    }

    /// Compares the log with a plain list, after random changes.
    #[test]
    fn a_log_knows_its_terms_and_what_is_in_memory() {
        let mut rng = Rng::new(1);
        for _ in 0..2_000 {
            let mut log = Log::new(Position::ZERO, []);
            let mut model = vec![Position::ZERO];
            let mut disk_only = 0;

            for _ in 0..rng.below(40) {
                let first = model[0].index.0;
                let last = model[model.len() - 1];
                disk_only = disk_only.max(first);
                match rng.below(10) {
                    0 => {
                        log.compact(Index(rng.between(first, last.index.0)));
                        model.retain(|position| position.index >= log.base().index);
                    }
                    1 => {
                        let upto = rng.between(disk_only, last.index.0);
                        log.unload(Index(upto), 3);
                        disk_only = upto.min(last.index.0.saturating_sub(3)).max(disk_only);
                    }
                    2 if last.index.0 > disk_only => {
                        let from = rng.between(disk_only + 1, last.index.0);
                        log.truncate_from(Index(from));
                        model.retain(|position| position.index.0 < from);
                    }
                    _ => {
                        let term = Term(last.term.0 + u64::from(rng.below(4) == 0));
                        let payload = Payload::Command(Bytes::from_static(b"x"));
                        log.push(Entry::new(Position::new(term, last.index.next()), payload));
                        model.push(log.last());
                    }
                }
            }

            for index in 0..50 {
                let known = model.iter().find(|position| position.index.0 == index);
                assert_eq!(
                    log.term_at(Index(index)),
                    known.map(|position| position.term)
                );
            }

            disk_only = disk_only.max(model[0].index.0);
            assert_eq!(log.disk_only(), Index(disk_only));
            assert_eq!((log.base(), log.last()), (model[0], model[model.len() - 1]));
            let entries = log.range(log.base().index, log.last().index);
            let loaded = model.iter().filter(|position| position.index.0 > disk_only);
            assert!(entries.map(|entry| &entry.position).eq(loaded));
            assert_eq!(log.bytes(), log.last().index.0 - disk_only);
        }
    }

    #[test]
    fn compaction_keeps_later_entries() {
        let mut log = log(Position::ZERO, &[1, 1, 2, 2]);
        log.compact(Index(3));
        assert_eq!(log.base(), position(2, 3));
        assert_eq!(log.last(), position(2, 4));
        assert_eq!(log.get(Index(3)), None);
        assert_eq!(log.term_at(Index(3)), Some(Term(2)));
        assert!(!log.is_empty());
        log.truncate_from(Index(4));
        assert_eq!(log.last(), position(2, 3));
        assert!(log.is_empty());
    }

    #[test]
    fn a_conflict_is_skipped_by_whole_terms() {
        let log = log(position(1, 2), &[2, 2, 4, 4, 4]);
        let first_of_term = [2, 3, 6].map(|index| log.first_of_term_at(Index(index)));
        let expected = [None, Some(position(2, 3)), Some(position(4, 5))];
        assert_eq!(first_of_term, expected);
        assert_eq!(log.last_with_term_up_to(Term(3), Index(7)), Index(4));
        assert_eq!(log.last_with_term_up_to(Term(1), Index(7)), Index(2));
        assert_eq!(log.last_with_term_up_to(Term(4), Index(6)), Index(6));
    }

    #[test]
    fn ranges_are_half_open() {
        let log = log(position(1, 2), &[2, 2, 4]);
        let indexes: Vec<u64> = log
            .range(Index(3), Index(5))
            .map(|entry| entry.position.index.0)
            .collect();
        assert_eq!(indexes, [4, 5]);
        assert_eq!(log.range(Index(0), Index(3)).count(), 1);
        assert_eq!(log.range(Index(5), Index(9)).count(), 0);
    }
}
