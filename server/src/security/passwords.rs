//! A password gives a connection its rights.

use crate::system::files::read_text;
use crate::system::lock;
use bytes::Bytes;
use flotilla_redis::{Command, Family, Run, ServerCommand, find};
use ring::digest::{SHA256, digest};
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use tracing::info;

const MAX_BYTES: usize = 1 << 10;

/// What a client may do. Each right includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Right {
    Read,
    Write,
    Operate,
}

impl Right {
    /// The settings of the passwords.
    pub(crate) const ALL: [(Right, &str); 3] = [
        (Right::Read, "password_read"),
        (Right::Write, "password_write"),
        (Right::Operate, "password"),
    ];

    /// Returns the right that a command needs, or `None` if it is allowed without a password.
    pub(crate) fn needed(row: &Command, words: &[Bytes]) -> Option<Right> {
        use ServerCommand as Own;
        let is = |subcommand: &str| words[1].eq_ignore_ascii_case(subcommand.as_bytes());
        Some(match row.run {
            Run::Server(Own::Auth | Own::Hello | Own::Quit | Own::Reset) => return None,
            Run::Server(Own::Config) if is("GET") => Right::Read,
            Run::Server(Own::Client) if is("NO-EVICT") => Right::Operate,
            Run::Server(Own::Client) if is("LIST") => Right::Write,
            Run::Server(Own::Client) if !is("KILL") && !is("UNBLOCK") => Right::Read,
            Run::Server(Own::Flotilla) if is("STATUS") => Right::Read,
            Run::Server(
                Own::Client | Own::Config | Own::Flotilla | Own::Monitor | Own::Slowlog,
            ) => Right::Operate,
            Run::Server(
                Own::Discard
                | Own::Exec
                | Own::Info
                | Own::Multi
                | Own::Select
                | Own::Subscribe(_)
                | Own::Unsubscribe(_)
                | Own::Unwatch
                | Own::Wait
                | Own::WaitAof
                | Own::Watch,
            )
            | Run::Sentinel
            | Run::Alone(_)
            | Run::Read(_) => Right::Read,
            Run::Script(_) if row.name.ends_with("_ro") => Right::Read,
            _ => Right::Write,
        })
    }

    pub(crate) fn verb(self) -> &'static str {
        match self {
            Right::Read => "read",
            Right::Write => "write",
            Right::Operate => "operate",
        }
    }
}

/// Returns how many words to show of a private command: one whose other words, or whose reply,
/// may have a password. Returns `None` for other commands.
pub(crate) fn public_words(words: &[Bytes]) -> Option<usize> {
    let Ok(row) = find(words) else {
        return Some(1);
    };
    match (row.family, row.name) {
        (
            _,
            "ping" | "echo" | "select" | "dbsize" | "flushall" | "flushdb" | "swapdb" | "time"
            | "wait" | "waitaof",
        ) => None,
        (_, "auth" | "hello") => Some(1),
        (_, "config" | "client") => Some(3),
        (Family::Connection | Family::Server, _) => Some(2),
        _ => None,
    }
}

/// The texts that one setting makes valid, the most likely first.
pub(crate) struct Accepted {
    pub(crate) texts: Vec<String>,
    /// How many of the texts are the passwords themselves. The setting's whole text may follow
    /// them.
    count: usize,
}

impl Accepted {
    /// Accepts a password with or without its line end. A variable that was filled from a file has
    /// the file's line end, and clients may send it or not. It may also have the file's several
    /// passwords.
    pub(crate) fn of_text(text: &str) -> Result<Accepted, String> {
        if text.contains('\n') && text.lines().any(is_separator) {
            return Accepted::of_lines(text);
        }
        Accepted::new(&[text.trim_end_matches(['\r', '\n'])], Some(text))
    }

    pub(crate) fn of_file(path: &Path) -> Result<Accepted, String> {
        Accepted::of_lines(&read_text(path).map_err(|error| error.to_string())?)
    }

    /// Parses a password file. A line `or` stands between two passwords. A line end alone can't:
    /// programs wrap long passwords, and the last line of one may be easy to guess. A single
    /// password is also valid with the white space around it.
    pub(crate) fn of_lines(text: &str) -> Result<Accepted, String> {
        let lines = Vec::from_iter(text.split_inclusive('\n'));
        let parts = Vec::from_iter(lines.split(|line| is_separator(line)).map(<[_]>::concat));
        let passwords = parts
            .iter()
            .map(|part| part.trim())
            .filter(|part| !part.is_empty());

        // A client that sends a whole list must fail at once, and not when the rotation has ended.
        let whole = (parts.len() == 1).then(|| text.trim_end_matches(['\r', '\n']));
        Accepted::new(&Vec::from_iter(passwords), whole)
    }

    fn new(passwords: &[&str], whole: Option<&str>) -> Result<Accepted, String> {
        if passwords.is_empty()
            || passwords
                .iter()
                .any(|password| !(1..=MAX_BYTES).contains(&password.len()))
        {
            return Err(format!("a password must have 1 to {MAX_BYTES} bytes"));
        }
        let mut texts = Vec::from_iter(
            passwords
                .iter()
                .chain(&whole)
                .map(|password| password.to_string()),
        );
        texts.dedup();
        Ok(Accepted {
            texts,
            count: passwords.len(),
        })
    }

    fn digests(&self) -> Vec<Vec<u8>> {
        self.texts
            .iter()
            .map(|text| digest_of(text.as_bytes()))
            .collect()
    }
}

fn is_separator(line: &str) -> bool {
    line.trim() == "or"
}

fn digest_of(password: &[u8]) -> Vec<u8> {
    digest(&SHA256, password).as_ref().into()
}

struct Source {
    right: Right,
    file: Option<PathBuf>,
    /// Whether a password spanned several lines when the server started.
    had_line_end: bool,
    digests: Mutex<Vec<Vec<u8>>>,
}

impl PartialEq for Source {
    fn eq(&self, other: &Source) -> bool {
        let own = lock(&self.digests).clone();
        self.right == other.right && own == *lock(&other.digests)
    }
}

impl Eq for Source {}

/// The valid passwords. Only digests are kept, so that the time of a comparison reveals nothing.
/// Clones share what a server reads again from their files.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Passwords(Vec<Arc<Source>>);

impl Passwords {
    pub(crate) fn add(&mut self, right: Right, accepted: &Accepted, file: Option<PathBuf>) {
        self.0.push(Arc::new(Source {
            right,
            // Only a plain file is reloaded later, because a pipe can be read only once.
            file: file.filter(|file| file.is_file()),
            had_line_end: accepted
                .texts
                .iter()
                .take(accepted.count)
                .any(|text| text.contains('\n')),
            digests: Mutex::new(accepted.digests()),
        }));
    }

    fn in_files(&self) -> impl Iterator<Item = (&Source, &Path)> {
        self.0
            .iter()
            .filter_map(|source| Some((&**source, source.file.as_deref()?)))
    }

    /// Reloads the password files, and returns the errors. A file that fails keeps its former
    /// passwords.
    pub(crate) fn reload(&self) -> Vec<String> {
        let mut failures = Vec::new();
        for (source, file) in self.in_files() {
            match Accepted::of_file(file) {
                Ok(new) if new.digests() == *lock(&source.digests) => {}
                Ok(new) => {
                    *lock(&source.digests) = new.digests();
                    info!(
                        file = %file.display(), count = new.count, event = "passwords-reloaded",
                        "passwords reloaded"
                    );
                }
                Err(why) => failures.push(format!("{}: {why}", file.display())),
            }
        }
        failures
    }

    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut all = Vec::new();
        for (source, file) in self.in_files() {
            let name = file.display();
            if source.had_line_end {
                all.push(format!(
                    "{name} has a multi-line password. If they are several passwords, put a line \
                     `or` between them"
                ));
            }
            #[cfg(unix)]
            if file
                .metadata()
                .is_ok_and(|metadata| std::os::unix::fs::MetadataExt::mode(&metadata) & 0o004 != 0)
            {
                all.push(format!(
                    "the password file {name} is world-readable: run `chmod o-r` on it"
                ));
            }
        }
        all
    }

    /// Returns the highest right that any of the passwords for `right` really gives.
    pub(crate) fn granted_by(&self, right: Right) -> Option<Right> {
        let sources = self.0.iter().filter(|source| source.right == right);
        let digests = sources.flat_map(|source| lock(&source.digests).clone());
        digests
            .filter_map(|digest| self.right_of_digest(&digest))
            .max()
    }

    pub(crate) fn are_set(&self) -> bool {
        !self.0.is_empty()
    }

    /// Returns the digests of the passwords for the highest right that has any. Servers prove to
    /// each other that they know one of them.
    pub(crate) fn highest_ranking(&self) -> Vec<Vec<u8>> {
        let highest = self.0.iter().map(|source| source.right).max();
        let sources = self.0.iter().filter(|source| Some(source.right) == highest);
        Vec::from_iter(sources.flat_map(|source| lock(&source.digests).clone()))
    }

    /// Returns the right of a new connection: the highest if no password is set, and else none.
    pub(crate) fn first_right(&self) -> Option<Right> {
        (!self.are_set()).then_some(Right::Operate)
    }

    pub(crate) fn right_of(&self, password: &[u8]) -> Option<Right> {
        self.right_of_digest(&digest_of(password))
    }

    fn right_of_digest(&self, given: &[u8]) -> Option<Right> {
        self.0
            .iter()
            .filter(|source| lock(&source.digests).iter().any(|digest| digest == given))
            .map(|source| source.right)
            .max()
    }
}

impl fmt::Debug for Passwords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list()
            .entries(self.0.iter().map(|source| source.right))
            .finish()
    }
}
