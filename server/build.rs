//! Builds the page into the program if `FLOTILLA_PAGE` names its folder, as for a release. So no other build needs Node.js.

use std::path::Path;
use std::{env, fs, io};

fn add(list: &mut String, dir: &Path, prefix: &str) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let name = format!("{prefix}/{}", entry.file_name().to_string_lossy());
        match entry.file_type()?.is_dir() {
            true => add(list, &entry.path(), &name)?,
            false => {
                *list += &format!(
                    "({name:?}, include_bytes!({:?})),",
                    fs::canonicalize(entry.path())?
                )
            }
        }
    }
    Ok(())
}

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-env-changed=FLOTILLA_PAGE");
    let mut list = String::new();
    if let Some(dir) = env::var_os("FLOTILLA_PAGE") {
        println!("cargo::rerun-if-changed={}", dir.display());
        add(&mut list, Path::new(&dir), "")?;
    }
    fs::write(
        Path::new(&env::var_os("OUT_DIR").unwrap_or_default()).join("page.rs"),
        format!("[{list}]"),
    )
}
