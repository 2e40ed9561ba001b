//! Frees the blocks of removed files in the background.
//!
//! A file system may need a second for each GB, and the log would wait that long after every
//! snapshot. But it frees nothing of a file that is still open.

use flotilla_storage::{Directory, DiskError, DiskOp};
use std::fs::File;
use std::io;
use std::thread::{self, JoinHandle};

/// How many removed files are held open, out of the server's reserve of open files. Further ones
/// are segments, and are freed at once.
const MAX_OPEN: usize = if cfg!(unix) { 16 } else { 0 };

/// A file is truncated in steps of this size, because a sync of the log may wait for one step.
const PIECE_BYTES: u64 = 16 << 20;

#[derive(Default)]
pub struct Freeing(Option<JoinHandle<()>>);

impl Freeing {
    /// Executes `ops`, but holds the removed files open, and frees them in a background thread.
    pub fn execute(&mut self, ops: &[DiskOp], directory: &mut Directory) -> Result<(), DiskError> {
        let mut removed = Vec::new();
        for op in ops {
            if let DiskOp::Remove { file } = op
                && removed.len() < MAX_OPEN
            {
                // Wait for the previous batch, so that removed files can't pile up.
                self.finish();
                removed.extend(
                    File::options()
                        .write(true)
                        .open(directory.path().join(file)),
                );
            }
            op.execute(directory)?;
        }
        if !removed.is_empty() {
            // Errors are ignored, because closing a file frees its blocks anyway.
            let free_all = move || removed.iter().for_each(|file| drop(free(file)));
            let thread = thread::Builder::new().name("freeing".into());
            self.0 = thread.spawn(free_all).ok();
        }
        Ok(())
    }

    pub fn finish(&mut self) {
        if let Some(thread) = self.0.take() {
            let _ = thread.join();
        }
    }
}

fn free(file: &File) -> io::Result<()> {
    let metadata = file.metadata()?;
    // Don't truncate a file that still has a name: a recording links to it, or it will be reused as
    // the next segment.
    #[cfg(unix)]
    if std::os::unix::fs::MetadataExt::nlink(&metadata) > 0 {
        return Ok(());
    }
    let mut pieces = (0..metadata.len().div_ceil(PIECE_BYTES)).rev();
    pieces.try_for_each(|piece| file.set_len(piece * PIECE_BYTES))
}

#[cfg(all(test, unix))]
mod tests {
    use super::{Directory, DiskOp, File, Freeing};
    use flotilla_storage::Disk as _;

    #[test]
    fn a_removed_file_is_freed_unless_it_has_another_name() -> anyhow::Result<()> {
        let dir = tempfile::tempdir()?;
        let mut directory = Directory::open(dir.path())?;
        let names = ["alone", "linked", "wal-00000001.log", "wal-00000002.log"];
        let mut files = Vec::new();
        for name in names {
            directory.append(name, b"12345")?;
            files.push(File::open(dir.path().join(name))?);
        }
        std::fs::hard_link(dir.path().join("linked"), dir.path().join("kept"))?;

        let mut freeing = Freeing::default();
        let ops = names.map(|name| DiskOp::Remove { file: name.into() });
        freeing.execute(&ops, &mut directory)?;
        freeing.finish();

        assert!(directory.list().is_empty());
        // The last segment waits to be used again.
        let lengths = files
            .iter()
            .map(|file| file.metadata().map(|metadata| metadata.len()));
        assert_eq!(lengths.collect::<Result<Vec<_>, _>>()?, [0, 5, 0, 5]);
        Ok(())
    }
}
