//! Tests that a clone works on the case-insensitive file systems of macOS and Windows.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use crate::files;

const SCRIPTS: [&str; 4] = [".ts", ".js", ".mjs", ".svelte"];

/// What Vite and TypeScript add to the name in an import.
const EXTENSIONS: [&str; 8] = [
    "",
    ".ts",
    ".d.ts",
    ".js",
    ".mjs",
    ".json",
    "/index.ts",
    "/index.js",
];

/// Lists the names and imports that would break on such a file system. `files` are names with their
/// texts.
fn problems(files: &[(&str, &str)]) -> Vec<String> {
    let mut problems = Vec::new();
    let mut known = BTreeMap::new();
    for (file, _) in files {
        let directories = file.match_indices('/').map(|(end, _)| &file[..end]);
        for path in directories.chain([*file]) {
            match known.insert(path.to_lowercase(), path) {
                Some(other) if other != path => problems.push(format!("{path} is also {other}")),
                _ => {}
            }
        }
        if file.split('/').any(is_refused_by_windows) {
            problems.push(format!("Windows refuses the name {file}"));
        }
    }

    for (file, text) in files {
        for named in relative_paths(file, text) {
            for tried in EXTENSIONS.map(|ending| format!("{named}{ending}")) {
                match known.get(&tried.to_lowercase()) {
                    Some(other) if *other != tried => {
                        problems.push(format!("{file} names {named}, and may get {other}"));
                    }
                    _ => {}
                }
            }
        }
    }
    problems
}

fn is_refused_by_windows(name: &str) -> bool {
    let stem = name.split('.').next().unwrap_or(name).to_lowercase();
    let is_numbered = |device| stem.len() == 4 && stem.trim_end_matches(char::is_numeric) == device;
    ["con", "prn", "aux", "nul"].contains(&&*stem)
        || ["com", "lpt"].into_iter().any(is_numbered)
        || name.contains(['<', '>', ':', '"', '\\', '|', '?', '*'])
        || name.ends_with(['.', ' '])
}

/// Resolves the strings of a script that begin with `./` or `../` to paths from the project's root.
fn relative_paths(file: &str, text: &str) -> Vec<String> {
    let strings = text.split(['\'', '"', '`', '?']);
    let relative = strings.filter(|string| string.starts_with("./") || string.starts_with("../"));
    relative.map(|path| resolve(file, path)).collect()
}

/// Resolves a path relative to the directory of `file`.
fn resolve(file: &str, relative: &str) -> String {
    let mut path = Vec::from_iter(file.split('/'));
    path.pop();
    for part in relative.split('/') {
        match part {
            "." => {}
            ".." => drop(path.pop()),
            name => path.push(name),
        }
    }
    path.join("/")
}

#[test]
fn no_name_or_import_of_the_project_depends_on_case() -> std::io::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut all = Vec::new();
    for name in files::sources(&root)? {
        let text = if SCRIPTS.iter().any(|ending| name.ends_with(ending)) {
            String::from_utf8_lossy(&fs::read(root.join(&name))?).into_owned()
        } else {
            String::new()
        };
        all.push((name, text));
    }

    assert!(
        all.iter()
            .any(|(name, text)| !relative_paths(name, text).is_empty())
    );
    let all = Vec::from_iter(all.iter().map(|(name, text)| (&**name, &**text)));
    assert_eq!(problems(&all), [""; 0]);
    Ok(())
}

#[test]
fn each_kind_of_fault_is_found() {
    let files = [
        ("app/Panel.svelte", ""),
        ("app/panel.svelte.ts", ""),
        (
            "ui/a.ts",
            "import { panel } from '../app/panel.svelte';\nimport './B';",
        ),
        ("ui/b.ts", "import './a';"),
        ("UI/c.ts", ""),
        ("src/aux.rs", ""),
    ];
    let expected = [
        "UI is also ui",
        "Windows refuses the name src/aux.rs",
        "ui/a.ts names app/panel.svelte, and may get app/Panel.svelte",
        "ui/a.ts names ui/B, and may get ui/b.ts",
    ];
    assert_eq!(problems(&files), expected);
}
