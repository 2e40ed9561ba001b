//! Reads and writes the files that people name on the command line, within the limits of
//! `docs/reference/limits.md`.

use anyhow::{Context, Result, anyhow, bail, ensure};
use flotilla_core::replica::recording::MAX_PAGE_BYTES;
use flotilla_core::sim::bounds;
use flotilla_core::sim::log_table::LogTable;
use flotilla_core::trace::MAX_BYTES as MAX_TRACE_BYTES;
use flotilla_core::types::file_kinds::{self, Existing, FileKind};
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// What a command expects to read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Input {
    Scenario,
    Recording,
    Trace,
    /// A trace of which only the first line is parsed.
    TraceHeader,
    History,
    Logs,
    Runs,
}

impl Input {
    /// Returns the input's name, its kind if that can be recognized, and its limit in bytes.
    fn describe(self) -> (&'static str, Option<FileKind>, u64) {
        match self {
            Input::Scenario => ("a scenario", Some(FileKind::Scenario), bounds::TEXT as u64),
            Input::Recording => ("a recording", Some(FileKind::Recording), MAX_PAGE_BYTES),
            Input::Trace => ("a trace", Some(FileKind::Trace), MAX_TRACE_BYTES as u64),
            Input::TraceHeader => ("a trace", Some(FileKind::Trace), 1 << 30),
            Input::History => ("a history", Some(FileKind::History), 1 << 30),
            Input::Logs => ("a table of logs", None, LogTable::MAX_TEXT as u64),
            Input::Runs => ("a list of runs", None, 32 << 20),
        }
    }
}

/// A file of which only the beginning has been read.
pub struct Opened {
    head: Vec<u8>,
    rest: Box<dyn Read>,
    /// The size in bytes, or 0 for a pipe.
    len: u64,
}

impl Opened {
    /// Opens a file. `-` stands for standard input.
    pub fn new(path: &Path) -> io::Result<Opened> {
        let (mut rest, len): (Box<dyn Read>, u64) = if path.as_os_str() == "-" {
            (Box::new(io::stdin()), 0)
        } else {
            (Box::new(File::open(path)?), path.metadata()?.len())
        };
        let head = file_kinds::head(&mut rest)?;
        Ok(Opened { head, rest, len })
    }

    pub fn kind(&self) -> Option<FileKind> {
        FileKind::of(&self.head)
    }

    /// Reads the whole file, unless it is of another kind or too large.
    pub fn bytes(self, input: Input) -> Result<Vec<u8>> {
        let (name, kind, limit) = input.describe();
        let Opened {
            head: mut bytes,
            rest,
            len,
        } = self;
        file_kinds::check_input(&bytes, kind.as_slice())?;

        // The parsers of these texts check their limits after decoding. UTF-16 and Windows' line
        // ends make a file up to four times as large.
        let max_bytes = match input {
            Input::Scenario | Input::Trace | Input::Logs => 4 * limit,
            _ => limit,
        };
        ensure!(
            len <= max_bytes,
            "it has {len} bytes, but {name} has at most {limit}"
        );
        rest.take(max_bytes).read_to_end(&mut bytes)?;
        ensure!(
            bytes.len() as u64 <= max_bytes,
            "it is too long: {name} has at most {limit} bytes"
        );
        Ok(bytes)
    }

    /// Reads the file as text, removes byte order marks, and turns all line ends into `\n`.
    pub fn text(self, input: Input) -> Result<String> {
        let text = decode(self.bytes(input)?)?
            .replace("\r\n", "\n")
            .replace('\r', "\n");
        // Concatenated files have a byte order mark at the start of each part.
        Ok(text
            .trim_start_matches('\u{feff}')
            .replace("\n\u{feff}", "\n"))
    }
}

/// Reads a text file. An error names the file.
pub fn read(path: &Path, input: Input) -> Result<String> {
    let read = || Opened::new(path)?.text(input);
    read().with_context(|| format!("can't read {}", path.display()))
}

/// Writes a file of `kind`, unless [`file_kinds::check_output`] refuses. `path` may be a pipe.
pub fn write(
    path: &Path,
    kind: FileKind,
    existing: Existing,
    content: impl AsRef<[u8]>,
) -> io::Result<()> {
    if has_content(path, content.as_ref()) {
        return Ok(());
    }
    let head = if path.is_file() {
        file_kinds::head(File::open(path)?)?
    } else {
        Vec::new()
    };
    file_kinds::check_output(path, &head, kind, existing)?;
    fs::write(path, content)
}

/// Chooses the path of a file that a command names itself: `dir/stem.extension`, or if that has
/// other content, `dir/stem_2.extension` and so on. A refusal would lose the result of a long
/// search. `content_at` returns what the command would write to a path.
pub fn free_path(
    dir: &Path,
    stem: &str,
    extension: &str,
    content_at: impl Fn(&Path) -> Result<String>,
) -> Result<PathBuf> {
    let mut path = dir.join(format!("{stem}.{extension}"));
    let mut number = 1;
    while path.exists() && !has_content(&path, content_at(&path)?.as_bytes()) {
        number += 1;
        path = dir.join(format!("{stem}_{number}.{extension}"));
    }
    Ok(path)
}

fn has_content(path: &Path, content: &[u8]) -> bool {
    let has_size = |found: fs::Metadata| found.is_file() && found.len() == content.len() as u64;
    path.metadata().is_ok_and(has_size) && fs::read(path).is_ok_and(|found| found == content)
}

fn decode(bytes: Vec<u8>) -> Result<String> {
    let text = match bytes[..] {
        // Windows PowerShell writes UTF-16 when it redirects output.
        [0xff, 0xfe, ..] => utf16(&bytes, u16::from_le_bytes)?,
        [0xfe, 0xff, ..] => utf16(&bytes, u16::from_be_bytes)?,
        _ => String::from_utf8(bytes).map_err(|error| {
            let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
            let line = valid.split(|byte| *byte == b'\n').count();
            anyhow!("line {line} is not in UTF-8: unpack the file, or save it in this encoding")
        })?,
    };
    // A zero at the start means UTF-16 without a byte order mark, or UTF-32. Later zeros may be
    // data that a log quotes.
    ensure!(
        !text.chars().take(2).any(|letter| letter == '\0'),
        "it has zero bytes, so it is not UTF-8 text: save it as UTF-8"
    );
    Ok(text)
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String> {
    let (pairs, odd) = bytes.as_chunks();
    let units: Vec<u16> = pairs.iter().copied().map(unit).collect();
    match String::from_utf16(&units) {
        Ok(text) if odd.is_empty() => Ok(text),
        _ => bail!("it begins like UTF-16, but is corrupt or truncated"),
    }
}

#[cfg(test)]
mod tests {
    use super::{Existing, FileKind, free_path, write};
    use flotilla_core::types::HEADER;

    #[test]
    fn a_file_that_a_command_names_itself_replaces_no_other() -> anyhow::Result<()> {
        let dir = tempfile::tempdir()?;
        for (seed, name) in [(1, "a"), (2, "a_2"), (1, "a"), (3, "a_3"), (2, "a_2")] {
            let text = format!("{HEADER}\nseed = {seed}");
            let path = free_path(dir.path(), "a", "toml", |_| Ok(text.clone()))?;
            assert_eq!(path, dir.path().join(format!("{name}.toml")));
            write(&path, FileKind::Scenario, Existing::Keep, text)?;
        }
        Ok(())
    }
}
