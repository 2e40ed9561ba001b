//! A recording that the playground can replay. Records stay encoded: decoded, they would take
//! several times the memory.

use crate::network::latency::Latency;
use crate::scenario::{Scenario, bounds};
use bytes::Bytes;
use flotilla_replica::recording::{
    Evidence, Header, MAX_PAGE_BYTES, MAX_PAGE_SERVERS, Record, RecordedScripts, RecordingError,
    Replay, Timed, decode, frame_at, header,
};
use flotilla_types::{Duration, Instant, List, NodeId, SmallMap};
use std::sync::Arc;

/// The recorded inputs of a real cluster's servers. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct Recording {
    header: Header,
    records: List<Bytes>,
    pub(super) notes: List<Notes>,
    /// The size of the file so far. `unpacked_bytes` adds the zeros that were cut from the ends of
    /// the servers' files.
    bytes: u64,
    unpacked_bytes: u64,
    end: Instant,
    is_complete: bool,
    /// A scenario with the settings of the first server.
    scenario: Option<Arc<Scenario>>,
    releases: SmallMap<NodeId, String>,
    /// Set if today's replicas don't repeat the recording, so that it is shown as observed.
    pub(super) evidence: Option<Arc<Evidence>>,
}

/// A server's notes, such as its clients' commands. They are not inputs, so they take no step.
#[derive(Clone, Debug)]
pub(super) struct Notes {
    /// The index of the record that follows.
    pub place: usize,
    pub time: Instant,
    pub node: NodeId,
    pub encoded: Bytes,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    #[error("{0}")]
    Other(RecordingError),
    #[error("{0}. `flotilla replay FILE` checks what it has")]
    Unreadable(RecordingError),
    #[error(
        "the playground opens at most {} MB. Save less with `--last`, or check this file with `flotilla replay FILE`",
        MAX_PAGE_BYTES / 1_000_000
    )]
    TooLarge,
    #[error(
        "the playground shows only servers n1 to n{}, for a week. `flotilla replay FILE` checks this file",
        MAX_PAGE_SERVERS
    )]
    BeyondBounds,
    #[error(
        "this playground can't read the settings of release {0}. `flotilla replay FILE` of that release checks the file"
    )]
    Settings(String),
}

impl From<RecordingError> for OpenError {
    fn from(error: RecordingError) -> OpenError {
        match error {
            RecordingError::NoRecording | RecordingError::Compressed | RecordingError::Newer => {
                OpenError::Other(error)
            }
            _ => OpenError::Unreadable(error),
        }
    }
}

impl Recording {
    /// Opens a complete recording, and finds out whether today's replicas repeat it.
    ///
    /// # Errors
    /// The file is corrupt, incomplete, or too large.
    pub fn open(file: &Bytes) -> Result<Recording, OpenError> {
        let mut recording = Recording::open_live(file)?;
        if !recording.is_complete {
            let offset = file.len() as u64;
            return Err(RecordingError::CutShort { offset }.into());
        }

        let mut replay = Replay::default();
        let repeats = |record: &Bytes| decode(record).is_some_and(|timed| replay.repeat(&timed));
        if !recording.records.iter().all(repeats) {
            let records = recording.records.iter().cloned().collect();
            recording.evidence = Some(Arc::new(Evidence::of(records)));
        }
        Ok(recording)
    }

    /// Opens a recording that is still growing. `file` must end with a whole frame.
    ///
    /// # Errors
    /// The file is corrupt, or too large.
    pub fn open_live(file: &Bytes) -> Result<Recording, OpenError> {
        let (header, offset) = header(file)?;
        if !(1..=MAX_PAGE_SERVERS).contains(&header.servers) {
            return Err(OpenError::BeyondBounds);
        }

        let mut recording = Recording {
            header,
            records: List::new(),
            notes: List::new(),
            bytes: offset as u64,
            unpacked_bytes: 0,
            end: Instant::ZERO,
            is_complete: false,
            scenario: None,
            releases: SmallMap::new(),
            evidence: None,
        };
        recording.extend(&file.slice(offset..))?;

        match recording.scenario {
            Some(_) => Ok(recording),
            None => Err(RecordingError::CutShort {
                offset: file.len() as u64,
            }
            .into()),
        }
    }

    /// Adds whole frames.
    ///
    /// # Errors
    /// The frames are corrupt, or too large.
    pub fn extend(&mut self, frames: &Bytes) -> Result<(), OpenError> {
        let mut offset = 0;
        let before = self.bytes;
        self.bytes += frames.len() as u64;
        self.add_unpacked_bytes(frames.len() as u64)?;

        while offset < frames.len() {
            let corrupt = RecordingError::Damaged {
                offset: before + offset as u64,
            };
            let (frame, next) = frame_at(frames, offset).map_err(|error| match error {
                RecordingError::CutShort { .. } => RecordingError::CutShort { offset: self.bytes },
                _ => corrupt.clone(),
            })?;
            let is_possible = |timed: &Timed| {
                (1..=self.header.servers).contains(&timed.node.0)
                    && timed.time >= self.end
                    && !self.is_complete
            };
            let timed = decode(frame).filter(is_possible).ok_or(corrupt)?;

            if let Record::Notes { encoded, .. } = &timed.record {
                let place = self.records.len();
                let time = timed.time.min(Instant::ZERO + bounds::END);
                self.notes.push_back(Notes {
                    place,
                    time,
                    node: timed.node,
                    encoded: encoded.clone(),
                });
            } else {
                self.update_from(timed)?;
                self.records.push_back(frames.slice_ref(frame));
            }
            offset = next;
        }
        Ok(())
    }

    /// Adds to the unpacked size, and fails if that exceeds the playground's limit.
    fn add_unpacked_bytes(&mut self, bytes: u64) -> Result<(), OpenError> {
        self.unpacked_bytes = self.unpacked_bytes.saturating_add(bytes);
        if self.unpacked_bytes > MAX_PAGE_BYTES {
            Err(OpenError::TooLarge)
        } else {
            Ok(())
        }
    }

    /// Updates the end time from a record. The first server's start also supplies the settings.
    fn update_from(&mut self, timed: Timed) -> Result<(), OpenError> {
        if timed.time >= Instant::ZERO + bounds::END {
            return Err(OpenError::BeyondBounds);
        }
        self.end = timed.time;
        self.is_complete = matches!(timed.record, Record::End);

        let Record::Begin(begin) = timed.record else {
            return Ok(());
        };
        for file in &begin.files {
            self.add_unpacked_bytes(file.len.saturating_sub(file.bytes.len() as u64))?;
        }

        if self.scenario.is_none() {
            let servers = self.header.servers;
            let mut scenario = Scenario::new("Recording", 0, servers);
            scenario.server = begin
                .config()
                .ok_or_else(|| OpenError::Settings(begin.release.clone()))?;
            scenario.voters = Some((begin.voters.len() as u32).clamp(1, servers));
            like_real_machines(&mut scenario);
            self.scenario = Some(Arc::new(scenario));
        }
        self.releases.insert(timed.node, begin.release);
        Ok(())
    }

    /// Returns the scenario with which a simulation continues the recording.
    #[must_use]
    pub fn scenario(&self) -> Scenario {
        let scenario = self
            .scenario
            .as_deref()
            .expect("an open recording has a beginning");
        Scenario {
            end: self.end(),
            ..scenario.clone()
        }
    }

    #[must_use]
    pub fn header(&self) -> &Header {
        &self.header
    }

    /// The time of the last record so far.
    #[must_use]
    pub fn end(&self) -> Instant {
        self.end.max(Instant::ZERO + Duration::millis(1))
    }

    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.is_complete
    }

    pub(super) fn get(&self, index: usize) -> Option<Arc<Timed>> {
        self.records
            .get(index)
            .and_then(|record| decode(record))
            .map(Arc::new)
    }

    /// Returns the runs of scripts that are known before the first step is played.
    pub(super) fn known_scripts(&self) -> RecordedScripts {
        let evidence = self.evidence.as_ref();
        evidence.map_or_else(RecordedScripts::default, |all| all.scripts().clone())
    }

    pub(super) fn release_of(&self, node: NodeId) -> &str {
        self.releases.get(&node).unwrap_or(&self.header.release)
    }
}

/// Sets the latencies of machines in one data center. Each server forwards the commands of its
/// connections, as one client.
fn like_real_machines(scenario: &mut Scenario) {
    let between = |low, high| Latency::Uniform(Duration::micros(low), Duration::micros(high));
    let network = &mut scenario.network;
    network.latency = between(100, 500);
    network.client_latency = between(50, 200);
    network.gather = Duration::micros(20);
    scenario.disk.sync_latency = between(300, 2_000);
    scenario.disk.snapshots_in_files = true;
    scenario.clients.count = scenario.nodes;
    scenario.clients.connections = 16;
}
