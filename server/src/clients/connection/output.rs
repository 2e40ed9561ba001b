//! The replies that the socket has not taken yet.

use bytes::{Buf, Bytes};
use std::collections::VecDeque;
use std::io::IoSlice;

/// How many bytes are encoded ahead of the client. One more reply may exceed them.
pub(super) const MAX_UNSENT: usize = 1 << 20;
/// A piece shorter than this is copied, so that one system call sends many.
pub(super) const SHARED_BYTES: usize = 4 << 10;

/// A queue of pieces of bytes to send. No piece is empty.
#[derive(Debug, Default)]
pub(super) struct Output(VecDeque<Bytes>);

impl Output {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn pieces(&self) -> usize {
        self.0.len()
    }

    /// Returns how many replies of these lengths an empty output takes, and their bytes.
    pub(super) fn fitting(lengths: impl Iterator<Item = usize>) -> (usize, usize) {
        let mut count = 0;
        let mut bytes = 0;
        for length in lengths {
            count += 1;
            bytes += length;
            if bytes >= MAX_UNSENT {
                break;
            }
        }
        (count, bytes)
    }

    /// Appends pieces whose total length is `bytes`, and joins the short ones.
    pub(super) fn extend(&mut self, pieces: impl Iterator<Item = Bytes>, bytes: usize) {
        let mut copied = Vec::new();
        for piece in pieces.filter(|piece| !piece.is_empty()) {
            // A piece of `bytes` is the only one, so there is nothing to join it with.
            if piece.len() >= SHARED_BYTES || piece.len() == bytes {
                self.push(std::mem::take(&mut copied));
                self.0.push_back(piece);
            } else {
                if copied.is_empty() {
                    copied.reserve(bytes.min(SHARED_BYTES));
                }
                copied.extend_from_slice(&piece);
            }
        }
        self.push(copied);
    }

    fn push(&mut self, copied: Vec<u8>) {
        if !copied.is_empty() {
            self.0.push_back(copied.into());
        }
    }
}

impl Buf for Output {
    fn remaining(&self) -> usize {
        self.0.iter().map(Bytes::len).sum()
    }

    fn chunk(&self) -> &[u8] {
        self.0.front().map_or(&[], |piece| piece)
    }

    fn chunks_vectored<'a>(&'a self, slices: &mut [IoSlice<'a>]) -> usize {
        let filled = slices.iter_mut().zip(&self.0);
        filled
            .map(|(slice, piece)| *slice = IoSlice::new(piece))
            .count()
    }

    fn advance(&mut self, mut sent: usize) {
        while let Some(piece) = self.0.front_mut() {
            if sent < piece.len() {
                return piece.advance(sent);
            }
            sent -= piece.len();
            self.0.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Buf, Bytes, Output};

    #[test]
    fn short_pieces_are_joined_and_long_ones_are_not_copied() {
        let long = Bytes::from(vec![7; 5_000]);
        let pieces = ["a".into(), "b".into(), long.clone(), "".into(), "c".into()];
        let mut output = Output::default();
        output.extend(pieces.into_iter(), 5_003);
        assert_eq!(output.chunk(), b"ab");
        output.advance(3);
        assert_eq!(output.chunk().as_ptr(), long[1..].as_ptr());
        output.advance(4_999);
        assert_eq!((output.remaining(), output.chunk()), (1, &b"c"[..]));
    }
}
