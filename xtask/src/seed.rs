//! The seed of the tests' new random runs. It changes with the core, so one commit has one verdict.

use std::path::Path;
use std::{fs, io};

use xshell::Shell;

use crate::files;

/// The extensions of the files that are hashed. Editors and file managers leave files with other
/// endings.
const EXTENSIONS: [&str; 3] = [".rs", ".toml", ".txt"];

pub(crate) fn of_core(sh: &Shell) -> io::Result<u64> {
    of(&sh.current_dir().join("core"))
}

/// A hash of the files below `directory`. It has 40 bits, since a scenario's seed has at most 53.
fn of(directory: &Path) -> io::Result<u64> {
    // FNV-1a: the hasher of the standard library may change with Rust's version.
    let mut hash: u64 = 0xcbf2_9ce4_8422_2325;
    for name in files::below(directory)? {
        let is_hidden = name.split('/').any(|part| part.starts_with('.'));
        if !is_hidden && EXTENSIONS.iter().any(|ending| name.ends_with(ending)) {
            let bytes = name.bytes().chain(fs::read(directory.join(&name))?);
            // On Windows, an editor may add a carriage return to each line.
            for byte in bytes.filter(|byte| *byte != b'\r') {
                hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
            }
        }
    }
    Ok((hash ^ hash >> 40) % (1 << 40))
}

#[cfg(test)]
mod tests {
    use xshell::Shell;

    fn seed(files: &[(&str, &str)]) -> u64 {
        let sh = Shell::new().expect("a shell");
        let directory = sh.create_temp_dir().expect("a folder");
        for (name, text) in files {
            sh.write_file(directory.path().join(name), text)
                .expect("writable");
        }
        super::of(directory.path()).expect("readable")
    }

    #[test]
    fn only_the_source_decides_the_seed() {
        let first = seed(&[("raft/lib.rs", "a\nb\n")]);
        let on_a_laptop = [
            ("raft/lib.rs", "a\r\nb\r\n"),
            ("raft/lib.rs~", "a"),
            ("raft/._lib.rs", "a"),
            ("target/built.rs", "a"),
        ];
        assert_eq!(seed(&on_a_laptop), first);
        assert_ne!(seed(&[("raft/lib.rs", "a\nc\n")]), first);
        assert_ne!(seed(&[("sim/lib.rs", "a\nb\n")]), first);
    }
}
