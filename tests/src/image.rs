//! Builds a disk from arbitrary bytes, to fuzz recovery. A small change of the bytes is a small
//! change of the disk. Checksums and file names are computed here, or a fuzzer would spend all its
//! time guessing them.

use bytes::{Buf, Bytes};
use flotilla_core::storage::{
    Disk, DiskOp, Identity, MemoryDisk, Record, save_snapshot, segment_file,
};
use flotilla_core::types::{ClusterId, Incarnation, Index, NodeId, Position, Term};
use std::collections::BTreeMap;

/// The tag bytes of a description. Each of the first four begins a file, and each of the others
/// adds a piece to the current file.
mod tag {
    /// A segment; its number follows.
    pub const SEGMENT: u8 = 0;
    /// A snapshot; the index and the term in its name follow.
    pub const SNAPSHOT: u8 = 1;
    /// An unfinished snapshot; the index and the term follow.
    pub const UNFINISHED: u8 = 2;
    /// A quarantined segment; its number follows.
    pub const QUARANTINED: u8 = 3;
    /// A piece: bytes as they are.
    pub const BYTES: u8 = 4;
    /// A piece: the body of a record, which gets its length and checksum.
    pub const RECORD: u8 = 5;
    /// A piece: a whole snapshot; the node, the index and the term that it names come first.
    pub const STATE: u8 = 6;
    /// The number of tags.
    pub const COUNT: u8 = 7;
}

/// The largest size of a file. Longer ones test nothing new.
const FILE_BYTES: usize = 1 << 16;

/// Builds the disk that the bytes describe. Any bytes are a valid description.
#[must_use]
pub fn described_disk(mut bytes: &[u8]) -> MemoryDisk {
    let mut files = BTreeMap::new();
    let mut file = segment_file(1);
    while bytes.has_remaining() {
        match bytes.get_u8() % tag::COUNT {
            tag::SEGMENT => file = segment_file(number(&mut bytes)),
            tag::SNAPSHOT => file = snapshot_file(position(&mut bytes)),
            tag::UNFINISHED => file = format!("{}.tmp", snapshot_file(position(&mut bytes))),
            tag::QUARANTINED => file = format!("{}.quarantine", segment_file(number(&mut bytes))),
            tag::BYTES => {
                let piece = piece(&mut bytes);
                push(&mut files, &file, piece);
            }
            tag::RECORD => {
                let body = piece(&mut bytes);
                push(&mut files, &file, &record(body));
            }
            tag::STATE => {
                let node = NodeId(number(&mut bytes) as u32);
                let covers = position(&mut bytes);
                let state = Bytes::copy_from_slice(piece(&mut bytes));
                push(&mut files, &file, &snapshot(node, covers, &state));
            }
            _ => unreachable!("a remainder is less"),
        }
    }

    let mut disk = MemoryDisk::default();
    for (name, content) in files {
        disk.put(&name, content);
    }
    disk
}

/// Returns a description of the disk's segments and snapshots. Other files are left out.
#[must_use]
pub fn describe_disk(disk: &dyn Disk) -> Vec<u8> {
    let mut described = Vec::new();
    for info in disk.list() {
        let Ok(content) = disk.read(&info.name) else {
            continue;
        };
        let numbers = numbers_in(&info.name);
        match numbers[..] {
            [sequence] => {
                described.extend([tag::SEGMENT, sequence]);
                describe_records(&content, &mut described);
            }
            [index, term] => {
                described.extend([tag::SNAPSHOT, index, term]);
                describe_bytes(tag::BYTES, &content, &mut described);
            }
            _ => {}
        }
    }
    described
}

fn push(files: &mut BTreeMap<String, Vec<u8>>, file: &str, bytes: &[u8]) {
    let content = files.entry(file.into()).or_default();
    let room = FILE_BYTES.saturating_sub(content.len());
    content.extend_from_slice(&bytes[..bytes.len().min(room)]);
}

fn number(bytes: &mut &[u8]) -> u64 {
    u64::from(bytes.try_get_u8().unwrap_or_default())
}

fn position(bytes: &mut &[u8]) -> Position {
    let index = Index(number(bytes));
    Position::new(Term(number(bytes)), index)
}

fn piece<'a>(bytes: &mut &'a [u8]) -> &'a [u8] {
    let wanted = usize::from(bytes.try_get_u16_le().unwrap_or_default());
    let (piece, rest) = bytes.split_at(wanted.min(bytes.len()));
    *bytes = rest;
    piece
}

fn record(body: &[u8]) -> Bytes {
    let mut framed = Vec::new();
    match postcard::from_bytes::<Record>(body) {
        Ok(record) => record.encode(&mut framed),
        Err(_) => framed.extend_from_slice(body),
    }
    framed.into()
}

fn snapshot_file(covers: Position) -> String {
    let index = covers.index;
    let term = covers.term;
    format!("snapshot-{:020}-{:010}.snap", index.0, term.0)
}

fn snapshot(node: NodeId, covers: Position, state: &Bytes) -> Vec<u8> {
    let identity = Identity { node, ..IDENTITY };
    let (_, ops) = save_snapshot(identity, covers, state);
    let appended = ops.into_iter().filter_map(|op| match op {
        DiskOp::Append { bytes, .. } => Some(bytes),
        _ => None,
    });
    appended.collect::<Vec<_>>().concat()
}

/// The server to which the disk belongs.
pub const IDENTITY: Identity = Identity {
    cluster: ClusterId(7),
    node: NodeId(1),
    incarnation: Incarnation(2),
};

fn numbers_in(name: &str) -> Vec<u8> {
    let is_ours = name.ends_with(".log") || name.ends_with(".snap");
    if !is_ours {
        return Vec::new();
    }
    let words = name.split(['-', '.']);
    words.filter_map(|word| word.parse().ok()).collect()
}

fn describe_records(mut content: &[u8], described: &mut Vec<u8>) {
    while let Ok((record, len)) = Record::decode(content) {
        let body = postcard::to_vec(&record).expect("it was decoded");
        describe_bytes(tag::RECORD, &body, described);
        content = &content[len..];
    }
    describe_bytes(tag::BYTES, content, described);
}

fn describe_bytes(tag: u8, content: &[u8], described: &mut Vec<u8>) {
    for part in content.chunks(usize::from(u16::MAX)) {
        described.push(tag);
        described.extend((part.len() as u16).to_le_bytes());
        described.extend_from_slice(part);
    }
}

#[cfg(test)]
mod tests {
    use super::{IDENTITY, describe_disk, described_disk, record, snapshot};
    use bytes::Bytes;
    use flotilla_core::storage::{Config, Disk, MemoryDisk, recover};
    use flotilla_core::types::{Index, NodeId, Position, Term};

    #[test]
    fn a_described_disk_is_the_disk() {
        let mut disk = MemoryDisk::default();
        let fresh = recover(&disk, IDENTITY, &Config::default()).expect("nothing is refused");
        let mut wal = fresh.wal;
        let commit = flotilla_core::storage::Record::Commit(Index::ZERO);
        for op in fresh.repairs.into_iter().chain(wal.append(&[commit])) {
            op.execute(&mut disk).expect("it never fails");
        }
        let covers = Position::new(Term(2), Index(9));
        let state = snapshot(NodeId(1), covers, &Bytes::from_static(b"state"));
        disk.append(&super::snapshot_file(covers), &state)
            .expect("it never fails");
        assert!(disk.list().len() > 1);

        let files = |disk: &MemoryDisk| {
            let listed = disk.list().into_iter();
            Vec::from_iter(listed.map(|file| (disk.read(&file.name), file)))
        };
        assert_eq!(files(&described_disk(&describe_disk(&disk))), files(&disk));
    }

    #[test]
    fn what_is_no_record_stays_as_it_is() {
        assert_eq!(&record(&[0xFF, 1])[..], [0xFF, 1]);
    }
}
