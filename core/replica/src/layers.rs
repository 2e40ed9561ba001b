//! Checks the layers that the crate's overview lists, which the compiler can't do within a crate.

use std::fs;
use std::path::{Path, PathBuf};

/// The modules of each layer, from the lowest up. Those of one layer don't import each other.
const LAYERS: &[&[&str]] = &[
    &["legacy"],
    &["config"],
    &["log_identity"],
    &["codec"],
    &["io"],
    &["shared"],
    &[
        "time",
        "eviction",
        "persistence",
        "leadership",
        "consistency_check",
    ],
    &["status", "telemetry"],
    &["serving"],
    &["server"],
    &["monitoring"],
    &["host", "bootstrap", "recording", "histories"],
];

/// Returns the files of a module, without those of its tests.
fn files_of(module: &Path) -> Vec<PathBuf> {
    let children = fs::read_dir(module).into_iter().flatten();
    let children = children.map(|child| child.expect("it was just listed").path());
    let children = children.filter(|path| path.is_file() && !path.ends_with("tests.rs"));
    let below = children.flat_map(|path| files_of(&path.with_extension("")));
    below.chain([module.with_extension("rs")]).collect()
}

#[test]
fn modules_import_only_lower_layers_and_only_the_coordinator_implements_the_replica() {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    for (layer, modules) in LAYERS.iter().enumerate() {
        for module in *modules {
            for file in files_of(&source.join(module)) {
                let text = fs::read_to_string(&file).expect("the module exists");
                let code = text.lines().take_while(|line| *line != "mod tests {");
                for line in code.filter(|line| !line.trim_start().starts_with("//")) {
                    assert!(is_allowed(line, module, layer), "{file:?}: {line}");
                }
            }
        }
    }
}

fn is_allowed(line: &str, module: &str, layer: usize) -> bool {
    let imports_upward = line.split("crate::").skip(1).any(|path| {
        let target = path.split([':', ';']).next().unwrap_or(path);
        match LAYERS.iter().position(|modules| modules.contains(&target)) {
            Some(other) => other >= layer && target != module,
            // The crate's re-exports hide their layers, so only the highest layer uses them.
            None => layer + 1 < LAYERS.len(),
        }
    });
    !imports_upward && (module == "server" || !line.starts_with("impl Replica "))
}
