//! Reads one server's flight recording, even while it grows. `directory.rs` describes the files.
//! A run lasts from a start of the server to its end.

use super::directory::{FORMAT, Folder, Head, LEGACY_FORMAT, name, split};
use super::merge::Merger;
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use flotilla_replica::recording::{
    Begin, File, Record, RecordingError, Step, decode, frame_at, legacy,
};
use flotilla_types::{CalendarTime, Instant, NodeId};
use std::collections::BTreeMap;

/// An upper bound on the size of an encoded [`Head`].
const HEAD_BYTES: u64 = 128;

/// The files of a recording, in a local directory or at a running server.
pub trait Source: Send {
    fn list(&mut self) -> Result<Vec<(String, u64)>>;

    /// Reads a range of a file. It may return fewer bytes than were asked for and exist.
    fn read(&mut self, name: &str, offset: u64, len: u64) -> Result<Bytes>;
}

impl Source for Folder {
    fn list(&mut self) -> Result<Vec<(String, u64)>> {
        Folder::list(self).with_context(|| self.to_string())
    }

    fn read(&mut self, name: &str, offset: u64, len: u64) -> Result<Bytes> {
        Folder::read(self, name, offset, len).with_context(|| format!("{self}/{name}"))
    }
}

#[derive(Clone, Copy, Debug)]
struct Part {
    head: Head,
    /// Where its steps begin and end.
    first: u64,
    len: u64,
    begin_len: Option<u64>,
}

pub struct Reader {
    source: Box<dyn Source>,
    parts: BTreeMap<u64, Part>,
    /// The part and the offset of the next step.
    next_part: u64,
    next_offset: u64,
    /// The first head of the run that is being read, and its latest part.
    run: Option<(Head, u64)>,
    /// The time of the latest record.
    pub latest: CalendarTime,
    /// How many bytes were read.
    pub bytes: u64,
}

impl Reader {
    pub fn open(source: Box<dyn Source>) -> Result<Reader> {
        let mut reader = Reader {
            source,
            parts: BTreeMap::new(),
            next_part: 0,
            next_offset: 0,
            run: None,
            latest: CalendarTime(0),
            bytes: 0,
        };
        reader.refresh()?;
        Ok(reader)
    }

    /// Lists the files again, to find new parts and new lengths.
    pub fn refresh(&mut self) -> Result<()> {
        let files = BTreeMap::from_iter(self.source.list()?);
        for file in files.keys() {
            let Some((number, "steps")) =
                split(file).filter(|(number, _)| *number >= self.next_part)
            else {
                continue;
            };
            let known = match self.parts.get(&number) {
                Some(part) => Some((part.head, part.first)),
                None => self.head(file)?,
            };
            if let Some((head, first)) = known {
                self.parts.insert(
                    number,
                    Part {
                        head,
                        first,
                        len: files[file],
                        begin_len: files.get(&name(number, "begin")).copied(),
                    },
                );
            }
        }
        Ok(())
    }

    /// Reads a part's head and the offset of its first step. Returns `None` if the head is not
    /// written yet, or was just removed.
    fn head(&mut self, file: &str) -> Result<Option<(Head, u64)>> {
        let bytes = self.source.read(file, 0, HEAD_BYTES).unwrap_or_default();
        let Ok((head, first)) = frame_at(&bytes, 0) else {
            return Ok(None);
        };
        // The first byte is `Head::format`.
        ensure!(head[0] <= FORMAT, "{file}: {}", RecordingError::Newer);
        Ok(decode(head).map(|head| (head, first as u64)))
    }

    /// Returns the head of the newest part.
    pub fn newest(&self) -> Option<Head> {
        self.parts.values().next_back().map(|part| part.head)
    }

    /// Leaves out what is not needed to replay from this time on, and all of another cluster or
    /// server. Returns the head of the first part that is left.
    pub fn skip_to(&mut self, time: CalendarTime) -> Option<Head> {
        let newest = self.newest()?;
        let own = self.parts.iter().rev().take_while(|(_, part)| {
            (part.head.cluster, part.head.node) == (newest.cluster, newest.node)
        });
        let mut first = None;
        for (number, part) in own.filter(|(_, part)| part.begin_len.is_some()) {
            first = Some((*number, part.head));
            if part.head.calendar <= time {
                break;
            }
        }
        let (number, head) = first?;
        self.next_part = number;
        self.next_offset = 0;
        Some(head)
    }

    fn read_range(&mut self, file: &str, offset: u64, len: u64) -> Result<Bytes> {
        let mut bytes = Vec::new();
        while (bytes.len() as u64) < len {
            let piece =
                self.source
                    .read(file, offset + bytes.len() as u64, len - bytes.len() as u64)?;
            if piece.is_empty() {
                break;
            }
            bytes.extend_from_slice(&piece);
        }
        self.bytes += bytes.len() as u64;
        Ok(bytes.into())
    }

    /// Reads the next part, or what is new in the last one. Returns whether more follow.
    pub fn read(&mut self, merger: &mut Merger) -> Result<bool> {
        let Some((&number, &part)) = self.parts.range(self.next_part..).next() else {
            return Ok(false);
        };
        let is_last = self.parts.range(number + 1..).next().is_none();
        // Enter the part, unless an earlier call has already read past its head.
        if self.next_part != number || self.next_offset < part.first {
            self.next_part = number;
            self.next_offset = part.first;
            self.enter(number, part, merger)?;
        }

        if self.run.is_some() {
            // Read a finished part to its end, because it may have grown after its length was
            // listed.
            let len = if is_last {
                part.len.saturating_sub(self.next_offset)
            } else {
                u64::MAX
            };
            let bytes = self.read_range(&name(number, "steps"), self.next_offset, len)?;
            let mut offset = 0;
            while let Ok((frame, next)) = frame_at(&bytes, offset) {
                let record = match part.head.format {
                    LEGACY_FORMAT => decode(frame).map(legacy::record_of_step),
                    _ => decode(frame),
                };
                let Some(record @ (Record::Step(Step { at, .. }) | Record::Notes { at, .. })) =
                    &record
                else {
                    bail!("a step can't be read: use the release that recorded it");
                };
                self.push(merger, *at, record);
                offset = next;
            }
            self.next_offset += offset as u64;

            // Bytes that are no frame, as after a power failure, end the run. Only an unfinished
            // frame in the last part may still be completed.
            if offset < bytes.len()
                && (!is_last
                    || matches!(
                        frame_at(&bytes, offset),
                        Err(RecordingError::Damaged { .. })
                    ))
            {
                let continues = self
                    .parts
                    .get(&(number + 1))
                    .is_some_and(|next| next.head.run == part.head.run);
                self.end_run(
                    merger,
                    if continues {
                        &Record::Missing
                    } else {
                        &Record::Killed
                    },
                );
            }
        }

        if !is_last {
            self.next_part = number + 1;
            self.next_offset = 0;
        }
        Ok(!is_last)
    }

    /// Moves on to a part. Unless that continues the run, it ends the run and reads the part's
    /// beginning.
    fn enter(&mut self, number: u64, part: Part, merger: &mut Merger) -> Result<()> {
        match &mut self.run {
            Some((first, latest)) if first.run == part.head.run && *latest + 1 == number => {
                *latest = number;
                return Ok(());
            }
            Some((_, latest)) if part.head.is_start && *latest + 1 == number => {
                self.end_run(merger, &Record::Killed)
            }
            _ => self.end_run(merger, &Record::Missing),
        }

        let Some(len) = part.begin_len else {
            return Ok(());
        };
        let bytes = self.read_range(&name(number, "begin"), 0, len)?;
        let Some(mut begin) = frame_at(&bytes, 0)
            .ok()
            .and_then(|(frame, _)| decode::<Begin>(frame))
        else {
            return Ok(());
        };

        for file in &mut begin.files {
            let content =
                self.read_range(&name(number, &format!("file.{}", file.name)), 0, file.len)?;
            *file = File::new(std::mem::take(&mut file.name), content);
        }

        self.run = Some((part.head, number));
        self.push(merger, begin.step.at, &Record::Begin(begin.into()));
        Ok(())
    }

    /// Forwards a record with its calendar time. That is derived from the run's first head,
    /// because the wall clock may be set later.
    fn push(&mut self, merger: &mut Merger, at: Instant, record: &Record) {
        if let Some((head, _)) = self.run {
            self.latest = CalendarTime(
                head.calendar
                    .0
                    .saturating_add(at.0)
                    .saturating_sub(head.at.0),
            );
            merger.push(head.node, self.latest, record);
        }
    }

    /// Ends the current run with `record`, at the time of the latest one.
    pub fn end_run(&mut self, merger: &mut Merger, record: &Record) {
        if let Some((Head { node, .. }, _)) = self.run.take() {
            merger.push(node, self.latest, record);
        }
    }

    pub fn node(&self) -> Option<NodeId> {
        self.newest().map(|head| head.node)
    }
}
