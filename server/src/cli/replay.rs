//! `replay` repeats a recording, and checks that each step has the recorded effects. If one has
//! others, it follows the recording to its end without repeating it.

use super::progress::Progress;
use crate::record::{Recording, catch_panic};
use anyhow::{Context, Result, anyhow, bail};
use bytes::Bytes;
use flotilla_replica::Effects;
use flotilla_replica::recording::{
    self, Evidence, Missing, ObservedServer, Record, RecordingError, Replay, ServerState, Timed,
    decode, frame_at,
};
use flotilla_types::{NodeId, Term};
use std::collections::{BTreeMap, BTreeSet};

const OWN_RELEASE: &str = env!("CARGO_PKG_VERSION");

/// The last line of each report. A replay repeats a wrong reply just like a right one.
const NOT_CHECKED: &str = "Not checked: whether the replies of Redis commands were right.\n";

/// What to print, and whether it shows a fault: this release differs from its own recording.
pub struct Report {
    pub text: String,
    pub has_failed: bool,
}

/// Replays a file of `record save` or of `serve --record`.
pub fn replay(file: &Bytes) -> Result<Report> {
    match recording::header(file) {
        Err(RecordingError::NoRecording | RecordingError::OneServer) => of_server(file),
        _ => of_cluster(file),
    }
}

fn of_server(file: &[u8]) -> Result<Report> {
    let recording = Recording::read(file)?;
    let steps = recording.steps();
    let difference = match recording.replay(|_| {}) {
        Err(difference) => difference,
        Ok(replica) => {
            let end = if replica.has_shut_down() {
                ""
            } else {
                "The recording ends without a shutdown, so later steps may be missing.\n"
            };
            return Ok(Report::same(format!(
                "{steps} steps had the same effects as in the recording. {} has applied entry {}.\n{end}",
                replica.id(),
                replica.applied(),
            )));
        }
    };

    let mut observed = Observed::default();
    let server = recording.observe(|server, _| observed.note_leader(server));
    let server = server.ok_or_else(|| anyhow!("{difference}, and its files can't be read"))?;
    observed.servers.insert(server.state().id, server);
    Ok(observed.report(recording.release(), steps, &difference.to_string(), ""))
}

fn of_cluster(file: &Bytes) -> Result<Report> {
    let (header, mut offset) = recording::header(file)?;
    let mut replay = Replay::default();
    let mut difference = None;
    let mut records = Vec::new();
    let mut steps = 0;
    let mut gaps = String::new();
    let mut progress = Progress::new();
    loop {
        let so_far = || match difference {
            None => format!("{steps} steps had the same effects as in the recording, then"),
            Some(_) => format!("{steps} steps were read, then"),
        };
        let (frame, next) = frame_at(file, offset).with_context(so_far)?;
        let Some(timed) = decode::<Timed>(frame) else {
            let offset = offset as u64;
            bail!("{}: {}", so_far(), RecordingError::Damaged { offset });
        };

        let Timed { time, node, .. } = timed;
        if difference.is_none() && catch_panic(|| replay.repeat(&timed)) != Some(true) {
            let input = match &timed.record {
                Record::Step(step) => step.inputs_in_words(),
                _ => "its beginning".into(),
            };
            difference = Some(format!("{node} differs at {time}, with {input}"));
        }

        let is_running = |replica: &flotilla_replica::Replica| !replica.has_shut_down();
        match timed.record {
            Record::Step(_) => steps += 1,
            Record::Missing => {
                gaps += &format!("{node}'s recording has a gap at {time}: steps are missing.\n");
            }
            Record::Killed
                if difference.is_none() && replay.replicas.get(&node).is_some_and(is_running) =>
            {
                gaps += &format!(
                    "{node} ends without a shutdown at {time}, so its last steps may be missing.\n"
                );
            }
            Record::End => break,
            _ => {}
        }
        records.push(file.slice_ref(frame));
        offset = next;
        progress.show_bytes("replaying", offset as u64, file.len() as u64);
    }

    if let Some(difference) = difference {
        return Ok(Observed::of(&records).report(&header.release, steps, &difference, &gaps));
    }
    let states = replay.replicas.values();
    let states = String::from_iter(states.map(|replica| applied(&replica.state()) + ".\n"));
    Ok(Report::same(format!(
        "{steps} steps of cluster {} had the same effects as in the recording.\n{gaps}{states}",
        header.cluster,
    )))
}

fn applied(server: &ServerState<'_>) -> String {
    let keys = server.cache.len();
    let ServerState { id, applied, .. } = server;
    format!("{id} has applied entry {applied}, and has {keys} keys")
}

impl Report {
    fn same(text: String) -> Report {
        Report {
            text: text + NOT_CHECKED,
            has_failed: false,
        }
    }
}

/// The servers at the end of a recording that is not repeated, and the leaders on the way.
#[derive(Default)]
struct Observed {
    servers: BTreeMap<NodeId, ObservedServer>,
    leaders: BTreeSet<(Term, NodeId)>,
}

impl Observed {
    fn of(records: &[Bytes]) -> Observed {
        let evidence = Evidence::of(records.into());
        let mut observed = Observed::default();
        let mut servers = BTreeMap::new();
        for (number, record) in records.iter().enumerate() {
            let timed: Timed = decode(record).expect("it was decoded before");
            match (&timed.record, servers.get_mut(&timed.node)) {
                (Record::Begin(begin), _) => {
                    let server = ObservedServer::begin(begin, &evidence);
                    servers.remove(&timed.node);
                    servers.extend(server.map(|server| (timed.node, server)));
                }
                (Record::Step(step), Some(server)) => {
                    let sent = evidence.sent(number, &timed).into_iter();
                    let sent = Vec::from_iter(sent.map(|(envelope, _)| envelope));
                    let (changes, out) = (step.changes.as_ref(), &mut Effects::default());
                    server.step(&step.inputs, &sent, changes, &evidence, out);
                    observed.note_leader(server);
                }
                _ => {}
            }
        }
        Observed {
            servers,
            ..observed
        }
    }

    fn note_leader(&mut self, server: &ObservedServer) {
        let state = server.state();
        self.leaders
            .extend(state.leader.map(|leader| (state.term, leader)));
    }

    fn report(&self, release: &str, steps: u64, difference: &str, gaps: &str) -> Report {
        let has_failed = release == OWN_RELEASE;
        let mut text = if has_failed {
            format!(
                "The replay stops: {difference}. Release {release} recorded it, and this is the same.\n"
            )
        } else {
            format!("Release {release} recorded this, and release {OWN_RELEASE} can't repeat it.\n")
        };
        text += &format!("Its {steps} steps were read to the end, and show the following.\n{gaps}");

        for (term, leader) in &self.leaders {
            text += &format!("{leader} led term {term}.\n");
        }
        for server in self.servers.values() {
            let unknown = server.unknown();
            let rest = match unknown.next_to_apply {
                Some(Missing::Script) => ". The next entry's script is not recorded",
                Some(Missing::Entry) => ". The next entry is not recorded",
                None if unknown.last_entries => ". Entries that only it had are not recorded",
                None => "",
            };
            text += &format!("{}{rest}.\n", applied(&server.state()));
        }
        Report {
            text: text + NOT_CHECKED,
            has_failed,
        }
    }
}
