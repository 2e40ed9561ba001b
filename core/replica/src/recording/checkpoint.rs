//! The whole state of a running replica: role, progress, timers, random generator, and all that waits.
//!
//! It is encoded by position, in the layout of `format.rs`, so a stored struct must keep its fields and their order. A
//! level that stores more does so behind a mark of its own, so the checkpoints of lower levels keep their bytes.

use super::{encode, take};
use crate::shared::Shared;
use crate::{Config, DiskQueue, Member, Replica, WriteId, format};
use bytes::Bytes;
use flotilla_cache::{Cache, SnapshotWriter};
use flotilla_raft::internal::Output;
use flotilla_types::internal::Release;
use flotilla_types::{Level, Mutants};
use std::iter;
use std::sync::Arc;

/// Precedes [`format::LevelThree`]. A snapshot begins with its format, and none has this one.
const LEVEL_THREE: &[u8] = &[0, 0];

/// A piece stays in the processor's cache until it is copied.
const PIECE_BYTES: usize = 32 << 10;

macro_rules! checkpoint {
    ($($shared:ident)+; $($field:ident)+) => {
        impl Replica {
            /// The bytes of [`Replica::checkpoint`], for a host that keeps no whole copy of them.
            #[must_use]
            pub fn checkpoint_pieces(&self) -> Option<impl Iterator<Item = Bytes> + use<>> {
                self.has_checkpoint().then(|| {
                    let mut head = Vec::new();
                    encode(&format::Replica { $($shared: Clone::clone(&self.shared.$shared),)+ $($field: Clone::clone(&self.$field),)+ }, &mut head);
                    if self.level() >= Level::THREE {
                        head.extend_from_slice(LEVEL_THREE);
                        encode(&self.level_three(), &mut head);
                    }
                    let mut writer = SnapshotWriter::new(&self.shared.cache);
                    iter::once(Bytes::from(head)).chain(iter::from_fn(move || writer.next_piece(PIECE_BYTES)))
                })
            }

            pub(crate) fn from_checkpoint(config: Arc<Config>, member: Member, release: Release, mut bytes: &[u8]) -> Option<Replica> {
                let stored: format::Replica = take(&mut bytes)?;
                let mut added = format::LevelThree::default();
                if let Some(rest) = bytes.strip_prefix(LEVEL_THREE) {
                    bytes = rest;
                    added = take(&mut bytes)?;
                }
                let mut replica = Replica {
                    $($field: stored.$field,)+

                    contents: added.contents,
                    applied_work: added.applied_work,
                    shadows: added.shadows,

                    scripts: None,
                    notices: Default::default(),
                    received_state: None,
                    shared: Shared { $($shared: stored.$shared,)+ cache: Cache::restore(config.cache.clone(), bytes).ok()?, overrides: Arc::default(), failed: None,
                    superseded: None,
                    shutdown: None,
                    output: Output::default(),
                    config: Arc::clone(&config),
                    member, release } };
                replica.status.content_digests = added.content_digests;
                replica.status.follower_time = added.follower_time;
                replica.shared.log_queue.commit_waits_since = added.commit_waits_since;
                replica.configure(config, Mutants::default());
                Some(replica)
            }
        }
    };
}

checkpoint! {
    raft applied digest founded foundings has_more_to_apply called_at log_queue;
    key_stats calendar status comparison applied_bytes log_clock snapshot_queue pacing quarantine unnamed proposals reads time_advance read_digest model_client snapshot_at snapshot_refusals observations
}

impl Replica {
    /// `None` unless [`Replica::has_checkpoint`]. It takes as long as a snapshot, so encode a clone in another thread.
    #[must_use]
    pub fn checkpoint(&self) -> Option<Vec<u8>> {
        let mut all = Vec::new();
        self.checkpoint_pieces()?
            .for_each(|piece| all.extend_from_slice(&piece));
        Some(all)
    }

    fn level_three(&self) -> format::LevelThree {
        format::LevelThree {
            contents: self.contents.clone(),
            content_digests: self.status.content_digests.clone(),
            follower_time: self.status.follower_time.clone(),
            commit_waits_since: self.shared.log_queue.commit_waits_since,
            applied_work: self.applied_work,
            shadows: self.shadows.clone(),
        }
    }

    /// False while it writes or installs a snapshot, while it reads its contents for a comparison, and once it stops.
    #[must_use]
    pub fn has_checkpoint(&self) -> bool {
        self.snapshot_queue.has_no_snapshot()
            && self.received_state.is_none()
            && !self.contents.is_reading()
            && self.shared.shutdown.is_none()
            && !self.shared.has_stopped()
    }

    /// The write to the log that it waits for.
    #[must_use]
    pub fn log_write(&self) -> Option<WriteId> {
        let queue = DiskQueue::Log;
        self.shared
            .log_queue
            .in_progress()
            .map(|number| WriteId { queue, number })
    }

    /// For a simulation that takes over a recorded server. The cache and the log's files keep their settings.
    pub fn configure(&mut self, config: Arc<Config>, mutants: Mutants) {
        self.shared
            .raft
            .configure(Arc::new(config.raft.clone()), mutants);
        (self.shared.config, self.shared.member.mutants) = (config, mutants);
    }
}
