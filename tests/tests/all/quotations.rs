//! The chapters of "How it works" quote the code that runs. `cargo xtask bless` writes the
//! quotations.

use expect_test::expect_file;
use std::fs;
use std::path::Path;

/// A file and the first words of an item follow, and below that line stands a block of code.
const MARK: &str = "<!-- Quoted from ";
/// The overview and the second page of the last chapter quote nothing.
const WITHOUT_CODE: [&str; 2] = ["README.md", "yourself-more.md"];

/// The item that begins with `start`, and its documentation.
fn item(source: &str, start: &str) -> Option<String> {
    let lines = Vec::from_iter(source.lines());
    let begins = |line: &str, with| line.trim_start().starts_with(with);
    let head = lines.iter().position(|line| begins(line, start))?;
    let (indent, _) = lines[head].split_once(start)?;
    let first = lines[..head]
        .iter()
        .rposition(|line| !begins(line, "///"))?
        + 1;
    let is_end = |line: &&str| line.strip_prefix(indent) == Some("}");
    let last = head + lines[head..].iter().position(is_end)?;
    let quoted = lines[first..=last].iter();
    let quoted = quoted.map(|line| line.strip_prefix(indent).unwrap_or(line));
    Some(Vec::from_iter(quoted).join("\n"))
}

#[test]
fn every_chapter_quotes_the_code_as_it_is() -> std::io::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    for file in fs::read_dir(root.join("docs/how"))? {
        let path = file?.path();
        let has_no_code = WITHOUT_CODE.iter().any(|name| path.ends_with(name));
        if path.extension().is_none_or(|ending| ending != "md") || has_no_code {
            continue;
        }
        let text = fs::read_to_string(&path)?;
        let (before, rest) = text.split_once(MARK).expect("a chapter quotes a rule");
        let mut written = before.to_owned();
        for part in rest.split(MARK) {
            let (name, rest) = part.split_once(" -->\n```rust").expect("code follows");
            let (_, after) = rest.split_once("\n```").expect("the code ends");
            let (source, start) = name.split_once(": ").expect("an item follows the file");
            let code = item(&fs::read_to_string(root.join(source))?, start)
                .unwrap_or_else(|| panic!("{source} lacks `{start}`, which {path:?} quotes"));
            written += &format!("{MARK}{name} -->\n```rust\n{code}\n```{after}");
        }
        expect_file![path].assert_eq(&written);
    }
    Ok(())
}
