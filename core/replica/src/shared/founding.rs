//! Which founding (`log_identity/founding.rs`) this server's log has, and how that compares with
//! another server's.

use super::Shared;
use crate::legacy::{FOUNDED, UNFOUNDED};
use crate::log_identity::founding::{FoundingEntry, IS_FIRST, founding_at, part_of};
use crate::log_identity::history_name::HistoryName;
use flotilla_cache::{Config, Founding};
use flotilla_raft::Persist;
use flotilla_types::{CalendarTime, ClusterId, Index, Level, Position};

impl Shared {
    /// See [`Replica::level`](crate::Replica::level).
    pub(crate) fn level(&self) -> Level {
        let later = |_| self.cache.level().max(FOUNDED);
        self.foundings.in_log.map_or(UNFOUNDED, later)
    }

    /// The identity of the founding that binds this server.
    pub(crate) fn founding(&self) -> Option<ClusterId> {
        let entry = self.foundings.in_log?;
        (entry.index <= self.raft.commit()).then_some(ClusterId(entry.id))
    }

    /// Returns the founding in this server's log, committed or not.
    pub(crate) fn founding_in_log(&self) -> Option<FoundingEntry> {
        self.foundings.in_log
    }

    /// Returns the index from which this log is of another founding than that of a message's
    /// sender, if none of that is committed.
    pub(crate) fn differs_from_founding(&self, name: HistoryName) -> Option<Index> {
        let id = name.founding(self.foundings.in_log.map(|own| own.id))?;
        self.foreign_uncommitted(id)
    }

    /// Does the same for the founding `id`.
    pub(crate) fn foreign_uncommitted(&self, id: u64) -> Option<Index> {
        (self.foreign_from(id)).filter(|first| *first > self.raft.commit())
    }

    /// Returns the index of the founding in this server's log, committed or not, or else 0.
    pub(crate) fn founding_index(&self) -> Index {
        let entry = self.foundings.in_log;
        entry.map_or(Index::ZERO, |entry| entry.index)
    }

    /// The founding that this server would propose as its next entry. A cluster keeps the identity
    /// that it has.
    pub(crate) fn draw_founding(
        &self,
        level: Level,
        epoch: CalendarTime,
        config: &Config,
    ) -> Founding {
        let is_first = self.raft.log().last() == Position::ZERO;
        let drawn = part_of(self.member.cluster) | self.foundings.drawn;
        let id = match self.foundings.in_log {
            Some(entry) => entry.id,
            None if is_first => drawn | IS_FIRST,
            None => drawn,
        };

        founding_at(
            level,
            id,
            epoch,
            config,
            is_first.then_some(&self.overrides),
        )
    }

    /// Tells whether the server compares histories: see
    /// [`Mutants::keeps_guards`](flotilla_types::Mutants::keeps_guards).
    pub(crate) fn has_guards(&self) -> bool {
        self.member.mutants.keeps_guards()
    }

    /// Returns what messages without a proof say about this server's history.
    pub(crate) fn history_name(&self) -> HistoryName {
        match self.foundings.in_log {
            Some(entry) if self.has_guards() => HistoryName::Founding {
                id: entry.id,
                binds: self.founding().is_some(),
            },
            _ => HistoryName::Unfounded,
        }
    }

    /// Updates which founding the log has, from the records that consensus has just produced. A
    /// second call changes nothing.
    pub(crate) fn update_log_founding(&mut self) {
        let in_log = &mut self.foundings.in_log;
        if let Some(state) = &self.bootstrap_state {
            *in_log = Some(state.entry);
            return;
        }

        for record in &self.output.records {
            match record {
                Persist::Entry(entry) => {
                    let kept = in_log.filter(|founding| founding.index < entry.position.index);
                    *in_log = kept.or_else(|| FoundingEntry::of(entry));
                }
                Persist::Reset(_) => *in_log = None,
                Persist::HardState { .. } | Persist::Snapshot(_) => {}
            }
        }
    }

    /// Returns the first index of this server's log that can't be in the log of a server whose
    /// messages have this name, if there is one.
    pub(crate) fn first_foreign(&self, name: HistoryName) -> Option<Index> {
        let own = self.foundings.in_log;
        match name.founding(own.map(|own| own.id)) {
            Some(id) => self.foreign_from(id),
            None => own.map(|own| own.index),
        }
    }

    /// Returns the index from which this server's log has nothing to do with that of the founding
    /// `id`.
    fn foreign_from(&self, id: u64) -> Option<Index> {
        match self.foundings.in_log {
            Some(own) if own.id == id => None,
            _ if id & IS_FIRST != 0 => Some(Index(1)),
            own => own.map(|own| own.index),
        }
    }
}
