//! Reads text files that people name on the command line.

use anyhow::{Context, Result, anyhow, ensure};
use std::fs;
use std::io::{self, Read};
use std::path::Path;

/// Reads a text file, removes byte order marks, and turns all line ends into `\n`. `-` stands for
/// standard input.
pub fn read(file: &Path) -> Result<String> {
    let text = bytes(file).map_err(Into::into).and_then(text);
    text.with_context(|| format!("can't read {}", file.display()))
}

/// Decodes the bytes of a file, and normalizes the text as `read` does.
pub fn text(bytes: Vec<u8>) -> Result<String> {
    let text = decode(bytes)?.replace("\r\n", "\n").replace('\r', "\n");
    // Concatenated files have a byte order mark at the start of each part.
    Ok(text
        .trim_start_matches('\u{feff}')
        .replace("\n\u{feff}", "\n"))
}

pub fn bytes(file: &Path) -> io::Result<Vec<u8>> {
    if file.as_os_str() != "-" {
        return fs::read(file);
    }
    let mut bytes = Vec::new();
    io::stdin().read_to_end(&mut bytes)?;
    Ok(bytes)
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
        "it has zero bytes, so it is not a text in UTF-8: save it in this encoding"
    );
    Ok(text)
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String> {
    let (pairs, odd) = bytes.as_chunks();
    let units: Vec<u16> = pairs.iter().copied().map(unit).collect();
    let text = String::from_utf16(&units).ok().filter(|_| odd.is_empty());
    text.context("it begins like UTF-16, but is damaged or cut off")
}
