//! Links that open a scenario or a trace in the playground, in the same format as
//! www/src/state/share/link.ts.

use anyhow::{Context, Result, bail};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::Compression;
use flate2::write::DeflateEncoder;
use flotilla_core::types::Instant;
use flotilla_core::view::SettingChange;
use std::io::Write;

/// The longest link that the playground accepts, in characters.
const MAX_CHARS: usize = 64 << 10;

/// Returns the link that opens a scenario. `at` is the time and the number of the step to show.
///
/// # Errors
/// The scenario is too long for a link.
pub fn link(page: &str, toml: &str, at: Option<(Instant, u64)>) -> Result<String> {
    let mut fragment = format!("#s1={}", compressed(toml)?);
    if let Some((time, step)) = at {
        fragment += &format!("&t={}&n={step}", time.0);
    }
    joined(page, &fragment)
}

/// The link that compares a scenario with other settings.
///
/// # Errors
/// It is too long for a link.
pub fn to_comparison(page: &str, toml: &str, changes: &[SettingChange]) -> Result<String> {
    let changes = compressed(&serde_json::to_string(changes)?)?;
    joined(page, &format!("#s1={}&c={changes}", compressed(toml)?))
}

fn compressed(text: &str) -> Result<String> {
    let mut compressed = DeflateEncoder::new(Vec::new(), Compression::best());
    compressed.write_all(text.as_bytes()).context("packing")?;
    Ok(URL_SAFE_NO_PAD.encode(compressed.finish().context("packing")?))
}

fn joined(page: &str, fragment: &str) -> Result<String> {
    if fragment.len() > MAX_CHARS {
        bail!("the scenario is too long for a link; open the file in the playground instead");
    }
    Ok(format!("{page}{fragment}"))
}

/// The link that opens a trace of `test-raft`. `None` if the trace is too long for a link.
pub fn trace_link(page: &str, trace: &str) -> Option<String> {
    joined(page, &format!("#r1={}", compressed(trace).ok()?)).ok()
}
