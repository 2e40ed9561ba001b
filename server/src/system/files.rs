//! Reads small text files that people edit, lists directories, and replaces files atomically.

use anyhow::{Context, Result, ensure};
use flotilla_replica::Bootstrap;
use flotilla_types::file_kinds::{self, Existing, FileKind};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};

const MAX_TEXT_BYTES: u64 = 1 << 20;

/// Lists the names in a directory, or none if it can't be read.
pub fn names(dir: &Path) -> impl Iterator<Item = String> + use<> {
    fs::read_dir(dir)
        .into_iter()
        .flatten()
        .flatten()
        .map(|file| file.file_name().to_string_lossy().into())
}

/// Tells whether a directory has a server's data files.
pub fn has_data(dir: &Path) -> bool {
    names(dir).any(|name| Bootstrap::is_data(&name))
}

/// Reads a file with settings, passwords or certificates, and refuses a large one.
pub fn read_small(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?
        .take(MAX_TEXT_BYTES + 1)
        .read_to_end(&mut bytes)?;
    if bytes.len() as u64 > MAX_TEXT_BYTES {
        Err(io::Error::other(format!(
            "it is larger than {MAX_TEXT_BYTES} bytes"
        )))
    } else {
        Ok(bytes)
    }
}

/// Reads a text file in UTF-8, or with a byte order mark also in UTF-16, as Windows saves it.
pub fn read_text(path: &Path) -> io::Result<String> {
    let bytes = read_small(path)?;
    let utf16 = |rest: &[u8], unit: fn([u8; 2]) -> u16| {
        String::from_utf16(&Vec::from_iter(
            rest.as_chunks().0.iter().copied().map(unit),
        ))
        .ok()
    };
    let text = match &bytes[..] {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => String::from_utf8(rest.into()).ok(),
    };
    text.ok_or_else(|| io::Error::other("it is not UTF-8 text"))
}

/// Returns the beginning of a plain file, and nothing for other paths: a pipe can be read only
/// once.
fn head(path: &Path) -> io::Result<Vec<u8>> {
    if path.is_file() {
        file_kinds::head(File::open(path)?)
    } else {
        Ok(Vec::new())
    }
}

/// Returns the kind of a plain file, if it can be read and recognized.
pub fn kind_of(path: &Path) -> Option<FileKind> {
    FileKind::of(&head(path).ok()?)
}

/// Refuses to read a file of another kind, and names the right command for it.
pub fn check_input(path: &Path, wanted: &[FileKind]) -> io::Result<()> {
    file_kinds::check_input(&head(path)?, wanted)
}

/// Refuses a path to which a command must not write a file of `kind`.
pub fn check_output(path: &Path, kind: FileKind, existing: Existing) -> Result<()> {
    let context = || format!("can't write {}", path.display());
    let head = head(path).with_context(context)?;
    // The final rename would replace a pipe or a device, or a link such as `/dev/stdout`.
    let is_special = path
        .symlink_metadata()
        .is_ok_and(|metadata| !metadata.is_file())
        && head.is_empty();
    ensure!(
        !is_special,
        "{}: it is not a regular file. Choose another path",
        context()
    );
    file_kinds::check_output(path, &head, kind, existing).with_context(context)
}

/// Creates a new file that only its owner can read.
pub fn create_private(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.write(true).create_new(true).open(path)
}

/// A temporary file that is renamed when it is complete. Until then, a former file stays intact.
pub struct Unfinished {
    pub file: File,
    pub path: PathBuf,
    /// The final path, to which the temporary `path` is renamed.
    name: PathBuf,
}

impl Unfinished {
    pub fn create(name: &Path) -> Result<Unfinished> {
        let path = PathBuf::from(format!("{}.{}.tmp", name.display(), std::process::id()));
        let _ = fs::remove_file(&path);
        let file =
            create_private(&path).with_context(|| format!("can't write {}", name.display()))?;
        Ok(Unfinished {
            file,
            path,
            name: name.into(),
        })
    }

    pub fn with(name: &Path, bytes: &[u8]) -> Result<Unfinished> {
        let mut new = Unfinished::create(name)?;
        let written = new.file.write_all(bytes).and_then(|()| new.file.sync_all());
        written.with_context(|| format!("can't write {}", name.display()))?;
        Ok(new)
    }

    pub fn finish(self) -> Result<()> {
        let renamed = self.file.sync_all().and_then(|()| self.rename());
        renamed.with_context(|| format!("can't write {}", self.name.display()))?;
        // Not every system can sync a directory.
        let _ = File::open(self.name.with_file_name(".")).and_then(|folder| folder.sync_all());
        Ok(())
    }

    /// Gives the file its final name without a sync, so a power failure may leave it incomplete.
    pub fn rename(&self) -> io::Result<()> {
        fs::rename(&self.path, &self.name)
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.path);
    }
}
