//! A file of a simulated disk: the pieces in which it was written, and the state of each.

use bytes::{Bytes, BytesMut};
use flotilla_types::List;

/// The contents of a file. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct File {
    pieces: List<Piece>,
    len: u64,
    durable: u64,
    /// How many pieces at the start are already synced or given up, so that the next sync can skip
    /// them.
    finished: usize,
    /// Bits that a fault flipped: byte and bit.
    flipped: Vec<(u64, u8)>,
    /// Whether a fault cut off its end.
    torn: bool,
}

/// The bytes of one append.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Piece {
    bytes: Bytes,
    state: PieceState,
    /// The number of the append, counted over the whole disk.
    number: u64,
}

/// Whether a piece survives a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PieceState {
    /// In the page cache; it may survive a crash or not.
    Unsynced,
    Durable,
    /// A sync of it failed. The page cache marks it as clean, so it can still be read and later
    /// syncs skip it, but a crash removes it (Rebello et al., "Can applications recover from fsync
    /// failures?", USENIX ATC 2020).
    GivenUp,
}

/// What a crash left of a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct FileCrash {
    /// Unsynced bytes that survived.
    pub(super) kept: u64,
    pub(super) lost: u64,
    /// Lost bytes that read as zeros, because something behind them survived.
    pub(super) zeros: u64,
}

impl File {
    pub(super) fn len(&self) -> u64 {
        self.len
    }

    /// How many bytes surely survive a crash.
    pub(super) fn durable(&self) -> u64 {
        self.durable
    }

    pub(super) fn has_flipped_bits(&self) -> bool {
        !self.flipped.is_empty()
    }

    pub(super) fn flipped_bits(&self) -> &[(u64, u8)] {
        &self.flipped
    }

    pub(super) fn is_torn(&self) -> bool {
        self.torn
    }

    pub(super) fn append(&mut self, bytes: Bytes, number: u64) {
        self.push(bytes, PieceState::Unsynced, number);
    }

    fn push(&mut self, bytes: Bytes, state: PieceState, number: u64) {
        self.len += bytes.len() as u64;
        if state == PieceState::Durable {
            self.durable += bytes.len() as u64;
        }
        let piece = Piece {
            bytes,
            state,
            number,
        };
        self.pieces.push_back(piece);
    }

    /// Gives all unsynced pieces the state that a sync leaves: durable, or given up.
    pub(super) fn finish_sync(&mut self, state: PieceState) {
        for index in self.finished..self.pieces.len() {
            let piece = &mut self.pieces[index];
            if piece.state == PieceState::Unsynced {
                piece.state = state;
                if state == PieceState::Durable {
                    self.durable += piece.bytes.len() as u64;
                }
            }
        }
        self.finished = self.pieces.len();
    }

    /// Lists the number and size of each unsynced piece.
    pub(super) fn unsynced(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        let waiting = self.pieces.iter().skip(self.finished);
        let waiting = waiting.filter(|piece| piece.state == PieceState::Unsynced);
        waiting.map(|piece| (piece.number, piece.bytes.len() as u64))
    }

    /// Returns where the last append begins.
    pub(super) fn last_append(&self) -> u64 {
        let last = self.pieces.back().map_or(0, |piece| piece.bytes.len());
        self.len - last as u64
    }

    /// Returns all bytes in order, grouped by state.
    pub(super) fn stretches(&self) -> Vec<(PieceState, u64)> {
        let mut stretches: Vec<(PieceState, u64)> = Vec::new();
        for piece in &self.pieces {
            let len = piece.bytes.len() as u64;
            match stretches.last_mut() {
                Some((state, so_far)) if *state == piece.state => *so_far += len,
                _ => stretches.push((piece.state, len)),
            }
        }
        stretches
    }

    /// Returns what a crash leaves: the durable pieces, and `survive(number)` bytes of each
    /// unsynced piece. A gap before something that survives reads as zeros.
    pub(super) fn crash(&self, mut survive: impl FnMut(u64) -> u64) -> (File, FileCrash) {
        let mut surviving = File::default();
        let mut crash = FileCrash::default();
        let mut missing = 0u64;

        for piece in &self.pieces {
            let len = piece.bytes.len() as u64;
            let kept = match piece.state {
                PieceState::Durable => len,
                PieceState::Unsynced => survive(piece.number).min(len),
                PieceState::GivenUp => 0,
            };
            if kept > 0 {
                if missing > 0 {
                    let zeros = Bytes::from(vec![0; missing as usize]);
                    surviving.push(zeros, PieceState::Durable, piece.number);
                    crash.zeros += std::mem::take(&mut missing);
                }
                let bytes = piece.bytes.slice(..kept as usize);
                surviving.push(bytes, PieceState::Durable, piece.number);
            }

            if piece.state != PieceState::Durable {
                crash.kept += kept;
            }
            crash.lost += len - kept;
            missing += len - kept;
        }

        surviving.finished = surviving.pieces.len();
        surviving.flipped.clone_from(&self.flipped);
        surviving
            .flipped
            .retain(|(offset, _)| *offset < surviving.len);
        surviving.torn = self.torn;
        (surviving, crash)
    }

    /// Returns the same bytes, all of them durable, as on another disk.
    pub(super) fn durable_copy(&self) -> File {
        let durable = |piece: &Piece| Piece {
            state: PieceState::Durable,
            ..piece.clone()
        };
        File {
            pieces: self.pieces.iter().map(durable).collect(),
            len: self.len,
            durable: self.len,
            finished: self.pieces.len(),
            flipped: self.flipped.clone(),
            torn: self.torn,
        }
    }

    /// Flips one bit. Returns false if there is no such byte.
    pub(super) fn flip_bit(&mut self, offset: u64, bit: u8) -> bool {
        let mut start = 0;
        for index in 0..self.pieces.len() {
            let piece = &mut self.pieces[index];
            let end = start + piece.bytes.len() as u64;
            if offset < end {
                let mut bytes = BytesMut::from(&piece.bytes[..]);
                bytes[(offset - start) as usize] ^= 1 << bit;
                piece.bytes = bytes.freeze();
                // The second flip of a bit repairs it.
                let earlier_flip = self
                    .flipped
                    .iter()
                    .position(|flipped| *flipped == (offset, bit));
                match earlier_flip {
                    Some(earlier_flip) => drop(self.flipped.remove(earlier_flip)),
                    None => self.flipped.push((offset, bit)),
                }
                return true;
            }
            start = end;
        }
        false
    }

    /// Cuts `bytes` off the end. The file must be that long.
    pub(super) fn cut_end(&mut self, mut bytes: u64) {
        self.torn |= bytes > 0;
        while let Some(mut piece) = self.pieces.pop_back() {
            let len = piece.bytes.len() as u64;
            let cut = len.min(bytes);
            self.len -= cut;
            if piece.state == PieceState::Durable {
                self.durable -= cut;
            }
            bytes -= cut;
            if cut < len {
                piece.bytes.truncate((len - cut) as usize);
                self.pieces.push_back(piece);
                break;
            }
        }
        self.finished = self.finished.min(self.pieces.len());
        let len = self.len;
        self.flipped.retain(|(offset, _)| *offset < len);
    }

    pub(super) fn read(&self) -> Bytes {
        self.read_part(0, self.len)
    }

    pub(super) fn read_part(&self, mut offset: u64, len: u64) -> Bytes {
        let len = len.min(self.len.saturating_sub(offset)) as usize;
        let mut part = BytesMut::with_capacity(len);
        for piece in &self.pieces {
            let skipped = offset.min(piece.bytes.len() as u64);
            let rest = &piece.bytes[skipped as usize..];
            part.extend_from_slice(&rest[..rest.len().min(len - part.len())]);
            offset -= skipped;
            if part.len() == len {
                break;
            }
        }
        part.freeze()
    }
}
