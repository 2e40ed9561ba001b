//! Recognizes the kinds of files that the programs read and write, by their first bytes.
//!
//! All commands follow three rules. A command never replaces a file of another kind than it writes.
//! It replaces one of that kind only with `--replace`, unless it can make that file again. And if
//! it is given another kind to read, it names the right command. The programs open the files
//! themselves, because the core does no I/O.

use std::io::{self, Read};
use std::path::Path;

/// How many bytes decide the kind of a file.
const HEAD_BYTES: u64 = 16 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    Backup,
    /// A file of `flotilla record save`.
    Recording,
    /// A file of `flotilla serve --record`.
    ServerRecording,
    Rdb,
    Compressed,
    Settings,
    /// A certificate or a private key.
    Pem,
    Scenario,
    Trace,
    History,
    Grades,
    ManPage,
}

/// What a command does with an existing file of the kind that it writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Existing {
    Keep,
    /// The user has passed `--replace`, or the command knows that the file can be made again.
    Replace,
}

impl Existing {
    /// Converts the value of the flag `--replace`.
    #[must_use]
    pub fn of_flag(replace: bool) -> Existing {
        if replace {
            Existing::Replace
        } else {
            Existing::Keep
        }
    }
}

/// Reads as many bytes as [`FileKind::of`] needs.
pub fn head(file: impl Read) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    file.take(HEAD_BYTES).read_to_end(&mut head)?;
    Ok(head)
}

/// Refuses a file whose kind is known and is none of `wanted`.
pub fn check_input(head: &[u8], wanted: &[FileKind]) -> io::Result<()> {
    match FileKind::of(head).filter(|found| !wanted.contains(found)) {
        Some(found) => {
            let (name, advice) = found.name_and_advice();
            Err(io::Error::other(format!("it is {name}: {advice}")))
        }
        None => Ok(()),
    }
}

/// Refuses to write a file of `kind` to `path`, if that would destroy something. `head` is the
/// beginning of the present file, and is empty if there is none.
pub fn check_output(
    path: &Path,
    head: &[u8],
    kind: FileKind,
    existing: Existing,
) -> io::Result<()> {
    let name = |kind: FileKind| kind.name_and_advice().0;
    let why = match FileKind::of(head) {
        _ if path.as_os_str() == "-" => "this command doesn't write to the standard output".into(),
        _ if head.is_empty() => return Ok(()),
        Some(found) if found == kind => {
            return match existing {
                Existing::Replace => Ok(()),
                Existing::Keep => Err(io::Error::other(
                    "it already exists. Choose another path, or pass --replace to overwrite it",
                )),
            };
        }
        Some(found) => format!("it is {}, and not {}", name(found), name(kind)),
        None => format!("it exists, and is not {}", name(kind)),
    };
    Err(io::Error::other(format!("{why}. Choose another path")))
}

impl FileKind {
    /// Returns the kind of the file that begins with `head`, or `None` if that is uncertain.
    #[must_use]
    pub fn of(head: &[u8]) -> Option<FileKind> {
        const MAGIC: [(&[u8], FileKind); 9] = [
            (b"FLOTBAK", FileKind::Backup),
            (b"FLOTCLU", FileKind::Recording),
            (b"FLOTREC", FileKind::ServerRecording),
            (b"REDIS0", FileKind::Rdb),
            (b"VALKEY0", FileKind::Rdb),
            // gzip, Zstandard and zip.
            (b"\x1f\x8b", FileKind::Compressed),
            (b"\x28\xb5\x2f\xfd", FileKind::Compressed),
            (b"PK\x03\x04", FileKind::Compressed),
            // The preamble of the pages that `clap_mangen` writes.
            (b".ie \\n(.g", FileKind::ManPage),
        ];
        match MAGIC.iter().find(|(magic, _)| head.starts_with(magic)) {
            Some((_, kind)) => Some(*kind),
            None => FileKind::of_text(String::from_utf8_lossy(head).trim_start_matches('\u{feff}')),
        }
    }

    /// Recognizes a text. Its first line must fit, because a log may quote any other kind.
    fn of_text(text: &str) -> Option<FileKind> {
        let mut lines = text.lines().map(str::trim);
        let first = lines.find(|line| !line.is_empty() && !line.starts_with('#'))?;
        let is_object_with = |word| first.starts_with(['{', '[']) && first.contains(word);
        let is_toml_with = |name| {
            let mut fields = text.lines().filter_map(|line| line.split_once('='));
            first.contains('=') && fields.any(|(field, _)| field.trim() == name)
        };
        // A spreadsheet may have saved the table with other separators and quotes.
        let columns = first
            .split([',', ';', '\t'])
            .map(|column| column.trim_matches('"'));

        if is_object_with("\"raft_trace\"") {
            Some(FileKind::Trace)
        } else if is_object_with("\"op\"") && first.contains("\"start\"")
            || is_object_with(":invoke")
        {
            Some(FileKind::History)
        } else if is_toml_with("flotilla") {
            Some(FileKind::Scenario)
        } else if is_toml_with("cluster") && is_toml_with("servers") {
            Some(FileKind::Settings)
        } else if columns.take(3).eq(["file", "student", "points"]) {
            Some(FileKind::Grades)
        } else {
            // OpenSSL may describe a certificate or key above it.
            let starts = ["-----BEGIN ", "Certificate:", "Bag Attributes", "subject="];
            let is_pem = starts.iter().any(|start| first.starts_with(start));
            (is_pem && text.contains(starts[0])).then_some(FileKind::Pem)
        }
    }

    /// Returns the words that follow "it is", and what to do with such a file.
    fn name_and_advice(self) -> (&'static str, &'static str) {
        match self {
            FileKind::Backup => ("a backup", "use `flotilla restore` or `flotilla inspect`"),
            FileKind::Recording => (
                "a recording",
                "use `flotilla replay` or `flotilla-tools summary`",
            ),
            FileKind::ServerRecording => {
                ("a recording of only one server", "use `flotilla replay`")
            }
            FileKind::Rdb => ("an RDB file", "use `flotilla import`"),
            FileKind::Compressed => ("compressed", "unpack it first"),
            FileKind::Settings => ("a server's settings", "use `flotilla serve --config`"),
            FileKind::Pem => ("a certificate or key", "put it into `tls.dir`"),
            FileKind::Scenario => ("a scenario", "use `flotilla-tools run`"),
            FileKind::Trace => ("a trace", "use `flotilla-tools test-raft --trace`"),
            FileKind::History => ("a history", "use `flotilla-tools check-history`"),
            FileKind::Grades => ("a table of grades", "open it as a spreadsheet"),
            FileKind::ManPage => ("a man page", "use `man`"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Existing, FileKind, check_output};
    use std::path::Path;

    #[test]
    fn only_a_file_of_the_same_kind_is_replaced_and_only_on_request() {
        let samples = [
            ("FLOTBAK\0\x01", Some(FileKind::Backup)),
            ("FLOTCLU\0\x01", Some(FileKind::Recording)),
            ("FLOTREC\0\x05", Some(FileKind::ServerRecording)),
            ("VALKEY080", Some(FileKind::Rdb)),
            ("# a\r\nname = 'a'\r\nflotilla=6", Some(FileKind::Scenario)),
            ("servers = []\ncluster = 'a'", Some(FileKind::Settings)),
            (r#"{"raft_trace":1}"#, Some(FileKind::Trace)),
            ("[{:type :invoke}]", Some(FileKind::History)),
            ("\u{feff}\"file\";student;points", Some(FileKind::Grades)),
            ("Certificate:\n-----BEGIN X", Some(FileKind::Pem)),
            ("REDIS notes\nflotilla = 6", None),
        ];
        for kind in samples.iter().filter_map(|(_, kind)| *kind) {
            let may_write = |name: &str, text: &str, existing| {
                check_output(Path::new(name), text.as_bytes(), kind, existing).is_ok()
            };
            assert!(may_write("a", "", Existing::Keep) && !may_write("-", "", Existing::Replace));
            for (text, found) in samples {
                let is_replaced = may_write("a", text, Existing::Replace);
                assert_eq!(is_replaced, found == Some(kind), "{kind:?} {text}");
                assert!(!may_write("a", text, Existing::Keep), "{kind:?} {text}");
            }
        }
    }
}
