//! The seed of the tests' new random runs. It changes with the core, so one commit has one verdict.

use std::path::Path;
use std::{fs, io};

use xshell::Shell;

use crate::files;
use crate::records::Inputs;

/// The extensions of the files that are hashed. Editors and file managers leave files with other
/// endings.
const EXTENSIONS: [&str; 3] = [".rs", ".toml", ".txt"];

/// Returns the seed for a stage with these inputs. No other file changes it, so a stage that is
/// skipped would have had the same seed.
pub(crate) fn of_core(sh: &Shell, inputs: Inputs) -> io::Result<u64> {
    of(&sh.current_dir(), inputs)
}

/// Hashes the inputs below `core` in a clone. The hash has 40 bits, since a scenario's seed has at
/// most 53.
fn of(clone: &Path, inputs: Inputs) -> io::Result<u64> {
    // FNV-1a: the hasher of the standard library may change with Rust's version.
    let mut hash: u64 = 0xcbf2_9ce4_8422_2325;
    for name in files::sources(clone)? {
        let is_hidden = name.split('/').any(|part| part.starts_with('.'));
        let is_source = EXTENSIONS.iter().any(|ending| name.ends_with(ending));
        if name.starts_with("core/") && inputs.contain(&name) && is_source && !is_hidden {
            let bytes = name.bytes().chain(fs::read(clone.join(&name))?);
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

    use super::Inputs;

    fn seed(files: &[(&str, &str)]) -> u64 {
        seed_for(Inputs::Rust, files)
    }

    fn seed_for(inputs: Inputs, files: &[(&str, &str)]) -> u64 {
        let sh = Shell::new().expect("a shell");
        let directory = sh.create_temp_dir().expect("a folder");
        for (name, text) in files {
            sh.write_file(directory.path().join(name), text)
                .expect("writable");
        }
        super::of(directory.path(), inputs).expect("readable")
    }

    #[test]
    fn only_the_source_decides_the_seed() {
        let first = seed(&[("core/raft/lib.rs", "a\nb\n")]);
        let on_a_laptop = [
            ("core/raft/lib.rs", "a\r\nb\r\n"),
            ("core/raft/lib.rs~", "a"),
            ("core/raft/._lib.rs", "a"),
            (".gitignore", "built"),
            ("core/built/lib.rs", "a"),
            ("server/lib.rs", "a"),
        ];
        assert_eq!(seed(&on_a_laptop), first);
        assert_ne!(seed(&[("core/raft/lib.rs", "a\nc\n")]), first);
        assert_ne!(seed(&[("core/sim/lib.rs", "a\nb\n")]), first);
    }

    #[test]
    fn only_the_inputs_of_a_stage_decide_its_seed() {
        let files = [("core/raft/lib.rs", "a"), ("core/view/lib.rs", "a")];
        assert_eq!(seed_for(Inputs::ServerCore, &files), seed(&files[..1]));
        assert_ne!(seed(&files), seed(&files[..1]));
    }
}
