//! Writes the flight recorder's steps to the file of the current part, on a thread of its own.

use super::Checkpoint;
use super::directory::{Folder, Head};
use crate::system::files::create_private;
use flotilla_replica::recording::{encode, frame};
use std::fs::File;
use std::io::{self, Write as _};
use std::sync::mpsc;

pub(super) enum Piece {
    Part { number: u64, head: Head },
    Frames(Vec<u8>),
}

pub(super) struct Writer {
    pub folder: Folder,
    pub failures: mpsc::Sender<io::Error>,
    /// The channel to the thread that writes checkpoints. `None` asks it to remove old parts.
    pub keeper: mpsc::Sender<Option<Checkpoint>>,
    /// The number of the latest part.
    pub number: Option<u64>,
    /// The latest part's file, or `None` after a failure.
    pub file: Option<File>,
}

impl Writer {
    pub fn write(&mut self, piece: Piece) {
        let written = match piece {
            Piece::Part { number, head } => self.begin_part(number, head),
            Piece::Frames(frames) => self.append(&frames),
        };
        if let Err(error) = written {
            self.file = None;
            let _ = self.failures.send(error);
        }
    }

    fn begin_part(&mut self, number: u64, head: Head) -> io::Result<()> {
        // After a failed write, skip parts until their numbers jump, which is how readers see a
        // gap. The main loop learns of the failure late, and may still send consecutive numbers.
        let is_consecutive = self.number == Some(number - 1);
        self.number = Some(number);
        if is_consecutive && self.file.is_none() {
            return Ok(());
        }
        let created = create_private(&self.folder.steps(number));
        let _ = self.keeper.send(None);
        self.file = Some(created?);
        let mut bytes = Vec::new();
        frame(&mut bytes, |out| encode(&head, out));
        self.append(&bytes)
    }

    fn append(&mut self, frames: &[u8]) -> io::Result<()> {
        self.file
            .as_mut()
            .map_or(Ok(()), |file| file.write_all(frames))
    }
}
