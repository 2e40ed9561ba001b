//! Corruption of a disk without its server: flipped bits, truncated or missing files, restored
//! copies. All of it is durable at once.

use super::{File, SimDisk};
use flotilla_storage::{DiskError, is_snapshot_file, segment_sequence};
use flotilla_types::{List, SmallMap};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DamageError {
    NoSuchFile,
    BeyondEnd { len: u64 },
}

/// A copy of all files of a disk. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DiskImage {
    files: SmallMap<String, File>,
}

impl DiskImage {
    #[must_use]
    pub fn files(&self) -> u64 {
        self.files.len() as u64
    }

    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.files.values().map(File::len).sum()
    }
}

impl SimDisk {
    /// Flips one bit of a file, both on the disk and in the page cache.
    ///
    /// # Errors
    /// If there is no such byte.
    pub fn flip_bit(&mut self, file: &str, offset: u64, bit: u8) -> Result<(), DamageError> {
        let content = self.file_to_corrupt(file)?;
        let len = content.len();
        if content.flip_bit(offset, bit) {
            Ok(())
        } else {
            Err(DamageError::BeyondEnd { len })
        }
    }

    /// Tells whether a log segment or a snapshot has a flipped bit that it did not have in an
    /// `earlier` state of this disk.
    pub(crate) fn has_flips_since(&self, earlier: &SimDisk) -> bool {
        self.names.iter().any(|(name, id)| {
            let [now, before] =
                [self, earlier].map(|disk| disk.files.get(id).map_or(&[][..], File::flipped_bits));
            now.iter().any(|bit| !before.contains(bit))
                && (segment_sequence(name).is_some() || is_snapshot_file(name))
        })
    }

    /// Cuts `bytes` off the end of a file.
    ///
    /// # Errors
    /// If the file is shorter.
    pub fn tear(&mut self, file: &str, bytes: u64) -> Result<(), DamageError> {
        let content = self.file_to_corrupt(file)?;
        let len = content.len();
        if bytes > len {
            return Err(DamageError::BeyondEnd { len });
        }
        content.cut_end(bytes);
        Ok(())
    }

    /// Removes a file, durably.
    ///
    /// # Errors
    /// If there is no such file.
    pub fn remove_durably(&mut self, file: &str) -> Result<(), DamageError> {
        let id = self.names.remove(file).ok_or(DamageError::NoSuchFile)?;
        let stale = self
            .durable_names
            .iter()
            .find(|(_, file_id)| **file_id == id);
        if let Some(name) = stale.map(|(name, _)| name.clone()) {
            self.durable_names.remove(&name);
        }
        let others = self.changes.iter().filter(|(_, file_id)| *file_id != id);
        self.changes = others.cloned().collect();
        self.files.remove(&id);
        Ok(())
    }

    /// Removes everything. The disk remembers that it once had a log.
    pub fn wipe(&mut self) {
        self.restore(&DiskImage::default());
    }

    /// Replaces the disk with a new one that never had a log.
    pub(crate) fn replace_with_new(&mut self) {
        self.wipe();
        self.log_was_durable = false;
    }

    /// Lets the disk count as one that has had a log, so that its server starts as one that may
    /// have lost data.
    pub(crate) fn mark_as_used(&mut self) {
        self.log_was_durable = true;
    }

    #[must_use]
    pub fn image(&self) -> DiskImage {
        let files = self.names.iter();
        let files = files.filter_map(|(name, id)| Some((name.clone(), self.files.get(id)?)));
        DiskImage {
            files: files
                .map(|(name, file)| (name, file.durable_copy()))
                .collect(),
        }
    }

    /// Replaces all files with those of a copy.
    pub fn restore(&mut self, image: &DiskImage) {
        self.names = SmallMap::new();
        self.files = SmallMap::new();
        self.durable_names = SmallMap::new();
        self.changes = List::new();
        self.add(image);
        self.log_was_durable = self.log_was_durable || self.has_log();
    }

    /// Adds the files of a copy. They replace those of the same name.
    pub(crate) fn add(&mut self, image: &DiskImage) {
        for (name, file) in &image.files {
            // It fails only if there is no such file.
            let _ = self.remove_durably(name);
            self.next_file += 1;
            self.names.insert(name.clone(), self.next_file);
            self.durable_names.insert(name.clone(), self.next_file);
            self.files.insert(self.next_file, file.clone());
        }
    }

    fn file_to_corrupt(&mut self, file: &str) -> Result<&mut File, DamageError> {
        let no_file = |_: DiskError| DamageError::NoSuchFile;
        self.file_mut(file).map_err(no_file)
    }
}
