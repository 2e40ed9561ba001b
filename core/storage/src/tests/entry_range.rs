//! Old entries are read back from the segments, however they got there.

use super::server::{IDENTITY, Server, at, commit, term};
use crate::{Config, LogEntry, Record};
use flotilla_types::{Index, Rng};

struct Run {
    server: Server,
    rng: Rng,
    term: u64,
    commit: u64,
    last: u64,
    /// Entries up to this one need not be on the disk.
    covered: u64,
}

impl Run {
    fn new(seed: u64) -> Run {
        let config = Config {
            segment_bytes: 300_000,
            ..Config::default()
        };
        let mut server = Server::with_config(IDENTITY, config);
        server.write(&[term(1)]);
        Run {
            server,
            rng: Rng::new(seed),
            term: 1,
            commit: 0,
            last: 0,
            covered: 0,
        }
    }

    fn change(&mut self) {
        match self.rng.below(20) {
            0 => self.server = self.server.clone().restarted(),
            1 if self.commit
                > self
                    .server
                    .wal
                    .snapshots()
                    .last()
                    .map_or(0, |newest| newest.position.index.0) =>
            {
                let covers = self.server.acknowledged.entries[&self.commit].position;
                let mark = self.server.save(covers);
                self.server.write(&[Record::Snapshot(mark)]);
                self.server.trim();
                self.trimmed();
            }
            2 => {
                // The snapshot may end before the log that it replaces.
                self.term += 1;
                self.server.write(&[term(self.term)]);
                self.last = self.rng.between(self.commit + 1, self.last + 2);
                self.commit = self.last;
                self.server.install(at(self.term, self.last));
                self.server.trim();
                self.covered = self.last;
            }
            3..7 if self.last > self.commit => {
                self.term += 1;
                self.last = self.rng.between(self.commit, self.last - 1);
                self.server.write(&[term(self.term)]);
                self.append();
            }
            _ => self.append(),
        }
    }

    fn trimmed(&mut self) {
        let mut kept = self.server.wal.snapshots();
        if let (Some(older), Some(_)) = (kept.next(), kept.next()) {
            self.covered = self.covered.max(older.position.index.0);
        }
    }

    fn append(&mut self) {
        let mut records = Vec::new();
        for _ in 0..self.rng.between(1, 8) {
            self.last += 1;
            let bytes = self.rng.below(30_000) as usize >> self.rng.below(3);
            records.push(Record::Entry(LogEntry {
                position: at(self.term, self.last),
                kind: 1,
                payload: vec![self.last as u8; bytes].into(),
            }));
        }
        self.commit = self.rng.between(self.commit, self.last);
        records.push(commit(self.commit));
        self.server.write(&records);
    }

    /// Reads from each entry on. Returns how many reads that were.
    fn check(&self) -> u64 {
        let mut reads = 0;
        let known = &self.server.acknowledged.entries;
        for start in self.covered + 1..=self.last {
            let range = self.server.wal.find(Index(start));
            let range = range.unwrap_or_else(|| panic!("entry {start} is on the disk"));
            let read = range.read(&self.server.disk, 5).expect("the file is there");
            assert!((1..=5).contains(&read.len()), "{} from {start}", read.len());
            let expected = known.range(start..).map(|(_, entry)| entry);
            assert!(read.iter().eq(expected.take(read.len())), "from {start} on");
            reads += 1;
        }
        reads
    }
}

#[test]
fn every_entry_that_no_snapshot_covers_can_be_read_again() {
    let mut reads = 0;
    for seed in 0..60 {
        let mut run = Run::new(seed);
        for _ in 0..40 {
            run.change();
            reads += run.check();
        }
    }
    assert!(reads > 10_000, "{reads} reads");
}

#[test]
fn entries_of_a_removed_file_are_an_error() {
    let mut run = Run::new(1);
    run.append();
    let range = run.server.wal.find(Index(1)).expect("it was written");
    run.server.install(at(1, 50));
    run.server.install(at(1, 60));
    run.server.begin_segment();
    run.server.trim();
    let error = range
        .read(&run.server.disk, 5)
        .map_err(|error| error.to_string());
    assert_eq!(error, Err("there is no file wal-00000001.log".into()));
}

#[test]
fn entries_of_a_file_that_ends_too_soon_are_an_error() {
    let mut run = Run::new(1);
    let before = run.server.disk.clone();
    run.append();
    let range = run.server.wal.find(Index(1)).expect("it was written");
    assert!(range.read(&before, 5).is_err());
}
